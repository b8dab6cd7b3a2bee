using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The catch-up of a standby whose source may still run: it seals that source, and waits for its last write.</summary>
public sealed class LastWrite(Side standby, Endpoint source, ClusterRequest request, ClusterLog log)
{
    private const int PatienceMs = 30_000, PollMs = 100, SealMs = 5000, AnswerMs = 1500;

    private long? _lastStamp;
    private bool _hasFollowed;
    private string _cause = "";

    private enum Attempt
    {
        GoesOn,
        SourceLost,
        Refused,
    }

    /// <summary>What the messages call the source.</summary>
    public string Name { get; init; } = $"{source}";

    /// <summary>Whether a repetition of the command would look for the writes of a lost source elsewhere.</summary>
    public bool HasOtherSources { get; init; }

    /// <summary>It waits for as long as the standby advances. Returns null if that may open, and otherwise the refusal.</summary>
    public string? Await()
    {
        (long reached, long advancedAtMs) = (0, Ambient.NowMs);
        for (; standby.Status() is { } status; Ambient.Sleep(PollMs))
        {
            if (status.Stamp >= _lastStamp) return Allow($"{Name} refuses writes, and this standby has all that it had.");
            if (_lastStamp is not null && status.Stamp > reached) (reached, advancedAtMs) = (status.Stamp, Ambient.NowMs);
            if (Ambient.NowMs >= advancedAtMs + PatienceMs) return Refuse(_cause);
            Attempt attempt = _lastStamp is null ? TrySeal(status) : Attempt.GoesOn;
            if (attempt == Attempt.SourceLost && !HasOtherSources) return Allow(_cause);
            if (attempt != Attempt.GoesOn) return Refuse(_cause);
        }

        return Refuse("This standby does not report its state.");
    }

    // A takeover or a restore gives the source another stream, but it keeps its identity.
    private static bool IsSourceOf(StandbyStatus status, string info) => InfoText.Field(info, "changes_stream") == status.SourceStream
        || (status.SourceIdentity != 0 && InfoText.Number(info, "facts_identity") == status.SourceIdentity);

    // The address is meant for the standby's nodes, and may lead this machine to another cluster. That must not be sealed.
    private Attempt TrySeal(StandbyStatus status)
    {
        _hasFollowed |= status.ReachesSource;
        CallResult<Reply> info = Call(AnswerMs, "INFO", "changes", "facts");
        if (info.IsOk && !IsSourceOf(status, info.Value.Text))
        {
            _cause = $"At {source}, this command reaches another cluster than the source.";
            return status.ReachesSource ? Attempt.Refused : Attempt.SourceLost;
        }

        if (status.ReachesSource) return info.IsOk ? Seal(status) : Note(info.Error);
        _cause = info.Error is { Cause: not null } ? $"{Name} does not answer, so its last writes may be missing here."
            : $"{Name} answers and may have newer data, but this standby does not follow it now. {info.Error?.Message}".TrimEnd();
        // A link that has just broken may return, as after a failover.
        return info.Error is { Cause: not null } ? Attempt.SourceLost : _hasFollowed ? Attempt.GoesOn : Attempt.Refused;
    }

    private Attempt Seal(StandbyStatus status)
    {
        Endpoint via = request.Via is { } given && Endpoint.TryParse(given, out Endpoint address) ? address : standby.Endpoint;
        CallResult<Reply> seal = Call(SealMs, "CLUSTER", "STANDBY", "SEAL", "FOR", via.Host, $"{via.Port}", $"{status.Id ?? 0}");
        if (!seal.IsOk) return Note(seal.Error);
        (_lastStamp, _cause) = (seal.Value.Integer, $"The changes of {Name} do not arrive.");
        return Attempt.GoesOn;
    }

    private Attempt Note(CallError error)
    {
        _cause = $"{Name} has not taken the seal: {error.Message.TrimEnd('.')}.";
        return error.Code is FailureCode.Denied or FailureCode.LoginRefused ? Attempt.Refused : Attempt.GoesOn;
    }

    private string? Allow(string outcome)
    {
        log.Line(outcome);
        return null;
    }

    private string Refuse(string cause) => LossCheck.Decline(log, LossCode.NewerDataUnreachable,
        $"{cause}\nThis standby may lack the last writes of {Name}{(_hasFollowed ? ", which may refuse writes now" : "")}. "
        + "Repeat the command, or give those up.", log.Option(CatchUpGuard.Option));

    private CallResult<Reply> Call(int timeoutMs, params string[] command)
    {
        using var client = new NodeClient([source], request.Credentials, new CallTimeouts(timeoutMs));
        return client.Call(command);
    }
}

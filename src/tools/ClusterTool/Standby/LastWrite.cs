using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

public enum LastWriteResult
{
    Arrived,

    /// <summary>Neither the standby nor the command reaches the source.</summary>
    SourceLost,

    /// <summary>The source runs, but has not taken the seal, or its changes do not arrive.</summary>
    Missing,
}

/// <summary>The catch-up of a standby whose source still runs: it seals that source, and waits for its last write.</summary>
public static class LastWrite
{
    private const int PatienceMs = 30_000, PollMs = 100, SealMs = 5000, AnswerMs = 1500;

    /// <summary>It waits for as long as the standby advances.</summary>
    public static LastWriteResult Await(Side standby, Endpoint source, ClusterRequest request)
    {
        if (!Endpoint.TryParse(request.Via ?? $"{standby}", out Endpoint via)) return LastWriteResult.Missing;
        using var client = new NodeClient([source], request.Credentials, new CallTimeouts(SealMs));
        (long reached, long advancedAtMs) = (0, Ambient.NowMs);
        long? last = null;
        for (; standby.Status() is { } status; Ambient.Sleep(PollMs))
        {
            if (status.Stamp >= last) return LastWriteResult.Arrived;
            if (last is not null && status.Stamp > reached) (reached, advancedAtMs) = (status.Stamp, Ambient.NowMs);
            if (Ambient.NowMs >= advancedAtMs + PatienceMs) break;
            if (last is not null) continue;
            CallResult<Reply> seal = client.Call("CLUSTER", "STANDBY", "SEAL", "FOR", via.Host, $"{via.Port}", $"{status.Id ?? 0}");
            if (seal.IsOk) last = seal.Value.Integer;
            else if (!status.ReachesSource) return LastWriteResult.SourceLost;
        }

        return LastWriteResult.Missing;
    }

    /// <summary>Whether the source of a standby answers. Another cluster may have its address by now, and has another stream.</summary>
    public static bool IsHeldBy(Endpoint source, StandbyStatus standby, Credentials credentials)
    {
        using var client = new NodeClient([source], credentials, new CallTimeouts(AnswerMs));
        return client.Call("INFO", "changes") is { IsOk: true } info
            && InfoText.Field(info.Value.Text, "changes_stream") == standby.SourceStream;
    }

    /// <summary>The error of a promotion whose standby lacks that write. <paramref name="option"/> skips the catch-up.</summary>
    public static string Refusal(string source, string option, ClusterLog log) => LossCheck.Decline(log, LossCode.NewerDataUnreachable,
        $"This standby lacks the last writes of {source}, which may refuse writes now. Repeat the command, or give those up.", option);
}

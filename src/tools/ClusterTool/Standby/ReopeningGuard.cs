using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// Applies the <see cref="SwitchFence"/> before the cluster tool opens a sealed source. The tool knows no regions, so it finds the
/// standby at the address that the seal names.
/// </summary>
internal sealed class ReopeningGuard(Side source, StandbyStatus seal, ClusterRequest request, ClusterLog log)
{
    // The login of a machine goes only to an address that a command line could name too.
    private readonly Endpoint? _standby = Endpoint.TryParse(seal.Successor, out Endpoint address)
        && request.Credentials.Machine?.Covers([source.Endpoint, address]) != false ? address : null;

    private StandbyStatus? _shown;
    private bool _acceptsTwoSides = request.Fence == false;

    /// <summary>
    /// Precedes the question. Nothing seals a successor that takes writes too, so those of one side would be lost. It prints a refusal,
    /// and returns false then.
    /// </summary>
    public bool Passes()
    {
        string? risk = (_shown = StandbyNow()) switch
        {
            // No standby can be promoted by a seal that some shards lack.
            _ when seal.Successor.Length == 0 => !seal.IsSealed ? null : $"The seal of {source} names no standby. If one has been "
                + "promoted, both sides will accept writes. That is safe only if none has been, or if no client can write there.",
            null => $"{seal.Successor} does not answer. A switch may have promoted it, and then both sides will accept writes. "
                + "That is safe only if no client can write there.",
            { IsWritable: true } => $"A command has promoted {seal.Successor}, so both sides will accept writes. {WayOn}",
            _ when SwitchFence.MayBeOpen(_shown) => $"{seal.Successor} has stopped following, and may be about to accept writes. {WayOn}",
            _ => null,
        };
        return risk is null
            || (_acceptsTwoSides = LossCheck.Passes(request, log, new Loss(LossCode.TwoSidesWrite, risk, NoFence, _acceptsTwoSides)));
    }

    private string NoFence => log.Option("no-fence");

    private string WayOn =>
        $"To finish the switch instead: {log.Commands.Tool($"switch {source} {log.Commands.Word(seal.Successor)}")}";

    /// <summary>Returns false, after printing an error, if the standby has come, or may come, further than is accepted.</summary>
    public bool EndSwitches()
    {
        bool areEnded = seal.IsSuperseded || !MayHaveToken() || RaiseFence();
        StandbyStatus? present = StandbyNow();
        if (present?.State != _shown?.State && (present is null || SwitchFence.MayBeOpen(present)))
        {
            log.Bad(present is null ? $"[ERR] {seal.Successor} has stopped answering meanwhile, so {source} stays sealed. Run this again."
                : $"[ERR] The promotion of {seal.Successor} has begun meanwhile, so {source} stays sealed. {WayOn}");
            return false;
        }

        if (areEnded || _acceptsTwoSides) return true;
        log.Fail(LossCheck.Decline(log, LossCode.TwoSidesWrite, $"Not all nodes have confirmed the end of the switch, so {source} stays "
            + $"sealed. A delayed order could still promote its standby, and then both sides would accept writes.", NoFence));
        return false;
    }

    // Whether no order can promote the standby any more. A late one for the source can only seal it again.
    private bool RaiseFence()
    {
        bool isRaised = Call(source.Endpoint, SwitchFence.RaiseCommand()).IsOk;
        CloseConnections(source.Endpoint);
        return _standby is not null && CloseConnections(_standby) && isRaised;
    }

    // A worker stores its token before its first order. A release without the shared document rejects the command.
    private bool MayHaveToken() => Call(source.Endpoint, "CLUSTER", "FACTS", "GET", SwitchFence.Entry) is var entries
        && (entries.IsOk ? entries.Value.Find(SwitchFence.Entry) is not null : entries.Error.Code != FailureCode.Rejected);

    // Null if it is silent. The address is meant for the source's nodes, and may lead this machine to another cluster.
    private StandbyStatus? StandbyNow() =>
        _standby is not null && Call(_standby, "CLUSTER", "STANDBY", "STATUS").Value is { } reply
        && StandbyStatus.Of(name => reply.Find(name)?.Text) is { } status && status.Id == seal.SuccessorId ? status : null;

    // Whether all nodes of that side have confirmed it, or do not run.
    private bool CloseConnections(Endpoint entrance)
    {
        using ClusterNode? first = NodeLoader.LoadAny(entrance, request.Credentials, out _);
        if (first is null) return false;
        var calls = first.AllEndpoints().Select(node => Ambient.Start(() => Call(node, SwitchFence.CloseCommand()))).ToList();
        return calls.ConvertAll(Ambient.ResultOf).TrueForAll(static result => result.IsOk || result.Error.Cause is { IsAbsent: true });
    }

    private CallResult<Reply> Call(Endpoint node, params string[] command)
    {
        using var client = new NodeClient([node], request.Credentials, new CallTimeouts(SwitchFence.TimeoutMs));
        return client.Call(command);
    }
}

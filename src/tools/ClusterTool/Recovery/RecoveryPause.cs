using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Pauses the manager of a cluster while <c>recover</c> changes it. An operator's own pause stays as it is.</summary>
internal sealed class RecoveryPause(Credentials credentials, ClusterLog log)
{
    private const int PauseMs = 3_600_000;

    // The end of the pause that this run has asked for.
    private long? _untilUnixMs;

    /// <summary>It fails while the shard of slot 0 has stopped. No manager can act then, and the caller tries again later.</summary>
    public void Begin(IEnumerable<ObservedNode> nodes)
    {
        if (OwnerIn(nodes) is not { } owner) return;
        bool isNew = false;
        bool isPaused = new ManagedCluster(owner, credentials, ClusterLog.Quiet()) { PatienceMs = 0 }.Amend(goal =>
        {
            isNew = !goal.IsPaused(Ambient.UnixMs);
            if (isNew) _untilUnixMs = Ambient.UnixMs + PauseMs;
            return isNew ? goal with { PausedUntilUnixMs = _untilUnixMs!.Value } : goal;
        });
        if (!isPaused || !isNew) return;
        log.Step(">>> The manager is paused until this run has succeeded, or for an hour. To end that sooner: "
            + log.Commands.Tool($"manage {owner} resume"));
    }

    public void End(IEnumerable<ObservedNode> nodes)
    {
        if (_untilUnixMs is not null && OwnerIn(nodes) is { } owner && new ManagedCluster(owner, credentials, log)
            .Amend(goal => goal.PausedUntilUnixMs == _untilUnixMs ? goal with { PausedUntilUnixMs = 0 } : goal))
            log.Step(">>> The pause of the manager has ended.");
    }

    private static Endpoint? OwnerIn(IEnumerable<ObservedNode> nodes) => nodes
        .Where(static node => node is { Durability.State: "primary" } && node.Self.Slots.Has(0) && ManagerStatus.In(node.Info) is not null)
        .Select(static node => new Endpoint(node.Host, node.Port)).FirstOrDefault();
}

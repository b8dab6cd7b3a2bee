using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.SingleShard;

/// <summary>
/// A primary whose <c>primary-port</c> is blocked still replicates and answers on the bus, so nothing else would replace it. A durable
/// replica whose clients cannot get there asks it to hand over, which loses nothing. It asks another primary only after it has reached
/// one, so the role does not go round if the port is blocked between all machines.
/// </summary>
internal sealed class UnreachablePrimary(NodeState node, ClusterModule cluster)
{
    // TCP repeats a lost request for a connection after a second.
    private const int PatienceMs = 1500;

    // After a longer pause between attempts, the earlier ones say nothing about the present.
    private const int PauseMs = 500;

    // A handover that fails has paused the primary's own clients.
    private const int RepeatMs = 30_000;

    private MonotonicMs _missingSince;
    private MonotonicMs? _missedAt;
    private MonotonicMs? _askedAt;
    private bool _hasCausedChange;

    /// <summary>The primary's machine has accepted a connection.</summary>
    public void Reached() => (_missedAt, _askedAt, _hasCausedChange) = (null, null, false);

    public void PrimaryChanged() => (_missedAt, _hasCausedChange) = (null, _askedAt is not null);

    /// <summary>An attempt to connect has been refused, or has had no answer so far.</summary>
    public void Missed(MonotonicMs now)
    {
        if (_missedAt is not { } last || now - last > PauseMs) _missingSince = now;
        _missedAt = now;
        if (_hasCausedChange || now - _missingSince < PatienceMs || (_askedAt is { } at && now - at < RepeatMs)) return;
        if (!node.IsDurableMember || !cluster.Machine.Myself.MayBeElected || cluster.BeginFailover(force: false) is not null) return;
        _askedAt = now;
        cluster.Warn("This node's clients cannot reach the primary-port of the primary, so it asks the primary to hand over.");
    }
}

using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.SingleShard;

/// <summary>
/// SENTINEL FAILOVER, which any node accepts. A replica runs CLUSTER FAILOVER itself; the primary names a successor in its packets for a
/// moment, which then does.
/// </summary>
internal sealed class RequestedFailover(NodeState node, ClusterModule cluster)
{
    private const int AskMs = 1000;
    private const string NoReplica = "NOGOODSLAVE No suitable replica to promote";
    private MonotonicMs _askedUntil = new(long.MaxValue);
    private bool _wasNamed;

    /// <summary>The replica that this primary asks now, or none.</summary>
    public HexId Successor { get; private set; }

    public MonotonicMs NextWake => _askedUntil;

    /// <summary>Begins a failover; returns the error if it cannot.</summary>
    public string? Begin()
    {
        ClusterNode me = cluster.Machine.Myself;
        if (me.IsReplica) return !me.MayBeElected ? NoReplica : cluster.BeginFailover() is { } error ? "ERR " + error : null;
        if (!Successor.IsNone) return "INPROG Failover already in progress";
        ClusterNode? best = null;
        foreach (ClusterNode replica in me.Replicas)
            if (replica.CanTakeOver && (best is null || replica.Offset > best.Offset)) best = replica;
        if (best is null) return NoReplica;
        (Successor, _askedUntil) = (best.Id.Value, node.Now.Monotonic + AskMs);
        return null;
    }

    /// <summary>Ends a request that is over, and follows one of the primary.</summary>
    public void Look()
    {
        ClusterNode me = cluster.Machine.Myself;
        if (node.Now.Monotonic >= _askedUntil || me.IsReplica) (Successor, _askedUntil) = (default, new MonotonicMs(long.MaxValue));
        bool wasNamed = _wasNamed;
        _wasNamed = me.Primary?.Services?.Successor == me.Id.Value;
        if (_wasNamed && !wasNamed && cluster.BeginFailover() is { } error)
            cluster.Warn($"The primary has asked this replica to take over, and it cannot: {error}");
    }
}

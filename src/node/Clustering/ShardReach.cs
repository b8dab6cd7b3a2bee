// Whether this node can pass the commands of its clients to any shard. Every packet on the bus says whether its sender serves.
//
//   Starting ──▶ Reaching ◀──▶ Searching ── after 5 s, or when most nodes have been silent for as long ──▶ Isolated ──▶ Reaching
//
// The time for searching lets the nodes that remain elect a primary and keep their clients. A node that has lost most others has no
// election to wait for.
using System;
using System.Linq;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;

namespace Hexad.Clustering;

/// <summary>How a node stands to the shards that serve.</summary>
public enum ReachState
{
    /// <summary>It has reached none since its start, and is not isolated yet.</summary>
    Starting,
    Reaching,
    Searching,
    Isolated,
}

/// <summary>The one source for the closing of <c>primary-port</c>, the sentinels that name it, and the probe of a machine.</summary>
public sealed class ShardReach(NodeState node, ClusterModule cluster)
{
    private const int SearchMs = 5000, AskEveryMs = 500;
    private MonotonicMs? _searchingSince;
    private MonotonicMs _nextAsking;

    /// <summary>As of the last tick of the cluster.</summary>
    public ReachState State { get; private set; }

    /// <summary>Whether <c>primary-port-close-when-isolated</c> is in effect now.</summary>
    public bool ClosesPort => State == ReachState.Isolated && node.Options.PrimaryPortCloseWhenIsolated;

    private bool GuidesClients => node.Options.PrimaryPortCloseWhenIsolated || node.Options.SentinelPortTarget != SentinelTarget.Port;

    private bool HasLostMostNodes => 2 * cluster.Machine.Nodes.All.Count(IsSilent) > cluster.Machine.Nodes.Count;

    /// <summary>Whether a node is a primary that serves its slots, and this one is in touch with it.</summary>
    public bool Serves(ClusterNode member) => member.IsMyself ? cluster.IsServingPrimary
        : member is { ServesSlots: true, IsMissing: false, ReportsClusterDown: false } && !IsSilent(member);

    internal void Tick()
    {
        MonotonicMs now = node.Now.Monotonic;
        if (GuidesClients && now >= _nextAsking) AskDoubtfulPrimaries();
        if (ReachesAnyShard())
        {
            (State, _searchingSince) = (ReachState.Reaching, null);
            return;
        }

        Invariant.That(State is ReachState.Starting or ReachState.Reaching || _searchingSince is not null);
        _searchingSince ??= now;
        if (State == ReachState.Isolated) return;
        if (now - _searchingSince >= SearchMs || HasLostMostNodes) State = ReachState.Isolated;
        else if (State == ReachState.Reaching) State = ReachState.Searching;
    }

    private bool ReachesAnyShard()
    {
        for (int i = 0; i < cluster.Machine.Nodes.Count; i++)
            if (Serves(cluster.Machine.Nodes.All[i])) return true;
        return false;
    }

    // Suspicion comes later for a node that is rarely pinged, since it waits a whole timeout for the answer.
    private bool IsSilent(ClusterNode member)
    {
        (MonotonicMs now, long timeoutMs) = (node.Now.Monotonic, node.Options.ClusterNodeTimeoutMs);
        bool owesAnswer = member.IsMissing || (member.PingSent.Value != 0 && now - member.PingSent > timeoutMs / 4);
        return owesAnswer && !member.InHandshake && now - member.HeardAt >= Math.Max(SearchMs, timeoutMs);
    }

    // A primary does not announce that it stops or begins to serve, and its next regular packet can be seconds away.
    private void AskDoubtfulPrimaries()
    {
        _nextAsking = node.Now.Monotonic + AskEveryMs;
        bool doubtsAll = HasLostMostNodes;
        ClusterNode[] doubtful = [.. cluster.Machine.Nodes.All.Where(member => (doubtsAll || member.ReportsClusterDown)
            && member is { ServesSlots: true, IsMyself: false, PingSent.Value: 0, Link.Up: true })];
        if (doubtful.Length == 0) return;
        cluster.Machine.Operate(node.Now, op =>
        {
            foreach (ClusterNode primary in doubtful) op.Ping(primary);
            return doubtful.Length;
        });
    }
}

using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// A primary whose replicas have all failed is given one by a primary that has the most, after five seconds in which nothing changed. The
/// replica moves that leaves both shards best spread over zones and machines; of equals, the one with the smallest id.
/// </summary>
internal sealed class ReplicaMigration(ClusterState state, SlotClaims claims)
{
    private const int DelayMs = 5_000;
    private const int LookMs = 500;

    private MonotonicMs _lookAt;
    private bool _hadOrphans;

    /// <summary>Moves this replica if it is the one.</summary>
    public void Tick()
    {
        if (state.Now < _lookAt) return;
        _lookAt = state.Now + LookMs;
        if (!state.Options.ClusterAllowReplicaMigration || !state.Healthy || state.Role.IsBound) return;
        if (state.KeyGroups.WhyFrozen is not null) return;
        if (state.Myself is not { IsReplica: true, Primary: { IsPrimary: true } mine } || state.DurableSlots.IsDurable(mine)) return;
        // An only replica never moves. It looks at all nodes only to forget since when they were orphans.
        if (mine.LivingReplicas() < 2 && !_hadOrphans) return;
        int most = 0;
        bool orphans = false;
        foreach (ClusterNode node in state.Nodes.Each)
        {
            if (!node.IsPrimary || node.IsFailed || node.InHandshake || state.DurableSlots.IsDurable(node)) continue;
            most = System.Math.Max(most, node.LivingReplicas());
            orphans |= IsOrphan(node);
            if (!IsOrphan(node)) node.OrphanedAt = default;
        }

        _hadOrphans = orphans;
        if (!orphans || most < 2 || mine.LivingReplicas() != most || GoodReplicas(mine) <= state.Options.ClusterMigrationBarrier) return;
        if (OldestOrphan() is not { } oldest) return;
        (ClusterNode mover, ClusterNode target) = Choose(most, oldest);
        if (!mover.IsMyself || state.Now - target.OrphanedAt <= DelayMs) return;
        state.Notice($"Migrating to orphaned master {target.Id}", EventKind.Change);
        claims.SetMyPrimary(target);
    }

    private bool IsOrphan(ClusterNode node) =>
        node is { IsPrimary: true, IsFailed: false } && node.Slots.Count > 0 && !state.DurableSlots.IsDurable(node) &&
        (node.Flags & NodeFlags.MigrateTo) != 0 && node.LivingReplicas() == 0;

    private static int GoodReplicas(ClusterNode primary)
    {
        int good = 0;
        foreach (ClusterNode replica in primary.ReplicaList) good += replica.IsFailed || replica.IsSuspected ? 0 : 1;
        return good;
    }

    private ClusterNode? OldestOrphan()
    {
        ClusterNode? oldest = null;
        foreach (ClusterNode node in state.Nodes.Each)
        {
            if (!IsOrphan(node)) continue;
            if (node.OrphanedAt.Value == 0) node.OrphanedAt = state.Now;
            if (oldest is null || node.OrphanedAt < oldest.OrphanedAt) oldest = node;
        }

        return oldest;
    }

    /// <summary>Every replica must come to the same result, or two would move, or none.</summary>
    private (ClusterNode Mover, ClusterNode Target) Choose(int most, ClusterNode oldest)
    {
        List<ClusterNode> candidates = [.. state.Nodes.All
            .Where(node => node.IsPrimary && node.LivingReplicas() == most && !state.DurableSlots.IsDurable(node))
            .SelectMany(static primary => primary.ReplicaList).Where(static replica => !replica.IsFailed)];
        // Redis and Valkey go by the id alone.
        if (candidates.Exists(static replica => !replica.IsHexad))
            return (candidates.MinBy(static replica => replica.Id)!, oldest);
        return state.Nodes.All.Where(IsOrphan).SelectMany(orphan => candidates.Select(replica => (Mover: replica, Target: orphan)))
            .MinBy(static move => (AddedCrowding(move.Mover, move.Target), move.Mover.Id, move.Target.Id));
    }

    private static long AddedCrowding(ClusterNode replica, ClusterNode orphan)
    {
        ClusterNode primary = replica.Primary!;
        IEnumerable<ClusterNode> left = primary.ReplicaList.Append(primary).Where(node => node != replica && !node.IsFailed);
        return replica.Location.Crowding([orphan.Location]) - replica.Location.Crowding(left.Select(static node => node.Location));
    }
}

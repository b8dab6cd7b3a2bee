using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Replicating;
using Hexad.Replication;
using Hexad.Serving;

namespace Hexad.Engine;

/// <summary>
/// The replicas that a primary waits for when it stops. One that has not synchronized since its start can neither take over nor be
/// elected, so the shard would be down until the primary is back.
/// </summary>
internal static class SynchronizingReplicas
{
    // Replicas acknowledge once a second.
    private const int SilentMs = 2_000;

    /// <summary>Whether no replica could replace this primary now, but one will when it has synchronized.</summary>
    public static bool AreWorthWaitingFor(NodeState node, ReplicationModule replication, ClusterModule? cluster)
    {
        if (replication.IsReplica) return false;
        bool isAnyCopying = false, isAnyFollowing = false;
        foreach (Replica replica in replication.Primary.Table.All)
        {
            if (replica.Stage != ReplicaStage.Online) isAnyCopying |= !replica.Has(ReplicaCapabilities.SnapshotOnly);
            else isAnyFollowing |= node.Now.Monotonic - replica.AcknowledgedAt <= SilentMs;
        }

        if (cluster is not { IsStarted: true, Machine: var machine }) return isAnyCopying;
        if (!machine.Myself.ServesSlots) return false;
        bool isAnyComing = false;
        foreach (ClusterNode replica in machine.Myself.Replicas)
        {
            if (replica.CanTakeOver) return false;
            // It may still load its files, or have synchronized a moment before the bus says so.
            isAnyComing |= replica.AcceptsHandOver && (isAnyFollowing || replica is { IsMissing: false, Link.Up: true });
        }

        return isAnyCopying || (isAnyComing && machine.IsHealthy);
    }
}

using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Replicating;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>
/// Whether a node that has started has the data of its shard. A rolling update stops the next node when this one is ready, and that may
/// be its primary. So a replica is ready when it has synchronized since its start. It is also ready when its primary is gone: it cannot
/// synchronize then, and must not keep the update from reaching the primary. A member of a durable shard is ready when it is in sync.
/// </summary>
public sealed class Readiness(NodeState node, ReplicationModule replication, ClusterModule? cluster)
{
    // A primary that prepares a snapshot sends an empty line once a second.
    private const int HeardMs = 2_000;

    private bool _hasCaughtUp;
    private long _bytesFromPrimary;
    private MonotonicMs? _heardAt;

    /// <summary>Whether it is a replica that has to synchronize first, or a restarted primary whose replicas may have newer data.</summary>
    public bool LacksData => cluster?.Shards is { Shard.IsNone: false } durable ? !durable.IsReady : replication.IsReplica
        ? !(replication.Replica.HasSynchronised && (_hasCaughtUp || IsLevel)) && !IsPrimaryGone
        : cluster is { IsStarted: true, Machine.IsComingBack: true };

    private ClusterNode? Primary => cluster is { IsStarted: true } ? cluster.Machine.Myself.Primary : null;

    // After a partial resynchronization, the part of the stream that was missed has yet to arrive. Only the bus says where it ends.
    private bool IsLevel => Primary is not { } primary || replication.Offset >= primary.Offset;

    private bool IsPrimaryGone
    {
        get
        {
            if (_heardAt is { } heardAt && node.Now.Monotonic - heardAt <= HeardMs) return false;
            bool isRefused = replication.Replica.IsRefused;
            if (Primary is { } primary) return primary.IsFailed || primary.IsSuspected || (isRefused && primary.Link is not { Up: true });
            return isRefused || node.Now.Monotonic - (_heardAt ?? node.StartedAt.Monotonic) > node.Options.ReplTimeoutSeconds * 1000L;
        }
    }

    /// <summary>Notes the progress of the synchronization.</summary>
    public void Tick()
    {
        _hasCaughtUp = replication.Replica.HasSynchronised && (_hasCaughtUp || IsLevel);
        if (_bytesFromPrimary == node.Statistics.ReplicationBytesIn) return;
        (_bytesFromPrimary, _heardAt) = (node.Statistics.ReplicationBytesIn, node.Now.Monotonic);
    }
}

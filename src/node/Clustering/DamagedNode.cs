using Hexad.Cluster;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Clustering;

/// <summary>The cluster's part in <see cref="FileDamage"/>.</summary>
public static class DamagedNode
{
    /// <summary>Ends a node that does not know who it is, or what it has promised.</summary>
    public static void RefuseIdentity(NodeState node, string reason)
    {
        node.Host.Log(LogLevel.Warning, reason);
        node.Host.Exit(node.Options.DamagedFiles == DamagedFiles.Exit ? 1 : ExitCodes.DamagedIdentity);
    }

    /// <summary>How the shard does without this node's data.</summary>
    /// <param name="cluster">The node's view of the cluster.</param>
    /// <param name="mayReadersNeedFiles">Whether a backup or a standby may have yet to read changes that this node has logged.</param>
    public static ShardOutlook OutlookOf(ClusterModule cluster, bool mayReadersNeedFiles)
    {
        ClusterNode myself = cluster.Machine.Myself;
        if (cluster.Shards is { Shard.IsNone: false } shard)
        {
            if (shard.IsServedWithoutThisNode) return ShardOutlook.ServesWithout;
            // A primary that has given all its slots away may be the last member of its shard, so nobody will ever serve in its place.
            // It has no keys, like a spare, but its files have the history of those slots.
            bool hasNoKeys = shard.Record is { Slots.IsEmpty: true, Moves.IsEmpty: true } record && record.Primary == myself.Id;
            if (!hasNoKeys) return ShardOutlook.MayNeedFiles;
            if (mayReadersNeedFiles) return ShardOutlook.AwaitsReaders;
        }

        if (myself.ServesSlots) return myself.Replicas.Count > 0 ? ShardOutlook.AwaitsExit : ShardOutlook.MayNeedFiles;
        // Where slots have no owner, a node takes those of the keys in its files.
        bool isServed = myself.Primary is { } primary
            ? cluster.Routing.Find(primary.Id) is { IsReachable: true, IsGone: false }
            : cluster.Machine.Slots.Owner(0) is not null;
        return isServed ? ShardOutlook.ServesWithout : ShardOutlook.MayNeedFiles;
    }
}

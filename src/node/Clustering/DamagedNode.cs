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
    public static ShardOutlook OutlookOf(ClusterModule cluster)
    {
        if (cluster.Shards is { Shard.IsNone: false } shard)
            return shard.IsServedWithoutThisNode ? ShardOutlook.ServesWithout : ShardOutlook.MayNeedFiles;
        ClusterNode myself = cluster.Machine.Myself;
        if (myself.ServesSlots) return myself.Replicas.Count > 0 ? ShardOutlook.AwaitsExit : ShardOutlook.MayNeedFiles;
        // Where slots have no owner, a node takes those of the keys in its files.
        bool isServed = myself.Primary is { } primary
            ? cluster.Routing.Find(primary.Id) is { IsReachable: true, IsGone: false }
            : cluster.Machine.Slots.Owner(0) is not null;
        return isServed ? ShardOutlook.ServesWithout : ShardOutlook.MayNeedFiles;
    }
}

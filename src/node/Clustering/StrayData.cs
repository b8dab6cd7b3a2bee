using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;

namespace Hexad.Clustering;

/// <summary>
/// The files of a durable shard on a node that is no member of it, as after nodes.conf was removed or the data files were copied. A node
/// that starts takes the unowned slots of its keys. This one would then acknowledge writes beside the shard's primary.
/// </summary>
public static class StrayData
{
    /// <summary>Whether the node may serve the data that it has loaded, whose files name this shard. If not, the node ends.</summary>
    public static bool Admits(NodeState node, ClusterModule cluster, ShardId shard)
    {
        if (node.IsDurableMember || !WouldTakeSlots(node, cluster)) return true;
        if (node.Options.ClusterAdoptShard == shard.ToString())
        {
            cluster.Warn($"This node founds a new shard with the data of the durable shard {shard}, as cluster-adopt-shard allows. " +
                "The new shard is not durable until that is switched on.");
            return true;
        }

        DamagedNode.RefuseIdentity(node,
            $"The files have {node.Databases.KeyCount} keys of the durable shard {shard}, but {cluster.ConfigPath} does not make this " +
            $"node a member. It does not start, since it would be a second primary of these keys. {node.Options.Advice.Rejoin}" +
            (node.Options.Advice == NodeAdvice.OnMachine ? "" : " Only if no member of that shard will run again, " +
                $"found a new one with this data: start once with --cluster-adopt-shard {shard}"));
        return false;
    }

    private static bool WouldTakeSlots(NodeState node, ClusterModule cluster)
    {
        if (!cluster.Machine.Myself.IsPrimary) return false;
        if (node.Options.ClusterSingleShard) return node.Databases.KeyCount > 0 && cluster.Machine.Slots.Owner(0) is null;
        for (int slot = 0; slot < SlotIndex.Count; slot++)
            if (cluster.Machine.Slots.Owner(slot) is null && node.Databases.CountInSlot(new SlotIndex((ushort)slot)) > 0) return true;
        return false;
    }
}

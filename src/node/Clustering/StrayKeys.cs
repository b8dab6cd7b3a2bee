using Hexad.Cluster;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Wire.Bus;

namespace Hexad.Clustering;

/// <summary>
/// Keys that a primary has of slots which another one serves. Only the node can tell them from keys that have just arrived: an observer
/// reads the owners and the keys at different times. The report and TRIMSLOTS, which deletes them, use the same rule.
/// </summary>
public static class StrayKeys
{
    public static SlotSet SlotsOf(NodeState node, ClusterModule cluster)
    {
        var stray = new SlotSet();
        ClusterMachine machine = cluster.Machine;
        if (!machine.Myself.IsPrimary || node.IsLoading) return stray;
        foreach (Database database in node.Databases.Visible)
        {
            if (database.KeyCount == 0) continue;
            for (int slot = 0; slot < SlotIndex.Count; slot++)
            {
                if (machine.Slots.Owner(slot) is not { IsMyself: false }) continue;
                if (database.CountInSlot(new SlotIndex((ushort)slot)) == 0) continue;
                if (WhyNeeded(cluster, slot) is null && !machine.WillDropSlot(slot)) stray.Add(slot);
            }
        }

        return stray;
    }

    /// <summary>Why the keys of a slot that this node does not serve may be the only current ones; null if they cannot be.</summary>
    public static string? WhyNeeded(ClusterModule cluster, int slot)
    {
        // As in Redis: clients that send ASKING are served here.
        if (cluster.Machine.Slots.ImportingFrom(slot) is not null) return "is served by this node";
        if (cluster.Machine.DoubtsSlots || cluster.Shards?.IsOpen(slot) == true) return "has no certain owner at the moment";
        if (cluster.Shards?.Leading?.Slots.Has(slot) == true) return "was taken from this shard without its keys";
        return cluster.View.IsWaiting ? "may belong to the shard of this node, which has no primary" : null;
    }
}

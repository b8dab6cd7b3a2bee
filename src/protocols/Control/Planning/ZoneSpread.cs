using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>
/// Spreads the shards of a new cluster over zones, and within those over machines. It exchanges replicas while that lowers the crowding.
/// If a shard has two nodes more in a zone than another of its size, an exchange does, so in the end each has its share of every zone.
/// </summary>
internal static class ZoneSpread
{
    public static void Optimize(IReadOnlyList<PlannedNode> nodes)
    {
        Dictionary<PlannedNode, List<PlannedNode>> shards =
            nodes.GroupBy(static node => node.Master ?? node).ToDictionary(static shard => shard.Key, static shard => shard.ToList());
        PlannedNode[] replicas = [.. nodes.Where(static node => node.Master is not null)];
        for (bool hasChanged = true; hasChanged;)
        {
            hasChanged = false;
            for (int i = 0; i < replicas.Length; i++)
                for (int j = 0; j < i; j++) hasChanged |= TryExchange(replicas[i], replicas[j], shards);
        }
    }

    private static bool TryExchange(PlannedNode one, PlannedNode other, Dictionary<PlannedNode, List<PlannedNode>> shards)
    {
        // What the shard of a replica gains if another node takes its place.
        long Gain(PlannedNode leaving, PlannedNode coming)
        {
            IEnumerable<Location> rest = shards[leaving.Master!].Where(node => node != leaving).Select(static node => node.Location);
            return leaving.Location.Crowding(rest) - coming.Location.Crowding(rest);
        }

        if (one.Master == other.Master || Gain(one, other) + Gain(other, one) <= 0) return false;
        (List<PlannedNode> first, List<PlannedNode> second) = (shards[one.Master!], shards[other.Master!]);
        (first[first.IndexOf(one)], second[second.IndexOf(other)]) = (other, one);
        (one.Master, other.Master) = (other.Master, one.Master);
        return true;
    }
}

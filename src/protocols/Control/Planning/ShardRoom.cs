using System;
using System.Linq;

namespace Hexad.Control;

/// <summary>Estimates whether a shard has room for more keys. Each method describes a node that would be full, or returns null.</summary>
public sealed class ShardRoom(ObservedCluster cluster, bool allowsEviction)
{
    // The rest is for the error of the estimate, and for writes in the meantime.
    internal const int FullestPercent = 95;
    private const double Megabyte = 1 << 20;

    public static bool CanEvict(ObservedNode node) => node.Info["maxmemory_policy"] is not (null or "noeviction");

    /// <summary>The volatile policies keep all keys without an expiry, which alone may exceed a lower limit.</summary>
    public static bool CanEvictAnyKey(ObservedNode node) =>
        node.Info["maxmemory_policy"]?.StartsWith("allkeys-", StringComparison.Ordinal) == true;

    public string? Lack(string primaryId, double addedBytes)
    {
        // Each member of the shard may become its primary.
        ObservedNode? smallest = cluster.Nodes.Where(node => (node.Self.MasterId ?? node.Id) == primaryId && Limit(node) > 0
            && (!allowsEviction || node.Info["maxmemory_policy"] == "noeviction")).MinBy(Limit);
        ObservedNode primary = cluster.Find(primaryId)!;
        double needed = (primary.UsedBytes ?? 0) + addedBytes;
        return smallest is null || needed <= Limit(smallest) / 100.0 * FullestPercent ? null
            : $"{smallest.Address} would need about {needed / Megabyte:F1} MB, which is more than {FullestPercent}% of its "
                + $"maxmemory of {Limit(smallest) / Megabyte:F1} MB (maxmemory-policy {smallest.Info["maxmemory_policy"]})"
                + (ClientBuffers.AreLarge(primary) ? $", including {ClientBuffers.BytesOf(primary) >> 20} MB of client buffers" : "");
    }

    /// <summary>A source whose <see cref="ObservedNode.SlotBytes"/> are unknown counts with all its keys.</summary>
    public string? Lack(RebalancePlan plan) => plan.Moves.GroupBy(static move => move.TargetId)
        .Select(moves => Lack(moves.Key, moves.Sum(move => Bytes(move, cluster.Find(move.SourceId)!)))).OfType<string>().FirstOrDefault();

    /// <summary>For a new copy. A node as large as the primary has room for its data, even that of a full cache.</summary>
    public static string? LackForCopy(ObservedNode spare, ObservedNode primary) =>
        Limit(spare) > 0 && (Limit(primary) == 0 || Limit(spare) < Limit(primary))
            && primary.DataBytes > Limit(spare) / 100 * FullestPercent
            ? $"the data of {primary.Address} is more than {FullestPercent}% of the maxmemory of {spare.Address}"
            : LackOfDisk(spare, primary.Info.Number("used_memory_dataset") ?? 0);

    /// <summary>The same for the disks of the members of a shard that receives slots.</summary>
    public string? LackOfDisk(BalancingMove move) => cluster.Replicas[move.TargetId].Append(cluster.Find(move.TargetId)!)
        .Select(node => LackOfDisk(node, Bytes(move, cluster.Find(move.SourceId)!))).OfType<string>().FirstOrDefault();

    // A rewrite stores all data once more, before it deletes the old files.
    private static string? LackOfDisk(ObservedNode node, double addedBytes) =>
        node.Info.Number("facts_disk_free_bytes") < (2 * addedBytes) + (node.Info.Number("used_memory_dataset") ?? 0)
            ? $"the disk of {node.Address} has too little free space for the data and a rewrite of it" : null;

    // The samples only give the share of the slots: the source knows its total exactly.
    private static double Bytes(BalancingMove move, ObservedNode source) => (source.Info.Number("used_memory_dataset") ?? 0)
        * (source.SlotBytes is { } bytes ? (double)move.Slots.Sum(slot => bytes[slot]) / Math.Max(1, bytes.Sum()) : 1);

    private static long Limit(ObservedNode node) => node.Info.Number("maxmemory") ?? 0;
}

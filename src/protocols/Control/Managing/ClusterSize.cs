using System;
using System.Globalization;
using System.Linq;

namespace Hexad.Control;

/// <summary>What <c>hexad scale</c> changes.</summary>
/// <param name="NodeMemoryBytes">The <c>maxmemory</c> of each node; 0 for no limit.</param>
/// <param name="BacklogBytes">Its <c>repl-backlog-size</c>, which counts against that.</param>
/// <param name="Replicas">For each shard.</param>
/// <param name="Shards">The number of shards with slots.</param>
public sealed record ClusterSize(long NodeMemoryBytes, long BacklogBytes, int Replicas, int Shards)
{
    public int Copies => Replicas + 1;

    /// <summary>Without spares.</summary>
    public int NodeCount => Shards * Copies;

    /// <summary>What a node has beside its backlog.</summary>
    public long NodeRoomBytes => NodeMemoryBytes == 0 ? long.MaxValue : NodeMemoryBytes - BacklogBytes;

    /// <summary>How much distinct data fits; <see cref="long.MaxValue"/> without a limit.</summary>
    public long CapacityBytes => CapacityOf(Shards, NodeMemoryBytes);

    public static long CapacityOf(int shardCount, long nodeMemoryBytes) => nodeMemoryBytes == 0 ? long.MaxValue
        : long.CreateSaturating((Int128)ClusterGoal.BytesThatFit(1, nodeMemoryBytes) * shardCount);

    /// <summary>The present size. The primary of slot 0 has the latest shared settings.</summary>
    public static ClusterSize Of(ClusterGoal goal, ObservedCluster cluster)
    {
        ObservedNode node = cluster.Nodes.FirstOrDefault(static it => it.Serves && it.Self.Slots.Has(0), cluster.Nodes[0]);
        return new ClusterSize(node.Info.Number("maxmemory") ?? 0, node.Info.Number("repl_backlog_size") ?? 0, goal.Replicas,
            Math.Max(1, node.Views.Count(static view => view.Slots.Count > 0)));
    }

    /// <summary>Whether a key group has most of a shard, so that more shards would not relieve it.</summary>
    public static bool IsFilledByGroup(ObservedNode primary) => GroupLoad.FillingMemoryOf(primary) is not null;

    public bool HasMemoryOf(ClusterSize other) => (NodeMemoryBytes, BacklogBytes) == (other.NodeMemoryBytes, other.BacklogBytes);

    public bool HasLayoutOf(ClusterSize other) => (Replicas, Shards) == (other.Replicas, other.Shards);

    /// <summary>An estimate of what the fullest shard would have at this size, without its backlog. A key group stays whole.</summary>
    public long FullestShardBytes(ObservedCluster cluster)
    {
        ObservedNode[] primaries = [.. cluster.Nodes.Where(static node => node.Serves)];
        if (primaries.Length == Shards) return primaries.Max(DataBytesOf);
        long groupBytes = primaries.SelectMany(GroupLoad.AllOf).Select(static load => load.Bytes).DefaultIfEmpty().Max();
        return groupBytes + (Math.Max(0, primaries.Sum(DataBytesOf) - groupBytes) / Shards);
    }

    /// <summary>Whether that shard and its backlog take at most this share of a node's memory.</summary>
    public bool Holds(ObservedCluster cluster, int percent) =>
        NodeMemoryBytes == 0 || FullestShardBytes(cluster) + BacklogBytes <= NodeMemoryBytes / 100 * percent;

    internal static ClusterSize? Parse(string text) => Array.ConvertAll(text.Split(','), InfoFields.NumberIn) is
        [>= 0 and long memory, >= 0 and long backlog, >= 0 and < ClusterGoal.MaxNodes and long replicas,
            > 0 and <= ClusterGoal.MaxNodes and long shards]
        ? new ClusterSize(memory, backlog, (int)replicas, (int)shards) : null;

    internal string Encode() => string.Create(CultureInfo.InvariantCulture, $"{NodeMemoryBytes},{BacklogBytes},{Replicas},{Shards}");

    private static long DataBytesOf(ObservedNode node) => (node.UsedBytes ?? 0) - (node.Info.Number("mem_replication_backlog") ?? 0);
}

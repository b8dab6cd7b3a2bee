using System.Collections.Generic;
using System.Linq;

namespace Hexad.ClusterTool;

/// <summary>What the tool refuses for nodes with <c>cluster-single-shard yes</c>, before it changes anything.</summary>
internal static class SingleShard
{
    /// <summary>The reason why it has no second master, and no slots to move.</summary>
    public const string StaysOne = "This cluster is a single shard (cluster-single-shard yes): one master has all keys.";

    /// <summary>Why these nodes cannot be in one cluster; null if they can.</summary>
    public static string? Difference(IReadOnlyList<ClusterNode> nodes)
    {
        if (nodes.FirstOrDefault(static node => node.IsSingleShard) is not { } first) return null;
        if (nodes.FirstOrDefault(static node => !node.IsSingleShard) is { } ordinary)
            return $"Node {first.Address} has cluster-single-shard yes, and {ordinary.Address} has not. All nodes must agree.";
        if (nodes.FirstOrDefault(static node => node.Databases() is null) is { } silent)
            return $"Node {silent.Address} does not report its number of databases.";
        return nodes.FirstOrDefault(node => node.Databases() != first.Databases()) is { } other
            ? $"Node {first.Address} has {first.Databases()} databases, and {other.Address} has {other.Databases()}. "
                + "The nodes of a single shard must agree."
            : null;
    }
}

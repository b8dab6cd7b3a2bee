using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>Why nodes cannot be in one cluster. Each method returns null if they can.</summary>
public static class NodeFit
{
    public const string OneShard = "This cluster is a single shard (cluster-single-shard yes): one master has all keys.";

    /// <summary>The options that have to be observed.</summary>
    public static string[] Options => ["databases", "cluster-databases"];

    public static string? OfSingleShard(IReadOnlyList<ObservedNode> nodes)
    {
        if (nodes.FirstOrDefault(static node => node.IsSingleShard) is not { } first) return null;
        if (nodes.FirstOrDefault(static node => !node.IsSingleShard) is { } ordinary)
            return $"Node {first.Address} has cluster-single-shard yes, and {ordinary.Address} has not. All nodes must agree.";
        if (nodes.FirstOrDefault(static node => node.MissingAnswer is not null) is { } silent)
            return $"Node {silent.Address} does not report its number of databases.";
        return Unlike(nodes) is not [var one, var other, ..] ? null : $"Node {one.Address} has {Databases(one)} databases, and "
            + $"{other.Address} has {Databases(other)}. The nodes of a single shard must agree.";
    }

    public static string? OfNewCluster(IReadOnlyList<ObservedNode> nodes) => OfSingleShard(nodes)
        ?? (Unlike(nodes) is not [var one, var other, ..] ? null : $"Node {one.Address} has cluster-databases {Databases(one)}, and "
            + $"{other.Address} has {Databases(other)}. All nodes must agree.");

    /// <summary>More databases do no harm, and let a cluster get more of them node by node.</summary>
    public static string? OfNewMember(ObservedNode node, IEnumerable<ObservedNode> members) =>
        members.Where(static member => !member.Self.IsSlave).Min(Databases) is { } usual && Databases(node) < usual
            ? $"Node {node.Address} has cluster-databases {Databases(node)}, and the cluster has {usual}. It could not load or serve the "
                + $"other databases. Restart it with cluster-databases {usual}." : null;

    // Nodes that do not show the option fit all others.
    private static ObservedNode[] Unlike(IEnumerable<ObservedNode> nodes) => [.. nodes.Where(n => Databases(n) > 0).DistinctBy(Databases)];

    private static long? Databases(ObservedNode node) => node.NumericOption(node.IsSingleShard ? "databases" : "cluster-databases");
}

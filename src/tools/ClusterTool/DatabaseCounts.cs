using System.Collections.Generic;
using System.Linq;

namespace Hexad.ClusterTool;

/// <summary>Compares <c>cluster-databases</c>. Nodes that do not show the option fit all others.</summary>
internal static class DatabaseCounts
{
    /// <summary>Why these nodes cannot form a new cluster; null if they can.</summary>
    public static string? Difference(IEnumerable<ClusterNode> nodes) =>
        nodes.Select(static node => (node.Address, Count: node.ClusterDatabases)).Where(static node => node.Count is not null)
            .DistinctBy(static node => node.Count).ToList() is [var first, var other, ..]
            ? $"Node {first.Address} has cluster-databases {first.Count}, and {other.Address} has {other.Count}. All nodes must agree."
            : null;

    /// <summary>Why a node cannot join, or null. More databases do no harm, and let a cluster get more of them node by node.</summary>
    public static string? Lack(ClusterNode node, IEnumerable<ClusterNode> masters) =>
        node.ClusterDatabases is { } own && masters.Min(static master => master.ClusterDatabases) is { } usual && own < usual
            ? $"Node {node.Address} has cluster-databases {own}, and the cluster has {usual}. It could not load or serve the other "
                + $"databases. Restart it with cluster-databases {usual}."
            : null;
}

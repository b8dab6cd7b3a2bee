using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>How nodes become members of a cluster.</summary>
public static class Joining
{
    private const int TimeoutMs = 10_000;

    /// <summary>Redis pings one random node a second, so news of slots can pause for longer in a larger cluster.</summary>
    private const int TimeoutMsPerNode = 1000;

    /// <summary>
    /// Redis also names only three random nodes in a packet. In about one join of a hundred, no other node hears of the new one for ten
    /// seconds.
    /// </summary>
    private const int ForeignTimeoutMs = 45_000;

    /// <summary>The nodes of a new cluster. One that already has a config epoch refuses another, which does no harm.</summary>
    public static Step OfNewCluster(IReadOnlyList<ObservedNode> nodes) => new("join", $"Join {nodes.Count} nodes",
    [
        Order.Say(">>> Nodes configuration updated"), Order.Say(">>> Assign a different config epoch to each node"),
        .. nodes.Select(static (node, i) =>
            new Order(node.Address, ["CLUSTER", "SET-CONFIG-EPOCH", $"{i + 1}"]) { IsHarmless = _ => true }),
        Order.Say(">>> Sending CLUSTER MEET messages to join the cluster"), .. MeetAndAwait([.. nodes.Skip(1)], [nodes[0]]),
    ]);

    /// <summary>A node that keeps its id. It meets the first of the members.</summary>
    public static Step Of(ObservedNode node, IReadOnlyList<ObservedNode> members) => NodeSteps.On(node, new Intent.Join(node.Address),
    [
        new Order(node.Address, []) { Kind = OrderKind.Readmit },
        Order.Say($">>> Send CLUSTER MEET to node {node.Address} to make it join the cluster."), .. MeetAndAwait([node], members),
    ]);

    /// <summary>The cluster ignores the id of a node that it has removed, and may hold records about it.</summary>
    public static Step WithNewIds(ObservedNode[] nodes, ObservedNode member) =>
        OfSeveral(nodes, member, node => [new(node.Address, ["CLUSTER", "RESET", "HARD"]), Meet(node, member)]);

    /// <summary>Empty nodes of a managed cluster. Without a reset, the step is harmless if it comes late.</summary>
    public static Step OfSpares(ObservedNode[] nodes, ObservedNode member) => OfSeveral(nodes, member, node => [Meet(node, member)]);

    /// <summary>Why a node cannot join in that way; null if it can. One that knows a member is halfway in.</summary>
    public static string? WhyNoSpare(ObservedNode node, ObservedCluster cluster) =>
        node is { Keys: 0, Self: { IsSlave: false, Slots.Count: 0 }, Durability: not null }
            && (node.IsAlone || cluster.Nodes.Any(member => MemberSurvey.Knows(node, member)))
        ? WhyOtherShape(node, cluster) ?? NodeFit.OfNewMember(node, cluster.Nodes)
        : $"Node {node.Address} has keys or slots, is in another cluster, or cannot be durable. "
            + "Start Hexad there with an empty directory. Keep the old one.";

    // Until a conversion has ended, new nodes join as those of a single shard.
    private static string? WhyOtherShape(ObservedNode node, ObservedCluster cluster) =>
        node.IsSingleShard && cluster.Nodes.Any(MemberSurvey.IsConverting) ? null
        : NodeFit.OfSingleShard([.. cluster.Reported.Take(1), node]);

    private static Step OfSeveral(ObservedNode[] nodes, ObservedNode member, Func<ObservedNode, Order[]> orders) => new(
        new Intent.Join(Diagnosis.Addresses(nodes)),
    [
        .. nodes.SelectMany(orders),
        Order.Await(null, now => now.Nodes.Where(node => nodes.Any(joining => joining.Address == node.Address))
            .All(node => now.Find(member.Id)?.ViewOf(node.Id) is not null) ? null : new Wait(WaitReason.Joining,
                $"The new nodes do not reach {member.Address} on the cluster bus, or have another secret."), TimeoutMs),
    ]);

    /// <summary>Null when all nodes are connected to each other, and agree on the slots. The others have met the first one.</summary>
    public static Wait? Missing(ObservedCluster cluster)
    {
        (ObservedNode From, ObservedNode To)[] open = [.. cluster.Nodes.SelectMany(_ => cluster.Nodes, static (from, to) => (from, to))
            .Where(static link => link.from.Id != link.to.Id && !Reaches(link.from, link.to))];
        if (open.Length == 0 && cluster.Nodes.DistinctBy(static node => Layout.Signature(node.Views)).Count() == 1) return null;
        // A link is blocked only if its node has had a reason to try it.
        IGrouping<NodeView, string>[] blocked = [.. open.Where(link => link.From.HasReported
                && (link.From.ViewOf(link.To.Id) is not null || link.To.Address == cluster.Any || Reaches(link.To, link.From)))
            .GroupBy(static link => link.To.Self.Host is [] ? link.To.Self with { Host = link.To.Host } : link.To.Self,
                static link => link.From.Address)];
        string text = blocked.Length > 0 ? $"{blocked.Length} node(s) cannot be reached by other nodes on the cluster bus:\n"
                + string.Concat(blocked.Select(static route => Describe(route.Key, route)))
                + $"   By default, the bus port is the client port plus {Layout.BusPortOffset}. Every node must be able to reach\n"
                + "   the bus port of every other node.\n   Then run this command again with the same nodes."
            : "The nodes have not joined each other, although none of them reports an unreachable cluster bus port.\n"
                + string.Concat(open.CountBy(static link => link.From.Address)
                    .Select(static node => $" - {node.Key} does not know {node.Value} of the other nodes yet\n")
                    .DefaultIfEmpty(" - All nodes know each other, but they do not agree on the slots yet\n"))
                + "   Check the log files of the nodes, then run this command again.";
        return new Wait(WaitReason.Joining, text)
        {
            Progress = cluster.Nodes.SelectMany(static node => node.Views).Sum(static view => (long)view.Slots.Count) - open.Length,
            BlockedNodes = [.. blocked.Select(static route => route.Key)],
        };
    }

    private static Order[] MeetAndAwait(ObservedNode[] nodes, IReadOnlyList<ObservedNode> members) =>
    [
        .. nodes.Select(node => Meet(node, members[0])), Order.Say("Waiting for the cluster to join"),
        Order.Await(null, Missing, GossipTimeoutMs(nodes, members)) with { PrintsDots = true },
    ];

    private static int GossipTimeoutMs(ObservedNode[] nodes, IReadOnlyList<ObservedNode> members) => Math.Max(
        nodes.Concat(members).All(static node => node.Server == ServerKind.Hexad) ? TimeoutMs : ForeignTimeoutMs,
        (nodes.Length + members[0].Views.Count) * TimeoutMsPerNode);

    private static Order Meet(ObservedNode node, ObservedNode member) => new(node.Address, [member.Address]) { Kind = OrderKind.Meet };

    private static bool Reaches(ObservedNode from, ObservedNode to) => from.HasReported && from.ViewOf(to.Id) is { Connected: true };

    private static string Describe(NodeView target, IEnumerable<string> sources) =>
        $" - Bus port {target.BusPort} of node {target.Address} cannot be reached from:\n     {string.Join("\n     ", sources)}\n"
        + $"   Open TCP port {target.BusPort} on {target.Host} for connections from the machines above, in both directions.\n";
}

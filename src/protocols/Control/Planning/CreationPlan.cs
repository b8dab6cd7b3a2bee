using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>A node of a new cluster.</summary>
public sealed class PlannedNode(string id, string host, int port)
{
    /// <summary>Its id.</summary>
    public string Id => id;

    /// <summary>Its host.</summary>
    public string Host => host;

    /// <summary>The name of its machine; by default its host.</summary>
    public string Machine { get => field ?? host; init; }

    /// <summary>The name of its availability zone; empty if it has none.</summary>
    public string Zone { get; init; } = "";

    /// <summary>Its zone and machine.</summary>
    public Location Location => new(Zone, Machine);

    /// <summary>The first of the slots that an earlier run has given it; null if it has none.</summary>
    public int? AssignedSlot { get; init; }

    /// <summary>Its port for clients.</summary>
    public int Port => port;

    /// <summary>Its first slot; above <see cref="LastSlot"/> for a replica.</summary>
    public int FirstSlot { get; internal set; }

    /// <summary>Its last slot.</summary>
    public int LastSlot { get; internal set; } = -1;

    /// <summary>Its primary; null if it is a primary itself.</summary>
    public PlannedNode? Master { get; internal set; }
}

/// <summary>
/// The roles and slots of the nodes in a new cluster. Primaries are distributed evenly over zones and machines, and slots over the
/// primaries. If possible, the replicas of a primary are in other zones and on other machines. The plan is shown before it is executed.
/// </summary>
public sealed class CreationPlan
{
    private CreationPlan(IReadOnlyList<PlannedNode> nodes) => Nodes = nodes;

    /// <summary>All nodes, in the order in which they were specified.</summary>
    public IReadOnlyList<PlannedNode> Nodes { get; }

    /// <summary>The primaries, in the order of their slots.</summary>
    public IReadOnlyList<PlannedNode> Masters { get; private set; } = [];

    /// <summary>The primary of each replica, before the optimization.</summary>
    public IReadOnlyList<(PlannedNode Replica, PlannedNode Master)> Assignments { get; private set; } = [];

    /// <summary>The index in <see cref="Assignments"/> of the first extra replica: they exceed the requested number.</summary>
    public int ExtraFrom { get; private set; }

    /// <summary>Whether replicas were swapped to distribute them better over the machines.</summary>
    public bool WasOptimized { get; private set; }

    /// <summary>Whether two nodes of a shard are on one machine.</summary>
    public bool SharesMachine => Nodes.CountBy(static node => (node.Machine, node.Master ?? node)).Any(static same => same.Value > 1);

    /// <summary>The number of primaries, for this number of nodes, and of replicas for each primary.</summary>
    public static int MasterCount(int nodes, int replicas) => nodes / (replicas + 1);

    /// <summary>Creates the plan. There must be enough nodes for one primary.</summary>
    public static CreationPlan Make(IReadOnlyList<PlannedNode> nodes, int replicas)
    {
        int masterCount = MasterCount(nodes.Count, replicas);
        Invariant.That(masterCount >= 1);
        List<List<PlannedNode>> zones = [.. nodes.GroupBy(n => n.Zone).Select(zone => Interleave(zone.GroupBy(n => n.Machine)))];
        // Nodes learn their addresses when they meet, so a later run may see other machines.
        List<PlannedNode> interleaved = [.. Interleave(zones).OrderBy(static node => node.AssignedSlot ?? int.MaxValue)];
        var plan = new CreationPlan(nodes) { Masters = InOrderOfSlots(interleaved.GetRange(0, masterCount)) };
        ShareSlots(plan.Masters);
        plan.AssignReplicas(interleaved.GetRange(masterCount, interleaved.Count - masterCount), replicas);
        plan.WasOptimized = plan.SharesMachine;
        plan.Optimize();
        // As redis-cli, the output has the first assignments. That program knows no zones.
        if (zones.Count == 1) return plan;
        plan.Assignments = [.. plan.Assignments.Select(static pair => (pair.Replica, pair.Replica.Master!))];
        plan.WasOptimized = plan.SharesMachine;
        return plan;
    }

    /// <summary>Creates a plan with given roles, which only assigns the slots.</summary>
    public static CreationPlan Of(IReadOnlyList<PlannedNode> nodes, Func<PlannedNode, PlannedNode?> masterOf)
    {
        foreach (PlannedNode node in nodes) node.Master = masterOf(node);
        List<(PlannedNode, PlannedNode)> assignments = nodes.Where(n => n.Master is not null).Select(n => (n, n.Master!)).ToList();
        var plan = new CreationPlan(nodes)
        {
            Masters = nodes.Where(n => n.Master is null).ToList(),
            Assignments = assignments,
            ExtraFrom = assignments.Count,
        };
        ShareSlots(plan.Masters);
        return plan;
    }

    /// <summary>Takes one node of each group in turn.</summary>
    private static List<PlannedNode> Interleave(IEnumerable<IEnumerable<PlannedNode>> groups) =>
        [.. groups.SelectMany(static group => group.Index()).OrderBy(static node => node.Index).Select(static node => node.Item)];

    /// <summary>A primary keeps the range that an earlier run has given it, since other nodes may know of that already.</summary>
    private static List<PlannedNode> InOrderOfSlots(List<PlannedNode> masters)
    {
        PlannedNode?[] owners = [.. SlotRanges(masters.Count).Select(range => masters.Find(node => node.AssignedSlot == range.First))];
        var others = new Queue<PlannedNode>(masters.Where(node => !owners.Contains(node)));
        return [.. owners.Select(owner => owner ?? others.Dequeue())];
    }

    private static void ShareSlots(IReadOnlyList<PlannedNode> masters)
    {
        foreach ((PlannedNode master, (int, int) range) in masters.Zip(SlotRanges(masters.Count)))
            (master.FirstSlot, master.LastSlot) = range;
    }

    private static IEnumerable<(int First, int Last)> SlotRanges(int count)
    {
        // As Redis: single precision and the rounding of C determine where the ranges end.
        float perMaster = Layout.SlotCount / (float)count;
        float cursor = 0;
        int first = 0;
        for (int i = 0; i < count; i++, cursor += perMaster)
        {
            int last = (int)Math.Round(cursor + perMaster - 1, MidpointRounding.AwayFromZero);
            if (last >= Layout.SlotCount || i == count - 1) last = Layout.SlotCount - 1;
            last = Math.Max(last, first);
            yield return (first, last);
            first = last + 1;
        }
    }

    private void Optimize()
    {
        var layout = new Placement([.. Nodes.Select(static node => new Copy(node.Id, node.Location, node.Master?.Id, SlotCount: 0))]);
        while (layout.Exchanges().FirstOrDefault() is { } moves) layout = layout.After(moves);
        foreach ((PlannedNode node, Copy copy) in Nodes.Zip(layout.Copies))
            node.Master = Masters.FirstOrDefault(master => master.Id == copy.PrimaryId);
    }

    private void AssignReplicas(List<PlannedNode> free, int replicas)
    {
        var assignments = new List<(PlannedNode, PlannedNode)>();

        // Start with the second one, because the first one is on the machine of the first primary.
        if (free.Count > 0) free.Add(free[0]);
        if (free.Count > 0) free.RemoveAt(0);
        foreach (PlannedNode master in Masters)
        {
            for (int i = 0; i < replicas && free.Count > 0; i++) assignments.Add(Assign(master, free));
        }

        ExtraFrom = assignments.Count;
        while (free.Count > 0)
        {
            foreach (PlannedNode master in Masters)
            {
                if (free.Count > 0) assignments.Add(Assign(master, free));
            }
        }

        Assignments = assignments;
    }

    /// <summary>Assigns the first free node on another machine to a primary; if there is none, the first free node.</summary>
    private static (PlannedNode Replica, PlannedNode Master) Assign(PlannedNode master, List<PlannedNode> free)
    {
        int at = Math.Max(0, free.FindIndex(n => n.Machine != master.Machine));
        PlannedNode replica = free[at];
        free.RemoveAt(at);
        replica.Master = master;
        return (replica, master);
    }
}

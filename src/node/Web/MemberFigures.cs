using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Control;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Bus;

namespace Hexad.Web;

/// <summary>What <c>doctor</c> learns of a member by other commands than INFO, as figures of its report.</summary>
internal static class MemberFigures
{
    private static readonly string[] Options = ["requirepass", "masterauth", "availability-zone"];

    public static IEnumerable<(string Name, string Value)> Of(NodeState node, ClusterModule cluster)
    {
        ClusterMachine machine = cluster.Machine;
        SlotSet open = new(), stray = StrayKeys.SlotsOf(node, cluster);
        for (int slot = 0; machine.Myself.IsPrimary && slot < SlotIndex.Count; slot++)
        {
            if ((machine.Slots.MigratingTo(slot) ?? machine.Slots.ImportingFrom(slot)) is not null) open.Add(slot);
        }

        // A peer that has ended has no link in either direction.
        IEnumerable<NodeId> blocked = machine.Nodes.All
            .Where(static peer => peer is { InboundLink: not null, Link: not { Up: true } }).Select(static peer => peer.Id);
        return
        [
            ("open_slots", open.Describe(',')), ("stray_slots", stray.Describe(',')), ("bus_blocked", string.Join(',', blocked)),
            .. Options.Zip(
                [Hide(node.SharesSettings ? null : node.Options.RequirePass), Hide(node.Options.MasterAuth), machine.Myself.Zone]),
        ];
    }

    /// <summary>A node with what its figures say. Other servers have none of them.</summary>
    public static ObservedNode Observe(string address, NodeView self, NodeView[] all, string info, bool isOwn)
    {
        var figures = new InfoFields(info);
        string[] blocked = figures.List("bus_blocked");
        if (SlotSet.Parse(figures["open_slots"] ?? "", ',') is { Count: > 0 } open)
            self = self with { Migrating = [.. Enumerable.Range(0, SlotIndex.Count).Where(open.Has).Select(static slot => (slot, ""))] };
        // Of a peer's view, only the blocked links are known.
        IEnumerable<NodeView> others = (isOwn || blocked.Length > 0 ? all : []).Where(view => view.Id != self.Id)
            .Select(view => view with { Connected = !blocked.Contains(view.Id) });
        return new ObservedNode(address, self, others, info)
        {
            OldKeys = SlotSet.Parse(figures["stray_slots"] ?? "", ','),
            Options = Options.Where(name => figures[name] is not null).ToDictionary(static name => name, name => figures[name]!),
        };
    }

    private static string Hide(string? secret) => string.IsNullOrEmpty(secret) ? "" : OptionComparison.Hidden;
}

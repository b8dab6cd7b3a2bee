using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Control;
using Hexad.Wire.Bus;

namespace Hexad.ClusterTool;

/// <summary>Finds stray keys on a server without INFO health: Redis and Valkey.</summary>
internal static class StraySlots
{
    /// <summary>The slots of which a primary has keys, although it neither serves nor imports them; null after an error.</summary>
    public static SlotSet? Of(ClusterNode node)
    {
        int[] foreign = [.. Enumerable.Range(0, Layout.SlotCount).Where(slot => IsForeign(node.View, slot))];
        SlotSet? suspects = node.SlotsWithKeys(foreign);
        if (suspects is not { Count: > 0 }) return suspects;
        var stray = new SlotSet();
        return node.InDatabasesWithKeys(() => Confirm(node, Array.FindAll(foreign, suspects.Has), stray)) ? stray : null;
    }

    private static bool IsForeign(NodeView self, int slot) =>
        !self.IsSlave && !self.Slots.Has(slot) && !self.Importing.Any(open => open.Slot == slot);

    // A slot may have arrived since the view was read. A transaction shows the owners and the keys of one moment.
    private static bool Confirm(ClusterNode node, int[] suspects, SlotSet stray)
    {
        string[] calls = ["MULTI", "CLUSTER NODES", .. suspects.Select(static slot => $"CLUSTER COUNTKEYSINSLOT {slot}"), "EXEC"];
        List<Reply>? replies = node.CallAll([.. calls.Select(static call => Array.ConvertAll(call.Split(' '), Encoding.ASCII.GetBytes))]);
        if (replies is null) return false;
        if (replies[^1].Elements is not [var nodes, ..] results || !NodeView.TryParse(nodes.Text, out List<NodeView> views)
            || views.Find(static view => view.IsMyself) is not { } self)
        {
            node.Complain(replies[^1], "invalid CLUSTER NODES reply");
            return false;
        }

        foreach ((int slot, Reply count) in suspects.Zip(results.Skip(1)))
        {
            if (count.Integer > 0 && IsForeign(self, slot)) stray.Add(slot);
        }

        return true;
    }
}

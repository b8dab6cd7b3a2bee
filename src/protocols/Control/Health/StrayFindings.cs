using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Wire.Bus;

namespace Hexad.Control;

/// <summary>Keys of slots that another primary serves. The only deletion that is advised is one that the node checks itself.</summary>
public static class StrayFindings
{
    private static readonly Version FirstRedisThatTrims = new(8, 4);

    /// <summary>How to get rid of the stray keys of these slots.</summary>
    public static Remedy Removal(ObservedNode node, SlotSet slots, CommandText commands)
    {
        if (!CanTrim(node))
            return "This server cannot check that keys are stray when it deletes them, so do that only while no slot moves.";
        List<(int First, int Last)> ranges = Layout.Ranges(slots);
        Argument[] arguments =
            ["RANGES", $"{ranges.Count}", .. ranges.SelectMany(static range => (Argument[])[$"{range.First}", $"{range.Last}"])];
        return "If nobody needs them, this deletes them, unless the node has got one of the slots since: "
            + commands.ForNode(node.Host, node.Port, "TRIMSLOTS", arguments).If(Precondition.DataUnneeded, node.Address);
    }

    internal static IEnumerable<Finding> Of(ObservedNode node, ObservedCluster cluster, CommandText commands)
    {
        if (node.OldKeys is not { Count: > 0 } reported) yield break;
        // While the owner of a slot is absent, these keys may be all that is left of it.
        ObservedNode[] owners = [.. cluster.Nodes.Where(other => other.Serves && other.Id != node.Id)];
        SlotSet slots = Layout.SetOf(Enumerable.Range(0, Layout.SlotCount)
            .Where(slot => reported.Has(slot) && owners.Any(owner => owner.Self.Slots.Has(slot))));
        if (slots.Count == 0) yield break;
        yield return Finding.Risk(FindingCode.StrayKeys, node.Address,
            $"Master {node.Address} has keys of slots that others serve: {Layout.Text(slots, brackets: false)}.",
            "They are from an older dump or an interrupted move. No client can read them, and these slots cannot be moved to this node.",
            "CLUSTER GETKEYSINSLOT lists them. They may be the only copies. " + Removal(node, slots, commands));
    }

    private static bool CanTrim(ObservedNode node) => node.Server == ServerKind.Hexad
        || (node.Server == ServerKind.Redis && IsAtLeast(node, FirstRedisThatTrims));

    private static bool IsAtLeast(ObservedNode node, Version least) =>
        Version.TryParse(node.Version, out Version? version) && version >= least;
}

using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Wire.Bus;

namespace Hexad.Machines;

/// <summary>What <c>hexad status</c> says about each <see cref="KeyLoss"/>, and the command that accepts one.</summary>
internal static class LostKeys
{
    public const string AcceptFlag = "--accept-loss";

    public static IEnumerable<Finding> Findings(string? entry, bool isCache, CommandText commands) =>
        from loss in KeyLoss.AllIn(entry)
        let found = new LostKeyAdvice(commands with { IsOnMachine = true }).FindingOf(loss)
        select isCache && !loss.IsClosed ? found with { Severity = Severity.Note } : found;

    public static int Accept(CommandLine line)
    {
        if (SlotSet.Parse(line.Value(AcceptFlag) ?? "", ',') is not { Count: > 0 } slots)
            throw MachineException.Usage($"Add {AcceptFlag} with the slots that '{line.Typed("status")}' names, such as 0-5460,7000.");
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        node.RequireCluster();
        if (!KeyLoss.AllIn(node.Facts.Get(KeyLoss.Entry)).Any(loss => loss.Slots.Overlaps(slots.Bits)))
            throw new MachineException($"No loss of keys is reported for these slots. See '{line.Typed("status")}'.");
        node.Facts.Update(KeyLoss.Entry, entry => KeyLoss.Without(entry, slots, static _ => true));
        line.Print($"The loss of keys in slots {slots.Describe(',')} is accepted.");
        return 0;
    }
}

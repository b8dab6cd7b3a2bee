using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;
using Hexad.Wire.Bus;

namespace Hexad.Machines;

/// <summary>What <c>hexad status</c> says about each <see cref="KeyLoss"/>, and the command that accepts one.</summary>
internal static class LostKeys
{
    public const string AcceptFlag = "--accept-loss";

    public static IEnumerable<Finding> Findings(string? entry, bool isCache, CommandText commands)
    {
        foreach (KeyLoss loss in KeyLoss.AllIn(entry))
        {
            string slots = loss.Slots.Describe(',');
            AdvisedCommand restore = loss.BackupPosition is { } position
                ? commands.ForMachine("restore", "--only-slots", slots, "--merge", "--until", KeyLoss.EndOf + position)
                : commands.ForMachine("restore", Placeholder.Backup, "--only-slots", slots, "--merge");
            Finding found = Finding.Risk(FindingCode.KeysLost, slots,
                $"Slots {slots} lack their former keys{(loss.IsClosed ? ", and are closed to applications" : "")}.",
                $"'recover' has given them up at {TimeText.Of(loss.UnixMs)}, and no restore has brought them back.",
                "To get them from a backup: " + restore.If(Precondition.Chosen) + "\n    To go on without them, which changes no data: "
                + commands.ForMachine("mend", "slots", AcceptFlag, slots).If(Precondition.Chosen));
            yield return isCache ? found with { Severity = Severity.Note }
                : loss.IsClosed ? found with { Severity = Severity.Fault } : found;
        }
    }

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

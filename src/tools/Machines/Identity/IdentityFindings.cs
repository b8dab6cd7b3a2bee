using System.Collections.Generic;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A machine's findings about its address, and about removed machines.</summary>
internal static class IdentityFindings
{
    public static IEnumerable<Finding> Of(MachineDirectory machine, CommandText commands)
    {
        var identity = new MachineIdentity(machine);
        string address = machine.Settings.Address;
        if (identity.Roster.FindMember(identity.Id) is { } known && known.Address != address)
        {
            yield return Finding.Risk(FindingCode.AddressChanging, address, $"The cluster still has {address} at {known.Address}.",
                "The machine has yet to reach a majority of the others.", "Start them. If all have new addresses, name one of these: "
                + commands.ForMachine("address", address, "--peer", Placeholder.Ip).If(Precondition.AddressChanged));
        }

        foreach (string other in NoticeDuty.Disputing(machine))
        {
            AdvisedCommand stop = CommandText.Plain.ForMachine("service", "stop").If(Precondition.Chosen, other) with { Machine = other };
            yield return Finding.Risk(FindingCode.RemovalDisputed, other, $"The removed machine {other} runs, and may accept writes.",
                "Its side has had a join, a drain or a rotation of its own, so neither side stops the other.",
                "Choose the side that goes on. If it is this one, run '" + stop + $"' on {other} and on the other machines of its side, "
                + "and move their directories away.");
        }
    }
}

using System.Collections.Generic;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A machine's findings about its address, and about removed machines.</summary>
internal static class IdentityFindings
{
    /// <summary>Null unless the machine lacks its address, or its cluster has another for it. It cannot judge the cluster then.</summary>
    public static Finding? OfAddress(MachineDirectory machine, CommandText commands)
    {
        if (OwnAddress.Absence(machine, commands) is { } absence) return absence;
        var identity = new MachineIdentity(machine);
        string address = machine.Settings.Address;
        if (identity.Roster.FindMember(identity.Id) is not { } known || known.Address == address || !ServiceLock.IsRunning(machine))
            return null;
        return Finding.Fault(FindingCode.AddressChanging, address, $"The cluster still has this machine at {known.Address}.",
            "It has yet to reach a majority of the machines.", "Start them. If all have new addresses, name one of these: "
            + commands.ForMachine("address", address, "--peer", Placeholder.Ip).If(Precondition.AddressChanged)
            + ". If they are lost: " + commands.ForMachine(MachineVerbs.Recover).If(Precondition.GoneForGood));
    }

    public static IEnumerable<Finding> Of(MachineDirectory machine, CommandText commands)
    {
        foreach (string other in NoticeDuty.Disputing(machine))
        {
            AdvisedCommand stop = commands.ForMachine("service", "stop").If(Precondition.Chosen, other) with { Machine = other };
            yield return Finding.Risk(FindingCode.RemovalDisputed, other, $"The removed machine {other} runs, and may accept writes.",
                "Its side has had a join, a drain or a rotation of its own, so neither side stops the other.",
                "Choose the side that goes on. If it is this one, run '" + stop + $"' on {other} and on the other machines of its side, "
                + "and move their directories away.");
        }
    }
}

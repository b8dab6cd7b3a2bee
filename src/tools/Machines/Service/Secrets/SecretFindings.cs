using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Reports that the other machines refuse this one.</summary>
internal static class SecretFindings
{
    public static IEnumerable<Finding> OfOwnKey(MachineDirectory machine, CommandText commands)
    {
        string address = machine.Settings.Address;
        if (PeerRefusal.RefusalOf(machine) is not { } reason) yield break;
        if (HasReplacedKey(machine)) reason += $" {MachineKey.FileOf(machine)} was damaged or missing, so the service has made a new key.";
        yield return Finding.Risk(FindingCode.MachineShutOut, address, $"The other machines give {address} no new secrets.", reason,
            "If it is still a member, " + PeerRefusal.Advice(address, commands));
    }

    // Its own ledger then pins both keys.
    private static bool HasReplacedKey(MachineDirectory machine)
    {
        string id = new MachineIdentity(machine).Id;
        return new SecretStore(machine).Read().Pins.Count(pin => pin.Id == id) > 1;
    }
}

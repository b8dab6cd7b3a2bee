using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Finds the machines that have not confirmed the last change of secrets.</summary>
internal static class UnconfirmedSecrets
{
    /// <summary>For the machines of all regions.</summary>
    public static IEnumerable<Finding> OfCluster(MachineDirectory machine, NodeSession node, CommandText commands)
    {
        Ledger ledger = new SecretStore(machine).Read();
        if (ledger.Secrets.Count == 0) yield break;
        foreach (Endpoint service in SecretsDuty.Listed(machine, node))
        {
            Pin[] pins = [.. ledger.Pins.Where(pin => pin.Service == service)];
            // So far, the changes have concerned only this region.
            if (pins.Length == 0 && !ledger.IsInUseEverywhere) continue;
            if (pins.Any(pin => ledger.IsConfirmedBy(pin, machine.Settings.Cluster))) continue;
            yield return Finding.Risk(FindingCode.SecretsUnconfirmed, service.Host,
                $"The machine {service.Host} has not confirmed the last change of secrets.", "It may still accept the old ones.",
                (pins.Length == 0 ? "Its key is unknown. Unless it is just joining, " : "It catches up when it runs. If it does not, ")
                + PeerRefusal.Advice(service.Host, commands));
        }
    }
}

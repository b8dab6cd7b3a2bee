using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Asks machines whether some ports are free for their nodes.</summary>
internal static class PortCheck
{
    /// <summary>Throws if a machine refuses. Returns those that do not answer.</summary>
    public static string[] Require(MachineDirectory machine, string[] addresses, IEnumerable<int> ports)
    {
        string[] request = [PortRequests.Request, machine.Secret(MachineSecrets.ServiceKey), .. ports.Select(static port => $"{port}")];
        Task<bool>[] answers = Array.ConvertAll(addresses, address => Ambient.Start(() => Ask(machine, address, request)));
        return [.. addresses.Where((_, index) => !Ambient.ResultOf(answers[index]))];
    }

    private static bool Ask(MachineDirectory machine, string address, string[] request)
    {
        try
        {
            Peers.Send(machine.Settings.ServiceAt(address), machine.ServiceTls, request);
            return true;
        }
        catch (ConnectionException)
        {
            return false;
        }
    }
}

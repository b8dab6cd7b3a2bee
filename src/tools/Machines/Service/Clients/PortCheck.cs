using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Net.Sockets;
using System.Threading.Tasks;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Asks machines whether their release has <see cref="ClientPorts"/>, and whether some ports are free for their nodes.</summary>
internal static class PortCheck
{
    public const string Request = "CHECK-PORTS";

    private const int NodeTimeoutMs = 3000;

    /// <summary>Throws if a machine refuses. Returns those that do not answer, and older ones unless all must be upgraded.</summary>
    public static string[] Require(MachineDirectory machine, string[] addresses, IEnumerable<int> ports, bool needsUpgrade)
    {
        string[] request = [Request, machine.Secret(MachineSecrets.ServiceKey), .. ports.Select(static port => $"{port}")];
        Task<bool>[] answers = Array.ConvertAll(addresses, address => Ambient.Start(() => Ask(machine, address, request, needsUpgrade)));
        return [.. addresses.Where((_, index) => !Ambient.ResultOf(answers[index]))];
    }

    public static string[] Answer(MachineDirectory machine, string[] ports)
    {
        string address = machine.Settings.Address;
        string[] query = ["CONFIG", "GET", ClientPorts.SentinelOption, ClientPorts.PlainOption];
        IEnumerable<string> own = QuickCalls.Ask(machine, machine.Nodes, NodeTimeoutMs, query).Values
            .SelectMany(static replies => replies[0].Elements).Select(static element => element.Text);
        foreach (string text in ports.Except(own))
        {
            if (!ushort.TryParse(text, CultureInfo.InvariantCulture, out ushort port)) throw new MachineException($"'{text}' is no port.");
            try
            {
                Ambient.Listen(new Endpoint(address, port)).Dispose();
            }
            catch (SocketException e)
            {
                throw new MachineException($"Cannot listen on port {port} of {address}: {e.Message}. Nothing was changed.");
            }
        }

        return [];
    }

    private static bool Ask(MachineDirectory machine, string address, string[] request, bool needsUpgrade)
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
        catch (MachineException e) when (e.Message.EndsWith(ServiceRequests.UnknownRequest, StringComparison.Ordinal))
        {
            if (!needsUpgrade) return false;
            throw new MachineException($"{e.Message} Upgrade all machines first.");
        }
    }
}

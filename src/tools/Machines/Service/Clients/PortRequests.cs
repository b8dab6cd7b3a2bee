using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Net.Sockets;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Checks for a caller that ports are free for this machine's nodes.</summary>
internal static class PortRequests
{
    public const string Request = "CHECK-PORTS";

    private const int NodeTimeoutMs = 3000;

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
}

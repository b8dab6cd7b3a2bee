using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Finds nodes that have other ports than their cluster has chosen, after <c>CONFIG SET</c> or an edit of their files.</summary>
internal static class StrayPorts
{
    private const int NodeTimeoutMs = 3000;

    public static IEnumerable<string> Warnings(CommandLine line, ClientView view)
    {
        ClientPorts ports = view.Ports;
        Dictionary<Endpoint, Reply[]> answers = QuickCalls.Ask(line.Machine, view.Addresses.SelectMany(ports.Settings.NodesAt),
            NodeTimeoutMs, ["CONFIG", "GET", ClientPorts.PlainOption, ClientPorts.SentinelOption]);
        return Differences(ClientPorts.Plain, ClientPorts.PlainOption, ports.HasPlain ? ports.PlainPort : 0)
            .Concat(Differences(ClientPorts.Sentinel, ClientPorts.SentinelOption, ports.HasSentinel ? ports.SentinelPort : 0));

        IEnumerable<string> Differences(string name, string option, int chosen) =>
            from answer in answers
            group answer.Key by answer.Value[0].Find(option)?.Text into nodes
            where nodes.Key != $"{chosen}"
            select $"{option} is {nodes.Key} on {string.Join(", ", nodes)}. To make all nodes follow the table: "
                + line.Typed($"clients --{name} {(chosen == 0 ? "off" : "on")}");
    }
}

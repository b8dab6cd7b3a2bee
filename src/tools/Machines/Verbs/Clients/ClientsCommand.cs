using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary><c>hexad clients</c> commits a change of the <see cref="ClientPorts"/>, and waits until the machines follow.</summary>
internal sealed class ClientsCommand(CommandLine line)
{
    private const int FollowMs = 30_000, PollEveryMs = 500, NodeTimeoutMs = 3000;

    public static readonly MachineCommand Command = new("clients", "",
        "Shows the ports for clients, or changes them on all machines. Only the clients of a port that closes are disconnected.",
        [
            new($"--{ClientPorts.Sentinel}", "on|off", "Answers Sentinel's protocol on port 26379"),
            new($"--{ClientPorts.CloseIsolated}", "on|off", "Makes a machine that is cut off from the others disconnect its clients"),
            new($"--{ClientPorts.Plain}", "on|off", "Admits clients without TLS on port 6378, or on 6379 after create --no-client-tls"),
            VerbRun.Json,
        ], static line => new ClientsCommand(line).Run())
    { Example = "--sentinel on" };

    private MachineDirectory Machine => line.Machine;

    private int Run()
    {
        Dictionary<string, bool> choices = ReadChoices();
        using NodeSession node = NodeSession.ToCluster(Machine);
        ClientView view = ClientView.Read(Machine, node);
        if (choices.Count > 0) view = Change(node, view, choices);
        line.Print(view.Describe());
        line.Report.Results.Add(view.ToResult());
        foreach (string warning in StrayPorts.Warnings(line, view)) line.Warn(warning);
        return 0;
    }

    private Dictionary<string, bool> ReadChoices()
    {
        Dictionary<string, bool> choices = [];
        foreach (string name in (string[])[ClientPorts.Sentinel, ClientPorts.CloseIsolated, ClientPorts.Plain])
        {
            if (line.Value($"--{name}") is not { } value) continue;
            if (value is not ("on" or "off")) throw MachineException.Usage($"--{name} needs on or off, not '{value}'.");
            choices[name] = value == "on";
        }

        return choices;
    }

    private ClientView Change(NodeSession node, ClientView view, Dictionary<string, bool> choices)
    {
        bool opensPlain = choices.GetValueOrDefault(ClientPorts.Plain);
        List<int> opening = [];
        if (choices.GetValueOrDefault(ClientPorts.Sentinel)) opening.Add(view.Ports.SentinelPort);
        if (opensPlain) opening.Add(view.Ports.PlainPort);
        string[] absent = PortCheck.Require(Machine, view.Addresses, opening);

        ClientPorts ports = view.Ports;
        node.Facts.Update(ClientPorts.Entry, stored =>
        {
            ports = ports with { Text = stored ?? "" };
            foreach ((string name, bool isOn) in choices) ports = ports.With(name, isOn);
            return ports.Text;
        });
        if (opensPlain)
        {
            line.Warn($"On port {ports.PlainPort}, passwords and data cross the network unencrypted, and can be read or changed "
                + $"on their way.\nLet the firewall admit only the clients that need it. To close it: {line.Typed("clients --plain off")}");
            if (view.IsTlsOnly) node.Call("CONFIG", "SET", ClientView.TlsOnlyOption, "no");
        }

        if (view.Ports.HasSentinel && ports.HasSentinel && ports.PrefersTls != view.Ports.PrefersTls)
            line.Warn($"The sentinel port now names port {ports.PreferredPort}. Its clients need new settings.");
        foreach (string address in absent)
            line.Warn($"The machine {address} does not answer. It keeps its ports until it is back.");
        AwaitNodes(ports, [.. view.Addresses.Except(absent).SelectMany(Machine.Settings.NodesAt)]);
        return view with { Ports = ports, IsTlsOnly = view.IsTlsOnly && !opensPlain };
    }

    private void AwaitNodes(ClientPorts ports, Endpoint[] nodes)
    {
        bool HaveFollowed()
        {
            Dictionary<Endpoint, Reply[]> answers = QuickCalls.Ask(Machine, nodes, NodeTimeoutMs, ports.Query());
            foreach (Endpoint silent in nodes.Except(answers.Keys)) line.Warn($"The node {silent} does not answer. It follows later.");
            nodes = Array.FindAll(nodes, node => answers.TryGetValue(node, out Reply[]? replies) && !ports.AreIn(replies[0]));
            return nodes.Length == 0;
        }

        if (Polling.Until(HaveFollowed, FollowMs, PollEveryMs)) return;
        throw new MachineException($"The cluster has stored the change, but {nodes[0]} has not followed. See '{line.Typed("status")}'.");
    }
}

using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Makes this machine follow the cluster's <see cref="ClientPorts"/>. It fails while another program has one of them.</summary>
internal sealed class ClientPortsDuty(MachineDirectory machine) : IDisposable
{
    private const int PauseMs = 2000;

    private readonly LocalNodes _nodes = new(machine);

    public Duty Duty => new("ports for clients", PauseMs, Run) { Resources = this };

    public void Dispose() => _nodes.Dispose();

    private void Run(DutyContext context)
    {
        ClientPorts ports = ClientPorts.Of(machine);
        if (FindChange(ports.Text) is { } text)
        {
            ports = ports with { Text = text };
            ports.Save(machine);
            context.Log($"The cluster has chosen: {text.Replace("\n", ", ", StringComparison.Ordinal)}.");
        }

        if (!ports.NodeOptions().Any()) return;
        foreach (Endpoint node in machine.Nodes) Apply(ports, node);
        string[] unavailable = [.. machine.Nodes.SelectMany(UnavailablePortsOf)];
        if (ports.HasSentinel) RequireAvailable(unavailable, ports.SentinelPort, ClientPorts.Sentinel);
        if (ports.HasPlain) RequireAvailable(unavailable, ports.PlainPort, ClientPorts.Plain);
    }

    // A node's copy may be older than the file, and must not close a port. So only a committed entry counts.
    private string? FindChange(string saved)
    {
        foreach (Endpoint node in machine.Nodes)
        {
            if (_nodes.TryCall(node, "CLUSTER", "FACTS", "COPY", ClientPorts.Entry) is not { } copy || TextIn(copy) == saved) continue;
            Reply? committed = _nodes.TryCall(node, "CLUSTER", "FACTS", "GET", MachineFacts.Prefix);
            if (committed?.Find(ClusterGoal.Entry) is not null) return TextIn(committed) == saved ? null : TextIn(committed);
        }

        return null;
    }

    private static string TextIn(Reply entries) => entries.Find(ClientPorts.Entry)?.Text ?? "";

    // A node that is down gets the options at its start.
    private void Apply(ClientPorts ports, Endpoint node)
    {
        if (_nodes.TryCall(node, ports.Query()) is not { } running || ports.AreIn(running) || !_nodes.HasLoaded(node)) return;
        _nodes.Call(node, ports.Change());
    }

    private IEnumerable<string> UnavailablePortsOf(Endpoint node) =>
        InfoText.Field(_nodes.TryCall(node, "INFO", "server")?.Text ?? "", "unavailable_ports")?.Split(',') ?? [];

    private static void RequireAvailable(string[] unavailable, int port, string name)
    {
        if (!unavailable.Contains($"{port}")) return;
        throw new MachineException($"The nodes cannot open port {port}. End the program that has it, or run 'hexad clients --{name} off'.");
    }
}

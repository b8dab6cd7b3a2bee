using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A connection to the first of some nodes that answers, with the machine's login. After a failure it is opened again.</summary>
internal sealed class NodeSession(MachineDirectory machine, IReadOnlyList<Endpoint> nodes) : IDisposable
{
    private const int ConnectTimeoutMs = 3000, ReplyTimeoutMs = 10_000;

    private Connection? _connection;

    /// <summary>The node that has answered last.</summary>
    public Endpoint Node { get => field ?? nodes[0]; private set; }

    public ClusterFacts Facts => new(Call);

    /// <summary>Prefers this machine, and goes on to the others.</summary>
    public static NodeSession ToCluster(MachineDirectory machine) => new(machine, AllNodesOf(machine));

    /// <summary>The nodes of all machines that this one knows, with its own first.</summary>
    public static List<Endpoint> AllNodesOf(MachineDirectory machine)
    {
        string own = machine.Settings.Address;
        string[] others = [.. MachineAccess.MembersOf(machine).Except([own])];
        // The records of all its nodes may be damaged.
        if (others.Length == 0) others = RetirementDuty.LastMembers(machine);
        return [.. others.Prepend(own).Distinct().SelectMany(machine.Settings.NodesAt)];
    }

    /// <summary>The node's copy of the goal; null if it is in no managed cluster.</summary>
    public ClusterGoal? KnownGoal() => ClusterGoal.Parse(Known(ClusterGoal.Entry));

    /// <summary>The node's copy of an entry, which needs no quorum.</summary>
    public string? Known(string entry) => Facts.ReadCopy(entry).GetValueOrDefault(entry);

    public void RequireCluster()
    {
        if (KnownGoal() is null) throw new MachineException("The cluster is not set up, or not managed. See 'hexad status'.");
    }

    /// <summary>For a long wait, during which a rotation may replace the machine's password, or its drain delete it.</summary>
    public ManagedCluster Manage(ClusterLog log)
    {
        Credentials login = machine.Login;
        return new ManagedCluster(Node, Current, log);

        Credentials Current() => login = login with { Password = machine.FindSecret(MachineSecrets.NodePassword) ?? login.Password };
    }

    public List<NodeView> Views() => NodeView.TryParse(Call("CLUSTER", "NODES").Text, out List<NodeView> views)
        ? views : throw new MachineException($"{Node} has sent an invalid list of nodes.");

    public bool IsStandby() => StandbyGuard.IsStandby(Call("INFO", "standby", "facts").Text);

    public RegisteredReader[] Readers() => [.. RegisteredReader.AllOf(new InfoFields(Call("INFO", "facts").Text))];

    /// <summary>Finds the <see cref="Node"/> without a command.</summary>
    public void Connect() => _connection ??= Open();

    /// <summary>An error reply is a <see cref="MachineException"/>.</summary>
    public Reply Call(params string[] command)
    {
        try
        {
            // A node that is idle sends nothing but the end of the connection.
            if (_connection?.WaitReadable(0) == true) Dispose();
            Reply reply = (_connection ??= Open()).CallAsOperator(command, out _);
            if (!reply.IsError) return reply;
            // A login from before the node has compared its users has few rights.
            Dispose();
            throw new MachineException($"{Node} replies: {reply.Text}");
        }
        catch (ConnectionException e)
        {
            Dispose();
            throw new MachineException($"{Node} does not answer: {e.Message}", ErrorCode.Unreachable);
        }
    }

    public void Dispose()
    {
        _connection?.Dispose();
        _connection = null;
    }

    private Connection Open()
    {
        Credentials login = machine.Login;
        var options = new ConnectOptions { ConnectTimeoutMs = ConnectTimeoutMs, ReplyTimeoutMs = ReplyTimeoutMs, Tls = login.Tls };
        List<string> faults = [];
        HashSet<string> silentHosts = [];
        // A node with damaged data answers, but refuses most commands.
        foreach (Endpoint node in nodes.OrderBy(machine.IsUnsound).Where(node => !silentHosts.Contains(node.Host)))
        {
            try
            {
                _connection = Connection.Open(node, options);
                Node = node;
                if (login.Authenticate(_connection) is not { } refusal) return _connection;
                faults.Add($" {node}: {refusal.TrimEnd('.')}.");
            }
            catch (ConnectionException e)
            {
                faults.Add($" {node}: {e.Message}.");
                // Each node of a machine that is off would cost another timeout.
                if (e.Fault == ConnectionFault.TimedOut && node.Host != machine.Settings.Address) silentHosts.Add(node.Host);
            }

            Dispose();
        }

        throw new MachineException($"No node answers.{string.Concat(faults)}", ErrorCode.Unreachable);
    }
}

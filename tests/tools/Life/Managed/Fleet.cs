using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>The side that runs itself: servers with three nodes and a manager each, as <c>hexad init</c> sets them up.</summary>
internal sealed class Fleet(ClusterLife life, Side side)
{
    public const int DelayMs = 15_000, Copies = 2;

    private const int NodesEach = 3, SettleMs = 120_000;

    private Server[] _all = [];

    public Side Side => side;

    /// <summary>Those that are neither lost nor drained.</summary>
    public Server[] Servers => [.. _all.Where(static server => server.Nodes[0].IsEnabled)];

    public LateSteps LateSteps { get; } = new(life);

    /// <summary>How many copies the managers have begun, as far as <see cref="TellOutput"/> has seen.</summary>
    public int NewCopies { get; private set; }

    /// <summary>The one whose manager is active.</summary>
    public Server Leader => Array.Find(Servers, server => server.Nodes.Any(node => node.Responds
        && Durability(node) is var info && info("state") == "primary" && info("slots").StartsWith('0'))) ?? Servers[0];

    /// <summary>An ordinary cluster switches the manager on, and gets its spares.</summary>
    public void Create()
    {
        Server[] servers = [Add(), Add(), Add()];
        side.Outsiders = [.. servers.Select(static server => server.Nodes[^1])];
        Creation.Create(life, side, [.. side.Machines.Except(side.Outsiders)]);
        string command = life.Dice.OneIn(2) ? $"scale {Shape(servers)} --cluster-durable"
            : $"manage {side.Any} on {string.Join<Machine>(' ', side.Outsiders)}";
        life.Operator.Achieve(side, () => $"{command} --cluster-delay {DelayMs / 1000}s");
        Settle();
        side.Outsiders = [];
    }

    public void Join()
    {
        Server server = Add();
        life.Operator.Achieve(side, () => $"manage {side.Any} add {server} {server.Addresses}");
        Settle();
        side.Outsiders = [];
    }

    public void Drain(Server server)
    {
        string how = server.Nodes[0].IsEnabled ? "" : " lost";
        side.Outsiders = server.Nodes;
        life.Operator.Achieve(side, () => IsInGoal(server) ? $"manage {side.Any} drain {server}{how}" : "help");
        Await(() => IsInGoal(server) ? $"{server} has not left" : null);
        Lose(server);
        side.Outsiders = [];
        ClusterLife.Require(!side.Members().Any(member => server.Addresses.Split(' ').Contains(member.Address)), Rule.NoFalseOk,
            $"{server} is drained, and still has a member");
    }

    /// <summary>Adds or removes a server as the chart does, with the names of all nodes.</summary>
    public void Resize(bool grows)
    {
        Server server = grows ? Add() : life.Dice.Of(Servers);
        side.Outsiders = server.Nodes;
        life.Operator.Achieve(side,
            () => grows ? $"scale {Shape(Servers)} --cluster-durable" : $"shrink {Shape(Servers.Except([server]))}");
        ClusterLife.Require(IsInGoal(server) == grows, Rule.NoFalseOk, "the manager has its former goal");
        if (!grows) Lose(server);
        side.Outsiders = [];
    }

    public void Lose(Server server)
    {
        Membership.Lose(life, server.Nodes);
        server.KillManager();
    }

    /// <summary>Waits until the manager is idle, and each shard has its copies on different servers that run.</summary>
    public void Settle() => Await(() => Fact("status") is var status && !status.StartsWith("Idle")
        ? $"the manager does not finish: {status.ReplaceLineEndings(" ")}" : Lack("in_sync", Copies));

    public void Await(Func<string?> check) => ClusterLife.Eventually(Rule.NoDeadEnd, SettleMs, () =>
    {
        TellOutput();
        return check();
    });

    /// <summary>Null if this list of each shard has nodes of exactly this many servers, which all run.</summary>
    public string? Lack(string list, int count)
    {
        Member[] members = side.Members();
        foreach (Member primary in members.Where(static member => member.HasSlots))
        {
            if (side.MachinesOf([primary]) is not [var machine]) return $"the lost {primary.Address} still has slots";
            string[] ids = Durability(machine)(list).Split(',');
            Machine[] nodes = side.MachinesOf(members.Where(member => ids.Contains(member.Id)));
            if (Servers.Count(server => server.Nodes.Intersect(nodes).Any()) != count || nodes.Length != ids.Length)
                return $"{list} of {machine} is not on {count} machines: {ids.Length} nodes, with {string.Join<Machine>(' ', nodes)}";
        }

        return null;
    }

    public Func<string, string> Durability(Machine node)
    {
        string info = life.Call(node.Endpoint, "INFO", "durability").Text;
        return name => InfoText.Field(info, $"durability_{name}") ?? "";
    }

    /// <summary>Cuts servers off from all others; returns what mends that.</summary>
    public Action Isolate(params IEnumerable<Server> servers) => (Action)Delegate.Combine([.. servers.SelectMany(one => Servers
        .Where(other => other != one).Select(other => life.World.Cut(one.Hosts, other.Hosts) + life.World.Cut(other.Hosts, one.Hosts)))])!;

    public void TellOutput()
    {
        foreach (Server server in _all)
        {
            if (server.TakeOutput() is not [_, ..] output) continue;
            NewCopies += output.Split('\n').Count(static line => line.Contains("Working: Make") && line.Contains("a replica of"));
            life.Tell($"The manager of {server} has printed:\n{output}");
        }
    }

    private string Shape(IEnumerable<Server> servers)
    {
        Machine[] nodes = [.. servers.SelectMany(static server => server.Nodes)];
        return $"{Membership.Shape(life, nodes)} --cluster-spare-nodes {NodesEach + ((nodes.Length - NodesEach) % Copies)}";
    }

    private string Fact(string name) =>
        life.Insist(() => side.Target?.Endpoint ?? side.Balancer, "CLUSTER", "FACTS", "GET").Find($"manager:{name}")?.Text ?? "";

    private bool IsInGoal(Server server) => Fact("goal").Contains($"machine {server} ");

    private Server Add()
    {
        string name = $"m{_all.Length + 1}";
        var server = new Server(life, name, side.Add(NodesEach, $"cluster-machine {name}"),
            life.World.AddMachine($"10.4.0.{_all.Length + 1}", side.Balancer.Host));
        _all = [.. _all, server];
        server.Start();
        return server;
    }
}

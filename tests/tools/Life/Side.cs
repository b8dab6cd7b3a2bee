using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>A line of CLUSTER NODES.</summary>
internal sealed record Member(string Id, string Address, string PrimaryId, string[] SlotRanges)
{
    public bool HasSlots => SlotRanges.Length > 0;
}

/// <summary>The machines and slots that a shard had at some time.</summary>
internal sealed record Shard(Side Side, Machine[] Machines, string[] SlotRanges);

/// <summary>The machines of one cluster, and the load balancer before their <c>primary-port</c>.</summary>
internal sealed class Side : ICluster
{
    private readonly HandRunLife _life;
    private readonly int _network;
    private Machine[] _all = [];
    private Machine? _target;

    public Side(HandRunLife life, int network)
    {
        (_life, _network, Balancer) = (life, network, new Endpoint($"10.{network}.0.250", Machine.PrimaryPort));
        life.World.AddBalancer(Balancer.Host, () => Target);
    }

    public Endpoint Balancer { get; }

    /// <summary>Those that the operator has neither lost nor switched off.</summary>
    public Machine[] Machines => [.. _all.Where(static machine => machine.IsEnabled)];

    /// <summary>Those that are joining or leaving, to which neither the load balancer nor the operator turns.</summary>
    public Machine[] Outsiders { get; set; } = [];

    /// <summary>A machine that responds, but fails the health check of the load balancer.</summary>
    public Machine? Unhealthy { get; set; }

    /// <summary>Where the load balancer leads. It stays with a node while that is healthy.</summary>
    public Machine? Target
    {
        get
        {
            Machine[] healthy = Array.FindAll(Entries, machine => machine != Unhealthy);
            return _target = healthy.Contains(_target) ? _target : healthy.FirstOrDefault();
        }
    }

    public object? Route => Target is { } target ? (target, target.Starts) : null;

    /// <summary>"Any node" of the manual.</summary>
    public Endpoint Any => Entries is { Length: > 0 } entries && !_life.Dice.OneIn(4) ? _life.Dice.Of(entries).Endpoint : Balancer;

    /// <summary>For a command that takes the values of the node that it names.</summary>
    public Endpoint AnyOrdinaryPort => Any is var any && any != Balancer ? any : Entries.FirstOrDefault(Machines[0]).Endpoint;

    private Machine[] Entries => [.. Machines.Except(Outsiders).Where(static machine => machine.Responds)];

    /// <summary>Starts empty nodes on new machines.</summary>
    public Machine[] Add(int count)
    {
        Machine[] added = [.. Enumerable.Range(_all.Length + 1, count)
            .Select(number => _life.World.AddMachine($"10.{_network}.0.{number}", Balancer.Host))];
        (Outsiders, _all) = ([.. Outsiders, .. added], [.. _all, .. added]);
        Install(added);
        return added;
    }

    /// <summary>Starts empty nodes in place of what the machines have had.</summary>
    public void Install(params Machine[] machines)
    {
        foreach (Machine machine in machines) machine.Install(_life.Settings.Configuration);
        foreach (Machine machine in machines) _life.Insist(machine.Endpoint, "PING");
    }

    /// <summary>An empty node that has not joined yet.</summary>
    public Machine Spare() => Outsiders.FirstOrDefault(machine => machine.IsEnabled && IsAlone(machine)) ?? Add(1)[0];

    /// <summary>Switches off the spares that were not needed, and opens the others to clients.</summary>
    public void Tidy()
    {
        foreach (Machine machine in Outsiders.Where(IsAlone)) machine.Disable();
        Outsiders = [];
    }

    public bool Has(string address) => address.StartsWith($"10.{_network}.");

    public Member[] Members() =>
    [
        .. _life.Insist(() => Target?.Endpoint ?? Balancer, "CLUSTER", "NODES").Text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => line.Trim().Split(' '))
            .Select(static words => new Member(words[0], words[1].Split('@')[0], words[3] == "-" ? words[0] : words[3],
                [.. words[8..].Where(static word => !word.StartsWith('['))]))
            .OrderBy(static member => member.Address, StringComparer.Ordinal),
    ];

    public Member[] Primaries() => [.. Members().Where(static member => member.HasSlots)];

    public Machine[] MachinesOf(IEnumerable<Member> members) =>
        [.. Machines.Where(machine => members.Any(member => member.Address == $"{machine}"))];

    public Shard[] Shards() =>
    [
        .. Members().GroupBy(static member => member.PrimaryId)
            .Select(members => new Shard(this, MachinesOf(members), [.. members.SelectMany(static member => member.SlotRanges)])),
    ];

    /// <summary>A field of INFO on <c>primary-port</c>.</summary>
    public string? Info(string section, string field) => InfoText.Field(_life.Insist(Balancer, "INFO", section).Text, field);

    public override string ToString() => $"{Balancer}";

    private bool IsAlone(Machine machine) =>
        InfoText.Field(_life.Call(machine.Endpoint, "CLUSTER", "INFO").Text, "cluster_known_nodes") == "1";
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Control;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Tools.Tests;

internal sealed class ModelNode(string machine, int port)
{
    public string Machine => machine;

    public int Port => port;

    public string Address { get; } = $"{machine}:{port}";

    public string Id { get; init; } = $"{machine}{port}";

    public ModelNode? Primary { get; set; }

    public SlotSet Slots { get; set; } = new();

    /// <summary>The durable shard of which it is the primary.</summary>
    public string? Shard { get; set; }

    public bool IsUp { get; set; } = true;

    public bool IsMember { get; set; } = true;

    public long InSyncAtMs { get; set; }

    /// <summary>Lines that replace those of its INFO.</summary>
    public string Info { get; set; } = "";

    public bool HasData => (Primary ?? this).Slots.Count > 0;
}

/// <summary>Nodes as the manager observes them. They carry out its steps, and fail the test at one that is not safe.</summary>
internal sealed class ModelCluster
{
    public const int DelayMs = 600_000;
    private const int RoundMs = 1000;

    private ManagedReconciler _manager = new([], CommandText.Plain);
    private int _shardCount;

    /// <summary>Machines have one letter. A shard is the letters of its members, the primary first.</summary>
    public ModelCluster(string machines, string shards, int replicas = 1, int nodeCount = 3)
    {
        Goal = new ClusterGoal([]) { Replicas = replicas };
        foreach (char machine in machines) Add($"{machine}", MachineState.Active, nodeCount);
        string[] all = shards.Split(' ');
        foreach ((int index, string members) in all.Index())
        {
            ModelNode primary = SpareOn(members[0]);
            primary.Slots.AddRange(index * Layout.SlotCount / all.Length, ((index + 1) * Layout.SlotCount / all.Length) - 1);
            primary.Shard = $"shard{++_shardCount}";
            foreach (char machine in members[1..]) SpareOn(machine).Primary = primary;
        }
    }

    public ClusterGoal Goal { get; set; }

    public List<ModelNode> Nodes { get; } = [];

    /// <summary>The actions that the nodes have carried out, such as REPLICATE.</summary>
    public List<string> Actions { get; } = [];

    public Func<Order, bool> Fails { get; set; } = static _ => false;

    public string Failure => _manager.Failure;

    public long NowMs { get; private set; }

    public IEnumerable<ModelNode> Living => Nodes.Where(static node => node is { IsUp: true, IsMember: true });

    /// <summary>The machines of the living copies of each shard.</summary>
    public string[] Shards => [.. Living.Where(static node => node.HasData).GroupBy(static node => node.Primary ?? node)
        .Select(static shard => string.Concat(shard.Select(static node => node.Machine).Order())).Order()];

    public ModelNode SpareOn(char machine) => Nodes.First(node => node.Machine[0] == machine && !node.HasData);

    public void Add(string name, MachineState state = MachineState.Joining, int nodeCount = 3)
    {
        Nodes.AddRange(Enumerable.Range(1, nodeCount)
            .Select(port => new ModelNode(name, port) { IsMember = state == MachineState.Active }));
        Goal = Goal.With(new ManagedMachine(name, [.. Nodes.TakeLast(nodeCount).Select(static node => node.Address)]) { State = state });
    }

    public void Set(string machine, MachineState state) => Goal = Goal.With(Goal.Find(machine)! with { State = state });

    public void Power(string machine, bool isUp)
    {
        foreach (ModelNode node in Nodes.Where(node => node.Machine == machine)) node.IsUp = isUp;
        while (Living.FirstOrDefault(node => node.Primary is { IsUp: false, Shard: not null } && IsInSync(node)) is { } successor)
            Promote(successor);
    }

    public void ReplaceManager() => _manager = new ManagedReconciler(_manager.LostIds, CommandText.Plain);

    /// <summary>Lets the manager work until only time or an operator can help.</summary>
    public Decision Settle()
    {
        for (int round = 0; round < 300; round++)
            if (Round() is (Done or Wait) and var rest && Living.All(node => node.InSyncAtMs < NowMs)) return rest;
        throw new InvalidOperationException($"The steps go round in circles: {string.Join(' ', Actions.TakeLast(20))}");
    }

    /// <summary>The same before and after a time.</summary>
    public Decision Pass(long ms)
    {
        Settle();
        NowMs += ms;
        return Settle();
    }

    public Decision Round()
    {
        NowMs += RoundMs;
        Decision decision = _manager.Next(Goal, Observe(), new StepFence("entry", "value"), NowMs);
        if (decision is GoalChange change) Goal = change.Goal;
        if (decision is not Step step) return decision;
        Order? failed = step.Orders.FirstOrDefault(Fails);
        foreach (Order order in step.Orders.TakeWhile(order => order != failed).Where(static order => order.Kind != OrderKind.Await))
            Run(Nodes.Single(node => node.IsUp && node.Address == order.Address), order);
        _manager.Attempted(step, failed is null ? null : (failed, "refused"), NowMs);
        return step;
    }

    public MemberSurvey Observe()
    {
        Dictionary<ModelNode, NodeView> views = Nodes.ToDictionary(static node => node, ViewOf);
        return new MemberSurvey([.. Goal.Addresses], [.. Nodes.Where(static node => node.IsUp).Select(node => new ObservedNode(node.Address,
            views[node], Nodes.Where(other => other != node && other.IsMember && node.IsMember).Select(other => views[other]), InfoOf(node))
        {
            SlotBytes = node.Info.Length == 0 ? null : [.. Enumerable.Range(0, Layout.SlotCount).Select(at => node.Slots.Has(at) ? 1L : 0)],
        })]);
    }

    // Gossip shows a replaced primary as one without slots. So no silent node shows its shard here.
    private static NodeView ViewOf(ModelNode node) => new(node.Id, node.Machine, node.Port, 0,
        !node.IsUp ? ["master", "fail"] : [node.Primary is null ? "master" : "slave"], node.IsUp ? node.Primary?.Id : null, 0, node.IsUp,
        node.Slots, [], []);

    private string InfoOf(ModelNode node) => $"{node.Info}\ncluster_state:ok\nhexad_version:0.6.0\n"
        + ((node.Primary ?? node).Shard is not { } shard ? $"durability_mode:off\nmaster_link_status:{(IsInSync(node) ? "up" : "down")}"
            : $"durability_mode:on\ndurability_shard:{shard}\n"
                + $"durability_state:{StateOf(node)}");

    private string StateOf(ModelNode node) =>
        node.Primary is null ? "primary" : !node.Primary.IsUp ? "stopped" : IsInSync(node) ? "in-sync" : "syncing";

    private bool IsInSync(ModelNode node) => node.InSyncAtMs <= NowMs;

    private void Run(ModelNode node, Order order)
    {
        if (order.Kind == OrderKind.Meet) node.IsMember = true;
        if (order.Arguments is [_, "DURABILITY", "ON"]) node.Shard = $"shard{++_shardCount}";
        if (order.Arguments.SkipWhile(static word => word != "value").Skip(2).ToArray() is not [var action, .. var arguments]) return;
        Actions.Add(action);
        ModelNode other = Nodes.Find(each => each.Id == (action == "IMPORT" ? order.Arguments[0] : arguments.FirstOrDefault()))!;
        switch (action)
        {
            case "FAILOVER": Promote(node); break;
            case "IMPORT": Import(other, node, arguments); break;
            case "FORGET":
                Assert.True(other is { Slots.Count: 0 } and not { IsUp: true, IsMember: true });
                other.IsMember = false;
                break;
            case "RELEASE":
                bool isExchange = Living.All(static each => each.HasData)
                    && Living.Any(each => each != other && each.Machine == other.Machine && (each.Primary ?? each) == node);
                other.Primary = null;
                Assert.True(!node.HasData || CopiesOf(node) > Goal.Replicas || isExchange, "A shard falls below its copies");
                Assert.True(!node.HasData || CopiesOf(node) >= InfoFields.NumberIn(arguments[1]), "The primary would refuse");
                break;
            default:
                Assert.False(node.HasData || Living.Any(replica => replica.Primary == node), $"{node.Address} is no spare");
                if (action == "REPLICATE" && other.HasData) Assert.Empty(CopyingMachines().Intersect([node.Machine, other.Machine]));
                foreach (ModelNode orphan in Nodes.Where(replica => replica.Primary == node)) orphan.Primary = null;
                (node.Primary, node.Shard, node.IsMember, node.InSyncAtMs) = (other, null, action != "RESET", NowMs + (2 * RoundMs));
                break;
        }
    }

    private IEnumerable<string> CopyingMachines() => Living.Where(node => node is { HasData: true, Primary.IsUp: true } && !IsInSync(node))
        .SelectMany(static node => (string[])[node.Machine, node.Primary!.Machine]);

    private int CopiesOf(ModelNode primary) => Living.Count(node => (node.Primary ?? node) == primary && IsInSync(node));

    private void Import(ModelNode source, ModelNode target, string[] ranges)
    {
        Assert.True(target.Shard is not null && CopiesOf(target) > Goal.Replicas, "Slots move to a shard that lacks a copy");
        foreach (int[] range in ranges.Select(static text => (int)InfoFields.NumberIn(text)!).Chunk(2))
        {
            target.Slots.AddRange(range[0], range[1]);
            for (int slot = range[0]; slot <= range[1]; slot++) source.Slots.Remove(slot);
        }
    }

    private void Promote(ModelNode node)
    {
        ModelNode old = node.Primary!;
        Assert.True(IsInSync(node));
        foreach (ModelNode member in Nodes.Where(member => member == old || member.Primary == old)) member.Primary = node;
        (node.Primary, node.Slots, old.Slots, node.Shard, old.Shard) = (null, old.Slots, node.Slots, old.Shard, null);
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>How much another region holds.</summary>
/// <param name="Name">What the operator calls it.</param>
/// <param name="Machine">The address of one of its machines.</param>
/// <param name="TakesWrites">False for a standby.</param>
/// <param name="Shards">0 if it does not answer, or is not formed yet.</param>
/// <param name="NodeMemoryBytes">0 for no limit.</param>
internal sealed record RegionSize(string Name, string Machine, bool TakesWrites, int Shards, long NodeMemoryBytes)
{
    // Machines of one type differ a little, and so do the sizes that follow from them.
    private const double SameShare = 0.99;

    public bool IsKnown => Shards > 0;

    public long CapacityBytes => ClusterSize.CapacityOf(Shards, NodeMemoryBytes);

    public bool IsSmallerThan(ClusterSize size) => CapacityBytes < size.CapacityBytes * SameShare;

    public bool IsLargerThan(ClusterSize size) => CapacityBytes * SameShare > size.CapacityBytes;
}

/// <summary>All that a decision about the cluster's size rests on.</summary>
/// <param name="State">The goal and the nodes.</param>
/// <param name="Services">By the address of their machine.</param>
/// <param name="Regions">The other regions.</param>
/// <param name="Commands">Makes the commands of remedies.</param>
internal sealed record ScaleObservation(
    ManagedState State, IReadOnlyDictionary<string, ServiceHealth> Services, IReadOnlyList<RegionSize> Regions, CommandText Commands)
{
    public const string QuorumOption = "min-replicas-to-write";

    /// <summary>The value of that option.</summary>
    public long WriteQuorum { get; init; }

    /// <summary>Those with an entry of their own, of which the nodes may know nothing yet.</summary>
    public IReadOnlyList<Operation> StoredOperations { get; init; } = [];

    public IEnumerable<Operation> Operations =>
    [
        .. ClusterOperations.InGoal(State.Goal, Ambient.UnixMs), .. StoredOperations,
        .. ClusterOperations.OnNodes(State.Cluster.Nodes.Select(static node => node.Info)),
    ];

    public ClusterSize Size => ClusterSize.Of(State.Goal, State.Cluster);

    /// <summary>The replicas of each shard, or those that a cluster will have once it has grown to three machines.</summary>
    public int LastingReplicas => State.Goal.StartsAlone ? ClusterGoal.FewestMachines - 1 : State.Goal.Replicas;

    public ManagedMachine[] Staying => [.. State.Goal.Machines.Where(static machine => machine.Stays)];

    public bool IsStandby => StandbyStatus.Of(State.Cluster) is { IsStandby: true };

    public IEnumerable<ObservedNode> Primaries => State.Cluster.Nodes.Where(static node => node.Serves);

    /// <summary>The regions that must hold this one's data.</summary>
    public IEnumerable<RegionSize> Standbys => IsStandby ? [] : Regions.Where(static region => !region.TakesWrites);

    /// <summary>The region whose data this one must hold. If none takes writes, any may be that.</summary>
    public IEnumerable<RegionSize> Sources => !IsStandby ? []
        : Regions.Any(static region => region.TakesWrites) ? Regions.Where(static region => region.TakesWrites) : Regions;

    public bool CanEvict => State.Cluster.Nodes.All(ShardRoom.CanEvictAnyKey);

    /// <summary>The default node memory of the smallest machine; null unless all have reported.</summary>
    public long? AdvisedNodeBytes => Staying.Length == 0 || Staying.Any(machine => MemoryOf(machine) is null) ? null
        : Staying.Min(machine => NewMachine.DefaultNodeBytes(MemoryOf(machine) ?? 0, machine.Addresses.Count, State.Cluster.IsSingleShard));

    public static ScaleObservation Take(CommandLine line)
    {
        MachineDirectory machine = line.Machine;
        using NodeSession node = NodeSession.ToCluster(machine);
        node.RequireCluster();
        ManagedState state = ClusterObserver.StateAt(node, machine, line.Commands);
        var services = state.Goal.Machines.ToDictionary(static it => it.Name,
            it => Ambient.Start(() => ServiceHealth.Of(machine, it.Name, line.Commands)));
        return new ScaleObservation(state, services.ToDictionary(static it => it.Key, static it => Ambient.ResultOf(it.Value)),
            RegionObservation.IfAny(machine, node)?.Sizes() ?? [], line.Commands)
        {
            WriteQuorum = InfoFields.NumberIn(node.Call("CONFIG", "GET", QuorumOption).Find(QuorumOption)?.Text) ?? 0,
            StoredOperations = [.. OperationObservation.Known(machine, node, state.Cluster).BesideGoal],
        };
    }

    /// <summary>A value for <c>--node-memory</c>, rounded up.</summary>
    public static string Megabytes(long bytes) => $"{((Math.Max(1, bytes) - 1) >> 20) + 1}mb";

    public static string Describe(ClusterSize size) =>
        $"{size.Shards} {(size.Shards == 1 ? "shard" : "shards")} with {size.Copies} copies, "
        + (size.NodeMemoryBytes == 0 ? "on nodes without a limit" : $"on nodes of {SizeText.Of(size.NodeMemoryBytes)}");

    public static string CapacityText(long bytes) => bytes == long.MaxValue ? "any amount" : SizeText.Of(bytes);

    /// <summary>How many machines the data survives losing at once, when all copies of this size are in sync.</summary>
    public int LossesOf(ClusterSize size) => Survival.With(size.Copies, State.Cluster).Losses;

    public long? MemoryOf(ManagedMachine machine) => Services[machine.Name].Report?.MemoryBytes;

    public bool IsWhollyUp(ManagedMachine machine) =>
        Services[machine.Name].Answers && State.NodesOf(machine).Count() >= machine.Addresses.Count;

    /// <summary>
    /// Whether a size only has fewer copies, while a machine is down. That asks nothing of any machine, and may be what lets writes
    /// go on. The goal takes it at once: a <see cref="Resize"/> would wait for that machine, and keep others from joining.
    /// A shard without most of its voters could not act on it, and needs a recovery instead.
    /// </summary>
    public bool DropsCopiesInOutage(ClusterSize wanted) => wanted.Replicas < Size.Replicas
        && wanted with { Replicas = Size.Replicas } == Size && Primaries.Count(HasMajority) >= Size.Shards
        && State.Goal is { IsResizing: false, IsDividing: false, StartsAlone: false, WhyNotUnderstood: null }
        && !Staying.All(IsWhollyUp);

    /// <summary>False for a machine that has not reported its memory.</summary>
    public bool IsTooSmall(ManagedMachine machine, long nodeBytes) =>
        MemoryOf(machine) < NewMachine.NeededBytes(nodeBytes, machine.Addresses.Count);

    /// <summary>The most shards for which the machines have nodes, beside the spares.</summary>
    public int MostShards(int replicas) =>
        State.Cluster.IsSingleShard ? 1 : (State.Goal with { Replicas = replicas }).ShardsFor(Staying);

    /// <summary>How many machines like the present ones these shards need, with each copy on another.</summary>
    public int MachinesFor(int shardCount, int replicas)
    {
        int nodesEach = State.Goal.Machines.Min(static machine => machine.Addresses.Count);
        if (shardCount <= nodesEach) return replicas + 1;
        return (((shardCount * (replicas + 1)) + nodesEach - 1) / nodesEach) + (State.Goal.KeepsSpares ? 1 : 0);
    }

    public AdvisedCommand Scale(params Argument[] arguments) => Commands.ForMachine("scale", arguments).If(Precondition.Chosen);

    /// <summary>The command that gives another region nodes of this size.</summary>
    public static Remedy ScaleOf(RegionSize region, long nodeBytes)
    {
        AdvisedCommand scale = CommandText.Verbs.ForMachine("scale", ScaleVerb.NodeMemory, Megabytes(nodeBytes)).If(Precondition.Chosen);
        return "'" + (scale with { Machine = region.Machine }) + $"' on {region.Machine}";
    }

    public Finding Busy(string reason) => Finding.Risk(FindingCode.ClusterBusy, "", "The cluster is busy with another change.", reason,
        "Try again after its end. To see what is left: " + Commands.ForMachine("status"));

    private bool HasMajority(ObservedNode primary) => primary.Durability is { State: "primary", Voters: var voters }
        && Survival.IsMajority(voters.Count(State.Cluster.Responds), voters.Count);
}

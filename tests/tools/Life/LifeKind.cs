using System;
using System.Linq;

namespace Hexad.Life;

/// <summary>A subclass of <see cref="ClusterLife"/>, and the tables from which its episodes are drawn.</summary>
/// <param name="Events">What it counts besides <see cref="LifeEvent"/>. A long run has to reach each.</param>
internal sealed record LifeKind(
    string Name, Operation[] Operations, Fault[] Faults, Enum[] Events, Func<IWorld, LifePlan, Story, ClusterLife> Create)
{
    public static readonly LifeKind ByHand = new("hand-run", HandRunOperations.All, Life.Faults.All, [.. Enum.GetValues<HandRunEvent>()],
        static (world, plan, story) => new HandRunLife(world, plan, story));

    /// <summary>The life of three seeds in four, of <c>--managed</c>, and of <c>--plant</c>.</summary>
    public static readonly LifeKind Managed = new("managed", ManagedOperations.All, ServerFaults.All, [.. Enum.GetValues<ManagedEvent>()],
        static (world, plan, story) => new ManagedLife(world, plan, story));

    /// <summary>The life of <c>--containers</c>. A container gets its address before it starts.</summary>
    public static readonly LifeKind Containers = Managed with
    {
        Name = "containers",
        Operations = ContainerOperations.All,
        Faults = Array.FindAll(ServerFaults.All, static fault => fault.Name != "LateAddress"),
    };

    public Operation OperationNamed(string name) => Operations.First(operation => operation.Name == name);

    public Fault FaultNamed(string name) => Faults.First(fault => fault.Name == name);
}

/// <summary>What lives of each kind count.</summary>
internal enum LifeEvent
{
    WriteAcknowledged,
    WriteRefused,
    WriteInDoubt,

    /// <summary>A write whose client got no result has taken effect.</summary>
    WriteInDoubtFound,
    Pipeline,

    /// <summary>Transactions across shards have met, and have run as one.</summary>
    TransactionsCombined,
    LossForgiven,
    ChangesLost,
    StandbyCompared,
}

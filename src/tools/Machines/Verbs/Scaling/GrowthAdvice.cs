using System;
using System.Linq;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The cheapest way to more room: idle memory, then idle nodes, and only then other machines.</summary>
internal sealed class GrowthAdvice(ScaleObservation observation)
{
    // Less is not worth a command.
    private const double LeastGain = 1.1;

    private readonly ClusterSize _size = observation.Size;

    public static Remedy LargerMachines => "Give each machine more memory, one at a time, or run '"
        + CommandText.Verbs.ForMachine("join", Placeholder.Token, SuccessorOption.Flag.Name, Placeholder.Ip).If(Precondition.Chosen)
        + "' on a larger one for each";

    public Remedy Join(int machineCount) =>
        $"Let {(machineCount == 1 ? "another machine" : $"{machineCount} more machines")} join. To print a token for that: "
        + observation.Commands.ForMachine("token").If(Precondition.Chosen);

    public Remedy NextStep()
    {
        if (observation.AdvisedNodeBytes is { } bytes && bytes >= _size.NodeMemoryBytes * LeastGain) return UseMemory(bytes);
        ObservedCluster cluster = observation.State.Cluster;
        Remedy larger = LargerMachines + ". Then: " + (Remedy)observation.Scale(ScaleVerb.NodeMemory, Placeholder.Size);
        if (cluster.Nodes.Where(static node => node.Serves).MaxBy(static node => node.DataBytes) is { } fullest
            && ClusterSize.IsFilledByGroup(fullest))
            return "Most of the fullest shard is in one key group, which more shards do not divide. " + larger;
        if (cluster.IsSingleShard) return OfSingleShard(larger);
        int shardCount = observation.MostShards(_size.Replicas);
        if (shardCount > _size.Shards) return UseNodes(shardCount);
        return Join(observation.MachinesFor(_size.Shards + 1, _size.Replicas) - observation.Staying.Length);
    }

    public Remedy UseMemory(long nodeBytes) => StandbysFirst(_size with { NodeMemoryBytes = nodeBytes })
        + "To use the memory that the machines have: "
            + (Remedy)observation.Scale(ScaleVerb.NodeMemory, ScaleObservation.Megabytes(nodeBytes));

    /// <summary>The command after which a standby holds as much as a source of this size.</summary>
    public static Remedy Enlargement(RegionSize standby, ClusterSize source) =>
        ScaleObservation.ScaleOf(standby, NodeBytesLike(source.Shards, source.NodeMemoryBytes, standby.Shards))
        + (standby.Shards < source.Shards ? ", which may need larger machines, or let more machines join there" : "");

    /// <summary>How this standby comes to hold as much as its source, with the memory that its machines have.</summary>
    public Remedy Match(RegionSize source)
    {
        long nodeBytes = NodeBytesLike(source.Shards, source.NodeMemoryBytes, _size.Shards);
        Remedy memory = observation.Scale(ScaleVerb.NodeMemory, ScaleObservation.Megabytes(nodeBytes));
        if (!observation.Staying.Any(machine => observation.IsTooSmall(machine, nodeBytes))) return "To hold as much: " + memory;
        if (observation.State.Cluster.IsSingleShard || source.Shards <= _size.Shards) return LargerMachines + ". Then: " + memory;
        int shardCount = _size.Shards + 1;
        while (shardCount < ClusterGoal.MaxNodes && source.IsLargerThan(_size with { Shards = shardCount })) shardCount++;
        int missingCount = observation.MachinesFor(shardCount, _size.Replicas) - observation.Staying.Length;
        return missingCount > 0 ? Join(missingCount) : UseNodes(shardCount);
    }

    /// <summary>The memory of each node with which <paramref name="ownShards"/> hold as much as some others, rounded up.</summary>
    public static long NodeBytesLike(int shards, long nodeBytes, int ownShards) =>
        long.CreateSaturating(Math.Ceiling((double)nodeBytes * shards / ownShards));

    private Remedy UseNodes(int shardCount) => StandbysFirst(_size with { Shards = shardCount })
        + "The machines have nodes for more shards: " + (Remedy)observation.Scale(ScaleVerb.Shards, $"{shardCount}");

    private Remedy OfSingleShard(Remedy larger)
    {
        int missingCount = observation.MachinesFor(shardCount: 2, observation.LastingReplicas) - observation.Staying.Length;
        Remedy trial = observation.Scale(ScaleVerb.Shards, "2", ScaleVerb.DryRun);
        if (missingCount <= 0) return "The machines suffice for two shards. To see whether your calls allow that: " + trial;
        Remedy division = $"Two shards need {missingCount} more {(missingCount == 1 ? "machine" : "machines")}. "
            + "To see whether your calls allow that: " + trial;
        return _size.CapacityBytes < InitCommand.MaxAdvisedShardBytes ? larger + "\n    " + division : division + "\n    " + larger;
    }

    private Remedy StandbysFirst(ClusterSize next) => observation.Standbys.Where(standby => standby.IsKnown && standby.IsSmallerThan(next))
        .Aggregate((Remedy)"", (all, standby) => all + "First run " + Enlargement(standby, next) + ". ");
}

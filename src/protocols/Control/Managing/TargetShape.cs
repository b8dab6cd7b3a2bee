using System;
using System.Linq;

namespace Hexad.Control;

/// <summary>What the drains, joins and division of a goal mean for the number of shards.</summary>
/// <param name="goal">The goal.</param>
/// <param name="copies">The nodes that a plan may use.</param>
/// <param name="wholeMachines">The machines that stay, and all of whose nodes are usable.</param>
internal sealed class TargetShape(ClusterGoal goal, Copy[] copies, ManagedMachine[] wholeMachines)
{
    private readonly ManagedMachine[] _staying = [.. goal.Machines.Where(static machine => machine.Stays)];

    /// <summary>Whether slots are spread evenly. Otherwise they stay where the operator has put them.</summary>
    public bool EvensSlots => Shrinks || goal.Has(MachineState.Joining) || Regrows || Divides;

    private int ShardSize => goal.Replicas + 1;

    // A machine leaves without a successor.
    private bool Shrinks => goal.Machines.Any(machine =>
        machine.State == MachineState.Draining && !_staying.Any(other => other.Name == machine.Successor));

    // There are enough nodes again for the shards that the cluster once had.
    private bool Regrows => goal.FormerShards > 0 && goal.FormerShards <= copies.Count(static copy => copy.Stays) / ShardSize;

    private bool Divides => goal.Division?.Stage == DivisionStage.Spreading;

    // A division waits for a drain.
    private bool DividesNow => Divides && !goal.Has(MachineState.Draining);

    public int ShardCount(int presentCount, bool isSingleShard)
    {
        int count = Shrinks ? Math.Min(presentCount, goal.ShardsFor(_staying)) : presentCount;
        if (goal.Has(MachineState.Joining) && !isSingleShard) count = Math.Max(count, goal.ShardsFor(wholeMachines));
        if (Regrows) count = Math.Max(count, (int)goal.FormerShards);
        // Machines that have been taken out meanwhile may leave room for fewer shards than the division wants.
        if (DividesNow) count = Math.Max(count, Math.Min(goal.Division!.Shards, _staying.Length / ShardSize));
        return count;
    }

    /// <summary>Marks one change as finished, once the cluster has this shape; null if the goal has none left.</summary>
    public GoalChange? Conclusion(int shardCount)
    {
        if (DividesNow) return new(goal with { Division = goal.Division!.Advance() }, $"The resharding has ended. Shards: {shardCount}");
        if (Regrows) return new(goal with { FormerShards = 0 }, $"The cluster has {shardCount} shards again");
        return Array.Find(wholeMachines, static machine => machine.State == MachineState.Joining) is { } joined
            ? new(goal.With(joined with { State = MachineState.Active }), $"Machine {joined.Name} has its share")
            : null;
    }
}

// The manager's part of a Resize. What makes room comes first, and what takes room comes last:
//
//   more memory ─▶ fewer copies ─▶ the number of shards ─▶ more copies ─▶ less memory
//
// Each step follows from the goal and an observation, so any manager continues, and undoing is the same way to the old size.
// ManagerRound moves the copies and slots.
using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

internal sealed class ResizeSteps(
    Resize resize, ManagedObservation observation, NodeHealth health, StepFence fence, Func<Step, Decision> unlessBackingOff)
{
    private readonly ClusterGoal _goal = observation.Goal;
    private readonly ObservedCluster _cluster = observation.Cluster;
    private readonly ClusterSize _present = ClusterSize.Of(observation.Goal, observation.Cluster);

    /// <summary>Null if joins and drains decide that, as at other times.</summary>
    public int? ShardCount => resize.ChangesLayout ? resize.Target.Shards : null;

    public bool MovesSlots => resize.ChangesShards;

    public bool AllowsEviction => resize.AllowsEviction;

    private ClusterSize WantedMemory => resize.AppliedTo(_present);

    // Such work has checked its room against the present limit.
    private bool MayReceiveKeys => _goal.SlotHolds.Count > 0 || _cluster.Nodes.Any(static node => node.Serves
        && (node.Info["standby_state"] is "importing" or "copying" || node.Info["cluster_key_groups_move"] is not null));

    /// <summary>What does not wait until the cluster is at rest. All slots must be served.</summary>
    public IEnumerable<Decision> Urgent()
    {
        if (!resize.ChangesLayout)
        {
            yield return Conclusion();
            yield break;
        }

        if (Shortage() is { } shortage) yield return shortage;
        if (WantedMemory.NodeRoomBytes > _present.NodeRoomBytes) yield return SetMemory();
        if (!_goal.StartsAlone && resize.Target.Replicas < _goal.Replicas) yield return SetReplicas();
    }

    /// <summary>What is left when no copy or slot has to move.</summary>
    public Decision Conclusion()
    {
        if (resize.ChangesLayout && resize.Target.Replicas != _goal.Replicas) return SetReplicas();
        if (WantedMemory.HasMemoryOf(_present))
        {
            return new GoalChange(_goal with { Resize = resize.End() },
                resize.State == ResizeState.Applying ? "The cluster has its new size" : "The cluster has its former size");
        }

        if (WantedMemory.NodeRoomBytes >= _present.NodeRoomBytes) return SetMemory();
        if (MayReceiveKeys)
            return new Wait(WaitReason.Transfer, "the memory is lowered after the import, restore, backup or move of keys that has begun");
        bool fits = WantedMemory.Holds(_cluster, ShardRoom.FullestPercent)
            || (resize.AllowsEviction && _cluster.Nodes.All(ShardRoom.CanEvictAnyKey));
        return fits ? SetMemory()
            : WithoutRoom(new Wait(WaitReason.NoRoom, $"the data does not fit into nodes of {WantedMemory.NodeMemoryBytes >> 20} MB"));
    }

    /// <summary>A change that lacks room is undone. If the old size lacks it too, the operator has to choose.</summary>
    public Decision WithoutRoom(Wait lack) => resize.State == ResizeState.Applying ? Undo(UndoCause.NoRoom, lack.Text) : lack;

    private GoalChange? Shortage()
    {
        ClusterSize target = resize.Target;
        ManagedMachine[] staying = [.. _goal.Machines.Where(static machine => machine.Stays)];
        int shardsAfterDrain = (_goal with { Replicas = target.Replicas }).ShardsFor(staying);
        bool yieldsToDrain = _goal.Has(MachineState.Draining) && target.Shards > shardsAfterDrain;
        if (resize.State == ResizeState.Undoing)
        {
            ClusterGoal smaller = _goal with { Resize = resize with { From = target with { Shards = shardsAfterDrain } } };
            return yieldsToDrain ? new GoalChange(smaller, $"Keep {shardsAfterDrain} shards, since a machine leaves") : null;
        }

        int usableCount = staying.SelectMany(static machine => machine.Addresses).Count(address => !IsLost(address));
        bool lacksNodes = target.NodeCount > usableCount && target.NodeCount > resize.From.NodeCount;
        return yieldsToDrain || lacksNodes ? Undo(UndoCause.TooFewNodes, "too few machines are left") : null;
    }

    private bool IsLost(string address) =>
        _cluster.Nodes.Concat(observation.Outsiders).FirstOrDefault(node => node.Address == address) is { } responding
            ? health[responding.Id] == Condition.Lost
            : observation.Silent.Any(view => view.IsAt(address) && health[view.Id] == Condition.Lost);

    private GoalChange Undo(UndoCause cause, string reason) =>
        new(_goal with { Resize = resize.Undo(cause) }, $"Undo the change of size, since {reason}");

    private GoalChange SetReplicas() =>
        new(_goal with { Replicas = resize.Target.Replicas }, $"Keep {resize.Target.Copies} copies of each shard");

    private Decision SetMemory()
    {
        ObservedNode node = _cluster.Nodes.Where(static it => it.Serves).MaxBy(static it => it.Self.Slots.Has(0))!;
        (long limitBytes, long backlogBytes) = (WantedMemory.NodeMemoryBytes, WantedMemory.BacklogBytes);
        return unlessBackingOff(new Step(new Intent.SetMemory(limitBytes, backlogBytes),
            new Order(node.Address, fence.Command(node, "MEMORY", $"{limitBytes}", $"{backlogBytes}"))));
    }
}

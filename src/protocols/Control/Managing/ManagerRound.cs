// One decision of the manager. ScalePlan finds the moves, and this class decides which of them may begin:
//
//   Repairs      each shard that lacks a copy, whatever the state of the others
//   Members      new nodes join, and those that are gone for good are forgotten. With three voters, a cluster awaits no more machines
//   Resize       more memory and fewer copies; the rest of ResizeSteps is part of Reshape
//   Division     only if all nodes but the lost ones are well: see DivisionRound
//   Reshape      the same: drains, joins, surplus copies, spreading, primaries
//
// The first step of this list is taken. If there is none, the first reason to wait is reported.
using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

internal sealed class ManagerRound(
    ManagedObservation observation, NodeHealth health, StepFence fence, Func<Step, Decision> unlessBackingOff, CommandText commands)
{
    private const int SlotsAtOnce = 512;

    private readonly ClusterGoal _goal = observation.Goal;
    private readonly ObservedCluster _cluster = observation.Cluster;
    private readonly FencedSteps _steps = new(observation.Cluster, fence, observation.Goal.Replicas + 1, commands);

    // A primary that cannot store is still the source for a new copy.
    private readonly ObservedNode[] _placed =
        [.. observation.Cluster.Nodes.Where(node => observation.IsPlaced(node) && (node.Serves || health[node.Id] != Condition.Lost))];

    private readonly ResizeSteps? _resize =
        observation.Goal.Resize is { IsUnderWay: true } resize ? new(resize, observation, health, fence, unlessBackingOff) : null;

    private int ShardSize => _goal.Replicas + 1;

    private int ShardCount => _placed.Count(static node => node.Serves);

    public Decision Decide()
    {
        DivisionRound? division = _goal.Division is { } begun ? new(begun, observation, health, _steps, unlessBackingOff) : null;
        if (division?.Turnabout() is { } turnabout) return turnabout;
        IEnumerable<Decision> resizing = _resize is not null && Outage() is null ? _resize.Urgent() : [];
        Decision[] repairs = [.. Repairs()], urgent = [.. repairs, .. Members(), .. resizing];
        if (Array.Find(urgent, static decision => decision is not Wait) is { } step) return step;
        Decision rest = Outage() ?? repairs.FirstOrDefault() ?? Unrest() ?? division?.Next(Hold()) ?? Succession() ?? Reshape();
        if (rest is Wait { Reason: WaitReason.NoRoom } lack && _resize is { ShardCount: not null }) return _resize.WithoutRoom(lack);
        return rest is Done ? urgent.FirstOrDefault() ?? Unfinished() ?? rest : rest;
    }

    public bool IsRepairDue() => Repairs().Any(static decision => decision is not Wait);

    private IEnumerable<Decision> Repairs()
    {
        // A copy on a draining machine still protects its shard. The members of a shard that has no slots yet are spares here.
        var plan = new ScalePlan([.. _placed.Where(node => observation.Stays(node) || PrimaryOf(node).Serves).Select(Copy.Of)],
            ShardCount, ShardSize);
        foreach (Copy copy in plan.Incomplete)
        {
            ObservedNode primary = _cluster.Find(copy.Id)!;
            if (health.PossibleCopies(primary) < ShardSize) yield return Repair(primary, plan.Repairs(copy));
            else if (IsDownToOneCopy(primary) && plan.Repairs(copy).Where(UsesIdleSpare).ToArray() is [_, ..] ways)
                yield return Repair(primary, ways);
        }
    }

    // Two machines of three rarely restart at once, so waiting for them is not worth the risk. A delay that the operator has chosen holds.
    private bool IsDownToOneCopy(ObservedNode primary) =>
        ShardSize >= ClusterGoal.FewestMachines && _goal.DelayMs == ClusterGoal.DefaultDelayMs && !_cluster.Replicas[primary.Id].Any()
        && primary.Durability?.InSync.Count == 1;

    private bool UsesIdleSpare(Move move) => _cluster.Find(move.Node!.Id) is { Serves: false, Self.IsSlave: false };

    private Decision Repair(ObservedNode primary, IEnumerable<Move> ways)
    {
        // The cause may be the primary, which would use up all spares.
        if (_cluster.Replicas[primary.Id].Count(replica => health[replica.Id] == Condition.Lost) > _goal.Replicas)
            return new Wait(WaitReason.FailedStep, $"the replicas of {primary.Address} cannot store or catch up. Their logs say why");
        Wait? first = null;
        foreach (Move move in ways)
        {
            Decision decision = Begin(move);
            // A copy that is under way ends soon, so it is no reason for a worse place.
            if (decision is not Wait wait) return Occupation(move) ?? decision;
            first ??= wait;
        }

        return first ?? new Wait(WaitReason.NoSpare,
            $"the shard of {primary.Address} lacks a copy, and no spare is left. Let another machine join");
    }

    private IEnumerable<Decision> Members()
    {
        if (_goal is { StartsAlone: true, IsResizing: false } && ShardSize == ClusterGoal.FewestMachines)
        {
            yield return _placed.Any(static node => node is { Serves: true, Durability.Voters.Count: >= ClusterGoal.FewestMachines })
                ? new GoalChange(_goal with { StartsAlone = false, Replicas = _goal.Replicas }, "Keep three copies from now on")
                : new Wait(WaitReason.Voters, "the new machines get their votes once both have a copy");
        }

        List<ObservedNode> empty = [];
        foreach (ObservedNode node in observation.Outsiders)
        {
            if (Joining.WhyNoSpare(node, _cluster) is { } reason) yield return new Wait(WaitReason.Joining, reason);
            else empty.Add(node);
        }

        if (empty.Count > 0 && _placed.MinBy(node => health[node.Id]) is { } member)
            yield return unlessBackingOff(Joining.OfSpares([.. empty], member));
        foreach (ObservedNode node in _placed.Where(node => IsLeftOver(node) && !_cluster.Replicas[node.Id].Any()))
            yield return unlessBackingOff(_steps.Of(new Move(MoveKind.Detach, Copy.Of(node))));
        // While slots are not served, a node that is gone may be what recover needs to know of.
        foreach (NodeView view in observation.Silent.Where(view => observation.IsGone(view) && Outage() is null))
            yield return unlessBackingOff(_steps.Forget(view));
        foreach (ManagedMachine machine in _goal.Machines.Where(machine => !machine.Stays && !observation.NodesOf(machine).Any()))
        {
            if (!observation.Silent.Any(view => _goal.MachineOf(view) == machine))
                yield return new GoalChange(_goal.Without(machine.Addresses), $"Machine {machine.Name} has left the cluster");
        }

        foreach (NodeView view in observation.Unlisted.Where(static view => view.Host.Length > 0))
        {
            ClusterGoal goal = _goal.WithNode(_cluster.Find(view.Id)?.Location.Machine ?? view.Host, view.Name);
            if (goal.Fault is null) yield return new GoalChange(goal, $"Manage the member {view.Name} too");
        }
    }

    private Wait? Outage() => _placed.Sum(static node => node.Self.Slots.Count) >= Layout.SlotCount ? null
        : new Wait(WaitReason.LostData, "a shard has no primary that responds. If none is elected, start its nodes, or see what else "
            + $"helps: {commands.Tool($"recover {_cluster.Any}")}");

    /// <summary>Why nothing but repairs may begin; null if the cluster is at rest.</summary>
    private Wait? Unrest()
    {
        if (health.With(Condition.Failing).Select(_cluster.Name).Order(StringComparer.Ordinal).ToArray() is [_, ..] failing)
        {
            if (failing is [var only] && _goal.Division is { } division && health[division.Turn] == Condition.Failing)
                return new Wait(WaitReason.Restart, $"{only} restarts for resharding. After {_goal.DelayMs / 1000} s, it counts as lost");
            bool hasSpare = _placed.Any(node => node is { Serves: false, Self.IsSlave: false } && observation.Stays(node)
                && health[node.Id] is Condition.Healthy or Condition.Returned);
            return new Wait(WaitReason.SilentNode, $"these nodes are unresponsive or failing: {string.Join(", ", failing)}. " + (hasSpare
                ? $"After {_goal.DelayMs / 1000} s, their copies are replaced"
                : "There is no spare for their copies. Start them, or let another machine join"));
        }

        ObservedNode[] living = [.. _cluster.Nodes.Where(node => node.Serves || (health[node.Id] != Condition.Lost && !IsLeftOver(node)))];
        if (living.DistinctBy(static node => node.Version).ToArray() is [var one, var other, ..])
            return new Wait(WaitReason.Update, $"{one.Address} has version {one.Version}, and {other.Address} has {other.Version}");
        if (living.Any(static node => node.Serves && node.Info["cluster_key_groups_move"] is not null))
            return new Wait(WaitReason.Transfer, "keys are being moved to other key groups");
        var members = new MemberSurvey([.. living.Select(static node => node.Address)], living);
        if (members.Lag() is { } lag) return new Wait(WaitReason.NotInSync, lag);
        if (living.Except(_placed.Intersect(members.Members)).FirstOrDefault() is { } unsettled)
            return new Wait(WaitReason.Disagreement, $"{unsettled.Address} has yet to take its place");
        return members.Disagreement() is { } disagreement ? new Wait(WaitReason.Disagreement, disagreement) : null;
    }

    /// <summary>A successor adds no shard. No copy moves before its nodes are there, since it would have to move again.</summary>
    private Decision? Succession()
    {
        if (_goal.Machines.FirstOrDefault(it => it.State == MachineState.Joining && _goal.IsSuccessor(it)) is not { } successor)
            return null;
        return IsWhole(successor)
            ? new GoalChange(_goal.With(successor with { State = MachineState.Active }), $"Machine {successor.Name} is ready for copies")
            : new Wait(WaitReason.SilentNode,
                $"not all nodes of {successor.Name} are well. Start or repair it, or cancel the drain of its predecessor");
    }

    private Decision Reshape()
    {
        Copy[] copies = CopiesToPlace();
        var target = new TargetShape(_goal, copies, [.. _goal.Machines.Where(machine => machine.Stays && IsWhole(machine))]);
        int shards = _resize?.ShardCount ?? target.ShardCount(ShardCount, _cluster.IsSingleShard);
        var plan = new ScalePlan(copies, shards, ShardSize)
        {
            EvensSlots = target.EvensSlots || _resize is { MovesSlots: true },
            KeepsCopies = true,
        };
        return MissingNodes(plan, shards)
            ?? NextMove(plan, copies)
            ?? (_resize is { ShardCount: not null } ? _resize.Conclusion() : target.Conclusion(shards))
            ?? AtRest(copies, shards);
    }

    // The empty nodes of a draining machine are left out: they go last, since its clients are connected to all of them.
    // Successors come first, since the plan takes the first of equal places.
    private Copy[] CopiesToPlace() =>
    [
        .. _placed.Where(node => !IsLeftOver(node) && (observation.Stays(node) || node.Serves || node.Self.IsSlave))
            .OrderByDescending(node => _goal.IsSuccessor(_goal.MachineOf(node)))
            .Select(node => Copy.Of(node) with { Stays = observation.Stays(node), IsNamedBySentinels = node.Self.Slots.Has(0) }),
    ];

    private static Wait? MissingNodes(ScalePlan plan, int shards) => plan.MissingNodes > 0
        ? new Wait(WaitReason.NoSpare, $"{shards} shards need {plan.MissingNodes} more nodes. Let another machine join")
        : null;

    /// <summary>The next step of a plan, or why it must wait; null if the plan is complete.</summary>
    private Decision? NextMove(ScalePlan plan, Copy[] copies)
    {
        Move? move = plan.Next();
        // A command that holds the slots is connected to the spares too, so these neither begin a shard nor leave.
        if ((move is not null || _goal.Has(MachineState.Draining)) && Hold() is { } hold) return hold;
        if (move?.Kind == MoveKind.Balance)
        {
            string[] kept = [.. plan.Primaries.Select(static primary => primary.Id)];
            return MakeDurable(kept) ?? Snapshot() ?? Transfer() ?? Balance(kept);
        }

        return MakeDurable([])
            ?? (move?.Kind == MoveKind.Promote ? Snapshot() : null)
            ?? (copies.All(static copy => copy.Stays) ? Departure() : null)
            ?? (move is null ? null : Begin(move));
    }

    // Slots move only between shards of the same mode, so this includes the primaries that are about to get some.
    private Decision? MakeDurable(string[] receiverIds) =>
        Array.Find(_placed, node => (node.Serves || receiverIds.Contains(node.Id)) && node.Durability is not { IsOn: true }) is { } plain
            ? unlessBackingOff(NodeSteps.Durability(plain, "on", timeoutMs: 0))
            : null;

    private Decision AtRest(Copy[] copies, int shards)
    {
        int spares = copies.Length - (shards * ShardSize);
        return (spares == 0 ? Exchange(new Placement(copies)) : null)
            ?? new Done($"Each shard has all its copies. Shards: {shards}, spares: {spares}");
    }

    /// <summary>
    /// Without a spare, a replica has to leave before its successor comes. Only one does that shares its machine with another copy, so its
    /// shard is on as many machines as before. With min-replicas-to-write none does, since writes could stop.
    /// </summary>
    private Decision? Exchange(Placement layout)
    {
        Wait? reason = null;
        foreach (Move[] halves in layout.Exchanges())
        {
            if (halves is not [{ Node: { } crowded } first, var second]
                || layout.MembersOf(crowded.Shard).Count(copy => copy.Location.Machine == crowded.Location.Machine) == 1
                || _cluster.Find(crowded.Shard)!.Info["min_slaves_good_slaves"] is not null) continue;
            if (Hold() is { } hold) return hold;
            if (halves.Select(Begin).OfType<Wait>().FirstOrDefault() is not { } wait) return _steps.Exchange(first, second);
            reason ??= wait;
        }

        return reason;
    }

    private Wait? Unfinished() => _goal.Machines.FirstOrDefault(static machine => machine.State != MachineState.Active) is not { } open
        ? null : new Wait(WaitReason.SilentNode, $"machine {open.Name} is to {(open.Stays ? "join" : "leave")}, but not all its nodes "
            + "are well. Start or repair it, or drain it as lost");

    /// <summary>Removes a node of a machine that has no copy left. A replica among them is a lost one, which no plan has.</summary>
    private Decision? Departure()
    {
        ObservedNode? leaving = _cluster.Nodes.FirstOrDefault(node =>
            !observation.Stays(node) && observation.IsPlaced(node) && !_cluster.Replicas[node.Id].Any());
        if (leaving is null) return null;
        // A drain can take hours, and other machines may have died since it was accepted. It can be taken back until this step.
        if (_goal.MachineOf(leaving) is { State: MachineState.Draining } machine
            && new DepartureCheck(_cluster, machine).WhyNeededForGood(_goal) is { } need)
        {
            return new Wait(WaitReason.NoSpare,
                $"the drain cannot end. {need} Bring the others back, let another machine join, or cancel the drain");
        }

        if (leaving.Self.IsSlave) return unlessBackingOff(_steps.Of(new Move(MoveKind.Detach, Copy.Of(leaving))));
        return new Removal(_cluster, commands).Of(leaving) is Refused refusal ? new Wait(WaitReason.Voters, refusal.Text)
            : unlessBackingOff(_steps.Remove(leaving));
    }

    private Decision Balance(string[] kept)
    {
        var plan = RebalancePlan.Make([.. _placed.Where(node => node.Serves || kept.Contains(node.Id))
            .Select(node => new SlotHolder(node.Id, node.Self.Slots, kept.Contains(node.Id) ? 1 : 0))], Reconciler.ThresholdPercent);
        BalancingMove part = plan.Moves[0] with { Slots = [.. plan.Moves[0].Slots.Take(SlotsAtOnce)] };
        if (Doubt(MembersOf(part.TargetId)) is { } doubt) return doubt;
        bool allowsEviction = _goal.Machines.Any(static machine => machine.AllowsEviction) || _resize is { AllowsEviction: true };
        var room = new ShardRoom(new ObservedCluster(_placed), allowsEviction && _placed.All(ShardRoom.CanEvictAnyKey));
        if ((room.Lack(plan) ?? room.LackOfDisk(part)) is not { } lack) return unlessBackingOff(_steps.Import(part));
        return plan.Moves.Any(move => _cluster.Find(move.SourceId)!.SlotBytes is null) ? new NeedsSlotBytes()
            : new Wait(WaitReason.NoRoom, $"slots cannot move: {lack}{(room.Lack(plan) is null ? "" : EvictionAdvice())}");
    }

    private string EvictionAdvice() => _goal.Has(MachineState.Draining) && _placed.All(ShardRoom.CanEvictAnyKey)
        ? ". To go on, and lose the keys that do not fit, repeat the drain with --allow-eviction" : "";

    /// <summary>The step for a move of a node, or why it may not begin.</summary>
    private Decision Begin(Move move)
    {
        ObservedNode node = _cluster.Find(move.Node!.Id)!;
        bool gains = move.Kind is not (MoveKind.Detach or MoveKind.Remove);
        bool leavesData = move.Kind != MoveKind.Promote && PrimaryOf(node).Serves;
        if (Doubt(MembersOf(move.Node.Shard).Where(member => member.Id == node.Id ? gains : leavesData)) is { } doubt) return doubt;
        if (_cluster.Find(move.PrimaryId) is { } primary)
        {
            if (!observation.Stays(node)) return new Wait(WaitReason.NoSpare, $"only {node.Address} could take a copy, and it is to leave");
            if (ReleaseOf(node) < ReleaseOf(primary))
                return new Wait(WaitReason.Update, $"the spare {node.Address} has an older version than {primary.Address}. Upgrade it");
            if (ShardRoom.LackForCopy(node, primary) is { } lack) return new Wait(WaitReason.NoRoom, lack);
        }

        return unlessBackingOff(_steps.Of(move));
    }

    private Wait? Doubt(IEnumerable<ObservedNode> nodes) =>
        nodes.FirstOrDefault(node => health[node.Id] != Condition.Healthy) is not { } one ? null
        : health[one.Id] != Condition.Returned ? new Wait(WaitReason.SilentNode, $"{one.Address} is failing")
        : new Wait(WaitReason.Returned, $"{one.Address} has returned, and has not been healthy for long enough yet");

    /// <summary>Each machine takes part in one copy at a time, and a shard gives up a member only when the others are in sync.</summary>
    private Wait? Occupation(Move move)
    {
        string[] machines = [move.Node!.Location.Machine, _cluster.Find(move.PrimaryId)!.Location.Machine];
        return Array.Find(_placed, node => health[node.Id] != Condition.Failing && NodeHealth.IsCatchingUp(node, _cluster)
            && (machines.Contains(node.Location.Machine) || machines.Contains(PrimaryOf(node).Location.Machine)
                || node.Self.MasterId == move.Node.Shard)) is { } copying
            ? new Wait(WaitReason.NotInSync, $"{copying.Address} does not have all data of its primary") : null;
    }

    private Wait? Hold() => _goal.SlotHolds.Count == 0 ? null : new Wait(WaitReason.Transfer,
        "slots stay in place for a backup, a restore or an import. If that was killed, they move within three minutes, or after: "
        + commands.Tool($"manage {_cluster.Any} resume"));

    private Wait? Snapshot() => Array.Find(_placed, static node => node.Serves && node.Info["rdb_bgsave_in_progress"] == "1") is { } busy
        ? new Wait(WaitReason.Snapshot, $"{busy.Address} takes a snapshot, which may be for a backup") : null;

    /// <summary>The nodes refuse to move slots in these states.</summary>
    private Wait? Transfer() => _placed.Where(static node => node.Serves).Select(static node => node.Info["standby_state"] switch
    {
        "importing" => "after the cut-over of the import",
        "copying" => "when the standby has its first copy",
        "stopped" or "sealing" or "sealed" => "when this cluster accepts writes, or follows a source",
        _ => null,
    }).OfType<string>().Select(static time => new Wait(WaitReason.Transfer, $"slots can move only {time}")).FirstOrDefault();

    // The member of a shard that has no slots, and no primary either.
    private static bool IsLeftOver(ObservedNode node) => node.HasLostSlots || node is { HasStopped: true, ShardSlots.Count: 0 };

    private static Version? ReleaseOf(ObservedNode node) => Version.TryParse(node.Version.Split('-')[0], out Version? it) ? it : null;

    private bool IsWhole(ManagedMachine machine) =>
        machine.Addresses.All(address => _placed.Any(node => node.Address == address && !IsLeftOver(node)));

    private IEnumerable<ObservedNode> MembersOf(string primaryId) => _placed.Where(node => (node.Self.MasterId ?? node.Id) == primaryId);

    private ObservedNode PrimaryOf(ObservedNode node) => _cluster.Find(node.Self.MasterId) ?? node;
}

using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Engine;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Hexad.TransactionRules;

namespace Hexad.Simulator.Faults;

/// <summary>Strikes a primary in a stage of a transaction across shards. A stage is so short that chance would hardly meet it.</summary>
public sealed class TransactionFaults(VirtualCluster cluster, SeededRandom random) : FaultSource(cluster, random)
{
    private NodeSeat _seat = null!;
    private OpenPart _part = null!;

    public Task<Mend?> Begin(FaultKind kind) => kind switch
    {
        FaultKind.LossInTransaction => LosePrimary(),
        FaultKind.HandOverInTransaction => HandOver(),
        FaultKind.DelayInTransaction => DelayMessages(),
        FaultKind.MoveInTransaction => MoveSlot(),
        FaultKind.PauseInTransaction => PauseWrites(),
        FaultKind.LateYes => HandOverBeforeYes(),
        FaultKind.LateCommit => DelayCommit(),
        FaultKind.LateRequest => MoveBeforeRequest(),
        _ => throw new ArgumentOutOfRangeException(nameof(kind)),
    };

    /// <summary>Whether a node has stored an intent with this key.</summary>
    internal static bool HasIntent(NodeSeat seat, int slot, string key) => PartsOf(seat).Any(part =>
        part.Record is Intent intent && intent.Part.Locks.Covers(Resource.OfKey(slot, Encoding.ASCII.GetBytes(key)), writes: false));

    /// <summary>What the primary writes from then on reaches no replica, but its messages reach the other shards.</summary>
    private async Task<Mend?> LosePrimary()
    {
        if (!await Catch()) return null;
        Mend cut = new NetworkFaults(Cluster, Random).Cut(
            [.. ShardOf(_seat).Where(other => other.Machine != _seat.Machine).Select(other => (_seat.Machine, other.Machine))]);
        await Delay(Random.Below(OneIn(2) ? 500 : 20_000));
        var processes = new ProcessFaults(Cluster, Random);
        Mend end = (OneIn(4) ? processes.Pause(_seat) : await processes.Kill(_seat)) ?? Nothing;
        await Delay(2 * NodeTimeoutUs);
        await cut();
        return end;
    }

    private async Task<Mend?> HandOver()
    {
        if (!await Catch() || AnySeat(seat => PrimaryOf(seat) == _seat) is not { } replica) return null;
        return new OperatorFaults(Cluster, Random).ManualFailover(replica);
    }

    private async Task<Mend?> DelayMessages()
    {
        if (!await Catch()) return null;
        if (OneIn(4))
        {
            Tell("its connections for calls are reset");
            CallSockets(_seat).ForEach(static socket => socket.BreakBothEnds());
        }
        else Stall(Second / 2 + Random.Below(3 * Second));
        return Nothing;
    }

    private async Task<Mend?> MoveSlot()
    {
        if (!await Catch() || BeginMove() is not { } target) return null;
        Stall(Second / 5 + Random.Below(Second));
        // Their requests for the slot arrive when it has left.
        foreach (NodeSeat other in Cluster.Seats.FindAll(seat => seat.IsRunning && !IsPrimary(seat) && OneIn(2)))
            StallAll(other, Second / 5 + Random.Below(Second));
        Import(target, [_part.Id.Slot]);
        return Nothing;
    }

    /// <summary>
    /// Parts arrive when some of their slots have left. The first one stays: a request to a slot that has left is refused on its way, and
    /// its decision dropped. Only replicas stall, so no intent holds up the move.
    /// </summary>
    private async Task<Mend?> MoveBeforeRequest()
    {
        if (!await Catch(part => part.Stage == Stage.Prepared && LaterSlots(part).Any(part.Part!.Locks.HasSlot) && IsFromReplica(part)))
            return null;
        if (BeginMove() is not { } target) return null;
        foreach (NodeSeat replica in Cluster.Seats.FindAll(seat => seat.IsRunning && !IsPrimary(seat))) StallAll(replica, Second);
        int[] slots = [.. LaterSlots(_part).Where(_seat.View!.Myself.Slots.Has).Distinct().Order()];
        await Delay(Second / 20);
        Import(target, slots);
        await Delay(2 * Second);
        return Nothing;

        IEnumerable<int> LaterSlots(OpenPart part) => Cluster.Load.Workload.Slots.Where(slot => slot > part.Id.Slot);

        bool IsFromReplica(OpenPart part) =>
            PartWork.Of(part.Part!.Work) is { } work && Cluster.Find(work.Caller.Origin) is { IsRunning: true } seat && !IsPrimary(seat);
    }

    // Returns the target, or null if no slot may move now.
    private NodeSeat? BeginMove()
    {
        NodeSeat? target = AnySeat(seat => seat != _seat && seat.View is { IsHealthy: true, Myself.IsPrimary: true });
        return target is null || Cluster.Durable?.TryBegin(Procedure.Upkeep) == false ? null : target;
    }

    private void Import(NodeSeat target, int[] slots)
    {
        Tell($"{target} is to import the slots {string.Join(' ', slots)}");
        foreach (int slot in slots) Cluster.Inspector.Durable?.Excuses.Migrates(slot, slot);
        IEnumerable<string> ranges = slots.SelectMany(static slot => Enumerable.Repeat($"{slot}", 2));
        Cluster.Operator.Send(target.Address, null, ["CLUSTER", "MIGRATION", "IMPORT", .. ranges]);
    }

    /// <summary>The decision finds a shard that cannot run its part yet. CLIENT PAUSE would wait for it.</summary>
    private async Task<Mend?> PauseWrites()
    {
        if (!await Catch(static part => part.Stage == Stage.Prepared)) return null;
        long us = Second / 10 + Random.Below(3 * Second / 2);
        StallAll(_seat, Second / 20);
        Tell($"{_seat} pauses writes for {us / 1000} ms");
        var node = (Node)_seat.Occupant.Node;
        node.Serving.Pause.ByCommand.Begin(Serving.PauseScope.Writes, node.State.Now.Monotonic + us / 1000);
        // Just after the pause, it would refuse the part if that were new, as for a backup.
        node.CrossShard!.Shard.Data.BackupHolds[-1] = node.State.Now.Monotonic + (us / 1000 + 100);
        await Delay(us);
        return Nothing;
    }

    /// <summary>A successor asks the coordinator about its intent while the "yes" of another shard is on its way.</summary>
    private async Task<Mend?> HandOverBeforeYes()
    {
        NodeSeat? OtherPrepared(OpenPart part) => Cluster.Seats.Find(seat => seat.IsRunning && IsPrimary(seat) && PartsOf(seat).Any(
            other => other != part && other.Stage == Stage.Prepared && other.Id.Transaction == part.Id.Transaction));

        // The usual timeout of a step is shorter than a handover. This one is that of a large transaction.
        const int ExtraMs = 500;
        List<CrossShardModule> modules =
            [.. Cluster.Seats.Where(static seat => seat.IsRunning).Select(static seat => ((Node)seat.Occupant.Node).CrossShard!)];
        modules.ForEach(static module => module.MinStepTimeoutMs += ExtraMs);
        bool isCaught = await Catch(part => part.Stage == Stage.Prepared && OtherPrepared(part) is not null);
        modules.ForEach(static module => module.MinStepTimeoutMs -= ExtraMs);
        if (!isCaught || OtherPrepared(_part) is not { } primary || AnySeat(seat => PrimaryOf(seat) == primary) is not { } replica)
            return null;
        StallAll(_seat, Second / 4 + Random.Below(Second / 4));
        return new OperatorFaults(Cluster, Random).ManualFailover(replica);
    }

    /// <summary>A transaction that has checked its watched keys goes on only when its locks have ended, and others have written.</summary>
    private async Task<Mend?> DelayCommit()
    {
        bool IsLockedElsewhere(OpenPart part) => Cluster.Seats.Exists(seat => seat.IsRunning && PartsOf(seat).Any(other =>
            other != part && other.Stage == Stage.Locked && other.Id.Transaction == part.Id.Transaction));

        // A primary would hold up the other transactions too.
        NodeSeat? OriginOf(OpenPart part) => PartWork.Of(part.Part!.Work) is { Watched.Length: > 0 } work
            && Cluster.Find(work.Caller.Origin) is { IsRunning: true } origin && !IsPrimary(origin) ? origin : null;

        if (!await Catch(part => part is { Stage: Stage.Locked, Part.Locks.HasExclusive: true } && OriginOf(part) is not null
            && IsLockedElsewhere(part))) return null;
        StallAll(OriginOf(_part)!, 2 * Second + Random.Below(Second));
        await Delay(2 * Second);
        Cluster.Load.Hurry(Second / 4);
        // The stalled request is sent again only after three seconds, and must not meet an audit.
        await Delay(3 * Second / 2);
        return Nothing;
    }

    private Task<bool> Catch()
    {
        var stage = (Stage)(1 + Random.Below((int)Stage.Decided));
        return Catch(part => part.Stage == stage);
    }

    private async Task<bool> Catch(Predicate<OpenPart> fits)
    {
        Cluster.Load.Hurry(Second);
        Predicate<NodeSeat> hasOne = seat => Has(seat, fits);
        if (!await Until(() => Cluster.Seats.Exists(hasOne), Second)) return false;
        Tell($"{_seat} has a part of a transaction in the stage {_part.Stage}");
        return true;
    }

    private bool Has(NodeSeat seat, Predicate<OpenPart> fits)
    {
        if (!seat.IsRunning || !IsPrimary(seat)) return false;
        foreach (OpenPart part in PartsOf(seat))
        {
            if (!fits(part)) continue;
            (_seat, _part) = (seat, part);
            return true;
        }

        return false;
    }

    private static Dictionary<PartId, OpenPart>.ValueCollection PartsOf(NodeSeat seat) =>
        ((Node)seat.Occupant.Node).CrossShard!.Shard.Parts.All;

    private void Stall(long us)
    {
        Tell($"most of its connections for calls stall for {us / 1000} ms");
        foreach (Socket socket in CallSockets(_seat).FindAll(_ => !OneIn(3))) Cluster.Stall(socket, World.NowUs + us);
    }

    private void StallAll(NodeSeat seat, long us)
    {
        Tell($"what {seat} sends on its connections for calls stalls for {us / 1000} ms");
        foreach (Socket socket in CallSockets(seat)) Cluster.Stall(socket, World.NowUs + us);
    }

    // Those with its requests, and those with its answers.
    private static List<Socket> CallSockets(NodeSeat seat) =>
    [
        .. seat.Process!.Links.Where(static link => link.Owner?.GetType().Namespace == "Hexad.Calls")
            .Select(static link => link.HostState).OfType<Socket>().Where(static socket => socket.IsOpen),
    ];
}

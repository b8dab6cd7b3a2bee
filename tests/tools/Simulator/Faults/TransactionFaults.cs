using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Engine;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Hexad.TransactionRules;

namespace Hexad.Simulator.Faults;

/// <summary>Strikes a primary in a stage of a transaction across shards. A stage is so short that chance would hardly meet it.</summary>
public sealed class TransactionFaults(VirtualCluster cluster, SeededRandom random) : FaultSource(cluster, random)
{
    private NodeSeat _seat = null!;
    private int _slot;

    public Task<Mend?> Begin(FaultKind kind) => kind switch
    {
        FaultKind.LossInTransaction => LosePrimary(),
        FaultKind.HandOverInTransaction => HandOver(),
        FaultKind.DelayInTransaction => DelayMessages(),
        FaultKind.MoveInTransaction => MoveSlot(),
        _ => throw new ArgumentOutOfRangeException(nameof(kind)),
    };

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
            CallSockets().ForEach(static socket => socket.BreakBothEnds());
        }
        else Stall(Second / 2 + Random.Below(3 * Second));
        return Nothing;
    }

    private async Task<Mend?> MoveSlot()
    {
        if (!await Catch()) return null;
        NodeSeat? target = AnySeat(seat => seat != _seat && seat.View is { IsHealthy: true, Myself.IsPrimary: true });
        if (target is null || Cluster.Durable?.TryBegin(Procedure.Upkeep) == false) return null;
        Stall(Second / 5 + Random.Below(Second));
        Tell($"{target} is to import the slot {_slot}");
        Cluster.Inspector.Durable?.Excuses.Migrates(_slot, _slot);
        Cluster.Operator.Send(target.Address, null, "CLUSTER", "MIGRATION", "IMPORT", $"{_slot}", $"{_slot}");
        return Nothing;
    }

    private async Task<bool> Catch()
    {
        var stage = (Stage)(1 + Random.Below((int)Stage.Decided));
        Cluster.Load.Hurry(Second);
        if (!await Until(() => Cluster.Seats.Exists(seat => IsIn(seat, stage)), Second)) return false;
        Tell($"{_seat} has a part of a transaction in the stage {stage}");
        return true;
    }

    private bool IsIn(NodeSeat seat, Stage stage)
    {
        if (!seat.IsRunning || !IsPrimary(seat)) return false;
        foreach (OpenPart part in ((Node)seat.Occupant.Node).CrossShard!.Shard.Parts.All)
        {
            if (part.Stage != stage) continue;
            (_seat, _slot) = (seat, part.Id.Slot);
            return true;
        }

        return false;
    }

    private void Stall(long us)
    {
        Tell($"most of its connections for calls stall for {us / 1000} ms");
        foreach (Socket socket in CallSockets().FindAll(_ => !OneIn(3))) Cluster.Stall(socket, World.NowUs + us);
    }

    private List<Socket> CallSockets() =>
    [
        .. _seat.Process!.Links.Where(static link => link.CarriesCalls).Select(static link => link.HostState).OfType<Socket>()
            .Where(static socket => socket.IsOpen),
    ];
}

using System;
using System.Collections.Generic;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Simulator.Schedules;
using Hexad.Wire.Bus;

namespace Hexad.Simulator.Faults;

/// <summary>An operator changes roles and moves slots.</summary>
public sealed class OperatorFaults(VirtualCluster cluster, SeededRandom random) : FaultSource(cluster, random)
{
    public Mend? ManualFailover(NodeSeat? chosen = null) => Failover(chosen, static _ => { });

    public Mend? ForcedFailover() => Failover(null, replica => Cluster.Inspector.Owners.Forces(replica.Process!), "FORCE");

    public Mend? Takeover() => Failover(null, replica =>
    {
        Cluster.Inspector.Owners.Overrules(replica.Process!);
        Cluster.Inspector.Wire.TookOver(replica.View!.Myself.Id);
    }, "TAKEOVER");

    /// <summary>CLUSTER SETSLOT gives a slot another owner while all is well, without its keys: the old owner deletes them.</summary>
    public async Task<Mend?> MoveSlot()
    {
        if (AnySeat(IsPrimary) is not { View: { } view } target || !Cluster.IsConverged()) return null;
        IReadOnlyList<int> slots = Cluster.Load.Workload.Slots;
        int slot = slots[Random.Below(slots.Count)];
        NodeId to = view.Myself.Id, from = view.Slots.Owner(slot)!.Id;
        if (from == to || Cluster.Find(from) is not { } source) return null;
        Tell($"SETSLOT gives slot {slot} of {source} to {target}");
        Cluster.Inspector.Wire.TookOver(to);
        Cluster.Inspector.Excuses.SlotIsSet(slot);
        Cluster.OpenSlots.Add(slot);
        await Cluster.Operator.AskAsync(target.Address, "CLUSTER", "SETSLOT", $"{slot}", "IMPORTING", from.ToString());
        if (OneIn(2)) await Cluster.Operator.AskAsync(source.Address, "CLUSTER", "SETSLOT", $"{slot}", "MIGRATING", to.ToString());

        // A client gets ASK only for a key that the source lacks. An audit also reads those that have expired.
        Cluster.Load.Workload.BeginAudit(everything: true);
        await Delay(Random.Below(2 * Second));
        await Cluster.Operator.AskAsync(target.Address, "CLUSTER", "SETSLOT", $"{slot}", "NODE", to.ToString());
        return Nothing;
    }

    /// <summary>
    /// Up to a quarter of the slots go to another node with their keys. Often one of the nodes has an accident meanwhile: about when the
    /// slots are handed over, or while keys are copied.
    /// </summary>
    public async Task<Mend?> MigrateSlots()
    {
        NodeSeat? target = AnySeat(static seat => seat.View is { IsHealthy: true, Myself.IsPrimary: true });
        NodeSeat? source = AnySeat(seat => seat != target && IsPrimary(seat));
        if (target is null || source is null || Cluster.Durable?.TryBegin(Procedure.Upkeep) == false) return null;
        SlotSet owned = source.View!.Myself.Slots;
        int first = owned.Next(Random.Below(SlotIndex.Count), present: true);
        if (first == SlotIndex.Count || OneIn(4)) first = owned.Next(0, present: true);
        int last = Math.Min(owned.Next(first, present: false) - 1, first + Random.Below(SlotIndex.Count / (OneIn(8) ? 1 : 4)));
        Tell($"{target} is to import the slots {first}-{last} of {source}");
        Cluster.Inspector.Durable?.Excuses.Migrates(first, last);
        Cluster.Load.Workload.HotSlots = (first, last);
        Cluster.Operator.Send(target.Address, null, "CLUSTER", "MIGRATION", "IMPORT", $"{first}", $"{last}");
        if (Cluster.Plan.IsDurable && !OneIn(4)) await UntilMoveIsRecorded(OneIn(2) ? source : target);
        else await Delay(Random.Below(200_000));
        NodeSeat victim = OneIn(2) ? source : target;
        return Random.Below(4) switch
        {
            0 => await new ProcessFaults(Cluster, Random).Kill(victim),
            1 => new ProcessFaults(Cluster, Random).Pause(victim),
            2 => new NetworkFaults(Cluster, Random).Isolate(victim.Machine, (CutDirection)Random.Below(3)),
            _ => null,
        } ?? Nothing;
    }

    /// <summary>The steps of a move between durable shards take milliseconds, so that chance alone would hardly meet them.</summary>
    private async Task UntilMoveIsRecorded(NodeSeat seat)
    {
        await Until(() => seat.Shards is { HasOpenMoves: true }, Second);
        await Delay(Random.Below(OneIn(2) ? 5_000 : 60_000));
    }

    private Mend? Failover(NodeSeat? chosen, Action<NodeSeat> announce, params string[] option)
    {
        if ((chosen ?? AnySeat(IsReplica)) is not { } replica) return null;
        string[] command = ["CLUSTER", "FAILOVER", .. option];
        Tell($"{string.Join(' ', command)} for {replica}");
        announce(replica);
        Cluster.Operator.Send(replica.Address, null, command);
        return Nothing;
    }
}

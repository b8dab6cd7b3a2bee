using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>Operations that change the nodes of a side, or their slots.</summary>
internal static class Membership
{
    private const int MostMachines = 6;

    /// <summary>The arguments of <c>create</c>, <c>scale</c> and <c>shrink</c>.</summary>
    public static string Shape(HandRunLife life, Machine[] machines) =>
        $"{string.Join(' ', machines.Select(static machine => machine.Endpoint))} "
        + $"--cluster-replicas {(life.Settings.IsSingleShard ? machines.Length - 1 : 1)}";

    public static void Resize(HandRunLife life)
    {
        Side side = life.AnySide;
        (int least, int most) = life.Settings.IsSingleShard ? (3, 4) : (4, MostMachines);
        ResizeTo(life, side, side.Machines.Length > least ? least : most);
    }

    public static void AddShard(HandRunLife life)
    {
        Side side = life.AnySide;
        if (life.Settings.IsSingleShard || side.Machines.Length > MostMachines) return;
        Machine[] added = side.Add(2);
        life.Operator.Achieve(side, () => $"add-node {added[0]} {side.Any}");
        life.Operator.Achieve(side, () => $"add-node {added[1]} {side.Any} --cluster-slave --cluster-master-id {added[0]}");
        side.Outsiders = [];
        life.Operator.Achieve(side, () => $"rebalance {side.Any} --cluster-use-empty-masters");
        Goal(life, "the new shard has no slots", () => side.MachinesOf(side.Primaries()).Intersect(added).Any());
    }

    public static void Reshard(HandRunLife life)
    {
        Side side = life.AnySide;
        if (life.Settings.IsSingleShard) return;
        (int shard, int slots) = (life.Dice.Below(2), life.Dice.Between(1, 3000));
        life.Operator.Achieve(side, () =>
            $"reshard {side.Any} --cluster-from all --cluster-to {side.Primaries()[shard].Id} --cluster-slots {slots} --cluster-yes");
    }

    public static void Rebalance(HandRunLife life)
    {
        (Side side, string measure) = (life.AnySide, life.Dice.Of("slots", "keys", "memory"));
        if (!life.Settings.IsSingleShard) life.Operator.Achieve(side, () => $"rebalance {side.Any} --cluster-by {measure}");
    }

    /// <summary>A machine loses its files. The manual has three ways to replace its node.</summary>
    public static void ReplaceMachine(HandRunLife life)
    {
        Side side = life.AnySide;
        Machine lost = life.Dice.Of(side.Machines);
        string id = life.Insist(lost.Endpoint, "CLUSTER", "MYID").Text;
        // It may be the only member in sync, and the only one with some history.
        Shard shard = side.Shards().First(each => each.Machines.Contains(lost));
        if (life.Hazards.IsStruck(shard)) life.Hazards.Endanger(shard, Ambient.UnixMs);
        if (life.Episode.HasFaults) life.Episode.Note(Events.HistoryEnded);
        life.Outages.Allow(Impact.Failover, side);
        Lose(life, lost);
        Ambient.Sleep(life.Dice.Between(2000, 15_000));
        switch (life.Dice.Below(3))
        {
            case 0:
                Machine added = side.Spare();
                life.Operator.Achieve(side, () => $"add-node {added} {side.Any} --cluster-slave");
                break;
            case 1:
                Machine spare = side.Spare();
                life.Operator.Achieve(side, () => $"recover {side.Any} --cluster-to {spare}");
                break;
            default:
                side.Outsiders = [lost];
                side.Install(lost);
                ResizeTo(life, side, side.Machines.Length);
                break;
        }

        life.Operator.Mend();
        Goal(life, "the lost node is still a member", () => side.Members().All(member => member.Id != id));
    }

    public static void LoseShard(HandRunLife life)
    {
        Side side = life.AnySide;
        if (life.Settings.IsSingleShard) return;
        Shard shard = life.Dice.Of(side.Shards());

        // The writers create the keys of this episode again, so the restore of the missing keys leaves them out.
        life.Hazards.Endanger(shard, life.Episode.BeganMs);
        life.Outages.Allow(Impact.Outage, side);
        Lose(life, shard.Machines);
        Ambient.Sleep(life.Dice.Between(5000, 15_000));
        if (life.Dice.OneIn(3)) life.Operator.Type($"add-node {side.Spare()} {side.Any}");

        // The operator confirms that absent nodes do not run, and so first waits for those that come back.
        life.Episode.AwaitFaults();
        List<Result> runs = [];
        runs.Add(life.Operator.Achieve(side, () => $"recover {side.Any}", runs.Add));
        Ambient.Sleep(life.Dice.Between(100, 10_000));
        life.Operator.Follow(side, string.Concat(runs.Select(static run => run.Output)));
        if (life.Has(Features.Standby)) DataChecks.RefusesWrites(life, life.Standby);
        ResizeTo(life, side, Math.Max(4, side.Machines.Length));
    }

    public static void Lose(HandRunLife life, params Machine[] machines)
    {
        life.Episode.AccidentMs = Ambient.UnixMs;
        life.Tell($"Lost: {string.Join(", ", machines.Select(static machine => machine.Host))}");
        foreach (Machine machine in machines) machine.Disable();
    }

    private static void ResizeTo(HandRunLife life, Side side, int count)
    {
        Machine[] leaving = [.. side.Machines.OrderBy(_ => life.Dice.Below(100)).Skip(count)];
        side.Outsiders = [.. side.Outsiders, .. leaving];
        side.Add(Math.Max(0, count - side.Machines.Length));
        life.Operator.Achieve(side, () =>
        {
            // The list needs whole shards, also after doctor has advised another node.
            if (!life.Settings.IsSingleShard) side.Add(side.Machines.Except(leaving).Count() % 2);
            return $"{(leaving.Length > 0 ? "shrink" : "scale")} {Shape(life, [.. side.Machines.Except(leaving)])} --cluster-patience 20";
        });
        foreach (Machine machine in leaving) machine.Disable();
        side.Outsiders = [];
        Goal(life, "the members are not those that were listed", () => side.Members() is var members
            && members.Length == side.Machines.Length && side.MachinesOf(members).Length == members.Length
            && members.Count(static member => member.HasSlots) == (life.Settings.IsSingleShard ? 1 : members.Length / 2));
    }

    // The node that is asked may learn of the result a little later.
    private static void Goal(HandRunLife life, string failure, Func<bool> holds)
    {
        life.Episode.AwaitFaults();
        ClusterLife.Eventually(Rule.NoFalseOk, DataChecks.GraceMs, () => holds() ? null : failure);
    }
}

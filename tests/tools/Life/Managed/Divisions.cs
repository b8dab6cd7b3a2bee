using System;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Life;

/// <summary>
/// <c>hexad scale --shards</c> on a single shard. The terminal goes away, something happens at a drawn step, and all regions must end in
/// the same shape. A cluster that has shards gets a join or a drain instead.
/// </summary>
internal static class Divisions
{
    public const int Shards = 2;

    private const int EndMs = 600_000, LookEveryMs = 500;
    private const string Undeclared = "redis.call('SET', KEYS[1], 1) redis.call('SET', ARGV[1], 1) redis.call('DEL', KEYS[1], ARGV[1])";

    public static void DivideShard(ManagedLife life) => Divide(life, DivisionStage.Spreading, region =>
    {
        if (life.Episode.HasFaults) life.StrikeSoon(DrawServer(life, region), withinMs: 8000);
    });

    public static void CancelDivision(ManagedLife life) => Divide(life, DivisionStage.Finishing, _ =>
    {
        Result cancel = life.Operator.Type(life.Source.Any, "scale --cancel");
        ClusterLife.Require(!cancel.IsOk || life.Source.IsSingleShard, Rule.NoFalseOk, "a division goes on after it was called off");
    });

    /// <summary>One server or all, and sometimes for longer than the delay.</summary>
    public static void CutPowerInDivision(ManagedLife life) => Divide(life, DivisionStage.Spreading, region =>
    {
        Server[] struck = life.Dice.OneIn(3) ? region.Members : [DrawServer(life, region)];
        life.Tell($"! The power fails on {string.Join(' ', struck.AsEnumerable())}");
        using IDisposable allowance = life.Outages.Allow(Impact.Outage, region);
        using IDisposable outage = Undo.All(struck.Select(static server => server.CutPower()));
        Ambient.Sleep(life.Dice.Of(500, 5000, 3 * ManagedLife.DelayMs));
    });

    public static void LoseServerInDivision(ManagedLife life) => Divide(life, DivisionStage.Spreading, region =>
    {
        life.Episode.AwaitFaults();
        Server lost = DrawServer(life, region);
        MachineChanges.Lose(life, lost);
        Ambient.Sleep(life.Dice.Of(8000, 2 * ManagedLife.DelayMs));
        if (region.Members.Length < ClusterGoal.FewestMachines || life.Dice.OneIn(2)) MachineChanges.Enter(life, region.Add());
        MachineChanges.DeclareLost(life, lost);
    });

    private static Server DrawServer(ManagedLife life, Region region) => life.Dice.Of(region.Leader, life.Dice.Of(region.Members));

    private static void Divide(ManagedLife life, DivisionStage latest, Action<Region> disturb)
    {
        if (!life.Source.IsSingleShard)
        {
            MachineChanges.JoinOrDrain(life);
            return;
        }

        // Two shards and a spare. Three copies need two more servers, which make the rest of the life dearer.
        int replicas = life.Dice.OneIn(3) ? 2 : 1;
        while (life.Source.Members.Length < (Shards * (replicas + 1)) + 1) MachineChanges.Enter(life, life.Source.Add());
        life.Mend();

        // This gives the first step a group to add.
        life.Insist(life.Source.Balancer, "EVAL", Undeclared, "1", $"ticket{life.Episode.Number}:a", $"ticket{life.Episode.Number}:b");

        // Each restart closes the connections to its machine.
        using IDisposable allowance = life.Outages.Allow(Impact.Failover);
        long id = Begin(life, replicas);
        Region region = life.AnyRegion;
        AwaitStep(life, region, id, (DivisionStage)life.Dice.Below((int)latest + 1));
        disturb(region);
        life.Episode.AwaitFaults();
        ClusterLife.Eventually(Rule.NoDeadEnd, EndMs, () => life.Regions.Where(static it => it.Goal.IsDividing)
            .Select(static it => $"the division of {it} stays in the stage {it.Goal.Division!.Stage}").FirstOrDefault());
        life.Mend();
        CheckShapes(life);
    }

    private static long Begin(ManagedLife life, int replicas)
    {
        long? former = life.Source.Goal.Division?.Id;
        var scale = life.Operator.Begin(life.Source.Any, $"scale --shards {Shards} --replicas {replicas} --yes --force".Split(' '));
        ManagedLife.AwaitRepair(() => scale.HasEnded || life.Source.Goal.Division?.Id != former ? null : "no division begins");
        Result result = life.Operator.Await(scale, killAfterMs: 1);
        ClusterLife.Require(life.Source.Goal.Division?.Id != former, Rule.NoDeadEnd, $"a cluster at rest is not divided: {result.Output}");
        return life.Source.Goal.Division!.Id;
    }

    private static void AwaitStep(ManagedLife life, Region region, long id, DivisionStage stage)
    {
        // A stage can consist of many restarts.
        int restarts = stage == DivisionStage.Restarting ? life.Dice.Below(region.Members.Length) : 0;
        bool IsReached() => region.Goal.Division is { } division && division.Id == id && division.Stage >= stage
            && region.Members.Count(static server => server.Read("divided") is not null) >= restarts;
        for (long endMs = Ambient.NowMs + EndMs; !IsReached(); Ambient.Sleep(LookEveryMs))
            ClusterLife.Require(Ambient.NowMs < endMs, Rule.NoDeadEnd, $"{region} does not reach the stage {stage}");
        Ambient.Sleep(life.Dice.Of(1, life.Dice.Between(1, 6000)));
        life.Tell($"The division of {region} has reached {stage}, after {restarts} restarts in that stage");
    }

    private static void CheckShapes(ManagedLife life)
    {
        bool isSingleShard = life.Source.IsSingleShard;
        foreach (Server server in life.Members)
        {
            string info = life.Insist(server.Nodes[0], "INFO", "cluster").Text;
            bool hasShape = InfoText.Number(info, "cluster_single_shard") == (isSingleShard ? 1 : 0);
            ClusterLife.Require(hasShape && InfoText.Number(info, "cluster_converting") == 0, Rule.NoFalseOk,
                $"the division is {life.Source.Goal.Division!.Stage}, but {server} has another shape");
        }

        int shardCount = life.Source.Views().Count(static view => view.Slots.Count > 0);
        ClusterLife.Require(isSingleShard == (shardCount == 1), Rule.NoFalseOk, $"the division ends with {shardCount} shards");
        life.Count(isSingleShard ? ManagedEvent.DivisionUndone : ManagedEvent.ShardDivided);
    }
}

using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Life;

/// <summary>
/// <c>hexad scale</c> to another size and back. On one of the two ways the terminal goes away, something happens at a drawn step of the
/// manager, and the cluster must end in the old size or the new one.
/// </summary>
internal static class SizeChanges
{
    private const int EndMs = 300_000, LookEveryMs = 5, SlotsPerStep = 512;

    public static void ChangeSize(ManagedLife life) => ThereAndBack(life, region =>
    {
        if (life.Episode.HasFaults) life.StrikeSoon(DrawServer(life, region), withinMs: 500);
    });

    public static void CancelResize(ManagedLife life) => ThereAndBack(life, region =>
    {
        Resize? resize = region.Goal.Resize;
        if (!life.Operator.Type(region.Any, "scale --cancel").IsOk || resize is null) return;
        Size size = Size.Of(life, region);
        ClusterLife.Require(size == Size.Of(resize.From), Rule.NoFalseOk, $"a canceled change leaves {size}");
    });

    /// <summary>One server or all, and sometimes for longer than the delay.</summary>
    public static void CutPowerInResize(ManagedLife life) => ThereAndBack(life, region =>
    {
        Server[] struck = life.Dice.OneIn(2) ? region.Members : [DrawServer(life, region)];
        life.Tell($"! The power fails on {string.Join(' ', struck.AsEnumerable())}");
        using IDisposable allowance = life.Outages.Allow(struck.Length == 1 ? Impact.Failover : Impact.Outage, region);
        using IDisposable outage = Undo.All(struck.Select(static server => server.CutPower()));
        Ambient.Sleep(life.Dice.Of(500, 5000, 2 * ManagedLife.DelayMs));
    });

    /// <summary>The change ends without the operator, who replaces the server only afterwards.</summary>
    public static void LoseServerInResize(ManagedLife life) =>
        ThereAndBack(life, region => MachineChanges.Lose(life, DrawServer(life, region)));

    public static void JoinAsSuccessor(ManagedLife life)
    {
        life.ComeToRest();
        Region region = life.AnyRegion;
        (Server old, Server heir, int shardCount) = (DrawServer(life, region), region.Add(), Size.Of(life, region).Shards);
        old.Standing = Standing.Leaving;
        life.Backups.MoveOff(old);
        life.Operator.Achieve(() => heir, () => $"join {life.Operator.Token(region)} --successor-of {old}");
        heir.Standing = Standing.Member;
        if (life.Episode.HasFaults) life.StrikeSoon(life.Dice.Of(old, heir, region.Any), withinMs: 2000);
        life.Episode.AwaitFaults();
        ClusterLife.Eventually(Rule.NoDeadEnd, EndMs, () => region.IsInGoal(old) ? $"{old} has a successor, and stays" : null);
        old.Standing = Standing.Gone;
        MachineChanges.AwaitRetirement(life, old);
        life.Mend();
        ClusterLife.Require(Size.Of(life, region).Shards <= shardCount, Rule.NoDestruction, "a successor has added a shard");
    }

    private static Server DrawServer(ManagedLife life, Region region) => life.Dice.Of(region.Leader, life.Dice.Of(region.Members));

    // The other operations rely on the usual size.
    private static void ThereAndBack(ManagedLife life, Action<Region> disturb)
    {
        life.ComeToRest();
        Region region = life.AnyRegion;
        while (Size.Of(life, region).Shards > region.Goal.ShardsFor(region.Goal.Machines))
        {
            MachineChanges.Enter(life, region.Add());
            life.Mend();
        }

        Size usual = Size.Of(life, region), other = Draw(life, region, usual);
        bool disturbsWayBack = life.Dice.OneIn(2);
        if (disturbsWayBack) Reach(life, region, other);
        Disturb(life, region, disturbsWayBack ? usual : other, disturb);
        foreach (Server lost in region.All.Where(server => server.Standing == Standing.Gone && region.IsInGoal(server)))
        {
            MachineChanges.Enter(life, region.Add());
            MachineChanges.DeclareLost(life, lost);
        }

        life.Mend();
        Reach(life, region, usual);
    }

    private static Size Draw(ManagedLife life, Region region, Size usual)
    {
        ClusterGoal goal = region.Goal;
        int replicas = life.Dice.Of(1, 2);
        int mostShards = region.IsSingleShard ? 1 : (goal with { Replicas = replicas }).ShardsFor(goal.Machines);
        Size drawn = usual with { Replicas = replicas, Shards = Math.Max(1, mostShards - life.Dice.Below(2)) };
        return drawn == usual || life.Dice.OneIn(2) ? drawn with { NodeBytes = usual.NodeBytes / 2 } : drawn;
    }

    private static void Reach(ManagedLife life, Region region, Size wanted)
    {
        life.Operator.Achieve(region, wanted.Command);
        Size size = Size.Of(life, region);
        ClusterLife.Require(size == wanted, Rule.NoFalseOk, $"scale has succeeded, and leaves {size}");
        life.Mend();
    }

    private static void Disturb(ManagedLife life, Region region, Size wanted, Action<Region> disturb)
    {
        Size former = Size.Of(life, region);
        int movedSlots = Layout.SlotCount * Math.Abs(wanted.Shards - former.Shards) / Math.Max(wanted.Shards, former.Shards);
        int stepCount = 1 + (movedSlots / SlotsPerStep) + (2 * Math.Abs(wanted.Shards - former.Shards))
            + (wanted.Shards * Math.Abs(wanted.Replicas - former.Replicas));
        int lastStep = life.Steps.SentCount + 1 + life.Dice.Below(stepCount);
        VirtualTool scale = life.Operator.Begin(region.Any, wanted.Command.Split(' '));
        while (scale.ExitCode is null && life.Steps.SentCount < lastStep) Ambient.Sleep(LookEveryMs);
        ClusterLife.Require(scale.ExitCode is null or 0, Rule.NoDeadEnd, $"a cluster at rest does not change its size: {scale.Output}");
        life.Operator.Await(scale, killAfterMs: life.Dice.Of(1, life.Dice.Between(1, 500)));
        disturb(region);
        life.Episode.AwaitFaults();
        ClusterLife.Eventually(Rule.NoDeadEnd, EndMs, () => region.Goal.IsResizing ? "the change of size does not end" : null);
        Size size = Size.Of(life, region);
        ClusterLife.Require(size == wanted || size == former, Rule.NoFalseOk, $"a change from {former} to {wanted} ends with {size}");
        life.Count(size == wanted ? ManagedEvent.Resized : ManagedEvent.ResizeUndone);
    }

    private sealed record Size(long NodeBytes, int Replicas, int Shards)
    {
        // The other region keeps its size.
        public string Command => $"scale --node-memory {NodeBytes} --replicas {Replicas} --shards {Shards} --force --yes";

        public static Size Of(ClusterSize size) => new(size.NodeMemoryBytes, size.Replicas, size.Shards);

        public static Size Of(ManagedLife life, Region region) => new(
            InfoText.Number(life.Insist(() => region.Leader.Nodes[0], "INFO", "memory").Text, "maxmemory"),
            region.Goal.Replicas, region.Views().Count(static view => view.Slots.Count > 0));

        public override string ToString() => $"{Shards} shards with {Replicas} replicas of {NodeBytes >> 20} MB";
    }
}

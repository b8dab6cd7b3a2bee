using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Options;
using Hexad.Simulator.Faults;
using Hexad.Simulator.Schedules;
using static Hexad.Simulator.Faults.FaultKind;

namespace Hexad.Simulator.Regions;

/// <summary>What happens between two clusters while the faults of an episode last.</summary>
public enum Stage
{
    /// <summary>The empty cluster becomes a standby.</summary>
    FirstCopy,
    Following,

    /// <summary>The regions do not reach each other, for up to a minute.</summary>
    Outage,
    TenMinuteOutage,

    /// <summary>A planned change of roles.</summary>
    Switch,

    /// <summary>The source is lost, and the standby is promoted. Nothing can follow.</summary>
    Disaster,
}

/// <summary>The second cluster of a scenario, and the stage of each episode.</summary>
public sealed record StandbyPlan(ClusterPlan Cluster, Stage[] Stages)
{
    // With everysec, a shard stops if all its members fail. A takeover would begin a new era, which no standby follows.
    private static readonly FaultKind[] OfOneMachine =
    [
        KillProcess, KillPrimary, KillPrimary, QuickRestart, PowerFailure, StopGracefully, PauseProcess, IsolateMachine, OneWayCut, Split,
        LossyPaths, SlowPaths, ResetConnections, SlowDisk, ClockStep, ManualFailover, ShrunkSet, ReplacedMember,
    ];

    private static readonly FaultKind[] OfWholeShards = [ShardPowerFailure, KillShard, KillEverything, PowerFailureEverywhere, FullDisk];

    /// <summary>Draws a source of three shards with a standby of two or five, or two single shards. Each ends in a disaster.</summary>
    public static Scenario Draw(ulong seed)
    {
        var random = new SeededRandom(seed ^ 0x57A9);
        (int sourceShards, int standbyShards) = random.Below(5) switch { 0 => (1, 1), < 3 => (3, 2), _ => (3, 5) };
        ClusterPlan source = DrawCluster(random, sourceShards), standby = DrawCluster(random, standbyShards);
        Stage[] between = [Stage.Following, Stage.Following, Stage.Outage, Stage.Switch, Stage.Switch];
        Stage Any(int _) => between[random.Below(between.Length)];
        Stage[] stages = [Stage.FirstCopy, .. Enumerable.Range(0, 1 + random.Below(2)).Select(Any), Stage.Disaster];
        List<PlannedFault> faults = [];
        bool isSwitched = false;
        foreach ((int episode, Stage stage) in stages.Index())
        {
            foreach (bool isOfSecond in random.Below(2) == 0 ? (bool[])[false, true] : [true, false])
            {
                ClusterPlan plan = isOfSecond ? standby : source;
                int least = stage == Stage.Disaster && isOfSecond != isSwitched ? 1 : 0;
                for (int left = least + random.Below((plan.Log == AppendFsync.Always ? 3 : 2) - least); left > 0; left--)
                    faults.Add(new PlannedFault(faults.Count, episode, DrawFault(random, plan)) { IsOfSecond = isOfSecond });
            }

            isSwitched ^= stage == Stage.Switch;
        }

        return new Scenario(seed, source, faults) { Standby = new StandbyPlan(standby, stages) };
    }

    /// <summary>A scenario that has the same faults on both sides in each stage but the first.</summary>
    public static Scenario Of(int sourceShards, int standbyShards, Stage[] stages, params FaultKind[] kinds)
    {
        List<PlannedFault> faults = [];
        for (int episode = 1; episode <= stages.Length; episode++)
        {
            foreach (FaultKind kind in kinds)
            {
                faults.Add(new PlannedFault(faults.Count, episode, kind));
                faults.Add(new PlannedFault(faults.Count, episode, kind) { IsOfSecond = true });
            }
        }

        var standby = new StandbyPlan(ClusterOf(standbyShards), [Stage.FirstCopy, .. stages]);
        return new Scenario(1, ClusterOf(sourceShards), faults) { Standby = standby };
    }

    public override string ToString() => $"standby: {Cluster}; {string.Join(", ", Stages)}";

    private static ClusterPlan ClusterOf(int shards) => new()
    {
        Primaries = shards,
        ReplicasEach = shards == 1 ? 2 : 1,
        IsSingleShard = shards == 1,
        NodeTimeoutMs = 4_000,
        DurableTimeoutMs = 1_000,
        Log = AppendFsync.Always,
        HasPrimaryPort = true,
        Clients = shards == 1 ? 0 : 2,
        ClientPauseUs = 25_000,
        LargeBytes = 3_000,
    };

    private static ClusterPlan DrawCluster(SeededRandom random, int shards)
    {
        ClusterPlan drawn = ClusterPlan.Draw(random);
        return ClusterOf(shards) with
        {
            Log = random.Below(4) == 0 ? AppendFsync.EverySecond : AppendFsync.Always,
            DurableTimeoutMs = 800 + random.Below(700),
            LatencyUs = 50 + random.Below(1_000),
            Favored = drawn.Favored,
            HasFilters = drawn.HasFilters,
            HasDocuments = drawn.HasDocuments,
            BacklogBytes = drawn.BacklogBytes,
            DisksReorder = drawn.DisksReorder,
            RewriteMinBytes = drawn.RewriteMinBytes,
            LoadsSlowly = drawn.LoadsSlowly,
            InterruptsAtEachChance = drawn.InterruptsAtEachChance,
        };
    }

    private static FaultKind DrawFault(SeededRandom random, ClusterPlan plan)
    {
        if (plan.Primaries > 1 && random.Below(4) == 0) return MigratedSlots;
        FaultKind[] kinds = plan.Log == AppendFsync.Always && random.Below(4) == 0 ? OfWholeShards : OfOneMachine;
        return kinds[random.Below(kinds.Length)];
    }
}

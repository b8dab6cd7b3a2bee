using System.Collections.Generic;
using System.Linq;
using Hexad.Options;
using Hexad.Simulator.Faults;
using Hexad.Simulator.Regions;
using Hexad.Traffic;
using static Hexad.Simulator.Faults.FaultKind;

namespace Hexad.Simulator.Schedules;

/// <summary>
/// Scenarios with names. They say which faults meet, not when, and repeat them: so they keep their point when a change of the nodes shifts
/// all timing.
/// </summary>
public static class Scenarios
{
    // A bug needs about ten episodes at most, and its run ends there. The rest is a margin against any shift of the timing.
    private const int Tries = 150;

    private static readonly ClusterPlan Usual = new() { NodeTimeoutMs = 1_000, Clients = 4, ClientPauseUs = 15_000 };
    private static readonly ClusterPlan Spread = Usual with { Machines = 6 };
    private static readonly ClusterPlan OneShard = Usual with { Primaries = 1, ReplicasEach = 2 };
    private static readonly ClusterPlan TwoShards = Usual with { Machines = 4, Primaries = 2 };
    private static readonly ClusterPlan Durable = Usual with { NodeTimeoutMs = 3_000, DurableTimeoutMs = 600, Clients = 3 };
    private static readonly ClusterPlan DurableShard = Durable with { Primaries = 1, ReplicasEach = 2 };
    private static readonly ClusterPlan Transacting =
        Durable with { Machines = 6, Clients = 1, SideLoads = [Load.PortTransactions.Name], UsesCopies = false };

    /// <summary>For each bug, a scenario that is clean without it and fails with it.</summary>
    public static IReadOnlyDictionary<InjectedBug, Scenario> OfBugs { get; } = new Dictionary<InjectedBug, Scenario>
    {
        [InjectedBug.VoteBeforeStored] = Repeat(Tries, Spread, ContestedElection, KillPrimary),
        [InjectedBug.StalePacketAccepted] = Repeat(Tries, OneShard, StalledFlows, StalledFlows, ManualFailover),
        [InjectedBug.StaleReplicaElected] = Repeat(Tries, OneShard, LaggingReplica),
        [InjectedBug.EpochReused] = Repeat(Tries, Spread, KillPrimary),
        [InjectedBug.TornConfigTrusted] = Repeat(Tries, OneShard, TornConfig),
        [InjectedBug.LeaseIgnored] = Repeat(Tries, OneShard, IsolateMachine),
        [InjectedBug.NewAddressIgnored] = Repeat(Tries, OneShard, NewAddresses),
        [InjectedBug.OldSecretRefused] = Repeat(Tries, OneShard with { BusSecret = "first secret" }, ChangedSecret),
        [InjectedBug.ReplyBeforeSync] =
            Repeat(Tries, OneShard with { Log = AppendFsync.Always, ScriptSteps = 300_000 }, CrashInScript),
        [InjectedBug.WriteDropped] = Repeat(Tries, OneShard with { ClientPauseUs = 2_000 }, ClockDrift),
        [InjectedBug.AppliedTwice] = Repeat(Tries, OneShard, ManualFailover),
        [InjectedBug.ReadAfterLease] = Repeat(Tries, OneShard, IsolatePrimary),
        [InjectedBug.HalfTransaction] =
            Repeat(Tries, OneShard with { Log = AppendFsync.EverySecond, Favored = LoadFeatures.Transactions }, PowerFailureEverywhere),
        [InjectedBug.MigrationForgetsKey] = Repeat(Tries, TwoShards, MigratedSlots),
        [InjectedBug.ReplyBeforeConfirmation] = Repeat(Tries, DurableShard, IsolatePrimary),
        [InjectedBug.ReadWithoutLease] = Repeat(Tries, DurableShard, IsolatePrimary),
        [InjectedBug.NotificationBeforeCommit] = Repeat(Tries, DurableShard, IsolatePrimary),
        [InjectedBug.MessageBeforeCommit] = Repeat(Tries, Transacting, LossInTransaction),
        [InjectedBug.ForeignSlotServed] = Repeat(Tries, Transacting, LateRequest),
        [InjectedBug.IntentDropped] = Repeat(Tries, Transacting, DelayInTransaction, KillPrimary),
        [InjectedBug.CheckAfterYes] = Repeat(Tries, Transacting, PauseInTransaction),
        [InjectedBug.LockedSlotMoved] = Repeat(Tries, Transacting, MoveInTransaction),
        [InjectedBug.DecidedAfterNo] = Repeat(Tries, Transacting, LateYes),
        [InjectedBug.DecisionForgotten] = Repeat(Tries, Transacting, PauseInTransaction),
        [InjectedBug.LockNotConfirmed] = Repeat(Tries, Transacting with { NodeTimeoutMs = 8_000 }, LateCommit),
    };

    /// <summary>Combinations of faults for which the nodes have rules of their own.</summary>
    public static IReadOnlyDictionary<string, Scenario> Regressions { get; } = new Dictionary<string, Scenario>
    {
        ["takeover-in-a-minority"] = Repeat(6, Spread, Split, Takeover, KillPrimary),
        ["primary-cut-off-as-it-hands-over"] = Repeat(6, Spread, ManualFailover, IsolatePrimary, KillPrimary),
        ["election-while-a-primary-loads"] = Repeat(6, Usual with { LoadsSlowly = true, SaveSeconds = 2 }, QuickRestart, KillProcess),
        ["replaced-primary-with-a-colliding-epoch"] = Repeat(3, Spread with { SetsEpochs = false }, IsolatePrimary, Takeover),
        ["setslot-waits-in-the-socket-of-a-paused-primary"] = Repeat(8, Spread, PauseProcess, MovedSlot),
        ["node-dies-as-slots-migrate"] = Repeat(10, Usual with { Log = AppendFsync.Always }, MigratedSlots, KillPrimary),
        ["flipped-bits"] = Repeat(6, Durable with { Log = AppendFsync.Always, Clients = 2 }, FlippedBit),
        ["search-as-slots-move"] = Repeat(4, TwoShards with { InterruptsAtEachChance = true }, MigratedSlots).WithLoads("search"),
        ["search-through-moves-failovers-and-joins"] = Scenario.Of(
            Durable with { Log = AppendFsync.Always, InterruptsAtEachChance = true },
            [MigratedSlots, KillPrimary], [ReplacedMember, MigratedSlots], [MigratedSlots, IsolatePrimary]).WithLoads("search"),
        ["series-through-moves-failovers-and-restarts"] = Scenario.Of(
            Durable with { Log = AppendFsync.Always, Clients = 1, InterruptsAtEachChance = true },
            [MigratedSlots, KillPrimary], [MigratedSlots], [PowerFailureEverywhere]).WithLoads("series"),
        ["key-groups-through-moves-failovers-and-joins"] = Scenario.Of(
            Durable with { Log = AppendFsync.Always, Clients = 1 },
            [MigratedSlots, KillPrimary], [ReplacedMember, MigratedSlots], [PowerFailureEverywhere]).WithLoads(Load.GroupLoad.Name),
        ["key-groups-change-through-failovers-and-restarts"] = Scenario.Of(
            Durable with { Log = AppendFsync.Always, Clients = 1 },
            [KillPrimary], [MigratedSlots, IsolatePrimary], [PowerFailureEverywhere]).WithLoads(Load.GroupChanges.Name),
        ["changes-through-moves-failovers-and-a-takeover"] = Scenario.Of(
            Durable with { Log = AppendFsync.Always, Clients = 1, BacklogBytes = 16 * 1024, RewriteMinBytes = 16 * 1024 },
            [MigratedSlots, KillPrimary], [MigratedSlots, PowerFailureEverywhere], [Takeover]).WithLoads(Load.ChangeLoad.Name),
        ["shard-gives-all-its-slots-away"] = Repeat(12, TwoShards with { Log = AppendFsync.EverySecond }, MigratedSlots),
        ["old-claims-arrive-after-a-migration"] = Repeat(8, Usual with { Log = AppendFsync.Always }, StalledFlows, MigratedSlots),
        ["power-fails-after-a-migration"] = Repeat(6, Usual with { Log = AppendFsync.Always }, MigratedSlots, PowerFailureEverywhere),
        ["migrated-keys-with-snapshots-alone"] = Repeat(4, TwoShards, MigratedSlots, PowerFailureEverywhere),
        ["primary-that-does-not-vote"] = Repeat(2, TwoShards with { Machines = 6, ReplicasEach = 2 }, ChangedVoters, KillPrimary),
        ["failing-disk-and-a-new-replica"] = Repeat(6, OneShard with { Log = AppendFsync.Always }, SyncErrors, KillProcess),
        ["replica-with-a-failing-disk-is-elected"] =
            Repeat(8, OneShard with { Log = AppendFsync.Always }, SyncErrors, KillPrimary, QuickRestart),
        ["power-fails-during-rewrites"] = Repeat(12,
            OneShard with { Log = AppendFsync.EverySecond, RewriteMinBytes = 2_048, DisksReorder = true },
            SlowDisk, PowerFailureEverywhere),
        ["primary-dies-while-all-run-long-scripts"] =
            Repeat(4, Usual with { ScriptSteps = 2_000_000, Favored = LoadFeatures.Scripts }, KillPrimary),
        ["addresses-and-secret-change"] =
            Repeat(5, TwoShards with { HasEqualPorts = true, HasHostNames = true }, NewAddresses, ChangedSecret),
        ["replica-continues-just-behind-the-backlog"] = Repeat(6, OneShard with { BacklogBytes = 16 * 1024 }, StopGracefully),
        ["sync-fails-as-a-rewrite-begins"] = Repeat(8,
            Durable with { ReplicasEach = 0, Log = AppendFsync.EverySecond, RewriteMinBytes = 2_048 }, SyncErrors, PowerFailureEverywhere),
        ["snapshot-arrives-during-a-reload"] = Repeat(8, DurableShard with { LoadsSlowly = true }, ReloadedData),
        ["switched-on-while-members-are-away"] =
            Repeat(8, Durable with { Machines = 9, ReplicasEach = 2, NodeTimeoutMs = 1_000, Log = AppendFsync.Always }, SwitchedDurability),
        ["durable-replica-cannot-save"] = Repeat(4, DurableShard with { Log = AppendFsync.Always, SaveSeconds = 1 }, FullDisk),
        ["sick-shard"] = Repeat(2, Spread with { Clients = 1, HasPrimaryPort = true }, FaultKind.SickShard),
        ["sick-durable-shard"] = Repeat(2, Durable with { Clients = 1, HasPrimaryPort = true }, FaultKind.SickShard),
        ["transactions-while-slots-and-roles-move"] =
            Repeat(2, Transacting, MoveInTransaction, HandOverInTransaction, LossInTransaction),
        ["scripts-on-copies-while-slots-and-roles-move"] =
            Repeat(1, Transacting with { UsesCopies = true }, MoveInTransaction, HandOverInTransaction, LossInTransaction),
    };

    /// <summary>Two regions. The same faults hit both sides in each stage.</summary>
    public static IReadOnlyDictionary<string, Scenario> OfStandbys { get; } = new Dictionary<string, Scenario>
    {
        ["standby-of-two-is-promoted"] = StandbyPlan.Of(3, 2, [Stage.Disaster], MigratedSlots, KillPrimary),
        ["single-shards-switch-and-back"] = StandbyPlan.Of(1, 1, [Stage.Switch, Stage.Switch, Stage.Disaster], KillPrimary),
        ["standby-of-five-switches"] = StandbyPlan.Of(3, 5, [Stage.Following, Stage.Switch, Stage.Disaster], MigratedSlots, IsolatePrimary),
        ["standby-goes-on-after-ten-minutes"] = StandbyPlan.Of(2, 2, [Stage.TenMinuteOutage, Stage.Disaster], MigratedSlots, KillPrimary),
    };

    /// <summary>The scenario of a regression or of a bug, without the bug; null if there is none of this name.</summary>
    public static Scenario? Find(string name) =>
        Regressions.GetValueOrDefault(name) ?? OfStandbys.GetValueOrDefault(name)
        ?? OfBugs.FirstOrDefault(each => Choices.NameOf(each.Key) == name).Value;

    private static Scenario Repeat(int times, ClusterPlan plan, params FaultKind[] episode) =>
        Scenario.Of(plan, [.. Enumerable.Repeat(episode, times)]);
}

using System;
using System.Linq;
using Hexad.Core;
using Hexad.Histories;
using Hexad.Options;
using Hexad.Traffic;
using Hexad.Traffic.Comparing;

namespace Hexad.Simulator.Schedules;

/// <summary>What a cluster looks like: how many machines and nodes, who replicates whom, and how it is configured.</summary>
public sealed record ClusterPlan
{
    /// <summary>cluster-durable-script-timeout.</summary>
    public const int ScriptTimeoutMs = 10_000;

    public int Machines { get; init; } = 3;

    /// <summary>The place of each node, primaries first; empty for the usual places, without zones.</summary>
    public SeatPlan[] Seating { get; init; } = [];

    public int Primaries { get; init; } = 3;

    public int ReplicasEach { get; init; } = 1;

    public int NodeTimeoutMs { get; init; } = 2_000;

    /// <summary>cluster-durable-timeout; null unless the operator switches durability on.</summary>
    public int? DurableTimeoutMs { get; init; }

    /// <summary>cluster-durable-commit at the start.</summary>
    public CommitQuorum Quorum { get; init; }

    /// <summary>aof-preallocate.</summary>
    public bool Preallocates { get; init; }

    public bool FastSuspicion { get; init; } = true;

    public bool FullCoverage { get; init; } = true;

    /// <summary>Whether the operator gives each primary an epoch of its own at the start, as the tools do; else they collide.</summary>
    public bool SetsEpochs { get; init; } = true;

    /// <summary>Whether a node is killed while the nodes meet.</summary>
    public bool TroubledStart { get; init; }

    /// <summary>Latency between machines in microseconds, about.</summary>
    public int LatencyUs { get; init; } = 100;

    public int Clients { get; init; } = 3;

    /// <summary>How long a client waits for a reply.</summary>
    public long ClientTimeoutUs { get; init; } = 1_500_000;

    /// <summary>The features of the load that clients use more often than the others.</summary>
    public LoadFeatures Favored { get; init; }

    /// <summary>Whether some keys of the load are filters and sketches.</summary>
    public bool HasFilters { get; init; }

    /// <summary>Whether some keys of the load are JSON documents.</summary>
    public bool HasDocuments { get; init; }

    /// <summary>Longest pause between two requests of a client, in microseconds.</summary>
    public long ClientPauseUs { get; init; } = 300_000;

    /// <summary>The longest loop in the scripts of clients. A million take about a second.</summary>
    public int ScriptSteps { get; init; }

    /// <summary>Whether every script and every yielding command lets inputs in at each chance, and values move in small parts.</summary>
    public bool InterruptsAtEachChance { get; init; }

    /// <summary>The size of the largest value.</summary>
    public int LargeBytes { get; init; } = 5_000;

    /// <summary>repl-backlog-size in bytes: a small one makes for full resynchronisations.</summary>
    public int BacklogBytes { get; init; } = 1 << 20;

    /// <summary>Whether the operator waits for a replica to take the place of a primary before he starts that again.</summary>
    public bool CarefulOperator { get; init; }

    /// <summary>appendfsync of the append-only files; null: the nodes have none.</summary>
    public AppendFsync? Log { get; init; }

    /// <summary>The time after which a change is saved in a snapshot; 0: never. Null keeps the default of the option.</summary>
    public int? SaveSeconds { get; init; }

    /// <summary>See <see cref="Virtual.Disk.Reorders"/>.</summary>
    public bool DisksReorder { get; init; }

    /// <summary>The size from which the append-only file is rewritten. Schedules write little.</summary>
    public long RewriteMinBytes { get; init; } = 64L << 20;

    /// <summary>Whether data is read slowly, in small pieces: schedules have little, and things must happen while it is loaded.</summary>
    public bool LoadsSlowly { get; init; }

    /// <summary>Whether machines use the same ports, as pods do: one that has another's address is taken for it.</summary>
    public bool HasEqualPorts { get; init; }

    /// <summary>Whether each node announces the host name of its machine.</summary>
    public bool HasHostNames { get; init; }

    /// <summary>cluster-bus-secret at the start.</summary>
    public string? BusSecret { get; init; }

    /// <summary>Whether the links between nodes have TLS. Clients and the operator have none.</summary>
    public bool UsesTls { get; init; }

    /// <summary>Names from <see cref="Load.SideLoads"/>.</summary>
    public string[] SideLoads { get; init; } = [];

    /// <summary>Whether the load of transactions has scripts with keys in several slots.</summary>
    public bool UsesCopies { get; init; } = true;

    /// <summary>Whether that load has bursts of many runs with different keys, which a node combines in batches.</summary>
    public bool HasBatches { get; init; }

    /// <summary>Whether some node is late with its answers to each burst of transactions.</summary>
    public bool IsOverloaded { get; init; }

    /// <summary>Whether primary-port is open also without the load of transactions.</summary>
    public bool HasPrimaryPort { get; init; }

    /// <summary>Those under which primary-port is compared with one server.</summary>
    public Conditions Conditions { get; init; }

    /// <summary>They hold for the whole schedule, and all loads use the new names.</summary>
    public Renames Renames { get; init; } = Renames.None;

    /// <summary>Whether the operator keeps the log of changes on.</summary>
    public bool LogsChanges { get; init; }

    /// <summary>cluster-single-shard.</summary>
    public bool IsSingleShard { get; init; }

    /// <summary>The rules of a standby that its nodes do not obey.</summary>
    public ChangeRules.StandbyRule DisabledRules { get; init; }

    public InjectedBug Bug { get; init; }

    public int Nodes => Primaries * (1 + ReplicasEach);

    /// <summary>Whether it has so few shards that replicas vote, too.</summary>
    public bool IsSmall => Primaries <= 2;

    public bool IsDurable => DurableTimeoutMs is not null;

    /// <summary>The time after which a silent primary is replaced.</summary>
    public int SilenceMs => DurableTimeoutMs ?? NodeTimeoutMs;

    public Promise Promise => IsDurable ? Promise.Durable(Persistence) : Persistence;

    /// <summary>What its persistence promises without durable shards.</summary>
    public Promise Persistence => Log switch
    {
        AppendFsync.Always => Promise.Always,
        AppendFsync.EverySecond => Promise.EverySecond,
        _ => SaveSeconds == 0 ? Promise.NoPersistence : Promise.Snapshots,
    };

    public override string ToString() =>
        $"{Primaries} primaries with {ReplicasEach} replicas each on {Machines} machines, node timeout {NodeTimeoutMs} ms, {Promise.Name}" +
        string.Concat(new (bool Holds, string Text)[]
        {
            (IsDurable, $"durable timeout {DurableTimeoutMs} ms"),
            (Quorum == CommitQuorum.Majority, "a majority commits"), (Preallocates, "preallocated files"),
            (IsSingleShard, "a single shard"), (IsOverloaded, "overloaded"), (UsesTls, "TLS"),
            (!FastSuspicion, "no fast suspicion"), (!FullCoverage, "no full coverage"), (ScriptSteps > 0, "long scripts"),
            (InterruptsAtEachChance, "calls are interrupted at each chance"),
            (SideLoads.Length > 0, $"with {string.Join(" and ", SideLoads)}"),
            (DisksReorder, "disks reorder"), (LoadsSlowly, "slow loading"), (Bug != InjectedBug.None, $"bug {Bug}"),
            (DisabledRules != 0, $"without {DisabledRules}"), (!Renames.IsEmpty, $"renamed {Renames}"),
        }.Where(static each => each.Holds).Select(static each => $", {each.Text}"));

    /// <summary>The same with majority commits, with all that they need, and with preallocated files.</summary>
    public ClusterPlan WithMajority() => this with
    {
        Quorum = CommitQuorum.Majority,
        Preallocates = true,
        Log = AppendFsync.Always,
        ReplicasEach = Math.Max(2, ReplicasEach),
    };

    /// <summary>Draws a plan. Each feature is drawn by itself, so every seed can have any of them.</summary>
    public static ClusterPlan Draw(SeededRandom random)
    {
        bool OneIn(int count) => random.Below(count) == 0;
        (int machines, int primaries, int replicas) = Shapes[random.Below(Shapes.Length)];
        int mode = random.Below(8);
        return new ClusterPlan
        {
            Machines = machines,
            Primaries = primaries,
            ReplicasEach = replicas,
            NodeTimeoutMs = random.Below(16) switch { 0 => 5_000 + random.Below(10_001), < 5 => 2_000 + random.Below(3_000), _ =>
                1_000 + random.Below(1_000) },
            FastSuspicion = !OneIn(4),
            FullCoverage = !OneIn(3),
            SetsEpochs = !OneIn(4),
            TroubledStart = OneIn(3),
            LatencyUs = OneIn(4) ? 1_000 + random.Below(10_000) : 50 + random.Below(400),
            Clients = 3 + random.Below(3),
            ClientPauseUs = 10_000 + random.Below(20_000),
            Favored = (LoadFeatures)(1 << random.Below(9)) | (OneIn(3) ? LoadFeatures.Transactions : LoadFeatures.None),
            ScriptSteps = random.Below(12) switch { 0 => 1_500_000, < 5 => 300_000, _ => 0 },
            LargeBytes = random.Below(8) switch { 0 => 200_000, < 3 => 20_000, _ => 3_000 },
            BacklogBytes = OneIn(3) ? 16 * 1024 : 1 << 20,
            CarefulOperator = OneIn(2),
            Log = mode switch { < 3 => AppendFsync.Always, < 6 => AppendFsync.EverySecond, _ => null },
            SaveSeconds = mode == 7 && OneIn(2) ? 0 : OneIn(2) ? null : 2 + random.Below(20),
            DisksReorder = OneIn(2),
            RewriteMinBytes = OneIn(2) ? 16 * 1024 : 64L << 20,
            LoadsSlowly = OneIn(3),
            HasEqualPorts = OneIn(2),
            HasHostNames = OneIn(2),
            BusSecret = OneIn(8) ? "first secret" : null,
            HasFilters = OneIn(3),
            HasDocuments = OneIn(3),
            InterruptsAtEachChance = OneIn(3),
        };
    }

    /// <summary>Draws the plan of a durable cluster.</summary>
    public static ClusterPlan DrawDurable(SeededRandom random)
    {
        ClusterPlan plan = Draw(random);
        (int machines, int primaries, int replicas) = DurableShapes[random.Below(DurableShapes.Length)];
        return plan with
        {
            Machines = machines,
            Primaries = primaries,
            ReplicasEach = replicas,
            NodeTimeoutMs = random.Below(8) == 0 ? 15_000 : 1_500 + random.Below(3_000),
            DurableTimeoutMs = random.Below(4) == 0 ? 2_000 : 500 + random.Below(700),
            ClientTimeoutUs = random.Below(2) == 0 ? 1_500_000 : 6_000_000,
            Clients = 2 + random.Below(3),
            ScriptSteps = random.Below(2) == 0 ? plan.ScriptSteps : 0,
            SaveSeconds = plan.Log is null && random.Below(3) == 0 ? 0 : plan.SaveSeconds,
        };
    }

    private static (int, int, int)[] DurableShapes { get; } =
    [
        (3, 3, 1), (3, 3, 1), (3, 3, 1), (3, 3, 1), (3, 3, 1), (3, 1, 2), (3, 1, 2), (3, 1, 2), (3, 1, 2), (3, 1, 2),
        (3, 2, 1), (3, 2, 1), (4, 2, 1), (4, 2, 1), (3, 2, 2), (6, 3, 1), (4, 1, 3), (5, 1, 4), (3, 3, 0),
    ];

    /// <summary>Machines, primaries, and the replicas of each. Small ones are more frequent, since they cost less.</summary>
    private static (int, int, int)[] Shapes { get; } =
    [
        (3, 1, 2), (3, 1, 2), (3, 1, 2), (4, 1, 3), (5, 1, 4), (4, 2, 1), (4, 2, 1), (3, 2, 2), (6, 2, 2),
        (3, 3, 1), (3, 3, 1), (3, 3, 1), (3, 3, 1), (6, 3, 1), (6, 3, 1), (6, 3, 1), (3, 3, 2), (9, 3, 2), (4, 4, 1), (10, 5, 1),
    ];
}

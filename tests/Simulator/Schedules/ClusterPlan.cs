using Hexad.Core;
using Hexad.Options;

namespace Hexad.Simulator.Schedules;

/// <summary>The bugs that can be put into the nodes to see whether the simulator finds them.</summary>
public enum InjectedBug
{
    None,
    VoteBeforeStored,
    StalePacketAccepted,
    StaleReplicaElected,
    EpochReused,
    TornConfigTrusted,
    LeaseIgnored,
    NewAddressIgnored,
    OldSecretRefused,
}

/// <summary>What a cluster looks like: how many machines and nodes, who replicates whom, and how it is configured.</summary>
public sealed record ClusterPlan
{
    public int Machines { get; init; } = 3;

    public int Primaries { get; init; } = 3;

    public int ReplicasEach { get; init; } = 1;

    public int NodeTimeoutMs { get; init; } = 2_000;

    public bool FastSuspicion { get; init; } = true;

    public bool FullCoverage { get; init; } = true;

    /// <summary>Whether the operator gives each primary an epoch of its own at the start, as the tools do; else they collide.</summary>
    public bool SetsEpochs { get; init; } = true;

    /// <summary>Whether a node is killed while the nodes meet.</summary>
    public bool TroubledStart { get; init; }

    /// <summary>Latency between machines in microseconds, about.</summary>
    public int LatencyUs { get; init; } = 100;

    public int Clients { get; init; } = 3;

    public int KeysPerClient { get; init; } = 30;

    /// <summary>Longest usual pause between two requests of a client, in microseconds.</summary>
    public long ClientPauseUs { get; init; } = 300_000;

    /// <summary>
    /// The longest loop in the scripts by which clients write one value in four; 0: no scripts. A million take about a second.
    /// </summary>
    public int ScriptSteps { get; init; }

    /// <summary>repl-backlog-size in bytes: a small one makes for full resynchronisations.</summary>
    public int BacklogBytes { get; init; } = 1 << 20;

    /// <summary>
    /// Whether the operator lets no primary start again before a replica has taken its place, and never stops everything:
    /// then no data goes with a restart, and every lost write has to be explained by an election.
    /// </summary>
    public bool CarefulOperator { get; init; }

    /// <summary>appendfsync of the append-only files; null: the nodes have none.</summary>
    public AppendFsync? Log { get; init; }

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

    public InjectedBug Bug { get; init; }

    public int Nodes => Primaries * (1 + ReplicasEach);

    /// <summary>Draws a plan with one or two shards, where replicas vote too.</summary>
    public static ClusterPlan DrawSmall(SeededRandom dice, InjectedBug bug)
    {
        (int machines, int primaries, int replicas) = dice.Below(8) switch
        {
            < 3 => (3, 1, 2),
            < 4 => (5, 1, 4),
            < 5 => (4, 1, 3),
            < 6 => (4, 2, 1),
            < 7 => (3, 2, 2),
            _ => (6, 2, 2),
        };
        return Draw(dice, bug) with
        {
            Machines = machines,
            Primaries = primaries,
            ReplicasEach = replicas,
            HasEqualPorts = true,
            HasHostNames = dice.Below(2) == 0,
            BusSecret = dice.Below(4) == 0 ? "first secret" : null,
        };
    }

    /// <summary>Draws a plan.</summary>
    public static ClusterPlan Draw(SeededRandom dice, InjectedBug bug)
    {
        int shape = dice.Below(16);
        (int machines, int primaries, int replicas) = shape switch
        {
            < 5 => (3, 3, 1),
            < 9 => (6, 3, 1),
            < 12 => (3, 3, 2),
            < 13 => (5, 5, 1),
            < 14 => (4, 4, 1),
            < 15 => (8, 4, 1),
            _ => (9, 3, 2),
        };
        int timeoutMs = dice.Below(8) switch { < 3 => 1_000 + dice.Below(1_000), < 6 => 2_000 + dice.Below(3_000), _ =>
            5_000 + dice.Below(10_001) };
        return new ClusterPlan
        {
            Machines = machines,
            Primaries = primaries,
            ReplicasEach = replicas,
            NodeTimeoutMs = timeoutMs,
            FastSuspicion = dice.Below(4) != 0,
            FullCoverage = dice.Below(3) != 0,
            SetsEpochs = dice.Below(4) != 0,
            TroubledStart = dice.Below(3) == 0,
            LatencyUs = dice.Below(4) == 0 ? 1_000 + dice.Below(10_000) : 50 + dice.Below(400),
            Clients = 2 + dice.Below(3),
            KeysPerClient = 10 + dice.Below(40),
            ClientPauseUs = 100_000 + dice.Below(400_000),
            BacklogBytes = dice.Below(3) == 0 ? 16 * 1024 : 1 << 20,
            CarefulOperator = dice.Below(2) == 0,
            Bug = bug,
        };
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Simulator.Faults;
using Hexad.Traffic.Comparing;

namespace Hexad.Simulator.Schedules;

/// <summary>One fault of a scenario.</summary>
/// <param name="Number">Names it, and together with the seed decides its victims and durations.</param>
/// <param name="Episode">Faults of the same episode overlap. After each episode the cluster comes to rest and is judged.</param>
/// <param name="Kind">What happens.</param>
public sealed record PlannedFault(int Number, int Episode, FaultKind Kind)
{
    /// <summary>Whether it hits the cluster that begins as the standby.</summary>
    public bool IsOfSecond { get; init; }
}

/// <summary>Everything that decides a run: the cluster, the faults, and the seed of all other choices.</summary>
public sealed record Scenario(ulong Seed, ClusterPlan Cluster, IReadOnlyList<PlannedFault> Faults)
{
    private const int Episodes = 5, DurableEpisodes = 3;

    // It is the same in all scenarios, so that --faults can select the comparisons of many.
    private const int ComparisonNumber = 1_000, FlipNumber = 999;

    // Only a VirtualClient knows the new names, and nobody else sends these.
    private const string Renamable =
        "APPEND BLMOVE BLPOP COPY DECRBY EXEC HSETEX INCRBY LMOVE LPOP MULTI PEXPIREAT RPUSH SADD SMOVE SUNIONSTORE XADD ZINCRBY";

    /// <summary>Other variants have the same faults and victims, but other delays and requests.</summary>
    public int Variant { get; init; }

    /// <summary>Null unless there is a second cluster.</summary>
    public Regions.StandbyPlan? Standby { get; init; }

    /// <summary>
    /// Draws a scenario. It uses a random third of the kinds of faults, so that these meet each other more often than in a mix of all.
    /// </summary>
    public static Scenario Draw(ulong seed) => Draw(seed, IsDurable(seed)).With(QuorumOf(seed)).WithDrawnLoads().WithDrawnConditions();

    /// <summary>In half of the durable clusters, a majority commits.</summary>
    public static CommitQuorum QuorumOf(ulong seed) =>
        new SeededRandom(seed ^ 0x20F3).Below(2) == 0 ? CommitQuorum.Majority : CommitQuorum.All;

    /// <summary>One cluster in three is durable.</summary>
    public static bool IsDurable(ulong seed) => seed % 3 == 0;

    /// <summary>Draws a scenario for a cluster that is durable, or not.</summary>
    public static Scenario Draw(ulong seed, bool isDurable)
    {
        var random = new SeededRandom(seed ^ 0x5EED);
        ClusterPlan plan = isDurable ? ClusterPlan.DrawDurable(random) : ClusterPlan.Draw(random);
        FaultKind end = isDurable ? FaultKind.LossInTransaction : FaultKind.SwitchedDurability;
        FaultKind[] urn = [];
        while (urn.Length == 0)
        {
            urn = [.. Enum.GetValues<FaultKind>().Where(kind => kind < end && random.Below(3) == 0)
                .SelectMany(kind => Enumerable.Repeat(kind, FaultTable.Weight(kind, plan)))];
        }

        int FaultCount() => random.Below(6) switch { 0 => 3, < 3 => 2, _ => 1 } + (isDurable ? random.Below(2) : 0);
        FaultKind[] DrawEpisode(int _) => [.. Enumerable.Range(0, FaultCount()).Select(_ => urn[random.Below(urn.Length)])];
        FaultKind[][] episodes = [.. Enumerable.Range(0, isDurable ? DurableEpisodes : Episodes).Select(DrawEpisode)];
        bool hasSickShard = plan.Primaries >= 3 && (isDurable || random.Below(3) == 0);
        return (hasSickShard ? Of(plan with { HasPrimaryPort = true }, [.. episodes, [FaultKind.SickShard]]) : Of(plan, episodes))
            with
        { Seed = seed };
    }

    /// <summary>A scenario with these episodes.</summary>
    public static Scenario Of(ClusterPlan plan, params FaultKind[][] episodes) => new(1, plan,
    [
        .. episodes.SelectMany(static (kinds, episode) => kinds.Select(kind => (episode, kind)))
            .Select(static (each, number) => new PlannedFault(number, each.episode, each.kind)),
    ]);

    public Scenario With(InjectedBug bug) => this with { Cluster = Cluster with { Bug = bug } };

    /// <summary>
    /// The same with a quorum, if it is durable. With a majority, most episodes of a single cluster begin with a member that lags, with a
    /// primary that its replicas cannot reach, or with a change of the quorum.
    /// </summary>
    public Scenario With(CommitQuorum quorum)
    {
        if (quorum == CommitQuorum.All || !Cluster.IsDurable) return this;
        Scenario changed = this with { Cluster = Cluster.WithMajority() };
        if (Standby is not null) return changed with { Standby = Standby with { Cluster = Standby.Cluster.WithMajority() } };
        var random = new SeededRandom(Seed ^ 0x1A6);
        FaultKind[] kinds = [FaultKind.SwitchedQuorum, FaultKind.LaggingMember, FaultKind.LaggingMember, FaultKind.UnreachablePrimary];
        IEnumerable<PlannedFault> faults = Faults.Where(static fault => fault.Kind < FaultKind.SickShard)
            .DistinctBy(static fault => fault.Episode).Where(_ => random.Below(3) != 0)
            .Select(first => first with { Kind = kinds[random.Below(kinds.Length)] })
            .Concat(Faults).OrderBy(static fault => fault.Episode);
        return changed with { Faults = [.. faults.Select(static (fault, number) => fault with { Number = number })] };
    }

    /// <summary>The same with nodes that do not obey some rules of a standby.</summary>
    public Scenario Without(ChangeRules.StandbyRule rules) => this with
    {
        Cluster = Cluster with { DisabledRules = rules },
        Standby = Standby is null ? null : Standby with { Cluster = Standby.Cluster with { DisabledRules = rules } },
    };

    /// <summary>
    /// The same with side loads. With transactions across shards, each episode begins with a fault that aims at one. Only a durable cluster
    /// gets a reader of changes, and with it a slot move in its first episode.
    /// </summary>
    public Scenario WithLoads(params string[] names)
    {
        if (!Cluster.IsDurable) names = [.. names.Except([Load.ChangeLoad.Name])];
        var random = new SeededRandom(Seed ^ 0x2FC);
        FaultKind[] aimed = Enum.GetValues<FaultKind>()[(int)FaultKind.LossInTransaction..(int)FaultKind.SickShard];
        PlannedFault[] usual = [.. Faults.Where(fault => !aimed.Contains(fault.Kind))];
        if (Cluster.Primaries > 1 && names.Contains(Load.ChangeLoad.Name) && usual is [var first, ..])
            usual = [.. usual, new PlannedFault(usual[^1].Number + 1, first.Episode, FaultKind.MigratedSlots)];
        IEnumerable<PlannedFault> added = Cluster.Primaries == 1 || !names.Contains(Load.PortTransactions.Name) ? []
            : usual.Where(static fault => fault.Kind < FaultKind.SickShard).Select(static fault => fault.Episode).Distinct()
                .Select(episode => new PlannedFault(usual[^1].Number + 1 + episode, episode, aimed[random.Below(aimed.Length)]));
        ClusterPlan plan = !names.Contains(Load.ChangeLoad.Name) ? Cluster
            : Cluster with { HasPrimaryPort = true, LogsChanges = true, Log = Cluster.Log ?? Options.AppendFsync.EverySecond };
        plan = plan with { SideLoads = names, HasBatches = Seed % 2 == 1 };
        return this with { Cluster = plan, Faults = [.. added.Concat(usual).OrderBy(static f => f.Episode)] };
    }

    /// <summary>The same with the side loads of its seed. They give no cluster an append-only file.</summary>
    /// <remarks>One in four of the durable clusters with three shards gets <see cref="WithManyShards"/>.</remarks>
    public Scenario WithDrawnLoads()
    {
        string[] names = [.. Load.SideLoads.Draw(Seed).Where(name => name != Load.ChangeLoad.Name || Cluster.Log is not null)];
        bool hasManyShards = Cluster is { IsDurable: true, Primaries: 3 } && new SeededRandom(Seed ^ 0xBA7C).Below(4) == 0;
        return (hasManyShards ? WithManyShards(names) : WithLoads(names)).WithFlippedBit();
    }

    // Only a member of a durable shard is mended, so the episode must not switch that off.
    private Scenario WithFlippedBit()
    {
        int episode = new SeededRandom(Seed ^ 0xB17).Below(DurableEpisodes);
        bool switches = Faults.Any(fault => fault.Episode == episode && fault.Kind == FaultKind.SwitchedDurability);
        if (!Cluster.IsDurable || Cluster.Log is null || Standby is not null || switches) return this;
        var flip = new PlannedFault(FlipNumber, episode, FaultKind.FlippedBit);
        return this with { Faults = [.. Faults.Append(flip).OrderBy(static fault => fault.Episode)] };
    }

    /// <summary>The same with five or six shards that are overloaded with transactions, so that batches wait for further members.</summary>
    public Scenario WithManyShards(params string[] otherLoads)
    {
        int shards = 5 + (int)(Seed % 2);
        Scenario loaded = WithLoads([.. otherLoads.Union([Load.PortTransactions.Name])]);
        return loaded with
        {
            Cluster = loaded.Cluster with { Primaries = shards, Machines = shards, HasBatches = true, IsOverloaded = true },
        };
    }

    /// <summary>
    /// The same with renamed commands, if they are among the conditions. One cluster of several shards also gets a last episode, in which
    /// primary-port is compared with one server. Durable shards refuse moves key by key.
    /// </summary>
    public Scenario Under(Conditions conditions)
    {
        if (Cluster.IsDurable) conditions &= ~Conditions.KeyMoves;
        Renames renames = conditions.HasFlag(Conditions.Renames) ? Renames.Draw(new SeededRandom(Seed ^ 0x4E4), Renamable) : Renames.None;
        Scenario renamed = Only(static fault => fault.Kind != FaultKind.ComparedPort) with
        {
            Cluster = Cluster with { Conditions = conditions, Renames = renames },
            Standby = Standby is null ? null : Standby with { Cluster = Standby.Cluster with { Renames = renames } },
        };
        if (conditions == Conditions.None || Cluster.Primaries == 1 || Standby is not null) return renamed;
        var last = new PlannedFault(ComparisonNumber, Episode: int.MaxValue, FaultKind.ComparedPort);
        return renamed with { Cluster = renamed.Cluster with { HasPrimaryPort = true }, Faults = [.. renamed.Faults, last] };
    }

    /// <summary>One seed in three has conditions, and then each with even odds.</summary>
    public Scenario WithDrawnConditions()
    {
        var random = new SeededRandom(Seed ^ 0xC0D);
        return random.Below(3) == 0 ? Under((Conditions)random.Below((int)Conditions.All + 1)) : this;
    }

    /// <summary>The same with only some of its faults.</summary>
    public Scenario Only(Func<PlannedFault, bool> isKept) => this with { Faults = [.. Faults.Where(isKept)] };
}

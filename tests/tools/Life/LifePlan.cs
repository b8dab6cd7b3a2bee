using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Life;

/// <summary>The costly parts that only some lives have.</summary>
[Flags]
internal enum Features
{
    None = 0,
    Standby = 1,
    Backup = 2,
    All = Standby | Backup,
}

/// <summary>How a cluster is created.</summary>
internal enum Shape
{
    Sharded,
    SingleShard,
}

/// <summary>The verb that sets a managed cluster up.</summary>
internal enum SetupVerb
{
    /// <summary><c>create</c> with <c>cluster-durable-commit all</c>, and two copies of several shards.</summary>
    CreateAll,

    Create,
    Run,
}

/// <summary>A fault that is put into Hexad, to show that lives find it.</summary>
internal enum Plant
{
    None,
    UnfencedManager,
    UnsyncedSecret,
    RestoreWithoutExpirations,
    RestoreWithoutPause,
}

/// <summary>A life as data. Each episode and fault has its own seed, so it makes the same choices when others are left out.</summary>
internal sealed record LifePlan(ulong Seed, LifeKind Kind, Features Features, PlannedEpisode[] Episodes)
{
    public ulong CreationSeed => Dice.SeedOf(Seed, "creation");

    public Shape Shape { get; init; }

    public SetupVerb Verb { get; init; }

    public Plant Plant { get; init; }

    /// <summary>Whether the backup is restored after each episode, and not only after the last.</summary>
    public bool IsThorough { get; init; }

    /// <summary>Whether a hand-run cluster has <c>appendfsync everysec</c> in any case. Otherwise that is drawn.</summary>
    public bool SyncsEverySecond { get; init; }

    /// <summary>The size of a key group that is moved.</summary>
    public int GroupKeys { get; init; }

    /// <summary>Its episodes and faults, such as <c>3</c> for an episode and <c>3.Crash</c> for a fault in it.</summary>
    public string[] Parts =>
        [.. Episodes.SelectMany(static episode => episode.Faults.Select(static fault => fault.Part).Prepend(episode.Part))];

    /// <summary>Keeps some of the <see cref="Parts"/>. The faults of an episode go with it.</summary>
    public LifePlan Only(Func<string, bool> isKept) => this with
    {
        Episodes = [.. Episodes.Where(episode => isKept(episode.Part))
            .Select(episode => episode with { Faults = Array.FindAll(episode.Faults, fault => isKept(fault.Part)) })],
    };
}

internal sealed record PlannedEpisode(int Number, ulong Seed, Operation Operation, PlannedFault[] Faults)
{
    public string Part => $"{Number}";

    /// <summary>Those of the operation and the faults.</summary>
    public string[] Names => [Operation.Name, .. Faults.Select(static each => each.Fault.Name)];

    /// <summary>Its seeds follow from its number and names, so new rows in the tables do not change it.</summary>
    public static PlannedEpisode Of(ulong lifeSeed, int number, Operation operation, IEnumerable<Fault> faults)
    {
        return new PlannedEpisode(number, Dice.SeedOf(lifeSeed, $"{number}"), operation, [.. faults.Select(Plan)]);

        PlannedFault Plan(Fault fault)
        {
            string part = $"{number}.{fault.Name}";
            return new PlannedFault(part, Dice.SeedOf(lifeSeed, part), fault);
        }
    }

    public override string ToString() => string.Join(" + ", Names);
}

internal sealed record PlannedFault(string Part, ulong Seed, Fault Fault);

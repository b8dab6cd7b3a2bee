using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

/// <summary>What a restore copies, and what it may overwrite. <see cref="ClusterRequest"/> explains the members.</summary>
public sealed record RestoreOptions
{
    public string? Until { get; init; }

    public bool BeforeFlush { get; init; }

    public bool NoPause { get; init; }

    /// <summary>Whether applications wait until it is complete.</summary>
    public bool PausesClients => !NoPause && !OnlyDefinitions;

    public string? OnlySlots { get; init; }

    public string? Databases { get; init; }

    public string? RegroupedBy { get; init; }

    public bool OnlyRegrouped { get => field || RegroupedBy is not null; init; }

    public IReadOnlyList<string> Patterns { get; init; } = [];

    public bool Replace { get => field || Exact; init; }

    public bool OnlyMissing { get => field || KeepConflicts; init; }

    /// <summary>The verb's name for <see cref="KeepConflicts"/>.</summary>
    public bool Merge { get; init; }

    public bool KeepConflicts { get => field || Merge; init; }

    public string? PutBack { get; init; }

    public bool Exact { get; init; }

    public bool OnlyDefinitions { get; init; }

    public bool DeleteKeys { get; init; }

    public bool WithSettings { get; init; }

    public bool RevivesLogins { get; init; }

    public bool AllowEviction { get; init; }

    /// <summary>Whether it can undo what clients or operators have written.</summary>
    public bool Overwrites => OverwritesKeys || WithSettings;

    public bool OverwritesKeys => Replace || (Patterns.Count > 0 && !OnlyMissing);

    /// <summary>The options that are set, by their names without hyphens. A switch has no value.</summary>
    public IEnumerable<(string Name, string? Value)> Given
    {
        get
        {
            (string Name, string? Value)[] valued =
            [
                ("until", Until), ("only-slots", OnlySlots), ("database", Databases),
                ("regrouped-by", RegroupedBy), .. Patterns.Select(static pattern => ("pattern", (string?)pattern)), ("put-back", PutBack),
            ];
            (string Name, bool IsSet)[] switches =
            [
                ("before-flush", BeforeFlush), ("only-regrouped", OnlyRegrouped && RegroupedBy is null),
                ("merge", Merge), ("keep-conflicts", KeepConflicts && !Merge), ("exact", Exact),
                ("no-pause", NoPause), ("allow-eviction", AllowEviction),
                ("replace", Replace && !Exact), ("only-missing", OnlyMissing && !KeepConflicts), ("only-definitions", OnlyDefinitions),
                ("delete-keys", DeleteKeys), ("with-settings", WithSettings), ("revive-logins", RevivesLogins),
            ];
            return valued.Where(static it => it.Value is not null)
                .Concat(switches.Where(static it => it.IsSet).Select(static it => (it.Name, (string?)null)));
        }
    }

    /// <summary>The function returns the value of any other option, any text for a switch that is set, and otherwise null.</summary>
    public static RestoreOptions Read(IReadOnlyList<string> patterns, Func<string, string?> option) => new()
    {
        Until = option("until"),
        BeforeFlush = option("before-flush") is not null,
        NoPause = option("no-pause") is not null,
        AllowEviction = option("allow-eviction") is not null,
        OnlySlots = option("only-slots"),
        Databases = option("database"),
        RegroupedBy = option("regrouped-by"),
        OnlyRegrouped = option("only-regrouped") is not null,
        Patterns = patterns,
        Replace = option("replace") is not null,
        OnlyMissing = option("only-missing") is not null,
        Merge = option("merge") is not null,
        KeepConflicts = option("keep-conflicts") is not null,
        PutBack = option("put-back"),
        Exact = option("exact") is not null,
        OnlyDefinitions = option("only-definitions") is not null,
        DeleteKeys = option("delete-keys") is not null,
        WithSettings = option("with-settings") is not null,
        RevivesLogins = option("revive-logins") is not null,
    };

    public ClusterRequest ToRequest() => new()
    {
        Command = "restore",
        Until = Until,
        BeforeFlush = BeforeFlush,
        OnlySlots = OnlySlots,
        DatabaseOption = Databases,
        AllowEviction = AllowEviction,
        RegroupedBy = RegroupedBy,
        OnlyRegrouped = OnlyRegrouped,
        Patterns = Patterns,
        Replace = Replace,
        OnlyMissing = OnlyMissing,
        KeepConflicts = KeepConflicts,
        PutBack = PutBack,
        Exact = Exact,
        OnlyDefinitions = OnlyDefinitions,
        DeleteKeys = DeleteKeys,
        WithSettings = WithSettings,
        RevivesLogins = RevivesLogins,
    };

    public bool IsSameAs(RestoreOptions other) => Given.SequenceEqual(other.Given);

    /// <summary>Whether both may select one key.</summary>
    public bool Overlaps(RestoreOptions other) =>
        (OnlySlots is null || other.OnlySlots is null || SlotSet.Parse(other.OnlySlots, ',') is not { } slots
            || SlotSet.Parse(OnlySlots, ',')?.Overlaps(slots.Bits) != false)
        && (ToRequest().ChosenNumbers() is not { } own || other.ToRequest().ChosenNumbers()?.Overlaps(own) != false)
        && (Patterns.Count == 0 || other.Patterns.Count == 0 || Patterns.Any(mine => other.Patterns.Any(it => MayMeet(mine, it))));

    /// <summary>Whether it selects at least the keys that another restore selects.</summary>
    public bool Includes(RestoreOptions other) => (OnlySlots is null || OnlySlots == other.OnlySlots)
        && (Databases is null or ClusterRequest.AllDatabases || Databases == other.Databases)
        && (Patterns.Count == 0 || (other.Patterns.Count > 0 && !other.Patterns.Except(Patterns).Any()))
        && (!OnlyRegrouped || (other.OnlyRegrouped && RegroupedBy == other.RegroupedBy))
        && (!OnlyDefinitions || other.OnlyDefinitions);

    // Only the letters before their first wildcards can tell them apart.
    private static bool MayMeet(string pattern, string other)
    {
        (byte[] first, byte[] second) = (LosslessUtf8.GetBytes(pattern), LosslessUtf8.GetBytes(other));
        (int firstLength, int secondLength) = (Glob.LiteralLength(first), Glob.LiteralLength(second));
        if (firstLength == first.Length) return Glob.Matches(second, first);
        if (secondLength == second.Length) return Glob.Matches(first, second);
        return first.AsSpan().CommonPrefixLength(second) >= Math.Min(firstLength, secondLength);
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>What a restore copies, and what it may overwrite. <see cref="ClusterRequest"/> explains the members.</summary>
public sealed record RestoreOptions
{
    public string? Until { get; init; }

    public bool BeforeFlush { get; init; }

    /// <summary>Whether applications wait until it is complete.</summary>
    public bool PauseClients { get => field || Merge || Exact; init; }

    public string? OnlySlots { get; init; }

    public string? Databases { get; init; }

    public string? RegroupedBy { get; init; }

    public bool OnlyRegrouped { get => field || RegroupedBy is not null; init; }

    public string? Pattern { get; init; }

    public bool Replace { get => field || Exact; init; }

    public bool OnlyMissing { get => field || KeepConflicts; init; }

    /// <summary>The safe form for a cluster in use: it keeps conflicts, and pauses applications.</summary>
    public bool Merge { get; init; }

    public bool KeepConflicts { get => field || Merge; init; }

    public string? PutBack { get; init; }

    public bool Exact { get; init; }

    public bool OnlyDefinitions { get; init; }

    public bool DeleteKeys { get; init; }

    public bool WithSettings { get; init; }

    public bool RevivesLogins { get; init; }

    /// <summary>Whether it can undo what clients or operators have written.</summary>
    public bool Overwrites => OverwritesKeys || WithSettings;

    public bool OverwritesKeys => Replace || (Pattern is not null && !OnlyMissing);

    /// <summary>The options that are set, by their names without hyphens. A switch has no value.</summary>
    public IEnumerable<(string Name, string? Value)> Given
    {
        get
        {
            (string Name, string? Value)[] valued =
            [
                ("until", Until), ("only-slots", OnlySlots), ("database", Databases),
                ("regrouped-by", RegroupedBy), ("pattern", Pattern), ("put-back", PutBack),
            ];
            (string Name, bool IsSet)[] switches =
            [
                ("before-flush", BeforeFlush), ("only-regrouped", OnlyRegrouped && RegroupedBy is null),
                ("merge", Merge), ("keep-conflicts", KeepConflicts && !Merge), ("exact", Exact),
                ("pause-clients", PauseClients && !Merge && !Exact),
                ("replace", Replace && !Exact), ("only-missing", OnlyMissing && !KeepConflicts), ("only-definitions", OnlyDefinitions),
                ("delete-keys", DeleteKeys), ("with-settings", WithSettings), ("revive-logins", RevivesLogins),
            ];
            return valued.Where(static it => it.Value is not null)
                .Concat(switches.Where(static it => it.IsSet).Select(static it => (it.Name, (string?)null)));
        }
    }

    /// <summary>The function returns the value of an option, any text for a switch that is set, and otherwise null.</summary>
    public static RestoreOptions Read(Func<string, string?> option) => new()
    {
        Until = option("until"),
        BeforeFlush = option("before-flush") is not null,
        PauseClients = option("pause-clients") is not null,
        OnlySlots = option("only-slots"),
        Databases = option("database"),
        RegroupedBy = option("regrouped-by"),
        OnlyRegrouped = option("only-regrouped") is not null,
        Pattern = option("pattern"),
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
        Databases = Databases,
        RegroupedBy = RegroupedBy,
        OnlyRegrouped = OnlyRegrouped,
        Pattern = Pattern,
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

    /// <summary>Whether it has the same options, or differs only in a pause, which may have been chosen at a question.</summary>
    public bool Fulfills(RestoreOptions typed) =>
        Given.SequenceEqual(typed.Given) || Given.SequenceEqual((typed with { PauseClients = true }).Given);

    /// <summary>Whether it selects at least the keys that another restore selects.</summary>
    public bool Includes(RestoreOptions other) => (OnlySlots is null || OnlySlots == other.OnlySlots)
        && (Databases is null || Databases == other.Databases)
        && (Pattern is null || Pattern == other.Pattern)
        && (!OnlyRegrouped || (other.OnlyRegrouped && RegroupedBy == other.RegroupedBy))
        && (!OnlyDefinitions || other.OnlyDefinitions);
}

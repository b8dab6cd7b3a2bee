using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Search;
using Hexad.Serving;

namespace Hexad.Searching;

/// <summary>
/// The definitions that this node has, and an index for each. They are data of the shard: every change is propagated, as the command itself
/// where one stream orders all changes, and as FT._MERGE with versions in a sharded cluster.
/// </summary>
internal sealed class NodeCatalog(NodeState node, ServingModule serving, LiveIndexes indexes)
{
    // A node that hears of SKIPINITIALSCAN later than this cannot tell old keys from new ones, and indexes all.
    private const long SkipsScanForMs = 10_000;

    private Catalog? _current;

    public Catalog Current => _current ?? Catalog.Empty;

    /// <summary>Whether there are neither definitions nor marks.</summary>
    public bool IsEmpty => _current is null;

    /// <summary>Whether a write outside a command has to wait.</summary>
    public bool IsPaused => serving.Dispatcher.Depth == 0 && serving.Pause.Scope != PauseScope.None;

    /// <summary>Why this node cannot store a change outside a command, or null.</summary>
    public string? Refusal => WhyNoChange(isOfStandby: false);

    /// <summary>The same for what another shard has. In a standby, the definitions of the source spread in this way.</summary>
    public string? RefusalOfMerge => WhyNoChange(isOfStandby: serving.Standby is { TakesDefinitions: true });

    /// <summary>A version that supersedes all known ones.</summary>
    public long NextVersion => Math.Max(Current.Clock + 1, node.Now.Wall.Value);

    /// <summary>Why a member of this shard could not follow a change, or null.</summary>
    public string? RefusalOf(CatalogChange change) =>
        change.Entries is [{ HasUnicodeWords: true }, ..] && serving.Refusals.OlderMembers.Lack(Features.UnicodeWords) is { } lack
            ? "ERR UNICODEWORDS is refused: " + lack
            : null;

    public List<CatalogEntry> Stamp(IEnumerable<CatalogEntry> entries) =>
        [.. entries.Select(entry => entry with { Version = NextVersion })];

    /// <summary>Takes and propagates those entries that are newer than its own.</summary>
    public void Merge(IEnumerable<CatalogEntry> entries)
    {
        List<CatalogEntry> newer = [.. entries.Where(Current.Lacks)];
        if (newer.Count == 0) return;
        Become(Current.Merge(newer), newer);
        Propagate(MergeCommand(newer));
    }

    /// <summary>Applies a change without versions, and propagates the command that has made it.</summary>
    public void Overwrite(List<CatalogEntry> entries, IReadOnlyList<byte[]> command)
    {
        if (entries.Count == 0) return;
        Become(Current.Overwrite(entries), entries);
        Propagate(command);
    }

    /// <summary>Removes all definitions, but no marks. The caller propagates the cause.</summary>
    public void RemoveDefinitions()
    {
        List<CatalogEntry> dropped = [.. Current.Definitions.Select(static entry => entry.Dropped)];
        Become(Current.Overwrite(dropped), dropped);
    }

    /// <summary>Takes the definitions of other data, and the indexes that were saved with it.</summary>
    public void Replace(Catalog catalog, Dictionary<string, SearchIndex> saved)
    {
        indexes.DropAll();
        Become(catalog, []);
        foreach (CatalogEntry entry in catalog.All(EntryKind.Index)) indexes.AddLoaded(entry, saved.GetValueOrDefault(entry.Name));
    }

    /// <summary>Forgets definitions and marks, and propagates that as FT._MERGE without a payload.</summary>
    public void Reset()
    {
        if (IsEmpty) return;
        Replace(Catalog.Empty, []);
        Propagate(MergeCommand([]));
    }

    /// <summary>
    /// Keeps the definitions through a flush that is running. In a stream or a log a flush drops them, as in Redis, so they follow it.
    /// </summary>
    public void KeepThrough(CommandRow flush)
    {
        Replace(Current, []);
        serving.Services.Propagation.Nothing();
        Propagate([Encoding.ASCII.GetBytes(flush.Name.ToUpperInvariant()), "ASYNC"u8.ToArray()]);
        Propagate(MergeCommand(Current.Definitions));
    }

    public static byte[][] MergeCommand(IEnumerable<CatalogEntry> entries) => ["FT._MERGE"u8.ToArray(), CatalogEntry.Encode(entries)];

    private string? WhyNoChange(bool isOfStandby) => serving.Dispatcher.Depth > 0 ? null
        : node.IsLoading || !serving.Commit.Gate.MayServe ? SearchErrors.RoleChanged
        : serving.Refusals.OfCall(Flags.Write, isShortOfMemory: false, out RefusalCause cause) is { } refusal
            && !(isOfStandby && cause == RefusalCause.Standby) ? refusal
        : serving.Refusals.OlderMembers.Lack(Features.Search) is { } lack ? "ERR Search is refused: " + lack : null;

    private void Become(Catalog next, List<CatalogEntry> changed)
    {
        _current = next.Entries.IsEmpty ? null : next;
        foreach (CatalogEntry named in changed.Where(static entry => entry.Kind == EntryKind.Index))
        {
            if (next.Find(EntryKind.Index, named.Name) is not { } entry) indexes.Drop(named.Name);
            else indexes.Define(entry, entry.SkipsScan && (entry.Version == 0 || node.Now.Wall.Value - entry.Version < SkipsScanForMs));
        }
    }

    private void Propagate(IReadOnlyList<byte[]> command)
    {
        Propagation propagation = serving.Services.Propagation;
        propagation.Also(0, command.Count);
        foreach (byte[] argument in command) propagation.Add(argument);
        serving.Services.Changes++;
        if (serving.Dispatcher.Depth == 0) serving.Dispatcher.PropagatePending();
    }
}

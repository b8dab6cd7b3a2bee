using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace Hexad.Searching;

/// <summary>
/// All definitions of search at one time: indexes, aliases, dictionaries, and the marks of dropped ones. It never changes, so a snapshot or
/// a query keeps one for free. Merging takes the newer state of each name: catalogs that have met the same entries are equal, in whatever
/// order and however often they met them.
/// </summary>
public sealed record Catalog
{
    /// <summary>A mark is kept while it is among this many newest, and for an hour at least.</summary>
    internal const int KeptMarks = 10_000;

    private const long MinMarkAgeMs = 3_600_000;

    private Catalog()
    {
    }

    public static Catalog Empty { get; } = new();

    /// <summary>Equal for equal catalogs.</summary>
    public long Digest { get; private init; }

    internal ImmutableSortedSet<CatalogEntry> Entries { get; private init; } = ImmutableSortedSet.Create<CatalogEntry>(CatalogEntry.ByName);

    /// <summary>The highest version that it has met.</summary>
    internal long Clock { get; private init; }

    internal long Bytes { get; private init; }

    internal bool HasDefinitions => Entries.Count > Marks.Count;

    internal IEnumerable<CatalogEntry> Definitions => Entries.Where(static entry => !entry.IsDropped);

    private ImmutableSortedSet<CatalogEntry> Marks { get; init; } = ImmutableSortedSet.Create<CatalogEntry>(Comparer<CatalogEntry>.Create(
        static (a, b) => a.Version != b.Version ? a.Version.CompareTo(b.Version) : CatalogEntry.ByName.Compare(a, b)));

    /// <summary>The terms of a dictionary, in order; null if there is none.</summary>
    public IReadOnlyList<string>? Dictionary(string name) =>
        From(EntryKind.Term, name).Select(static entry => entry.Term).ToList() is { Count: > 0 } terms ? terms : null;

    internal IEnumerable<CatalogEntry> All(EntryKind kind) => From(kind, null);

    internal IEnumerable<CatalogEntry> AliasesOf(string index) => All(EntryKind.Alias).Where(alias => alias.Target == index);

    internal CatalogEntry? Find(EntryKind kind, string name, string term = "") =>
        Entries.TryGetValue(new CatalogEntry(kind, name, term), out CatalogEntry entry) && !entry.IsDropped ? entry : null;

    /// <summary>The index with this name or alias.</summary>
    internal CatalogEntry? Resolve(string name) =>
        Find(EntryKind.Index, name) ?? (Find(EntryKind.Alias, name) is { } alias ? Find(EntryKind.Index, alias.Target) : null);

    internal bool Lacks(CatalogEntry entry) => !Entries.TryGetValue(entry, out CatalogEntry known) || entry.Supersedes(known);

    internal Catalog Merge(IEnumerable<CatalogEntry> entries)
    {
        Catalog next = this;
        foreach (CatalogEntry entry in entries)
            if (next.Lacks(entry)) next = next.Without(entry).With(entry);
        while (next.Marks.Count > KeptMarks && next.Marks[0].Version < next.Clock - MinMarkAgeMs) next = next.Without(next.Marks[0]);
        return next;
    }

    /// <summary>Applies changes that one stream has put in order: they need no versions, and leave no marks.</summary>
    internal Catalog Overwrite(IEnumerable<CatalogEntry> entries)
    {
        Catalog next = this;
        foreach (CatalogEntry entry in entries) next = entry.IsDropped ? next.Without(entry) : next.Without(entry).With(entry);
        return next;
    }

    private IEnumerable<CatalogEntry> From(EntryKind kind, string? name)
    {
        int first = Entries.IndexOf(new CatalogEntry(kind, name ?? ""));
        for (int i = first < 0 ? ~first : first; i < Entries.Count; i++)
        {
            CatalogEntry entry = Entries[i];
            if (entry.Kind != kind || (name is not null && entry.Name != name)) break;
            if (!entry.IsDropped) yield return entry;
        }
    }

    private Catalog With(CatalogEntry entry) => this with
    {
        Entries = Entries.Add(entry),
        Marks = entry.IsDropped ? Marks.Add(entry) : Marks,
        Digest = unchecked(Digest + entry.ComputeDigest()),
        Bytes = Bytes + entry.Bytes,
        Clock = Math.Max(Clock, entry.Version),
    };

    private Catalog Without(CatalogEntry named) => !Entries.TryGetValue(named, out CatalogEntry entry) ? this : this with
    {
        Entries = Entries.Remove(entry),
        Marks = Marks.Remove(entry),
        Digest = unchecked(Digest - entry.ComputeDigest()),
        Bytes = Bytes - entry.Bytes,
    };
}

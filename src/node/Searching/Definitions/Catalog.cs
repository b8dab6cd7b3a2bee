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
public sealed class Catalog
{
    /// <summary>Names are spread over buckets with a digest each, so that nodes exchange only those that differ.</summary>
    internal const int BucketCount = 256;

    /// <summary>A mark is kept while it is among this many newest, and for an hour unless marks take too much memory.</summary>
    internal const int KeptMarks = 10_000;

    private const long MinMarkAgeMs = 3_600_000, MaxMarkBytes = 2 * CatalogChange.MaxCatalogBytes;

    private readonly long[] _digests = new long[BucketCount];
    private readonly long _markBytes;
    private readonly ImmutableSortedSet<CatalogEntry> _marks = ImmutableSortedSet.Create<CatalogEntry>(Comparer<CatalogEntry>.Create(
        static (a, b) => a.Version != b.Version ? a.Version.CompareTo(b.Version) : CatalogEntry.ByName.Compare(a, b)));

    private Catalog()
    {
    }

    private Catalog(Draft draft) => (Entries, _marks, _digests, Clock, Bytes, _markBytes) =
        (draft.Entries.ToImmutable(), draft.Marks.ToImmutable(), draft.Digests, draft.Clock, draft.Bytes, draft.MarkBytes);

    public static Catalog Empty { get; } = new();

    /// <summary>Equal for equal catalogs.</summary>
    public long Digest => _digests.Aggregate(static (sum, next) => unchecked(sum + next));

    internal ReadOnlySpan<long> Digests => _digests;

    internal ImmutableSortedSet<CatalogEntry> Entries { get; } = ImmutableSortedSet.Create<CatalogEntry>(CatalogEntry.ByName);

    /// <summary>The highest version that it has met.</summary>
    internal long Clock { get; }

    internal long Bytes { get; }

    internal long DefinitionBytes => Bytes - _markBytes;

    internal bool HasDefinitions => Entries.Count > _marks.Count;

    internal IEnumerable<CatalogEntry> Definitions => Entries.Where(static entry => !entry.IsDropped);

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

    /// <summary>Its entries in some buckets.</summary>
    internal IEnumerable<CatalogEntry> In(IReadOnlySet<int> buckets) =>
        buckets.Count == 0 ? [] : Entries.Where(entry => buckets.Contains(entry.Bucket));

    internal Catalog Merge(IEnumerable<CatalogEntry> entries)
    {
        var next = new Draft(this);
        foreach (CatalogEntry entry in entries)
            if (!next.Entries.TryGetValue(entry, out CatalogEntry known) || entry.Supersedes(known)) next.Set(entry);
        while ((next.Marks.Count > KeptMarks && next.Marks.Min!.Version < next.Clock - MinMarkAgeMs) || next.MarkBytes > MaxMarkBytes)
            next.Remove(next.Marks.Min!);
        return new Catalog(next);
    }

    /// <summary>Applies changes that one stream has put in order: they need no versions, and leave no marks.</summary>
    internal Catalog Overwrite(IEnumerable<CatalogEntry> entries)
    {
        var next = new Draft(this);
        foreach (CatalogEntry entry in entries)
        {
            if (entry.IsDropped) next.Remove(entry);
            else next.Set(entry);
        }

        return new Catalog(next);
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

    private sealed class Draft(Catalog from)
    {
        public ImmutableSortedSet<CatalogEntry>.Builder Entries { get; } = from.Entries.ToBuilder();

        public ImmutableSortedSet<CatalogEntry>.Builder Marks { get; } = from._marks.ToBuilder();

        public long[] Digests { get; } = [.. from._digests];

        public long Clock { get; private set; } = from.Clock;

        public long Bytes { get; private set; } = from.Bytes;

        public long MarkBytes { get; private set; } = from._markBytes;

        public void Set(CatalogEntry entry)
        {
            Remove(entry);
            Entries.Add(entry);
            if (entry.IsDropped) Marks.Add(entry);
            Clock = Math.Max(Clock, entry.Version);
            Count(entry, 1);
        }

        public void Remove(CatalogEntry named)
        {
            if (!Entries.TryGetValue(named, out CatalogEntry entry)) return;
            Entries.Remove(entry);
            if (entry.IsDropped) Marks.Remove(entry);
            Count(entry, -1);
        }

        private void Count(CatalogEntry entry, int sign)
        {
            Digests[entry.Bucket] += unchecked(sign * entry.ComputeDigest());
            Bytes += sign * entry.Bytes;
            if (entry.IsDropped) MarkBytes += sign * entry.Bytes;
        }
    }
}

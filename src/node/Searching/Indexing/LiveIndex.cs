using System;
using System.Linq;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Search;
using Hexad.Structures;
using Hexad.Wire.Bus;

namespace Hexad.Searching;

/// <summary>
/// One index, and what it lacks. A new definition has a scan of its own. When the database has got other contents, a sweep removes the
/// documents without a key, and the <see cref="KeyFeed"/> reports every key: that is cheap for those which are unchanged.
/// </summary>
internal sealed class LiveIndex(LiveIndexes all, Database db, CatalogEntry entry, SearchIndex index)
{
    private FirstScan? _scan;
    private int _unswept;

    public SearchIndex Index => index;

    public CatalogEntry Entry { get; private set; } = entry;

    public ObjectType Type { get; } = entry.Definition!.On == DocumentType.Json ? ObjectType.Json : ObjectType.Hash;

    public bool IsDropped { get; private set; }

    /// <summary>Counts how often the database has got other contents: a query that has begun before must begin again.</summary>
    public int Generation { get; private set; }

    /// <summary>Whether a command has asked for the running build, which then stops at <c>maxmemory</c>.</summary>
    public bool IsNewBuild => _scan is not null;

    /// <summary>Whether the last slice of a build has found no memory.</summary>
    public bool LacksMemory { get; set; }

    /// <summary>Whether a job advances its build.</summary>
    public bool HasBuilder { get; set; }

    /// <summary>Whether it has been searched or written to since this was cleared.</summary>
    public bool WasUsed { get; set; } = true;

    public MonotonicMs UsedAt { get; set; }

    public long QueryCount { get; set; }

    /// <summary>Identifies the documents that the last slice of a build has left pending.</summary>
    public long BuildTicket { get; private set; }

    public bool IsComplete => Covers(null) && !index.HasBacklog;

    public double Progress => all.Feed is { } feed && _unswept == 0 ? Math.Min(feed.Progress, _scan?.Progress ?? 1) : 0;

    /// <summary>Whether some documents may have no key: see <see cref="HasKey"/>.</summary>
    public bool HasLeftovers => _unswept > 0 || all.Feed is { HasLeftovers: true };

    /// <summary>Whether it has every key of these slots, or of all.</summary>
    public bool Covers(SlotSet? slots) => _scan is null && _unswept == 0
        && all.Feed is { } feed && (feed.IsComplete || (slots is not null && !feed.Lacks(slots.Has)));

    public bool HasKey(ReadOnlySpan<byte> key) => db.PeekRaw(key) is { Found: true } found && found.Type == Type;

    /// <summary>Whether clients that have added to its backlog must still wait.</summary>
    public bool HoldsWriters() => !IsDropped && index.IsFarBehind && !all.IsLoading;

    /// <summary>Begins to index the keys that exist.</summary>
    public void BeginScan()
    {
        EndScan();
        if (db.KeyCount > 0) db.Observe(_scan = new FirstScan(this));
    }

    /// <summary>The database has other contents, all of which the feed will report.</summary>
    public void BeginSweep()
    {
        EndScan();
        _unswept = index.Documents.End;
        Generation++;
    }

    /// <summary>Takes a definition that only adds fields or synonyms; false for any other.</summary>
    public bool TryExtend(CatalogEntry next, bool skipsScan)
    {
        (IndexDefinition old, IndexDefinition definition) = (Entry.Definition!, next.Definition!);
        IndexDefinition common = definition with { Fields = [.. definition.Fields.Take(old.Fields.Count)], Synonyms = old.Synonyms };
        if (CatalogEntry.OfIndex(common, Entry.SkipsScan).Fingerprint != Entry.Fingerprint) return false;
        if (old.Synonyms.Except(definition.Synonyms).Any()) return false;
        bool isSame = next.Fingerprint == Entry.Fingerprint;
        Entry = next;
        if (isSame) return true;
        index.Redefine(definition);
        if (!skipsScan && !all.IsLoading) BeginScan();
        return true;
    }

    /// <summary>Goes on with the build.</summary>
    public void CatchUp(ref SliceBudget budget)
    {
        KeyFeed feed = all.Follow();
        Allowance allowance = default;
        bool isBuilding = !Covers(null);
        for (; _unswept > 0 && !budget.IsSpent; budget.Spend())
        {
            int document = --_unswept;
            if (document < index.Documents.End && index.Documents.IsLive(document) && !HasKey(index.Documents.KeyOf(document)))
                index.Remove(index.Documents.KeyOf(document).ToArray(), ref allowance);
        }

        feed.Scan(ref budget);
        if (_scan?.Advance(ref budget) == true) EndScan();
        if (isBuilding) BuildTicket = index.Ticket;
    }

    /// <summary>Indexes a key that a scan has found, or leaves it to the backlog unless it is small.</summary>
    public void IndexScanned(ReadOnlySpan<byte> key)
    {
        Allowance allowance = Allowance.OfScannedKey;
        index.Update(key, ref allowance);
    }

    public void Drop()
    {
        EndScan();
        IsDropped = true;
    }

    private void EndScan()
    {
        _scan?.Stop();
        _scan = null;
    }

    /// <summary>Takes only the keys that its scan finds: the feed has the changes.</summary>
    private sealed class FirstScan(LiveIndex live) : KeyObserver(live.Type)
    {
        // What it has found is indexed whether there is memory or not, so the builder checks that after this many keys.
        private const int KeysAtOnce = 64;

        private bool _isAdvancing;

        public bool Advance(ref SliceBudget budget)
        {
            _isAdvancing = true;
            CatchUp(ref budget, KeysAtOnce);
            _isAdvancing = false;
            return IsComplete;
        }

        protected override void Changed(EntryRef entry)
        {
            if (_isAdvancing) live.IndexScanned(entry.Key);
        }

        protected override void Removed(EntryRef entry)
        {
        }

        protected override bool FreeSlice(ref SliceBudget budget) => true;
    }
}

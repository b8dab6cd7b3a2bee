using System;
using System.Linq;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Search;
using Hexad.Structures;
using Hexad.Wire.Bus;

namespace Hexad.Searching;

/// <summary>
/// One index, kept in step with the keys of database 0.
///
/// <code>
/// a key is removed   ─▶ leaves the index at once, so that eviction sees the memory
/// a key changes      ─▶ is noted, and indexed when its command has ended (LiveIndexes.Refresh)
/// other contents     ─▶ a sweep removes documents without a key, and a scan indexes every key: cheap for those that are unchanged
/// </code>
/// </summary>
internal sealed class LiveIndex(LiveIndexes all, Database db, CatalogEntry entry, SearchIndex index)
{
    private readonly ObjectType _type = entry.Definition!.On == DocumentType.Json ? ObjectType.Json : ObjectType.Hash;
    private Observer? _observer;
    private bool _isScanning;
    private int _unswept;

    public SearchIndex Index => index;

    public CatalogEntry Entry { get; private set; } = entry;

    public bool IsDropped { get; private set; }

    /// <summary>Counts how often the database has got other contents: a query that has begun before must begin again.</summary>
    public int Generation { get; private set; }

    /// <summary>Whether a command has asked for the running build, which then stops at <c>maxmemory</c>.</summary>
    public bool IsNewBuild { get; private set; }

    /// <summary>Whether a job advances its build.</summary>
    public bool HasBuilder { get; set; }

    /// <summary>Whether it has been searched or written to since this was cleared.</summary>
    public bool WasUsed { get; set; } = true;

    public MonotonicMs UsedAt { get; set; }

    public long QueryCount { get; set; }

    public bool IsFollowing => _observer?.IsOn(db) == true;

    public bool IsComplete => Covers(null);

    public double Progress => IsComplete ? 1 : IsFollowing && _unswept == 0 ? _observer!.Progress : 0;

    /// <summary>Whether some documents may have no key: see <see cref="HasKey"/>.</summary>
    public bool HasLeftovers => _unswept > 0 || _observer is { HasLeftovers: true };

    /// <summary>Whether it has every key of these slots, or of all.</summary>
    public bool Covers(SlotSet? slots) =>
        IsFollowing && _unswept == 0 && (_observer!.IsComplete || (slots is not null && !_observer.Lacks(slots.Has)));

    public bool HasKey(ReadOnlySpan<byte> key) => db.PeekRaw(key) is { Found: true } found && found.Type == _type;

    /// <summary>Begins to observe a database whose keys have never been indexed.</summary>
    public void Begin(bool skipsScan)
    {
        db.Observe(_observer = new Observer(this), reportsExisting: !skipsScan);
        IsNewBuild = !IsComplete;
    }

    /// <summary>Observes the present contents of the database, after a load or SWAPDB.</summary>
    public void Follow()
    {
        if (IsFollowing) return;
        _observer?.Stop();
        db.Observe(_observer = new Observer(this));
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
        if (!skipsScan) _observer?.Rescan();
        IsNewBuild = IsFollowing && !IsComplete;
        return true;
    }

    /// <summary>Goes on with the build; true when it is complete.</summary>
    public bool CatchUp(ref SliceBudget budget)
    {
        Follow();
        for (; _unswept > 0 && !budget.IsSpent; budget.Spend())
        {
            int document = --_unswept;
            if (document < index.Documents.End && index.Documents.IsLive(document) && !HasKey(index.Documents.KeyOf(document)))
                index.Remove(index.Documents.KeyOf(document).ToArray());
        }

        _isScanning = true;
        _observer!.CatchUp(ref budget);
        _isScanning = false;
        IsNewBuild &= !IsComplete;
        return IsComplete;
    }

    public void Update(ReadOnlySpan<byte> key)
    {
        if (TakesChange()) index.Update(key);
    }

    public void Drop()
    {
        _observer?.Stop();
        IsDropped = true;
    }

    private void Changed(ReadOnlySpan<byte> key)
    {
        if (!index.Definition.Covers(key)) return;
        WasUsed = true;
        if (_isScanning) index.Update(key);
        else all.NoteChange(this, key);
    }

    private void Removed(ReadOnlySpan<byte> key)
    {
        if (index.Definition.Covers(key) && TakesChange()) index.Remove(key);
    }

    // After SWAPDB the observer is on another database. Once it has missed a change there, a second SWAPDB must not make it valid again.
    private bool TakesChange()
    {
        if (!IsFollowing) _observer?.Stop();
        return IsFollowing;
    }

    private sealed class Observer(LiveIndex live) : KeyObserver(live._type)
    {
        protected override void Changed(EntryRef entry) => live.Changed(entry.Key);

        protected override void Removed(EntryRef entry) => live.Removed(entry.Key);

        // The index lives as long as its definition.
        protected override bool FreeSlice(ref SliceBudget budget) => true;
    }
}

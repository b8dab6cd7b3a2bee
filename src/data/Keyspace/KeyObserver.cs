using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// Keeps derived data in step with the keys of some types. Every change of such a key is reported, whatever causes it: a command,
/// expiration, eviction, loading or a move of slots. Keys of types that nobody observes cost one test of a bit.
///
/// An observer belongs to the contents of a database, not to its number: it follows SWAPDB, and is freed with the keys after a flush.
/// Whole tables come and go in constant time, so their keys are reported later:
///
/// <code>
/// keys that exist when it begins, a slot that is adopted ─▶ CatchUp, in slices ─▶ Changed     until then: IsComplete is false
/// a slot that is dropped                                 ─▶ the free queue     ─▶ Removed     until then: HasLeftovers
/// </code>
///
/// No edit is open during a report, so an observer may allocate. It must not change the keyspace, nor keep an address: entries move.
/// </summary>
public abstract class KeyObserver
{
    private readonly SortedSet<int> _unseenSlots = [];
    private TableSet? _set;
    private int _scanSlot;
    private ulong _scanCursor;
    private long _keysToScan;
    private long _keysScanned;

    /// <summary>An observer of these types. Strings cannot be observed, since commands change them in place.</summary>
    protected KeyObserver(params ReadOnlySpan<ObjectType> types)
    {
        foreach (ObjectType type in types)
        {
            Invariant.That(type != ObjectType.String);
            Types |= BitOf(type);
        }
    }

    /// <summary>Whether every key has been reported.</summary>
    public bool IsComplete => _unseenSlots.Count == 0;

    /// <summary>An estimate of how far <see cref="CatchUp"/> has come, from 0 to 1. It is 1 only at the end.</summary>
    public double Progress => IsComplete ? 1 : _keysScanned / (Math.Max(_keysScanned, _keysToScan) + 1.0);

    /// <summary>Whether keys of dropped slots have yet to be reported as removed.</summary>
    public bool HasLeftovers => _set is { DetachedSlots: > 0 };

    internal ulong Types { get; }

    /// <summary>Whether it observes what this database has now.</summary>
    public bool IsOn(Database database) => _set == database.Set;

    /// <summary>Whether keys of any wanted slot have yet to be reported, in cluster mode.</summary>
    public bool Lacks(Predicate<int> isWanted)
    {
        foreach (int slot in _unseenSlots)
            if (isWanted(slot)) return true;
        return false;
    }

    /// <summary>Makes <see cref="CatchUp"/> report all keys again.</summary>
    public void Rescan()
    {
        _unseenSlots.Clear();
        if (_set is null) return;
        for (int slot = _set.NextSlot(0); slot >= 0; slot = _set.NextSlot(slot + 1)) Expect(slot);
    }

    /// <summary>
    /// Reports keys that have not been reported, up to about <paramref name="maxKeys"/>; true when none is left. One unit of budget is a
    /// key or a bucket.
    /// </summary>
    public bool CatchUp(ref SliceBudget budget, long maxKeys = long.MaxValue)
    {
        long before = _keysScanned;
        while (!IsComplete && !budget.IsSpent && _keysScanned - before < maxKeys)
        {
            int slot = _unseenSlots.Min;
            if (slot != _scanSlot) (_scanSlot, _scanCursor) = (slot, 0);
            var reporter = new Reporter(this, slot);
            _scanCursor = _set!.Tables.Scan(_set.Table(slot), _scanCursor, ref reporter);
            _keysScanned += reporter.KeyCount;
            budget.SpendSlow(1 + reporter.KeyCount);
            if (_scanCursor == 0) _unseenSlots.Remove(slot);
        }

        return IsComplete;
    }

    /// <summary>Ends the reports. The caller frees what the observer has.</summary>
    public void Stop()
    {
        _set?.Observers.Remove(this);
        Detach();
    }

    /// <summary>
    /// A key is new, or its value or its expiration time may have changed. The same state can be reported more than once.
    /// </summary>
    protected internal abstract void Changed(EntryRef entry);

    /// <summary>A key is removed or overwritten; its value can still be read. It may never have been reported as changed.</summary>
    protected internal abstract void Removed(EntryRef entry);

    /// <summary>Frees some of what the observer has, after all keys were flushed; true when nothing is left.</summary>
    protected internal abstract bool FreeSlice(ref SliceBudget budget);

    internal static ulong BitOf(ObjectType type) => 1UL << (int)type;

    internal bool Observes(ObjectType type) => (Types & BitOf(type)) != 0;

    /// <summary>Whether the slots that come from this set can have anything of interest.</summary>
    internal virtual bool NeedsKeysOf(TableSet source) => true;

    internal void Attach(TableSet set)
    {
        Invariant.That(_set is null);
        _set = set;
    }

    internal void Detach()
    {
        _set = null;
        _unseenSlots.Clear();
    }

    /// <summary>Notes that a slot has a table whose keys have not been reported.</summary>
    internal void Expect(int slot)
    {
        if (IsComplete) (_keysToScan, _keysScanned) = (0, 0);
        _unseenSlots.Add(slot);
        _keysToScan += _set!.Table(slot).Count;
        if (slot == _scanSlot) _scanCursor = 0;
    }

    private struct Reporter(KeyObserver observer, int slot) : IBlockVisitor
    {
        public int KeyCount;

        public void Visit(nint address)
        {
            KeyCount++;
            var entry = new EntryRef(address, slot);
            if (observer.Observes(entry.Type)) observer.Changed(entry);
        }
    }
}

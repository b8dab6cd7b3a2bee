using System;
using System.Collections.Generic;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Memory;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// The contents of one database: its tables (one, or one for each slot), its index of expiries and its counts. SWAPDB
/// exchanges the sets of two databases; FLUSHDB takes the set away and gives the database a new one, in constant time.
///
/// <code>
/// slot → header[slot] → buckets → entries        _groupKeys[slot / 128]: keys of 128 slots together
///                                                expiries: one index for all slots
/// </code>
///
/// A random key of many slots is found by its rank: first the group, then the slot. Two short sums cost a hundred
/// nanoseconds, while a write pays one addition, where a Fenwick tree would pay fourteen.
///
/// Every change of an entry that a snapshot walk has not reached goes through <see cref="Preserve"/> first, and every change of a
/// key is reported to the <see cref="Observers"/>.
/// </summary>
internal sealed class TableSet
{
    private const int GroupSlots = 128;

    private readonly long[] _groupKeys;
    private readonly bool _isIndexed;
    private long[] _slotBytes = [];
    private int[]? _slotConflicts;
    private readonly SortedSet<int> _slotsToIndex = [];
    private Dictionary<int, SnapshotWalk>? _slotWalks;
    private int _indexSlot;
    private ulong _indexCursor;
    private KeyObservers _observers;

    /// <param name="tables">Works with the tables.</param>
    /// <param name="memory">Where the headers and the index are.</param>
    /// <param name="collections">The structures of the values.</param>
    /// <param name="keySlots">The function from key to slot.</param>
    /// <param name="tableCount">One, or the number of slots.</param>
    /// <param name="isIndexed">
    /// Whether keys and fields that expire are found without being asked for. If not, <see cref="TakeSlot"/> can take slots from here.
    /// </param>
    /// <param name="emptyTables">Tables that never change, which stand in until the first key comes; null to allocate at once.</param>
    public TableSet(
        BucketTables<Entry> tables, SlabAllocator memory, Collections collections, KeySlots keySlots, int tableCount, bool isIndexed,
        NativeTable? emptyTables)
    {
        _isIndexed = isIndexed;
        Tables = tables;
        Memory = memory;
        KeySlots = keySlots;
        TableCount = tableCount;
        if (emptyTables is { } shared) First = shared;
        else AllocateTables();
        Expiries = new ExpiryIndex(memory);
        _groupKeys = new long[(tableCount + GroupSlots - 1) / GroupSlots];
        _observers = new KeyObservers(this);
        Parts = new ExpiringParts(this, collections, isIndexed);
        _observers.Add(Parts);
    }

    public BucketTables<Entry> Tables { get; }
    public SlabAllocator Memory { get; }
    public KeySlots KeySlots { get; }
    public NativeTable First { get; private set; }

    /// <summary>False while it has never had a key, and shares its tables with other such sets. Walks leave those alone.</summary>
    public bool OwnsTables => _slotBytes.Length > 0;
    public int TableCount { get; }
    public ExpiryIndex Expiries { get; }
    public ExpiringParts Parts { get; }
    public ref KeyObservers Observers => ref _observers;

    public long KeyCount { get; private set; }
    public long VolatileCount { get; private set; }
    public long ConflictCount { get; private set; }

    /// <summary>
    /// Bytes of the entries and their values, without tables and index. Those of detached slots are included until they are freed.
    /// </summary>
    public long EntryBytes { get; private set; }

    /// <summary>How many slots were taken out and are not freed yet.</summary>
    public int DetachedSlots { get; set; }

    /// <summary>The walk over all tables of this set, if one runs.</summary>
    public SnapshotWalk? WholeWalk { get; set; }

    /// <summary>The number that this set's database had when <see cref="WholeWalk"/> began.</summary>
    public int WalkDatabase { get; set; }

    /// <summary>Whether the set has been flushed away.</summary>
    public bool IsDetached { get; set; }

    /// <summary>The bytes for which a walk answers since the set was flushed away under it.</summary>
    public long KeptBytes { get; set; }

    /// <summary>Whether the set has been given to the free queue.</summary>
    public bool IsReleased { get; set; }

    /// <summary>Whether any walk runs over any of these tables.</summary>
    public bool IsWalked => WholeWalk is not null || _slotWalks is { Count: > 0 };

    public NativeTable Table(int slot) => First.At(slot);

    /// <summary>Adds an entry whose key is not there; it gets the table's epoch and, if it has an expiry, is indexed.</summary>
    public nint Insert(int slot, ulong hash, Entry entry)
    {
        if (!OwnsTables) AllocateTables();
        NativeTable table = First.At(slot);
        entry.Epoch = table.Epoch;
        nint address = Tables.Insert(table, hash, entry.Block);
        KeyCount++;
        Resized(slot, entry.Charge);
        _groupKeys[slot / GroupSlots]++;
        if (ConflictName.IsCopy(entry.Key)) CountConflicts(slot, 1);
        if (entry.HasExpiry) Index(slot, entry);
        if (_observers.Watch(entry)) _observers.Changed(new EntryRef(address, slot));
        return address;
    }

    /// <summary>
    /// Removes an entry from the table and the index; the caller frees it. A snapshot that has not captured it does so first.
    /// </summary>
    public void Unlink(int slot, ulong hash, nint address, Entry entry)
    {
        Preserve(slot, entry);
        if (entry.HasExpiry) Unindex(slot, entry);
        if (_observers.Watch(entry)) _observers.Removed(new EntryRef(address, slot));
        Resized(slot, -entry.Charge);
        Tables.Remove(First.At(slot), hash, address);
        KeyCount--;
        _groupKeys[slot / GroupSlots]--;
        if (ConflictName.IsCopy(entry.Key)) CountConflicts(slot, -1);
    }

    /// <summary>Reports that the value or the expiration time of an entry has changed.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Changed(EntryRef entry)
    {
        if (_observers.Watch(entry.Entry)) _observers.Changed(entry);
    }

    /// <summary>Reports that the value of an entry is about to be replaced by a string.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Overwriting(EntryRef entry)
    {
        if (_observers.Watch(entry.Entry)) _observers.Removed(entry);
    }

    /// <summary>Bytes of a slot's entries and their values.</summary>
    public long BytesOf(int slot) => OwnsTables ? _slotBytes[slot] : 0;

    /// <summary>Notes that an entry has become larger or smaller.</summary>
    public void Resized(int slot, long changeBytes)
    {
        EntryBytes += changeBytes;
        _slotBytes[slot] += changeBytes;
    }

    /// <summary>Puts an entry that has an expiry into the index.</summary>
    public void Index(int slot, Entry entry)
    {
        if (_isIndexed) Expiries.Add(entry);
        VolatileCount++;
        NativeTable table = First.At(slot);
        table.VolatileCount++;
    }

    /// <summary>Removes an entry from the expiry index, before its expiration time changes.</summary>
    public void Unindex(int slot, Entry entry)
    {
        if (entry.IsIndexed) Expiries.Remove(entry);
        VolatileCount--;
        NativeTable table = First.At(slot);
        table.VolatileCount--;
    }

    /// <summary>Called before an entry changes or is removed: a snapshot that has not captured it does so now.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Preserve(int slot, Entry entry)
    {
        NativeTable table = First.At(slot);
        if (!table.IsWalked) return;
        if (entry.Epoch != table.Epoch) WalkAt(slot)!.Capture(this, slot, entry);
    }

    /// <summary>The walk that runs over a slot's table, if one does.</summary>
    public SnapshotWalk? WalkAt(int slot) =>
        _slotWalks is not null && _slotWalks.TryGetValue(slot, out SnapshotWalk? walk) ? walk : WholeWalk;

    /// <summary>Whether the walk over a slot's table lets another one begin there.</summary>
    public bool HandsOver(int slot) => WalkAt(slot) is { } walk && (walk.GivesWay || walk == WholeWalk);

    public void BeginSlotWalk(int slot, SnapshotWalk walk) => (_slotWalks ??= []).Add(slot, walk);

    public void EndSlotWalk(int slot) => _slotWalks!.Remove(slot);

    /// <summary>
    /// Detaches the table of a slot with all its entries. They stay in the expiry index until they are freed or found there.
    /// </summary>
    public NativeTable DetachSlot(int slot)
    {
        NativeTable table = First.At(slot);
        _slotBytes[slot] = 0;
        DetachedSlots++;
        KeyCount -= table.Count;
        _groupKeys[slot / GroupSlots] -= table.Count;
        VolatileCount -= table.VolatileCount;
        CountConflicts(slot, -ConflictsOf(slot));
        NativeTable detached = Tables.CreateArray(1, jitter: false);
        BucketTables<Entry>.Detach(table, detached);
        return detached;
    }

    /// <summary>
    /// Takes over all entries of a slot from another set, which has no index; here the slot must be empty. The table changes hands as a
    /// whole, in constant time. <see cref="IndexTaken"/> looks for what expires later.
    /// </summary>
    public void TakeSlot(TableSet source, int slot)
    {
        Invariant.That(!source._isIndexed);
        if (!OwnsTables) AllocateTables();
        NativeTable table = source.First.At(slot);
        if (Table(slot).IsWalked) WalkAt(slot)!.HandOver(this, slot);
        bool isFollowed = table.IsWalked && source.WholeWalk == WholeWalk;
        if (isFollowed) WholeWalk!.Follow(source, this, slot);
        else if (table.IsWalked) source.WalkAt(slot)!.HandOver(source, slot);
        if (table.VolatileCount > 0) _slotsToIndex.Add(slot);
        if (slot == _indexSlot) _indexCursor = 0;
        source.Count(slot, -table.Count, -table.VolatileCount, -source._slotBytes[slot]);
        Count(slot, table.Count, table.VolatileCount, source._slotBytes[slot]);
        (_slotBytes[slot], source._slotBytes[slot]) = (source._slotBytes[slot], 0);
        CountConflicts(slot, source.ConflictsOf(slot));
        source.CountConflicts(slot, -source.ConflictsOf(slot));
        BucketTables<Entry>.Detach(table, First.At(slot));
        _observers.Adopted(source, slot);
        source.Parts.HasUnindexed &= source.KeyCount > 0;
    }

    /// <summary>
    /// Puts what expires in slots that were taken over into the indexes. Until that is done, it expires only when somebody asks for it.
    /// </summary>
    public void IndexTaken(ref SliceBudget budget)
    {
        var indexer = new Indexer(this);
        while (_slotsToIndex.Count > 0 && !budget.IsSpent)
        {
            int slot = _slotsToIndex.Min;
            if (slot != _indexSlot) (_indexSlot, _indexCursor) = (slot, 0);
            _indexCursor = Tables.Scan(First.At(slot), _indexCursor, ref indexer);
            budget.Spend();
            if (_indexCursor == 0) _slotsToIndex.Remove(slot);
        }

        Parts.CatchUp(ref budget);
    }

    public void AllocateTables()
    {
        Invariant.That(!OwnsTables);
        _slotBytes = new long[TableCount];
        First = Tables.CreateArray(TableCount, jitter: TableCount > 1);
    }

    private void Count(int slot, long keys, long volatiles, long bytes)
    {
        KeyCount += keys;
        _groupKeys[slot / GroupSlots] += keys;
        VolatileCount += volatiles;
        EntryBytes += bytes;
    }

    private int ConflictsOf(int slot) => _slotConflicts?[slot] ?? 0;

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void CountConflicts(int slot, int change)
    {
        if (change == 0) return;
        (_slotConflicts ??= new int[TableCount])[slot] += change;
        ConflictCount += change;
    }

    /// <summary>An entry of a detached slot is about to be freed.</summary>
    public void Forget(nint address, Entry entry)
    {
        if (_observers.Watch(entry)) _observers.Dropped(address);
        if (entry.IsIndexed) Expiries.Remove(entry);
        EntryBytes -= entry.Charge;
    }

    /// <summary>The slot that the key of this rank, 0 to <see cref="KeyCount"/> - 1, is in.</summary>
    public int SlotOfRank(long rank)
    {
        if (TableCount == 1) return 0;
        int group = 0;
        for (; rank >= _groupKeys[group]; group++) rank -= _groupKeys[group];
        int slot = group * GroupSlots;
        for (; rank >= First.At(slot).Count; slot++) rank -= First.At(slot).Count;
        return slot;
    }

    /// <summary>The first slot from this one on that has keys, or -1.</summary>
    public int NextSlot(int slot)
    {
        while (slot < TableCount)
        {
            if (slot % GroupSlots == 0 && _groupKeys[slot / GroupSlots] == 0) slot += GroupSlots;
            else if (First.At(slot).Count == 0) slot++;
            else return slot;
        }

        return -1;
    }

    public void Validate()
    {
        long keys = 0, volatiles = 0, bytes = 0, conflicts = 0;
        for (int slot = 0; slot < TableCount; slot++)
        {
            NativeTable table = First.At(slot);
            if (table.Count == 0 && table.VolatileCount == 0) continue;
            Tables.Validate(table);
            keys += table.Count;
            volatiles += table.VolatileCount;
            Summer inSlot = SumsOf(table);
            Invariant.That(inSlot.Bytes == _slotBytes[slot]);
            Invariant.That(inSlot.Conflicts == ConflictsOf(slot));
            bytes += inSlot.Bytes;
            conflicts += inSlot.Conflicts;
        }

        long grouped = 0;
        foreach (long group in _groupKeys) grouped += group;
        Parts.Fields?.Validate();
        Parts.Producers?.Validate();
        Invariant.That(keys == KeyCount);
        Invariant.That(grouped == KeyCount);
        Invariant.That(volatiles == VolatileCount);
        Invariant.That(conflicts == ConflictCount);
        Invariant.That(bytes == EntryBytes || (DetachedSlots > 0 && bytes < EntryBytes));
        Invariant.That(Expiries.Count >= VolatileCount || HasUnindexed);
        Expiries.Validate();
    }

    private bool HasUnindexed => !_isIndexed || _slotsToIndex.Count > 0;

    private Summer SumsOf(NativeTable table)
    {
        var summer = new Summer(this);
        ulong cursor = 0;
        do cursor = Tables.Scan(table, cursor, ref summer); while (cursor != 0);
        return summer;
    }

    private readonly struct Indexer(TableSet set) : IBlockVisitor
    {
        public void Visit(nint address)
        {
            var entry = new Entry(NativeTable.BlockAt(address));
            if (entry.HasExpiry && !entry.IsIndexed) set.Expiries.Add(entry);
        }
    }

    private struct Summer(TableSet set) : IBlockVisitor
    {
        public long Bytes;
        public int Conflicts;

        public void Visit(nint address)
        {
            var entry = new Entry(NativeTable.BlockAt(address));
            Bytes += entry.Charge;
            if (ConflictName.IsCopy(entry.Key)) Conflicts++;
            set.Parts.Validate(entry);
        }
    }
}

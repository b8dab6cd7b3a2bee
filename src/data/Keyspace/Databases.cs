using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Memory;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// All databases of one node, and what they share: memory, hash seed, time, eviction settings, snapshot walks and
/// background work. The engine sets <see cref="Now"/> when the time advances; callers work on a <see cref="Database"/>.
/// </summary>
public sealed class Databases : IDisposable
{
    /// <summary>The largest block that is not allocated with malloc.</summary>
    public const int MaxOwnBlockBytes = SlabAllocator.MaxOwnBytes;

    private readonly FreeQueue _freeQueue;
    private readonly EvictionPool _pool;
    private readonly List<SnapshotWalk> _walks = [];
    private readonly ActiveExpiration _expiration;
    private readonly LargeMoves _moves;
    private readonly NativeTable? _emptyTables;
    private Database[] _databases;
    private long _detachedSetBytes;
    private bool _isEditing;
    private int _defragDatabase;
    private ulong _defragCursor;
    private long _movedKeys;
    private long _keptKeys;

    /// <summary>An empty keyspace. The hash seed and all sampling come from <paramref name="random"/>.</summary>
    public Databases(KeyspaceSettings settings, NodeOptions options, SeededRandom random, IKeyspaceEvents events)
    {
        Invariant.That(settings.DatabaseCount >= 1 && (!settings.ClusterMode || settings.DatabaseCount <= FirstHidden));
        SelectableCount = VisibleCount = settings.DatabaseCount;
        Settings = settings;
        Eviction = new EvictionSettings(options);
        SeededRandom = random;
        Events = events;
        Memory = new SlabAllocator(settings.HugePages);
        var hasher = options.HashSeed.Length == 0 ? new KeyHasher(random) : KeyHasher.OfSeed(options.HashSeed);
        Tables = new BucketTables<Entry>(Memory, hasher);
        Clock = new AccessClock(Eviction, random);
        Collections = new Collections(Memory, hasher);
        _freeQueue = new FreeQueue(Tables, this);
        _pool = new EvictionPool(this);
        _expiration = new ActiveExpiration(this, FrozenKeys.KeeperOf(this));
        _moves = new LargeMoves(this);
        ValueWalks = new ValueWalks(this);
        if (settings is { ClusterMode: true, DatabaseCount: > 1 }) _emptyTables = Tables.CreateArray(SlotIndex.Count, jitter: false);
        _databases = MakeEmpty();
    }

    /// <summary>The structures of collections.</summary>
    public Collections Collections { get; }

    public KeySlots KeySlots { get; } = new();
    public long SwapCount { get; private set; }

    /// <summary>What this keyspace was made with.</summary>
    public KeyspaceSettings Settings { get; }

    /// <summary>The wall-clock time of the running command: what expiry and access times are judged by.</summary>
    public UnixMs Now
    {
        get => Clock.Now;
        set => Clock.Now = value;
    }

    /// <summary>The options of eviction.</summary>
    public EvictionSettings Eviction { get; }

    /// <summary>How many databases clients know.</summary>
    public int VisibleCount { get; }

    /// <summary>How many of them clients may select or write to; fewer while a single shard becomes an ordinary cluster.</summary>
    public int SelectableCount { get; set; }

    /// <summary>
    /// In cluster mode, each database has a hidden one beside it: slots that are on their way to this node, or to its primary. Snapshots
    /// and the replication stream treat it as any other. Its keys do not expire here: their present owner decides about them.
    /// </summary>
    public Database Incoming(int index)
    {
        Invariant.That(_databases.Length > VisibleCount);
        return _databases[VisibleCount + index].With(ExpiredKeys.Ignore);
    }

    /// <summary>Outside cluster mode: adds the hidden databases for the log of a cluster node, or removes them with their keys.</summary>
    public void SetIncoming(bool exists)
    {
        if (Settings.ClusterMode || VisibleCount > FirstHidden) return;
        foreach (Database database in _databases.AsSpan(VisibleCount)) Discard(database.Set, FreeMode.Now);
        Array.Resize(ref _databases, exists ? 2 * VisibleCount : VisibleCount);
        for (int i = VisibleCount; i < _databases.Length; i++) _databases[i] = new Database(this, FirstHidden + i - VisibleCount);
        (_defragDatabase, _defragCursor) = (0, 0);
    }

    /// <summary>How many keys have come for slots that are on their way.</summary>
    public long IncomingCount => KeyCountOf(_databases.AsSpan(VisibleCount));

    /// <summary>All databases, the hidden ones last.</summary>
    public ReadOnlySpan<Database> All => _databases;

    /// <summary>The databases that clients know.</summary>
    public ReadOnlySpan<Database> Visible => _databases.AsSpan(0, VisibleCount);

    /// <summary>The database with this number, as a client of a primary sees it.</summary>
    public Database this[int index] => _databases[PositionOf(index)];

    /// <summary>Whether there is a database with this number, a hidden one perhaps.</summary>
    public bool Has(long index) =>
        index >= 0 && (index < VisibleCount || (index >= FirstHidden && index < FirstHidden + _databases.Length - VisibleCount));

    /// <summary>Whether hidden databases have numbers like this.</summary>
    public static bool IsHidden(int index) => index >= FirstHidden;

    /// <summary>Where a database is in an array like that of <see cref="MakeStaging"/>.</summary>
    public int PositionOf(int index) => index < VisibleCount ? index : VisibleCount + index - FirstHidden;

    /// <summary>How many keys a slot has in all databases.</summary>
    public long CountInSlot(SlotIndex slot)
    {
        long count = 0;
        foreach (Database database in Visible) count += database.CountInSlot(slot);
        return count;
    }

    /// <summary>The memory of a slot's keys and values in all databases.</summary>
    public long BytesInSlot(SlotIndex slot)
    {
        long bytes = 0;
        foreach (Database database in Visible) bytes += database.BytesInSlot(slot);
        return bytes;
    }

    /// <summary>The keys of all databases, the hidden ones included.</summary>
    public long KeyCount => KeyCountOf(_databases);

    /// <summary>
    /// Bytes allocated for keys, values, tables and indexes, exactly. Removed data counts until it is freed, except data that is kept for
    /// snapshot walks alone.
    /// </summary>
    public long UsedBytes => Memory.UsedBytes - DetachedForWalksBytes;

    /// <summary>
    /// Bytes that the process took from the system for <see cref="UsedBytes"/>: the difference is fragmentation and room kept.
    /// </summary>
    public long ReservedBytes => Memory.ReservedBytes;

    /// <summary>
    /// Bytes that snapshot walks hold: old values that were handed over and not fetched yet, and the entries of
    /// databases and slots that were flushed away and are kept for a walk alone.
    /// </summary>
    public long SnapshotHeldBytes
    {
        get
        {
            long bytes = DetachedForWalksBytes;
            foreach (SnapshotWalk walk in _walks) bytes += walk.HeldBytes;
            return bytes;
        }
    }

    /// <summary>How many keys wait to be freed (INFO <c>lazyfree_pending_objects</c>).</summary>
    public long PendingFreeCount => _freeQueue.PendingCount;

    /// <summary>A flush of more than this is freed in slices, whatever its <see cref="FreeMode"/>.</summary>
    public long MaxBytesFreedAtOnce { get; set; } = long.MaxValue;

    /// <summary>Exchanges the contents of two databases (SWAPDB). Running snapshots keep the old numbers.</summary>
    public void Swap(int first, int second)
    {
        (_databases[first].Set, _databases[second].Set, SwapCount) = (_databases[second].Set, _databases[first].Set, SwapCount + 1);
        // The memory of an empty node includes them.
        if (!_databases[0].Set.OwnsTables) _databases[0].Set.AllocateTables();
    }

    /// <summary>Empties all databases.</summary>
    public void Flush(FreeMode mode)
    {
        foreach (Database database in _databases) database.Flush(mode);
    }

    /// <summary>Empties all databases that clients know (FLUSHALL).</summary>
    public void FlushVisible(FreeMode mode)
    {
        for (int i = 0; i < VisibleCount; i++) _databases[i].Flush(mode);
    }

    /// <summary>
    /// Makes a second set of empty databases for staging: data is loaded into them while the live ones serve. They end with
    /// <see cref="TakeOver"/> or <see cref="DropStaging"/>.
    /// </summary>
    public Database[] MakeStaging() => MakeEmpty();

    /// <summary>Swaps the staging databases in and frees the old data.</summary>
    public void TakeOver(Database[] staging, FreeMode mode)
    {
        Invariant.That(staging.Length == _databases.Length);
        for (int i = 0; i < staging.Length; i++) (_databases[i].Set, staging[i].Set) = (staging[i].Set, _databases[i].Set);
        DropStaging(staging, mode);
    }

    /// <summary>Frees staging databases.</summary>
    public void DropStaging(Database[] staging, FreeMode mode)
    {
        foreach (Database database in staging) Discard(database.Set, mode);
    }

    /// <summary>
    /// Whether a key has this type, which is one after streams. Flushed keys count until they are freed, and so do staged ones.
    /// </summary>
    public bool Holds(ObjectType type) => Collections.NativeCountOf(type) > 0;

    /// <summary>Whether any stream has what only Redis 8.8 reads.</summary>
    public bool HasExtendedStreams => Collections.Streams.ExtendedCount > 0;

    /// <summary>Whether fields of any hash expire.</summary>
    public bool HasExpiringFields => Array.Exists(_databases, static database => database.Set.Parts.HasFields);

    /// <summary>
    /// Frees some of what waits to be freed, and then returns memory to the system if much is unused; true when nothing is left to do.
    /// </summary>
    public bool FreeSlice(ref SliceBudget budget)
    {
        const int UnitsPerTrim = 100;
        if (!_freeQueue.FreeSlice(ref budget)) return false;
        while (Memory.KeepsTooMuch)
        {
            if (budget.IsSpent) return false;
            Memory.TrimNext();
            budget.Spend(UnitsPerTrim);
        }

        return true;
    }

    /// <summary>Lets <see cref="FreeSlice"/> return the memory of values that were freed before the last call.</summary>
    public void AgeUnusedMemory() => Memory.Age();

    /// <summary>Returns memory that is kept for later allocations to the system (MEMORY PURGE).</summary>
    public void ReturnUnusedMemory() => Memory.Trim();

    /// <summary>See <see cref="SlabAllocator.ArenaCount"/>.</summary>
    public int ArenaCount => Memory.ArenaCount;

    /// <summary>See <see cref="SlabAllocator.PrepareGrowth"/>.</summary>
    public Func<bool>? PrepareGrowth() => Memory.PrepareGrowth();

    /// <summary>Whether the tables of keys get smaller when keys go (DEBUG DICT-RESIZING).</summary>
    public bool TablesShrink
    {
        get => Tables.Shrinks;
        set => Tables.Shrinks = value;
    }

    /// <summary>Moves some buckets of tables that are growing or shrinking; true when none is.</summary>
    public bool RehashSlice(ref SliceBudget budget) => Tables.RehashSlice(ref budget);

    /// <summary>
    /// Active defragmentation: moves entries out of sparse pages, so that these can be returned to the system. Each slice continues where
    /// the last one ended; true when a pass over all databases is complete. One unit of budget is an entry or a node looked at. Handles
    /// are invalid afterwards.
    /// </summary>
    public bool DefragSlice(ref SliceBudget budget)
    {
        while (!budget.IsSpent)
        {
            if (!_moves.Slice(ref budget)) return false;
            _defragCursor = _databases[_defragDatabase].Defrag(_defragCursor, ref budget);
            if (_defragCursor != 0) continue;
            _defragDatabase = (_defragDatabase + 1) % _databases.Length;
            if (_defragDatabase == 0) return _moves.Slice(ref budget);
        }

        return false;
    }

    /// <summary>What defragmentation has moved since the start, and what it has looked at and left.</summary>
    public DefragCounts Defragmented => new(Memory.RelocatedCount, Memory.KeptCount, _movedKeys, _keptKeys);

    internal void CountDefrag(int seenKeys, int movedKeys)
    {
        _movedKeys += movedKeys;
        _keptKeys += seenKeys - movedKeys;
    }

    /// <summary>
    /// Removes expired keys and reports each, until none is left or the budget is spent; returns the number removed. Keys that have not
    /// expired cost nothing. One unit of budget is a removed key or a step in the index. Only for a primary.
    /// </summary>
    public int ActiveExpireSlice(ref SliceBudget budget) => _expiration.Slice(ref budget);

    /// <summary>
    /// Removes the key that the eviction policy likes least among those sampled, and reports it; false when the policy
    /// allows no key to go. The caller compares <see cref="UsedBytes"/> with its limit and calls again.
    /// </summary>
    public bool EvictOne() => !Eviction.IsImporting && _pool.EvictOne();

    /// <summary>Whether the last eviction has passed over a key because its slot is frozen.</summary>
    public bool HasSparedFrozen => !Eviction.IsImporting && _pool.HasSpared;

    /// <summary>The slots in which nothing expires or is evicted; null if there are none.</summary>
    public IFrozenKeys? Frozen { get; set; }

    /// <summary>Begins a snapshot of all databases as they are now. None may be running over any of their tables.</summary>
    public SnapshotWalk StartWalk()
    {
        Invariant.That(CanStartWalk);
        SnapshotWalk walk = NewWalk();
        walk.BeginAll(_walks);
        return walk;
    }

    /// <summary>
    /// Begins a snapshot of one slot in all databases, in cluster mode. A walk that runs over it hands the slot over first, by
    /// copying it whole; see <see cref="WouldDelayWalk"/>.
    /// </summary>
    public SnapshotWalk StartWalk(SlotIndex slot)
    {
        Invariant.That(Settings.ClusterMode);
        SnapshotWalk walk = NewWalk();
        walk.BeginSlot(slot.Value);
        return walk;
    }

    /// <summary>Whether a walk over all databases can be started.</summary>
    public bool CanStartWalk => !ValueWalks.Any
        && (_walks.TrueForAll(static walk => walk.GivesWay) || Array.TrueForAll(_databases, static database => !database.Set.IsWalked));

    /// <summary>Whether a walk over a slot has to wait: for a single value, or for a walk that would hand over more or never.</summary>
    public bool WouldDelayWalk(SlotIndex slot, long handOverBytes)
    {
        foreach (Database it in Visible)
            if (it.Set.Table(slot.Value).IsWalked) handOverBytes = it.Set.HandsOver(slot.Value) ? handOverBytes - it.BytesInSlot(slot) : -1;
        return handOverBytes < 0 || ValueWalks.Any;
    }

    /// <summary>The walks over single values.</summary>
    public ValueWalks ValueWalks { get; }

    /// <summary>Gives all memory back; the keyspace may not be used afterwards.</summary>
    public void Dispose()
    {
        while (_walks.Count > 0) _walks[^1].Cancel();
        MaxBytesFreedAtOnce = long.MaxValue;
        Flush(FreeMode.Now);
        foreach (Database database in _databases) Discard(database.Set, FreeMode.Now);
        if (_emptyTables is { } shared) Tables.FreeArray(shared, SlotIndex.Count);
        Memory.Dispose();
    }

    /// <summary>
    /// Gives the memory back without looking at the data, which is broken. Blocks over <see cref="MaxOwnBlockBytes"/> are lost: nothing can
    /// be relied on to find them.
    /// </summary>
    public void Abandon() => Memory.Dispose();

    /// <summary>Checks every structure of every database. For tests and the simulator: it looks at every key.</summary>
    public void Validate()
    {
        Memory.Validate();
        foreach (Database database in _databases) database.Set.Validate();
    }

    /// <summary>The hidden databases have numbers from here on, so that they mean the same in every file and stream.</summary>
    internal const int FirstHidden = 1 << 15;

    internal SeededRandom SeededRandom { get; }
    internal IKeyspaceEvents Events { get; }
    internal SlabAllocator Memory { get; }
    internal BucketTables<Entry> Tables { get; }
    internal AccessClock Clock { get; }

    // The tables of all slots take half a megabyte, and most databases after the first are never used.
    internal TableSet CreateSet(int database) =>
        new(Tables, Memory, Collections, KeySlots, Settings.ClusterMode ? SlotIndex.Count : 1, isIndexed: database < VisibleCount,
            database is 0 or FirstHidden ? null : _emptyTables);

    internal void BeginEdit()
    {
        Invariant.That(!_isEditing);
        _isEditing = true;
    }

    internal void EndEdit()
    {
        Invariant.That(_isEditing);
        _isEditing = false;
        Collections.Memory.Guard = null;
        Collections.Memory.Mark = 0; // That of a collection that is made.
    }

    /// <summary>
    /// A collection is about to change: a snapshot that has not captured all of it is notified of each node, or captures the rest now.
    /// </summary>
    internal void GuardEdit(nint root)
    {
        Collections.Memory.Mark = Collections.HeaderOf(root).Mark;
        if (CaptureOf(root, out _) is not CollectionCapture capture) return;
        if (capture.IsByNode) Collections.Memory.Guard = capture;
        else FinishCapture(root);
    }

    /// <summary>Captures the rest of a collection at once if a snapshot still needs it.</summary>
    internal void FinishCapture(nint root)
    {
        foreach (SnapshotWalk walk in _walks) walk.Finish(root);
    }

    /// <summary>Frees a large value without a key when its capture has ended.</summary>
    internal void FreeOrphan(LargeCapture capture) => capture.Free(_freeQueue);

    /// <summary>Bytes of a string are about to be overwritten: a snapshot that has not captured them does so first.</summary>
    internal void BeforeWriting(Entry entry, long from, long count)
    {
        if (_walks.Count > 0 && CaptureOf(entry) is { } capture) capture.BeforeWriting(from, count);
    }

    /// <summary>Resizes a string that has a separate block. A snapshot that is capturing it is notified of the new address.</summary>
    internal void ResizeOutside(Entry entry, int length)
    {
        SnapshotWalk? walk = null;
        var capture = _walks.Count > 0 && entry.IsOutside ? CaptureOf(entry.LargeAddress, out walk) as StringCapture : null;
        entry.ResizeOutside(Memory, length);
        if (capture is not null) walk!.Moved(capture, entry.Blob);
    }

    /// <summary>Frees the separate block of a string, or leaves it to a snapshot that has not captured it.</summary>
    internal void FreeOutside(Entry entry)
    {
        if (_walks.Count > 0 && CaptureOf(entry.LargeAddress, out SnapshotWalk? walk) is { } capture) walk!.Orphan(capture);
        else entry.FreeOutside(Memory);
    }

    /// <summary>The unfinished capture of a long string, if there is one.</summary>
    internal StringCapture? CaptureOf(Entry entry) => entry.IsOutside ? CaptureOf(entry.LargeAddress, out _) as StringCapture : null;

    private static long KeyCountOf(ReadOnlySpan<Database> databases)
    {
        long count = 0;
        foreach (Database database in databases) count += database.KeyCount;
        return count;
    }

    private Database[] MakeEmpty()
    {
        var made = new Database[Settings.ClusterMode ? 2 * VisibleCount : VisibleCount];
        for (int i = 0; i < made.Length; i++) made[i] = new Database(this, i < VisibleCount ? i : FirstHidden + i - VisibleCount);
        return made;
    }

    private LargeCapture? CaptureOf(nint address, out SnapshotWalk? owner)
    {
        foreach (SnapshotWalk walk in _walks)
        {
            owner = walk;
            if (walk.CaptureOf(address) is { } capture) return capture;
        }

        owner = null;
        return null;
    }

    /// <summary>
    /// Frees an entry that has been removed from its table. Large collections are freed in slices, long strings if the mode allows it:
    /// no command waits for millions of elements to be freed.
    /// </summary>
    internal void Free(Entry entry, FreeMode mode)
    {
        if (entry.IsCollection)
        {
            (ObjectType type, nint root) = (entry.Type, entry.Root);
            entry.FreeBlock(Memory);
            FreeCollection(type, root, mode);
        }
        else if (_walks.Count > 0 && CaptureOf(entry) is not null)
        {
            FreeOutside(entry);
            entry.FreeBlock(Memory);
        }
        else if (mode == FreeMode.Later && entry.IsOutside && entry.ValueLength > FreeQueue.LongBytes)
            _freeQueue.Add(entry.FreeAndTakeOutside(Memory));
        else entry.Free(Memory);
    }

    /// <summary>Frees a collection that no entry has any more.</summary>
    internal void FreeCollection(ObjectType type, nint root, FreeMode mode = FreeMode.Now)
    {
        if (CaptureOf(root, out SnapshotWalk? walk) is { } capture) walk!.Orphan(capture);
        else _freeQueue.FreeCollection(type, root, mode);
    }

    /// <summary>Duplicates the collection of an entry that was copied from another.</summary>
    internal void DuplicateCollection(Entry source, Entry copied)
    {
        // The nodes keep the marks of the originals, which may be captured in part.
        CollectionHeader original = source.Header;
        Collections.Memory.Mark = original.Mark;
        long before = Memory.UsedBytes;
        copied.Root = Collections.Of(source.Type).Duplicate(source.Root);
        if (source.Encoding == ObjectEncoding.Native) Collections.NativeCountOf(source.Type)++;
        ref CollectionHeader header = ref copied.Header;
        header.ChargeBytes = Memory.UsedBytes - before;
        header.Mark = original.Mark;
        header.AbandonedWalks = (byte)Math.Min(byte.MaxValue, original.AbandonedWalks + 1);
        Collections.Memory.Mark = 0;
    }

    /// <summary>Moves the blocks of a collection to fuller pages where there are such: of a large one later, in slices.</summary>
    internal void RelocateCollection(int database, Entry entry)
    {
        const int AtOnceBytes = 16 * 1024;
        if (entry.Header.ChargeBytes > AtOnceBytes)
        {
            _moves.Add(database, entry);
            return;
        }

        if (!MayMove(entry.Root)) return;
        SliceBudget budget = SliceBudget.Unlimited;
        nint root = entry.Root;
        ulong cursor = 0;
        do cursor = Collections.Of(entry.Type).Relocate(ref root, cursor, ref budget); while (cursor != 0);
        entry.Root = root;
    }

    /// <summary>
    /// Whether blocks of a collection may move: not while it is being captured, since captures use the addresses of nodes.
    /// </summary>
    internal bool MayMove(nint root) => CaptureOf(root, out _) is null;

    /// <summary>Frees a set that no database has any more, or leaves it to the walks that run over it.</summary>
    internal void Discard(TableSet set, FreeMode mode)
    {
        set.IsDetached = true;
        set.Observers.Detach();
        if (set.IsWalked) _detachedSetBytes += set.KeptBytes = set.EntryBytes;
        Release(set);
        if (mode == FreeMode.Now) FreeAll();
    }

    /// <summary>Frees the table of one slot, or leaves it to the walk that runs over it.</summary>
    internal void DiscardSlot(TableSet set, int slot, FreeMode mode)
    {
        SnapshotWalk? walk = set.Table(slot).IsWalked ? set.WalkAt(slot) : null;
        long entryBytes = set.BytesOf(slot);
        NativeTable table = set.DetachSlot(slot);
        if (walk is not null) walk.Adopt(set, slot, table, entryBytes);
        else _freeQueue.Add(table, set, entryBytes);
        if (mode == FreeMode.Now) FreeAll();
    }

    /// <summary>Frees a set that was flushed away when no walk needs it any more.</summary>
    internal void Release(TableSet set)
    {
        if (!set.IsDetached || set.IsWalked || set.IsReleased) return;
        set.IsReleased = true;
        _detachedSetBytes -= set.KeptBytes;
        _freeQueue.Add(set);
    }

    /// <summary>A walk has no use any more for a table that it adopted.</summary>
    internal void Release(NativeTable table, TableSet set, long entryBytes) => _freeQueue.Add(table, set, entryBytes);

    internal SnapshotWalk NewWalk()
    {
        _walks.Add(new SnapshotWalk(this));
        return _walks[^1];
    }

    internal bool IsBeingCaptured(Entry entry) => entry.IsCollection ? !MayMove(entry.Root) : CaptureOf(entry) is not null;

    internal void Forget(SnapshotWalk walk) => _walks.Remove(walk);

    private long DetachedForWalksBytes
    {
        get
        {
            long bytes = _detachedSetBytes;
            foreach (SnapshotWalk walk in _walks) bytes += walk.DetachedBytes;
            return bytes;
        }
    }

    private void FreeAll()
    {
        if (_freeQueue.WaitingBytes > MaxBytesFreedAtOnce) return;
        SliceBudget budget = SliceBudget.Unlimited;
        _freeQueue.FreeSlice(ref budget);
    }
}

using System;
using System.Collections.Generic;
using Hexad.Memory;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// What is freed in the background: the tables of a database after FLUSHDB, single tables of dropped slots, large collections, and long
/// strings, a megabyte at a time, since freeing 512 MB in one call takes some 15 ms.
///
/// Commands can replace values faster than slices free them, and no slice runs within a script. So while more than a few megabytes wait,
/// a caller that adds something first frees as much, if memory has grown by that since the backlog began. Removing many values costs no
/// more for it; replacing them costs about twice what it took to build them.
/// </summary>
internal sealed class FreeQueue(BucketTables<Entry> tables, Databases all)
{
    /// <summary>Collections that take more than this are worth slicing.</summary>
    public const int LargeCollectionBytes = 64 * 1024;

    /// <summary>
    /// With <see cref="FreeMode.Later"/> (UNLINK and the lazyfree options), collections larger than this are freed in the background and
    /// counted as such.
    /// </summary>
    public const int LaterCollectionBytes = 4 * 1024;

    /// <summary>Strings longer than this are worth slicing.</summary>
    public const int LongBytes = 2 * 1024 * 1024;

    private const int PieceBytes = 1024 * 1024;
    private const int UnitsPerPiece = 100;
    private const long MaxBacklogBytes = 4L << 20;
    private const int UnitsPerLook = 64;

    // Upper estimates of what a table takes besides its entries.
    private const int BytesPerTable = 64, BytesPerKey = 64;

    private readonly Queue<Waiting> _queue = new();
    private readonly Stack<(nint Block, nuint Bytes)> _long = new();
    private readonly Stack<(ICollection Structure, nint Root)> _collections = new();
    private long _position;
    private int _slot;
    private long _waitingBytes;
    private long _usedBeforeBacklog;
    private bool _isFreeing;

    private readonly record struct Waiting(TableSet Set, NativeTable Single, bool IsSingle);

    /// <summary>How many keys wait.</summary>
    public long PendingCount { get; private set; }

    /// <summary>About how much memory they take.</summary>
    public long WaitingBytes => _waitingBytes;

    /// <summary>Frees a collection, at once if it is small for how it was asked for.</summary>
    public void FreeCollection(ObjectType type, nint root, FreeMode mode = FreeMode.Now)
    {
        ICollection structure = all.Collections.Of(type);
        if (type > ObjectType.Stream) all.Collections.NativeCountOf(type)--;
        long bytes = all.Collections.HeaderOf(root).ChargeBytes;
        if (bytes > (mode == FreeMode.Later ? LaterCollectionBytes : LargeCollectionBytes))
        {
            Admit(bytes);
            PendingCount++;
            _collections.Push((structure, root));
            return;
        }

        SliceBudget budget = SliceBudget.Unlimited;
        structure.FreeSlice(root, ref budget);
    }

    /// <summary>Takes over the block of a long string.</summary>
    public void Add((nint Block, nuint Bytes) longBlock)
    {
        Admit((long)longBlock.Bytes);
        PendingCount++;
        _long.Push(longBlock);
    }

    /// <summary>Takes over a set that was flushed away.</summary>
    public void Add(TableSet set)
    {
        Admit(set.EntryBytes + set.KeyCount * BytesPerKey + (set.OwnsTables ? set.TableCount : 0) * BytesPerTable);
        PendingCount += set.KeyCount;
        set.Expiries.Clear();
        _queue.Enqueue(new Waiting(set, default, false));
    }

    /// <summary>
    /// Adds a table that was detached from a set. If the set is still in use, freed entries are removed from its expiry index.
    /// </summary>
    public void Add(NativeTable single, TableSet set, long entryBytes)
    {
        Admit(entryBytes + single.Count * BytesPerKey + BytesPerTable);
        PendingCount += single.Count;
        _queue.Enqueue(new Waiting(set, single, true));
    }

    /// <summary>Frees some; true when nothing is left.</summary>
    public bool FreeSlice(ref SliceBudget budget)
    {
        long usedBefore = all.Memory.UsedBytes;
        _isFreeing = true;
        bool isEmpty = FreeSome(ref budget);
        _isFreeing = false;
        _waitingBytes = isEmpty ? 0 : Math.Max(0, _waitingBytes - (usedBefore - all.Memory.UsedBytes));
        return isEmpty;
    }

    private void Admit(long bytes)
    {
        // The values in a table were counted with it.
        if (_isFreeing) return;
        if (_waitingBytes <= MaxBacklogBytes) _usedBeforeBacklog = all.Memory.UsedBytes;
        long target = Math.Max(_usedBeforeBacklog, all.Memory.UsedBytes - bytes);
        while (_waitingBytes > MaxBacklogBytes && all.Memory.UsedBytes > target)
        {
            var budget = new SliceBudget(UnitsPerLook);
            FreeSlice(ref budget);
        }

        _waitingBytes += bytes;
    }

    private bool FreeSome(ref SliceBudget budget)
    {
        if (!FreeValues(ref budget)) return false;
        while (_queue.TryPeek(out Waiting waiting))
        {
            if (!(waiting.IsSingle ? FreeSingle(waiting, ref budget) : FreeSet(waiting.Set, ref budget))) return false;
            _queue.Dequeue();
        }

        return FreeValues(ref budget);
    }

    private bool FreeValues(ref SliceBudget budget)
    {
        while (_long.Count > 0)
        {
            if (budget.IsSpent) return false;
            budget.Spend(UnitsPerPiece);
            ShortenLong();
        }

        while (_collections.TryPeek(out (ICollection Structure, nint Root) first))
        {
            if (budget.IsSpent) return false;
            if (!first.Structure.FreeSlice(first.Root, ref budget)) return false;
            _collections.Pop();
            PendingCount--;
        }

        return true;
    }

    private void ShortenLong()
    {
        (nint block, nuint bytes) = _long.Pop();
        if (bytes > PieceBytes)
        {
            _long.Push((all.Memory.Reallocate(block, bytes, bytes - PieceBytes), bytes - PieceBytes));
            return;
        }

        all.Memory.Free(block, bytes);
        PendingCount--;
    }

    private bool FreeSet(TableSet set, ref SliceBudget budget)
    {
        if (!set.Observers.FreeSlice(ref budget)) return false;
        if (!set.OwnsTables) return true;
        for (; _slot < set.TableCount; _slot++)
        {
            if (!FreeTable(set.Table(_slot), null, ref budget)) return false;
        }

        _slot = 0;
        tables.FreeArray(set.First, set.TableCount);
        return true;
    }

    private bool FreeSingle(Waiting waiting, ref SliceBudget budget)
    {
        if (!FreeTable(waiting.Single, waiting.Set.IsDetached ? null : waiting.Set, ref budget)) return false;
        tables.FreeArray(waiting.Single, 1);
        waiting.Set.DetachedSlots--;
        return true;
    }

    private bool FreeTable(NativeTable table, TableSet? owner, ref SliceBudget budget)
    {
        var freer = new Freer(all, owner);
        long before = table.Count;
        bool done = tables.FreeSlice(table, ref _position, ref budget, ref freer);
        PendingCount -= before - table.Count;
        if (done) _position = 0;
        return done;
    }

    /// <summary>Frees entries; where the set that they were in lives on, they leave its index and its count of bytes.</summary>
    private readonly struct Freer(Databases all, TableSet? owner) : IBlockVisitor
    {
        public void Visit(nint address)
        {
            var entry = new Entry(NativeTable.BlockAt(address));
            owner?.Forget(address, entry);
            all.Free(entry, entry.IsCollection ? FreeMode.Now : FreeMode.Later);
        }
    }
}

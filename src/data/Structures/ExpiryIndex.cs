using System;
using System.Numerics;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>
/// All entries of a database that expire, so that the expired ones are found without looking at any other. It is a radix heap: there is a
/// list for each bit, and an entry is in the list of the highest bit in which its expiration time differs from the base, a time that only
/// moves forward.
///
/// <code>
/// base      …0110 1000          list 0: due at the base or before
/// expiry    …0111 0011  xor      list n: differs from the base first at bit n-1, so everything in a list
///              1 1011 → list 5           is later than everything in the lists before it
/// </code>
///
/// When the first list that is not empty may have expired entries, the base moves to the current time (at most to the end of that list's
/// range), and the entries of the list are distributed to the lists before it. This can be interrupted at any point, since new entries can
/// no longer belong to that list. Each step moves an entry to a lower list, so one with a TTL of an hour moves 22 times at most and about
/// half as often on average; each move costs a cache miss, which is prefetched. Redis samples random keys instead: it misses some expired
/// keys and looks at many that have not expired.
///
/// Lists are arrays in chunks of 512. An entry knows its list and index, so that the last entry of the list can take its place when it is
/// removed. Cost: 8 bytes here and 16 in the entry, 8 of which are the expiration time. Since they are arrays, lists can be sampled
/// uniformly.
///
/// Contract: the index does not own the entries. When one moves in memory, <see cref="Replace"/> must be called. Checked against a sorted
/// list in ExpiryIndexTests.
/// </summary>
public sealed unsafe class ExpiryIndex
{
    // The last list has entries that are due, and that their owner has kept.
    private const int Lists = 66, Kept = 65, KeptPerSearch = 16;
    private const int AddressBits = 56;

    private readonly SlabAllocator _memory;
    private readonly PieceList[] _lists = new PieceList[Lists];
    private long _baseMs, _lastKept;
    private int _splitting;

    /// <summary>An empty index.</summary>
    public ExpiryIndex(SlabAllocator memory) => _memory = memory;

    /// <summary>The number of entries.</summary>
    public long Count { get; private set; }

    /// <summary>Adds an entry that expires.</summary>
    public void Add(Entry entry)
    {
        Invariant.That(entry.HasExpiry && !entry.IsIndexed);
        entry.IsIndexed = true;
        Put(ListOf(entry.ExpiryMs), entry);
        Count++;
    }

    /// <summary>Removes an entry. Its expiration time must not have changed since it was added.</summary>
    public void Remove(Entry entry)
    {
        Invariant.That(entry.IsIndexed);
        entry.IsIndexed = false;
        ulong position = entry.IndexPosition;
        Take((int)(position >> AddressBits), (long)(position & ((1UL << AddressBits) - 1)), entry);
        Count--;
    }

    /// <summary>Updates the address of an entry that has moved.</summary>
    public void Replace(Entry entry)
    {
        ulong position = entry.IndexPosition;
        *_lists[position >> AddressBits].At((long)(position & ((1UL << AddressBits) - 1))) = entry.Block;
    }

    /// <summary>
    /// Returns an entry that expires at or before <paramref name="nowMs"/>; it stays in the index until it is removed. Returns default if
    /// there is none, or if the search used up the budget. One unit of budget is an entry moved between lists.
    /// </summary>
    public Entry FirstDue(long nowMs, ref SliceBudget budget)
    {
        while (Count != _lists[Kept].Count)
        {
            if (_lists[0].Count != 0)
            {
                // After a step back of the clock, the entries of the first list may not have expired yet.
                var entry = new Entry(*_lists[0].At(_lists[0].Count - 1));
                return entry.ExpiryMs <= nowMs ? entry : default;
            }

            if (_splitting == 0)
            {
                int first = FirstList();
                long beginsMs = BeginOf(first);
                if (beginsMs > nowMs) break;
                _baseMs = Math.Min(nowMs, LastOf(first));
                _splitting = first;
            }

            if (!Split(ref budget)) break;
        }

        return default;
    }

    /// <summary>
    /// The same without the entries that have to stay. These are set aside, and each search that finds no other looks at a few of them.
    /// </summary>
    public Entry FirstDue(long nowMs, Predicate<Entry> stays, ref SliceBudget budget)
    {
        while (!budget.IsSpent && FirstDue(nowMs, ref budget) is { Block: not 0 } due)
        {
            if (!stays(due)) return due;
            budget.Spend();
            Take(0, _lists[0].Count - 1, due);
            Put(Kept, due);
        }

        for (long left = Math.Min(KeptPerSearch, _lists[Kept].Count); left > 0 && !budget.IsSpent; left--)
        {
            _lastKept = (_lastKept + 1) % _lists[Kept].Count;
            var kept = new Entry(*_lists[Kept].At(_lastKept));
            if (kept.ExpiryMs <= nowMs && !stays(kept)) return kept;
        }

        return default;
    }

    /// <summary>A random entry, each with the same probability; default if there is none.</summary>
    public Entry Sample(SeededRandom random)
    {
        if (Count == 0) return default;
        long chosen = random.Below(Count);
        int list = 0;
        for (; chosen >= _lists[list].Count; list++) chosen -= _lists[list].Count;
        return new Entry(*_lists[list].At(chosen));
    }

    /// <summary>An entry among those that expire soonest: one of the first list that is not empty.</summary>
    public Entry SampleSoonest(SeededRandom random)
    {
        if (Count == 0) return default;
        ref PieceList list = ref _lists[_splitting != 0 && _lists[0].Count == 0 ? _splitting : FirstList()];
        return new Entry(*list.At(random.Below(list.Count)));
    }

    /// <summary>Removes all entries and frees the memory of the lists. The entries themselves are not touched.</summary>
    public void Clear()
    {
        for (int i = 0; i < Lists; i++) _lists[i].Clear(_memory);
        Count = 0;
        _splitting = 0;
    }

    /// <summary>Checks that each entry knows its position and is in the right list.</summary>
    public void Validate()
    {
        long count = 0;
        for (int i = 0; i < Lists; i++)
        {
            count += _lists[i].Count;
            for (long j = 0; j < _lists[i].Count; j++)
            {
                var entry = new Entry(*_lists[i].At(j));
                Invariant.That(entry.HasExpiry && entry.IsIndexed);
                Invariant.That(entry.IndexPosition == ((ulong)i << AddressBits | (ulong)j));
                Invariant.That(i == _splitting || i == Kept || ListOf(entry.ExpiryMs) == i);
            }
        }

        Invariant.That(count == Count);
    }

    private int ListOf(long expiryMs) => expiryMs <= _baseMs ? 0 : 64 - BitOperations.LeadingZeroCount((ulong)(expiryMs ^ _baseMs));

    /// <summary>The earliest expiration time in a list other than the first.</summary>
    private long BeginOf(int list) => (long)(((ulong)_baseMs >> (list - 1) | 1) << (list - 1));

    /// <summary>The latest expiration time in a list other than the first.</summary>
    private long LastOf(int list) => BeginOf(list) | ((1L << (list - 1)) - 1);

    private int FirstList()
    {
        int list = 0;
        while (_lists[list].Count == 0) list++;
        return list;
    }

    /// <summary>
    /// Distributes the entries of the list that is being split to the lists before it. Returns false if the budget was used up first.
    /// </summary>
    private bool Split(ref SliceBudget budget)
    {
        const int Ahead = 8;
        ref PieceList list = ref _lists[_splitting];
        while (list.Count != 0)
        {
            if (budget.IsSpent) return false;
            budget.Spend();
            long last = list.Count - 1;
            if (last >= Ahead) Bucket.Prefetch(*list.At(last - Ahead));
            var entry = new Entry(*list.At(last));
            list.RemoveLast(_memory);
            Put(ListOf(entry.ExpiryMs), entry);
        }

        _splitting = 0;
        return true;
    }

    private void Put(int list, Entry entry)
    {
        Invariant.That(list != _splitting || list == 0);
        ref PieceList to = ref _lists[list];
        entry.IndexPosition = (ulong)list << AddressBits | (ulong)to.Count;
        to.Add(entry.Block, _memory);
    }

    private void Take(int list, long index, Entry entry)
    {
        ref PieceList from = ref _lists[list];
        nint* slot = from.At(index);
        Invariant.That(*slot == entry.Block);
        nint last = *from.At(from.Count - 1);
        *slot = last;
        new Entry(last).IndexPosition = (ulong)list << AddressBits | (ulong)index;
        from.RemoveLast(_memory);
        if (list == _splitting && from.Count == 0) _splitting = 0;
    }
}

/// <summary>An array of addresses in chunks of 512, so that it grows without copying; the first chunk grows from 8.</summary>
internal unsafe struct PieceList
{
    private const int PieceBits = 9;
    private const int PieceLength = 1 << PieceBits;
    private const int FirstLength = 8;

    private nint** _pieces;
    private int _pieceRoom;
    private int _firstRoom;

    public long Count { get; private set; }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly nint* At(long index)
    {
        Invariant.That((ulong)index < (ulong)Count);
        return _pieces[index >> PieceBits] + (index & (PieceLength - 1));
    }

    public void Add(nint address, SlabAllocator memory)
    {
        int piece = (int)(Count >> PieceBits);
        if (piece == 0 ? Count == _firstRoom : (Count & (PieceLength - 1)) == 0) Grow(piece, memory);
        Count++;
        *At(Count - 1) = address;
    }

    public void RemoveLast(SlabAllocator memory)
    {
        Invariant.That(Count > 0);
        Count--;
        if (Count == 0) Clear(memory);
        else if (Count >= PieceLength && (Count & (PieceLength - 1)) == 0) memory.Free((nint)_pieces[Count >> PieceBits], PieceLength * 8);
    }

    public void Clear(SlabAllocator memory)
    {
        if (_pieces == null) return;
        memory.Free((nint)_pieces[0], (nuint)_firstRoom * 8);
        for (long i = 1; i < (Count + PieceLength - 1) >> PieceBits; i++) memory.Free((nint)_pieces[i], PieceLength * 8);
        memory.Free((nint)_pieces, (nuint)_pieceRoom * 8);
        this = default;
    }

    private void Grow(int piece, SlabAllocator memory)
    {
        if (piece == _pieceRoom)
        {
            int room = Math.Max(1, _pieceRoom * 2);
            _pieces = (nint**)(_pieces == null
                ? memory.Allocate(8)
                : memory.Reallocate((nint)_pieces, (nuint)_pieceRoom * 8, (nuint)room * 8));
            _pieceRoom = room;
        }

        if (piece != 0)
        {
            _pieces[piece] = (nint*)memory.Allocate(PieceLength * 8);
            return;
        }

        int first = Math.Max(FirstLength, _firstRoom * 2);
        _pieces[0] = (nint*)(_firstRoom == 0
            ? memory.Allocate((nuint)first * 8)
            : memory.Reallocate((nint)_pieces[0], (nuint)_firstRoom * 8, (nuint)first * 8));
        _firstRoom = first;
    }
}

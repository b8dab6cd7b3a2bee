using System;
using System.Collections.Generic;
using System.Numerics;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Memory;

/// <summary>
/// Blocks that are too large for a slab page and too many for individual mappings: from 4 KB to 1 MB, in arenas of 4 MB.
///
/// <code>
/// arena   [its number, 48][header 16][block, aligned to 64] [header][block] … [header of the end]
/// header  bytes to the next header | bytes to the previous one | of a free block: bytes that have memory behind them | free?
/// </code>
///
/// Free blocks are in lists by size, with eight lists for each power of two. A freed block is merged with free neighbours. So allocating
/// and freeing take constant time. Free fragments under 4 KB are in no list: no request needs them, and they are merged when a neighbour is
/// freed.
///
/// Of the memory behind free blocks, up to 1/32 of the memory in use is kept for the next blocks, and up to 32 MB more that were in use
/// since the last but one call of <see cref="Age"/>: a load that adds and deletes values would fault in all their pages. The rest is
/// returned to the system, arena by arena, when the owner calls <see cref="TrimNext"/>: returning each block when it is freed would make
/// FLUSHALL five times slower. Only when 64 MB wait for that is an empty arena unmapped at once. (malloc keeps it all: threads other than
/// the first get their blocks from heaps of 64 MB, of which only the last one ever shrinks.)
///
/// Contract: that of <see cref="SlabAllocator"/>. The size passed to <see cref="Free"/> is the one passed to <see cref="Allocate"/>. One
/// thread only.
/// </summary>
internal sealed unsafe class BlockHeap : IDisposable
{
    /// <summary>The largest size that can be requested.</summary>
    public const int MaxBytes = 1 << 20;

    private const int ArenaBytes = 4 << 20;
    private const int LineBytes = 64;
    private const int HeaderBytes = 16;
    private const int WholeBytes = ArenaBytes - LineBytes; // The header of the end has the last 16 bytes.
    private const int MinListedBits = 12;
    private const int MaxBits = 22;
    private const int StepBits = 3;
    private const int MinKeptBytes = 1 << 20;
    private const int MaxWaitingBytes = 64 << 20;
    private const int MaxRecentBytes = 32 << 20;
    private const int KeptShare = 32;

    private readonly List<nint> _arenas = [];
    private readonly nint[] _lists = new nint[(MaxBits - MinListedBits) << StepBits];
    private readonly nint _pageMask = Environment.SystemPageSize - 1;
    private UInt128 _filledLists;
    private long _usedBytes;
    private long _keptBytes;
    private long _peakBytes;
    private long _earlierPeakBytes;
    private int _nextToTrim;

    [StructLayout(LayoutKind.Sequential)]
    private struct Header
    {
        public int Bytes;
        public int PreviousBytes;
        public int KeptBytes;
        public int IsFree;

        // The links of the list of free blocks are where a block in use has its contents.
        public Header* Next;
        public Header* Previous;
    }

    /// <summary>Memory behind blocks, in use or kept: an estimate, since only whole pages are returned.</summary>
    public long ReservedBytes => _usedBytes + _keptBytes;

    /// <summary>The size of a block for this request, including its header.</summary>
    public static int SizeOf(nuint bytes) => ((int)bytes + HeaderBytes + LineBytes - 1) & -LineBytes;

    /// <summary>The largest request for a block of the next of 64 sizes for each power of two.</summary>
    public static int RoomFor(int bytes)
    {
        int step = (1 << BitOperations.Log2((uint)bytes)) / 64;
        return Math.Min(MaxBytes, ((bytes + HeaderBytes + step - 1) & -step) - HeaderBytes);
    }

    /// <summary>
    /// Allocates a block of at least <paramref name="bytes"/> bytes (more than 4096, up to <see cref="MaxBytes"/>), aligned to 64 and
    /// not cleared.
    /// </summary>
    public nint Allocate(nuint bytes)
    {
        int size = SizeOf(bytes);
        Header* block = Find(size);
        if (block == null) block = AddArena();
        Unlist(block);
        int keptBytes = block->KeptBytes;
        block->IsFree = 0;
        _usedBytes += block->Bytes;
        _keptBytes -= keptBytes;
        CutTail(block, size, keptBytes);
        return (nint)block + HeaderBytes;
    }

    public void Free(nint address, nuint bytes)
    {
        _peakBytes = Math.Max(_peakBytes, _usedBytes);
        Header* block = HeaderOf(address, bytes);
        _usedBytes -= block->Bytes;
        Release(block, block->Bytes);
    }

    /// <summary>Changes the size of a block without moving it. Returns false if what follows it is in use.</summary>
    public bool TryResize(nint address, nuint oldBytes, nuint newBytes)
    {
        Header* block = HeaderOf(address, oldBytes);
        int size = SizeOf(newBytes), keptBytes = block->Bytes;
        if (size > block->Bytes)
        {
            Header* next = After(block);
            if (next->IsFree == 0 || block->Bytes + next->Bytes < size) return false;
            Unlist(next);
            keptBytes = next->KeptBytes;
            _keptBytes -= keptBytes;
            _usedBytes += next->Bytes;
            Append(block, next);
        }

        CutTail(block, size, keptBytes);
        return true;
    }

    /// <summary>Whether more memory is kept behind free blocks than is useful.</summary>
    public bool KeepsTooMuch => _keptBytes > MinKeptBytes + _usedBytes / KeptShare + RecentBytes;

    private long RecentBytes => Math.Clamp(Math.Max(_peakBytes, _earlierPeakBytes) - _usedBytes, 0, MaxRecentBytes);

    /// <summary>Forgets how much was in use before the last call.</summary>
    public void Age() => (_earlierPeakBytes, _peakBytes) = (_peakBytes, 0);

    /// <summary>
    /// Returns the memory behind the free blocks of one arena to the system, with each call of another one. Takes up to a millisecond.
    /// </summary>
    public void TrimNext()
    {
        if (_arenas.Count == 0) return;
        _nextToTrim = (_nextToTrim + 1) % _arenas.Count;
        Trim(_arenas[_nextToTrim]);
    }

    /// <summary>Returns all memory behind free blocks to the system.</summary>
    public void Trim()
    {
        for (int i = _arenas.Count - 1; i >= 0; i--) Trim(_arenas[i]);
    }

    /// <summary>Unmaps all arenas, including blocks in use.</summary>
    public void Dispose()
    {
        foreach (nint arena in _arenas) AddressSpace.Unmap((byte*)arena, ArenaBytes);
        _arenas.Clear();
        Array.Clear(_lists);
        _filledLists = 0;
        _usedBytes = _keptBytes = 0;
    }

    /// <summary>Checks every block against its neighbours, its list and the counts. For tests.</summary>
    public void Validate()
    {
        long used = 0, kept = 0;
        int toBeListed = 0, listed = 0;
        foreach (nint arena in _arenas)
        {
            int before = 0;
            Header* block = First(arena);
            for (; block->Bytes > 0; block = After(block))
            {
                Invariant.That(block->Bytes % LineBytes == 0);
                Invariant.That(block->PreviousBytes == before);
                Invariant.That(block->IsFree == 0 || After(block)->IsFree == 0);
                if (block->IsFree == 0) used += block->Bytes;
                else kept += block->KeptBytes;
                if (block->IsFree != 0 && IsListed(block)) toBeListed++;
                before = block->Bytes;
            }

            Invariant.That((nint)block == arena + ArenaBytes - HeaderBytes);
            Invariant.That(block->PreviousBytes == before);
        }

        for (int i = 0; i < _lists.Length; i++)
        {
            Invariant.That((_filledLists >> i & 1) != 0 == (_lists[i] != 0));
            for (var block = (Header*)_lists[i]; block != null; block = block->Next, listed++)
                Invariant.That(block->IsFree != 0 && ListOf(block->Bytes) == i);
        }

        Invariant.That(toBeListed == listed);
        Invariant.That(used == _usedBytes);
        Invariant.That(kept == _keptBytes);
    }

    private static Header* First(nint arena) => (Header*)(arena + LineBytes - HeaderBytes);

    private static Header* After(Header* block) => (Header*)((byte*)block + block->Bytes);

    private static bool IsListed(Header* block) => block->Bytes >= 1 << MinListedBits;

    private static int ListOf(int size)
    {
        int level = BitOperations.Log2((uint)size);
        return (level - MinListedBits << StepBits) + (size >> (level - StepBits) & (1 << StepBits) - 1);
    }

    private static Header* HeaderOf(nint address, nuint bytes)
    {
        var block = (Header*)(address - HeaderBytes);
        Invariant.That(block->IsFree == 0 && block->Bytes == SizeOf(bytes));
        return block;
    }

    /// <summary>
    /// Finds a free block of at least this size, or null: one of the first few in the list of that size, or any one in the lists above.
    /// </summary>
    private Header* Find(int size)
    {
        const int MaxLooks = 8;
        int list = ListOf(size);
        var block = (Header*)_lists[list];
        for (int looks = 0; block != null && looks < MaxLooks; block = block->Next, looks++)
            if (block->Bytes >= size) return block;
        UInt128 above = _filledLists >> ++list;
        return above == 0 ? null : (Header*)_lists[list + (int)UInt128.TrailingZeroCount(above)];
    }

    /// <summary>
    /// Shrinks a block in use to this size and frees the rest, of which up to <paramref name="backed"/> bytes have memory behind them.
    /// </summary>
    private void CutTail(Header* block, int size, int keptBytes)
    {
        int rest = block->Bytes - size;
        if (rest == 0) return;
        block->Bytes = size;
        Header* tail = After(block);
        tail->Bytes = rest;
        tail->PreviousBytes = size;
        After(tail)->PreviousBytes = rest;
        _usedBytes -= rest;
        Release(tail, Math.Min(keptBytes, rest));
    }

    /// <summary>Frees a block, merges it with free neighbours, and may unmap the arena if it is empty.</summary>
    private void Release(Header* block, int keptBytes)
    {
        block->IsFree = 1;
        block->KeptBytes = keptBytes;
        _keptBytes += keptBytes;
        Header* next = After(block), previous = (Header*)((byte*)block - block->PreviousBytes);
        if (next->IsFree != 0)
        {
            Unlist(next);
            Append(block, next);
        }

        if (previous != block && previous->IsFree != 0)
        {
            Unlist(previous);
            Append(previous, block);
            block = previous;
        }

        if (_keptBytes > MaxWaitingBytes && IsSpareArena(block))
        {
            RemoveArena(block);
            return;
        }

        List(block);
    }

    private static void Append(Header* block, Header* next)
    {
        block->Bytes += next->Bytes;
        block->KeptBytes += next->KeptBytes;
        After(block)->PreviousBytes = block->Bytes;
    }

    private void List(Header* block)
    {
        if (!IsListed(block)) return;
        int list = ListOf(block->Bytes);
        var first = (Header*)_lists[list];
        block->Previous = null;
        block->Next = first;
        if (first != null) first->Previous = block;
        _lists[list] = (nint)block;
        _filledLists |= UInt128.One << list;
    }

    private void Unlist(Header* block)
    {
        if (!IsListed(block)) return;
        if (block->Next != null) block->Next->Previous = block->Previous;
        if (block->Previous != null)
        {
            block->Previous->Next = block->Next;
            return;
        }

        int list = ListOf(block->Bytes);
        _lists[list] = (nint)block->Next;
        if (block->Next == null) _filledLists &= ~(UInt128.One << list);
    }

    private bool IsSpareArena(Header* block) => block->IsFree != 0 && block->Bytes == WholeBytes && _arenas.Count > 1;

    private void Trim(nint arena)
    {
        if (IsSpareArena(First(arena)))
        {
            Unlist(First(arena));
            RemoveArena(First(arena));
            return;
        }

        for (Header* block = First(arena); block->Bytes > 0; block = After(block))
        {
            if (block->IsFree == 0 || block->KeptBytes == 0) continue;
            nint start = (nint)block + sizeof(Header) + _pageMask & ~_pageMask, end = (nint)After(block) & ~_pageMask;
            if (end > start) AddressSpace.Discard((byte*)start, (nuint)(end - start));
            // On a system that cannot do this, the memory stays, and trying again is useless.
            _keptBytes -= block->KeptBytes;
            block->KeptBytes = 0;
        }
    }

    private Header* AddArena()
    {
        nint arena = (nint)AddressSpace.Map(ArenaBytes, ArenaBytes);
        *(int*)arena = _arenas.Count;
        _arenas.Add(arena);
        Header* block = First(arena);
        block->Bytes = WholeBytes;
        block->IsFree = 1;
        After(block)->PreviousBytes = WholeBytes;
        List(block);
        return block;
    }

    private void RemoveArena(Header* block)
    {
        _keptBytes -= block->KeptBytes;
        nint arena = (nint)block & ~(nint)(ArenaBytes - 1);
        int number = *(int*)arena;
        _arenas[number] = _arenas[^1];
        *(int*)_arenas[number] = number;
        _arenas.RemoveAt(_arenas.Count - 1);
        AddressSpace.Unmap((byte*)arena, ArenaBytes);
    }
}

using System;
using System.Collections.Generic;
using System.Numerics;
using Hexad.Core;

namespace Hexad.Memory;

/// <summary>
/// Pages of 64 KB from arenas of 4 MB of address space.
///
/// <code>
/// arena   [page][page] … 64 of them      free 1110…   one bit a page
///                                        kept 0100…   those of the free ones that have memory behind them
/// </code>
///
/// A page that was never used takes no memory. A returned page keeps its memory for the next use, which saves a page fault, as long as few
/// pages are kept. Beyond that, its memory is returned to the system at once, 64 KB at a time, so that this never takes long. An arena with
/// only free pages is unmapped.
///
/// Pages of 2 MB can be requested, since random reads in a large keyspace are mostly TLB misses: for a new arena from the sixteenth on, and
/// for earlier ones once they are full, when that costs next to no memory. Since there is no fork, they are never copied. Their first
/// use stops the thread while the system clears them, so the next arena can be mapped ahead, for another thread to prefault.
/// </summary>
internal sealed unsafe class PagePool(bool hugePages) : IDisposable
{
    public const int PageBytes = 64 * 1024;

    private const int ArenaPages = 64;
    private const int ArenaBytes = ArenaPages * PageBytes;
    private const int FirstHugeArena = 16;
    private const int MinKept = 16;
    private const int KeptShare = 128;

    private readonly Dictionary<nint, int> _indexOf = [];
    private Arena[] _arenas = new Arena[8];
    private int _arenaCount;
    private int _liveArenas;
    private int _firstWithRoom;
    private long _pagesInUse;
    private long _pagesKept;
    private byte* _nextArena;

    private struct Arena
    {
        public byte* Memory;
        public ulong Free;
        public ulong Kept;
        public bool IsHuge;
    }

    /// <summary>Memory behind pages, in use or kept.</summary>
    public long ReservedBytes => ((_pagesInUse + _pagesKept) * PageBytes) + (_nextArena == null ? 0 : ArenaBytes);

    public int ArenaCount => _liveArenas;

    private bool IsNextArenaHuge => hugePages && _liveArenas + 1 >= FirstHugeArena;

    /// <summary>Allocates a page, aligned to its size. Its contents are undefined.</summary>
    public nint Take()
    {
        while (_firstWithRoom < _arenaCount && _arenas[_firstWithRoom].Free == 0) _firstWithRoom++;
        if (_firstWithRoom == _arenaCount || _arenas[_firstWithRoom].Memory == null) AddArena();
        ref Arena arena = ref _arenas[_firstWithRoom];
        ulong choice = arena.Kept != 0 ? arena.Kept : arena.Free;
        ulong bit = choice & (0 - choice);
        if ((arena.Kept & bit) != 0) _pagesKept--;
        arena.Kept &= ~bit;
        arena.Free &= ~bit;
        _pagesInUse++;
        return (nint)arena.Memory + (nint)BitOperations.TrailingZeroCount(bit) * PageBytes;
    }

    public void Return(nint page)
    {
        nint start = page & ~(nint)(ArenaBytes - 1);
        int index = _indexOf[start];
        ref Arena arena = ref _arenas[index];
        ulong bit = 1UL << (int)((page - start) / PageBytes);
        Invariant.That((arena.Free & bit) == 0);
        arena.Free |= bit;
        _pagesInUse--;
        _firstWithRoom = Math.Min(_firstWithRoom, index);
        if (_pagesKept < MinKept + _pagesInUse / KeptShare || !AddressSpace.Discard((byte*)page, PageBytes))
        {
            arena.Kept |= bit;
            _pagesKept++;
        }

        if (arena.Free == ulong.MaxValue && _liveArenas > 1) RemoveArena(index);
    }

    /// <summary>Maps the next arena, if it will have huge pages and is not mapped yet. Returns what prefaults it, or null.</summary>
    public Func<bool>? MapNextArena()
    {
        if (_nextArena != null || !IsNextArenaHuge) return null;
        nint memory = (nint)(_nextArena = MapArena());
        return () => AddressSpace.Prefault((byte*)memory, ArenaBytes);
    }

    /// <summary>Returns the memory kept behind free pages to the system.</summary>
    public void Trim()
    {
        UnmapNextArena();
        for (int i = 0; i < _arenaCount; i++)
        {
            ref Arena arena = ref _arenas[i];
            for (ulong kept = arena.Kept; kept != 0; kept &= kept - 1)
            {
                int page = BitOperations.TrailingZeroCount(kept);
                if (!AddressSpace.Discard(arena.Memory + (nint)page * PageBytes, PageBytes)) return;
                arena.Kept &= ~(1UL << page);
                _pagesKept--;
            }
        }
    }

    /// <summary>Releases all address space.</summary>
    public void Dispose()
    {
        UnmapNextArena();
        for (int i = 0; i < _arenaCount; i++)
        {
            if (_arenas[i].Memory != null) AddressSpace.Unmap(_arenas[i].Memory, ArenaBytes);
        }

        _arenaCount = _liveArenas = 0;
        _indexOf.Clear();
    }

    /// <summary>Maps an arena into the first empty row, which becomes the first one with room.</summary>
    private void AddArena()
    {
        if (_firstWithRoom == _arenaCount)
        {
            if (_arenaCount == _arenas.Length) Array.Resize(ref _arenas, _arenaCount * 2);
            _arenaCount++;
        }

        byte* memory = _nextArena == null ? MapArena() : _nextArena;
        _nextArena = null;
        if (hugePages) EnlargeOne();
        _arenas[_firstWithRoom] = new Arena { Memory = memory, Free = ulong.MaxValue, IsHuge = IsNextArenaHuge };
        _liveArenas++;
        _indexOf.Add((nint)memory, _firstWithRoom);
    }

    private byte* MapArena()
    {
        byte* memory = AddressSpace.Map(ArenaBytes, ArenaBytes);
        if (IsNextArenaHuge) AddressSpace.PreferHugePages(memory, ArenaBytes);
        return memory;
    }

    private void UnmapNextArena()
    {
        if (_nextArena != null) AddressSpace.Unmap(_nextArena, ArenaBytes);
        _nextArena = null;
    }

    // All arenas before the new one are full. The first is left as it is: it has the first page of each size class, which is mostly unused.
    private void EnlargeOne()
    {
        for (int i = 1; i < Math.Min(_firstWithRoom, FirstHugeArena); i++)
        {
            if (_arenas[i].IsHuge) continue;
            _arenas[i].IsHuge = true;
            AddressSpace.UseHugePages(_arenas[i].Memory, ArenaBytes);
            return;
        }
    }

    private void RemoveArena(int index)
    {
        ref Arena arena = ref _arenas[index];
        _pagesKept -= BitOperations.PopCount(arena.Kept);
        _indexOf.Remove((nint)arena.Memory);
        AddressSpace.Unmap(arena.Memory, ArenaBytes);
        _liveArenas--;
        UnmapNextArena();
        arena = new Arena { Free = ulong.MaxValue };
    }
}

using System;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Memory;

/// <summary>
/// Native memory for the keyspace of one node, with exact accounting. Small blocks come from slab pages, blocks up to 1 MB from a <see
/// cref="BlockHeap"/>, and larger ones from malloc, which maps each of them individually.
///
/// <code>
/// page   64 KB, aligned to 64 KB, from a PagePool:   [header 64][free bits, 1 = free][blocks of one size, the first at a multiple of 64]
/// block  without a header: the caller passes the size again when it frees
/// </code>
///
/// The page of a block is its address without the low 16 bits, so freeing takes one multiplication and changes one bit. Free blocks are
/// never written to: the unused part of a page takes no memory from the system, and a page is never initialized as a whole. That is why no
/// request takes long.
///
/// Pages with free blocks are in a list for each class; an empty page is returned to the pool. Active defragmentation is built on <see
/// cref="CopyBlocks"/>, which returns the live blocks of a page, and <see cref="TryRelocate"/>, which moves a block out of a sparse page.
///
/// Contract: <see cref="Free"/> gets the size that was requested from <see cref="Allocate"/>, or one of the same class. A wrong size or a
/// double free of a small block fails an invariant. One thread only.
/// </summary>
public sealed unsafe class SlabAllocator : IDisposable
{
    /// <summary>The size and alignment of a page.</summary>
    public const int PageBytes = PagePool.PageBytes;

    /// <summary>The largest request that is served from a slab page.</summary>
    public const int MaxSlabBytes = SizeClasses.MaxBytes;

    /// <summary>The largest request that is not passed to malloc.</summary>
    public const int MaxOwnBytes = BlockHeap.MaxBytes;

    private const int HeaderBytes = 64;
    private const int MallocHeaderBytes = 16;

    private readonly SizeClass[] _classes = new SizeClass[SizeClasses.Count];
    private readonly PagePool _pages;
    private readonly BlockHeap _blocks = new();
    private long _usedBytes;
    private long _mallocBytes;

    private struct SizeClass
    {
        public PageHeader* WithRoom;
        public uint Reciprocal;
        public int BlockBytes;
        public int Capacity;
        public int FirstBlock;
        public int Pages;
        public long Used;
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct PageHeader
    {
        public PageHeader* Next;
        public PageHeader* Previous;
        public short Class;
        public ushort Capacity;
        public ushort Used;
        public ushort FirstWordWithRoom;
    }

    /// <summary>An empty allocator. With <paramref name="hugePages"/> it requests pages of 2 MB from the system once it is large.</summary>
    public SlabAllocator(bool hugePages = false)
    {
        _pages = new PagePool(hugePages);
        for (int i = 0; i < _classes.Length; i++)
        {
            ref SizeClass c = ref _classes[i];
            c.BlockBytes = SizeClasses.BytesOf(i);
            c.Capacity = (PageBytes - HeaderBytes) * 8 / (c.BlockBytes * 8 + 1);
            c.FirstBlock = FirstBlockOf(c.Capacity);
            while (c.FirstBlock + c.Capacity * c.BlockBytes > PageBytes) c.FirstBlock = FirstBlockOf(--c.Capacity);
            c.Reciprocal = (uint)((1UL << 32) / (uint)c.BlockBytes + 1);
        }
    }

    /// <summary>Memory in use: each small block counts with the size of its class, a larger one with its size and its header.</summary>
    public long UsedBytes => _usedBytes;

    /// <summary>Memory taken from the system or from malloc, whether it has been used or not.</summary>
    public long ReservedBytes => _pages.ReservedBytes + _blocks.ReservedBytes + _mallocBytes;

    /// <summary>The number of arenas of 4 MB that small blocks come from.</summary>
    public int ArenaCount => _pages.ArenaCount;

    /// <summary>What a request of <paramref name="bytes"/> bytes adds to <see cref="UsedBytes"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long ChargeOf(nuint bytes) =>
        bytes <= MaxSlabBytes ? SizeClasses.BytesOf(SizeClasses.Of(bytes)) : LargeCharge(bytes);

    /// <summary>
    /// The size to request for <paramref name="bytes"/> bytes that may grow: all of their size class. Medium blocks have no classes, and
    /// get up to 1/64 more. Larger ones grow without being copied.
    /// </summary>
    public static int RoomFor(int bytes) =>
        bytes <= MaxSlabBytes ? (int)ChargeOf((nuint)bytes) : bytes <= MaxOwnBytes ? BlockHeap.RoomFor(bytes) : bytes;

    /// <summary>
    /// Allocates a block of at least <paramref name="bytes"/> bytes (1 or more), not cleared. It is aligned to 8, or to 64 if its size is a
    /// multiple of 64.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public nint Allocate(nuint bytes)
    {
        Invariant.That(bytes > 0);
        return bytes <= MaxSlabBytes ? AllocateSmall(SizeClasses.Of(bytes)) : AllocateLarge(bytes);
    }

    /// <summary>As <see cref="Allocate"/>, but cleared.</summary>
    public nint AllocateZeroed(nuint bytes)
    {
        if (bytes > MaxSlabBytes && IsMapped(bytes))
        {
            // The system clears the pages when they are first used.
            _usedBytes += LargeCharge(bytes);
            _mallocBytes += LargeCharge(bytes);
            return (nint)NativeMemory.AllocZeroed(bytes);
        }

        nint block = Allocate(bytes);
        NativeMemory.Clear((void*)block, bytes);
        return block;
    }

    /// <summary>Frees a block; <paramref name="bytes"/> is the size that was requested.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Free(nint block, nuint bytes)
    {
        Invariant.That(block != 0);
        if (bytes <= MaxSlabBytes) FreeSmall(block, SizeClasses.Of(bytes));
        else FreeLarge(block, bytes);
    }

    /// <summary>Whether a block for one size can be used for the other without moving.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool IsSameClass(nuint oldBytes, nuint newBytes) =>
        oldBytes == newBytes
            || (oldBytes <= MaxSlabBytes && newBytes <= MaxSlabBytes && SizeClasses.Of(oldBytes) == SizeClasses.Of(newBytes));

    /// <summary>Changes the size of a block, keeping the bytes that fit. It may move.</summary>
    public nint Reallocate(nint block, nuint oldBytes, nuint newBytes)
    {
        Invariant.That(newBytes > 0);
        if (IsSameClass(oldBytes, newBytes)) return block;
        if (IsMapped(oldBytes) && IsMapped(newBytes))
        {
            _usedBytes += LargeCharge(newBytes) - LargeCharge(oldBytes);
            _mallocBytes += LargeCharge(newBytes) - LargeCharge(oldBytes);
            return (nint)NativeMemory.Realloc((void*)block, newBytes);
        }

        if (IsMedium(oldBytes) && IsMedium(newBytes) && _blocks.TryResize(block, oldBytes, newBytes))
        {
            _usedBytes += LargeCharge(newBytes) - LargeCharge(oldBytes);
            return block;
        }

        nint moved = Allocate(newBytes);
        Buffer.MemoryCopy((void*)block, (void*)moved, newBytes, Math.Min(oldBytes, newBytes));
        Free(block, oldBytes);
        return moved;
    }

    /// <summary>Allocates a whole page, not cleared: <see cref="PageBytes"/> long, and aligned to its size.</summary>
    public nint AllocatePage()
    {
        _usedBytes += PageBytes;
        return _pages.Take();
    }

    /// <summary>Frees a page of <see cref="AllocatePage"/>.</summary>
    public void FreePage(nint page)
    {
        _usedBytes -= PageBytes;
        _pages.Return(page);
    }

    /// <summary>Allocates a block of whole cache lines, aligned to 64 and cleared. Its size must be a multiple of 64.</summary>
    public nint AllocateLines(nuint bytes)
    {
        Invariant.That(bytes % 64 == 0);
        nint block;
        if (!IsMapped(bytes))
        {
            block = Allocate(bytes);
        }
        else
        {
            block = (nint)NativeMemory.AlignedAlloc(bytes, 64);
            _usedBytes += LargeCharge(bytes);
            _mallocBytes += LargeCharge(bytes);
        }

        NativeMemory.Clear((void*)block, bytes);
        return block;
    }

    /// <summary>Frees a block of <see cref="AllocateLines"/>.</summary>
    public void FreeLines(nint block, nuint bytes)
    {
        if (!IsMapped(bytes))
        {
            Free(block, bytes);
            return;
        }

        NativeMemory.AlignedFree((void*)block);
        _usedBytes -= LargeCharge(bytes);
        _mallocBytes -= LargeCharge(bytes);
    }

    /// <summary>
    /// Moves a small block to one of the first pages of its class that have room, if more than 1/32 of the class is unused: one pass over
    /// all blocks empties the other pages. The caller updates the address. Returns false if the block should stay, or is large.
    /// </summary>
    public bool TryRelocate(nint block, nuint bytes, out nint moved)
    {
        bool isMoved = Relocate(block, bytes, out moved);
        if (isMoved) RelocatedCount++;
        else KeptCount++;
        return isMoved;
    }

    /// <summary>Blocks that <see cref="TryRelocate"/> has moved.</summary>
    public long RelocatedCount { get; private set; }

    /// <summary>Blocks that <see cref="TryRelocate"/> has left where they were.</summary>
    public long KeptCount { get; private set; }

    private bool Relocate(nint block, nuint bytes, out nint moved)
    {
        const int Targets = 8, WorthShare = 32;
        moved = block;
        if (bytes > MaxSlabBytes) return false;
        PageHeader* own = PageOf(block);
        ref SizeClass c = ref _classes[own->Class];
        long room = (long)c.Pages * c.Capacity;
        if (own->Used == own->Capacity || (room - c.Used) * WorthShare <= room) return false;
        PageHeader* target = null;
        bool isTarget = false;
        int looked = 0;
        for (PageHeader* page = c.WithRoom; page != null && looked < Targets; page = page->Next, looked++)
        {
            isTarget |= page == own;
            if (target == null || page->Used > target->Used) target = page;
        }

        if (target == own || target == null || (isTarget && target->Used == own->Used)) return false;
        moved = TakeBlock(target, ref c);
        Buffer.MemoryCopy((void*)block, (void*)moved, bytes, bytes);
        FreeSmall(block, own->Class);
        return true;
    }

    /// <summary>The page of a small block.</summary>
    public static nint PageAddressOf(nint block) => block & ~(nint)(PageBytes - 1);

    /// <summary>
    /// Copies the addresses of the live blocks of a slab page in ascending order, and returns their number. <paramref name="blocks"/> has
    /// room for <see cref="PageBytes"/> / 8.
    /// </summary>
    public int CopyBlocks(nint page, Span<nint> blocks)
    {
        PageHeader* header = (PageHeader*)page;
        ref SizeClass c = ref _classes[header->Class];
        int count = 0;
        for (int i = 0; i < c.Capacity; i++)
        {
            if ((BitsOf(header)[i >> 6] >> (i & 63) & 1) == 0) blocks[count++] = page + c.FirstBlock + (nint)i * c.BlockBytes;
        }

        return count;
    }

    /// <summary>Whether <see cref="TrimNext"/> should be called.</summary>
    public bool KeepsTooMuch => _blocks.KeepsTooMuch;

    /// <summary>To be called at intervals: memory of blocks that were freed before the last call is not kept any longer.</summary>
    public void Age() => _blocks.Age();

    /// <summary>Prepares for more small blocks. Returns what another thread should call, or null if there is nothing to do.</summary>
    public Func<bool>? PrepareGrowth() => _pages.MapNextArena();

    /// <summary>Returns some of the memory behind free blocks to the system.</summary>
    public void TrimNext() => _blocks.TrimNext();

    /// <summary>Returns the memory behind free pages and blocks to the system (MEMORY PURGE).</summary>
    public void Trim()
    {
        _pages.Trim();
        _blocks.Trim();
    }

    /// <summary>Checks every list of pages and the heap of larger blocks against the counts. For tests.</summary>
    public void Validate()
    {
        _blocks.Validate();
        for (int i = 0; i < _classes.Length; i++)
        {
            ref SizeClass c = ref _classes[i];
            PageHeader* previous = null;
            for (PageHeader* page = c.WithRoom; page != null; previous = page, page = page->Next)
            {
                Invariant.That(page->Class == i);
                Invariant.That(page->Previous == previous);
                Invariant.That(page->Used < page->Capacity);
                int free = 0;
                for (int argument = 0; argument < (page->Capacity + 63) / 64; argument++)
                {
                    ulong bits = BitsOf(page)[argument];
                    Invariant.That(argument >= page->FirstWordWithRoom || bits == 0);
                    free += BitOperations.PopCount(bits);
                }

                Invariant.That(free == page->Capacity - page->Used);
            }

            Invariant.That(c.Used <= (long)c.Pages * c.Capacity);
        }
    }

    /// <summary>Returns all memory to the system, including blocks in use, except those over 1 MB, which must have been freed.</summary>
    public void Dispose()
    {
        _pages.Dispose();
        _blocks.Dispose();
        for (int i = 0; i < _classes.Length; i++) _classes[i].WithRoom = null;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private nint AllocateSmall(int index)
    {
        ref SizeClass c = ref _classes[index];
        PageHeader* page = c.WithRoom;
        if (page == null) page = CutPage(index);
        return TakeBlock(page, ref c);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private nint TakeBlock(PageHeader* page, ref SizeClass c)
    {
        ulong* bits = BitsOf(page);
        int argument = page->FirstWordWithRoom;
        while (bits[argument] == 0) argument++;
        int index = argument * 64 + BitOperations.TrailingZeroCount(bits[argument]);
        bits[argument] &= bits[argument] - 1;
        page->FirstWordWithRoom = (ushort)argument;
        if (++page->Used == page->Capacity) Unlink(page, ref c);
        c.Used++;
        _usedBytes += c.BlockBytes;
        return (nint)page + c.FirstBlock + (nint)index * c.BlockBytes;
    }

    private void FreeSmall(nint block, int index)
    {
        ref SizeClass c = ref _classes[index];
        PageHeader* page = PageOf(block);
        Invariant.That(page->Class == index);
        uint offset = (uint)(block - (nint)page) - (uint)c.FirstBlock;
        uint address = (uint)((ulong)offset * c.Reciprocal >> 32);
        Invariant.That(address * (uint)c.BlockBytes == offset);
        int argument = (int)(address >> 6);
        ulong bit = 1UL << (int)(address & 63);
        Invariant.That((BitsOf(page)[argument] & bit) == 0);

        BitsOf(page)[argument] |= bit;
        if (argument < page->FirstWordWithRoom) page->FirstWordWithRoom = (ushort)argument;
        c.Used--;
        _usedBytes -= c.BlockBytes;
        if (page->Used-- == page->Capacity) LinkFirst(page, ref c);
        else if (page->Used == 0 && (page->Next != null || page->Previous != null)) DropPage(page, ref c);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static PageHeader* PageOf(nint block) => (PageHeader*)PageAddressOf(block);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong* BitsOf(PageHeader* page) => (ulong*)((byte*)page + HeaderBytes);

    private static int FirstBlockOf(int capacity) => HeaderBytes + ((capacity + 63) / 64 * 8 + 63) / 64 * 64;

    private static bool IsMapped(nuint bytes) => bytes > BlockHeap.MaxBytes;

    private static bool IsMedium(nuint bytes) => bytes is > MaxSlabBytes and <= BlockHeap.MaxBytes;

    private static long LargeCharge(nuint bytes) =>
        IsMapped(bytes) ? (long)((bytes + 15) & ~(nuint)15) + MallocHeaderBytes : BlockHeap.SizeOf(bytes);

    private nint AllocateLarge(nuint bytes)
    {
        _usedBytes += LargeCharge(bytes);
        if (!IsMapped(bytes)) return _blocks.Allocate(bytes);
        _mallocBytes += LargeCharge(bytes);
        return (nint)NativeMemory.Alloc(bytes);
    }

    private void FreeLarge(nint block, nuint bytes)
    {
        _usedBytes -= LargeCharge(bytes);
        if (!IsMapped(bytes))
        {
            _blocks.Free(block, bytes);
            return;
        }

        _mallocBytes -= LargeCharge(bytes);
        NativeMemory.Free((void*)block);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private PageHeader* CutPage(int index)
    {
        var page = (PageHeader*)_pages.Take();
        ref SizeClass c = ref _classes[index];
        page->Class = (short)index;
        page->Capacity = (ushort)c.Capacity;
        page->Used = 0;
        page->FirstWordWithRoom = 0;
        ulong* bits = BitsOf(page);
        int arguments = c.Capacity / 64;
        for (int i = 0; i < arguments; i++) bits[i] = ulong.MaxValue;
        if (c.Capacity % 64 != 0) bits[arguments] = (1UL << (c.Capacity % 64)) - 1;
        c.Pages++;
        LinkFirst(page, ref c);
        return page;
    }

    private void DropPage(PageHeader* page, ref SizeClass c)
    {
        Unlink(page, ref c);
        c.Pages--;
        _pages.Return((nint)page);
    }

    private static void LinkFirst(PageHeader* page, ref SizeClass c)
    {
        page->Previous = null;
        page->Next = c.WithRoom;
        if (c.WithRoom != null) c.WithRoom->Previous = page;
        c.WithRoom = page;
    }

    private static void Unlink(PageHeader* page, ref SizeClass c)
    {
        if (page->Previous != null) page->Previous->Next = page->Next;
        else c.WithRoom = page->Next;
        if (page->Next != null) page->Next->Previous = page->Previous;
        page->Next = page->Previous = null;
    }
}

using System;
using System.Runtime.InteropServices;

namespace Hexad.Core;

/// <summary>
/// Address space from the system, which takes memory only where it is written to. The native host gets it straight from mmap, since malloc
/// is no good for it: it keeps what is freed below a block that is still in use, and freed arenas that lie side by side in its heap go back
/// to the system in one piece when the last one is freed, which takes 17 ms for a few hundred megabytes. The portable host gets it from the
/// runtime, which does not know <see cref="Discard"/>.
/// </summary>
public static unsafe class AddressSpace
{
    private const nuint LineBytes = 64;

    /// <summary>Bytes of zeros at an address that is a multiple of <paramref name="alignment"/>, a power of two.</summary>
    public static byte* Map(nuint bytes, nuint alignment = LineBytes) =>
        Platform.IsNative ? LinuxMemory.Map(bytes, alignment) : Allocate(bytes, alignment);

    /// <summary>Gives back what <see cref="Map"/> returned.</summary>
    public static void Unmap(byte* start, nuint bytes)
    {
        if (Platform.IsNative) LinuxMemory.Unmap(start, bytes);
        else NativeMemory.Free(((void**)start)[-1]);
    }

    /// <summary>
    /// Changes the size of what <see cref="Map"/> returned, without an alignment; it may move. The native host copies nothing: the pages
    /// get other addresses.
    /// </summary>
    public static byte* Resize(byte* start, nuint bytes, nuint newBytes)
    {
        if (Platform.IsNative) return LinuxMemory.Resize(start, bytes, newBytes);
        byte* moved = Allocate(newBytes, LineBytes);
        NativeMemory.Copy(start, moved, Math.Min(bytes, newBytes));
        Unmap(start, bytes);
        return moved;
    }

    /// <summary>Gives the memory behind some pages back, keeping their addresses; false if that cannot be done here.</summary>
    public static bool Discard(byte* start, nuint bytes) => Platform.IsNative && LinuxMemory.Discard(start, bytes);

    /// <summary>Asks for pages of 2 MB, if the system has them: a hint.</summary>
    public static void PreferHugePages(byte* start, nuint bytes)
    {
        if (Platform.IsNative) LinuxMemory.PreferHugePages(start, bytes);
    }

    /// <summary>Moves memory that is in use to pages of 2 MB, if the system has them. Takes about 0.2 ms for each megabyte.</summary>
    public static void UseHugePages(byte* start, nuint bytes)
    {
        if (Platform.IsNative) LinuxMemory.UseHugePages(start, bytes);
    }

    /// <summary>
    /// Gives pages their memory now, so that their first use has no page fault; false if that cannot be done here. It changes no contents,
    /// so any thread may call it, also while the pages are used or unmapped.
    /// </summary>
    public static bool Prefault(byte* start, nuint bytes) => Platform.IsNative && LinuxMemory.Prefault(start, bytes);

    /// <summary>
    /// Makes malloc map every block from this size on individually, so that freeing it returns its memory. By default, glibc raises the
    /// threshold whenever such a block is freed, up to 32 MB, and then takes such blocks from heaps that hardly ever shrink. A C library
    /// without this option has a fixed threshold.
    /// </summary>
    public static void MapLargeMallocs(int fromBytes)
    {
        if (Platform.IsNative) LinuxMemory.MapLargeMallocs(fromBytes);
    }

    // Only the allocation without an alignment returns zeros without touching the pages. Its address is stored before the aligned part.
    private static byte* Allocate(nuint bytes, nuint alignment)
    {
        void* block = NativeMemory.AllocZeroed(bytes + alignment + (nuint)sizeof(void*));
        byte* start = (byte*)(((nuint)block + (nuint)sizeof(void*) + alignment - 1) & ~(alignment - 1));
        ((void**)start)[-1] = block;
        return start;
    }
}

using System;
using System.Runtime.InteropServices;

namespace Hexad.Core;

/// <summary>
/// <see cref="AddressSpace"/> on Linux. A page has 4 KB on x86-64, and 4, 16 or 64 KB on arm64.
/// <para>Unsafe contract: a size that is mapped with an alignment of more than a page is a multiple of the page size.</para>
/// </summary>
internal static unsafe partial class LinuxMemory
{
    private const int ProtectReadWrite = 1 | 2;
    private const int MapPrivateAnonymousNoReserve = 0x02 | 0x20 | 0x4000;
    private const int AdviseDontNeed = 4;
    private const int AdviseHugePage = 14;
    private const int AdvisePopulateWrite = 23;
    private const int AdviseCollapse = 25;
    private const int MayMove = 1;
    private const int MallocMapThreshold = -3;

    private static nuint PageBytes => (nuint)Environment.SystemPageSize;

    internal static byte* Map(nuint bytes, nuint alignment)
    {
        if (alignment <= PageBytes) return MapPages(bytes);
        byte* mapped = MapPages(bytes + alignment);
        byte* start = (byte*)(((nuint)mapped + alignment - 1) & ~(alignment - 1));
        nuint before = (nuint)(start - mapped), after = alignment - before;
        if (before != 0) Unmap(mapped, before);
        if (after != 0) Unmap(start + bytes, after);
        return start;
    }

    internal static void Unmap(byte* start, nuint bytes)
    {
        if (munmap(start, bytes) != 0) throw new InvalidOperationException("munmap failed");
    }

    internal static byte* Resize(byte* start, nuint bytes, nuint newBytes)
    {
        byte* moved = mremap(start, bytes, newBytes, MayMove);
        return (nint)moved == -1 ? throw new OutOfMemoryException() : moved;
    }

    // The kernel would round the length up, and clear the rest of the last page.
    internal static bool Discard(byte* start, nuint bytes) => bytes % PageBytes == 0 && madvise(start, bytes, AdviseDontNeed) == 0;

    // With larger pages, a huge page has 32 or 512 MB: one key could take that much memory.
    internal static void PreferHugePages(byte* start, nuint bytes)
    {
        if (PageBytes == 4096) _ = madvise(start, bytes, AdviseHugePage);
    }

    // Kernels before 6.1 refuse, and get there in the background.
    internal static void UseHugePages(byte* start, nuint bytes)
    {
        if (PageBytes == 4096 && madvise(start, bytes, AdviseHugePage) == 0) _ = madvise(start, bytes, AdviseCollapse);
    }

    // Kernels before 5.14 refuse.
    internal static bool Prefault(byte* start, nuint bytes) => madvise(start, bytes, AdvisePopulateWrite) == 0;

    internal static void MapLargeMallocs(int fromBytes)
    {
        if (!NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "mallopt", out nint mallopt)) return;
        _ = ((delegate* unmanaged<int, int, int>)mallopt)(MallocMapThreshold, fromBytes);
    }

    private static byte* MapPages(nuint bytes)
    {
        byte* mapped = mmap(null, bytes, ProtectReadWrite, MapPrivateAnonymousNoReserve, -1, 0);
        return (nint)mapped == -1 ? throw new OutOfMemoryException() : mapped;
    }

    [LibraryImport("libc")]
    private static partial byte* mmap(byte* address, nuint length, int protection, int flags, int file, nint offset);

    [LibraryImport("libc")]
    private static partial int munmap(byte* address, nuint length);

    [LibraryImport("libc")]
    private static partial byte* mremap(byte* address, nuint length, nuint newLength, int flags);

    [LibraryImport("libc")]
    private static partial int madvise(byte* address, nuint length, int advice);
}

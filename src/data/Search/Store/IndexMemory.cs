using System;
using Hexad.Memory;

namespace Hexad.Search;

/// <summary>
/// Native memory from the allocator of the keyspace, so that it counts towards maxmemory, with an account of its own.
/// Contract: that of <see cref="SlabAllocator"/>, but a size may be 0, whose block is 0.
/// </summary>
public sealed class IndexMemory(SlabAllocator slabs, IndexMemory? whole = null)
{
    public long Bytes { get; private set; }

    internal SlabAllocator Slabs => slabs;

    /// <summary>An account whose bytes also count in this one.</summary>
    public IndexMemory NewAccount() => new(slabs, this);

    public nint Allocate(long bytes) => Reallocate(0, 0, bytes);

    public nint AllocateZeroed(long bytes)
    {
        Charge(ChargeOf(bytes));
        return bytes == 0 ? 0 : slabs.AllocateZeroed((nuint)bytes);
    }

    public void Free(nint block, long bytes) => Reallocate(block, bytes, 0);

    public nint Reallocate(nint block, long oldBytes, long newBytes)
    {
        if (oldBytes == newBytes) return block;
        Charge(ChargeOf(newBytes) - ChargeOf(oldBytes));
        if (oldBytes == 0) return slabs.Allocate((nuint)newBytes);
        if (newBytes != 0) return slabs.Reallocate(block, (nuint)oldBytes, (nuint)newBytes);
        slabs.Free(block, (nuint)oldBytes);
        return 0;
    }

    private static long ChargeOf(long bytes) => bytes == 0 ? 0 : SlabAllocator.ChargeOf((nuint)bytes);

    /// <summary>Counts what a structure has taken from <see cref="Slabs"/> by itself.</summary>
    internal void Charge(long bytes)
    {
        Bytes += bytes;
        whole?.Charge(bytes);
    }
}

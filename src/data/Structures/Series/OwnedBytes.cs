using System;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>
/// A field of a native structure that owns a block: a length of 8 bytes, then the bytes. The default value has no block.
/// Contract: only one copy of the field is resized or freed.
/// </summary>
internal unsafe struct OwnedBytes
{
    private nint _block;

    public readonly bool Exists => _block != 0;

    public readonly Span<byte> Bytes => Exists ? new Span<byte>((long*)_block + 1, (int)*(long*)_block) : default;

    private readonly nuint BlockBytes => (nuint)(sizeof(long) + Bytes.Length);

    /// <summary>Changes the length, and keeps the bytes that fit.</summary>
    public Span<byte> Resize(SlabAllocator slabs, int length)
    {
        var bytes = (nuint)(sizeof(long) + length);
        _block = Exists ? slabs.Reallocate(_block, BlockBytes, bytes) : slabs.Allocate(bytes);
        *(long*)_block = length;
        return Bytes;
    }

    public void Set(SlabAllocator slabs, ReadOnlySpan<byte> bytes) => bytes.CopyTo(Resize(slabs, bytes.Length));

    public void Relocate(SlabAllocator slabs)
    {
        if (Exists) slabs.TryRelocate(_block, BlockBytes, out _block);
    }

    public void Free(SlabAllocator slabs)
    {
        if (Exists) slabs.Free(_block, BlockBytes);
        _block = 0;
    }
}

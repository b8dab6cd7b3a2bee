using System;
using System.Runtime.CompilerServices;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>
/// A string of bytes, or none, for each number.
///
/// <code>
/// cell   0                            none
///        [length * 2 + 1][7 bytes]    a short string
///        address of [length 4][bytes]
/// </code>
///
/// Contract: a span is valid until the column changes.
/// </summary>
internal sealed unsafe class ByteColumn(IndexMemory memory)
{
    private const int MaxInlineBytes = 7;

    private readonly SparseArray<nint> _cells = new(memory);

    public int Count => _cells.Count;

    public int End => _cells.End;

    public ReadOnlySpan<byte> this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            nint cell = _cells.Get(index);
            if ((cell & 1) != 0) return new((byte*)Unsafe.AsPointer(ref _cells[index]) + 1, (byte)cell >> 1);
            return cell == 0 ? default : new((int*)cell + 1, *(int*)cell);
        }
    }

    public bool Has(int index) => _cells.Has(index);

    /// <summary>Reads a few cells, and then their blocks, so that the cache misses overlap. The result only keeps the reads.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public int Fetch(ReadOnlySpan<int> indexes)
    {
        Span<nint> cells = stackalloc nint[BlockFetch.MaxCount];
        for (int i = 0; i < indexes.Length; i++) cells[i] = _cells.Get(indexes[i]);
        int sum = 0;
        foreach (nint cell in cells[..indexes.Length]) sum += cell != 0 && (cell & 1) == 0 ? *(int*)cell : 0;
        return sum;
    }

    public void Set(int index, ReadOnlySpan<byte> bytes)
    {
        Release(_cells.Get(index));
        bool isInline = bytes.Length <= MaxInlineBytes;
        nint cell = isInline ? bytes.Length * 2 + 1 : memory.Allocate(sizeof(int) + (long)bytes.Length);
        if (!isInline) *(int*)cell = bytes.Length;
        bytes.CopyTo(new Span<byte>(isInline ? (byte*)&cell + 1 : (byte*)cell + sizeof(int), bytes.Length));
        _cells.Reach(index) = cell;
    }

    public void Clear(int index)
    {
        Release(_cells.Get(index));
        _cells.Remove(index);
    }

    public bool FreeSlice(ref SliceBudget budget) => _cells.FreeSlice(ref budget, Release);

    private void Release(nint cell)
    {
        if (cell != 0 && (cell & 1) == 0) memory.Free(cell, sizeof(int) + (long)*(int*)cell);
    }
}

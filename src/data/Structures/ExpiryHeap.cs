using Hexad.Core;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>
/// The fields of a hash that expire, soonest first: a binary heap of block addresses, whose header is in the root of the hash. Each field
/// knows its index in the heap, so that it can be removed or changed without a search.
///
/// <code>
///            0 soonest            parent of n: (n - 1) / 2
///          1       2              children:    2n + 1, 2n + 2
///         3 4     5 6
/// </code>
///
/// Costs: 8 bytes here and 10 in the block of the field; a change moves a field by up to log2(n) levels.
///
/// Contract: the heap does not own the blocks. When one moves in memory, <see cref="Replace"/> must be called.
/// </summary>
internal struct ExpiryHeap
{
    private const int PopsPerUnit = 32;

    private PieceList _list;

    /// <summary>The number of fields that expire.</summary>
    public readonly long Count => _list.Count;

    /// <summary>The field that expires first, if any.</summary>
    public readonly unsafe Member First => Count == 0 ? default : new Member(*_list.At(0));

    public void Add(Member field, SlabAllocator memory)
    {
        Invariant.That(_list.Count < uint.MaxValue);
        _list.Add(field.Block, memory);
        Put(Count - 1, field);
        Up(Count - 1);
    }

    public void Remove(Member field, SlabAllocator memory)
    {
        long hole = field.HeapPosition;
        Invariant.That(At(hole).Block == field.Block);
        Member last = At(Count - 1);
        _list.RemoveLast(memory);
        if (last.Block == field.Block) return;
        Put(hole, last);
        Changed(last);
    }

    /// <summary>Updates the position of a field whose expiration time has changed.</summary>
    public readonly void Changed(Member field)
    {
        Up(field.HeapPosition);
        Down(field.HeapPosition);
    }

    /// <summary>Updates the address of a field whose block has moved.</summary>
    public readonly void Replace(Member field) => Put(field.HeapPosition, field);

    /// <summary>Frees the memory of the heap in slices. Returns true when all of it is free.</summary>
    public bool FreeSlice(SlabAllocator memory, ref SliceBudget budget)
    {
        while (Count > 0)
        {
            if (budget.IsSpent) return false;
            budget.Spend();
            for (int i = 0; i < PopsPerUnit && Count > 0; i++) _list.RemoveLast(memory);
        }

        return true;
    }

    public readonly void Validate()
    {
        for (long i = 0; i < Count; i++)
        {
            Invariant.That(At(i).HasExpiry);
            Invariant.That(At(i).HeapPosition == i);
            Invariant.That(i == 0 || At((i - 1) / 2).ExpiryMs <= At(i).ExpiryMs);
        }
    }

    private readonly unsafe Member At(long address) => new(*_list.At(address));

    private readonly unsafe void Put(long address, Member field)
    {
        *_list.At(address) = field.Block;
        field.HeapPosition = (uint)address;
    }

    private readonly void Up(long address)
    {
        Member field = At(address);
        long expiryMs = field.ExpiryMs;
        while (address > 0)
        {
            Member parent = At((address - 1) / 2);
            if (parent.ExpiryMs <= expiryMs) break;
            Put(address, parent);
            address = (address - 1) / 2;
        }

        Put(address, field);
    }

    private readonly void Down(long address)
    {
        Member field = At(address);
        long expiryMs = field.ExpiryMs;
        for (long child = 2 * address + 1; child < Count; child = 2 * address + 1)
        {
            if (child + 1 < Count && At(child + 1).ExpiryMs < At(child).ExpiryMs) child++;
            if (At(child).ExpiryMs >= expiryMs) break;
            Put(address, At(child));
            address = child;
        }

        Put(address, field);
    }
}

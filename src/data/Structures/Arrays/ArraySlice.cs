using System.Numerics;
using System.Runtime.InteropServices;

namespace Hexad.Structures;

/// <summary>
/// The elements of an array at 256 consecutive indexes: a bit for each offset that has one, then their slots without gaps. The number of
/// bits below an offset is the place of its slot.
///
/// <code>
/// count  room  bits 0110…   slot of offset 1   slot of offset 2   …   unused room
/// </code>
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct ArraySlice
{
    public const int Bits = 8, Size = 1 << Bits, LastOffset = Size - 1;

    private const int Words = Size / 64;

    public int Count;
    public int Room;
    private fixed ulong _used[Words];

    public static ulong* SlotsOf(ArraySlice* slice) => (ulong*)(slice + 1);

    public static nuint BytesOf(int room) => (nuint)(sizeof(ArraySlice) + room * sizeof(ulong));

    /// <summary>The slice at a position in the tree of an array.</summary>
    public static ref ArraySlice* At(IdPosition position) => ref *(ArraySlice**)position.Value;

    /// <summary>The key of the slice that has an index.</summary>
    public static StreamId KeyOf(ulong index) => new(index >> Bits, 0);

    /// <summary>The index of an offset in the slice at a position.</summary>
    public static ulong IndexOf(IdPosition position, int offset) => position.Id.Ms << Bits | (uint)offset;

    public static int OffsetOf(ulong index) => (int)index & LastOffset;

    public bool Has(int offset) => (_used[offset >> 6] >> offset & 1) != 0;

    public void Flip(int offset) => _used[offset >> 6] ^= 1UL << offset;

    /// <summary>The number of elements below an offset.</summary>
    public int Rank(int offset)
    {
        int rank = BitOperations.PopCount(_used[offset >> 6] & ~(ulong.MaxValue << offset));
        for (int word = 0; word < offset >> 6; word++) rank += BitOperations.PopCount(_used[word]);
        return rank;
    }

    /// <summary>The first offset from this one on that has an element, or -1.</summary>
    public int AtOrAfter(int offset)
    {
        for (; offset < Size; offset = (offset | 63) + 1)
            if (_used[offset >> 6] >> offset is var rest and not 0) return offset + BitOperations.TrailingZeroCount(rest);
        return -1;
    }

    /// <summary>The number of elements that follow the one at an offset without a gap, within its 64 offsets.</summary>
    public int AdjacentAfter(int offset) => BitOperations.TrailingZeroCount(~(_used[offset >> 6] >> offset >> 1));

    /// <summary>The last offset up to this one that has an element, or -1.</summary>
    public int AtOrBefore(int offset)
    {
        for (; offset >= 0; offset = (offset & ~63) - 1)
            if (_used[offset >> 6] << (63 - (offset & 63)) is var rest and not 0) return offset - BitOperations.LeadingZeroCount(rest);
        return -1;
    }
}

using System;
using System.Runtime.CompilerServices;

namespace Hexad.Structures;

/// <summary>Visits the elements of an array in a range of indexes, without the gaps. The array must not change meanwhile.</summary>
public unsafe struct ArrayCursor
{
    private readonly ulong _to;
    private readonly bool _isReverse;
    private IdPosition _position;
    private int _offset;
    private int _rank = -1;
    private ulong* _slot;

    // The number of elements that are known to follow the current one without a gap.
    private int _adjacent;

    /// <summary>Both ends are included; if <paramref name="from"/> is the greater one, the order is descending.</summary>
    public ArrayCursor(nint root, ulong from, ulong to)
    {
        (_to, _isReverse) = (to, from > to);
        StreamId key = ArraySlice.KeyOf(from);
        ref IdTree slices = ref ArrayRoot.Of(root)->Slices;
        _position = _isReverse ? IdTrees.AtOrBefore(slices, key) : IdTrees.AtOrAfter(slices, key);
        _offset = _position.Found && _position.Id == key ? ArraySlice.OffsetOf(from) : FirstOffset;
    }

    /// <summary>The index of the current element.</summary>
    public ulong Index { get; private set; }

    internal ulong Slot { get; private set; }

    private readonly int FirstOffset => _isReverse ? ArraySlice.LastOffset : 0;

    /// <summary>The current element. <paramref name="room"/> has <see cref="SparseArrays.RoomBytes"/> bytes.</summary>
    public readonly ReadOnlySpan<byte> Value(Span<byte> room) => ArraySlot.Read(Slot, room);

    /// <summary>Whether the current element is an integer in its canonical form.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly bool TryInteger(out long number) => ArraySlot.TryInteger(Slot, out number);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool MoveNext()
    {
        if (_adjacent == 0) return Seek();
        Advance(1);
        return Index <= _to;
    }

    /// <summary>
    /// Moves past up to 63 next elements that are integers of up to seven characters. Returns their sum, their minimum and their
    /// maximum; of none, these are the greatest and the least number.
    /// </summary>
    public (long Sum, long Min, long Max) SkipShortIntegers()
    {
        Advance(ArraySlot.AddShortIntegers(_slot + 1, (int)Math.Min((ulong)_adjacent, _to - Index), out (long, long, long) totals));
        return totals;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Advance(int count)
    {
        _adjacent -= count;
        _offset += count;
        _rank += count;
        _slot += count;
        Slot = *_slot;
        Index += (ulong)count;
    }

    private bool Seek()
    {
        for (; _position.Found; (_position, _offset, _rank) = (_isReverse ? _position.Previous : _position.Next, FirstOffset, -1))
        {
            ArraySlice* slice = ArraySlice.At(_position);
            int offset = _isReverse ? slice->AtOrBefore(_offset) : slice->AtOrAfter(_offset);
            if (offset < 0) continue;
            Index = ArraySlice.IndexOf(_position, offset);
            _rank = _rank < 0 ? slice->Rank(offset) : _isReverse ? _rank - 1 : _rank + 1;
            _slot = ArraySlice.SlotsOf(slice) + _rank;
            Slot = *_slot;
            _adjacent = _isReverse ? 0 : slice->AdjacentAfter(offset);
            _offset = _isReverse ? offset - 1 : offset + 1;
            return _isReverse ? Index >= _to : Index <= _to;
        }

        return false;
    }
}

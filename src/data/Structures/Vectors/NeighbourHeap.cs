using System;
using System.Runtime.CompilerServices;

namespace Hexad.Structures;

/// <summary>An element of a vector set, and its distance from a vector.</summary>
public readonly record struct Neighbour(float Distance, int Slot);

/// <summary>
/// A binary heap with the largest distance on top. Slots are never compared: they differ between a primary and a replica that has loaded
/// its data, and equal distances must come out in the same order on both.
/// </summary>
public struct NeighbourHeap()
{
    private Neighbour[] _items = new Neighbour[128];

    public int Count { get; private set; }

    public readonly int Capacity => _items.Length;

    public readonly Neighbour Top => _items[0];

    /// <summary>The first places of the array. <see cref="Pop"/> leaves its result behind the heap, so emptying a heap sorts it.</summary>
    public readonly Span<Neighbour> First(int count) => _items.AsSpan(0, count);

    public void Clear() => Count = 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Push(Neighbour item)
    {
        if (Count == _items.Length) Array.Resize(ref _items, 2 * Count);
        Neighbour[] items = _items;
        int at = Count++;
        for (; at > 0 && items[(at - 1) >> 1].Distance < item.Distance; at = (at - 1) >> 1) items[at] = items[(at - 1) >> 1];
        items[at] = item;
    }

    public Neighbour Pop()
    {
        Neighbour top = _items[0];
        ReplaceTop(_items[--Count]);
        return _items[Count] = top;
    }

    public readonly void ReplaceTop(Neighbour item)
    {
        Neighbour[] items = _items;
        int at = 0;
        for (int child = 1, count = Count; child < count; at = child, child = 2 * child + 1)
        {
            if (child + 1 < count) child += items[child + 1].Distance > items[child].Distance ? 1 : 0;
            if (items[child].Distance <= item.Distance) break;
            items[at] = items[child];
        }

        items[at] = item;
    }
}

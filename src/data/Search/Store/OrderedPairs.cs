using System;
using System.Runtime.InteropServices;
using Hexad.Structures;

namespace Hexad.Search;

[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly record struct OrderedPair(ulong Key, int Number)
{
    public OrderedPair Successor => new(Key, Number + 1);

    public bool IsBefore(OrderedPair other) => Key < other.Key || (Key == other.Key && Number < other.Number);
}

/// <summary>
/// A sorted set of pairs, in leaves of up to 256 below one directory. It orders numbers, points, deadlines and the starts of terms.
/// Contract: no leaf is empty, and a span is valid until the set changes. A reader that pauses keeps a pair, not a position.
/// </summary>
internal sealed unsafe class OrderedPairs(IndexMemory memory)
{
    private const int LeafPairs = 256, LeafBytes = LeafPairs * 12;

    private readonly NativeArray<Leaf> _leaves = new(memory);

    private struct Leaf
    {
        public OrderedPair* Items;
        public OrderedPair Last;
        public int Count;

        public readonly Span<OrderedPair> Pairs => new(Items, Count);

        public void SetCount(int count) => (Count, Last) = (count, count == 0 ? default : Items[count - 1]);
    }

    public long Count { get; private set; }

    /// <summary>Some of the pairs from <paramref name="first"/> on, up to a key; empty if there are none.</summary>
    public ReadOnlySpan<OrderedPair> From(OrderedPair first, ulong maxKey)
    {
        int leaf = LeafOf(first);
        if (leaf == _leaves.Length) return default;
        ReadOnlySpan<OrderedPair> pairs = _leaves[leaf].Pairs;
        pairs = pairs[PositionOf(pairs, first)..];
        return pairs[^1].Key <= maxKey ? pairs : pairs[..PositionOf(pairs, new(maxKey, int.MaxValue))];
    }

    /// <summary>About the number of pairs with a key in a range.</summary>
    public long Estimate(ulong minKey, ulong maxKey)
    {
        int leaves = LeafOf(new(maxKey, int.MaxValue)) - LeafOf(new(minKey, 0));
        return leaves <= 0 ? From(new(minKey, 0), maxKey).Length : leaves * Count / _leaves.Length;
    }

    /// <summary>Adds a pair, unless the set has it.</summary>
    public void Add(OrderedPair pair)
    {
        if (_leaves.Length == 0) InsertLeaf(0, default);
        int index = Math.Min(LeafOf(pair), _leaves.Length - 1);
        Span<OrderedPair> pairs = _leaves[index].Pairs;
        int at = PositionOf(pairs, pair);
        if (at < pairs.Length && pairs[at] == pair) return;
        if (pairs.Length == LeafPairs)
        {
            // Ascending keys, such as timestamps, leave full leaves behind.
            int kept = at == LeafPairs ? at : LeafPairs / 2;
            InsertLeaf(index + 1, pairs[kept..]);
            _leaves[index].SetCount(kept);
            if (at >= kept) (index, at) = (index + 1, at - kept);
        }

        ref Leaf leaf = ref _leaves[index];
        leaf.Pairs[at..].CopyTo(new Span<OrderedPair>(leaf.Items, LeafPairs)[(at + 1)..]);
        leaf.Items[at] = pair;
        leaf.SetCount(leaf.Count + 1);
        Count++;
    }

    /// <summary>Removes a pair, if the set has it.</summary>
    public void Remove(OrderedPair pair)
    {
        int index = LeafOf(pair);
        if (index == _leaves.Length) return;
        ref Leaf leaf = ref _leaves[index];
        int at = PositionOf(leaf.Pairs, pair);
        if (leaf.Pairs[at] != pair) return;
        leaf.Pairs[(at + 1)..].CopyTo(leaf.Pairs[at..]);
        leaf.SetCount(leaf.Count - 1);
        Count--;
        if (leaf.Count == 0) RemoveLeaf(index);
        else if (!TryJoin(index)) TryJoin(index + 1);
    }

    public bool FreeSlice(ref SliceBudget budget)
    {
        while (_leaves.Length > 0)
        {
            RemoveLeaf(_leaves.Length - 1);
            if (!budget.Spend()) break;
        }

        return _leaves.Length == 0;
    }

    private bool TryJoin(int second)
    {
        if (second == 0 || second == _leaves.Length || _leaves[second - 1].Count + _leaves[second].Count > LeafPairs * 3 / 4) return false;
        ref Leaf first = ref _leaves[second - 1];
        _leaves[second].Pairs.CopyTo(new Span<OrderedPair>(first.Items, LeafPairs)[first.Count..]);
        first.SetCount(first.Count + _leaves[second].Count);
        RemoveLeaf(second);
        return true;
    }

    private void InsertLeaf(int index, ReadOnlySpan<OrderedPair> pairs)
    {
        var leaf = new Leaf { Items = (OrderedPair*)memory.Allocate(LeafBytes) };
        pairs.CopyTo(new Span<OrderedPair>(leaf.Items, LeafPairs));
        leaf.SetCount(pairs.Length);
        _leaves.Insert(index, leaf);
    }

    private void RemoveLeaf(int index)
    {
        memory.Free((nint)_leaves[index].Items, LeafBytes);
        _leaves.RemoveAt(index);
    }

    private int LeafOf(OrderedPair pair)
    {
        ReadOnlySpan<Leaf> leaves = _leaves.Span;
        int low = 0;
        for (int high = leaves.Length; low < high;)
        {
            int middle = (low + high) >>> 1;
            if (leaves[middle].Last.IsBefore(pair)) low = middle + 1;
            else high = middle;
        }

        return low;
    }

    private static int PositionOf(ReadOnlySpan<OrderedPair> pairs, OrderedPair pair)
    {
        int low = 0;
        for (int high = pairs.Length; low < high;)
        {
            int middle = (low + high) >>> 1;
            if (pairs[middle].IsBefore(pair)) low = middle + 1;
            else high = middle;
        }

        return low;
    }
}

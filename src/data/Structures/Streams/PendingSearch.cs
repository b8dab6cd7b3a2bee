using System;
using System.Collections.Generic;
using System.Numerics;

namespace Hexad.Structures;

/// <summary>
/// Finds pending entries of a group by the time of their delivery, in the tree that orders them by ID. The rank of an entry is that time;
/// released entries rank before all others, in the order of their release. Every node has lower bounds of the ranks below it, so that a
/// search enters only nodes that can improve on what it has found:
///
/// <code>
///               inner: 10
///              /    |     \
///     leaf: 40   leaf: 10   leaf: 25
/// </code>
///
/// A delivery lowers the bounds on its path if it must, which is rare, since time moves on. Acknowledgements and later deliveries leave
/// them too low, and a search raises those of the nodes that it enters. So a search takes logarithmic time, and once a leaf's worth of
/// steps for each leaf that has changed since the last search. A bound is never above those of the node's children.
/// </summary>
public readonly unsafe struct PendingSearch(CollectionMemory memory, nint root, StreamGroup group)
{
    private const long LowestTime = long.MinValue / 2;

    private readonly record struct Place(long Rank, StreamId Id)
    {
        public bool IsBefore(Place other) => Rank < other.Rank || (Rank == other.Rank && Id < other.Id);
    }

    private ref IdTree Tree => ref group.Block->Pending;

    /// <summary>
    /// Adds up to <paramref name="most"/> entries that still exist and were delivered at <paramref name="ms"/> or before, by rank and then
    /// by ID. The caller must deliver all of them again. If it gets fewer, the result is the earliest delivery time of the other entries,
    /// or <see cref="long.MaxValue"/>.
    /// </summary>
    public long SelectClaimable(long ms, long most, List<StreamPending> selected)
    {
        var after = new Place(long.MinValue, StreamId.Zero);
        for (; most > 0 && Tree.Top != 0; most--)
        {
            var best = new Place(long.MaxValue, StreamId.Max);
            IdPosition found = default;
            FindClaimable(Tree.Top, Tree.Height, after, ref best, ref found);
            if (!found.Found) break;
            var pending = new StreamPending(found);
            if (pending.DeliveredMs > ms) return pending.DeliveredMs;
            selected.Add(pending);
            after = best;
        }

        return long.MaxValue;
    }

    /// <summary>Finds the first entry from an ID on that is released, or was delivered at <paramref name="ms"/> or before.</summary>
    public bool TryIdleFrom(StreamId id, long ms, out StreamPending pending)
    {
        IdPosition found = Tree.Top == 0 ? default : FindIdle(Tree.Top, Tree.Height, id, Math.Max(ms, LowestTime - 1));
        pending = found.Found ? new StreamPending(found) : default;
        return found.Found;
    }

    /// <summary>Must be called when an entry has got its time of delivery, or was released.</summary>
    internal static void Ranked(in IdTree tree, IdPosition position)
    {
        long rank = RankOf(position);
        if (IdNode.Of(position.Leaf)->LowestRank <= rank && IdNode.Of(position.Leaf)->LowestLiveRank <= rank) return;
        nint node = tree.Top;
        for (int level = tree.Height; level >= 0; level--)
        {
            IdNode.Of(node)->LowerRanks(rank, rank);
            if (level > 0) node = *IdNode.ChildAt(node, IdNode.ChildFor(node, position.Id));
        }
    }

    /// <summary>Must be called when the last ID of the stream goes back, since deleted entries can then be added again.</summary>
    public void ForgetDeletions()
    {
        if (Tree.Top != 0) ForgetDeletions(Tree.Top, Tree.Height);
    }

    private static void ForgetDeletions(nint node, int level)
    {
        IdNode.Of(node)->LowestLiveRank = IdNode.Of(node)->LowestRank;
        for (int i = 0; level > 0 && i < IdNode.Of(node)->Count; i++) ForgetDeletions(*IdNode.ChildAt(node, i), level - 1);
    }

    private static long RankOf(IdPosition position)
    {
        var value = (PendingValue*)position.Value;
        return value->Consumer == PendingValue.Nobody ? long.MinValue + value->DeliveredMs : Math.Max(value->DeliveredMs, LowestTime);
    }

    // The index of the first of the lowest ranks among those that have a bit.
    private static int LowestOf(ReadOnlySpan<long> ranks, ulong among)
    {
        int lowest = BitOperations.TrailingZeroCount(among);
        for (; among != 0; among &= among - 1)
        {
            int i = BitOperations.TrailingZeroCount(among);
            if (ranks[i] < ranks[lowest]) lowest = i;
        }

        return lowest;
    }

    private void FindClaimable(nint node, int level, Place after, ref Place best, ref IdPosition found)
    {
        Span<long> ranks = stackalloc long[IdNode.Of(node)->Count];
        memory.Steps += ranks.Length;
        if (level == 0)
        {
            FindInLeaf(node, ranks, after, ref best, ref found);
            return;
        }

        for (int i = 0; i < ranks.Length; i++) ranks[i] = IdNode.Of(*IdNode.ChildAt(node, i))->LowestLiveRank;
        for (ulong left = ulong.MaxValue >> (IdTrees.MaxEntries - ranks.Length); left != 0;)
        {
            int i = LowestOf(ranks, left);
            if (ranks[i] == long.MaxValue || !new Place(ranks[i], i == 0 ? StreamId.Zero : *IdNode.KeyAt(node, i)).IsBefore(best)) break;
            left &= ~(1UL << i);
            FindClaimable(*IdNode.ChildAt(node, i), level - 1, after, ref best, ref found);
            ranks[i] = IdNode.Of(*IdNode.ChildAt(node, i))->LowestLiveRank;
        }

        long lowest = long.MaxValue;
        foreach (long rank in ranks) lowest = Math.Min(lowest, rank);
        IdNode.Of(node)->LowestLiveRank = lowest;
    }

    // The new bound leaves out deleted entries, and those that were selected before: they get a new rank.
    private void FindInLeaf(nint leaf, Span<long> ranks, Place after, ref Place best, ref IdPosition found)
    {
        ref readonly StreamFacts facts = ref StreamTree.FactsOf(root);
        long lowest = long.MaxValue;
        ulong left = 0;
        for (int i = 0; i < ranks.Length; i++)
        {
            var position = new IdPosition(leaf, i);
            ranks[i] = RankOf(position);
            if (position.Id > facts.LastId) lowest = Math.Min(lowest, ranks[i]);
            else if (facts.Length > 0 && position.Id >= facts.FirstId && after.IsBefore(new Place(ranks[i], position.Id))) left |= 1UL << i;
        }

        while (left != 0)
        {
            var position = new IdPosition(leaf, LowestOf(ranks, left));
            var place = new Place(ranks[position.Index], position.Id);
            left &= ~(1UL << position.Index);
            if (place.IsBefore(best))
            {
                if (!StreamTree.Contains(root, place.Id)) continue;
                (best, found) = (place, position);
            }

            lowest = Math.Min(lowest, place.Rank);
            break;
        }

        IdNode.Of(leaf)->LowestLiveRank = lowest;
    }

    private IdPosition FindIdle(nint node, int level, StreamId from, long ms)
    {
        IdNode* header = IdNode.Of(node);
        if (header->LowestRank > ms) return default;
        for (int i = level == 0 ? IdNode.LowerBound(node, from) : IdNode.ChildFor(node, from); i < header->Count; i++)
        {
            memory.Steps++;
            IdPosition found = level > 0 ? FindIdle(*IdNode.ChildAt(node, i), level - 1, from, ms)
                : RankOf(new IdPosition(node, i)) <= ms ? new IdPosition(node, i) : default;
            if (found.Found) return found;
        }

        long lowest = long.MaxValue;
        for (int i = 0; i < header->Count; i++)
            lowest = Math.Min(lowest, level == 0 ? RankOf(new IdPosition(node, i)) : IdNode.Of(*IdNode.ChildAt(node, i))->LowestRank);
        header->LowestRank = lowest;
        return default;
    }
}

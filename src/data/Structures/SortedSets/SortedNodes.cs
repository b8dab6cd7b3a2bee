using System;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// A leaf of a <see cref="SortedTree"/>: members in order, with a copy of their scores, so that a search reads the blocks of members only
/// if scores are equal. 1016 bytes.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct SortedLeaf
{
    public const int Capacity = 62;

    /// <summary>The snapshot walk that captured the leaf: see <see cref="CollectionMemory"/>.</summary>
    public byte Mark;
    public byte Count;
    public SortedLeaf* Previous;
    public SortedLeaf* Next;
    public fixed double Scores[Capacity];
    public fixed long Members[Capacity];

    public void Insert(int at, double score, nint member)
    {
        int moved = Count - at;
        fixed (double* scores = Scores) new Span<double>(scores + at, moved).CopyTo(new Span<double>(scores + at + 1, moved));
        fixed (long* members = Members) new Span<long>(members + at, moved).CopyTo(new Span<long>(members + at + 1, moved));
        Scores[at] = score;
        Members[at] = member;
        Count++;
    }

    public void RemoveRange(int at, int count)
    {
        int moved = Count - at - count;
        fixed (double* scores = Scores) new Span<double>(scores + at + count, moved).CopyTo(new Span<double>(scores + at, moved));
        fixed (long* members = Members) new Span<long>(members + at + count, moved).CopyTo(new Span<long>(members + at, moved));
        Count -= (byte)count;
    }

    /// <summary>Moves the elements from <paramref name="at"/> on to the end of another leaf.</summary>
    public void MoveTail(int at, SortedLeaf* target)
    {
        int moved = Count - at;
        fixed (double* scores = Scores)
            new Span<double>(scores + at, moved).CopyTo(new Span<double>(target->Scores + target->Count, moved));
        fixed (long* members = Members) new Span<long>(members + at, moved).CopyTo(new Span<long>(target->Members + target->Count, moved));
        target->Count += (byte)moved;
        Count = (byte)at;
    }

    /// <summary>Adds a member and its score as an item.</summary>
    public void Copy(int at, ElementBuffer into)
    {
        into.Add(SortedMember.KeyOf((nint)Members[at]));
        into.Add(Scores[at]);
        into.EndItem();
    }
}

/// <summary>
/// An inner node of a <see cref="SortedTree"/>: for each child its exact first member, with the score, and the number of members below it.
/// 2024 bytes.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct SortedInner
{
    public const int Capacity = 63;

    public long Count;
    public fixed double Scores[Capacity];
    public fixed long Members[Capacity];
    public fixed long Children[Capacity];
    public fixed long Counts[Capacity];

    /// <summary>The number of members below the first <paramref name="children"/> children.</summary>
    public readonly long CountBefore(int children)
    {
        long sum = 0;
        for (int i = 0; i < children; i++) sum += Counts[i];
        return sum;
    }

    /// <summary>Updates the first member and the count of the child at <paramref name="at"/>.</summary>
    public void Set(int at, nint child, bool isLeaf, long count)
    {
        Children[at] = child;
        Counts[at] = count;
        if (isLeaf)
        {
            var leaf = (SortedLeaf*)child;
            Scores[at] = leaf->Scores[0];
            Members[at] = leaf->Members[0];
        }
        else
        {
            var inner = (SortedInner*)child;
            Scores[at] = inner->Scores[0];
            Members[at] = inner->Members[0];
        }
    }

    public void Insert(int at, nint child, bool isLeaf, long count)
    {
        Invariant.That(Count < Capacity);
        int moved = (int)Count - at;
        fixed (double* scores = Scores) new Span<double>(scores + at, moved).CopyTo(new Span<double>(scores + at + 1, moved));
        fixed (long* members = Members) new Span<long>(members + at, moved).CopyTo(new Span<long>(members + at + 1, moved));
        fixed (long* children = Children) new Span<long>(children + at, moved).CopyTo(new Span<long>(children + at + 1, moved));
        fixed (long* counts = Counts) new Span<long>(counts + at, moved).CopyTo(new Span<long>(counts + at + 1, moved));
        Count++;
        Set(at, child, isLeaf, count);
    }

    public void RemoveAt(int at)
    {
        int moved = (int)Count - at - 1;
        fixed (double* scores = Scores) new Span<double>(scores + at + 1, moved).CopyTo(new Span<double>(scores + at, moved));
        fixed (long* members = Members) new Span<long>(members + at + 1, moved).CopyTo(new Span<long>(members + at, moved));
        fixed (long* children = Children) new Span<long>(children + at + 1, moved).CopyTo(new Span<long>(children + at, moved));
        fixed (long* counts = Counts) new Span<long>(counts + at + 1, moved).CopyTo(new Span<long>(counts + at, moved));
        Count--;
    }

    /// <summary>Moves the children from <paramref name="at"/> on to the end of another node.</summary>
    public void MoveTail(int at, SortedInner* target)
    {
        int moved = (int)Count - at, end = (int)target->Count;
        Invariant.That(end + moved <= Capacity);
        fixed (double* scores = Scores) new Span<double>(scores + at, moved).CopyTo(new Span<double>(target->Scores + end, moved));
        fixed (long* members = Members) new Span<long>(members + at, moved).CopyTo(new Span<long>(target->Members + end, moved));
        fixed (long* children = Children) new Span<long>(children + at, moved).CopyTo(new Span<long>(target->Children + end, moved));
        fixed (long* counts = Counts) new Span<long>(counts + at, moved).CopyTo(new Span<long>(target->Counts + end, moved));
        target->Count += moved;
        Count = at;
    }
}

/// <summary>
/// What a search among ordered members looks for. Each kind of bound is a type of its own, so that the compiler specializes the search.
/// </summary>
internal unsafe interface ISortedBound
{
    /// <summary>The number of members among the first <paramref name="count"/> that sort before the bound.</summary>
    int CountBefore(double* scores, long* members, int count);
}

/// <summary>A score: members with a lower one sort before it, and those with this score too if <paramref name="inclusive"/>.</summary>
internal readonly unsafe struct ScoreBound(double score, bool inclusive) : ISortedBound
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int CountBefore(double* scores, long* members, int count) =>
        inclusive ? CountNotAbove(scores, count, score) : CountBelow(scores, count, score);

    /// <summary>The number of scores below <paramref name="score"/>, found without branches. The scores are in ascending order.</summary>
    public static int CountBelow(double* scores, int count, double score)
    {
        double* from = scores;
        while (count > 1)
        {
            int half = count >> 1;
            from += from[half - 1] < score ? half : 0;
            count -= half;
        }

        return (int)(from - scores) + (count == 1 && *from < score ? 1 : 0);
    }

    /// <summary>The number of scores up to <paramref name="score"/>. The scores are in ascending order.</summary>
    public static int CountNotAbove(double* scores, int count, double score)
    {
        double* from = scores;
        while (count > 1)
        {
            int half = count >> 1;
            from += from[half - 1] <= score ? half : 0;
            count -= half;
        }

        return (int)(from - scores) + (count == 1 && *from <= score ? 1 : 0);
    }
}

/// <summary>A score and, among equal scores, a member, which itself sorts before the bound if <paramref name="inclusive"/>.</summary>
internal readonly unsafe ref struct ElementBound(double score, ReadOnlySpan<byte> member, bool inclusive) : ISortedBound
{
    private readonly ReadOnlySpan<byte> _member = member;

    public int CountBefore(double* scores, long* members, int count)
    {
        int low = ScoreBound.CountBelow(scores, count, score);
        if (low == count || scores[low] != score) return low;
        int equal = ScoreBound.CountNotAbove(scores + low, count - low, score);
        return low + new MemberBound(_member, inclusive).CountBefore(scores + low, members + low, equal);
    }
}

/// <summary>
/// A member regardless of scores, which itself sorts before the bound if <paramref name="inclusive"/>. All scores must be equal.
/// </summary>
internal readonly unsafe ref struct MemberBound(ReadOnlySpan<byte> member, bool inclusive) : ISortedBound
{
    private readonly ReadOnlySpan<byte> _member = member;

    public int CountBefore(double* scores, long* members, int count)
    {
        int low = 0, high = count;
        int limit = inclusive ? 1 : 0;
        while (low < high)
        {
            int middle = (low + high) >> 1;
            if (SortedMember.KeyOf((nint)members[middle]).SequenceCompareTo(_member) < limit) low = middle + 1;
            else high = middle;
        }

        return low;
    }
}

using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace Hexad.Search;

/// <summary>
/// Compares the positions at which the children of a group have matched in a document. Children without words are left out.
/// </summary>
internal sealed class Proximity(QueryPlan plan, Matcher group)
{
    // For each child, the positions that have not been passed yet.
    private readonly (int At, int End)[] _runs = new (int, int)[group.Children.Length];

    private Span<int> Positions => CollectionsMarshal.AsSpan(plan.Window.Positions);

    /// <summary>Whether one position of each child can be chosen with at most <paramref name="slop"/> other words between them.</summary>
    public bool IsWithin(int offset, int slop, bool isInOrder)
    {
        Span<(int At, int End)> runs = Gather(offset);
        return runs.Length < 2 || (isInOrder ? FollowEachOther(runs, slop) : AreNear(runs, slop));
    }

    /// <summary>What TFIDF and BM25 divide by: the root of the sum of the squares of the least distances between neighbours.</summary>
    public int Spread(int offset)
    {
        Span<(int At, int End)> runs = Gather(offset);
        Span<int> positions = Positions;
        double sum = 0;
        for (int i = 1; i < runs.Length; i++)
        {
            long least = int.MaxValue;
            for (int a = runs[i - 1].At, b = runs[i].At; least > 1 && a < runs[i - 1].End && b < runs[i].End;)
            {
                least = Math.Min(least, Math.Abs((long)positions[a] - positions[b]));
                if (positions[a] < positions[b]) a++;
                else b++;
            }

            sum += least * least;
        }

        if (sum > 0) return (int)Math.Sqrt(sum);
        int matched = 0;
        foreach (Matcher child in group.Present) matched += child.Has(offset) ? 1 : 0;
        return Math.Max(1, matched - 1);
    }

    private Span<(int At, int End)> Gather(int offset)
    {
        List<int> positions = plan.Window.Positions;
        positions.Clear();
        int count = 0;
        foreach (Matcher child in group.Present)
        {
            int start = positions.Count;
            child.AddPositions(offset);
            if (positions.Count > start + 1 && child is not TermMatcher { TermCount: 1 }) Positions[start..].Sort();
            if (positions.Count > start) _runs[count++] = (start, positions.Count);
        }

        return _runs.AsSpan(0, count);
    }

    private bool FollowEachOther(Span<(int At, int End)> runs, int slop)
    {
        Span<int> positions = Positions;
        foreach (int first in positions[runs[0].At..runs[0].End])
        {
            int last = first, used = 1;
            for (; used < runs.Length; used++)
            {
                ref (int At, int End) run = ref runs[used];
                while (run.At < run.End && positions[run.At] <= last) run.At++;
                if (run.At == run.End) return false;
                last = positions[run.At];
                if (last - first - used > slop) break;
            }

            if (used == runs.Length) return true;
            if (!plan.SpendOnPositions(used)) break;
        }

        return false;
    }

    private bool AreNear(Span<(int At, int End)> runs, int slop)
    {
        Span<int> positions = Positions;
        while (plan.SpendOnPositions(runs.Length))
        {
            int earliest = 0, last = 0;
            for (int i = 0; i < runs.Length; i++)
            {
                if (positions[runs[i].At] < positions[runs[earliest].At]) earliest = i;
                last = Math.Max(last, positions[runs[i].At]);
            }

            int width = last - positions[runs[earliest].At];
            if (width > 0 && width - (runs.Length - 1) <= slop) return true;
            if (++runs[earliest].At == runs[earliest].End) break;
        }

        return false;
    }
}

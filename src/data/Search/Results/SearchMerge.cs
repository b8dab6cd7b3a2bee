using System;
using System.Collections.Generic;
using Hexad.Structures;
using Hexad.Wire;

namespace Hexad.Search;

/// <summary>The coordinator's work for FT.SEARCH, in slices: it merges the sorted parts of the shards up to the end of the page.</summary>
public sealed class SearchMerge(SearchRequest request) : IDisposable
{
    private static readonly Comparer<SearchHit> FarthestFirst = Comparer<SearchHit>.Create(static (a, b) =>
        b.Placing.Distance.CompareTo(a.Placing.Distance) is not 0 and int order ? order : KeyOrder.Compare(b.Key, a.Key));

    private readonly List<byte[]> _packed = [];
    private readonly List<SearchPart> _parts = [];
    private IEnumerator<int>? _work;

    public SearchPart Result { get; } = new();

    public bool IsMalformed { get; private set; }

    /// <summary>Takes <see cref="SearchPart.ToBytes"/>.</summary>
    public void Add(byte[] part) => _packed.Add(part);

    public void Add(SearchPart part) => _parts.Add(part);

    /// <summary>Returns true when the result is there.</summary>
    public bool Step(ref SliceBudget budget)
    {
        for (_work ??= Work().GetEnumerator(); _work.MoveNext();)
        {
            if (!budget.Spend(_work.Current)) return false;
        }

        return true;
    }

    public void Dispose() => _work?.Dispose();

    // Gives the units of work between the chances to yield.
    private IEnumerable<int> Work()
    {
        foreach (byte[] bytes in _packed)
        {
            var from = new FieldReader(bytes);
            _parts.Add(SearchPart.UnpackHead(ref from, out int count));
            int at = from.Position;
            IsMalformed |= from.HasFailed;
            for (; count > 0; count--) yield return 1 + UnpackHit(bytes, ref at) / 1024;
            IsMalformed |= at != bytes.Length;
        }

        foreach (SearchPart part in _parts)
        {
            (Result.Total, Result.MaxScore) = (Result.Total + part.Total, Math.Max(Result.MaxScore, part.MaxScore));
            Result.Profiles.AddRange(part.Profiles);
            Result.Warn(part.Warnings);
        }

        PriorityQueue<SearchHit, SearchHit>? nearest = null;
        if (request.Query.Nearest is { Count: var wanted } && Result.Total > wanted)
        {
            foreach (int units in KeepNearest(nearest = new(FarthestFirst), wanted)) yield return units;
        }

        SearchHit? farthest = nearest is { Count: > 0 } ? nearest.Peek() : null;
        int[] taken = new int[_parts.Count];
        for (int skipped = 0; Result.Hits.Count < request.Limit && TakeBest(taken) is { } hit;)
        {
            if ((farthest is null || FarthestFirst.Compare(hit, farthest) >= 0) && skipped++ >= request.Offset) Result.Hits.Add(hit);
            yield return 1;
        }
    }

    // Returns its bytes.
    private int UnpackHit(byte[] bytes, ref int at)
    {
        var from = new FieldReader(bytes, at);
        _parts[^1].Hits.Add(SearchHit.Unpack(ref from));
        int length = from.Position - at;
        (at, IsMalformed) = (from.Position, IsMalformed || from.HasFailed);
        return length;
    }

    private IEnumerable<int> KeepNearest(PriorityQueue<SearchHit, SearchHit> nearest, int wanted)
    {
        foreach (SearchPart part in _parts)
        {
            foreach (SearchHit hit in part.Hits)
            {
                if (nearest.Count < wanted) nearest.Enqueue(hit, hit);
                else nearest.EnqueueDequeue(hit, hit);
                yield return 1;
            }
        }

        double best = 0;
        foreach ((SearchHit hit, _) in nearest.UnorderedItems) best = Math.Max(best, hit.Score);
        (Result.Total, Result.MaxScore) = (wanted, Math.Min(Result.MaxScore, best));
    }

    private SearchHit? TakeBest(int[] taken)
    {
        (SearchHit? best, int source) = (null, 0);
        for (int i = 0; i < taken.Length; i++)
        {
            List<SearchHit> hits = _parts[i].Hits;
            if (taken[i] < hits.Count && (best is null || Precedes(hits[taken[i]], best))) (best, source) = (hits[taken[i]], i);
        }

        if (best is not null) taken[source]++;
        return best;
    }

    private bool Precedes(SearchHit a, SearchHit b) => a.Placing.CompareTo(b.Placing, request.IsDescending) is not 0 and int order
        ? order < 0
        : KeyOrder.Compare(a.Key, b.Key) < 0 != request.IsDescending;
}

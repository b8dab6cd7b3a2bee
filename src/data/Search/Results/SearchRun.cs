using System;
using System.Linq;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>
/// One shard's part of an FT.SEARCH: it counts the matches, keeps those that can be on the page, and then loads their content.
/// </summary>
public sealed class SearchRun(SearchIndex index, SearchRequest request, SearchScope scope, TextStatistics? whole) : IDisposable
{
    private readonly Matches _matches = new(index, request.Query, scope, whole, request.NeedsScores);

    // Which of a shard's nearest are among the cluster's is known only at the merge.
    private readonly BestHits _best = new(
        index.Documents, request.Limit == 0 ? 0 : request.Query.Nearest?.Count ?? (long)request.Offset + request.Limit,
        request.IsDescending);

    private ContentLoader? _loader;
    private bool _hasMatched;
    private long _loadedBytes;

    /// <summary>Whether no other shard has a part. Only the results on the page are then loaded.</summary>
    public bool IsAlone { get; init; }

    public string? Error => _matches.Error ?? _loader?.Error
        ?? (ResultBytes > SearchLimits.ResultBytes
            ? $"The results have more than {SearchLimits.ResultBytes} bytes"
            : null);

    public long ResultBytes => _loadedBytes + _best.TextBytes;

    public SearchPart Result { get; } = new();

    /// <summary>Returns true when there is a result or an error.</summary>
    public bool Step(ref SliceBudget budget)
    {
        while (!_hasMatched && _matches.Next(ref budget) && Error is null)
        {
            Result.Total += _matches.Documents.Length;
            if (request.Limit > 0) Rank(_matches.Documents, _matches.Scores, ref budget);
            if (budget.IsSpent) return false;
        }

        _hasMatched = true;
        if (!_matches.Resume(ref budget)) return Error is not null;
        if (request.Options.Profiles && Result.Profiles.Count == 0) Result.Profiles.Add(_matches.Profile());
        while (_best.Count > 0 && Error is null)
        {
            if (_matches.IsOutdated(_best.WorstDocument))
            {
                _matches.Update(_best.WorstDocument, ref budget);
                if (!_matches.Resume(ref budget)) return Error is not null;
            }

            long bytes = Load(_best.TakeWorst(), ref budget);
            _loadedBytes += bytes;
            if (!budget.Spend(1 + (int)(bytes / 1024) + (request.Returned?.Count ?? 0) / 8 + (_loader?.ExtraUnits ?? 0))) return false;
        }

        Result.Hits.Reverse();
        return true;
    }

    /// <summary>Ends the search for matches. Further steps give those that have been found, with a warning.</summary>
    public void Stop()
    {
        if (!_hasMatched) Result.Warnings.Add("Timeout limit was reached");
        _hasMatched = true;
    }

    public void Dispose() => _matches.Dispose();

    private void Rank(ReadOnlySpan<int> documents, ReadOnlySpan<double> scores, ref SliceBudget budget)
    {
        if (request.Options.Scorer == Scorer.Bm25StdNorm)
        {
            foreach (double score in scores) Result.MaxScore = Math.Max(Result.MaxScore, score);
        }

        if (request.SortName is null)
        {
            for (int i = 0; i < documents.Length; i++)
            {
                ulong rank = ~NumericIndex.KeyOf(scores[i]);
                if (rank <= _best.MaxRank) Offer(rank, null, scores[i], documents[i]);
            }
        }
        else if (request.SortsText)
        {
            for (int i = 0; i < documents.Length && Error is null; i++) OfferText(scores[i], documents[i]);
            budget.Spend(documents.Length / 8);
        }
        else
        {
            SparseArray<ulong>? keys = request.SortField < 0 ? null : ((RangeIndex)index.Fields[request.SortField].Index!).First;
            ulong flip = request.IsDescending ? ulong.MaxValue : 0;
            for (int i = 0; i < documents.Length; i++)
            {
                ulong key = keys is null ? KeyOfDistance(documents[i]) : keys.Get(documents[i]),
                    rank = key == 0 ? Placing.Last : key ^ flip;
                if (rank <= _best.MaxRank) Offer(rank, null, scores[i], documents[i]);
            }
        }
    }

    private ulong KeyOfDistance(int document) =>
        _matches.DistanceOf(request.SortDistance, document) is not double.NaN and var distance ? NumericIndex.KeyOf(distance) : 0;

    private void OfferText(double score, int document)
    {
        bool hasText = index.TryGetSortText(request.SortField, document, out ReadOnlySpan<byte> text);
        if (index.Fields[request.SortField].SortTexts is null && index.ValuesOf(document, request.SortField) is { ItemCount: > 0 } values)
        {
            text = values.ItemText(0);
            hasText = true;
        }

        if (!hasText) Offer(Placing.Last, null, score, document);
        else if (!_best.Refuses(text)) Offer(0, text.ToArray(), score, document);
    }

    private void Offer(ulong rank, byte[]? text, double score, int document) =>
        _best.Offer(new(new(rank, text, request.Query.Nearest is null ? 0 : _matches.DistanceOf(0, document)), score, document));

    // Returns the bytes of the result.
    private long Load(in Candidate candidate, ref SliceBudget budget)
    {
        ReadOnlySpan<byte> key = index.Documents.KeyOf(candidate.Document);
        // A key that is deleted while the results are loaded moves later ones forward, but no earlier one back.
        bool isShown = !IsAlone || _best.Count >= request.Offset;
        bool isRead = isShown && (request.HasContent || request.HasPayloads);
        if (isRead) _loader ??= new ContentLoader(index, request, _matches);
        if (!_matches.StillMatches(candidate.Document, ref budget) || (isRead && _loader!.ReadsKeys && !index.Reader.Open(key)))
        {
            Result.Total--;
            return 0;
        }

        var hit = new SearchHit(key.ToArray(), candidate.Placing, candidate.Score);
        Result.Hits.Add(hit);
        long bytes = key.Length + (isRead ? _loader!.Load(hit, candidate.Document) : 0);
        if (isShown && request.ExplainsScores)
            bytes += (hit.Explanation = _matches.Explain(candidate.Document, ref budget)).Sum(line => 2L * line.Length);
        return bytes;
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using System.Numerics;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>
/// The documents that match a query on one shard, in batches, in the order of their numbers.
///
/// <code>
/// terms ─▶ clauses ─▶ [filter of KNN ─▶ nearest] ─▶ results
/// </code>
///
/// Every stage stops when the budget is spent, and the index may change before the next call. A key keeps its number, so each is looked at
/// once: one that does not change is found exactly once, and one that does is judged by its indexed version when its window comes.
/// </summary>
public sealed class Matches(SearchIndex index, Query query, SearchScope scope, TextStatistics? whole, bool scores) : IDisposable
{
    private const int TargetWindowWork = 256 * 1024;

    // Matching a window takes about as long as this many calls of Skip.
    private const int SkipsPerWindow = 32;

    private readonly QueryPlan _plan = new(index, query, scope, scores);
    private readonly int _end = index.Documents.End;
    private Stage _stage;
    private PickedDocuments? _only;
    private SearchMatcher? _nearest;
    private Proximity? _spread;
    private HashSet<byte[]>? _words;
    private WindowBits _candidates;
    private WindowBits _found;
    private bool _listsFilter;
    private int _preparedCount;
    private int _width;
    private int _next;
    private int _count;
    private int _lastUpdated = -1;

    private enum Stage
    {
        Terms,
        Clauses,
        Filter,
        Nearest,
        Results,
    }

    /// <summary>The batch, valid until the index changes.</summary>
    public ReadOnlySpan<int> Documents => _plan.Window.Documents.AsSpan(0, _count);

    /// <summary>Zeros unless scores were asked for. For BM25STD.NORM the caller divides them by the greatest of the cluster.</summary>
    public ReadOnlySpan<double> Scores => _plan.Window.Scores.AsSpan(0, _count);

    public string? Error => _plan.Error;

    /// <summary>Makes the next batch, which may be empty. Returns false at the end, or after an <see cref="Error"/>.</summary>
    public bool Next(ref SliceBudget budget)
    {
        _count = 0;
        if (!_plan.Resume(ref budget) || !Prepare(ref budget)) return Error is null;
        if (!MatchWindow()) return false;
        Collect();
        Spend(ref budget);
        return Error is null;
    }

    /// <summary>The distance with a position in <see cref="Query.DistanceNames"/>; NaN if the document has none.</summary>
    public double DistanceOf(int name, int document) =>
        _plan.Distances[name]?.Distances?.GetValueOrDefault(document, double.NaN) ?? double.NaN;

    /// <summary>Whether the query looks for a folded word, or for one of its other forms.</summary>
    public bool IsMatchedWord(ReadOnlySpan<byte> word)
    {
        if (_words is null)
        {
            _words = new(ByteStrings.Comparer);
            foreach (TermMatcher term in _plan.Terms) term.AddWordsTo(_words);
        }

        HashSet<byte[]>.AlternateLookup<ReadOnlySpan<byte>> words = _words.GetAlternateLookup<ReadOnlySpan<byte>>();
        foreach (byte[] group in query.Definition.GroupsOf(word))
        {
            if (_words.Contains(group)) return true;
        }

        return words.Contains(word) || (word.Length >= index.MinStemLength && words.Contains(index.Analyzer.StemOf(query.Language, word)))
            || (query.Definition.PhoneticFields != 0 && index.Analyzer.SoundOf(word) is { Length: > 1 } sound && words.Contains(sound));
    }

    public QueryProfile Profile() =>
        _nearest is null ? _plan.Root.Profile() : _nearest.Profile() with { Count = _nearest.Estimate, Children = [_plan.Root.Profile()] };

    public void Dispose()
    {
        _nearest?.Dispose();
        _nearest = null;
        _plan.Dispose();
    }

    /// <summary>Lets the caller go on after the last batch; see <see cref="QueryPlan.Resume"/>.</summary>
    internal bool Resume(ref SliceBudget budget) => _plan.Resume(ref budget);

    /// <summary>Drops the rest of the batch. The next one is matched anew, from one of its documents on.</summary>
    internal void Repeat(int document)
    {
        (_next, _count) = (document, 0);
        _plan.Epoch++;
    }

    /// <summary>
    /// Whether a match needs an <see cref="Update"/> before its key is read. It gets only one, so that no writer can hold up the query.
    /// </summary>
    internal bool IsOutdated(int document) => document != _lastUpdated && index.Backlog.IsPending(document);

    /// <summary>Indexes what the key of a match holds now, or begins to. The caller then resumes, and matches it again.</summary>
    internal void Update(int document, ref SliceBudget budget)
    {
        _lastUpdated = document;
        budget.Spend(index.Update(index.Documents.KeyOf(document)));
    }

    /// <summary>After the last batch: whether a result has been neither removed nor changed so that it no longer matches.</summary>
    internal bool StillMatches(int document, ref SliceBudget budget)
    {
        if (!_plan.Changed.Has(document)) return true;
        bool matches = index.Documents.IsLive(document) && MatchAgain(document);
        Spend(ref budget);
        return matches;
    }

    /// <summary>Scores one result again, and returns a line for its score and one for each part of it.</summary>
    internal List<string> Explain(int document, ref SliceBudget budget)
    {
        List<string> lines = _plan.Explanation = [];
        MatchAgain(document);
        Collect();
        Spend(ref budget);
        _plan.Explanation = null;
        (float score, int length, int maxFrequency) = index.Documents.WeightsOf(document);
        lines.Insert(0, $"Score {_plan.Window.Scores[0]:F2} from the parts below, document score {score:F2}, length {length}, "
            + $"greatest frequency {maxFrequency}, spread {_spread?.Spread(document - _plan.Window.Start) ?? 1}");
        return lines;
    }

    private bool Prepare(ref SliceBudget budget)
    {
        if (_stage == Stage.Terms)
        {
            if (!_plan.FindTerms(counts: scores && whole is null, ref budget)) return false;
            Arrange();
            _stage = Stage.Clauses;
        }

        if (_stage == Stage.Clauses)
        {
            for (; _preparedCount < _plan.Clauses.Count; _preparedCount++)
            {
                if (!_plan.Clauses[_preparedCount].Prepare(ref budget) || Error is not null) return false;
            }

            _stage = _nearest is null ? Stage.Results : Stage.Filter;
        }

        if (_stage == Stage.Filter)
        {
            _plan.OnlyFilters = true;
            if (_nearest!.Filter is { } filter && !(_listsFilter ? ListFilter(filter, ref budget) : MatchFilter(filter, ref budget)))
                return false;
            (_stage, _plan.OnlyFilters) = (Stage.Nearest, false);
        }

        if (_stage == Stage.Nearest)
        {
            if (!_nearest!.Prepare(ref budget) || Error is not null) return false;
            (_only, _next, _stage) = (_nearest.Picked, 0, Stage.Results);
            _plan.Epoch++;
        }

        return true;
    }

    private bool MatchFilter(DocumentSet filter, ref SliceBudget budget)
    {
        while (MatchWindow())
        {
            filter.SetWords(_plan.Window.Start / 64, _found[..(_width / 64)]);
            if (!Spend(ref budget) || Error is not null) return false;
        }

        return true;
    }

    // A rare term has a document or two in a window, which is not worth the bitmaps. The candidates are those of MatchWindow.
    private bool ListFilter(DocumentSet filter, ref SliceBudget budget)
    {
        Matcher root = _plan.Root;
        for (int skips = 0; root.Skip(_next) is var document && document < _end;)
        {
            _next = document + 1;
            if (index.Documents.IsLive(document) && !_plan.Added.Has(document) && !index.Backlog.Unindexed.Has(document))
                filter.Add(document);
            if ((skips += _plan.MatcherCount) < SkipsPerWindow) continue;
            if (!budget.Spend(skips / SkipsPerWindow)) return false;
            skips = 0;
        }

        return true;
    }

    private void Arrange()
    {
        if (query.Options.InKeys is { } keys)
        {
            _only = new PickedDocuments(_end);
            foreach (int document in keys.Select(key => index.Documents.Find(key)).Where(document => document >= 0)) _only.Add(document);
        }

        Matcher root = _plan.Root;
        root.Arrange(_only?.Count ?? index.Documents.Count);
        // A large query, or one over long texts, takes narrower windows, so that each stays short.
        long postings = 0;
        foreach (TermMatcher term in _plan.Terms) postings += term.Estimate;
        double repeats = 1 + index.Documents.TotalLength / (64.0 * (_end + 1));
        // Positions and DISMAX take each match to all the terms of its window.
        bool comparesTerms = _plan.HasSlop || (scores && query.Options.Scorer is >= Scorer.Bm25 and <= Scorer.DisMax);
        double work = 1 + repeats * postings / (_end + 1) + (comparesTerms ? _plan.MatcherCount : root.ScanCount) / 2;
        _width = (int)Math.Clamp(TargetWindowWork / work, 64, Window.MaxWidth) & -64;
        if (query.Nearest is { } nearest)
        {
            DocumentSet? filter = root is AllMatcher && _only is null ? null : _plan.Window.Filter;
            filter?.Reset(_end + Window.MaxWidth);
            _listsFilter = _only is null && !query.Options.Profiles
                && postings * _plan.MatcherCount <= SkipsPerWindow * (1L + _end / _width) && root.SkipsToMatches;
            _plan.Distances[0] = _nearest = new SearchMatcher(_plan, nearest) { Filter = filter };
        }

        if (!scores) return;
        (long count, long length) = whole is null ? index.Documents.TotalsOf(scope.Slots) : (whole.DocumentCount, whole.TotalLength);
        _plan.Scoring = new Scoring(query.Options.Scorer, count, length);
        foreach (TermMatcher term in _plan.Terms) term.Weigh(whole);
        while (root is OptionalMatcher) root = root.Children[0];
        if (query.Options.Scorer is >= Scorer.Bm25 and <= Scorer.TfIdfDocNorm && root.Children.Length > 1)
            _spread = new(_plan, root);
    }

    private bool MatchWindow()
    {
        Window window = _plan.Window;
        int first = _next >= _end ? _end : _only?.Next(_next) ?? _plan.Root.Skip(_next);
        if (first >= _end) return false;
        window.MoveTo(first, _width);
        _next = window.End;
        _candidates.CopyFrom(index.Documents.Live, window);
        _candidates[0] &= ulong.MaxValue << (first - window.Start);
        // A key that is deleted and written again has another number, and may have been found under its old one.
        ReadOnlySpan<ulong> added = _plan.Added.Words;
        for (int word = window.Start / 64; word < Math.Min(added.Length, window.End / 64); word++)
            _candidates[word - window.Start / 64] &= ~added[word];
        SparseArray<bool> unindexed = index.Backlog.Unindexed;
        for (int word = 0; unindexed.Count > 0 && word < _width / 64; word++)
            _candidates[word] &= ~unindexed.MaskOf(window.Start / 64 + word);
        if (_only is not null)
        {
            _only.Narrow(ref _candidates, window);
            // The window ends with its last candidate, which is often its first.
            window.End = window.Start + 64 * (1 + BitOperations.Log2(BitWords.Occupied(_candidates)));
        }

        Match();
        return true;
    }

    private bool MatchAgain(int document)
    {
        _plan.Epoch++;
        _plan.Window.MoveTo(document, 64);
        _candidates = default;
        _candidates.Add(document - _plan.Window.Start);
        Match();
        return !_found.IsEmpty;
    }

    private void Match()
    {
        _plan.WindowCount++;
        _found = default;
        _plan.Root.Match(_candidates, ref _found);
    }

    private bool Spend(ref SliceBudget budget) => budget.Spend(1 + (int)((_plan.Window.Work + _count) / QueryPlan.WorkPerUnit));

    private void Collect()
    {
        Window window = _plan.Window;
        if (scope.MayRead is not null || !_plan.IsWithinSlots)
        {
            for (int offset = _found.Next(0); offset < Window.MaxWidth; offset = _found.Next(offset + 1), window.Work += 4)
            {
                if (!scope.Has(index.Documents, window.Start + offset)) _found.Remove(offset);
            }
        }

        int[] documents = window.Documents;
        int count = 0;
        for (ulong occupied = BitWords.Occupied(_found[..((window.End - window.Start) / 64)]); occupied != 0; occupied &= occupied - 1)
        {
            int word = BitOperations.TrailingZeroCount(occupied), first = window.Start + 64 * word;
            for (ulong bits = _found[word]; bits != 0; bits &= bits - 1) documents[count++] = first + BitOperations.TrailingZeroCount(bits);
        }

        _count = count;
        if (scores && count > 0) Score(window);
        else window.Scores.AsSpan(0, count).Clear();
    }

    private void Score(Window window)
    {
        Scorer scorer = query.Options.Scorer;
        double[] sums = window.RentScores(), results = window.Scores;
        if (scorer is not (Scorer.DocScore or Scorer.Hamming)) _plan.Root.Score(_found, 1, sums);
        DocumentTable table = index.Documents;
        ReadOnlySpan<int> documents = Documents;
        for (int i = 0, start = window.Start; i < documents.Length; i++)
        {
            int document = documents[i];
            ref double sum = ref sums[document - start];
            DocumentWeights weights = table.WeightsOf(document);
            double score = scorer is <= Scorer.Bm25StdNorm or Scorer.Bm25StdForms ? sum * weights.Score : Finish(sum, document, weights);
            (results[i], sum) = (double.IsNaN(score) ? 0 : score, 0);
        }

        window.Return(sums);
    }

    private double Finish(double sum, int document, DocumentWeights weights) => query.Options.Scorer switch
    {
        Scorer.Bm25StdTanh => Math.Tanh(sum * weights.Score / query.Options.TanhFactor),
        Scorer.Bm25 => sum * weights.Score,
        Scorer.TfIdf => weights.MaxFrequency == 0 ? 0 : sum * weights.Score / weights.MaxFrequency,
        Scorer.TfIdfDocNorm => weights.Length == 0 ? 0 : sum * weights.Score / weights.Length,
        Scorer.DocScore => weights.Score,
        Scorer.Hamming => ComparePayload(document),
        _ => sum,
    } / (_spread?.Spread(document - _plan.Window.Start) ?? 1);

    private double ComparePayload(int document)
    {
        if (query.Options.Payload is not [_, ..] given || query.Definition.PayloadField is not { } path) return 0;
        _plan.Window.Work += 32 + given.Length;
        if (!index.Reader.Open(index.Documents.KeyOf(document)) || index.Reader.Values(path) is not { Count: > 0 } values) return 0;
        ReadOnlySpan<byte> own = values.Text(0);
        if (own.Length != given.Length) return 0;
        long differences = 0;
        for (int i = 0; i < own.Length; i++) differences += BitOperations.PopCount((uint)(own[i] ^ given[i]));
        return 1.0 / (1 + differences);
    }
}

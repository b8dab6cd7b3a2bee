using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Structures;
using Hexad.Wire.Bus;

namespace Hexad.Search;

/// <summary>A word or a tag, or all that a pattern expands to. Of several terms in one document, the best one scores.</summary>
internal sealed class TermMatcher : Matcher
{
    private const int TermsPerUnit = 16, MaxWildcardWork = 1 << 26, MaxMarkedTags = 8;

    private readonly TermDictionary _dictionary;
    private readonly PatternNode? _pattern;
    private readonly UInt128 _fields;
    private readonly int _tagField;
    private readonly List<QueryTerm> _terms = new(1);
    private HashSet<byte[]>? _seen;
    private OrderedPair _nextPair;
    private bool _isExpanded;
    private int _countedTerms;
    private int _countedTo;
    private long _postingCount;
    private long _openedIn = -1;
    private (int Start, int End, int At) _hits;
    private bool _areHitsSorted;

    /// <summary><paramref name="tagField"/> is -1 for text.</summary>
    public TermMatcher(QueryPlan plan, QueryNode node, TermDictionary dictionary, int tagField) : base(plan, node)
    {
        (_dictionary, _tagField, _pattern) = (dictionary, tagField, node as PatternNode);
        _fields = plan.Query.Definition.Has(IndexOptions.NoFields) && node.TextFields != 0 ? UInt128.MaxValue : node.TextFields;
        _isExpanded = _pattern is null || (_pattern.Kind <= PatternKind.Infix && _pattern.Text.Length < plan.Index.Settings.MinPrefix);
        if (node is TermNode term) Add(term.Text, dictionary.Find(term.Text));
        else _nextPair = new(TermDictionary.StartOf(_pattern!.Start), 0);
    }

    private struct QueryTerm
    {
        public byte[] Text;
        public int Number;
        public int DocumentCount;
        public long WholeCount;
        public double Rarity;
        public PostingCursor Cursor;
    }

    public override long Estimate => _postingCount;

    public override bool SkipsToMatches => _fields == UInt128.MaxValue && _terms.Count <= 1;

    public int TermCount => _terms.Count;

    /// <summary>The term of a matcher that is no pattern.</summary>
    public ReadOnlySpan<byte> Text => Terms[0].Text;

    /// <summary>The documents of all shards that have that term, from <see cref="Weigh"/> on.</summary>
    public long WholeCount => Terms[0].WholeCount;

    public bool IsCounting => _countedTerms > 0 || _countedTo > 0;

    public bool IsNegated { get; init; }

    /// <summary>Whether scores or positions will be asked for.</summary>
    public bool KeepsHits { get; init; }

    protected override string Kind => _tagField < 0 ? "TEXT" : "TAG";

    protected override bool Scans => false;

    private Span<QueryTerm> Terms => CollectionsMarshal.AsSpan(_terms);

    private Span<TermHit> Hits => IsCurrent ? Window.Hits.AsSpan(_hits.Start.._hits.End) : default;

    /// <summary>Finds the terms of the pattern. Returns true when it is done.</summary>
    public bool Expand(ref SliceBudget budget)
    {
        // Between two steps a term may have gone, and come back under a later number.
        if (!_isExpanded && _terms.Count > 0) _seen ??= new(_terms.Select(term => term.Text), ByteStrings.Comparer);
        while (!_isExpanded)
        {
            ReadOnlySpan<OrderedPair> pairs = _dictionary.ByStart.From(_nextPair, TermDictionary.StartOf(_pattern!.Start, byte.MaxValue));
            _isExpanded = pairs.IsEmpty;
            int bytes = 0;
            foreach (OrderedPair pair in pairs)
            {
                _nextPair = pair.Successor;
                ReadOnlySpan<byte> text = _dictionary.TextOf(pair.Number);
                int work = _pattern.Kind == PatternKind.Wildcard ? int.CreateSaturating((long)text.Length * _pattern.Text.Length) : 0;
                if (work > MaxWildcardWork) Plan.Fail("A term is too long to be compared with the wildcard of the query");
                if (Plan.Error is not null) return true;
                if (_pattern.Matches(text) && text.ToArray() is var copy && _seen?.Add(copy) != false)
                {
                    if (!Plan.CountExpansion(text.Length)) return true;
                    Add(copy, pair.Number);
                }

                if ((bytes += text.Length + work / TermsPerUnit) > Window.MaxWidth) break;
            }

            if (!_isExpanded && !budget.Spend(1 + pairs.Length / TermsPerUnit + bytes / Window.MaxWidth)) return false;
        }

        return true;
    }

    /// <summary>Counts the documents of each term again, within some slots. Returns true when it is done.</summary>
    public bool CountWithin(SlotSet slots, ref SliceBudget budget)
    {
        for (; _countedTerms < _terms.Count; (_countedTerms, _countedTo) = (_countedTerms + 1, 0))
        {
            ref QueryTerm term = ref Terms[_countedTerms];
            if (_countedTo == 0) term.DocumentCount = 0;
            PostingCursor cursor = _dictionary.Open(_dictionary.Find(term.Text), _countedTo);
            for (int read = 0; cursor.Document != PostingCursor.End; cursor.Advance())
            {
                if (slots.Has(Plan.Index.Documents.SlotOf(cursor.Document))) term.DocumentCount++;
                _countedTo = cursor.Document + 1;
                if (read++ % QueryPlan.WorkPerUnit == 0 && !budget.Spend()) return false;
            }
        }

        return true;
    }

    public void Report(TextStatistics into)
    {
        foreach (ref QueryTerm term in Terms) into.Set(_tagField, term.Text, term.DocumentCount);
    }

    public void Weigh(TextStatistics? whole)
    {
        foreach (ref QueryTerm term in Terms)
        {
            term.WholeCount = whole?.CountOf(_tagField, term.Text) ?? term.DocumentCount;
            term.Rarity = Plan.Scoring.RarityOf(term.WholeCount);
        }
    }

    public void AddWordsTo(HashSet<byte[]> words)
    {
        if (_tagField < 0 && !IsNegated) words.UnionWith(_terms.Select(term => term.Text));
    }

    public override int Skip(int from)
    {
        Reopen(from);
        int first = PostingCursor.End;
        foreach (ref QueryTerm term in Terms)
        {
            term.Cursor.Seek(from);
            first = Math.Min(first, term.Cursor.Document);
        }

        return first;
    }

    public override bool Has(int offset) => !HitsOf(offset).IsEmpty;

    public override void Score(in WindowBits documents, double weight, double[] scores)
    {
        Span<TermHit> hits = Hits;
        if (hits.IsEmpty) return;
        Span<QueryTerm> terms = Terms;
        Scoring scoring = Plan.Scoring;
        (DocumentTable table, int start) = (Plan.Index.Documents, Window.Start);
        int[]? fieldWeights = _tagField >= 0 || Plan.Query.Definition.Has(IndexOptions.NoFrequencies) ? null
            : _dictionary.KindOf(terms[0].Text) == TermKind.Stem ? Plan.Index.Text.StemWeights : Plan.Index.Text.WordWeights;
        double[]? best = terms.Length > 1 ? Window.RentScores() : null;
        weight *= Weight;
        foreach (ref TermHit hit in hits)
        {
            int offset = hit.Offset;
            if (!documents.Has(offset)) continue;
            int frequency = fieldWeights is null ? 1 : hit.Posting.Frequency(fieldWeights);
            double score = scoring.Of(weight * terms[hit.Term].Rarity, frequency, table.WeightsOf(start + offset).Length);
            if (best is null) scores[offset] += score;
            else best[offset] = double.MaxNative(best[offset], score);
        }

        if (Plan.Explanation is { } lines && documents.Has(hits[0].Offset))
            Explain(lines, weight, fieldWeights, table.WeightsOf(start + hits[0].Offset).Length);
        if (best is null) return;
        foreach (ref TermHit hit in hits) (scores[hit.Offset], best[hit.Offset]) = (scores[hit.Offset] + best[hit.Offset], 0);
        Window.Return(best);
    }

    /// <summary>
    /// For one form of a word: marks those of the documents that have it, and adds its frequencies to <paramref name="sums"/>, or without
    /// these raises <paramref name="greatest"/> to them. A stem has the whole weight of its fields.
    /// </summary>
    public void AddFrequencies(in WindowBits documents, double[]? sums, double[] greatest, ref WindowBits matched)
    {
        TextIndex text = Plan.Index.Text;
        bool countsOnce = Plan.Query.Definition.Has(IndexOptions.NoFrequencies), isStem = _dictionary.KindOf(Text) == TermKind.Stem;
        foreach (ref TermHit hit in Hits)
        {
            if (!documents.Has(hit.Offset)) continue;
            matched.Add(hit.Offset);
            double frequency = countsOnce ? 1 : isStem ? text.WholeFrequencyOfStem(hit.Posting) : hit.Posting.Frequency(text.WordWeights);
            if (sums is null || countsOnce) greatest[hit.Offset] = double.MaxNative(greatest[hit.Offset], frequency);
            else sums[hit.Offset] += frequency;
        }
    }

    public override void AddPositions(int offset)
    {
        List<int> positions = Window.Positions;
        foreach (ref TermHit hit in HitsOf(offset))
        {
            ReadOnlySpan<byte> bytes = hit.Posting.Positions;
            if (!Plan.SpendOnPositions(bytes.Length)) return;
            for (int at = 0, position = 0; at < bytes.Length;) positions.Add(position += (int)Varint.Read(bytes, ref at));
        }
    }

    /// <summary>
    /// For the word at a place in a phrase: removes the documents in which it cannot follow the earlier words, judging by the first 64
    /// positions. That spares most of them the exact comparison.
    /// </summary>
    public void SiftPhrase(int place, ref WindowBits documents)
    {
        ulong[] starts = Window.PhraseStarts;
        foreach (ref TermHit hit in Hits)
        {
            if (!documents.Has(hit.Offset)) continue;
            // The shift keeps the top bit, so unknown positions stay all ones.
            ulong own = (ulong)((long)hit.Posting.PositionBits >> Math.Min(place, 63));
            if ((starts[hit.Offset] = place == 0 ? own : own & starts[hit.Offset]) == 0) documents.Remove(hit.Offset);
        }
    }

    protected override void Find(in WindowBits candidates, ref WindowBits into)
    {
        Window window = Window;
        Reopen(window.Start);
        int start = window.HitCount;
        // Tags that only filter are read whole, unless the candidates are so few that most blocks can be skipped.
        bool marks = _tagField >= 0 && (!KeepsHits || Plan.OnlyFilters) && _terms.Count <= MaxMarkedTags
            && candidates.HasAtLeast(64);
        Span<QueryTerm> terms = Terms;
        for (int i = 0; i < terms.Length; i++)
        {
            if (terms[i].Cursor.Document >= window.End) continue;
            if (marks) Mark(ref terms[i].Cursor, candidates, ref into);
            else Scan(ref terms[i].Cursor, i, candidates, ref into);
        }

        window.Work += terms.Length;
        (_hits, _areHitsSorted) = ((start, window.HitCount, 0), terms.Length == 1);
    }

    private void Mark(ref PostingCursor cursor, in WindowBits candidates, ref WindowBits into)
    {
        WindowBits own = default;
        Window.Work += cursor.MarkTags(Window.Start, Window.End, ref own) + QueryPlan.WorkPerUnit / 8;
        own.IntersectWith(candidates);
        into.UnionWith(own);
    }

    private void Scan(ref PostingCursor cursor, int term, in WindowBits candidates, ref WindowBits into)
    {
        Window window = Window;
        Span<TermHit> hits = window.ReserveHits();
        hits = hits[..cursor.Collect(candidates, window.Start, window.End, term, hits)];
        window.Work += hits.Length + QueryPlan.WorkPerUnit / 8;
        if (_fields != UInt128.MaxValue)
        {
            int kept = 0;
            foreach (TermHit hit in hits)
            {
                if (hit.Posting.IsIn(_fields)) hits[kept++] = hit;
            }

            hits = hits[..kept];
        }

        foreach (ref TermHit hit in hits) into.Add(hit.Offset);
        if (window.HitCount > Plan.Index.Settings.MaxHits)
            Plan.Fail("The patterns of the query match too many words in neighbouring documents");
        else if (KeepsHits) window.HitCount += hits.Length;
    }

    private void Add(byte[] text, int number)
    {
        int count = number < 0 ? 0 : _dictionary.CountOf(number);
        _terms.Add(new QueryTerm { Text = text, Number = number, DocumentCount = count });
        _postingCount += count;
    }

    private void Reopen(int from)
    {
        if (_openedIn == Plan.Epoch) return;
        _openedIn = Plan.Epoch;
        foreach (ref QueryTerm term in Terms)
            term.Cursor = _dictionary.Open(Plan.HasChanged ? _dictionary.Find(term.Text) : term.Number, from);
    }

    // Callers go through the offsets in ascending order, so the search goes on where it was.
    private Span<TermHit> HitsOf(int offset)
    {
        Span<TermHit> hits = Hits;
        if (hits.IsEmpty) return hits;
        if (!_areHitsSorted) hits.Sort(static (a, b) => a.Offset - b.Offset);
        _areHitsSorted = true;
        int start = _hits.At > 0 && hits[_hits.At - 1].Offset >= offset ? 0 : _hits.At;
        while (start < hits.Length && hits[start].Offset < offset) start++;
        int end = _hits.At = start;
        while (end < hits.Length && hits[end].Offset == offset) end++;
        return hits[start..end];
    }

    private void Explain(List<string> lines, double weight, int[]? fieldWeights, int length)
    {
        lines.Add(Hits.ToArray()
            .Select(hit => (Term: _terms[hit.Term], Frequency: fieldWeights is null ? 1 : hit.Posting.Frequency(fieldWeights)))
            .OrderBy(hit => -Plan.Scoring.Of(hit.Term.Rarity, hit.Frequency, length)).ThenBy(hit => hit.Term.Text, ByteStrings.Comparer)
            .Select(hit => Plan.Scoring.Explain(QueryExplanation.TextOf(hit.Term.Text), weight, hit.Term.Rarity, hit.Frequency, length))
            .First());
    }
}

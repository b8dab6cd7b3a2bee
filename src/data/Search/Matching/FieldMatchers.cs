using System;
using System.Collections.Generic;
using System.Numerics;
using System.Runtime.InteropServices;
using Hexad.Commands;
using Hexad.Structures;

namespace Hexad.Search;

internal sealed class AllMatcher(QueryPlan plan, QueryNode node) : SetMatcher(plan, node)
{
    protected override string Kind => "WILDCARD";

    protected override bool CountsAsWord => Plan.Query.UsesStatistics;

    protected override void Narrow()
    {
    }
}

internal sealed class MissingMatcher(QueryPlan plan, MissingNode node) : SetMatcher(plan, node)
{
    protected override string Kind => "MISSING";

    public override void Score(in WindowBits documents, double weight, double[] scores)
    {
    }

    protected override void Narrow()
    {
        SparseArray<ulong> fingerprints = Plan.Index.Fields[node.Field].Fingerprints;
        for (int word = 0; word < WindowBits.WordCount; word++) Matched[word] &= ~fingerprints.MaskOf(Window.Start / 64 + word);
    }
}

/// <summary>
/// A range of numbers, or a circle. If it has fewer values than there will be candidates, it collects its documents from the sorted values.
/// Otherwise, and for documents that change meanwhile, it looks at the values of the candidates.
/// </summary>
internal sealed class RangeMatcher : SetMatcher
{
    private readonly RangeIndex _values;
    private readonly List<(ulong Min, ulong Max)> _ranges = new(1);
    private readonly GeoArea _circle;
    private readonly bool _isNumeric = true;
    private PickedDocuments? _picked;
    private OrderedPair _next;
    private int _range;

    public RangeMatcher(QueryPlan plan, FieldNode node, RangeIndex values) : base(plan, node)
    {
        _values = values;
        if (node is RangeNode { Min: var low, Max: var high })
        {
            ulong min = NumericIndex.KeyOf(low.Value) + (low.IsExcluded ? 1u : 0),
                max = NumericIndex.KeyOf(high.Value) - (high.IsExcluded ? 1u : 0);
            if (min <= max) _ranges.Add((min, max));
        }
        else if (node is CircleNode circle)
        {
            (_isNumeric, _circle) = (false, new GeoArea { Centre = circle.Centre, MetersPerUnit = 1, Radius = circle.Meters });
            Cover(circle);
        }

        foreach ((ulong min, ulong max) in _ranges) Estimate += values.Sorted.Estimate(min, max);
    }

    public override long Estimate { get; }

    protected override string Kind => _isNumeric ? "NUMERIC" : "GEO";

    protected override bool Scans => _picked is null;

    public override void Arrange(long candidates)
    {
        // A bitmap for each of thousands of clauses would take too much memory.
        const int MaxBitmaps = 64;
        if (Estimate <= candidates / (Plan.Clauses.Count <= MaxBitmaps ? 4 : 2048)) _picked = new PickedDocuments(Plan.Index.Documents.End);
    }

    public override bool Prepare(ref SliceBudget budget)
    {
        for (; _picked is { } picked && _range < _ranges.Count; (_range, _next) = (_range + 1, default))
        {
            (ulong min, ulong max) = _ranges[_range];
            while (_values.Sorted.From(_next.Key == 0 ? new(min, 0) : _next, max) is [.., var last] pairs)
            {
                foreach (OrderedPair pair in pairs)
                {
                    if (_isNumeric || Contains(pair.Key)) picked.Add(pair.Number);
                }

                _next = last.Successor;
                if (!budget.Spend(_isNumeric ? 1 : 16)) return false;
            }
        }

        return true;
    }

    public override int Skip(int from) =>
        _picked is null ? from : Math.Min(_picked.Next(from), Plan.Changed.Next(from) is >= 0 and int next ? next : PostingCursor.End);

    protected override void Narrow()
    {
        if (_picked is null)
        {
            Compare();
            return;
        }

        WindowBits unchanged = Matched, changed = default;
        _picked.Narrow(ref unchanged, Window);
        changed.CopyFrom(Plan.Changed.Words, Window);
        Matched.IntersectWith(changed);
        if (!Matched.IsEmpty) Compare();
        for (int i = 0; i < WindowBits.WordCount; i++) Matched[i] |= unchanged[i] & ~changed[i];
    }

    private void Compare()
    {
        bool isPlain = _isNumeric && _ranges.Count == 1 && !_values.MayHaveSeveral;
        Window.Work += Matched.Count;
        for (int word = 0, first = Window.Start; word < WindowBits.WordCount; word++, first += 64)
        {
            if (isPlain && BitOperations.PopCount(Matched[word]) > 8)
            {
                Matched[word] &= Within(first / 64, _ranges[0].Min, _ranges[0].Max - _ranges[0].Min);
                continue;
            }

            for (ulong bits = Matched[word]; bits != 0; bits &= bits - 1)
            {
                int bit = BitOperations.TrailingZeroCount(bits);
                if (!HasValue(first + bit)) Matched[word] &= ~(1UL << bit);
            }
        }
    }

    private ulong Within(int page, ulong min, ulong width)
    {
        ulong bits = 0, rest = _values.First.MaskOf(page);
        foreach (ulong key in _values.First.ItemsOf(page))
        {
            // A product, because a branch would often be mispredicted.
            bits |= (rest & (0 - rest)) * (key - min <= width ? 1u : 0);
            rest &= rest - 1;
        }

        return bits;
    }

    // The nine cells around the centre cover a circle unless it comes near a pole.
    private void Cover(CircleNode circle)
    {
        const double MaxLatitude = 80;
        if (Math.Abs(circle.Centre.Latitude) + GeoHash.Degrees(circle.Meters / GeoHash.EarthRadiusMeters) > MaxLatitude)
        {
            _ranges.Add((1, ulong.MaxValue));
            return;
        }

        Span<GeoCell> cells = stackalloc GeoCell[9];
        _circle.Cover(cells);
        foreach (GeoCell cell in cells)
        {
            int shift = GeoHash.Bits - 2 * cell.Step;
            (ulong, ulong) range = ((cell.Bits << shift) + 1, (cell.Bits + 1) << shift);
            if (cell.Step > 0 && !_ranges.Contains(range)) _ranges.Add(range);
        }
    }

    private bool HasValue(int document)
    {
        if (Contains(_values.First.Get(document))) return true;
        foreach (ulong key in _values.FurtherOf(document))
        {
            if (Contains(key)) return true;
        }

        return false;
    }

    private bool Contains(ulong key)
    {
        foreach ((ulong min, ulong max) in CollectionsMarshal.AsSpan(_ranges))
        {
            if (key >= min && key <= max) return _isNumeric || _circle.Contains(GeoHash.Decode(key - 1), out _);
        }

        return false;
    }
}

/// <summary>The results of a <see cref="FieldSearch"/>, for vectors and shapes.</summary>
internal sealed class SearchMatcher(QueryPlan plan, FieldNode node) : SetMatcher(plan, node), IDisposable
{
    private FieldSearch? _search;
    private bool _hasSearched;
    private int _takenCount;

    public PickedDocuments Picked { get; } = new(plan.Index.Documents.End);

    public Dictionary<int, double>? Distances { get; } = node is VectorNode { DistanceName: not null } ? [] : null;

    public DocumentSet? Filter { get; set; }

    public override long Estimate => Picked.Count;

    protected override string Kind => node is VectorNode ? "VECTOR" : "GEOSHAPE";

    protected override bool Scans => false;

    public override bool Prepare(ref SliceBudget budget)
    {
        if (Plan.Index.Fields[node.Field].Index is not { } field) return true;
        if (_search is null)
        {
            _search = field.Search(node, Filter);
            if (Plan.Scope.MayRead is not null || !Plan.IsWithinSlots) _search.IsVisible = IsVisible;
        }

        if (!_hasSearched && !(_hasSearched = _search.Step(ref budget))) return false;
        Plan.Fail(_search.Error);
        Distances?.EnsureCapacity(_search.Found.Count);
        while (_takenCount < _search.Found.Count)
        {
            (int document, double distance) = _search.Found[_takenCount++];
            Picked.Add(document);
            Distances?[document] = distance;
            if (_takenCount % 64 == 0 && !budget.Spend()) return false;
        }

        return true;
    }

    public override int Skip(int from) => Picked.Next(from);

    public void Dispose() => _search?.Dispose();

    protected override void Narrow() => Picked.Narrow(ref Matched, Window);

    private bool IsVisible(int document) => Plan.Scope.Has(Plan.Index.Documents, document);
}

using System;
using Hexad.Structures;

namespace Hexad.Search.Vectors;

/// <summary>
/// A KNN or VECTOR_RANGE clause, in slices.
///
/// <code>
///   ┌─ too few results, or codes too coarse: four times as wide ─┐
///   ▼                                                            │
/// choose ─▶ walk the graph ─▶ propose its finds ─▶ rank ─▶ judge ─▶ done
///   │          │ has cost more than a scan
///   └──────────┴─▶ scan the documents of the filter, and rank ─▶ done
/// </code>
///
/// So a query returns K documents whenever that many match, and never costs much more than a scan.
/// </summary>
internal sealed class VectorQuery : FieldSearch, IElementFilter
{
    private const long WorkPerStep = 256 * 1024;
    private const int UnitsPerStep = 64, Widening = 4, FirstRangeWidth = 64, ScanLookahead = 4, ScanBatch = 64;

    // About how many codes a walk compares.
    private const int BaseDistances = 200, DistancesPerCandidate = 8;

    private readonly VectorField _field;
    private readonly VectorNode _node;
    private readonly DocumentSet? _filter;
    private readonly VectorHints _hints;
    private readonly VectorRanking _ranking;
    private Stage _stage;
    private long _width;
    private long _walkedWork;
    private int _next;

    public VectorQuery(VectorField field, VectorNode node, DocumentSet? filter)
    {
        (_field, _node, _filter) = (field, node, filter);
        (_ranking, field.SpareRanking) = (field.SpareRanking ?? new VectorRanking(field), null);
        Error = VectorHints.Read(field.Options, node, out _hints);
        _width = Math.Max(_hints.Width, node.IsRange ? FirstRangeWidth : node.Count);
        if (Error is null && (node.IsRange || node.Count > 0)) _ranking.Begin(node);
        else _stage = Stage.Done;
    }

    private enum Stage : byte
    {
        Choosing,
        Walking,
        Proposing,
        Judging,
        Scanning,
        Ending,
        Done,
    }

    private int ScannedCount => Math.Min(_field.Count, _filter?.Count ?? int.MaxValue);

    /// <inheritdoc/>
    public override bool Step(ref SliceBudget budget)
    {
        do
        {
            for (long work = WorkPerStep; work > 0 && _stage != Stage.Done;) Advance(ref work);
        }
        while (_stage != Stage.Done && budget.Spend(UnitsPerStep));
        return _stage == Stage.Done;
    }

    /// <inheritdoc/>
    public bool Accepts(VectorSet set, int slot, ref long work) => _filter!.Has(_field.DocumentOf(slot));

    private void Advance(ref long work)
    {
        if (_ranking.HasCandidates)
        {
            _ranking.Rank(IsVisible, ref work);
            return;
        }

        _stage = ScannedCount == 0 ? End() : _stage switch
        {
            Stage.Choosing => Choose(),
            Stage.Walking => Walk(ref work),
            Stage.Proposing => Propose(ref work),
            Stage.Judging => Judge(),
            Stage.Scanning => Scan(ref work),
            _ => End(),
        };
    }

    private Stage Choose()
    {
        _next = 0;
        double walked = BaseDistances + (double)DistancesPerCandidate * _width * _field.Count / ScannedCount;
        bool scans = _field.Options.Algorithm == VectorAlgorithm.Flat || _width >= ScannedCount || (_hints.Scans ?? walked >= ScannedCount);
        if (scans) return Stage.Scanning;
        _ranking.Walk.Begin(_field.Set, (int)_width, _filter is null ? null : this);
        return Stage.Walking;
    }

    // The documents of a filter may all be far from the query.
    private Stage Walk(ref long work)
    {
        long before = work;
        bool isComplete = _ranking.Walk.Run(_field.Set, ref work);
        _walkedWork += before - work;
        return isComplete ? Stage.Proposing : _walkedWork > (long)ScannedCount * _field.Set.DistanceCost ? Stage.Scanning : Stage.Walking;
    }

    // A slot may have got another element since the walk passed it.
    private Stage Propose(ref long work)
    {
        (VectorSet set, int count) = (_field.Set, _ranking.Walk.Found.Length);
        for (; _next < count && work > 0; work -= set.DistanceCost)
        {
            int slot = _ranking.Walk.Found[_next++].Slot;
            if (set.Has(slot) && (_filter is null || Accepts(set, slot, ref work))) _ranking.ProposeFromWalk(_field.DocumentOf(slot));
        }

        return _next < count ? Stage.Proposing : Stage.Judging;
    }

    private Stage Judge()
    {
        ReadOnlySpan<Neighbour> found = _ranking.Walk.Found;
        if (found.Length == _width && _field.Set.Has(found[^1].Slot) && IsFarEnough(found[^1])) return Stage.Ending;
        _width *= Widening;
        return Stage.Choosing;
    }

    private bool IsFarEnough(Neighbour farthest)
    {
        if (!_ranking.CanResolve(farthest)) return _ranking.LeastDistanceOf(farthest.Slot) > _ranking.Limit;
        if (!_node.IsRange) return _ranking.Count == _node.Count;
        return 2 * _ranking.Count <= _width
            && _ranking.Estimate(farthest.Distance) > _node.Radius + Math.Abs(_node.Radius) * _hints.Epsilon;
    }

    private Stage Scan(ref long work)
    {
        VectorSet set = _field.Set;
        Span<int> documents = stackalloc int[ScanBatch], slots = stackalloc int[ScanBatch], slotsBefore = stackalloc int[ScanBatch];
        while (work > 0)
        {
            int count = TakeDocuments(documents);
            if (count == 0) return Stage.Ending;
            // Loops of their own, so that their cache misses overlap.
            for (int i = 0; i < count; i++) slots[i] = _field.LastSlotOf(documents[i]);
            for (int i = 0; i < count; i++) slotsBefore[i] = slots[i] == 0 ? 0 : _field.SlotBefore(slots[i]);
            for (int ahead = 0, i = 0; i < count && work > 0; _next = documents[i++] + 1)
            {
                for (; ahead < Math.Min(count, i + 1 + ScanLookahead); ahead++)
                {
                    if (slots[ahead] != 0) set.Prefetch(slots[ahead]);
                    if (slotsBefore[ahead] != 0) set.Prefetch(slotsBefore[ahead]);
                }

                work -= sizeof(long) + (long)_ranking.ProposeFromScan(documents[i], slots[i]) * set.DistanceCost;
            }
        }

        return Stage.Scanning;
    }

    // The next documents of the scan; returns their number.
    private int TakeDocuments(Span<int> into)
    {
        if (_filter is not null) return _filter.CopyTo(into, _next);
        int count = Math.Clamp(_field.DocumentEnd - _next, 0, into.Length);
        for (int i = 0; i < count; i++) into[i] = _next + i;
        return count;
    }

    private Stage End()
    {
        _ranking.CopyTo(Found);
        if (!_ranking.IsLarge) _field.SpareRanking = _ranking;
        return Stage.Done;
    }
}

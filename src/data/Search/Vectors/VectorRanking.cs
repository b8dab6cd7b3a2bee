using System;
using System.Collections.Generic;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Search.Vectors;

/// <summary>
/// The nearest documents of a query so far, by their own vectors. Codes only propose candidates. No component of a code is off by more than
/// half a step, which gives each candidate a least distance; its key is read only if that is near enough. So a scan of the codes has the
/// same result as a scan of the vectors. The object is used again for the next query.
/// </summary>
internal sealed class VectorRanking : IComparer<(int Document, double Distance)>
{
    private const int LargeCount = 4096, KeyCost = 2048;

    // Covers the rounding of floats in the distance of two codes, as a fraction of their lengths.
    private const double Rounding = 1e-3;

    private readonly VectorField _field;
    private readonly VectorComponents _query;
    private readonly double _errorPerStep;

    // The farthest is on top.
    private readonly PriorityQueue<int, (int Document, double Distance)> _best;
    private readonly HashSet<int> _proposed = [];

    // Documents in place of slots, with their least distances negated: the nearest is on top.
    private NeighbourHeap _candidates = new();
    private double _querySquare, _codeLength, _codeError;
    private int _wanted;

    public VectorRanking(VectorField field)
    {
        (_field, _query, _best) = (field, new VectorComponents(field.Options), new(this));
        _errorPerStep = Math.Sqrt(field.Options.Dimensions) / 2;
    }

    /// <summary>The walk in the graph, which has the code of the query.</summary>
    public VectorSearch Walk { get; } = new();

    public int Count => _best.Count;

    /// <summary>No document that is farther away can be among the results.</summary>
    public double Limit { get; private set; }

    public bool HasCandidates => _candidates.Count > 0;

    /// <summary>Whether the buffers have grown so much that the object is not worth keeping.</summary>
    public bool IsLarge => Walk.IsLarge || _best.Capacity + _proposed.Capacity > LargeCount;

    private VectorMetric Metric => _field.Options.Metric;

    /// <summary>Begins a query whose vector has the right length.</summary>
    public void Begin(VectorNode node)
    {
        _candidates.Clear();
        _best.Clear();
        _proposed.Clear();
        (_wanted, Limit) = node.IsRange ? (int.MaxValue, _query.AsShown(node.Radius)) : (node.Count, double.PositiveInfinity);
        _query.TryRead(node.Blob);
        _query.Encode(_field.Shape, Metric == VectorMetric.InnerProduct ? VectorMeasure.Product : VectorMeasure.Euclidean, Walk.Query);
        // Encoding has scaled it.
        if (Metric == VectorMetric.Cosine) _query.TryRead(node.Blob);
        (_querySquare, _codeLength) = (Metric == VectorMetric.Cosine ? _query.Square : 0, Math.Sqrt(Walk.Query.Norm));
        _codeError = Walk.Query.Range * _errorPerStep + _codeLength * Rounding;
    }

    /// <summary>Takes a document that a walk has found. It may come again.</summary>
    public void ProposeFromWalk(int document)
    {
        ProposeFromScan(document, _field.LastSlotOf(document));
        _proposed.Add(document);
    }

    /// <summary>Takes a document that will not come again. Returns the number of its vectors.</summary>
    public int ProposeFromScan(int document, int lastSlot)
    {
        (int count, double least) = (0, double.PositiveInfinity);
        for (int slot = lastSlot; slot != 0; slot = _field.SlotBefore(slot), count++)
            least = double.MinNative(least, LeastDistanceOf(slot));
        if (count > 0 && least <= Limit && (_proposed.Count == 0 || !_proposed.Contains(document)))
            _candidates.Push(new((float)-least, document));
        return count;
    }

    /// <summary>Ranks candidates until none is left, or <paramref name="work"/> is used up.</summary>
    public void Rank(Predicate<int>? isVisible, ref long work)
    {
        Span<int> documents = stackalloc int[BlockFetch.MaxCount];
        Span<EntryRef> entries = stackalloc EntryRef[BlockFetch.MaxCount];
        while (work > 0 && HasCandidates)
        {
            // Until there are enough results the limit stays, so the keys of those that are missing are fetched together.
            int count = 0, wanted = Math.Clamp(_wanted - _best.Count, 1, documents.Length);
            while (count < wanted && work > 0 && HasCandidates)
            {
                (float negated, int document) = _candidates.Pop();
                // Both are rounded alike, so this holds only if it does for the doubles.
                if (-negated > (float)Limit)
                {
                    _candidates.Clear();
                    break;
                }

                work -= KeyCost + 2L * _field.Options.VectorBytes;
                if (_field.LastSlotOf(document) != 0 && isVisible?.Invoke(document) != false) documents[count++] = document;
            }

            if (count > 1) _field.FetchVectors(documents[..count], entries);
            else entries[0] = default;
            for (int i = 0; i < count; i++) Offer(documents[i], _field.DistanceOf(documents[i], entries[i], _query, _querySquare));
        }
    }

    /// <summary>A distance that the vector of an element has at least.</summary>
    public double LeastDistanceOf(int slot)
    {
        VectorSet set = _field.Set;
        double length = MathF.Sqrt(set.NormOf(slot)), error = set.RangeOf(slot) * _errorPerStep + length * Rounding;
        if (!double.IsFinite(error + _codeError)) return double.NegativeInfinity;
        float distance = set.Distance(Walk.Query, slot);
        if (Metric == VectorMetric.InnerProduct)
            return _query.AsShown(1 + (distance - _codeError * length - error * (_codeLength + _codeError)));
        double gap = double.MaxNative(0, MathF.Sqrt(distance) - error - _codeError);
        return _query.AsShown(Estimate(gap * gap));
    }

    /// <summary>The distance of two codes in the unit of the metric.</summary>
    public double Estimate(double distance) => Metric switch
    {
        VectorMetric.L2 => distance,
        VectorMetric.Cosine => distance / 2,
        _ => 1 + distance,
    };

    /// <summary>Whether the steps of the codes are small beside the way to an element, so that nearer codes are nearer vectors.</summary>
    public bool CanResolve(Neighbour element)
    {
        const int MinSteps = 20;
        double square = Metric != VectorMetric.InnerProduct ? element.Distance
            : Walk.Query.Norm + _field.Set.NormOf(element.Slot) + 2 * element.Distance;
        double step = Math.Max(Walk.Query.Range, _field.Set.RangeOf(element.Slot));
        return square < float.MaxValue && square > step * step * Math.Max(MinSteps * MinSteps, _field.Options.Dimensions);
    }

    /// <summary>Adds the results that still have a vector.</summary>
    public void CopyTo(List<(int Document, double Distance)> found)
    {
        found.EnsureCapacity(Count);
        foreach ((int document, (int, double) result) in _best.UnorderedItems)
        {
            if (_field.LastSlotOf(document) != 0) found.Add(result);
        }
    }

    /// <summary>Orders from far to near. Ties are decided by keys, so the results do not depend on the shards.</summary>
    public int Compare((int Document, double Distance) x, (int Document, double Distance) y) =>
        x.Distance != y.Distance ? y.Distance.CompareTo(x.Distance) : KeyOrder.Compare(KeyOf(y.Document), KeyOf(x.Document));

    private void Offer(int document, double distance)
    {
        if (double.IsNaN(distance) || distance > Limit) return;
        if (_best.Count < _wanted) _best.Enqueue(document, (document, distance));
        else _best.EnqueueDequeue(document, (document, distance));
        if (_best.Count == _wanted && _best.TryPeek(out _, out (int Document, double Distance) farthest)) Limit = farthest.Distance;
    }

    private ReadOnlySpan<byte> KeyOf(int document) =>
        _field.Index.Documents.IsLive(document) ? _field.Index.Documents.KeyOf(document) : default;
}

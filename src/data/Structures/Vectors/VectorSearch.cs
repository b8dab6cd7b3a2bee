using System;

namespace Hexad.Structures;

/// <summary>Decides which elements a search may return.</summary>
public interface IElementFilter
{
    /// <summary>Whether an element passes. Subtracts the cost from <paramref name="work"/>.</summary>
    bool Accepts(VectorSet set, int slot, ref long work);
}

/// <summary>
/// A search for the elements nearest to <see cref="Query"/>, in slices. It follows algorithms 2 and 5 of Malkov and Yashunin's paper on
/// HNSW: down the upper layers greedily, then best first on the base layer, keeping the nearest elements seen.
///
/// <code>
/// Begin or BeginScan ─▶ Run, until it returns true ─▶ Nearest
/// </code>
///
/// The set may change between slices. The search keeps only slots, checks each before it uses it, and returns only elements that are there
/// at the end, with their distances at the end. The object is used again for the next search, and then allocates nothing.
/// </summary>
public sealed unsafe class VectorSearch
{
    /// <summary>The work of one slice: below a millisecond. The unit is the time that it takes to compare one byte of a vector.</summary>
    public const long WorkPerSlice = 4 << 20;

    private const int SortCost = 512;
    private const int ScanLookahead = 4;
    private const int MaxSlotsPerScanned = 16;
    private const int MaxSeeds = 32;
    private const int LargeItems = 1 << 16;

    private readonly Comparison<Neighbour> _byDistanceAndName;
    private NeighbourHeap _nearest = new();

    // The elements whose links have not been followed yet, with negated distances: the nearest is on top.
    private NeighbourHeap _open = new();
    private ulong[] _isSeen = [];
    private int[] _seen = new int[1024];
    private int _seenCount;
    private IElementFilter? _filter;
    private VectorSet _compared;
    private Stage _stage;
    private (long Id, VectorShape Shape) _set;
    private long _version;
    private long _stepsLeft;
    private int _width;
    private int _wideFrom;
    private int _kept;
    private int _foundCount;
    private int _scanned;
    private byte[]? _scannedName;

    public VectorSearch() => _byDistanceAndName = CompareDistanceAndName;

    private enum Stage : byte
    {
        Walking,
        Scanning,
        ScanningNames,
        Sorting,
    }

    /// <summary>The vector to search for. The caller encodes it before the search begins.</summary>
    public EncodedVector Query { get; } = new();

    /// <summary>Whether the buffers have grown so much that the object is not worth keeping.</summary>
    public bool IsLarge => _seen.Length + _nearest.Capacity + _open.Capacity > LargeItems;

    /// <summary>The layer that is being searched.</summary>
    internal int Layer { get; private set; }

    /// <summary>When <see cref="Run"/> has returned true: what was found on the layer, the nearest first. Some may be gone.</summary>
    public Span<Neighbour> Found => _nearest.First(_foundCount);

    /// <summary>Begins a search in the graph of a set that is not empty.</summary>
    /// <param name="set">The set.</param>
    /// <param name="width">The number of nearest elements to keep (EF).</param>
    /// <param name="filter">The filter, if any. Elements that it rejects are still passed through.</param>
    /// <param name="maxSteps">The number of elements of the base layer whose links may be followed.</param>
    public void Begin(VectorSet set, int width, IElementFilter? filter = null, long maxSteps = long.MaxValue) =>
        Begin(set, width, filter, maxSteps, wideFrom: 0);

    /// <summary>Begins a search that compares every element.</summary>
    public void BeginScan(VectorSet set, int width, IElementFilter? filter)
    {
        Reset(set, width, filter);
        bool hasShrunk = set.Root->LastSlot / MaxSlotsPerScanned > set.Count;
        (_stage, Layer, _kept, _scanned, _scannedName) = (hasShrunk ? Stage.ScanningNames : Stage.Scanning, 0, width, 0, null);
    }

    /// <summary>Whether the search began in this set. It cannot go on in another.</summary>
    public bool BelongsTo(VectorSet set) => _set == (set.Id, set.Shape);

    /// <summary>Goes on until <paramref name="work"/> is used up. Returns true when the search is complete.</summary>
    public bool Run(VectorSet set, ref long work)
    {
        if (_stage == Stage.Scanning && !Scan(set, ref work)) return false;
        if (_stage == Stage.ScanningNames && !ScanNames(set, ref work)) return false;
        while (_stage == Stage.Walking)
        {
            if (!Walk(set, ref work)) return false;
            _foundCount = _nearest.Count;
            if (Layer > _wideFrom) Descend(set, ref work);
            else _stage = Stage.Sorting;
        }

        for (; _nearest.Count > 0; work -= SortCost)
        {
            if (work <= 0) return false;
            _nearest.Pop();
        }

        return true;
    }

    /// <summary>
    /// Ends a complete search: up to <paramref name="count"/> elements, by distance and then by name. Valid until the next search begins.
    /// </summary>
    public ReadOnlySpan<Neighbour> Nearest(VectorSet set, int count)
    {
        Span<Neighbour> found = Found;
        bool hasChanged = set.Root->Version != _version;
        int valid = 0;
        foreach (Neighbour next in found)
        {
            if (valid >= count && next.Distance > found[valid - 1].Distance) break;
            if (set.Has(next.Slot) && (!hasChanged || IsCurrent(set, next))) found[valid++] = next;
        }

        _compared = set;
        found[..valid].Sort(_byDistanceAndName);
        _filter = null;
        return found[..Math.Min(valid, count)];
    }

    /// <summary>Begins a search that stops after each of the layers from <paramref name="wideFrom"/> down: see Descend.</summary>
    internal void Begin(VectorSet set, int width, IElementFilter? filter, long maxSteps, int wideFrom)
    {
        Reset(set, width, filter);
        (_stepsLeft, _wideFrom, _foundCount, Layer) = (maxSteps, wideFrom, 0, set.TopLevel + 1);
        long work = 0;
        Descend(set, ref work);
    }

    /// <summary>Continues on the next lower layer, from the nearest elements of this one, or from the entry if they are gone.</summary>
    internal void Descend(VectorSet set, ref long work)
    {
        Span<Neighbour> seeds = stackalloc Neighbour[Math.Min(_foundCount, MaxSeeds)];
        Found[..seeds.Length].CopyTo(seeds);
        foreach (int slot in _seen.AsSpan(0, _seenCount)) _isSeen[slot >> 6] = 0;
        _seenCount = 0;
        _nearest.Clear();
        _open.Clear();
        _stage = Stage.Walking;
        Layer = Math.Min(Layer - 1, set.TopLevel);
        _kept = Layer > _wideFrom ? 1 : _width;
        MakeRoom(set, MaxSeeds);
        foreach (Neighbour seed in seeds)
            if (set.IsOn(seed.Slot, Layer)) Seed(set, seed.Slot, ref work);
        if (_seenCount == 0) Seed(set, set.Root->Entry, ref work);
    }

    private void Reset(VectorSet set, int width, IElementFilter? filter)
    {
        (_set, _version, _width, _filter) = ((set.Id, set.Shape), set.Root->Version, width, filter);
        _nearest.Clear();
    }

    private void Seed(VectorSet set, int slot, ref long work)
    {
        _isSeen[slot >> 6] |= 1UL << slot;
        _seen[_seenCount++] = slot;
        work -= set.DistanceCost;
        var seed = new Neighbour(set.Distance(Query, slot), slot);
        _open.Push(seed with { Distance = -seed.Distance });
        if (seed.Distance < Bound) Offer(set, seed, ref work);
    }

    // The distance from which an element is of no use.
    private float Bound => _nearest.Count < _kept ? float.PositiveInfinity : _nearest.Top.Distance;

    private bool Walk(VectorSet set, ref long work)
    {
        while (_open.Count > 0 && -_open.Top.Distance <= Bound && (Layer > 0 || _stepsLeft > 0))
        {
            if (work <= 0) return false;
            int slot = _open.Pop().Slot;
            if (Layer == 0) _stepsLeft--;
            work -= SortCost;
            if (set.IsOn(slot, Layer)) Follow(set, set.LinksOf(slot, Layer), ref work);
        }

        return true;
    }

    // Three passes, so that the processor waits for all vectors at the same time.
    private void Follow(VectorSet set, ReadOnlySpan<int> links, ref long work)
    {
        MakeRoom(set, links.Length);
        ulong[] isSeen = _isSeen;
        int[] seen = _seen;
        int end = _seenCount;
        foreach (int slot in links)
        {
            ulong bits = isSeen[slot >> 6];
            isSeen[slot >> 6] = bits | 1UL << slot;
            seen[end] = slot;
            end += (int)(~bits >> slot) & 1;
        }

        ReadOnlySpan<int> fresh = seen.AsSpan(_seenCount, end - _seenCount);
        _seenCount = end;
        work -= (long)fresh.Length * set.DistanceCost + links.Length * sizeof(int);
        foreach (int slot in fresh) set.Prefetch(slot);
        float range = Query.Range, norm = Query.Norm, bound = Bound;
        VectorMeasure measure = Query.Measure;
        fixed (byte* query = Query.Bytes)
        {
            foreach (int slot in fresh)
            {
                float distance = set.Distance(query, range, norm, measure, slot);
                if (distance >= bound) continue;
                Bucket.Prefetch((nint)set.Layer(slot, 0) + 64);
                _open.Push(new Neighbour(-distance, slot));
                Offer(set, new Neighbour(distance, slot), ref work);
                bound = Bound;
            }
        }
    }

    private bool Scan(VectorSet set, ref long work)
    {
        while (_scanned < set.Root->LastSlot)
        {
            if (work <= 0) return false;
            int slot = ++_scanned;
            work -= sizeof(long);
            if (set.Has(slot + ScanLookahead)) set.Prefetch(slot + ScanLookahead);
            if (set.Has(slot)) Compare(set, slot, ref work);
        }

        (_stage, _foundCount) = (Stage.Sorting, _nearest.Count);
        return true;
    }

    // For a set in which most slots are free. Ranks change between slices, so a slice goes on at a name.
    private bool ScanNames(VectorSet set, ref long work)
    {
        for (int rank = _scannedName is null ? 0 : set.CountBefore(_scannedName, isIncluded: false); rank < set.Count; rank++)
        {
            int slot = set.AtRank(rank);
            if (work <= 0)
            {
                _scannedName = set.NameOf(slot).ToArray();
                return false;
            }

            work -= SortCost;
            Compare(set, slot, ref work);
        }

        (_stage, _foundCount, _scannedName) = (Stage.Sorting, _nearest.Count, null);
        return true;
    }

    private void Compare(VectorSet set, int slot, ref long work)
    {
        work -= set.DistanceCost;
        float distance = set.Distance(Query, slot);
        if (distance < Bound) Offer(set, new Neighbour(distance, slot), ref work);
    }

    private void Offer(VectorSet set, Neighbour element, ref long work)
    {
        if (_filter is not null && Layer == 0 && !Passes(set, element.Slot, ref work)) return;
        if (_nearest.Count < _kept) _nearest.Push(element);
        else _nearest.ReplaceTop(element);
    }

    private bool Passes(VectorSet set, int slot, ref long work) => _filter is null || _filter.Accepts(set, slot, ref work);

    private bool IsCurrent(VectorSet set, Neighbour element)
    {
        long work = 0;
        return set.Distance(Query, element.Slot) == element.Distance && Passes(set, element.Slot, ref work);
    }

    private void MakeRoom(VectorSet set, int moreSeen)
    {
        if (_isSeen.Length <= set.Root->LastSlot >> 6) Array.Resize(ref _isSeen, (set.Root->SlotRoom >> 6) + 1);
        if (_seen.Length <= _seenCount + moreSeen) Array.Resize(ref _seen, 2 * (_seenCount + moreSeen));
    }

    private int CompareDistanceAndName(Neighbour a, Neighbour b) =>
        a.Distance != b.Distance ? a.Distance.CompareTo(b.Distance) : _compared.NameOf(a.Slot).SequenceCompareTo(_compared.NameOf(b.Slot));
}

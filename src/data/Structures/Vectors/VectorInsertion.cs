using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace Hexad.Structures;

/// <summary>A link that a new element should get.</summary>
/// <param name="Layer">The layer.</param>
/// <param name="Slot">The neighbour.</param>
/// <param name="Dropped">The element whose link the neighbour gives up if it is full; 0 if it had room.</param>
internal readonly record struct PlannedLink(int Layer, int Slot, int Dropped);

/// <summary>
/// Plans the links of a new element, in slices and without changing the set. <see cref="VectorSets.Add"/> then carries the plan out at
/// once, without computing a distance, and skips what changes in between have made impossible.
///
/// On each of its layers, the candidates are taken in order of distance. One is passed over if a rival, which was chosen before, is
/// nearer to it than the new element is (algorithm 4 of the paper on HNSW), so that the links point in different directions.
/// </summary>
public sealed class VectorInsertion
{
    // A rival must be this much nearer. With a strict comparison, clustered data gets too few links for a good recall.
    private const float RivalMargin = 1.15f;

    // These bound the distances for one candidate, whatever M is.
    private const int MaxRivals = 32;
    private const int MaxDropCandidates = 64;

    private const int MaxElementsPerUpperElement = 16;

    private readonly List<PlannedLink> _plan = [];
    private readonly List<Neighbour> _passedOver = [];
    private bool _isFirst;
    private bool _isChoosing;
    private int _layerStart;
    private int _next;
    private int _replaced;

    /// <summary>The search for candidates. The caller encodes the new vector as its query.</summary>
    public VectorSearch Search { get; } = new();

    internal int Level { get; private set; }

    internal ReadOnlySpan<PlannedLink> Plan => CollectionsMarshal.AsSpan(_plan);

    // The number of links that are planned on the present layer.
    private int ChosenCount => _plan.Count - _layerStart;

    /// <summary>Begins to plan for an element, which may exist already, among <paramref name="width"/> candidates (EF).</summary>
    public void Begin(VectorSet set, ReadOnlySpan<byte> name, int width)
    {
        _plan.Clear();
        _isChoosing = false;
        _replaced = set.Find(name);
        Level = LevelOf(name, set.Shape);
        _isFirst = set.Count == 0;
        if (!_isFirst) Search.Begin(set, width, filter: null, long.MaxValue, wideFrom: Level);
    }

    /// <summary>Goes on until <paramref name="work"/> is used up. Returns true when the plan is complete.</summary>
    public bool Run(VectorSet set, ref long work)
    {
        while (!_isFirst)
        {
            if (!_isChoosing)
            {
                if (!Search.Run(set, ref work)) return false;
                (_isChoosing, _layerStart, _next) = (true, _plan.Count, 0);
                _passedOver.Clear();
            }

            if (!Choose(set, ref work)) return false;
            if (Search.Layer == 0) break;
            _isChoosing = false;
            Search.Descend(set, ref work);
        }

        return true;
    }

    // The level follows from the name, so that a replica builds the same graph.
    private static int LevelOf(ReadOnlySpan<byte> name, in VectorShape shape)
    {
        ulong hash = new KeyHasher(0, 0).Hash(name), ratio = (ulong)Math.Min(shape.Links, MaxElementsPerUpperElement);
        int level = 0;
        for (; level < VectorNode.MaxLevel && hash % ratio == 0; hash /= ratio) level++;
        return level;
    }

    private bool Choose(VectorSet set, ref long work)
    {
        ReadOnlySpan<Neighbour> candidates = Search.Found;
        int layer = Search.Layer;
        for (; _next < candidates.Length && ChosenCount < set.Shape.LinksOn(layer); _next++)
        {
            if (work <= 0) return false;
            Neighbour candidate = candidates[_next];
            if (candidate.Slot == _replaced || !set.IsOn(candidate.Slot, layer)) continue;
            if (HasNearerRival(set, candidate, ref work)) _passedOver.Add(candidate);
            else Add(set, candidate, ref work);
        }

        foreach (Neighbour candidate in _passedOver)
        {
            if (ChosenCount >= set.Shape.LinksOn(layer) / 2) break;
            if (set.IsOn(candidate.Slot, layer) && !set.IsFull(candidate.Slot, layer)) _plan.Add(new PlannedLink(layer, candidate.Slot, 0));
        }

        return true;
    }

    private bool HasNearerRival(VectorSet set, Neighbour candidate, ref long work)
    {
        foreach (PlannedLink rival in Plan.Slice(_layerStart, Math.Min(ChosenCount, MaxRivals)))
        {
            work -= set.DistanceCost;
            if (set.Has(rival.Slot) && set.Distance(candidate.Slot, rival.Slot) * RivalMargin < candidate.Distance) return true;
        }

        return false;
    }

    private void Add(VectorSet set, Neighbour candidate, ref long work)
    {
        int layer = Search.Layer;
        ReadOnlySpan<int> links = set.LinksOf(candidate.Slot, layer);
        if (!set.IsFull(candidate.Slot, layer) || links.Contains(_replaced))
        {
            _plan.Add(new PlannedLink(layer, candidate.Slot, 0));
            return;
        }

        // The first few links are made even if they replace better ones: the new element must be reachable.
        Neighbour dropped = LinkToDrop(set, candidate.Slot, links[..Math.Min(links.Length, MaxDropCandidates)], ref work);
        if (dropped.Distance > candidate.Distance || ChosenCount < set.Shape.Links / 2)
            _plan.Add(new PlannedLink(layer, candidate.Slot, dropped.Slot));
    }

    // The longest link for which the new element is a step on the way; without one, the longest.
    private Neighbour LinkToDrop(VectorSet set, int from, ReadOnlySpan<int> links, ref long work)
    {
        foreach (int slot in links) set.Prefetch(slot);
        work -= 2L * links.Length * set.DistanceCost;
        Neighbour longest = new(-1, 0), bridged = new(-1, 0);
        foreach (int slot in links)
        {
            var link = new Neighbour(set.Distance(from, slot), slot);
            if (link.Distance > longest.Distance) longest = link;
            if (link.Distance > bridged.Distance && set.Distance(Search.Query, slot) < link.Distance) bridged = link;
        }

        return bridged.Slot == 0 ? longest : bridged;
    }
}

using System;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// Changes the links of one vector set. Every link exists in both directions, as Redis requires of a file. So the neighbours of an element
/// are all that refer to it, and it can be removed without leaving a tombstone.
///
/// An insertion never cuts a layer in two. A full neighbour gives up a link only if a common neighbour still joins its two ends, or if the
/// new element takes a link to both. A removal joins the former neighbours to each other.
/// </summary>
internal readonly unsafe struct VectorGraph(VectorSets owner, VectorSet set)
{
    // These bound the work for one link, whatever M is.
    private const int MaxCompared = 64;
    private const int MaxGroup = 40;

    /// <summary>Gives a new element, which is not among the names yet, the links of a plan, and at least one on each layer.</summary>
    public void Connect(int slot, ReadOnlySpan<PlannedLink> plan)
    {
        // Links to neighbours with room come first: they may be the common neighbours that the others need.
        foreach (PlannedLink link in plan)
            if (MayLink(slot, link) && !set.IsFull(link.Slot, link.Layer)) Link(slot, link.Slot, link.Layer);
        foreach (PlannedLink link in plan)
            if (link.Dropped != 0 && MayLink(slot, link)) Displace(slot, link);
        for (int layer = 0; layer <= set.LevelOf(slot); layer++) EnsureLink(slot, layer, []);
    }

    /// <summary>Removes the links of an element on one layer.</summary>
    public void Isolate(int slot, int layer)
    {
        owner.BeforeChanging(set, slot);
        foreach (int neighbour in set.LinksOf(slot, layer)) RemoveHalf(neighbour, slot, layer);
        *set.Layer(slot, layer) = 0;
    }

    /// <summary>Joins the former neighbours of a removed element to each other.</summary>
    public void Repair(ReadOnlySpan<int> former, int layer)
    {
        // Consecutive groups share an element, which joins them.
        for (int start = 0; start + 1 < former.Length; start += MaxGroup - 1)
            RepairGroup(former.Slice(start, Math.Min(MaxGroup, former.Length - start)), layer);
        foreach (int slot in former) EnsureLink(slot, layer, former);
    }

    private bool MayLink(int slot, PlannedLink link) =>
        link.Slot != slot && set.IsOn(link.Slot, link.Layer) && !set.IsFull(slot, link.Layer) && !AreLinked(slot, link.Slot, link.Layer);

    private void Displace(int slot, PlannedLink link)
    {
        (int layer, int neighbour, int dropped) = link;
        if (!set.IsFull(neighbour, layer))
        {
            Link(slot, neighbour, layer);
            return;
        }

        if (!AreLinked(neighbour, dropped, layer)) return;
        bool isJoined = AreLinked(slot, dropped, layer)
            || (set.LinksOf(dropped, layer).Length > set.Shape.Links / 2 && HaveCommonNeighbour(neighbour, dropped, layer));
        if (!isJoined && set.LinksOf(slot, layer).Length + 2 > set.Shape.LinksOn(layer)) return;
        RemoveHalf(neighbour, dropped, layer);
        RemoveHalf(dropped, neighbour, layer);
        Link(slot, neighbour, layer);
        if (!isJoined) Link(slot, dropped, layer);
    }

    // The links of a minimum spanning tree come first, the longest ahead: that one may be the only way between two clusters. Then those
    // that have not got a link back are paired, the nearest first.
    private void RepairGroup(ReadOnlySpan<int> group, int layer)
    {
        Span<ulong> pairs = stackalloc ulong[group.Length * (group.Length - 1) / 2];
        Span<byte> parts = stackalloc byte[group.Length];
        int pairCount = 0;
        foreach (int slot in group) set.Prefetch(slot);
        for (int a = 0; a < group.Length; a++)
        {
            parts[a] = (byte)a;
            for (int b = 0; b < a; b++)
            {
                if (AreLinked(group[a], group[b], layer)) parts.Replace(parts[a], parts[b]);
                else pairs[pairCount++] = PairOf(a, b, set.Distance(group[a], group[b]));
            }
        }

        pairs = pairs[..pairCount];
        pairs.Sort();
        Span<ulong> tree = stackalloc ulong[group.Length];
        int treeCount = 0;
        foreach (ulong pair in pairs)
        {
            byte partA = parts[(byte)(pair >> 8)], partB = parts[(byte)pair];
            if (partA != partB) tree[treeCount++] = pair;
            parts.Replace(partA, partB);
        }

        ulong served = 0;
        while (treeCount > 0) served |= TryPair(group, tree[--treeCount], layer, served: 0);
        foreach (ulong pair in pairs) served |= TryPair(group, pair, layer, served);
    }

    // Two indexes in a group. Distances are not negative, so their bits sort as they do.
    private static ulong PairOf(int a, int b, float distance) =>
        (ulong)BitConverter.SingleToUInt32Bits(distance) << 16 | (uint)(a << 8 | b);

    // Returns the bits of the two elements if they are linked now.
    private ulong TryPair(ReadOnlySpan<int> group, ulong pair, int layer, ulong served)
    {
        int a = (byte)(pair >> 8), b = (byte)pair;
        ulong both = 1UL << a | 1UL << b;
        if ((served & both) != 0 || set.IsFull(group[a], layer) || set.IsFull(group[b], layer)) return 0;
        if (AreLinked(group[a], group[b], layer)) return 0;
        Link(group[a], group[b], layer);
        return both;
    }

    // An element without a link could never be found. Its partner may exceed M for that.
    private void EnsureLink(int slot, int layer, ReadOnlySpan<int> preferred)
    {
        if (!set.LinksOf(slot, layer).IsEmpty) return;
        foreach (int other in preferred)
            if (TryForce(slot, other, layer)) return;
        TryForce(slot, set.Root->Entry, layer);
    }

    private bool TryForce(int slot, int other, int layer)
    {
        if (other == slot || !set.IsOn(other, layer) || set.LinksOf(other, layer).Length == VectorNode.MaxRoom) return false;
        Link(slot, other, layer);
        return true;
    }

    private bool HaveCommonNeighbour(int a, int b, int layer)
    {
        ReadOnlySpan<int> ofA = set.LinksOf(a, layer), ofB = set.LinksOf(b, layer);
        foreach (int slot in ofB[..Math.Min(ofB.Length, MaxCompared)])
            if (ofA.Contains(slot)) return true;
        return false;
    }

    private bool AreLinked(int slot, int other, int layer) => set.LinksOf(slot, layer).Contains(other);

    private void Link(int a, int b, int layer)
    {
        AddHalf(a, b, layer);
        AddHalf(b, a, layer);
    }

    private void AddHalf(int slot, int other, int layer)
    {
        owner.BeforeChanging(set, slot);
        if (*set.Layer(slot, layer) == set.Node(slot)->RoomOn(layer)) owner.Widen(set, slot, layer);
        int* links = set.Layer(slot, layer);
        links[++links[0]] = other;
    }

    private void RemoveHalf(int slot, int other, int layer)
    {
        owner.BeforeChanging(set, slot);
        int index = set.LinksOf(slot, layer).IndexOf(other);
        Invariant.That(index >= 0);
        int* links = set.Layer(slot, layer);
        links[1 + index] = links[links[0]];
        links[0]--;
    }
}

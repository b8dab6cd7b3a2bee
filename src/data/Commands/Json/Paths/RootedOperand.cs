using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// The matches of an operand that begins with <c>$</c>. They are the same for every candidate of the filter, so a search finds them once.
/// If they are many, <see cref="PathComparer"/> summarizes them, and a join takes constant time for each candidate.
/// </summary>
internal sealed class RootedOperand
{
    private const int KeptEntries = 256;

    /// <summary>Its node in the path.</summary>
    public int Node { get; private set; }

    public List<JsonPlace> Places { get; } = [];

    public ReadOnlySpan<JsonPlace> Values => CollectionsMarshal.AsSpan(Places);

    /// <summary>For <c>==</c> and <c>!=</c>: the position of a value by its hash.</summary>
    public Dictionary<ulong, int> Positions { get; } = [];

    /// <summary>For the other comparisons: the least and the greatest value of each kind.</summary>
    public List<JsonPlace> Extremes { get; } = [];

    public bool IsSummarized { get; set; }

    public bool HasContainers { get; set; }

    /// <summary>The result of its condition, if the other side is constant as well.</summary>
    public bool? Result { get; set; }

    /// <summary>Becomes another operand, and gives up the memory of a large one.</summary>
    public void Reset(int node)
    {
        (Node, IsSummarized, HasContainers, Result) = (node, false, false, null);
        Places.Clear();
        Positions.Clear();
        Extremes.Clear();
        if (Places.Capacity > KeptEntries) Places.Capacity = 0;
        if (Positions.Capacity > KeptEntries) Positions.TrimExcess();
    }
}

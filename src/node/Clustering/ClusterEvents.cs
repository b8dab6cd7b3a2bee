using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Clustering;

/// <summary>The latest lines that the cluster has logged here: failures, elections and moved slots, with their reasons.</summary>
public sealed class ClusterEvents
{
    private const int MaxCount = 100;
    private readonly Queue<(UnixMs At, string Text, EventKind Kind)> _lines = new();

    /// <summary>The lines, the oldest first.</summary>
    public IReadOnlyCollection<(UnixMs At, string Text, EventKind Kind)> All => _lines;

    /// <summary>Adds a line.</summary>
    public void Add(UnixMs at, string text, EventKind kind)
    {
        if (_lines.Count == MaxCount) _lines.Dequeue();
        _lines.Enqueue((at, text, kind));
    }
}

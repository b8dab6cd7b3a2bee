using System;
using System.Collections.Generic;
using System.Runtime.CompilerServices;

namespace Hexad.Structures;

/// <summary>
/// Saves the centroids of a t-digest in the order of their means, without sorting or copying its table. The positions within each run of
/// 4,096 centroids are sorted, and the runs are merged twice: for the means, then for the weights. Equal means keep their order.
/// Appending does not disturb it; before a compression or a reset, it copies the table.
/// </summary>
internal sealed class TDigestCapture(nint root) : NodeCapture
{
    /// <summary>What a digest announces before it overwrites centroids.</summary>
    public const nint AllCentroids = -2;

    private const int RunLength = 4096, ItemBytes = 9;

    private readonly TDigestHead _head = TDigests.HeadOf(root);
    private readonly List<ushort[]> _runs = [];
    private readonly PriorityQueue<int, (double Mean, int Run)> _fronts = new();
    private Centroid[]? _copy;
    private bool _hasBegun;
    private int _merges;

    public override long HeldBytes =>
        Math.Min((long)_runs.Count * RunLength, _head.Count) * sizeof(ushort) + (long)(_copy?.Length ?? 0) * Unsafe.SizeOf<Centroid>();

    private ReadOnlySpan<Centroid> All => _copy ?? TDigests.CentroidsOf(root)[.._head.Count];

    public override bool Copy(ElementBuffer into, int targetBytes) => Copy(new ModuleWriter(into), targetBytes);

    /// <summary>Adds the next items, or sorts as many. Returns true when there are no more.</summary>
    public bool Copy(ModuleWriter to, int targetBytes)
    {
        if (!_hasBegun) WriteHead(to);
        _hasBegun = true;
        int left = Math.Max(1, targetBytes / ItemBytes);
        while (left > 0 && _runs.Count * RunLength < _head.Count) left -= 2 * SortRun();
        for (ReadOnlySpan<Centroid> all = All; left > 0; left--)
        {
            if (_fronts.Count == 0 && (_merges == 2 || !TryBeginMerge(all))) return true;
            (int run, int rank) = Math.DivRem(_fronts.Dequeue(), RunLength);
            Centroid next = At(all, run, rank);
            to.Double(_merges == 1 ? next.Mean : next.Weight);
            if (++rank < _runs[run].Length) _fronts.Enqueue(run * RunLength + rank, (At(all, run, rank).Mean, run));
        }

        return _merges == 2 && _fronts.Count == 0;
    }

    public override void Take(nint node)
    {
        if (node == AllCentroids) _copy ??= All.ToArray();
    }

    public override void Dispose() => _copy = null;

    private void WriteHead(ModuleWriter to)
    {
        to.Double(_head.Compression);
        to.Double(_head.Min);
        to.Double(_head.Max);
        to.Unsigned((ulong)_head.Capacity);
        to.Unsigned((ulong)_head.Count);
        to.Unsigned(0);
        to.Unsigned((ulong)_head.Compressions);
        to.Double(_head.Weight);
        to.Double(0);
    }

    private int SortRun()
    {
        int start = _runs.Count * RunLength;
        // The weight of each copy is its position.
        Centroid[] sorted = All.Slice(start, Math.Min(RunLength, _head.Count - start)).ToArray();
        for (int i = 0; i < sorted.Length; i++) sorted[i] = sorted[i] with { Weight = i };
        Centroids.Sort(sorted);
        _runs.Add(Array.ConvertAll(sorted, static centroid => (ushort)centroid.Weight));
        return sorted.Length;
    }

    private bool TryBeginMerge(ReadOnlySpan<Centroid> all)
    {
        _merges++;
        for (int run = 0; run < _runs.Count; run++) _fronts.Enqueue(run * RunLength, (At(all, run, 0).Mean, run));
        return _runs.Count > 0;
    }

    private Centroid At(ReadOnlySpan<Centroid> all, int run, int rank) => all[run * RunLength + _runs[run][rank]];
}

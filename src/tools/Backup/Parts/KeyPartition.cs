// Assigns the names of keys to parts of a limited weight, so that joined names share a part. It is a union-find over the hashes of names,
// and keeps no name: its size is fixed, and a collision only joins more than is necessary.
//
//   a cell    > 0: its parent    <= 0: a root, with the negated weight of its set, or after Assign its negated part
//
// A name stands for its keys in all databases, so MOVE and SWAPDB join nothing.
using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>Another <paramref name="seed"/> gives other collisions.</summary>
internal sealed class KeyPartition(int cellCount, int seed)
{
    /// <summary>The part without keys.</summary>
    public const int Definitions = 0;

    private const int UnitBytes = 32;

    // Each part has a buffer, and gets all flushes. Packing can double this number.
    private const int MaxFullParts = 256;

    // Cell 0 is unused, since 0 is no parent.
    private readonly int[] _cells = new int[cellCount + 1];
    private readonly List<long> _partBytes = [];

    public long TotalBytes { get; private set; }

    private bool IsAssigned => _partBytes.Count > 0;

    public void Weigh(ReadOnlySpan<byte> name, long bytes)
    {
        long units = (bytes + UnitBytes - 1) / UnitBytes;
        TotalBytes += units * UnitBytes;
        AddWeight(RootOf(name), units);
    }

    public void Join(ReadOnlySpan<byte> name, ReadOnlySpan<byte> other)
    {
        (int heavier, int lighter) = (RootOf(name), RootOf(other));
        if (heavier == lighter) return;
        if (_cells[heavier] > _cells[lighter]) (heavier, lighter) = (lighter, heavier);
        AddWeight(heavier, -_cells[lighter]);
        _cells[lighter] = heavier;
    }

    /// <summary>Ends weighing and joining, and returns the weight of each part. A set above the limit is a part of its own.</summary>
    public IReadOnlyList<long> Assign(long limitBytes)
    {
        Invariant.That(!IsAssigned);
        limitBytes = Math.Max(limitBytes, TotalBytes / MaxFullParts);
        _partBytes.AddRange([0, 0]);
        foreach (ref int cell in _cells.AsSpan())
        {
            if (cell >= 0) continue;
            long bytes = -(long)cell * UnitBytes;
            if (_partBytes[^1] > 0 && _partBytes[^1] + bytes > limitBytes) _partBytes.Add(0);
            _partBytes[^1] += bytes;
            cell = -(_partBytes.Count - 1);
        }

        return _partBytes;
    }

    /// <summary>The part of a name that has been weighed.</summary>
    public int PartOf(ReadOnlySpan<byte> name)
    {
        Invariant.That(IsAssigned);
        int part = -_cells[RootOf(name)];
        Invariant.That(part != Definitions);
        return part;
    }

    private void AddWeight(int root, long units)
    {
        Invariant.That(!IsAssigned);
        _cells[root] = (int)Math.Max(-int.MaxValue, _cells[root] - units);
    }

    private int RootOf(ReadOnlySpan<byte> name)
    {
        // A checksum is linear, and would give similar names the same collisions with each seed.
        const ulong GoldenRatio = 0x9E3779B97F4A7C15;
        ulong hash = Crc64.Continue((ulong)seed, name) * GoldenRatio;
        int cell = 1 + (int)Math.BigMul((hash ^ (hash >> 32)) * GoldenRatio, (ulong)cellCount, out _);
        while (_cells[cell] is > 0 and var parent)
        {
            if (_cells[parent] > 0) _cells[cell] = _cells[parent];
            cell = parent;
        }

        return cell;
    }
}

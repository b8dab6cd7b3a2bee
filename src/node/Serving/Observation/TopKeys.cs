using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Keyspace;

namespace Hexad.Serving;

/// <summary>A key and its sum.</summary>
public readonly record struct TopKey(byte[] Key, int Database, long Sum);

/// <summary>
/// Finds the keys with the largest sums (of calls, bytes or time) with a fixed number of counters, however many keys there are.
///
/// Each key that is seen gets a counter. When all counters are in use, their median is subtracted from each of them, and those that reach 0
/// become free. At least half of the counters lose the median each time, so a sum can be too small by 2 / <see cref="MaxCounters"/> of the
/// total of all keys at most, and never too large.
/// </summary>
internal sealed class TopKeys
{
    private const int MaxCounters = 2048;

    // Longer keys are ignored: the memory of all counters has a limit.
    private const int MaxKeyBytes = 4096;

    private readonly Dictionary<(KeyHash Hash, int Database), int> _positions = [];
    private readonly Counter[] _counters = new Counter[MaxCounters];
    private readonly long[] _sums = new long[MaxCounters];
    private int _count;

    /// <summary>Adds an amount to the sum of a key.</summary>
    public void Add(ReadOnlySpan<byte> key, KeyHash hash, int database, long amount)
    {
        if (amount <= 0 || key.Length > MaxKeyBytes) return;
        ref int position = ref CollectionsMarshal.GetValueRefOrAddDefault(_positions, (hash, database), out bool exists);
        if (exists)
        {
            _counters[position].Sum += amount;
            return;
        }

        position = _count;
        ref Counter counter = ref _counters[_count++];
        if (counter.Buffer is null || counter.Buffer.Length < key.Length) counter.Buffer = new byte[Math.Max(32, key.Length)];
        key.CopyTo(counter.Buffer);
        (counter.Length, counter.Hash, counter.Database, counter.Sum) = (key.Length, hash, database, amount);
        if (_count == MaxCounters) SubtractMedian();
    }

    /// <summary>The keys with the largest sums, the largest first.</summary>
    public TopKey[] Top(int count)
    {
        Counter[] sorted = _counters[.._count];
        Array.Sort(sorted, static (a, b) => b.Sum.CompareTo(a.Sum));
        var top = new TopKey[Math.Min(count, _count)];
        for (int i = 0; i < top.Length; i++)
            top[i] = new TopKey(sorted[i].Buffer.AsSpan(0, sorted[i].Length).ToArray(), sorted[i].Database, sorted[i].Sum);
        return top;
    }

    /// <summary>Forgets all keys.</summary>
    public void Clear()
    {
        _positions.Clear();
        _count = 0;
    }

    private void SubtractMedian()
    {
        for (int i = 0; i < _count; i++) _sums[i] = _counters[i].Sum;
        Array.Sort(_sums, 0, _count);
        long median = _sums[_count / 2];
        int kept = 0;
        _positions.Clear();
        for (int i = 0; i < _count; i++)
        {
            _counters[i].Sum -= median;
            if (_counters[i].Sum <= 0) continue;
            // The buffer of the free counter is used again.
            (_counters[kept], _counters[i]) = (_counters[i], _counters[kept]);
            _positions.Add((_counters[kept].Hash, _counters[kept].Database), kept);
            kept++;
        }

        _count = kept;
    }

    private struct Counter
    {
        public KeyHash Hash;
        public int Database;
        public long Sum;
        public int Length;
        public byte[]? Buffer;
    }
}

// How long calls of one command took: counts in buckets that grow with the value.
//
//   nanoseconds   0..31 | 32..63 | 64..127 | …   each power of two is cut into 32 equal buckets
//
// So every value is known to 3 %, one recording is an index and an addition, and the whole takes 4 KB.
using System;
using System.Numerics;

namespace Hexad.Serving;

/// <summary>A histogram of durations up to about a second; longer ones count as the longest.</summary>
public sealed class LatencyHistogram
{
    private const int SubBits = 5;
    private const int SubBuckets = 1 << SubBits;
    private const int Powers = 31 - SubBits;
    private readonly uint[] _counts = new uint[SubBuckets * Powers];

    /// <summary>How many durations were recorded.</summary>
    public long Count { get; private set; }

    /// <summary>Counts one duration.</summary>
    public void Record(long nanoseconds) => Record(nanoseconds, 1);

    /// <summary>Counts a number of calls of the same duration.</summary>
    public void Record(long nanoseconds, int calls)
    {
        Count += calls;
        _counts[IndexOf(nanoseconds)] += (uint)calls;
    }

    /// <summary>Adds the durations of another histogram; with <paramref name="times"/> -1, takes them away.</summary>
    public void Add(LatencyHistogram other, int times)
    {
        Count += times * other.Count;
        for (int i = 0; i < _counts.Length; i++) _counts[i] = unchecked((uint)(_counts[i] + (times * other._counts[i])));
    }

    /// <summary>Forgets all durations.</summary>
    public void Clear()
    {
        Count = 0;
        Array.Clear(_counts);
    }

    /// <summary>The given percentile of the recorded durations, in nanoseconds; 0 without any.</summary>
    public long Percentile(double percent)
    {
        if (Count == 0) return 0;
        long wanted = Math.Max(1, (long)(percent / 100.0 * Count + 0.5));
        long seen = 0;
        for (int i = 0; i < _counts.Length; i++)
        {
            seen += _counts[i];
            if (seen >= wanted) return Highest(i);
        }

        return Highest(_counts.Length - 1);
    }

    /// <summary>Number of recorded durations up to this one.</summary>
    public long CountUpTo(long nanoseconds)
    {
        long sum = 0;
        for (int i = 0; i < _counts.Length && Highest(i) <= nanoseconds; i++) sum += _counts[i];
        return sum;
    }

    private static int IndexOf(long nanoseconds)
    {
        if (nanoseconds < SubBuckets) return (int)Math.Max(nanoseconds, 0);
        int power = BitOperations.Log2((ulong)nanoseconds) - SubBits;
        if (power + 1 >= Powers) return SubBuckets * Powers - 1;
        return (power + 1) * SubBuckets + (int)((nanoseconds >> power) - SubBuckets);
    }

    private static long Highest(int index)
    {
        int power = index / SubBuckets - 1;
        if (power < 0) return index;
        return ((long)(SubBuckets + index % SubBuckets + 1) << power) - 1;
    }
}

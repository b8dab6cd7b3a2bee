// The durations of one kind of wait, in microseconds, kept in two forms:
//
//   for Prometheus   a count, a sum, and a bucket for each power of two
//   for findings     the medians of the last six windows. A window begins with a wait, and ends five seconds later
//
// Recording allocates nothing, and reads no clock.
using System;
using System.Globalization;
using System.Numerics;
using System.Text;

using Hexad.Core;

namespace Hexad.Serving;

/// <summary>One line of INFO latency.</summary>
public sealed class WaitHistogram
{
    /// <summary>The number of buckets with an upper bound. The bounds go from 32 µs to about 17 seconds.</summary>
    public const int BucketCount = 20;

    private const int FirstPower = 5;
    private const int WindowMs = 5_000, WindowCount = 6;

    // The last one has the waits beyond all bounds.
    private readonly long[] _buckets = new long[BucketCount + 1];
    private readonly LatencyHistogram _window = new(), _beforeWindow = new();
    private readonly long[] _mediansUs = new long[WindowCount];
    private long _endedWindows;
    private MonotonicMs _windowEnd;
    private long _sumUs;

    /// <summary>The longest duration in a bucket.</summary>
    public static long BoundUs(int bucket) => 1L << (FirstPower + bucket);

    /// <summary>Counts waits of the same duration that end now.</summary>
    public void Record(MonotonicMs now, long durationUs, int count = 1)
    {
        if (now >= _windowEnd)
        {
            EndWindow(now);
            _windowEnd = now + WindowMs;
        }

        durationUs = Math.Max(durationUs, 1);
        int power = BitOperations.Log2((ulong)durationUs - 1) + 1;
        _buckets[Math.Clamp(power - FirstPower, 0, BucketCount)] += count;
        _sumUs += durationUs * count;
        _window.Record(durationUs, count);
    }

    /// <summary>A copy of all durations so far, whose unit is the microsecond.</summary>
    public LatencyHistogram Snapshot()
    {
        var all = new LatencyHistogram();
        all.Add(_beforeWindow, times: 1);
        all.Add(_window, times: 1);
        return all;
    }

    /// <summary>Such as <c>count=3,usec=700,le_128=1,le_512=3</c>. Buckets are cumulative, and empty ones are left out.</summary>
    public string Describe(MonotonicMs now)
    {
        if (now >= _windowEnd) EndWindow(now);
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"count={_beforeWindow.Count + _window.Count},usec={_sumUs}");
        if (_endedWindows >= WindowCount)
        {
            long[] sorted = [.. _mediansUs];
            Array.Sort(sorted);
            text.Append(CultureInfo.InvariantCulture, $",median_usec={sorted[WindowCount / 2]},sustained_usec={sorted[0]}");
        }

        long cumulative = 0;
        for (int bucket = 0; bucket < BucketCount; bucket++)
        {
            cumulative += _buckets[bucket];
            if (_buckets[bucket] > 0) text.Append(CultureInfo.InvariantCulture, $",le_{BoundUs(bucket)}={cumulative}");
        }

        return text.ToString();
    }

    private void EndWindow(MonotonicMs now)
    {
        if (_window.Count > 0)
        {
            _mediansUs[_endedWindows++ % WindowCount] = _window.Percentile(50);
            _beforeWindow.Add(_window, times: 1);
            _window.Clear();
        }

        // Medians from before a long idle time do not describe the present.
        if (now - _windowEnd >= WindowCount * WindowMs) _endedWindows = 0;
    }
}

using System;

namespace Hexad.Structures;

/// <summary>The timestamps of a bucket, both included. The first and the last bucket are cut to the timestamps that exist.</summary>
public readonly record struct TimeBucket(long Start, long Last)
{
    /// <summary>The start of the next bucket.</summary>
    public long End => Buckets.Sum(Last, 1);
}

/// <summary>Divides time into buckets of one duration, of which one starts at <paramref name="Alignment"/>.</summary>
public readonly record struct Buckets(long Duration, long Alignment)
{
    /// <summary>A timestamp plus a duration, or the greatest timestamp.</summary>
    public static long Sum(long time, long duration) => time > long.MaxValue - duration ? long.MaxValue : time + duration;

    /// <summary>The bucket of a timestamp.</summary>
    public TimeBucket Around(long time)
    {
        long passed = (time - Alignment) % Duration;
        if (passed < 0) passed += Duration;
        return new TimeBucket(Math.Max(0, time - passed), Sum(time, Duration - 1 - passed));
    }
}

using System;
using System.Runtime.InteropServices;

namespace Hexad.Structures;

/// <summary>A value at a timestamp, which is not negative. The value may be NaN.</summary>
[StructLayout(LayoutKind.Sequential)]
public readonly record struct Sample(long Time, double Value)
{
    public const int Bytes = 16;

    /// <summary>The NaN that series hold: the one without a sign, as in Redis, whatever the processor produces.</summary>
    public static double NaN => BitConverter.Int64BitsToDouble(0x7FF8_0000_0000_0000);

    /// <summary>The number of samples at or before a timestamp, among ordered ones.</summary>
    public static int CountUpTo(ReadOnlySpan<Sample> samples, long time)
    {
        if (samples.IsEmpty || samples[^1].Time <= time) return samples.Length;
        // Buckets are taken from the front, and are often short.
        int high = 1;
        while (high < samples.Length && samples[high - 1].Time <= time) high *= 2;
        int low = high / 2;
        for (high = Math.Min(high, samples.Length) - 1; low < high;)
        {
            int middle = (low + high) >> 1;
            if (samples[middle].Time <= time) low = middle + 1;
            else high = middle;
        }

        return low;
    }

    /// <summary>The samples from one timestamp to another, both included.</summary>
    public static ReadOnlySpan<Sample> Between(ReadOnlySpan<Sample> samples, long from, long to)
    {
        samples = samples[CountUpTo(samples, from - 1)..];
        return samples[..CountUpTo(samples, to)];
    }

    /// <summary>The point at a timestamp on the straight line to a later sample.</summary>
    public Sample Towards(Sample later, long time) => new(time, Value + (time - Time) * (later.Value - Value) / (later.Time - Time));

    /// <summary>The area below the straight line to a later sample.</summary>
    public double AreaTo(Sample later) => (Value + later.Value) * (later.Time - Time) / 2;
}

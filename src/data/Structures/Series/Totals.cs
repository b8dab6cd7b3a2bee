using System;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Hexad.Structures;

/// <summary>The aggregators, with the numbers that they have in files.</summary>
public enum Aggregator : byte
{
    None, Min, Max, Sum, Avg, Count, First, Last, Range, StdP, StdS, VarP, VarS, Twa, CountNaN, CountAll,
}

/// <summary>What is known of some values, in any order. NaN is only counted. The default value stands for none.</summary>
[SuppressMessage("Design", "CA1051", Justification = "It is stored in native memory and sent between nodes as it is.")]
public struct Moments
{
    public long Count, NaNs;
    public double Sum, Squares, Min, Max;

    public static Moments Of(double value) =>
        double.IsNaN(value) ? new() { NaNs = 1 } : new() { Count = 1, Sum = value, Squares = value * value, Min = value, Max = value };

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(double value)
    {
        if (Count == 0 || double.IsNaN(value))
        {
            Add(Of(value));
            return;
        }

        if (value < Min) Min = value;
        if (value > Max) Max = value;
        Count++;
        Sum += value;
        Squares += value * value;
    }

    public void Add(in Moments other)
    {
        NaNs += other.NaNs;
        if (other.Count == 0) return;
        if (Count == 0 || other.Min < Min) Min = other.Min;
        if (Count == 0 || other.Max > Max) Max = other.Max;
        Count += other.Count;
        Sum += other.Sum;
        Squares += other.Squares;
    }

    /// <summary>Whether there is a value that the aggregator looks at.</summary>
    public readonly bool Feeds(Aggregator aggregator) =>
        aggregator == Aggregator.CountNaN ? NaNs > 0 : Count > 0 || (aggregator == Aggregator.CountAll && NaNs > 0);

    /// <summary>The result of an aggregator that needs no order. Without values, sums and counts are 0, and all others NaN.</summary>
    public readonly double ValueOf(Aggregator aggregator) => aggregator switch
    {
        Aggregator.Sum => Sum,
        Aggregator.Count => Count,
        Aggregator.CountNaN => NaNs,
        Aggregator.CountAll => Count + NaNs,
        _ when Count == 0 => Sample.NaN,
        Aggregator.Min => Min,
        Aggregator.Max => Max,
        Aggregator.Range => Max - Min,
        Aggregator.Avg => Sum / Count,
        Aggregator.VarP => Variance(Count),
        Aggregator.VarS => Variance(Count - 1),
        Aggregator.StdP => Math.Sqrt(Variance(Count)),
        Aggregator.StdS => Math.Sqrt(Variance(Count - 1)),
        _ => throw new ArgumentOutOfRangeException(nameof(aggregator)),
    };

    // From the two sums, since files have nothing else of an open bucket. Rounding can make the difference negative.
    private readonly double Variance(long divisor) => Count == 1 ? 0 : Math.Max(0, Squares - Sum * Sum / Count) / divisor;
}

/// <summary>
/// What any aggregator needs to know of consecutive samples. The totals of two neighbouring stretches give those of both, so a chunk
/// keeps its own, and a wide bucket does not decode it.
/// </summary>
[SuppressMessage("Design", "CA1051", Justification = "It is stored in native memory.")]
public struct Totals
{
    public Moments Values;

    /// <summary>The ends of the line through the samples that are not NaN.</summary>
    public Sample First, Last;

    /// <summary>The area below that line.</summary>
    public double Area;

    public static Totals Of(ReadOnlySpan<Sample> samples)
    {
        Totals totals = default;
        totals.Append(samples);
        return totals;
    }

    /// <summary>Adds later samples.</summary>
    public void Append(ReadOnlySpan<Sample> samples)
    {
        for (; Values.Count == 0 && !samples.IsEmpty; samples = samples[1..])
        {
            Values.Add(Moments.Of(samples[0].Value));
            if (Values.Count > 0) First = Last = samples[0];
        }

        double sum = Values.Sum, squares = Values.Squares, min = Values.Min, max = Values.Max, area = Area;
        Sample last = Last;
        int skipped = 0;
        foreach (Sample sample in samples)
        {
            double value = sample.Value;
            if (double.IsNaN(value))
            {
                skipped++;
                continue;
            }

            sum += value;
            squares += value * value;
            min = double.MinNative(value, min);
            max = double.MaxNative(value, max);
            area += last.AreaTo(sample);
            last = sample;
        }

        (Values.Sum, Values.Squares, Values.Min, Values.Max, Area, Last) = (sum, squares, min, max, area, last);
        Values.Count += samples.Length - skipped;
        Values.NaNs += skipped;
    }

    /// <summary>Adds the totals of later samples.</summary>
    public void Append(in Totals later)
    {
        if (later.Values.Count > 0)
        {
            if (Values.Count == 0) First = later.First;
            else Area += Last.AreaTo(later.First);
            Area += later.Area;
            Last = later.Last;
        }

        Values.Add(later.Values);
    }

    /// <summary>Draws the line back to the start of a bucket, towards the sample before that.</summary>
    public void ExtendBack(Sample before, long start)
    {
        Sample edge = before.Towards(First, start);
        Area += edge.AreaTo(First);
        First = edge;
    }

    /// <summary>Draws the line on to the end of a bucket, towards the sample after that.</summary>
    public void ExtendOn(Sample after, long end)
    {
        Sample edge = Last.Towards(after, end);
        Area += Last.AreaTo(edge);
        Last = edge;
    }

    public readonly double ValueOf(Aggregator aggregator) => aggregator switch
    {
        Aggregator.First when Values.Count > 0 => First.Value,
        Aggregator.Last when Values.Count > 0 => Last.Value,
        Aggregator.Twa when Values.Count > 0 => First.Time == Last.Time ? Last.Value : Area / (Last.Time - First.Time),
        _ => Values.ValueOf(aggregator),
    };
}

using System;

namespace Hexad.Structures;

/// <summary>
/// A rule of a source series, with its open bucket: that of the newest sample. A sample in a later bucket closes it. The state after
/// saving and loading gives the same results to the bit, although files have only what the aggregator needs (<see cref="SavedRule"/>).
/// </summary>
public struct CompactionRule(Aggregator aggregator, Buckets buckets)
{
    internal OwnedBytes DestinationKey;
    internal Totals Totals;

    /// <summary>For the time-weighted average: the last number before the bucket, until the bucket has one.</summary>
    internal Sample? Before;

    /// <summary>Both ends are -1 before the first sample.</summary>
    public TimeBucket Open { get; internal set; } = new(-1, -1);

    public readonly Aggregator Aggregator => aggregator;

    public readonly Buckets Buckets => buckets;

    public readonly ReadOnlySpan<byte> Destination => DestinationKey.Bytes;

    /// <summary>What the open bucket amounts to so far.</summary>
    public readonly Sample? Latest => Totals.Values.Feeds(aggregator) ? new Sample(Open.Start, Totals.ValueOf(aggregator)) : null;

    /// <summary>Takes the newest sample of the source. Returns the sample for the destination, if this one closes a bucket.</summary>
    public Sample? Add(Sample sample)
    {
        Sample? closed = sample.Time > Open.Last ? Close(sample) : null;
        Totals.Append(new ReadOnlySpan<Sample>(in sample));
        JoinBefore();
        return closed;
    }

    /// <summary>Computes the open bucket from the samples of the source, after they have changed.</summary>
    public void Reopen(SampleReader source, Sample? newest)
    {
        (Open, Totals, Before) = (new TimeBucket(-1, -1), default, null);
        if (newest is not { Time: var time }) return;
        Open = buckets.Around(time);
        Totals = source.TotalsOf(Open.Start, Open.Last);
        if (aggregator == Aggregator.Twa) Before = source.NumberBefore(Open.Start);
        JoinBefore();
    }

    /// <summary>Computes a closed bucket from the samples of the source; null if it has nothing to aggregate.</summary>
    public readonly double? Compute(SampleReader source, TimeBucket bucket)
    {
        Totals totals = source.TotalsOf(bucket.Start, bucket.Last);
        if (!totals.Values.Feeds(aggregator)) return null;
        return aggregator == Aggregator.Twa ? source.WeightedAverage(totals, bucket.Start, bucket.End) : totals.ValueOf(aggregator);
    }

    private Sample? Close(Sample next)
    {
        if (aggregator == Aggregator.Twa && Totals.Values.Count > 0)
        {
            Before = Totals.Last;
            if (!double.IsNaN(next.Value)) Totals.ExtendOn(next, Open.End);
        }

        Sample? closed = Latest;
        (Open, Totals) = (buckets.Around(next.Time), default);
        return closed;
    }

    private void JoinBefore()
    {
        if (Before is not { } before || Totals.Values.Count == 0) return;
        Totals.ExtendBack(before, Open.Start);
        Before = null;
    }
}

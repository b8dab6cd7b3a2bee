// The arithmetic of the merging t-digest (Dunning and Ertl): a distribution as centroids, each the mean of some neighbouring observations.
// Centroids may be heavy in the middle and must be light at the ends, where quantiles need to be exact. Half of a centroid's weight is
// taken to lie on each side of its mean, but one of weight 1 is an observation, and has no extent.
using System;
using System.Buffers;

namespace Hexad.Structures;

/// <summary>The mean of some observations, and their number.</summary>
public readonly record struct Centroid(double Mean, long Weight);

/// <summary>Sorts and merges centroids.</summary>
public static class Centroids
{
    /// <summary>Sorts by mean. Equal means keep their order, so it makes no difference when and how often a digest is sorted.</summary>
    public static void Sort(Span<Centroid> all)
    {
        Centroid[] scratch = ArrayPool<Centroid>.Shared.Rent(all.Length / 2);
        Sort(all, scratch);
        ArrayPool<Centroid>.Shared.Return(scratch);
    }

    /// <summary>Sorts, and merges neighbours as far as the compression allows. Returns how many centroids are left.</summary>
    public static int Compress(Span<Centroid> all, long weight, double compression)
    {
        Sort(all);
        if (all.Length < 2) return all.Length;
        double total = weight, scale = compression / (2 * Math.PI * total * Math.Log(total)), before = 0;
        int last = 0;
        foreach (Centroid next in all[1..])
        {
            Centroid open = all[last];
            double joint = (double)open.Weight + next.Weight, from = before / total, to = (before + joint) / total;
            if (joint * scale <= Math.Min(from * (1 - from), to * (1 - to)))
            {
                double mean = open.Mean + (next.Mean - open.Mean) * next.Weight / joint;
                if (!double.IsFinite(mean)) mean = Between(open.Mean, open.Weight / joint, next.Mean, next.Weight / joint);
                all[last] = new Centroid(mean, open.Weight + next.Weight);
            }
            else
            {
                before += open.Weight;
                all[++last] = next;
            }
        }

        return last + 1;
    }

    /// <summary>The weighted mean of a lower and a higher number. Rounding cannot move it beyond them.</summary>
    internal static double Between(double low, double lowWeight, double high, double highWeight) =>
        Math.Max(low, Math.Min((low * lowWeight + high * highWeight) / (lowWeight + highWeight), high));

    private static void Sort(Span<Centroid> all, Span<Centroid> scratch)
    {
        if (all.Length < 2) return;
        int half = all.Length / 2;
        Sort(all[..half], scratch);
        Sort(all[half..], scratch);
        if (all[half - 1].Mean <= all[half].Mean) return;
        all[..half].CopyTo(scratch);
        for (int left = 0, right = half, to = 0; left < half; to++)
            all[to] = right < all.Length && all[right].Mean < scratch[left].Mean ? all[right++] : scratch[left++];
    }
}

/// <summary>A compressed copy of a t-digest, which answers questions. Must be disposed.</summary>
public readonly struct Distribution : IDisposable
{
    private readonly Centroid[] _rented;
    private readonly int _count;

    internal Distribution(ReadOnlySpan<Centroid> centroids, in TDigestHead head)
    {
        _rented = ArrayPool<Centroid>.Shared.Rent(centroids.Length);
        centroids.CopyTo(_rented);
        _count = Centroids.Compress(_rented.AsSpan(0, centroids.Length), head.Weight, head.Compression);
        (Total, Min, Max) = (head.Weight, head.Min, head.Max);
    }

    /// <summary>The number of observations.</summary>
    public double Total { get; }

    public double Min { get; }

    public double Max { get; }

    /// <summary>The centroids in the order of their means.</summary>
    public ReadOnlySpan<Centroid> All => _rented.AsSpan(0, _count);

    /// <summary>The value below which this share of the observations lies; NaN if there are none.</summary>
    public double Quantile(double share)
    {
        ReadOnlySpan<Centroid> all = All;
        if (all.Length < 2) return all.IsEmpty ? double.NaN : all[0].Mean;
        double rank = share * Total, firstHalf = all[0].Weight / 2.0, lastHalf = all[^1].Weight / 2.0;
        if (rank < 1) return Min;
        if (rank > Total - 1) return Max;
        if (rank < firstHalf) return Min + (rank - 1) / (firstHalf - 1) * (all[0].Mean - Min);
        if (lastHalf > 1 && Total - rank <= lastHalf) return Max - (Total - rank - 1) / (lastHalf - 1) * (Max - all[^1].Mean);
        double reached = firstHalf;
        for (int i = 1; i < all.Length; i++)
        {
            (Centroid left, Centroid right) = (all[i - 1], all[i]);
            double next = reached + ((double)left.Weight + right.Weight) / 2;
            if (next > rank)
            {
                double afterLeft = rank - reached - PointOf(left), beforeRight = next - rank - PointOf(right);
                if (afterLeft < 0) return left.Mean;
                return beforeRight <= 0 ? right.Mean : Centroids.Between(left.Mean, beforeRight, right.Mean, afterLeft);
            }

            reached = next;
        }

        return Max;
    }

    /// <summary>The share of the observations below a value, plus half the share of those equal to it; NaN if there are none.</summary>
    public double ShareBelow(double value)
    {
        ReadOnlySpan<Centroid> all = All;
        if (all.IsEmpty) return double.NaN;
        if (value < Min || value > Max) return value < Min ? 0 : 1;
        if (all.Length == 1) return 0.5;
        if (value < all[0].Mean) return Tail(value - Min, all[0].Mean - Min, all[0]);
        if (value > all[^1].Mean) return 1 - Tail(Max - value, Max - all[^1].Mean, all[^1]);
        double before = 0;
        for (int i = 0; i < all.Length - 1; before += all[i++].Weight)
        {
            (Centroid left, Centroid right) = (all[i], all[i + 1]);
            if (left.Mean == value)
            {
                double equal = 0;
                for (int j = i; j < all.Length && all[j].Mean == value; j++) equal += all[j].Weight;
                return (before + equal / 2) / Total;
            }

            if (value >= right.Mean) continue;
            double spread = ((double)left.Weight + right.Weight) / 2 - PointOf(left) - PointOf(right);
            double part = spread * (value - left.Mean) / (right.Mean - left.Mean);
            return (before + left.Weight / 2.0 + PointOf(left) + (double.IsFinite(part) ? part : spread / 2)) / Total;
        }

        return 1 - 0.5 / Total;
    }

    /// <summary>The mean of the observations between two quantiles; NaN if there are none.</summary>
    public double TrimmedMean(double lowShare, double highShare)
    {
        if (_count == 1) return All[0].Mean;
        double from = Math.Floor(Total * lowShare), to = Math.Ceiling(Total * highShare), before = 0, sum = 0, weight = 0;
        foreach (Centroid centroid in All)
        {
            // As Redis: a centroid that has both cuts in it counts up to the width of the upper one.
            double taken = Math.Min(centroid.Weight - Math.Clamp(from - before, 0, centroid.Weight), to - before);
            sum += centroid.Mean * taken;
            weight += taken;
            before += centroid.Weight;
            if (before >= to) break;
        }

        return sum / weight;
    }

    /// <inheritdoc/>
    public void Dispose() => ArrayPool<Centroid>.Shared.Return(_rented);

    // The weight on each side of a centroid that lies exactly at its mean.
    private static double PointOf(Centroid centroid) => centroid.Weight == 1 ? 0.5 : 0;

    // The share between an extreme, which is one observation, and a value on the way from there to the outermost centroid.
    private double Tail(double distance, double width, Centroid outermost) =>
        (distance == 0 ? 0.5 : 1 + distance / width * (outermost.Weight / 2.0 - 1)) / Total;
}

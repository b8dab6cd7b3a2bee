using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Bench;

/// <summary>A ratio with its confidence interval.</summary>
public readonly record struct Interval(double Low, double Middle, double High);

/// <summary>Statistics for the report.</summary>
public static class Statistics
{
    /// <summary>The median.</summary>
    public static double Median(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        int half = sorted.Length / 2;
        return sorted.Length % 2 == 1 ? sorted[half] : (sorted[half - 1] + sorted[half]) / 2;
    }

    /// <summary>The geometric mean.</summary>
    public static double GeometricMean(IEnumerable<double> values) => Math.Exp(values.Average(Math.Log));

    /// <summary>
    /// The median of the ratios of successive runs, with its 95% confidence interval from the sign test, which assumes no distribution.
    /// With fewer than six runs, the interval is their range, and less certain.
    /// </summary>
    public static Interval PairedRatio(IEnumerable<double> above, IEnumerable<double> below)
    {
        double[] ratios = [.. above.Zip(below, static (a, b) => a / b).Order()];
        int outside = 0;

        // The probabilities that exactly, and at most, one more ratio than "outside" is below the true median.
        double exactly = Math.Pow(0.5, ratios.Length), atMost = exactly;
        while ((atMost += exactly *= (ratios.Length - outside) / (outside + 1.0)) <= 0.025) outside++;
        return new Interval(ratios[outside], Median(ratios), ratios[^(outside + 1)]);
    }
}

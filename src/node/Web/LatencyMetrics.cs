using System;
using System.Collections.Generic;
using System.Globalization;

using Hexad.Serving;

namespace Hexad.Web;

/// <summary>The lines of INFO latency as histograms of Prometheus.</summary>
internal static class LatencyMetrics
{
    private const string Confirm = "confirm";

    /// <summary>Adds a line, whose name is given without <c>latency_</c>.</summary>
    public static void Add(Exposition page, string kind, Dictionary<string, string> fields)
    {
        bool isOfReplica = kind.StartsWith(Confirm, StringComparison.Ordinal);
        (string, string)[] labels = isOfReplica ? [("replica", $"{fields["ip"]}:{fields["port"]}")] : [];
        string sum = Seconds(long.Parse(fields["usec"], CultureInfo.InvariantCulture));
        page.AddHistogram($"hexad_latency_{(isOfReplica ? Confirm : kind)}_seconds", labels, Buckets(fields), sum, fields["count"]);
    }

    // INFO leaves out empty buckets, but Prometheus needs the same ones in each scrape.
    private static IEnumerable<(string Bound, string Count)> Buckets(Dictionary<string, string> fields)
    {
        string count = "0";
        for (int bucket = 0; bucket < WaitHistogram.BucketCount; bucket++)
        {
            long boundUs = WaitHistogram.BoundUs(bucket);
            count = fields.GetValueOrDefault($"le_{boundUs}", count);
            yield return (Seconds(boundUs), count);
        }
    }

    private static string Seconds(long us) => (us / 1e6).ToString("0.######", CultureInfo.InvariantCulture);
}

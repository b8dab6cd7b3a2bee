using System;
using System.Linq;

namespace Hexad.Control;

/// <summary>The last 30 seconds of a line of <c>INFO latency</c>. A node has none if it has been idle, or has just started.</summary>
/// <param name="MedianUs">The usual duration.</param>
/// <param name="SustainedUs">The median has been at least this long all the time.</param>
internal sealed record RecentLatency(long MedianUs, long SustainedUs)
{
    public static RecentLatency? OfSyncs(ObservedNode node) => Parse(node.Info["latency_sync"]);

    public static RecentLatency? OfCommits(ObservedNode primary) => Parse(primary.Info["latency_commit"]);

    public static RecentLatency? OfConfirmations(ObservedNode primary, ObservedNode replica)
    {
        for (int index = 0; primary.Info[$"latency_confirm{index}"] is { } line; index++)
        {
            if (Field(line, "id=") == replica.Id) return Parse(line);
        }

        return null;
    }

    private static RecentLatency? Parse(string? line) =>
        InfoFields.NumberIn(Field(line, "median_usec=")) is { } median
        && InfoFields.NumberIn(Field(line, "sustained_usec=")) is { } sustained ? new RecentLatency(median, sustained) : null;

    private static string? Field(string? line, string prefix) =>
        line?.Split(',').FirstOrDefault(field => field.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..];
}

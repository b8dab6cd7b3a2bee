using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>The counters of a node at one time. A sample of the history is the difference between two of these.</summary>
internal sealed class CallTotals
{
    public CallTotals(NodeState node, ServingModule serving)
    {
        (At, Source) = (node.Now.Monotonic, node.Statistics);
        (Commands, Hits, Misses) = (Source.ApplicationCalls, serving.Services.KeyspaceHits, serving.Services.KeyspaceMisses);
        (ReadsUs, WritesUs) = (Source.Waits.Reads.Snapshot(), Source.Waits.Writes.Snapshot());
        foreach (CommandRow row in node.Commands.All)
        {
            if (row.IsWorkload && Source.Latencies[row.Id] is { } latencies) Latencies.Add(latencies, times: 1);
        }
    }

    public MonotonicMs At { get; }

    /// <summary>CONFIG RESETSTAT replaces it, and all counters begin at 0 again.</summary>
    public Statistics Source { get; }

    public long Commands { get; }

    public long Hits { get; }

    public long Misses { get; }

    public LatencyHistogram Latencies { get; } = new();

    /// <summary>What clients have waited for reads. <see cref="Latencies"/> has only the execution.</summary>
    public LatencyHistogram ReadsUs { get; }

    public LatencyHistogram WritesUs { get; }
}

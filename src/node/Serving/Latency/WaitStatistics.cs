using Hexad.Core;

namespace Hexad.Serving;

/// <summary>How long this node's clients wait, and for what.</summary>
public sealed class WaitStatistics
{
    /// <summary>From the arrival of a call that cannot write until its reply may leave.</summary>
    public WaitHistogram Reads { get; } = new();

    /// <summary>The same for a call that may write.</summary>
    public WaitHistogram Writes { get; } = new();

    /// <summary>On the primary of a durable shard: from the end of an iteration with writes until these are committed.</summary>
    public WaitHistogram Commits { get; } = new();

    /// <summary>A sync of the append-only file. With <c>appendfsync always</c>, it includes the append before it.</summary>
    public WaitHistogram Syncs { get; } = new();

    /// <summary>Lines of INFO latency.</summary>
    public void AddInfo(InfoText text, MonotonicMs now)
    {
        text.Line("latency_read", Reads.Describe(now));
        text.Line("latency_write", Writes.Describe(now));
        text.Line("latency_commit", Commits.Describe(now));
        text.Line("latency_sync", Syncs.Describe(now));
    }
}

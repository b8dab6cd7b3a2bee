using System;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;

namespace Hexad.Searching;

/// <summary>The time that a query has on this node, and what happens when it is over.</summary>
/// <param name="node">Has the clocks.</param>
/// <param name="timeoutMs">0 for no limit.</param>
/// <param name="allowsPart">Whether the query then ends with what it has, or else with an error.</param>
internal sealed class TimeLimit(NodeState node, long timeoutMs, bool allowsPart)
{
    private readonly MonotonicMs _began = node.Now.Monotonic;
    private long? _firstReadingNs;

    public bool AllowsPart => allowsPart;

    /// <summary>At least 1, or 0 for no limit.</summary>
    public int LeftMs => timeoutMs == 0 ? 0 : (int)Math.Clamp(timeoutMs - (node.Now.Monotonic - _began), 1, int.MaxValue / 2);

    /// <summary>By default, a query asks for a part by having a TIMEOUT of its own.</summary>
    public static TimeLimit Of(NodeState node, IndexQuery query)
    {
        SearchTimeoutPolicy policy = node.Options.SearchOnTimeout;
        bool isRequested = policy == SearchTimeoutPolicy.Return || (policy == SearchTimeoutPolicy.Auto && query.TimeoutMs is not null);
        return new TimeLimit(node, query.TimeoutMs ?? node.Options.SearchTimeoutMs, isRequested && query.MayBePartial);
    }

    /// <summary>To be asked between slices. The time of the node stands still within a script, so it reads the host's clock too.</summary>
    public bool IsOver()
    {
        if (timeoutMs == 0) return false;
        long nowNs = node.Host.Ticks();
        return Math.Max(node.Now.Monotonic - _began, (nowNs - (_firstReadingNs ??= nowNs)) / 1_000_000) >= timeoutMs;
    }
}

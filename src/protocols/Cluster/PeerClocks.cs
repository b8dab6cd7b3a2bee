using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Cluster;

/// <summary>
/// Notices that this node's clock is far ahead of most others. Gossip has the times of PONGs by its sender's clock, in every release, so
/// that clock has reached at least the latest of them.
/// </summary>
public sealed class PeerClocks
{
    private const int ToleranceMs = 60_000, CountEveryMs = 1000;

    private readonly List<long> _offsets = [];
    private (long OffsetMs, long ToleranceMs)? _majority;
    private MonotonicMs _countAt;

    /// <summary>The time of the majority, which may be seconds late; null unless this node's clock is far ahead of it.</summary>
    public UnixMs? CorrectionAt(StepTime now) =>
        _majority is var (offsetMs, toleranceMs) && now.Wall.Value - now.Monotonic.Value - offsetMs > toleranceMs
            ? new UnixMs(now.Monotonic.Value + offsetMs)
            : null;

    /// <summary>Takes the time at which a peer has last heard a healthy node.</summary>
    internal void Hear(ClusterState state, ClusterNode sender, long pongMs)
    {
        long offsetMs = pongMs - state.Now.Value;
        bool isNews = sender.ClockOffsetMs is not { } known || offsetMs - known > ToleranceMs;
        // The greatest counts, since a packet can be late, and never early.
        if (isNews || offsetMs > sender.ClockOffsetMs) sender.ClockOffsetMs = offsetMs;
        if (isNews || state.Now >= _countAt) Count(state);
    }

    private void Count(ClusterState state)
    {
        _countAt = state.Now + CountEveryMs;
        _offsets.Clear();
        foreach (ClusterNode node in state.Nodes.Each)
            if (node is { ClockOffsetMs: { } offsetMs, IsFailed: false, IsSuspected: false }) _offsets.Add(offsetMs);
        _offsets.Sort();
        // This node has a vote too. A healthy node may have been silent for three node timeouts.
        int median = (_offsets.Count + 1) / 2;
        _majority = median < _offsets.Count ? (_offsets[median], ToleranceMs + 3 * state.NodeTimeoutMs) : null;
    }
}

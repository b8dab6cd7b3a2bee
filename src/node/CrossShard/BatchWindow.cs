// Under overload, requests wait in the queues of all nodes, and larger batches shorten these. So writes then wait for each other. The sign
// of overload is the time that batches need for their locks: that is one round trip, and waits for no lock, disk or replica. The time of
// the network does not count, since waiting would not shorten it.
using System;
using Hexad.Core;

namespace Hexad.CrossShard;

/// <summary>How long writes wait for others to share a batch. On a cluster that answers promptly, they never do.</summary>
internal sealed class BatchWindow
{
    private const int PromptMs = 3, RoundTripsPerBatch = 6, MaxWindowMs = 50;

    // It falls at once and grows in steps, so that one slow answer delays nothing.
    private long _lockMs;

    // Null while no write waits.
    private MonotonicMs? _endsAt;

    public bool IsOverloaded => _lockMs > PromptMs;

    /// <summary>How often writes have begun to wait.</summary>
    public long Openings { get; private set; }

    public void NoteLocks(long tookMs) => _lockMs = Math.Min(tookMs, 2 * _lockMs + PromptMs);

    /// <summary>Whether writes may go on waiting, or begin to.</summary>
    public bool HasTime(MonotonicMs now) => _endsAt is { } end ? now < end : IsOverloaded;

    /// <summary>Writes wait. Returns for how long, unless they did before.</summary>
    public int? Open(MonotonicMs now)
    {
        if (_endsAt is not null) return null;
        int windowMs = (int)Math.Min(RoundTripsPerBatch * (_lockMs - PromptMs), MaxWindowMs);
        _endsAt = now + windowMs;
        Openings++;
        return windowMs;
    }

    /// <summary>No write waits. If the wait has led to no batch, the load may have ended, so the next one is shorter.</summary>
    public void Close(bool hasPaid)
    {
        if (_endsAt is not null && !hasPaid) _lockMs = Math.Min(_lockMs, MaxWindowMs) / 2;
        _endsAt = null;
    }
}

using System.Collections.Generic;

using Hexad.Core;

namespace Hexad.Serving;

/// <summary>Measures how long offsets of the replication stream take to be committed or confirmed.</summary>
public sealed class OffsetTimer
{
    // During a stall, further offsets are not timed.
    private const int MaxPending = 4096;

    private readonly Queue<(ReplicationOffset Offset, long SinceUs)> _pending = new();

    /// <summary>The wait for an offset begins. Offsets come in ascending order.</summary>
    public void Start(ReplicationOffset offset, long nowUs)
    {
        if (_pending.Count < MaxPending) _pending.Enqueue((offset, nowUs));
    }

    /// <summary>Ends and records the waits up to an offset.</summary>
    public void Stop(ReplicationOffset reached, StepTime now, WaitHistogram histogram)
    {
        while (_pending.Count > 0 && _pending.Peek().Offset <= reached)
            histogram.Record(now.Monotonic, now.MonotonicUs - _pending.Dequeue().SinceUs);
    }

    /// <summary>Drops the waits that have not ended.</summary>
    public void Clear() => _pending.Clear();
}

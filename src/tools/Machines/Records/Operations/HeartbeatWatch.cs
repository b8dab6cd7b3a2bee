using System;
using System.Collections.Generic;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Tells from repeated reads whether operations are abandoned, even if the clocks of their workers differ from this one.</summary>
internal sealed class HeartbeatWatch
{
    private const int ConfirmationMs = 5 * Operation.HeartbeatMs / 2;

    // By id: the first heartbeat that was read, the last one, and when that was new.
    private readonly Dictionary<string, (long First, long Last, long HeardAtMs)> _heartbeats = [];

    /// <summary>Whether it seems abandoned, which an outage or a clock can cause too. Further reads settle that within seconds.</summary>
    public bool IsInDoubt(Operation operation) => SilenceMsOf(operation) < ConfirmationMs
        && _heartbeats[operation.Id].First == operation.RenewedUnixMs && operation.IsAbandoned(Ambient.UnixMs);

    /// <summary>The present time, for a comparison with the heartbeat of an operation that has just been read.</summary>
    public long UnixMsFor(Operation operation)
    {
        long silenceMs = SilenceMsOf(operation), ofWorker = operation.RenewedUnixMs + silenceMs;
        bool wasHeard = _heartbeats[operation.Id].First != operation.RenewedUnixMs;
        return wasHeard ? ofWorker : Math.Max(ofWorker, Ambient.UnixMs);
    }

    public bool NeedsOperator(Operation operation) => operation.NeedsOperator(UnixMsFor(operation));

    /// <summary>For a gap in the reads, which does not count as silence.</summary>
    public void Reset() => _heartbeats.Clear();

    private long SilenceMsOf(Operation operation)
    {
        long heartbeat = operation.RenewedUnixMs, nowMs = Ambient.NowMs;
        if (!_heartbeats.TryGetValue(operation.Id, out var known)) known = (heartbeat, heartbeat, nowMs);
        if (known.Last != heartbeat) known = (known.First, heartbeat, nowMs);
        _heartbeats[operation.Id] = known;
        return nowMs - known.HeardAtMs;
    }
}

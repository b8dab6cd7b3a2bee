using System;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Replicating;

/// <summary>
/// The full copies that a replica needs because it cannot use what its primary sends: a command of the stream, or a snapshot. Since each
/// copy costs the primary much, the pause before it doubles, from a second to a minute. Two minutes without a failure reset it.
/// </summary>
internal sealed class FullCopies
{
    private const int FirstPauseMs = 1000;
    private const int MaxPauseMs = 60_000;
    private int _pauseMs = FirstPauseMs;
    private MonotonicMs _failedAt;
    private MonotonicMs _dueAt;
    private long _failures;
    private string _lastReason = "";

    /// <summary>Whether the replica may not continue the stream from its offset.</summary>
    public bool IsNeeded { get; private set; }

    /// <summary>Notes a failure, whose reason is one line of text. Returns when to ask for the copy.</summary>
    public MonotonicMs Require(string reason, MonotonicMs now)
    {
        if (now - _failedAt > 2 * MaxPauseMs) _pauseMs = FirstPauseMs;
        (IsNeeded, _lastReason, _failedAt, _dueAt) = (true, reason, now, now + _pauseMs);
        _failures++;
        _pauseMs = Math.Min(_pauseMs * 2, MaxPauseMs);
        return _dueAt;
    }

    /// <summary>A snapshot has been loaded, or the node has become a primary: its data is what counts then.</summary>
    public void Completed() => IsNeeded = false;

    /// <summary>The node has another primary, which is asked at once.</summary>
    public void PrimaryChanged() => (_pauseMs, _dueAt) = (FirstPauseMs, default);

    /// <summary>Lines of INFO replication, from the first failure on.</summary>
    public void AddInfo(InfoText text, MonotonicMs now)
    {
        if (_failures == 0) return;
        text.Line("replica_apply_failures", _failures);
        text.Line("replica_last_apply_failure", _lastReason);
        text.Line("replica_resync_pending", IsNeeded);
        text.Line("replica_resync_delay_ms", IsNeeded ? Math.Max(0, _dueAt - now) : 0);
    }
}

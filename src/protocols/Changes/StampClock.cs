using System;
using Hexad.Core;

namespace Hexad.ChangeRules;

/// <summary>
/// A hybrid logical clock. The stamp of a node is the greatest of its time in milliseconds, its last stamp, and any that it has heard.
/// Stamps never go back, so a step of the wall clock counts only when it has lasted, or when another node's stamp confirms it.
/// </summary>
public sealed class StampClock(ChangeRule disabled = ChangeRule.None)
{
    /// <summary>Stamps stay below this, since some clients have only doubles.</summary>
    public const long Limit = 1L << 53;

    /// <summary>If each node raised its stamp this often, more than ten would drive each other ahead of the clock.</summary>
    public const int StandStillMs = 10;

    private const int MaxStepMs = 5_000, ProbationMs = 60_000;

    private MonotonicMs _changedAt, _steadyAt;

    // The wall clock minus the monotonic one, when the former was last trusted.
    private long? _offsetMs;

    /// <summary>The stamp as it was last read or heard.</summary>
    public long Last { get; private set; }

    /// <summary>The wall clock, without a step that does not count yet.</summary>
    public UnixMs TimeAt(StepTime now) =>
        now.Monotonic.Value + _offsetMs is { } steady && Math.Abs(now.Wall.Value - steady) > MaxStepMs ? new UnixMs(steady) : now.Wall;

    /// <summary>Compares the two clocks. The node calls this at each tick.</summary>
    /// <param name="now">The node's clocks.</param>
    /// <param name="correction">The time of most other nodes, if the wall clock is far ahead of it.</param>
    public void Observe(StepTime now, UnixMs? correction = null)
    {
        if (correction is { } time)
        {
            // The clock from before a step is more exact.
            if (TimeAt(now) == now.Wall || TimeAt(now).Value < time.Value) _offsetMs = time.Value - now.Monotonic.Value;
            _steadyAt = now.Monotonic;
            return;
        }

        long stepMs = now.Wall.Value - TimeAt(now).Value;
        bool isConfirmed = stepMs > 0 && now.Wall.Value - Last < Math.Min(MaxStepMs, stepMs / 2);
        if (stepMs != 0 && !isConfirmed && now.Monotonic - _steadyAt < ProbationMs) return;
        (_offsetMs, _steadyAt) = (now.Wall.Value - now.Monotonic.Value, now.Monotonic);
    }

    public long Read(StepTime now)
    {
        RaiseTo(TimeAt(now).Value, now);
        return Last;
    }

    /// <summary>Takes the stamp of a message.</summary>
    public void Hear(long stamp, StepTime now)
    {
        if ((disabled & ChangeRule.HearStamps) == 0) RaiseTo(stamp, now);
    }

    /// <summary>The stamp of a node that needs a later one to close it. It grows also while the clock is behind.</summary>
    public long Advance(StepTime now)
    {
        if (Read(now) == TimeAt(now).Value || now.Monotonic - _changedAt < StandStillMs) return Last;
        (Last, _changedAt) = (Last + 1, now.Monotonic);
        return Last;
    }

    internal void RaiseTo(long stamp, StepTime now)
    {
        if (stamp > Last && (disabled & ChangeRule.StandStill) == 0) _changedAt = now.Monotonic;
        Last = Math.Max(Last, stamp);
    }
}

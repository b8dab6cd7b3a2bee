using System;
using Hexad.Core;

namespace Hexad.ChangeRules;

/// <summary>The stamp of a node: the greatest of its clock in milliseconds, its last stamp, and any that it has heard.</summary>
public sealed class StampClock(ChangeRule disabled = ChangeRule.None)
{
    /// <summary>Stamps stay below this, since some clients have only doubles.</summary>
    public const long Limit = 1L << 53;

    /// <summary>If each node raised its stamp this often, more than ten would drive each other ahead of the clock.</summary>
    public const int StandStillMs = 10;

    private MonotonicMs _changedAt;

    /// <summary>The stamp as it was last read or heard.</summary>
    public long Last { get; private set; }

    public long Read(StepTime now)
    {
        RaiseTo(now.Wall.Value, now);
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
        if (Read(now) == now.Wall.Value || now.Monotonic - _changedAt < StandStillMs) return Last;
        (Last, _changedAt) = (Last + 1, now.Monotonic);
        return Last;
    }

    internal void RaiseTo(long stamp, StepTime now)
    {
        if (stamp > Last && (disabled & ChangeRule.StandStill) == 0) _changedAt = now.Monotonic;
        Last = Math.Max(Last, stamp);
    }
}

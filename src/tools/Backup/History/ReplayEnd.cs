// The position before a flush has all that the FlushCut needs, so it means the same data however the backup goes on. It has the flush's
// first stamp, and a number that no change has, since no slot gets that many changes in a stamp:
//
//   STAMP - (16383 - turn) × 10⁹ + (10⁹ - the number of stamps from the flush's first to its last)
using Hexad.ChangeRules;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>Where a restore ends.</summary>
/// <param name="Stamp">The last stamp of which it has all changes.</param>
/// <param name="LastStamp">The last one of which it may have any. If that is later, a flush begins in the stamp after the first.</param>
/// <param name="Turn">The <see cref="Flush.Turn"/> of that flush.</param>
public readonly record struct ReplayEnd(long Stamp, long LastStamp, int Turn)
{
    private const int LastSlot = Layout.SlotCount - 1, CountLimit = 1_000_000_000, MaxStampCount = 100_000_000;

    /// <summary>The end of a stamp.</summary>
    public ReplayEnd(long stamp) : this(stamp, stamp, Turn: 0) { }

    /// <summary>Whether each slot goes on up to its part of a flush.</summary>
    public bool PrecedesFlush => LastStamp > Stamp;

    /// <summary>What <c>until</c> takes for it.</summary>
    public ChangePosition Position =>
        PrecedesFlush ? ChangePosition.Of(Stamp + 1, LastSlot - Turn, CountLimit - (int)(LastStamp - Stamp)) : ChangePosition.EndOf(Stamp);

    /// <summary>The end that has all that a flush has deleted.</summary>
    public static ReplayEnd Before(Flush flush) => new(flush.Stamp - 1, flush.LastStamp, flush.Turn);

    /// <summary>Reads a time or a position; null for other text.</summary>
    public static ReplayEnd? Parse(string text)
    {
        if (RestoreTime.StampBefore(text) is not { } stamp) return null;
        return ChangePosition.Parse(text.Trim()) is { EndsStamp: false, Count: >= CountLimit - MaxStampCount } position
            ? new ReplayEnd(stamp, stamp + CountLimit - position.Count, LastSlot - position.Slot)
            : new ReplayEnd(stamp);
    }
}

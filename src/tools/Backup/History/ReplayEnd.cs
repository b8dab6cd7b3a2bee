using Hexad.ChangeRules;

namespace Hexad.Backup;

/// <summary>Where a restore ends.</summary>
/// <param name="Stamp">The last stamp of which it has all changes.</param>
/// <param name="PrecedesFlush">Whether it goes on into the next stamp, up to the flush there. See <see cref="FlushStamp"/>.</param>
internal readonly record struct ReplayEnd(long Stamp, bool PrecedesFlush = false)
{
    /// <summary>What <c>until</c> takes for it. Before a flush, that is the last number of its stamp, which no change has.</summary>
    public ChangePosition Position =>
        PrecedesFlush ? new ChangePosition(Stamp + 1, ChangePosition.EndOf(Stamp).Number - 1) : ChangePosition.EndOf(Stamp);

    public static ReplayEnd Before(Flush flush) => new(flush.Stamp - 1, PrecedesFlush: true);

    /// <summary>Reads a time or a position; null for other text.</summary>
    public static ReplayEnd? Parse(string text)
    {
        if (RestoreTime.StampBefore(text) is not { } stamp) return null;
        var beforeFlush = new ReplayEnd(stamp, PrecedesFlush: true);
        return beforeFlush.Position == ChangePosition.Parse(text.Trim()) ? beforeFlush : new ReplayEnd(stamp);
    }
}

using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Control;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

/// <summary>A FLUSHALL or FLUSHDB as an operator means it, which reaches the shards under different stamps.</summary>
/// <param name="Stamp">The earliest of them.</param>
/// <param name="Database">Null for all.</param>
/// <param name="Slots">Those of the shards that it has reached.</param>
public sealed record Flush(long Stamp, int? Database, SlotSet Slots)
{
    /// <summary>Flushes of different shards count as one if no more than this lies between two of them.</summary>
    public const int MaxGapMs = 60_000;

    /// <summary>Earlier flushes within this time may belong to the same accident.</summary>
    internal const long RecentMs = TimeSpan.MillisecondsPerDay;

    /// <summary>A search may forget all but this many flushes of single shards.</summary>
    internal const int MaxPartCount = 4096;

    /// <summary>The latest of its stamps.</summary>
    public long LastStamp { get; init; } = Stamp;

    /// <summary>The number of other databases whose flush precedes it within its earliest stamp. FLUSHALL counts as one.</summary>
    public int Turn { get; init; }

    /// <summary>The latest flushes in a backup, the newest first. The list ends before a damaged span, whose fault is reported.</summary>
    /// <exception cref="InvalidDataException">The last flush may be in such a span.</exception>
    public static List<Flush> Latest(HistoryFolder history, HistoryIndex index, int count, Action<string> report)
    {
        List<Flush> flushes = [];
        Func<long, List<Flush>?> listedIn = history.ListedFlushes();
        try
        {
            foreach (HistorySpan span in index.Spans.Reverse().TakeWhile(_ => flushes.Count < count))
                flushes.AddRange(Merge(PartsOf(history, span, listedIn)));
        }
        catch (InvalidDataException e) when (flushes.Count > 0)
        {
            report(e.Message);
        }

        return [.. flushes.Take(count)];
    }

    /// <summary>The latest flushes among changes, the newest first.</summary>
    public static List<Flush> In(IEnumerable<SavedChange> changes) => Merge(PartsIn(changes));

    private static List<Flush> PartsOf(HistoryFolder history, HistorySpan span, Func<long, List<Flush>?> listedIn)
    {
        List<Flush> parts = [];
        HistoryPlace start = span.Snapshots[0].Start;
        // Without an index, one pass also checks that no block is missing.
        if (listedIn(start.Segment) is null && listedIn(span.End.Segment - 1) is null)
            return PartsIn(history.Read(span, start, long.MaxValue, wantsOnlyFlushes: true));
        for (long segment = span.End.Segment; segment >= start.Segment && parts.Count < MaxPartCount; segment--)
        {
            // Before the seam of a SpanSplice, later stamps do not count.
            long through = (span.Snapshots.FirstOrDefault(it => it.Start.Segment > segment)?.Start ?? span.End).Position.Stamp;
            List<Flush> ofSegment = listedIn(segment) ?? PartsIn(FlushIndex.Read(history, span, segment));
            parts.InsertRange(0, ofSegment.Where(part => part.Stamp <= through));
        }

        return parts;
    }

    private static List<Flush> Merge(List<Flush> parts)
    {
        // From the end: a flush of one shard must not claim the first shards of a flush of all that follows it.
        List<Flush> flushes = [];
        Dictionary<int, int> open = [];
        foreach (Flush part in parts.GroupBy(static part => part.Stamp).SelectMany(WithTurns).Reverse())
        {
            if (open.TryGetValue(part.Database ?? -1, out int index) && flushes[index] is var later && later.Stamp - part.Stamp <= MaxGapMs
                && !later.Slots.Overlaps(part.Slots.Bits))
            {
                foreach (int slot in Enumerable.Range(0, Layout.SlotCount).Where(later.Slots.Has)) part.Slots.Add(slot);
                flushes[index] = part with { LastStamp = later.LastStamp };
                continue;
            }

            open[part.Database ?? -1] = flushes.Count;
            flushes.Add(part);
        }

        return flushes;
    }

    // A stamp that spans two segments has two parts of one database.
    private static IEnumerable<Flush> WithTurns(IEnumerable<Flush> ofStamp)
    {
        Flush[] parts = [.. ofStamp];
        List<int?> databases = [.. parts.Select(static part => part.Database).Distinct()];
        return parts.Select(part => part with { Turn = databases.IndexOf(part.Database) });
    }

    /// <summary>The database of a change that is a flush.</summary>
    public static int? DatabaseOf(SavedChange change) => change.Kind == ChangeKind.FlushAll ? null : change.Database;

    /// <summary>One for each stamp and database.</summary>
    internal static List<Flush> PartsIn(IEnumerable<SavedChange> changes)
    {
        List<Flush> parts = [];
        foreach (SavedChange change in changes.Where(static change => change.Kind != ChangeKind.Write))
        {
            int index = parts.Count - 1;
            while (index >= 0 && parts[index].Stamp == change.Stamp && parts[index].Database != DatabaseOf(change)) index--;
            if (index < 0 || parts[index].Stamp != change.Stamp)
            {
                if (parts.Count == 2 * MaxPartCount) parts.RemoveRange(0, MaxPartCount);
                index = parts.Count;
                parts.Add(new Flush(change.Stamp, DatabaseOf(change), new SlotSet()));
            }

            if (change.Slot != SavedChange.AllSlots) parts[index].Slots.Add(change.Slot);
            else parts[index].Slots.Set(Layout.SetOf(Enumerable.Range(0, Layout.SlotCount)).Bits);
        }

        return parts;
    }
}

// The shared users and options change more often than a snapshot is worth. So they are also stored among the changes, each time in a
// ChangeBlock of their own. A record holds from its position until the next record or snapshot:
//
//   snapshot with A   changes   record B   changes   record C   changes
//   ├────────── A ────────────┼──────── B ─────────┼─────── C ─────────▶
//
// Each segment repeats them, so a search from its end seldom opens a second one.
using System;
using System.IO;
using System.Linq;

namespace Hexad.Backup;

/// <summary>The shared settings at some time.</summary>
/// <param name="Settings">The reply to <see cref="SavedSettings.Question"/>.</param>
/// <param name="UnixMs">When the cluster had them, by the clock of a machine.</param>
public sealed record SettingsRecord(byte[] Settings, long UnixMs)
{
    /// <summary>The last that a backup has of its last cluster; null if it has none.</summary>
    /// <exception cref="InvalidDataException">A file that may have them is missing or damaged.</exception>
    public static SettingsRecord? Newest(HistoryFolder history, HistoryIndex index) => index.Spans.Reverse()
        .TakeWhile(static span => span.Ending != SpanEnding.OtherCluster)
        .Select(span => After(history, span, span.Snapshots[^1], long.MaxValue))
        .FirstOrDefault(static record => record is not null);

    /// <summary>Those of a stamp that the span covers; null if it has none.</summary>
    /// <exception cref="InvalidDataException">A file that may have them is missing or damaged.</exception>
    public static SettingsRecord? At(HistoryFolder history, HistorySpan span, long stamp) =>
        After(history, span, span.Snapshots.Last(snapshot => snapshot.Stamp <= stamp), stamp);

    /// <summary>Those of a one-time backup or a snapshot; null if it has none.</summary>
    internal static SettingsRecord? Of(BackupDump dump) =>
        dump.Settings is { } settings ? new SettingsRecord(settings, DumpFacts.Of(dump.Fetch()).CreatedAtSeconds * 1000) : null;

    /// <summary>The last record between a snapshot and a stamp; null if there is none.</summary>
    internal static SettingsRecord? Between(HistoryFolder history, HistorySpan span, HistorySnapshot snapshot, long stamp)
    {
        SettingsRecord? last = null;
        if (stamp >= span.Last)
        {
            for (long segment = span.End.Segment; segment >= snapshot.Start.Segment && last is null; segment--)
                last = Scan(history, span, segment, stamp).Last;
            return last;
        }

        long reached = long.MinValue;
        for (long segment = snapshot.Start.Segment; segment <= span.End.Segment && reached < stamp; segment++)
        {
            (SettingsRecord? found, reached) = Scan(history, span, segment, stamp);
            last = found ?? last;
        }

        return last;
    }

    private static SettingsRecord? After(HistoryFolder history, HistorySpan span, HistorySnapshot snapshot, long stamp) =>
        Between(history, span, snapshot, stamp) ?? Of(history.DumpsOf(snapshot)[0]);

    // Reads only the heads of other blocks. Damage behind the stamp does not count, as for the keys.
    private static (SettingsRecord? Last, long Reached) Scan(HistoryFolder history, HistorySpan span, long segment, long stamp)
    {
        string name = history.SegmentOf(segment);
        using Stream file = history.Open(name);
        long length = segment == span.End.Segment ? span.End.Length : file.Length, reached = long.MinValue;
        SettingsRecord? last = null;
        for (long offset = 0; offset < length && reached <= stamp; file.Position = offset)
        {
            ChangeBlock? block = ChangeBlock.Read(file);
            SettingsRecord? record = block is { HasSettings: true } ? block.ReadSettings(file) : null;
            if (block is null || (block.HasSettings && record is null))
            {
                if (reached == stamp) break;
                throw new InvalidDataException($"{name} is damaged or ends early, at byte {offset}.");
            }

            reached = Math.Max(reached, block.Through.WholeStamp);
            if (reached <= stamp) last = record ?? last;
            offset += ChangeBlock.HeadBytes + block.BodyBytes;
        }

        return (last, reached);
    }
}

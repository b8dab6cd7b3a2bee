using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Backup;

/// <summary>Decides which snapshots go. The changes before the first remaining one of a span go with them.</summary>
public static class Retention
{
    /// <summary>
    /// Those that no restore to the last <paramref name="ageMs"/> needs. That time ends at the latest stamp that is covered, or now if that
    /// is earlier: so neither a backup that has stood still nor a wrong clock on one side shortens the history. Each cluster counts by
    /// itself, so a new one never displaces the backup of a lost one.
    /// </summary>
    /// <remarks>With <paramref name="isVerified"/>, a snapshot goes only if a later one of its cluster is known to be whole.</remarks>
    public static List<HistorySnapshot> Outdated(
        HistoryIndex index, long ageMs, int minSnapshots, long nowMs, Func<HistorySnapshot, bool>? isVerified = null)
    {
        List<HistorySnapshot> outdated = [];
        List<HistorySpan> cluster = [];
        foreach ((int i, HistorySpan span) in index.Spans.Index())
        {
            cluster.Add(span);
            if (span.Ending != SpanEnding.OtherCluster && i + 1 < index.Spans.Count) continue;
            if (cluster.FindLast(static it => it.Covers) is { } newest)
            {
                List<HistorySnapshot> old = Before(cluster, Math.Min(nowMs, newest.Last) - ageMs, minSnapshots);
                outdated.AddRange(isVerified is null || old.Count == 0 ? old : Replaced(cluster, old, isVerified));
            }

            cluster.Clear();
        }

        return outdated;
    }

    /// <summary>Those that only stamps before a horizon need, as far as enough snapshots remain that can be restored.</summary>
    public static List<HistorySnapshot> Before(IReadOnlyList<HistorySpan> spans, long horizon, int minSnapshots)
    {
        List<HistorySnapshot> outdated = [];
        int left = spans.Sum(static span => span.Snapshots.Count(snapshot => snapshot.Stamp <= span.Last));
        foreach (HistorySpan span in spans)
        {
            foreach ((int i, HistorySnapshot snapshot) in span.Snapshots.Index())
            {
                long lastServed = Math.Min(span.Last, (span.Snapshots.ElementAtOrDefault(i + 1)?.Stamp - 1) ?? span.Last);
                if (snapshot.Stamp <= span.Last) left--;
                if (lastServed >= horizon || left < Math.Max(1, minSnapshots)) return outdated;
                outdated.Add(snapshot);
            }
        }

        return outdated;
    }

    // A restore falls back on earlier snapshots, so the first one that stays must be whole. Later ones do not serve its times.
    private static IEnumerable<HistorySnapshot> Replaced(
        List<HistorySpan> cluster, List<HistorySnapshot> old, Func<HistorySnapshot, bool> isVerified)
    {
        HistorySnapshot[] restorable = [.. cluster.SelectMany(static span => span.Snapshots.Where(it => it.Stamp <= span.Last))];
        IEnumerable<HistorySnapshot> successors = old.Skip(1).Intersect(restorable).Append(restorable.Except(old).First());
        return successors.Reverse().FirstOrDefault(isVerified) is { } whole ? old.TakeWhile(it => it != whole) : [];
    }
}

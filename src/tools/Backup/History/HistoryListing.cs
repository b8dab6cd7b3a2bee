using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>backup-check with <c>list</c>: the spans, snapshots and sizes, from the index and the manifests alone.</summary>
internal sealed class HistoryListing(HistoryFolder history, ClusterLog log)
{
    /// <summary>A size for people.</summary>
    public static string SizeText(long bytes) => FormattableString.Invariant($"{bytes / (double)(1 << 20):F1} MB");

    /// <summary>Prints the list, and an error for each snapshot that lacks a file.</summary>
    public void Show(HistoryIndex index)
    {
        foreach (HistorySpan span in index.Spans)
        {
            log.Line($"Cluster {(object?)span.Origin?.Identity ?? "unknown"}, stream __changes__:{span.Era}: "
                + $"{(span.Covers ? span.Times : "no time yet")}, until {SpanEndings.TextOf(span.Ending)}");
            foreach ((int i, HistorySnapshot snapshot) in span.Snapshots.Index())
            {
                try
                {
                    Show(span, snapshot, (span.Snapshots.ElementAtOrDefault(i + 1)?.Start.Segment - 1) ?? span.End.Segment);
                }
                catch (Exception e) when (HistoryFolder.IsFault(e))
                {
                    log.Bad($"[ERR] {e.Message}");
                }
            }
        }

        if (history.LatestPresent(index) is { } latest)
            log.Line($"The latest restore point is {TimeText.Of(latest.Last + 1)}. The contents of the files were not checked.");
        else log.Bad($"[ERR] Nothing can be restored from {history.Root}.");
    }

    private void Show(HistorySpan span, HistorySnapshot snapshot, long lastSegment)
    {
        List<BackupDump> dumps = history.DumpsOf(snapshot);
        (long keys, long bytes) = (dumps.Sum(static dump => dump.Keys), history.BytesOf(snapshot));
        long changeBytes = history.Segments(snapshot.Start.Segment, lastSegment).Sum(history.LengthOf);
        (string name, string time) = (Path.GetFileName(history.FolderOf(snapshot)), TimeText.Of(snapshot.Stamp + 1));
        log.Line($"  {name}  {time}  {keys} keys, {SizeText(bytes)}, and {SizeText(changeBytes)} of changes");
        log.Report.Results.Add(
        [
            ("cluster", span.Origin?.Identity), ("era", span.Era), ("span_end", ChangePosition.EndOf(span.Last)),
            ("span_ending", $"{span.Ending}"), ("snapshot", name), ("time", time), ("keys", keys), ("bytes", bytes),
            ("change_bytes", changeBytes),
        ]);
    }
}

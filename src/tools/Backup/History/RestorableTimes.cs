using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>Lists the times that a continuous backup can restore, with its gaps and flushes. It opens no dump.</summary>
/// <remarks><paramref name="restoreWith"/> makes the command for a restore from its options.</remarks>
public sealed class RestorableTimes(ClusterRequest request, ClusterLog log, Func<string, string> restoreWith)
{
    private const int ListedFlushCount = 20;

    /// <summary>When rehearsals of the latest time have failed, and why. The times of their snapshots get a warning.</summary>
    public IReadOnlyList<(long UnixMs, string Reason)> FailedChecks { get; init; } = [];

    /// <summary>Lists a directory or a bucket, and returns the exit code.</summary>
    public int Run(string place) =>
        S3Store.IsAddress(place) ? BucketFiles.Use(place, request.Bucket, log, Run) : Run(place, BackupFiles.OnDisk);

    private int Run(string path, BackupFiles files)
    {
        try
        {
            var history = new HistoryFolder(path, files);
            if (!history.Exists) return log.Fail($"{path} has no continuous backup.");
            if (files is BucketFiles bucket) bucket.ForgetLostFiles();
            using BackupHold hold = history.Hold();
            HistoryIndex index = history.ReadIndex();
            List<Doubt> doubts = [.. DoubtsIn(history, index).DistinctBy(static it => it.Snapshot)];
            index = index.Without([.. index.Spans.SelectMany(span => span.Snapshots.TakeWhile(it => LacksFile(history, span, it)))]);
            if (!index.Covering.Any()) return log.Fail($"{path} covers no time.");
            doubts.RemoveAll(it => index.SpanThatRestores(it.Snapshot) is null);
            log.Line(doubts is [] ? $"{path} can restore these times:" : $"{path} has these times, but some have failed a check:");
            ShowTimes(index);
            ShowDoubts(doubts);
            ShowFlushes(history, index, doubts);
            if (files is BucketFiles { NoteOfOthers: { } note }) log.Line(note);
            return log.Errors > 0 ? 1 : 0;
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            return log.Fail(e.Message);
        }
    }

    private IEnumerable<Doubt> DoubtsIn(HistoryFolder history, HistoryIndex index)
    {
        foreach ((long unixMs, string reason) in FailedChecks)
        {
            List<HistorySnapshot> earlier = [.. index.Covering.SelectMany(static span => span.Snapshots).Where(it => it.Stamp <= unixMs)];
            // Another snapshot may have been taken during the check.
            HistorySnapshot? read =
                earlier.FindLast(it => reason.Contains(Path.GetFileName(history.FolderOf(it)), StringComparison.Ordinal))
                ?? earlier.LastOrDefault();
            if (read is null || index.SpanThatRestores(read) is not { } span) continue;
            long? next = span.Snapshots.FirstOrDefault(it => it.Stamp > read.Stamp)?.Stamp;
            yield return new Doubt(read, Math.Min(span.Last, (next ?? long.MaxValue) - 1), reason);
        }
    }

    private void ShowDoubts(List<Doubt> doubts)
    {
        foreach ((HistorySnapshot snapshot, long last, string reason) in doubts)
            log.Warn($"*** The times from {TimeText.Of(snapshot.Stamp + 1)} to {TimeText.Of(last + 1)} may not be restorable: {reason}");
        if (doubts.Count > 0) log.Line($"To check them again: {log.Commands.ForMachine("backup", "--check", "--all")}");
    }

    private bool LacksFile(HistoryFolder history, HistorySpan span, HistorySnapshot snapshot)
    {
        if (history.FaultOf(span, snapshot) is not { } fault) return false;
        log.Bad($"[ERR] {fault} The times of the snapshot of {TimeText.Of(snapshot.Stamp + 1)} are not listed.");
        return true;
    }

    // Spans overlap where one machine has handed over to another.
    private void ShowTimes(HistoryIndex index)
    {
        HistorySpan[] spans = [.. index.Covering.OrderBy(static span => span.First)];
        (long first, HistorySpan last) = (spans[0].First, spans[0]);
        foreach (HistorySpan next in spans.Skip(1))
        {
            bool isGap = last.Last + 1 < next.First;
            if (isGap || last.Ending is SpanEnding.LostShard or SpanEnding.OtherCluster)
            {
                ShowRange(first, last.Last, last.Ending == SpanEnding.None ? SpanEnding.Gap : last.Ending);
                string reason = last.Ending is SpanEnding.None or SpanEnding.Gap
                    ? "changes were not saved" : SpanEndings.TextOf(last.Ending);
                log.Line(isGap ? $"    a gap of {(next.First - last.Last + 999) / 1000} s: {reason}" : $"    then {reason}");
                (first, last) = (next.First, next);
            }
            else if (next.Last >= last.Last)
            {
                last = next;
            }
        }

        ShowRange(first, last.Last, SpanEnding.None);
    }

    private void ShowRange(long first, long last, SpanEnding ending)
    {
        log.Line($"  from {TimeText.Of(first + 1)} to {TimeText.Of(last + 1)}");
        log.Report.Add("range", ("from_unix_ms", first + 1), ("to_unix_ms", last + 1), ("ending", Codes.Of(ending)));
    }

    private void ShowFlushes(HistoryFolder history, HistoryIndex index, List<Doubt> doubts)
    {
        List<Flush> flushes =
        [
            .. Flush.Latest(history, index, int.MaxValue, fault => log.Bad($"[ERR] Earlier flushes cannot be listed: {fault}"))
                .Where(flush => index.Find(flush.Stamp - 1) is not null)
                .DistinctBy(static flush => (flush.Stamp, flush.Database)).OrderBy(static flush => flush.Stamp),
        ];
        log.Line(flushes.Count switch
        {
            0 => "They have no flush.",
            <= ListedFlushCount => "Their flushes, each with the command that undoes it:",
            _ => $"Their last {ListedFlushCount} flushes, each with the command that undoes it:",
        });
        var advice = new FlushAdvice(request, log);
        foreach (Flush flush in flushes.TakeLast(ListedFlushCount))
        {
            string undo = restoreWith(advice.OptionsToUndo(flush));
            string caveat = doubts.Exists(it => it.Covers(flush.Stamp - 1)) ? " (in the times that have failed a check)" : "";
            log.Line($"  {TimeText.Of(flush.Stamp)}  {advice.Describe(flush)}{caveat}\n    {undo}");
            log.Report.Add("flush", ("unix_ms", flush.Stamp), ("database", flush.Database), ("slots", flush.Slots.Count), ("undo", undo));
        }
    }

    // A restore still succeeds if the cause has passed, or if an earlier snapshot can replace a damaged one.
    private sealed record Doubt(HistorySnapshot Snapshot, long Last, string Reason)
    {
        public bool Covers(long stamp) => Snapshot.Stamp <= stamp && stamp <= Last;
    }
}

using System;
using System.Linq;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>backup-check for a continuous backup: checks each snapshot and each change, and prints which times they cover.</summary>
public sealed class HistoryCheck(ClusterRequest request, HistoryFolder history, ClusterLog log)
{
    /// <summary>Returns the exit code.</summary>
    public int Run()
    {
        using BackupHold hold = history.Hold();
        var index = new HistoryIndex([]);
        Check(() => index = history.ReadIndex());
        if (request.Lists)
        {
            if (log.Errors == 0) new HistoryListing(history, log).Show(index);
            return log.Errors > 0 ? 1 : 0;
        }

        index = CheckFiles(index);
        if (log.Errors > 0) log.Bad($"[ERR] The continuous backup in {history.Root} is not whole.");
        else if (!index.Covering.Any()) log.Bad($"[ERR] The continuous backup in {history.Root} covers no time yet.");
        else if (request.Rehearses) Rehearse(index);
        if (log.Errors > 0) return 1;
        log.Good($"[OK] The continuous backup in {history.Root} is whole. It covers these times:");
        foreach (HistorySpan span in index.Covering)
        {
            log.Line($"  {span.Times}");
            if (span.Ending != SpanEnding.None) log.Line($"    until {SpanEndings.TextOf(span.Ending)}");
            log.Report.Results.Add([("from", TimeText.Of(span.First + 1)), ("to", TimeText.Of(span.Last + 1)), ("era", span.Era)]);
        }

        return 0;
    }

    // Returns what is left of the index. Nothing keeps a running backup from deleting old files in its bucket.
    private HistoryIndex CheckFiles(HistoryIndex index)
    {
        HistoryIndex left = index;
        foreach (HistorySpan span in index.Spans)
        {
            foreach ((int i, HistorySnapshot snapshot) in span.Snapshots.Index())
            {
                HistoryPlace? next = span.Snapshots.ElementAtOrDefault(i + 1)?.Start;
                try
                {
                    Check(() => CheckSnapshot(span, snapshot));
                    Check(() => CheckChanges(next is { } end ? span with { End = end } : span, snapshot));
                }
                catch (DeletedFileException e) when (snapshot != index.Spans[^1].Snapshots[^1])
                {
                    log.Note($"*** {e.Message} The times that need it are left out.");
                    left = left.Without([.. span.Snapshots.Take(i + 1)]);
                }
            }
        }

        return left;
    }

    private void Rehearse(HistoryIndex index)
    {
        var pairs = index.Spans.SelectMany(static span => span.Snapshots.Zip(
            span.Snapshots.Skip(1).Where(later => later.Stamp <= span.Last), (earlier, later) => (span, earlier, later))).ToList();
        string advice = !log.Commands.UsesVerbs ? "Wait for the next one."
            : $"If this backup is running, add one: {log.Commands.ForMachine("backup", "--now").Text}";
        if (pairs.Count == 0)
            log.Bad($"[ERR] The files are whole, but a rehearsal needs two snapshots without a gap between them. {advice}");
        pairs.ForEach(pair => Check(() => new Rehearsal(history, log).Run(pair.span, pair.earlier, pair.later)));
    }

    private void CheckSnapshot(HistorySpan span, HistorySnapshot snapshot)
    {
        BackupDump[] dumps = [.. history.DumpsOf(snapshot)];
        var own = new ClusterLog(log.Console, log.Commands);
        if (new BackupCheck(own, history.Storage).Run(history.FolderOf(snapshot)) == 0)
            Array.ForEach(dumps, dump => StampedSnapshot.MarkOf(dump.Fetch(), span.Era));
        log.Report.Errors.AddRange(own.Report.Errors);
        log.Report.Warnings.AddRange(own.Report.Warnings);
    }

    private void CheckChanges(HistorySpan span, HistorySnapshot snapshot) =>
        log.Line($"{history.Read(span, snapshot.Start, long.MaxValue).LongCount()} changes follow this snapshot.");

    private void Check(Action check)
    {
        try
        {
            check();
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            log.Bad($"[ERR] {e.Message}");
        }
    }
}

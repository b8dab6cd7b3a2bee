using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Bucket;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

/// <summary>Finds the stamp that <c>until</c> or <c>before-flush</c> means, and prints what it has understood.</summary>
internal sealed class RestoreTime(ClusterRequest request, ClusterLog log, HistoryFolder history, Endpoint? cluster)
{
    private const int ListedFlushCount = 10, ComparedFlushCount = 3;

    /// <summary>The backup's flushes, if <see cref="Find"/> has chosen its latest time.</summary>
    public FlushSearch? FlushesBeforeLatest { get; private set; }

    /// <summary>The backup's flushes, if the operator has named a time, a position or the last flush.</summary>
    public FlushSearch? FlushesAroundTime { get; private set; }

    /// <summary>
    /// The last stamp before a time, or before the change with a position; null for other text. The other changes of that stamp may be
    /// parts of the same transaction.
    /// </summary>
    public static long? StampBefore(string text) =>
        // "2026-03" is no position.
        ChangePosition.Parse(text.Trim()) is { Stamp: > int.MaxValue } position ? position.WholeStamp : TimeText.UnixMsOf(text) - 1;

    /// <summary>The point, and the span that covers it. That needs no cluster.</summary>
    /// <exception cref="InvalidDataException">There is none, or the user has to choose.</exception>
    public (HistoryIndex Index, HistorySpan Span, ReplayEnd Point) Find()
    {
        if (!history.Exists) throw new InvalidDataException($"{history.Root} is not the directory of a continuous backup.");
        HistoryIndex index = ReadIndex();
        ReplayEnd point = Choose(index);
        long stamp = point.Stamp;
        log.Line($"The data until {TimeText.Of(stamp + 1)}{(log.Commands.HidesSlots() ? "" : $", which is position {point.Position}")}.");
        return index.Find(stamp) is var (span, _) && point.LastStamp <= span.Last + 1
            ? (index, span, point)
            : throw Uncovered(index, "The backup does not cover that time.");
    }

    /// <summary>Checks all files that the restore needs, and prepares their replay; null after an error, which is printed.</summary>
    public Replay? Prepare(SlotSet slots)
    {
        Replay? replay = null;
        try
        {
            (_, HistorySpan span, ReplayEnd point) = Find();
            replay = new Replay(history, span, point, log);
            ChooseDumps(replay, span, slots);
            log.Line($"That is {string.Join(" with ", replay.Snapshots.Select(history.FolderOf))} and {Fill(replay, span)} later writes.");
            WarnOfCut(replay, span);
            log.Report.Results.Add([("until", TimeText.Of(point.Stamp + 1)), ("position", point.Position)]);
            return replay;
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            replay?.Dispose();
            log.Bad($"[ERR] {e.Message}\nNothing was changed.");
            return null;
        }
        catch (Exception e) when (e is DeletedFileException or DownloadException)
        {
            replay?.Dispose();
            log.Line("Nothing was changed.");
            throw;
        }
    }

    /// <summary>Whether the backup, and the change log behind it, show that the cluster has had no flush since a time.</summary>
    public bool IsUnflushedSince(long unixMs)
    {
        if (cluster is null) return false;
        using var source = new ChangeSource(cluster, request.Credentials, log.Commands);
        try
        {
            HistoryIndex index = ReadIndex();
            return index.Spans is [.., var span] && span.First <= unixMs && source.FindEra() == span.Era && FirstFlush(source, span) is null
                && !Flush.Latest(history, index, int.MaxValue, Report).Exists(flush => request.Chooses(flush) && flush.LastStamp >= unixMs);
        }
        catch (Exception e) when (e is ConnectionException or StreamRefusal || HistoryFolder.IsFault(e))
        {
            Report(e.Message);
            return false;
        }

        void Report(string fault) => log.Note($"*** Not all flushes are known: {fault}");
    }

    private InvalidDataException Uncovered(HistoryIndex index, string text) =>
        new($"{text} It covers {index.Times}." + (history.Storage is BucketFiles { NoteOfOthers: { } note } ? $"\n{note}" : ""));

    private string Until(long stamp) => Until(new ReplayEnd(stamp));

    private string Until(ReplayEnd end) => $"{log.Option("until")} {end.Position}";

    private void WarnOfCut(Replay replay, HistorySpan span)
    {
        if (replay.Point.LastStamp > span.Last)
            log.Warn("*** The backup ends within the last millisecond of the flush, so the writes of that millisecond are left out.");
        if (!replay.MayDivideTransaction) return;
        log.Warn("*** Applications wrote while the flush went from shard to shard. If it has deleted only one part of a transaction, this "
            + $"data has only that part. {Until(replay.Stamp)} has each transaction whole, but may lack the last writes before the flush.");
    }

    private HistoryIndex ReadIndex()
    {
        try
        {
            return history.ReadIndex();
        }
        catch (InvalidDataException e) when (!history.HasNewerFormat)
        {
            log.Warn($"*** {e.Message} The times are found from the other files, so the loss of the last changes would not be noticed.");
            return IndexRebuild.Of(history, fault => log.Warn($"*** {fault}"));
        }
    }

    private void ChooseDumps(Replay replay, HistorySpan span, SlotSet slots)
    {
        List<string> faults = replay.Choose(span.Snapshots);
        if (Slots.Where(slot => slots.Has(slot) && !replay.Covered.Has(slot)).Count > 0)
        {
            if (replay.Covered.Count > 0)
                faults.Add($"To restore what is whole, use {log.Option("only-slots")} {replay.Covered.Describe(',')}");
            throw new InvalidDataException(string.Join('\n', faults));
        }

        foreach (string fault in faults) log.Warn($"*** {fault} The restore does without it.");
    }

    private long Fill(Replay replay, HistorySpan span)
    {
        try
        {
            return replay.Fill();
        }
        catch (InvalidDataException e)
        {
            long whole = history.WholeUntil(span, replay.Snapshots[^1]);
            if (whole < span.First) throw;
            throw new InvalidDataException($"{e.Message}\nThe latest data before that is restored with {Until(whole)}", e);
        }
    }

    private long Latest(HistoryIndex index) => index.Ends() switch
    {
        [] => throw new InvalidDataException("The backup covers no time yet."),
        [var only] => only.Span.Last,
        var ends => throw new InvalidDataException("The latest data may lack keys that no client has deleted. Choose one of these:"
            + string.Concat(ends.Select(end =>
                $"\n  {Until(end.Span.Last)}   {TimeText.Of(end.Span.Last + 1)}, before {SpanEndings.TextOf(end.Before)}"))),
    };

    // The operator may have flushed to make room for a restore, or have flushed several databases.
    private void RefuseIfAnEarlierIsLarger(HistoryIndex index, List<Flush> flushes)
    {
        Flush[] recent = [.. flushes.Take(1 + ComparedFlushCount).Where(flush => flushes[0].Stamp - flush.Stamp < Flush.RecentMs
            && index.Find(ReplayEnd.Before(flush).Stamp) is not null)];
        if (recent.Length < 2 || recent[0] != flushes[0]) return;
        log.Step($">>> Counting the keys before the last {recent.Length} flushes. With {log.Option("until")}, this is not needed.");
        if (KeyCountsBefore(index, recent[0]) is not { } left) return;
        (Flush Flush, long? Count)[] deleted =
        [
            (recent[0], CountOf(recent[0], left)),
            .. recent.Skip(1).Select(flush => (flush, KeyCountsBefore(index, flush) is { } counts ? CountOf(flush, counts) : (long?)null)),
        ];
        if (!Array.Exists(deleted, it => it.Count > CountOf(it.Flush, left))) return;
        var advice = new FlushAdvice(request, log);
        throw new InvalidDataException("An earlier flush has deleted more keys than the undoing of the last one would bring back. Each of "
            + $"these undoes one flush, in place of {log.Option("before-flush")}. Run the command with each that you need:"
            + string.Concat(Enumerable.Reverse(deleted).Where(static it => it.Count is not null).Select(it =>
                $"\n  {Until(ReplayEnd.Before(it.Flush))}   {it.Count} keys before the {advice.Describe(it.Flush)}")));

        static long CountOf(Flush flush, Dictionary<int, long> counts) =>
            flush.Database is { } database ? counts.GetValueOrDefault(database) : counts.Values.Sum();
    }

    // For each chosen database. Null if that time cannot be restored.
    private Dictionary<int, long>? KeyCountsBefore(HistoryIndex index, Flush flush)
    {
        var end = ReplayEnd.Before(flush);
        HistorySpan span = index.Find(end.Stamp)!.Value.Span;
        using var replay = new Replay(history, span, end, log);
        replay.Choose(span.Snapshots);
        if (replay.Covered.Count < Layout.SlotCount || history.WholeUntil(span, replay.Snapshots[^1]) < end.LastStamp) return null;
        replay.Fill();
        Dictionary<int, long> counts = [];
        return replay.ForEachLoaded((_, server) =>
        {
            if (!server.Ask(out Reply info, "INFO", "keyspace")) return false;
            foreach (int database in InfoText.Databases(info.Text).Where(request.Chooses))
                counts[database] = counts.GetValueOrDefault(database) + InfoText.KeyCount(info.Text, database, "keys");
            return true;
        }) ? counts : null;
    }

    private ReplayEnd Choose(HistoryIndex index)
    {
        if (request is { DefaultsToLatest: true, Until: null, BeforeFlush: false }) return ChooseLatest(index);
        if (request.BeforeFlush == request.Until is not null)
            throw Uncovered(index, $"A continuous backup needs either {log.Option("until")} TIME or {log.Option("before-flush")}.");
        string? text = request.Until;
        if (text?.Trim().ToLowerInvariant() is "latest" or "now") return ChooseLatest(index);
        if (text?.StartsWith(KeyLoss.EndOf, StringComparison.Ordinal) == true && StampBefore(text[KeyLoss.EndOf.Length..]) is { } reported)
            return new ReplayEnd(EndOfStream(index, reported));
        FlushesAroundTime = new FlushSearch(history, index, log);
        if (text is null) return ReplayEnd.Before(LastFlush(index));
        return ReplayEnd.Parse(text)
            ?? throw new InvalidDataException($"'{text}' is no time. It can be latest, a position, {TimeText.Forms}.");
    }

    private ReplayEnd ChooseLatest(HistoryIndex index)
    {
        FlushesBeforeLatest = new FlushSearch(history, index, log);
        return new ReplayEnd(Latest(index));
    }

    // The loss of a shard gives the stream a new name, so the end of the old one has the last of the shard's keys.
    private long EndOfStream(HistoryIndex index, long stamp)
    {
        HistorySpan earlier = index.Find(stamp)?.Span ?? index.Covering.Where(span => span.Last < stamp).MaxBy(static span => span.Last)
            ?? throw Uncovered(index, "The backup has nothing from before that position.");
        long end = index.Covering.Where(span => span.Era == earlier.Era).Max(static span => span.Last);
        if (end < stamp)
        {
            log.Warn($"*** This backup lacks any writes between {TimeText.Of(end + 1)} and {TimeText.Of(stamp + 1)}. They may not have "
                + "been uploaded.");
        }

        return end;
    }

    private Flush LastFlush(HistoryIndex index)
    {
        List<Flush> flushes =
        [
            .. Flush.Latest(history, index, int.MaxValue, fault => log.Warn($"*** Earlier flushes cannot be listed: {fault}"))
                .Where(request.Chooses).DistinctBy(static flush => (flush.Stamp, flush.Database)).Take(ListedFlushCount),
        ];
        ListFlushes(flushes);

        // A backup that lags or has stopped may lack the flush that the user means.
        if (index.Spans is [.., var last] && Obstacle(last) is { } obstacle) throw new InvalidDataException(obstacle);
        if (flushes.Count == 0)
            throw Uncovered(index, $"The backup has no flush{(request.Databases is null ? "" : " of that database")}.");
        log.Line($"The backup ends at {TimeText.Of(index.Spans[^1].Last + 1)}. A later flush would not be in it.");
        if (index.Spans.SkipLast(1).FirstOrDefault(span => flushes[0].Stamp <= span.End.Position.Stamp) is { } ended)
        {
            log.Warn("*** The backup has a gap after that flush, which may hide a later one. The data before the gap is that of "
                + $"{log.Option("until")} {ChangePosition.EndOf(ended.Last)}.");
        }

        RefuseIfAnEarlierIsLarger(index, flushes);
        return flushes[0];
    }

    /// <summary>Why the last flush may be behind a span; null if it is not, or if the cluster does not have the span's stream.</summary>
    private string? Obstacle(HistorySpan span)
    {
        if (cluster is null) return null;
        using var source = new ChangeSource(cluster, request.Credentials, log.Commands);
        try
        {
            if (source.FindEra() != span.Era) return null;
            log.Step($">>> Looking for a later flush in the cluster's change log. With {log.Option("until")}, this is not needed.");
            return FirstFlush(source, span) is not { } stamp ? null
                : $"The cluster was flushed at {TimeText.Of(stamp)}, and the backup ends before that. Start the backup if it does not "
                + "run, let it catch up, and run this command again.";
        }
        catch (StreamRefusal e) when (e.Code == RefusalCode.ChangesLost)
        {
            return $"The backup ends at {TimeText.Of(span.Last + 1)}, and the cluster no longer has the next changes, so there may be a "
                + $"later flush. If the one that you mean is listed above, give {log.Option("until")} its position, or else latest.";
        }
        catch (Exception e) when (e is ConnectionException or StreamRefusal)
        {
            log.Warn($"*** {cluster} cannot be asked for a flush that the backup lacks: {e.Message}");
            return null;
        }
    }

    private long? FirstFlush(ChangeSource source, HistorySpan span)
    {
        long now = source.AskForNow(span.Era).WholeStamp;
        List<SavedChange> changes = [];
        // A flush in a stamp that the span has only in part cannot be undone completely yet.
        for (ChangePosition? read = ChangePosition.EndOf(span.Last); read is { } position && position.WholeStamp < now; changes.Clear())
        {
            read = source.Read(span.Era, $"{position}", blockMs: 0, changes);
            if (Flush.In(changes).FindAll(request.Chooses) is [_, ..] found) return found.Min(static flush => flush.Stamp);
        }

        return null;
    }

    private void ListFlushes(List<Flush> newestFirst)
    {
        if (newestFirst.Count == 0) return;
        var advice = new FlushAdvice(request, log);
        // A position serves to choose another flush.
        if (newestFirst is [var only] && log.Commands.HidesSlots())
        {
            log.Line($"The last flush is a {advice.Describe(only)} at {TimeText.Of(only.Stamp)}.");
            return;
        }

        log.Line($"The last flushes, each with the position that {log.Option("until")} takes to stop before it:");
        foreach (Flush flush in Enumerable.Reverse(newestFirst))
            log.Line($"  {TimeText.Of(flush.Stamp)}  {ReplayEnd.Before(flush).Position}  {advice.Describe(flush)}");
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Reads the stream of changes, appends and commits, and begins a span where there is none.</summary>
internal sealed class ReadingDuty(SharedWriter history, ChangeSource source, ReadRefusals refusals, ServiceLog log)
    : BackupLoop(log)
{
    private const int CommitEveryMs = 500;

    // After a short reply, changes may gather for a while: each call is work for every shard.
    private const int GatherMs = 50, ShortReplyCount = 1000, ShortReplyBytes = 1 << 20;

    private long _commitAt, _announcedStamp;
    private bool _hasRead;

    // The changes wait in the logs of the nodes. RoomDuty reports it.
    private bool IsPaused => history.Folder.Spool?.LacksRoomFor(0) == true;

    /// <summary>For the first span of a copy in a chain; null for other backups, and once it has succeeded or failed.</summary>
    public Continuation? Continuation { get; set; }

    /// <summary>After its last step: reads up to the present.</summary>
    public void CatchUp()
    {
        try
        {
            if (history.Span is not { } first || source.IsStrangerTo(first.Members)) return;
            ChangePosition now = source.AskForNow(first.Era);
            while (history.Span is { } span && span.Last < now.WholeStamp && !IsPaused) Read(span, now);
        }
        catch (Exception e) when (e is ConnectionException or StreamRefusal)
        {
            Log.Note($"The last changes cannot be read: {e.Message}");
        }
    }

    protected override int Step()
    {
        if (IsPaused)
        {
            history.Use(static writer => writer.Commit());
            return RetryMs;
        }

        try
        {
            HistorySpan span = history.Span ?? BeginSpan();
            if (!source.IsStrangerTo(span.Members)) return Follow(span);
            history.EndSpan(SpanEnding.NewEra, $"{source.Node} knows none of the former nodes, and has __changes__:{source.AskForEra()}");
            return 0;
        }
        catch (Exception e) when (e is ConnectionException or StreamRefusal)
        {
            string node = $"{source.Node.Host}:{source.Node.Port}", text = $"The changes cannot be read at {node}: {e.Message}";
            if (!_hasRead && source.IsAtFirstNode && e is StreamRefusal { Code: RefusalCode.Login }) FatalError = text;
            else Trouble(text, cause: e is StreamRefusal ? e.Message.Replace(node, "", StringComparison.Ordinal) : null);
            source.Drop();
            history.Use(static writer => writer.Commit());
            return RetryMs;
        }
    }

    private HistorySpan BeginSpan()
    {
        long era = source.AskForEra();
        IReadOnlyList<ClusterMember> members = source.AskForMembers(maxAgeMs: 0);
        ChangePosition now = source.AskForNow(era);
        refusals.Reset();
        if (history.Use(static writer => writer.Index.Spans is []) && Continuation?.Find(era, members) is { } seam)
        {
            Log.Line($"Continuing the backup in the bucket from {TimeText.Of(seam.Stamp + 1)}, with a new snapshot.");
            return history.Use(writer => writer.ContinueSpan(era, seam, members));
        }

        Continuation = null;
        HistorySpan span = history.Use(writer => writer.BeginSpan(era, now, members));
        Log.Line($"A new span begins, from the stream __changes__:{era}. It covers no time until its first snapshot is whole. "
            + "A span is a part of the history without a gap.");
        return span;
    }

    private int Follow(HistorySpan span)
    {
        List<SavedChange> changes;
        bool awaitsCover = span.Snapshots is [.., var last] && Math.Max(last.Stamp, history.AwaitedStamp) > span.Last
            && !refusals.IsDraining(span.Era);
        try
        {
            changes = Read(span, awaitsCover ? source.AskForNow(span.Era) : null);
        }
        catch (StreamRefusal e) when (e.Code != RefusalCode.Login)
        {
            SpanEnding ending = refusals.Judge(e.Code, span.Era, ServedEra(), Ambient.NowMs);
            if (ending != SpanEnding.None) GiveUp(ending, e.Message);
            else if (e.Code != RefusalCode.ChangesLost) throw;
            return 0;
        }

        if (awaitsCover || Ambient.NowMs >= _commitAt) history.Use(Commit);
        long bytes = changes.Sum(static change => (long)change.Command.Length);
        if (span.Snapshots.Count > 0 && span.Covers) Continuation = null;
        if (Continuation?.HasRoomAfter(bytes, history.Folder.Spool) == false)
            GiveUp(SpanEnding.Gap, "The disk has no room for the changes that the bucket lacks");
        bool isShort = changes.Count < ShortReplyCount && bytes < ShortReplyBytes;
        return isShort ? GatherMs : 0;
    }

    private void GiveUp(SpanEnding ending, string reason)
    {
        Continuation = null;
        history.EndSpan(ending, reason);
    }

    // Throws unless a new span could begin now.
    private long ServedEra()
    {
        try
        {
            long era = source.AskForEra();
            source.AskForNow(era);
            return era;
        }
        catch (StreamRefusal)
        {
            refusals.Reset();
            throw;
        }
    }

    // An idle stream names its progress only every few seconds. If it has no change behind a position, it has none up to an earlier "now".
    private List<SavedChange> Read(HistorySpan span, ChangePosition? now)
    {
        // Members count only if the era outlasts the question, or else they could hide the loss of a shard.
        bool drains = refusals.IsDraining(span.Era);
        IReadOnlyList<ClusterMember> members = drains ? span.Members : source.AskForMembers();
        List<SavedChange> changes = [];
        int blockMs = now is null && !drains ? CommitEveryMs : 0;
        ChangePosition? through = source.Read(span.Era, $"{span.End.Position}", blockMs, changes, drains) ?? now;
        _hasRead = true;
        if (through is not { } position || position <= span.End.Position) return changes;
        refusals.Reset();
        history.Use(writer =>
        {
            // Another duty may have met an error of the disk meanwhile, or have ended the span.
            if (writer.Span?.Era == span.Era && writer.Span.End.Position == span.End.Position) writer.Append(changes, position, members);
        });
        return changes;
    }

    private void Commit(HistoryWriter writer)
    {
        _commitAt = Ambient.NowMs + CommitEveryMs;
        writer.Commit();
        Recover("The backup goes on.");
        if (writer.Span is not { Snapshots: [.., var newest] } span || newest.Stamp > span.Last || newest.Stamp == _announcedStamp) return;
        _announcedStamp = newest.Stamp;
        Log.Good($"The backup covers the times from {TimeText.Of(span.First + 1)} on. "
            + $"Its latest snapshot is {history.Folder.FolderOf(newest)}");
    }
}

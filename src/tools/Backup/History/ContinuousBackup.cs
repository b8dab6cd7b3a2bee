// backup --continuous: one more reader of the stream of changes, which also takes snapshots, on a second thread.
//
//   open the directory ─▶ resume its last span, or begin one ─▶ read, append, commit ─┐
//          ▲                        ▲                                  ▲──────────────┤
//          │                        └──── a gap, or a new era ────────────────────────┤
//          └───────────────────────────── an error of the disk ───────────────────────┘
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using System.Threading;
using System.Threading.Tasks;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

internal sealed class ContinuousBackup(ClusterRequest request, ClusterLog log, Endpoint endpoint, HistoryFolder folder)
{
    private const int CommitEveryMs = 500, RetryMs = 500, LearnEveryMs = 60_000, StopMs = 5_000, MaxSnapshotRetryMs = 600_000;

    // After a short reply, changes may gather for a while: each call is work for every shard.
    private const int GatherMs = 50, ShortReplyCount = 1000, ShortReplyBytes = 1 << 20;

    // A restore replays at most this many times the size of its snapshot, or these segments.
    private const int MaxReplayRatio = 4, MinReplaySegments = 16;

    private readonly ChangeSource _source = new(endpoint, request.Credentials, log.Commands) { IsBackup = true };
    private readonly long? _everyMs = TimeText.DurationMsOf(request.SnapshotEvery ?? "24h");
    private readonly Dictionary<string, string> _troubles = [];
    private readonly Standstill _standstill = new(Now);
    private long? _ageMs = TimeText.DurationMsOf(request.MaxAge ?? "7d");
    private HistoryWriter? _writer;
    private Task<long>? _snapshot;
    private long _commitAt, _learnAt, _snapshotAt, _snapshotRetryMs = RetryMs, _snapshotBytes, _announcedStamp;
    private bool _hasRead;

    private static long Now => Ambient.NowMs;

    /// <summary>Runs until SIGTERM or SIGINT; returns the exit code.</summary>
    public int Run()
    {
        if (Fault() is { } fault) return Fail(fault);
        try
        {
            if (request.MaxAge is null && folder.Exists) _ageMs = folder.ReadIndex().MaxAgeMs ?? _ageMs;
            log.Step($">>> Backing up cluster {endpoint.Host}:{endpoint.Port} to {folder.Root}, with a snapshot every "
                + $"{request.SnapshotEvery ?? "24h"} and a history of {request.MaxAge ?? TextOf(_ageMs!.Value)}");
            if (request.DryRun) return new PlanRun(request, log).Run(new Plan([]) { IsShown = true });
            using FileStream? folderLock = BackupFolder.TryLock(folder.Root);
            if (folderLock is null) return Fail($"Another backup is being written to {folder.Root}. Nothing was changed.");
            StampedSnapshot.Delete(folder.Draft);
            Open();
            return RunUntilSignal();
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            return Fail($"The backup cannot be written to {folder.Root}: {e.Message}");
        }
        finally
        {
            _writer?.Dispose();
            _source.Dispose();
        }
    }

    private static string TextOf(long ms) => ms % TimeSpan.MillisecondsPerDay == 0 ? $"{ms / TimeSpan.MillisecondsPerDay}d"
        : ms % TimeSpan.MillisecondsPerHour == 0 ? $"{ms / TimeSpan.MillisecondsPerHour}h"
        : $"{ms / TimeSpan.MillisecondsPerSecond}s";

    private string? Fault() => _ageMs is null ? $"'{request.MaxAge}' is no age such as 36h or 30d."
        : _everyMs is null ? $"'{request.SnapshotEvery}' is no duration such as 90m or 24h."
        : File.Exists(new BackupFolder(folder.Root).Manifest) ? $"{folder.Root} has an ordinary backup. Use another directory."
        : null;

    private int RunUntilSignal()
    {
        using CancellationTokenSource stop = new(), deadline = new(Timeout.InfiniteTimeSpan, Ambient.Time);
        using CancellationTokenRegistration abort = deadline.Token.Register(_source.Abort);
        using IDisposable interrupt = Ambient.OnSignal(PosixSignal.SIGINT, Stop);
        using IDisposable terminate = Ambient.OnSignal(PosixSignal.SIGTERM, Stop);
        while (!stop.IsCancellationRequested)
        {
            if (TryStep() is not { } pauseMs) return 1;
            if (_standstill.WarningAt(Now, _writer?.Span?.Last) is { } warning)
                log.Note($"*** {warning}{string.Concat(_troubles.Values.Select(static trouble => $"\n{trouble}"))}");
            Ambient.SleepUnlessCanceled(pauseMs, stop.Token);
        }

        try
        {
            if (_writer?.Span is not null) CatchUp(deadline.Token);
        }
        catch (Exception e) when (e is ConnectionException or StreamRefusal)
        {
            if (!deadline.IsCancellationRequested) log.Note($"*** The last changes cannot be read: {e.Message}");
        }

        if (deadline.IsCancellationRequested) log.Note("*** The backup has not caught up. Its next run reads the rest.");
        _writer?.Commit();
        string times = string.Join(",\n  and ", folder.ReadIndex().Covering.Select(static span => span.Times));
        if (times.Length > 0) log.Good($"[OK] Stopped. The backup covers the times {times}.");
        else log.Warn("*** Stopped. The backup covers no time yet, so nothing can be restored from it.");
        return 0;

        void Stop()
        {
            deadline.CancelAfter(StopMs);
            stop.Cancel();
        }
    }

    // Returns the pause before the next step; null if there is no point in one.
    private int? TryStep()
    {
        try
        {
            try
            {
                return Step();
            }
            catch (StreamRefusal e) when (e.IsGap && _writer?.Span is not null)
            {
                EndSpan(e.Message);
                return 0;
            }
            catch (Exception e) when (e is ConnectionException or StreamRefusal)
            {
                string node = $"{_source.Node.Host}:{_source.Node.Port}", text = $"The changes cannot be read at {node}: {e.Message}";
                if (!_hasRead && e is StreamRefusal { IsOfLogin: true })
                {
                    Fail(text);
                    return null;
                }

                Trouble(text, cause: e is StreamRefusal ? e.Message.Replace(node, "", StringComparison.Ordinal) : null);
                _source.Drop();
                _writer?.Commit();
            }
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            Trouble($"The backup cannot be written to {folder.Root}: {e.Message}");
            _writer?.Dispose();
            _writer = null;
        }

        return RetryMs;
    }

    private int Step()
    {
        if (_snapshot is { IsFaulted: true }) EndSnapshot();
        HistoryWriter writer = _writer ?? Open();
        if (writer.Span is null)
        {
            long era = _source.AskForEra();
            writer.BeginSpan(era, _source.AskForNow(era));
            log.Line($"A new span begins, from the stream __changes__:{era}. It covers no time until its first snapshot is whole.");
        }

        List<SavedChange> changes = [];
        ReadOn(CommitEveryMs, changes);
        if (_snapshot is { IsCompleted: true }) TakeOverSnapshot(writer);
        if (_snapshot is null && Now >= _snapshotAt && NeedsSnapshot(writer.Span!)) BeginSnapshot(writer);
        if (Now >= _commitAt) Commit(writer);
        bool isShort = changes.Count < ShortReplyCount && changes.Sum(static change => (long)change.Command.Length) < ShortReplyBytes;
        return isShort ? GatherMs : 0;
    }

    private HistoryWriter Open()
    {
        _writer = new HistoryWriter(folder);
        if (_writer.Index.Spans is not [.., var last]) return _writer;
        try
        {
            _writer.Resume();
            _snapshotBytes = BytesOf(last.Snapshots[^1]);
            if (_troubles.Count == 0) log.Line($"Going on behind position {last.End.Position}.");
        }
        catch (InvalidDataException e)
        {
            log.Note($"*** The last span cannot be continued: {e.Message}");
        }

        return _writer;
    }

    private void EndSpan(string reason)
    {
        HistorySpan span = _writer!.Span!;
        _writer.EndSpan();
        _standstill.ForgetStamp();
        (_snapshotAt, _snapshotRetryMs) = (0, RetryMs);
        log.Note($"*** The history has a gap from {TimeText.Of(span.Last + 1)} until the next snapshot: {reason}");
    }

    // Returns whether there was anything new.
    private bool ReadOn(int blockMs, List<SavedChange> changes)
    {
        HistorySpan span = _writer!.Span!;
        ChangePosition? through = _source.Read(span.Era, $"{span.End.Position}", blockMs, changes);
        _hasRead = true;
        if (through is { } position) _writer.Append(changes, position);
        return through is not null;
    }

    // An idle stream names its progress only every few seconds. If it has no change behind a position, it has none up to an earlier "now".
    private void CatchUp(CancellationToken deadline)
    {
        ChangePosition now = _source.AskForNow(_writer!.Span!.Era);
        while (_writer.Span.Last < now.WholeStamp && !deadline.IsCancellationRequested)
            if (!ReadOn(blockMs: 0, [])) _writer.Append([], now);
    }

    private void Commit(HistoryWriter writer)
    {
        _commitAt = Now + CommitEveryMs;
        if (writer.Keep(_ageMs!.Value, Ambient.UnixMs))
            log.Line($"Dropped the history before {TimeText.Of(writer.Index.Spans[0].First + 1)}.");
        if (_troubles.Count > 0) log.Line("The backup goes on.");
        _troubles.Clear();
        if (writer.Span is { Snapshots: [.., var newest] } span && newest.Stamp <= span.Last && newest.Stamp != _announcedStamp)
        {
            _announcedStamp = newest.Stamp;
            log.Good($"[OK] The backup covers the times from {TimeText.Of(span.First + 1)} on. "
                + $"Its latest snapshot is {folder.FolderOf(newest)}");
        }

        log.Console.Flush();
        if (Now < _learnAt) return;
        _learnAt = Now + LearnEveryMs;
        _source.LearnNodes();
    }

    private bool NeedsSnapshot(HistorySpan span) => span.Snapshots is not [.., var last] || span.Last - last.Stamp >= _everyMs
        || (span.Last >= last.Stamp && span.End.Segment - last.Start.Segment
            > Math.Max(MinReplaySegments, MaxReplayRatio * _snapshotBytes / HistoryWriter.SegmentBytes));

    private long BytesOf(HistorySnapshot snapshot) => folder.DumpsOf(snapshot).Sum(static dump => new FileInfo(dump.File).Length);

    private void BeginSnapshot(HistoryWriter writer)
    {
        writer.BeginSnapshot();
        (Endpoint node, long era) = (_source.Node, writer.Span!.Era);
        _snapshot = Ambient.Start(() => StampedSnapshot.Take(request, log.Commands, node, folder.Draft, era));
    }

    private void TakeOverSnapshot(HistoryWriter writer)
    {
        if (EndSnapshot() is not { } stamp) return;
        if (!writer.TryAddSnapshot(stamp))
        {
            StampedSnapshot.Delete(folder.Draft);
            return;
        }

        (_snapshotRetryMs, _snapshotBytes) = (RetryMs, BytesOf(writer.Span!.Snapshots[^1]));
        using var deadline = new CancellationTokenSource(TimeSpan.FromMilliseconds(CommitEveryMs), Ambient.Time);
        CatchUp(deadline.Token);
    }

    // Returns the stamp of the one that has ended. One that has failed may have filled the disk, so its files go at once.
    private long? EndSnapshot()
    {
        (Task<long> ended, _snapshot) = (_snapshot!, null);
        try
        {
            return ended.GetAwaiter().GetResult();
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            _snapshotRetryMs = Math.Min(2 * _snapshotRetryMs, MaxSnapshotRetryMs);
            _snapshotAt = Now + _snapshotRetryMs;
            log.Note($"*** A snapshot has failed. The next one begins in {_snapshotRetryMs / 1000} s.\n{e.Message}");
            StampedSnapshot.Delete(folder.Draft);
            return null;
        }
    }

    // Prints each cause once, since the same step fails again twice a second, on one node after the other.
    private void Trouble(string text, string? cause = null)
    {
        const int MaxCount = 100;
        if (_troubles.Count < MaxCount && _troubles.TryAdd(cause ?? text, text)) log.Note($"*** {text}\nThe backup keeps trying.");
    }

    private int Fail(string text)
    {
        log.Bad($"[ERR] {text}");
        return 1;
    }
}

using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>Takes a snapshot when one is due, or when the options of a replay have changed. Between two, it saves the settings.</summary>
internal sealed class SnapshotDuty(
    ClusterRequest request, SharedWriter history, ChangeSource source, SnapshotSchedule schedule, ServiceLog log) : BackupLoop(log)
{
    private const int PollEveryMs = 100, CompareEveryMs = 10_000;

    private readonly SettingsRecorder _recorder = new(history, log);
    private long _compareAt, _lastBytes;
    private bool _isOutdated;
    private string? _lack;

    // Each refusal is an entry in the ACL log, so it then asks only for a snapshot.
    private bool _isRefused;
    private volatile bool _lacksSettings;

    // Those of the asked node before the last snapshot. A replica may have others than all primaries.
    private string? _options;

    /// <summary>Whether it was asked for the shared settings, and has failed to save the present ones.</summary>
    public bool LacksSettings => _lacksSettings;

    /// <inheritdoc cref="ContinuousBackup.TheftEndUnixMs"/>
    public Func<long?> TheftEndUnixMs { get; init; } = static () => null;

    public SnapshotRequests Requests { get; init; } = new();

    protected override int Step()
    {
        if (history.Span is not { } span) return PollEveryMs;
        try
        {
            if (span.Snapshots is [.., var last] && Ambient.NowMs >= _compareAt) Compare(span, last);
            _recorder.Advance();
            if (IsDue(span)) Take(span);
            return PollEveryMs;
        }
        catch (Exception e) when (e is ConnectionException or StreamRefusal)
        {
            // Reading may go on meanwhile, on a connection that is older than a new password.
            if (IsDue(span)) Trouble($"No snapshot can begin: {e.Message}");
            if (request.WithSettings && e is StreamRefusal { Code: RefusalCode.Login }) _lacksSettings = true;
            source.Drop();
            return RetryMs;
        }
    }

    private bool IsDue(HistorySpan span) => schedule.IsDue(span, _lastBytes, _isOutdated || Requests.Open.Length > 0, Ambient.NowMs);

    private void Compare(HistorySpan span, HistorySnapshot last)
    {
        _compareAt = Ambient.NowMs + CompareEveryMs;
        if (!_isRefused) CompareSettings(span);
        List<BackupDump> dumps = history.Folder.DumpsOf(last);
        _lastBytes = history.Folder.BytesOf(last);
        _isOutdated = dumps[0].Options is not null && AskForOptions() is { } options && options != _options
            && !dumps.Exists(dump => dump.Options == options);
    }

    private void CompareSettings(HistorySpan span)
    {
        long unixMs = Ambient.UnixMs;
        if (AskForSettings() is not { } settings) return;
        var record = new SettingsRecord(settings, unixMs);
        if (_recorder.Needs(record, span, TheftEndUnixMs()))
        {
            if (source.IsStrangerTo(span.Members)) throw new StreamRefusal("This is another cluster");
            _recorder.Add(record, span.Era, source.AskForNow(span.Era).WholeStamp);
        }

        if (_lacksSettings) Recover("Users and options are saved again.");
        _lacksSettings = false;
    }

    private string? AskForOptions() => source.Request(ReplayOptions.Question) is { IsError: false } reply ? ReplayOptions.In(reply) : null;

    // The keys are saved also without them.
    private byte[]? AskForSettings()
    {
        if (request.WithoutSettings) return null;
        Reply reply = source.Request(SavedSettings.Question);
        (string? known, _lack) = (_lack, SavedSettings.FaultOf(reply, Log.AdminCommands, $"{source.Node}"));
        _isRefused = reply.IsError && reply.StartsWith("NOPERM "u8) && !request.WithSettings;
        if (_lack is null) return reply.Bytes;
        _lacksSettings = request.WithSettings;
        if (request.WithSettings) Trouble($"Users and options are not in the backup. {_lack}");
        else if (_lack != known) Log.Line($"{SavedSettings.Absence} {_lack}");
        return null;
    }

    private void Take(HistorySpan span)
    {
        string[] requests = Requests.Open;
        if (source.IsStrangerTo(span.Members)) throw new StreamRefusal("This is another cluster");
        (string? options, byte[]? settings, string draft) = (AskForOptions(), AskForSettings(), history.Folder.Draft);
        // The dumps of an idle cluster have the stamp of its last write, at which it may have had other settings.
        long settingsStamp = settings is null ? 0 : source.AskForNow(span.Era).WholeStamp;
        try
        {
            if (!history.Use(writer => writer.Span?.Era == span.Era && writer.BeginSnapshot())) return;
            long dumpStamp = StampedSnapshot.Take(request, Log.AdminCommands, source.Node, history.Folder, span.Era, settings);
            long stamp = Math.Max(settingsStamp, dumpStamp);
            if (!history.Use(writer => writer.TryAddSnapshot(stamp))) throw new IOException("The reading of changes was interrupted.");
            _recorder.Cancel();
            Requests.Serve(requests, history.Use(static writer => writer.Index.Spans[^1].Snapshots[^1]));
            (_options, _compareAt, _isOutdated) = (options, 0, false);
            if (settings is not null || !request.WithSettings) Recover("Snapshots succeed again.");
            if (options is null) Log.Note("CONFIG GET is refused, so a restore will replay changes with the options of its target.");
            AdviseOfEarlierCluster(history.Use(static writer => writer.Index));
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            Log.Note($"A snapshot has failed. The next one begins in {schedule.Fail(span, Ambient.NowMs) / 1000} s.\n{e.Message}");
            NoteTrouble("snapshot", $"A snapshot has failed. {e.Message}");
            source.Drop();
            // It may have filled the disk.
            Deletion.Delete(Proof.OwnDraft, draft);
        }
    }

    private void AdviseOfEarlierCluster(HistoryIndex index)
    {
        if (index.Spans.LastOrDefault(static span => span.Ending == SpanEnding.OtherCluster) is not { } earlier) return;
        (ClusterLog log, string folder, long endMs) = (Log.Output, Invocation.Word(history.Folder.Root), earlier.Last + 1);
        Log.Note($"Until {TimeText.Of(endMs)}, this directory has the backup of another cluster. To see both: "
            + $"{log.Commands.Tool($"backup-check {folder} {log.Option("list")}")}\nIt stays until you delete it: "
            + log.Commands.Tool($"backup-prune {folder} {log.Option("until")} {TimeText.Of(endMs + 1)}"));
    }
}

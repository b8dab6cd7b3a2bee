using System;
using System.IO;
using System.Linq;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>Keeps the copy in the bucket current.</summary>
internal sealed class UploadDuty : BackupLoop, IDisposable
{
    /// <summary>The time between two uploads while the cluster has no changes.</summary>
    public const int IdleMs = 60_000;

    private const int ListEveryMs = 3_600_000, AskAgainMs = 30_000;

    private readonly IObjectStore _store;
    private readonly Upload _upload;
    private readonly HistoryUpload _history;
    private readonly UploadSpool? _spool;
    private readonly UploadNote _pruningNote, _lossNote;
    private readonly long _everyMs;
    private readonly long? _ageMs;
    private long _dueAt, _listAt = Ambient.NowMs + ListEveryMs, _deleteAt;
    private string? _announced;

    /// <exception cref="IOException">An option, a variable or the key file is wrong.</exception>
    public UploadDuty(string address, ClusterRequest request, HistoryFolder folder, ChainLink? link, ServiceLog log) : base(log)
    {
        Envelope objects = BucketAccess.Open(address, request.Bucket, log.Output);
        _store = objects.Store;
        _upload = new Upload(objects, folder.Root, new UploadRecord(Path.Combine(folder.Root, "upload.txt")), log.Note);
        _history = new HistoryUpload(folder, _upload, link);
        _spool = folder.Spool;
        _pruningNote = UploadNote.OfPruning(folder.Root);
        _lossNote = UploadNote.OfLoss(folder.Root);
        _everyMs = TimeText.DurationMsOf(request.Bucket.Every ?? "5s")!.Value;
        _ageMs = request.MaxAge is null ? null : TimeText.DurationMsOf(request.MaxAge);
    }

    private enum Outcome
    {
        Current,
        SnapshotUnfinished,
        Failed,
    }

    /// <summary>The time until which the bucket can restore. It is 1 for no time, since 0 stands for a backup without a bucket.</summary>
    public long UploadedUntilMs => _upload.Published?.UntilMs ?? 1;

    /// <summary>The writer of the directory; null if that is only being uploaded.</summary>
    public SharedWriter? Writer { get; set; }

    /// <summary>Without it, no other backup in the bucket is deleted.</summary>
    public VerificationDuty? Verification { get; set; }

    public string CopyId => _upload.Id;

    /// <inheritdoc cref="HistoryUpload.Published"/>
    public HistoryIndex? Published => _history.Published;

    /// <summary>The bucket has all changes that the directory had at this time of the monotonic clock.</summary>
    public long CurrentAtMs { get; private set; } = long.MinValue;

    /// <summary>Uploads the rest after the duty has stopped.</summary>
    public void CatchUp()
    {
        do _dueAt = 0;
        while (TryRound() == Outcome.SnapshotUnfinished);
    }

    public void Dispose()
    {
        _pruningNote.TryWrite(null);
        _lossNote.TryWrite(null);
        _store.Dispose();
    }

    protected override int Step()
    {
        _pruningNote.TryWrite(_upload.PruningFailure);
        _lossNote.TryWrite(_upload.Loss);
        long startMs = Ambient.NowMs, nextAt = startMs + _everyMs;
        Outcome outcome = TryRound();
        if (outcome == Outcome.Current) CurrentAtMs = startMs;
        if (outcome != Outcome.SnapshotUnfinished || _history.HasPublishedEnd) _spool?.NoteUpload(hasSucceeded: outcome != Outcome.Failed);
        if (outcome == Outcome.Failed && Writer?.Use(_history.MakeRoom) is { } stamp)
        {
            Log.Note($"The nodes need the disk, so the history after {TimeText.Of(stamp + 1)} is deleted before its upload. It is read "
                + "again if their logs still have it when the upload goes on. Otherwise the backup has a gap from that time.");
        }

        return outcome switch
        {
            Outcome.SnapshotUnfinished => 0,
            Outcome.Current when _announced is null => RetryMs,
            _ => (int)Math.Max(0, nextAt - Ambient.NowMs),
        };
    }

    private Outcome TryRound()
    {
        try
        {
            return Ambient.NowMs >= _dueAt || Troubles.Any() || _history.HasNews() ? Round() : Outcome.Current;
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            Trouble($"The backup is not being uploaded. {e.Message}", cause: e.InnerException?.Message);
            return Outcome.Failed;
        }
    }

    private Outcome Round()
    {
        long now = Ambient.NowMs;
        if (now >= _listAt)
        {
            _listAt = now + ListEveryMs;
            _upload.ListAgain();
        }

        // Snapshots get their time also when the changes have taken long.
        long? deadline = null;
        bool MayGoOn() => Ambient.NowMs < (deadline ??= Ambient.NowMs + _everyMs);
        Outcome outcome = _history.Round(MayGoOn) ? Outcome.Current : Outcome.SnapshotUnfinished;
        _dueAt = outcome == Outcome.Current ? now + IdleMs : now;
        Recover("The upload goes on.");
        if (_upload.Published is null) return outcome;
        if (_announced != _upload.Address) Log.Good($"The bucket has the backup: {_announced = _upload.Address}");
        if (_ageMs is not { } ageMs || now < _deleteAt) return outcome;
        _deleteAt = now + ListEveryMs;
        _upload.DeleteOthers(ageMs, IsVerified);
        return outcome;
    }

    // The result may be there soon, and would expire before the next listing.
    private bool IsVerified(string copyId)
    {
        if (Verification?.IsVerified(new StoredSnapshot(copyId, Snapshot: null, IsInFolder: false)) == true) return true;
        _deleteAt = Ambient.NowMs + AskAgainMs;
        return false;
    }
}

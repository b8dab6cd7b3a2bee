// backup --continuous: a service whose duties have a thread each, so that none waits for another.
//
//   ReadingDuty        the stream of changes ─▶ segments         by the rules of ReadRefusals
//   SnapshotDuty       the primaries ─▶ snapshots                SnapshotSchedule, SpanEndings
//   RetentionDuty      deletes what is old                       Retention
//   VerificationDuty   reads its successor back first            ReadBack
//   FlushDuty          segments ─▶ flushes.txt                   FlushIndex
//   RoomDuty           watches the disk of a spool               UploadSpool
//   UploadDuty         the directory ─▶ a bucket                 HistoryUpload
//   HealthDuty         files ─▶ "restorable until" ─▶ cluster    Standstill
//
// The rules are pure. The duties share only the SharedWriter, and the first thread prints their lines.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Backup;

public sealed class ContinuousBackup(ClusterRequest request, ClusterLog log, Endpoint endpoint, HistoryFolder folder)
{
    /// <summary>The nodes know a backup by this start of its client's name.</summary>
    public const string NamePrefix = "hexad-backup:";

    private const int PrintEveryMs = 100, StopMs = 5_000, LastReportMs = 1000;

    private readonly List<Task> _threads = [];
    private readonly ServiceLog _log = new(log);
    private readonly long? _everyMs = TimeText.DurationMsOf(request.SnapshotEvery ?? "24h");
    private readonly long? _ageMs = TimeText.DurationMsOf(request.MaxAge ?? "7d");
    private readonly SnapshotRequests _requests = new();
    private volatile string? _trouble, _retentionObstacle;
    private volatile HistoryIndex? _published;

    /// <summary>Its directory.</summary>
    public string Root => folder.Root;

    /// <summary>Whether this run has written to the bucket. Any thread may ask.</summary>
    public bool HasUploaded => _published is not null;

    /// <inheritdoc cref="UploadDuty.CurrentAtMs"/>
    public long UploadCurrentAtMs { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } = long.MinValue;

    /// <summary>Something that fails at present, or has ended it; null for nothing. Any thread may ask.</summary>
    public string? Trouble => _trouble;

    /// <summary>Why the snapshot that is to replace old history cannot be read back, or null. Any thread may ask.</summary>
    public string? RetentionObstacle => _retentionObstacle;

    /// <summary>Whether its run has ended with all of the backup in the bucket.</summary>
    public bool HasUploadedAll { get; private set; }

    /// <summary>Its place in a chain, if the cluster runs it itself.</summary>
    public ChainLink? Link { get; init; }

    /// <summary>What the earlier writers of that chain have reported to the cluster.</summary>
    public IReadOnlyList<RegisteredReader> Predecessors { get; init; } = [];

    /// <summary>The end of the last theft, after which the shared settings are saved again; null if there has been none.</summary>
    public Func<long?> TheftEndUnixMs { get; init; } = static () => null;

    /// <summary>The name under which the cluster lists it, after <see cref="NamePrefix"/>.</summary>
    public string Name { get; init; } = Ambient.HostName.Replace(' ', '-');

    /// <summary>Asks for a snapshot, as <see cref="SnapshotRequests.Poll"/> does. With a bucket, it counts when it is uploaded.</summary>
    public long? PollSnapshot(string name) => _requests.Poll(name, request.Bucket.Address is null ? folder.ReadIndex() : _published);

    /// <summary>Runs until SIGTERM or SIGINT; returns the exit code.</summary>
    public int Run()
    {
        using var stop = new CancellationTokenSource();
        using IDisposable interrupt = Ambient.OnSignal(PosixSignal.SIGINT, stop.Cancel);
        using IDisposable terminate = Ambient.OnSignal(PosixSignal.SIGTERM, stop.Cancel);
        return Run(stop.Token);
    }

    /// <summary>Waits for the threads that a run has left behind, which must end before this process uses the directory again.</summary>
    public void AwaitThreads() => _threads.ForEach(static thread => Ambient.Wait(thread));

    /// <summary>Runs until the token is canceled; returns the exit code.</summary>
    public int Run(CancellationToken stopping)
    {
        log.Console.OutlivesOutput = true;
        if (Fault() is { } fault) return Fail(fault);
        try
        {
            HistoryIndex earlier = folder.Exists ? folder.ReadIndex() : new HistoryIndex([]);
            long ageMs = (request.MaxAge is null ? earlier.MaxAgeMs : null) ?? _ageMs!.Value;
            log.Step($">>> Backing up cluster {endpoint.Host}:{endpoint.Port} to {folder.Root}, with a snapshot every "
                + $"{request.SnapshotEvery ?? "24h"} and a history of {request.MaxAge ?? TextOf(ageMs)}");
            if (request.DryRun) return new PlanRun(request, log).Run(new Plan([]) { IsShown = true });
            using Stream? folderLock = BackupFolder.TryLock(folder.Root);
            if (folderLock is null) return Fail($"Another backup is being written to {folder.Root}. Nothing was changed.");
            folder.RenameForeignDraft(log.Warn);
            folder.Delete(folder.Draft, DeletionReason.Uncommitted);
            using var history = new SharedWriter(folder, _log);
            if (history.Span is { } span) log.Line($"Going on behind position {span.End.Position}.");
            return Serve(history, ageMs, request.MinSnapshots ?? earlier.MinSnapshots, stopping);
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            return Fail($"The backup cannot be written to {folder.Root}: {e.Message}");
        }
    }

    // A pause follows from another trouble, and the operator needs both.
    private static string? TroubleOf(BackupLoop[] duties)
    {
        string? cause = duties.Where(static it => it is not RoomDuty).SelectMany(static it => it.Troubles).Min(StringComparer.Ordinal);
        return duties.OfType<RoomDuty>().SelectMany(static it => it.Troubles).FirstOrDefault() is { } pause ? $"{pause} {cause}" : cause;
    }

    private static string TextOf(long ms) => ms % TimeSpan.MillisecondsPerDay == 0 ? $"{ms / TimeSpan.MillisecondsPerDay}d"
        : ms % TimeSpan.MillisecondsPerHour == 0 ? $"{ms / TimeSpan.MillisecondsPerHour}h"
        : $"{ms / TimeSpan.MillisecondsPerSecond}s";

    // Lets a duty end its step and do some last work. One that waits for a node is left behind after the timeout.
    private bool Finish(Task duty, int timeoutMs, Action lastWork)
    {
        Task<bool> end = Ambient.Start(() =>
        {
            Ambient.Wait(duty);
            lastWork();
            return true;
        });
        _threads.Add(end);
        return Ambient.Wait(end, timeoutMs) && Ambient.ResultOf(end);
    }

    private string? Fault() => _ageMs is null ? $"'{request.MaxAge}' is no age such as 36h or 30d."
        : _everyMs is null ? $"'{request.SnapshotEvery}' is no duration such as 90m or 24h."
        : request.MinSnapshots < 1 ? $"{log.Option("min-snapshots")} takes a number of at least 1."
        : request.PatienceSeconds < 0 ? $"{log.Option("patience")} takes a number of seconds."
        : Files.Exists(new BackupFolder(folder.Root).Manifest) ? $"{folder.Root} has an ordinary backup. Use another directory."
        : null;

    private int Serve(SharedWriter history, long ageMs, int minSnapshots, CancellationToken stopping)
    {
        ChangeSource Source() =>
            new(endpoint, request.Credentials, _log.AdminCommands) { BackupName = NamePrefix + Name, Remembered = () => history.Members };
        using ChangeSource ofReading = Source(), ofSnapshots = Source(), ofHealth = Source();
        var reading = new ReadingDuty(history, ofReading, new ReadRefusals(request.PatienceSeconds * 1000L), _log);
        if (Link is { } link && request.Bucket.Address is not null)
            reading.Continuation = new Continuation(OpenBucket, link, Predecessors, _log);
        var snapshots = new SnapshotDuty(request, history, ofSnapshots, new SnapshotSchedule(_everyMs!.Value, folder), _log)
        {
            TheftEndUnixMs = TheftEndUnixMs,
            Requests = _requests,
        };
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        CancellationToken stopped = stop.Token;
        var verification = new VerificationDuty(folder, OpenBucket, _requests, _log, stopped);
        using UploadDuty? upload = request.Bucket.Address is { } address ? new(address, request, folder, Link, _log) : null;
        upload?.Writer = history;
        upload?.Verification = verification;
        var retention = new RetentionDuty(history, ageMs, minSnapshots, verification, upload, _log);
        BackupLoop[] duties = [reading, snapshots, retention, verification,
            folder.Spool is { } spool ? new RoomDuty(spool, _log) : new FlushDuty(history, _log)];
        if (upload is not null) duties = [.. duties, upload];
        var health = new HealthDuty(history, ofHealth, duties, _log);

        Task<string?>[] running = [.. duties.Append(health).Select(duty => Ambient.Start(() => duty.Run(stopped)))];
        _threads.AddRange(running);
        try
        {
            while (!stopped.IsCancellationRequested && !running.Any(static duty => duty.IsCompleted))
            {
                Ambient.SleepUnlessCanceled(PrintEveryMs, stopped);
                _log.Print();
                if (upload is not null) (_published, UploadCurrentAtMs) = (upload.Published, upload.CurrentAtMs);
                _trouble = TroubleOf(duties);
                _retentionObstacle = verification.Obstacle;
            }
        }
        finally
        {
            stop.Cancel();
        }

        if (running.Where(static duty => duty.IsCompleted).Select(Ambient.ResultOf).OfType<string>().FirstOrDefault() is { } error)
            return Fail(error);
        if (!Finish(running[0], StopMs, reading.CatchUp)) _log.Note("The backup has not caught up. Its next run reads the rest.");
        history.Use(static writer => writer.Commit());
        HasUploadedAll = upload is not null && Finish(running[^2], StopMs, upload.CatchUp) && !upload.Troubles.Any();
        if (upload is not null && !HasUploadedAll) _log.Note("The bucket does not have all of the backup. Its next run uploads the rest.");
        Finish(running[^1], LastReportMs, () => health.Report());
        _log.Print();
        string times = string.Join(",\n  and ", folder.ReadIndex().Covering.Select(static span => span.Times));
        if (times.Length > 0) log.Good($"[OK] Stopped. The backup covers the times {times}.");
        else log.Warn("*** Stopped. The backup covers no time yet, so nothing can be restored from it.");
        return 0;
    }

    private Envelope OpenBucket() => BucketAccess.Open(request.Bucket.Address!, request.Bucket, log);

    private int Fail(string text)
    {
        _trouble = text;
        _log.Print();
        log.Bad($"[ERR] {text}");
        return 1;
    }
}

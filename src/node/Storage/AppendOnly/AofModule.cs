// The append-only file (AOF): every change of the data, in order, on disk.
//
//   start:     manifest ─▶ AofLoad ─▶ AofWriter continues the last increment
//   running:   command ─▶ propagation ─▶ AofWriter ─▶ increment N
//   rewrite:   snapshot ─▶ base N+1            at the same moment AofWriter switches to increment N+1
//              manifest := base N+1, increment N+1
//   rotation:  AofWriter switches to the next increment without a new base, so that the log of changes has small files
using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Persistence.Aof;
using Hexad.Persistence.Rdb;
using Hexad.Replication;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>The append-only file of a node.</summary>
public sealed class AofModule : IModule
{
    private const int RetryMs = 1000;
    private const int MaxRetryMs = 60_000, MaxRetryMsWithoutWrites = 5_000;
    private const int UnnoticedMs = 200, MaxIncrementShare = 512;
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly Functions _functions;
    private readonly StorageModule _storage;
    private readonly AofFiles _files;
    private readonly PauseSwitch _pause;
    private readonly NextIncrement _next;
    private readonly RewriteTurns _turns;
    private AofLoad? _load;
    private SnapshotFile? _rewrite;
    private MonotonicMs _retryAt = new(long.MaxValue);
    private MonotonicMs _rewriteStartedAt, _rotateAt;
    private bool _hasForeignBase;
    private bool _isFinished;
    private string _error = "";
    private string? _keepIn;
    private string _keptIn = "";
    private long _otherBytes;
    private long _bytesAfterRewrite;
    private long _lastRewriteSeconds = -1;
    private long _rewrites;
    private long _failedCommands;
    private bool _acceptsFailedCommands;
    private bool _isJsonSourceGuessed;
    private int _failures;

    public AofModule(NodeState node, ServingModule serving, Functions functions, StorageModule storage)
    {
        (_node, _serving, _functions, _storage) = (node, serving, functions, storage);
        Writer = new AofWriter(node, serving, storage, Safer, Failed);
        _files = new AofFiles(node, storage, () => storage.DataHistory.LogAdvanced(), Writer.Fail);
        _next = new NextIncrement(_files, Writer);
        _turns = new RewriteTurns(node, storage);
        _pause = new PauseSwitch(serving.Pause, "append_only_file");
        serving.Sinks.Add(Writer);
        serving.MemoryUsers.Add(Writer);
        serving.Commit.Log = Writer;
    }

    /// <summary>Writes commands.</summary>
    public AofWriter Writer { get; }

    /// <summary>The mode, and the stage of the rewrite.</summary>
    public AofState State { get; } = new();

    /// <summary>Whether the files are being loaded.</summary>
    public bool IsLoading => _load is not null;

    /// <summary>Where the loaded files end in the replication history.</summary>
    public ReplicationPlace LoadedPlace
    {
        get
        {
            ReplicationPlace place = (_load?.Place ?? default) with { IsFromLog = true, IsIncomplete = _failedCommands > 0 };
            // A node that notes places has written a base. If that has been removed, any number of keys are missing.
            return _files.Manifest.Base is null && !place.Id.IsNone ? place with { Id = default, IsIncomplete = true } : place;
        }
    }

    /// <summary>Until <see cref="Begin"/>: what the loaded files have of the replication stream.</summary>
    public LoggedStream? LoadedStream => _load?.Stream;

    /// <summary>Whether the data lacks commands that have failed when the files were loaded.</summary>
    public bool HasFailedCommands => _failedCommands > 0;

    /// <summary>Whether the files have data that is gone from memory, for a copy that has not arrived. A rewrite keeps them then.</summary>
    public bool IsOnlyCopy { get; set; }

    /// <summary>The number of rewrites that have succeeded, and of those that have failed since the last of them.</summary>
    public (long Done, long Failed) RewriteCounts => (_rewrites, _failures);

    /// <summary>Whether a rewrite is in progress, or begins as soon as its folder and its first file are there.</summary>
    public bool IsRewriting => State.Stage != RewriteStage.Idle;

    /// <summary>
    /// Whether the first base of the current data is not on disk yet: a node that ends now would start with older data, or none.
    /// </summary>
    public bool LacksBase => State.IsOn && !LeadsHere;

    /// <summary>Whether that base is due to a start or a full copy, not to CONFIG SET, and no attempt to write it has failed.</summary>
    public bool IsWritingOwnBase => LacksBase && State.Mode == AofMode.On && _failures == 0;

    /// <summary>Whether the files on disk lead up to the end of what has been synced. Not so before the first base is complete.</summary>
    public bool IsComplete => LeadsHere && _files.IsSaved;

    /// <inheritdoc/>
    public MonotonicMs NextWake => Writer.NextWake < _retryAt ? Writer.NextWake : _retryAt;

    private NodeOptions Options => _node.Options;

    /// <summary>See <see cref="AofFiles.ManifestPath"/>.</summary>
    public string ManifestPath => _files.ManifestPath;

    /// <summary>The files, for the log of changes.</summary>
    public AofFiles Files => _files;

    private long CurrentBytes => _otherBytes + (Writer.IsOpen ? Writer.FileBytes : 0);

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick()
    {
        Writer.Tick();
        if (_node.Now.Monotonic >= _retryAt) Retry();
        else if (!IsRewriting && (State.IsScheduled || HasGrown) && _retryAt.Value == long.MaxValue) TryRewrite();
    }

    /// <summary>
    /// Loads the files, for a node that starts. <paramref name="then"/> gets false if there are none, and nothing if they are damaged.
    /// </summary>
    public void Load(Action<bool> then) => _files.Open(() =>
    {
        if (_files.Manifest.Files.Count == 0) then(false);
        else LoadFiles(() => then(true));
    });

    /// <summary>Warns if a node starts without the append-only file of an earlier run, which is among the names in its folder.</summary>
    public void WarnIfIgnored(string[] names)
    {
        if (Options.AppendOnly || Array.IndexOf(names, Options.AppendDirName) < 0) return;
        _node.Host.Log(LogLevel.Warning, $"{_files.Folder} is not loaded, because appendonly is no. It may have newer data than " +
            $"{Options.DumpFileName}. To load it, start the node with appendonly yes: CONFIG SET appendonly yes would overwrite it.");
    }

    /// <summary>See <see cref="AofFiles.Take"/>.</summary>
    public void Prepare(Action<string?> then) => _files.Take(then);

    /// <summary>
    /// Begins to write, after the data has been loaded from the files or, if there are none, from a snapshot: then the data is saved as the
    /// first base. Writes wait until little data has been saved, and with "always" for any.
    /// </summary>
    public void Begin()
    {
        State.Start();
        OptionsChanged();
        AofManifest manifest = _files.Manifest;
        if (manifest.Files.Count == 0)
        {
            PauseWrites(Options.AppendFsync == AppendFsync.Always ? new MonotonicMs(long.MaxValue) : _node.Now.Monotonic + UnnoticedMs);
            Rewrite(atOnce: true);
            return;
        }

        // What has been loaded may be damaged or only in the kernel's memory, so neither this increment nor a new one may follow it.
        if (_files.HasUnsynced || _load!.HasUnsynced || IsSalvaged)
        {
            RefuseWrites($"{(IsSalvaged ? "it is damaged" : "a sync has failed before this start")}, so the file is being rewritten");
            _load = null;
            Rewrite(atOnce: true);
            return;
        }

        if (manifest.LastIncrement is { } last)
        {
            Writer.Open(_files.PathOf(last.Name), _load!.LastFile);
            _otherBytes = _load.LoadedBytes - _load.LastFile.Length;
            if (_files.LacksSum) _files.Save(manifest);
        }
        else
        {
            AofFile first = _files.NextIncrement;
            _files.Create(first, static _ => { });
            Writer.Open(_files.PathOf(first.Name));
            _files.Save(manifest.WithIncrement(first));
            _otherBytes = _load!.LoadedBytes;
        }

        _hasForeignBase = _load.Authors.NeedsNotes;
        byte[] source = _load.Authors.SourceNote;
        if (_hasForeignBase || source.Length > 0) Writer.MarkAsOwn();
        Writer.Note(source);
        _load = null;
        _bytesAfterRewrite = CurrentBytes;
    }

    /// <summary>Options have changed, or the node starts.</summary>
    public void OptionsChanged()
    {
        if (_storage.Persistence.IsReady && Options.AppendOnly != State.IsOn)
        {
            if (Options.AppendOnly) State.SwitchOn();
            else Stop();
        }

        // With "always", only an append is followed by a sync: what was appended before has to be synced now.
        if (Options.AppendFsync == AppendFsync.Always && Writer.Synced < Writer.End) Writer.Flush();
        if (!Options.AppendPreallocate) Writer.CutZeros();
        _files.RemoveHistory();
    }

    /// <summary>CONFIG SET dir: the next file is in another folder, which has to be taken first.</summary>
    public void FolderMoved() => _files.Leave();

    /// <summary>
    /// The data is another than that of the files, after a full synchronization: they begin anew with a snapshot. With "always", the node
    /// accepts no writes before that, if it becomes a primary.
    /// </summary>
    public void DataReplaced()
    {
        _isJsonSourceGuessed = false;
        (_failedCommands, _acceptsFailedCommands, IsOnlyCopy) = (0, false, false);
        if (!State.IsOn) return;
        if (Options.AppendFsync == AppendFsync.Always) PauseWrites(new MonotonicMs(long.MaxValue));
        CancelRewrite("the data has been replaced");
        Writer.Close();
        State.Schedule();
    }

    /// <summary>The files may have writes that the next base lacks, so the next rewrite keeps them in a subdirectory.</summary>
    public void KeepFiles()
    {
        if (_files.Manifest.Files.Count > 0) _keepIn = $"kept-{_node.Now.Wall.Value}";
    }

    /// <summary>An operator goes on without the commands that have failed.</summary>
    public void AcceptFailedCommands() => (_failedCommands, _acceptsFailedCommands) = (0, false);

    /// <summary>The same when a new base is on disk. Until then, the next start would fail at them again.</summary>
    public void AcceptFailedCommandsAfterRewrite() => _acceptsFailedCommands = HasFailedCommands;

    /// <summary>
    /// BGREWRITEAOF: false if the rewrite has to wait. Works without an append-only file too, and then makes a base alone.
    /// </summary>
    public bool Rewrite(bool atOnce)
    {
        State.Schedule();
        if (_files.IsTaken || IsRewriting) return atOnce && TryRewrite();
        long attempt = State.Enter(RewriteStage.TakingDirectory);
        Prepare(fault =>
        {
            if (attempt != State.Attempt) return;
            if (fault is null) State.Repeat();
            else RewriteFailed(fault);
            if (fault is null) TryRewrite();
        });
        return atOnce && !HasToWait;
    }

    /// <summary>Continues with another increment if the present one has this length.</summary>
    public void RotateAt(long bytes)
    {
        if (Writer.FileBytes < Math.Max(bytes, CurrentBytes / MaxIncrementShare) || _next.IsPreparing || !MayRotate) return;
        _next.Prepare(needsSpace: true, (next, fault) =>
        {
            if (fault is null && MayRotate) SwitchTo(next);
            if (fault is null) return;
            _node.Host.Log(LogLevel.Warning, $"The append-only file continues in {Writer.Path}, since no other can be begun: {fault}");
            _rotateAt = _node.Now.Monotonic + MaxRetryMs;
        });
    }

    /// <summary>Puts everything on disk before the node ends.</summary>
    public void Finish(Action then)
    {
        _isFinished = true;
        if (!Writer.IsOpen || Writer.HasFailed)
        {
            then();
            return;
        }

        _node.Host.Log(LogLevel.Notice, "Calling fsync() on the AOF file.");
        string path = Writer.Path;
        if (_hasForeignBase || JsonPlan.HasRunCommands(_node.Databases)) Writer.MarkAsOwn();
        if (Writer.IsMarked) Writer.Note(LogAuthors.EndNote);
        Writer.NotePlace();
        Writer.Close();
        _files.Sync(path, work =>
        {
            if (work.Fault != FileFault.None) Writer.Fail(work);
            Writer.AfterBackgroundSync(then);
        });
    }

    /// <summary>DEBUG LOADAOF: replaces the data by that of the files. As Redis, the node ends if they cannot be loaded.</summary>
    public void Reload(Action then)
    {
        Writer.Flush();
        Writer.CutZeros();
        LoadFiles(() =>
        {
            _load = null;
            then();
        });
    }

    /// <summary>Lines of INFO persistence.</summary>
    public void AddInfo(InfoText text)
    {
        text.Line("aof_enabled", State.IsOn);
        // A backup copies the directory when this is 0, so no file of the log may vanish after that. A first base replaces no log, and is
        // over when WAITAOF counts it.
        bool isRemoving = _files.IsRemovingHistory && State.Outcome != RewriteOutcome.FirstBase;
        text.Line("aof_rewrite_in_progress", IsRewriting || isRemoving || (State.IsScheduled && !HasToWait));
        text.Line("aof_rewrite_scheduled", State.IsScheduled && !IsRewriting && HasToWait);
        text.Line("aof_last_rewrite_time_sec", _lastRewriteSeconds);
        text.Line("aof_current_rewrite_time_sec", IsRewriting ? (_node.Now.Monotonic - _rewriteStartedAt) / 1000 : -1);
        text.Line("aof_last_bgrewrite_status", State.Outcome == RewriteOutcome.Failed ? "err" : "ok");
        text.Line("aof_rewrites", _rewrites);
        text.Line("aof_rewrites_consecutive_failures", _failures);
        text.Line("aof_last_write_status", _error.Length > 0 ? "err" : "ok");
        text.Line("aof_last_cow_size", 0);
        text.Line("aof_load_failed_commands", _failedCommands);
        text.Line("aof_load_json_source_guessed", _isJsonSourceGuessed ? 1 : 0);
        if (_keptIn.Length > 0) text.Line("aof_kept_directory", $"{Options.AppendDirName}/{_keptIn}");
        text.Line("module_fork_in_progress", 0);
        text.Line("module_fork_last_cow_size", 0);
        if (!State.IsOn) return;
        text.Line("aof_current_size", CurrentBytes);
        text.Line("aof_base_size", _bytesAfterRewrite);
        text.Line("aof_pending_rewrite", 0);
        text.Line("aof_buffer_length", Writer.BufferedBytes);
        text.Line("aof_pending_bio_fsync", Writer.PendingSyncs);
        text.Line("aof_delayed_fsync", Writer.DelayedSyncs);
    }

    // Whether the files that the manifest names lead up to this moment. After an error, they do again when there is a new base.
    private bool LeadsHere => Writer.IsOpen && Writer.Path == _files.LastIncrementPath;

    private bool IsSalvaged => _storage.Damage.State == DamageState.Tolerated;

    private bool IsIntact => LeadsHere && !Writer.HasFailed;

    // An operator switches automatic rewrites off in order to copy the directory, so no file may be added then.
    private bool MayRotate => IsIntact && _files.IsSaved && !Writer.IsShortOfSpace && !_node.IsLoading && Options.AutoRewritePercent > 0
        && _node.Now.Monotonic >= _rotateAt;

    private bool HasGrown => _turns.MayBegin(CurrentBytes, _bytesAfterRewrite);

    // Another snapshot is on its way, the data is not complete, or the node ends.
    private bool HasToWait => _storage.Persistence.IsLoading || _storage.Persistence.IsSnapshotting || _storage.Persistence.IsSaving
        || !_node.Databases.CanStartWalk || _storage.ArrivingValues.Count > 0 || _isFinished;

    private void LoadFiles(Action then)
    {
        _node.Databases.SetIncoming(exists: true);
        _load = new AofLoad(_node, _serving, _functions, _storage, _files.Folder, _files.Manifest.ToLoad, fault =>
        {
            _failedCommands = _load!.FailedCommands + (IsSalvaged && !_storage.Persistence.IsReady ? 1 : 0);
            _isJsonSourceGuessed = _load.Authors.IsGuessed;
            if (HasFailedCommands) KeepFiles();
            if (fault is null && _node.Databases is { Settings.ClusterMode: false, IncomingCount: > 0 and var count })
            {
                _node.Host.Log(LogLevel.Warning,
                    $"{count} keys are not loaded: the files are those of a cluster node, and end before the move of their slots to it.");
            }

            _node.Databases.SetIncoming(exists: false);
            if (fault is not null) LoadedStream?.Dispose();
            if (fault is null) then();
            else if (_storage.Damage.IsSupervised) _load.CheckFailedFile(isIntact => RefuseFile(fault, isIntact));
            else _storage.Damage.Refuse(_load.FilePath, fault);
        });
        _load.Next();
    }

    private void RefuseFile(string fault, bool isIntact)
    {
        if (isIntact) _storage.Damage.RefuseIntact(fault);
        else _storage.Damage.Refuse(_load!.FilePath, fault);
    }

    // ---- Rewriting ----

    private bool TryRewrite()
    {
        if (!_files.IsTaken || IsRewriting || HasToWait) return false;
        _retryAt = new MonotonicMs(long.MaxValue);
        if (!State.IsOn)
        {
            BeginRewrite(null);
            return true;
        }

        // The increment of an attempt that has failed goes first: the new base has its writes, and may need its space.
        if (!LeadsHere) Writer.Close();
        _files.DeleteUnlisted();
        State.Enter(RewriteStage.CreatingIncrement);
        _next.Cancel();
        // A member of a durable shard confirms nothing, not even for reads, until the next increment has a note. It must not give up
        // the space that is reserved for the present one in exchange for none.
        _next.Prepare(needsSpace: IsIntact && _node.IsDurableMember && Options.AppendFsync == AppendFsync.Always, (next, fault) =>
        {
            if (fault is not null) RewriteFailed(fault);
            else if (HasToWait) State.Repeat();
            else BeginRewrite(next);
        });
        return true;
    }

    private void SwitchTo(AofFile next)
    {
        _otherBytes += Writer.FileBytes + Writer.BufferedBytes;
        Writer.SwitchTo(_files.PathOf(next.Name));
        _files.Save(_files.Manifest.WithIncrement(next));
    }

    private void BeginRewrite(AofFile? next)
    {
        bool isRdb = Options.AppendRdbPreamble || State.Request == RewriteRequest.ScheduledAsRdb || _node.KeySlots.HasGroups;
        State.Enter(RewriteStage.WritingBase);
        _rewriteStartedAt = _node.Now.Monotonic;
        // Without an open file, or after an error, the files on disk do not lead up to this moment. They stay until the base is complete.
        if (next is null) _otherBytes = 0;
        else if (IsIntact) SwitchTo(next);
        else
        {
            _files.UseUnlisted(next);
            Writer.Open(_files.PathOf(next.Name));
        }

        if (IsOnlyCopy && _keepIn is null) KeepFiles();
        var attempt = new Attempt(State.Attempt, _files.NextBase(isRdb), next, _keepIn, _otherBytes, IsOnlyCopy);
        _rewrite = new SnapshotFile(_node, _storage, _files.PathOf(attempt.Base.Name), "base", Options.AppendIncrementalFsync,
            fault => Rewritten(fault, attempt));
        _node.Host.Log(LogLevel.Notice, "Background append only file rewriting started");
        if (isRdb)
        {
            RdbFacts facts = _storage.DataHistory.DescribeData();
            facts.IsAofBase = true;
            _storage.Persistence.TryBeginSnapshot(facts, _storage.Persistence.WantedForm, withData: true, [_rewrite]);
        }
        else _storage.Persistence.BeginCommands(_rewrite);
    }

    private void Rewritten(string? fault, Attempt attempt)
    {
        if (attempt.Number != State.Attempt) return;
        (long bytes, _rewrite) = (_rewrite!.Length, null);
        _lastRewriteSeconds = (_node.Now.Monotonic - _rewriteStartedAt) / 1000;
        if (fault == BaseCommands.NeedsRdb)
        {
            _node.Host.Log(LogLevel.Notice, $"The base of the append only file is written as RDB instead of commands: {fault}");
            State.Repeat(asRdb: true);
        }
        else if (fault is not null || attempt.KeepIn is null) Prepared(fault);
        else _files.PrepareKeeping(attempt.KeepIn, attempt.Base, attempt.Increment, Prepared);

        void Prepared(string? error)
        {
            if (attempt.Number != State.Attempt) return;
            if (error is null) UseBase(attempt, bytes);
            else RewriteFailed(error);
        }
    }

    private void UseBase(Attempt attempt, long bytes)
    {
        if (attempt.KeepIn is { } keepIn)
        {
            (_keptIn, _keepIn) = (keepIn, _keepIn == keepIn ? null : _keepIn);
            _node.Host.Log(LogLevel.Warning,
                $"The previous append-only file may have writes that the data lacks. It is kept in {_files.PathOf(keepIn)}.");
        }

        bool isFirstBase = LacksBase;
        State.Enter(RewriteStage.SavingManifest);
        _files.Save(_files.Manifest.WithBase(attempt.Base, attempt.Increment, attempt.KeepIn), isSaved =>
        {
            if (attempt.Number == State.Attempt && !isSaved) State.Fail();
            // Failed, or cancelled meanwhile: the files do not have the present data.
            if (attempt.Number != State.Attempt) return;
            State.Complete(isFirstBase, hasIncrement: attempt.Increment is not null);
            _otherBytes += bytes - attempt.ReplacedBytes;
            (_bytesAfterRewrite, _failures, _hasForeignBase) = (CurrentBytes, 0, false);
            _rewrites++;
            IsOnlyCopy &= !attempt.IsOfEmptiedMemory;
            if (_acceptsFailedCommands) GoOnWithoutFailedCommands();
            _node.Host.Log(LogLevel.Notice, "Background AOF rewrite finished successfully");
            if (!Writer.HasFailed && !Writer.IsShortOfSpace) Recover();
            _pause.End();
        });
    }

    private void GoOnWithoutFailedCommands()
    {
        AcceptFailedCommands();
        _storage.DataHistory.WritesGivenUp();
    }

    private void RewriteFailed(string fault)
    {
        State.Fail();
        _failures++;
        _node.Host.Log(LogLevel.Warning, $"Background AOF rewrite failed: {fault}");
        if (!State.IsOn) return;
        if (LacksBase)
        {
            // No file would keep the writes, also not those that have waited for the base.
            RefuseWrites(fault);
            _pause.End();
        }

        int maxMs = _error.Length > 0 ? MaxRetryMsWithoutWrites : MaxRetryMs;
        _retryAt = _node.Now.Monotonic + Math.Min(maxMs, RetryMs << Math.Min(_failures, 6));
    }

    private void CancelRewrite(string why)
    {
        State.Cancel();
        _next.Cancel();
        if (_rewrite is not { } cancelled) return;
        _node.Host.Log(LogLevel.Notice, $"Cancelling the AOF rewrite: {why}");
        // Not a failure, after which the next one would have to wait.
        _rewrite = null;
        cancelled.Abort(why);
    }

    private void Stop()
    {
        CancelRewrite("the append-only file is disabled");
        State.SwitchOff();
        Writer.Close();
        _files.DeleteUnlisted();
        _files.Leave();
        _retryAt = new MonotonicMs(long.MaxValue);
        _pause.End();
        Recover();
        _storage.DataHistory.LogAdvanced();
    }

    private void PauseWrites(MonotonicMs until) => _pause.Begin(PauseScope.Writes, until);

    // ---- Errors ----

    private void Safer()
    {
        _storage.DataHistory.LogAdvanced();
        bool isWell = !Writer.HasFailed && !Writer.IsShortOfSpace && Writer.End == Writer.Safe;
        if (_error.Length > 0 && isWell && LeadsHere) Recover();
    }

    private void Failed(FileWork work)
    {
        RefuseWrites(work.Error);
        if (Writer.HasFailed) _serving.Commit.DropUnsafe();
        if (Options.AppendOnly) _retryAt = _node.Now.Monotonic + RetryMs;
    }

    private void RefuseWrites(string error)
    {
        if (_error != error) _node.Host.Log(LogLevel.Warning, $"Error writing to the AOF file: {error}");
        // No later write goes to the file, and nothing would end the refusal.
        if (!Options.AppendOnly) return;
        _error = error;
        _serving.Refusals.LogError = error;
        _node.Set(NodeConditions.AofFailed, true);
    }

    private void Retry()
    {
        _retryAt = new MonotonicMs(long.MaxValue);
        if (Writer.State == WriterState.DiskFull) Writer.Retry();
        else if (Writer.IsShortOfSpace && !Writer.HasFailed) Writer.Space.Reserve();
        else if (!TryRewrite()) _retryAt = _node.Now.Monotonic + RetryMs;
    }

    private void Recover()
    {
        if (_error.Length == 0) return;
        _error = "";
        _node.Set(NodeConditions.AofFailed, false);
        _node.Host.Log(LogLevel.Warning, "AOF write error looks solved, Redis can write again.");
    }

    private sealed record Attempt(
        long Number, AofFile Base, AofFile? Increment, string? KeepIn, long ReplacedBytes, bool IsOfEmptiedMemory);
}

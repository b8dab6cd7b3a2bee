// The append-only file (AOF): every change of the data, in order, on disk.
//
//   start:     manifest ─▶ AofLoad ─▶ AofWriter continues the last increment
//   running:   command ─▶ propagation ─▶ AofWriter ─▶ increment N
//   rewrite:   snapshot ─▶ base N+1            at the same moment AofWriter switches to increment N+1
//              manifest := base N+1, increment N+1
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Persistence.Aof;
using Hexad.Persistence.Rdb;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>The append-only file of a node.</summary>
public sealed class AofModule : IModule
{
    private const int RetryMs = 1000;
    private const int MaxRetryMs = 60_000, MaxRetryMsWithoutWrites = 5_000;
    private const int UnnoticedMs = 200;
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly Functions _functions;
    private readonly StorageModule _storage;
    private readonly AofFiles _files;
    private readonly PauseSwitch _pause;
    private AofLoad? _load;
    private SnapshotFile? _rewrite;
    private object? _preparation;
    private MonotonicMs _retryAt = new(long.MaxValue);
    private MonotonicMs _rewriteStartedAt;
    private bool _isOn;
    private bool _isScheduled;
    private bool _isSwitchingOn;
    private bool _hasForeignBase;
    private bool _needsRdb;
    private bool _isFinished;
    private bool _wasFirstBase;
    private bool _lastRewriteFailed;
    private string _error = "";
    private string? _keepIn;
    private string _keptIn = "";
    private long _otherBytes;
    private long _bytesAfterRewrite;
    private long _lastRewriteSeconds = -1;
    private long _rewrites;
    private long _failedCommands;
    private bool _acceptsFailedCommands;
    private bool _isBaseOfEmptiedMemory;
    private bool _isJsonSourceGuessed;
    private int _failures;

    public AofModule(NodeState node, ServingModule serving, Functions functions, StorageModule storage)
    {
        _node = node;
        _serving = serving;
        _functions = functions;
        _storage = storage;
        Writer = new AofWriter(node, serving, storage, Safer, Failed);
        _files = new AofFiles(node, storage, () => storage.DataHistory.LogAdvanced(), Writer.Fail);
        _pause = new PauseSwitch(serving.Pause, "append_only_file");
        serving.Sinks.Add(Writer);
        serving.MemoryUsers.Add(Writer);
        serving.Commit.Log = Writer;
    }

    /// <summary>Writes commands.</summary>
    public AofWriter Writer { get; }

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

    /// <summary>Whether the data lacks commands that have failed when the files were loaded.</summary>
    public bool HasFailedCommands => _failedCommands > 0;

    /// <summary>Whether the files have data that is gone from memory, for a copy that has not arrived. A rewrite keeps them then.</summary>
    public bool IsOnlyCopy { get; set; }

    /// <summary>The number of rewrites that have succeeded, and of those that have failed since the last of them.</summary>
    public (long Done, long Failed) RewriteCounts => (_rewrites, _failures);

    /// <summary>Whether a rewrite is in progress, or begins as soon as its folder and its first file are there.</summary>
    public bool IsRewriting => _rewrite is not null || _preparation is not null;

    /// <summary>
    /// Whether the first base of the current data is not on disk yet: a node that ends now would start with older data, or none.
    /// </summary>
    public bool LacksBase => _isOn && !LeadsHere;

    /// <summary>Whether that base is due to a start or a full copy, not to CONFIG SET, and no attempt to write it has failed.</summary>
    public bool IsWritingOwnBase => LacksBase && !_isSwitchingOn && _failures == 0;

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
        else if (!IsRewriting && (_isScheduled || HasGrown) && _retryAt.Value == long.MaxValue) TryRewrite();
    }

    /// <summary>
    /// Loads the files, for a node that starts. <paramref name="then"/> gets false if there are none. The node ends if they are damaged.
    /// </summary>
    public void Load(Action<bool> then) => _files.Open(() =>
    {
        if (_files.Manifest.Files.Count == 0) then(false);
        else LoadFiles(fault =>
        {
            if (fault is null) then(true);
            else EndNode(fault);
        });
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
        _isOn = true;
        OptionsChanged();
        AofManifest manifest = _files.Manifest;
        if (manifest.Files.Count == 0)
        {
            PauseWrites(Options.AppendFsync == AppendFsync.Always ? new MonotonicMs(long.MaxValue) : _node.Now.Monotonic + UnnoticedMs);
            _isScheduled = true;
            TryRewrite();
            return;
        }

        // What has been loaded may be only in the kernel's memory, so neither this increment nor a new one may follow it.
        if (_files.HasUnsynced || _load!.HasUnsynced)
        {
            RefuseWrites("a sync has failed before this start, so the file is being rewritten");
            (_load, _isScheduled) = (null, true);
            TryRewrite();
            return;
        }

        if (manifest.LastIncrement is { } last)
        {
            Writer.Open(_files.PathOf(last.Name), _load!.LastFileBytes);
            _otherBytes = _load.LoadedBytes - _load.LastFileBytes;
        }
        else
        {
            AofFile first = _files.NextIncrement;
            _files.Create(first, static _ => { });
            Writer.Open(_files.PathOf(first.Name), 0);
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
        if (_storage.Persistence.IsReady && Options.AppendOnly != _isOn)
        {
            _isOn = Options.AppendOnly;
            _isScheduled = _isSwitchingOn = _isOn;
            if (!_isOn) Stop();
        }

        // With "always", only an append is followed by a sync: what was appended before has to be synced now.
        if (Options.AppendFsync == AppendFsync.Always && Writer.Synced < Writer.End) Writer.Flush();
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
        if (!_isOn) return;
        if (Options.AppendFsync == AppendFsync.Always) PauseWrites(new MonotonicMs(long.MaxValue));
        CancelRewrite("the data has been replaced");
        Writer.Close();
        _isScheduled = true;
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
        _isScheduled = true;
        if (_files.IsTaken) return atOnce && TryRewrite();
        _preparation = new object();
        Prepare(fault =>
        {
            _preparation = null;
            if (fault is not null) RewriteFailed(fault);
            else TryRewrite();
        });
        return atOnce && !HasToWait;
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
        LoadFiles(fault =>
        {
            _load = null;
            if (fault is null) then();
            else EndNode(fault);
        });
    }

    /// <summary>Lines of INFO persistence.</summary>
    public void AddInfo(InfoText text)
    {
        text.Line("aof_enabled", _isOn);
        // A backup copies the directory when this is 0, so no file of the log may vanish after that. A first base replaces no log, and is
        // over when WAITAOF counts it.
        text.Line("aof_rewrite_in_progress", IsRewriting || (_files.IsRemovingHistory && !_wasFirstBase) || (_isScheduled && !HasToWait));
        text.Line("aof_rewrite_scheduled", _isScheduled && !IsRewriting && HasToWait);
        text.Line("aof_last_rewrite_time_sec", _lastRewriteSeconds);
        text.Line("aof_current_rewrite_time_sec", IsRewriting ? (_node.Now.Monotonic - _rewriteStartedAt) / 1000 : -1);
        text.Line("aof_last_bgrewrite_status", _lastRewriteFailed ? "err" : "ok");
        text.Line("aof_rewrites", _rewrites);
        text.Line("aof_rewrites_consecutive_failures", _failures);
        text.Line("aof_last_write_status", _error.Length > 0 ? "err" : "ok");
        text.Line("aof_last_cow_size", 0);
        text.Line("aof_load_failed_commands", _failedCommands);
        text.Line("aof_load_json_source_guessed", _isJsonSourceGuessed ? 1 : 0);
        if (_keptIn.Length > 0) text.Line("aof_kept_directory", $"{Options.AppendDirName}/{_keptIn}");
        text.Line("module_fork_in_progress", 0);
        text.Line("module_fork_last_cow_size", 0);
        if (!_isOn) return;
        text.Line("aof_current_size", CurrentBytes);
        text.Line("aof_base_size", _bytesAfterRewrite);
        text.Line("aof_pending_rewrite", 0);
        text.Line("aof_buffer_length", Writer.BufferedBytes);
        text.Line("aof_pending_bio_fsync", Writer.PendingSyncs);
        text.Line("aof_delayed_fsync", Writer.DelayedSyncs);
    }

    // Whether the files that the manifest names lead up to this moment. After an error, they do again when there is a new base.
    private bool LeadsHere => Writer.IsOpen && Writer.Path == _files.LastIncrementPath;

    private bool HasGrown =>
        Options.AutoRewritePercent > 0 && CurrentBytes > Options.AutoRewriteMinBytes
        && (CurrentBytes - _bytesAfterRewrite) * 100 / Math.Max(1, _bytesAfterRewrite) >= Options.AutoRewritePercent;

    // Another snapshot is on its way, the data is not complete, or the node ends.
    private bool HasToWait => _storage.Persistence.IsLoading || _storage.Persistence.IsSnapshotting || _storage.Persistence.IsSaving
        || !_node.Databases.CanStartWalk || _storage.ArrivingValues.Count > 0 || _isFinished;

    private void LoadFiles(Action<string?> then)
    {
        _node.Databases.SetIncoming(exists: true);
        _load = new AofLoad(_node, _serving, _functions, _storage, _files.Folder, _files.Manifest.ToLoad, fault =>
        {
            _failedCommands = _load!.FailedCommands;
            _isJsonSourceGuessed = _load.Authors.IsGuessed;
            if (HasFailedCommands) KeepFiles();
            if (fault is null && _node.Databases is { Settings.ClusterMode: false, IncomingCount: > 0 and var count })
            {
                _node.Host.Log(LogLevel.Warning,
                    $"{count} keys are not loaded: the files are those of a cluster node, and end before the move of their slots to it.");
            }

            _node.Databases.SetIncoming(exists: false);
            then(fault);
        });
        _load.Next();
    }

    private void EndNode(string fault)
    {
        _node.Host.Log(LogLevel.Warning, fault);
        _node.Host.Exit(1);
    }

    // ---- Rewriting ----

    private bool TryRewrite()
    {
        if (!_files.IsTaken || IsRewriting || HasToWait) return false;
        _retryAt = new MonotonicMs(long.MaxValue);
        if (!_isOn)
        {
            BeginRewrite(null);
            return true;
        }

        // The increment of an attempt that has failed goes first: the new base has its writes, and may need its space.
        if (!LeadsHere) Writer.Close();
        _files.DeleteUnlisted();
        // If it cannot be created, the present increment is continued.
        object preparation = _preparation = new object();
        AofFile next = _files.NextIncrement;
        _files.Create(next, fault =>
        {
            // A member of a durable shard confirms nothing, not even for reads, until the next increment has a note. It must not give up
            // the space that is reserved for the present one in exchange for none.
            bool needsNote = _node.IsDurableMember && Options.AppendFsync == AppendFsync.Always;
            if (fault is null && needsNote && LeadsHere && !Writer.HasFailed) _files.Reserve(next, Prepared);
            else Prepared(fault);
        });
        return true;

        void Prepared(string? fault) => Writer.AfterBackgroundSync(() =>
        {
            // Cancelled meanwhile: the node may use another directory by now.
            if (_preparation != preparation) return;
            _preparation = null;
            if (fault is not null) RewriteFailed(fault);
            else if (HasToWait) _isScheduled = true;
            else BeginRewrite(next);
        });
    }

    private void BeginRewrite(AofFile? next)
    {
        _isScheduled = false;
        _rewriteStartedAt = _node.Now.Monotonic;
        // Without an open file, or after an error, the files on disk do not lead up to this moment. They stay until the base is complete.
        if (next is null)
        {
            _otherBytes = 0;
        }
        else if (LeadsHere && !Writer.HasFailed)
        {
            long before = Writer.FileBytes;
            Writer.SwitchTo(_files.PathOf(next.Name));
            _files.Save(_files.Manifest.WithIncrement(next));
            _otherBytes += before;
        }
        else
        {
            _files.UseUnlisted(next);
            Writer.Open(_files.PathOf(next.Name), 0);
        }

        bool isRdb = Options.AppendRdbPreamble || _needsRdb || _node.KeySlots.HasGroups;
        _needsRdb = false;
        AofFile fresh = _files.NextBase(isRdb);
        _isBaseOfEmptiedMemory = IsOnlyCopy;
        if (IsOnlyCopy && _keepIn is null) KeepFiles();
        string? keepIn = _keepIn;
        _rewrite = new SnapshotFile(_node, _storage, _files.PathOf(fresh.Name), "base", Options.AppendIncrementalFsync,
            fault => Rewritten(fault, fresh, next, keepIn));
        _node.Host.Log(LogLevel.Notice, "Background append only file rewriting started");
        if (isRdb)
        {
            RdbFacts facts = _storage.DataHistory.DescribeData();
            facts.IsAofBase = true;
            _storage.Persistence.TryBeginSnapshot(facts, _storage.Persistence.WantedForm, withData: true, [_rewrite]);
        }
        else _storage.Persistence.BeginCommands(_rewrite);
    }

    private void Rewritten(string? fault, AofFile fresh, AofFile? increment, string? keepIn)
    {
        if (_rewrite is not { } rewrite) return;
        _lastRewriteSeconds = (_node.Now.Monotonic - _rewriteStartedAt) / 1000;
        if (fault == BaseCommands.NeedsRdb)
        {
            _node.Host.Log(LogLevel.Notice, $"The base of the append only file is written as RDB instead of commands: {fault}");
            (_rewrite, _needsRdb, _isScheduled) = (null, true, true);
            return;
        }

        if (fault is not null) RewriteFailed(fault);
        else if (keepIn is null) UseBase(rewrite, _files.Manifest.WithBase(fresh, increment));
        else _files.PrepareKeeping(keepIn, fresh, increment, Prepared);

        void Prepared(string? error)
        {
            if (_rewrite != rewrite) return;
            if (error is not null)
            {
                RewriteFailed(error);
                return;
            }

            (_keptIn, _keepIn) = (keepIn, _keepIn == keepIn ? null : _keepIn);
            _node.Host.Log(LogLevel.Warning,
                $"The previous append-only file may have writes that the data lacks. It is kept in {_files.PathOf(keepIn)}.");
            UseBase(rewrite, _files.Manifest.WithBase(fresh, increment, keepIn));
        }
    }

    private void UseBase(SnapshotFile rewrite, AofManifest manifest)
    {
        _wasFirstBase = LacksBase;
        _files.Save(manifest, isSaved =>
        {
            // Cancelled meanwhile: the files do not have the present data.
            if (_rewrite != rewrite) return;
            _rewrite = null;
            _lastRewriteFailed = !isSaved;
            if (!isSaved) return;
            _otherBytes = rewrite.Length;
            _bytesAfterRewrite = CurrentBytes;
            _failures = 0;
            _rewrites++;
            _hasForeignBase = _isSwitchingOn = false;
            IsOnlyCopy &= !_isBaseOfEmptiedMemory;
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
        _rewrite = null;
        _lastRewriteFailed = true;
        _failures++;
        _node.Host.Log(LogLevel.Warning, $"Background AOF rewrite failed: {fault}");
        _isScheduled = _isOn;
        if (!_isOn) return;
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
        _preparation = null;
        if (_rewrite is not { } cancelled) return;
        _node.Host.Log(LogLevel.Notice, $"Cancelling the AOF rewrite: {why}");
        // Not a failure, after which the next one would have to wait.
        _rewrite = null;
        cancelled.Abort(why);
    }

    private void Stop()
    {
        CancelRewrite("the append-only file is disabled");
        Writer.Close();
        _files.DeleteUnlisted();
        _files.Leave();
        _isScheduled = false;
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
        if (Writer.CanRetry) Writer.Retry();
        else if (Writer.IsShortOfSpace && !Writer.HasFailed) Writer.Reserve();
        else if (!TryRewrite()) _retryAt = _node.Now.Monotonic + RetryMs;
    }

    private void Recover()
    {
        if (_error.Length == 0) return;
        _error = "";
        _node.Set(NodeConditions.AofFailed, false);
        _node.Host.Log(LogLevel.Warning, "AOF write error looks solved, Redis can write again.");
    }
}

// Saving and loading the dataset, and what INFO reports about both.
using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Persistence.Rdb;
using Hexad.Replication;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>Saving and loading.</summary>
public sealed class PersistenceModule : IModule
{
    private const int TickMs = 100;
    private const int UnnoticedMs = 200;
    private const int RetryAfterFailureSeconds = 5;
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly Functions _functions;
    private readonly StorageModule _storage;
    private readonly List<Action<string?>> _whenSaved = [];
    private readonly DumpPayload _payloadWriter = new();
    private readonly PauseSwitch _loadPause, _reloadPause;
    private MonotonicMs _nextTick;
    private SnapshotJob? _job;
    private SnapshotFile? _file;
    private FileLoad? _loading;
    private MonotonicMs _loadStartedAt;
    private MonotonicMs _saveStartedAt;
    private MonotonicMs _lastTryAt;
    private long _savedChanges;
    private long _flushedChanges;
    private long _changesAtStart;
    private long _lastSaveSeconds = -1;
    private bool _scheduled;
    private Action? _reload;
    private bool _lastSaveFailed;
    private bool _givesUp;
    private bool _exiting;
    private long _saves;
    private long _lastSnapshotPeakBytes;
    private (long Loaded, long Expired) _lastLoad;

    internal PersistenceModule(NodeState node, ServingModule serving, Functions functions, StorageModule storage)
    {
        _node = node;
        _serving = serving;
        _functions = functions;
        _storage = storage;
        (_loadPause, _reloadPause) = (new PauseSwitch(serving.Pause, "starting"), new PauseSwitch(serving.Pause, "reload"));
        serving.Services.Flushed += Flushed;
    }

    /// <inheritdoc/>
    public MonotonicMs NextWake
    {
        get
        {
            // Without a snapshot, it is enough to look when the node wakes up for other periodic work.
            MonotonicMs wake = _job is null && _reload is null ? new MonotonicMs(long.MaxValue) : _nextTick;
            if (DelayedLoad is { } load && load.DelayedUntil < wake) wake = load.DelayedUntil;
            if (_job is { IsDelayed: true } job && job.DelayedUntil < wake) wake = job.DelayedUntil;
            return wake;
        }
    }

    /// <summary>Whether data is being loaded, from the dump file or from the primary.</summary>
    public bool IsLoading => _node.IsLoading;

    /// <summary>Whether a snapshot is on its way, to a file or to replicas.</summary>
    public bool IsSnapshotting => _job is not null;

    /// <summary>Whether a snapshot is being written to the dump file.</summary>
    public bool IsSaving => _file is not null;

    /// <summary>Whether the last save has failed; one that was given up on purpose does not count.</summary>
    public bool HasFailed => _lastSaveFailed;

    /// <summary>Changes since the last save.</summary>
    public long Unsaved => _serving.Services.Changes - _savedChanges;

    /// <summary>When the last save was done, or the node started.</summary>
    public UnixMs LastSave { get; private set; }

    /// <summary>Whether the dump file has been loaded, or there was none.</summary>
    public bool HasLoaded { get; private set; }

    /// <summary>Whether the start's loading is over, or there was nothing to load.</summary>
    public bool IsReady { get; private set; }

    /// <summary>What is being loaded, if it waits for <c>key-load-delay</c>.</summary>
    internal RdbLoad? DelayedLoad { get; set; }

    /// <inheritdoc/>
    public void Start()
    {
        _nextTick = _node.Now.Monotonic + TickMs;
        LastSave = _node.Now.Wall;
        _node.Set(NodeConditions.Loading, true);
        PauseForLoad();
    }

    /// <summary>
    /// Takes the dump for this node alone and removes what a killed node has left. The node ends if it would save over another's data.
    /// </summary>
    public void Prepare(Action then) => _storage.Files.TakeDump(refusal =>
    {
        if (refusal is not null && _node.Options.Save.Rules.Length > 0)
        {
            _node.Host.Log(LogLevel.Warning, refusal);
            _node.Host.Exit(1);
            return;
        }

        if (refusal is not null) _node.Host.Log(LogLevel.Warning, $"This node loads the dump and cannot save. {refusal}");
        _storage.TemporaryFiles.RemoveLeftovers(names =>
        {
            _storage.Aof.WarnIfIgnored(names);
            then();
        });
    });

    /// <summary>Loads the append-only file of an earlier run. Reports its place in the history; null if there is none.</summary>
    public void LoadLog(Action<ReplicationPlace?> then)
    {
        _loadStartedAt = _node.Now.Monotonic;
        _storage.Aof.Load(found => then(found ? LoadedLog() : null));
    }

    /// <summary>Loads the dump of an earlier run, if there is one. Reports its place in the replication history.</summary>
    public void LoadDump(Action<ReplicationPlace> then)
    {
        _loadStartedAt = _node.Now.Monotonic;
        bool dropsExpired = _node.Options.ReplicaOf.Host is null && !_storage.DataHistory.IsReplica;
        _loading = new FileLoad(
            _node, _serving, _functions, _storage, _storage.Files.Dump, fault => Loaded(fault, then),
            (fault, error) => Unreadable(fault, error, then), dropsExpired)
        {
            WhenFound = () => _node.Host.Log(LogLevel.Notice, "Loading RDB produced by an earlier run"),
        };
        _loading.Start();
    }

    private ReplicationPlace LoadedLog()
    {
        _savedChanges = _serving.Services.Changes;
        HasLoaded = true;
        _node.Host.Log(LogLevel.Notice, $"DB loaded from append only file: {(_node.Now.Monotonic - _loadStartedAt) / 1000.0:F3} seconds");
        return _storage.Aof.LoadedPlace;
    }

    /// <inheritdoc/>
    public void Tick()
    {
        DelayedLoad?.Resume();
        if (_node.Options.RdbKeySaveDelayUs > 0) _job?.Advance();
        if (_node.Now.Monotonic < _nextTick) return;
        _nextTick = _node.Now.Monotonic + TickMs;
        _job?.Advance();
        if (IsLoading || _exiting || IsSnapshotting || IsSaving) return;
        if (_reload is { } reload)
        {
            _reload = null;
            reload();
        }
        else if (_scheduled || _whenSaved.Count > 0 || MustRetry) BeginSave();
        else if (!_storage.LastDump.IsOnlyCopy && IsDue(out SaveRule rule))
        {
            _node.Host.Log(LogLevel.Notice, $"{rule.Changes} changes in {rule.Seconds} seconds. Saving...");
            BeginSave();
        }
    }

    /// <summary>Decides whether writes are refused: saving has failed or works again, or an option has changed.</summary>
    public void OptionsChanged() =>
        _node.Set(NodeConditions.DiskFailed, _lastSaveFailed && _node.Options.StopWritesOnSaveError && _node.Options.Save.Rules.Length > 0);

    /// <summary>Goes on with a snapshot whose target had been full.</summary>
    public void Advance() => _job?.Advance();

    /// <summary>Begins a snapshot for these targets; false while another one is on its way.</summary>
    public bool TryBeginSnapshot(RdbFacts facts, RdbForm form, bool withData, IReadOnlyList<ISnapshotTarget> targets)
    {
        if (IsSnapshotting || (withData && !_node.Databases.CanStartWalk)) return false;
        form = form.For(_node.Databases);
        SnapshotWalk? walk = withData ? _node.Databases.StartWalk() : null;
        if (withData) _storage.BesideKeys.Save(facts);
        var encoder = new RdbOfNode(_node, _functions, walk, facts, form) { Definitions = withData ? _storage.Indexes.Definitions() : [] };
        BeginSnapshot(walk, encoder, targets, withData ? _storage.Indexes.Images() : null);
        return true;
    }

    /// <summary>Begins a snapshot as commands. No other one may be on its way.</summary>
    internal void BeginCommands(ISnapshotTarget target) =>
        BeginSnapshot(_node.Databases.StartWalk(), new BaseCommands(_node, _storage), [target]);

    private void BeginSnapshot(
        SnapshotWalk? walk, ISnapshotEncoder encoder, IReadOnlyList<ISnapshotTarget> targets, IEnumerator<SearchRecord>? images = null)
    {
        _job = new SnapshotJob(_node, _serving, walk, encoder, targets, Over) { Images = images };
        _job.Advance();
    }

    /// <summary>Raised for a snapshot that matters more than the copy for a standby, which can take hours.</summary>
    public event Action? WalkClaimed;

    /// <summary>Ends the walks that give way to an urgent snapshot. Returns whether one can begin.</summary>
    public bool ClaimWalk()
    {
        if (!_node.Databases.CanStartWalk) WalkClaimed?.Invoke();
        return _node.Databases.CanStartWalk;
    }

    /// <summary>Begins to save in the background; false while a snapshot is on its way already.</summary>
    public bool BeginSave(Action<string?>? whenSaved = null)
    {
        if (IsSnapshotting || IsSaving || !_node.Databases.CanStartWalk) return false;
        if (whenSaved is not null) _whenSaved.Add(whenSaved);
        _storage.LastDump.Keep();
        _scheduled = false;
        _saveStartedAt = _lastTryAt = _node.Now.Monotonic;
        _changesAtStart = _serving.Services.Changes;
        SnapshotFile file = _file = new SnapshotFile(_node, _storage, _storage.Files.Dump, "save", _node.Options.RdbIncrementalFsync,
            Saved);
        // The work of one worker is done in order: who owns the dump is known long before it gets its name.
        _storage.Files.TakeDump(refusal =>
        {
            if (refusal is not null) file.Abort(refusal);
        });
        _node.Host.Log(LogLevel.Notice, "Background saving started");
        TryBeginSnapshot(_storage.DataHistory.DescribeData(), WantedForm, withData: true, [_file]);
        return true;
    }

    /// <summary>
    /// Other keys are here than in the dump, with which a node without an append-only file starts: saves soon, if there are save points.
    /// </summary>
    public void DumpIsOld()
    {
        if (!_storage.Aof.IsComplete && _node.Options.Save.Rules.Length > 0) ScheduleSave();
    }

    /// <summary>Saves as soon as what is on its way is done.</summary>
    internal void ScheduleSave() => _scheduled = true;

    /// <summary>Whether a snapshot cannot begin only because MIGRATE is sending a large value.</summary>
    internal bool WaitsForMigrate => !IsSnapshotting && !IsSaving && _node.Databases.ValueWalks.Any;

    /// <summary>Saves when that value has been sent, and reports the result. BGSAVE CANCEL does not drop this save.</summary>
    internal void SaveAfterMigrate(Action<string?> whenSaved)
    {
        Invariant.That(WaitsForMigrate);
        _whenSaved.Add(whenSaved);
    }

    /// <summary>Drops a scheduled save, and gives up the running one unless somebody waits for it; false if it gives up none.</summary>
    internal bool CancelSave(out bool wasScheduled)
    {
        (wasScheduled, _scheduled) = (_scheduled, false);
        if (_file is null || _job is null || _exiting || _whenSaved.Count > 0) return false;
        _givesUp = true;
        _job.Cancel("BGSAVE CANCEL was called");
        return true;
    }

    /// <summary>
    /// All data went away (FLUSHALL): what is being saved is worth nothing, and the file is to be as empty as the
    /// databases if there are save points. Not so during a shutdown: who took over may send its data already, and what is saved is whole.
    /// </summary>
    internal void Flushed()
    {
        if (_file is not null && _job is not null && !_exiting)
        {
            _givesUp = true;
            _job.Cancel("the dataset was flushed");
        }

        if (IsLoading || _node.Options.Save.Rules.Length == 0 || _storage.LastDump.IsOnlyCopy) return;
        _scheduled = true;

        // As Redis, which saves the empty databases before it answers: nothing counts as unsaved, unless that save fails.
        _flushedChanges += Unsaved;
        _savedChanges = _serving.Services.Changes;
    }

    /// <summary>Saves before a shutdown, even if another snapshot is being written; then reports whether it succeeded.</summary>
    public void SaveBeforeExit(Action<bool> then)
    {
        _exiting = true;
        _job?.Cancel("the server is shutting down");
        _storage.OpenMigrations?.FailExport("the server is shutting down");
        ClaimWalk();
        if (IsSaving)
        {
            // The last snapshot is whole and on its way to its name: the next one waits for that.
            _whenSaved.Add(_ => SaveBeforeExit(then));
            return;
        }

        bool begun = BeginSave(fault =>
        {
            _exiting = fault is null;
            then(fault is null);
        });
        if (begun) return;
        _exiting = false;
        then(false);
    }

    /// <summary>Whether DEBUG RELOAD or LOADAOF is running: what comes from other nodes has to wait.</summary>
    public bool IsReloading { get; private set; }

    /// <summary>
    /// DEBUG RELOAD: saves, removes all data and loads the file again, each if it is wanted. Writes wait until the end: they would be lost
    /// if they came after the snapshot, and mixed up with older ones while it is loaded.
    /// </summary>
    public void Reload(ReloadSteps steps, Action<bool> then)
    {
        if ((steps & ReloadSteps.Save) == 0 && _storage.OpenMigrations?.TryStartAgain() == false)
        {
            _node.Host.Log(LogLevel.Warning, "The dump cannot be loaded while slots of another node are being taken over.");
            then(false);
            return;
        }

        BeginReload();
        SaveAndReload(steps, then);
    }

    private void SaveAndReload(ReloadSteps steps, Action<bool> then)
    {
        if ((steps & ReloadSteps.Save) == 0) LoadAgain(steps, then);
        else if (IsSnapshotting || IsSaving || !BeginSave(Saved)) _reload = () => SaveAndReload(steps, then);

        void Saved(string? fault)
        {
            if (fault is null)
            {
                LoadAgain(steps, then);
                return;
            }

            EndReload();
            then(false);
        }
    }

    /// <summary>DEBUG LOADAOF: replaces the data by that of the append-only file.</summary>
    public void ReloadAof(Action then)
    {
        BeginReload();
        LoadLogAgain(then);
    }

    private void LoadLogAgain(Action then)
    {
        if (_storage.Aof.IsRewriting)
        {
            _reload = () => LoadLogAgain(then);
            return;
        }

        _storage.DataHistory.Replacing();
        BeginLoading(drops: true);
        _storage.Aof.Reload(() =>
        {
            LoadedAgain(null);
            then();
        });
    }

    private void LoadAgain(ReloadSteps steps, Action<bool> then)
    {
        void Over(string? fault)
        {
            _loading = null;
            LoadedAgain(fault);
            if (fault is null) _node.Host.Log(LogLevel.Notice, "DB reloaded by DEBUG RELOAD");
            else _storage.DataHistory.Replacing();
            if ((steps & ReloadSteps.Save) == 0) _storage.Aof.DataReplaced();
            then(fault is null);
        }

        if ((steps & ReloadSteps.Save) != 0) _storage.DataHistory.Reloading();
        else _storage.DataHistory.Replacing();
        BeginLoading(drops: (steps & ReloadSteps.Flush) != 0);
        _loading = new FileLoad(
            _node, _serving, _functions, _storage, _storage.Files.Dump, Over, (_, error) => Over(error),
            dropsExpired: !_storage.DataHistory.IsReplica, steps);
        _loading.Start();
    }

    private void BeginReload()
    {
        IsReloading = true;
        _reloadPause.HoldWrites();
    }

    private void EndReload()
    {
        IsReloading = false;
        _reloadPause.End();
    }

    private void BeginLoading(bool drops)
    {
        _loadStartedAt = _node.Now.Monotonic;
        _node.Set(NodeConditions.Loading, true);
        if (!drops) return;
        _storage.BesideKeys.DropWithKeys(FreeMode.Later);
    }

    private void LoadedAgain(string? fault)
    {
        EndReload();
        _node.Set(NodeConditions.Loading, false);
        if (fault is not null) _node.Host.Log(LogLevel.Warning, fault);
        else _savedChanges = _serving.Services.Changes;
    }

    /// <summary>
    /// The primary's snapshot begins to be loaded, or that is over; <paramref name="serves"/>: what we have is served meanwhile.
    /// </summary>
    public void LoadingFromPrimary(bool loading, bool serves = false)
    {
        if (loading) _loadStartedAt = _node.Now.Monotonic;
        _node.Set(NodeConditions.Loading, loading && !serves);
        _node.Set(NodeConditions.LoadingStaging, loading && serves);
        if (loading && !serves) PauseForLoad();
        else _loadPause.End();
    }

    // As Redis, which loads little data before it serves the next request: clients wait a moment instead of getting an error.
    private void PauseForLoad() => _loadPause.Begin(PauseScope.Everything, _node.Now.Monotonic + UnnoticedMs);

    /// <summary>Releases the files that CONFIG SET has moved the node away from, but not the one that is being written.</summary>
    public void ReleaseOldFiles() => _storage.Files.ReleaseOthers(_file?.Path);

    /// <summary>What was loaded from the file made way for a snapshot of a primary that is not loaded yet.</summary>
    public void DataIsGone() => HasLoaded = false;

    /// <summary>The lines of INFO persistence.</summary>
    public void AddInfo(InfoText text)
    {
        (long done, long all) = _job?.Progress ?? default;
        bool isStaging = (_node.Conditions & (uint)NodeConditions.LoadingStaging) != 0;
        text.Line("loading", IsLoading && !isStaging);
        text.Line("async_loading", isStaging);
        text.Line("current_cow_peak", _job is null ? 0 : Math.Max(_job.PeakBytes, _job.UsedBytes));
        text.Line("current_cow_size", _job?.UsedBytes ?? 0);
        text.Line("current_cow_size_age", 0);
        text.Fraction("current_fork_perc", all == 0 ? 0 : done * 100.0 / all);
        text.Line("current_save_keys_processed", done);
        text.Line("current_save_keys_total", all);
        text.Line("rdb_changes_since_last_save", Unsaved);
        text.Line("rdb_bgsave_in_progress", IsSnapshotting || IsSaving);
        text.Line("rdb_last_save_time", LastSave.Value / 1000);
        text.Line("rdb_last_bgsave_status", _lastSaveFailed ? "err" : "ok");
        text.Line("rdb_last_bgsave_time_sec", _lastSaveSeconds);
        text.Line("rdb_current_bgsave_time_sec", _file is null ? -1 : (_node.Now.Monotonic - _saveStartedAt) / 1000);
        text.Line("rdb_saves", _saves);
        text.Line("rdb_last_cow_size", _lastSnapshotPeakBytes);
        text.Line("rdb_last_load_keys_expired", _lastLoad.Expired);
        text.Line("rdb_last_load_keys_loaded", _lastLoad.Loaded);
        text.Line("rdb_changes_since_start", _serving.Services.Changes);
        _storage.Aof.AddInfo(text);
        _storage.Damage.AddInfo(text);
        _loading?.AddInfo(text, _node.Now.Wall, _node.Now.Monotonic - _loadStartedAt);
    }

    /// <summary>The form of files and of what DUMP gives, as the options have it.</summary>
    public RdbForm WantedForm => RdbForm.Of(
        _node.Options.RdbVersion,
        _node.Options.RdbFlavour == Options.RdbFlavour.Valkey ? Commands.RdbFlavour.Valkey : Commands.RdbFlavour.Redis);

    /// <summary>Decodes the payloads of RESTORE; one at a time.</summary>
    internal PayloadBuffers PayloadBuffers { get; } = new();

    /// <summary>Writes payloads as the options want them; one at a time.</summary>
    public DumpPayload PayloadWriter()
    {
        _payloadWriter.Compresses = _node.Options.RdbCompression;
        _payloadWriter.Form = WantedForm;
        return _payloadWriter;
    }

    private bool MayTry => !_lastSaveFailed || _node.Now.Monotonic - _lastTryAt > RetryAfterFailureSeconds * 1000;

    // A member of a durable shard counts as unable to store until a snapshot succeeds, and its next save point may be an hour away.
    private bool MustRetry => _node.IsDurableMember && (_node.Conditions & (uint)NodeConditions.DiskFailed) != 0 && MayTry;

    private bool IsDue(out SaveRule due)
    {
        long sinceMs = _node.Now.Wall.Value - LastSave.Value;
        foreach (SaveRule rule in _node.Options.Save.Rules)
        {
            due = rule;
            if (MayTry && Unsaved >= rule.Changes && sinceMs > rule.Seconds * 1000) return true;
        }

        due = default;
        return false;
    }

    private void Over(SnapshotJob job)
    {
        if (ReferenceEquals(_job, job)) _job = null;
        _lastSnapshotPeakBytes = job.PeakBytes;
        _storage.DataHistory.SnapshotOver();
    }

    private void Saved(string? fault)
    {
        // A save that was given up on purpose is no sign of a bad disk.
        bool gaveUp = _givesUp && fault is not null;
        _givesUp = false;
        _file = null;
        ReleaseOldFiles();
        // As Redis: a shutdown that fails does not stop writes.
        if (!gaveUp && !_exiting) _lastSaveFailed = fault is not null;
        if (_lastSaveFailed)
        {
            _savedChanges -= _flushedChanges;
            _flushedChanges = 0;
        }

        OptionsChanged();
        _lastSaveSeconds = (_node.Now.Monotonic - _saveStartedAt) / 1000;
        if (fault is null)
        {
            _saves++;
            _savedChanges = _changesAtStart;
            _flushedChanges = 0;
            LastSave = _node.Now.Wall;
            _node.Host.Log(LogLevel.Notice, "DB saved on disk");
            _node.Host.Log(LogLevel.Notice, "Background saving terminated with success");
        }
        else
        {
            _node.Host.Log(gaveUp ? LogLevel.Notice : LogLevel.Warning, $"Background saving {(gaveUp ? "cancelled" : "error")}: {fault}");
        }

        Action<string?>[] callbacks = [.. _whenSaved];
        _whenSaved.Clear();
        foreach (Action<string?> then in callbacks) then(fault);
    }

    private void Loaded(string? fault, Action<ReplicationPlace> then)
    {
        RdbLoad load = _loading!.Load;
        _loading = null;
        string name = _node.Options.DumpFileName;
        string why = $"Loading {name} failed after {load.KeysLoaded} keys, near byte {load.Decoder.Consumed}: {fault}";
        if (fault is not null && !_storage.Damage.TryTolerate(why))
        {
            _storage.Damage.Refuse(_storage.Files.Dump, why,
                "Terminating server after rdb file reading failure.", "Fatal error loading the DB, check server logs. Exiting.");
            return;
        }

        _lastLoad = (load.KeysLoaded, load.KeysExpired);
        _savedChanges = _serving.Services.Changes;
        HasLoaded = true;
        string counts = $"keys loaded: {load.KeysLoaded}, keys expired: {load.KeysExpired}, empty keys skipped: {load.Decoder.EmptyKeys}";
        _node.Host.Log(LogLevel.Notice, $"Done loading RDB, {counts}.");
        _node.Host.Log(LogLevel.Notice, $"DB loaded from disk: {(_node.Now.Monotonic - _loadStartedAt) / 1000.0:F3} seconds");
        then(ReplicationPlace.Of(load.Decoder.Facts) with { IsIncomplete = _storage.Damage.State == DamageState.Tolerated });
    }

    private void Unreadable(FileFault fault, string error, Action<ReplicationPlace> then)
    {
        _loading = null;
        if (fault == FileFault.NotFound)
        {
            then(default);
            return;
        }

        _storage.Damage.Refuse(
            _storage.Files.Dump, $"Fatal error: can't open the RDB file {_node.Options.DumpFileName} for reading: {error}");
    }

    /// <summary>The loading of the start is over: clients are served.</summary>
    public void EndStart()
    {
        _node.Set(NodeConditions.Loading, false);
        _loadPause.End();
        IsReady = true;
    }
}

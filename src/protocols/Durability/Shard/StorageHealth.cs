using System;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>Whether a member can store.</summary>
public enum StorageState
{
    Ok,

    /// <summary>It can again, but has not for long.</summary>
    Recovering,
    Full,
    Failing,
    Stalled,

    /// <summary>Its last snapshot has failed, so that it would refuse writes.</summary>
    SnapshotFailed,
}

/// <summary>
/// Whether this member can store. It decides only who is preferred as the primary: no rule of safety depends on it.
///
///   ok ── a file fails, or a write takes too long ──▶ cannot store ◀──▶ recovering ── no trouble for the probation ──▶ ok
///
/// The probation doubles if the trouble returns soon, so that members with the same trouble do not pass the shard back and forth. An idle
/// member knows nothing about its disk. So a primary in trouble lets its members test theirs, by writing the file of the records.
/// </summary>
internal sealed class StorageHealth(RecordFile file, IShardHost host, IMemberData data)
{
    private const string Log = "the append-only file", Records = "the file of the records", Config = "the cluster configuration file";
    private const int FirstProbationTimeouts = 2, MaxProbationTimeouts = 15;

    // A large write gets the time that it needs at 50 MB a second.
    private const int BytesPerMs = 50_000;

    // The clock of the waits. While the node itself stands still it takes no results, so such a time counts for little.
    private MonotonicMs _waitNow;
    private MonotonicMs _updatedAt = host.Now;
    private Wait _log, _confirmation, _sync, _records, _config, _load;
    private MonotonicMs _troubleAt;
    private int _probationTimeouts;
    private long _recordWrites;
    private MonotonicMs? _storedAt;
    private StorageState _logged;

    public StorageState State { get; private set; }

    /// <summary>What keeps the member from storing; empty if nothing does.</summary>
    public string Error { get; private set; } = "";

    public bool CannotStore => State > StorageState.Recovering;

    /// <summary>Whether the member could not even answer reads as the primary, since all replies would wait for its log.</summary>
    public bool IsBlocked { get; private set; }

    /// <summary>The size of the write to the log that the member waits for. The time until it counts as stalled grows with that.</summary>
    public long LogBacklogBytes => _log.Size;

    /// <summary>Whether it cannot store, or may soon find that.</summary>
    public bool IsSuspect =>
        CannotStore || Math.Max(_log.PendingMs(_waitNow), _confirmation.PendingMs(_waitNow)) > host.Waits.SuspectWriteMs;

    /// <summary>Whether the file of the records has been written within the timeout.</summary>
    public bool IsTested => _storedAt is { } at && host.Now - at < host.Waits.TestedMs;

    /// <summary>Writes the file of the records, unless that has just been done.</summary>
    public void Test()
    {
        if (!file.IsWriting && (_storedAt is not { } at || host.Now - at >= host.Waits.RepeatTestMs)) file.Touch();
    }

    /// <summary>Updates the state. Only a primary must be able to confirm its whole stream.</summary>
    public void Update(bool isServing)
    {
        Waits waits = host.Waits;
        _waitNow += Math.Min(host.Now - _updatedAt, waits.DiskChargeMs);
        _updatedAt = host.Now;
        FileState records = host.RecordsFile;
        if (records.Done != _recordWrites && records.Error.Length == 0) _storedAt = host.Now;
        _recordWrites = records.Done;
        _log.Update(data.Log, _waitNow);
        _confirmation.Update(isServing ? new FileState(data.Position.Offset.Value, data.Confirmable.Value) : new FileState(0, 0), _waitNow);
        _sync.Update(data.LogSync, _waitNow);
        _records.Update(records, _waitNow);
        _config.Update(host.ConfigFile, _waitNow);
        _load.Update(data.FirstLoad, _waitNow);
        bool isLogStalled = IsOverdue(_log, waits.StalledWriteMs) || IsOverdue(_confirmation, waits.StalledWriteMs);
        IsBlocked = isLogStalled || !data.CanConfirm;
        (StorageState fault, Error) = FaultOf(data.Log, Log) ?? FaultOf(records, Records) ?? FaultOf(host.ConfigFile, Config)
            ?? (data.HasSnapshotFailed ? (StorageState.SnapshotFailed, "the last snapshot has failed")
                : isLogStalled ? (StorageState.Stalled, Log + " has stalled")
                : IsOverdue(_sync, waits.StalledSyncMs) ? (StorageState.Stalled, "the sync of " + Log + " has stalled")
                : IsOverdue(_records, waits.StalledWriteMs) ? (StorageState.Stalled, Records + " has stalled")
                : IsOverdue(_config, waits.StalledConfigMs) ? (StorageState.Stalled, Config + " has stalled")
                : IsOverdue(_load, waits.StalledLoadMs) ? (StorageState.Stalled, "the loading of its files has stalled")
                : (StorageState.Ok, ""));
        if (fault != StorageState.Ok) Worsen(fault);
        else if (State != StorageState.Ok) Improve();
    }

    private static (StorageState, string)? FaultOf(FileState state, string name) => state.Error.Length == 0 ? null
        : (state.IsFull ? StorageState.Full : StorageState.Failing, $"{name} cannot be written ({state.Error.ReplaceLineEndings(" ")})");

    private bool IsOverdue(in Wait wait, long limitMs) => wait.PendingMs(_waitNow) >= limitMs + (wait.Size / BytesPerMs);

    private void Worsen(StorageState fault)
    {
        if (State == StorageState.Ok)
        {
            bool isRepeated = _probationTimeouts > 0 && host.Now - _troubleAt < host.Waits.ForgivenMs;
            _probationTimeouts = isRepeated ? Math.Min(2 * _probationTimeouts, MaxProbationTimeouts) : FirstProbationTimeouts;
        }

        (State, _troubleAt) = (fault, host.Now);
        if (_logged == fault) return;
        _logged = fault;
        host.Warn($"This member of a durable shard cannot store: {Error}. It is the primary only while no other in-sync member can store.");
    }

    private void Improve()
    {
        State = StorageState.Recovering;
        if (host.Now - _troubleAt < host.Waits.ProbationMs(_probationTimeouts)) return;
        State = _logged = StorageState.Ok;
        host.Notice("This member of a durable shard can store again.");
    }

    /// <summary>Measures for how long the node has waited for a file, by following one request at a time.</summary>
    private struct Wait
    {
        private long _target;
        private MonotonicMs _since;

        /// <summary>How much was outstanding when the wait began; 0 if there is none.</summary>
        public long Size { get; private set; }

        public readonly long PendingMs(MonotonicMs now) => Size > 0 ? now - _since : 0;

        public void Update(FileState state, MonotonicMs now)
        {
            if (Size > 0 && state.Done < Math.Min(_target, state.Asked)) return;
            (_target, _since, Size) = (state.Asked, now, Math.Max(0, state.Asked - state.Done));
        }
    }
}

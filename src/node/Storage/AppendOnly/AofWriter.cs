// Writes propagated commands to the append-only file.
//
//   command ─▶ buffer ─▶ (end of the iteration) append ─▶ sync: after each append, each second, or never
//
// While an append is under way, further commands gather in the other buffer, so that all writes of that time share one append and one
// sync. Positions count the bytes of all files since the node started. Flush does not wait for that append, so all work is of one
// WriteChain: nothing reaches a file behind what has failed.
//
// Each append ends with an annotation: to which place in the replication history the data belongs (ReplicationPlace). Further
// annotations tell a hole that a power failure has left from data and from damage (AofNotes). In a durable shard, they also describe
// the replication stream (StreamNotes), and a checksum of the file so far comes last (RunningSum).
//
// A replica cannot refuse the writes of its primary. If too many wait for a disk that is full or has stalled, it drops them and all later
// ones, and needs a new base, as after a failed sync.
using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Options;
using Hexad.Persistence.Aof;
using Hexad.Persistence.Checksums;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Storage;

/// <summary>Writes to the last increment of the append-only file.</summary>
public sealed class AofWriter(NodeState node, ServingModule serving, StorageModule storage, Action whenSafer, Action<FileWork> whenFailed)
    : IPropagationSink, ICommitSource, IMemoryUser
{
    private const int SyncEveryMs = 1000;
    private const int UsualStalledMs = 10_000;
    private readonly AppendEnds _ends = new(node, storage);
    private CommandEncoder _filling = new() { GrowsInPlace = true };
    private CommandEncoder _appending = new() { GrowsInPlace = true };
    private WriteChain _chain = new();
    private RunningSum _sum;
    private long _submitted;
    private int _selected = -1;
    private int _depth;
    private OpenTransaction _transaction;
    private int _transactionStart;
    private long _syncedNotedAt;
    private long _stampedAtSeconds;
    private int _appends;
    private long _appendEndTicks;
    private bool _isSyncingInBackground;
    private (long End, ReplicationPlace Place) _lastSync;
    private MonotonicMs _syncDue;
    private ReplicationPlace _submittedPlace;
    private ReplicationPlace _writtenPlace;
    private long _notedEnd;
    private ReplicationPlace _noted;
    private KeyGroups? _notedGroups;
    private bool _hasNotedNames;
    private MonotonicMs _flushAt;
    private FileFault _lastFault;
    private long _dropped;
    private MonotonicMs _submittedAt;

    // What the buffer has of a transaction that has not ended.
    private enum OpenTransaction
    {
        None,
        ShortCommands,

        /// <summary>One command is long enough to hide a hole: see <see cref="AofNotes"/>.</summary>
        LongCommand,
    }

    /// <summary>Whether the file takes commands.</summary>
    public WriterState State { get; private set; }

    /// <summary>The file that is written to; empty if there is none.</summary>
    public string Path { get; private set; } = "";

    /// <summary>Whether commands are written.</summary>
    public bool IsOpen => Path.Length > 0;

    /// <summary>Whether the file says that the next commands are of this release: see <see cref="LogAuthors"/>.</summary>
    public bool IsMarked { get; private set; }

    /// <summary>The position after the last command.</summary>
    public long End => _submitted + _filling.Length;

    /// <summary>The position up to which the system has taken the bytes.</summary>
    public long Written { get; private set; }

    /// <summary>Bytes of commands that the system has not taken yet.</summary>
    public long BufferedBytes => End - Written - _dropped;

    /// <summary>The position up to which the bytes are on disk.</summary>
    public long Synced { get; private set; }

    /// <summary>
    /// The position up to which the bytes are as safe as <c>appendfsync</c> wants them before a reply: on disk, or with the system, so that
    /// they survive the end of this process.
    /// </summary>
    public long Safe => node.Options.AppendFsync == AppendFsync.Always ? Synced : Written;

    /// <summary>
    /// Whether output waits for commands on their way to <see cref="Safe"/>. Not so after a failure: writes are refused then, and reads are
    /// served. Nor on a replica of a durable shard: it acknowledges no write, and must redirect clients also if its disk has stalled.
    /// </summary>
    public bool IsBehind => IsWaiting && !(node.IsDurableMember && (node.Conditions & (uint)NodeConditions.Replica) != 0);

    /// <inheritdoc/>
    public bool IsSyncing => PendingSyncs > 0 && SyncsAlways;

    /// <inheritdoc/>
    public bool HasAllCommitted => SyncsAlways && storage.LifeFile.Life.IsStored;

    /// <summary>The commands on their way to <see cref="Safe"/>, and why writes are refused.</summary>
    public FileState Appends => new(
        End, IsWaiting ? Safe : End, (node.Conditions & (uint)NodeConditions.AofFailed) != 0 ? serving.Refusals.LogError : "",
        _lastFault == FileFault.NoSpace);

    /// <summary>The commands on their way to <see cref="Synced"/>, while a sync is under way.</summary>
    public FileState Syncs => new(Written, PendingSyncs > 0 ? Synced : Written);

    /// <summary>The replication offset up to which the data is on disk.</summary>
    public ReplicationOffset SyncedOffset => End == Synced ? storage.DataHistory.Offset : SyncedPlace.Offset;

    /// <summary>The place at the end of the last append that is on disk.</summary>
    public ReplicationPlace SyncedPlace { get; private set; }

    /// <summary>Whether all commands are on disk, and after them a note with the present history, term and life.</summary>
    public bool IsAtRest => End == Synced && !LacksNote;

    /// <summary>Length of the file that is written to.</summary>
    public long FileBytes { get; private set; }

    /// <summary>Number of syncs that are under way.</summary>
    public int PendingSyncs { get; private set; }

    /// <summary>Number of times that a sync was due while another one was still under way.</summary>
    public long DelayedSyncs { get; private set; }

    /// <summary>Whether writing has failed: nothing more is written until <see cref="Retry"/> or <see cref="Open"/>.</summary>
    public bool HasFailed => State != WriterState.Writing;

    /// <summary>Whether the file gets nothing more, so that only <see cref="Open"/> ends the failure.</summary>
    public bool IsGivenUp => State == WriterState.GivenUp;

    /// <summary>Whether the disk has no room for more than the writes that are on their way: the next ones have to be refused.</summary>
    public bool IsShortOfSpace => Space.IsShort;

    /// <summary>When <see cref="Tick"/> has something to do.</summary>
    public MonotonicMs NextWake => _flushAt.Value > 0 ? _flushAt : AwaitsPeriodicSync ? _syncDue : new MonotonicMs(long.MaxValue);

    /// <summary>The most bytes that a replica lets wait for a disk that has failed or stalled.</summary>
    public int MaxWaitingBytes { get; set; } = 64 << 20;

    /// <summary>Whether it ignores what the running command propagates: a replica appends that command itself.</summary>
    public bool IsMuted { get; set; }

    /// <summary>Whether its commands need the annotation of <see cref="LogNames"/>.</summary>
    internal bool NotesNames { get; set; }

    /// <summary>For tests that need a slow disk: how long each append is delayed.</summary>
    public long FlushDelayMs { get; set; }

    /// <inheritdoc/>
    public bool WantsOwn => IsOpen && !storage.Aof.IsLoading;

    /// <summary>The reserved space and the zeros of the file.</summary>
    internal IncrementSpace Space => field ??= new IncrementSpace(node, this, whenSafer, Report);

    private bool IsInTransaction => _transaction != OpenTransaction.None;

    private bool AwaitsPeriodicSync => IsOpen && !HasFailed && Written > Synced && SyncsEachSecond;

    private bool IsWaiting => End > Safe && !HasFailed && (IsOpen || _appends + PendingSyncs > 0);

    // A loader takes zeros for the sign of a crash.
    private bool WantsZeros => node.Options.AppendPreallocate && !storage.Aof.IsLoading;

    // A member of a durable shard cuts off what no note follows, and confirms a new term only when a note on disk names it.
    private bool LacksNote => storage.DataHistory.Place is { Id.IsNone: false } place && (End != _notedEnd || !place.IsNamedLike(_noted));

    private bool IsOfMajority => node.IsDurableMember && node.Options.ClusterDurableCommit == CommitQuorum.Majority;

    // Only a hole in the last append then passes for a torn end. An earlier one may have held a write that another member lacks.
    private bool NotesEachSync => IsOfMajority || node.Options.AppendPreallocate;

    // A shard that commits without this disk does not slow down for it.
    private int StalledMs => IsOfMajority ? Math.Min(node.Options.ClusterDurableTimeoutMs, UsualStalledMs) : UsualStalledMs;

    private bool SyncsAlways => node.Options.AppendFsync == AppendFsync.Always;

    private bool SyncsEachSecond => node.Options.AppendFsync == AppendFsync.EverySecond;

    /// <inheritdoc/>
    public bool Wants(Session session) => IsOpen && !storage.Aof.IsLoading && !IsMuted;

    /// <inheritdoc/>
    public void NotePosition(Session session) => session.LoggedTo = End;

    long IMemoryUser.MemoryBytes => BufferedBytes;

    long IMemoryUser.UncountedBytes => BufferedBytes;

    /// <summary>Continues at the end of a file, or begins one, and drops what an earlier file has not got.</summary>
    public void Open(string path, RunningSum content = default)
    {
        Space.CutZeros(_chain);
        _filling.Clear();
        Written = Synced = _submitted;
        (_dropped, _chain) = (0, new WriteChain());
        State = State.After(WriterEvent.Opened);
        Continue(path, content);
        _ends.Begin();
        storage.ChangeMarks?.FileBegins(continues: false);
    }

    /// <summary>
    /// Calls <paramref name="then"/> when no background sync is under way, and outside of scripts. The kernel reports an error only once,
    /// so until then another sync of the file can succeed although bytes are lost.
    /// </summary>
    public void AfterBackgroundSync(Action then)
    {
        if (!_isSyncingInBackground) then();
        // A worker keeps the order of its work, so this ends after the sync.
        else node.Host.Compute(Worker.Sync, static () => true, _ => AfterBackgroundSync(then));
    }

    /// <summary>Puts the rest of the commands so far on disk, and continues with another file.</summary>
    public void SwitchTo(string path)
    {
        // Only the work of one worker has an order, in which a failed sync of this file keeps commands from the next one.
        Invariant.That(!_isSyncingInBackground);
        storage.ChangeMarks?.FileEnds();
        NotePlace();
        Flush(endsFile: true);
        // With any policy: a power failure must not keep commands of the next file, and lose earlier ones.
        if (IsOpen && !HasFailed && node.Options.AppendFsync == AppendFsync.No) SyncAppended();
        if (storage.Damage.WantsSums) Note(AofNotes.FollowsNote(_sum.Length));
        Continue(path, default);
        storage.ChangeMarks?.FileBegins(continues: true);
    }

    /// <summary>Puts the rest on disk and ends.</summary>
    public void Close()
    {
        Flush(endsFile: true);
        Path = "";
        State = State.After(WriterEvent.Closed);
        Space.Reset();
    }

    /// <summary>Removes the zeros of a file that stays in use, if any, and syncs that.</summary>
    public void CutZeros()
    {
        if (!Space.HasZeros) return;
        Space.CutZeros(_chain);
        Space.Reserve();
        SyncAppended();
    }

    /// <summary>An iteration has ended.</summary>
    public void EndBatch()
    {
        if (_filling.Length > MaxWaitingBytes || IsGivenUp) DropHopeless();
        if (!IsOpen || (_filling.Length == 0 && !(node.IsDurableMember && LacksNote)) || _appends > 0 || HasFailed || IsDelayed()) return;
        // Commands that wait for a sync anyway gather until it is done, and share the next one.
        if (IsSyncing) return;
        // In the middle of a script of the primary, the replication offset is not that of the commands so far.
        if (_depth > 0 || serving.Dispatcher is { Depth: > 0, Outermost.IsClient: false }) return;
        Invariant.That(Synced <= Written && Written <= _submitted && !IsInTransaction);
        long began = OwnTicks();
        if (JsonPlan.HasRunCommands(node.Databases)) MarkAsOwn();
        NotePlace();
        NoteSynced();
        NoteSum();
        _notedEnd = End;
        (_filling, _appending) = (_appending, _filling);
        _filling.Clear();
        _submittedPlace = storage.DataHistory.Place;
        int paddingUnitBytes = Space.Prepare(_appending.Length, WantsZeros);
        Append(_appending.Memory, precedesSync: SyncsAlways, paddingUnitBytes);
        if (SyncsAlways) SyncAppended();
        node.Statistics.AofNs += OwnTicks() - began;
    }

    // The CPU time costs a system call. It is worth that only where the loop may append by itself.
    private long OwnTicks() => SyncsAlways ? node.Host.Ticks() : node.Host.CpuTicks();

    // Positions go on counting, so that nothing takes the dropped commands for written.
    private void DropHopeless()
    {
        if (!IsOpen || _depth > 0) return;
        if (!IsGivenUp)
        {
            bool isStuck = HasFailed || (_appends + PendingSyncs > 0 && node.Now.Monotonic - _submittedAt > StalledMs);
            if (!isStuck || (node.Conditions & (uint)NodeConditions.Replica) == 0) return;
            node.Host.Log(LogLevel.Warning, $"{_filling.Length} bytes wait for the append-only file. It is rewritten when the disk works.");
            Fail(new FileWork
            {
                Worker = Worker.Log,
                Verb = FileVerb.Append,
                Path = Path,
                Fault = HasFailed ? _lastFault : FileFault.Other,
                Error = HasFailed ? serving.Refusals.LogError : "the disk has stalled",
            });
        }

        _submitted += _filling.Length;
        _dropped += _filling.Length;
        _filling.Clear();
    }

    private bool IsDelayed()
    {
        if (FlushDelayMs > 0 && _flushAt.Value == 0) _flushAt = node.Now.Monotonic + FlushDelayMs;
        if (node.Now.Monotonic < _flushAt) return true;
        _flushAt = default;
        return false;
    }

    /// <summary>Does the sync of each second.</summary>
    public void Tick()
    {
        if (!AwaitsPeriodicSync || node.Now.Monotonic < _syncDue) return;
        _syncDue = node.Now.Monotonic + SyncEveryMs;
        if (node.Options.NoFsyncOnRewrite && storage.Persistence.IsSnapshotting) return;
        if (PendingSyncs > 0) DelayedSyncs++;
        else Sync(Worker.Sync, Written, _writtenPlace);
    }

    /// <summary>Notes to which place in the replication history the data belongs, unless the file says so already.</summary>
    public void NotePlace()
    {
        ReplicationPlace place = storage.DataHistory.Place;
        if (place.Id.IsNone || (place == _noted && !node.IsDurableMember)) return;
        _ends.Write(_filling, place, withId: !place.IsNamedLike(_noted));
        _noted = place;
    }

    /// <summary>Marks the commands that wait, and all later ones of this file, as those of this release.</summary>
    public void MarkAsOwn()
    {
        if (!IsMarked) _filling.Insert(0, LogAuthors.BeginNote);
        IsMarked = true;
    }

    /// <summary>Appends an annotation.</summary>
    public void Note(ReadOnlySpan<byte> line) => _filling.AddEncoded(line);

    /// <summary>Appends an annotation from which on the file can be read: the next command names its database.</summary>
    public void NoteStart(ReadOnlySpan<byte> line)
    {
        Invariant.That(!IsInTransaction);
        Note(line);
        _selected = -1;
    }

    /// <summary>Tries again to append what could not be written, for example because the disk was full.</summary>
    public void Retry()
    {
        (State, _chain) = (State.After(WriterEvent.Retried), new WriteChain());
        _submitted -= _appending.Length;
        Space.Reserve(_appending.Length);
        Append(_appending.Memory);
        SyncAppended();
    }

    /// <inheritdoc/>
    public void BeginTransaction() => _depth++;

    /// <inheritdoc/>
    public void EndTransaction()
    {
        Invariant.That(_depth > 0);
        if (--_depth > 0 || !IsInTransaction) return;
        _filling.AddEncoded("*1\r\n$4\r\nEXEC\r\n"u8);
        if (_transaction == OpenTransaction.LongCommand) AofNotes.NoteZeros(_filling, _transactionStart);
        _transaction = OpenTransaction.None;
    }

    /// <inheritdoc/>
    public void Append(int database, ReadOnlySpan<byte> encoded, PropagationTarget target)
    {
        if ((target & PropagationTarget.AppendOnlyFile) == 0) return;
        Invariant.That(IsOpen);
        Prepare(database);
        _filling.AddEncoded(encoded);
        if (encoded.Length < AofNotes.SectorBytes) return;
        if (IsInTransaction) _transaction = OpenTransaction.LongCommand;
        else AofNotes.NoteZeros(_filling, _filling.Length - encoded.Length);
    }

    // What is written and not synced is at the end of this file, or in an earlier one: so the noted length is never too great.
    private void NoteSynced()
    {
        if (FileBytes + _filling.Length - _syncedNotedAt < AofNotes.SyncedEveryBytes && !NotesEachSync) return;
        _syncedNotedAt = FileBytes;
        AofNotes.NoteSynced(_filling, Math.Max(0, FileBytes - Math.Max(0, Written - Synced)));
        Space.SyncedNoted();
    }

    // A cluster node can become a member in the middle of a file, so it always follows the sum.
    private void NoteSum()
    {
        if (storage.Damage.WantsSums && !IsInTransaction) _sum = _sum.Seal(_filling);
        else if (storage.Damage.WantsSums || node.Options.ClusterEnabled) _sum = _sum.After(_filling.Bytes);
    }

    private void Continue(string path, RunningSum content)
    {
        Invariant.That(_depth == 0);
        Path = path;
        (FileBytes, _sum) = (content.Length, content);
        IsMarked = false;
        _selected = -1;
        (_noted, _notedGroups, _hasNotedNames) = (default, null, false);
        _syncedNotedAt = 0;
        _syncDue = node.Now.Monotonic + SyncEveryMs;
        Space.Reset();
        Space.Reserve();
    }

    private void Prepare(int database)
    {
        if (node.Options.AppendTimestamps && !IsInTransaction) Stamp();
        if (!ReferenceEquals(_notedGroups, node.KeySlots.Groups) && !IsInTransaction) NoteGroups();
        if (NotesNames && !_hasNotedNames && !IsInTransaction)
        {
            Note(LogNames.EmptyNote);
            _hasNotedNames = true;
        }

        if (_depth > 0 && !IsInTransaction)
        {
            _transaction = OpenTransaction.ShortCommands;
            _transactionStart = _filling.Length;
            _filling.AddEncoded("*1\r\n$5\r\nMULTI\r\n"u8);
        }

        if (_selected == database) return;
        _selected = database;
        _filling.Begin(2);
        _filling.Add("SELECT"u8);
        _filling.Add(database);
    }

    // Files that have never had groups stay as older releases write them.
    private void NoteGroups()
    {
        _notedGroups = node.KeySlots.Groups;
        if (!_notedGroups.IsEmpty || storage.GroupsOfFiles is not { IsEmpty: true }) Note(LogGroups.NoteOf(_notedGroups));
    }

    private void Stamp()
    {
        long seconds = node.Now.Wall.Value / 1000;
        if (seconds == _stampedAtSeconds) return;
        _stampedAtSeconds = seconds;
        _filling.AddEncoded(System.Text.Encoding.ASCII.GetBytes($"#TS:{seconds}\r\n"));
    }

    /// <summary>Puts the commands so far on disk. They are copied, since an append may be under way.</summary>
    public void Flush() => Flush(endsFile: false);

    private void Flush(bool endsFile)
    {
        if (!IsOpen || HasFailed) return;
        if (_filling.Length > 0)
        {
            if (!IsInTransaction && JsonPlan.HasRunCommands(node.Databases)) MarkAsOwn();
            if (!IsInTransaction) NoteSynced();
            NoteSum();
            // The host may do other short appends on its loop, where a stalled disk would stop the node.
            Append(_filling.Bytes.ToArray(), precedesSync: SyncsAlways && IsOfMajority);
        }

        _filling.Clear();
        _transactionStart = 0;
        if (endsFile) Space.CutZeros(_chain);
        if (node.Options.AppendFsync != AppendFsync.No) SyncAppended();
    }

    private void Append(ReadOnlyMemory<byte> bytes, bool precedesSync = false, int paddingUnitBytes = 0)
    {
        _submitted += bytes.Length;
        _submittedAt = node.Now.Monotonic;
        _appends++;
        string path = Path;
        (long end, ReplicationPlace place) = (_submitted, _submittedPlace);
        long began = node.Host.Ticks();
        node.Host.Submit(new FileWork
        {
            Worker = Worker.Log,
            Verb = FileVerb.Append,
            PassesScripts = true,
            Path = path,
            Chain = _chain,
            Bytes = bytes,
            PrecedesSync = precedesSync,
            PaddingUnitBytes = paddingUnitBytes,
            WhenDone = work =>
            {
                _appendEndTicks = ((FileWork)work).EndTicks ?? node.Host.Ticks();
                serving.Latency.Add("aof-write", _appendEndTicks - began);
                Appended((FileWork)work, path, end, place);
            },
        });
    }

    private void Appended(FileWork work, string path, long end, ReplicationPlace place)
    {
        Invariant.That(_appends > 0);
        _appends--;
        bool isOfPresentFile = path == Path;
        if (work.Fault != FileFault.None)
        {
            // The host may have been unable to cut off the part that it had written.
            bool canRetry = work.Fault == FileFault.NoSpace && _appends == 0 && isOfPresentFile
                && work.Bytes.Equals(_appending.Memory) && work.Size <= FileBytes;
            State = State.After(canRetry ? WriterEvent.FoundNoSpace : WriterEvent.Failed);
            Report(work);
            return;
        }

        State = State.After(WriterEvent.Appended);
        storage.ChangeMarks?.Appended(path, work.Size - work.Bytes.Length, work.Bytes.Span);
        if (_appends == 0 && !HasFailed) _appending.Clear();
        Written = end;
        _writtenPlace = place;
        if (isOfPresentFile) FileBytes = work.Size;
        whenSafer();
        EndBatch();
    }

    private void SyncAppended() => Sync(Worker.Log, _submitted, _submittedPlace);

    /// <summary>Puts the file on disk up to a position, which the worker has reached when it comes to it.</summary>
    private void Sync(Worker worker, long end, ReplicationPlace place)
    {
        string path = Path;
        PendingSyncs++;
        _isSyncingInBackground |= worker == Worker.Sync;
        (long began, long beganAtUs) = (node.Host.Ticks(), serving.Dispatcher.Clock.LatestUs);
        node.Host.Submit(new FileWork
        {
            Worker = worker,
            Verb = FileVerb.Sync,
            PassesScripts = true,
            Path = path,
            OtherPath = path + AofFiles.UnsyncedSuffix,
            Chain = _chain,
            WhenDone = work =>
            {
                PendingSyncs--;
                _isSyncingInBackground &= worker != Worker.Sync;
                // With the other policies, nobody waits for it.
                if (SyncsAlways) serving.Latency.Add("aof-fsync-always", node.Host.Ticks() - Math.Max(began, _appendEndTicks));
                // The worker's own time keeps a busy event loop from looking like a slow disk.
                long tookUs = ((FileWork)work).EndTicks is { } ended ? (ended - began) / 1000 : node.Now.MonotonicUs - beganAtUs;
                node.Statistics.Waits.Syncs.Record(node.Now.Monotonic, tookUs);
                SyncEnded((FileWork)work, end, place);
            },
        });
    }

    private void SyncEnded(FileWork work, long end, ReplicationPlace place)
    {
        // A new base can have replaced the file in the meantime.
        bool isDeleted = work.Path != Path && work.Fault == FileFault.NotFound;
        if (work.Fault != FileFault.None && !isDeleted && !IsGivenUp) Fail(work);
        if (HasFailed) return;
        if (!isDeleted && end >= _lastSync.End) _lastSync = (end, place);
        // The kernel reports an error only once, perhaps to the sync that this one has overtaken.
        if (_isSyncingInBackground || _lastSync.End < Synced) return;
        (Synced, SyncedPlace) = _lastSync;
        whenSafer();
    }

    /// <summary>A sync or the manifest has failed. Repeating an append would not mend that, also if one has failed too.</summary>
    public void Fail(FileWork work)
    {
        State = State.After(WriterEvent.Failed);
        Report(work);
    }

    private void Report(FileWork failed)
    {
        _lastFault = failed.Fault;
        // Neither a rewrite nor a shutdown comes back to a file that has failed.
        if (HasFailed) Space.CutZeros(_chain);
        whenFailed(failed);
    }
}

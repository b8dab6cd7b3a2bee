using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Persistence.Rdb;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Migration;

/// <summary>
/// A running MIGRATE. The target replies to AUTH and SELECT, if they were sent, and then to the RESTORE of each key. The keys that it has
/// confirmed are deleted together, after the last reply or when the connection is lost. In a durable shard, the values leave
/// only when they are committed, like the reply to a read.
/// </summary>
public sealed class KeyMigration(
    NodeState node, ServingModule serving, StorageModule storage, KeyMigrations keyMigrations, Session session,
    MigrateRequest request, Database database, KeyFamilies keys)
    : IMigrationCaller
{
    private const int StepBytes = 1024 * 1024, BytesPerLargeStep = 64 * 1024;
    private const int WindowBytes = 2 * 1024 * 1024, WindowParts = 32;
    private const int SnapshotWaitMs = 60_000;
    private const long SliceNs = 2_000_000;

    private readonly List<byte[]> _confirmed = [];
    private readonly Queue<(Awaited What, byte[] Key)> _awaited = new();
    private int _next;
    private LeavingValue? _large;
    private int _awaitedParts;
    private bool _awaitsAnswer;
    private bool _waitsForSnapshot;
    private MonotonicMs _progressAt;
    private MigrationConnection? _connection;
    private bool _isReused;
    private bool _hasReply;
    private int _greetingsAwaited;
    private string? _error;
    private bool _isDone;
    private MonotonicMs _deadline;
    private long _sentBefore;
    private bool _awaitsCommit;
    private CommitBarrier? _barrier;

    private enum Awaited
    {
        Key,
        Part,
        Answer,
    }

    /// <summary>The keys, which no other command may change until the end.</summary>
    public List<byte[]> Keys => keys.Held;

    /// <summary>When <see cref="Tick"/> has something to do at the latest.</summary>
    public MonotonicMs NextWake => _isDone ? serving.Pause.NextWake
        : !_awaitsCommit ? (CanSend ? node.Now.Monotonic + (_waitsForSnapshot ? 1 : 0) : _deadline)
        : _barrier is { IsPassed: false } barrier && serving.Commit.Gate.IsRunning(barrier) ? new(long.MaxValue) : node.Now.Monotonic;

    private bool HasUnsent => _large is not null || _next < keys.Sent.Count;

    private bool CanSend => HasUnsent && _connection is { IsOpen: true, WaitingBytes: < WindowBytes } && !_awaitsCommit && !_awaitsAnswer
        && _awaitedParts < WindowParts;

    /// <summary>Sends the keys, at once or as soon as the connection is open.</summary>
    public void Start(MigrationConnection connection)
    {
        _connection = connection;
        _isReused = connection.IsOpen;
        (_hasReply, _awaitsCommit, _barrier) = (false, false, null);
        (_next, _awaitedParts, _awaitsAnswer) = (0, 0, false);
        _awaited.Clear();
        _deadline = node.Now.Monotonic + request.TimeoutMs;
        connection.Serve(this);
        if (connection.IsOpen) Send();
    }

    /// <summary>The connection is open.</summary>
    public void Send()
    {
        _awaitsCommit = node.IsDurableMember && (session.Flags & SessionFlags.SkipsCommit) == 0;
        if (!_awaitsCommit) SendKeys();
    }

    // Not within the command: the earlier writes of its transaction are not in the stream yet. The keys are held, so they cannot change.
    private void AwaitCommit()
    {
        ReplyGate gate = serving.Commit.Gate;
        _barrier ??= gate.SetBarrier();
        bool isRunning = _barrier is { } barrier && gate.IsRunning(barrier);
        if (isRunning && !_barrier!.Value.IsPassed) return;
        _awaitsCommit = false;
        // A primary without a term is switching durability on, or has switched it off.
        if (isRunning || (!gate.IsOn && (node.Conditions & (uint)NodeConditions.Replica) == 0))
        {
            SendKeys();
            return;
        }

        _error = "CLUSTERDOWN The durable shard has changed its primary. No key has been sent";
        Finish();
    }

    // Logs in, selects the database, and sends the keys.
    private void SendKeys()
    {
        MigrationConnection to = _connection!;
        _greetingsAwaited = 0;
        if (request.Password is { } password)
        {
            to.Command(request.User is null ? 2 : 3);
            to.Add("AUTH"u8);
            if (request.User is { } user) to.Add(user);
            to.Add(password);
            _greetingsAwaited++;
        }

        if (to.Database != request.Database)
        {
            to.Command(2);
            to.Add("SELECT"u8);
            to.Add(request.Database);
            to.Database = request.Database;
            _greetingsAwaited++;
        }

        _deadline = node.Now.Monotonic + request.TimeoutMs;
        Advance();
    }

    // Sends some of what the target can take now.
    private void Advance()
    {
        MigrationConnection to = _connection!;
        if (node.IsDurableMember && (node.Conditions & (uint)NodeConditions.Replica) != 0)
        {
            // The values are no longer those that were committed.
            Abort("CLUSTERDOWN The durable shard has changed its primary");
            return;
        }

        _waitsForSnapshot = false;
        long sliceEndNs = node.Host.Ticks() + SliceNs;
        using (DumpPayload payload = storage.Persistence.PayloadWriter())
        {
            for (long done = 0; done < StepBytes && CanSend && !_waitsForSnapshot;)
            {
                done += _large is null ? SendNextKey(payload) : StepLargeValue(_large);
                if (!_waitsForSnapshot) (_progressAt, _deadline) = (node.Now.Monotonic, node.Now.Monotonic + request.TimeoutMs);
                if (_large is not null && node.Host.Ticks() >= sliceEndNs) break;
            }
        }

        if (_isDone) return;
        if (HasUnsent) to.WakeWhenDrained();
        to.Flush();
        if (!HasUnsent && _greetingsAwaited + _awaited.Count == 0) Finish();
    }

    // Returns the bytes that it has read.
    private long SendNextKey(DumpPayload payload)
    {
        MigrationConnection to = _connection!;
        byte[] key = keys.Sent[_next++];
        EntryRef entry = database.Peek(key);
        if (!entry.Found) return 0;
        long bytes = database.MemoryUsage(entry);
        if (bytes > keyMigrations.PartSizes.WholeBytes)
        {
            _large = new LeavingValue(node, keyMigrations.PartSizes, request, to, database, key, storage.Persistence.WantedForm);
            return 0;
        }

        to.Command(request.Replaces ? 5 : 4);
        to.Add(node.Options.IsSharded ? "RESTORE-ASKING"u8 : "RESTORE"u8);
        to.Add(key);
        to.Add(entry.TryGetExpiry(out UnixMs expiry) ? Math.Max(1, expiry.Value - node.Databases.Now.Value) : 0);
        to.Add(ValueCapture.Dump(node.Databases.Collections, entry, payload));
        if (request.Replaces) to.Add("REPLACE"u8);
        _awaited.Enqueue((Awaited.Key, key));
        return bytes;
    }

    private long StepLargeValue(LeavingValue value)
    {
        LeavingStep step = value.Step(out int parts);
        for (int i = 0; i < parts; i++) _awaited.Enqueue((Awaited.Part, value.Key));
        _awaitedParts += parts;
        _waitsForSnapshot = step == LeavingStep.Waits;
        _awaitsAnswer = step == LeavingStep.Asked;
        if (step is LeavingStep.Asked or LeavingStep.Sent) _awaited.Enqueue((_awaitsAnswer ? Awaited.Answer : Awaited.Key, value.Key));
        if (step is LeavingStep.Sent or LeavingStep.Gone) EndLargeValue();
        if (step == LeavingStep.Failed) Abort(value.Fault);
        return BytesPerLargeStep;
    }

    private void EndLargeValue()
    {
        _large?.Dispose();
        _large = null;
    }

    /// <summary>Ends the migration if it is in the middle of a large value.</summary>
    public void FailLargeValue(string error)
    {
        if (_large is not null) Abort(error);
    }

    // Closing the connection makes the target drop what it has of a value.
    private void Abort(string error)
    {
        _error ??= error;
        _connection!.Close();
        _connection = null;
        Finish();
    }

    /// <summary>The next reply of the target.</summary>
    public bool Replied(string line)
    {
        // Whatever another service says must not confirm a key, which would be deleted here.
        if (line != "+OK" && !line.StartsWith('-')) return false;
        if (_awaitsCommit)
        {
            // Nothing has been asked yet.
            if (line.StartsWith('-')) _error ??= $"ERR Target instance replied with error: {line[1..]}";
            return false;
        }

        _hasReply = true;
        _deadline = node.Now.Monotonic + request.TimeoutMs;
        string? error = line.StartsWith('-') ? $"ERR Target instance replied with error: {line[1..]}" : null;
        if (_greetingsAwaited > 0)
        {
            _greetingsAwaited--;
            _error ??= error;
            // As Redis: after a failed login or selection nobody knows where the keys went, so all stay here.
            if (error is not null) _connection!.Database = null;
        }
        else if (_awaited.TryDequeue(out (Awaited What, byte[] Key) awaited))
        {
            if (awaited.What == Awaited.Answer) Answered(line, error);
            else if (awaited.What == Awaited.Part) _awaitedParts--;
            else if (error is null && _connection!.Database is not null) _confirmed.Add(awaited.Key);
            if (awaited.What == Awaited.Key) _error ??= error;
            if (awaited.What == Awaited.Part && error is not null) Abort(error);
        }
        else
        {
            // The target refuses a RESTORE that has not ended, such as one above its proto-max-bulk-len.
            if (error is not null) Abort(error);
            return error is not null;
        }

        if (!_isDone && !HasUnsent && _greetingsAwaited + _awaited.Count == 0) Finish();
        return true;
    }

    // Errors about the key or the node, such as BUSYKEY and OOM, would be the same for a whole value.
    private void Answered(string line, string? error)
    {
        _awaitsAnswer = false;
        if (ForeignText.ErrorOf(line) == KnownError.UnknownCommand) _connection!.LacksParts = true;
        if (error is null || line.StartsWith("-ERR", StringComparison.Ordinal) || line.StartsWith("-NOPERM", StringComparison.Ordinal))
        {
            _large!.Answered(takesParts: error is null);
            return;
        }

        _error ??= error;
        EndLargeValue();
    }

    /// <summary>
    /// The connection is gone. One that had been idle may have been closed by the target meanwhile: then a new one is tried.
    /// </summary>
    public void ConnectionLost(LinkFault fault)
    {
        MigrationConnection lost = _connection!;
        _connection = null;
        EndLargeValue();
        if (_isReused && !_hasReply && fault != LinkFault.TimedOut)
        {
            Start(keyMigrations.Connect(request, mayReuse: false));
            return;
        }

        _error ??= fault == LinkFault.BadAddress
            ? "IOERR error or timeout connecting to the client"
            : $"IOERR error or timeout {(lost.IsOpen ? "reading" : "writing")} to target instance";
        Finish();
    }

    /// <summary>Fails after a timeout without progress. If only a pause of writes has delayed the end, finishes after it.</summary>
    public void Tick()
    {
        if (_isDone)
        {
            Finish();
            return;
        }

        if (_awaitsCommit)
        {
            AwaitCommit();
            return;
        }

        if (CanSend)
        {
            Advance();
            if (_waitsForSnapshot && node.Now.Monotonic - _progressAt > Math.Max(request.TimeoutMs, SnapshotWaitMs))
                FailLargeValue("TRYAGAIN A snapshot has not written the value in time");
            return;
        }

        if (_connection!.Sent != _sentBefore)
        {
            // A large value is on its way.
            _sentBefore = _connection.Sent;
            _deadline = node.Now.Monotonic + request.TimeoutMs;
        }

        if (node.Now.Monotonic < _deadline) return;
        MigrationConnection slow = _connection;
        slow.Close();
        ConnectionLost(LinkFault.TimedOut);
    }

    private void Finish()
    {
        _isDone = true;
        EndLargeValue();
        if (_connection is { } connection) keyMigrations.Release(connection);
        _connection = null;
        // While writes are paused the replication offset must stand still: a replica may be taking over.
        if (serving.Pause.Scope != PauseScope.None) return;
        bool isReplica = (node.Conditions & (uint)NodeConditions.Replica) != 0;
        if (isReplica)
            _error ??= "READONLY This node became a replica while the keys were on their way: they exist here and at the target.";
        else if (!request.Copies && _confirmed.Count > 0
            && serving.Refusals.OfCall(Flags.Write, isShortOfMemory: false, out _) is { } refusal)
            _error ??= $"{refusal.TrimEnd('.')}. The keys exist here and at the target.";
        else if (!request.Copies) Delete();
        string? error = _error;
        keyMigrations.Ended(this);
        session.EndWait(reply =>
        {
            if (error is null) reply.Ok();
            else reply.Error(Encoding.Latin1.GetBytes(error));
        });
    }

    private void Delete()
    {
        var deleted = new List<byte[]>(_confirmed.Count);
        foreach (byte[] key in keys.Deletable(database, _confirmed))
        {
            if (!database.Delete(key, FreeMode.Later)) continue;
            deleted.Add(key);
            serving.Services.Changes++;
            serving.Services.KeyChanged(database, key);
            if ((serving.Services.NotifiedClasses & EventClass.Generic) != 0)
                serving.Services.Notify(EventClass.Generic, "del", key, database);
        }

        if (deleted.Count == 0) return;
        serving.Services.Propagation.Also(database.Index, 1 + deleted.Count);
        serving.Services.Propagation.Add("DEL"u8);
        foreach (byte[] key in deleted) serving.Services.Propagation.Add(key);
        serving.Dispatcher.PropagatePending();
    }
}

// Transactions across slots and shards. The rules are in the project Transactions, and this module gives them a node:
//
//   the client's node   OpenTransaction ─▶ Attempt ══ calls between nodes ══╗
//   each primary        LocalShard ─▶ Participant, Home ◀═══════════════════╝ ─▶ ShardData: PartChecks, PartRunner
//                       LockWaits: the other calls that meet a lock
using System;
using System.Collections.Generic;
using System.Globalization;
using Hexad.Access;
using Hexad.Calls;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Replicating;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.TransactionRules;

namespace Hexad.CrossShard;

/// <summary>Runs commands of several slots as one. A transaction may begin anywhere, and its callbacks run between commands.</summary>
public sealed class CrossShardModule : IModule, IMemoryUser
{
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly CallsModule _calls;
    private readonly PartRunner _runner;
    private readonly PriorityQueue<Action, long> _delayed = new();
    private TransactionId _lastId;

    public CrossShardModule(
        NodeState node, ServingModule serving, UserTable users, Scripts scripts, ReplicationModule replication, ClusterModule cluster,
        CallsModule calls)
    {
        (_node, _serving, _calls) = (node, serving, calls);
        _runner = new PartRunner(node, serving, users, scripts, calls);
        var data = new ShardData(node, serving, replication, cluster, calls, new PartChecks(node, serving, scripts, _runner), _runner);
        serving.OpenTransactions = Shard = new LocalShard(node, serving, calls, data, _runner);
        serving.MemoryUsers.Add(this);
    }

    /// <summary>Whether this node has no lock, waiter, note, intent or decision.</summary>
    public bool IsIdle => Shard.IsIdle;

    /// <summary>The client for which a part is running here, or null.</summary>
    public (NodeId Origin, long ClientId)? RunningFor => _runner.Running is { } caller ? (caller.Origin, caller.ClientId) : null;

    /// <summary>The rules that a test has switched off.</summary>
    public TransactionRule DisabledRules { get => Shard.Parts.Disabled; set => Shard.Parts.Disabled = value; }

    /// <inheritdoc/>
    public long MemoryBytes => Shard.Parts.IntentBytes;

    /// <inheritdoc/>
    public MonotonicMs NextWake =>
        _delayed.TryPeek(out _, out long dueMs) && dueMs < Shard.NextWake.Value ? new MonotonicMs(dueMs) : Shard.NextWake;

    internal LocalShard Shard { get; }

    internal long RoomBytes => _runner.RoomBytes;

    /// <summary>The number of transactions of this node's clients that have no outcome yet.</summary>
    internal int OpenCount { get; set; }

    /// <summary>
    /// Runs calls as one, unless a key has changed that the client watches at its owner. Blocking commands reply at once, as in EXEC.
    /// </summary>
    public OpenTransaction Run(Session client, IReadOnlyList<SlotCall> calls, IReadOnlyList<KeyName> watched, Action<Outcome> done) =>
        new OpenTransaction(_node, _calls, this, client, Step.Commit(calls), watched, done).Begin();

    /// <summary>Runs reads as one if their replies are short. It is refused when those of a shard exceed their room.</summary>
    public OpenTransaction TryRead(Session client, IReadOnlyList<SlotCall> reads, int roomBytes, Action<Outcome> done) =>
        new OpenTransaction(_node, _calls, this, client, Step.Commit(reads), [], done, roomBytes).Begin();

    /// <summary>Locks, looks, and then runs the calls that are chosen.</summary>
    public OpenTransaction Run(Session client, Choice choice, Action<Outcome> done)
    {
        var transaction = new OpenTransaction(_node, _calls, this, client, Step.Look(choice.Looks, choice.Choose), choice.Watched, done);
        transaction.Lock(choice.Read, isExclusive: false);
        transaction.Lock(choice.Written, isExclusive: true);
        return transaction.Begin();
    }

    /// <inheritdoc/>
    public void Start() => _lastId = new TransactionId(
        long.Parse(_node.RunId.ToString().AsSpan(0, 16), NumberStyles.HexNumber, CultureInfo.InvariantCulture) ^ _node.Now.WallUs, 0);

    /// <inheritdoc/>
    public void Tick() => Shard.Tick();

    /// <summary>The sessions that were queued have run: the next locks are granted.</summary>
    public void EndBatch()
    {
        while (!_serving.Atomic.IsAbandoned && _delayed.TryPeek(out _, out long dueMs) && dueMs <= _node.Now.Monotonic.Value)
            _delayed.Dequeue()();
        Shard.EndBatch();
    }

    /// <summary>The section of INFO.</summary>
    public void AddSection(InfoText text)
    {
        TransactionCounts counts = _node.Statistics.Transactions;
        int notes = 0, intents = 0, decisions = 0;
        long oldestMs = 0;
        foreach (OpenPart part in Shard.Parts.All)
        {
            notes += part.Stage == Stage.Noted ? 1 : 0;
            intents += part.Stage == Stage.Intended ? 1 : 0;
            decisions += part.Stage == Stage.Decided ? 1 : 0;
            if (part.Record is { } record) oldestMs = Math.Max(oldestMs, _node.Now.Wall.Value - record.Time.Value);
        }

        text.Section("Transactions");
        text.Line("txn_enabled", _node.Options is { IsSharded: true, PrimaryPort: > 0 });
        text.Line("txn_open", OpenCount);
        text.Line("txn_committed", counts.Committed);
        text.Line("txn_reads", counts.Reads);
        text.Line("txn_refused", counts.Refused);
        text.Line("txn_unknown", counts.Unknown);
        text.Line("txn_retries", counts.Retries);
        text.Line("txn_locked_slots", Shard.Parts.Locks.LockedSlotCount);
        text.Line("txn_lock_waiters", Shard.Parts.Locks.WaitingCount);
        text.Line("txn_lock_waits", counts.LockWaits);
        text.Line("txn_lock_timeouts", counts.LockTimeouts);
        text.Line("txn_notes", notes);
        text.Line("txn_intents", intents);
        text.Line("txn_decisions", decisions);
        text.Line("txn_oldest_record_ms", oldestMs);
        text.Line("txn_held_for_backup", Shard.Data.IsHeld);
    }

    internal TransactionId NewId() => _lastId = _lastId with { Number = _lastId.Number + 1 };

    /// <summary>Runs an action between commands, after a delay.</summary>
    internal void After(int delayMs, Action action) => _delayed.Enqueue(action, _node.Now.Monotonic.Value + delayMs);
}

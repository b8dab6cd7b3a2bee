// Transactions across slots and shards. The rules are in the project Transactions, and this module gives them a node:
//
//   the client's node   Plan ─▶ TransactionCombiner ─▶ OpenTransaction or TransactionBatch ─▶ ShardParts ─▶ Attempt ─▶ TransactionTransport
//                               or HotKeys
//   each primary        LocalShard ─▶ Participant, Coordinator ─▶ ShardData: PartChecks, PartRunner
//                       LockWaits: the other calls that meet a lock
//
// MSET a 1 b 2, with a on this node's shard and b on another:
//
//   this node                                                the other shard
//   ShardParts: MSET a 1 here, MSET b 2 there
//   coordinates: locks a, checks its part ── Prepare ──▶     locks b, checks its part, stores it as an intent
//                                         ◀── yes ──────     when its replicas have the intent
//   runs MSET a 1, stores the decision, unlocks a
//   when its replicas have both           ── Commit ───▶     runs MSET b 2, deletes the intent, unlocks b
//   deletes the decision, replies         ◀── yes, +OK ─     when its replicas have that
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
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
    private const int BytesPerMs = 20_000, RoundTripsPerStep = 2;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly CallsModule _calls;
    private readonly PartRunner _runner;
    private readonly TransactionCombiner _combiner;
    private readonly HotKeys _hotKeys;
    private readonly PriorityQueue<Action, long> _delayed = new();
    private TransactionId _lastId;

    public CrossShardModule(
        NodeState node, ServingModule serving, UserTable users, Scripts scripts, ReplicationModule replication, ClusterModule cluster,
        CallsModule calls)
    {
        (_node, _serving, _calls) = (node, serving, calls);
        _runner = new PartRunner(node, serving, users, scripts, calls);
        var data = new ShardData(node, serving, replication, cluster, calls, new PartChecks(node, serving, scripts, _runner), _runner);
        _combiner = new TransactionCombiner(node, calls, this);
        _hotKeys = new HotKeys(node, calls, this);
        // Release 0.8.0 combines transactions on hot keys only if their owners answer this.
        calls.Handle("txn.turns", static call => call.RespondAtOnce([]), passesScripts: true);
        Transport = new TransactionTransport(node, calls);
        serving.OpenTransactions = Shard = new LocalShard(node, serving, calls, Transport, data, _runner);
        serving.MemoryUsers.Add(this);
    }

    /// <summary>For the simulator, which must reach such waits.</summary>
    internal long WaitsOfBatches => _combiner.Window.Openings;

    /// <summary>Whether this node has no open part, and no call that waits for a lock.</summary>
    public bool IsIdle => Shard.IsIdle;

    /// <summary>The client for which a part is running here, or null.</summary>
    public (NodeId Origin, long ClientId)? RunningFor => _runner.Running is { } caller ? (caller.Origin, caller.ClientId) : null;

    /// <inheritdoc cref="PartRunner.RunningLocks"/>
    public LockSet? RunningLocks => _runner.RunningLocks;

    /// <summary>The intents that this node has stored.</summary>
    public IEnumerable<Intent> Intents => Shard.Parts.All.Count == 0 ? Array.Empty<Intent>() : Shard.Parts.Records.OfType<Intent>();

    /// <summary>The rules that a test has switched off.</summary>
    public TransactionRule DisabledRules { get => Shard.Parts.Disabled; set => Shard.Parts.Disabled = value; }

    /// <inheritdoc/>
    public long MemoryBytes => Shard.Parts.IntentBytes;

    /// <inheritdoc/>
    public MonotonicMs NextWake =>
        _delayed.TryPeek(out _, out long dueMs) && dueMs < Shard.NextWake.Value ? new MonotonicMs(dueMs) : Shard.NextWake;

    /// <summary>For how long a transaction keeps its locks while a shard that usually answers at once is silent.</summary>
    internal int MinStepTimeoutMs { get; set; } = 100;

    internal LocalShard Shard { get; }

    /// <summary>How the first attempts of large writes have fared.</summary>
    internal Backoff OptimisticLocking { get; } = new();

    internal TransactionTransport Transport { get; }

    /// <summary>What the machine's memory allows for the commands of a transaction, and for its replies.</summary>
    public long RoomBytes => _runner.RoomBytes;

    /// <summary>The number of transactions of this node's clients that have no outcome yet.</summary>
    internal int OpenCount { get; set; }

    /// <summary>Begins a plan that has calls or watched keys as one transaction. Blocking commands reply at once, as in EXEC.</summary>
    /// <param name="client">Gives it a user and a protocol.</param>
    /// <param name="plan">Its calls.</param>
    /// <param name="watched">Keys that the client watches at their owners. If one has changed, nothing runs.</param>
    /// <param name="done">Gets the outcome, between commands.</param>
    /// <param name="retries">Whether it waits for locks, failovers and moves.</param>
    /// <param name="roomBytes">A limit on the replies of each shard, besides that of its memory.</param>
    public OpenTransaction Begin(
        Session client, Plan plan, IReadOnlyList<KeyName> watched, Action<Outcome> done, Retries retries = Retries.UntilTimeout,
        int roomBytes = int.MaxValue) => Begin(new Submission(CallerOf(client, roomBytes), plan, retries, done), watched);

    /// <summary>The same with an <see cref="OpenTransaction.Veto"/>. It may be combined with the transactions of other clients.</summary>
    public void Submit(
        Session client, Plan plan, IReadOnlyList<KeyName> watched, Func<string?> veto, Action<Outcome> done,
        Retries retries = Retries.UntilTimeout, int roomBytes = int.MaxValue)
    {
        var submission = new Submission(CallerOf(client, roomBytes), plan, retries, done, veto);
        if (watched.Count > 0 || !(_combiner.TryAdd(submission) || _hotKeys.TryAdd(submission))) Begin(submission, watched);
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
        int preparing = 0, intents = 0, decisions = 0;
        long oldestMs = 0;
        foreach (OpenPart part in Shard.Parts.All)
        {
            preparing += part.Stage == Stage.Preparing ? 1 : 0;
            intents += part.Record is Intent ? 1 : 0;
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
        text.Line("txn_combined", counts.Combined);
        text.Line("txn_locked_slots", Shard.Parts.Locks.LockedSlotCount);
        text.Line("txn_lock_waiters", Shard.Parts.Locks.WaitingCount);
        text.Line("txn_lock_waits", counts.LockWaits);
        text.Line("txn_lock_timeouts", counts.LockTimeouts);
        text.Line("txn_notes", preparing);
        text.Line("txn_intents", intents);
        text.Line("txn_decisions", decisions);
        text.Line("txn_oldest_record_ms", oldestMs);
        text.Line("txn_held_for_backup", Shard.Data.IsHeldForBackup);
        _node.Statistics.CopyingScripts.AddInfo(text, _node.KeySlots.Groups);
    }

    internal OpenTransaction Begin(Submission submission, IReadOnlyList<KeyName> watched) =>
        new OpenTransaction(_node, _calls, this, submission.Caller, submission.Plan, submission.Done)
        {
            Watched = watched,
            Veto = submission.Veto,
            Retries = submission.Retries,
            Deadline = submission.Deadline ?? _node.Now.Monotonic + _calls.TimeoutMs,
        }.Begin();

    /// <summary>How long a step usually has that carries this many bytes to the shards of these parts, and back.</summary>
    internal int StepTimeoutMs(ShardParts parts, long bytes)
    {
        int roundTripMs = 0;
        for (int i = 0; i < parts.Count; i++) roundTripMs = Math.Max(roundTripMs, Transport.RoundTripMs(parts.SlotOf(i)));
        return (int)Math.Min(MinStepTimeoutMs + RoundTripsPerStep * roundTripMs + bytes / BytesPerMs, _calls.TimeoutMs);
    }

    internal TransactionId NewId() => _lastId = _lastId with { Number = _lastId.Number + 1 };

    /// <summary>Runs an action between commands, after a delay.</summary>
    internal void After(int delayMs, Action action) => _delayed.Enqueue(action, _node.Now.Monotonic.Value + delayMs);

    private Caller CallerOf(Session client, int roomBytes) => new(
        _calls.Myself.Id, client.Id, client.User?.Name, client.Resp3, (client.Flags & SessionFlags.NoTouch) != 0,
        Math.Min(roomBytes, Response.MaxResultBytes));
}

// Gives the rules their inputs. Each one is a step between commands:
//
//   has the term ended? ─▶ evict ─▶ the rules ─▶ serve clients that wait for keys ─▶ grant the next claim ─▶ …
//
// While no part is open, the dispatcher and the keyspace do not know that there are locks.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.TransactionRules;
using Hexad.Wire.Bus;

namespace Hexad.CrossShard;

/// <summary>This node's side of the transactions that use its slots.</summary>
internal sealed class LocalShard : IShardLinks, IOpenTransactions
{
    private const int TickMs = 20;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly CallsModule _calls;
    private readonly PartRunner _runner;
    private readonly LockWaits _waits;
    private readonly Participant _rules;
    private (bool IsLeading, long Breaks) _standing;

    // Stands for the present term, and gets what comes back after its end.
    private FormerHome _term;
    private MonotonicMs _nextTick;

    public LocalShard(NodeState node, ServingModule serving, CallsModule calls, ShardData data, PartRunner runner)
    {
        (_node, _serving, _calls, Data, _runner) = (node, serving, calls, data, runner);
        _waits = new LockWaits(node, serving, Parts);
        _rules = new Participant(Parts, data, this);
        _term = NewTerm();
        calls.Handle(Courier.Topic, Receive);
        serving.Sessions.Ended += session => data.Holds.Remove(session.Id);
    }

    public OpenParts Parts { get; } = new();

    public ShardData Data { get; }

    public bool IsIdle => Parts.All.Count == 0 && _waits.IsEmpty && Parts.Locks.IsEmpty;

    public MonotonicMs NextWake => IsIdle ? new MonotonicMs(long.MaxValue) : Parts.Locks.HasReady ? _node.Now.Monotonic : _nextTick;

    /// <inheritdoc/>
    public bool HasRecords => Parts.Records.Any();

    private long Breaks => _serving.Commit.Gate.EndedTerms + _runner.LostRuns;

    // Within a step, only a long script lets that happen.
    private bool MayBeReplaced => _standing.Breaks != Breaks;

    /// <inheritdoc/>
    public List<byte[]> EncodeRecords() => [.. Parts.Records.Select(static record => record.Encode())];

    /// <summary>Null if the bytes are no record that this node could act on.</summary>
    public static TransactionRecord? Decode(ReadOnlySpan<byte> bytes) =>
        TransactionRecord.Decode(bytes) is var record && record is Intent intent && PartWork.Decode(intent.Part.Work) is null
            ? null
            : record;

    /// <inheritdoc/>
    public bool TryLoad(IReadOnlyList<byte[]> records)
    {
        TransactionRecord[] decoded = [.. records.Select(static bytes => Decode(bytes)).OfType<TransactionRecord>()];
        if (decoded.Length < records.Count) return false;
        EndTerm();
        Parts.Reset(decoded);
        ShowLocks(!IsIdle);
        return true;
    }

    /// <inheritdoc/>
    public void Clear(bool isPropagated)
    {
        if (isPropagated)
            foreach (TransactionRecord record in Parts.Records) Data.Store(new RecordChange(record.Id, null));
        TryLoad([]);
    }

    /// <inheritdoc/>
    public string? WhyStays(SlotSet slots)
    {
        if (Parts.Naming(slots.Has) is not { } part) return null;
        Data.HoldBack(slots);
        return $"the transaction {part.Id.Transaction} is open. See hexad cli --cluster check";
    }

    /// <summary>Applies a change from the primary's stream or the log.</summary>
    public void Apply(RecordChange change)
    {
        FollowRole();
        Parts.Apply(change);
        ShowLocks(!IsIdle);
    }

    /// <summary>Ends the records of a transaction without asking its home. Returns their number.</summary>
    public int End(string id, bool commits)
    {
        BeginStep();
        int count = 0;
        for (; Data.CanWrite && RecordsOf(id).FirstOrDefault() is { } part; count++)
        {
            _node.Host.Log(LogLevel.Warning, $"An operator has ended the transaction {id} here with {(commits ? "COMMIT" : "ABORT")}.");
            if (commits && part.Record is Intent) _rules.Run(part);
            else _rules.Drop(part);
        }

        EndStep();
        return count;
    }

    public IEnumerable<OpenPart> RecordsOf(string id) =>
        Parts.All.Where(part => part.Record is not null && part.Id.Transaction.ToString() == id);

    public void Tick()
    {
        if (IsIdle || _node.Now.Monotonic < _nextTick) return;
        _nextTick = _node.Now.Monotonic + TickMs;
        FollowRole();
        _waits.Tick(_standing.IsLeading);
        if (!_standing.IsLeading) return;
        if (Data.CanWrite) DropLost();
        _rules.Tick();
    }

    /// <summary>The sessions that were queued have run.</summary>
    public void EndBatch()
    {
        if (_serving.Locks is null && Data.Holds.Count == 0) return;
        _waits.EndTurns();
        EndStep();
    }

    /// <summary>What is only in memory ends when the node has lost its role, also if it has it again by now.</summary>
    public void FollowRole()
    {
        (bool, long) standing = (Data.IsLeading, Breaks);
        if (standing == _standing) return;
        _standing = standing;
        EndTerm();
    }

    void IShardLinks.Send(Request request)
    {
        FormerHome term = _term;
        Courier.Send(_calls, request, reply =>
        {
            BeginStep();
            if (term == _term) _rules.Answered(request, reply);
            else term.Answered(request, reply);
            EndStep();
        });
    }

    void IShardLinks.Answer(Request request, Reply reply, bool afterCommit)
    {
        var call = (IncomingRpc)request.Sender!;
        if (afterCommit && MayBeReplaced) call.RespondAtOnce(Reply.Unknown("a primary has lost its role during a script").Encode());
        else if (_node.Options.MinReplicasToWrite > 0 && ReportsWrites(request, reply)) AnswerIfCopied(call, request, reply, afterCommit);
        else if (afterCommit) call.Respond(reply.Encode());
        else call.RespondAtOnce(reply.Encode());
    }

    void IShardLinks.AwaitCommit(PartId id)
    {
        FormerHome term = _term;
        bool isStored = !MayBeReplaced;
        _calls.WhenCommitted(hasPassed =>
        {
            FollowRole();
            if (term == _term) _rules.Committed(id, hasPassed && Data.Serves(id.Slot));
            else term.Committed(id, hasPassed && isStored);
        });
    }

    private static bool ReportsWrites(Request request, Reply reply) =>
        reply.Verdict == Verdict.Yes && (request.Verb == Verb.Run || (request.Verb == Verb.Commit && request.Part.Writes));

    // Nothing can refuse a part that has been decided, but its client need not be told that it is safe. "Done" then has no replies.
    private void AnswerIfCopied(IncomingRpc call, Request request, Reply reply, bool afterCommit)
    {
        if (afterCommit) _calls.WhenCommitted(Answer);
        else Answer(isCommitted: true);

        void Answer(bool isCommitted) => call.RespondAtOnce((
            !isCommitted ? Reply.Unknown("a primary has lost its role or its log")
            : !_serving.Commit.Gate.HasTooFewReplicas ? reply
            : request.Verb == Verb.Run ? Reply.Yes
            : Reply.Unknown("a shard has fewer replicas than min-replicas-to-write")).Encode());
    }

    private void Receive(IncomingRpc call)
    {
        if (Request.Decode(call.Body, call) is not { } request)
        {
            call.Fail("ERR A node has sent a malformed message of a transaction");
            return;
        }

        if (request.WaitMs > 0) call.Cancelled = () => _rules.Withdraw(request.Id);
        BeginStep();
        if (request.Verb < Verb.Release) MakeRoom();
        int waiting = Parts.Locks.WaitingCount;
        _rules.Receive(request);
        if (Parts.Locks.WaitingCount > waiting) _node.Statistics.Transactions.LockWaits++;
        EndStep();
    }

    private void BeginStep()
    {
        Invariant.That(_serving.Dispatcher.Depth == 0);
        FollowRole();
        ShowLocks(true);
    }

    // A client that waits for a key gets what a part has pushed before the next transaction locks the slot.
    private void EndStep()
    {
        while (!_serving.Atomic.IsAbandoned)
        {
            FollowRole();
            _serving.KeyWaits.Serve();
            if (Parts.Locks.HasReady) MakeRoom();
            if (!Parts.Locks.TryGrant(_node.Now.Wall, out Claim? claim)) break;
            if (claim.Owner is OpenPart part) _rules.Granted(part);
            else _waits.Resume((Session)claim.Owner);
        }

        ShowLocks(!IsIdle);
    }

    // Before a lock is taken, since its slots may have the only keys to evict.
    private void MakeRoom()
    {
        if ((_node.Conditions & (uint)NodeConditions.MemoryLimited) != 0 && _standing.IsLeading) _serving.Eviction.EnsureCapacity();
    }

    private void ShowLocks(bool areShown) => _node.Databases.Frozen = _serving.Locks = areShown ? _waits : null;

    private void EndTerm()
    {
        Data.Holds.Clear();
        _rules.EndTerm(_term);
        // The part that is running has lost its data, and nothing will come back for it.
        if (_runner.Running is not null) _term.GiveUp();
        _term = NewTerm();
    }

    private FormerHome NewTerm()
    {
        FormerHome? term = null;
        return term = new FormerHome(request => Courier.Send(_calls, request, reply => term!.Answered(request, reply)),
            static (request, reply) => ((IncomingRpc)request.Sender!).RespondAtOnce(reply.Encode()));
    }

    // Only force takes a slot that a record names: a takeover, or SETSLOT on another node.
    private void DropLost()
    {
        foreach (OpenPart part in Parts.All.Where(part => part.Record is not null && IsLost(part.Id.Slot)).ToArray())
        {
            _node.Host.Log(LogLevel.Warning, $"Slot {part.Id.Slot} has another owner, so this node drops its record of the transaction " +
                $"{part.Id.Transaction}. That transaction may have run in part.");
            _rules.Drop(part);
        }
    }

    private bool IsLost(int slot) => _calls.OwnerOf(slot) is { } owner && owner.ShardId != _calls.Myself.ShardId;
}

// Gives the rules their inputs. Each one is a step between commands:
//
//   has the term ended? ─▶ evict ─▶ the rules ─▶ serve clients that wait for keys ─▶ grant the next claim ─▶ …
//
// While no part is open, the dispatcher and the keyspace do not know that there are locks.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.TransactionRules;
using Hexad.Wire.Bus;

namespace Hexad.CrossShard;

/// <summary>This node's side of the transactions that use its slots.</summary>
internal sealed class LocalShard : IShardLinks, IOpenTransactions
{
    private const int TickMs = 20, MaxDrainMs = 1_000;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly CallsModule _calls;
    private readonly TransactionTransport _transport;
    private readonly PartRunner _runner;
    private readonly LockWaits _waits;
    private readonly Participant _participant;
    private (bool IsLeading, long RoleLosses) _role;

    // One for each term, so it also identifies the term. It is idle until that ends, and then gets the late responses.
    private FormerCoordinator _term;
    private MonotonicMs _nextTick;

    public LocalShard(
        NodeState node, ServingModule serving, CallsModule calls, TransactionTransport transport, ShardData data, PartRunner runner)
    {
        (_node, _serving, _calls, _transport, Data, _runner) = (node, serving, calls, transport, data, runner);
        _waits = new LockWaits(node, serving, Parts);
        _participant = new Participant(Parts, data, this) { Advice = node.Options.Advice };
        _term = NewTerm();
        calls.Handle(TransactionTransport.Topic, Receive);
        calls.Handle(TransactionTransport.TakeOverTopic, Receive);
        serving.Sessions.Ended += session => data.BackupHolds.Remove(session.Id);
    }

    public OpenParts Parts { get; } = new();

    public ShardData Data { get; }

    public bool IsIdle => Parts.All.Count == 0 && _waits.IsEmpty && Parts.Locks.IsEmpty;

    public MonotonicMs NextWake => IsIdle ? new MonotonicMs(long.MaxValue) : Parts.Locks.HasReady ? _node.Now.Monotonic : _nextTick;

    /// <inheritdoc/>
    public FeatureSet Needs => Parts.Records.Any() ? Features.Transactions : default;

    // Counts the times that this node has lost its role, or may have.
    private long RoleLosses => _serving.Commit.Gate.EndedTerms + _runner.InterruptedParts;

    // Within a step, only a long script lets that happen.
    private bool MayBeReplaced => _role.RoleLosses != RoleLosses;

    /// <inheritdoc/>
    public List<byte[]> EncodeRecords() => [.. Parts.Records.Select(static record => record.Write().ToArray())];

    /// <summary>Null if the bytes are no record that this node could act on.</summary>
    public static TransactionRecord? Decode(byte[] bytes) =>
        TransactionRecord.Decode(bytes) is var record && record is Intent intent && PartWork.Of(intent.Part.Work) is null ? null : record;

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
    public bool IsHeldForBackup => Data.IsHeldForBackup;

    /// <inheritdoc/>
    public void HoldBack(SlotSet slots) => Data.HoldBack(slots);

    /// <inheritdoc/>
    public string? WhyStays(SlotSet slots)
    {
        if (Parts.Naming(slots.Has) is not { } part) return null;
        Data.HoldBack(slots);
        return $"the transaction {part.Id.Transaction} is open. See {_node.Options.Advice.ShowTransactions}";
    }

    /// <inheritdoc/>
    public bool TryDrain(MonotonicMs since)
    {
        // During another pause, none could end.
        OpenPart? open = Data.CanWrite ? Parts.All.FirstOrDefault(static part => part.Stage is not (Stage.Waiting or Stage.Locked)) : null;
        bool waits = open is not null && _node.Now.Monotonic - since < MaxDrainMs;
        Data.HoldBackRecords(waits);
        if (open is not null && !waits)
        {
            _node.Host.Log(LogLevel.Warning, $"Writes stop although the transaction {open.Id.Transaction} is open: another shard has not " +
                $"answered within {MaxDrainMs} ms. Its keys may stay locked until writes go on.");
        }

        return !waits;
    }

    /// <summary>Applies a change from the primary's stream or the log.</summary>
    public void Apply(RecordChange change)
    {
        FollowRole();
        Parts.Apply(change);
        ShowLocks(!IsIdle);
    }

    /// <summary>Ends the records of a transaction without asking its coordinator. Returns their number.</summary>
    public int End(string id, bool commits)
    {
        BeginStep();
        int count = 0;
        for (; Data.CanWrite && RecordsOf(id).FirstOrDefault() is { } part; count++)
        {
            _node.Host.Log(LogLevel.Warning, $"An operator has ended the transaction {id} here with {(commits ? "COMMIT" : "ABORT")}.");
            if (commits && part.Stage == Stage.Prepared) _participant.Commit(part);
            else _participant.Drop(part);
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
        _waits.Tick(_role.IsLeading);
        if (!_role.IsLeading) return;
        if (Data.CanWrite) DropLost();
        _participant.Tick();
    }

    /// <summary>The sessions that were queued have run.</summary>
    public void EndBatch()
    {
        if (_serving.Locks is null && Data.BackupHolds.Count == 0) return;
        _waits.ReleaseResumed();
        EndStep();
    }

    /// <summary>What is only in memory ends when the node has lost its role, also if it has it again by now.</summary>
    public void FollowRole()
    {
        (bool, long) role = (Data.IsLeading, RoleLosses);
        if (role == _role) return;
        _role = role;
        EndTerm();
    }

    void IShardLinks.Send(Request request)
    {
        FormerCoordinator term = _term;
        _transport.Send(request, isFromCoordinator: true, response =>
        {
            BeginStep();
            if (term == _term) _participant.Responded(request, response);
            else term.Responded(request, response);
            EndStep();
        });
    }

    void IShardLinks.Respond(Request request, Response response, bool onceReplicated)
    {
        var rpc = (IncomingRpc)request.Sender!;
        if (onceReplicated && MayBeReplaced) rpc.RespondAtOnce(Response.Unknown("a primary has lost its role during a script").Encode());
        else if ((_node.Options.MinReplicasToWrite > 0 || _serving.Commit.Gate.HasTooFewReplicas) && ReportsWrites(request, response))
            RespondIfCopied(rpc, request, response, onceReplicated);
        else if (onceReplicated) rpc.Respond(response.Encode());
        else rpc.RespondAtOnce(response.Encode());
    }

    void IShardLinks.AwaitReplication(PartId id)
    {
        FormerCoordinator term = _term;
        bool isStored = !MayBeReplaced;
        _calls.WhenCommitted(hasPassed =>
        {
            FollowRole();
            if (term == _term) _participant.Replicated(id, hasPassed && Data.Serves(id.Slot));
            else term.Replicated(id, hasPassed && isStored);
        });
    }

    private static bool ReportsWrites(Request request, Response response) =>
        (response.Verdict == Verdict.Yes || response.Results.Length > 0)
        && (request.Verb is Verb.Commit or Verb.Report || (request.Verb == Verb.Coordinate && request.Part.Writes));

    // Nothing can refuse a part that has been decided, but its client must not take it for replicated.
    // The response to Commit then has no results.
    private void RespondIfCopied(IncomingRpc rpc, Request request, Response response, bool onceReplicated)
    {
        if (onceReplicated) _calls.WhenCommitted(Respond);
        else Respond(isCommitted: true);

        void Respond(bool isCommitted) => rpc.RespondAtOnce((
            !isCommitted ? Response.Unknown("a primary has lost its role or its log")
            : !_serving.Commit.Gate.HasTooFewReplicas ? response
            : request.Verb == Verb.Commit ? Response.Yes
            : Response.Unknown("a shard has too few replicas in sync")).Encode());
    }

    private void Receive(IncomingRpc rpc)
    {
        if ((rpc.OwnMessage is Request own ? own with { Sender = rpc } : Request.Decode(rpc.Body, rpc)) is not { } request)
        {
            rpc.Fail("ERR A node has sent a malformed message of a transaction");
            return;
        }

        if (request.MayWait) rpc.Cancelled = () => _participant.Withdraw(request.Id);
        BeginStep();
        if (request.HasParts) MakeRoom();
        int waiting = Parts.Locks.WaitingCount;
        _participant.Receive(request);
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
            if (claim.Owner is OpenPart part) _participant.Granted(part);
            else _waits.Resume((Session)claim.Owner);
        }

        ShowLocks(!IsIdle);
    }

    // Before a lock is taken, since its slots may have the only keys to evict.
    private void MakeRoom()
    {
        if ((_node.Conditions & (uint)NodeConditions.MemoryLimited) != 0 && _role.IsLeading) _serving.Eviction.EnsureCapacity();
    }

    private void ShowLocks(bool areShown) => _node.Databases.Frozen = _serving.Locks = areShown ? _waits : null;

    private void EndTerm()
    {
        Data.BackupHolds.Clear();
        _participant.EndTerm(_term);
        // The part that is running has lost its data, and nothing will come back for it.
        if (_runner.Running is not null) _term.GiveUp();
        _term = NewTerm();
    }

    private FormerCoordinator NewTerm()
    {
        FormerCoordinator? term = null;
        return term = new FormerCoordinator(
            request => _transport.Send(request, isFromCoordinator: true, response => term!.Responded(request, response)),
            static (request, response) => ((IncomingRpc)request.Sender!).RespondAtOnce(response.Encode()));
    }

    // Only force takes a slot that a record names: a takeover, or SETSLOT on another node.
    private void DropLost()
    {
        foreach (OpenPart part in Parts.All.Where(part => part.Record is not null && _runner.IsLost(part.Id.Slot)).ToArray())
        {
            _node.Host.Log(LogLevel.Warning, $"Slot {part.Id.Slot} has another owner, so this node drops its record of the transaction " +
                $"{part.Id.Transaction}. That transaction may have run in part.");
            _participant.Drop(part);
        }
    }
}

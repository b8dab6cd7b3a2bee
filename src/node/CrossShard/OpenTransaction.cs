// A transaction on the node of its client, through all its attempts.
//
//   Attempting, optimistic ──── a lock is busy ───▶ Attempting, locking in order ─▶ Ended
//                     │                                 │              ▲
//                     └─ a timeout, a failover, a move ─┴─▶ Pausing ─▶ Probing: until all its shards answer
//
// Each attempt has a new id and reads the slot map anew. Waits for locks are in order of arrival, so the second attempt cannot starve.
// Nor can expiration starve it: after that has spoiled one attempt, it reads as ReadMode.Isolated says.
// While it pauses and probes, it holds no locks. A step has about 100 ms, and more when a shard has answered late.
//
// An attempt that waits for a lock or for its coordinator sends nothing that a sick shard would fail to answer in time. So it probes all
// its shards, and gives up when one has been silent for a step. Those ahead in a queue thus leave it together, and not one step each.
//
// A plan that lacks a key has a successor. The attempt for that one takes over the locks of the last, so that the data from which it has
// its keys stays the same. It is optimistic, and so cannot deadlock. It fails if one of those locks has ended, so it may rely on what the
// last one has read.
using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.TransactionRules;

namespace Hexad.CrossShard;

/// <summary>What a transaction does when an attempt has failed for a reason that passes.</summary>
public enum Retries
{
    /// <summary>It tries again until <c>cluster-call-timeout</c>.</summary>
    UntilTimeout,

    /// <summary>After a conflict it waits once for the locks, as long as for a step. Otherwise as <see cref="None"/>.</summary>
    AfterConflict,

    /// <summary>It is refused: its client has another way.</summary>
    None,
}

/// <summary>A transaction whose client has no outcome yet.</summary>
public sealed class OpenTransaction : IClientNode
{
    private const int MaxPauseMs = 50, CheckEveryMs = 20, ManyLocks = 64, TimeoutGrowth = 2;

    // For how long attempts pass their locks on, before those that wait have their turn.
    private const int MaxTakeOverMs = 500;

    private const string Room = "512 MB, and a 24th of a machine's memory";

    private readonly NodeState _node;
    private readonly CallsModule _calls;
    private readonly CrossShardModule _module;
    private readonly Caller _caller;
    private readonly Action<Outcome> _done;
    private Plan _first;
    private State _state = State.Pausing;
    private ReadMode _reads;
    private List<PendingRpc>? _probes;
    private int _failures, _pauseMs, _leastStepTimeoutMs, _leastProbeTimeoutMs;

    // Of the present attempt.
    private ShardParts _parts = null!;
    private Attempt? _attempt;
    private Plan _phase;
    private Locking _locking;
    private MonotonicMs _attemptedAt;
    private TransactionId _id;
    private Predecessor? _predecessor;

    // Since when it may hold locks: null while it waits for those of its first shard.
    private MonotonicMs? _lockedAt;

    internal OpenTransaction(NodeState node, CallsModule calls, CrossShardModule module, Caller caller, Plan plan, Action<Outcome> done)
    {
        (_node, _calls, _module, _caller, _first, _phase, _done) = (node, calls, module, caller, plan, plan, done);
        module.OpenCount++;
    }

    private enum State { Attempting, Pausing, Probing, Ended }

    private enum Locking
    {
        /// <summary>It asks all shards at once, and waits nowhere.</summary>
        Optimistic,

        /// <summary>It asks one shard after the other, and waits at each.</summary>
        InOrder,
    }

    internal IReadOnlyList<KeyName> Watched { get; init; } = [];

    internal Retries Retries { get; init; }

    internal MonotonicMs Deadline { get; init; }

    /// <summary>Is asked before each attempt, and when its locks are granted. If it returns an error, nothing runs.</summary>
    internal Func<string?>? Veto { get; init; }

    private TransactionTransport Transport => _module.Transport;

    // A conflict wastes its intents. While these transactions mostly meet one, they lock in order from the start.
    private bool IsLargeWrite => _parts is { Writes: true, LockCount: >= ManyLocks } && Retries != Retries.None;

    /// <summary>The client has gone, and gets no outcome. The transaction runs whole or not at all.</summary>
    public void Cancel()
    {
        if (_state == State.Ended) return;
        _attempt?.Cancel();
        _probes?.ForEach(static probe => probe.Cancel());
        _state = State.Ended;
        _module.OpenCount--;
    }

    internal OpenTransaction Begin()
    {
        if (Excess(_first) is { } excess) _module.After(0, () => End(OutcomeKind.Refused, excess));
        else BeginAttempt();
        return this;
    }

    void IClientNode.Send(Request request)
    {
        Attempt attempt = _attempt!;
        if (request.Verb != Verb.Release && (request.IsLocked || request.WaitMs <= request.StepTimeoutMs))
            _lockedAt ??= _node.Now.Monotonic;
        if (request.Verb == Verb.Lock && _predecessor?.PartAt(_calls.OwnerOf(request.Id.Slot)) is { } former)
            request = request with { Predecessor = former };
        Transport.Send(request, isFromCoordinator: false, response => attempt.Responded(request, response));
    }

    void IClientNode.HasRead(byte[][] results)
    {
        Invariant.That(_state == State.Attempting);
        _lockedAt ??= _node.Now.Monotonic;
        if (Veto?.Invoke() is { } veto)
        {
            End(OutcomeKind.Refused, veto);
            return;
        }

        if (_parts.IsOutdated)
        {
            _attempt!.GiveUp(Response.Later("the key groups have changed"));
            return;
        }

        if (_phase.Next is { } next)
        {
            if (RepliesOf(results) is not { } replies) return;
            _phase = next(Plan.ArraysOf(replies));
            if ((_phase.Error ?? Excess(_phase)) is { } error) End(OutcomeKind.Refused, error);
            if (_state == State.Ended) return;
            if (_phase.Releases)
            {
                ContinueWith(_phase.Successor);
                return;
            }

            _parts.Assign(_phase.Calls);
            _attempt!.StepTimeoutMs = StepTimeoutMs();
        }

        if (_phase.Next is null) _attempt!.Finish(_parts.ForLocked(_caller), _parts.PreferredCoordinator);
        else _attempt!.Read(_parts.ForLocked(_caller));
        // An attempt that locks in order is checked from its beginning.
        if (_phase.Next is null && _locking == Locking.Optimistic) CheckShardsLater(_attempt);
    }

    void IClientNode.Ended(Response outcome)
    {
        Invariant.That(_state == State.Attempting);
        if (_locking == Locking.Optimistic && IsLargeWrite) _module.OptimisticLocking.Note(hasSucceeded: outcome.Verdict != Verdict.Busy);
        switch (outcome.Verdict)
        {
            case Verdict.Yes:
                NoteDuration();
                if (RepliesOf(outcome.Results) is { } replies) End(OutcomeKind.Done, null, _phase.ReplyOf(replies));
                break;
            case Verdict.Changed: End(OutcomeKind.WatchedKeyChanged, null); break;
            case Verdict.Refused: End(OutcomeKind.Refused, outcome.Reason); break;
            case Verdict.Unknown: EndUnknown(outcome.Reason); break;
            default: Failed(outcome); break;
        }
    }

    private void ContinueWith(Plan? successor)
    {
        if (successor is null) End(OutcomeKind.Done, null);
        else if (Excess(successor) is { } excess) End(OutcomeKind.Refused, excess);
        else if (_node.Now.Monotonic >= Deadline) EndTimedOut("it has not found all its keys");
        else
        {
            _first = successor;
            BeginSuccessor(_attempt!);
        }
    }

    private void BeginSuccessor(Attempt former)
    {
        MonotonicMs since = _predecessor?.Since ?? _node.Now.Monotonic;
        if (_node.Now.Monotonic - since < MaxTakeOverMs && !_parts.HasNewOwner)
        {
            // The releases follow the new locks, and free what has not been taken over.
            BeginAttempt(new Predecessor(_id, _parts, since, _phase.SuccessorUnderLocks));
            former.Cancel();
        }
        else
        {
            former.Cancel();
            BeginAttempt();
        }
    }

    private void MoveTo(State next)
    {
        Invariant.That((_state, next) is (not State.Ended, State.Attempting) or (State.Attempting or State.Probing, State.Pausing)
            or (State.Pausing, State.Probing));
        _state = next;
    }

    private void BeginAttempt(Predecessor? predecessor = null)
    {
        MoveTo(State.Attempting);
        if (Veto?.Invoke() is { } veto)
        {
            _calls.Soon(() => End(OutcomeKind.Refused, veto));
            return;
        }

        _phase = predecessor?.Successor ?? _first;
        if (_reads == ReadMode.Isolated && _phase.Next is not null) _phase = _phase.AfterLocking();
        (_parts, _attemptedAt) = (new ShardParts(_node, _calls, _phase, Watched, _reads), _node.Now.Monotonic);
        Invariant.That(_parts.Count > 0);
        (_lockedAt, _id, _predecessor) = (null, _module.NewId(), predecessor);
        _locking = predecessor is null && (_failures > 0 || _parts.Count == 1 || (IsLargeWrite && _module.OptimisticLocking.SkipsNext()))
            ? Locking.InOrder
            : Locking.Optimistic;
        int stepTimeoutMs = StepTimeoutMs(), waitMs = _locking == Locking.Optimistic ? 0
            : Retries == Retries.UntilTimeout ? (int)Math.Max(1, Deadline - _attemptedAt) : stepTimeoutMs;
        Attempt attempt = _attempt = new Attempt(this, _id, waitMs) { StepTimeoutMs = stepTimeoutMs };
        // A watched key must not expire before the time of the transaction, which is known only when all locks are granted.
        bool coordinatorLocks = _parts.Count == 1 || (_locking == Locking.Optimistic && _parts.AllWrite && Watched.Count == 0);
        if (Obstacle(stepTimeoutMs) is { } failure) _calls.Soon(() => Failed(failure));
        else if (_phase.Next is not null) attempt.Lock(_parts.ForLocking(_caller, withCalls: true));
        else if (coordinatorLocks) attempt.Finish(_parts.ForLocking(_caller, withCalls: true), _parts.PreferredCoordinator);
        else attempt.Lock(_parts.ForLocking(_caller, withCalls: false));
        if (_locking == Locking.InOrder) CheckShardsLater(attempt);
    }

    private void CheckShardsLater(Attempt attempt)
    {
        if (_parts.Count > 1 && attempt.HasClaims) _module.After(CheckEveryMs, () => CheckShards(attempt));
    }

    // Long waits for locks make steps longer, and say nothing about how fast a shard answers.
    private void CheckShards(Attempt attempt)
    {
        if (!attempt.HasClaims) return;
        Invariant.That(_state == State.Attempting && attempt == _attempt);
        int timeoutMs = Math.Max(UsualStepTimeoutMs(), _leastProbeTimeoutMs);
        for (int i = 0; i < _parts.Count; i++)
        {
            int slot = _parts.SlotOf(i);
            Transport.SendSharedProbe(slot);
            if (Transport.UnansweredMs(slot) < timeoutMs) continue;
            _leastProbeTimeoutMs = Grown(timeoutMs);
            attempt.GiveUp(TransactionTransport.NoAnswer(slot));
            return;
        }

        CheckShardsLater(attempt);
    }

    // Why an attempt must not send its parts, or null.
    private Response? Obstacle(int stepTimeoutMs)
    {
        for (int i = 0; i < _parts.Count; i++)
        {
            int slot = _parts.SlotOf(i);
            if (Transport.IsUnheard(slot)) return TransactionTransport.NotServed(slot);
            bool isSilent = Transport.IsSilent(slot) || (_failures == 0 && Transport.UnansweredMs(slot) >= stepTimeoutMs);
            if (isSilent && _parts.Count > 1) return TransactionTransport.NoAnswer(slot);
        }

        return null;
    }

    private int StepTimeoutMs() => Math.Max(UsualStepTimeoutMs(), _leastStepTimeoutMs);

    private int Grown(int timeoutMs) => (int)Math.Min((long)TimeoutGrowth * timeoutMs, _calls.TimeoutMs);

    private int UsualStepTimeoutMs() => _module.StepTimeoutMs(_parts, BytesOf(_phase) + _phase.ReplyBytes);

    // Another node has timed the steps if it has coordinated. The slowest shard makes about half of the whole.
    private void NoteDuration()
    {
        bool hasWaitedForLocks = _locking == Locking.InOrder && _leastStepTimeoutMs == 0;
        if (!_parts.Writes || _parts.Count == 1 || hasWaitedForLocks || _calls.Serves(_parts.SlotOf(_parts.PreferredCoordinator))) return;
        for (int i = 0; i < _parts.Count; i++) Transport.NoteRoundTrip(_parts.SlotOf(i), (_node.Now.Monotonic - _attemptedAt) / 2);
    }

    private void Failed(Response failure)
    {
        if (_state == State.Ended || EndsAfter(failure)) return;
        _node.Statistics.Transactions.Retries++;
        _failures++;
        // A slow link or a large transaction must not fail in the same way for ever.
        if (_lockedAt is { } since && _node.Now.Monotonic - since >= _attempt!.StepTimeoutMs && failure.Verdict != Verdict.Busy)
            _leastStepTimeoutMs = Grown(_attempt.StepTimeoutMs);
        if (failure.IsExpiring) _reads = ReadMode.Isolated;
        if (failure.Verdict == Verdict.Busy) BeginAttempt();
        else Pause();
    }

    private bool EndsAfter(Response failure)
    {
        bool isRetried = Retries == Retries.UntilTimeout || (Retries == Retries.AfterConflict && failure.Verdict == Verdict.Busy);
        if (!isRetried || failure.Verdict == Verdict.Refused) End(OutcomeKind.Refused, $"TRYAGAIN {failure.Reason}");
        else if (_node.Now.Monotonic >= Deadline) EndTimedOut(failure.Reason);
        return _state == State.Ended;
    }

    private void Pause()
    {
        MoveTo(State.Pausing);
        _module.After(_pauseMs = Math.Clamp(2 * _pauseMs, 1, MaxPauseMs), () =>
        {
            if (_state == State.Ended) return;
            if (_parts.Count == 1) BeginAttempt();
            else Probe();
        });
    }

    private void Probe()
    {
        MoveTo(State.Probing);
        (int open, int timeoutMs) = (_parts.Count, (int)Math.Max(MaxPauseMs, Deadline - _node.Now.Monotonic));
        _probes = [];
        for (int i = 0; i < _parts.Count; i++) _probes.Add(Transport.Probe(_parts.SlotOf(i), timeoutMs, Answered));

        void Answered(Response response)
        {
            if (response.Verdict == Verdict.Refused) End(OutcomeKind.Refused, response.Reason);
            else if (response.Verdict != Verdict.No && _node.Now.Monotonic >= Deadline) EndTimedOut(response.Reason);
            else if (--open == 0 && MayHaveBeenKilled()) EndTimedOut("its script has run long, and may have been killed");
            else if (open == 0) BeginAttempt();
        }
    }

    // Without a write, scripts run before the outcome is known. One that an operator has killed must not begin again.
    private bool MayHaveBeenKilled() => _parts is { RunsScript: true, Writes: false } && _attempt!.HasConfirmed
        && _node.Now.Monotonic - _attemptedAt > _node.Options.BusyReplyThresholdMs;

    // Null if the transaction has ended instead.
    private ReadOnlyMemory<byte>[]? RepliesOf(byte[][] results)
    {
        if (_parts.Merge(results) is { } replies) return replies;
        if (_parts.Writes) EndUnknown($"its replies may have at most {Room}");
        else End(OutcomeKind.Refused, $"ERR The replies of a transaction across hash slots may have at most {Room}");
        return null;
    }

    private long BytesOf(Plan phase)
    {
        long bytes = phase.Bytes;
        for (int i = 0; i < Watched.Count; i++) bytes += Watched[i].Key.Length + Plan.ArgumentOverheadBytes;
        return bytes;
    }

    private string? Excess(Plan phase)
    {
        long bytes = BytesOf(phase), limit = Math.Min(_node.Options.ClusterTransactionMaxBytes, _module.RoomBytes);
        string cause = limit == _module.RoomBytes ? "a 24th of the machine's memory" : "cluster-transaction-max-bytes";
        return bytes <= limit ? null
            : $"ERR A transaction across hash slots may have at most {limit} bytes ({cause}). This one has {bytes}";
    }

    private void EndTimedOut(string reason) =>
        End(OutcomeKind.TimedOut, $"TRYAGAIN The command has not run within cluster-call-timeout: {reason}");

    private void EndUnknown(string reason) => End(OutcomeKind.Unknown, Outcome.Uncommitted(reason));

    private void End(OutcomeKind kind, string? error, ReadOnlyMemory<byte>[]? reply = null)
    {
        if (_state == State.Ended) return;
        Cancel();
        ref TransactionCounts counts = ref _node.Statistics.Transactions;
        if (kind == OutcomeKind.Unknown) counts.Unknown++;
        else if (kind != OutcomeKind.Done) counts.Refused++;
        else if (_parts.Writes) counts.Committed++;
        else counts.Reads++;
        bool isWrite = kind == OutcomeKind.TimedOut || (kind == OutcomeKind.Done && _parts.Writes);
        _done(new Outcome(kind, reply ?? [], error) { WrittenSlots = isWrite ? _parts.WrittenSlots() : [] });
    }

    /// <summary>The attempt whose locks the present one takes over, when they were first passed on, and what relies on them.</summary>
    private sealed record Predecessor(TransactionId Id, ShardParts Parts, MonotonicMs Since, Plan? Successor)
    {
        public PartId? PartAt(ClusterNode? owner) => Parts.IndexOf(owner) is >= 0 and int part ? new PartId(Id, Parts.SlotOf(part)) : null;
    }
}

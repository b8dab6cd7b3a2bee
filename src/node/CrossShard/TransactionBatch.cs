// The transactions of several clients as one, although they need different shards. Each client is a member, and none comes to depend on
// the keys or the shards of another:
//
//   Lock, without waiting ─┬─ a member has met a lock ─▶ it is skipped
//                          └─ the others ─▶ Finish ─┬─ fails before the decision, within a step ─▶ each begins by itself
//                                                   └─ a member has its reply when its own shards have committed
//
// All members of a batch of writes write at its coordinator. If that is another node, it shows with its locks that it can commit: a shard
// that cannot would keep the keys of all members locked. When the outcome is late, the coordinator reports which shards have committed.
using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.TransactionRules;

namespace Hexad.CrossShard;

/// <summary>One attempt for transactions of the same kind, each of which needs at least two shards.</summary>
internal sealed class TransactionBatch : IClientNode
{
    private readonly NodeState _node;
    private readonly CrossShardModule _module;
    private readonly TransactionCombiner _combiner;
    private readonly Caller _caller;
    private readonly ShardParts _parts;
    private readonly TransactionId _id;
    private readonly Attempt _attempt;
    private readonly MonotonicMs _beganAt;
    private readonly List<Member> _skipped = [];

    // The members that have no outcome yet, each with the range of its calls among those of the parts.
    private List<(Member Member, Range Calls)> _open = [];

    // Of a batch of writes.
    private readonly ClusterNode? _coordinator;
    private bool _awaitsReport;

    // How long the shards have taken for their locks, without one that has also awaited a commit.
    private long _lockMs;

    public TransactionBatch(
        NodeState node, CallsModule calls, CrossShardModule module, TransactionCombiner combiner, List<Member> members,
        ClusterNode? coordinator)
    {
        (_node, _module, _combiner, _caller, _beganAt) = (node, module, combiner, Member.CallerOf(members), node.Now.Monotonic);
        Plan plan = Open(members);
        _parts = new ShardParts(node, calls, plan, []);
        (_id, _coordinator) = (module.NewId(), coordinator);
        _attempt = new Attempt(this, _id, waitMs: 0) { StepTimeoutMs = module.StepTimeoutMs(_parts, plan.Bytes) };
    }

    private PartId CoordinatorsPart => new(_id, _parts.SlotOf(_parts.IndexOf(_coordinator)));

    public void Begin()
    {
        _module.OpenCount++;
        _attempt.Lock(_parts.ForLocking(_caller, withCalls: false), skipsBusyLocks: true);
    }

    void IClientNode.Send(Request request)
    {
        if (request.Verb == Verb.Lock && _coordinator is { IsMyself: false } && request.Id == CoordinatorsPart)
            request = request with { AwaitsCommit = true };
        _module.Transport.Send(request, isFromCoordinator: false, Responded, isOfBatch: true);

        void Responded(Response response)
        {
            if (request is { Verb: Verb.Lock, AwaitsCommit: false }) _lockMs = _node.Now.Monotonic - _beganAt;
            _attempt.Responded(request, response);
        }
    }

    void IClientNode.HasRead(byte[][] results)
    {
        long networkMs = 0;
        for (int i = 0; i < _parts.Count; i++) networkMs = Math.Max(networkMs, _module.Transport.FastestStepMs(_parts.SlotOf(i)));
        _combiner.Window.NoteLocks(Math.Max(0, _lockMs - networkMs));
        if (_parts.IsOutdated || _parts.KeepGranted(results) is not { } lacksLock)
        {
            _attempt.GiveUp(Response.Later("its locks do not fit its keys"));
            return;
        }

        List<Member> locked = new(_open.Count);
        foreach ((Member member, Range calls) in _open)
            (lacksLock.AsSpan(calls).Contains(true) || member.Submission.Veto?.Invoke() is not null ? _skipped : locked).Add(member);
        if (_skipped.Count > 0) _parts.Assign(Open(locked).Calls);
        if (locked.Count == 0)
        {
            _attempt.GiveUp(Response.Later("all members have met a lock"));
            return;
        }

        _attempt.Finish(_parts.ForLocked(_caller), _parts.Writes ? _parts.IndexOf(_coordinator) : 0);
        if (_parts.Writes) _combiner.Watch(this);
    }

    void IClientNode.Ended(Response outcome)
    {
        _module.OpenCount--;
        ReadOnlyMemory<byte>[]? replies = outcome.Verdict == Verdict.Yes ? _parts.Merge(outcome.Results) : null;
        _combiner.Ended(this, hasPaid: replies is not null && _open.Count >= _skipped.Count);
        bool mayHaveWritten = _parts.Writes && outcome.Verdict is Verdict.Yes or Verdict.Unknown;
        if (replies is null && mayHaveWritten) ReplyToCommitted(outcome.Results);
        foreach ((Member member, Range calls) in _open)
        {
            if (replies is not null) Reply(member, replies[calls]);
            else if (mayHaveWritten) EndUnknown(member, outcome.Verdict == Verdict.Yes ? "its replies are too long" : outcome.Reason);
            else _module.Begin(member.Submission, []);
        }

        if (replies is null && !mayHaveWritten) _node.Statistics.Transactions.Retries++;
        _open.Clear();
        ReturnSkipped();
    }

    /// <summary>If it has lasted longer than a step, it lets those members go that do not need the shard which is late.</summary>
    public void CheckProgress()
    {
        if (_node.Now.Monotonic - _beganAt < _attempt.StepTimeoutMs) return;
        ReturnSkipped();
        if (_awaitsReport) return;
        _awaitsReport = true;
        _module.Transport.AskForReport(_coordinator!, CoordinatorsPart, results =>
        {
            _awaitsReport = false;
            ReplyToCommitted(results);
        });
    }

    private Plan Open(List<Member> members)
    {
        int at = 0;
        _open = members.ConvertAll(member => (member, at..(at += member.Submission.Plan.Calls.Count)));
        return Member.PlanOf(members);
    }

    private void ReplyToCommitted(byte[][] results)
    {
        if (results.Length != _parts.Count) return;
        List<(Member, Range)> waiting = [];
        foreach ((Member member, Range calls) in _open)
        {
            if (_parts.Merge(results, calls) is { } replies) Reply(member, replies);
            else waiting.Add((member, calls));
        }

        _open = waiting;
    }

    private void ReturnSkipped()
    {
        _combiner.TryAgain(_skipped, _node.Now.Monotonic - _beganAt);
        _skipped.Clear();
    }

    private void Reply(Member member, ReadOnlyMemory<byte>[] replies)
    {
        ref TransactionCounts counts = ref _node.Statistics.Transactions;
        if (_parts.Writes) counts.Committed++;
        else counts.Reads++;
        counts.Combined++;
        ReadOnlyMemory<byte>[] reply = member.Submission.Plan.ReplyOf(replies);
        member.Submission.Done(new Outcome(OutcomeKind.Done, reply) { WrittenSlots = _parts.Writes ? member.Slots : [] });
    }

    private void EndUnknown(Member member, string reason)
    {
        _node.Statistics.Transactions.Unknown++;
        member.Submission.Done(new Outcome(OutcomeKind.Unknown, [], Outcome.Uncommitted(reason)));
    }
}

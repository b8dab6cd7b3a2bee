// A transaction on the node of its client, through all its attempts.
//
//   attempt, waiting nowhere ─ busy ─▶ attempt, waiting in order ─ a failover, a move, a pause ─▶ after a delay: the next one …
//
// Each attempt has a new id and reads the slot map anew. Waits for locks are in order of arrival, so the second attempt cannot starve.
using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.TransactionRules;

namespace Hexad.CrossShard;

/// <summary>A transaction whose client has no outcome yet.</summary>
public sealed class OpenTransaction : IOrigin
{
    private const int FirstPatienceMs = 1_000, MaxDelayMs = 50, ArgumentOverheadBytes = 16;

    private const string Room = "512 MB, and a 24th of a machine's memory";

    private readonly NodeState _node;
    private readonly CallsModule _calls;
    private readonly CrossShardModule _module;
    private readonly Caller _caller;
    private readonly Step _first;
    private readonly IReadOnlyList<KeyName> _watched;
    private readonly MonotonicMs _deadline;
    private readonly Dictionary<int, bool> _slots = [];
    private Action<Outcome>? _done;
    private ShardPlan _plan = null!;
    private Attempt? _attempt;
    private Step _step;
    private MonotonicMs _attemptedAt;
    private int _patienceMs = FirstPatienceMs, _delayMs;
    private bool _waits, _writes;

    internal OpenTransaction(
        NodeState node, CallsModule calls, CrossShardModule module, Session client, Step first, IReadOnlyList<KeyName> watched,
        Action<Outcome> done, int roomBytes = Reply.MaxResultBytes)
    {
        (_node, _calls, _module, _first, _step, _watched, _done) = (node, calls, module, first, first, watched, done);
        bool noTouch = (client.Flags & SessionFlags.NoTouch) != 0;
        _caller = new Caller(calls.Myself.Id, client.Id, client.User?.Name, client.Resp3, noTouch, roomBytes);
        _deadline = node.Now.Monotonic + calls.TimeoutMs;
        module.OpenCount++;
        Lock(watched, isExclusive: false);
        // A script may meet expired keys that it has not declared, so it shares its slot with nobody.
        foreach (SlotCall call in first.Calls)
            Lock(call.Slot, ShardPlan.RowOf(node.Commands, call) is { } row && (row.Flags & (Flags.Write | Flags.RunsScript)) != 0);
    }

    /// <summary>The client has gone, and gets no outcome. The transaction runs whole or not at all.</summary>
    public void Cancel()
    {
        if (_done is null) return;
        _attempt?.Cancel();
        _done = null;
        _module.OpenCount--;
    }

    internal void Lock(IReadOnlyList<KeyName> keys, bool isExclusive)
    {
        foreach (KeyName key in keys) Lock(_node.KeySlots.Of(key.Key).Value, isExclusive);
    }

    internal OpenTransaction Begin()
    {
        if (Excess(_first) is { } excess) _module.After(0, () => End(OutcomeKind.Refused, excess));
        else if (_slots.Count == 0) _module.After(0, () => End(OutcomeKind.Done, null));
        else Try();
        return this;
    }

    void IOrigin.Send(Request request)
    {
        Attempt attempt = _attempt!;
        Courier.Send(_calls, request, reply => attempt.Answered(request, reply));
    }

    void IOrigin.Looked(byte[][] results)
    {
        if (_step.Choose is { } choose)
        {
            if (RepliesOf(results) is not { } replies) return;
            _step = choose(replies);
            if (Excess(_step) is { } excess) End(OutcomeKind.Refused, excess);
            if (_done is null) return;
        }

        if (_step.Choose is null) Finish(Split(_step.Calls, []));
        else _attempt!.Look(Split(_step.Calls, []));
    }

    void IOrigin.Ended(Reply outcome)
    {
        switch (outcome.Verdict)
        {
            case Verdict.Yes:
                if (RepliesOf(outcome.Results) is { } replies) End(OutcomeKind.Done, null, replies);
                break;
            case Verdict.Changed: End(OutcomeKind.WatchedKeyChanged, null); break;
            case Verdict.Refused: End(OutcomeKind.Refused, outcome.Reason); break;
            case Verdict.Unknown: EndUnknown(outcome.Reason); break;
            default: TryAgain(outcome); break;
        }
    }

    private void Lock(int slot, bool isExclusive) => _slots[slot] = isExclusive || _slots.GetValueOrDefault(slot);

    private void Try()
    {
        if (_done is null) return;
        (_plan, _step, _attemptedAt, _writes) = (new ShardPlan(_slots, _calls), _first, _node.Now.Monotonic, false);
        int waitMs = _waits || _plan.Count == 1 ? (int)Math.Max(1, _deadline - _attemptedAt) : 0;
        _attempt = new Attempt(this, _module.NewId(), waitMs, _patienceMs);
        bool mayBeDirect = _plan.Count == 1 || (!_waits && _slots.ContainsValue(true));
        if (_first.Choose is not null) _attempt.Lock(Split(_first.Calls, _watched));
        else if (mayBeDirect && Split(_first.Calls, _watched) is var parts && _attempt.MaySkipLock(parts)) Finish(parts);
        else _attempt.Lock(Split([], _watched));
    }

    private void Finish(Part[] parts)
    {
        _writes = Array.Exists(parts, static part => part.Writes);
        _attempt!.Finish(parts);
    }

    private void TryAgain(Reply failure)
    {
        MonotonicMs now = _node.Now.Monotonic;
        if (now >= _deadline)
        {
            End(OutcomeKind.TimedOut, $"TRYAGAIN The command has not run within cluster-call-timeout: {failure.Reason}");
            return;
        }

        _node.Statistics.Transactions.Retries++;
        // A slow shard or a large transaction must not fail in the same way for ever.
        if (now - _attemptedAt >= _patienceMs) _patienceMs = (int)Math.Min(2L * _patienceMs, _calls.TimeoutMs);
        _waits = true;
        if (failure.Verdict == Verdict.Busy) Try();
        else _module.After(_delayMs = Math.Clamp(2 * _delayMs, 1, MaxDelayMs), Try);
    }

    private Part[] Split(IReadOnlyList<SlotCall> calls, IReadOnlyList<KeyName> watched) =>
        _plan.Split(_node.Commands, _caller, calls, watched);

    // Null if the transaction has ended instead.
    private byte[][]? RepliesOf(byte[][] results)
    {
        if (_plan.Merge(results, _step.Calls.Count) is { } replies) return replies;
        if (_writes) EndUnknown($"its replies may have at most {Room}");
        else End(OutcomeKind.Refused, $"ERR The replies of a transaction across hash slots may have at most {Room}");
        return null;
    }

    private string? Excess(Step step)
    {
        long bytes = 0, limit = Math.Min(_node.Options.ClusterTransactionMaxBytes, _module.RoomBytes);
        foreach (KeyName key in _watched) bytes += key.Key.Length + ArgumentOverheadBytes;
        foreach (SlotCall call in step.Calls)
            foreach (byte[] argument in call.Arguments) bytes += argument.Length + ArgumentOverheadBytes;
        string cause = limit == _module.RoomBytes ? "a 24th of the machine's memory" : "cluster-transaction-max-bytes";
        return bytes <= limit ? null
            : $"ERR A transaction across hash slots may have at most {limit} bytes ({cause}). This one has {bytes}";
    }

    private void EndUnknown(string reason) =>
        End(OutcomeKind.Unknown, $"UNCOMMITTED The command may or may not have taken effect: {reason}");

    private void End(OutcomeKind kind, string? error, byte[][]? replies = null)
    {
        if (_done is not { } done) return;
        Cancel();
        ref TransactionCounts counts = ref _node.Statistics.Transactions;
        if (kind == OutcomeKind.Unknown) counts.Unknown++;
        else if (kind != OutcomeKind.Done) counts.Refused++;
        else if (_writes) counts.Committed++;
        else counts.Reads++;
        done(new Outcome(kind, replies ?? [], error));
    }
}

// The transactions of one node on the same keys run in turns. A turn is one combination of all that have waited.
//
//   Gathering ── all expected members are there, or its time is over ──▶ Running ─┐ the next turn is full,
//     │   ▲                                                               │   ▲    │ or has waited too long
//     │   └───────────────── the latest turn has ended ───────────────────┘   └────┘
//     └─ nobody has come ─▶ Closed
//
// Clients that have just got their replies often return at once. If the next turn began without them, they would form two groups that wait
// for each other. So it gathers for a fraction of the time that a turn takes. A client that is alone never waits.
using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.CrossShard;

/// <summary>Transactions of the same kind that write the same keys. Only locks isolate them, so turns may overlap.</summary>
internal sealed class HotKeyQueue(NodeState node, CallsModule calls, CrossShardModule module, Action closed)
{
    private const int MaxTurnBytes = 256 * 1024, MaxWaitMs = 250, MaxGatherMs = 10;

    // A wait, and the length of a turn, may have this fraction of what they are compared with.
    private const int Fraction = 4;

    private State _state = State.Gathering;
    private List<Member> _waiting = [];
    private long _waitingBytes, _latestTurn;
    private int _expectedCount = 1;

    private enum State { Gathering, Running, Closed }

    private long RoomBytes => Math.Min(MaxTurnBytes, Math.Min(node.Options.ClusterTransactionMaxBytes, module.RoomBytes) / Fraction);

    public void Add(Member member)
    {
        Invariant.That(_state != State.Closed);
        if (_waiting.Count > 0 && _waitingBytes + member.Bytes >= RoomBytes) BeginTurn();
        _waiting.Add(member);
        _waitingBytes += member.Bytes;
        module.OpenCount++;
        if (_state == State.Gathering && _waiting.Count >= _expectedCount) BeginTurn();
        // A turn whose coordinator hangs can outlast both the failover and the deadlines of those behind it.
        else if (_state == State.Running && _waiting.Count == 1) AdvanceAfter(Math.Min(MaxWaitMs, calls.TimeoutMs / Fraction));
    }

    private void BeginTurn()
    {
        Invariant.That(_state != State.Closed && _waiting.Count > 0);
        (List<Member> members, long turn, MonotonicMs beganAt) = (_waiting, ++_latestTurn, node.Now.Monotonic);
        (_state, _waiting, _waitingBytes) = (State.Running, [], 0);
        module.OpenCount -= members.Count;
        new CombinedTransaction(node, module, members).Begin(Retries.UntilTimeout, _ =>
        {
            if (turn == _latestTurn) Gather(members.Count, node.Now.Monotonic - beganAt);
        });
    }

    private void Gather(int answeredCount, long turnMs)
    {
        Invariant.That(_state == State.Running);
        (_state, _expectedCount) = (State.Gathering, _waiting.Count + answeredCount);
        int gatherMs = (int)Math.Min(turnMs / Fraction, MaxGatherMs);
        if (gatherMs == 0 || _expectedCount == 1) Advance();
        else AdvanceAfter(gatherMs);
    }

    private void AdvanceAfter(int delayMs)
    {
        long turn = _latestTurn;
        module.After(delayMs, () =>
        {
            if (turn == _latestTurn) Advance();
        });
    }

    private void Advance()
    {
        if (_waiting.Count > 0)
        {
            BeginTurn();
            return;
        }

        Invariant.That(_state == State.Gathering);
        _state = State.Closed;
        closed();
    }
}

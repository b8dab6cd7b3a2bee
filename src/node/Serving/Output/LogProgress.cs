// Where a majority commits, a write is safe when this node's file has it or when it is committed, whichever comes first. The file counts
// positions and the shard offsets, so each position that output waits for is noted with the offset that the stream had then.
//
//   file      ──── synced ──┼───────┼───────┼── end
//   stream    ──────────────┼───────┼─ committed
//                                   ▲ safe
using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>How far output no longer waits for the append-only file.</summary>
internal sealed class LogProgress(ServingModule serving)
{
    private readonly Queue<(long Position, long Offset)> _awaited = [];
    private long _lastAwaited;
    private long _committed;

    private ReplyGate Gate => serving.Commit.Gate;

    private ICommitSource Log => serving.Commit.Log;

    /// <summary>Returns the position up to which writes are safe.</summary>
    public long Advance()
    {
        if (!Log.IsBehind || !Gate.IsOn) Clear();
        if (!Log.IsBehind) return long.MaxValue - 1;
        while (_awaited.TryPeek(out (long Position, long Offset) next) && (next.Position <= Log.Safe || Gate.IsCommitted(next.Offset)))
        {
            // The rules assume that only a commit of the same term stands in for the file.
            Invariant.That(next.Position <= Log.Safe || next.Offset >= Gate.TermStart);
            _committed = _awaited.Dequeue().Position;
        }

        return Math.Max(Log.Safe, _committed);
    }

    /// <summary>Output depends on all writes so far, and the file is behind. Returns whether it has to wait.</summary>
    public bool AwaitEnd()
    {
        if (!Gate.CommitsByMajority) return true;
        if (Log.End > _lastAwaited) _awaited.Enqueue((_lastAwaited = Log.End, Gate.StreamEnd));
        return Log.End > Advance();
    }

    /// <summary>Offsets hold only within a term, and positions only until the file fails.</summary>
    public void Clear()
    {
        _awaited.Clear();
        _lastAwaited = _committed = 0;
    }
}

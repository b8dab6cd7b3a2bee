// The latency that a client sees, apart from the network: from the arrival of a call until the commit point releases its reply.
//
// The calls that follow one read from the socket are timed together, as a batch. A batch ends when
//
//   the output is released up to the last reply that its calls have written, and
//   its deferred calls have their replies: those that run on other shards, or in the background
//
// So a call costs a few additions, and no reading of the clock. Only a client that sends while it awaits replies needs the queue.
using System.Collections.Generic;
using System.Runtime.CompilerServices;

using Hexad.Commands;
using Hexad.Serving.Seam;

namespace Hexad.Serving;

/// <summary>Times the calls of one connection.</summary>
internal struct CallTimer
{
    // During a stall, further batches are not timed.
    private const int MaxEarlierBatches = 1024;

    private Batch _latest;
    private Queue<Batch>? _earlier;

    // Deferred calls are numbered from 1, and get their replies in that order.
    private long _lastDeferred, _lastAnswered;
    private bool _hasQueuedWrite;

    /// <summary>Bytes have arrived from the client.</summary>
    public void Received(long nowUs)
    {
        if (_latest.HasCalls && (_earlier ??= new()).Count < MaxEarlierBatches) _earlier.Enqueue(_latest);
        _latest = new Batch { ArrivedAtUs = nowUs };
    }

    /// <summary>An application's call has run, has been queued by MULTI, or has been deferred.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(Session session, Link link, CommandRow row)
    {
        // How long a blocking call waits depends on the application.
        if ((row.Flags & Flags.Blocking) != 0) return;
        bool isPlain = (session.Flags & (SessionFlags.Multi | SessionFlags.Blocked)) == 0 && session.Port is null;
        if (isPlain && link.Commit.IsOpen) Count(link, row);
        else AddSpecial(session, link, row);
    }

    /// <summary>All deferred calls but the last <paramref name="openCount"/> have their replies.</summary>
    public void Answered(int openCount)
    {
        if (_lastDeferred - openCount > _lastAnswered) _lastAnswered = _lastDeferred - openCount;
    }

    /// <summary>The output may leave up to a position. Records the batches that end with that.</summary>
    public void Released(Link link, long position, NodeState node, long nowUs)
    {
        if (_lastAnswered < _lastDeferred && link.Owner is Session session && !HasDeferredCall(session)) Answered(openCount: 0);
        while (_earlier is { Count: > 0 } && HasEnded(_earlier.Peek(), position)) Record(_earlier.Dequeue(), node, nowUs);
        if (!_latest.HasCalls || !HasEnded(_latest, position)) return;
        Record(_latest, node, nowUs);
        (_latest.Reads, _latest.Writes) = (0, 0);
    }

    // A session that waits for other clients has the replies to all its earlier calls.
    private static bool HasDeferredCall(Session session) =>
        session.WaitsFor is null && ((session.Flags & SessionFlags.Blocked) != 0 || session.Port is { IsIdle: false });

    private static void Record(in Batch batch, NodeState node, long nowUs)
    {
        WaitStatistics waits = node.Statistics.Waits;
        if (batch.Reads > 0) waits.Reads.Record(node.Now.Monotonic, nowUs - batch.ArrivedAtUs, batch.Reads);
        if (batch.Writes > 0) waits.Writes.Record(node.Now.Monotonic, nowUs - batch.ArrivedAtUs, batch.Writes);
    }

    private void AddSpecial(Session session, Link link, CommandRow row)
    {
        // This includes an EXEC for other shards, whose session stays in MULTI until the reply.
        if (HasDeferredCall(session))
        {
            // Without the port, a session runs nothing until its deferred call has ended.
            if (session.Port is null) Answered(openCount: 0);
            _latest.LastDeferred = ++_lastDeferred;
            Count(link, row);
        }
        else if ((session.Flags & SessionFlags.Multi) != 0)
        {
            // A transaction is timed once, by its EXEC.
            _hasQueuedWrite |= row.MayWrite;
        }
        else
        {
            // CLIENT REPLY can switch the reply off.
            bool hasReply = link.Commit.IsOpen || link.Commit.IsClear;
            if (hasReply) Count(link, row);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Count(Link link, CommandRow row)
    {
        if (row.MayWrite || _hasQueuedWrite) (_latest.Writes, _hasQueuedWrite) = (_latest.Writes + 1, false);
        else _latest.Reads++;
        _latest.OutputEnd = link.Output.Written;
    }

    private readonly bool HasEnded(in Batch batch, long position) => batch.OutputEnd <= position && batch.LastDeferred <= _lastAnswered;

    private struct Batch
    {
        public long ArrivedAtUs, OutputEnd, LastDeferred;
        public int Reads, Writes;

        public readonly bool HasCalls => (Reads | Writes) != 0;
    }
}

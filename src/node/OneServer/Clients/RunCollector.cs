// A call for another shard than the one before it has to wait for that reply. A run of reads, or of writes, that would wait in this way is
// collected, and becomes one transaction when the calls before it have ended. What is atomic is also in order, through failovers too.
//
// If the transaction fails before its decision, nothing has run, and the calls are forwarded one by one. So each gets the reply that it
// would have got alone, and a sick shard holds up only the calls from its own on. An unknown outcome closes the connection.
using System;
using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>Combines the calls of a pipeline.</summary>
internal sealed class RunCollector(OneServerModule port, ServingModule serving, Pipeline pipeline)
{
    private const int MaxReads = 256, MaxReadBytes = 4096, MaxWrites = 1024, MaxWriteBytes = 64 * 1024, MaxRunBytes = 1024 * 1024;

    // A transaction has all its replies in memory, on several nodes, while forwarded calls have a window.
    private const int MaxReadReplyBytes = 1024 * 1024;

    // A transaction takes about as long as this many calls, one after the other.
    private const int TransactionTrips = 3;

    // A shorter run of writes that meets a lock does not wait for it, since it would hold its other keys meanwhile.
    private const int LongRun = 64;

    private readonly Backoff _backoff = new();
    private List<TransactionCall> _calls = [];
    private Kind _kind;
    private ClusterNode? _lastOwner;
    private int _bytes, _shardChanges;

    // The length of the longest recent reply. It fades with each shorter one.
    private long _replyBytes;

    private enum Kind { None, Reads, Writes }

    public bool HasCalls => _kind != Kind.None;

    /// <summary>Whether the last run was a transaction. The next pipeline is then collected from its first call on.</summary>
    public bool ExpectsRun { get; private set; }

    private Session Session => pipeline.Session;

    /// <summary>Takes a call that belongs to a run. <see cref="Flush"/> is next when no forwarded call is open.</summary>
    public bool TryCollect(CommandRow row, in Arguments call, int slot, ClusterNode? owner)
    {
        bool isFirst = pipeline.IsIdle, waits = HasCalls || (isFirst ? ExpectsRun : owner != _lastOwner);
        int bytes = serving.Dispatcher.RunningBytes;
        Kind kind = waits ? KindOf(row, call, bytes) : Kind.None;
        if (kind == Kind.None || (HasCalls && (kind != _kind || IsFull)))
        {
            if (isFirst) ExpectsRun = false;
            if (!HasCalls && _lastOwner != owner) _lastOwner = owner;
            return false;
        }

        _calls.Add(TransactionCall.Of(slot, Session.Db.Index, row, call));
        (_kind, _bytes) = (kind, _bytes + bytes);
        if (isFirst || owner != _lastOwner) (_lastOwner, _shardChanges) = (owner, _shardChanges + 1);
        if (isFirst) port.Calls.Soon(pipeline.Advance);
        return true;
    }

    /// <summary>Begins the calls that have been collected.</summary>
    public void Flush()
    {
        Invariant.That(HasCalls);
        (List<TransactionCall> calls, bool writes) = (_calls, _kind == Kind.Writes);
        bool pays = _shardChanges > TransactionTrips
            && (writes || Session.Link!.Output.Length + _replyBytes * calls.Count <= MaxReadReplyBytes);
        (_calls, _kind, _bytes, _shardChanges, ExpectsRun) = (new(Math.Min(calls.Count, LongRun)), Kind.None, 0, 0, false);
        if (!pays || _backoff.SkipsNext())
        {
            ForwardEach(calls, writes);
            pipeline.Advance();
            return;
        }

        pipeline.BeginRun();
        Retries retries = writes && calls.Count < LongRun ? Retries.None : Retries.AfterConflict;
        pipeline.AfterOwnWrites(() => port.CrossShard.Submit(
            Session, Plan.OfPipeline(calls), [], pipeline.VetoIfGone, Ended, retries, writes ? int.MaxValue : MaxReadReplyBytes));

        void Ended(Outcome outcome)
        {
            ExpectsRun = outcome.Kind == OutcomeKind.Done;
            _backoff.Note(hasSucceeded: ExpectsRun);
            foreach (ReadOnlyMemory<byte> reply in outcome.Reply) NoteReply(reply.Length);
            pipeline.NoteWrites(outcome);
            if (outcome.Kind is OutcomeKind.Done or OutcomeKind.Unknown) pipeline.End(outcome);
            else
            {
                ForwardEach(calls, writes);
                pipeline.End();
            }
        }
    }

    public void NoteReply(long bytes) => _replyBytes = Math.Max(bytes, _replyBytes - _replyBytes / MaxReads - 1);

    private bool IsFull => _calls.Count >= (_kind == Kind.Reads ? MaxReads : MaxWrites) || _bytes >= MaxRunBytes;

    private Kind KindOf(CommandRow row, in Arguments call, int bytes)
    {
        const SessionFlags NeedsOwnSession = SessionFlags.ReplyOff | SessionFlags.ReplySkip | SessionFlags.ImportSource;
        if (pipeline.IsRelaxed || (Session.Flags & NeedsOwnSession) != 0 || Session.Tracking is not null) return Kind.None;
        if (row is not { IsDataCommand: true, FirstKey: 1 } || call.Count < 2) return Kind.None;
        if ((row.Flags & (Flags.ReadOnly | Flags.MayReplicate)) == Flags.ReadOnly) return bytes <= MaxReadBytes ? Kind.Reads : Kind.None;
        bool awaitsCommit = (Session.Flags & SessionFlags.SkipsCommit) == 0;
        return awaitsCommit && bytes <= MaxWriteBytes && BoundedWrites.Include(row, call) ? Kind.Writes : Kind.None;
    }

    private void ForwardEach(List<TransactionCall> calls, bool writes)
    {
        foreach (TransactionCall call in calls) pipeline.Forward(call, writes);
    }
}

using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Wire.Resp;

namespace Hexad.Replicating;

/// <summary>
/// What WAIT or WAITAOF waits for: replicas that have received the offset or, with <paramref name="Synced"/>, have it on disk, and with
/// <paramref name="FilePosition"/> also this node's append-only file.
/// </summary>
public readonly record struct WaitGoal(ReplicationOffset Offset, long Replicas, bool Synced = false, long? FilePosition = null)
{
    /// <summary>What this node's file must have for the reply to count it, even if the client does not wait for that file.</summary>
    public long CountedPosition { get; init; }

    /// <summary>Whether the goal is reached.</summary>
    public bool IsMet(StorageModule storage, ReplicationModule replication) => IsInFile(storage) && Count(replication) >= Replicas;

    /// <summary>Whether the append-only file that it waits for has been disabled.</summary>
    public bool IsHopeless(NodeState node) => FilePosition is not null && !node.Options.AppendOnly;

    /// <summary>Writes how much is reached.</summary>
    public void Reply(StorageModule storage, ReplicationModule replication, ReplyWriter reply)
    {
        if (!Synced)
        {
            reply.Integer(Count(replication));
            return;
        }

        reply.Array(2);
        reply.Integer(storage.Aof.IsComplete && IsInFile(storage) && storage.Aof.Writer.Synced >= CountedPosition ? 1 : 0);
        reply.Integer(Count(replication));
    }

    /// <summary>Writes that no copy is known to have the write.</summary>
    public void ReplyNone(ReplyWriter reply)
    {
        if (Synced)
        {
            reply.Array(2);
            reply.Integer(0);
        }

        reply.Integer(0);
    }

    private bool IsInFile(StorageModule storage) =>
        FilePosition is not { } position || (storage.Aof.IsComplete && storage.Aof.Writer.Synced >= position);

    private int Count(ReplicationModule replication) => replication.Primary.Table.CountAcknowledged(Offset, Synced);
}

/// <summary>Clients in WAIT and WAITAOF.</summary>
public sealed class WaitTable(NodeState node, ServingModule serving, StorageModule storage, ReplicationModule replication) : ISessionWait
{
    /// <summary>The error of WAITAOF if this node has no append-only file.</summary>
    internal static ReadOnlySpan<byte> WithoutFile => "ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled."u8;

    // The offset of a write to data that has been replaced since. Any number would name other bytes of the new stream.
    private const long Replaced = long.MaxValue;

    private readonly List<Waiter> _waiters = [];
    private bool _requestAcknowledgements;
    private bool _askInPause;

    private readonly record struct Waiter(Session Session, WaitGoal Goal, MonotonicMs Until);

    /// <summary>The next timeout.</summary>
    public MonotonicMs NextWake { get; private set; } = new(long.MaxValue);

    /// <summary>The offset that replicas must reach to have the last write of a session.</summary>
    internal static ReplicationOffset OffsetOf(Session session) => new(Math.Max(0, session.WrittenTo));

    /// <summary>Whether it is unknown if the data still has the last write of a session.</summary>
    internal static bool IsInDoubt(Session session) => session.WrittenTo == Replaced;

    /// <summary>The data is replaced by that of another node, which may lack the writes of this one.</summary>
    internal void DataReplaced()
    {
        foreach (Session session in serving.Sessions.All)
            if (session.WrittenTo >= 0) session.WrittenTo = Replaced;
    }

    /// <summary>Blocks a session until the goal is reached, or until the timeout; it gets what is reached then.</summary>
    public void Add(Session session, in WaitGoal goal, MonotonicMs until)
    {
        session.Wait(this);
        _waiters.Add(new Waiter(session, goal, until));
        if (until < NextWake) NextWake = until;
        _requestAcknowledgements = true;
    }

    /// <inheritdoc/>
    public void Unblock(Session session, bool withError)
    {
        int index = _waiters.FindIndex(w => ReferenceEquals(w.Session, session));
        Waiter waiter = _waiters[index];
        _waiters.RemoveAt(index);
        if (withError) session.EndWait(static reply => reply.Error("UNBLOCKED client unblocked via CLIENT UNBLOCK"u8));
        else session.EndWait(reply => waiter.Goal.Reply(storage, replication, reply));
    }

    /// <summary>Requests acknowledgements at the end of this batch, also during a pause.</summary>
    public void RequestAcknowledgements() => _requestAcknowledgements = _askInPause = true;

    /// <summary>A replica has acknowledged an offset, or more of the append-only file is on disk.</summary>
    public void Acknowledged() => Answer(false);

    /// <summary>Ends waits whose timeout has expired.</summary>
    public void Tick()
    {
        if (node.Now.Monotonic >= NextWake) Answer(false);
    }

    /// <summary>Requests acknowledgements, once for all clients of this batch.</summary>
    public void EndBatch()
    {
        // During a pause a replica may take over at the current offset. A request after that would be in no other stream, and this node
        // would need a full resynchronization. The request is sent when the pause ends.
        if (!_requestAcknowledgements || (!_askInPause && (node.Conditions & (uint)NodeConditions.Paused) != 0)) return;
        _requestAcknowledgements = _askInPause = false;

        // A restarted primary that no replica follows yet has to keep its offset: it is compared with theirs.
        if (replication.Backlog is not null && !replication.IsReplica && replication.Primary.Table.Count > 0)
            replication.Append("*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n"u8);
    }

    /// <summary>The node is a replica now: no acknowledgements will come.</summary>
    public void RoleChanged() => Answer(true);

    private void Answer(bool all)
    {
        if (_waiters.Count == 0) return;
        // A planned handover loses no write, so the wait ends as at its timeout. Sent again elsewhere, it would not cover these writes.
        bool disconnects = all && serving.Handover.Stage == HandoverStage.None;
        NextWake = new MonotonicMs(long.MaxValue);
        for (int i = _waiters.Count - 1; i >= 0; i--)
        {
            Waiter waiter = _waiters[i];
            bool isHopeless = waiter.Goal.IsHopeless(node);
            if (all || isHopeless || waiter.Session.IsClosing || waiter.Goal.IsMet(storage, replication)
                || node.Now.Monotonic >= waiter.Until)
            {
                _waiters.RemoveAt(i);
                if (disconnects && serving.Commit.ClosesSilently(waiter.Session.Link))
                    serving.Sessions.Close(waiter.Session, CloseMode.AfterFlush);
                else if (disconnects)
                {
                    // As Redis: the client has to find the new primary.
                    waiter.Session.EndWait(static reply =>
                        reply.Error("UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)"u8));
                    serving.Sessions.Close(waiter.Session, CloseMode.AfterFlush);
                }
                else if (isHopeless) waiter.Session.EndWait(static reply => reply.Error(WithoutFile));
                else waiter.Session.EndWait(reply => waiter.Goal.Reply(storage, replication, reply));
            }
            else if (waiter.Until < NextWake)
            {
                NextWake = waiter.Until;
            }
        }
    }
}

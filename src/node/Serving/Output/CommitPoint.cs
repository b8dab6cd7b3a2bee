// The only way from a link's output to its socket. Bytes that are written to a link stay there until this class releases them.
//
//   Send ─▶ open ─▶ (no call is half done) sealed ─▶ is a source behind? ─ no ─▶ clear ─▶ (end of the batch) released
//                                                             └─ yes ─▶ held until it has caught up ─┘
//
// Output is open while it may depend on writes that have not been propagated yet: a script can publish a message long before it ends.
// There are two sources. Of the append-only file, sealed output depends on everything that has been propagated, also if its client only
// reads; the file is safe when the bytes are on disk with appendfsync always, else when the system has them. What it needs of the in-sync
// members of a durable shard is decided by ReplyGate. There, output that shows no data does not wait for the file either, nor does
// a read of committed writes if the file has all of these.
//
// Where a majority commits, the commit of a write stands in for this node's file (LogProgress), so nothing waits for that alone.
//
// The cluster bus, the web port and this node's own requests to other servers depend on nothing, so that a slow disk does not make the
// node look dead. Neither do replies in the middle of a script, which cannot read data; but the bytes of a link keep their order.
using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Decides when output may leave: when the writes that it may depend on are as safe as the options want them.</summary>
public sealed class CommitPoint(NodeState node, ServingModule serving)
{
    private readonly List<Link> _open = [];
    private readonly List<Link> _held = [];
    private readonly List<Link> _clear = [];
    private readonly LogProgress _progress = new(serving);
    private readonly WriteThrottle _throttle = new(node, serving);

    // The least position and the least offset that the first hold of a link still waits for.
    private long _duePosition = long.MaxValue, _dueOffset = long.MaxValue;
    private long _changesAtRelease;

    /// <summary>What a durable shard has not committed by now may be lost: nothing that waits for it may leave.</summary>
    public event Action? UncommittedFailed;

    /// <summary>The in-sync members of a durable shard.</summary>
    public ReplyGate Gate { get; } = new(node, serving);

    /// <summary>When the writes of a durable shard are sent to them.</summary>
    public GroupCommit Group { get; } = new(node, serving);

    /// <summary>The append-only file.</summary>
    public ICommitSource Log { get; set; } = null!;

    /// <summary>Whether held output will be released at the end of this batch.</summary>
    public bool HasDue =>
        _held.Count > 0 && (_duePosition <= SafePosition || (_dueOffset != long.MaxValue && _dueOffset <= Gate.Committed));

    /// <summary>Whether output that depends on a durable shard has yet to be sealed.</summary>
    internal bool HasOpenNeeds => _open.Exists(static link => link.Commit.HasNeeds && link.Owner is not Session { IsClient: false });

    private static ReadOnlySpan<byte> Uncommitted =>
        "-UNCOMMITTED The shard has not confirmed this command: it may or may not have taken effect\r\n"u8;

    private long SafePosition => _progress.Advance();

    private bool HasTooFewReplicas => Gate.IsOn ? Gate.HasTooFewReplicas : (node.Conditions & (uint)NodeConditions.FewReplicas) != 0;

    /// <summary>Sends the output of a link, with what is added to it in this batch, when all writes so far are safe.</summary>
    public void Send(Link link)
    {
        if (!Gate.IsOn) link.Commit.HasPushes = true;
        else if (link.Kind == LinkKind.Client && !serving.LongScripts.IsServing) Gate.Pushed(link);
        SendReply(link);
    }

    /// <summary>The same for replies, whose calls have noted what they need of a durable shard.</summary>
    public void SendReply(Link link)
    {
        if (link.Commit.IsOpen) return;
        if (link.Kind != LinkKind.Client || (serving.LongScripts.IsServing && link != serving.LongScripts.Running!.Caller.Link))
        {
            SendIndependent(link);
            return;
        }

        link.Commit.IsOpen = true;
        _open.Add(link);
    }

    /// <summary>Sends the output of a link without a session as the reply to a read of all keys.</summary>
    public void SendAsReadOfEverything(Link link)
    {
        if (Gate.IsOn) ReplyGate.ReadsEverything(link);
        if (!link.Commit.IsOpen) _open.Add(link);
        link.Commit.IsOpen = true;
    }

    /// <summary>Whether a call that a failover interrupts gets no error before its connection is closed.</summary>
    public bool ClosesSilently(Link? link) =>
        link?.Listener is { LeadsToPrimary: true } && node.Options.PrimaryPortUnknownOutcome == UnknownOutcome.Close;

    /// <summary>Whether the output of a link acknowledges a write that a durable shard has yet to commit.</summary>
    public static bool HoldsWrites(Link link) =>
        (link.Commit.HasWrites && link.Commit.IsOpen) || link.Commit.WritesTo > link.Commit.ClearTo;

    /// <summary>A link leads to a replica whose confirmations count, so its output must not wait for a commit.</summary>
    public static void NoteMember(Link link) => link.Commit.IsOfMember = true;

    /// <summary>The calls of a link that did not reply at once have now done so, except the last <paramref name="openCount"/>.</summary>
    public static void NoteAnswered(Link link, int openCount) => link.Timer.Answered(openCount);

    /// <summary>
    /// The host has discarded the output of a session that goes on. Its later calls still wait for its writes, so the positions of the
    /// holds must stay valid. One more byte stands for the output that was not sealed.
    /// </summary>
    internal static void KeepHolds(Link link) => link.Output.ContinueAt(link.Commit.SealedTo + 1);

    /// <summary>Sends the replication stream: it has only writes that have been propagated, so it does not wait for a script.</summary>
    public void SendStream(Link link)
    {
        if (!link.Commit.IsOpen) Seal(link, ReplyGate.Nothing, Log.IsBehind);
    }

    /// <summary>Sends output that depends on no write beyond those that the earlier output of its link waits for.</summary>
    public void SendIndependent(Link link)
    {
        if (link.Kind != LinkKind.Client || link.CarriesCalls)
        {
            link.Commit.SealedTo = link.Output.Written;
            Release(link, link.Output.Written);
        }
        else if (!link.Commit.IsOpen)
        {
            link.Commit.SealedTo = link.Output.Written;
            if (!link.Commit.IsHeld) MarkClear(link);
        }
    }

    /// <summary>
    /// Sends a string that is the whole reply of a call from where it is stored, and copies only what the socket does not take. False,
    /// and nothing is done, if the reply has to follow other output, or may depend on a write that is not safe and sent to the replicas:
    /// an earlier one, or that of the call. Outside a cluster, a write that is propagated nowhere is as safe as it will be.
    /// </summary>
    internal bool TrySendNow(Link link, ReadOnlySpan<byte> value, bool isWrite)
    {
        OutputQueue output = link.Output;
        bool hasWrites = isWrite || serving.Services.Changes != _changesAtRelease;
        bool mayDepend = link.Carrier is not null || node.IsDurableMember || Gate.IsOn || Log.IsBehind
            || (hasWrites && (node.Options.ClusterEnabled || serving.Services.IsPropagating));
        if (mayDepend || !output.IsEmpty || link.Commit.IsHeld || serving.Services.Propagation.Count > 0) return false;
        Span<byte> head = stackalloc byte[ReplyWriter.MaxBulkHeaderBytes];
        head = head[..ReplyWriter.BulkHeader(head, value.Length)];
        ReadOnlySpan<byte> tail = "\r\n"u8;
#pragma warning disable RS0030 // This is the commit point.
        int sent = node.Host.SendNow(link, head, value, tail);
#pragma warning restore RS0030
        if (sent == 0) return false;
        output.CountSent(sent);
        output.Write(head[Math.Min(sent, head.Length)..]);
        output.Write(value[Math.Clamp(sent - head.Length, 0, value.Length)..]);
        output.Write(tail[Math.Max(sent - head.Length - value.Length, 0)..]);
        link.Commit.SealedTo = output.Written;
        MarkClear(link);
        return true;
    }

    /// <summary>
    /// All writes so far have been propagated, so it is known what the output so far waits for. A call that may run for long does this
    /// before it begins; otherwise the replies to earlier calls wait for its end.
    /// </summary>
    public void Seal()
    {
        if (serving.Services.Propagation.Count > 0 || serving.Atomic.IsAbandoned) return;
        if (Gate.HasTooFewReplicas) FailWrites(_open);
        if (Gate.IsOn) Gate.BeginSeal();
        bool stopsWriters = _open.Count > 0 && _throttle.IsFull;
        for (int i = 0; i < _open.Count; i++)
        {
            Link link = _open[i];
            Invariant.That(link.Commit.IsOpen && link.Kind == LinkKind.Client);
            long offset = Gate.IsOn ? Gate.OffsetOf(link) : ReplyGate.Nothing;
            bool waitsForLog = Log.IsBehind && (!Gate.IsOn || MayShowUnlogged(link, offset));
            if (link.Commit.HasWrites) link.Commit.WritesTo = link.Output.Written;
            if (link.Commit.HasResults) link.Commit.ResultsTo = link.Output.Written;
            if (link.Commit.HasWrites && stopsWriters) _throttle.Stop(link);
            (link.Commit.IsOpen, link.Commit.HasNeeds, link.Commit.HasWrites) = (false, false, false);
            Seal(link, offset, waitsForLog);
        }

        _open.Clear();
    }

    /// <summary>Passes the output that is sealed and safe to the host.</summary>
    public void Release()
    {
        Gate.Refresh();
        if (serving.Services.Propagation.Count == 0) _changesAtRelease = serving.Services.Changes;
        _throttle.Resume();
        if (HasDue) EndHolds();
        if (_held.Count > 0 && Gate.CommitLimit is { } limit) FailBeyond(limit);
        long nowUs = serving.Dispatcher.Clock.LatestUs;
        for (int i = 0; i < _clear.Count; i++)
        {
            Link link = _clear[i];
            Invariant.That(link.Commit.IsClear && (link.Commit.IsListed || !link.Commit.IsHeld));
            (link.Commit.IsClear, link.Commit.ReleasedAtUs) = (false, nowUs);
            link.Timer.Released(link, link.Commit.ClearTo, node, nowUs);
            Release(link, link.Commit.ClearTo);
        }

        _clear.Clear();
    }

    /// <summary>The file cannot be written: those that wait for it learn by a closed connection that the outcome is unknown.</summary>
    /// <remarks>Where a majority commits, output that also waits for the shard goes on waiting for that.</remarks>
    public void DropUnsafe()
    {
        foreach (Link link in (Link[])[.. _held, .. _open])
        {
            if (Gate.CommitsByMajority && (link.Commit.IsOfMember || IsGated(link))) continue;
            if (link.Commit.IsOpen ? Log.End > Log.Safe : link.Commit.IsHeld && link.Commit.LastPosition > Log.Safe)
                Fail(link, Gate.IsOn);
        }

        _progress.Clear();
    }

    /// <summary>This node may have been replaced: clients must not take a write for done whose reply waits for the file.</summary>
    public void DropHeldReplies() => DropReplies([.. _held.FindAll(static link => link.Commit.IsHeld)]);

    /// <summary>This node may have been replaced in the middle of this batch: no reply that has not been released may leave.</summary>
    public void DropAllReplies() => DropReplies([.. _held, .. _open, .. _clear]);

    /// <summary>The node becomes a replica. Writes that wait for the file have been sent to no other node, and never will be.</summary>
    public void FailUnloggedWrites()
    {
        if (!Log.IsBehind) return;
        EndHolds();
        // The client that has sent REPLICAOF knows of it.
        Link? caller = serving.Dispatcher.Running is { } running ? serving.Dispatcher.ClientOf(running).Link : null;
        FailWrites([.. _held.FindAll(link => link != caller), .. _open.FindAll(link => link != caller)]);
    }

    /// <summary>The term of a durable shard has ended: the replies that it has not committed will never be.</summary>
    internal void FailUncommitted()
    {
        FailWaiting(static _ => true);
        UncommittedFailed?.Invoke();
    }

    /// <summary>The shard has no second copy for the replies that wait. Messages leave later, since the writes before them stay.</summary>
    internal void FailWaitingReplies() => FailWaiting(static link => !HoldsOnlyMessages(link));

    // A subscriber can also use data, and a write that has changed nothing may rest on one that has no second copy.
    private static bool HoldsOnlyMessages(Link link) => ((SessionTable.Of(link)?.Flags ?? 0) & SessionFlags.PubSub) != 0
        && !HoldsWrites(link) && !link.Commit.HasResults && link.Commit.ResultsTo <= link.Commit.ClearTo;

    private void FailWaiting(Predicate<Link> isConcerned)
    {
        Gate.Refresh();
        EndHolds();
        foreach (Link link in (Link[])[.. _held, .. _open])
        {
            bool waits = link.Commit.HasNeeds || (link.Commit.IsHeld && link.Commit.LastOffset > Gate.Committed);
            if (waits && link.Owner is not Session { IsClient: false } && isConcerned(link)) Fail(link, mayReply: true);
        }

        _progress.Clear();
    }

    // The gate notes nothing for a client that does not wait for the shard, and one that has sent QUIT has no session to ask.
    private static bool IsGated(Link link) =>
        SessionTable.Of(link) is { IsClient: true } session && (session.Flags & SessionFlags.SkipsCommit) == 0;

    private bool MayShowUnlogged(Link link, long offset) => link.Commit.IsOfMember ? !Gate.CommitsByMajority
        : !IsGated(link) || (link.Commit.HasNeeds && !(Gate.IsCommitted(offset) && (Log.HasAllCommitted || Gate.CommitsByMajority)));

    // These writes were admitted by a primary with enough replicas, which this node is no longer.
    private void FailWrites(List<Link> links)
    {
        // A link that fails may be added to the list.
        for (int i = 0; i < links.Count; i++)
        {
            Link link = links[i];
            // A script that lets inputs in may be in the middle of the reply to EXEC.
            bool isWhole = link != serving.LongScripts.Running?.Caller.Link;
            if (HoldsWrites(link)) Fail(link, mayReply: isWhole);
        }
    }

    // A read must not show a write that is on no disk, and need not wait for an operator to learn that. Messages can wait.
    private void FailBeyond(long limit)
    {
        foreach (Link link in _held.FindAll(link => link.Commit.IsHeld && link.Commit.LastOffset > limit))
            if (SessionTable.Of(link) is not { } session || (session.IsClient && (session.Flags & SessionFlags.PubSub) == 0))
                Fail(link, mayReply: link != serving.LongScripts.Running?.Caller.Link);
    }

    private void Seal(Link link, long offset, bool waitsForLog)
    {
        ref LinkCommit commit = ref link.Commit;
        long from = commit.SealedTo;
        commit.SealedTo = link.Output.Written;
        bool waitsForTerm = offset != ReplyGate.Nothing && offset > Gate.Committed;
        waitsForLog = waitsForLog && _progress.AwaitEnd();
        if ((waitsForTerm || waitsForLog) && commit.SealedTo > from)
        {
            if (!commit.IsListed) _held.Add(link);
            commit.IsListed = true;
            commit.Add(new Hold(from, waitsForLog ? Log.End : 0, waitsForTerm ? offset : ReplyGate.Nothing));
            NoteDue(commit.First, SafePosition);
            Group.Hurry();
        }
        else if (!commit.IsHeld)
        {
            MarkClear(link);
        }
    }

    private void NoteDue(Hold hold, long safe)
    {
        if (hold.Position > safe) _duePosition = Math.Min(_duePosition, hold.Position);
        else _dueOffset = Math.Min(_dueOffset, hold.Offset);
    }

    private void MarkClear(Link link)
    {
        if (link.Commit.IsClear) return;
        link.Commit.IsClear = true;
        _clear.Add(link);
    }

    private void EndHolds()
    {
        if (HasTooFewReplicas) FailWrites(_held);
        (long safe, long committed) = (SafePosition, Gate.Committed);
        int kept = 0;
        _duePosition = _dueOffset = long.MaxValue;
        for (int i = 0; i < _held.Count; i++)
        {
            Link link = _held[i];
            if (link.Commit.EndHolds(safe, committed)) MarkClear(link);
            link.Commit.IsListed = link.Commit.IsHeld;
            if (!link.Commit.IsHeld) continue;
            _held[kept++] = link;
            NoteDue(link.Commit.First, safe);
        }

        _held.RemoveRange(kept, _held.Count - kept);
    }

    private void DropReplies(Link[] links)
    {
        foreach (Link link in links)
            if (link.Owner is not Session { IsClient: false }) Fail(link, mayReply: false);
    }

    // Withdraws output whose outcome is unknown, and closes the connection. A client that has sent QUIT has no session, and the host closes
    // its link when the output is empty.
    private void Fail(Link link, bool mayReply)
    {
        Session? session = SessionTable.Of(link);
        bool replies = mayReply && !link.Output.IsCut && session is not { IsClient: false }
            && ((session?.Flags ?? 0) & SessionFlags.Monitor) == 0;
        if (!replies && link.Output.IsEmpty) return;
        if (link.Carrier is { } carrier) carrier.Withdrawn(replies ? HeldFrom(link) : link.Output.Sent + link.Output.Sendable);
        else if (replies) ReplyUncommitted(link);
        else link.Output.Clear();
        (link.Commit.HasNeeds, link.Commit.HasWrites, link.Commit.WritesTo) = (false, false, 0);
        link.Commit.SealedTo = link.Output.Written;
        link.Commit.EndHolds(long.MaxValue, long.MaxValue);
        MarkClear(link);
        if (session is not null) serving.Sessions.Close(session, replies ? CloseMode.AfterFlush : CloseMode.Now);
    }

    // A client gets an error for each reply that has waited, and no message.
    private void ReplyUncommitted(Link link)
    {
        var replies = new ReplyCounter(hasMessages: link.Commit.HasPushes);
        link.Output.TakeBack(HeldFrom(link), replies.Add);
        for (long left = ClosesSilently(link) ? 0 : replies.Count; left > 0; left--) link.Output.Write(Uncommitted);
        node.Statistics.UncommittedReplies += replies.Count;
    }

    // Output has been cleared if the connection is closed.
    private static long HeldFrom(Link link) => Math.Clamp(link.Commit.ClearTo, link.Output.Sent, link.Output.Written);

    private void Release(Link link, long position)
    {
        Invariant.That(link.Kind != LinkKind.Client || position <= link.Commit.SealedTo || link.Output.IsEmpty);
#pragma warning disable RS0030 // This is the commit point.
        link.Output.Release(position);
        if (link.Carrier is { } carrier) carrier.Released();
        else node.Host.Flush(link);
#pragma warning restore RS0030
    }
}

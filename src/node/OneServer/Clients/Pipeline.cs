// The requests of a client that are under way, and their replies. At any time these are either forwarded calls, which a collected run may
// follow, or one request that runs alone. A run is a sequence of reads, or of writes, of a pipeline: see RunCollector.
//
//   Open ◀─▶ Held       the next request waits for earlier replies
//    │ ▲      │
//    ▼ │      ▼
//   Alone ◀───┘         one request, or a run as one transaction; the session waits
//    │
//    ▼
//   Blocked ─▶ Open     that request waits for other clients
using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>What a client of the port waits for.</summary>
internal sealed class Pipeline : ICallReceiver, ISessionWait
{
    private readonly OneServerModule _port;
    private readonly ServingModule _serving;
    private readonly Link _link;
    private readonly RunCollector _runs;
    private State _state;
    private ClientCalls? _calls;
    private OutputQueue? _replyParts;

    // The request that runs alone, or did last.
    private (long Number, bool WantsReply) _alone;

    // If that request may take a job: its slot, or NoSlot for a plan.
    private int? _popSlot;

    public Pipeline(OneServerModule port, ServingModule serving, Session session)
    {
        (_port, _serving, Session, _link) = (port, serving, session, session.Link!);
        _runs = new RunCollector(port, serving, this);
    }

    /// <summary>Raised when a node has lost what it knew of the client.</summary>
    public event Action<ClusterNode>? Lost;

    private enum State { Open, Held, Alone, Blocked }

    public Session Session { get; }

    public ClientCalls Calls => _calls ??= _port.Calls.Open(Session, this);

    public WrittenShards Written => field ??= new WrittenShards(_port.Calls, this);

    /// <summary>Whether all requests so far have their replies.</summary>
    public bool IsIdle => _state is State.Open or State.Held && _calls is not { Count: > 0 } && !_runs.HasCalls;

    /// <summary>Its next requests may be waiting in the queue of sessions that go on.</summary>
    public bool IsAnswering => IsIdle
        ? Session.PendingBytes > 0 && (Session.Flags & SessionFlags.Blocked) == 0 && _serving.Sessions.AnyWaiting
        : _state != State.Blocked;

    public bool IsRelaxed => _serving.State.Options.PrimaryPortOrder == PortOrder.Relaxed;

    /// <summary>Whether the client's last blocking pop was served by another key than its first.</summary>
    public bool PopsFromLaterKeys { get; set; }

    /// <summary>The position in its output behind the last reply that may have a job.</summary>
    public long PoppedTo { get; private set; }

    /// <summary>The position of its last message from this node: see <see cref="MessageOrder"/>.</summary>
    public long PublishedTo { get; set; }

    /// <summary>Ends a transaction before its next step if the client has gone.</summary>
    public Func<string?> VetoIfGone => field ??= () => Session.IsClosing ? CallErrors.ClientGone : null;

    public bool WantsReply => (Session.Flags & (SessionFlags.ReplyOff | SessionFlags.ReplySkip)) == 0;

    /// <summary>Whether a call with this slot runs at once on this node, as on the ordinary port.</summary>
    public bool RunsHere(int slot) => IsIdle && !_runs.ExpectsRun && _port.Calls.ServesAtOnce(slot);

    /// <summary>Whether a job from this primary may be on its way to the client's output.</summary>
    public bool MayAwaitJobFrom(ClusterNode owner) => Session.WaitsFor is BlockedCall call ? call.IsTrying && call.HasKeyAt(owner)
        : _popSlot is { } slot && (slot < 0 || _port.Calls.OwnerOf(slot) == owner);

    /// <summary>The next request waits until the earlier ones have their replies.</summary>
    public PortVerdict Hold()
    {
        MoveTo(State.Held);
        return PortVerdict.Held;
    }

    /// <summary>Runs a call that does not block at the owner of its slot.</summary>
    public PortVerdict Forward(CommandRow row, in Arguments call, int slot)
    {
        ClusterNode? owner = _port.Calls.OwnerOf(slot);
        if (_runs.TryCollect(row, call, slot, owner)) return PortVerdict.Taken;
        if (_runs.HasCalls || Calls.IsFull) return Hold();
        CallTraits traits = TraitsOf(row.MayWrite) | CallTraits.FollowsSplit;
        if ((row.Flags & Flags.RunsScript) != 0) traits |= CallTraits.FollowsRedirect | CallTraits.AvoidsLocks;
        Calls.Send(slot, call, traits, CallTag.Of(WantsReply, row.MayWrite), _port.Scripts.Use(row, call));
        return PortVerdict.Taken;
    }

    /// <summary>The same for a call that has been collected.</summary>
    public void Forward(TransactionCall call, bool writes) =>
        Calls.Send(call.Slot, _port.Encode(call), TraitsOf(writes) | CallTraits.FollowsSplit, CallTag.Of(wantsReply: true, writes));

    /// <summary>With the relaxed order: runs a call that is split by its keys slot by slot, without locks.</summary>
    public PortVerdict ForwardBySlot(ClientCall request)
    {
        if (_runs.HasCalls || Calls.IsFull) return Hold();
        (List<List<CallKey>> groups, bool wantsReply) = (request.BySlot(), WantsReply);
        (var merged, int count) = (new MergedReply(request.Row, request.Keys.Count), 0);
        CallEnded ended = (reply, _) =>
        {
            merged.Add(reply, [.. groups[count++].ConvertAll(key => (key.At - request.Row.FirstKey) / request.Row.KeyStep)]);
            if (request.Row.MayWrite) Written.Add(Calls.Replier);
            if (count < groups.Count || !wantsReply) return;
            if (merged.TryComplete(out ReadOnlyMemory<byte> whole)) Write(whole);
            else Write(RawReply.Error(PortErrors.TooLarge(request.Row, Array.MaxLength)));
        };
        foreach (List<CallKey> keys in groups)
            Calls.Send(keys[0].Slot, _port.Encode(request.With(keys)), TraitsOf(request.Row.MayWrite), new CallTag(ended));
        return PortVerdict.Taken;
    }

    /// <summary>Also a slot of this node is reached by a call, which follows the slot if it leaves while the client waits.</summary>
    public void ForwardBlocking(CommandRow row, in Arguments call, int slot)
    {
        BeginAlone(this);
        if (PortRedelivery.TakesJobs(row)) _popSlot = slot;
        // What a lost pop may have taken is put back, so it can be repeated.
        CallTraits traits = row.MayWrite && !_port.Redelivery.Covers(row, call) ? CallTraits.Writes : CallTraits.None;
        Calls.Send(slot, call, traits | CallTraits.FollowsSplit, CallTag.Of(_alone.WantsReply, row.MayWrite));
    }

    /// <summary>The same for a read whose arguments follow from the reply to another read. An error of that one is the reply.</summary>
    public void ForwardBlocking(TransactionCall first, Func<byte[], TransactionCall> readAfter)
    {
        BeginAlone(this);
        CallEnded ended = (reply, _) =>
        {
            if (Session.IsClosing) return;
            if (RawReply.IsError(reply) && _alone.WantsReply) Write(reply);
            if (RawReply.IsError(reply)) return;
            Calls.Send(first.Slot, _port.Encode(readAfter(reply)), CallTraits.None, CallTag.Of(_alone.WantsReply, writes: false));
        };
        Calls.Send(first.Slot, _port.Encode(first), CallTraits.None, new CallTag(ended));
    }

    public PortVerdict Broadcast(CommandRow row, in Arguments call)
    {
        if ((row.Flags & DataFlags.Uses) != 0 && !Calls.AreOwnWritesCommitted)
        {
            Calls.AfterOwnWrites(Advance);
            return Hold();
        }

        if (!_port.TryBroadcast(Session, row, call, Ended)) return PortVerdict.RunsHere;
        BeginAlone();
        if (row.MayWrite) Written.AddAll();
        return PortVerdict.Taken;

        void Ended(byte[] reply, CallFault fault)
        {
            if (!EndsAsUnknown(fault)) End(reply);
        }
    }

    /// <summary>Closes the connection if a write to all shards may still run; otherwise false.</summary>
    public bool EndsAsUnknown(CallFault fault)
    {
        if (fault == CallFault.Unknown) Abandon(CallErrors.Uncommitted, _alone.WantsReply);
        return fault == CallFault.Unknown;
    }

    public void RunAlone(ClientCall request, Plan plan)
    {
        BeginAlone();
        Submit(request, plan, outcome => ClosedKeys.EndOrRepeat(_port, this, request, outcome));
    }

    /// <summary>The present request runs alone, until <see cref="End(ReadOnlySpan{ReadOnlyMemory{byte}})"/>.</summary>
    public void BeginAlone(ISessionWait? wait = null)
    {
        Invariant.That(_state == State.Open);
        _alone = (_alone.Number + 1, WantsReply);
        if (wait is BlockedCall || (Session.Transaction?.Any & Flags.Blocking) == Flags.Blocking) _popSlot = CommandRouting.NoSlot;
        MoveTo(State.Alone, wait);
        if (wait is not null) _port.DrainingSessions.MayBlock(this, _alone.Number);
    }

    /// <summary>The same for the calls that have been collected.</summary>
    public void BeginRun()
    {
        _alone = (_alone.Number + 1, WantsReply: true);
        MoveTo(State.Alone);
    }

    /// <summary>The request that runs alone waits for other clients: one that has ended its input, or left, has given it up.</summary>
    public void NoteBlocked()
    {
        if (_state != State.Alone || Session.WaitsFor is null || Session.IsClosing) return;
        MoveTo(State.Blocked);
        if (Session.HasLostLink) _serving.Sessions.Remove(Session);
        else CloseIfInputHasEnded();
    }

    /// <summary>The same, if that is still the request with this number.</summary>
    public void NoteBlocked(long request)
    {
        if (request == _alone.Number) NoteBlocked();
    }

    /// <summary>
    /// A write has not run in time, and has got its error. What the client has sent after it must not run as if it had, so the connection
    /// ends if there is any.
    /// </summary>
    /// <param name="ownBytes">How much of the session's input is the write itself.</param>
    public void WriteTimedOut(long ownBytes = 0)
    {
        if (!IsRelaxed && (_calls is { Count: > 0 } || _runs.HasCalls || Session.PendingBytes > ownBytes))
            _serving.Sessions.Close(Session, CloseMode.AfterFlush);
    }

    /// <summary>Replies to the request that runs alone.</summary>
    public void End(params ReadOnlySpan<ReadOnlyMemory<byte>> reply)
    {
        Invariant.That(_state is State.Alone or State.Blocked);
        if (_alone.WantsReply) Write(reply);
        if (_popSlot is not null) (PoppedTo, _popSlot) = (_link.Output.Written, null);
        CommitPoint.NoteAnswered(_link, openCount: 0);
        MoveTo(State.Open);
    }

    /// <summary>The same with the outcome of its plan.</summary>
    public void End(Outcome outcome)
    {
        if (outcome.Kind == OutcomeKind.Unknown) Abandon(outcome.Error!, _alone.WantsReply);
        else if (outcome.Kind == OutcomeKind.Done) End(outcome.Reply);
        else if (outcome.Kind == OutcomeKind.WatchedKeyChanged) End(RawReply.NullArray(Session.Resp3));
        else End(outcome, RawReply.Error(outcome.Error!));
    }

    /// <summary>The same with another reply for a plan that has not run.</summary>
    public void End(Outcome outcome, params ReadOnlySpan<ReadOnlyMemory<byte>> reply)
    {
        End(reply);
        if (outcome is { Kind: OutcomeKind.TimedOut, WrittenSlots.Length: > 0 }) WriteTimedOut();
    }

    /// <summary>Replies to a forwarded call that has been redirected to a plan.</summary>
    public void EndRedirected(CallTag tag, Outcome outcome)
    {
        Calls.EndRedirected();
        if (outcome.Kind == OutcomeKind.Unknown) Abandon(outcome.Error!, tag.WantsReply);
        else if (tag.WantsReply) Write(outcome.Kind == OutcomeKind.Done ? outcome.Reply : [RawReply.Error(outcome.Error!)]);
        if (outcome.Kind == OutcomeKind.TimedOut && tag.Writes) WriteTimedOut();
        CallHasEnded();
    }

    /// <summary>Begins the plan of one call.</summary>
    public void Submit(ClientCall request, Plan plan, Action<Outcome> done)
    {
        if (!request.IsScript) _port.Strains.NoteCommand(request, plan);
        Submit(plan, [], () => DenialOf(request), done);
    }

    /// <summary>
    /// Begins a plan as a transaction. The owners check the user's rights to the client's own calls, but trust the steps of a plan that
    /// reads first, and calls that are marked so. For these, <paramref name="denial"/> is asked again after each wait.
    /// </summary>
    public void Submit(Plan plan, IReadOnlyList<KeyName> watched, Func<string?> denial, Action<Outcome> done, bool trustsCalls = false)
    {
        Func<string?> veto = plan.Next is null && !trustsCalls ? VetoIfGone : () => VetoIfGone() ?? denial();
        if (plan.Calls.Count == 0 && watched.Count == 0) done(new Outcome(OutcomeKind.Done, plan.ReplyOf([])));
        else AfterOwnWrites(() => _port.CrossShard.Submit(Session, plan, watched, veto, Ended));

        void Ended(Outcome outcome)
        {
            NoteWrites(outcome);
            done(outcome);
        }
    }

    /// <summary>Goes on when what the client has written on this node is committed.</summary>
    public void AfterOwnWrites(Action then)
    {
        if (Calls.AreOwnWritesCommitted) then();
        else Calls.AfterOwnWrites(then);
    }

    public void NoteWrites(Outcome outcome)
    {
        if (outcome.Kind != OutcomeKind.Done) return;
        foreach (int slot in outcome.WrittenSlots) Written.Add(_port.Calls.OwnerOf(slot));
    }

    /// <summary>Makes the owners of some keys keep a session for the client, by whose end they learn that it is lost.</summary>
    public void OpenSessions(IEnumerable<CallKey> keys, Action then)
    {
        int open = 1;
        HashSet<ClusterNode>? asked = null;
        CallEnded ended = (_, _) =>
        {
            if (--open == 0) then();
        };
        foreach (CallKey key in keys)
        {
            if (_port.Calls.OwnerOf(key.Slot) is not { } owner || Calls.HasSessionAt(owner) || !(asked ??= []).Add(owner)) continue;
            open++;
            Calls.Send(key.Slot, "*1\r\n$4\r\nPING\r\n"u8, CallTraits.Unordered | CallTraits.NeedsNoRights, new CallTag(ended));
        }

        if (--open == 0) then();
    }

    /// <summary>When no forwarded call is open: begins the collected run, or lets a request that was held go on.</summary>
    public void Advance()
    {
        if (Session.IsClosing || _state is State.Alone or State.Blocked) return;
        if (_runs.HasCalls && _calls is not { Count: > 0 }) _runs.Flush();
        else if (_state == State.Held) MoveTo(State.Open);
        else CloseIfInputHasEnded();
    }

    /// <summary>The client has gone.</summary>
    public void Close()
    {
        _replyParts?.Clear();
        (Session.WaitsFor as BlockedCall)?.Leave();
    }

    void ISessionWait.Unblock(Session blocked, bool withError) => Calls.Unblock(withError);

    // A reply is passed on whole, since a message could otherwise get into its middle.
    void ICallReceiver.Replied(object? tag, ReadOnlySpan<byte> part, bool isLast)
    {
        bool hasParts = !isLast || _replyParts is { IsEmpty: false };
        if (hasParts) (_replyParts ??= new OutputQueue(_serving.State.Segments)).Write(part);
        if (!isLast) return;
        var call = (CallTag)tag!;
        if (call.Ended is { } ended)
        {
            bool fits = !hasParts || _replyParts!.Length <= Array.MaxLength;
            if (fits) ended(hasParts ? _replyParts!.ToArray() : part.ToArray(), CallFault.None);
            else _serving.Sessions.Close(Session, CloseMode.Now);
        }
        else
        {
            if (call.Writes) Written.Add(Calls.Replier);
            _runs.NoteReply(hasParts ? _replyParts!.Length : part.Length);
            if (call.WantsReply)
            {
                if (hasParts) _link.Output.TakeAll(_replyParts!);
                else _link.Output.Write(part);
                Send();
            }
        }

        if (hasParts) _replyParts!.Clear();
        CallHasEnded();
    }

    void ICallReceiver.Failed(object? tag, CallFault fault, string error)
    {
        var call = (CallTag)tag!;
        _replyParts?.Clear();
        if (fault == CallFault.Unknown) Abandon(error, call.WantsReply);
        else if (call.Ended is { } ended) ended(RawReply.Error(error), fault);
        else if (call.WantsReply) Write(RawReply.Error(error));
        if (fault.IsTimeout() && call.Writes) WriteTimedOut();
        CallHasEnded();
    }

    void ICallReceiver.Redirected(object? tag, ReadOnlySpan<byte> request, ScriptRedirect redirect)
    {
        var call = (CallTag)tag!;
        if (call.Redirected is { } redirected)
        {
            redirected(redirect);
            return;
        }

        ClientCall decoded = Decode(request);
        if (decoded.IsScript) ScriptCall.OfForwarded(_port, this, decoded, call).Redirected(redirect);
        else if (!ReferenceEquals(Session.WaitsFor, this) || !BlockedCall.TryTakeOver(_port, this, decoded))
            ClosedKeys.Repeat(_port, this, decoded, _port.Calls.NewMoveWait(), outcome => EndRedirected(call, outcome));
    }

    void ICallReceiver.Blocked() => NoteBlocked();

    void ICallReceiver.StateLost(ClusterNode node) => Lost?.Invoke(node);

    // The settings of the session change only when no call is open.
    private ClientCall Decode(ReadOnlySpan<byte> request)
    {
        var parser = new RequestParser();
        parser.Parse(request, new RequestLimits { MaxBulkLength = int.MaxValue });
        Arguments call = parser.Request(0, request);
        return new ClientCall(_serving.State.Names.Find(call)!, call, Session.Db.Index, Session.Resp3, Session.Db.KeySlots);
    }

    private string? DenialOf(ClientCall request)
    {
        if ((Session.Flags & SessionFlags.Restricted) == 0) return null;
        Denial denial = _serving.AccessControl.Check(Session, request.Row, request.Whole.Arguments, CallOrigin.TopLevel, out _);
        return denial == Denial.None ? null : "NOPERM " + Denials.TextOf(denial, Session.User!, request.Row);
    }

    public CallTraits TraitsOf(bool writes) =>
        (writes ? CallTraits.Writes : CallTraits.None) | (IsRelaxed ? CallTraits.Unordered : CallTraits.None);

    // The session waits in all states but Open.
    private void MoveTo(State next, ISessionWait? wait = null)
    {
        State before = _state;
        Invariant.That((before, next) is (State.Open, State.Held or State.Alone) or (State.Held, State.Alone)
            or (State.Alone, State.Blocked) or (not State.Open, State.Open));
        _state = next;
        if (before == State.Open) Session.Wait(wait);
        if (next != State.Open) return;
        if (!Session.IsClosing) CloseIfInputHasEnded();
        Session.EndWait();
    }

    // A blocking call that was forwarded ends with its reply. Any other request that runs alone ends itself.
    private void CallHasEnded()
    {
        if (_state is State.Open or State.Held && !_runs.HasCalls) CommitPoint.NoteAnswered(_link, Calls.Count);
        if (Calls.Count > 0 || Session.IsClosing) return;
        if (_state is State.Alone or State.Blocked && ReferenceEquals(Session.WaitsFor, this)) End();
        else Advance();
    }

    // The host does that at a flush, if nothing is being answered.
    private void CloseIfInputHasEnded() => _serving.Commit.SendIndependent(_link);

    // The later requests of the client must not run as if this one had.
    private void Abandon(string error, bool wantsReply)
    {
        if (wantsReply && !_serving.Commit.ClosesSilently(_link)) Write(RawReply.Error(error));
        _serving.State.Statistics.UncommittedReplies++;
        _serving.Sessions.Close(Session, CloseMode.AfterFlush);
    }

    private void Write(params ReadOnlySpan<ReadOnlyMemory<byte>> pieces)
    {
        if (Session.IsClosing || pieces.IsEmpty) return;
        foreach (ReadOnlyMemory<byte> piece in pieces) _link.Output.Write(piece.Span);
        Send();
    }

    // What comes from another node has passed the commit point there.
    private void Send()
    {
        Session.LastActive = _serving.State.Now.Monotonic;
        _serving.Commit.SendIndependent(_link);
        if (_serving.Sessions.WatchesOutput(Session, _link)) _serving.Sessions.CheckOutput(Session);
    }
}

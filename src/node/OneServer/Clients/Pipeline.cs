// The requests of a client that are under way, and their replies. At any time these are either forwarded calls, which a run of reads may
// follow, or one request that runs alone.
//
// A call for another node than the one before it waits for that reply. Reads that would wait in this way are collected, and become one
// read transaction when the calls before them have ended.
using System;
using System.Collections.Generic;
using System.Linq;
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

/// <summary>Takes the outcome of a forwarded call. The reply of one that has failed is its error.</summary>
internal delegate void CallEnded(byte[] reply, CallFault fault);

/// <summary>What a client of the port waits for.</summary>
internal sealed class Pipeline(OneServerModule port, ServingModule serving, Session session) : ICallReceiver, ISessionWait
{
    private const int MaxReads = 256, MaxReadBytes = 4096;

    // A transaction has all its replies in memory, on several nodes, while forwarded calls have a window.
    private const int MaxReadReplyBytes = 1024 * 1024;

    // A read transaction takes about as long as this many calls, one after the other.
    private const int TransactionTrips = 3;

    // The tags of a call whose reply the client does not want, and of another that may write.
    private static readonly object Silent = new(), Writing = new();

    private readonly Link _link = session.Link!;
    private ClientCalls? _calls;
    private OutputQueue? _parts;
    private List<SlotCall>? _reads;
    private HashSet<ClusterNode>? _hosts;
    private ClusterNode? _lastOwner;
    private int _readTrips;
    private bool _isAlone, _isSilent, _isWaiting, _endsWithCall, _isBlocked, _dropsRest;

    // The number of requests that have run alone.
    private long _aloneCount;

    // The length of the longest recent reply. It fades with each shorter one.
    private long _replyBytes;

    /// <summary>Raised when a node has lost what it knew of the client.</summary>
    public event Action<ClusterNode>? Lost;

    public Session Session => session;

    public ClientCalls Calls => _calls ??= port.Calls.Open(session, this);

    public WrittenShards Written => field ??= new WrittenShards(port.Calls, this);

    /// <summary>Whether all requests so far have their replies.</summary>
    public bool IsIdle => !_isAlone && _calls is not { Count: > 0 };

    /// <summary>Its next requests may be waiting in the queue of sessions that go on.</summary>
    public bool IsAnswering => IsIdle ? session.PendingBytes > 0 && serving.Sessions.AnyWaiting : !_isBlocked;

    public bool IsRelaxed => serving.State.Options.PrimaryPortOrder == PortOrder.Relaxed;

    /// <summary>Whether the client's last blocking pop was served by another key than its first.</summary>
    public bool PopsFromLaterKeys { get; set; }

    private bool WantsNoReply => (session.Flags & (SessionFlags.ReplyOff | SessionFlags.ReplySkip)) != 0;

    /// <summary>The next request waits until the earlier ones have their replies.</summary>
    public PortVerdict Hold()
    {
        if (!_isWaiting) session.Wait();
        _isWaiting = true;
        return PortVerdict.Held;
    }

    /// <summary>Runs a call that does not block at the owner of its slot.</summary>
    public PortVerdict Forward(CommandRow row, in Arguments call, int slot)
    {
        ClusterNode? owner = port.Calls.OwnerOf(slot);
        if (!IsIdle && (_reads is not null || owner != _lastOwner) && TryCollect(row, call, owner)) return PortVerdict.Taken;
        if (_reads is not null || Calls.IsFull) return Hold();
        if (_lastOwner != owner) _lastOwner = owner;
        object? tag = WantsNoReply ? Silent : (row.Flags & Flags.ReadOnly) == 0 ? Writing : null;
        if ((row.Flags & Flags.RunsScript) != 0 && port.Scripts.WithSource(session, row, call, owner) is { } words)
            Calls.Send(slot, port.Encode(words), TraitsOf(row), tag);
        else Calls.Send(slot, call, TraitsOf(row), tag);
        return PortVerdict.Taken;
    }

    /// <summary>With the relaxed order: runs the calls of a row without locks.</summary>
    public PortVerdict ForwardParts(Request request)
    {
        Plan plan = Rows.PlanOf(request);
        if (_reads is not null || Calls.IsFull || (plan.Calls.Count == 0 && !IsIdle)) return Hold();
        if (plan.Calls.Count == 0) RunAlone(plan);
        (byte[][] replies, int count, bool isSilent) = (new byte[plan.Calls.Count][], 0, WantsNoReply);
        CallEnded ended = (reply, _) =>
        {
            replies[count++] = reply;
            if ((request.Row.Flags & Flags.Write) != 0) Written.Add(Calls.Replier);
            if (count == replies.Length && !isSilent) Write(plan.Reply!(replies));
        };
        foreach (SlotCall part in plan.Calls) Calls.Send(part.Slot, port.Encode(part.Arguments), TraitsOf(request.Row), ended);
        return PortVerdict.Taken;
    }

    /// <summary>Also a slot of this node is reached by a call, which follows the slot if it leaves while the client waits.</summary>
    public void ForwardBlocking(CommandRow row, in Arguments call, int slot)
    {
        Begin(this);
        _endsWithCall = true;
        bool writes = (row.Flags & Flags.Write) != 0;
        // What a lost pop may have taken is put back, so it can be repeated.
        CallTraits traits = writes && !port.Redelivery.Covers(row) ? CallTraits.Writes : CallTraits.None;
        Calls.Send(slot, call, traits, _isSilent ? Silent : writes ? Writing : null);
    }

    /// <summary>The same for a read whose arguments follow from the reply to another read. An error of that one is the reply.</summary>
    public void ForwardBlocking(byte[][] look, Func<byte[], byte[][]> readAfter, int slot)
    {
        Begin(this);
        _endsWithCall = true;
        CallEnded ended = (reply, _) =>
        {
            if (session.IsClosing) return;
            if (!RawReply.IsError(reply)) Calls.Send(slot, port.Encode(readAfter(reply)), CallTraits.None, _isSilent ? Silent : null);
            else if (!_isSilent) Write([reply]);
        };
        Calls.Send(slot, port.Encode(look), CallTraits.None, ended);
    }

    public PortVerdict Broadcast(CommandRow row, in Arguments call)
    {
        if ((row.Flags & DataFlags.Uses) != 0 && !Calls.IsSettled)
        {
            Calls.WhenSettled(GoOn);
            return Hold();
        }

        if (!port.TryBroadcast(session, row, call, Ended)) return PortVerdict.RunsHere;
        Begin();
        if ((row.Flags & Flags.Write) != 0) Written.AddAll();
        return PortVerdict.Taken;

        void Ended(byte[] reply, CallFault fault)
        {
            if (!EndsAsUnknown(fault)) End(reply);
        }
    }

    /// <summary>Closes the connection if a write to all shards may still run; otherwise false.</summary>
    public bool EndsAsUnknown(CallFault fault)
    {
        bool isUnknown = fault == CallFault.Unknown;
        if (isUnknown) Abandon(CallErrors.Uncommitted, _isSilent);
        return isUnknown;
    }

    public void RunAlone(Plan plan)
    {
        Begin();
        Run(plan, [], End);
    }

    /// <summary>The present request runs alone, until <see cref="End(byte[][])"/>.</summary>
    public void Begin(ISessionWait? wait = null)
    {
        Invariant.That(!_isAlone && !_isWaiting);
        (_isAlone, _isWaiting, _isSilent) = (true, true, WantsNoReply);
        session.Wait(wait);
        _aloneCount++;
        if (wait is not null) port.DrainingSessions.MayBlock(this, _aloneCount);
    }

    /// <summary>The request that runs alone waits for other clients: one that has ended its input, or left, has given it up.</summary>
    public void Blocks()
    {
        if (_isBlocked || session.WaitsFor is null || session.IsClosing) return;
        _isBlocked = true;
        if (session.HasLostLink) serving.Sessions.Remove(session);
        else LetHostLook();
    }

    /// <summary>The same, if that is still the request with this number.</summary>
    public void Blocks(long request)
    {
        if (request == _aloneCount && _isAlone) Blocks();
    }

    /// <summary>
    /// A write has not run, because its shard was not served in time. What the client has sent after it must not run as if it had, so the
    /// connection then ends with the error.
    /// </summary>
    /// <param name="ownBytes">How much of the session's input is the write itself.</param>
    public void GiveUp(long ownBytes = 0) =>
        _dropsRest = !IsRelaxed && (Calls.Count > 0 || _reads is not null || session.PendingBytes > ownBytes);

    /// <summary>A request has its reply: closes the connection if <see cref="GiveUp"/> has asked for that.</summary>
    public void CloseIfGivenUp()
    {
        if (_dropsRest) serving.Sessions.Close(session, CloseMode.AfterFlush);
    }

    /// <summary>Replies to the request that runs alone.</summary>
    public void End(params byte[][] pieces)
    {
        if (!_isSilent) Write(pieces);
        _isAlone = _isBlocked = false;
        CloseIfGivenUp();
        GoOn();
    }

    /// <summary>The same with the outcome of its plan.</summary>
    public void End(Outcome outcome)
    {
        if (outcome.Kind == OutcomeKind.Unknown) Abandon(outcome.Error!, _isSilent);
        else if (outcome.Kind == OutcomeKind.Done) End(outcome.Replies);
        else End(outcome.Kind == OutcomeKind.WatchedKeyChanged ? RawReply.NullArray(session.Resp3) : RawReply.Error(outcome.Error!));
    }

    /// <summary>Runs a plan as a transaction, also if the client leaves. The outcome has the reply that the plan makes.</summary>
    public void Run(Plan plan, IReadOnlyList<KeyName> watched, Action<Outcome> done, bool mayGiveUp = false)
    {
        Plan last = plan;
        if (plan.Calls.Count == 0 && watched.Count == 0) Ended(new Outcome(OutcomeKind.Done, [], null));
        else if (Calls.IsSettled) Start();
        else Calls.WhenSettled(Start);

        void Start()
        {
            if (mayGiveUp) port.CrossShard.TryRead(session, plan.Calls, MaxReadReplyBytes, Ended);
            else if (plan.Next is null) port.CrossShard.Run(session, plan.Calls, watched, Ended);
            else port.CrossShard.Run(session, new Choice(Locked(false), Locked(true), watched, plan.Calls, After(plan)), Ended);
        }

        KeyName[] Locked(bool mayWrite) => [.. plan.Locks.Where(l => l.MayWrite == mayWrite).Select(static l => l.Key.FullName)];

        Func<byte[][], Step> After(Plan look) => seen =>
            (last = look.Next!(seen)).Next is null ? Step.Commit(last.Calls) : Step.Look(last.Calls, After(last));

        void Ended(Outcome outcome)
        {
            if (outcome.Kind == OutcomeKind.Done)
            {
                foreach (SlotCall call in last.Calls)
                    if (Writes(call)) Written.Add(port.Calls.OwnerOf(call.Slot));
                outcome = outcome with { Replies = last.Reply!(outcome.Replies) };
            }

            bool isLate = outcome.Kind == OutcomeKind.TimedOut;
            if (isLate && !session.IsClosing && (plan.Locks.Any(static l => l.MayWrite) || plan.Calls.Any(Writes))) GiveUp();
            done(outcome);
        }

        bool Writes(SlotCall call) => (serving.State.Commands[call.Arguments[0]].Flags & Flags.ReadOnly) == 0;
    }

    /// <summary>Makes the owners of some keys keep a session for the client, by whose end they learn that it is lost.</summary>
    public void Introduce(IEnumerable<RequestKey> keys, Action then)
    {
        int open = 1;
        CallEnded ended = (_, _) =>
        {
            if (--open == 0) then();
        };
        foreach (RequestKey key in keys)
        {
            if (port.Calls.OwnerOf(key.Slot) is not { } owner || !(_hosts ??= []).Add(owner)) continue;
            open++;
            Calls.Send(key.Slot, "*1\r\n$4\r\nPING\r\n"u8, CallTraits.Unordered, ended);
        }

        if (--open == 0) then();
    }

    /// <summary>The client has gone.</summary>
    public void Close()
    {
        _parts?.Clear();
        (session.WaitsFor as BlockedCall)?.Leave();
    }

    void ISessionWait.Unblock(Session blocked, bool withError) => Calls.Unblock(withError);

    // A reply is passed on whole, since a message could otherwise get into its middle.
    void ICallReceiver.Replied(object? tag, ReadOnlySpan<byte> part, bool isLast)
    {
        bool hasParts = !isLast || _parts is { IsEmpty: false };
        if (hasParts) (_parts ??= new OutputQueue(serving.State.Segments)).Write(part);
        if (!isLast) return;
        if (part.StartsWith("-NOSCRIPT"u8)) port.Scripts.Forget();
        if (tag is CallEnded ended)
        {
            bool fits = !hasParts || _parts!.Length <= Array.MaxLength;
            if (fits) ended(hasParts ? _parts!.ToArray() : part.ToArray(), CallFault.None);
            else serving.Sessions.Close(session, CloseMode.Now);
        }
        else
        {
            if (tag is not null) Written.Add(Calls.Replier);
            NoteReply(hasParts ? _parts!.Length : part.Length);
            if (tag != Silent)
            {
                if (hasParts) _link.Output.TakeAll(_parts!);
                else _link.Output.Write(part);
                Send();
            }
        }

        if (hasParts) _parts!.Clear();
        CallHasEnded();
    }

    void ICallReceiver.Failed(object? tag, CallFault fault, string error)
    {
        _parts?.Clear();
        if (fault.IsTimeout() && (tag == Writing || tag == Silent)) GiveUp();
        if (fault == CallFault.Unknown) Abandon(error, tag == Silent);
        else if (tag is CallEnded ended) ended(RawReply.Error(error), fault);
        else if (tag != Silent) Write([RawReply.Error(error)]);
        CallHasEnded();
    }

    void ICallReceiver.Blocked() => Blocks();

    void ICallReceiver.StateLost(ClusterNode node)
    {
        _hosts?.Remove(node);
        Lost?.Invoke(node);
    }

    private CallTraits TraitsOf(CommandRow row) =>
        ((row.Flags & Flags.ReadOnly) == 0 ? CallTraits.Writes : CallTraits.None) | (IsRelaxed ? CallTraits.Unordered : CallTraits.None);

    private bool TryCollect(CommandRow row, in Arguments call, ClusterNode? owner)
    {
        bool isPlainRead = (row.Flags & (Flags.ReadOnly | Flags.MayReplicate)) == Flags.ReadOnly
            && row is { IsDataCommand: true, FirstKey: 1 };
        if (IsRelaxed || !isPlainRead || WantsNoReply || session.Tracking is not null) return false;
        if (_reads?.Count >= MaxReads || serving.Dispatcher.RunningBytes > MaxReadBytes) return false;
        (_reads ??= []).Add(new Request(row, call, session.Db.Index, session.Resp3, session.Db.KeySlots).Whole);
        if (owner != _lastOwner) (_lastOwner, _readTrips) = (owner, _readTrips + 1);
        return true;
    }

    private void CallHasEnded()
    {
        CloseIfGivenUp();
        if (Calls.Count > 0 || session.IsClosing) return;
        if (_endsWithCall) _endsWithCall = _isAlone = _isBlocked = false;
        if (_reads is { } reads) RunReads(reads);
        else GoOn();
    }

    private void RunReads(List<SlotCall> reads)
    {
        bool isShort = _readTrips <= TransactionTrips, isLarge = _link.Output.Length + _replyBytes * reads.Count > MaxReadReplyBytes;
        (_reads, _readTrips) = (null, 0);
        if (isShort || isLarge)
        {
            SendEach();
            return;
        }

        (_isAlone, _isSilent) = (true, false);
        Hold();
        // What refuses the transaction may concern only one of its reads, or the length of all their replies.
        Run(Plan.Run(reads), [], mayGiveUp: true, done: outcome =>
        {
            if (outcome.Kind != OutcomeKind.Done) SendEach();
            else Array.ForEach(outcome.Replies, reply => NoteReply(reply.Length));
            End(outcome.Kind == OutcomeKind.Done ? outcome.Replies : []);
        });

        void SendEach() => reads.ForEach(read => Calls.Send(read.Slot, port.Encode(read.Arguments), CallTraits.None));
    }

    private void NoteReply(long bytes) => _replyBytes = Math.Max(bytes, _replyBytes - _replyBytes / MaxReads - 1);

    // The host closes a client whose input has ended at a flush, if nothing is being answered.
    private void LetHostLook() => serving.Commit.SendIndependent(_link);

    public void GoOn()
    {
        if (!session.IsClosing) LetHostLook();
        if (!_isWaiting || _isAlone) return;
        _isWaiting = false;
        session.EndWait();
    }

    // The later requests of the client must not run as if this one had.
    private void Abandon(string error, bool isSilent)
    {
        if (!isSilent) Write([RawReply.Error(error)]);
        serving.State.Statistics.UncommittedReplies++;
        serving.Sessions.Close(session, CloseMode.AfterFlush);
    }

    private void Write(byte[][] pieces)
    {
        if (session.IsClosing || pieces.Length == 0) return;
        foreach (byte[] piece in pieces) _link.Output.Write(piece);
        Send();
    }

    // What comes from another node has passed the commit point there.
    private void Send()
    {
        session.LastActive = serving.State.Now.Monotonic;
        serving.Commit.SendIndependent(_link);
        if (serving.Sessions.WatchesOutput(session, _link)) serving.Sessions.CheckOutput(session);
    }
}

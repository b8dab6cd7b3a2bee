// The calls of one client, at the node that it is connected to.
//
//   _oldest ─▶ sent or ended ─▶ … ─▶ _unsent ─▶ … ─▶ _newest
//
// They take effect in their order. Calls for one node are pipelined; one for another node waits for their replies. A node that refuses a
// call skips those behind it. When all sent calls have an outcome, sending begins again with the oldest call alone, and each reply allows
// one more to be in flight. After a change of the slot map, too, nothing is sent until all outcomes are known.
//
//   Sending ◀─▶ Rewinding, and from either to Closed
using System;
using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Calls;

/// <summary>Runs the commands of a client at the owners of their slots.</summary>
public sealed class ClientCalls : ScheduledTask
{
    private const int MaxCalls = 256, MaxBytes = 1024 * 1024;

    private readonly NodeState _node;
    private readonly CallsModule _calls;
    private readonly ICallReceiver _receiver;
    private readonly List<Channel> _channels = [];
    private readonly List<ClusterNode> _written = [];
    private ForwardedCall? _oldest, _unsent, _newest, _partlySent;
    private ClientSettings _settings;
    private Channel? _replying;
    private int _sentCount, _orderedCount, _maxSentCount = MaxCalls;
    private long _mapVersion;
    private State _state;
    private OwnWrites _ownWrites;

    // Whether a channel has room to announce that GrantCredit has held back.
    private bool _owesCredit;
    private Action? _afterOwnWrites;

    // Since when no attempt has succeeded, and what the next one waits for.
    private MonotonicMs? _failingSince;
    private (MonotonicMs At, long RetryEpoch)? _retry;

    // The nodes at which a call has timed out; a null owner is a slot without one. Calls that were open by then fail there at once.
    private List<(ClusterNode? Owner, long NewestCall)>? _timedOutOwners;
    private long _lastNumber;

    internal ClientCalls(NodeState node, CallsModule calls, Session client, ICallReceiver receiver) =>
        (_node, _calls, Client, _receiver, _settings) = (node, calls, client, receiver, ClientSettings.Of(client));

    private enum State : byte
    {
        Sending,

        /// <summary>A call has to be sent again. Nothing is sent until the calls in flight have their outcomes.</summary>
        Rewinding,
        Closed,
    }

    /// <summary>Whether something waits until the writes of the client's own session are committed.</summary>
    private enum OwnWrites : byte
    {
        NotAwaited,

        /// <summary>The module calls <see cref="CheckOwnWrites"/> at the end of the iteration.</summary>
        Awaited,
    }

    /// <summary>The redirect of a call that has not run, and whose keys no longer have one slot.</summary>
    public static ScriptRedirect KeysSplit { get; } = new(RedirectKind.ToCopies, 0, []);

    /// <summary>The number of calls whose outcome has not been delivered.</summary>
    public int Count { get; private set; }

    /// <summary>The length of their requests.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether the client's next request should wait.</summary>
    public bool IsFull => Count >= MaxCalls || Bytes >= MaxBytes;

    /// <summary>While a reply is delivered: the node that it is from.</summary>
    public ClusterNode? Replier => _replying?.Node;

    /// <summary>The nodes that have replied to a write.</summary>
    public IEnumerable<ClusterNode> WrittenNodes => _written;

    /// <summary>Whether its writes on this node are committed. Else a failover could lose them and keep later calls.</summary>
    public bool AreOwnWritesCommitted => Client.Link is not { } link || !CommitPoint.HoldsWrites(link);

    internal Session Client { get; }

    /// <summary>Whether a node keeps a session for the client.</summary>
    public bool HasSessionAt(ClusterNode node) => _channels.Exists(channel => channel.Node == node);

    /// <summary>Calls an action once <see cref="AreOwnWritesCommitted"/>, unless the calls are closed before.</summary>
    public void AfterOwnWrites(Action then)
    {
        _afterOwnWrites += then;
        AwaitCommit();
    }

    /// <summary>Runs a command at the owner of a slot.</summary>
    public void Send(int slot, in Arguments command, CallTraits traits, object? tag = null, ScriptSource? script = null)
    {
        ForwardedCall call = _calls.RentCall();
        call.Request.Add(command);
        if (script is not null) call.Script = script;
        Add(call, slot, traits, tag);
    }

    /// <summary>
    /// Runs encoded commands as one call, whose reply is all their replies. If one of them is refused, all are sent again: only the last
    /// may change data, as in MULTI … EXEC.
    /// </summary>
    public void Send(int slot, ReadOnlySpan<byte> commands, CallTraits traits, object? tag = null, ScriptSource? script = null)
    {
        ForwardedCall call = _calls.RentCall();
        call.Request.AddEncoded(commands);
        if (script is not null) call.Script = script;
        Add(call, slot, traits, tag);
    }

    /// <summary>The same at one node. It fails if that refuses it, or if the client's session there ends before it runs.</summary>
    public void SendTo(ClusterNode node, ReadOnlySpan<byte> commands, CallTraits traits, object? tag = null)
    {
        ForwardedCall call = _calls.RentCall();
        call.Request.AddEncoded(commands);
        call.Target = node;
        Add(call, -1, traits, tag);
    }

    /// <summary>Sends the call that has been redirected to the owner of a slot.</summary>
    public void ResendRedirected(int slot, CallTraits traits, object? tag)
    {
        if (_state == State.Closed) return;
        Invariant.That(_oldest is { Stage: CallStage.Redirected, Redirect: null });
        _oldest!.Enter(CallStage.Unsent);
        (_oldest.Slot, _oldest.Traits, _oldest.Tag) = (slot, traits, tag);
        _calls.Scheduler.Soon(this);
    }

    /// <summary>The receiver has the outcome of the call that has been redirected: later calls go on.</summary>
    public void EndRedirected()
    {
        if (_state == State.Closed) return;
        ForwardedCall call = _oldest!;
        Invariant.That(call is { Stage: CallStage.Redirected, Redirect: null });
        RemoveOldest(call);
        _failingSince = null;
        _calls.Return(call);
        _calls.Scheduler.Soon(this);
    }

    /// <summary>CLIENT UNBLOCK for the oldest call, now or as soon as it blocks.</summary>
    public void Unblock(bool withError)
    {
        if (_oldest is not { } call) return;
        call.Unblocks = withError;
        if (call.Stage == CallStage.Sent) call.Channel!.Unblock(withError);
    }

    /// <summary>Ends the client's sessions at other nodes. Calls that have left may still run; no outcome is delivered.</summary>
    public void Close()
    {
        if (_state == State.Closed) return;
        Enter(State.Closed);
        foreach (Channel channel in _channels) channel.Close(Client.MayHaveMissedOutput || Count > 0);
        // This node reads its own Close frame only later. Until then, a pushed element must not go to the blocked call.
        if (_channels.Exists(static channel => channel.Node.IsMyself))
            _calls.Peers.From(_calls.Myself)!.SessionOf(Client.Id)?.StopWaiting();
        _channels.Clear();
        for (ForwardedCall? call = _oldest; call is not null; call = call.Next)
        {
            DropReply(call);
            call.Request.Clear();
        }

        Charge(-Bytes);
        (_oldest, _unsent, _newest, _partlySent, Count, Bytes) = (null, null, null, null, 0, 0);
        _calls.Scheduler.Cancel(this);
        _calls.Forget(this);
    }

    internal override void Continue()
    {
        Continue(owesCredit: false);
        if (_afterOwnWrites is not { } then || _ownWrites == OwnWrites.Awaited || _state == State.Closed) return;
        _afterOwnWrites = null;
        then();
    }

    internal void CheckOwnWrites()
    {
        Invariant.That(_ownWrites == OwnWrites.Awaited);
        _ownWrites = OwnWrites.NotAwaited;
        if (_state == State.Closed) return;
        if (AreOwnWritesCommitted) _calls.Scheduler.Soon(this);
        else AwaitCommit();
    }

    internal void Continue(bool owesCredit)
    {
        Deliver();
        SendUnsent();
        if (owesCredit || _owesCredit) GrantCredit();
    }

    internal void Replied(ForwardedCall call, ReadOnlySpan<byte> part, bool isLast)
    {
        if (isLast)
        {
            EndAttempt(call, CallStage.Ended);
            _maxSentCount = Math.Min(_maxSentCount + 1, MaxCalls);
            if (call == _oldest) _failingSince = null;
            if ((call.Traits & CallTraits.Writes) != 0 && call.Channel is { HasWrites: false } channel)
            {
                channel.HasWrites = true;
                if (!_written.Contains(channel.Node)) _written.Add(channel.Node);
            }
        }

        if (call == _oldest && call.Reply is not { Length: > 0 }) DeliverReply(call, part);
        else KeepReply(call, part);
    }

    internal void Redirected(ForwardedCall call, ScriptRedirect redirect)
    {
        EndAttempt(call, CallStage.Redirected);
        call.Redirect = redirect;
    }

    internal void Blocked() => _receiver.Blocked();

    internal void EndedWithoutReply(ForwardedCall call, Frame frame, ReadOnlySpan<byte> payload)
    {
        bool hasText = !payload.IsEmpty && !frame.Has(FrameFlags.Asking);
        string error = hasText ? LosslessUtf8.GetString(payload) : CallErrors.NotServing(call.Channel!.Node);
        if (frame.Kind == FrameKind.Lost)
        {
            Lost(call, mayHaveRun: true, error);
            return;
        }

        EndAttempt(call, CallStage.Unsent);
        if (frame.Kind == FrameKind.Error) Fail(call, CallFault.Error, error);
        else if (frame.Kind == FrameKind.Killed) FailAsUnknown(call);
        if (frame.Kind != FrameKind.Refused) return;
        _node.Statistics.CallsRefused++;
        if (frame.Has(FrameFlags.HasBlocked)) _failingSince = null;
        if (frame.Has(FrameFlags.Asking) && NodeId.TryParse(payload, out NodeId id)) call.Importer = _calls.Find(id);
        bool lacksScript = call.Script is not null && RefusalDecoder.KindOf(error) == RefusalKind.NoScript;
        if (lacksScript) IncludeScript(call);
        if (lacksScript || call.Importer is not null) return;
        if (frame.Has(FrameFlags.LockTimeout)) Fail(call, CallFault.LockTimeout, error);
        else Refused(call, error);
    }

    internal void Lost(ForwardedCall call, bool mayHaveRun, string error)
    {
        EndAttempt(call, CallStage.Unsent);
        DropReply(call);
        call.WasLost = mayHaveRun;
        if (call.IsPartlyDelivered || (mayHaveRun && (call.Traits & CallTraits.Writes) != 0)) FailAsUnknown(call);
        else Refused(call, error);
    }

    internal void Remove(Channel channel, string error)
    {
        _channels.Remove(channel);
        for (ForwardedCall? call = _oldest; call is not null; call = call.Next)
            if (call.Stage == CallStage.Unsent && call.Target == channel.Node) Fail(call, CallFault.Refused, error);
        _receiver.StateLost(channel.Node);
    }

    private void AwaitCommit()
    {
        if (_ownWrites == OwnWrites.Awaited) return;
        _ownWrites = OwnWrites.Awaited;
        _calls.AwaitCommit(this);
    }

    private void Enter(State state)
    {
        Invariant.That(_state != State.Closed && state != _state);
        Invariant.That(state != State.Sending || _sentCount == 0);
        _state = state;
    }

    // Sends what may leave now. It calls no receiver.
    private void SendUnsent()
    {
        if (_partlySent is { } begun && !begun.Channel!.TryWrite(begun)) return;
        _partlySent = null;
        if (_state == State.Rewinding)
        {
            if (_sentCount > 0) return;
            Enter(State.Sending);
            (_unsent, _maxSentCount) = (_oldest, 1);
        }

        // The receiver may end the pipeline at a call that has failed.
        while (_unsent is { Fault: CallFault.None or CallFault.Error } call && _partlySent is null)
        {
            if (call.Stage == CallStage.Unsent) TrySend(call);
            if (call.Stage is CallStage.Unsent or CallStage.Redirected || call.Fault.IsTimeout()) return;
            _unsent = call.Next;
        }
    }

    private void Add(ForwardedCall call, int slot, CallTraits traits, object? tag)
    {
        if (_state == State.Closed) return;
        if (!_settings.Describes(Client)) _settings = ClientSettings.Of(Client);
        ClientSettings settings = (traits & CallTraits.NeedsNoRights) == 0 ? _settings : _settings with { User = null };
        (call.Slot, call.Traits, call.Tag, call.Settings, call.Number) = (slot, traits, tag, settings, ++_lastNumber);
        call.Groups = _node.KeySlots.Groups;
        if (_newest is null) _oldest = call;
        else _newest.Next = call;
        _newest = call;
        Count++;
        Bytes += call.Request.Length;
        Charge(call.Request.Length);
        if (!_settings.FitsFrame) Fail(call, CallFault.Error, CallErrors.LongUserName);
        if (_unsent is not null) return;
        _unsent = call;
        SendUnsent();
    }

    private void TrySend(ForwardedCall call)
    {
        bool isOrdered = (call.Traits & CallTraits.Unordered) == 0, isAsking = call.Importer is not null;
        if (_sentCount > 0 && (_sentCount >= _maxSentCount || isAsking || _mapVersion != _calls.Map.Version)) return;
        if (_retry is { } retry && _node.Now.Monotonic < retry.At && retry.RetryEpoch == _calls.Scheduler.RetryEpoch) return;
        _retry = null;
        if (isOrdered && !AreOwnWritesCommitted)
        {
            AwaitCommit();
            return;
        }

        if (!ReferenceEquals(call.Groups, _node.KeySlots.Groups) && !TryRegroup(call)) return;
        if (ChannelFor(call) is not { } channel) return;
        if (channel.Count < _sentCount && (isOrdered || _orderedCount > 0)) return;
        if (isAsking) (_maxSentCount, call.Importer) = (1, null);
        _mapVersion = _calls.Map.Version;
        _sentCount++;
        if (isOrdered) _orderedCount++;
        _node.Statistics.CallsSent++;
        channel.Begin(call, isAsking);
        if (!channel.TryWrite(call)) _partlySent = call;
    }

    // False if its keys have been split. The receiver gets it back when the calls before it have ended.
    private bool TryRegroup(ForwardedCall call)
    {
        if ((call.Traits & CallTraits.FollowsSplit) == 0 || call.Unblocks is not null || !RequestSlot.IsSplit(call.Request.Bytes, _node))
        {
            call.Groups = _node.KeySlots.Groups;
            return true;
        }

        if (call != _oldest) return false;
        call.Enter(CallStage.Redirected);
        (call.Redirect, call.Groups) = (KeysSplit, _node.KeySlots.Groups);
        _calls.Scheduler.Soon(this);
        return false;
    }

    private Channel? ChannelFor(ForwardedCall call)
    {
        ClusterNode? owner = call.Target ?? call.Importer ?? _calls.OwnerOf(call.Slot);
        for (int i = 0; i < _channels.Count; i++)
            if (_channels[i].Node == owner) return _channels[i];
        (Obstacle obstacle, string error) = (Obstacle.Down, CallErrors.NoOwner);
        if (owner is not null && _calls.Peers.To(owner, out obstacle, out error) is { } connection)
        {
            _channels.Add(new Channel(this, connection, ClientName.Of(Client)));
            return _channels[^1];
        }

        // Its timeout begins only when the calls before it have ended.
        if (_sentCount > 0) return null;
        call.Importer = null;
        if (obstacle == Obstacle.TakesNoCalls) Fail(call, CallFault.Error, error);
        else if (obstacle == Obstacle.Down) Refused(call, error);
        else RetryLater(call, error);
        return null;
    }

    private void IncludeScript(ForwardedCall call)
    {
        int addedBytes = call.IncludeScript();
        Bytes += addedBytes;
        Charge(addedBytes);
    }

    private void EndAttempt(ForwardedCall call, CallStage stage)
    {
        Invariant.That(call.Stage == CallStage.Sent && _sentCount > 0);
        call.Enter(stage);
        if (stage != CallStage.Ended && _state == State.Sending) Enter(State.Rewinding);
        _sentCount--;
        if ((call.Traits & CallTraits.Unordered) == 0) _orderedCount--;
        if (_partlySent == call) _partlySent = null;
    }

    private void Refused(ForwardedCall call, string error)
    {
        if (call.Target is null && _node.KeySlots.HasHadGroups && (call.Traits & CallTraits.IgnoresDeclaredKeys) == 0)
            call.Slot = RequestSlot.Of(call.Request.Bytes, _node) ?? call.Slot;
        if (call.Target is null) RetryLater(call, error);
        else Fail(call, CallFault.Refused, error);
    }

    private void RetryLater(ForwardedCall call, string error)
    {
        MonotonicMs since = _failingSince ??= _node.Now.Monotonic;
        ClusterNode? owner = call.Target ?? _calls.OwnerOf(call.Slot);
        int known = _timedOutOwners?.FindIndex(each => each.Owner == owner) ?? -1;
        if (_node.Now.Monotonic - since >= _calls.TimeoutMs || (known >= 0 && call.Number <= _timedOutOwners![known].NewestCall))
        {
            if (known >= 0) _timedOutOwners!.RemoveAt(known);
            (_timedOutOwners ??= []).Add((owner, _lastNumber));
            _failingSince = null;
            Fail(call, CallFault.Refused, error);
            return;
        }

        _retry = (_calls.Scheduler.NextAttempt(since), _calls.Scheduler.RetryEpoch);
        _calls.Scheduler.At(this, _retry.Value.At, isRetry: true);
    }

    // An earlier read whose reply was lost cannot be repeated either: it might now see this write.
    private void FailAsUnknown(ForwardedCall call)
    {
        for (ForwardedCall earlier = _oldest!; earlier != call; earlier = earlier.Next!)
            if (earlier is { WasLost: true, Stage: CallStage.Unsent }) Fail(earlier, CallFault.Unknown, CallErrors.Uncommitted);
        Fail(call, CallFault.Unknown, CallErrors.Uncommitted);
    }

    private void Fail(ForwardedCall call, CallFault fault, string error)
    {
        call.Enter(CallStage.Ended);
        (call.Fault, call.Error) = (fault, error);
        _node.Statistics.CallsFailed++;
        _calls.Scheduler.Soon(this);
    }

    private void Deliver()
    {
        while (_oldest is { } call && (call.Stage == CallStage.Ended || call.Reply is { Length: > 0 }))
        {
            if (call.Fault == CallFault.None)
            {
                DeliverReply(call, call.Reply!.Bytes);
                continue;
            }

            RemoveOldest(call);
            _receiver.Failed(call.Tag, call.Fault, call.Error!);
            _calls.Return(call);
        }

        if (_oldest is not { Redirect: { } redirect } script) return;
        script.Redirect = null;
        _receiver.Redirected(script.Tag, script.OriginalRequest ?? script.Request.Bytes, redirect);
    }

    private void DeliverReply(ForwardedCall call, ReadOnlySpan<byte> part)
    {
        bool isLast = call.Stage == CallStage.Ended;
        if (isLast) RemoveOldest(call);
        call.IsPartlyDelivered = true;
        if (_replying != call.Channel) _replying = call.Channel;
        _receiver.Replied(call.Tag, part, isLast);
        if (isLast) _calls.Return(call);
        else DropReply(call);
    }

    private void KeepReply(ForwardedCall call, ReadOnlySpan<byte> part)
    {
        (call.Reply ??= new CommandEncoder { GrowsInPlace = true }).AddEncoded(part);
        Charge(part.Length);
    }

    private void DropReply(ForwardedCall call)
    {
        Charge(-(call.Reply?.Length ?? 0));
        call.DropReply();
    }

    private void Charge(long bytes) => _calls.Memory.Charge(bytes, Client);

    private void RemoveOldest(ForwardedCall call)
    {
        _oldest = call.Next;
        if (_unsent == call) _unsent = call.Next;
        if (_oldest is null) (_newest, _failingSince, _retry, _timedOutOwners) = (null, null, null, null);
        Count--;
        Bytes -= call.Request.Length;
        Charge(-(long)call.Request.Length - (call.Reply?.Length ?? 0));
    }

    // A channel gets no credit while the client does not read, or while its replies would only queue here behind that of another node.
    // But a client that is not read may be unable to read until it has sent the rest.
    private void GrantCredit()
    {
        bool hasUnread = Client is { HasLostLink: false, Link.Output.Length: > Frame.WindowBytes };
        if (hasUnread) Backpressure.Apply(Client);
        _owesCredit = hasUnread && !Client.Link!.IsStoppedFor(ReadingStop.WaitingRequests);
        if (_owesCredit)
        {
            Client.Link!.WantsDrained = true;
            return;
        }

        foreach (Channel channel in _channels)
        {
            if (channel.OwesCredit && (_oldest is not { Stage: CallStage.Sent } || _oldest.Channel == channel)) channel.GrantCredit();
            _owesCredit |= channel.OwesCredit;
        }
    }
}

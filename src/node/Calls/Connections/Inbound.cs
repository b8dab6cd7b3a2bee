using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Calls;

/// <summary>
/// The end of a connection at the node that is called. It only sorts frames into queues, and so can be read in the middle of a script.
/// </summary>
internal sealed class Inbound(NodeState node, ServingModule serving, CallsModule calls, ClusterNode peer, Link? link)
    : Connection(node, serving, calls.Peers, peer, link)
{
    // Passwords are changed on one node after the other, and the calls that are under way should outlast that.
    private const int MaxLoginRequests = 4;

    // No RPC begins while the responses that wait reach both limits. So one very long response delays nobody.
    private const int MaxWaitingResponses = 4, MaxWaitingBytes = 16 << 20;

    // How long a node that exits waits for its RPCs. Some never end by themselves.
    private const int RpcGraceMs = 100;

    private readonly Dictionary<int, ForwardedSession> _sessions = [];
    private readonly Dictionary<long, ForwardedSession> _sessionsByClient = [];
    private readonly Dictionary<int, IncomingRpc> _rpcs = [];
    private readonly Dictionary<int, ArrivingRpc> _arriving = [];
    private readonly Queue<IncomingRpc> _deferred = new();
    private string _lastTopic = "";
    private int _loginRequests;
    private bool _awaitsLogin;
    private State _state;
    private MonotonicMs _rpcsEndAt;

    // The responses at the commit point.
    private (int Count, long Bytes) _held;

    private enum State : byte
    {
        Serving,

        /// <summary>The node is about to exit, and refuses new calls. Those that have begun get their outcomes.</summary>
        HandingBack,

        /// <summary>It has sent <see cref="FrameKind.GoAway"/>.</summary>
        GoneAway,
    }

    public bool TakesCalls => _state == State.Serving;

    /// <summary>Whether new RPCs have to wait, so that responses are not made faster than they leave.</summary>
    public bool IsCongested => Queued.Bytes + _held.Bytes >= MaxWaitingBytes && Queued.Count + _held.Count >= MaxWaitingResponses;

    /// <summary>What the caller has shown; null if that is this node.</summary>
    public Credentials? Shown { get; set; }

    public override bool IsInUse => _sessions.Count + _rpcs.Count + _arriving.Count > 0;

    public bool IsLocal => Link is null || Link.IsLocal;

    public ForwardedSession? SessionOf(long clientId) => _sessionsByClient.GetValueOrDefault(clientId);

    public void Remove(ForwardedSession forwarded)
    {
        _sessions.Remove(forwarded.Id);
        if (_sessionsByClient.GetValueOrDefault(forwarded.ClientId) == forwarded) _sessionsByClient.Remove(forwarded.ClientId);
    }

    public void Remove(IncomingRpc call) => _rpcs.Remove(call.Id);

    /// <summary>Continues an RPC when the connection is no longer congested.</summary>
    public void Defer(IncomingRpc call) => _deferred.Enqueue(call);

    /// <summary>Responses begin to wait at the commit point, or with negative numbers end that.</summary>
    public void CountHeld(int count, long bytes)
    {
        _held = (_held.Count + count, _held.Bytes + bytes);
        calls.Memory.Charge(bytes);
        if (count < 0) MessageLeft();
    }

    public void HandBack()
    {
        if (_state != State.Serving) return;
        (_state, _rpcsEndAt) = (State.HandingBack, Node.Now.Monotonic + RpcGraceMs);
        foreach (ForwardedSession forwarded in _sessions.Values) calls.Scheduler.Soon(forwarded);
    }

    public void GoAwayIfSettled()
    {
        if (_state != State.HandingBack || Queued.Count + _held.Count > 0 || !_sessions.Values.All(static it => it.IsSettled)) return;
        if (_rpcs.Count > 0 && Node.Now.Monotonic < _rpcsEndAt) return;
        foreach (IncomingRpc call in _rpcs.Values) call.HandBack();
        _state = State.GoneAway;
        Write(new Frame(FrameKind.GoAway, 0));
    }

    /// <summary>Takes a request of this node that has not been encoded.</summary>
    public void TakeOwn(Frame frame, RpcMessage header, IMessage message) => Invariant.That(TryBegin(frame, header, message));

    /// <summary>Slots, the health of the cluster or the term have changed.</summary>
    public void CheckRpcs()
    {
        foreach (IncomingRpc call in _rpcs.Values) call.CheckOwnership();
    }

    /// <summary>Asks a caller that would not be admitted any more to log in again, and closes it if that does not help.</summary>
    public void CheckLogin()
    {
        if (Shown is null || calls.Access.Admits(Shown))
        {
            _loginRequests = 0;
            _awaitsLogin = false;
        }
        else if (_loginRequests++ < MaxLoginRequests)
        {
            _awaitsLogin = true;
            Write(new Frame(FrameKind.Login, 0));
        }
        else
        {
            calls.Peers.Warn($"{CallErrors.NameOf(Peer)} may no longer run calls on this node. {CallAccess.Advice}");
            Close("it is not logged in");
        }
    }

    protected override bool Take(Frame frame, ReadOnlySpan<byte> payload)
    {
        switch (frame.Kind)
        {
            case FrameKind.Ping:
                Write(frame);
                return true;
            case FrameKind.Login:
                TakeLogin(new RespReader(payload));
                return true;
            case FrameKind.Open:
                if (ClientName.Read(payload) is not { } name || _sessions.ContainsKey(frame.Id)) return false;
                _sessionsByClient[name.Id] = _sessions[frame.Id] = new ForwardedSession(Node, Serving, calls, this, frame.Id, name);
                if (Link is not null) calls.Peers.StartSilenceChecks();
                return true;
            case FrameKind.RpcRequest:
                return TakeRpc(frame, payload);
            case FrameKind.Cancel:
                ForgetArriving(frame.Id);
                DropMessage(frame.Id);
                _rpcs.GetValueOrDefault(frame.Id)?.Cancel();
                return true;
            default:
                return !_sessions.TryGetValue(frame.Id, out ForwardedSession? forwarded) || forwarded.Take(frame, payload);
        }
    }

    protected override void Ended(string reason)
    {
        calls.Peers.Remove(this);
        foreach (int id in _arriving.Keys) ForgetArriving(id);
        foreach (ForwardedSession forwarded in _sessions.Values) forwarded.Abandon();
        foreach (IncomingRpc call in _rpcs.Values) call.Cancel();
    }

    protected override void MessageLeft()
    {
        while (!IsCongested && _deferred.TryDequeue(out IncomingRpc? call)) calls.Scheduler.Soon(call);
    }

    private void ForgetArriving(int id)
    {
        if (_arriving.Remove(id, out ArrivingRpc? arriving)) calls.Memory.Charge(-arriving.Bytes);
    }

    // One password for each request, so that passwords cannot be tried here.
    private void TakeLogin(RespReader arguments)
    {
        if (calls.Access.SecretOf(arguments.Text(), Peer, calls.Myself) is not { } secret) return;
        Shown = Shown! with { Secret = secret };
        if (!_awaitsLogin || arguments.IsAtEnd) return;
        _awaitsLogin = false;
        Shown = calls.Access.WithLogin(Shown, arguments.Text(), arguments.Text());
    }

    private bool TakeRpc(Frame frame, ReadOnlySpan<byte> payload)
    {
        if (Link is not null) calls.Peers.StartSilenceChecks();
        if (frame.IsLast && !_arriving.ContainsKey(frame.Id)) return TryBegin(frame, RpcMessage.Read(payload, _lastTopic), null);
        if (!_arriving.TryGetValue(frame.Id, out ArrivingRpc? arriving)) arriving = _arriving[frame.Id] = new ArrivingRpc();
        int bytesBefore = arriving.Bytes;
        bool isValid = arriving.Add(payload);
        calls.Memory.Charge(arriving.Bytes - bytesBefore);
        if (frame.IsLast) ForgetArriving(frame.Id);
        return isValid && (!frame.IsLast || TryBegin(frame, arriving.Message, null));
    }

    private bool TryBegin(Frame frame, RpcMessage? request, IMessage? own)
    {
        if (request is not { } message) return false;
        _lastTopic = message.Topic;
        var call = new IncomingRpc(calls, this, frame, message) { OwnMessage = own };
        if (!_rpcs.TryAdd(frame.Id, call)) return false;
        calls.Arrived(call);
        return true;
    }
}

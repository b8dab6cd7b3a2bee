// A script publishes at the owner of its keys, and PUBLISH at the client's node. Messages of two nodes take different links, so those of
// one client keep their order only if it does not publish on a second node before those of the first have arrived everywhere:
//
//   the publishing node   messages, marker ══ cluster bus ══▶ each node that has subscribers
//                                          ◀═ RPC ══════════  returns the marker
//
// The reply to a forwarded script waits for that, and so does a script that is to be forwarded after PUBLISH. Nothing waits if no other
// node has a subscriber of the channel. A node that does not return its marker in time is not awaited until it does so again.
using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Messaging;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.OneServer;

/// <summary>Learns when this node's messages have reached the other nodes. A position is a count of its messages.</summary>
internal sealed class MessageOrder
{
    private const string MarkerTopic = "port.marker", DeliveryTopic = "port.delivery";
    private const int TimeoutMs = 500;

    private readonly NodeState _node;
    private readonly ClusterModule _cluster;
    private readonly CallsModule _calls;
    private readonly PubSubModule _pubSub;
    private readonly RemoteSubscribers _subscribers;
    private readonly Queue<(long Position, Action Then)> _waiting = new();
    private readonly HashSet<ClusterNode> _awaited = [], _late = [];
    private (long Position, MonotonicMs Deadline)? _round;

    // The position of the last message that has a subscriber on another node.
    private long _wanted;

    public MessageOrder(NodeState node, ClusterModule cluster, CallsModule calls, PubSubModule pubSub, RemoteSubscribers subscribers)
    {
        (_node, _cluster, _calls, _pubSub, _subscribers) = (node, cluster, calls, pubSub, subscribers);
        (pubSub.PublishedToOthers, pubSub.MarkerArrived) = (Published, ReturnMarker);
        calls.Handle(MarkerTopic, TakeMarker, passesScripts: true);
        calls.Handle(DeliveryTopic, call => WhenDelivered(() => call.RespondAtOnce([])), passesScripts: true);
    }

    public MonotonicMs NextWake => _round?.Deadline ?? (MayBeginRound ? _node.Now.Monotonic : new MonotonicMs(long.MaxValue));

    private bool MayBeginRound => _waiting.TryPeek(out (long Position, Action) first) && first.Position <= _pubSub.SentCount;

    /// <summary>Publishes a message that a client's script has left for after its commit.</summary>
    public void Publish(Session client, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message, bool isSharded)
    {
        if (_pubSub.Publish(channel, message, isSharded) is null)
            _node.Host.Log(LogLevel.Warning, "A message of a script is lost: too many wait for a commit.");
        else if (_subscribers.CountReceivers(channel, isSharded) > 0) Published(client);
    }

    /// <summary>Calls an action when all messages so far have arrived.</summary>
    public void WhenDelivered(Action then)
    {
        if (_wanted <= _calls.DeliveredMessages) then();
        else _waiting.Enqueue((_wanted, then));
    }

    /// <summary>The same for those of the owner of a slot. An owner that does not answer has lost them, or is too late.</summary>
    public void WhenDeliveredBy(int slot, Action then)
    {
        bool hasSubscribers = _subscribers.Nodes.Count > 0
            || _pubSub.Count(ChannelKind.Channel) + _pubSub.Count(ChannelKind.Pattern) + _pubSub.Count(ChannelKind.Shard) > 0;
        if (!hasSubscribers || _calls.OwnerOf(slot) is not { IsHexad: true } owner) then();
        else _calls.RequestFromNode(owner, new RpcRequest(DeliveryTopic, []) { TimeoutMs = 2 * TimeoutMs }, _ => then());
    }

    public void Tick()
    {
        if (_round is { } round && _node.Now.Monotonic >= round.Deadline) EndRound();
        if (_round is null && MayBeginRound) BeginRound();
    }

    private void Published(Session session)
    {
        _wanted = _pubSub.PublishedCount;
        if (session.Port is PortClient client) client.Pipeline.PublishedTo = _wanted;
        else if (CallsModule.HoldReply(session, _wanted) is { } release) WhenDelivered(release);
    }

    // marker := position, deadline, the id of this node
    private void BeginRound()
    {
        Invariant.That(_round is null && _awaited.Count == 0);
        (long position, MonotonicMs deadline) = (_pubSub.SentCount, _node.Now.Monotonic + TimeoutMs);
        _round = (position, deadline);
        byte[] marker = new FieldWriter().Int64(position).Int64(deadline.Value).RawText(_calls.Myself.Id.ToString()).ToArray();
        _late.IntersectWith(_subscribers.Nodes);
        foreach (ClusterNode peer in _subscribers.Nodes)
        {
            if (!peer.IsHexad || !peer.IsReachable) continue;
            _cluster.Machine.PublishTo(_node.Now, peer, PubSubModule.MarkerChannel, marker);
            if (!_late.Contains(peer)) _awaited.Add(peer);
        }

        if (_awaited.Count == 0) EndRound();
    }

    private void EndRound()
    {
        long position = _calls.DeliveredMessages = _round!.Value.Position;
        _late.UnionWith(_awaited);
        _awaited.Clear();
        _round = null;
        while (_waiting.TryPeek(out (long Position, Action) first) && first.Position <= position) _calls.Soon(_waiting.Dequeue().Then);
    }

    // Shard messages for the port travel with the responses to this node's RPCs, so they have arrived after one round trip.
    private void ReturnMarker(byte[] marker)
    {
        const int IdAt = 2 * sizeof(long);
        if (marker.Length < IdAt || !NodeId.TryParse(marker.AsSpan(IdAt), out NodeId id) || _calls.Find(id) is not { } sender) return;
        _calls.Soon(() =>
        {
            if (_pubSub.Count(ChannelKind.Shard) == 0) Send(marker);
            else Send([], () => Send(marker));
        });

        void Send(byte[] body, Action? then = null) =>
            _calls.RequestFromNode(sender, new RpcRequest(MarkerTopic, body) { TimeoutMs = TimeoutMs }, _ => then?.Invoke());
    }

    private void TakeMarker(IncomingRpc call)
    {
        var fields = new FieldReader(call.Body);
        (long position, long deadlineMs) = (fields.Int64(), fields.Int64());
        call.RespondAtOnce([]);
        if (_node.Now.Monotonic.Value < deadlineMs) _late.Remove(call.From);
        if (position == _round?.Position && _awaited.Remove(call.From) && _awaited.Count == 0) EndRound();
    }
}

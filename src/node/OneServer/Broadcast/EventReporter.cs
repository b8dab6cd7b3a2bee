using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Messaging;
using Hexad.Serving;
using Hexad.Wire;

namespace Hexad.OneServer;

/// <summary>
/// Reports what happens on this node to the nodes that listen (<see cref="EventFeeds"/>). Only a primary reports on its keys, and only
/// the node where it was published reports a message, so each event is heard once.
/// </summary>
internal sealed class EventReporter : IEventListeners
{
    public const string ListenTopic = "port.listen", InterestTopic = "port.interest";

    private readonly PubSubModule _pubSub;
    private readonly KeyTracking _tracking;
    private readonly Monitors _monitors;
    private readonly List<Listener> _listeners = [];

    public EventReporter(NodeState node, ServingModule serving, CallsModule calls, PubSubModule pubSub, KeyTracking tracking)
    {
        (_pubSub, _tracking, _monitors) = (pubSub, tracking, serving.Monitors);
        tracking.ScriptReadReporter = (reader, key) =>
        {
            if (CallsModule.OriginOf(reader) is { Tracks: true } origin) ReportScriptRead(key, origin.Node, origin.ClientId);
            else if (serving.Part.Session is not null) ReportScriptRead(key, to: null, clientId: 0);
        };
        calls.Handle(ListenTopic, call =>
        {
            _listeners.Add(new Listener(call, new ResponseStream(node, serving, call)));
            call.Cancelled = Switch;
            TakeInterest(call);
        });
        calls.Handle(InterestTopic, call =>
        {
            TakeInterest(call);
            call.RespondAtOnce([]);
        });
    }

    public void Published(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message, bool isSharded)
    {
        foreach (Listener listener in _listeners)
        {
            if (listener.Interest.Has(isSharded ? EventKinds.ShardMessages : EventKinds.Notifications))
                listener.Send(isSharded ? NewsKind.ShardMessage : NewsKind.Notification, 0, channel, message);
        }
    }

    // The parts of a transaction run in a session of the node's own.
    public bool MayTrack(Session reader) => CallsModule.OriginOf(reader)?.Tracks ?? (reader.Link is null || reader.IsForwarded);

    public void KeyChanged(ReadOnlySpan<byte> key, bool wasRead, Session? by)
    {
        foreach (Listener listener in _listeners)
        {
            if (!listener.Interest.Has(EventKinds.Invalidations) || !(wasRead || listener.Interest.Has(key))) continue;
            long author = CallsModule.OriginOf(by) is { } origin && origin.Node == listener.Call.From ? origin.ClientId : 0;
            listener.Send(NewsKind.KeyChanged, author, key);
        }
    }

    public void EverythingChanged()
    {
        foreach (Listener listener in _listeners)
            if (listener.Interest.Has(EventKinds.Invalidations)) listener.Send(NewsKind.EverythingChanged, 0);
    }

    // To the client's node, or to all if that is unknown.
    private void ReportScriptRead(ReadOnlySpan<byte> key, ClusterNode? to, long clientId)
    {
        if (to is null or { IsMyself: true }) _tracking.ReadByScript(key, clientId);
        foreach (Listener listener in _listeners)
        {
            if (listener.Interest.Has(EventKinds.ScriptReads) && (to is null || to == listener.Call.From))
                listener.Send(NewsKind.ScriptRead, clientId, key);
        }
    }

    private void CommandRan(byte[] line)
    {
        foreach (Listener listener in _listeners)
            if (listener.Interest.Has(EventKinds.Commands)) listener.Send(NewsKind.Command, 0, message: line);
    }

    private void TakeInterest(IncomingRpc call)
    {
        if (_listeners.FindLast(listener => listener.Call.From == call.From) is not { } found) return;
        found.Interest = Interest.Read(call.Body, out long version);
        found.Send(NewsKind.Serving, version);
        Switch();
    }

    private void Switch()
    {
        _listeners.RemoveAll(static listener => listener.Call.IsCancelled);
        _pubSub.Listeners = _listeners.Count > 0 ? this : null;
        _tracking.Listeners = _listeners.Exists(static listener => listener.Interest.Has(EventKinds.Invalidations)) ? this : null;
        _monitors.Reporter = _listeners.Exists(static listener => listener.Interest.Has(EventKinds.Commands)) ? CommandRan : null;
    }

    private sealed class Listener(IncomingRpc call, ResponseStream stream)
    {
        private readonly FieldWriter _header = new(NewsHeader.Bytes);

        public IncomingRpc Call => call;

        public Interest Interest { get; set; } = Interest.None;

        public void Send(NewsKind kind, long number, ReadOnlySpan<byte> name = default, ReadOnlySpan<byte> message = default)
        {
            stream.Write(new NewsHeader(kind, number, (uint)name.Length, (uint)message.Length).Write(_header.Clear()).Written);
            stream.Write(name);
            stream.Write(message);
        }
    }
}

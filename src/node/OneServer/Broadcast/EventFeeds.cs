// While clients of the port want keyspace notifications, shard messages or invalidations, this node listens to all others. It listens to
// replicas too, so that it hears a new primary from its first write on.
//
//   SUBSCRIBE, CLIENT TRACKING ─▶ a wider interest ─▶ all nodes serve it ─▶ the command runs
//
// What cannot be vouched for counts as changed: when slots change their owner, or the feed of a primary ends or begins, tracking clients
// drop all their copies. Notifications of such a gap are lost, as they are for a subscriber that reconnects.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Messaging;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>Brings the events of other nodes to the clients of this node's port.</summary>
internal sealed class EventFeeds(NodeState node, ServingModule serving, CallsModule calls, PubSubModule pubSub, KeyTracking tracking)
{
    private const int LookEveryMs = 100, PatienceMs = 1_000, NarrowEveryMs = 10_000;
    private static readonly MonotonicMs never = new(long.MaxValue);

    private readonly Dictionary<ClusterNode, Feed> _feeds = [];
    private readonly List<Action> _waiting = [];
    private Interest _interest = Interest.None;
    private long _version, _owners;
    private MonotonicMs _narrowAt;

    // Until when commands wait for nodes that do not serve the interest yet.
    private MonotonicMs? _waitsUntil;

    public MonotonicMs NextWake { get; private set; } = never;

    /// <summary>Whether a call asks for events of other nodes.</summary>
    public static bool Concerns(CommandRow row, in Arguments call) => Widened(Interest.None, row, call).Kinds != EventKinds.None;

    /// <summary>Prepares for a call. False if it has to wait, so that it misses no event: then the action follows.</summary>
    public bool IsReadyFor(CommandRow row, in Arguments call, Action whenReady)
    {
        _narrowAt = node.Now.Monotonic + NarrowEveryMs;
        if (Widened(_interest, row, call) is var wider && !ReferenceEquals(wider, _interest))
        {
            (_interest, _version) = (wider, _version + 1);
            _waitsUntil ??= node.Now.Monotonic + PatienceMs;
            Look();
        }

        if (_waitsUntil is not null) _waiting.Add(whenReady);
        return _waitsUntil is null;
    }

    public void Tick()
    {
        if (node.Now.Monotonic < NextWake) return;
        if (node.Now.Monotonic >= _narrowAt) Narrow();
        if (_owners != calls.OwnerChanges) tracking.EverythingChangedElsewhere();
        _owners = calls.OwnerChanges;
        Look();
        EndWaits();
    }

    private static Interest Widened(Interest interest, CommandRow row, in Arguments call)
    {
        if (row.Has(Traits.StartsMonitor)) return interest.With(EventKinds.Commands);
        if (row.Has(Traits.NamesChannels) && row.Keys.Length > 0) return interest.With(EventKinds.ShardMessages);
        for (int i = 1; i < call.Count && row.Has(Traits.NamesChannels | Traits.NamesPatterns); i++)
            if (MayBeNotified(call[i], row.Has(Traits.NamesPatterns))) return interest.With(EventKinds.Notifications);
        if (!row.Has(Traits.SwitchesTracking) || !Ascii.EqualsIgnoreCase(call[2], "on"u8)) return interest;
        (bool broadcasts, bool hasPrefix) = (false, false);
        for (int i = 3; i < call.Count; i++)
        {
            if (Ascii.EqualsIgnoreCase(call[i], "prefix"u8) && i + 1 < call.Count) (interest, hasPrefix) = (interest.With(call[++i]), true);
            else broadcasts |= Ascii.EqualsIgnoreCase(call[i], "bcast"u8);
        }

        return (broadcasts && !hasPrefix ? interest.With(""u8) : interest).With(EventKinds.Tracking);
    }

    private static bool MayBeNotified(ReadOnlySpan<byte> name, bool isPattern)
    {
        if (isPattern) name = name[..Glob.LiteralLength(name)];
        return name.StartsWith("__key"u8) || name.StartsWith("__subkey"u8)
            || (isPattern && ("__key"u8.StartsWith(name) || "__subkey"u8.StartsWith(name)));
    }

    // Drops what no client needs any more. One within MULTI may have queued a subscription.
    private void Narrow()
    {
        _narrowAt = node.Now.Monotonic + NarrowEveryMs;
        Interest needed = Interest.None;
        foreach (Session session in serving.Sessions.All)
        {
            if (session.Port is null) continue;
            foreach ((CommandRow row, SavedCall call) in session.Transaction?.Calls ?? []) needed = Widened(needed, row, call.Words);
            if (PubSubModule.AnySubscription(session, MayBeNotified)) needed = needed.With(EventKinds.Notifications);
            if (session.Subscriptions?.Count(ChannelKind.Shard) > 0) needed = needed.With(EventKinds.ShardMessages);
            if ((session.Flags & SessionFlags.Monitor) != 0) needed = needed.With(EventKinds.Commands);
            if (session.Tracking is not { } client) continue;
            needed = needed.With(EventKinds.Tracking);
            for (QueuePosition place = NameQueues.FirstOf(client.Prefixes); place.Exists; place = NameQueues.NextOf(place))
                needed = needed.With(NameQueues.TextOf(NameQueues.NameOf(place)));
        }

        if (!needed.Includes(_interest)) (_interest, _version) = (needed, _version + 1);
    }

    private void Look()
    {
        if (NextWake == never) _owners = calls.OwnerChanges;
        NextWake = _interest.Kinds == EventKinds.None ? never : node.Now.Monotonic + LookEveryMs;
        if (_interest.Kinds == EventKinds.None)
        {
            foreach (Feed feed in _feeds.Values) End(feed);
            return;
        }

        foreach (ClusterNode peer in calls.Nodes)
        {
            if (_feeds.TryGetValue(peer, out Feed? feed)) Update(feed);
            else if (peer is { IsMyself: false, TakesCalls: true, IsFailed: false }) Begin(_feeds[peer] = new Feed(peer));
        }
    }

    private void Begin(Feed feed)
    {
        var request = new RpcRequest(EventReporter.ListenTopic, _interest.ToBytes(feed.Asked = _version))
        {
            TimeoutMs = int.MaxValue,
            OnData = bytes => Read(feed, bytes),
        };
        feed.Rpc = calls.RequestFromNode(feed.Peer, request, _ =>
        {
            End(feed);
            if (feed.Served > 0 && feed.Peer.ServesSlots) tracking.EverythingChangedElsewhere();
            EndWaits();
        });
    }

    // This fails only if the feed does.
    private void Update(Feed feed)
    {
        if (feed.Served != feed.Asked || feed.Asked == _version) return;
        var request = new RpcRequest(EventReporter.InterestTopic, _interest.ToBytes(feed.Asked = _version)) { TimeoutMs = int.MaxValue };
        calls.RequestFromNode(feed.Peer, request, static _ => { });
    }

    private void End(Feed feed)
    {
        feed.Rpc!.Cancel();
        feed.Input.Release();
        _feeds.Remove(feed.Peer);
    }

    private void EndWaits()
    {
        if (_waitsUntil is null) return;
        bool isLate = node.Now.Monotonic >= _waitsUntil;
        foreach (Feed feed in _feeds.Values)
        {
            if (feed.Served == _version) continue;
            if (!isLate) return;
            feed.LateFor = _version;
        }

        _waitsUntil = null;
        Action[] waiting = [.. _waiting];
        _waiting.Clear();
        foreach (Action whenReady in waiting) whenReady();
    }

    private void Read(Feed feed, ReadOnlySpan<byte> bytes)
    {
        InputBuffer input = feed.Input;
        input.Append(bytes);
        while (input.Length >= NewsHeader.Bytes && NewsHeader.Read(input.Waiting) is var header && header.TotalBytes <= input.Length)
        {
            ReadOnlySpan<byte> body = input.Waiting[NewsHeader.Bytes..(int)header.TotalBytes], name = body[..(int)header.NameBytes];
            if (header.Kind == NewsKind.Serving) Serves(feed, header.Number);
            else if (header.Kind == NewsKind.KeyChanged) tracking.ChangedElsewhere(name, serving.Sessions.Find(header.Number));
            else if (header.Kind == NewsKind.EverythingChanged) tracking.EverythingChangedElsewhere();
            else if (header.Kind == NewsKind.ScriptRead) tracking.ReadByScript(name, header.Number);
            else if (header.Kind == NewsKind.Command) serving.Monitors.Heard(body);
            else pubSub.Heard(name, body[name.Length..], header.Kind == NewsKind.ShardMessage);
            input.Consume((int)header.TotalBytes);
        }
    }

    private void Serves(Feed feed, long version)
    {
        if ((feed.Served == 0 || feed.Served < feed.LateFor) && feed.Peer.ServesSlots) tracking.EverythingChangedElsewhere();
        feed.Served = version;
        Update(feed);
        EndWaits();
    }

    /// <summary>What one node reports. The numbers are versions of the interest.</summary>
    private sealed class Feed(ClusterNode peer)
    {
        public readonly InputBuffer Input = new();
        public PendingRpc? Rpc;
        public long Asked, Served, LateFor;

        public ClusterNode Peer => peer;
    }
}

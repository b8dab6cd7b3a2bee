// Publish and subscribe.
//
//   PUBLISH ─▶ this node's subscribers ─┬─▶ the cluster's bus ─▶ every node's subscribers (SPUBLISH: the shard's)
//                                       └─▶ outside of cluster mode: the replicas, in the stream of writes
//
// A message is encoded once for all subscribers; RESP3 differs from RESP2 in the first byte only. It is written to the output of each
// subscriber, also if CLIENT REPLY is off. A client that publishes to itself (possible in RESP3) gets the message after the reply to its
// command, not in the middle of it.
using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Structures;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Messaging;

/// <summary>The channels of a node and their subscribers.</summary>
public sealed class PubSubModule : IModule, IMessages, IDisposable
{
    private const int SlotCheckMs = 100;

    // The spaces of the queues: one for each kind, and in cluster mode one for the shard channels of each slot. Clients that see
    // the cluster as one server have their shard channels in the space of that kind, where no move of a slot ends them.
    private const int FirstSlotSpace = 3;
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly KeyspaceNotifier _notifier;
    private readonly NameQueues _channels;
    private readonly HashSet<int> _slots = [];
    private readonly ReplyWriter _writer;
    private readonly OutputQueue _behind;
    private readonly List<Session> _watched = [];
    private readonly CommandEncoder _message = new();
    private OutgoingMessages? _outgoing;
    private MonotonicMs _nextSlotCheck;

    public PubSubModule(NodeState node, ServingModule serving, SeededRandom random)
    {
        _node = node;
        _serving = serving;
        _channels = new NameQueues(random);
        _behind = serving.BehindReply;
        _writer = new ReplyWriter(_behind, node.Segments);
        serving.Sessions.Ended += Forget;
        _notifier = new KeyspaceNotifier(serving.Services, serving.State.KeySlots, this);
    }

    /// <summary>The other nodes; null outside cluster mode.</summary>
    public IClusterChannels? Cluster
    {
        get;
        set => (field, _outgoing) = (value, value is null ? null : new OutgoingMessages(_serving, value));
    }

    /// <inheritdoc/>
    public void Notify(string what, ReadOnlySpan<byte> key, int database) => _notifier.Notify(what, key, database);

    /// <inheritdoc/>
    public void Notify(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        Audience audience = Audiences.OfOwnEvents(_node);
        Send(channel, message, sharded: false, audience);
        if (audience == Audience.All) Listeners?.Published(channel, message, isSharded: false);
    }

    /// <summary>Null while no other node listens.</summary>
    public IEventListeners? Listeners { get; set; }

    /// <summary>Null outside a sharded cluster.</summary>
    public IRemoteSubscribers? RemoteSubscribers { get; set; }

    /// <summary>Is notified when a channel or a pattern gains or loses a subscriber.</summary>
    public Action<ChannelKind, ReadOnlySpan<byte>>? SubscribersChanged { get; set; }

    /// <summary>The shard channel on which a node asks another to confirm its earlier messages.</summary>
    public static ReadOnlySpan<byte> MarkerChannel => "\0hexad:marker"u8;

    /// <summary>Gets the messages of <see cref="MarkerChannel"/>.</summary>
    public Action<byte[]>? MarkerArrived { get; set; }

    /// <summary>Is notified when a session has published for a client of <c>primary-port</c>, and another node has a subscriber.</summary>
    public Action<Session>? PublishedToOthers { get; set; }

    /// <summary>The number of messages that have been published on this node.</summary>
    public long PublishedCount { get; private set; }

    /// <summary>The same without those that wait for a commit.</summary>
    public long SentCount => PublishedCount - (_outgoing?.Count ?? 0);

    /// <summary>Delivers what another node has reported to its <see cref="Listeners"/>.</summary>
    public void Heard(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message, bool isSharded) =>
        Send(channel, message, isSharded, Audience.Port);

    /// <summary>How many channels or patterns of a kind somebody has subscribed to.</summary>
    public int Count(ChannelKind kind)
    {
        int count = _channels.CountOf((int)kind);
        if (kind != ChannelKind.Shard) return count;
        foreach (int slot in _slots) count += _channels.CountOf(FirstSlotSpace + slot);
        return count;
    }

    /// <summary>The channels or patterns of a kind that somebody has subscribed to.</summary>
    public IEnumerable<QueuedName> All(ChannelKind kind)
    {
        for (QueuedName channel = _channels.FirstOf((int)kind); channel.Exists; channel = NameQueues.Next(channel)) yield return channel;
        if (kind != ChannelKind.Shard) yield break;
        foreach (int slot in _slots)
            for (QueuedName channel = _channels.FirstOf(FirstSlotSpace + slot); channel.Exists; channel = NameQueues.Next(channel))
                if (!_channels.Find((int)kind, NameQueues.TextOf(channel)).Exists) yield return channel;
    }

    /// <summary>How many have subscribed to a channel.</summary>
    public int CountSubscribers(ChannelKind kind, ReadOnlySpan<byte> name)
    {
        int space = SpaceOf(kind, name, isOfPort: false);
        return CountOf(_channels.Find(space, name)) + (space == (int)kind ? 0 : CountOf(_channels.Find((int)kind, name)));
        static int CountOf(QueuedName channel) => channel.Exists ? NameQueues.CountOf(channel) : 0;
    }

    /// <summary>What <see cref="Publish"/> would return.</summary>
    public int CountReceivers(ReadOnlySpan<byte> name, bool sharded)
    {
        if (sharded) return CountSubscribers(ChannelKind.Shard, name);
        int count = CountSubscribers(ChannelKind.Channel, name);
        for (QueuedName pattern = _channels.FirstOf((int)ChannelKind.Pattern); pattern.Exists; pattern = NameQueues.Next(pattern))
            if (Glob.Matches(NameQueues.TextOf(pattern), name)) count += NameQueues.CountOf(pattern);
        return count;
    }

    /// <summary>Memory of the channels, the subscriptions and the messages that wait.</summary>
    public long MemoryBytes => _channels.MemoryBytes + OutgoingBytes;

    /// <summary>Bytes of the messages that wait to be handed to the cluster bus.</summary>
    public long OutgoingBytes => _outgoing?.Bytes ?? 0;

    /// <summary>Lines of INFO stats.</summary>
    public void AddInfo(InfoText text)
    {
        text.Line("pubsub_channels", Count(ChannelKind.Channel));
        text.Line("pubsub_patterns", Count(ChannelKind.Pattern));
        text.Line("pubsubshard_channels", Count(ChannelKind.Shard));
    }

    /// <summary>Frees the channels.</summary>
    public void Dispose() => _channels.Dispose();

    /// <inheritdoc/>
    public MonotonicMs NextWake => _slots.Count > 0 ? _nextSlotCheck : new MonotonicMs(long.MaxValue);

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <summary>Ends subscriptions to shard channels of other shards: a replica may have moved to another shard.</summary>
    public void Tick()
    {
        if (_slots.Count == 0 || _node.Now.Monotonic < _nextSlotCheck) return;
        _nextSlotCheck = _node.Now.Monotonic + SlotCheckMs;
        List<int>? lost = null;
        foreach (int slot in _slots)
            if (!Cluster!.IsOfShard(slot)) (lost ??= []).Add(slot);
        if (lost is null) return;
        foreach (int slot in lost) DropSlot(slot);
    }

    /// <summary>Subscribes a session and replies. Repeated subscriptions change nothing.</summary>
    public void Subscribe(Session session, ChannelKind kind, ReadOnlySpan<byte> name, ReplyWriter reply)
    {
        Subscriptions subscriptions = session.Subscriptions ??= new Subscriptions();
        int space = SpaceOf(kind, name, session.Port is not null);
        _channels.Join(space, name, session.Id, ref subscriptions.Of(kind));
        SubscribersChanged?.Invoke(kind, name);
        if (space >= FirstSlotSpace) _slots.Add(space - FirstSlotSpace);
        session.Flags |= SessionFlags.PubSub;
        Tell(reply, SubscribeName(kind), name, subscriptions.AnsweredCount(kind));
    }

    /// <summary>Ends a subscription, if there is one, and replies.</summary>
    public void Unsubscribe(Session session, ChannelKind kind, ReadOnlySpan<byte> name, ReplyWriter reply)
    {
        QueuedName channel = _channels.Find(SpaceOf(kind, name, session.Port is not null), name);
        QueuePosition place = channel.Exists ? _channels.PositionOf(channel, session.Id) : default;
        if (place.Exists) Leave(session, kind, place);

        Tell(reply, UnsubscribeName(kind), name, session.Subscriptions?.AnsweredCount(kind) ?? 0);
    }

    /// <summary>Ends all subscriptions of a kind. Replies once for each, or once if there was none.</summary>
    public void UnsubscribeAll(Session session, ChannelKind kind, ReplyWriter reply)
    {
        int before = session.Subscriptions?.Count(kind) ?? 0;
        if (before == 0)
        {
            reply.Push(3);
            reply.Bulk(UnsubscribeName(kind));
            reply.Null();
            reply.Integer(session.Subscriptions?.AnsweredCount(kind) ?? 0);
            return;
        }

        ref MemberPositions places = ref session.Subscriptions!.Of(kind);
        while (places.Count > 0)
        {
            QueuePosition place = NameQueues.FirstOf(places);
            QueuedName channel = NameQueues.NameOf(place);
            NameQueues.Hold(channel);
            Leave(session, kind, place);
            Tell(reply, UnsubscribeName(kind), NameQueues.TextOf(channel), session.Subscriptions.AnsweredCount(kind));
            _channels.LetGo(channel);
        }
    }

    /// <summary>Tests the name of a subscription, which may be a pattern.</summary>
    public delegate bool SubscriptionTest(ReadOnlySpan<byte> name, bool isPattern);

    /// <summary>Whether a session has a subscription that passes a test.</summary>
    public static bool AnySubscription(Session session, SubscriptionTest test)
    {
        if (session.Subscriptions is not { } subscriptions) return false;
        foreach (ChannelKind kind in (ReadOnlySpan<ChannelKind>)[ChannelKind.Channel, ChannelKind.Pattern, ChannelKind.Shard])
        {
            for (QueuePosition place = NameQueues.FirstOf(subscriptions.Of(kind)); place.Exists; place = NameQueues.NextOf(place))
                if (test(NameQueues.TextOf(NameQueues.NameOf(place)), kind == ChannelKind.Pattern)) return true;
        }

        return false;
    }

    /// <summary>Ends all subscriptions of a session without a reply.</summary>
    public void Forget(Session session)
    {
        if (session.Subscriptions is not { } subscriptions) return;
        foreach (ChannelKind kind in (ReadOnlySpan<ChannelKind>)[ChannelKind.Channel, ChannelKind.Pattern, ChannelKind.Shard])
        {
            while (subscriptions.Count(kind) > 0) Leave(session, kind, NameQueues.FirstOf(subscriptions.Of(kind)));
        }

        session.Subscriptions = null;
        session.Flags &= ~SessionFlags.PubSub;
    }

    /// <inheritdoc/>
    public long CountOnAllNodes(ReadOnlySpan<byte> channel, bool isSharded) =>
        CountReceivers(channel, isSharded) + (RemoteSubscribers?.CountReceivers(channel, isSharded) ?? 0);

    /// <summary>
    /// Publishes a message to the subscribers of this node and of other nodes; returns the number of receivers on this node, or null if too
    /// many messages wait for writes before them.
    /// </summary>
    public int? Publish(ReadOnlySpan<byte> name, ReadOnlySpan<byte> message, bool sharded)
    {
        if (_serving.Part.ReturnedMessages is { } returned)
        {
            if ((long)returned.Length + name.Length + message.Length > OutgoingMessages.LimitBytes(_serving.Services.Propagation))
                return null;
            returned.Add(name);
            returned.Add(message);
            returned.Add(sharded ? 1 : 0);
            return CountReceivers(name, sharded);
        }

        if (_outgoing?.TryAdd(name, message, sharded) == false) return null;
        PublishedCount++;
        int receivers = Send(name, message, sharded, Audience.All);
        if (!sharded || Cluster is null) return receivers;
        Listeners?.Published(name, message, isSharded: true);
        return receivers + Send(name, message, sharded, Audience.Port);
    }

    /// <summary>The running command has published for a client of the port. Returns the number of receivers on other nodes.</summary>
    internal long NoteRemoteReceivers(ReadOnlySpan<byte> name, bool sharded)
    {
        long count = RemoteSubscribers?.CountReceivers(name, sharded) ?? 0;
        if (count > 0) PublishedToOthers?.Invoke(_serving.Dispatcher.Outermost!);
        return count;
    }

    /// <summary>An iteration has ended: messages whose earlier writes are committed go to the other nodes.</summary>
    public void EndBatch() => _outgoing?.EndBatch();

    /// <summary>Sends a message to the subscribers of this node; returns their number.</summary>
    public int Send(ReadOnlySpan<byte> name, ReadOnlySpan<byte> message, bool sharded)
    {
        if (sharded && name.SequenceEqual(MarkerChannel)) MarkerArrived?.Invoke(message.ToArray());
        return Send(name, message, sharded, Audience.All);
    }

    private int Send(ReadOnlySpan<byte> name, ReadOnlySpan<byte> message, bool sharded, Audience audience)
    {
        int receivers = 0, space = SpaceOf(sharded ? ChannelKind.Shard : ChannelKind.Channel, name, audience == Audience.Port);
        QueuedName channel = _channels.Find(space, name);
        if (channel.Exists)
        {
            Encode(sharded ? "smessage"u8 : "message"u8, default, name, message);
            long behind = _behind.Length;
            receivers += SendEncoded(channel, audience);
            // What the running client gets counts as part of its reply.
            long sent = (long)_message.Bytes.Length * receivers - (_behind.Length - behind);
            if (sharded && _node.Options.ClusterSlotStats && Cluster is not null)
                _serving.SlotUse.Add(SlotIndex.Of(name).Value, 0, 0, sent);
        }

        QueuedName first = sharded ? default : _channels.FirstOf((int)ChannelKind.Pattern);
        for (QueuedName pattern = first; pattern.Exists; pattern = NameQueues.Next(pattern))
        {
            if (!Glob.Matches(NameQueues.TextOf(pattern), name)) continue;
            Encode("pmessage"u8, NameQueues.TextOf(pattern), name, message);
            receivers += SendEncoded(pattern, audience);
        }

        CheckOutputs();
        return receivers;
    }

    /// <summary>
    /// Sends a message of another kind in two parts, after the reply if the session runs a command. Call <see cref="EndPushes"/> when all
    /// have theirs.
    /// </summary>
    public void Push(Session session, ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest)
    {
        ReplyWriter writer = Turn(session);
        writer.Raw(head);
        writer.Raw(rest);
        Sent(session);
    }

    /// <summary>Ends the clients that have not read their messages for too long.</summary>
    public void EndPushes() => CheckOutputs();

    /// <summary>A command of the session has ended: what was published to itself meanwhile follows its reply.</summary>
    public void CommandEnded(Session session)
    {
        if (_behind.IsEmpty) return;
        if (session.Link is { } link && !session.IsClosing)
        {
            link.Output.TakeAll(_behind);
            _serving.Commit.Send(link);
        }
        else
        {
            _behind.Clear();
        }
    }

    /// <summary>
    /// A slot has a new owner: ends the subscriptions to its channels and notifies the subscribers, so that they subscribe there. As Redis:
    /// also after a failover within a shard.
    /// </summary>
    public void DropSlot(int slot)
    {
        if (!_slots.Contains(slot)) return;
        int space = FirstSlotSpace + slot;
        for (QueuedName channel = _channels.FirstOf(space); channel.Exists; channel = _channels.FirstOf(space))
        {
            NameQueues.Hold(channel);
            for (QueuePosition place = NameQueues.FirstIn(channel); place.Exists; place = NameQueues.FirstIn(channel))
            {
                Session session = SessionAt(place);
                Leave(session, ChannelKind.Shard, place);
                Tell(Turn(session), "sunsubscribe"u8, NameQueues.TextOf(channel), session.Subscriptions!.Count(ChannelKind.Shard));
                Sent(session);
            }

            _channels.LetGo(channel);
        }

        _slots.Remove(slot);

        CheckOutputs();
    }

    private void Leave(Session session, ChannelKind kind, QueuePosition place)
    {
        int space = NameQueues.SpaceOf(NameQueues.NameOf(place));
        Subscriptions subscriptions = session.Subscriptions!;
        SubscribersChanged?.Invoke(kind, NameQueues.TextOf(NameQueues.NameOf(place)));
        _channels.Leave(place, ref subscriptions.Of(kind));
        if (subscriptions.IsEmpty) session.Flags &= ~SessionFlags.PubSub;
        if (space >= FirstSlotSpace && _channels.CountOf(space) == 0) _slots.Remove(space - FirstSlotSpace);
    }

    private int SpaceOf(ChannelKind kind, ReadOnlySpan<byte> name, bool isOfPort) =>
        kind == ChannelKind.Shard && Cluster is not null && !isOfPort ? FirstSlotSpace + SlotIndex.Of(name).Value : (int)kind;

    private Session SessionAt(QueuePosition place) => _serving.Sessions.Find(NameQueues.MemberOf(place))!;

    private int SendEncoded(QueuedName channel, Audience audience)
    {
        Span<byte> message = _message.Bytes;
        for (QueuePosition place = NameQueues.FirstIn(channel); place.Exists; place = NameQueues.NextIn(place))
        {
            Session session = SessionAt(place);
            if (!audience.Includes(session)) continue;
            message[0] = session.Resp3 ? (byte)'>' : (byte)'*';
            Turn(session).Raw(message);
            Sent(session);
        }

        return NameQueues.CountOf(channel);
    }

    // The writer for a session: its output, or what will follow the reply of the command that it runs.
    private ReplyWriter Turn(Session session)
    {
        _writer.TurnTo(IsRunning(session) ? _behind : session.Link!.Output, session.Resp3);
        return _writer;
    }

    private void Sent(Session session)
    {
        if (IsRunning(session)) return;
        Link link = session.Link!;
        _serving.Commit.Send(link);
        if (_serving.Sessions.WatchesOutput(session, link)) _watched.Add(session);
    }

    private bool IsRunning(Session session) => _serving.Dispatcher.Depth > 0 && ReferenceEquals(_serving.Dispatcher.Outermost, session);

    // Ending a session changes the tables, so it waits until they have been walked over.
    private void CheckOutputs()
    {
        if (_watched.Count == 0) return;
        foreach (Session session in _watched) _serving.Sessions.CheckOutput(session);
        _watched.Clear();
    }

    private static void Tell(ReplyWriter reply, ReadOnlySpan<byte> what, ReadOnlySpan<byte> name, int count)
    {
        reply.Push(3);
        reply.Bulk(what);
        reply.Bulk(name);
        reply.Integer(count);
    }

    private void Encode(ReadOnlySpan<byte> what, ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> name, ReadOnlySpan<byte> message)
    {
        bool hasPattern = what.Length > 0 && what[0] == 'p';
        _message.Clear();
        _message.Begin(hasPattern ? 4 : 3);
        _message.Add(what);
        if (hasPattern) _message.Add(pattern);
        _message.Add(name);
        _message.Add(message);
    }

    private static ReadOnlySpan<byte> SubscribeName(ChannelKind kind) =>
        kind == ChannelKind.Channel ? "subscribe"u8 : kind == ChannelKind.Pattern ? "psubscribe"u8 : "ssubscribe"u8;

    private static ReadOnlySpan<byte> UnsubscribeName(ChannelKind kind) =>
        kind == ChannelKind.Channel ? "unsubscribe"u8 : kind == ChannelKind.Pattern ? "punsubscribe"u8 : "sunsubscribe"u8;
}

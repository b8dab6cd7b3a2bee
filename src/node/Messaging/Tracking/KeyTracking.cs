// Client-side caching: the node notifies clients when keys change that they keep copies of.
//
//   client 7: GET a ─▶ _keys: "a" ─▶ { 7 }               SET a ─▶ "invalidate a" to 7, which is forgotten until it reads a again
//   client 9: BCAST PREFIX user: ─▶ _prefixes            SET user:1 ─▶ _changes ─▶ at the end of the iteration one message with all keys
//
// A client gets the message after the reply to the command that it is running. While nobody tracks keys, commands do not come here.
//
// A client that sees the cluster as one server is remembered twice. Its own node notes which keys it asks for. The owner notes only that
// some such client has read a key, and reports the next change to all nodes that listen. The keys that a script reads are not known
// in advance, so the owner reports these too, on the same stream and so before their changes.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Messaging;

/// <summary>The keys that clients keep copies of.</summary>
public sealed class KeyTracking : IModule, IKeyTracker, IDisposable
{
    private const int StepsPerTick = 1_000;
    private const int MaxChanges = 10_000;
    private const int LongNameBytes = 1024;
    private const int MaxPostponed = 1024, MaxPostponedBytes = 16 * 1024;

    // With more prefixes than this, a change is compared with them at the end of the iteration only.
    private const int FewPrefixes = 16;

    // Stands for all clients of other nodes among the readers of a key.
    private const long Elsewhere = 0;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly PubSubModule _pubSub;
    private readonly SeededRandom _dice;
    private readonly NameQueues _prefixes;
    private readonly NameQueues _changes;
    private readonly Dictionary<long, TrackedClient> _clients = [];
    private readonly Queue<TrackedClient> _gone = new();
    private readonly HashSet<TrackedClient> _postponed = [], _withQueuedScripts = [];
    private readonly CommandEncoder _message = new();
    private readonly CommandEncoder _ownMessage = new();
    private NameQueues _keys;
    private MemberPositions _changers, _readElsewhere;
    private Audience _changesAudience;
    private long _lastNumber;

    public KeyTracking(NodeState node, ServingModule serving, PubSubModule pubSub, SeededRandom random)
    {
        _node = node;
        _serving = serving;
        _pubSub = pubSub;
        _dice = random;
        (_keys, _prefixes, _changes) = (new NameQueues(random), new NameQueues(random), new NameQueues(random));
        serving.Sessions.Ended += Stop;
    }

    /// <summary>Null while no client tracks keys through <c>primary-port</c> of any node.</summary>
    public IEventListeners? Listeners
    {
        get;
        set
        {
            field = value;
            Switch();
        }
    }

    /// <summary>Gets each key that a script reads for a session which does not track it here.</summary>
    public Action<Session, ReadOnlySpan<byte>>? ScriptReadReporter { get; set; }

    /// <summary>How many clients track keys.</summary>
    public int Count => _clients.Count - _gone.Count;

    /// <summary>Memory of what is tracked.</summary>
    public long MemoryBytes => _keys.MemoryBytes + _prefixes.MemoryBytes + _changes.MemoryBytes;

    /// <inheritdoc/>
    public MonotonicMs NextWake =>
        _gone.Count > 0 || IsOverLimit || HasUnwantedReads ? _node.Now.Monotonic : new MonotonicMs(long.MaxValue);

    private bool HasUnwantedReads => _readElsewhere.Count > 0 && Listeners is null;

    // Keys with very long names, which need not even exist, count as several.
    private bool IsOverLimit => (_node.Options.TrackingTableMaxKeys is > 0 and var most
            && (_keys.CountOf(0) > most || _keys.NameBytes / LongNameBytes > most))
        || (_serving.ClientMemory.LimitBytes is > 0 and var bytes && _keys.UsedBytes > bytes);

    /// <summary>Lines of INFO stats.</summary>
    public void AddInfo(InfoText text)
    {
        text.Line("tracking_total_keys", _keys.CountOf(0));
        text.Line("tracking_total_items", _keys.PositionCount);
        text.Line("tracking_total_prefixes", _prefixes.CountOf(0));
    }

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick()
    {
        for (int i = 0; i < StepsPerTick && IsOverLimit; i++) Evict();
        for (int i = 0; i < StepsPerTick && HasUnwantedReads; i++) _keys.Leave(NameQueues.FirstOf(_readElsewhere), ref _readElsewhere);
        Forget(StepsPerTick);
    }

    /// <summary>The iteration of the event loop ends: clients with prefixes are notified of what has changed.</summary>
    public void EndBatch()
    {
        if (_changes.CountOf(0) > 0) SendChanges();
        if (_postponed.Count == 0) return;
        foreach (TrackedClient client in _postponed)
            if (client.Session.IsClosing || !client.Session.Port!.IsAnswering) SendPostponed(client);
    }

    /// <summary>The client has the replies to all its requests.</summary>
    public void SendPostponed(TrackedClient client)
    {
        if (client.Postponed is not { } messages) return;
        client.Postponed = null;
        _postponed.Remove(client);
        foreach (byte[] keys in messages)
            if (!client.IsGone) Push(client, keys);
        _pubSub.EndPushes();
    }

    /// <summary>The state of a session with CLIENT TRACKING ON; it begins here if it was off.</summary>
    public TrackedClient Begin(Session session)
    {
        if (session.Tracking is { } client) return client;
        client = new TrackedClient(session, ++_lastNumber);
        _clients.Add(client.Number, client);
        Switch();
        return session.Tracking = client;
    }

    /// <summary>Adds a prefix: the client is notified of changes of all keys that begin with it.</summary>
    public void AddPrefix(TrackedClient client, ReadOnlySpan<byte> prefix) => _prefixes.Join(0, prefix, client.Number, ref client.Prefixes);

    /// <summary>CLIENT TRACKING OFF, or the end of a session.</summary>
    public void Stop(Session session)
    {
        if (session.Tracking is not { } client) return;
        session.Tracking = null;
        session.Flags &= ~SessionFlags.ChoseCaching;
        _withQueuedScripts.Remove(client);
        _gone.Enqueue(client);
        Forget(StepsPerTick);
    }

    /// <summary>A session has read keys. A script reads none itself: the commands that it calls do.</summary>
    public void Read(Session session, CommandRow row, in Arguments call)
    {
        if (row.Group == Group.Scripting) return;
        session.Tracking?.HasDroppedAll = false;
        // The report comes first: to remember one key, a full table may evict another of the same call, which counts as its change.
        if (session.Tracking is null && _serving.LongScripts.Running is not null)
            for (var keys = new CallKeys(row, call); keys.MoveNext();) ScriptReadReporter?.Invoke(session, call[keys.Position]);
        if (session.Tracking is { Remembers: true } client) Remember(row, call, client.Number, ref client.Keys);
        else if (Listeners?.MayTrack(session) == true) Remember(row, call, Elsewhere, ref _readElsewhere);
    }

    /// <summary>A call of a client will run in another session, and may read its keys.</summary>
    public void WillRead(Session session, CommandRow row, in Arguments call, bool isQueued)
    {
        if (session.Tracking is not { Remembers: true } client) return;
        Remember(row, call, client.Number, ref client.Keys);
        if ((row.Flags & Flags.RunsScript) == 0) return;
        client.TracksScripts = true;
        if (isQueued && !_serving.ScriptFlags.UsesOnlyDeclaredKeys(row, call)) _withQueuedScripts.Add(client);
    }

    /// <summary>
    /// A script reads a key in another session than that of its client. The part of a transaction names no client, and has the id 0. Its
    /// keys are tracked for all clients that have queued such a script.
    /// </summary>
    public void ReadByScript(ReadOnlySpan<byte> key, long clientId)
    {
        if (clientId == 0)
        {
            foreach (TrackedClient client in _withQueuedScripts)
                if (client.MayHearOf(key)) _keys.Join(0, key, client.Number, ref client.Keys);
        }
        else if (_serving.Sessions.Find(clientId)?.Tracking is { TracksScripts: true } caller)
        {
            _keys.Join(0, key, caller.Number, ref caller.Keys);
        }

        if (IsOverLimit) Evict();
    }

    /// <summary>A key has changed: by a command of this session, or of its own accord.</summary>
    public void KeyChanged(Database db, ReadOnlySpan<byte> key, Session? by)
    {
        // Keys on their way to this node have no readers here.
        if (db.Index >= _node.Databases.VisibleCount) return;
        Audience audience = Audiences.OfOwnEvents(_node);
        bool wasRead = Changed(key, by, audience);
        if (audience == Audience.All) Listeners?.KeyChanged(key, wasRead, by);
    }

    /// <summary>Another node reports a change to its <see cref="Listeners"/>.</summary>
    public void ChangedElsewhere(ReadOnlySpan<byte> key, Session? by)
    {
        // A client with NOLOOP is not notified, and may have asked for the key again behind its write. So it stays a reader.
        TrackedClient? author = by?.Tracking is { SkipsOwn: true } client && _keys.Find(0, key) is { Exists: true } tracked
            && _keys.PositionOf(tracked, client.Number).Exists ? client : null;
        Changed(key, by, Audience.Port);
        if (author is { IsGone: false }) _keys.Join(0, key, author.Number, ref author.Keys);
    }

    /// <summary>All keys of a database have been removed or replaced: clients drop all copies.</summary>
    public void DatabaseChanged()
    {
        NotifyOfAll(Audience.All);
        _keys.Dispose();
        _keys = new NameQueues(_dice);
        foreach (TrackedClient client in _clients.Values) client.Keys = default;
        _readElsewhere = default;
        if (Audiences.OfOwnEvents(_node) == Audience.All) Listeners?.EverythingChanged();
    }

    /// <summary>Any key of another node may have changed.</summary>
    public void EverythingChangedElsewhere() => NotifyOfAll(Audience.Port);

    /// <inheritdoc/>
    public void Dispose()
    {
        _keys.Dispose();
        _prefixes.Dispose();
        _changes.Dispose();
    }

    private void Switch() => _serving.IsTracking = _clients.Count > 0 || Listeners is not null;

    private void Remember(CommandRow row, in Arguments call, long reader, ref MemberPositions positions)
    {
        var keys = new CallKeys(row, call);
        while (keys.MoveNext())
        {
            _keys.Join(0, call[keys.Position], reader, ref positions);
            if (IsOverLimit) Evict();
        }
    }

    // The oldest key goes.
    private void Evict()
    {
        QueuedName key = _keys.FirstOf(0);
        if (_keys.PositionOf(key, Elsewhere).Exists) Listeners?.KeyChanged(NameQueues.TextOf(key), wasRead: true, null);
        Invalidate(key, null, mayBeReadAgain: false);
    }

    // Returns whether the key has been read for a client of another node.
    private bool Changed(ReadOnlySpan<byte> key, Session? by, Audience audience)
    {
        QueuedName tracked = _keys.Find(0, key);
        bool wasRead = tracked.Exists && _readElsewhere.Count > 0 && _keys.PositionOf(tracked, Elsewhere).Exists;
        if (tracked.Exists) Invalidate(tracked, by, mayBeReadAgain: true);
        // A key that moves here key by key is deleted there after it may have been read here.
        if (wasRead && audience == Audience.Port) _keys.Join(0, key, Elsewhere, ref _readElsewhere);
        if (!IsWanted(key)) return wasRead;
        if (audience != _changesAudience && _changers.Count > 0) SendChanges();
        _changesAudience = audience;
        _changes.Join(0, key, by?.Id ?? 0, ref _changers);
        if (_changes.CountOf(0) >= MaxChanges) SendChanges();
        return wasRead;
    }

    // Each shard reports a flush, and one message is enough.
    private void NotifyOfAll(Audience audience)
    {
        foreach (TrackedClient client in _clients.Values)
            if (!client.IsGone && !client.HasDroppedAll && audience.Includes(client.Session)) Notify(client, default);
        _pubSub.EndPushes();
    }

    private bool IsWanted(ReadOnlySpan<byte> key)
    {
        if (_prefixes.CountOf(0) > FewPrefixes) return true;
        for (QueuedName prefix = _prefixes.FirstOf(0); prefix.Exists; prefix = NameQueues.Next(prefix))
            if (key.StartsWith(NameQueues.TextOf(prefix))) return true;
        return false;
    }

    private void Invalidate(QueuedName key, Session? by, bool mayBeReadAgain)
    {
        _message.Clear();
        _message.Begin(1);
        _message.Add(NameQueues.TextOf(key));
        NameQueues.Hold(key);
        List<TrackedClient>? blocked = null;
        for (QueuePosition reader = NameQueues.FirstIn(key); reader.Exists; reader = NameQueues.FirstIn(key))
        {
            if (NameQueues.MemberOf(reader) == Elsewhere)
            {
                _keys.Leave(reader, ref _readElsewhere);
                continue;
            }

            TrackedClient client = _clients[NameQueues.MemberOf(reader)];
            _keys.Leave(reader, ref client.Keys);
            if (!client.IsGone && !(client.SkipsOwn && client.Session == by)) Notify(client, _message.Bytes);
            if (mayBeReadAgain && client is { IsGone: false, Session: { Port: not null, WaitsFor: not null, LastCommand.MayWrite: false } })
                (blocked ??= []).Add(client);
        }

        // A read that blocks on another node runs again after this change.
        for (int i = 0; i < blocked?.Count; i++) _keys.Join(0, NameQueues.TextOf(key), blocked[i].Number, ref blocked[i].Keys);
        _keys.LetGo(key);
        _pubSub.EndPushes();
    }

    private void SendChanges()
    {
        for (QueuedName prefix = _prefixes.FirstOf(0); prefix.Exists; prefix = NameQueues.Next(prefix))
        {
            if (!Encode(_message, NameQueues.TextOf(prefix), null)) continue;
            for (QueuePosition place = NameQueues.FirstIn(prefix); place.Exists; place = NameQueues.NextIn(place))
            {
                TrackedClient client = _clients[NameQueues.MemberOf(place)];
                if (client.IsGone || !_changesAudience.Includes(client.Session)) continue;
                if (!client.SkipsOwn && client.MayHearOfAllKeys) Notify(client, _message.Bytes);
                else if (Encode(_ownMessage, NameQueues.TextOf(prefix), client)) Notify(client, _ownMessage.Bytes);
            }
        }

        while (_changers.Count > 0) _changes.Leave(NameQueues.FirstOf(_changers), ref _changers);
        _pubSub.EndPushes();
    }

    // The changed keys with a prefix, or only those that concern this client; false if there is none.
    private bool Encode(CommandEncoder message, ReadOnlySpan<byte> prefix, TrackedClient? client)
    {
        int count = 0;
        for (QueuedName key = _changes.FirstOf(0); key.Exists; key = NameQueues.Next(key)) count += Concerns(key, prefix, client) ? 1 : 0;
        if (count == 0) return false;
        message.Clear();
        message.Begin(count);
        for (QueuedName key = _changes.FirstOf(0); key.Exists; key = NameQueues.Next(key))
            if (Concerns(key, prefix, client)) message.Add(NameQueues.TextOf(key));
        return true;
    }

    private static bool Concerns(QueuedName key, ReadOnlySpan<byte> prefix, TrackedClient? client)
    {
        ReadOnlySpan<byte> name = NameQueues.TextOf(key);
        if (!name.StartsWith(prefix)) return false;
        if (client is null) return true;
        bool isOwn = client.SkipsOwn && NameQueues.CountOf(key) == 1
            && NameQueues.MemberOf(NameQueues.FirstIn(key)) == client.Session.Id;
        return !isOwn && client.MayHearOf(name);
    }

    // The keys are an encoded array; none means all. The reply to a blocked client of the port may come later in this iteration.
    private void Notify(TrackedClient client, ReadOnlySpan<byte> keys)
    {
        if (client.Session is not ({ Port.IsAnswering: true } or { Port: not null, WaitsFor: not null }))
        {
            Push(client, keys);
            return;
        }

        _postponed.Add(client);
        if (keys.IsEmpty || keys.Length > MaxPostponedBytes || client.Postponed?.Count == MaxPostponed) client.Postponed = [[]];
        else if (client.Postponed is not [[]]) (client.Postponed ??= []).Add(keys.ToArray());
    }

    private void Push(TrackedClient client, ReadOnlySpan<byte> keys)
    {
        Session receiver = client.Session;
        // With BCAST, other connections may fill its cache.
        client.HasDroppedAll |= keys.IsEmpty && client.Mode != TrackingMode.Broadcast && receiver is { Port: not null, WaitsFor: null };
        if (client.Redirection != 0)
        {
            if (_serving.Sessions.Find(client.Redirection) is not { } other)
            {
                client.IsRedirectionBroken = true;
                byte[] broken = Encoding.ASCII.GetBytes(
                    string.Create(CultureInfo.InvariantCulture, $">2\r\n$21\r\ntracking-redir-broken\r\n:{client.Redirection}\r\n"));
                if (receiver.Resp3) _pubSub.Push(receiver, broken, default);
                return;
            }

            receiver = other;
        }

        if (receiver.Resp3)
            _pubSub.Push(receiver, ">2\r\n$10\r\ninvalidate\r\n"u8, keys.IsEmpty ? "_\r\n"u8 : keys);
        else if (client.Redirection != 0 && (receiver.Flags & SessionFlags.PubSub) != 0)
            _pubSub.Push(receiver, "*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n"u8, keys.IsEmpty ? "$-1\r\n"u8 : keys);
    }

    // A client may have read a million keys: they are forgotten in steps.
    private void Forget(int steps)
    {
        while (_gone.TryPeek(out TrackedClient? client))
        {
            for (; client.Prefixes.Count > 0 && steps > 0; steps--)
                _prefixes.Leave(NameQueues.FirstOf(client.Prefixes), ref client.Prefixes);
            for (; client.Keys.Count > 0 && steps > 0; steps--) _keys.Leave(NameQueues.FirstOf(client.Keys), ref client.Keys);
            if (client.Prefixes.Count + client.Keys.Count > 0) return;
            _clients.Remove(client.Number);
            Switch();
            _gone.Dequeue();
        }
    }
}

// redelivery-window: a job that a worker has just taken with BLPOP or BRPOP is put back when the worker loses its primary.
//
//   primary                                       stream                                    replicas
//   a pop takes an element                        REPLCONF taken ID lpop KEY EXPIRY TEXT    remember it
//   that client pops again, or the window ends    REPLCONF settled ID                       forget it
//   the node begins to serve                      MULTI  REPLCONF settled all  LPUSH …  EXEC
//
// ID is that of the client's session, so a connection has one element at most. Every failover disconnects all clients, which is why any
// remembered element may have missed its worker. The notes are no data: they are in neither the snapshot nor the append-only file.
// EXPIRY is that of the list in Unix milliseconds, or else the word "element".
//
// The connection of a relayed client ends in the same way whether the client has left or the relay has died. So an element is not
// forgotten before the bus has shown that its relay has outlived the reply, and it is put back if the relay is lost first.
//
// Before a planned change, PlannedStops settles the elements that have arrived. What is still remembered then is in doubt.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.SingleShard;

/// <summary>The elements that workers have taken within the window.</summary>
public sealed class Redelivery : IRedelivery
{
    // The last packets of a process may arrive a little after a reply that it never got, or the end of its other connections.
    private const int LastPacketsMs = 250;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly IRedeliveryAcrossNodes? _cluster;
    private readonly Dictionary<long, TakenElement> _taken = [];
    private readonly Dictionary<long, RelayedClient> _relayed = [];
    private readonly List<long> _undelivered = [];
    private readonly UnmatchedLists _unmatched;
    private (string? Option, bool IsAll, byte[][] Patterns) _lists = (null, false, []);
    private long _lastOrder;
    private bool _isServing;
    private bool _isAllDue;

    public Redelivery(NodeState node, ServingModule serving, IRedeliveryAcrossNodes? cluster = null)
    {
        (_node, _serving, _cluster) = (node, serving, cluster);
        _unmatched = new UnmatchedLists(node, serving);
        serving.Redelivery = this;
        serving.Sessions.Ended += session =>
        {
            _relayed.Remove(session.Id);
            if (!_isServing || !_taken.TryGetValue(session.Id, out TakenElement? element)) return;
            element.EndedAt = _node.Now.Monotonic;
            if (session.MayHaveMissedOutput || element.IsReplyDropped) _undelivered.Add(session.Id);
        };
    }

    /// <summary>The number of elements that this node has put back.</summary>
    public long Count { get; private set; }

    /// <summary>The elements that this node has handed out as the primary, and still remembers.</summary>
    public IEnumerable<TakenElement> HandedOut => _isServing && !_isAllDue ? _taken.Values : [];

    private bool MayWrite => _isServing && _serving.MayWriteDespite(WriteObstacles.Shutdown | WriteObstacles.DiskFault);

    /// <summary>Whether the elements of a list are remembered.</summary>
    public bool Covers(ReadOnlySpan<byte> key) => _node.Options.RedeliveryWindowMs != 0 && (Matches(key) || _lists.IsAll);

    /// <inheritdoc/>
    public void AskedFor(int database, ReadOnlySpan<byte> key)
    {
        if (_node.Options.RedeliveryWindowMs != 0 && !Matches(key)) _unmatched.Asked(database, key);
    }

    /// <inheritdoc/>
    public void AddInfo(InfoText text)
    {
        text.Line("cluster_remembered_elements", _lastOrder);
        IEnumerable<byte[]> shown = _unmatched.WithWorkers.Where(key => !Matches(key) && text.Reader?.MayReadKey(key) == true);
        text.Line(JobLists.UnmatchedField, string.Join(',', shown.Select(static key => KeyGroup.Escape(key))));
    }

    /// <inheritdoc/>
    public bool Asked(Session session, bool mayBlock)
    {
        (ClusterNode Origin, long ClientId, Session? Forwarded)? remote = _cluster?.WorkerOf(session, mayBlock);
        if (_cluster is null ? !mayBlock : remote is null) return false;
        long id = (remote?.Forwarded ?? session).Id;
        if (!_isAllDue && _taken.Remove(id)) Settle(session.Db.Index, id);
        return true;
    }

    /// <inheritdoc/>
    public void Taken(Session session, in PoppedElement popped)
    {
        if (_isAllDue || !Covers(popped.Key)) return;
        (ClusterNode Origin, long ClientId, Session? Forwarded)? remote = _cluster?.WorkerOf(session, mayBlock: session.Link is not null);
        Session worker = remote?.Forwarded ?? session;
        // The element of a worker without a session here gets a number that no session has.
        long id = worker.Link is null ? ~_lastOrder : worker.Id;
        TakenElement element = Remember(id, session.Db.Index, popped, worker.Link);
        // A sharded node has relayed clients from the time of its conversion. Their calls run in sessions other than their own.
        long clientId = remote is { Origin.IsMyself: true, ClientId: var own } ? own : id;
        (element.Client, element.Origin) = (_relayed.GetValueOrDefault(clientId), remote?.Origin);
        element.OriginClientId = remote?.ClientId ?? 0;
        Propagation note = _serving.Services.Propagation;
        note.Also(session.Db.Index, 7, PropagationTarget.Replicas);
        note.Add("REPLCONF"u8);
        note.Add("taken"u8);
        note.Add(id);
        note.Add(popped.AtHead ? "lpop"u8 : "rpop"u8);
        note.Add(popped.Key);
        if (popped.Expiry is { } expiry) note.Add(expiry.Value);
        else note.Add("element"u8);
        note.Add(popped.Text);
    }

    /// <inheritdoc/>
    public void Follow(in CommandContext call)
    {
        if (!NumberText.TryInt64(call[2], out long id)) _taken.Clear();
        else if (call.Count != 7) _taken.Remove(id);
        else
        {
            UnixMs? expiry = NumberText.TryInt64(call[5], out long expiryMs) ? new UnixMs(expiryMs) : null;
            Remember(id, call.Db.Index, new PoppedElement(call[4], call.IsKeyword(3, "LPOP"u8), call[6], expiry), link: null);
        }
    }

    /// <inheritdoc/>
    public void DatabaseChanged(Database? db)
    {
        foreach ((long id, TakenElement element) in _taken)
            if (db is null || db.Index == element.Database) _taken.Remove(id);
    }

    /// <summary>A session is that of a relayed client.</summary>
    internal void Relayed(Session session, RelayedClient client) => _relayed[session.Id] = client;

    /// <summary>A relay reports that the connection of its client has broken.</summary>
    internal void Broken(string token, Endpoint address) =>
        PutBackSoon(element => element.Client is { } client && client.Token == token && client.Address == address);

    /// <summary>The client of a session if it is relayed; otherwise null.</summary>
    public RelayedClient? RelayedClientOf(long sessionId) => _relayed.GetValueOrDefault(sessionId);

    /// <summary>Forgets the elements that have reached their workers, if this node may write now.</summary>
    public void SettleArrived(Predicate<TakenElement> hasArrived)
    {
        if (_isAllDue || _undelivered.Count > 0 || !MayWrite) return;
        foreach ((long id, TakenElement element) in _taken)
        {
            if (element.IsReplyWaiting) element.SentAt = _node.Now.Monotonic;
            else if (!element.IsReplyDropped && hasArrived(element) && _taken.Remove(id)) Settle(element.Database, id);
        }

        _serving.Dispatcher.PropagatePending();
    }

    /// <summary>Puts some elements back at the end of the batch.</summary>
    public void PutBackSoon(Predicate<TakenElement> isInDoubt)
    {
        foreach ((long id, TakenElement element) in _taken)
            if (isInDoubt(element)) _undelivered.Add(id);
    }

    /// <summary>Forgets the elements whose window has ended, and finds those whose relay is lost.</summary>
    public void Tick()
    {
        if (_taken.Count == 0 || _isAllDue || _undelivered.Count > 0 || !MayWrite) return;
        foreach ((long id, TakenElement element) in _taken)
        {
            if (element.IsReplyWaiting) element.SentAt = _node.Now.Monotonic;
            if (element is { Client: { } client, HasClientLeft: false } && IsInDoubt(id, element, client)) continue;
            if (element is { Origin: { IsMyself: false } origin, EndedAt: null } && origin.HeardAt <= element.SentAt + LastPacketsMs)
            {
                if (origin.IsMissing) _undelivered.Add(id);
                continue;
            }

            if (_node.Now.Monotonic - element.SentAt < _node.Options.RedeliveryWindowMs) continue;
            _taken.Remove(id);
            Settle(element.Database, id);
        }

        _serving.Dispatcher.PropagatePending();
    }

    /// <summary>The node begins or ceases to take writes.</summary>
    public void RoleChanged(bool isServing)
    {
        _isServing = isServing;
        // A primary that has restarted remembers nothing, and its replicas must forget as well.
        _isAllDue = isServing && (_taken.Count > 0 || _node.Options.RedeliveryWindowMs > 0);
        _undelivered.Clear();
    }

    /// <summary>Puts back all elements when the node has begun to serve, and later those of connections that have broken.</summary>
    public void PutBackDue()
    {
        if (!MayWrite) return;
        if (_isAllDue) PutBackAll();
        if (_undelivered.Count == 0) return;
        // All connections of a lost relay go first, or one that waits would take the element again.
        HashSet<RelayedClient?> due = [.. _undelivered.Select(id => _taken.GetValueOrDefault(id)?.Client)];
        foreach ((long id, RelayedClient client) in _relayed.ToList())
        {
            if ((client.Relay.IsMissing || due.Contains(client)) && _serving.Sessions.Find(id) is { } session)
                _serving.Sessions.Close(session, CloseMode.Now);
        }

        for (int i = 0; i < _undelivered.Count; i++)
            if (_taken.Remove(_undelivered[i], out TakenElement? element)) PutBack([element], _undelivered[i]);
        _undelivered.Clear();
    }

    /// <inheritdoc/>
    public bool TryPutBackAll()
    {
        if (_isServing && _taken.Count > 0) PutBackAll();
        return _taken.Count == 0;
    }

    private static byte[][] PatternsOf(string option) =>
        [.. option.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries).Select(static pattern => LosslessUtf8.GetBytes(pattern))];

    // The value "all" has no patterns, and the known ones stand in for them.
    private bool Matches(ReadOnlySpan<byte> key)
    {
        string option = _node.Options.RedeliveryLists;
        if (option != _lists.Option)
        {
            bool isAll = option.Equals(JobLists.All, StringComparison.OrdinalIgnoreCase);
            _lists = (option, isAll, PatternsOf(isAll ? JobLists.Known : option));
        }

        foreach (byte[] pattern in _lists.Patterns)
            if (Glob.IsAll(pattern) || Glob.Matches(pattern, key)) return true;
        return false;
    }

    private void PutBackAll()
    {
        TakenElement[] all = [.. _taken.Values.OrderByDescending(static element => element.Order)];
        _taken.Clear();
        _isAllDue = false;
        PutBack(all, id: null);
    }

    private bool IsInDoubt(long id, TakenElement element, RelayedClient client)
    {
        element.HasClientLeft = element.EndedAt is { } endedAt && client.HasRelayLivedAfter(endedAt + LastPacketsMs);
        if (element.HasClientLeft) return false;

        // While the connection stands, a new link of the bus says nothing about the relay.
        if (element.EndedAt is null ? client.Relay.IsMissing || client.HasRelayRestarted : client.IsRelayLost) _undelivered.Add(id);
        return element.EndedAt is not null || !client.HasRelayLivedAfter(element.SentAt + LastPacketsMs);
    }

    private TakenElement Remember(long id, int database, in PoppedElement popped, Link? link) => _taken[id] =
        new TakenElement(database, popped.Key.ToArray(), popped.AtHead, popped.Text.ToArray(), ++_lastOrder, link)
        {
            SentAt = _node.Now.Monotonic,
            Expiry = popped.Expiry,
        };

    private void Settle(int database, long? id)
    {
        Propagation note = _serving.Services.Propagation;
        note.Also(database, 3, PropagationTarget.Replicas);
        note.Add("REPLCONF"u8);
        note.Add("settled"u8);
        if (id is null) note.Add("all"u8);
        else note.Add(id.Value);
    }

    // One transaction with the note, so that a replica has each element either in its list or in _taken.
    private void PutBack(TakenElement[] elements, long? id)
    {
        Invariant.That(_isServing);
        ILookup<bool, TakenElement> byPlace = elements.ToLookup(element => _cluster?.MayWrite(element.Key) != false);
        foreach (TakenElement later in byPlace[false])
            _cluster!.PutBackLater(later.Database, later.Key, later.AtHead, later.Text, later.Expiry);
        elements = [.. byPlace[true]];
        Session session = _serving.Sessions.AddInternal();
        var calls = new CommandEncoder();
        calls.AddEncoded("*1\r\n$5\r\nMULTI\r\n"u8);
        IEnumerable<IEnumerable<TakenElement>> lists = elements.Where(element => element.Database < _node.Databases.SelectableCount)
            .GroupBy(static element => (element.Database, Convert.ToHexString(element.Key)));
        foreach (IEnumerable<TakenElement> ofList in lists) AddPushes(calls, [.. ofList]);
        session.Receive(calls.Bytes);
        Settle(0, id);
        long errors = _serving.Dispatcher.Errors;
        session.Receive("*1\r\n$4\r\nEXEC\r\n"u8);
        long failed = Math.Min(elements.Length, _serving.Dispatcher.Errors - errors);
        _serving.Sessions.Remove(session);
        Count += elements.Length - failed;
        if (failed > 0) _node.Host.Log(LogLevel.Warning, $"Could not redeliver {failed} list elements: their keys hold another type");
        else if (id is null && elements.Length > 0) _node.Host.Log(LogLevel.Notice, $"Redelivering {elements.Length} list elements");
    }

    // A list that exists keeps its expiry. One that is created anew gets the latest that any of its elements had.
    private void AddPushes(CommandEncoder calls, TakenElement[] ofList)
    {
        (Database db, byte[] key) = (_node.Databases[ofList[0].Database], ofList[0].Key);
        calls.Begin(2);
        calls.Add("SELECT"u8);
        calls.Add(db.Index);
        foreach (TakenElement element in ofList)
        {
            calls.Begin(3);
            calls.Add(element.AtHead ? "LPUSH"u8 : "RPUSH"u8);
            calls.Add(key);
            calls.Add(element.Text);
        }

        EntryRef present = db.PeekRaw(key);
        if ((present.Found && !db.IsExpired(present)) || ofList.Any(static element => element.Expiry is null)) return;
        calls.Begin(3);
        calls.Add("PEXPIREAT"u8);
        calls.Add(key);
        calls.Add(ofList.Max(static element => element.Expiry!.Value.Value));
    }
}

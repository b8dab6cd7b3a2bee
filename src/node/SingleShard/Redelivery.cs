// redelivery-window: a job that a worker has just taken with BLPOP or BRPOP is put back when the worker loses its primary.
//
//   primary                                       stream                                    replicas
//   a pop takes an element                        REPLCONF taken ID lpop KEY element TEXT   remember it
//   that client pops again, or the window ends    REPLCONF settled ID                       forget it
//   the node begins to serve                      MULTI  REPLCONF settled all  LPUSH …  EXEC
//
// ID is that of the client's session, so a connection has one element at most. Every failover disconnects all clients, which is why any
// remembered element may have missed its worker. The notes are no data: they are in neither the snapshot nor the append-only file.
//
// The connection of a relayed client ends in the same way whether the client has left or the relay has died. So an element is not
// forgotten before the bus has shown that its relay has outlived the reply, and it is put back if the relay is lost first.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;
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
    private readonly Dictionary<long, Element> _taken = [];
    private readonly Dictionary<long, RelayedClient> _relayed = [];
    private readonly List<long> _undelivered = [];
    private long _lastOrder;
    private bool _isServing;
    private bool _isAllDue;

    public Redelivery(NodeState node, ServingModule serving, IRedeliveryAcrossNodes? cluster = null)
    {
        (_node, _serving, _cluster) = (node, serving, cluster);
        serving.Redelivery = this;
        serving.Sessions.Ended += session =>
        {
            _relayed.Remove(session.Id);
            if (!_isServing || !_taken.TryGetValue(session.Id, out Element? element)) return;
            element.EndedAt = _node.Now.Monotonic;
            if (session.MayHaveMissedOutput || element.IsReplyDropped) _undelivered.Add(session.Id);
        };
    }

    /// <summary>The number of elements that this node has put back.</summary>
    public long Count { get; private set; }

    private bool MayWrite => _isServing && _serving.MayWriteDespite(WriteObstacles.Shutdown | WriteObstacles.DiskFault);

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
        if (_node.Options.RedeliveryWindowMs == 0 || _isAllDue) return;
        (ClusterNode Origin, long ClientId, Session? Forwarded)? remote = _cluster?.WorkerOf(session, mayBlock: session.Link is not null);
        Session worker = remote?.Forwarded ?? session;
        // The element of a worker without a session here gets a number that no session has.
        long id = worker.Link is null ? ~_lastOrder : worker.Id;
        Element element = Remember(id, session.Db.Index, popped, worker.Link?.Output);
        // A sharded node has relayed clients from the time of its conversion. Their calls run in sessions other than their own.
        long clientId = remote is { Origin.IsMyself: true, ClientId: var own } ? own : id;
        (element.Client, element.Origin) = (_relayed.GetValueOrDefault(clientId), remote?.Origin);
        Propagation note = _serving.Services.Propagation;
        note.Also(session.Db.Index, 7, PropagationTarget.Replicas);
        note.Add("REPLCONF"u8);
        note.Add("taken"u8);
        note.Add(id);
        note.Add(popped.AtHead ? "lpop"u8 : "rpop"u8);
        note.Add(popped.Key);
        note.Add("element"u8);
        note.Add(popped.Text);
    }

    /// <inheritdoc/>
    public void Follow(in CommandContext call)
    {
        if (!NumberText.TryInt64(call[2], out long id)) _taken.Clear();
        else if (call.Count != 7) _taken.Remove(id);
        else Remember(id, call.Db.Index, new PoppedElement(call[4], call.IsKeyword(3, "LPOP"u8), call[6]), output: null);
    }

    /// <inheritdoc/>
    public void DatabaseChanged(Database? db)
    {
        foreach ((long id, Element element) in _taken)
            if (db is null || db.Index == element.Database) _taken.Remove(id);
    }

    /// <summary>A session is that of a relayed client.</summary>
    internal void Relayed(Session session, RelayedClient client) => _relayed[session.Id] = client;

    /// <summary>A relay reports that the connection of its client has broken.</summary>
    internal void Broken(RelayedClient client)
    {
        foreach ((long id, Element element) in _taken)
            if (element.Client == client) _undelivered.Add(id);
    }

    /// <summary>Forgets the elements whose window has ended, and finds those whose relay is lost.</summary>
    public void Tick()
    {
        if (_taken.Count == 0 || _isAllDue || _undelivered.Count > 0 || !MayWrite) return;
        foreach ((long id, Element element) in _taken)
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
        HashSet<RelayedClient?> due =
            new(_undelivered.Select(id => _taken.GetValueOrDefault(id)?.Client), ReferenceEqualityComparer.Instance);
        foreach ((long id, RelayedClient client) in _relayed.ToList())
        {
            if ((client.Relay.IsMissing || due.Contains(client)) && _serving.Sessions.Find(id) is { } session)
                _serving.Sessions.Close(session, CloseMode.Now);
        }

        for (int i = 0; i < _undelivered.Count; i++)
            if (_taken.Remove(_undelivered[i], out Element? element)) PutBack([element], _undelivered[i]);
        _undelivered.Clear();
    }

    /// <inheritdoc/>
    public bool TryPutBackAll()
    {
        if (_isServing && _taken.Count > 0) PutBackAll();
        return _taken.Count == 0;
    }

    private void PutBackAll()
    {
        Element[] all = [.. _taken.Values.OrderByDescending(static element => element.Order)];
        _taken.Clear();
        _isAllDue = false;
        PutBack(all, id: null);
    }

    private bool IsInDoubt(long id, Element element, RelayedClient client)
    {
        element.HasClientLeft = element.EndedAt is { } endedAt && client.HasRelayLivedAfter(endedAt + LastPacketsMs);
        if (element.HasClientLeft) return false;

        // While the connection stands, a new link of the bus says nothing about the relay.
        if (element.EndedAt is null ? client.Relay.IsMissing || client.HasRelayRestarted : client.IsRelayLost) _undelivered.Add(id);
        return element.EndedAt is not null || !client.HasRelayLivedAfter(element.SentAt + LastPacketsMs);
    }

    private Element Remember(long id, int database, in PoppedElement popped, OutputQueue? output) => _taken[id] =
        new Element(database, popped.Key.ToArray(), popped.AtHead, popped.Text.ToArray(), ++_lastOrder, output)
        {
            SentAt = _node.Now.Monotonic,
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
    private void PutBack(Element[] elements, long? id)
    {
        Invariant.That(_isServing);
        ILookup<bool, Element> byPlace = elements.ToLookup(element => _cluster?.MayWrite(element.Key) != false);
        foreach (Element later in byPlace[false]) _cluster!.PutBackLater(later.Database, later.Key, later.AtHead, later.Text);
        elements = [.. byPlace[true]];
        Session session = _serving.Sessions.AddInternal();
        var calls = new CommandEncoder();
        calls.AddEncoded("*1\r\n$5\r\nMULTI\r\n"u8);
        foreach (Element element in elements.Where(element => element.Database < _node.Databases.SelectableCount))
        {
            calls.Begin(2);
            calls.Add("SELECT"u8);
            calls.Add(element.Database);
            calls.Begin(3);
            calls.Add(element.AtHead ? "LPUSH"u8 : "RPUSH"u8);
            calls.Add(element.Key);
            calls.Add(element.Text);
        }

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

    /// <summary>On the primary, <paramref name="Output"/> is that of the client, and ends with the reply that has the element.</summary>
    private sealed record Element(int Database, byte[] Key, bool AtHead, byte[] Text, long Order, OutputQueue? Output)
    {
        private readonly long _replyEnd = Output?.Written ?? 0;

        /// <summary>When its window began.</summary>
        public MonotonicMs SentAt { get; set; }

        /// <summary>On the primary: the client, if it is relayed.</summary>
        public RelayedClient? Client { get; set; }

        /// <summary>On a primary of a sharded cluster: the node of the client. It has to outlive the reply, as a relay has.</summary>
        public ClusterNode? Origin { get; set; }

        /// <summary>Whether the relay has outlived the connection. It may still report that the client's side has broken.</summary>
        public bool HasClientLeft { get; set; }

        /// <summary>When the client's connection ended.</summary>
        public MonotonicMs? EndedAt { get; set; }

        public bool IsReplyDropped => Output?.Written < _replyEnd;

        public bool IsReplyWaiting => Output?.Sent < _replyEnd && !IsReplyDropped;
    }
}

// How a call that blocks on several slots waits. For each key, it has a place in the same queue as the owner's own clients.
//
//   client's node                            owner
//   asks for a place ──────────────────────▶ joins the queue; the question stays open
//                    ◀────────────────────── a sign: the key has something, and this place is the first
//   tries the command, answers the sign ───▶ the place stays or goes; those behind it have waited, and are served now
//                    ◀────────────────────── the answer, at the timeout: nothing has come
//
// A place goes with its question, so a lost node or slot leaves nothing behind. A sign takes nothing, so a lost one loses nothing.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire;

namespace Hexad.OneServer;

/// <summary>The places that this node has asked for, and those that it keeps.</summary>
internal sealed class KeyQueues
{
    private const string PlaceTopic = "port.place", SignTopic = "port.sign";

    // For so long a client that cannot use its sign delays the others.
    private const int SignTimeoutMs = 1000;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly KeyWaits _waits;
    private readonly CallsModule _calls;
    private readonly Dictionary<long, Asked> _asked = [];
    private readonly SortedSet<Kept> _deadlines = new(Comparer<Kept>.Create(static (a, b) =>
        a.Until != b.Until ? a.Until.Value.CompareTo(b.Until.Value) : a.Number.CompareTo(b.Number)));
    private long _lastId;

    // The change of the key groups for which no place is left to end.
    private KeyGroups? _endedFor;

    public KeyQueues(ServingModule serving, CallsModule calls)
    {
        (_node, _serving, _waits, _calls) = (serving.State, serving, serving.KeyWaits, calls);
        calls.Handle(PlaceTopic, Keep);
        calls.Handle(SignTopic, Signed);
    }

    public MonotonicMs NextWake => _deadlines.Min?.Until ?? new MonotonicMs(long.MaxValue);

    /// <summary>Passes a sign on. A place that stays remains the first.</summary>
    public static void Return(IncomingRpc sign, bool stays) => sign.RespondAtOnce(stays ? [1] : []);

    /// <summary>Asks for a place, and returns its id. It ends with a fault, or without one at its timeout.</summary>
    public long Join(Session client, Place place, Action<IncomingRpc> signed, Action<RpcResponse> ended)
    {
        long id = ++_lastId;
        var question = new RpcRequest(PlaceTopic, (place with { Id = id }).ToBytes())
        {
            Client = client,
            IsTriedOnce = true,
            TimeoutMs = int.MaxValue,
        };
        _asked[id] = new Asked(place.Key, _calls.RequestFromSlot(_node.KeySlots.Of(place.Key).Value, question, Ended), signed, Ended);
        if (_node.KeySlots.IsClosed(place.Key)) _endedFor = null;
        return id;

        void Ended(RpcResponse answer)
        {
            _asked.Remove(id);
            ended(answer);
        }
    }

    public void Leave(long id)
    {
        if (_asked.Remove(id, out Asked asked)) asked.Rpc.Cancel();
    }

    public void Tick()
    {
        while (_deadlines.Min is { } kept && kept.Until <= _node.Now.Monotonic)
        {
            _deadlines.Remove(kept);
            kept.EndIfDue();
        }

        if (!ReferenceEquals(_endedFor, _node.KeySlots.ClosedFor)) EndThoseOfClosedKeys();
    }

    // Such a key may come to another shard, which would know of no place.
    private void EndThoseOfClosedKeys()
    {
        _endedFor = _node.KeySlots.ClosedFor;
        foreach (long id in _asked.Keys.ToArray())
        {
            if (!_asked.TryGetValue(id, out Asked asked) || !_node.KeySlots.IsClosed(asked.Key)) continue;
            asked.Rpc.Cancel();
            asked.Ended(new RpcResponse(CallFault.Refused, GroupedCalls.Closed, [], null, null));
        }
    }

    private void Signed(IncomingRpc sign)
    {
        // A body that is too short gives the id 0, which no place has.
        if (_asked.TryGetValue(new FieldReader(sign.Body).Int64(), out Asked asked)) asked.Signed(sign);
        else Return(sign, stays: false);
    }

    private void Keep(IncomingRpc call)
    {
        if (Place.Read(call.Body) is { } place) new Kept(this, call, place).Begin();
        else call.Fail("ERR Invalid request for a place in the queue of a key");
    }

    private readonly record struct Asked(byte[] Key, PendingRpc Rpc, Action<IncomingRpc> Signed, Action<RpcResponse> Ended);

    private sealed class Kept(KeyQueues all, IncomingRpc call, Place place) : IKeyWaiter
    {
        private PendingRpc? _sign;

        public long Number { get; private set; }

        public MonotonicMs Until { get; } =
            place.TimeoutMs <= 0 ? new(long.MaxValue) : all._node.Now.Monotonic + Math.Min(place.TimeoutMs, long.MaxValue / 2) + 1;

        public bool WaitsAlsoWithoutKey => place.IsOfGroup;

        private EntryRef Entry =>
            all._node.Databases[call.Database] is var db && db.PeekRaw(place.Key) is { Found: true } entry && !db.IsExpired(entry)
                ? entry
                : default;

        public void Begin()
        {
            Number = all._waits.Join(call.Database, place.Key, this);
            if (place.Type == ObjectType.List) all._serving.Redelivery?.AskedFor(call.Database, place.Key);
            if (place.TimeoutMs > 0) all._deadlines.Add(this);
            call.Cancelled = Leave;
            // As Redis: another type is an error for a new call, but does not wake one that waits.
            if (Entry is { Found: true } entry && entry.Type != place.Type) Sign();
            else if (place.IsServedBy(Entry)) ServeQueue();
        }

        public bool TakesTurn()
        {
            if (_sign is null && place.IsServedBy(Entry)) Sign();
            return _sign is not null && place.Takes;
        }

        // "Nothing has come" must be true, also for a place that has not had its turn.
        public void EndIfDue()
        {
            if (Until > all._node.Now.Monotonic) return;
            TakesTurn();
            if (_sign is not null) return;
            call.Respond([]);
            Leave();
        }

        private void Sign()
        {
            byte[] body = new FieldWriter(sizeof(long)).Int64(place.Id).ToArray();
            _sign = all._calls.RequestFromNode(call.From, new RpcRequest(SignTopic, body) { TimeoutMs = SignTimeoutMs }, Returned);
        }

        private void Returned(RpcResponse answer)
        {
            _sign = null;
            if (answer is { Fault: CallFault.None, Body.Length: > 0 })
            {
                EndIfDue();
            }
            else
            {
                call.Refuse();
                Leave();
            }

            ServeQueue();
        }

        private void Leave()
        {
            call.Cancelled = null;
            all._deadlines.Remove(this);
            all._waits.Leave(Number);
            if (_sign is not { } open) return;
            open.Cancel();
            _sign = null;
            ServeQueue();
        }

        private void ServeQueue()
        {
            all._waits.KeyChanged(all._node.Databases[call.Database], place.Key);
            all._waits.Serve();
        }
    }
}

// An RPC at its caller. Each of its slots is in exactly one place, which is why a result covers it exactly once:
//
//   unsent ─▶ an attempt at its owner ─▶ a response
//      ▲──────── refused, or lost and repeatable
using System;
using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire;
using Hexad.Wire.Bus;

namespace Hexad.Calls;

/// <summary>An RPC whose result has not come.</summary>
public sealed class PendingRpc : ScheduledTask
{
    private const int MaxBodyBytes = Frame.MaxMessageBytes - 2 * Frame.MaxPayloadBytes;

    private readonly NodeState _node;
    private readonly CallsModule _calls;
    private readonly RpcRequest _request;
    private readonly RpcMessage _message;
    private readonly List<Attempt> _attempts = new(1);
    private readonly MonotonicMs _began, _deadline;

    // An RPC to one slot or node has the first callback and at most one response. One to a set of slots has the others.
    private readonly Action<RpcResponse>? _doneOne;
    private readonly Action<RpcResponses>? _doneAll;
    private readonly List<RpcResponse>? _responses;
    private RpcResponse? _response;

    private State _state;
    private (CallFault Fault, string? Error) _result;
    private (CallFault Fault, string Error) _obstacle = (CallFault.Refused, CallErrors.NoOwner);
    private bool _mayHaveRun;
    private long _chargedBytes;
    private MonotonicMs? _failingSince;

    // The number of key moves that had ended when its first slots were sent.
    private int _endedMoveCount;

    internal PendingRpc(NodeState node, CallsModule calls, RpcRequest request, Action<RpcResponse> done)
        : this(node, calls, request) => _doneOne = done;

    internal PendingRpc(NodeState node, CallsModule calls, RpcRequest request, Action<RpcResponses> done)
        : this(node, calls, request) => (_doneAll, _responses) = (done, []);

    private PendingRpc(NodeState node, CallsModule calls, RpcRequest request)
    {
        (_node, _calls, _request, _began) = (node, calls, request, node.Now.Monotonic);
        ClientName name = request.Client is { } client ? ClientName.Of(client) : default;
        _message = new RpcMessage(request.Topic, name, ClientSettings.Of(request.Client), null, request.Body);
        int timeoutMs = request.TimeoutMs == 0 ? calls.TimeoutMs : request.TimeoutMs;
        _deadline = timeoutMs == int.MaxValue ? Scheduler.Never : _began + timeoutMs;
    }

    private enum State : byte
    {
        Open,

        /// <summary>It has its result, which the scheduler will deliver.</summary>
        Ended,

        /// <summary>The result has been delivered, or is not wanted any more.</summary>
        Closed,
    }

    // It is addressed to one of these three.
    internal int Slot { get; init; } = -1;

    internal ClusterNode? Target { get; init; }

    internal SlotSet? Unsent { get; init; }

    private bool HasUnsent => Unsent is null ? _attempts.Count == 0 && _response is null : Unsent.Count > 0;

    // A client of the port keeps its session until its requests have run, unless it is killed. What concerns several nodes is completed.
    private bool HasLostClient => Slot >= 0 && _request.Client is { IsClosing: true, Port: not null };

    private bool IsTriedOnce => _request.IsTriedOnce || Target is not null;

    // The responses of fast shards wait for the slowest, for any number of clients.
    private bool LacksMemory => _request is { IsRepeatable: true, Client: not null } && _calls.Memory.IsExhaustedBeside(_chargedBytes);

    /// <summary>Ends it without a result. Handlers that have not answered are notified.</summary>
    public void Cancel()
    {
        Withdraw();
        Close();
    }

    internal PendingRpc Begin()
    {
        if (_message.Body.Length > MaxBodyBytes) End(CallFault.Error, CallErrors.TooLong);
        else if (!_message.Settings.FitsFrame) End(CallFault.Error, CallErrors.LongUserName);
        else SendUnsent();
        return this;
    }

    internal override void Continue()
    {
        if (_state == State.Closed) return;
        if (_state == State.Ended)
        {
            Close();
            if (_doneAll is not null) _doneAll(new RpcResponses(_result.Fault, _result.Error, _responses!));
            else _doneOne!(_response ?? new RpcResponse(_result.Fault, _result.Error, [], Target, null));
        }
        else if (_node.Now.Monotonic < _deadline)
        {
            SendUnsent();
        }
        else
        {
            End(_obstacle.Fault, _attempts.Count > 0 ? CallErrors.Late(_attempts[0].Connection.Peer) : _obstacle.Error);
        }
    }

    private void Close()
    {
        _state = State.Closed;
        Charge(-_chargedBytes);
    }

    private void Charge(long bytes)
    {
        _chargedBytes += bytes;
        _calls.Memory.Charge(bytes, _request.Client);
    }

    private void SendUnsent()
    {
        if (Unsent is not null) SendSlots(Unsent);
        else if (HasUnsent && HasLostClient) End(CallFault.Error, CallErrors.ClientGone);
        else if (HasUnsent) TrySend(Target ?? _calls.OwnerOf(Slot), null);
        ScheduleNextStep();
    }

    private void SendSlots(SlotSet unsent)
    {
        int owned = 0, count = unsent.Count;
        if (_request.WaitsForKeyMove && count == SlotIndex.Count)
        {
            _endedMoveCount = _node.KeySlots.EndedMoveCount;
            if (_node.KeySlots.Move is not null)
            {
                Refused(KeyMoveWait.Incomplete);
                return;
            }
        }

        foreach (ClusterNode owner in _calls.Nodes)
        {
            if (_state != State.Open || owner.Slots.Count == 0 || !owner.Slots.Overlaps(unsent.Bits)) continue;
            SlotSet slots = SlotSets.Common(unsent, owner.Slots);
            owned += slots.Count;
            if (TrySend(owner, slots)) SlotSets.Toggle(unsent, slots);
        }

        if (owned < count) Refused(CallErrors.NoOwner);
    }

    private bool TrySend(ClusterNode? owner, SlotSet? slots)
    {
        if (owner is null)
        {
            Refused(CallErrors.NoOwner);
            return false;
        }

        if (_calls.Peers.To(owner, out Obstacle obstacle, out string error) is not { } connection)
        {
            if (obstacle == Obstacle.TakesNoCalls) End(CallFault.Error, error);
            else if (obstacle == Obstacle.Down) Refused(error);
            else _obstacle = (CallFault.Refused, error);
            return false;
        }

        FieldWriter? encoded = owner.IsMyself ? null : _request.Message?.Write();
        if (encoded is { Length: > MaxBodyBytes })
        {
            End(CallFault.Error, CallErrors.TooLong);
            return false;
        }

        var attempt = new Attempt(this, connection, slots);
        _attempts.Add(attempt);
        FrameFlags flags = (_request.AllowsMoving ? FrameFlags.AllowsMoving : 0)
            | (_request.IsRepeatable && !IsTriedOnce ? FrameFlags.AllowsPart : 0);
        var frame = new Frame(FrameKind.RpcRequest, attempt.Id, flags, (short)Slot);
        RpcMessage message = _message with { Slots = slots };
        if (owner.IsMyself && _request.Message is { } own) _calls.Peers.From(owner)!.TakeOwn(frame, message, own);
        else if (encoded is null) connection.WriteRequest(frame, message, message.Body);
        else connection.WriteRequest(frame, message, encoded.ToPieces());
        _node.Statistics.CallsSent++;
        return true;
    }

    private void Refused(string error, CallFault fault = CallFault.Refused)
    {
        _obstacle = (fault, error);
        long failingMs = _node.Now.Monotonic - (_failingSince ??= _node.Now.Monotonic);
        if (IsTriedOnce || (_request.GivesUpEarly && failingMs >= _calls.TimeoutMs)) End(fault, error);
    }

    private void ScheduleNextStep()
    {
        if (_state != State.Open) return;
        if (_request is { WaitsForKeyMove: true, IsRepeatable: true } && !HasUnsent && _attempts.Count == 0) RepeatAfterKeyMove();
        MonotonicMs retryAt = HasUnsent ? _calls.Scheduler.NextAttempt(_began) : Scheduler.Never;
        if (!HasUnsent && _attempts.Count == 0) End(CallFault.None, null);
        else _calls.Scheduler.At(this, retryAt < _deadline ? retryAt : _deadline, HasUnsent);
    }

    // All nodes close before the first key moves, and none opens before the last has arrived. So this node sees each move.
    private void RepeatAfterKeyMove()
    {
        if (_node.KeySlots.Move is null && _node.KeySlots.EndedMoveCount == _endedMoveCount) return;
        foreach (RpcResponse response in _responses!) SlotSets.Toggle(Unsent!, response.Slots!);
        _responses.Clear();
        Charge(-_chargedBytes);
    }

    private void Ended(Attempt attempt, Frame frame, byte[] body, string error)
    {
        FrameKind kind = frame.Kind;
        _attempts.Remove(attempt);
        attempt.Close();
        _mayHaveRun |= kind != FrameKind.Refused;
        if (kind == FrameKind.RpcResponse)
        {
            _response = new RpcResponse(CallFault.None, null, body, attempt.Connection.Peer, attempt.Slots);
            _responses?.Add(_response);
            Charge(body.Length);
        }
        else if (kind == FrameKind.Error) End(CallFault.Error, error);
        else if (kind == FrameKind.Lost && !_request.IsRepeatable) End(CallFault.Unknown, error);
        else
        {
            if (Unsent is not null) SlotSets.Toggle(Unsent, attempt.Slots!);
            _node.Statistics.CallsRefused++;
            Refused(error, frame.Has(FrameFlags.LockTimeout) ? CallFault.LockTimeout : CallFault.Refused);
        }

        ScheduleNextStep();
    }

    private void End(CallFault fault, string? error)
    {
        if (_state != State.Open) return;
        if (fault.IsTimeout() && (_mayHaveRun || _attempts.Count > 0)) fault = CallFault.Unknown;
        if (fault == CallFault.Unknown && _request.IsRepeatable) fault = CallFault.Unanswered;
        if (fault == CallFault.Unknown) error = CallErrors.Uncommitted;
        if (fault is not (CallFault.None or CallFault.Error)) _node.Statistics.CallsFailed++;
        _responses?.Sort(static (a, b) => a.Slots!.Next(0, present: true) - b.Slots!.Next(0, present: true));
        (_state, _result) = (State.Ended, (fault, error));
        Withdraw();
        _calls.Scheduler.Soon(this);
    }

    private void Withdraw()
    {
        _calls.Scheduler.Cancel(this);
        foreach (Attempt attempt in _attempts)
        {
            attempt.Close();
            attempt.Connection.DropMessage(attempt.Id);
            attempt.Connection.Write(new Frame(FrameKind.Cancel, attempt.Id));
        }

        _attempts.Clear();
    }

    /// <summary>The RPC at one node.</summary>
    private sealed class Attempt : IExchange
    {
        private readonly PendingRpc _rpc;
        private FieldWriter? _parts;

        public Attempt(PendingRpc rpc, Outbound connection, SlotSet? slots) =>
            (_rpc, Connection, Slots, Id) = (rpc, connection, slots, connection.Add(this));

        public Outbound Connection { get; }

        public SlotSet? Slots { get; }

        public int Id { get; }

        public bool Take(Frame frame, ReadOnlySpan<byte> payload)
        {
            switch (frame.Kind)
            {
                case FrameKind.RpcResponse when !frame.IsLast && _rpc.LacksMemory:
                    _rpc.End(CallFault.Error, CallErrors.NoMemory);
                    return true;
                case FrameKind.RpcResponse:
                    if (!frame.IsLast || _parts is not null) Keep(payload);
                    if (frame.IsLast) _rpc.Ended(this, frame, _parts?.ToArray() ?? payload.ToArray(), "");
                    return _parts is not { Length: > Frame.MaxMessageBytes };
                case FrameKind.Push when _rpc._request.OnData is { } onData:
                    onData(payload);
                    return true;
                case FrameKind.SlotsLeft when Slots is not null && payload.Length == SlotSet.Bytes:
                    SlotSet left = SlotSets.Common(Slots, SlotSets.Of(payload));
                    SlotSets.Toggle(Slots, left);
                    SlotSets.Toggle(_rpc.Unsent!, left);
                    _rpc._obstacle = (CallFault.Refused, CallErrors.NotServing(Connection.Peer));
                    _rpc.ScheduleNextStep();
                    return true;
                case FrameKind.Refused or FrameKind.Lost or FrameKind.Error:
                    string error = payload.IsEmpty ? CallErrors.NotServing(Connection.Peer) : LosslessUtf8.GetString(payload);
                    _rpc.Ended(this, frame, [], error);
                    return true;
                default:
                    return false;
            }
        }

        public void Lost(bool mayHaveRun, string error) =>
            _rpc.Ended(this, new Frame(mayHaveRun ? FrameKind.Lost : FrameKind.Refused, Id), [], error);

        public void Close()
        {
            Connection.Remove(Id);
            if (_parts is not null) _rpc.Charge(-_parts.Length);
            _parts = null;
        }

        private void Keep(ReadOnlySpan<byte> part)
        {
            (_parts ??= new FieldWriter()).RawPiece(part.ToArray());
            _rpc.Charge(part.Length);
        }
    }
}

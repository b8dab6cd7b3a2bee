// A client of another node, at the node that runs its calls. It has a session like any client, on a link without a socket:
//
//   frames ─▶ _requests ─▶ Session, one call at a time ─▶ link.Output ─▶ commit point ─▶ frames, as the window allows
//                                                         _outcomes: where the output of each call ends
//
// So its calls are checked, wait and are held as those of a local client, and delay nobody else on the connection.
//
//   the session   Open ─▶ Draining ─▶ Abandoned ─▶ Ended                             it may skip states, and never goes back
//   its call      Idle ─▶ Receiving or Discarding ─▶ Running ─▶ Blocked ─▶ Idle      the same, but for its end
using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Calls;

/// <summary>The other end of a <see cref="Channel"/>.</summary>
internal sealed class ForwardedSession : ScheduledTask, ILinkCarrier
{
    private const long ShareNs = 2_000_000;

    // The window counts only requests, and each of them may follow new settings.
    private const int MaxQueuedBytes = 64 * Frame.WindowBytes;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly CallsModule _calls;
    private readonly Inbound _connection;
    private readonly Link _link;
    private readonly FrameQueue _requests = new();
    private readonly Queue<Outcome> _outcomes = new();
    private readonly Session _session;
    private SessionState _state;
    private int _roomBytes = Frame.WindowBytes, _takenBytes, _chargedBytes, _endedCount;
    private (int Number, bool WithError)? _unblock;

    // Those of the next call, and those that the session has.
    private ClientSettings? _settings, _appliedSettings;

    // The call that has begun, and its outcome as far as it is known.
    private CallState _call;
    private Outcome _current;
    private int _slot;
    private FrameFlags _requestFlags;

    // Whether the next request runs. After a refusal none does, until the caller has learned of it.
    private RequestGate _gate;

    // Output from this position on must not leave, and the calls that it belongs to get this outcome instead.
    private long _validTo = long.MaxValue;
    private FrameKind _invalidOutcome = FrameKind.Killed;

    // A long script lets the scheduler run in the middle of RunRequests.
    private bool _isInRunRequests;

    public ForwardedSession(NodeState node, ServingModule serving, CallsModule calls, Inbound connection, int id, ClientName name)
    {
        (_node, _serving, _calls, _connection, Id, ClientId) = (node, serving, calls, connection, id, name.Id);
        _link = new Link(LinkKind.Client, node.Segments) { Carrier = this, Remote = name.Address, Local = Endpoint.None };
        _session = serving.Sessions.Add(_link);
    }

    private enum SessionState : byte
    {
        Open,

        /// <summary>The client has closed its channel. The requests that have arrived still run, and get no reply.</summary>
        Draining,

        /// <summary>The connection has ended: nothing more may run.</summary>
        Abandoned,
        Ended,
    }

    private enum CallState : byte
    {
        Idle,

        /// <summary>More frames of the request will follow, which the session gets.</summary>
        Receiving,

        /// <summary>The same for a request that will not run. Its frames are dropped.</summary>
        Discarding,

        /// <summary>The request is complete.</summary>
        Running,

        /// <summary>The same, and the caller has been told that it waits.</summary>
        Blocked,
    }

    private enum RequestGate : byte
    {
        Admitting,
        Skipping,
    }

    public int Id { get; }

    public long ClientId { get; }

    public ClusterNode From => _connection.Peer;

    public bool Tracks => _settings is { Tracks: true };

    public Session? Session => _state == SessionState.Open && !_session.IsClosing ? _session : null;

    /// <summary>Whether each call that has begun has its outcome on the connection.</summary>
    public bool IsSettled => _call == CallState.Idle && _outcomes.Count == 0;

    ScriptPlacement ILinkCarrier.Placement => new((_requestFlags & FrameFlags.Redirect) != 0, (_requestFlags & FrameFlags.AvoidsLocks) != 0,
        (_requestFlags & FrameFlags.IgnoresDeclaredKeys) != 0 && _slot is >= 0 and < SlotIndex.Count ? _slot : null,
        (_requestFlags & FrameFlags.IsPredicted) != 0);

    private bool MayRunRequests => _state is SessionState.Open or SessionState.Draining;

    private bool HasWholeRequest => _call is CallState.Running or CallState.Blocked;

    private bool IsOutcomeOpen => _call != CallState.Idle && _current.Kind == FrameKind.Reply;

    /// <summary>Takes a frame of its channel; false if it breaks the protocol.</summary>
    public bool Take(Frame frame, ReadOnlySpan<byte> payload)
    {
        bool hasNumber = BinaryPrimitives.TryReadInt32LittleEndian(payload, out int number);
        if (frame.Kind is FrameKind.Request or FrameKind.Settings) _requests.Add(frame, payload);
        else if (frame.Kind == FrameKind.Credit && hasNumber) _roomBytes += number;
        else if (frame.Kind == FrameKind.Unblock && hasNumber) _unblock = (number, frame.Has(FrameFlags.WithError));
        else if (frame.Kind == FrameKind.Close && _state == SessionState.Open) Drain(frame.Has(FrameFlags.WithError));
        else return false;
        if (_state == SessionState.Draining) StopWaiting();
        _calls.Scheduler.Soon(this);
        return _requests.Length <= MaxQueuedBytes;
    }

    /// <summary>The connection has ended: nothing more may run.</summary>
    public void Abandon()
    {
        Enter(SessionState.Abandoned);
        _session.MayHaveMissedOutput = true;
        StopWaiting();
        _calls.Scheduler.Soon(this);
    }

    /// <inheritdoc cref="CallsModule.HoldReply"/>
    public Action HoldReply(long messages)
    {
        _current.Messages = messages;
        return SendOutcomes;
    }

    void ILinkCarrier.Released() => SendOutcomes();

    void ILinkCarrier.Withdrawn(long from)
    {
        (_validTo, _invalidOutcome) = (Math.Min(_validTo, from), FrameKind.Lost);
        _calls.Scheduler.Soon(this);
    }

    void ILinkCarrier.Closed(CloseMode mode)
    {
        _validTo = Math.Min(_validTo, mode == CloseMode.Now ? _link.Output.Sent + _link.Output.Sendable : _link.Output.Written);
        _calls.Scheduler.Soon(this);
    }

    void ILinkCarrier.Continued() => _calls.Scheduler.Soon(this);

    void ILinkCarrier.TimedOutAtLock(string error)
    {
        if (IsOutcomeOpen) _current = new Outcome(FrameKind.Refused, _current.Flags | FrameFlags.LockTimeout, error);
    }

    void ILinkCarrier.Redirected(ScriptRedirect redirect)
    {
        if (IsOutcomeOpen) _current = new Outcome(FrameKind.Refused, FrameFlags.Redirect, redirect.Encode());
    }

    void ILinkCarrier.Refused(string error)
    {
        if (!IsOutcomeOpen) return;
        RefusalKind kind = RefusalDecoder.KindOf(error);
        if (kind == RefusalKind.Ask && _slot >= 0 && _calls.Map.MigratingTo(_slot) is { } importer)
            _current = new Outcome(FrameKind.Refused, _current.Flags | FrameFlags.Asking, importer.Id.ToString());
        else if (kind is RefusalKind.NotOwner or RefusalKind.ReadOnly or RefusalKind.Ask) _current.Kind = FrameKind.Refused;
        else if (kind == RefusalKind.Temporary || (kind == RefusalKind.NoScript && (_requestFlags & FrameFlags.OffersScript) != 0))
            _current = new Outcome(FrameKind.Refused, _current.Flags, error);
    }

    internal override void Continue()
    {
        if (_state == SessionState.Ended || _isInRunRequests || _serving.LongScripts.Running?.Caller == _session) return;
        _isInRunRequests = true;
        bool hasMore = RunRequests();
        _isInRunRequests = false;
        ChargeQueue(_requests.Length);
        if (!_connection.TakesCalls) HandBack();
        if (hasMore) _calls.Scheduler.InNextIteration(this);
        if (_takenBytes >= Frame.WindowBytes / 4)
        {
            _connection.Write(new Frame(FrameKind.Credit, Id), _takenBytes);
            _takenBytes = 0;
        }

        if (_session.IsClosing && _call != CallState.Idle) EndInterruptedCall();
        SendOutcomes();
        bool hasLeft = _state == SessionState.Abandoned || (_state == SessionState.Draining && !hasMore && !_session.IsAnswering);
        if (hasLeft || (_session.IsClosing && _outcomes.Count == 0)) End();
    }

    /// <summary>Ends a blocked call at once: an element that is pushed in this batch must not go to a client that has left.</summary>
    public void StopWaiting()
    {
        if (_session.WaitsFor is KeyWaits && _serving.Dispatcher.Depth == 0) _serving.Sessions.Remove(_session);
    }

    private void Enter(SessionState state)
    {
        Invariant.That(state > _state);
        _state = state;
    }

    private void Enter(CallState state)
    {
        Invariant.That(state switch
        {
            CallState.Idle => HasWholeRequest || (_call != CallState.Idle && _session.IsClosing),
            CallState.Receiving or CallState.Discarding => _call == CallState.Idle,
            CallState.Running => _call is CallState.Receiving or CallState.Discarding,
            _ => _call == CallState.Running,
        });
        _call = state;
    }

    private void ChargeQueue(int bytes)
    {
        if (bytes != _chargedBytes) _calls.Memory.Charge(bytes - _chargedBytes, _session);
        _chargedBytes = bytes;
    }

    // The node is about to exit. A call that is running gets its reply; one that waits would be left with an unknown outcome.
    private void HandBack()
    {
        bool hasNotRun = !HasWholeRequest || _session.WaitsWithoutEffect;
        if (_call == CallState.Idle || _session.IsClosing || (!hasNotRun && _session.WaitsFor is null)) return;
        if (IsOutcomeOpen) _current.Kind = hasNotRun ? FrameKind.Refused : FrameKind.Lost;
        _serving.Sessions.Close(_session, CloseMode.AfterFlush);
    }

    private void Drain(bool mayHaveMissedOutput)
    {
        Enter(SessionState.Draining);
        _session.MayHaveMissedOutput = mayHaveMissedOutput;
    }

    // Returns whether it has stopped because it has used its share of the iteration.
    private bool RunRequests()
    {
        long endNs = _serving.Dispatcher.Clock.LastReading + ShareNs;
        while (!_session.IsClosing && MayRunRequests && (!HasWholeRequest || TryEndCall()) && _requests.Length > 0)
        {
            if (_call == CallState.Idle && _link.Output.Length >= Frame.WindowBytes) return false;
            if (_serving.Dispatcher.Clock.LastReading >= endNs) return true;
            Frame frame = _requests.Peek(out ReadOnlySpan<byte> payload);
            if (frame.Kind == FrameKind.Settings) _settings = ClientSettings.Read(payload);
            else TakeRequest(frame, payload);
            _requests.Remove(payload.Length);
        }

        return false;
    }

    private void TakeRequest(Frame frame, ReadOnlySpan<byte> part)
    {
        if (_call == CallState.Idle) BeginCall(frame);
        bool runs = _call == CallState.Receiving;
        if (frame.IsLast) Enter(CallState.Running);
        _takenBytes += part.Length;
        if (runs) _session.Receive(part);
    }

    private void BeginCall(Frame frame)
    {
        _node.Statistics.CallsReceived++;
        _slot = frame.Slot;
        _requestFlags = frame.Flags;
        bool isAsking = frame.Has(FrameFlags.Asking);
        if (frame.Has(FrameFlags.Resumes)) _gate = RequestGate.Admitting;
        if (_gate == RequestGate.Skipping) _current = new Outcome(FrameKind.Skipped);
        else if (!_connection.TakesCalls) _current = new Outcome(FrameKind.Refused);
        else if (_slot >= 0 && !isAsking && _calls.OwnerOf(_slot) is not { IsMyself: true }) _current = new Outcome(FrameKind.Refused);
        else if (ApplySettings() is { } error) _current = new Outcome(FrameKind.Error, Text: error);
        else _current = new Outcome(FrameKind.Reply);
        Enter(_current.Kind == FrameKind.Reply ? CallState.Receiving : CallState.Discarding);
        _session.Flags = isAsking ? _session.Flags | SessionFlags.Asking : _session.Flags & ~SessionFlags.Asking;
    }

    private string? ApplySettings()
    {
        if (_settings is not { } settings) return "ERR The call does not name its client";
        // A transaction may have selected another database.
        if (ReferenceEquals(settings, _appliedSettings) && settings.Database == _session.Db.Index) return null;
        if (_calls.Resolve(settings, out SessionUser? user) is { } error) return error;
        (_session.User, _session.Db, _session.Resp3) = (user, _node.Databases[settings.Database], settings.Resp3);
        (_appliedSettings, _session.Name) = (settings, settings.Name);
        _session.Flags = (_session.Flags & ~ClientSettings.Carried) | settings.Flags;
        return null;
    }

    private bool TryEndCall()
    {
        if (_session.WaitsFor is { } wait)
        {
            if (_call == CallState.Running) ReportBlocked();
            if (wait is KeyWaits) _current.Flags |= FrameFlags.HasBlocked;
            if (_unblock is { } unblock && unblock.Number == _endedCount) wait.Unblock(_session, unblock.WithError);
        }

        if (!_session.IsIdle) return false;
        EndCall();
        return true;
    }

    private void ReportBlocked()
    {
        Enter(CallState.Blocked);
        _connection.Write(new Frame(FrameKind.Blocked, Id));
    }

    // A call that was still waiting for a key, or for the rest of its request, has done nothing.
    private void EndInterruptedCall()
    {
        if (_current.Kind == FrameKind.Reply)
        {
            bool hasNotRun = !HasWholeRequest || _session.WaitsFor is KeyWaits;
            _current.Kind = _invalidOutcome == FrameKind.Lost && hasNotRun ? FrameKind.Refused : _invalidOutcome;
        }

        EndCall();
    }

    private void EndCall()
    {
        if (_current.Kind == FrameKind.Refused) _gate = RequestGate.Skipping;
        _current.End = _link.Output.Written;
        _outcomes.Enqueue(_current);
        _endedCount = unchecked(_endedCount + 1);
        Enter(CallState.Idle);
    }

    // A reply begins to leave only when all of it may, so that one which is withdrawn has not left in part.
    private void SendOutcomes()
    {
        if (_state == SessionState.Ended || (_link.Output.IsCut && !_session.IsClosing)) return;
        int count = _outcomes.Count;
        while (_outcomes.TryPeek(out Outcome outcome))
        {
            bool hasBytes = outcome.Kind == FrameKind.Reply, isValid = outcome.End <= _validTo && !_link.Output.IsCut;
            long length = outcome.End - _link.Output.Sent;
            if (isValid && length > _link.Output.Sendable) break;
            if (isValid && hasBytes && _state == SessionState.Open)
            {
                if (outcome.Messages > _calls.DeliveredMessages || !TrySendReply(length)) break;
            }
            else
            {
                if (isValid && length > 0) _link.Output.Consume(length);
                _connection.WriteText(new Frame(hasBytes ? _invalidOutcome : outcome.Kind, Id, outcome.Flags), outcome.Text ?? "");
            }

            _outcomes.Dequeue();
        }

        if (_outcomes.Count < count && (_requests.Length > 0 || _session.IsClosing)) _calls.Scheduler.InNextIteration(this);
    }

    private bool TrySendReply(long length)
    {
        while (_roomBytes > 0)
        {
            ReadOnlySpan<byte> part = _link.Output.FirstPart;
            part = part[..(int)Math.Min(Math.Min(part.Length, length), Frame.MaxPayloadBytes)];
            length -= part.Length;
            _roomBytes -= part.Length;
            _connection.Write(new Frame(FrameKind.Reply, Id, length == 0 ? FrameFlags.None : FrameFlags.More), part);
            _link.Output.Consume(part.Length);
            if (length == 0) return true;
        }

        return false;
    }

    private void End()
    {
        bool mustTellCaller = _state == SessionState.Open;
        Enter(SessionState.Ended);
        ChargeQueue(0);
        _serving.Sessions.Remove(_session);
        _link.Output.Close();
        _connection.Remove(this);
        if (mustTellCaller) _connection.Write(new Frame(FrameKind.Close, Id));
    }

    /// <summary>What the caller learns of a call. <paramref name="End"/> is the position in the output after its reply.</summary>
    private record struct Outcome(FrameKind Kind, FrameFlags Flags = FrameFlags.None, string? Text = null, long End = 0)
    {
        /// <summary>Its reply waits until this number of messages of this node are delivered.</summary>
        public long Messages { get; set; }
    }
}

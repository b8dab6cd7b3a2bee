using System;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;
using Hexad.Wire.Bus;

namespace Hexad.Calls;

/// <summary>
/// An RPC at the node that receives it. Its handler ends it once, at any later time. If the node loses one of its slots or its term
/// before that, it is cancelled: so a response means that the node has served the slots from the start of the handler on.
/// </summary>
public sealed class IncomingRpc : ScheduledTask, ICommitWaiter
{
    private readonly CallsModule _calls;
    private readonly Inbound _connection;
    private readonly Frame _frame;
    private readonly RpcMessage _message;
    private Action<IncomingRpc>? _next;
    private OwnershipVersion? _ownership;
    private byte[] _heldResponse = [];
    private bool _isEnded;

    internal IncomingRpc(CallsModule calls, Inbound connection, Frame frame, RpcMessage message) =>
        (_calls, _connection, _frame, _message, Slots) = (calls, connection, frame, message, message.Slots);

    /// <summary>What the caller has sent.</summary>
    public byte[] Body => _message.Body;

    /// <summary>What this node has sent to itself in place of a body, or null.</summary>
    public IMessage? OwnMessage { get; internal init; }

    /// <summary>The caller, which may be this one.</summary>
    public ClusterNode From => _connection.Peer;

    /// <summary>The one slot that it is addressed to, or -1.</summary>
    public int Slot => _frame.Slot;

    /// <summary>The slots that the response has to cover, if the RPC is about several.</summary>
    public SlotSet? Slots { get; private set; }

    /// <summary>The client's user at this node, whose permissions the handler checks; null if a node asks for itself.</summary>
    public SessionUser? User { get; private set; }

    /// <summary>The index of the client's database.</summary>
    public int Database => _message.Settings.Database;

    /// <summary>Whether the client speaks RESP3.</summary>
    public bool Resp3 => _message.Settings.Resp3;

    /// <summary>The id that the client has at its node; 0 without a client.</summary>
    public long ClientId => _message.Client.Id;

    /// <summary>The address of the client.</summary>
    public Endpoint ClientAddress => _message.Client.Address;

    /// <summary>The name that the client has given itself.</summary>
    internal byte[] NameOfClient => _message.Settings.Name;

    /// <summary>Whether a response is of no use any more.</summary>
    public bool IsCancelled { get; private set; }

    /// <summary>Is called when it has been cancelled.</summary>
    public Action? Cancelled { get; set; }

    /// <summary>Whether the caller is on this machine.</summary>
    public bool IsFromThisMachine => _connection.IsLocal;

    internal Inbound Connection => _connection;

    internal int Id => _frame.Id;

    internal bool PassesScripts => _calls.PassesScripts(_message.Topic);

    /// <summary>Responds when all writes so far are committed, and this node is known to have been the primary.</summary>
    public void Respond(ReadOnlySpan<byte> body) => Respond(body.ToArray());

    /// <summary>The same without a copy: the array must not change any more.</summary>
    public void Respond(byte[] body)
    {
        if (!TryEndWith(body)) return;
        _heldResponse = body;
        _connection.CountHeld(1, body.Length);
        _calls.Holds.Add(this);
    }

    /// <summary>Responds with something that shows no data.</summary>
    public void RespondAtOnce(ReadOnlySpan<byte> body) => RespondAtOnce(body.ToArray());

    /// <summary>The same without a copy: the array must not change any more.</summary>
    public void RespondAtOnce(byte[] body)
    {
        if (TryEndWith(body)) _connection.WriteMessage(new Frame(FrameKind.RpcResponse, Id), [], body);
    }

    /// <summary>Ends the whole RPC with an error for the client.</summary>
    public void Fail(string error)
    {
        if (TryEnd()) _connection.WriteText(new Frame(FrameKind.Error, Id), error);
    }

    /// <summary>Nothing was done: the caller tries again, and reports this error if its time is up.</summary>
    public void Refuse(string error = "") => Refuse(error, FrameFlags.None);

    /// <summary>Continues in the next iteration, unless it is cancelled by then.</summary>
    public void Yield(Action<IncomingRpc> next)
    {
        _next = next;
        _calls.Scheduler.InNextIteration(this);
    }

    void ICommitWaiter.CommitEnded(bool isCommitted)
    {
        if (isCommitted) _connection.WriteMessage(new Frame(FrameKind.RpcResponse, Id), [], _heldResponse);
        else _connection.Write(new Frame(FrameKind.Lost, Id));
        _connection.CountHeld(-1, -_heldResponse.Length);
        _heldResponse = [];
    }

    internal override void Continue()
    {
        CheckOwnership();
        if (_isEnded) return;
        if (_ownership is null) Admit();
        Action<IncomingRpc>? next = _next;
        _next = null;
        next?.Invoke(this);
    }

    internal void Refuse(string error, FrameFlags flags)
    {
        if (TryEnd()) _connection.WriteText(new Frame(FrameKind.Refused, Id, flags), error);
    }

    internal void Cancel()
    {
        if (!TryEnd()) return;
        IsCancelled = true;
        _calls.Scheduler.Soon(() => Cancelled?.Invoke());
    }

    internal void CheckOwnership()
    {
        if (_isEnded || _ownership is not { } before || (Slot < 0 && Slots is null)) return;
        OwnershipVersion now = _calls.OwnershipVersion;
        if (now == before) return;
        _ownership = now;
        bool hasSlots = Slots is null ? _calls.OwnerOf(Slot) is { IsMyself: true } : Served(Slots, isNew: false).Count == Slots.Count;
        if (!hasSlots || !now.IsServing || now.Term != before.Term) Lose();
    }

    internal void Lose()
    {
        if (!_isEnded) _connection.Write(new Frame(FrameKind.Lost, Id));
        Cancel();
    }

    /// <summary>The node is about to exit.</summary>
    internal void HandBack()
    {
        if (_ownership is null) Refuse();
        else Lose();
    }

    private void Admit()
    {
        if (_connection.IsCongested && !PassesScripts)
        {
            _connection.Defer(this);
            return;
        }

        _ownership = _calls.OwnershipVersion;
        if (!_connection.TakesCalls || !TakeSlots()) Refuse(WhyNotServed());
        else if (_calls.Resolve(_message.Settings, out SessionUser? user) is { } error) Fail(error);
        else if (_calls.HandlerOf(_message.Topic) is { } handler) (User, _next) = (user, handler);
        else Fail($"ERR {CallErrors.NameOf(_calls.Myself)} does not know calls about '{_message.Topic}'");
    }

    private bool TakeSlots()
    {
        if (Slot < 0 && Slots is null) return true;
        if (!_calls.OwnershipVersion.IsServing) return false;
        if (Slots is null) return _calls.OwnerOf(Slot) is { IsMyself: true } && !IsLeaving(Slot, isNew: true);
        SlotSet served = Served(Slots, isNew: true);
        if (served.Count == Slots.Count) return true;
        // In a long reshard, some slot is always moving. The caller then waits for that slot only.
        if (served.Count == 0 || !_frame.Has(FrameFlags.AllowsPart)) return false;
        SlotSets.Toggle(Slots, served);
        _connection.Write(new Frame(FrameKind.SlotsLeft, Id), Slots.Bits);
        Slots = served;
        return true;
    }

    // An RPC about several slots is refused for the last of them, when the others have been answered.
    private string WhyNotServed() => (Slots?.Next(0, present: true) ?? Slot) is >= 0 and < SlotIndex.Count and var slot
        && _calls.Map.MigratingTo(slot) is { } importer ? CallErrors.Moving(slot, importer) : "";

    private SlotSet Served(SlotSet slots, bool isNew)
    {
        SlotSet served = SlotSets.Common(slots, _calls.Myself.Slots);
        if (_calls.Map is { IsMoving: false, WithholdsAny: false }) return served;
        for (int slot = served.Next(0, present: true); slot < SlotIndex.Count; slot = served.Next(slot + 1, present: true))
            if (IsLeaving(slot, isNew)) served.Remove(slot);
        return served;
    }

    // A slot that is withheld still has all its keys, so a handler that has begun may finish.
    private bool IsLeaving(int slot, bool isNew) => !_calls.Map.IsMine(new SlotIndex((ushort)slot))
        && (_calls.Map.IsWithheld(slot) ? isNew : !_frame.Has(FrameFlags.AllowsMoving));

    private bool TryEndWith(ReadOnlySpan<byte> body)
    {
        CheckOwnership();
        if (body.Length > Frame.MaxMessageBytes) Fail(CallErrors.TooLong);
        return TryEnd();
    }

    private bool TryEnd()
    {
        if (_isEnded) return false;
        _isEnded = true;
        _connection.Remove(this);
        return true;
    }
}

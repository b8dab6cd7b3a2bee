// One client of the port: decides where each of its requests runs.
//
//   a slot of this node, and nothing is open   here, as on the ordinary port
//   one slot                                   forwarded, or collected for a run; the next request is taken at once
//   anything else                              waits until nothing is open, and then runs alone
//
// So the requests of a connection take effect in their order. ClientCalls keeps that order among those that are forwarded. One with keys in
// several slots, such as MSET a 1 b 2, becomes a Plan, which CrossShardModule runs as a transaction.
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>A session on <c>primary-port</c> of a sharded cluster.</summary>
internal sealed class PortClient : IPortClient
{
    private readonly OneServerModule _port;
    private readonly ServingModule _serving;
    private readonly Session _session;
    private readonly Route[] _routes;
    private ClientWatches? _watches;

    public PortClient(OneServerModule port, ServingModule serving, Session session)
    {
        (_port, _serving, _session, _routes) = (port, serving, session, port.RouteById);
        Pipeline = new Pipeline(port, serving, session);
    }

    /// <summary>How a call runs, by its route and its arguments.</summary>
    private enum Handling
    {
        Refused,

        /// <summary>As on the ordinary port (PING).</summary>
        Here,

        /// <summary>At the owner of its slot (GET).</summary>
        OneSlot,

        /// <summary>At the owner of each slot, without locks (MGET with the relaxed order).</summary>
        SlotBySlot,

        /// <summary>As a transaction across slots (MSET).</summary>
        Plan,
        Blocking,
        AnyPrimary,
        ShardChannels,
        WrittenShards,
        Broadcast,

        /// <summary>MULTI, EXEC, WATCH and their like.</summary>
        Transaction,
    }

    public Pipeline Pipeline { get; }

    public bool IsAnswering => Pipeline.IsAnswering;

    public bool IsIdle => Pipeline.IsIdle;

    private bool IsInMulti => (_session.Flags & SessionFlags.Multi) != 0;

    // Set if the present request is a script that has begun on this node, and starts again.
    private ScriptRedirect? Redirect => (ScriptRestart.Of(_session) as RedirectedRestart)?.Redirect;

    public PortVerdict Take(CommandRow row, in Arguments call, KeyHash key)
    {
        Route route = _routes[row.Id];
        if (route != Route.OneKey || key.IsNone)
            return RouteCommand(row, route, call, CommandRouting.SlotOf(row, call, _session.Db.KeySlots));
        return Pipeline.RunsHere(key.Slot) ? RunHere(row) : RouteCommand(row, route, call, key.Slot);
    }

    public bool WaitsForEarlier()
    {
        _watches?.FollowSession();
        return !Pipeline.IsIdle && Pipeline.Hold() == PortVerdict.Held;
    }

    public void WriteTimedOut() => Pipeline.WriteTimedOut(ownBytes: _serving.Dispatcher.RunningBytes);

    private PortVerdict RunHere(CommandRow row)
    {
        if (row.MayWrite) Pipeline.Written.AddOwn();
        return PortVerdict.RunsHere;
    }

    private PortVerdict RouteCommand(CommandRow row, Route route, in Arguments call, int slot)
    {
        bool mayListen = route is Route.Here or Route.Channels || _session.Tracking is not null;
        if (mayListen && !_port.Broadcasts.Admits(Pipeline, row, call)) return Pipeline.Hold();
        if (_session.Db.KeySlots.Move is { } move && ClosedKeys.AreSplitBy(move, row, call)) slot = CommandRouting.SeveralSlots;
        string? refusal = RefusalOf(row, route, call, slot);
        Handling handling = refusal is null ? HandlingOf(row, route, call, slot) : Handling.Refused;
        if (handling == Handling.OneSlot && Pipeline.RunsHere(slot)) return RunHere(row);
        if (handling is Handling.OneSlot or Handling.SlotBySlot && IsSurelyAllowed(row, call)) return Run(handling, row, call, slot);
        if (WaitsForEarlier()) return PortVerdict.Held;
        if (handling == Handling.Here) return PortVerdict.RunsHere;
        if (TryRefuse(row, call, refusal)) return PortVerdict.Taken;
        if (!IsInMulti || !_serving.Transactions.Queues(row)) return Run(handling, row, call, slot);
        if (WaitsForPause(row, call)) return PortVerdict.Held;
        Queue(row, call);
        return PortVerdict.Taken;
    }

    private Handling HandlingOf(CommandRow row, Route route, in Arguments call, int slot) => route switch
    {
        Route.Here or Route.Hidden => Handling.Here,
        Route.Channels => Handling.ShardChannels,
        Route.Transaction => Handling.Transaction,
        Route.WrittenShards => Handling.WrittenShards,
        Route.Broadcast => _serving.LongScripts.IsServing ? Handling.Here : Handling.Broadcast,
        Route.Script when Redirect is not null => Handling.Plan,
        // A command with keys that names none is a script, or wrong. A replica would refuse it as a write.
        _ when route == Route.AnyPrimary || slot == CommandRouting.NoSlot => _port.IsServingPrimary ? Handling.Here : Handling.AnyPrimary,
        _ when MayBlock(row, call) => Handling.Blocking,
        _ when slot >= 0 => Handling.OneSlot,
        Route.SplitByKey when Pipeline.IsRelaxed && row.HasAllValues(call.Count) => Handling.SlotBySlot,
        _ => Handling.Plan,
    };

    private bool TryRefuse(CommandRow row, in Arguments call, string? refusal)
    {
        if (_serving.Dispatcher.RefusesClient(_session, row, call)) return true;
        _session.LastCommand = row;
        if (_serving.LongScripts.IsServing && (row.Flags & Flags.AllowBusy) == 0) refusal = _serving.LongScripts.BusyError;
        if (refusal is not null) _serving.Dispatcher.Refuse(_session, row, refusal);
        return refusal is not null;
    }

    private PortVerdict Run(Handling handling, CommandRow row, in Arguments call, int slot)
    {
        if (!ReferenceEquals(_session.LastCommand, row)) _session.LastCommand = row;
        if (WaitsForPause(row, call) || WaitsForMessages(row, call)) return PortVerdict.Held;
        switch (handling)
        {
            case Handling.OneSlot: return Pipeline.Forward(row, call, slot);
            case Handling.SlotBySlot: return Pipeline.ForwardBySlot(CopyOf(row, call));
            case Handling.AnyPrimary: return Pipeline.Forward(row, call, _port.Calls.AnySlot);
            case Handling.Broadcast: return Pipeline.Broadcast(row, call);
            case Handling.Transaction: return Transact(row, call);
            case Handling.Plan: RunPlan(CopyOf(row, call)); break;
            case Handling.Blocking: RunBlocking(row, call, slot); break;
            case Handling.WrittenShards: Pipeline.Written.Wait(call); break;
            default:
                Invariant.That(handling == Handling.ShardChannels);
                _serving.Dispatcher.Call(_session, row, call, _serving.Dispatcher.ReplyTo(_session));
                break;
        }

        return PortVerdict.Taken;
    }

    // A pause of all nodes holds a request here, where it has no timeout, ends with its client, and is checked again.
    private bool WaitsForPause(CommandRow row, in Arguments call)
    {
        PauseScope scope = _serving.Pause.OfCluster.Scope;
        if (scope == PauseScope.None) return false;
        Flags flags = FlagsOf(row, call);
        return (scope == PauseScope.Everything || _serving.Refusals.Concerns(RefusalCause.Pause, flags))
            && (WaitsForEarlier() || _serving.Pause.Holds(_session, flags));
    }

    // A script on another node may publish, and must not overtake the client's messages from this one.
    private bool WaitsForMessages(CommandRow row, in Arguments call)
    {
        if (Pipeline.PublishedTo <= _port.Calls.DeliveredMessages || (FlagsOf(row, call) & Flags.RunsScript) == 0) return false;
        if (WaitsForEarlier()) return true;
        Pipeline.Hold();
        _port.Messages.WhenDelivered(Pipeline.Advance);
        return true;
    }

    private Flags FlagsOf(CommandRow row, in Arguments call) =>
        (row.Flags & Flags.RunsScript) != 0 ? _serving.ScriptFlags.FlagsOf(row, call)
        : IsInMulti && _serving.Transactions.IsExec(row) ? _session.Transaction!.Any
        : row.Flags;

    private string? RefusalOf(CommandRow row, Route route, in Arguments call, int slot) => route switch
    {
        Route.None or Route.Refused => PortErrors.NeedsOrdinaryPort(row),
        Route.Hidden => _session.SeesCluster ? null : PortErrors.ClusterHidden,
        not (Route.Here or Route.Channels) when _port.Calls.IsAlone && (row.Flags & DataFlags.Uses) != 0 => CallErrors.NoCluster,
        _ => CommandRouting.RefusalOf(row, route, call, slot, _session.Db.KeySlots) ?? _serving.ClosedSlots.RefusalOf(_session, row, call)
            ?? (slot == CommandRouting.SeveralSlots ? ExceededLimit(row, route, call) : null),
    };

    // Before anything is copied.
    private string? ExceededLimit(CommandRow row, Route route, in Arguments call)
    {
        long bytes = _serving.Dispatcher.RunningBytes + CommandRouting.RepeatedBytes(row, route, call, out int keyCount);
        long maxBytes = _serving.State.Options.ClusterTransactionMaxBytes;
        if (CallStrains.IsNear(bytes, maxBytes)) NoteSize(row, call, bytes, maxBytes);
        if (CallStrains.IsNear(keyCount, BlockedCall.MaxKeys) && MayBlock(row, call)) NoteSize(row, call, keyCount, BlockedCall.MaxKeys);
        if (keyCount > BlockedCall.MaxKeys && MayBlock(row, call)) return PortErrors.TooManyKeys(row);
        return bytes > maxBytes ? PortErrors.TooLarge(row, maxBytes) : null;
    }

    // A call that waits for earlier ones is routed again. One that its client may not make must raise no finding.
    private void NoteSize(CommandRow row, in Arguments call, long used, long limit)
    {
        bool isLoggedIn = (_session.Flags & (SessionFlags.Unauthenticated | SessionFlags.Unconfirmed)) == 0;
        if (Pipeline.IsIdle && isLoggedIn && HasPermission(row, call)) _port.Strains.NoteSize(row, call, used, limit);
    }

    private static bool MayBlock(CommandRow row, in Arguments call) =>
        (row.Flags & Flags.Blocking) != 0 && (row.AcrossSlots != AcrossSlots.ReadStreams || StreamOptions.Of(call).BlockMs >= 0);

    // An error of this node has to wait for the earlier replies. The owner checks permissions in any case.
    private bool IsSurelyAllowed(CommandRow row, in Arguments call)
    {
        const SessionFlags Special = SessionFlags.Unauthenticated | SessionFlags.Unconfirmed | SessionFlags.Multi | SessionFlags.PubSub;
        if ((_session.Flags & Special) != 0 || (row.Flags & Flags.Protected) != 0 || _serving.LongScripts.IsServing) return false;
        return HasPermission(row, call);
    }

    private bool HasPermission(CommandRow row, in Arguments call) =>
        (_session.Flags & SessionFlags.Restricted) == 0 || _serving.AccessControl.AllowsAtOnce(_session.User!, row, call);

    private void Queue(CommandRow row, in Arguments call)
    {
        _serving.Transactions.Queue(_session, row, call, FlagsOf(row, call));
        _serving.Dispatcher.ReplyTo(_session).Simple("QUEUED"u8);
    }

    private void RunPlan(ClientCall request)
    {
        if (request.IsScript) ScriptCall.Begin(_port, Pipeline, request, Redirect);
        else Pipeline.RunAlone(request, _port.PlanOf(request));
    }

    // A call that follows its slot to another node begins anew there, and "$" would then skip the entries that have come meanwhile.
    private void RunBlocking(CommandRow row, in Arguments call, int slot)
    {
        if (slot >= 0 && SeriesPositions.IsRelative(row, call)) SeriesPositions.Forward(Pipeline, CopyOf(row, call));
        else if (slot >= 0 && !(row.AcrossSlots == AcrossSlots.ReadStreams && StreamReads.HasRelativeId(call)))
            Pipeline.ForwardBlocking(row, call, slot);
        else BlockedCall.Begin(_port, Pipeline, CopyOf(row, call));
    }

    private PortVerdict Transact(CommandRow row, in Arguments call)
    {
        if (IsInMulti && _serving.Transactions.IsExec(row)) return QueuedCalls.Execute(_port, _serving, Pipeline, _watches);
        if (row.Has(Traits.EndsWatches)) _watches?.Forget();
        if (row.Keys.Length == 0) return PortVerdict.RunsHere;
        _serving.Monitors.FeedBroadcast(_session, row, call);
        if (IsInMulti) _serving.Dispatcher.ReplyTo(_session).Error("ERR WATCH inside MULTI is not allowed"u8);
        else (_watches ??= new ClientWatches(_port, _serving, Pipeline)).Add(CopyOf(row, call));
        return PortVerdict.Taken;
    }

    private ClientCall CopyOf(CommandRow row, in Arguments call) =>
        new(row, call, _session.Db.Index, _session.Resp3, _session.Db.KeySlots);
}

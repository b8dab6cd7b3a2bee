// One client of the port: decides where each of its requests runs.
//
//   a slot of this node, and nothing is open   here, as on the ordinary port
//   one slot                                   forwarded, or collected for a run; the next request is taken at once
//   anything else                              waits until nothing is open, and then runs alone
//
// So the requests of a connection take effect in their order. ClientCalls keeps that order among those that are forwarded. One with keys in
// several slots, such as MSET a 1 b 2, becomes a Plan, which CrossShardModule runs as a transaction.
using Hexad.Commands;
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

    public Pipeline Pipeline { get; }

    public bool IsAnswering => Pipeline.IsAnswering;

    private bool IsInMulti => (_session.Flags & SessionFlags.Multi) != 0;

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
        bool hasKeys = CommandRouting.LeadsToKeys(route) && slot != CommandRouting.NoSlot;
        string? refusal = RefusalOf(row, route, call, slot);
        bool isPlain = hasKeys && refusal is null && !MayBlock(row, call);
        if (isPlain && slot >= 0 && Pipeline.RunsHere(slot)) return RunHere(row);
        bool isPipelined = isPlain && (slot >= 0
            || (route == Route.SplitByKey && Pipeline.IsRelaxed && row.HasAllValues(call.Count)));
        if (isPipelined && IsSurelyAllowed(row, call)) return Forward(row, call, slot);

        if (WaitsForEarlier()) return PortVerdict.Held;
        if (refusal is null && !hasKeys && StaysHere(row, route)) return PortVerdict.RunsHere;
        if (_serving.Dispatcher.RefusesClient(_session, row, call)) return PortVerdict.Taken;
        _session.LastCommand = row;
        if (_serving.LongScripts.IsServing && (row.Flags & Flags.AllowBusy) == 0) refusal = _serving.LongScripts.BusyError;
        if (refusal is not null) _serving.Dispatcher.Refuse(_session, row, refusal);
        else if (IsInMulti && _serving.Transactions.Queues(row)) Queue(row, call);
        else if (isPipelined) return Forward(row, call, slot);
        else if (hasKeys) RunAlone(row, call, slot);
        else return RunWithoutKeys(row, route, call);
        return PortVerdict.Taken;
    }

    private string? RefusalOf(CommandRow row, Route route, in Arguments call, int slot) => route switch
    {
        Route.None or Route.Refused => PortErrors.NeedsOrdinaryPort(row),
        Route.Hidden => _session.SeesCluster ? null : PortErrors.ClusterHidden,
        not (Route.Here or Route.Channels) when _port.Calls.IsAlone && (row.Flags & DataFlags.Uses) != 0 => PortErrors.NoCluster,
        _ => CommandRouting.RefusalOf(row, route, call, slot, _session.Db.KeySlots)
            ?? (slot == CommandRouting.SeveralSlots ? ExceededLimit(row, route, call) : null),
    };

    // Before anything is copied.
    private string? ExceededLimit(CommandRow row, Route route, in Arguments call)
    {
        long bytes = _serving.Dispatcher.RunningBytes + CommandRouting.RepeatedBytes(row, route, call, out int keyCount);
        long maxBytes = _serving.State.Options.ClusterTransactionMaxBytes;
        if (keyCount > BlockedCall.MaxKeys && MayBlock(row, call)) return PortErrors.TooManyKeys(row);
        return bytes > maxBytes ? PortErrors.TooLarge(row, maxBytes) : null;
    }

    private static bool MayBlock(CommandRow row, in Arguments call) =>
        (row.Flags & Flags.Blocking) != 0 && (row.AcrossSlots != AcrossSlots.ReadStreams || StreamOptions.Of(call).BlockMs >= 0);

    // An error of this node has to wait for the earlier replies. The owner checks permissions in any case.
    private bool IsSurelyAllowed(CommandRow row, in Arguments call)
    {
        const SessionFlags Special = SessionFlags.Unauthenticated | SessionFlags.Multi | SessionFlags.PubSub;
        if ((_session.Flags & Special) != 0 || (row.Flags & Flags.Protected) != 0 || _serving.LongScripts.IsServing) return false;
        return (_session.Flags & SessionFlags.Restricted) == 0 || _serving.AccessControl.AllowsAtOnce(_session.User!, row, call);
    }

    // A command with keys that names none is a script, or wrong. A replica would refuse it as a write.
    private bool StaysHere(CommandRow row, Route route) => route switch
    {
        Route.Here or Route.Hidden => true,
        Route.Channels or Route.Transaction or Route.WrittenShards => false,
        Route.Broadcast => _serving.LongScripts.IsServing,
        _ => _port.IsServingPrimary,
    };

    private PortVerdict Forward(CommandRow row, in Arguments call, int slot)
    {
        if (!ReferenceEquals(_session.LastCommand, row)) _session.LastCommand = row;
        return slot >= 0 ? Pipeline.Forward(row, call, slot) : Pipeline.ForwardBySlot(CopyOf(row, call));
    }

    private void Queue(CommandRow row, in Arguments call)
    {
        bool isScript = (row.Flags & Flags.RunsScript) != 0;
        _serving.Transactions.Queue(_session, row, call, isScript ? _serving.ScriptFlags.FlagsOf(row, call) : row.Flags);
        _serving.Dispatcher.ReplyTo(_session).Simple("QUEUED"u8);
    }

    // A call with one slot comes here only if it may block.
    private void RunAlone(CommandRow row, in Arguments call, int slot)
    {
        // A call that follows its slot to another node begins anew there, and "$" would then skip the entries that have come meanwhile.
        if (slot >= 0 && SeriesPositions.IsRelative(row, call)) SeriesPositions.Forward(Pipeline, CopyOf(row, call));
        else if (slot >= 0 && !(row.AcrossSlots == AcrossSlots.ReadStreams && StreamReads.HasRelativeId(call)))
            Pipeline.ForwardBlocking(row, call, slot);
        else if (MayBlock(row, call)) BlockedCall.Begin(_port, Pipeline, CopyOf(row, call));
        else if ((row.Flags & Flags.RunsScript) != 0) Pipeline.RunAlone(_port.Copies.PlanOf(_session, CopyOf(row, call)));
        else Pipeline.RunAlone(_port.PlanOf(CopyOf(row, call)));
    }

    private PortVerdict RunWithoutKeys(CommandRow row, Route route, in Arguments call)
    {
        switch (route)
        {
            case Route.Channels:
                _serving.Dispatcher.Call(_session, row, call, _serving.Dispatcher.ReplyTo(_session));
                return PortVerdict.Taken;
            case Route.WrittenShards:
                Pipeline.Written.Wait(call);
                return PortVerdict.Taken;
            case Route.Broadcast:
                return Pipeline.Broadcast(row, call);
            case Route.Transaction:
                return Transact(row, call);
            default:
                return Pipeline.Forward(row, call, _port.Calls.AnySlot);
        }
    }

    private PortVerdict Transact(CommandRow row, in Arguments call)
    {
        if (IsInMulti && _serving.Transactions.IsExec(row)) return QueuedCalls.Execute(_port, _serving, Pipeline, _watches);
        if (row.Has(Traits.EndsWatches)) _watches?.Forget();
        if (row.Keys.Length == 0) return PortVerdict.RunsHere;
        if (IsInMulti) _serving.Dispatcher.ReplyTo(_session).Error("ERR WATCH inside MULTI is not allowed"u8);
        else (_watches ??= new ClientWatches(_port, _serving, Pipeline)).Add(CopyOf(row, call));
        return PortVerdict.Taken;
    }

    private ClientCall CopyOf(CommandRow row, in Arguments call) =>
        new(row, call, _session.Db.Index, _session.Resp3, _session.Db.KeySlots);
}

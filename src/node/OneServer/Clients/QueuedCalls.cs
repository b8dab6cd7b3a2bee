// EXEC on the port goes through its calls in their order. Logins and other settings really run when it reaches them. A call that runs later
// (see ExecOrder) keeps the settings and the rights that the connection had at its position.
//
//   the calls up to the last key ─▶ the transaction ─▶ AfterKeys ─▶ the calls behind it ─▶ pauses ─▶ the reply, with the node's own calls
//                                         └─ refused, or a watched key has changed ─▶ the settings are restored
//
// A change of users among the calls with keys is only planned until the transaction is done. A login behind it is tried with the planned
// users, which gives the later calls their rights, and is repeated after the real change.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>The calls between MULTI and EXEC, on their way.</summary>
internal sealed class QueuedCalls(
    OneServerModule port, ServingModule serving, Pipeline pipeline, ClientWatches? watches, int? restartableSlot)
{
    private readonly Session _session = pipeline.Session;
    private readonly List<(CommandRow Row, SavedCall Call)> _calls = pipeline.Session.Transaction!.Calls;
    private readonly KeySlots _slots = serving.State.KeySlots;
    private readonly List<KeyName> _watched = watches?.Keys ?? [];
    private readonly ExecOrder _order =
        new(port, pipeline.Session, isWatching: watches?.Keys.Count > 0, isRestartable: restartableSlot is not null);
    private readonly QueuedScripts _scripts = new(port.Scripts, port.Roles);
    private readonly CallSettings _original = new(pipeline.Session);
    private readonly bool _wasTracking = pipeline.Session.Tracking is not null;

    // Those of each call that EXEC has reached, and of the next one.
    private readonly List<CallSettings> _settings = new(pipeline.Session.Transaction!.Calls.Count);
    private CallSettings _current = new(pipeline.Session);

    // The number of calls whose user is a snapshot.
    private int _snapshotCount;
    private bool _hasLastingEffect, _defersScriptCache;

    // From the first planned change on: the plan, and the user that the connection really has.
    private PlannedUsers? _planned;
    private SessionUser? _realUser;

    /// <summary>The reply to each call, in pieces; null until it has run.</summary>
    public byte[][]?[] Replies { get; } = new byte[pipeline.Session.Transaction!.Calls.Count][][];

    /// <summary>The user of the connection while the transaction waits: its first one, unless a call has deleted that.</summary>
    public SessionUser WaitingUser => _snapshotCount == 0 || port.Calls.Access.Exists(_original.User) ? _original.User : _current.User;

    private KeyedCalls Keyed => field ??= new KeyedCalls(port, serving, pipeline, this, _watched) { RestartableSlot = restartableSlot };

    public static PortVerdict Execute(OneServerModule port, ServingModule serving, Pipeline pipeline, ClientWatches? watches)
    {
        Session session = pipeline.Session;
        bool isPlain = !(watches?.Keys.Count > 0) && !port.Calls.IsAlone;
        int? restartable = isPlain ? RestartableExec.SlotOf(port, serving.ScriptFlags, session.Transaction!) : null;
        if (restartable is null && RunsHere(port, session.Transaction!, watches?.OwnSlot ?? CommandRouting.NoSlot))
        {
            if ((session.Transaction!.Any & (Flags.Write | Flags.RunsScript)) != 0) pipeline.Written.AddOwn();
            return PortVerdict.RunsHere;
        }

        pipeline.BeginAlone();
        new QueuedCalls(port, serving, pipeline, watches, restartable).Begin();
        return PortVerdict.Taken;
    }

    public CallSettings SettingsAt(int index) => index < _settings.Count ? _settings[index] : _current;

    /// <summary>While the transaction waits, other clients see the connection as it was before EXEC.</summary>
    public void UseWaitingSettings()
    {
        _original.Apply();
        _session.User = WaitingUser;
    }

    /// <summary>The error if the user of a call may not make it now, or null.</summary>
    public string? Denial(int index)
    {
        CallSettings settings = _settings[index];
        if (settings.User.IsUnrestricted) return null;
        (SessionUser? present, _session.User, _session.Transaction!.Database) = (_session.User, settings.User, settings.Db.Index);
        string? denial = serving.Transactions.NoPermission(_session, _calls[index].Row, _calls[index].Call.Words);
        (_session.User, _session.Transaction.Database) = (present, null);
        return denial;
    }

    /// <summary>Runs a call on this node before its reply can be written.</summary>
    public byte[] RunNow(CommandRow row, in Arguments call)
    {
        (var output, CommandRow? last) = (new OutputQueue(serving.State.Segments), _session.LastCommand);
        serving.Dispatcher.Clock.Skip();
        serving.Dispatcher.CallForScript(_session, row, call, output);
        _session.LastCommand = last;
        byte[] reply = output.ToArray();
        output.Clear();
        return reply;
    }

    /// <summary>Takes the outcome of the calls with keys.</summary>
    public void Transacted(Outcome outcome)
    {
        if (_session.IsClosing) return;
        // WAIT is sent as a transaction, which an owner's watch would fail.
        watches?.Forget();
        if (outcome.Kind == OutcomeKind.Done) RunAfterKeys();
        else if (outcome.Kind == OutcomeKind.Unknown) pipeline.End(outcome);
        else Refuse(outcome);
    }

    private static bool RunsHere(OneServerModule port, Transaction transaction, int slot)
    {
        bool mayLeaveSlot = false;
        foreach ((CommandRow row, SavedCall call) in transaction.Calls)
        {
            if (port.RouteById[row.Id] is Route.Broadcast or Route.Channels or Route.WrittenShards || row.Has(Traits.Coordinates))
                return false;
            mayLeaveSlot = mayLeaveSlot || port.ScriptFailures.Predicts(row, call.Words);
            int next = CommandRouting.SlotOf(row, call.Words, port.Calls.KeySlots);
            if (next != CommandRouting.NoSlot && slot != CommandRouting.NoSlot && next != slot) return false;
            if (next != CommandRouting.NoSlot) slot = next;
        }

        return slot == CommandRouting.NoSlot ? port.IsServingPrimary : !mayLeaveSlot && slot >= 0 && port.Calls.ServesAtOnce(slot);
    }

    private void Begin()
    {
        _session.Transaction!.Database = null;
        if ((_session.Flags & SessionFlags.DirtyExec) != 0) Fail("EXECABORT Transaction discarded because of previous errors.");
        else if ((_session.Flags & SessionFlags.DirtyWatch) != 0 || watches is { IsInDoubt: true }) End(RawReply.NullArray(_session.Resp3));
        else if ((ExceededLimit() ?? _order.Refusal(serving.Transactions)) is { } error) Fail(error);
        else if (_watched.Count > 0 && _order.BeginsTracking) pipeline.Submit(Plan.Of(), _watched, static () => null, WatchesChecked);
        else Advance(_order.KeysEnd, Keyed.Run);
    }

    private void WatchesChecked(Outcome outcome)
    {
        if (outcome.Kind == OutcomeKind.Done) Advance(_order.KeysEnd, Keyed.Run);
        else Transacted(outcome);
    }

    // Before anything is copied. Each call has passed this check alone.
    private string? ExceededLimit()
    {
        long bytes = 0, maxBytes = serving.State.Options.ClusterTransactionMaxBytes;
        foreach ((CommandRow row, SavedCall call) in _calls)
        {
            if (CommandRouting.SlotOf(row, call.Words, _slots) != CommandRouting.SeveralSlots) continue;
            bytes += CommandRouting.RepeatedBytes(row, port.RouteById[row.Id], call.Words, out _);
            if (bytes > maxBytes) return PortErrors.Aborted(PortErrors.TooLarge(row, maxBytes));
        }

        return null;
    }

    private void Advance(int end, Action then)
    {
        _current.Apply();
        while (!_session.IsClosing && _settings.Count < end)
        {
            int index = _settings.Count;
            _settings.Add(_current);
            if (!Take(index)) continue;
            if (_planned is not null && IsLogin(index)) TryLogin(index, _planned);
            else if (Waits(index, () => Advance(end, then))) return;
            _current = new CallSettings(_session);
        }

        if (!_session.IsClosing) then();
    }

    // Returns whether the call is to run now.
    private bool Take(int index)
    {
        ((CommandRow row, SavedCall call), ExecStage stage) = (_calls[index], _order[index]);
        if (stage == ExecStage.WithReply) return false;
        if ((Denial(index) ?? (stage != ExecStage.Keys || _scripts.TryProvide(row, call.Words) ? null : Scripts.NoScript)) is { } error)
        {
            Replies[index] = [RawReply.Error(error)];
            return false;
        }

        _scripts.Add(row, call.Words);
        if (stage == ExecStage.AfterKeys) PlanUsers(index);
        if (_order.BeginsTracking) port.Broadcasts.WillRun(_session, row, call.Words, isQueued: true);
        if (stage == ExecStage.Keys || (stage == ExecStage.AfterKeys && ExecOrder.Prolongs(row, call)))
            Keyed.Add(index, new ClientCall(row, call.Words, _session.Db.Index, _session.Resp3, _slots), _order.ListedSlot);
        // The node's cache gets each script at its position, so it is up to date unless a change waits for the transaction.
        _defersScriptCache |= stage == ExecStage.AfterKeys && (row.Has(Traits.ChangesScriptCache) || (row.Flags & Flags.RunsScript) != 0);
        return stage == ExecStage.InOrder || (port.Roles.Of(row) == ExecRole.ShowsScripts && !_defersScriptCache);
    }

    private bool IsLogin(int index) => port.Roles.Of(_calls[index].Row) is ExecRole.Auth or ExecRole.Hello;

    private void PlanUsers(int index)
    {
        ExecRole role = port.Roles.Of(_calls[index].Row);
        if (role is not (ExecRole.SetsUser or ExecRole.DeletesUsers or ExecRole.LoadsUsers) && !_calls[index].Row.Has(Traits.SetsOptions))
            return;
        _realUser ??= _session.User;
        _planned ??= port.Calls.Access.PlanUsers();
        string[] arguments = [.. _order.TextsOf(index, 2)];
        if (role == ExecRole.SetsUser) _planned.Set(arguments[0], arguments[1..]);
        else if (role == ExecRole.DeletesUsers) _planned.Delete(arguments);
        else _planned.SetOptions(arguments);
        _session.User = _planned.Of(_session.User!);
        _current = new CallSettings(_session);
    }

    // A login that gives another user gets its reply when it is repeated.
    private void TryLogin(int index, PlannedUsers planned)
    {
        byte[] reply = planned.Try(() => RunHere(index));
        if (_session.User == _current.User) Replies[index] = [reply];
    }

    private void RepeatLogin(int index)
    {
        _settings[index].Apply();
        _session.User = _realUser;
        Replies[index] = [RunHere(index)];
        _realUser = _session.User;
    }

    private void RunAfterKeys()
    {
        if (_planned is not null)
        {
            _current.Apply();
            KeepRights();
        }

        RunStage(ExecStage.AfterKeys, 0, () =>
        {
            EndPlan();
            Advance(_order.End, Pause);
        });
    }

    private void EndPlan() => (_current.User, _planned, _realUser) = (_realUser ?? _current.User, null, null);

    // Subscriptions change with the reply, so those of a new user are checked then.
    private byte[] RunHere(int index)
    {
        (Subscriptions? subscriptions, _session.Subscriptions) = (_session.Subscriptions, null);
        byte[] reply = RunNow(_calls[index].Row, _calls[index].Call.Words);
        _session.Subscriptions = subscriptions;
        return reply;
    }

    private void RunStage(ExecStage stage, int from, Action then)
    {
        for (int i = from; i < _settings.Count && !_session.IsClosing; i++)
        {
            if (_planned is not null && Replies[i] is null && IsLogin(i)) RepeatLogin(i);
            if (_order[i] != stage || Replies[i] is not null) continue;
            _settings[i].Apply();
            if (Waits(i, () => RunStage(stage, i + 1, then))) return;
        }

        if (!_session.IsClosing) then();
    }

    // Runs a call without keys. True if its reply comes later, and then the action follows.
    private bool Waits(int index, Action then)
    {
        (CommandRow row, SavedCall call) = _calls[index];
        ExecRole role = port.Roles.Of(row);
        if (port.RouteById[row.Id] == Route.Here && !row.Has(Traits.Coordinates))
        {
            Replies[index] = [RunHere(index)];
            _hasLastingEffect |= _wasTracking && row.Has(Traits.SwitchesTracking);
            return false;
        }

        if (role is ExecRole.SetsUser or ExecRole.DeletesUsers or ExecRole.LoadsUsers && _order[index] == ExecStage.InOrder) KeepRights();
        if (row.MayWrite) pipeline.Written.AddAll();
        bool waits = TryRunElsewhere(row, call, reply =>
        {
            (Replies[index], _hasLastingEffect) = (reply, true);
            then();
        });
        // Until the reply to EXEC, a subscriber expects its messages in the former protocol.
        if (waits && (_session.Flags & SessionFlags.PubSub) != 0) _session.Resp3 = _original.Resp3;
        return waits;
    }

    // Users are about to change, which must not concern the earlier calls that have not run yet.
    private void KeepRights()
    {
        _current = new CallSettings(_session);
        for (; _snapshotCount < _settings.Count; _snapshotCount++)
            _settings[_snapshotCount].User = _settings[_snapshotCount].User.Snapshot();
    }

    private bool TryRunElsewhere(CommandRow row, SavedCall call, Action<byte[][]> replied)
    {
        Route route = port.RouteById[row.Id];
        if (route == Route.Broadcast)
        {
            return port.TryBroadcast(_session, row, call.Words, (reply, fault) =>
            {
                if (!pipeline.EndsAsUnknown(fault)) replied([reply]);
            });
        }

        TransactionCall copy = port.Scripts.WithSource(new ClientCall(row, call.Words, _session.Db.Index, false, _slots));
        // Within a transaction, WAIT does not block.
        if (route == Route.WrittenShards) pipeline.Written.Ask(port.EncodeTransaction([copy]), call.Words.Count - 2, replied);
        else pipeline.Calls.Send(port.Calls.AnySlot, port.Encode(copy), CallTraits.Writes, new CallTag((reply, _) => replied([reply])));
        return true;
    }

    private void Refuse(Outcome outcome)
    {
        EndPlan();
        (_hasLastingEffect ? _current : _original).Apply();
        if (!_hasLastingEffect && !_wasTracking) port.Broadcasts.Tracking.Stop(_session);
        // After a call that cannot be undone, neither EXECABORT nor null would be true.
        string error = outcome.Error ?? PortErrors.WatchedKeyChanged;
        byte[][] reply = _hasLastingEffect
            ? [RawReply.Header('*', _calls.Count), .. Replies.SelectMany(each => each ?? [RawReply.Error(error)])]
            : [outcome.Error is null ? RawReply.NullArray(_session.Resp3) : RawReply.Error(PortErrors.Aborted(error))];
        Discard();
        pipeline.End(outcome, RawReply.Pieces(reply));
        port.Calls.Access.CloseIfRevoked(_session);
    }

    private void Pause()
    {
        for (int i = 0; i < _settings.Count; i++) _session.Transaction!.PausesCluster |= _order[i] == ExecStage.Pause && Replies[i] is null;
        RunStage(ExecStage.Pause, 0, Complete);
    }

    private void Complete()
    {
        List<int> indexes = [];
        var rest = new Transaction { OtherReplies = [[RawReply.Header('*', _calls.Count)]], Reached = Reached };
        for (int i = 0; i < _calls.Count; i++)
        {
            if (Replies[i] is { } reply)
            {
                rest.OtherReplies[^1].AddRange(reply);
                continue;
            }

            indexes.Add(i);
            rest.Add(_calls[i].Row, _calls[i].Call, _calls[i].Row.Flags);
            rest.OtherReplies.Add([]);
        }

        indexes.Add(_calls.Count);
        if (rest.Calls.Count == 0)
        {
            End([.. rest.OtherReplies[0]]);
            Reached(0);
            return;
        }

        // If no other node was needed, the session is still in its request, and would take the next ones before the rest.
        port.Calls.Soon(() =>
        {
            if (_session.IsClosing) return;
            Transactions.ContinueWith(_session, rest);
            pipeline.End();
        });

        // The calls from the end of the order on change the session's settings themselves.
        void Reached(int next)
        {
            if (indexes[next] <= _order.End) SettingsAt(indexes[next]).Apply();
            if (indexes[next] == _order.End) port.Calls.Access.CloseIfRevoked(_session);
        }
    }

    private void Fail(string error) => End(RawReply.Error(error));

    private void End(params byte[][] reply)
    {
        Discard();
        pipeline.End(RawReply.Pieces(reply));
    }

    private void Discard()
    {
        _session.Flags &= ~SessionFlags.ChoseCaching;
        serving.Monitors.FeedExec(_session);
        serving.Transactions.Discard(_session);
        watches?.Forget();
    }
}

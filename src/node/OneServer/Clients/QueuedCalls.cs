using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using System.Text;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Wire;

// EXEC on the port. The calls with keys are one transaction. The others cannot be a part of it, and run around it: see ExecStage.
// CLIENT PAUSE is the last of the calls for other nodes.
//
// A call still has the effect that its position gives it. CallSettings, QueuedUsers and QueuedScripts apply earlier calls in advance,
// and ExecOrder finds the remaining cases, in which nothing runs.

namespace Hexad.OneServer;

/// <summary>The calls between MULTI and EXEC, on their way.</summary>
internal sealed class QueuedCalls(OneServerModule port, ServingModule serving, Pipeline pipeline, ClientWatches? watches)
{
    private const Traits ChangesNodes = Traits.SetsOptions | Traits.ChangesNode | Traits.ChangesScriptCache | Traits.ChangesLibraries;

    private readonly Session _session = pipeline.Session;
    private readonly CallSettings _original = CallSettings.Of(pipeline.Session);
    private readonly List<(CommandRow Row, SavedCall Call)> _calls = pipeline.Session.Transaction!.Calls;
    private readonly KeySlots _slots = serving.State.KeySlots;
    private readonly byte[][]?[] _replies = new byte[pipeline.Session.Transaction!.Calls.Count][][];
    private readonly List<(int Index, ClientCall Request, Plan Plan)> _keyed = [];
    private readonly Queue<(int Index, CallSettings Settings)> _elsewhere = new(), _pauses = new();
    private readonly List<KeyName> _watched = watches?.Keys ?? [];

    // The calls of PUBLISH and SPUBLISH before the last script, which may publish too.
    private readonly List<(int Index, ClientCall Request)> _messages = [];
    private CallSettings _ofKeys = CallSettings.Of(pipeline.Session);

    private readonly QueuedUsers _users = new(port.Calls, pipeline.Session.User!);
    private readonly SessionUser[] _userOfCall = new SessionUser[pipeline.Session.Transaction!.Calls.Count];

    // A transaction has one of each. Null until a call depends on it.
    private SessionUser? _userOfScripts;
    private SessionFlags? _noTouch;

    // The last calls that change options, users or scripts, and that run a script with keys; or -1.
    private int _lastChange, _lastScript;

    public static PortVerdict Execute(OneServerModule port, ServingModule serving, Pipeline pipeline, ClientWatches? watches)
    {
        Session session = pipeline.Session;
        if (RunsHere(port, session.Transaction!, watches?.OwnSlot ?? CommandRouting.NoSlot))
        {
            if ((session.Transaction!.Any & (Flags.Write | Flags.RunsScript)) != 0) pipeline.Written.AddOwn();
            return PortVerdict.RunsHere;
        }

        pipeline.BeginAlone();
        new QueuedCalls(port, serving, pipeline, watches).Begin();
        return PortVerdict.Taken;
    }

    private static bool RunsHere(OneServerModule port, Transaction transaction, int slot)
    {
        foreach ((CommandRow row, SavedCall call) in transaction.Calls)
        {
            if (port.RouteById[row.Id] is Route.Broadcast or Route.Channels or Route.WrittenShards || row.Has(Traits.Coordinates))
                return false;
            int next = CommandRouting.SlotOf(row, call.Words, port.Calls.KeySlots);
            if (next != CommandRouting.NoSlot && slot != CommandRouting.NoSlot && next != slot) return false;
            if (next != CommandRouting.NoSlot) slot = next;
        }

        return slot == CommandRouting.NoSlot ? port.IsServingPrimary : slot >= 0 && port.Calls.Serves(slot);
    }

    private void Begin()
    {
        if ((_session.Flags & SessionFlags.DirtyExec) != 0) Fail("EXECABORT Transaction discarded because of previous errors.");
        else if ((_session.Flags & SessionFlags.DirtyWatch) != 0 || watches is { IsInDoubt: true }) End(RawReply.NullArray(_session.Resp3));
        else if ((ExceededLimit() ?? Sort()) is { } error) Fail(error);
        else Broadcast(before: _watched.Count > 0 || _keyed.Count == 0 ? 0 : _keyed[0].Index, Transact);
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

    private string? Sort()
    {
        _lastChange = _calls.FindLastIndex(static each => each.Row.Has(ChangesNodes));
        _lastScript = _calls.FindLastIndex(each => (each.Row.Flags & Flags.RunsScript) != 0 && HasKeys(each.Row, each.Call));
        int listed = _watched.Count == 0 ? GroupedCalls.SlotOfListing(_session.Transaction!, _slots) : -1;
        (var order, CallSettings settings) = (new ExecOrder(serving, port.Roles, _session), _original);
        QueuedScripts? scripts = _lastChange >= 0 ? new QueuedScripts(port.Scripts, port.Roles) : null;
        CommandRow? usesAllKeys = null;
        for (int i = 0; i < _calls.Count; i++)
        {
            (CommandRow row, SavedCall call) = _calls[i];
            ExecStage stage = listed >= 0 && row.Has(Traits.ListsKeys) ? ExecStage.Keys : StageOf(i);
            if (order.Add(row, call, stage) is { } earlier) return PortErrors.OutOfOrder(earlier, row);
            if (_users.HasLoginInDoubt) return PortErrors.LoginInDoubt;
            _userOfCall[i] = _users.Current;
            ExecRole role = port.Roles.Of(row);
            if (stage == ExecStage.Local)
            {
                if (Allows(_users.Current, i, settings.Database) && _users.Add(row, role, call.Words, stage))
                    settings = settings.After(row, role, call.Words, serving.State.Databases.SelectableCount);
            }
            else if (Denial(i, settings.Database) is { } denial) _replies[i] = [RawReply.Error(denial)];
            else if (stage != ExecStage.Keys)
            {
                CallSettings own = (row.Flags & Flags.RunsScript) != 0 ? settings with { User = _users.OfScript } : settings;
                (row.Has(Traits.SwitchesPause) ? _pauses : _elsewhere).Enqueue((i, own));
                _users.Add(row, role, call.Words, stage);
                if (stage == ExecStage.AfterKeys && port.RouteById[row.Id] == Route.Broadcast && (row.Flags & DataFlags.Uses) != 0)
                    usesAllKeys = row;
            }
            else if (usesAllKeys is not null) return PortErrors.AllKeysInTransaction(usesAllKeys);
            else if (MergeSettings(row, call, settings) is { } conflict) return conflict;
            else if (scripts?.TryProvide(row, call.Words) == false) _replies[i] = [RawReply.Error(Scripts.NoScript)];
            else AddToTransaction(i, settings, listed);
            if (_replies[i] is null) scripts?.Add(row, call.Words);
        }

        return null;
    }

    private ExecStage StageOf(int index)
    {
        (CommandRow row, SavedCall call) = _calls[index];
        if (HasKeys(row, call) || (row.Has(Traits.NamesChannel) && index < _lastScript)) return ExecStage.Keys;
        Route route = port.RouteById[row.Id];
        bool needsPrimary = route == Route.AnyPrimary || CommandRouting.LeadsToKeys(route);
        bool isElsewhere = route is Route.Broadcast or Route.WrittenShards || (needsPrimary && !port.IsServingPrimary);
        bool precedesChange = index < _lastChange && (route == Route.Script || ShowsNode(row));
        return !isElsewhere && !precedesChange ? ExecStage.Local
            : _keyed.Count + _watched.Count == 0 ? ExecStage.BeforeKeys : ExecStage.AfterKeys;
    }

    private bool ShowsNode(CommandRow row) => port.Roles.Of(row) == ExecRole.ShowsNode;

    private bool HasKeys(CommandRow row, SavedCall call) =>
        CommandRouting.LeadsToKeys(port.RouteById[row.Id]) && CommandRouting.SlotOf(row, call.Words, _slots) != CommandRouting.NoSlot;

    // Returns an error if no settings suit both this call and the earlier ones with keys.
    private string? MergeSettings(CommandRow row, SavedCall call, CallSettings settings)
    {
        SessionFlags noTouch = settings.Flags & SessionFlags.NoTouch;
        if (port.Roles.Of(row) != ExecRole.IgnoresNoTouch && (_noTouch ??= noTouch) != noTouch) return PortErrors.MixedTouching;
        if ((row.Flags & Flags.RunsScript) != 0 || SortPatterns.NameKeys(row, call.Words, _slots))
        {
            _userOfScripts ??= _users.OfScript;
            if (_users.ChangesAfterKeys || _userOfScripts.Name != _users.OfScript.Name) return PortErrors.MixedRights;
        }

        _ofKeys = _original with
        {
            Resp3 = _ofKeys.Resp3 || settings.Resp3,
            Flags = (settings.Flags & ~SessionFlags.NoTouch) | (_noTouch ?? noTouch),
            User = _userOfScripts ?? _original.User,
        };
        return null;
    }

    private void AddToTransaction(int index, CallSettings settings, int listedSlot)
    {
        ClientCall request = CopyOf(index, settings);
        if (request.Row.Has(Traits.NamesChannel)) _messages.Add((index, request));
        else if (request.Row.Has(Traits.ListsKeys)) _keyed.Add((index, request, Plan.Of(request.Whole with { Slot = listedSlot })));
        else if (request.RunsOnCopies) _keyed.Add((index, request, Plan.Of(request.Whole)));
        else _keyed.Add((index, request, request.IsScript ? Plan.Of(port.Scripts.WithSource(_session, request)) : port.PlanOf(request)));
    }

    private ClientCall CopyOf(int index, CallSettings settings) =>
        new(_calls[index].Row, _calls[index].Call.Words, settings.Database, settings.Resp3, _slots);

    // The rights of the user may have changed since the call was queued.
    private string? Denial(int index, int database)
    {
        if (Allows(_userOfCall[index], index, database)) return null;
        (SessionUser? present, _session.User) = (_session.User, _userOfCall[index]);
        string? denial = serving.Transactions.NoPermission(_session, _calls[index].Row, _calls[index].Call.Words);
        _session.User = present;
        return denial;
    }

    private bool Allows(SessionUser user, int index, int database)
    {
        if (user.IsUnrestricted) return true;
        (SessionUser? present, _session.User, _session.Transaction!.Database) = (_session.User, user, database);
        bool isAllowed = serving.AccessControl.Allows(_session, _calls[index].Row, _calls[index].Call.Words);
        _session.User = present;
        return isAllowed;
    }

    // Whether only its own user may make a call, and not the one as which the transaction runs.
    private bool NeedsTrust(int index, ClientCall request) =>
        _userOfCall[index] != _ofKeys.User && !Allows(_ofKeys.User, index, request.Database);

    // Marks the calls whose protocol or rights differ from those of the transaction. False if there are none.
    private bool MarkExceptions()
    {
        bool hasAny = false;
        foreach (ref (int Index, ClientCall Request, Plan Plan) call in CollectionsMarshal.AsSpan(_keyed))
        {
            bool isResp2 = call.Request.IsResp3 != _ofKeys.Resp3;
            bool isTrusted = call.Request.Row.NamesAllKeys && NeedsTrust(call.Index, call.Request);
            if (isResp2) call.Plan = call.Plan.WithEach(static each => each with { IsResp2 = true });
            if (isTrusted) call.Plan = call.Plan.WithEach(static each => each with { IsTrusted = true });
            hasAny |= isResp2 || isTrusted;
        }

        return hasAny;
    }

    private void Submit(Plan plan, Action<Outcome> done) =>
        pipeline.Submit(plan, _watched, FirstDenial, done, trustsCalls: plan.Calls.Any(static call => call.IsTrusted));

    private string? FirstDenial() =>
        _keyed.Select(call => Denial(call.Index, call.Request.Database)).FirstOrDefault(static denial => denial is not null);

    private bool NeedsCopies() => _keyed.Exists(static call => call.Request.RunsOnCopies)
        || (_keyed.Exists(static call => call.Plan.Next is not null) && ReadsAfterWrite());

    // All read phases precede all writes. Names count in every database, because of MOVE and COPY.
    private bool ReadsAfterWrite()
    {
        (HashSet<string> names, HashSet<int> slots) = ([], []);
        foreach ((_, ClientCall request, Plan plan) in _keyed)
        {
            if (plan.Next is not null && request.Keys.Exists(key => slots.Contains(key.Slot) || names.Contains(key.Identity.Name)))
                return true;
            foreach (CallKey key in request.Keys.Where(request.MayWrite))
            {
                if (request.Row.NamesAllKeys || request.Row.AcrossSlots == AcrossSlots.Compute) names.Add(key.Identity.Name);
                else slots.Add(key.Slot);
            }
        }

        return false;
    }

    private void Broadcast(int before, Action then)
    {
        if (_session.IsClosing) return;
        while (_elsewhere.TryPeek(out (int Index, CallSettings Settings) next) && next.Index < before)
        {
            _elsewhere.Dequeue();
            (CommandRow row, SavedCall call) = _calls[next.Index];
            next.Settings.ApplyTo(_session, serving.State);
            if (row.MayWrite) pipeline.Written.AddAll();
            if (ShowsNode(row)) _replies[next.Index] = [RunNow(CopyOf(next.Index, next.Settings))];
            else if (TryRunElsewhere(row, call, Replied)) return;

            void Replied(byte[][] reply)
            {
                _replies[next.Index] = reply;
                Broadcast(before, then);
            }
        }

        _original.ApplyTo(_session, serving.State);
        then();
    }

    // Runs a call on this node before its reply can be written.
    private byte[] RunNow(ClientCall request)
    {
        var output = new OutputQueue(serving.State.Segments);
        serving.Dispatcher.Clock.Skip();
        serving.Dispatcher.CallForScript(_session, request.Row, request.Whole.Arguments, output);
        byte[] reply = output.ToArray();
        output.Clear();
        return reply;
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

        TransactionCall copy = port.Scripts.WithSource(_session, new ClientCall(row, call.Words, _session.Db.Index, false, _slots));
        // Within a transaction, WAIT does not block.
        if (route == Route.WrittenShards) pipeline.Written.Ask(port.EncodeTransaction([copy]), call.Words.Count - 2, replied);
        else pipeline.Calls.Send(port.Calls.AnySlot, port.Encode(copy), CallTraits.Writes, new CallTag((reply, _) => replied([reply])));
        return true;
    }

    private void Transact()
    {
        _ofKeys.ApplyTo(_session, serving.State);
        if (NeedsCopies())
        {
            TakeMessages(static message => message.Whole.Slot < 0 ? Plan.Of(message.Whole) : null);
            Submit(OnCopies(), Transacted);
            return;
        }

        // Another user may lack the right to a forwarded MULTI.
        bool hasExceptions = MarkExceptions() || _ofKeys.User != _original.User;
        Plan plan = Together();
        bool isOneCall = !hasExceptions && plan is { Next: null, Calls: [{ Slot: >= 0 }, ..] } && _watched.Count == 0
            && plan.Calls.All(call => call.Slot == plan.Calls[0].Slot && call.Database == _original.Database);
        if (isOneCall)
        {
            int slot = plan.Calls[0].Slot;
            TakeMessages(call => call.Whole.Slot < 0 || call.Whole.Slot == slot ? Plan.Of(call.Whole with { Slot = slot }) : null);
            Forward(TakeProlonging(slot) || _messages.Count > 0 ? Together() : plan);
        }
        else if (_lastScript >= 0) SubmitWithScripts(plan);
        else Submit(plan, Transacted);
    }

    private Plan Together() =>
        Plan.Together([.. _keyed.Select(static call => call.Plan)], (i, reply) => _replies[_keyed[i].Index] = reply);

    // Shards run their parts in any order. So if several nodes might publish, this one does that for all, after the commit.
    private void SubmitWithScripts(Plan plan)
    {
        int[] slots = [.. _keyed.Where(static call => call.Request.IsScript).Select(static call => call.Request.Whole.Slot).Distinct()];
        if (slots.Length == 1 && _messages.Count == 0)
        {
            Submit(plan, outcome => port.Messages.WhenDeliveredBy(slots[0], () => Transacted(outcome)));
            return;
        }

        if (port.Calls.Nodes.All(static node => node.HasVersion06Features || node.InHandshake))
        {
            foreach (ref (int Index, ClientCall Request, Plan Plan) call in CollectionsMarshal.AsSpan(_keyed))
                if (call.Request.IsScript) call.Plan = Plan.Of([call.Plan.Calls[0] with { ReturnsMessages = true }], PublishReturned);
            TakeMessages(message => Plan.Of([], _ => [RunNow(message)]));
        }

        Submit(Together(), Transacted);
    }

    private byte[][] PublishReturned(byte[][] replies)
    {
        var reader = new RespReader(replies[0]);
        byte[] reply = reader.Skip().ToArray();
        while (!reader.IsAtEnd) port.Messages.Publish(_session, reader.Text(), reader.Text(), isSharded: reader.Text() is [(byte)'1']);
        return [reply];
    }

    // A message without a plan is published with the other local calls.
    private void TakeMessages(Func<ClientCall, Plan?> planOf)
    {
        foreach ((int index, ClientCall request) in _messages)
            if (planOf(request) is { } plan) _keyed.Add((index, request, plan));
        if (_messages.Count > 0) _keyed.Sort(static (a, b) => a.Index - b.Index);
    }

    private Plan OnCopies() => port.Copies.PlanOf(_session, [.. _keyed.Select(static call => call.Request)], replies =>
    {
        for (int i = 0; i < replies.Length; i++) _replies[_keyed[i].Index] = [replies[i]];
        return [];
    });

    // A call that is there to make its transaction last keeps its place in it, where that runs on one node.
    private bool TakeProlonging(int slot)
    {
        int count = _keyed.Count;
        for (int left = _elsewhere.Count; left > 0; left--)
        {
            (int index, CallSettings settings) = _elsewhere.Dequeue();
            (CommandRow row, SavedCall call) = _calls[index];
            if (row.ProlongsTransactionWith is { } first && call.Words.Count > 1 && Ascii.EqualsIgnoreCase(call.Words[1], first))
            {
                ClientCall request = CopyOf(index, settings);
                _keyed.Add((index, request, Plan.Of(request.Whole with { Slot = slot })));
            }
            else _elsewhere.Enqueue((index, settings));
        }

        if (_keyed.Count > count) _keyed.Sort(static (a, b) => a.Index - b.Index);
        return _keyed.Count > count;
    }

    // One slot needs no locks, and is served also while it moves key by key.
    private void Forward(Plan plan)
    {
        (int slot, bool writes) = (plan.Calls[0].Slot, _keyed.Exists(static call => call.Request.Row.MayWrite));
        CallEnded ended = (all, fault) =>
        {
            byte[][] replies = RawReply.Split(all);
            string? error = RawReply.FirstError(replies) is { } first ? LosslessUtf8.GetString(RawReply.TextOf(first)) : null;
            byte[][] results = RawReply.ElementsOf(replies[^1]);
            if (writes && error is null) pipeline.Written.Add(pipeline.Calls.Replier);
            Transacted(fault.IsTimeout() ? new Outcome(OutcomeKind.TimedOut, [], error) { WrittenSlots = writes ? [slot] : [] }
                : error is not null ? new Outcome(OutcomeKind.Refused, [], error)
                : results.Length != plan.Calls.Count ? new Outcome(OutcomeKind.WatchedKeyChanged, [])
                : new Outcome(OutcomeKind.Done, plan.ReplyOf(RawReply.Pieces(results))));
        };
        pipeline.Calls.Send(slot, port.EncodeTransaction(plan.Calls), writes ? CallTraits.Writes : CallTraits.None, new CallTag(ended));
    }

    private void Transacted(Outcome outcome)
    {
        if (_session.IsClosing) return;
        _original.ApplyTo(_session, serving.State);
        if (outcome.Kind == OutcomeKind.Done) Broadcast(before: int.MaxValue, Pause);
        else if (outcome.Kind == OutcomeKind.Unknown) pipeline.End(outcome);
        else if (outcome.Kind == OutcomeKind.WatchedKeyChanged) End(RawReply.NullArray(_session.Resp3));
        else
        {
            // If calls for all shards have run, EXECABORT would not be true.
            byte[][] reply = Array.TrueForAll(_replies, static each => each is null)
                ? [RawReply.Error(PortErrors.Aborted(outcome.Error!))]
                : [RawReply.Header('*', _calls.Count), .. _replies.SelectMany(each => each ?? [RawReply.Error(outcome.Error!)])];
            Discard();
            pipeline.End(outcome, RawReply.Pieces(reply));
        }
    }

    private void Pause()
    {
        _session.Transaction!.PausesCluster = _pauses.Count > 0;
        while (_pauses.TryDequeue(out (int Index, CallSettings Settings) pause)) _elsewhere.Enqueue(pause);
        Broadcast(before: int.MaxValue, Complete);
    }

    private void Complete()
    {
        var rest = new Transaction { OtherReplies = [[RawReply.Header('*', _calls.Count)]] };
        for (int i = 0; i < _calls.Count; i++)
        {
            if (_replies[i] is { } reply)
            {
                rest.OtherReplies[^1].AddRange(reply);
                continue;
            }

            rest.Add(_calls[i].Row, _calls[i].Call, _calls[i].Row.Flags);
            rest.OtherReplies.Add([]);
        }

        if (rest.Calls.Count == 0)
        {
            End([.. rest.OtherReplies[0]]);
            return;
        }

        // If no other node was needed, the session is still in its request, and would take the next ones before the rest.
        port.Calls.Soon(() =>
        {
            if (_session.IsClosing) return;
            Transactions.ContinueWith(_session, rest);
            watches?.Forget();
            pipeline.End();
        });
    }

    private void Fail(string error) => End(RawReply.Error(error));

    private void End(params byte[][] reply)
    {
        Discard();
        pipeline.End(RawReply.Pieces(reply));
    }

    private void Discard()
    {
        _users.LogFailedLogins(serving, _session);
        serving.Monitors.FeedExec(_session);
        serving.Transactions.Discard(_session);
        watches?.Forget();
    }
}

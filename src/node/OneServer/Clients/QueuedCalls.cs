using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Keyspace;
using Hexad.Serving;

// EXEC on the port. The calls with keys are one transaction. The others cannot be a part of it, and run around it:
//
//   1. those for all shards that precede the first call with keys, if no key is watched
//   2. the transaction
//   3. the other calls for all shards, WAIT, and on a replica those that need a primary; CLIENT PAUSE is the last of these
//   4. those for the client's node, such as SELECT and PUBLISH, while the reply is written

namespace Hexad.OneServer;

/// <summary>The calls between MULTI and EXEC, on their way.</summary>
internal sealed class QueuedCalls(OneServerModule port, ServingModule serving, Pipeline pipeline, ClientWatches? watches)
{
    private readonly Session _session = pipeline.Session;
    private readonly Database _database = pipeline.Session.Db;
    private readonly List<(CommandRow Row, SavedCall Call)> _calls = pipeline.Session.Transaction!.Calls;
    private readonly KeySlots _slots = serving.State.KeySlots;
    private readonly byte[][]?[] _replies = new byte[pipeline.Session.Transaction!.Calls.Count][][];
    private readonly List<(int Index, ClientCall Request, Plan Plan)> _keyed = [];
    private readonly Queue<(int Index, int Database)> _elsewhere = new(), _pauses = new();
    private readonly List<KeyName> _watched = watches?.Keys ?? [];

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
        int database = _database.Index;
        int listed = _watched.Count == 0 ? GroupedCalls.SlotOfListing(_session.Transaction!, _slots) : -1;
        CommandRow? usesAllKeys = null;
        for (int i = 0; i < _calls.Count; i++)
        {
            (CommandRow row, SavedCall call) = _calls[i];
            Route route = port.RouteById[row.Id];
            bool hasKeys = CommandRouting.LeadsToKeys(route) && CommandRouting.SlotOf(row, call.Words, _slots) != CommandRouting.NoSlot;
            bool needsPrimary = route == Route.AnyPrimary || (CommandRouting.LeadsToKeys(route) && !hasKeys);
            bool isElsewhere = route is Route.Broadcast or Route.WrittenShards || (needsPrimary && !port.IsServingPrimary);
            if ((hasKeys || isElsewhere) && Denial(row, call, database) is { } denial)
            {
                _replies[i] = [RawReply.Error(denial)];
            }
            else if (row.Has(Traits.SelectsDatabase))
            {
                if (NumberText.TryInt64(call.Words[1], out long index) && index >= 0 && index < serving.State.Databases.SelectableCount)
                    database = (int)index;
            }
            else if (listed >= 0 && row.Has(Traits.ListsKeys))
            {
                var request = new ClientCall(row, call.Words, database, _session.Resp3, _slots);
                _keyed.Add((i, request, Plan.Of(request.Whole with { Slot = listed })));
            }
            else if (isElsewhere)
            {
                (row.Has(Traits.SwitchesPause) ? _pauses : _elsewhere).Enqueue((i, database));
                bool followsKeys = _keyed.Count > 0 || _watched.Count > 0;
                if (route == Route.Broadcast && (row.Flags & DataFlags.Uses) != 0 && followsKeys) usesAllKeys = row;
            }
            else if (hasKeys)
            {
                var request = new ClientCall(row, call.Words, database, _session.Resp3, _slots);
                if (usesAllKeys is not null) return PortErrors.AllKeysInTransaction(usesAllKeys);
                if (request.RunsOnCopies) _keyed.Add((i, request, Plan.Of(request.Whole)));
                else _keyed.Add((i, request, WithSource(row, call, database) is { } eval ? Plan.Of(eval) : port.PlanOf(request)));
            }
        }

        return null;
    }

    private TransactionCall? WithSource(CommandRow row, SavedCall call, int database) =>
        (row.Flags & Flags.RunsScript) != 0 && port.Scripts.WithSource(_session, row, call.Words, null) is { } eval
            ? eval with { Database = database }
            : null;

    // The rights of the user may have changed since the call was queued.
    private string? Denial(CommandRow row, SavedCall call, int database)
    {
        if ((_session.Flags & SessionFlags.Restricted) == 0) return null;
        _session.Transaction!.Database = database;
        return serving.Transactions.NoPermission(_session, row, call.Words);
    }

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
        while (_elsewhere.TryPeek(out (int Index, int Database) next) && next.Index < before)
        {
            _elsewhere.Dequeue();
            (CommandRow row, SavedCall call) = _calls[next.Index];
            _session.Db = serving.State.Databases[next.Database];
            if (row.MayWrite) pipeline.Written.AddAll();
            if (TryRunElsewhere(row, call, Replied)) return;

            void Replied(byte[][] reply)
            {
                _replies[next.Index] = reply;
                Broadcast(before, then);
            }
        }

        _session.Db = _database;
        then();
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

        TransactionCall copy = WithSource(row, call, _session.Db.Index)
            ?? TransactionCall.Of(CommandRouting.NoSlot, _session.Db.Index, row, call.Words);
        // Within a transaction, WAIT does not block.
        if (route == Route.WrittenShards) pipeline.Written.Ask(port.EncodeTransaction([copy]), call.Words.Count - 2, replied);
        else pipeline.Calls.Send(port.Calls.AnySlot, port.Encode(copy), CallTraits.Writes, (CallEnded)((reply, _) => replied([reply])));
        return true;
    }

    private void Transact()
    {
        Plan plan = NeedsCopies() ? OnCopies() : Together();
        bool isOneCall = plan is { Next: null, Calls: [{ Slot: >= 0 }, ..] } && _watched.Count == 0
            && plan.Calls.All(call => call.Slot == plan.Calls[0].Slot && call.Database == _database.Index);
        if (isOneCall) Forward(TakeProlonging(plan.Calls[0].Slot) ? Together() : plan);
        else pipeline.Submit(plan, _watched, Transacted);

        Plan Together() => Plan.Together([.. _keyed.Select(static call => call.Plan)], (i, reply) => _replies[_keyed[i].Index] = reply);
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
            (int index, int database) = _elsewhere.Dequeue();
            (CommandRow row, SavedCall call) = _calls[index];
            if (row.ProlongsTransactionWith is { } first && call.Words.Count > 1 && Ascii.EqualsIgnoreCase(call.Words[1], first))
            {
                var request = new ClientCall(row, call.Words, database, _session.Resp3, _slots);
                _keyed.Add((index, request, Plan.Of(request.Whole with { Slot = slot })));
            }
            else _elsewhere.Enqueue((index, database));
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
        pipeline.Calls.Send(slot, port.EncodeTransaction(plan.Calls), writes ? CallTraits.Writes : CallTraits.None, ended);
    }

    private void Transacted(Outcome outcome)
    {
        if (_session.IsClosing) return;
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
        while (_pauses.TryDequeue(out (int Index, int Database) pause)) _elsewhere.Enqueue(pause);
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
        serving.Transactions.Discard(_session);
        watches?.Forget();
    }
}

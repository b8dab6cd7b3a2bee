using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>The calls of EXEC that have keys, as one transaction. Each has the settings of its position.</summary>
internal sealed class KeyedCalls(OneServerModule port, ServingModule serving, Pipeline pipeline, QueuedCalls exec, List<KeyName> watched)
{
    private readonly Session _session = pipeline.Session;
    private readonly List<(int Index, ClientCall Request, Plan Plan)> _keyed = [];

    // PUBLISH and SPUBLISH before the last script, and calls that prolong the transaction. One that gets no plan here runs later.
    private readonly List<(int Index, ClientCall Request)> _messages = [], _prolonging = [];
    private bool _hasTriedCopies;
    private KeyMoveWait? _moveWait;

    // While the owners judge a predicted transaction: its calls as they were before that attempt.
    private (int Index, ClientCall Request, Plan Plan)[]? _beforeJudging;

    /// <inheritdoc cref="RestartableExec.SlotOf"/>
    public int? RestartableSlot { get; set; }

    public void Add(int index, ClientCall request, int listedSlot)
    {
        if (request.Row.Has(Traits.NamesChannel)) _messages.Add((index, request));
        else if (request.Row.ProlongsTransactionWith is not null) _prolonging.Add((index, request));
        else if (request.Row.Has(Traits.ListsKeys)) _keyed.Add((index, request, Plan.Of(request.Whole with { Slot = listedSlot })));
        else if (!request.IsScript) _keyed.Add((index, request, port.PlanOf(request)));
        else
        {
            TransactionCall script = port.Scripts.WithSource(request);
            _keyed.Add((index, request, Plan.Of(script with { Slot = RestartableSlot ?? script.Slot })));
        }
    }

    /// <summary>Begins the transaction. The session has its settings only meanwhile.</summary>
    public void Run()
    {
        UseCommonSettings();
        if (NeedsCopies())
        {
            PrepareForCopies();
            Submit(OnCopies(redirect: null), exec.Transacted);
        }
        else if (!HasFailingScript()) RunInPlace();
        else if (_keyed.TrueForAll(static call => call.Request is not { IsScript: true, Keys: [] })) LetOwnersJudge();
        else TryOnCopies();
    }

    private void LetOwnersJudge()
    {
        _beforeJudging = [.. _keyed];
        foreach (ref (int Index, ClientCall Request, Plan Plan) call in CollectionsMarshal.AsSpan(_keyed))
            if (call.Request.IsScript) call.Plan = call.Plan.WithEach(static each => each with { IsPredicted = true });
        RunInPlace();
    }

    private void EndJudging()
    {
        if (_beforeJudging is null) return;
        _keyed.Clear();
        _keyed.AddRange(_beforeJudging);
        _beforeJudging = null;
    }

    private void PrepareForCopies()
    {
        Take(_messages, static message => message.Whole.Slot < 0 ? Plan.Of(message.Whole) : null);
        foreach ((int index, ClientCall request, _) in _keyed) request.User = exec.SettingsAt(index).User;
    }

    private void TryOnCopies()
    {
        Invariant.That(!_hasTriedCopies);
        _hasTriedCopies = true;
        EndJudging();
        exec.UseWaitingSettings();
        port.MissingSources.Fetch(Requests(), hasAll =>
        {
            if (_session.IsClosing) return;
            if (hasAll) SubmitPredicted();
            else FallBack();
        });
    }

    private void SubmitPredicted()
    {
        UseCommonSettings();
        PrepareForCopies();
        var plan = new CopyPlan(port.Copies, _session, Requests(), TakeReplies) { Prediction = new Prediction(port) };
        Submit(plan.Begin(), outcome =>
        {
            if (plan.FallsBackAfter(outcome)) FallBack();
            else exec.Transacted(outcome);
        });
    }

    private void FallBack()
    {
        _keyed.RemoveAll(static call => call.Request.Row.Has(Traits.NamesChannel));
        UseCommonSettings();
        RunInPlace();
    }

    private void RunInPlace()
    {
        bool hasExceptions = MarkExceptions();
        Plan plan = Together();
        bool isOneCall = !hasExceptions && plan is { Next: null, Calls: [{ Slot: >= 0 }, ..] } && watched.Count == 0
            && plan.Calls.All(call => call.Slot == plan.Calls[0].Slot && call.Database == _session.Db.Index)
            && (_session.User!.IsUnrestricted || MayForward());
        // Closed keys may leave their common slot, and then need another plan.
        if (isOneCall && HasClosedKey())
        {
            AwaitClosedKeys();
            return;
        }

        if (isOneCall)
        {
            int slot = plan.Calls[0].Slot;
            Take(_messages, call => call.Whole.Slot < 0 || call.Whole.Slot == slot ? Plan.Of(call.Whole with { Slot = slot }) : null);
            Take(_prolonging, call => Plan.Of(call.Whole with { Slot = slot }));
            Forward(_messages.Count + _prolonging.Count > 0 ? Together() : plan);
            return;
        }

        port.Strains.NoteTransaction(_keyed.Select(static call => call.Request), plan, hasWatches: watched.Count > 0);
        if (_keyed.Exists(static call => call.Request.IsScript)) SubmitWithScripts(plan);
        else Submit(plan, exec.Transacted);
    }

    // The owner checks all commands of a forwarded transaction against one user.
    private bool MayForward() => _messages.Concat(_prolonging).Select(static call => call.Request.Whole)
        .Concat([ClientCall.WithoutKeys("multi"), ClientCall.WithoutKeys("exec")])
        .All(call => serving.AccessControl.Allows(_session, serving.State.Commands.Find(call.Arguments)!, call.Arguments));

    // Those of the first call. RESP3 and durability apply if any call has them, and the user is that of the scripts if they have only one.
    private void UseCommonSettings()
    {
        SessionUser usual = exec.WaitingUser;
        if (_keyed.Count > 0) exec.SettingsAt(_keyed[0].Index).Apply();
        SessionUser? ofScripts = null;
        foreach ((int index, ClientCall request, _) in _keyed)
        {
            CallSettings own = exec.SettingsAt(index);
            _session.Resp3 |= own.Resp3;
            _session.Flags &= own.Flags | ~SessionFlags.SkipsCommit;
            if (!request.Row.NamesAllKeys) ofScripts = ofScripts is null || ofScripts == own.User ? own.User : usual;
        }

        SessionUser user = ofScripts ?? _session.User!;
        _session.User = user == usual || port.Calls.Access.Exists(user) ? user : usual;
    }

    // Marks the calls whose settings differ from those that the session has now. False if there are none.
    private bool MarkExceptions()
    {
        bool hasAny = false;
        foreach (ref (int Index, ClientCall Request, Plan Plan) call in CollectionsMarshal.AsSpan(_keyed))
        {
            CallSettings own = exec.SettingsAt(call.Index);
            Plan plan = call.Plan;
            bool hasOtherRights = own.User != _session.User && !(own.User.IsUnrestricted && _session.User!.IsUnrestricted);
            if (own.Resp3 != _session.Resp3) plan = plan.WithEach(static each => each with { IsResp2 = true });
            if (((own.Flags ^ _session.Flags) & SessionFlags.NoTouch) != 0)
                plan = plan.WithEach(static each => each with { InvertsNoTouch = true });
            if (hasOtherRights) plan = As(own.User.Reference, plan);
            hasAny |= plan != call.Plan;
            call.Plan = plan;
        }

        return hasAny;

        static Plan As(string user, Plan plan) => plan.WithEach(each => each with { User = user });
    }

    private void Submit(Plan plan, Action<Outcome> done)
    {
        var common = new CallSettings(_session);
        exec.UseWaitingSettings();
        if (plan.Calls.Count + watched.Count == 0) done(new Outcome(OutcomeKind.Done, plan.ReplyOf([])));
        else pipeline.AfterOwnWrites(Begin);

        void Begin()
        {
            common.Apply();
            pipeline.Submit(plan, watched, FirstDenial, Ended, trustsCalls: plan.Calls.Any(static call => call.IsTrusted));
            exec.UseWaitingSettings();
        }

        void Ended(Outcome outcome)
        {
            if (outcome is { Kind: OutcomeKind.Refused, Error: ScriptRedirect.NeedsCopies } && _beforeJudging is not null) TryOnCopies();
            else if (!ClosedKeys.HaveRefused(outcome)) done(outcome);
            else if (!WaitsForKeyMove()) EndTimedOut();
        }
    }

    private bool HasClosedKey() => port.Calls.KeySlots.ClosedFor is not null
        && _keyed.Exists(call => call.Request.Keys.Exists(key => port.Calls.KeySlots.IsClosed(key.Name)));

    private void AwaitClosedKeys()
    {
        exec.UseWaitingSettings();
        if (!WaitsForKeyMove()) EndTimedOut();
    }

    private void EndTimedOut() => exec.Transacted(new Outcome(OutcomeKind.TimedOut, [], GroupedCalls.Closed)
    {
        WrittenSlots = [.. _keyed.Where(static call => call.Request.Row.MayWrite).SelectMany(static call => call.Request.Keys)
            .Select(static key => key.Slot)],
    });

    private bool WaitsForKeyMove() => ClosedKeys.TryWait(port, ref _moveWait, RunAfterKeyMove);

    private void RunAfterKeyMove()
    {
        if (_session.IsClosing) return;
        (int Index, ClientCall Request)[] calls =
            [.. _keyed.Select(static call => (call.Index, call.Request)).Except(_messages).Except(_prolonging)];
        _keyed.Clear();
        (_hasTriedCopies, _beforeJudging) = (false, null);
        if (RestartableSlot is { } former)
            RestartableSlot = RestartableExec.SlotOf(port, serving.ScriptFlags, _session.Transaction!) ?? former;
        int listedSlot = GroupedCalls.SlotOfListing(_session.Transaction!, port.Calls.KeySlots);
        foreach ((int index, ClientCall refused) in calls)
        {
            ClientCall request = ClosedKeys.Regrouped(port, refused);
            bool hasLostGroup = request.Row.Has(Traits.ListsKeys) && listedSlot < 0;
            if ((hasLostGroup ? GroupedCalls.Closed : ClosedKeys.RefusalOf(port, request)) is { } error)
            {
                exec.Transacted(new Outcome(OutcomeKind.Refused, [], error));
                return;
            }

            Add(index, request, listedSlot);
        }

        Run();
    }

    private string? FirstDenial() => _keyed.Select(call => exec.Denial(call.Index)).FirstOrDefault(static denial => denial is not null);

    private bool NeedsCopies() => _keyed.Exists(static call => call.Request.RunsOnCopies)
        || (RestartableSlot is null && _keyed.Exists(static call => call.Request is { IsScript: true, Keys: [] }))
        || (_keyed.Exists(static call => call.Plan.Next is not null) && ReadsAfterWrite());

    // Copies begin with a key. A transaction without any starts again when a script names one.
    private bool HasFailingScript()
    {
        if (_keyed.TrueForAll(static call => call.Request.Keys is [])) return false;
        foreach ((_, ClientCall request, _) in _keyed)
            if (port.ScriptFailures.Predicts(request.Row, request.Whole.Arguments)) return true;
        return false;
    }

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

    private Plan Together() =>
        Plan.Together([.. _keyed.Select(static call => call.Plan)], (i, reply) => exec.Replies[_keyed[i].Index] = reply);

    // Shards run their parts in any order. So if several nodes might publish, this one does that for all, after the commit.
    private void SubmitWithScripts(Plan plan)
    {
        int[] slots = [.. _keyed.Where(static call => call.Request.IsScript).Select(static call => call.Request.Whole.Slot).Distinct()];
        if (slots.Length == 1 && _messages.Count == 0)
        {
            Submit(plan, outcome => port.Messages.WhenDeliveredBy(slots[0], () => exec.Transacted(outcome)));
            return;
        }

        foreach (ref (int Index, ClientCall Request, Plan Plan) call in CollectionsMarshal.AsSpan(_keyed))
            if (call.Request.IsScript) call.Plan = Plan.Of([call.Plan.Calls[0] with { ReturnsMessages = true }], PublishReturned);
        Take(_messages, message => Plan.Of([], _ => [exec.RunNow(message.Row, message.Whole.Arguments)]));
        Submit(Together(), exec.Transacted);
    }

    private byte[][] PublishReturned(byte[][] replies)
    {
        var reader = new RespReader(replies[0]);
        byte[] reply = reader.Skip().ToArray();
        while (!reader.IsAtEnd) port.Messages.Publish(_session, reader.Text(), reader.Text(), isSharded: reader.Text() is [(byte)'1']);
        return [reply];
    }

    private void Take(List<(int Index, ClientCall Request)> calls, Func<ClientCall, Plan?> planOf)
    {
        foreach ((int index, ClientCall request) in calls)
            if (planOf(request) is { } plan) _keyed.Add((index, request, plan));
        if (calls.Count > 0) _keyed.Sort(static (a, b) => a.Index - b.Index);
    }

    private Plan OnCopies(ScriptRedirect? redirect) => port.Copies.PlanOf(_session, Requests(), redirect, TakeReplies);

    private ClientCall[] Requests() => [.. _keyed.Select(static call => call.Request)];

    private byte[][] TakeReplies(byte[][] replies)
    {
        for (int i = 0; i < replies.Length; i++) exec.Replies[_keyed[i].Index] = [replies[i]];
        return [];
    }

    // A script in MULTI waits for no lock, so only a prediction redirects it around one.
    private void Redirected(ScriptRedirect redirect)
    {
        pipeline.Calls.EndRedirected();
        if (ReferenceEquals(redirect, ClientCalls.KeysSplit)) RunAfterKeyMove();
        else if (_beforeJudging is not null || (redirect.Kind == RedirectKind.AroundLock && !_hasTriedCopies)) TryOnCopies();
        else Submit(OnCopies(redirect), exec.Transacted);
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
            exec.Transacted(fault.IsTimeout() ? new Outcome(OutcomeKind.TimedOut, [], error) { WrittenSlots = writes ? [slot] : [] }
                : error is not null ? new Outcome(OutcomeKind.Refused, [], error)
                : results.Length != plan.Calls.Count ? new Outcome(OutcomeKind.WatchedKeyChanged, [])
                : new Outcome(OutcomeKind.Done, plan.ReplyOf(RawReply.Pieces(results))));
        };
        CallTraits traits = CallTraits.FollowsSplit | (writes ? CallTraits.Writes : CallTraits.None);
        if (RestartableSlot is not null) traits |= CallTraits.FollowsRedirect;
        if (RestartableSlot is not null && !_hasTriedCopies) traits |= CallTraits.AvoidsLocks;
        if (_beforeJudging is not null) traits |= CallTraits.FollowsRedirect | CallTraits.AvoidsLocks | CallTraits.IsPredicted;
        var tag = new CallTag(ended) { Redirected = Redirected };
        pipeline.Calls.Send(slot, port.EncodeTransaction(plan.Calls), traits, tag);
        exec.UseWaitingSettings();
    }
}

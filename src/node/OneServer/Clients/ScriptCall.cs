// A client's script that runs on copies, or has to start again (see ScriptRedirect). It keeps its place in the pipeline:
//
//   Alone ─▶ Forwarded ◀─▶ Redirected, and from each to its end
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>Takes a script from one run to the next.</summary>
internal sealed class ScriptCall
{
    private readonly OneServerModule _port;
    private readonly Pipeline _pipeline;
    private readonly CallTag _tag;
    private ClientCall _request;
    private KeyMoveWait? _moveWait;
    private State _state;
    private int _runCount;
    private double[] _randomNumbers = [];

    // While the owner of a slot judges a run: the keys that have led there.
    private byte[][]? _foundKeys;

    private ScriptCall(OneServerModule port, Pipeline pipeline, ClientCall request, CallTag tag, State state) =>
        (_port, _pipeline, _request, _tag, _state) = (port, pipeline, request, tag with { Redirected = Redirected }, state);

    private enum State
    {
        /// <summary>The session waits for it.</summary>
        Alone,
        Forwarded,

        /// <summary>It is the oldest of the client's forwarded calls, and the others wait for it.</summary>
        Redirected,
    }

    /// <summary>Begins a script with keys in several slots, or one that this node has redirected.</summary>
    public static void Begin(OneServerModule port, Pipeline pipeline, ClientCall request, ScriptRedirect? redirect)
    {
        var call = new ScriptCall(port, pipeline, request, CallTag.Of(pipeline.WantsReply, request.Row.MayWrite), State.Alone);
        pipeline.BeginAlone();
        if (redirect is null) call.RunOnCopies(CopyPurpose.DeclaredKeys, redirect: null);
        else call.Follow(redirect);
    }

    /// <summary>Takes over a script whose first run was forwarded like any call.</summary>
    public static ScriptCall OfForwarded(OneServerModule port, Pipeline pipeline, ClientCall request, CallTag tag) =>
        new(port, pipeline, request, tag, State.Forwarded);

    /// <summary>The owner of its slot has ended its run.</summary>
    public void Redirected(ScriptRedirect redirect)
    {
        Invariant.That(_state == State.Forwarded);
        _state = State.Redirected;
        Follow(redirect);
    }

    // A script that chooses its first key at random could go from slot to slot for ever.
    private void Follow(ScriptRedirect redirect)
    {
        bool hasKeys = _request.Keys.Count + redirect.Keys.Length > 0;
        (byte[][]? foundKeys, _foundKeys) = (_foundKeys, null);
        _randomNumbers = redirect.RandomNumbers;
        if (redirect.Kind == RedirectKind.AroundLock && foundKeys is not null) TryOnCopiesBefore(redirect.Slot, foundKeys);
        else if (redirect.Kind == RedirectKind.AroundLock)
        {
            bool hasSource = !_request.Row.Has(Traits.NamesScript) || Source() is not null;
            if (ScriptFailures.IsPrediction(redirect, _request)) _port.MissingSources.Fetch([_request], TryOnCopies);
            else if (hasKeys && hasSource) RunOnCopies(CopyPurpose.AroundLock, redirect);
            else RunInSlot(redirect.Slot, CallTraits.None);
        }
        else if (redirect.Kind == RedirectKind.ToSlot && _runCount < ScriptRedirect.MaxRuns)
            MoveToSlot(redirect.Slot, redirect.Keys);
        else if (hasKeys) RunOnCopies(CopyPurpose.AnyKeys, redirect);
        else End(new Outcome(OutcomeKind.Refused, [], CopyErrors.KeysKeepChanging));
    }

    private void RunOnCopies(CopyPurpose purpose, ScriptRedirect? redirect)
    {
        var plan = new CopyPlan(_port.Copies, _pipeline.Session, [_request], static replies => replies)
        {
            Purpose = purpose,
            Random = new RecordedRandom(_randomNumbers),
        };
        if (redirect is not null) plan.Keys.Add(redirect.Keys, _request.Database, _port.Copies.MayWrite(_request));
        _pipeline.Submit(_request, plan.Begin(), outcome =>
        {
            if (HandlesClosedKey(outcome)) return;
            if (_pipeline.Session.IsClosing) End(outcome);
            else if (plan.NextSlot is { } slot) MoveToSlot(slot, []);
            else if (purpose == CopyPurpose.AroundLock && outcome.Kind == OutcomeKind.Refused && !plan.WasKilled)
                RunInSlot(redirect!.Slot, CallTraits.None);
            else End(outcome);
        });
    }

    // The slot is not that of its declared keys, so only its name predicts a failure.
    private void MoveToSlot(int slot, byte[][] foundKeys)
    {
        _foundKeys = _request.Keys.Count + foundKeys.Length == 0 ? null : foundKeys;
        bool isPredicted = _foundKeys is not null && _port.ScriptFailures.PredictsRedirected(_request);
        RunInSlot(slot, CallTraits.AvoidsLocks | (isPredicted ? CallTraits.IsPredicted : CallTraits.None));
    }

    private void TryOnCopiesBefore(int slot, byte[][] foundKeys) =>
        _port.MissingSources.Fetch([_request], hasSource => TryOnCopiesBefore(slot, foundKeys, hasSource));

    private void TryOnCopiesBefore(int slot, byte[][] foundKeys, bool hasSource)
    {
        if (_pipeline.Session.IsClosing) return;
        if (!hasSource)
        {
            RunInSlot(slot, CallTraits.None);
            return;
        }

        var plan = new CopyPlan(_port.Copies, _pipeline.Session, [_request], static replies => replies)
        {
            Purpose = CopyPurpose.AnyKeys,
            Random = new RecordedRandom(_randomNumbers),
            FallbackSlot = slot,
        };
        if (foundKeys.Length > 0) plan.Keys.Add(foundKeys, _request.Database, _port.Copies.MayWrite(_request));
        _pipeline.Submit(_request, plan.Begin(), outcome =>
        {
            if (HandlesClosedKey(outcome)) return;
            bool hasLeftSlot = plan.HasLeftFallbackSlot;
            if (hasLeftSlot) _port.ScriptFailures.ConfirmRedirected(_request);
            bool fallsBack = outcome.Kind == OutcomeKind.Refused && !hasLeftSlot && !plan.WasKilled && !_pipeline.Session.IsClosing;
            if (fallsBack) RunInSlot(slot, CallTraits.None);
            else End(outcome);
        });
    }

    private void TryOnCopies(bool hasSource)
    {
        if (_pipeline.Session.IsClosing) return;
        if (!hasSource)
        {
            RunInSlot(_request.Whole.Slot, CallTraits.None);
            return;
        }

        var plan = new CopyPlan(_port.Copies, _pipeline.Session, [_request], static replies => replies)
        {
            Purpose = CopyPurpose.AnyKeys,
            Random = new RecordedRandom(_randomNumbers),
            Prediction = new Prediction(_port),
        };
        _pipeline.Submit(_request, plan.Begin(), outcome =>
        {
            if (HandlesClosedKey(outcome)) return;
            if (plan.FallsBackAfter(outcome)) RunInSlot(_request.Whole.Slot, CallTraits.None);
            else End(outcome);
        });
    }

    private bool HandlesClosedKey(Outcome outcome)
    {
        if (!ClosedKeys.HaveRefused(outcome)) return false;
        if (ClosedKeys.TryWait(_port, ref _moveWait, BeginAfterKeyMove)) return true;
        // What the client has sent behind a write must not run without it.
        End(new Outcome(OutcomeKind.TimedOut, [], outcome.Error) { WrittenSlots = _tag.Writes ? [_port.Calls.AnySlot] : [] });
        return true;
    }

    private void BeginAfterKeyMove()
    {
        if (_pipeline.Session.IsClosing) return;
        (_request, _runCount) = (ClosedKeys.Regrouped(_port, _request), 0);
        if (_request.RunsOnCopies) RunOnCopies(CopyPurpose.DeclaredKeys, redirect: null);
        else RunInSlot(_request.Whole.Slot >= 0 ? _request.Whole.Slot : _port.Calls.AnySlot, CallTraits.AvoidsLocks);
    }

    private void RunInSlot(int slot, CallTraits traits)
    {
        Invariant.That(_state != State.Forwarded);
        bool wasAlone = _state == State.Alone;
        (_state, _runCount) = (State.Forwarded, _runCount + 1);
        traits |= _pipeline.TraitsOf(_request.Row.MayWrite) | CallTraits.FollowsRedirect;
        traits |= slot == _request.Whole.Slot ? CallTraits.FollowsSplit : CallTraits.IgnoresDeclaredKeys;
        if (wasAlone)
        {
            _pipeline.Calls.Send(slot, _port.Encode(_request.Whole), traits, _tag, Source());
            _pipeline.End();
        }
        else _pipeline.Calls.ResendRedirected(slot, traits, _tag);
    }

    private ScriptSource? Source() => _port.Scripts.Use(_request.Row, _request.Whole.Arguments);

    // Scripts that are queued behind it must not overtake its messages.
    private void End(Outcome outcome)
    {
        Invariant.That(_state != State.Forwarded);
        if (_state == State.Alone) _pipeline.End(outcome);
        else if (_pipeline.PublishedTo <= _port.Calls.DeliveredMessages) _pipeline.EndRedirected(_tag, outcome);
        else _port.Messages.WhenDelivered(() => _pipeline.EndRedirected(_tag, outcome));
    }
}

// A script, or a transaction with all its scripts: nothing else happens to the data between its first call and its last.
//
// A long script lets inputs in (LongScripts), and these change the node: its clock, its conditions, the routing table. The run does not see
// that. It keeps the view that the node had when it began, so each of its calls passes the same check as that of a short script:
//
//   Begin ─▶ calls ─▶ BeforeInputs: the present ─▶ inputs ─▶ AfterInputs: the view again ─▶ calls ─▶ End: the present
//
// What the cluster has decided meanwhile about the role and the keys is carried out after the run, and clients wait for that.
//
// A run ends whole, or leaves nothing:
//
//   TryKill    it has not written       the rest is skipped
//   Discard    another node leads       its writes are not propagated, and the node drops its data
//   Abandon    the node ends            its writes are not propagated, and nothing looks at the data again
using System;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Serving;

/// <summary>The script or transaction that runs, and its view of the node.</summary>
public sealed class AtomicRun(NodeState node, ServingModule serving)
{
    private readonly PauseSwitch _pause = new(serving.Pause, "script_ended");
    private Session? _caller;
    private int _depth;
    private MonotonicMs _beganAt;
    private (StepTime Time, uint Conditions) _view;
    private StepTime _latest;
    private bool _isDiscarded;

    /// <summary>A run that has let inputs in has ended. The node may have lost its role meanwhile.</summary>
    public event Action? Ended;

    /// <summary>The data has writes that were not propagated, and must go now.</summary>
    public event Action? Discarded;

    /// <summary>The routing table in the view; null outside cluster mode.</summary>
    public IOwnershipWatch? Ownership { get; set; }

    /// <summary>Whether there is a run.</summary>
    public bool IsRunning => _depth > 0;

    /// <summary>Whether it has called a command that may change data.</summary>
    public bool HasWritten { get; private set; }

    /// <summary>Whether one of its scripts has published a message.</summary>
    public bool HasPublished { get; private set; }

    /// <summary>Why it must end at once; null while it may go on.</summary>
    public string? StopReason { get; private set; }

    /// <summary>Whether the node ends with a part of a run in its data.</summary>
    public bool IsAbandoned { get; private set; }

    /// <summary>How long it has been running, while inputs are delivered.</summary>
    public long DurationMs => node.Now.Monotonic - _beganAt;

    /// <summary>When its scripts let inputs in next, by the ticks of the host; null before its first script.</summary>
    internal long? InputsDueNs { get; set; }

    private bool HasLetInputsIn { get; set; }

    /// <summary>A transaction or a script begins. A script within a transaction is a part of its run.</summary>
    public void Begin(Session caller)
    {
        if (_depth++ > 0) return;
        if (!ReferenceEquals(_caller, caller)) _caller = caller;
        _beganAt = node.Now.Monotonic;
    }

    /// <summary>It calls a command that may change data.</summary>
    public void Writes() => HasWritten = true;

    /// <summary>One of its scripts publishes a message.</summary>
    public void Publishes() => HasPublished = IsRunning;

    /// <summary>Skips the rest of a transaction that has had no effect, and starts again elsewhere.</summary>
    public void SkipRest()
    {
        Invariant.That(IsRunning && !HasWritten && !HasPublished);
        StopReason ??= "The transaction starts again";
    }

    /// <summary>The transaction or script has ended, and its writes are propagated next.</summary>
    public void End()
    {
        Invariant.That(_depth > 0);
        if (--_depth > 0) return;
        if (HasLetInputsIn) Return();
        (HasWritten, HasPublished, InputsDueNs, StopReason) = (false, false, null, null);
    }

    /// <summary>Ends the run of a client, unless it has written.</summary>
    public bool TryKill(string reason)
    {
        Invariant.That(serving.LongScripts.IsServing);
        if (HasWritten || !_caller!.IsClient) return false;
        StopReason ??= reason;
        return true;
    }

    /// <summary>Ends the run of a primary that has been replaced. Its writes go, with all other data.</summary>
    public void Discard(string reason)
    {
        Invariant.That(serving.LongScripts.IsServing);
        (StopReason, _isDiscarded) = (reason, true);
    }

    /// <summary>Ends the run of a node that exits without saving.</summary>
    public void Abandon()
    {
        Invariant.That(serving.LongScripts.IsServing);
        (StopReason, IsAbandoned) = ("The server shuts down", true);
    }

    /// <summary>Inputs will be delivered: they see the node as it is.</summary>
    internal void BeforeInputs()
    {
        _view = (node.Now, node.Conditions);
        HasLetInputsIn = true;
        node.ApplyPostponed();
        Ownership?.BeforeInputs(serving.Dispatcher.Clock.IterationNs);
    }

    /// <summary>Inputs have been delivered: the run goes on with its view.</summary>
    internal void AfterInputs()
    {
        Ownership?.AfterInputs();
        _latest = node.Now;
        node.SetClock(_view.Time);
        node.PostponeChangesSince(_view.Conditions);
    }

    /// <summary>What had to wait for the end of a run has been carried out.</summary>
    internal void Settled()
    {
        if (!IsAbandoned && _pause.Scope != PauseScope.None) _pause.End();
    }

    // Back to the present.
    private void Return()
    {
        bool mayBeLost = Ownership?.End() == true && HasWritten, isDiscarded = _isDiscarded;
        (HasLetInputsIn, _isDiscarded, StopReason) = (false, false, null);
        node.ApplyPostponed();
        if (_latest.MonotonicUs > node.Now.MonotonicUs) node.SetClock(_latest);
        // The client must not take its writes for done, as after a partition.
        if (mayBeLost || ((isDiscarded || IsAbandoned) && _caller!.IsClient)) serving.Sessions.Close(_caller!, CloseMode.Now);
        if (isDiscarded || IsAbandoned) serving.Services.Propagation.Clear();
        if (isDiscarded && !IsAbandoned)
        {
            serving.Commit.FailUncommitted();
            Discarded?.Invoke();
        }

        if (IsAbandoned || serving.LongScripts.HasEffects) _pause.Begin(PauseScope.Everything, new MonotonicMs(long.MaxValue));
        Ended?.Invoke();
    }
}

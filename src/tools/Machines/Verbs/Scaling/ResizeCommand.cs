using System.Linq;

using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Stores a <see cref="Resize"/> in the goal, and watches the manager carry it out.</summary>
internal sealed class ResizeCommand(CommandLine line, ScaleObservation observation)
{
    private const int PatienceMs = 300_000, NextRoundMs = 3000, PollEveryMs = 200;

    private readonly ClusterLog _log = ScaleOutput.LogOf(line);

    public int Run(ResizeRequest request)
    {
        var plan = new ResizePlan(observation, request);
        return Carry(plan.Proposal(), plan.Change);
    }

    public int Cancel()
    {
        Resize resize = observation.State.Goal.Resize
            ?? throw new MachineException("No change of size is under way. To go back after one, name the former size.");
        if (!resize.IsUnderWay) return Carry(new ScaleProposal(["The change has been undone already."], []), null);
        Resize undoing = (resize.State == ResizeState.Applying ? resize.Undo(UndoCause.Canceled) : resize) with
        {
            AllowsEviction = resize.AllowsEviction || line.Has(ScaleVerb.AllowEviction),
        };
        var back = new ResizeRequest(null, null, null) { AllowsEviction = undoing.AllowsEviction };
        Finding[] refusals = [.. new SizeRefusals(observation, undoing.AppliedTo(observation.Size), back).OfData()];
        return Carry(new ScaleProposal([$"Back to:  {ScaleObservation.Describe(resize.From)}"], refusals)
        {
            Results = [ScaleOutput.ResultOf("present", observation.Size), ScaleOutput.ResultOf("target", resize.From)],
        }, undoing);
    }

    private int Carry(ScaleProposal proposal, Resize? change)
    {
        if (proposal.Refusals is [{ Code: FindingCode.DataTooLarge }] && observation.CanEvict)
        {
            ScaleOutput.Print(line, proposal);
            return _log.Fail(LossCheck.Decline(_log, LossCode.TargetEvicts, "The cache would evict keys.", ScaleVerb.AllowEviction));
        }

        if (proposal.Refusals.Count > 0 || line.Has(ScaleVerb.DryRun)) return ScaleOutput.Show(line, proposal);
        ScaleOutput.Print(line, proposal with { Warnings = [] });
        Consent.Require(line, [.. proposal.Warnings.Select(warning => warning == ResizePlan.Eviction
            ? new Loss(LossCode.TargetEvicts, warning, ScaleVerb.AllowEviction, IsAccepted: true)
            : line.Outage(LossCode.RiskyResize, warning))]);
        line.ShowProgress("Changing the size");
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        node.RequireCluster();
        ManagedCluster cluster = node.Manage(_log);
        if (change is { State: ResizeState.Applying } && observation.DropsCopiesInOutage(change.To)) return DropCopies(cluster, change.To);
        if (change is { State: ResizeState.Applying } && change != observation.State.Goal.Resize)
            OperationGate.Guard(line, node, ClusterOperations.KindOf(observation.Size, change.AppliedTo(observation.Size)), cluster);
        if (cluster.Amend(goal => Amended(goal, change)))
        {
            if (change is null) _log.Line("There is nothing to change.");
            else Await(cluster, node, change);
            // Until the manager's next round, status would report work. Other work than this is no reason to fail.
            _ = Polling.Until(IsManagerIdle, NextRoundMs, PollEveryMs);
        }

        return ScaleOutput.ExitCodeOf(_log);
    }

    private int DropCopies(ManagedCluster cluster, ClusterSize size)
    {
        if (cluster.Amend(goal => goal.Replicas == size.Replicas ? goal : Amended(goal, null) is { } unchanged
            ? unchanged with { Replicas = size.Replicas } : null))
        {
            _log.Line($"The cluster keeps {size.Copies} copies of each shard. Further ones go when all machines are up or drained.");
            RecoveryCheck.Run(line);
        }

        return ScaleOutput.ExitCodeOf(_log);
    }

    // Each node shows its own copy of the status.
    private bool IsManagerIdle() => QuickCalls.Ask(line.Machine, NodeSession.AllNodesOf(line.Machine), NextRoundMs, ["INFO", "facts"])
        .Values.All(static replies => ManagerStatus.In(new InfoFields(replies[0].Text))?.Phase == ManagerPhase.Idle);

    private ClusterGoal? Amended(ClusterGoal goal, Resize? change)
    {
        ClusterGoal seen = observation.State.Goal;
        // The first is an attempt whose reply was lost, and the second a command that only waits for an earlier one.
        if (change is not null && (goal.Resize == change || seen.Resize == change)) return goal;
        bool isAsSeen = goal.Resize == seen.Resize && (goal.IsResizing || goal.Replicas == seen.Replicas)
            && goal.Addresses.SequenceEqual(seen.Addresses) && !goal.IsDividing;
        if (isAsSeen) return goal with { Resize = change, FormerShards = change is { ChangesLayout: true } ? 0 : goal.FormerShards };
        _log.Fail("The cluster has changed since it was examined. Repeat the command.");
        return null;
    }

    private void Await(ManagedCluster cluster, NodeSession node, Resize change)
    {
        // Without a quorum, a node's copy of the goal may be from before the change.
        ClusterGoal? committed = null;
        bool HasEnded(ManagedState seen) =>
            !seen.Goal.IsResizing && (committed = MachineFacts.TryRead(node.Facts.Read)?.Goal) is { IsResizing: false };

        if (!cluster.Await(HasEnded, PatienceMs) || cluster.Read() is not { } state) return;
        var size = ClusterSize.Of(committed!, state.Cluster);
        string outcome = $"The cluster has {ScaleObservation.Describe(size)}.";
        if (change.State == ResizeState.Applying && committed!.Resize is { } undone)
            _log.Fail($"The change was undone, since {undone.CauseText}. {outcome}");
        else if (size == change.AppliedTo(size)) _log.Line(outcome);
        else _log.Fail($"Another command has canceled the change, or has come after it. {outcome}");
    }
}

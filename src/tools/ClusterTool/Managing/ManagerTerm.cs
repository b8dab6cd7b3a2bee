using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The rounds of a manager for as long as it is active and has a quorum.</summary>
internal sealed class ManagerTerm(Func<Credentials> credentials, CommandText commands, Action<string> print) : IDisposable
{
    private const int MeasurementMs = 60_000;
    private const string CopierName = "hexad-manager";

    private readonly NodeWatch _watch = new(credentials);
    private readonly Dictionary<string, long[]?> _slotBytes = [];
    private long _measuredMs;
    private ManagedReconciler? _manager;

    /// <summary>Decides and acts once. Null if the decision was outdated before it was committed.</summary>
    /// <exception cref="FactsException">The shard of slot 0 commits nothing.</exception>
    public Decision? Round(ClusterFacts facts, string leaderId, CancellationToken token)
    {
        Dictionary<string, string> entries = facts.Read(ClusterGoal.Prefix);
        if (ClusterGoal.Parse(entries.GetValueOrDefault(ClusterGoal.Entry)) is not { } goal || goal.IsPaused(Ambient.UnixMs)) return null;
        if (goal.SlotsHeldUntilUnixMs <= Ambient.UnixMs) goal = goal with { SlotsHeldUntilUnixMs = 0 };
        var stored = ManagerStatus.Parse(entries.GetValueOrDefault(ManagerStatus.Entry));
        _manager ??= new ManagedReconciler(stored?.LostIds ?? [], commands);
        string stepId = Convert.ToHexStringLower(Ambient.RandomBytes(12));
        Decision decision = Decide(goal, leaderId, new Fence(ManagerStatus.StepEntry, stepId));
        ManagerStatus status = ManagerStatus.Of(decision, Ambient.UnixMs) with { LostIds = _manager.LostIds };
        if (decision is Done or Wait && stored is not null && (status with { UnixMs = stored.UnixMs }).Encode() == stored.Encode()
            && Math.Abs(status.UnixMs - stored.UnixMs) < ManagerStatus.RenewalMs) return decision;

        Dictionary<string, string?> values = new() { [ManagerStatus.Entry] = status.Encode(), [ManagerStatus.StepEntry] = stepId };
        if (decision is GoalChange change) values[ClusterGoal.Entry] = change.Goal.Encode();
        if (token.IsCancellationRequested || !facts.TryAmend(values, ManagedCluster.Unchanged(entries))) return null;
        print($"{status.Phase}: {status.Text}");
        if (decision is Step step) _manager.Attempted(step, Take(step, token), Ambient.NowMs);
        return decision;
    }

    public void Dispose() => _watch.Dispose();

    private Decision Decide(ClusterGoal goal, string leaderId, Fence fence)
    {
        Membership survey = _watch.Survey(goal.Addresses);
        if (!survey.Cluster.Responds(leaderId))
            return new Wait(WaitReason.MissingAnswer, "the manager does not reach its own node at the address that the goal has");
        Decision decision = _manager!.Next(goal, survey, fence, Ambient.NowMs);
        if (decision is not NeedsSlotBytes) return decision;
        if (Ambient.NowMs - _measuredMs > MeasurementMs) _slotBytes.Clear();
        survey = new Membership([.. goal.Addresses], [.. survey.Listed.Union(survey.Members).Select(Measure)]);
        decision = _manager.Next(goal, survey, fence, Ambient.NowMs);
        return decision is NeedsSlotBytes ? new Wait(WaitReason.MissingAnswer, "the memory of some slots is unknown") : decision;
    }

    private ObservedNode Measure(ObservedNode node)
    {
        if (node.Serves && _slotBytes.GetValueOrDefault(node.Id) is null)
        {
            long[] bytes = new long[Layout.SlotCount];
            (_slotBytes[node.Id], _measuredMs) = (SlotLoads.TryRead(To(node.Id), inBytes: true, bytes) ? bytes : null, Ambient.NowMs);
        }

        return node with { SlotBytes = _slotBytes.GetValueOrDefault(node.Id) };
    }

    private (Order, string)? Take(Step step, CancellationToken token)
    {
        var quiet = ClusterLog.Quiet();
        foreach (ClusterNode node in _watch.Nodes) node.ReportTo(quiet);
        var request = new ClusterRequest { Command = "manage", Credentials = credentials() };
        var runner = new StepRunner(request, quiet, _watch.Nodes, order => Import(order, quiet, token));
        // The connections stay in use, and keep their short timeout. The next round sees what has become of a slow command.
        if (step.Orders.FirstOrDefault(order => !runner.Run(order with { ReplyTimeoutMs = null })) is not { } failed) return null;
        string error = string.Join(' ', quiet.Report.Errors);
        print($"Failed: {error}");
        return (failed, error);
    }

    private bool Import(Order order, ClusterLog quiet, CancellationToken token)
    {
        (ClusterNode source, ClusterNode target) = (To(order.Arguments[0]), To(order.Address));
        if (target.Slots.Count == 0 && !CopyFunctions(source, target)) return false;
        if (!target.Ask(out Reply id, [.. order.Arguments.Skip(1)])) return false;
        _slotBytes.Remove(source.Id);
        _slotBytes.Remove(target.Id);
        Reply? task = null;
        // The nodes end the move themselves, also if one of them is lost.
        Polling.Until(() => token.IsCancellationRequested || !target.Ask(out Reply tasks, "CLUSTER", "MIGRATION", "STATUS", "ID", id.Text)
            || (task = tasks.Elements is [var only] ? only : null) is null || SlotImport.IsOver(State()), int.MaxValue);
        if (State() == "completed" || token.IsCancellationRequested) return true;
        quiet.Bad($"The move has not completed: {task?.Find("last_error")?.Text}");
        return false;

        string State() => task?.Find("state")?.Text ?? "";
    }

    // FUNCTION RESTORE has no fence. So each manager closes the connections of earlier ones, which could restore old code later.
    private static bool CopyFunctions(ClusterNode source, ClusterNode target) =>
        target.Do("CLIENT", "SETNAME", CopierName) && target.Do("CLIENT", "KILL", "NAME", CopierName) && target.LoadView()
        && (target.Slots.Count > 0 || ScaleCommand.CopyFunctions(source, target));

    private ClusterNode To(string name) => _watch.Nodes.First(node => node.Id == name || node.Address == name);
}

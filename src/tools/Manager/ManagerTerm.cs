using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Manager;

/// <summary>The rounds of a manager for as long as it is active and has a quorum.</summary>
internal sealed class ManagerTerm(Credentials credentials, CommandText commands, Action<string> print) : IDisposable
{
    private const int MeasurementMs = 60_000, WatchEveryMs = 2_000;
    private const string CopierName = "hexad-manager";

    // Only the nodes of a single shard read and write it.
    private const string ObservedCallsEntry = "observed-calls";

    private readonly NodeWatch _watch = new(credentials);
    private readonly Dictionary<string, long[]?> _slotBytes = [];
    private long _measuredMs;
    private ManagedReconciler? _manager;

    /// <summary>Whether the last round has seen a node that keeps keys closed for a move.</summary>
    public bool HasSeenKeyMove { get; private set; }

    /// <summary>Decides and acts once. Null if the decision was outdated before it was committed.</summary>
    /// <exception cref="FactsException">The shard of slot 0 commits nothing.</exception>
    public Decision? Round(ClusterFacts facts, ClusterClock clock, string leaderId, CancellationToken token)
    {
        Dictionary<string, string> entries = facts.Read(ClusterGoal.Prefix);
        if (ClusterGoal.Parse(entries.GetValueOrDefault(ClusterGoal.Entry)) is not { } goal || goal.IsPaused(clock.UnixMs)) return null;
        goal = goal.WithoutExpiredHolds(clock.UnixMs);
        var stored = ManagerStatus.Parse(entries.GetValueOrDefault(ManagerStatus.Entry));
        _manager ??= new ManagedReconciler(stored?.LostIds ?? [], commands);
        string stepId = Convert.ToHexStringLower(Ambient.RandomBytes(12));
        var fence = new StepFence(ManagerStatus.StepEntry, stepId);
        Decision decision = Decide(goal, Roster.Parse(entries.GetValueOrDefault(Roster.Entry)), leaderId, fence);
        Dictionary<string, string?> values = new() { [ManagerStatus.StepEntry] = stepId };
        if (decision is GoalChange change
            && GoalAmendment.Add(values, entries[ClusterGoal.Entry], change.Goal, credentials) is { } refusal)
            decision = new Wait(WaitReason.RefusedGoal, refusal);
        if (decision is GoalChange { Goal.Division.Stage: DivisionStage.Spreading }) values[ObservedCallsEntry] = null;
        if (decision is Step { Intent: Intent.SetMemory memory } && goal.Resize is { ChangesMemory: true })
            values[Resize.MemoryEntry] = $"{memory.LimitBytes}";
        ManagerStatus status = ManagerStatus.Of(decision, clock.UnixMs) with
        {
            LostIds = _manager.LostIds,
            Failure = _manager.Failure,
            UnknownLines = stored?.UnknownLines ?? "",
        };
        if (decision is Done or Wait && stored is not null && (status with { UnixMs = stored.UnixMs }).Encode() == stored.Encode()
            && Math.Abs(status.UnixMs - stored.UnixMs) < ManagerStatus.RenewalMs) return decision;

        values[ManagerStatus.Entry] = status.Encode();
        if (token.IsCancellationRequested || !facts.TryAmend(values, GoalStore.Unchanged(entries))) return null;
        print($"{status.Phase}: {status.Text}");
        if (decision is Step step) _manager.Attempted(step, Take(step, () => Watch(facts, clock, fence), token), Ambient.NowMs);
        return decision;
    }

    public void Dispose() => _watch.Dispose();

    private Decision Decide(ClusterGoal goal, Roster roster, string leaderId, StepFence fence)
    {
        MemberSurvey observation = _watch.Observe(goal.Addresses);
        HasSeenKeyMove = observation.Cluster.Nodes.Any(static node => new GroupState(node.Info).Move is not null);
        if (!observation.Cluster.Responds(leaderId))
            return new Wait(WaitReason.MissingAnswer, "the manager does not reach its own node at the address that the goal has");
        if (roster.OpenMove(goal, observation) is { } move) return move;
        Decision decision = _manager!.Next(goal, observation, fence, Ambient.NowMs, roster);
        if (decision is not NeedsSlotBytes) return decision;
        if (Ambient.NowMs - _measuredMs > MeasurementMs) _slotBytes.Clear();
        observation = new MemberSurvey([.. goal.Addresses], [.. observation.Listed.Union(observation.Members).Select(Measure)]);
        decision = _manager.Next(goal, observation, fence, Ambient.NowMs, roster);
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

    /// <summary>Keeps the health of the nodes and the time of the status current during a step; true if a repair waits for it.</summary>
    private bool Watch(ClusterFacts facts, ClusterClock clock, StepFence fence)
    {
        Dictionary<string, string> entries = facts.Read(ClusterGoal.Prefix);
        if (ClusterGoal.Parse(entries.GetValueOrDefault(ClusterGoal.Entry)) is not { } goal || goal.IsPaused(clock.UnixMs)) return false;
        if (ManagerStatus.Parse(entries.GetValueOrDefault(ManagerStatus.Entry)) is { } status
            && clock.UnixMs - status.UnixMs >= ManagerStatus.RenewalMs)
        {
            Dictionary<string, string?> renewed = new() { [ManagerStatus.Entry] = (status with { UnixMs = clock.UnixMs }).Encode() };
            if (!facts.TryAmend(renewed, GoalStore.Unchanged(entries))) return false;
        }

        var roster = Roster.Parse(entries.GetValueOrDefault(Roster.Entry));
        return _manager!.IsRepairDue(goal, _watch.Observe(goal.Addresses), fence, Ambient.NowMs, roster);
    }

    private (Order, string)? Take(Step step, Func<bool> isRepairDue, CancellationToken token)
    {
        ClusterError? importError = null;
        var request = new ClusterRequest { Command = "manage", Credentials = credentials };
        var runner = new StepRunner(request, log: null, _watch.Nodes, order => (importError = Import(order, isRepairDue, token)) is null);
        // The connections stay in use, and keep their short timeout. The next round sees what has become of a slow command.
        if (step.Orders.FirstOrDefault(order => !runner.Run(order with { ReplyTimeoutMs = null })) is not { } failed) return null;
        string error = StatusLine(importError ?? runner.Error!);
        print($"Failed: {error}");
        return (failed, error);
    }

    // The status has one line for a failure, which commands print as progress.
    private static string StatusLine(ClusterError error) => (error.Cause is null ? "" : $"{StatusLine(error.Cause)} ")
        + error.Message.Replace(":\n", ": ", StringComparison.Ordinal).Replace(".\n", "\n", StringComparison.Ordinal)
            .ReplaceLineEndings(". ");

    private ClusterError? Import(Order order, Func<bool> isRepairDue, CancellationToken token)
    {
        (ClusterNode source, ClusterNode target) = (To(order.Arguments[0]), To(order.Address));
        if (target.Slots.Count == 0 && !CopyFunctions(source, target)) return source.TakeError() ?? target.TakeError();
        if (!target.Ask(out Reply id, [.. order.Arguments.Skip(1)])) return target.TakeError();
        _slotBytes.Remove(source.Id);
        _slotBytes.Remove(target.Id);
        Reply? task = null;
        ClusterError? cause = null;
        // The nodes end the move themselves, also if one of them is lost.
        while (!Polling.Until(() => token.IsCancellationRequested || HasEnded(), WatchEveryMs))
        {
            if (!isRepairDue() || Ask("CANCEL") is not { Integer: > 0 }) continue;
            return new ClusterError("The move was canceled, since a repair comes first.");
        }

        if (State() == "completed" || token.IsCancellationRequested) return null;
        string reason = task?.Find("last_error")?.Text ?? "its target does not report it";
        return new ClusterError($"The move has not completed: {reason}") { Cause = cause };

        bool HasEnded() => (task = Ask("STATUS") is { Elements: [var only] } ? only : null) is null || SlotImport.IsOver(State());

        // An observation may have replaced the connection.
        Reply? Ask(string verb)
        {
            ClusterNode? node = _watch.Nodes.FirstOrDefault(it => it.Id == target.Id);
            if (node is not null && node.Ask(out Reply reply, "CLUSTER", "MIGRATION", verb, "ID", id.Text)) return reply;
            cause = node?.TakeError();
            return null;
        }

        string State() => task?.Find("state")?.Text ?? "";
    }

    // FUNCTION RESTORE has no fence. So each manager closes the connections of earlier ones, which could restore old code later.
    private static bool CopyFunctions(ClusterNode source, ClusterNode target) =>
        target.Do("CLIENT", "SETNAME", CopierName) && target.Do("CLIENT", "KILL", "NAME", CopierName) && target.LoadView()
        && (target.Slots.Count > 0 || FunctionCopy.Run(source, target));

    private ClusterNode To(string name) => _watch.Nodes.First(node => node.Id == name || node.Address == name);
}

using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad scale --shards</c> for a single shard. It stores a <see cref="Division"/> in the goal, and watches.</summary>
internal static class DivisionCommand
{
    private const int PatienceMs = 1_800_000;

    private const string WayBack = "The way back is then a new cluster, from 'hexad create --single-shard --from-backup'.";

    public static int Run(CommandLine line, ScaleObservation observation, int shardCount, ResizeRequest request)
    {
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        node.RequireCluster();
        if (observation.State.Goal.Division is { HasEnded: false } open) return Resume(line, node, observation, open, request);

        var plan = DivisionPlan.For(line, observation, shardCount, request);
        var check = new DivisionCheck(line.Machine, node, observation, line.Has(ScaleVerb.Force));
        ScaleProposal proposal = plan.Proposal with
        {
            Lines = [.. plan.Proposal.Lines, .. Steps(line, check.HasOtherRegions)],
            Refusals = [.. check.Refusals(), .. plan.Proposal.Refusals],
            Warnings = [.. plan.Proposal.Warnings, .. check.Warnings(shardCount)],
        };
        if (proposal.Refusals.Count > 0 || line.Has(ScaleVerb.DryRun)) return ScaleOutput.Show(line, proposal);
        ScaleOutput.Print(line, proposal);
        Consent.Require(line, line.Outage(LossCode.Division, "Each restart closes the connections to its machine."));
        if (Consent.Asks(line) && !IsCurrent(plan, line, shardCount, request))
            throw new MachineException("The cluster or its calls have changed while the question was open. Run this command again.");

        var division = new Division(Ambient.UnixMs, shardCount, plan.Replicas, plan.Groups)
        {
            FormerGroups = plan.PresentGroups.Digest,
            FormerNodeBytes = observation.Size.NodeMemoryBytes,
            Elsewhere = check.HasOtherRegions ? DivisionStage.Grouping : null,
        };
        ClusterLog log = ScaleOutput.LogOf(line);
        ManagedCluster cluster = node.Manage(log);
        OperationGate.Guard(line, node, OperationKind.Division, cluster);
        if (cluster.Amend(goal => Begin(goal, observation.State.Goal, division, log))) Await(cluster, division.Id, DivisionStage.Done, log);
        return ScaleOutput.ExitCodeOf(log);
    }

    public static int Cancel(CommandLine line, ScaleObservation observation)
    {
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        node.RequireCluster();
        Division known = observation.State.Goal.Division ?? throw new MachineException("No resharding is under way.");
        ClusterLog log = ScaleOutput.LogOf(line);
        ManagedCluster cluster = node.Manage(log);
        if (!line.Has(ScaleVerb.DryRun))
        {
            if (cluster.Amend(goal => CallOff(goal, known.Id, log))) Await(cluster, known.Id, DivisionStage.Undone, log);
        }
        else if (CallOff(observation.State.Goal, known.Id, log) is not null)
        {
            log.Line("The resharding can be called off. Nothing was changed.");
        }

        return ScaleOutput.ExitCodeOf(log);
    }

    // The plan replaces all key groups, and a rare job may have run since.
    private static bool IsCurrent(DivisionPlan shown, CommandLine line, int shardCount, ResizeRequest request)
    {
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        var observation = ScaleObservation.Take(line);
        if (new DivisionCheck(line.Machine, node, observation, line.Has(ScaleVerb.Force)).Refusals().Any()) return false;
        var plan = DivisionPlan.For(line, observation, shardCount, request);
        return plan.Proposal.Refusals.Count == 0 && plan.Replicas == shown.Replicas && PrefixesOf(plan).SetEquals(PrefixesOf(shown));

        static HashSet<string> PrefixesOf(DivisionPlan it) =>
            [.. it.Groups.All.Select(static group => string.Join(',', GroupProposal.PrefixesOf(group).Order(StringComparer.Ordinal)))];
    }

    private static IEnumerable<string> Steps(CommandLine line, bool hasStandby) =>
    [
        "",
        "1. The shard gets the key groups, while all keys are in place.",
        $"2. All machines but one restart, one at a time{(hasStandby ? ", first in the standby and then here" : "")}.",
        $"3. The primary hands over, and the last machine restarts{(hasStandby ? ", again first in the standby" : "")}.",
        "4. Slots move to the new shards.",
        $"Until step 3 begins, '{line.Typed("scale --cancel")}' or the loss of a machine undoes the restarts.",
        $"From step 3 on, the resharding cannot be called off. {WayBack}",
    ];

    private static int Resume(CommandLine line, NodeSession node, ScaleObservation observation, Division open, ResizeRequest request)
    {
        if (open.Shards != request.Shards || open.Replicas != (request.Replicas ?? open.Replicas) || open.Stage == DivisionStage.Undoing)
            return ScaleOutput.Show(line, new ScaleProposal([], [observation.Busy("Another resharding has yet to end.")]));
        var proposal = new ScaleProposal([.. DivisionStatus.Lines(observation.State)], []);
        ScaleOutput.Print(line, proposal);
        ClusterLog log = ScaleOutput.LogOf(line);
        if (!line.Has(ScaleVerb.DryRun)) Await(node.Manage(log), open.Id, DivisionStage.Done, log);
        return ScaleOutput.ExitCodeOf(log);
    }

    private static ClusterGoal? Begin(ClusterGoal goal, ClusterGoal planned, Division division, ClusterLog log)
    {
        // The reply to an earlier attempt may have been lost.
        if (goal.Division?.Id == division.Id) return goal;
        if (goal.Division == planned.Division && goal.Resize == planned.Resize && !goal.Has(MachineState.Draining))
            return goal with { Division = division };
        log.Fail("Another change of the cluster has begun meanwhile. Run this command again.");
        return null;
    }

    private static ClusterGoal? CallOff(ClusterGoal goal, long id, ClusterLog log)
    {
        if (goal.Division is not { } division || division.Id != id) log.Fail("That resharding has ended. Run this command again.");
        else if (Division.IsCalledOff(division.Stage)) return goal;
        else if (!division.CanBeCalledOff) log.Fail($"The resharding has reached step 3, and cannot be called off. {WayBack}");
        else if (!division.Leads) log.Fail("The other region has begun this resharding. Run this command there.");
        else return goal with { Division = division.CallOff("the operator has canceled it") };
        return null;
    }

    private static void Await(ManagedCluster cluster, long id, DivisionStage wanted, ClusterLog log)
    {
        ManagedState? last = null;
        bool HasEnded(ManagedState state)
        {
            if (DivisionStatus.Lines(state).FirstOrDefault() is { } step) log.Console.Progress?.Show(step);
            return (last = state).Goal.Division is { HasEnded: true } it && it.Id == id;
        }

        if (!cluster.Await(HasEnded, PatienceMs)) return;
        Division ended = last!.Goal.Division!;
        string outcome = ended.Stage == DivisionStage.Done
            ? $"Resharding is complete, and clients keep their settings. Shards: {last.ShardCount} of {ended.Shards}."
            : $"The resharding is undone, since {ended.Reason}. The cluster is a single shard, in which the key groups have no effect.";
        if (ended.Stage == wanted && (wanted == DivisionStage.Undone || last.ShardCount >= ended.Shards)) log.Line(outcome);
        else log.Fail(outcome);
    }
}

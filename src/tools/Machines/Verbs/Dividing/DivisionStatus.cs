using System.Collections.Generic;
using System.Linq;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What <c>hexad status</c> reports about a <see cref="Division"/>.</summary>
internal static class DivisionStatus
{
    // For one that was called off, which may have happened without a terminal.
    private const long ShownMs = 7 * 86_400_000L;

    public static IEnumerable<string> Lines(ManagedState state)
    {
        if (state.Goal.Division is not { Stage: not DivisionStage.Done } division) yield break;
        if (!division.HasEnded || state.Status.UnixMs - division.Id < ShownMs) yield return $"Division: {ProgressOf(division, state)}";
    }

    public static IEnumerable<Finding> Findings(ManagedState state, CommandText commands)
    {
        if (state.Goal.Division is not { } division) yield break;

        // The last steps back wait for the return of all machines.
        bool hasStepsLeft = state.Cluster.Missing.Count == 0 && state.Cluster.Nodes.Any(MemberSurvey.IsConverting);
        if (division.HasEnded && !hasStepsLeft) yield break;
        Remedy remedy = "To wait for the manager: " + commands.ForMachine("status", "--wait");
        if (division.CanBeCalledOff) remedy += ". To call it off: " + commands.ForMachine("scale", "--cancel").If(Precondition.Chosen);
        yield return Finding.Risk(FindingCode.ShardDividing, "", "The resharding of the single shard has not ended.", "", remedy);
    }

    private static string ProgressOf(Division division, ManagedState state)
    {
        int sharded = state.Cluster.Nodes.Count(static node => !node.IsSingleShard);
        string restarts = $"{sharded} of {state.Goal.Machines.Count} machines have the new shape";
        int moved = Layout.SlotCount - state.Cluster.Nodes[0].Views.Max(static view => view.Slots.Count);
        return division.Stage switch
        {
            DivisionStage.Grouping => "step 1 of 4: adding the key groups",
            DivisionStage.Restarting or DivisionStage.Prepared => $"step 2 of 4: {restarts}",
            DivisionStage.Finishing => $"step 3 of 4: {restarts}",
            DivisionStage.Spreading when !division.Leads => $"step 3 of 4: {restarts}",
            DivisionStage.Spreading => $"step 4 of 4: {moved} of {Layout.SlotCount - Layout.SlotCount / division.Shards} slots have moved",
            DivisionStage.Undoing => $"being undone, since {division.Reason}: {restarts}",
            _ => $"called off, since {division.Reason}",
        };
    }
}

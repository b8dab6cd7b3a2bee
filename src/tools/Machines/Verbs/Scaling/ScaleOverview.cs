using System.Collections.Generic;
using System.Linq;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The output of <c>hexad scale</c> without a size.</summary>
internal static class ScaleOverview
{
    public static ScaleProposal Of(ScaleSurvey survey)
    {
        var findings = new SizeFindings(survey);
        List<Finding> notes = [.. findings.OfChange(), .. findings.OfRegions()];
        if (survey.State.Goal.IsDividing) notes.Add(survey.Busy("Its shard is being divided."));
        else if (!survey.State.Goal.IsResizing)
            notes.Add(Finding.Note(FindingCode.NextStep, "", "The next step to more room:", "", new GrowthAdvice(survey).NextStep()));
        return new ScaleProposal([.. Lines(survey), ""], []) { Notes = notes, Results = [.. Results(survey)] };
    }

    private static IEnumerable<string> Lines(ScaleSurvey survey)
    {
        (ManagedState state, ClusterSize size) = (survey.State, survey.Size);
        yield return $"Size:     {ScaleSurvey.Describe(size)}";
        yield return $"Fits:     {ScaleSurvey.CapacityText(size.CapacityBytes)}";
        yield return $"Used:     {NewMachine.Size(state.UsedBytes)}"
            + (state.Cluster.Nodes.Count(static node => node.Serves) < size.Shards ? ", without the shards that do not respond"
                : size.Shards > 1 ? $", and {NewMachine.Size(size.FullestShardBytes(state.Cluster))} of that in the fullest shard" : "");
        foreach (ManagedMachine machine in state.Goal.Machines)
        {
            yield return $"Machine:  {machine.Name} " + (survey.MemoryOf(machine) is not { } bytes ? "does not report its memory"
                : $"has {NewMachine.Size(bytes)} for {machine.Addresses.Count} {(machine.Addresses.Count == 1 ? "node" : "nodes")}");
        }

        foreach (RegionSize region in survey.Regions)
        {
            yield return $"Region:   {region.Name} "
                + (region.IsKnown ? $"holds {ScaleSurvey.CapacityText(region.CapacityBytes)}" : "does not answer");
        }
    }

    private static IEnumerable<(string, object?)[]> Results(ScaleSurvey survey)
    {
        ManagedState state = survey.State;
        yield return [.. ScaleOutput.ResultOf("present", survey.Size), ("used", state.UsedBytes),
            ("single_shard", state.Cluster.IsSingleShard), ("advised_node_memory", survey.AdvisedNodeBytes)];
        if (state.Goal.Resize is { IsUnderWay: true } resize) yield return ScaleOutput.ResultOf("target", resize.Target);
        foreach (ManagedMachine machine in state.Goal.Machines)
        {
            yield return [("kind", "machine"), ("name", machine.Name), ("nodes", machine.Addresses.Count),
                ("memory", survey.MemoryOf(machine))];
        }

        foreach (RegionSize region in survey.Regions)
        {
            yield return [("kind", "region"), ("name", region.Name), ("answers", region.IsKnown),
                ("capacity", region is { IsKnown: true, NodeMemoryBytes: > 0 } ? region.CapacityBytes : null)];
        }
    }
}

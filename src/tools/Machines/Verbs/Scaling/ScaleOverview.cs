using System.Collections.Generic;
using System.Linq;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The output of <c>hexad scale</c> without a size.</summary>
internal static class ScaleOverview
{
    public static ScaleProposal Of(ScaleObservation observation)
    {
        var findings = new SizeFindings(observation);
        List<Finding> notes = [.. findings.OfChange(), .. findings.OfRegions()];
        if (observation.State.Goal.IsDividing) notes.Add(observation.Busy("Its shard is being resharded."));
        else if (!observation.State.Goal.IsResizing)
            notes.Add(Finding.Note(FindingCode.NextStep, "", "The next step to more room:", "", new GrowthAdvice(observation).NextStep()));
        return new ScaleProposal([.. Lines(observation), ""], []) { Notes = notes, Results = [.. Results(observation)] };
    }

    private static IEnumerable<string> Lines(ScaleObservation observation)
    {
        (ManagedState state, ClusterSize size) = (observation.State, observation.Size);
        yield return $"Size:     {ScaleObservation.Describe(size)}";
        yield return $"Fits:     {ScaleObservation.CapacityText(size.CapacityBytes)}";
        yield return $"Used:     {SizeText.Of(state.UsedBytes)}"
            + (state.Cluster.Nodes.Count(static node => node.Serves) < size.Shards ? ", without the shards that do not respond"
                : size.Shards > 1 ? $", and {SizeText.Of(size.FullestShardBytes(state.Cluster))} of that in the fullest shard" : "");
        foreach (ManagedMachine machine in state.Goal.Machines)
        {
            yield return $"Machine:  {machine.Name} " + (observation.MemoryOf(machine) is not { } bytes ? "does not report its memory"
                : $"has {SizeText.Of(bytes)} for {machine.Addresses.Count} {(machine.Addresses.Count == 1 ? "node" : "nodes")}");
        }

        foreach (RegionSize region in observation.Regions)
        {
            yield return $"Region:   {region.Name} "
                + (region.IsKnown ? $"holds {ScaleObservation.CapacityText(region.CapacityBytes)}" : "does not answer");
        }
    }

    private static IEnumerable<(string, object?)[]> Results(ScaleObservation observation)
    {
        ManagedState state = observation.State;
        yield return [.. ScaleOutput.ResultOf("present", observation.Size), ("used", state.UsedBytes),
            ("single_shard", state.Cluster.IsSingleShard), ("advised_node_memory", observation.AdvisedNodeBytes)];
        if (state.Goal.Resize is { IsUnderWay: true } resize) yield return ScaleOutput.ResultOf("target", resize.Target);
        foreach (ManagedMachine machine in state.Goal.Machines)
        {
            yield return [("kind", "machine"), ("name", machine.Name), ("nodes", machine.Addresses.Count),
                ("memory", observation.MemoryOf(machine))];
        }

        foreach (RegionSize region in observation.Regions)
        {
            yield return [("kind", "region"), ("name", region.Name), ("answers", region.IsKnown),
                ("capacity", region is { IsKnown: true, NodeMemoryBytes: > 0 } ? region.CapacityBytes : null)];
        }
    }
}

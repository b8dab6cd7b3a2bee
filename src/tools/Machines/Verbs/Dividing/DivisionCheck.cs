using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>Whether the machines of all regions can restart for a division now.</summary>
internal sealed class DivisionCheck(MachineDirectory machine, NodeSession node, ScaleObservation observation, bool isForced)
{
    private const string WhyStandby = "A standby is converted first, since a single shard cannot follow several.";

    private readonly List<KnownRegion> _regions = KnownRegion.AllIn(node.Facts);

    public bool HasOtherRegions => _regions.Count > 0;

    private CommandText Commands => observation.Commands;

    public IEnumerable<Finding> Refusals()
    {
        if (Conflicts.Refusing(observation.Operations, OperationKind.Division) is { Kind: OperationKind.Import })
            return [observation.Busy("An import has yet to be cut over or canceled.")];
        if (StandbyStatus.Of(observation.State.Cluster) is { IsWritable: false })
        {
            return [Finding.Risk(FindingCode.WritesRefused, "", "This cluster takes no writes, so it cannot begin resharding.",
                "A standby is converted with its source.", "Run this command in the region that takes writes.")];
        }

        Finding? own = WhyNotReady(observation.State) is not { } reason ? null : Finding.Risk(FindingCode.ClusterBusy, "",
            $"Each machine has to restart, but {reason}.", "", "To see what helps: " + Commands.ForMachine("status"));
        return _regions.Select(RefusalOf).Prepend(own).OfType<Finding>().Concat(isForced ? [] : UnmanagedStandbys());
    }

    public IEnumerable<string> Warnings(int shardCount)
    {
        long capacity = ClusterSize.CapacityOf(shardCount, observation.Size.NodeMemoryBytes);
        foreach (RegionSize standby in observation.Standbys.Where(region => region.IsKnown && region.CapacityBytes < capacity))
        {
            yield return $"The standby {standby.Name} keeps its size, "
                + $"for {ScaleObservation.CapacityText(standby.CapacityBytes)}. This cluster "
                + $"will hold {ScaleObservation.CapacityText(capacity)}, so it can outgrow the standby, which then stops following. "
                + $"Afterwards, see 'hexad scale' on {standby.Machine}.";
        }
    }

    private static string? WhyNotReady(ManagedState state)
    {
        if (state.Goal.Machines.FirstOrDefault(each => !state.NodesOf(each).Any()) is { } silent) return $"{silent.Name} does not respond";
        Operation? obstacle = Conflicts.Refusing(ClusterOperations.InGoal(state.Goal, Ambient.UnixMs), OperationKind.Division);
        if (obstacle is { Kind: OperationKind.Drain }) return $"{obstacle.Owner} is being taken out";
        if (state.Cluster.Nodes.FirstOrDefault(static each => each.Version != Versions.Hexad) is { } other)
            return $"{other.Host} has Hexad {other.Version}, and this is {Versions.Hexad}";
        if (state.Status.Phase is ManagerPhase.Paused or ManagerPhase.Absent) return $"its manager is {Codes.Of(state.Status.Phase)}";
        if (obstacle is null) return null;
        return obstacle.Kind == OperationKind.Division ? "an earlier resharding has yet to end" : "its size is changing";
    }

    private Finding? RefusalOf(KnownRegion region)
    {
        using var link = new RegionLink(machine);
        if (link.Observe(region) is null)
        {
            return Finding.Risk(FindingCode.RegionAbsent, region.Name, $"The region {region.Name} does not answer at {region.Addresses}.",
                WhyStandby, "Bring it back. If that whole region is gone for good: "
                + Commands.ForMachine("regions", "--forget", region.Name).If(Precondition.GoneForGood, region.Name));
        }

        ManagedState state = ClusterObserver.StateAt(link.Session, machine, Commands);
        bool follows = StandbyStatus.Of(state.Cluster) is { State: StandbyState.Following, NeedsOperator: false };
        // Its primary could not hand over for the last restart.
        string? reason = state.Goal.Machines.Count < ClusterGoal.FewestMachines ? "it needs three machines"
            : follows ? WhyNotReady(state) : "it does not follow this cluster";
        if (reason is null) return null;
        return Finding.Risk(FindingCode.StandbyNotReady, region.Name, $"The region {region.Name} cannot take part: {reason}.", WhyStandby,
            $"See 'hexad status' on {link.Session.Node.Host}.");
    }

    // A new region publishes its registration only after some seconds, so the numbers are compared first.
    private IEnumerable<Finding> UnmanagedStandbys()
    {
        string[] standbys = [.. node.Readers().Where(static reader => !reader.IsBackup).Select(static reader => reader.Id)];
        if (standbys.Length <= _regions.Count) return [];
        return standbys.Except(_regions.Select(static region => region.Reader)).Select(static id =>
            Finding.Risk(FindingCode.StandbyNotReady, id, $"The standby {id} was not set up with 'hexad create --standby-of'.", WhyStandby,
                $"Add {ScaleVerb.Force}. That standby then waits until you have converted it manually."));
    }
}

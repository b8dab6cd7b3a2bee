using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;

namespace Hexad.Control;

/// <summary>Whether the cluster can do without a machine now: the answer of <see cref="Departure"/>, in sentences.</summary>
/// <param name="cluster">The nodes that respond.</param>
/// <param name="machine">The machine that is to go.</param>
public sealed class DepartureCheck(ObservedCluster cluster, ManagedMachine machine)
{
    private readonly Departure _departure = new(cluster, node => machine.Addresses.Contains(node.Address));

    /// <summary>Why shards would stop, or stay stopped, without the machine; null if none would.</summary>
    public string? WhyNeeded()
    {
        List<string> reasons = [.. _departure.Shortages().CountBy(static shard => shard.Shortage).OrderBy(static kind => kind.Key)
            .Select(static kind => Describe(kind.Key, kind.Value == 1 ? "1 shard" : $"{kind.Value} shards"))];
        if (reasons.Count == 0) return null;

        string[] silent = [.. cluster.Missing.Select(static view => view.Host).Where(static host => host.Length > 0).Distinct()];
        return $"{machine.Name} has {string.Join(", and ", reasons)}."
            + (silent.Length > 0 ? $" Nodes of {string.Join(", ", silent)} do not respond." : "");
    }

    /// <summary>The same for a machine that will not return. Those that stay must then be able to survive the loss of another.</summary>
    public string? WhyNeededForGood(ClusterGoal goal)
    {
        ManagedMachine[] others = [.. goal.Machines.Where(other => other.Stays && other.Name != machine.Name)];
        string[] silent = [.. others.Where(other => !cluster.Nodes.Any(node => other.Addresses.Contains(node.Address)))
            .Select(static other => other.Name)];
        return silent.Length == 0 || goal.StartsAlone || others.Length - silent.Length >= ClusterGoal.FewestMachines ? WhyNeeded()
            : $"Without {machine.Name}, fewer than {ClusterGoal.FewestMachines} machines would run: "
                + $"{string.Join(", ", silent)} does not respond.";
    }

    /// <summary>What the departing nodes have, if they cause this shortage in these shards.</summary>
    internal static string Describe(Shortage shortage, string shards) => shortage switch
    {
        Shortage.LastCopy => $"the last current copy of {shards}",
        Shortage.SecondCopy => $"one of the two current copies that majority commits need in {shards}",
        Shortage.Votes => $"a vote that is needed for the majority of {shards}",
        Shortage.Floor => $"one of the two current copies that each write needs in {shards}",
        _ => throw new UnreachableException(),
    };
}

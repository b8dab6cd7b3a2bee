using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>
/// Whether the cluster can do without a machine now. Nodes that do not respond count as down. A durable shard goes on if another member
/// has all its writes, and a majority of its voters is left to drop the absent members from its record. Where a majority commits, it
/// takes two other members, since either may lack the last writes.
/// </summary>
/// <param name="cluster">The nodes that respond.</param>
/// <param name="machine">The machine that is to go.</param>
public sealed class DepartureCheck(ObservedCluster cluster, ManagedMachine machine)
{
    /// <summary>Why shards would stop, or stay stopped, without the machine; null if none would.</summary>
    public string? WhyNeeded()
    {
        Shard[] shards = [.. Shards()];
        int withoutCopy = shards.Count(LosesLastCopy);
        int withoutSecond = shards.Count(shard => !LosesLastCopy(shard) && LosesNeededCopy(shard));
        int withoutMajority = shards.Count(shard => !LosesNeededCopy(shard) && LosesMajority(shard));
        List<string> reasons = [];
        if (withoutCopy > 0) reasons.Add($"the last current copy of {ShardsText(withoutCopy)}");
        if (withoutSecond > 0) reasons.Add($"one of the two current copies that majority commits need in {ShardsText(withoutSecond)}");
        if (withoutMajority > 0) reasons.Add($"a vote that is needed for the majority of {ShardsText(withoutMajority)}");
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
        return silent.Length == 0 || goal.AwaitsMachines || others.Length - silent.Length >= ClusterGoal.FewestMachines ? WhyNeeded()
            : $"Without {machine.Name}, fewer than {ClusterGoal.FewestMachines} machines would run: "
                + $"{string.Join(", ", silent)} does not respond.";
    }

    private static string ShardsText(int count) => count == 1 ? "1 shard" : $"{count} shards";

    private IEnumerable<Shard> Shards()
    {
        // The primary of the latest term has the latest record.
        IEnumerable<Shard> durable = cluster.Nodes.Where(static node => node.IsMember && node.ShardSlots.Count > 0)
            .Select(static node => node.Durability!).GroupBy(static record => record.Shard)
            .Select(static records => records.MaxBy(static record => (record.Term, record.State == "primary"))!)
            .Select(static record => new Shard(record.CaughtUp, record.Voters, record.Survival));
        return durable.Concat(cluster.Nodes.Where(static node => node.Serves && !node.IsMember).Select(Asynchronous));
    }

    private Shard Asynchronous(ObservedNode primary)
    {
        string[] copies =
            [primary.Id, .. cluster.Replicas[primary.Id].Where(static node => node.IsLinkUp == true).Select(static node => node.Id)];
        return new Shard(copies, [], new Survival(copies.Length, CommitsByMajority: false));
    }

    private bool LosesLastCopy(Shard shard) => shard.Copies.Any(Leaves) && !shard.Copies.Any(KeepsCopy);

    private bool LosesNeededCopy(Shard shard) =>
        shard.Copies.Any(Leaves) && !shard.Survival.HoldsWith(shard.Copies.Where(id => !Leaves(id)), cluster);

    private bool LosesMajority(Shard shard) => shard.Copies.Concat(shard.Voters).Any(Leaves) && !shard.Copies.All(Remains)
        && shard.Voters.Count > 0 && shard.Voters.Count(Remains) <= shard.Voters.Count / 2;

    private bool Leaves(string id) => cluster.Find(id) is { } node && machine.Addresses.Contains(node.Address);

    private bool Remains(string id) => cluster.Responds(id) && !Leaves(id);

    private bool KeepsCopy(string id) => !Leaves(id) && Survival.HasCopy(id, cluster);

    /// <summary>The ids of the nodes with a current copy, and of its voters.</summary>
    private sealed record Shard(IReadOnlyList<string> Copies, IReadOnlyList<string> Voters, Survival Survival);
}

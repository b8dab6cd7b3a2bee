using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>A managed cluster at one time.</summary>
public sealed record ManagedState(ClusterGoal Goal, ManagerStatus Status, ObservedCluster Cluster)
{
    public int ShardCount => Cluster.Nodes.Take(1).SelectMany(static node => node.Views).Count(static view => view.Slots.Count > 0);

    /// <summary>How much distinct data fits; 0 if no node has a <c>maxmemory</c>.</summary>
    public long CapacityBytes => CapacityOf(ShardCount);

    /// <summary>What counts against it, on the primaries that respond.</summary>
    public long UsedBytes => Cluster.Nodes.Where(static node => node.Serves).Sum(static node => node.UsedBytes ?? 0);

    /// <summary>The same without client buffers.</summary>
    public long DataBytes => Cluster.Nodes.Where(static node => node.Serves).Sum(static node => node.DataBytes ?? 0);

    /// <summary>The capacity leaves a reserve below <c>maxmemory</c>, which a cache fills too.</summary>
    public bool IsFull => CapacityBytes > 0 && DataBytes >= CapacityBytes;

    /// <summary>The members on a machine that respond.</summary>
    public IEnumerable<ObservedNode> NodesOf(ManagedMachine machine) =>
        Cluster.Nodes.Where(node => machine.Addresses.Contains(node.Address));

    /// <summary>Why a machine cannot be drained, or declared lost; null if it can.</summary>
    public string? WhyStays(ManagedMachine machine, bool isLost, CommandText commands, bool allowsEviction = false)
    {
        ManagedMachine[] others = [.. Goal.Machines.Where(other => other.Stays && other.Name != machine.Name)];
        if (others.Length < ClusterGoal.FewestMachines && !Goal.StartsAlone)
            return $"Without {machine.Name}, fewer than {ClusterGoal.FewestMachines} machines would be left. Let another one join first.";
        if (isLost) return WhyNotLost(machine, commands);
        if (Goal.StartsAlone && HasVote(machine))
            return $"{machine.Name} has a vote that the shard needs. It can leave once three other machines have joined.";

        if (others.Prepend(machine).FirstOrDefault(each => !IsWhole(each)) is { } silent)
            return $"Not all nodes of {silent.Name} respond. Bring them back, or drain {silent.Name} as lost.";
        if (others.Sum(static other => other.Addresses.Count) <= Goal.Replicas && !Goal.StartsAlone)
        {
            return $"Without {machine.Name}, too few nodes would be left for {Goal.Replicas} replicas. Let another machine join first."
                + (commands.IsOnMachine ? $" Or keep fewer: {commands.ForMachine("scale", "--replicas", $"{Goal.Replicas - 1}")}" : "");
        }

        return LackOfMemory(machine, others, commands, allowsEviction) ?? LackOfDisk(machine, others);
    }

    /// <summary>Why the cluster cannot give a machine up for good, however many others it has; null if it can.</summary>
    public string? WhyNotLost(ManagedMachine machine, CommandText commands)
    {
        if (IsWhole(machine)) return $"{machine.Name} responds, so it is not lost. Drain it in the ordinary way.";
        NodeView[] views = [.. Cluster.Missing.Where(view => machine.Addresses.Any(view.IsAt))];
        string? need = views.Any(static view => view.Slots.Count > 0) ? "slots that no replica has taken over"
            : Goal.StartsAlone && HasVote(machine) ? "a vote that the shard needs" : null;
        return Cluster.WhoHears(views.Select(static view => view.Id)) ?? (need is null ? null
            : $"{machine.Name} has {need}. Start it again, or see what else helps: " + commands.Tool($"recover {Cluster.Any}"));
    }

    // Without a primary that responds, the voters are unknown.
    private bool HasVote(ManagedMachine machine) =>
        Cluster.Nodes.FirstOrDefault(static node => node is { Serves: true, Durability.State: "primary" }) is not { } primary
        || primary.Views.Any(view => primary.Durability!.Voters.Contains(view.Id) && machine.Addresses.Any(view.IsAt));

    private string? LackOfMemory(ManagedMachine machine, ManagedMachine[] others, CommandText commands, bool allowsEviction)
    {
        long room = CapacityOf(Goal.ShardsFor(others));
        bool canEvict = Cluster.Nodes.All(ShardRoom.CanEvictAnyKey);
        if (room >= CapacityBytes || UsedBytes <= room || (allowsEviction && canEvict)) return null;
        string flag = commands.IsOnMachine ? "--allow-eviction" : commands.Option("allow-eviction");
        return $"The cluster uses {UsedBytes >> 20} MB, and without {machine.Name} only {room >> 20} MB fit. Let another one join first."
            + (canEvict ? $" Or add {flag}, and lose the keys that do not fit."
                : allowsEviction ? $" {flag} needs a maxmemory-policy that begins with allkeys." : "")
            + ClientBuffers.Remark(Cluster.Nodes, commands);
    }

    // The manager judges each move by itself. This finds a drain that cannot end, however the data is spread.
    private string? LackOfDisk(ManagedMachine machine, ManagedMachine[] others)
    {
        long dataBytes = NodesOf(machine).Sum(static node => node.Info.Number("used_memory_dataset") ?? 0);
        double freeBytes = others.SelectMany(NodesOf)
            .Sum(static node => (double)(node.Info.Number("facts_disk_free_bytes") ?? long.MaxValue));
        return freeBytes >= dataBytes ? null
            : $"The disks of the other machines have no room for the {dataBytes >> 20} MB of {machine.Name}. Make room there first.";
    }

    private bool IsWhole(ManagedMachine machine) => NodesOf(machine).Count() == machine.Addresses.Count;

    private long CapacityOf(int shardCount) => ClusterGoal.BytesThatFit(shardCount,
        Cluster.Nodes.Select(static node => node.Info.Number("maxmemory")).Where(static limit => limit > 0).Min() ?? 0);
}

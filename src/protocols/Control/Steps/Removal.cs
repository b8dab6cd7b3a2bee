using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>How a node without slots leaves a cluster, in del-node, shrink and recover.</summary>
public sealed class Removal(ObservedCluster cluster, CommandText commands)
{
    private const int FewestVoters = 3, SpareVoteMs = 60_000, ReadersMs = 30_000, NewVotersMs = 20_000;

    /// <summary>Whether a node may leave with changes that a backup or standby still needs.</summary>
    public bool AcceptsGap { get; init; }

    /// <summary>The step that removes a node which responds, or the refusal. <see cref="MoveReplicas"/> comes before it.</summary>
    public Decision Of(ObservedNode leaving) => Refusal(leaving) is { } refusal ? new Refused(refusal)
        : NodeSteps.On(leaving, "forget", $"Remove {leaving.Address} from the cluster",
        [
            Order.Await(">>> Waiting until the cluster has replaced the voters that are gone...",
                now => NeedsVote(now, leaving), SpareVoteMs),
            .. AwaitReaders(leaving),
            // The reset comes first: once one node has forgotten it, all do, and a repeated run would not find it.
            Order.Say(">>> Sending CLUSTER RESET SOFT to the deleted node."), new Order(leaving.Address, ["CLUSTER", "RESET", "SOFT"]),
            Order.Say(">>> Sending CLUSTER FORGET messages to the cluster..."), .. Forget(leaving.Id), .. AwaitNewVoters(leaving.Id),
        ]) with
        { Warnings = [.. Warnings(leaving)], Outcome = Removed(leaving.Address) };

    /// <summary>The same for a node that is gone.</summary>
    public Decision OfAbsent(NodeView gone, string name) => gone.Slots.Count > 0
        ? new Refused($"Node {name} cannot be reached, and still owns {gone.Slots.Count} slots. Start it again.\n"
            + $"If it is lost for good, give its slots to another node first: {commands.Tool($"recover {cluster.Any}")}")
        : new Step("forget", $"Remove {name}, which cannot be reached, from the cluster",
        [
            Order.Say(">>> The node cannot be reached. Sending CLUSTER FORGET messages to the cluster..."),
            .. Forget(gone.Id), .. AwaitNewVoters(gone.Id),
        ])
        { Facts = [("id", gone.Id)], Outcome = Removed(name) };

    /// <summary>Gives the replicas of a primary that leaves to the other primaries.</summary>
    public IEnumerable<Step> MoveReplicas(ObservedNode leaving)
    {
        var layout = new Placement([.. cluster.Nodes.Select(Copy.Of)]);
        foreach (ObservedNode replica in cluster.Replicas[leaving.Id])
        {
            ObservedNode primary = cluster.Find(layout.ShardFor(Copy.Of(replica), OtherPrimaries(leaving)))!;
            layout = layout.After(new Move(MoveKind.Assign, Copy.Of(replica), primary.Id));
            Step step = NodeSteps.Replicate(replica, primary, $">>> {replica.Address} as replica of {primary.Address}");
            yield return AfterReaders(replica, step);
        }
    }

    /// <summary>A node that leaves its shard can lose its history too, so that step first waits for the readers.</summary>
    public Step AfterReaders(ObservedNode node, Step step) => step with { Orders = [.. AwaitReaders(node), .. step.Orders] };

    /// <summary>Removing the next node before the durable shards have replaced this one as a voter could stop a shard.</summary>
    public Order[] AwaitNewVoters(string id) => cluster.Nodes.All(static node => node is { IsMember: false, MissingAnswer: null }) ? [] :
    [
        Order.Await(">>> Waiting until the durable shards have replaced the node as a voter...", now => !MayBeVoter(now, id) ? null
            : new Wait(WaitReason.Voters, "The node is removed, but a durable shard still counts it as a voter. Remove no other node "
                + $"before {commands.Tool($"check {cluster.Any}")} reports no problem."), NewVotersMs),
    ];

    private static string Removed(string name) => $"[OK] Node {name} has been removed from the cluster.";

    private string? Refusal(ObservedNode leaving)
    {
        if (leaving.Self.Slots.Count > 0)
        {
            if (commands.UsesVerbs) return $"Node {leaving.Address} still has slots.";
            return leaving.IsSingleShard
                ? $"Node {leaving.Address} is the master of this single shard. Run CLUSTER FAILOVER on a replica, and try again."
                : $"Node {leaving.Address} is not empty! Reshard data away and try again.\n"
                    + $"To move all its slots: {commands.Tool($"rebalance {cluster.Any} {commands.Option("weight")} {leaving.Id}=0")}";
        }

        if (cluster.Replicas[leaving.Id].Any() && !OtherPrimaries(leaving).Any())
            return $"No other master responds that could take the replicas of {leaving.Address}.";
        Departure departure = DepartureOf(leaving);
        // The shard of a primary ends with it.
        foreach (ObservedNode member in cluster.Nodes.Where(node => node.Id != leaving.Id && node.Self.MasterId != leaving.Id))
        {
            IReadOnlyList<string> voters = member.Durability?.Voters ?? [];
            bool isNeeded = departure.TakesMajorityOf(voters);
            if (!voters.Contains(leaving.Id) || (cluster.Nodes.Count > FewestVoters && !isNeeded)) continue;
            return $"{leaving.Address} is a voter of the durable shard of {member.Address}, which could not replace it. "
                + (isNeeded ? "Bring its other voters back first" : "Add another node first")
                + (commands.UsesVerbs ? "" : $", or switch durability off: {commands.Tool($"durability {member.Address} off")}");
        }

        return departure.Shortages().Select(shard =>
            $"{leaving.Address} has {DepartureCheck.Describe(shard.Shortage, $"the shard of {shard.Member.Address}")}. "
            + $"Bring the other nodes back first. To see which: {commands.Tool($"doctor {cluster.Any}")}").FirstOrDefault();
    }

    private Departure DepartureOf(ObservedNode leaving) => new(cluster, node => node.Id == leaving.Id) { IsRemoval = true };

    private IEnumerable<string> Warnings(ObservedNode leaving)
    {
        if (cluster.Find(leaving.Self.MasterId) is { Serves: true } primary && cluster.Replicas[primary.Id].Count() == 1)
            yield return $"[WARNING] This is the last replica of {primary.Address}. If that master is lost, nobody takes its place.";
        if (leaving.LogsChanges)
            yield return $"[WARNING] {leaving.Address} may have the only copy of some changes. Readers that are behind would get an error.";
    }

    // With one or two asynchronous shards, a list of nodes votes. Until a new list is settled, the former one needs a majority too.
    private Wait? NeedsVote(ObservedCluster now, ObservedNode leaving) =>
        now.Nodes.Where(static node => node is { Serves: true, IsMember: false })
            .SelectMany(static node => (string[][])[node.Voters, node.Info.List("cluster_former_voters")])
            .Any(DepartureOf(leaving).TakesMajorityOf) ? new Wait(WaitReason.Voters,
            $"Without {leaving.Address}, no majority of the voters is left, and the cluster would stop. Bring the others back.") : null;

    internal Order[] AwaitReaders(ObservedNode leaving) =>
        AcceptsGap || !leaving.LogsChanges || leaving.Info["facts_version"] is null ? [] :
    [
        new Order(leaving.Address, ["CLUSTER", "READERS", "CHECK"])
        {
            IsTransient = static error => error.Split(' ')[0] is "NEEDED" or "TRYAGAIN",
            Advice = "The node stays as it is. Let that reader catch up, and run this again. If it is gone for good: "
                + $"{commands.Tool($"readers {cluster.Any} remove ID")}. "
                + $"To accept a gap in its history, add {commands.Option("accept-gap")}.",
            TimeoutMs = ReadersMs,
        },
    ];

    private IEnumerable<Order> Forget(string id) => cluster.Nodes.Where(node => node.Id != id).OrderBy(node => node.Self.MasterId == id)
        .Select(node => new Order(node.Address, ["CLUSTER", "FORGET", id]) { IsHarmless = NodeSteps.IsUnknownNode });

    // Only a primary knows that a voter has been replaced. A shard whose slots have all been given to others may have stopped for good.
    private static bool MayBeVoter(ObservedCluster now, string id) =>
        now.Nodes.Any(node => node.Id != id && node is { Self.IsSlave: false, MissingAnswer: not null, Durability: null })
        || now.Nodes.Where(node => node.Id != id && node.IsMember).Select(static node => node.Durability!)
            .GroupBy(static member => member.Shard).Any(shard => shard.Any(member => member.Voters.Contains(id))
                && !shard.Any(member => member.State == "primary" && !member.Voters.Contains(id))
                && !shard.All(static member => member.HasLostAllSlots));

    private IEnumerable<string> OtherPrimaries(ObservedNode leaving) =>
        cluster.Nodes.Where(node => !node.Self.IsSlave && node.Id != leaving.Id).Select(static node => node.Id);
}

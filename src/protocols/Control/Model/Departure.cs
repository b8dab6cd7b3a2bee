using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>
/// What the shards of a cluster would lack without some of its nodes. It counts what each shard keeps, and <see cref="Survival"/> says
/// whether that is enough. Nodes that do not respond count as down.
/// </summary>
/// <param name="cluster">The nodes that respond.</param>
/// <param name="isLeaving">Selects those of them that are to go.</param>
internal sealed class Departure(ObservedCluster cluster, Func<ObservedNode, bool> isLeaving)
{
    /// <summary>Whether an operator removes the nodes from the cluster, so that their shards no longer expect them.</summary>
    public bool IsRemoval { get; init; }

    /// <summary>The worst shortage of each shard that would stop or stay stopped, with the member that knows the shard best.</summary>
    public IEnumerable<(ObservedNode Member, Shortage Shortage)> Shortages() =>
        from shard in Shards()
        from shortage in ShortagesOf(shard).Take(1)
        select (shard.Member, shortage);

    /// <summary>Whether one of these voters leaves, and those that stay are no majority.</summary>
    public bool TakesMajorityOf(IReadOnlyList<string> voters) =>
        voters.Any(Leaves) && !Survival.IsMajority(voters.Count(Remains), voters.Count);

    // The primary of the latest term has the latest record.
    private IEnumerable<Shard> Shards() => cluster.Nodes.Where(static node => node.IsMember && node.ShardSlots.Count > 0)
        .GroupBy(static node => node.Durability!.Shard)
        .Select(members => Durable(members.MaxBy(static node => (node.Durability!.Term, node.Durability.State == "primary"))!))
        .Concat(cluster.Nodes.Where(static node => node.Serves && !node.IsMember).Select(Asynchronous));

    private Shard Durable(ObservedNode member)
    {
        DurabilityStatus record = member.Durability!;
        bool endsFloor = IsRemoval && (cluster.WantedCopies ?? MembersLeftWith(member)) < Survival.FewestForFloor;
        return new Shard(member, record.CaughtUp, record.Voters, endsFloor ? record.Survival with { Floor = 1 } : record.Survival);
    }

    private int MembersLeftWith(ObservedNode member)
    {
        string primary = member.Self.MasterId ?? member.Id;
        IEnumerable<string> replicas = member.Views.Where(view => view.MasterId == primary).Select(static view => view.Id);
        return replicas.Union(member.Durability!.InSync).Count(id => !Leaves(id));
    }

    private Shard Asynchronous(ObservedNode primary)
    {
        string[] copies =
            [primary.Id, .. cluster.Replicas[primary.Id].Where(static node => node.IsLinkUp == true).Select(static node => node.Id)];
        return new Shard(primary, copies, [], new Survival(copies.Length, CommitsByMajority: false));
    }

    private IEnumerable<Shortage> ShortagesOf(Shard shard)
    {
        string[] kept = [.. shard.Copies.Where(id => !Leaves(id) && Survival.HasCopy(id, cluster))];
        bool takesCopy = shard.Copies.Any(Leaves);
        // The voters are needed only to drop an absent member from the record.
        bool needsVotes = (takesCopy || shard.Voters.Any(Leaves)) && !shard.Copies.All(Remains);
        int storing = kept.Count(id => !cluster.Find(id)!.Storage.CannotStore);
        return shard.Survival.ShortagesWith(kept.Length, storing, shard.Voters.Count(Remains))
            .Where(shortage => shortage == Shortage.Votes ? needsVotes : takesCopy);
    }

    private bool Leaves(string id) => cluster.Find(id) is { } node && isLeaving(node);

    private bool Remains(string id) => cluster.Responds(id) && !Leaves(id);

    /// <summary>Has the ids of the nodes with a current copy, and of the voters.</summary>
    private sealed record Shard(ObservedNode Member, IReadOnlyList<string> Copies, IReadOnlyList<string> Voters, Survival Survival);
}

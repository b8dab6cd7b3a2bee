using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>
/// Which losses the acknowledged writes of a shard survive. Every message that promises something about that asks here. It is not about
/// serving: a shard that has all its writes may still lack the voters to elect a primary.
/// </summary>
/// <param name="Copies">The members of the in-sync set.</param>
/// <param name="CommitsByMajority">Whether <c>cluster-durable-commit majority</c> holds.</param>
public sealed record Survival(int Copies, bool CommitsByMajority)
{
    /// <summary>Whether any one copy may lack an acknowledged write.</summary>
    public bool SparesOne => CommitsByMajority && Copies >= DurabilityStatus.FewestForMajority;

    /// <summary>How many copies must keep their data.</summary>
    public int NeededCopies => SparesOne ? 2 : 1;

    /// <summary>How many copies may be lost at once.</summary>
    public int Losses => Math.Max(0, Copies - NeededCopies);

    /// <summary>For shards of this many copies in a cluster. A majority that is only asked for may begin at any time.</summary>
    public static Survival With(int copies, ObservedCluster cluster) =>
        new(copies, cluster.Nodes.Any(static node => node.Durability is { CommitsByMajority: true } or { CommitReason.Length: > 0 }));

    /// <summary>Whether enough of these members are known to have their copies now. One that does not respond is not.</summary>
    public bool HoldsWith(IEnumerable<string> members, ObservedCluster cluster) =>
        members.Count(id => HasCopy(id, cluster)) >= NeededCopies;

    /// <summary>A record may still name a member that has just started without its data.</summary>
    internal static bool HasCopy(string id, ObservedCluster cluster) =>
        cluster.Responds(id) && cluster.Find(id) is { IsLoading: false, Durability: not { IsMember: true, State: "syncing" } };
}

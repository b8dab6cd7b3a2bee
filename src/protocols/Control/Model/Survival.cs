using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>What keeps a shard from going on, the worst first.</summary>
public enum Shortage
{
    /// <summary>No member has its data.</summary>
    LastCopy,

    /// <summary>One member has its data, but a majority may have committed the last writes without that one.</summary>
    SecondCopy,

    /// <summary>Too few voters are left to elect a primary, or to drop a member.</summary>
    Votes,

    /// <summary>It has all its data and serves reads, but too few members can store a write.</summary>
    Floor,
}

/// <summary>
/// Which losses a shard survives. Every message and check that promises something about that asks here. The acknowledged writes survive
/// <see cref="Losses"/>. To go on, the shard also needs its voters and its floor: see <see cref="ShortagesWith"/>.
/// </summary>
/// <param name="Copies">The members of the in-sync set.</param>
/// <param name="CommitsByMajority">Whether <c>cluster-durable-commit majority</c> holds.</param>
public sealed record Survival(int Copies, bool CommitsByMajority)
{
    /// <summary>A shard that should have fewer copies has no floor.</summary>
    public const int FewestForFloor = 3;

    /// <summary>The fewest copies on which it acknowledges a write.</summary>
    public int Floor { get; init; } = 1;

    /// <summary>The nodes that store its record; 0 if it has none, or if they do not matter to the question.</summary>
    public int Voters { get; init; }

    /// <summary>Whether any one copy may lack an acknowledged write.</summary>
    public bool OmitsOne => CommitsByMajority && Copies >= DurabilityStatus.FewestForMajority;

    /// <summary>How many copies must keep their data.</summary>
    public int NeededCopies => OmitsOne ? 2 : 1;

    /// <summary>How many copies may be lost at once.</summary>
    public int Losses => Math.Max(0, Copies - NeededCopies);

    /// <summary>Whether it goes on without any one member, which may also be a voter.</summary>
    public bool OutlastsAnyMember => !ShortagesWith(Copies - 1, Copies - 1, Voters - 1).Any();

    public static bool IsMajority(int votes, int voters) => votes > voters / 2;

    /// <summary>For shards of this many copies in a cluster. A majority that is only asked for may begin at any time.</summary>
    public static Survival With(int copies, ObservedCluster cluster) =>
        new(copies, cluster.Nodes.Any(static node => node.Durability is { CommitsByMajority: true } or { CommitReason.Length: > 0 }));

    /// <summary>Whether enough of these members are known to have their copies now. One that does not respond is not.</summary>
    public bool HoldsWith(IEnumerable<string> members, ObservedCluster cluster) =>
        members.Count(id => HasCopy(id, cluster)) >= NeededCopies;

    /// <summary>What the shard lacks, the worst first, if only so much of it is left.</summary>
    /// <param name="copies">The members of the in-sync set that have their data.</param>
    /// <param name="confirming">Those of them that can store further writes.</param>
    /// <param name="votes">The voters that answer.</param>
    public IEnumerable<Shortage> ShortagesWith(int copies, int confirming, int votes)
    {
        if (copies < NeededCopies) yield return copies == 0 ? Shortage.LastCopy : Shortage.SecondCopy;
        if (Voters > 0 && !IsMajority(votes, Voters)) yield return Shortage.Votes;
        if (Floor > 1 && confirming < Floor) yield return Shortage.Floor;
    }

    /// <summary>A record may still name a member that has just started without its data.</summary>
    internal static bool HasCopy(string id, ObservedCluster cluster) =>
        cluster.Responds(id) && cluster.Find(id) is { IsLoading: false, Durability: not { IsMember: true, State: "syncing" } };
}

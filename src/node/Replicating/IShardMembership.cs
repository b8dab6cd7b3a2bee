namespace Hexad.Replicating;

/// <summary>What replication asks about this node in its cluster.</summary>
public interface IShardMembership
{
    /// <summary>The ID of this node.</summary>
    string NodeId { get; }

    /// <summary>Whether it is a primary that has restarted, and does not know yet whether a replica has newer data.</summary>
    bool IsComingBack { get; }

    /// <summary>Its rank by ID among the primary and the replicas of its shard, from 0.</summary>
    (int Rank, int MemberCount) RankInShard();

    /// <summary>The state of replication has changed: the cluster looks at it in this iteration.</summary>
    void TickSoon();
}

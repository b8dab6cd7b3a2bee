using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>A node as gossip sees it.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Endpoint">Its address and client port, for messages to the operator.</param>
/// <param name="Machine">Its <c>cluster-machine</c>, or its address.</param>
/// <param name="Primary">The node that it replicates; none for a primary.</param>
/// <param name="KnowsRecords">Whether it has announced that it knows durable shards.</param>
/// <param name="IsReachable">Whether the bus has a connection to it, and it is not suspected.</param>
/// <param name="IsGone">Whether its machine has refused the last connection, and nothing has come from it since.</param>
public readonly record struct Peer(
    NodeId Id, string Endpoint, string Machine, NodeId Primary, bool KnowsRecords, bool IsReachable, bool IsGone)
{
    /// <summary>Its <c>availability-zone</c>; empty if it has none.</summary>
    public string Zone { get; init; } = "";

    /// <summary>Whether it knows records, but not those with a floor.</summary>
    public bool LacksFloor { get; init; }

    /// <summary>Whether it was last in the shard of this node, as its primary or a replica. That stays so while it is down.</summary>
    public bool IsOfThisShard { get; init; }

    public Location Location => new(Zone, Machine);

    /// <summary>Its <c>replica-priority</c> in a single shard: the lowest is preferred. Null if it is unknown or 0.</summary>
    public int? Priority { get; init; }
}

/// <summary>The cluster bus and the routing table, as the shard's rules use them. They never call it within a step of gossip.</summary>
public interface IShardRouting
{
    NodeId Myself { get; }

    /// <summary>Whether nodes.conf has the form that older releases refuse. Messages after a change wait for the file.</summary>
    bool HoldsRecords { get; set; }

    /// <summary>A known node, this one included; null for any other.</summary>
    Peer? Find(NodeId node);

    /// <summary>All known nodes, this one included, without those in a handshake.</summary>
    IReadOnlyList<Peer> Peers();

    /// <summary>Sends a message of up to 1 MB to another node that knows records. It may be lost.</summary>
    void Send(NodeId node, ReadOnlySpan<byte> message);

    /// <summary>Lets a node learn the addresses of others, ahead of the next message to it. A repeated call sends nothing new.</summary>
    void Introduce(NodeId node, IEnumerable<NodeId> others);

    /// <summary>The slots of this node for a first record, each with a generation above all that are known for it.</summary>
    SlotRanges OwnSlots();

    /// <summary>These slots without those for which a higher generation is known.</summary>
    SlotRanges WithoutOutdated(SlotRanges slots);

    /// <summary>Why gossip cannot hand this primary over to a record now, as while slots are moving; null if it can.</summary>
    string? WhyNotDurable();

    /// <summary>Whether so many nodes know this primary's claim that nobody can be elected by epochs. Asks them if not.</summary>
    bool IsClaimKnown();

    /// <summary>Whether this replica's data would let it stand in a shard without a record.</summary>
    bool HasFitData();

    /// <summary>The last record of a shard, which had these slots, is decided.</summary>
    void Ended(SlotRanges slots);

    /// <summary>
    /// This node is a member, and knows no primary that serves. It serves no slot, claims none, and does not direct replication. From the
    /// first call of this or the next two methods until <see cref="Leave"/>, gossip changes neither its role nor its data.
    /// </summary>
    void Wait(ShardId shard);

    /// <summary>This node is a member that replicates <paramref name="primary"/>, at whatever address that has.</summary>
    void Follow(ShardId shard, NodeId primary);

    /// <summary>
    /// This node is the primary, and the record is decided in its term: called after the marker, and for each later record. The node
    /// brings its keys in line with the record, and serves and announces exactly the record's slots, except those that it is giving.
    /// </summary>
    void Lead(ShardRecord record);

    /// <summary>This node is no member any more. It keeps its role and its slots, and gossip decides again.</summary>
    void Leave();
}

/// <summary>How an operator asks for a failover.</summary>
public enum FailoverKind
{
    /// <summary>The primary hands over.</summary>
    Planned,

    /// <summary>This member stands without waiting for the primary.</summary>
    Force,

    /// <summary>This member becomes the primary with the data that it has: acknowledged writes may be lost.</summary>
    Takeover,
}

/// <summary>What gossip and the cluster's commands ask of the shard's rules, outside a step of gossip. Errors have no prefix.</summary>
public interface IShardDecisions
{
    /// <summary>The shard of which this node is a member; none if it is no member.</summary>
    ShardId Shard { get; }

    /// <summary>The newest decided record while this node serves as the primary; else null.</summary>
    ShardRecord? Leading { get; }

    /// <summary>The newest record that this member knows; null if it is no member.</summary>
    ShardRecord? Record => null;

    /// <summary>Whether this node is the primary, and a majority of the voters has recently confirmed its term.</summary>
    bool IsCurrent { get; }

    /// <summary>Whether the node is no member, or is in the decided set of a shard that serves.</summary>
    bool IsReady { get; }

    /// <summary>Whether this member knows no primary, and no election can succeed now.</summary>
    bool HasStopped { get; }

    /// <summary>Whether this member hears a primary that serves, and whose in-sync set does not name it.</summary>
    bool IsServedWithoutThisNode { get; }

    /// <summary>Why the shard does not serve, as far as this member knows: for CLUSTERDOWN.</summary>
    string WhyNotServing { get; }

    /// <summary>Whether a node is in the in-sync set of the newest record that this member knows.</summary>
    bool IsInSync(NodeId node);

    /// <summary>A message has come from a known node.</summary>
    void Receive(NodeId sender, ReadOnlySpan<byte> message);

    /// <summary>A node is gone or reachable again, or this node has another id or primary.</summary>
    void PeersChanged();

    /// <summary>The host of a known node reports that it works on a slow command.</summary>
    void PeerIsBusy(NodeId peer);

    /// <summary>This node has worked on a slow command until now, and has yet to read what has arrived meanwhile.</summary>
    void WasBusy(long durationMs);

    /// <summary>CLUSTER FAILOVER on a member. Returns an error, or null if it has begun.</summary>
    string? Failover(FailoverKind kind);

    /// <summary>Ends the membership, before CLUSTER REPLICATE or RESET. Returns an error if the shard may need this node's data.</summary>
    string? TryLeave();

    /// <summary>Adds unassigned slots to the record. <paramref name="done"/> gets null when that is decided, or an error.</summary>
    void AddSlots(SlotRanges slots, Action<string?> done);

    /// <summary>
    /// At the source, which has stopped serving these slots and has propagated all writes to them: begins a move. Null if this node is not
    /// the primary of a shard that is on and owns them, or if one of them is moving. The move is over when a record lacks the slots, when
    /// <see cref="TryGiveUp"/> succeeds, or when the term ends.
    /// </summary>
    Move? BeginGiving(SlotRanges slots, ShardId target);

    /// <summary>At the source: true if the move will never happen, so that the slots may be served again.</summary>
    bool TryGiveUp(Move move);

    /// <summary>
    /// At the target, which has propagated all staged keys in this term: asks for the slots. False if it cannot. The outcome is in the
    /// first record after which <see cref="IsOpen"/> is false.
    /// </summary>
    bool BeginReceiving(Move move);

    /// <summary>Whether this primary has begun, proposed or recorded a move of this slot that is not over.</summary>
    bool IsOpen(int slot);

    /// <summary>Whether <see cref="IsOpen"/> is true for any slot: FLUSHALL and FLUSHDB wait then.</summary>
    bool HasOpenMoves { get; }
}

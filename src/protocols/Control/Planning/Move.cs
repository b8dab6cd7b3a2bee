using Hexad.Core;

namespace Hexad.Control;

/// <summary>The place of a node in a layout, which exists or is planned.</summary>
/// <param name="Id">The id of the node.</param>
/// <param name="Location">Its zone and machine.</param>
/// <param name="PrimaryId">The id of its primary; null for a primary.</param>
/// <param name="SlotCount">The number of slots that it serves.</param>
public sealed record Copy(string Id, Location Location, string? PrimaryId, int SlotCount)
{
    /// <summary>False if it is to leave the cluster.</summary>
    public bool Stays { get; init; } = true;

    /// <summary>See <see cref="ObservedNode.Priority"/>.</summary>
    public int Priority { get; init; }

    /// <summary>Whether sentinels send all clients to its machine, so that its failover would make them reconnect.</summary>
    public bool IsNamedBySentinels { get; init; }

    /// <summary>The id of the primary of its shard, which may be its own.</summary>
    public string Shard => PrimaryId ?? Id;

    public static Copy Of(ObservedNode node) =>
        new(node.Id, node.Location, node.Self.MasterId, node.Self.Slots.Count) { Priority = node.Priority };
}

/// <summary>The changes of a layout.</summary>
public enum MoveKind
{
    /// <summary>Moves slots until the shards that stay have equal shares, and the others have none.</summary>
    Balance,

    /// <summary>Makes a replica an empty primary: that of a new shard, or a spare.</summary>
    Detach,

    /// <summary>Makes a node that has no share of the data a replica. No shard loses a copy by that.</summary>
    Assign,

    /// <summary>Moves a replica out of a shard with slots, to another primary.</summary>
    Reassign,

    /// <summary>Makes a replica the primary of its shard.</summary>
    Promote,

    /// <summary>Removes a node from the cluster.</summary>
    Remove,
}

/// <summary>A change, the node that makes it, and the id of that node's new primary.</summary>
public sealed record Move(MoveKind Kind, Copy? Node = null, string? PrimaryId = null);

using System;

namespace Hexad.Serving;

/// <summary>
/// States of the node in which commands may be refused. The module that causes a condition sets and clears it. While none is set, requests
/// of sessions without flags need no further checks.
/// </summary>
[Flags]
public enum NodeConditions : uint
{
    None = 0,
    /// <summary>Cluster mode: the slots of keys must be checked.</summary>
    Cluster = 1 << 0,
    /// <summary>A memory limit is set.</summary>
    MemoryLimited = 1 << 1,
    /// <summary>The node is a replica.</summary>
    Replica = 1 << 2,
    /// <summary>The node is a replica, its link is down, and replica-serve-stale-data is off.</summary>
    Stale = 1 << 3,
    /// <summary>Data is being loaded.</summary>
    Loading = 1 << 4,
    /// <summary>Saving has failed, and writes are refused because of it.</summary>
    DiskFailed = 1 << 5,
    /// <summary>Writes are refused: there are fewer replicas than min-replicas-to-write.</summary>
    FewReplicas = 1 << 6,
    /// <summary>Clients are paused, by CLIENT PAUSE or a failover.</summary>
    Paused = 1 << 7,
    /// <summary>Somebody monitors.</summary>
    Monitored = 1 << 8,
    /// <summary>Data is being loaded into staging databases, while the live ones serve.</summary>
    LoadingStaging = 1 << 9,
    /// <summary>Keys are on their way to another server.</summary>
    MovingKeys = 1 << 10,
    /// <summary>A script has been running for too long.</summary>
    Busy = 1 << 11,
    /// <summary>The append-only file cannot be written, and writes are refused because of it.</summary>
    AofFailed = 1 << 12,
    /// <summary>The memory of all clients together has a limit.</summary>
    ClientsLimited = 1 << 13,
    /// <summary>A tool copies data into the node (<c>import-mode</c>), and decides when keys go.</summary>
    Importing = 1 << 14,
    /// <summary>A member of the shard runs an older Hexad, and writes that it cannot read are refused.</summary>
    OlderMember = 1 << 15,
    /// <summary>A node of a single shard is not its primary, or cannot be sure that it still is.</summary>
    NotPrimary = 1 << 16,
    /// <summary>The log of changes is on, and a call may name its stream.</summary>
    LogsChanges = 1 << 17,
    /// <summary>The shard belongs to a standby, or hands its role to one, and refuses writes.</summary>
    Standby = 1 << 18,
    /// <summary>Such a shard hides expired keys, and evicts none.</summary>
    KeepsKeys = 1 << 19,
    /// <summary>The shard has got slots, and has yet to take the role and the log of its cluster.</summary>
    Inheriting = 1 << 20,
    /// <summary>The calls of applications on data wait for the end of an <see cref="ApplicationPause"/>.</summary>
    ApplicationsPaused = 1 << 21,
    /// <summary>The node has started, and does not know yet whether a standby was promoted meanwhile.</summary>
    Returning = 1 << 22,
    /// <summary>Writes are refused: the primary of a durable shard with a floor has the only copy in sync.</summary>
    BelowFloor = 1 << 23,
    /// <summary>There are <see cref="ClosedSlots"/>.</summary>
    SlotsClosed = 1 << 24,
}

using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>A way out of an incident.</summary>
/// <param name="Action">What is done.</param>
/// <param name="Effect">Which data that keeps and loses.</param>
public sealed record WayOut(string Action, string Effect)
{
    /// <summary>The commands that take this way; none if it needs the operator's hands.</summary>
    public IReadOnlyList<Order> Orders { get; init; } = [];
}

/// <summary>The bad states of a cluster.</summary>
public enum IncidentKind
{
    /// <summary>Members of a durable shard respond, and none of them can be elected.</summary>
    StoppedShard,

    /// <summary>A shard has no primary that responds, and may still find one by itself.</summary>
    NoPrimary,

    /// <summary>A primary serves without a majority of its voters.</summary>
    LostVoters,

    /// <summary>A primary acknowledges no write, because no replica confirms any.</summary>
    BelowFloor,

    /// <summary>Slots were moving between a shard that serves and one that is lost.</summary>
    OpenMove,

    /// <summary>No node that responds has these slots, or their keys.</summary>
    LostShard,

    /// <summary>Members of a shard are back after its slots have been given to others.</summary>
    ReturnedShard,

    /// <summary>A node cannot write to its disk.</summary>
    CannotStore,

    /// <summary>Commands of a node's append-only file have failed at its start.</summary>
    FailedReplay,

    /// <summary>A node does not respond, for example because its records are damaged. Its shard serves without it.</summary>
    AbsentNode,

    /// <summary>The operator has named an empty node that takes the place of an absent one.</summary>
    Replacement,

    /// <summary>A node replies BUSY.</summary>
    LongScript,

    /// <summary>A member has saved the data that it has given up.</summary>
    KeptFile,

    /// <summary>A transaction across shards waits for a shard that does not serve, and ends with the incident of that shard.</summary>
    OpenTransaction,
}

/// <summary>Something that has happened to a cluster, with the ways out of it.</summary>
/// <param name="Kind">The state.</param>
/// <param name="Story">What has happened, in sentences.</param>
/// <param name="Ways">The ways out, those that keep most first. At most one has orders.</param>
public sealed record Incident(IncidentKind Kind, string Story, IReadOnlyList<WayOut> Ways)
{
    /// <summary>Why no orders are given now; null if they are, or if no way has any.</summary>
    public string? Refusal { get; init; }

    /// <summary>The nodes that do not respond and could be a second primary. The operator has to confirm that they do not run.</summary>
    public IReadOnlyList<string> MustBeStopped { get; init; } = [];

    /// <summary>What the operator has to know before the orders are sent.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The slots that serve without their keys after the orders, if the cluster keeps track of such.</summary>
    public IReadOnlyList<KeyLoss> Losses { get; init; } = [];

    /// <summary>How a backup undoes its <see cref="Losses"/>; null if there is nothing to restore.</summary>
    public string? RestoreAdvice { get; init; }

    /// <summary>What else is left to do afterwards.</summary>
    public IReadOnlyList<string> Afterwards { get; init; } = [];

    /// <summary>Whether it needs the operator. An absent node, a kept file and a transaction are only worth a note.</summary>
    public bool IsFault => Kind is not (IncidentKind.AbsentNode or IncidentKind.KeptFile or IncidentKind.OpenTransaction);

    /// <summary>The commands to send now.</summary>
    public IReadOnlyList<Order> Orders => Refusal is null ? [.. Ways.SelectMany(static way => way.Orders)] : [];
}

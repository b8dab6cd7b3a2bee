using System;
using System.Collections.Generic;

namespace Hexad.Control;

/// <summary>What an order does, and what its arguments are.</summary>
public enum OrderKind
{
    /// <summary>Sends the arguments as a command.</summary>
    Send,

    /// <summary>The same for SHUTDOWN, which has no reply.</summary>
    Stop,

    /// <summary>Only prints its announcement.</summary>
    Say,

    /// <summary>Only waits, and announces that if it has to.</summary>
    Await,

    /// <summary>Sends CLUSTER MEET with the IP address of a member: its address.</summary>
    Meet,

    /// <summary>Waits until no member ignores the node any more, as they do for a minute after its removal.</summary>
    Readmit,

    /// <summary>Creates a cluster of the listed nodes.</summary>
    Create,

    /// <summary>Moves slots to the node: the id of their source, their numbers.</summary>
    Import,

    /// <summary>The same for the manager: the id of their source, the command that begins the move.</summary>
    FencedImport,

    /// <summary>Moves all slots to some primaries, in equal shares: their ids.</summary>
    Balance,

    /// <summary>Ends interrupted moves of single slots, as <c>fix</c> does: their numbers.</summary>
    Close,

    /// <summary>Sends a subcommand of CLUSTER STANDBY, also through failovers. See <see cref="StandbySteps.LastStamp"/>.</summary>
    Standby,

    /// <summary>Saves a snapshot of the node on this machine: file.</summary>
    Fetch,

    /// <summary>Copies missing keys into the node's cluster: file, slots.</summary>
    Restore,

    /// <summary>Adds an empty node to the node's cluster: its address, the address of its primary.</summary>
    Add,

    /// <summary>Removes another node from the node's cluster: its id, and then the ids of the nodes that are removed after it.</summary>
    Remove,
}

/// <summary>A command for the node with this address, with a test for its completion and a timeout.</summary>
public sealed record Order(string Address, IReadOnlyList<string> Arguments)
{
    public OrderKind Kind { get; init; }

    public string? Announcement { get; init; }

    /// <summary>Whether the command is repeated after this error reply.</summary>
    public Func<string, bool>? IsTransient { get; init; }

    /// <summary>Whether this error reply counts as a success.</summary>
    public Func<string, bool>? IsHarmless { get; init; }

    /// <summary>Printed after any other error. Null: the error is printed as by redis-cli.</summary>
    public string? Advice { get; init; }

    /// <summary>Returns what is missing, or null when the order is complete. A sent command sees its node, other orders see all.</summary>
    public Func<ObservedCluster, Wait?>? Awaits { get; init; }

    /// <summary>Whether the wait prints a line with a dot for each second.</summary>
    public bool PrintsDots { get; init; }

    /// <summary>Limits the repetitions, and then the wait for completion.</summary>
    public int TimeoutMs { get; init; } = 10_000;

    /// <summary>For a command that takes more than a few seconds.</summary>
    public int? ReplyTimeoutMs { get; init; }

    public static Order Say(string text) => new("", []) { Kind = OrderKind.Say, Announcement = text };

    public static Order Await(string? announcement, Func<ObservedCluster, Wait?> missing, int timeoutMs) =>
        new("", []) { Kind = OrderKind.Await, Announcement = announcement, Awaits = missing, TimeoutMs = timeoutMs };

    public override string ToString() => Kind switch
    {
        OrderKind.Fetch => $"Save the data of {Address} as {Arguments[0]}",
        OrderKind.Restore => $"Copy the missing keys of slots {Arguments[1]} from {Arguments[0]}",
        OrderKind.Add => $"Add {Arguments[0]} as a replica of {Arguments[1]}",
        OrderKind.Remove => $"Remove node {Arguments[0]} from the cluster",
        _ => $"Send {string.Join(' ', Arguments)} to {Address}",
    };
}

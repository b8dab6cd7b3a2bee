using System;

namespace Hexad.CrossShard;

public enum OutcomeKind
{
    /// <summary>All calls have run, and are committed.</summary>
    Done,

    /// <summary>Nothing has run.</summary>
    WatchedKeyChanged,

    /// <summary>Nothing has run, and the error says why.</summary>
    Refused,

    /// <summary>Nothing has run within <c>cluster-call-timeout</c>, and the error says why.</summary>
    TimedOut,

    /// <summary>All calls run, or none. The client gets the error, and its connection is closed.</summary>
    Unknown,
}

/// <summary>How a transaction has ended, with the client's reply in pieces, or with an error for the client.</summary>
public sealed record Outcome(OutcomeKind Kind, ReadOnlyMemory<byte>[] Reply, string? Error = null)
{
    /// <summary>A slot of each shard that it has written, or without <see cref="OutcomeKind.Done"/> might have.</summary>
    public int[] WrittenSlots { get; init; } = [];

    internal static string Uncommitted(string reason) => $"UNCOMMITTED The command may or may not have taken effect: {reason}";
}

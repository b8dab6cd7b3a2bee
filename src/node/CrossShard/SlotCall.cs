using System;
using System.Collections.Generic;

namespace Hexad.CrossShard;

/// <summary>A command whose keys are in one slot, under its real name.</summary>
public readonly record struct SlotCall(int Slot, int Database, byte[][] Arguments)
{
    /// <summary>Whether it stands for a part of a command that the user's permissions have allowed.</summary>
    public bool IsTrusted { get; init; }

    /// <summary>Whether its reply is in RESP2, whatever the client speaks.</summary>
    public bool IsResp2 { get; init; }
}

public readonly record struct KeyName(int Database, byte[] Key);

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

/// <summary>How a transaction has ended, with the encoded reply of each call, or with an error for the client.</summary>
public sealed record Outcome(OutcomeKind Kind, byte[][] Replies, string? Error);

/// <summary>
/// A transaction whose calls depend on what it reads under its locks. <paramref name="Choose"/> gets the replies of the looks, and is
/// called again in each attempt. What it has seen counts only when the outcome is <see cref="OutcomeKind.Done"/>.
/// </summary>
public sealed record Choice(
    IReadOnlyList<KeyName> Read, IReadOnlyList<KeyName> Written, IReadOnlyList<KeyName> Watched, IReadOnlyList<SlotCall> Looks,
    Func<byte[][], Step> Choose);

/// <summary>What a transaction does after a look.</summary>
#pragma warning disable CA1716 // A keyword only in Visual Basic.
public sealed class Step
#pragma warning restore CA1716
{
    private Step(IReadOnlyList<SlotCall> calls, Func<byte[][], Step>? choose) => (Calls, Choose) = (calls, choose);

    internal IReadOnlyList<SlotCall> Calls { get; }

    internal Func<byte[][], Step>? Choose { get; }

    /// <summary>Reads more under the same locks.</summary>
    public static Step Look(IReadOnlyList<SlotCall> looks, Func<byte[][], Step> choose) => new(looks, choose);

    /// <summary>Ends with these calls in the locked slots. There may be none.</summary>
    public static Step Commit(IReadOnlyList<SlotCall> calls) => new(calls, null);
}

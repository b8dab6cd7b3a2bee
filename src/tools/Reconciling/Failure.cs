using System;
using Hexad.Client;

namespace Hexad.Reconciling;

public enum FailureKind
{
    /// <summary>The target has a key that the policy refuses.</summary>
    KeyExists,

    /// <summary>A shard is at its maxmemory, and refuses writes.</summary>
    OutOfMemory,

    /// <summary>A shard would have evicted keys for the next write.</summary>
    WouldEvict,

    /// <summary>A connection has failed, or a shard does not serve at present. Another attempt can succeed.</summary>
    Interrupted,

    /// <summary>Any other error of the target.</summary>
    Rejected,

    /// <summary>The source or a temporary file cannot be read.</summary>
    Unreadable,
}

/// <summary>Why the work has ended early. The message is null if the source has reported the cause in its own way.</summary>
public sealed record Failure(FailureKind Kind, string? Message, FailureCode Code = FailureCode.Rejected)
{
    public bool IsLackOfRoom => Kind is FailureKind.OutOfMemory or FailureKind.WouldEvict;
}

/// <summary>Ends a pass from within a source or a target. <see cref="KeyReconciler"/> returns its failure.</summary>
public sealed class FailureException(Failure failure) : Exception(failure.Message)
{
    public Failure Failure => failure;
}

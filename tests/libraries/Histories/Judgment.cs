using System.Collections.Generic;
using System.Linq;

namespace Hexad.Histories;

/// <summary>The ways in which a history can be wrong. Only the first three can be excused.</summary>
public enum Anomaly
{
    /// <summary>An acknowledged write is gone.</summary>
    LostWrite,

    /// <summary>The writes and the last read fit together, but an earlier read does not fit them.</summary>
    StaleRead,

    /// <summary>No order of the operations explains their replies and respects their timestamps.</summary>
    WrongOrder,

    /// <summary>A write took effect more than once.</summary>
    Duplicate,

    /// <summary>A reply has a value that no client had written, or whose write was refused.</summary>
    Phantom,

    /// <summary>A read of several keys saw only a part of a transaction or script.</summary>
    HalfTransaction,

    /// <summary>A reply is malformed, damaged, or an error that the load cannot cause.</summary>
    BadReply,
}

/// <summary>A broken promise, with the few operations that show it.</summary>
public sealed record Violation(Anomaly Kind, string Key, string Text, IReadOnlyList<Operation> Operations)
{
    public override string ToString() => $"{Kind} in {Key}: {Text}" + string.Concat(Operations.Select(static each => $"\n    {each}"));
}

/// <summary>The number of acknowledged writes that a fault has cost.</summary>
public sealed record ExcusedLoss(Excuse Excuse, int Writes);

/// <summary>The verdict on a history.</summary>
/// <param name="Violations">At most one for each key, and the bad replies.</param>
/// <param name="Losses">The faults that cost writes within the promise, in the order in which they were reported.</param>
/// <param name="Lost">
/// The acknowledged writes that are proven lost, excused or not. For lists and sets that were read in the end these are all. In counters
/// and registers a later write can hide a loss.
/// </param>
/// <param name="AcknowledgedWrites">All acknowledged writes. A transaction counts once.</param>
/// <param name="Reads">All reads with a reply.</param>
/// <param name="UnknownOutcomes">The writes without a reply.</param>
public sealed record Judgment(IReadOnlyList<Violation> Violations, IReadOnlyList<ExcusedLoss> Losses, IReadOnlyList<Operation> Lost,
    long AcknowledgedWrites, long Reads, long UnknownOutcomes)
{
    public bool IsClean => Violations.Count == 0;

    public int LostWrites => Lost.Count;
}

using System.Collections.Generic;

namespace Hexad.Histories.Transactions;

/// <summary>What a transaction does with one list.</summary>
/// <param name="Key">The list.</param>
/// <param name="Appended">The value that it appends, which no other step appends; null if it reads the whole list.</param>
public sealed record ListStep(string Key, long? Appended = null)
{
    /// <summary>The length of the list after the step, as the reply has it.</summary>
    public int Length { get; set; }

    /// <summary>What a read has returned.</summary>
    public long[] Values { get; private set; } = [];

    public void Saw(long[] values) => (Values, Length) = (values, values.Length);

    public override string ToString() => Appended is null
        ? $"read {Key} [{string.Join(' ', Values)}]"
        : $"append {Appended} to {Key}{(Length > 0 ? $" as number {Length}" : "")}";
}

/// <summary>A command or a transaction whose keys may be on several shards. Its results count only if it was acknowledged.</summary>
public sealed class Transaction(params ListStep[] steps)
{
    public IReadOnlyList<ListStep> Steps { get; } = steps;

    /// <summary>The balances of all accounts of a bank, if it has read them. Their sum is 0 at all times.</summary>
    public long[] Balances { get; set; } = [];

    /// <summary>The one before it in the same pipeline, which takes effect first.</summary>
    public Transaction? Predecessor { get; set; }

    /// <summary>Its client, its server and its commands, for reports.</summary>
    public string Origin { get; set; } = "";

    public long InvokedUs { get; set; }

    /// <summary>When the client got the reply or gave up.</summary>
    public long CompletedUs { get; set; } = long.MaxValue;

    public Outcome Outcome { get; set; }

    /// <summary>Why no correct server replies as this one has, or null.</summary>
    public string? BadReply { get; set; }

    public override string ToString() =>
        $"{InvokedUs / 1000.0:F3}..{(Outcome == Outcome.Pending ? "" : $"{CompletedUs / 1000.0:F3}")} ms, {Origin}, {Outcome}: "
        + string.Join("; ", Steps) + (Balances.Length > 0 ? $"balances {string.Join(' ', Balances)}" : "");
}

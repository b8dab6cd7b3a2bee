using System;

namespace Hexad.Reconciling;

/// <summary>The work of a <see cref="KeyReconciler"/>.</summary>
public sealed record Reconciliation(ISourceKeys Source, ITargetKeys Target, KeyScope Scope, Policy Policy, Budget Budget)
{
    /// <summary>What a plan has shown. No other key is changed. Null for no such limit.</summary>
    public PlannedChanges? Planned { get; init; }

    /// <summary>Precedes each batch of writes. Its exception ends the work.</summary>
    public Action? BeforeWrite { get; init; }

    /// <summary>The same for deletions.</summary>
    public Action? BeforeDelete { get; init; }

    /// <summary>Takes each key that has been written under its own name.</summary>
    public Action<ReadOnlySpan<byte>>? AfterWrite { get; init; }

    /// <summary>Stores the cursor after each part.</summary>
    public Action<Cursor>? AfterPart { get; init; }
}

/// <summary>The memory for pages and names, which only a single larger value exceeds. Further names go to temporary files.</summary>
public sealed record Budget(long MemoryBytes, Func<string> NewFile)
{
    // A page is in memory as a reply, as a batch and in a socket's buffer, and so are its neighbours.
    private const int PagesInBudget = 16;

    // With its place in a hash set.
    private const int BytesPerName = 320;

    internal long PageBytes => MemoryBytes / PagesInBudget;

    internal long NameCount => Math.Max(1, MemoryBytes / BytesPerName);
}

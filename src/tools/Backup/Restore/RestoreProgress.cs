using Hexad.ClusterTool;
using Hexad.Reconciling;

namespace Hexad.Backup;

/// <summary>What a restore writes, usually in this order. Records store these names, so they never change.</summary>
public enum RestoreStage
{
    Groups,
    Definitions,
    Keys,
    Deletions,

    /// <summary>The new name of the change log.</summary>
    Changes,

    Settings,
}

/// <summary>What an attempt of a restore has to know about those before it.</summary>
public sealed record RestoreProgress
{
    /// <summary>Whether they may have written. An existing key is then no reason to refuse.</summary>
    public bool HasBegun { get; init; }

    /// <summary>Whether the cluster had keys before the first write; null to ask the cluster.</summary>
    public bool? HadKeys { get; init; }

    /// <summary>The number of keys that they are known to have written.</summary>
    public long WrittenCount { get; init; }

    /// <summary>Where the next attempt continues; null to begin with the first key.</summary>
    public Cursor? Cursor { get; init; }

    public EvictionCount Evictions { get; init; } = EvictionCount.None;
}

/// <summary>How an attempt has ended.</summary>
public enum RestoreOutcome
{
    /// <summary>It has stopped before the cluster has taken a key or setting.</summary>
    Refused,

    /// <summary>The cluster may have only a part of the data.</summary>
    Partial,

    /// <summary>The cluster has all that the files have.</summary>
    Whole,
}

public readonly record struct RestoreResult(RestoreOutcome Outcome, int ExitCode)
{
    /// <summary>Whether it has stopped at a key that the cluster had, so that it needs another option to go on.</summary>
    public bool FoundExisting { get; init; }

    /// <summary>Whether the cluster is known to have had no keys before the restore.</summary>
    public bool WasEmpty { get; init; }

    /// <summary>Whether it has failed before any write although the cluster served, as when this process cannot load the files.</summary>
    public bool CouldNotBegin { get; init; }

    /// <summary>Whether it has given up waiting until all shards serve.</summary>
    public bool WasInterrupted { get; init; }

    /// <summary>Why it has failed, unless that has been printed.</summary>
    public ClusterError? Error { get; init; }
}

using System;

namespace Hexad.Traffic;

/// <summary>What the load uses besides single commands on strings.</summary>
[Flags]
public enum LoadFeatures
{
    None = 0,
    Pipelines = 1,

    /// <summary>MULTI, with and without WATCH.</summary>
    Transactions = 2,
    Scripts = 4,

    /// <summary>BLMOVE, and XREAD BLOCK if there are streams.</summary>
    Blocking = 8,
    Wait = 16,
    KeyExpiry = 32,
    FieldExpiry = 64,

    /// <summary>Lists, sets, hashes, sorted sets and streams.</summary>
    Collections = 128,
    LargeValues = 256,
    VectorSets = 512,
    Arrays = 1024,
    All = 2047,
}

/// <summary>What a client does.</summary>
public enum ClientRole
{
    Usual,

    /// <summary>It only reads, so that no write keeps it from asking a primary that has been replaced.</summary>
    Reader,

    /// <summary>It sends CLIENT DURABILITY OFF, and takes no part in audits.</summary>
    Cache,
}

/// <summary>What the load counts, so that a run can show what it has reached.</summary>
public enum LoadEvent
{
    Moved,
    Asked,
    ClusterDown,

    /// <summary>Any other error that means "not executed".</summary>
    Refused,

    /// <summary>A durable shard has said that the outcome is unknown.</summary>
    Uncommitted,
    TimedOut,
    Disconnected,
    Pipeline,
    Transaction,
    WatchCommitted,
    WatchAborted,
    Script,
    LongScript,
    ScriptWithoutKeys,
    ScriptInTransaction,
    BlockingServed,
    BlockingTimedOut,
    WaitConfirmed,
    WaitFellShort,
    KeyExpired,
    FieldExpired,
    LargeValue,
}

/// <summary>The shape of a load.</summary>
public sealed record LoadOptions
{
    public LoadFeatures Features { get; init; } = LoadFeatures.All;

    /// <summary>Whether some keys are filters and sketches, which other servers have only with a module.</summary>
    public bool HasFilters { get; init; }

    /// <summary>Whether some keys are JSON documents, which other servers have only with a module.</summary>
    public bool HasDocuments { get; init; }

    /// <summary>The features that are drawn five times as often as usual.</summary>
    public LoadFeatures Favored { get; init; }

    /// <summary>The number of keys, or groups of keys, that the clients share at a time.</summary>
    public int ActiveKeys { get; init; } = 24;

    /// <summary>The number of hash tags, and so the most slots that have keys.</summary>
    public int HashTags { get; init; } = 48;

    /// <summary>The number of writes after which a new key takes the place of a key. It bounds the size of a read.</summary>
    public int WritesPerKey { get; init; } = 40;

    /// <summary>The longest pause between two requests of a client.</summary>
    public long PauseUs { get; init; } = 300_000;

    /// <summary>How long a client waits for the next reply. Blocking commands and WAIT block for up to a third of it.</summary>
    public long TimeoutUs { get; init; } = 1_500_000;

    /// <summary>The longest loop in a script. One script in four has a loop, before, between or after its commands.</summary>
    public int ScriptSteps { get; init; }

    /// <summary>The size of the largest value.</summary>
    public int LargeBytes { get; init; } = 70_000;

    /// <summary>The number of replicas that WAIT asks for.</summary>
    public int WaitReplicas { get; init; } = 1;

    /// <summary>Whether WAIT follows every request that writes, instead of some.</summary>
    public bool AlwaysWaits { get; init; }
}

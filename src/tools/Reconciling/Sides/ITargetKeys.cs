using System;
using System.Collections.Generic;
using Hexad.Client;

namespace Hexad.Reconciling;

/// <summary>What a target knows about a key that it has, without reading its value.</summary>
public readonly record struct Presence(long DeadlineMs, long Bytes);

public enum WriteOutcome
{
    Failed,
    Written,
    Exists,
}

/// <summary>Shards that own slots. Its errors are <see cref="FailureException"/>s.</summary>
public interface ITargetKeys
{
    int ShardCount { get; }

    /// <summary>Its clock, which decides whether a key has expired.</summary>
    long UnixMs { get; }

    int ShardOf(ReadOnlySpan<byte> name);

    /// <summary>The memory that a shard can take before it evicts keys; null if it never does.</summary>
    long? RoomOf(int shard);

    /// <summary>A word for all writes that it has confirmed so far.</summary>
    string Mark();

    /// <summary>False if a shard may have lost one of those.</summary>
    bool HasWritesUntil(string mark);

    long CountKeys();

    /// <summary>A key may come twice.</summary>
    IEnumerable<SourceKey> Scan(KeyScope scope);

    /// <summary>Null for each key that it lacks.</summary>
    Presence?[] Find(int database, List<Entry> keys);

    /// <summary>The payloads of its values; an empty one for a value that it does not give.</summary>
    byte[][] Dump(int database, List<Entry> keys);

    IWriteBatch Encode(int database, List<Entry> keys, bool replaces);

    void Delete(IReadOnlyList<SourceKey> keys);
}

/// <summary>Between its two steps the shards work, and the target takes no call but <see cref="ITargetKeys.Encode"/>.</summary>
public interface IWriteBatch
{
    void Send();

    /// <summary>Waits for the commit. Despite a failure, other keys of the batch may have been written.</summary>
    (WriteOutcome[] Outcomes, Failure? Failure) Receive();
}

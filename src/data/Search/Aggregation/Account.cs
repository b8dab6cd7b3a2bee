using System;
using Hexad.Core;

namespace Hexad.Search.Aggregation;

/// <summary>The fixed limits, which docs/reference/limits.md states.</summary>
public static class AggregateLimits
{
    public const int Steps = 256;
    public const int Properties = 1024;
    public const int ExpressionParts = 1024;
    public const int ExpressionDepth = 128;
    public const int SampleItems = 1000;

    /// <summary>Users do not notice this one: a shard sends a larger state of a reducer in several parts.</summary>
    public const int ItemsPerPart = 256;

    /// <summary>What functions and GROUPBY may read and make of one row, since nothing yields within a row.</summary>
    public const int RowBytes = 16 << 20;
}

/// <summary>The memory of all aggregations and cursors of a node.</summary>
public sealed class AggregateMemory
{
    public long MaxBytes { get; set; } = 1L << 30;

    public long Bytes { get; internal set; }
}

/// <summary>The share of one run in that memory, and its first error. After an error the steps go on to the end of the row.</summary>
public sealed class Account(AggregateMemory memory, ulong seed = 0) : IDisposable
{
    private long _bytes;

    public string? Error { get; internal set; }

    internal SeededRandom Random => field ??= new SeededRandom(seed);

    public void Dispose() => Charge(-_bytes);

    internal void Fail(string? error) => Error ??= error;

    internal void Charge(long bytes)
    {
        _bytes += bytes;
        memory.Bytes += bytes;
        if (bytes > 0 && memory.Bytes > memory.MaxBytes) Fail("ERR aggregations and cursors need more than search-aggregate-memory");
    }
}

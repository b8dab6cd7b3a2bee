using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>What a long task yields when its slice is spent. It holds no entry, series or span across that.</summary>
public readonly record struct SliceEnd;

/// <summary>
/// The buffers and limits of one call on time series. A read first collects rows of numbers, and may fail; then it writes them as a reply.
/// Both take any number of slices. The node keeps one object for the next call, and a long call takes it along.
/// </summary>
public sealed class SeriesWork : IDisposable
{
    internal const int MaxEmptyValues = 5_000_000;

    // In the steps of CollectionMemory, of which decoding a sample is one. A slice takes about half a millisecond.
    internal const int ValueWork = 8, KeyWork = 64;
    private const int SliceWork = 128 * 1024, PrintedBytesAtOnce = 16 * 1024;
    private const long MaxResultBytes = 512L << 20, SmallResultBytes = 64 * 1024;

    private readonly CollectionMemory _memory;

    // The most that this call has needed, as a part of CommandServices.SeriesResultBytes.
    private long _countedBytes;

    private SeriesWork(CommandServices services)
    {
        (Services, Db, _memory) = (services, services.Databases[0], services.Databases.Collections.Memory);
        Reader = new SampleReader(_memory);
        Scan = new RangeScan(this);
    }

    /// <summary>Why the call has failed, or null.</summary>
    public string? Error { get; set; }

    /// <summary>What has been collected.</summary>
    public GrowableBuffer Rows { get; } = new();

    internal CommandServices Services { get; }

    /// <summary>The database as the call sees it in this slice.</summary>
    internal Database Db { get; private set; }

    internal SampleReader Reader { get; }

    internal RangeScan Scan { get; }

    internal RangeQuery Query { get; } = new();

    internal ElementBuffer Labels { get; } = new();

    internal List<int> Indexes { get; } = [];

    /// <summary>The number of values that EMPTY has added.</summary>
    internal long EmptyValues { get; set; }

    /// <summary>The <see cref="CollectionMemory.Steps"/> at which the slice is spent.</summary>
    internal long SliceEndSteps { get; private set; }

    /// <summary>Whether the task is to yield. After an error, it is not continued.</summary>
    internal bool IsSpent => _memory.Steps >= SliceEndSteps || Error is not null;

    /// <summary>Takes the node's object for a task that may outlive the running call. Disposing it gives it back.</summary>
    public static SeriesWork Take(CommandServices services)
    {
        SeriesWork work = Of(services);
        services.SpareSeriesWork = null;
        return work;
    }

    /// <summary>Runs a task for a slice, or to its end. Returns whether it has ended, which may be with an <see cref="Error"/>.</summary>
    public bool Run(IEnumerator<SliceEnd> task, Database db, bool mayYield)
    {
        BeginSlice(db, mayYield);
        return Error is not null || !task.MoveNext() || Error is not null;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Rows.Clear();
        Labels.Clear();
        Services.SeriesResultBytes -= _countedBytes;
        (Error, EmptyValues, _countedBytes) = (null, 0, 0);
        if ((Services.SpareSeriesWork ??= this) == this) return;
        Rows.Dispose();
        Labels.Dispose();
    }

    internal static SeriesWork Of(CommandServices services) => services.SpareSeriesWork ??= new SeriesWork(services);

    internal static int RowBytes(int width) => (1 + width) * sizeof(long);

    internal void BeginSlice(Database db, bool mayYield) =>
        (Db, SliceEndSteps) = (db, mayYield ? _memory.Steps + (Services.YieldsAtEachChance ? 1 : SliceWork) : long.MaxValue);

    /// <summary>Counts work. Returns <see cref="IsSpent"/>.</summary>
    internal bool Spend(long work)
    {
        _memory.Steps += work;
        return IsSpent;
    }

    /// <summary>Whether the result may take this many bytes besides <see cref="Rows"/>. If not, the call has failed.</summary>
    internal bool HasRoom(long bytes)
    {
        long needed = Rows.Length + bytes;
        if (needed <= _countedBytes) return Error is null;
        Services.SeriesResultBytes += needed - _countedBytes;
        _countedBytes = needed;
        long limit = Math.Min(MaxResultBytes, Services.Propagation.AssuredBytes);
        if (needed > limit) Error ??= SeriesErrors.LargeResult(limit);
        else if (needed > SmallResultBytes && Services.SeriesResultBytes > 2 * limit) Error ??= SeriesErrors.ManyResults;
        return Error is null;
    }

    internal void Append(ReadOnlySpan<byte> bytes)
    {
        if (HasRoom(bytes.Length)) Rows.Append(bytes);
    }

    /// <summary>
    /// Writes rows from a position on, and the head of their array before the first. Returns false if the slice is spent.
    /// </summary>
    internal bool Print(ReplyWriter reply, ReadOnlySpan<byte> rows, ref int position, int width, bool isNested = false)
    {
        int rowBytes = RowBytes(width), most = Math.Max(1, PrintedBytesAtOnce / rowBytes) * rowBytes;
        if (position == 0) reply.Array(rows.Length / rowBytes);
        while (position < rows.Length && !reply.IsCut)
        {
            int bytes = Math.Min(most, rows.Length - position);
            SeriesReplies.Rows(reply, rows.Slice(position, bytes), width, isNested);
            position += bytes;
            if (Spend(bytes / rowBytes * width * ValueWork) && position < rows.Length) return false;
        }

        return true;
    }
}

using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Structures;
using Hexad.Wire;

namespace Hexad.Search;

internal enum Figure
{
    Documents,
    DocumentNumbers,
    Terms,
    Records,
    Words,
    AllBytes,
    InvertedBytes,
    VectorBytes,
    ShapeBytes,
    TableBytes,
    SortBytes,
    Uses,
    Cursors,
    CursorLimit,
    Dialect1,
    Dialect2,
    Dialect3,
    Dialect4,
    ShardsWithoutMemory,
    IndexingShards,
}

/// <summary>The figures of FT.INFO for one shard, or their sum. A term counts once for each shard that has it.</summary>
public sealed class IndexFigures
{
    private readonly long[] _figures = new long[(int)Figure.IndexingShards + 1];

    // Those of the index, then those of each field.
    private readonly List<IndexFailures> _failures = [];

    public long DocumentCount => this[Figure.Documents];

    public long Bytes => this[Figure.AllBytes];

    public bool IsIndexing { get => this[Figure.IndexingShards] > 0; set => this[Figure.IndexingShards] = value ? 1 : 0; }

    public bool WaitsForMemory { get => this[Figure.ShardsWithoutMemory] > 0; set => this[Figure.ShardsWithoutMemory] = value ? 1 : 0; }

    /// <summary>From 0 to 1; of several shards, the least.</summary>
    public double PercentIndexed { get; set; } = 1;

    public long Uses { get => this[Figure.Uses]; set => this[Figure.Uses] = value; }

    public long Cursors { get => this[Figure.Cursors]; set => this[Figure.Cursors] = value; }

    public long CursorLimit { get => this[Figure.CursorLimit]; set => this[Figure.CursorLimit] = value; }

    public IndexFailures Failures => FailuresOf(-1);

    internal ref long this[Figure figure] => ref _figures[(int)figure];

    public static IndexFigures Of(SearchIndex index, SearchScope scope)
    {
        const int MaxUnits = 8192;
        var budget = new SliceBudget(MaxUnits);
        index.Settle(ref budget);
        var figures = new IndexFigures
        {
            [Figure.DocumentNumbers] = index.Documents.End,
            [Figure.Terms] = index.Words.Count,
            [Figure.Records] = index.Words.PostingCount,
            [Figure.AllBytes] = index.Bytes,
            [Figure.InvertedBytes] = index.Words.Memory.Bytes,
            [Figure.TableBytes] = index.Documents.Memory.Bytes,
            [Figure.SortBytes] = index.SortMemory.Bytes,
        };
        (figures[Figure.Documents], figures[Figure.Words]) = index.Documents.TotalsOf(scope.Slots);
        for (int i = 0; i < 4; i++) figures[Figure.Dialect1 + i] = index.UsedDialects >> (i + 1) & 1;
        figures._failures.Add(Visible(index.Failures, scope));
        foreach (IndexedField field in index.Fields)
        {
            FieldType type = field.Definition.Type;
            Figure size = type == FieldType.Vector ? Figure.VectorBytes
                : type == FieldType.GeoShape ? Figure.ShapeBytes : Figure.InvertedBytes;
            figures[size] += field.Memory.Bytes;
            figures[Figure.Records] += (field.Index as TagIndex)?.Tags.PostingCount ?? (field.Index as RangeIndex)?.Sorted.Count ?? 0;
            figures._failures.Add(Visible(field.Failures, scope));
        }

        return figures;
    }

    /// <summary>Null if the bytes are malformed.</summary>
    public static IndexFigures? FromBytes(ReadOnlySpan<byte> bytes)
    {
        var from = new FieldReader(bytes);
        var figures = new IndexFigures { PercentIndexed = from.Real() };
        foreach (ref long figure in figures._figures.AsSpan()) figure = from.Number();
        for (int left = from.Count(); left > 0; left--)
        {
            var failures = new IndexFailures(from.Number(), from.Utf8Text(), from.Utf8Text());
            figures._failures.Add(failures.LastError == "" ? new(failures.Count, null, null) : failures);
        }

        return from.IsComplete ? figures : null;
    }

    public byte[] ToBytes()
    {
        var to = new FieldWriter();
        to.Real(PercentIndexed);
        foreach (long figure in _figures) to.Number(figure);
        to.Number(_failures.Count);
        foreach ((long count, string? error, string? key) in _failures)
        {
            to.Number(count);
            to.Utf8Text(error ?? "");
            to.Utf8Text(key ?? "");
        }

        return to.Take();
    }

    public void Add(IndexFigures other)
    {
        PercentIndexed = Math.Min(PercentIndexed, other.PercentIndexed);
        for (int i = 0; i < _figures.Length; i++) _figures[i] += other._figures[i];
        for (int i = 0; i < other._failures.Count; i++)
        {
            if (i == _failures.Count) _failures.Add(default);
            IndexFailures own = _failures[i], added = other._failures[i];
            _failures[i] = (own.LastError is null ? added : own) with { Count = own.Count + added.Count };
        }
    }

    internal IndexFailures FailuresOf(int field) => field + 1 < _failures.Count ? _failures[field + 1] : default;

    // An error quotes the value, so it is only for users who may read the key.
    private static IndexFailures Visible(IndexFailures failures, SearchScope scope) =>
        failures.LastKey is { } key && scope.MayRead?.Invoke(LosslessUtf8.GetBytes(key)) == false
            ? new(failures.Count, null, null)
            : failures;
}

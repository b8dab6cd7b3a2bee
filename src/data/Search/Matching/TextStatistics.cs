using System;
using System.Collections.Generic;
using Hexad.Structures;
using Hexad.Wire;

namespace Hexad.Search;

/// <summary>What scores depend on besides the document. The figures of disjoint slots add up to those of the cluster.</summary>
public sealed class TextStatistics
{
    private readonly Dictionary<byte[], long> _counts = new(ByteStrings.Comparer);

    public long DocumentCount { get; internal set; }

    public long TotalLength { get; internal set; }

    /// <summary>Null if the bytes are malformed.</summary>
    public static TextStatistics? FromBytes(ReadOnlySpan<byte> bytes)
    {
        var from = new FieldReader(bytes);
        var statistics = new TextStatistics { DocumentCount = from.Number(), TotalLength = from.Number() };
        for (int left = from.Count(); left > 0; left--) statistics._counts[from.Bytes().ToArray()] = from.Number();
        return from.IsComplete ? statistics : null;
    }

    public byte[] ToBytes()
    {
        var to = new FieldWriter();
        to.Number(DocumentCount);
        to.Number(TotalLength);
        to.Number(_counts.Count);
        foreach ((byte[] term, long count) in _counts)
        {
            to.Bytes(term);
            to.Number(count);
        }

        return to.Take();
    }

    public void Add(TextStatistics other)
    {
        DocumentCount += other.DocumentCount;
        TotalLength += other.TotalLength;
        foreach ((byte[] term, long count) in other._counts) _counts[term] = _counts.GetValueOrDefault(term) + count;
    }

    internal void Set(int field, byte[] term, long count) => _counts[KeyOf(field, term)] = count;

    internal long? CountOf(int field, byte[] term) => _counts.TryGetValue(KeyOf(field, term), out long count) ? count : null;

    private static byte[] KeyOf(int field, byte[] term) => [(byte)field, (byte)(field >> 8), .. term];
}

/// <summary>Collects a shard's <see cref="TextStatistics"/> for the terms of a query.</summary>
public sealed class StatisticsRun(SearchIndex index, Query query, SearchScope scope) : IDisposable
{
    private readonly QueryPlan _plan = new(index, query, scope, scores: true);

    public string? Error => _plan.Error;

    public TextStatistics Result { get; } = new();

    /// <summary>Returns true when there is a result or an error.</summary>
    public bool Step(ref SliceBudget budget)
    {
        if (!_plan.Resume(ref budget) || !_plan.FindTerms(counts: true, ref budget)) return Error is not null;
        (Result.DocumentCount, Result.TotalLength) = index.Documents.TotalsOf(scope.Slots);
        foreach (TermMatcher term in _plan.Terms)
        {
            if (!term.IsNegated) term.Report(Result);
        }

        return true;
    }

    public void Dispose() => _plan.Dispose();
}

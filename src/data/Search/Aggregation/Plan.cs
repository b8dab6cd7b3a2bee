// An aggregation is a chain of stages. In each, rows pass some APPLY and FILTER steps one by one, and end in a collector, which needs all
// of them before it gives rows to the next stage:
//
//   each shard    documents ─▶ steps ─▶ collector ─▶ parts
//   coordinator                parts ─▶ collector ─▶ steps ─▶ collector ─▶ … ─▶ result
//
// So only groups, or the best rows, cross the network. Every row has a place (see Row), so the result is the same on any number of shards.
using System.Collections.Generic;

namespace Hexad.Search.Aggregation;

internal enum ColumnKind : byte
{
    Computed,
    Key,
    Score,
    Distance,
    Number,
    SortText,
    Content,
    JsonMatches,
    AllContent,
    MatchedTerms,
}

/// <summary>Where a column comes from: a path in the document, or the position of a field or of a distance.</summary>
internal sealed record Column(ColumnKind Kind, string Path = "", int Position = 0);

/// <summary>An APPLY that fills a column, or a FILTER, whose column is -1.</summary>
internal readonly record struct RowStep(Expression Expression, int Column);

/// <summary>A property of the results. Without a name, the column is a list of names and values.</summary>
/// <remarks>The texts of an expanded column are in RESP3 already.</remarks>
internal readonly record struct Output(byte[]? Name, int Column, bool IsExpanded);

internal sealed record Plan(List<Stage> Stages, List<Output> Outputs);

internal abstract record Stage(List<Column> Columns, RowStep[] Steps)
{
    public abstract Collector NewCollector(Account account);

    public void Pass(Row row, Collector collector)
    {
        foreach ((Expression expression, int column) in Steps)
        {
            Value value = expression(row);
            if (row.HasFailed || (column < 0 && !value.IsTrue)) return;
            if (column >= 0) row.Values[column] = value;
        }

        collector.Seen++;
        collector.Add(row);
    }
}

internal abstract class Collector
{
    /// <summary>The number of rows that it has been given, on all shards.</summary>
    public long Seen { get; set; }

    public abstract void Add(Row row);

    /// <summary>What a shard sends.</summary>
    public abstract IEnumerable<Value[]> Parts();

    /// <summary>Returns false if the part is malformed.</summary>
    public abstract bool Merge(Value[] part);

    /// <summary>Gives up its rows. A null among them is a chance to yield.</summary>
    public abstract IEnumerable<Value[]?> Drain();
}

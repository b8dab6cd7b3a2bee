using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Search.Aggregation;

internal readonly record struct SortKey(int Column, bool IsDescending = false)
{
    /// <summary>A missing value is last in both directions.</summary>
    public int Compare(in Value a, in Value b)
    {
        int order = Column == Row.Place ? Row.ComparePlaces(a, b) : a.CompareTo(b);
        return IsDescending || a.Kind == ValueKind.Missing || b.Kind == ValueKind.Missing ? -order : order;
    }
}

/// <summary>A stage that gives the rows with the ranks from Offset to before End. Its last key is the place.</summary>
internal sealed record SortStage(List<Column> Columns, RowStep[] Steps, SortKey[] Keys, int Offset, int End) : Stage(Columns, Steps)
{
    /// <summary>Whether the number of rows that reach it is the total of the reply, unless a later stage says so too.</summary>
    public bool Counts { get; init; } = true;

    /// <summary>A stage that keeps the best matches of a query, before all steps.</summary>
    public static SortStage Best(List<Column> columns, SortKey key, int count) => new(columns, [], [key, new(Row.Place)], 0, count);

    public override Collector NewCollector(Account account) => new Sorter(this, account);
}

/// <summary>
/// Keeps the first rows in an order. Those that arrive in order go to a list at one comparison each, the others to a heap with the last
/// on top. Both give up their rows from the last to the first, which sorts them a row at a time.
/// </summary>
internal sealed class Sorter(SortStage stage, Account account) : Collector
{
    private readonly List<Value[]> _run = [];
    private readonly PriorityQueue<Value[], Value[]> _heap = new(Comparer<Value[]>.Create((a, b) => Compare(stage.Keys, b, a)));
    private Value[]? _last;

    private int Count => _run.Count + _heap.Count;

    private bool IsLastInHeap => _heap.Count > 0 && (_run.Count == 0 || Compare(stage.Keys, _heap.Peek(), _run[^1]) > 0);

    public override void Add(Row row)
    {
        if (Count < stage.End || (stage.End > 0 && PrecedesLast(row))) Merge(row.Keep());
    }

    public override IEnumerable<Value[]> Parts() => _run.Concat(_heap.UnorderedItems.Select(static item => item.Element));

    public override bool Merge(Value[] part)
    {
        if (part.Length != stage.Columns.Count) return false;
        account.Charge(BytesOf(part));
        if (_run.Count == 0 || Compare(stage.Keys, _run[^1], part) <= 0) _run.Add(part);
        else _heap.Enqueue(part, part);
        if (Count > stage.End) account.Charge(-BytesOf(TakeLast()));
        _last = null;
        return true;
    }

    public override IEnumerable<Value[]?> Drain()
    {
        var sorted = new Stack<Value[]>(Math.Max(0, Count - stage.Offset));
        while (Count > stage.Offset)
        {
            sorted.Push(TakeLast());
            yield return null;
        }

        for (int rank = 1; sorted.TryPop(out Value[]? row); rank++)
        {
            account.Charge(-BytesOf(row));
            row[Row.Place] = rank;
            yield return row;
        }
    }

    private static long BytesOf(Value[] row) => 2 * Value.OwnBytes + Value.BytesOf(row);

    private static int Compare(SortKey[] keys, Value[] a, Value[] b)
    {
        foreach (SortKey key in keys)
        {
            if (key.Compare(a[key.Column], b[key.Column]) is var order and not 0) return order;
        }

        return 0;
    }

    private bool PrecedesLast(Row row)
    {
        _last ??= IsLastInHeap ? _heap.Peek() : _run[^1];
        foreach (SortKey key in stage.Keys)
        {
            if (key.Compare(row[key.Column], _last[key.Column]) is var order and not 0) return order < 0;
        }

        return false;
    }

    private Value[] TakeLast()
    {
        if (IsLastInHeap) return _heap.Dequeue();
        Value[] last = _run[^1];
        _run.RemoveAt(_run.Count - 1);
        return last;
    }
}

using System;
using System.Buffers.Binary;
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

    /// <summary>The kind and the start of a value. Where these differ for two values, they compare as the values do.</summary>
    public UInt128 PrefixOf(in Value value)
    {
        if (value.Kind <= ValueKind.Missing) return UInt128.MaxValue;
        Span<byte> bytes = stackalloc byte[16];
        bytes.Clear();
        WriteStart(value, Column == Row.Place, bytes);
        UInt128 prefix = BinaryPrimitives.ReadUInt128BigEndian(bytes);
        return IsDescending ? ~prefix : prefix;
    }

    private static void WriteStart(in Value value, bool isPlace, Span<byte> into)
    {
        if (into.Length <= sizeof(ulong)) return;
        into[0] = (byte)value.Kind;
        into = into[1..];
        if (value.IsList && value.Items is [var first, ..]) WriteStart(first, isPlace: false, into);
        if (value.Kind == ValueKind.Number && !double.IsNaN(value.Number))
            BinaryPrimitives.WriteUInt64BigEndian(into, NumericIndex.KeyOf(value.Number));
        if (!value.IsText) return;
        if (isPlace) BinaryPrimitives.WriteInt32BigEndian(into, value.Text.Length);
        into = into[(isPlace ? sizeof(int) : 0)..];
        value.Text.AsSpan(0, Math.Min(value.Text.Length, into.Length)).CopyTo(into);
    }
}

/// <summary>A stage that gives the rows with the ranks from Offset to before End. Its last key is the place.</summary>
internal sealed record SortStage(List<Column> Columns, RowStep[] Steps, SortKey[] Keys, int Offset, int End) : Stage(Columns, Steps)
{
    /// <summary>Whether the number of rows that reach it is the total of the reply, unless a later stage says so too.</summary>
    public bool Counts { get; init; } = true;

    /// <summary>A stage that keeps the best matches of a query, before all steps.</summary>
    public static SortStage Best(List<Column> columns, SortKey key, int count) => new(columns, [], [key, new(Row.Place)], 0, count);

    public override Collector NewCollector(Account account) =>
        End == int.MaxValue ? new FullSorter(this, account) : new Sorter(this, account);
}

/// <summary>
/// Keeps the first rows in an order. Those that arrive in order go to a list at one comparison each, the others to a heap with the last
/// on top. Both give up their rows from the last to the first, which sorts them a row at a time.
/// </summary>
internal sealed class Sorter(SortStage stage, Account account) : Collector, IComparer<Sorter.Ranked>
{
    private readonly List<Value[]> _run = [];
    private Value[]? _last;

    /// <summary>A row with the prefix of its first key, which decides most comparisons without a look at the row.</summary>
    internal readonly record struct Ranked(ulong High, ulong Low, Value[] Row);

    private PriorityQueue<ValueTuple, Ranked> Heap => field ??= new(this);

    private int Count => _run.Count + Heap.Count;

    private Value[]? LastIfInHeap =>
        Heap.TryPeek(out _, out Ranked top) && (_run.Count == 0 || Compare(stage.Keys, top.Row, _run[^1]) > 0) ? top.Row : null;

    /// <summary>Orders from the last to the first.</summary>
    public int Compare(Ranked x, Ranked y) =>
        x.High != y.High ? (x.High < y.High ? 1 : -1) : x.Low != y.Low ? (x.Low < y.Low ? 1 : -1) : Compare(stage.Keys, y.Row, x.Row);

    public override void Add(Row row)
    {
        if (Count < stage.End || (stage.End > 0 && PrecedesLast(row))) Merge(row.Keep());
    }

    public override IEnumerable<Value[]> Parts() => _run.Concat(Heap.UnorderedItems.Select(static item => item.Priority.Row));

    public override bool Merge(Value[] part)
    {
        if (part.Length != stage.Columns.Count) return false;
        account.Charge(BytesOf(part));
        if (_run.Count == 0 || Compare(stage.Keys, _run[^1], part) <= 0) _run.Add(part);
        else Heap.Enqueue(default, RankOf(part));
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

    internal static long BytesOf(Value[] row) => 2 * Value.OwnBytes + Value.BytesOf(row);

    internal static int Compare(SortKey[] keys, Value[] a, Value[] b)
    {
        foreach (SortKey key in keys)
        {
            if (key.Compare(a[key.Column], b[key.Column]) is var order and not 0) return order;
        }

        return 0;
    }

    private Ranked RankOf(Value[] row)
    {
        UInt128 prefix = stage.Keys[0].PrefixOf(row[stage.Keys[0].Column]);
        return new((ulong)(prefix >> 64), (ulong)prefix, row);
    }

    private bool PrecedesLast(Row row)
    {
        _last ??= LastIfInHeap ?? _run[^1];
        foreach (SortKey key in stage.Keys)
        {
            if (key.Compare(row[key.Column], _last[key.Column]) is var order and not 0) return order < 0;
        }

        return false;
    }

    private Value[] TakeLast()
    {
        if (LastIfInHeap is { } top)
        {
            Heap.Dequeue();
            return top;
        }

        Value[] last = _run[^1];
        _run.RemoveAt(_run.Count - 1);
        return last;
    }
}

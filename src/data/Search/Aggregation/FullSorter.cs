using System;
using System.Collections.Generic;

namespace Hexad.Search.Aggregation;

/// <summary>
/// Keeps all rows, and sorts them while it gives them up: an incremental quicksort, which only ever splits the range that comes next.
///
/// <code>
/// items   [ given up │ next range │ pivot │ unsorted │ pivot │ unsorted ]
///                    ▲ start       ▲ top of the stack
/// </code>
///
/// An item is the number of a row and the prefix of its first key, so a split reads only rows whose prefixes tie. A heap, which
/// <see cref="Sorter"/> needs to drop rows, would read them at each level. Pivots are random, and no two items are equal, so no input
/// makes it slow. Rows that arrive in order are not sorted.
/// </summary>
internal sealed class FullSorter(SortStage stage, Account account) : Collector
{
    private const int SmallRange = 12, ItemsPerStep = 32;

    private readonly List<Value[]> _rows = [];
    private Item[] _items = [];
    private bool _isInOrder = true;

    private readonly record struct Item(ulong High, ulong Low, int Row);

    public override void Add(Row row) => Merge(row.Keep());

    public override IEnumerable<Value[]> Parts() => _rows;

    public override bool Merge(Value[] part)
    {
        if (part.Length != stage.Columns.Count) return false;
        account.Charge(Sorter.BytesOf(part));
        _isInOrder = _isInOrder && (_rows.Count == 0 || Sorter.Compare(stage.Keys, _rows[^1], part) <= 0);
        _rows.Add(part);
        return true;
    }

    public override IEnumerable<Value[]?> Drain()
    {
        int count = _rows.Count;
        _items = GC.AllocateUninitializedArray<Item>(count);
        for (int row = 0; row < count; row++)
        {
            UInt128 prefix = _isInOrder ? 0 : stage.Keys[0].PrefixOf(_rows[row][stage.Keys[0].Column]);
            _items[row] = new((ulong)(prefix >> 64), (ulong)prefix, row);
            if (row % ItemsPerStep == 0) yield return null;
        }

        Stack<int> pivots = new([count]);
        for (int start = 0; start < count;)
        {
            int end = _isInOrder ? Math.Min(count, start + SmallRange) : pivots.Peek();
            if (end - start > SmallRange)
            {
                int split = start;
                Swap(start + account.Random.Below(end - start), end - 1);
                for (int from = start; from < end - 1; from += ItemsPerStep)
                {
                    split = Split(from, Math.Min(from + ItemsPerStep, end - 1), split, _items[end - 1]);
                    yield return null;
                }

                Swap(split, end - 1);
                pivots.Push(split);
                continue;
            }

            if (!_isInOrder) SortByInsertion(start, pivots.Pop());
            end = Math.Min(count, end + 1);
            Release(start, end);
            for (; start < end; start++) yield return Take(start);
        }
    }

    // Which side an item belongs to cannot be predicted, so each is swapped, and only the count depends on it.
    private int Split(int from, int end, int split, Item pivot)
    {
        Item[] items = _items;
        for (; from < end; from++)
        {
            Item item = items[from];
            (items[from], items[split]) = (items[split], item);
            bool ties = ((item.High ^ pivot.High) | (item.Low ^ pivot.Low)) == 0;
            split += (ties ? Precedes(item, pivot) : item.High < pivot.High | (item.High == pivot.High & item.Low < pivot.Low)) ? 1 : 0;
        }

        return split;
    }

    private void SortByInsertion(int start, int end)
    {
        for (int next = start + 1; next < end; next++)
        {
            for (int at = next; at > start && Precedes(_items[at], _items[at - 1]); at--) Swap(at, at - 1);
        }
    }

    private bool Precedes(in Item x, in Item y) =>
        x.High != y.High ? x.High < y.High : x.Low != y.Low ? x.Low < y.Low
        : Sorter.Compare(stage.Keys, _rows[x.Row], _rows[y.Row]) is var order and not 0 ? order < 0 : x.Row < y.Row;

    private void Swap(int one, int other) => (_items[one], _items[other]) = (_items[other], _items[one]);

    // The rows lie far apart. In these short loops their cache misses overlap, and so do those of their texts.
    private void Release(int start, int end)
    {
        long bytes = 0;
        for (int at = start; at < end; at++) bytes += Sorter.BytesOf(_rows[_items[at].Row]);
        account.Charge(-bytes);
        for (int at = start; at < end; at++)
        {
            foreach (ref readonly Value value in _rows[_items[at].Row].AsSpan())
            {
                if (value.IsText) _ = value.Text.Length;
            }
        }
    }

    private Value[]? Take(int at)
    {
        Value[] row = _rows[_items[at].Row];
        _rows[_items[at].Row] = [];
        row[Row.Place] = at - stage.Offset + 1;
        return at < stage.Offset ? null : row;
    }
}

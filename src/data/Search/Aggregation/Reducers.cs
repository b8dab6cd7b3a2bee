// The state of a reducer for one group. Each shard reduces its own rows, and sends the state in small parts, which the coordinator merges.
// All results but those of COUNT_DISTINCTISH are exact, and none depends on the order of rows, apart from the rounding of sums.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;

namespace Hexad.Search.Aggregation;

internal abstract class Reducer
{
    /// <summary>What a reducer, or an item that it holds, takes besides values.</summary>
    public const int OverheadBytes = 64;

    protected const int ItemsPerPart = AggregateLimits.ItemsPerPart;

    public abstract Value Result();

    public abstract void Add(Row row);

    /// <summary>Adds a row by its number alone, for COUNT and the reducers of numbers.</summary>
    public virtual void Add(double number) => throw new NotSupportedException();

    public abstract IEnumerable<Value[]> Parts();

    /// <summary>Returns false if the part is malformed.</summary>
    public abstract bool Merge(Value[] part);
}

internal sealed class Count : Reducer
{
    private double _count;

    public override Value Result() => _count;

    public override void Add(Row row) => _count++;

    public override void Add(double number) => _count++;

    public override IEnumerable<Value[]> Parts() => [[_count]];

    public override bool Merge(Value[] part) => part is [var count] && (_count += count.Number) > 0;
}

/// <summary>A reducer of the numbers in a column, also of those in lists. It skips other values.</summary>
internal abstract class NumberReducer(int column) : Reducer
{
    public int Column => column;

    public sealed override void Add(Row row)
    {
        ref readonly Value value = ref row[column];
        if (value.Kind != ValueKind.Number && !row.Works(value.Bytes)) return;
        if (value.TryNumber(out double number)) Add(number);
        if (!value.IsList) return;
        foreach (Value item in value.Items)
        {
            if (item.TryNumber(out number)) Add(number);
        }
    }

    public override bool Merge(Value[] part)
    {
        foreach (Value item in part) Add(item.Number);
        return true;
    }
}

/// <summary>SUM and AVG. What rounding loses is kept aside (Knuth's two-sum), so that the order of the terms hardly matters.</summary>
internal sealed class Sum(int column, bool isAverage) : NumberReducer(column)
{
    private double _count, _sum, _lost;

    public override Value Result() => _count == 0 ? double.NaN : (double.IsFinite(_lost) ? _sum + _lost : _sum) / (isAverage ? _count : 1);

    public override IEnumerable<Value[]> Parts() => [[_count, _sum, _lost]];

    public override bool Merge(Value[] part)
    {
        if (part is not [var count, var sum, var lost]) return false;
        Add(sum.Number);
        _count += count.Number - 1;
        _lost += lost.Number;
        return true;
    }

    public override void Add(double number)
    {
        double sum = _sum + number, added = sum - _sum;
        _lost += _sum - (sum - added) + (number - added);
        _sum = sum;
        _count++;
    }
}

/// <summary>MIN and MAX.</summary>
internal sealed class Extreme(int column, bool isMax) : NumberReducer(column)
{
    private double _best = isMax ? double.NegativeInfinity : double.PositiveInfinity;

    public override Value Result() => _best;

    public override IEnumerable<Value[]> Parts() => [[_best]];

    public override void Add(double number)
    {
        if (isMax ? number > _best : number < _best) _best = number;
    }
}

/// <summary>STDDEV of a sample, by the update of Chan, Golub and LeVeque.</summary>
internal sealed class Deviation(int column) : NumberReducer(column)
{
    private double _count, _mean, _squares;

    public override Value Result() => _count < 2 ? 0 : Math.Sqrt(_squares / (_count - 1));

    public override IEnumerable<Value[]> Parts() => [[_count, _mean, _squares]];

    public override bool Merge(Value[] part)
    {
        if (part is [{ Number: > 0 } count, var mean, var squares]) Add(count.Number, mean.Number, squares.Number);
        return part.Length == 3;
    }

    public override void Add(double number) => Add(1, number, 0);

    private void Add(double count, double mean, double squares)
    {
        double difference = mean - _mean, share = count / (_count + count);
        _squares += squares + _count * share * difference * difference;
        _mean += difference * share;
        _count += count;
    }
}

/// <summary>QUANTILE, by nearest rank. Two heaps meet at the result, so no long sort is left for the end.</summary>
internal sealed class Quantile(Account account, int column, double fraction) : NumberReducer(column)
{
    private readonly PriorityQueue<double, double> _lower = new(), _upper = new();

    public override Value Result() => _lower.Count == 0 ? double.NaN : _lower.Peek();

    public override IEnumerable<Value[]> Parts() =>
        _lower.UnorderedItems.Concat(_upper.UnorderedItems).Select(static item => (Value)item.Element).Chunk(ItemsPerPart);

    public override void Add(double number)
    {
        if (double.IsNaN(number)) return;
        account.Charge(Value.OwnBytes);
        bool lowerGrows = _lower.Count < Math.Max(1, Math.Ceiling(fraction * (_lower.Count + _upper.Count + 1)));
        number = lowerGrows ? _upper.EnqueueDequeue(number, number) : _lower.EnqueueDequeue(number, -number);
        (lowerGrows ? _lower : _upper).Enqueue(number, lowerGrows ? -number : number);
    }
}

/// <summary>COUNT_DISTINCT, and TOLIST, which takes lists apart and sorts its items.</summary>
internal sealed class Distinct(Account account, int column, bool isList) : Reducer
{
    private readonly ISet<Value> _items = isList ? new SortedSet<Value>() : new HashSet<Value>();

    public override Value Result() => isList ? Value.ListOf([.. _items]) : _items.Count;

    public override void Add(Row row)
    {
        ref readonly Value value = ref row[column];
        if (value.IsAbsent || !row.Works(value.Bytes)) return;
        if (isList && value.IsList) Merge(value.Items);
        else Add(value);
    }

    public override IEnumerable<Value[]> Parts() => _items.Chunk(ItemsPerPart);

    public override bool Merge(Value[] part)
    {
        foreach (Value item in part) Add(item);
        return true;
    }

    private void Add(Value item)
    {
        if (_items.Add(item)) account.Charge(OverheadBytes + item.Bytes);
    }
}

/// <summary>COUNT_DISTINCTISH: the estimate of PFCOUNT. A small group keeps only the registers that are set.</summary>
internal sealed class DistinctEstimate(Account account, int column) : Reducer
{
    private const int MaxSparse = 512, RankBits = 6;

    private Dictionary<int, byte> _sparse = [];
    private byte[]? _dense;

    public override Value Result() => _dense is not null ? HyperLogLog.Count(_dense)
        : Math.Round(-HyperLogLog.Registers * Math.Log(1 - (double)_sparse.Count / HyperLogLog.Registers));

    public override void Add(Row row)
    {
        if (row.Works(row[column].Bytes)) Add(row[column]);
    }

    public override IEnumerable<Value[]> Parts() =>
        (_dense?.Select(static (rank, register) => KeyValuePair.Create(register, rank)) ?? _sparse)
        .Where(static pair => pair.Value > 0).Select(static pair => (Value)(pair.Key << RankBits | pair.Value)).Chunk(ItemsPerPart);

    public override bool Merge(Value[] part)
    {
        foreach (Value item in part)
        {
            if (item.Number is not (> 0 and < HyperLogLog.Registers << RankBits)) return false;
            Raise((int)item.Number >> RankBits, (byte)((int)item.Number & HyperLogLog.MaxRegister));
        }

        return true;
    }

    private void Add(Value value)
    {
        if (value.IsList) Array.ForEach(value.Items, Add);
        if (value.IsList || value.IsAbsent) return;
        (int register, int rank) = HyperLogLog.PositionOf(value.IsText ? value.Text : BitConverter.GetBytes(value.Number));
        Raise(register, (byte)rank);
    }

    private void Raise(int register, byte rank)
    {
        if (_dense is not null) _dense[register] = Math.Max(_dense[register], rank);
        else if (_sparse.TryAdd(register, rank)) account.Charge(HyperLogLog.Registers / MaxSparse);
        else _sparse[register] = Math.Max(_sparse[register], rank);
        if (_sparse.Count < MaxSparse) return;
        _dense = new byte[HyperLogLog.Registers];
        foreach ((int at, byte kept) in _sparse) _dense[at] = kept;
        _sparse = [];
    }
}

/// <summary>FIRST_VALUE. Rows without the property of BY come last, and their places order the rest.</summary>
internal sealed class FirstValue(Account account, int column, SortKey? by) : Reducer
{
    // The value, the property of BY, and the place.
    private Value[] _first = [];

    public override Value Result() => _first is [var value, ..] ? value.OrNull() : Value.Null;

    public override void Add(Row row)
    {
        Value key = by is null ? Value.Null : row[by.Value.Column];
        if (Precedes(key, row[Row.Place])) Merge([row[column], key, row[Row.Place]]);
    }

    public override IEnumerable<Value[]> Parts() => [_first];

    public override bool Merge(Value[] part)
    {
        if (part.Length != 3 || !Precedes(part[1], part[2])) return part.Length == 3;
        account.Charge(Value.BytesOf(part) - Value.BytesOf(_first));
        _first = part;
        return true;
    }

    private bool Precedes(Value key, Value place)
    {
        if (_first.Length == 0) return true;
        int order = key.IsAbsent || _first[1].IsAbsent ? key.IsAbsent.CompareTo(_first[1].IsAbsent) : by?.Compare(key, _first[1]) ?? 0;
        return (order != 0 ? order : Row.ComparePlaces(place, _first[2])) < 0;
    }
}

/// <summary>RANDOM_SAMPLE: each value draws a lot, and the highest lots win, on whichever shard they are.</summary>
internal sealed class Sample(Account account, int column, int size) : Reducer
{
    private readonly PriorityQueue<Value, double> _items = new();

    public override Value Result() => Value.ListOf([.. _items.UnorderedItems.Select(static item => item.Element)]);

    public override void Add(Row row)
    {
        if (!row[column].IsAbsent) Add(row[column], account.Random.Fraction());
    }

    public override IEnumerable<Value[]> Parts() => _items.UnorderedItems.Select(static item => new[] { item.Element, item.Priority });

    public override bool Merge(Value[] part)
    {
        if (part is [var value, var lot]) Add(value, lot.Number);
        return part.Length == 2;
    }

    private void Add(Value value, double lot)
    {
        account.Charge(value.Bytes);
        if (_items.Count < size) _items.Enqueue(value, lot);
        else account.Charge(-_items.EnqueueDequeue(value, lot).Bytes);
    }
}

using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace Hexad.Search.Aggregation;

/// <summary>A stage that ends in GROUPBY. The rows after it have the place, the keys, the reducers, and what later steps add.</summary>
internal sealed record GroupStage(List<Column> Columns, RowStep[] Steps, int[] Keys, Func<Account, Reducer>[] Reducers, List<Column> After)
    : Stage(Columns, Steps)
{
    public override Collector NewCollector(Account account) => new Grouper(this, account);
}

/// <summary>The groups by their keys. A row with lists among its keys belongs to a group for each combination of their items.</summary>
internal sealed class Grouper(GroupStage stage, Account account) : Collector
{
    private const int BytesPerCombination = 256;

    private readonly Dictionary<GroupKeys, Reducer[]> _groups = [];
    private Value[] _keys = new Value[stage.Keys.Length];

    public override void Add(Row row) => Add(row, 0);

    /// <summary>The group of the only key, or the only group.</summary>
    public Reducer[] GroupOf(Value key)
    {
        Array.Fill(_keys, key);
        return GroupOfKeys();
    }

    // A part is the keys, and for each reducer its next part or nothing.
    public override IEnumerable<Value[]> Parts()
    {
        foreach ((GroupKeys keys, Reducer[] reducers) in _groups)
        {
            IEnumerator<Value[]>[] sources = Array.ConvertAll(reducers, static reducer => reducer.Parts().GetEnumerator());
            for (bool isFirst = true; ; isFirst = false)
            {
                Value[] parts = Array.ConvertAll(sources, static source => source.MoveNext() ? Value.ListOf(source.Current) : Value.Null);
                if (!isFirst && !Array.Exists(parts, static part => part.IsList)) break;
                yield return [.. keys.Values, .. parts];
            }
        }
    }

    public override bool Merge(Value[] part)
    {
        if (part.Length != _keys.Length + stage.Reducers.Length) return false;
        Array.Copy(part, _keys, _keys.Length);
        int column = _keys.Length;
        foreach (Reducer reducer in GroupOfKeys())
        {
            if (part[column++] is { IsList: true } state && !reducer.Merge(state.Items)) return false;
        }

        return true;
    }

    public override IEnumerable<Value[]?> Drain()
    {
        foreach ((GroupKeys group, Reducer[] reducers) in _groups)
        {
            Value[] keys = group.Values;
            var row = new Value[stage.After.Count];
            row[Row.Place] = Value.ListOf(keys);
            for (int i = 0; i < keys.Length; i++) row[1 + i] = keys[i];
            for (int i = 0; i < reducers.Length; i++) row[1 + keys.Length + i] = reducers[i].Result();
            yield return row;
        }
    }

    private void Add(Row row, int from)
    {
        for (int i = from; i < _keys.Length; i++)
        {
            ref readonly Value value = ref row[stage.Keys[i]];
            _keys[i] = value.IsAbsent || value.IsList ? Value.Null : value;
            if (!value.IsList || value.Items.Length == 0) continue;
            foreach (Value item in value.Items)
            {
                _keys[i] = item;
                if (!row.Works(BytesPerCombination + stage.Reducers.Length + Value.BytesOf(_keys))) break;
                Add(row, i + 1);
            }

            return;
        }

        foreach (Reducer reducer in GroupOfKeys()) reducer.Add(row);
    }

    private Reducer[] GroupOfKeys()
    {
        ref Reducer[]? reducers = ref CollectionsMarshal.GetValueRefOrAddDefault(_groups, new(_keys), out _);
        if (reducers is not null) return reducers;
        reducers = new Reducer[stage.Reducers.Length];
        for (int i = 0; i < reducers.Length; i++) reducers[i] = stage.Reducers[i](account);
        account.Charge(Value.BytesOf(_keys) + (2 + reducers.Length) * Reducer.OverheadBytes);
        // The table has kept the array.
        Value[] kept = _keys;
        _keys = new Value[kept.Length];
        for (int i = 0; i < kept.Length; i++) _keys[i] = kept[i];
        return reducers;
    }

    // As a struct, it is compared without calls through an interface.
    private readonly record struct GroupKeys(Value[] Values)
    {
        public bool Equals(GroupKeys other) => Values.AsSpan().SequenceEqual(other.Values);

        public override int GetHashCode() => Value.HashOf(Values);
    }
}

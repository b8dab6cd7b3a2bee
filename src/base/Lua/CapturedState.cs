using System.Collections.Generic;

namespace Hexad.Lua;

/// <summary>A snapshot of the variables and tables that a function can change for later calls, so that a call can be undone.</summary>
public sealed class CapturedState
{
    private readonly List<(Cell Cell, Value Value)> _cells = [];
    private readonly List<(Table Table, Table? Metatable, Dictionary<Value, Value> Entries)> _tables = [];
    private readonly HashSet<Value> _seen = [];
    private readonly Stack<Value> _open = [];
    private int _roomCount;

    private CapturedState(int maxValues) => _roomCount = maxValues;

    /// <summary>Null if the function reaches a coroutine, or more than <paramref name="maxValues"/> values.</summary>
    public static CapturedState? Of(Closure function, int maxValues)
    {
        var state = new CapturedState(maxValues);
        state.Reach(function);
        while (state._open.TryPop(out Value next))
        {
            if (next.AsClosure is { } closure) state.Save(closure);
            else if (next.AsTable is { IsReadOnly: false } table) state.Save(table);
            if (next.Ref is Coroutine || state._roomCount < 0) return null;
        }

        return state;
    }

    /// <summary>Gives the variables and tables the values of the snapshot.</summary>
    public void Restore()
    {
        foreach ((Cell cell, Value value) in _cells) cell.Value = value;
        foreach ((Table table, Table? metatable, Dictionary<Value, Value> entries) in _tables)
        {
            List<Value> added = [];
            for (int cursor = 0; table.Advance(ref cursor, out Value key, out _);)
                if (!entries.ContainsKey(key)) added.Add(key);
            foreach (Value key in added) table[key] = Value.Nil;
            foreach ((Value key, Value value) in entries) table[key] = value;
            table.Metatable = metatable;
        }
    }

    private void Save(Closure closure)
    {
        foreach (Cell cell in closure.Captured)
        {
            _cells.Add((cell, cell.Value));
            Reach(cell.Value);
        }
    }

    private void Save(Table table)
    {
        Dictionary<Value, Value> entries = [];
        for (int cursor = 0; _roomCount >= 0 && table.Advance(ref cursor, out Value key, out Value value);)
        {
            entries[key] = value;
            Reach(key);
            Reach(value);
        }

        _tables.Add((table, table.Metatable, entries));
        Reach(table.Metatable);
    }

    private void Reach(Value value)
    {
        _roomCount--;
        if (value.Ref is Closure or Table or Coroutine && _seen.Add(value)) _open.Push(value);
    }
}

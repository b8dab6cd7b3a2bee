// A table can be in a script's result many times, and can contain itself: a few bytes of Lua then stand for a reply without end. The
// result is measured before it is written. Each table is visited once, so this costs as much as the script has allocated.
using System;
using System.Collections.Generic;

using Hexad.Lua;

namespace Hexad.Scripting;

/// <summary>Measures the reply that <see cref="LuaToReply"/> would write.</summary>
internal ref struct ReplySize(ReplyFields fields)
{
    // What repeated tables and strings may add to the memory that the script has used.
    private const long RepeatedBytes = 512L << 20;
    private const int LeastValueBytes = 4;

    // A table with fewer values and no table among them is cheaper to measure again than to remember.
    private const int RememberedValues = 16;

    private Dictionary<Table, Size>? _known;

    /// <summary>The error to reply with instead of this result, or null.</summary>
    public static string? Refusal(Sandbox sandbox, Value result)
    {
        if (result.AsTable is null) return null;
        Size size = new ReplySize(sandbox.Fields).Of(result, 0);
        // As Redis: a single chain without end is written down to the deepest level, where it has an error.
        if (size.Endless > 1) return "ERR reached lua stack limit";
        long limit = Math.Min(sandbox.State.MemoryLimit, sandbox.State.MemoryUsed + RepeatedBytes);
        double bytes = size.Endless == 0 ? size.Bytes : size.Bytes * LuaToReply.DeepestTable;
        return bytes > limit ? $"ERR The reply of the script would be longer than {limit} bytes (see script-memory-limit)" : null;
    }

    private Size Of(in Value value, int depth)
    {
        if (value.AsTable is not { } table) return new Size(LeastValueBytes + (value.AsString?.Length ?? 0), 0);
        if (depth >= LuaToReply.DeepestTable) return new Size(LeastValueBytes, 1);
        if (_known is not null && _known.TryGetValue(table, out Size known)) return known;
        if (TextOf(table) is { } text) return Of(text, depth);
        var sum = new Sum(table);
        if (table[fields.Map].AsTable is { } map)
        {
            for (int cursor = 0; map.Advance(ref cursor, out Value key, out Value item);)
            {
                Add(ref sum, key, depth);
                Add(ref sum, item, depth);
            }
        }
        else if (table[fields.Set].AsTable is { } set)
        {
            for (int cursor = 0; set.Advance(ref cursor, out Value member, out _);) Add(ref sum, member, depth);
        }
        else
        {
            for (int i = 1; table[i] is { IsNil: false } item; i++) Add(ref sum, item, depth);
        }

        if (sum.HasTable || (sum.Count >= RememberedValues && depth > 0)) (_known ??= [])[table] = sum.Size;
        return sum.Size;
    }

    private void Add(ref Sum sum, in Value value, int depth)
    {
        if (!sum.HasTable && value.AsTable is not null)
        {
            // Whatever meets this table before it is complete has found a cycle.
            sum.HasTable = true;
            (_known ??= [])[sum.Table] = new Size(LeastValueBytes, 1);
        }

        Size size = Of(value, depth + 1);
        sum.Size = new Size(sum.Size.Bytes + size.Bytes, Math.Min(2, sum.Size.Endless + size.Endless));
        sum.Count++;
    }

    // The value of a table that stands for a single value, such as an error or a status.
    private readonly Value? TextOf(Table table)
    {
        if (table[fields.Error] is { IsString: true } error) return error;
        if (table[fields.Ok] is { IsString: true } status) return status;
        if (table[fields.Double] is { IsNumber: true } number) return number;
        if (table[fields.BigNumber] is { IsString: true } digits) return digits;
        if (table[fields.Verbatim].AsTable is not { } verbatim || !verbatim[fields.Format].IsString) return null;
        return verbatim[fields.String].IsString ? verbatim[fields.String] : default(Value?);
    }

    /// <summary>The bytes of a reply, at least, and the number of ways in it that have no end: 0, 1 or more.</summary>
    private readonly record struct Size(double Bytes, int Endless);

    private struct Sum(Table table)
    {
        public readonly Table Table = table;
        public Size Size = new(LeastValueBytes, 0);
        public int Count;
        public bool HasTable;
    }
}

// The keys of a call for COMMAND GETKEYS and for permissions. For the first, a call whose arguments do not match the key specifications has
// none. For the second, each specification counts that does match.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Positions of keys in a call, and what is done to each.</summary>
public sealed class CommandKeys
{
    private readonly List<(int Position, KeyFlags Flags)> _keys = [];

    /// <summary>Whether the arguments match all key specifications.</summary>
    public bool AreValid { get; private set; }

    public int Count => _keys.Count;

    public int Position(int index) => _keys[index].Position;

    public KeyFlags Flags(int index) => _keys[index].Flags;

    /// <summary>Whether calls of the command can have keys (shard channels are none).</summary>
    public static bool HasKeys(CommandRow row) => Array.Exists(row.Keys, k => (k.Flags & KeyFlags.NotKey) == 0);

    /// <summary>Reads the keys of a call, in place of those of the last one.</summary>
    public void Read(CommandRow row, Arguments call)
    {
        _keys.Clear();
        AreValid = true;
        foreach (KeySpec spec in row.Keys)
        {
            if ((spec.Flags & KeyFlags.NotKey) != 0 || CallKeys.IsPlaceholder(row, call, spec)) continue;
            AreValid &= Add(spec, call, FlagsOf(row, spec, call));
        }
    }

    /// <summary>
    /// Where the flags depend on the call: SET reads with GET, DELEX with a condition, BITFIELD writes with SET or INCRBY.
    /// </summary>
    private static KeyFlags FlagsOf(CommandRow row, KeySpec spec, Arguments call)
    {
        if ((spec.Flags & KeyFlags.VariableFlags) == 0) return spec.Flags;
        if (row.Has(Traits.ReadsByOption))
        {
            return Has(call, 3, "get") || Has(call, 3, "ifeq") || Has(call, 3, "ifne") || Has(call, 3, "ifdeq") || Has(call, 3, "ifdne")
                ? KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update
                : KeyFlags.Overwrite | KeyFlags.Update;
        }

        if (row.Has(Traits.DeletesByCondition))
            return call.Count == 2 ? KeyFlags.Remove | KeyFlags.Delete : KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete;
        bool writes = Has(call, 2, "set") || Has(call, 2, "incrby");
        return writes ? KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update : KeyFlags.ReadOnly | KeyFlags.Access;
    }

    private bool Add(KeySpec spec, Arguments call, KeyFlags flags)
    {
        int first;
        switch (spec.Begin)
        {
            case KeyBegin.Index:
                first = spec.Index;
                break;
            case KeyBegin.Keyword:
                first = CallKeys.BehindKeyword(spec, call);
                if (first == 0) return true;
                break;
            default:
                return AddStored(spec, call, flags);
        }

        int last;
        bool isValid = true;
        if (spec.Find == KeyFind.Range)
        {
            last = spec.Last >= 0 ? first + spec.Last : spec.Limit == 0 ? call.Count + spec.Last
                : first + ((call.Count - first) / spec.Limit) + spec.Last;

            // A list of keys after another key may be empty if the arity allows it: PFMERGE without sources.
            if (spec is { Begin: KeyBegin.Index, Last: -1 } && first == call.Count && _keys.Count > 0) return true;
            isValid = last >= first && last < call.Count;
            last = Math.Min(last, call.Count - 1);
        }
        else if (spec.Find == KeyFind.KeyNum && first + spec.KeyNum < call.Count
            && Core.NumberText.TryInt64(call[first + spec.KeyNum], out long count) && count is >= 0 and < int.MaxValue)
        {
            first += spec.FirstKey;
            last = (int)Math.Min(first + ((count - 1) * spec.Step), int.MaxValue);
        }
        else return false;
        if (last >= call.Count || last < first) return false;
        for (int i = first; i <= last; i += spec.Step) _keys.Add((i, flags));
        return isValid;
    }

    /// <summary>
    /// A key that specifications cannot describe: the destination of SORT, whose position depends on STORE.
    /// </summary>
    private bool AddStored(KeySpec spec, Arguments call, KeyFlags flags)
    {
        int stored = SortOptions.StoredKeyOf(call);
        if ((spec.Flags & KeyFlags.Overwrite) != 0 && stored > 0) _keys.Add((stored, flags));
        return true;
    }

    private static bool Has(Arguments call, int from, string argument)
    {
        for (int i = from; i < call.Count; i++)
        {
            if (Is(call[i], argument)) return true;
        }

        return false;
    }

    private static bool Is(ReadOnlySpan<byte> argument, string text) =>
        argument.Length == text.Length && Encoding.Latin1.GetString(argument).Equals(text, StringComparison.OrdinalIgnoreCase);
}

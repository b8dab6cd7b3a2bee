using System;
using System.Globalization;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>
/// Walks over the words of a call that are keys, by the specifications of its command. A specification that does not fit
/// the call gives no keys: the command itself will refuse the call.
/// </summary>
public ref struct CallKeys(CommandRow row, Arguments call)
{
    private static readonly string[] OptionsWithValue = ["COUNT", "BLOCK", "CLAIM", "AUTH", "STORE", "STOREDIST"];

    private readonly CommandRow _row = row;
    private readonly Arguments _call = call;
    private int _spec = -1;
    private int _next;
    private int _left;
    private int _step = 1;

    /// <summary>The word that <see cref="MoveNext"/> came to.</summary>
    public int Position { get; private set; }

    /// <summary>What the command does with that key.</summary>
    public readonly KeyFlags Flags => _row.Keys[_spec].Flags;

    /// <summary>The slot of that key. Key groups do not apply to a shard channel or a cursor in the place of a key.</summary>
    public readonly int SlotBy(KeySlots slots) =>
        (slots.HasGroups && (Flags & KeyFlags.NotKey) == 0 ? slots.Of(_call[Position]) : SlotIndex.Of(_call[Position])).Value;

    /// <summary>Goes to the next key; false when there is none.</summary>
    public bool MoveNext()
    {
        while (_left <= 0 || _next >= _call.Count)
        {
            if (++_spec >= _row.Keys.Length) return false;
            _left = 0;
            Begin(_row.Keys[_spec]);
        }

        Position = _next;
        _next += _step;
        _left--;
        return true;
    }

    private void Begin(KeySpec spec)
    {
        int first = First(spec);
        if (first <= 0 || first >= _call.Count || IsPlaceholder(_row, _call, spec)) return;
        _step = Math.Max(1, spec.Step);
        if (spec.Begin == KeyBegin.Unknown)
        {
            (_next, _left) = (first, 1);
        }
        else if (spec.Find == KeyFind.Range)
        {
            int last = spec.Last >= 0 ? first + spec.Last : _call.Count + spec.Last;
            if (spec.Last == -1 && spec.Limit >= 2) last = first + (_call.Count - first) / spec.Limit - 1;
            last = Math.Min(last, _call.Count - 1);
            _next = first;
            _left = last < first ? 0 : (last - first) / _step + 1;
        }
        else if (spec.Find == KeyFind.KeyNum)
        {
            int at = first + spec.KeyNum;
            if (at >= _call.Count) return;
            if (!int.TryParse(_call[at], NumberStyles.None, CultureInfo.InvariantCulture, out int count)) return;
            _next = first + spec.FirstKey;
            _left = count;
        }
    }

    /// <summary>
    /// Whether the argument of a specification is no key: the empty string of MIGRATE … KEYS, whose keys follow the keyword.
    /// </summary>
    public static bool IsPlaceholder(CommandRow row, Arguments call, KeySpec spec)
    {
        if (spec.Begin != KeyBegin.Index || row.Keys.Length == 1 || spec.Index >= call.Count || call[spec.Index].Length > 0) return false;
        foreach (KeySpec other in row.Keys)
            if (other.Begin == KeyBegin.Keyword && BehindKeyword(other, call) > 0) return true;
        return false;
    }

    /// <summary>
    /// Where the keys behind a keyword begin; 0: the call does not have it. The keyword is found as the command finds it, not as the
    /// specification says: that would take a consumer of the name STREAMS for it, and read the wrong arguments as keys.
    /// </summary>
    public static int BehindKeyword(KeySpec spec, Arguments call)
    {
        // The options of MIGRATE, whose specification searches from the end, and of XREADGROUP, where GROUP may follow others.
        int at = spec.StartFrom < 0 ? 6 : spec.Limit > 0 ? 1 : spec.StartFrom;
        int found = 0;
        for (; at < call.Count; at += 1 + ValuesOf(call[at]))
        {
            if (!Ascii.EqualsIgnoreCase(call[at], spec.Keyword)) continue;
            found = at + 1;
            // All that follows are keys. Otherwise the last of several counts (STORE).
            if (spec.Last < 0) break;
        }

        return found;
    }

    // Of the commands that have a keyword before keys. An option that is not their own is an error anyway.
    private static int ValuesOf(ReadOnlySpan<byte> option)
    {
        if (Ascii.EqualsIgnoreCase(option, "GROUP"u8) || Ascii.EqualsIgnoreCase(option, "AUTH2"u8)) return 2;
        foreach (string name in OptionsWithValue)
            if (Ascii.EqualsIgnoreCase(option, name)) return 1;
        return 0;
    }

    private readonly int First(KeySpec spec)
    {
        if (spec.Begin == KeyBegin.Index) return spec.Index;
        if (spec.Begin == KeyBegin.Keyword) return BehindKeyword(spec, _call);
        // SORT is the one command with a key that cannot be described: the one that it stores into.
        return (spec.Flags & KeyFlags.Overwrite) != 0 ? SortOptions.StoredKeyOf(_call) : 0;
    }
}

using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Which slots the calls of a script use.</summary>
public static class ScriptSlots
{
    public const int None = -1;

    /// <summary>Whether a command names keys, or works on all.</summary>
    public static bool UsesKeys(CommandRow row) =>
        row.Keys.Length > 0 || ((row.Flags & DataFlags.Uses) != 0 && (row.Categories & Acl.Keyspace) != 0);

    /// <summary>Whether a call may use a key of another slot.</summary>
    public static bool Leaves(int slot, CommandRow row, in Arguments call, KeySlots slots)
    {
        if (row.Keys.Length == 0) return UsesKeys(row) && (slot == None || GroupedCalls.SlotOfPattern(row, call, slots) != slot);
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
            if (keys.SlotBy(slots) != slot) return true;
        return false;
    }

    /// <summary>
    /// The slot in which a script can start again after this call: that of a group or hash tag with all keys which it has used. Otherwise
    /// <see cref="None"/>, or null while it has used no key. <paramref name="before"/> is the result for its previous call.
    /// </summary>
    public static int? CommonSlot(int? before, CommandRow row, in Arguments call, KeySlots slots)
    {
        if (before == None || !UsesKeys(row)) return before;
        var keys = new CallKeys(row, call);
        int slot = before ?? (!keys.MoveNext() ? GroupedCalls.SlotOfPattern(row, call, slots)
            : HasGroupOrTag(call[keys.Position], slots) ? keys.SlotBy(slots) : None);
        return Leaves(slot, row, call, slots) ? None : slot;
    }

    public static bool HasGroupOrTag(ReadOnlySpan<byte> key, KeySlots slots) =>
        slots.Groups.GroupOf(key) is not null || slots.Groups.HashedPartOf(key).Length < key.Length;

    /// <summary>Copies of the keys that a call names.</summary>
    public static byte[][] KeysOf(CommandRow row, in Arguments call)
    {
        List<byte[]> names = [];
        for (var keys = new CallKeys(row, call); keys.MoveNext();) names.Add(call[keys.Position].ToArray());
        return [.. names];
    }
}

using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>What key groups mean for a call.</summary>
public static class GroupedCalls
{
    public const string Closed = "TRYAGAIN The key groups of the cluster are being changed, and this key would get another hash slot";

    /// <summary>The error for a call with a key that is closed, or null.</summary>
    public static string? RefusalOf(CommandRow row, in Arguments call, KeySlots slots)
    {
        if (slots.Rival is null) return null;
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
            if ((keys.Flags & KeyFlags.NotKey) == 0 && slots.IsClosed(call[keys.Position])) return Closed;
        return null;
    }

    /// <summary>For KEYS or SCAN with a pattern that stays within a group: the slot of that group. Otherwise -1.</summary>
    public static int SlotOfPattern(CommandRow row, in Arguments call, KeySlots slots)
    {
        if (!slots.HasGroups || !row.Has(Traits.ListsKeys | Traits.ScansKeys) || row.Keys.Length > 0) return -1;
        int at = row.Has(Traits.ListsKeys) ? 1 : 0;
        for (int i = 2; i + 1 < call.Count; i += 2)
            if (Ascii.EqualsIgnoreCase(call[i], "MATCH"u8)) at = i + 1;
        return at > 0 && slots.Groups.GroupOfPattern(call[at]) is { } group ? group.Slot.Value : -1;
    }

    /// <summary>For a transaction with KEYS within a group, and otherwise only calls on keys of that slot: the slot. Or -1.</summary>
    public static int SlotOfListing(Transaction transaction, KeySlots slots)
    {
        int first = slots.HasGroups ? transaction.Calls.FindIndex(static call => call.Row.Has(Traits.ListsKeys)) : -1;
        if (first < 0) return -1;
        int slot = SlotOfPattern(transaction.Calls[first].Row, transaction.Calls[first].Call.Words, slots);
        foreach ((CommandRow row, SavedCall call) in transaction.Calls)
            if (!StaysIn(slot, row, call.Words, slots)) return -1;
        return slot;
    }

    /// <summary>The first key of a call that is not in a slot, or its pattern; empty if it has neither.</summary>
    public static ReadOnlySpan<byte> FirstBeyond(CommandRow row, Arguments call, int slot, KeySlots slots)
    {
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
            if (keys.SlotBy(slots) != slot) return call[keys.Position];
        return row.Has(Traits.ListsKeys) ? call[1] : default;
    }

    /// <summary>A sentence that names the group which would keep two keys together; empty if there is none.</summary>
    public static string Advice(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other, KeySlots slots) =>
        slots.Groups.Suggest(one, other) is { } group
            ? $". The key group {group} would keep all such keys in one slot, and so on one shard: "
                + $"hexad cli --cluster key-groups HOST:PORT add {group}"
            : "";

    private static bool StaysIn(int slot, CommandRow row, in Arguments call, KeySlots slots)
    {
        if (row.Has(Traits.ListsKeys)) return SlotOfPattern(row, call, slots) == slot;
        bool hasKeys = false;
        for (var keys = new CallKeys(row, call); keys.MoveNext(); hasKeys = true)
            if (keys.SlotBy(slots) != slot) return false;
        return hasKeys;
    }
}

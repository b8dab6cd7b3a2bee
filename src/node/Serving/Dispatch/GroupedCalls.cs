using System;
using System.Collections.Generic;
using System.Linq;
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
        if (slots.ClosedFor is null) return null;
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
            if ((keys.Flags & KeyFlags.NotKey) == 0 && slots.IsClosed(call[keys.Position])) return Closed;
        return RefusalOfListing(row, call, slots);
    }

    /// <summary>The same for a call of a transaction across shards, whose script may use any key of its slot.</summary>
    public static string? RefusalInPart(CommandRow row, in Arguments call, int slot, KeySlots slots) =>
        RefusalOf(row, call, slots) ?? ((row.Flags & Flags.RunsScript) != 0 && IsClosedForScripts(slot, slots) ? Closed : null);

    /// <summary>Whether the group of a slot is gaining or losing keys. A script there could reach a closed one after a write.</summary>
    public static bool IsClosedForScripts(int slot, KeySlots slots)
    {
        if (slots.ClosedFor is not { } other) return false;
        GroupMove change = slots.Move ?? new GroupMove(slots.Groups, other);
        return !PrefixesIn(change.Former, slot).SequenceEqual(PrefixesIn(change.Target, slot));

        static IEnumerable<string> PrefixesIn(KeyGroups groups, int slot) =>
            groups.All.Where(group => group.Slot.Value == slot).Select(static group => group.PrefixText);
    }

    /// <summary>The error for KEYS or SCAN if it could miss keys, which have other names while they move; or null.</summary>
    public static string? RefusalOfListing(CommandRow row, in Arguments call, KeySlots slots) =>
        slots.Move is { } move && row.Has(Traits.ListsKeys | Traits.ScansKeys) && row.Keys.Length == 0
        && PatternOf(row, call) is var pattern && (pattern.IsEmpty || move.MayMove(pattern))
            ? "TRYAGAIN The key groups of the cluster are being changed, and this call could miss keys that get another hash slot" : null;

    /// <summary>For KEYS or SCAN with a pattern that stays within a group or a hash tag: the slot of its keys. Otherwise -1.</summary>
    public static int SlotOfPattern(CommandRow row, in Arguments call, KeySlots slots) =>
        PatternOf(row, call) is { IsEmpty: false } pattern && slots.TryOfPattern(pattern, out SlotIndex slot) ? slot.Value : -1;

    /// <summary>The pattern of KEYS or SCAN, without needless quoting; empty for another call.</summary>
    public static ReadOnlySpan<byte> PatternOf(CommandRow row, Arguments call) => Glob.Unquote(RawPatternOf(row, call));

    private static ReadOnlySpan<byte> RawPatternOf(CommandRow row, Arguments call)
    {
        if (!row.Has(Traits.ListsKeys | Traits.ScansKeys) || row.Keys.Length > 0) return default;
        int at = row.Has(Traits.ListsKeys) ? 1 : 0;
        for (int i = 2; i + 1 < call.Count; i += 2)
            if (Ascii.EqualsIgnoreCase(call[i], "MATCH"u8)) at = i + 1;
        return at > 0 ? call[at] : default;
    }

    /// <summary>For a transaction with KEYS within a group, and otherwise only calls on keys of that slot: the slot. Or -1.</summary>
    public static int SlotOfListing(Transaction transaction, KeySlots slots)
    {
        int first = slots.HasGroups ? transaction.Calls.FindIndex(static call => call.Row.Has(Traits.ListsKeys)) : -1;
        if (first < 0) return -1;
        int slot = slots.Groups.GroupOfPattern(transaction.Calls[first].Call.Words[1])?.Slot.Value ?? -1;
        foreach ((CommandRow row, SavedCall call) in transaction.Calls)
            if (!StaysIn(slot, row, call.Words, slots)) return -1;
        return slot;
    }

    /// <summary>A sentence that names the group which would have some keys and those of a call; empty if there is none.</summary>
    public static string Advice(IEnumerable<byte[]> keys, CommandRow row, in Arguments call, NodeState node) =>
        RawPatternOf(row, call) is { IsEmpty: false } pattern ? Advice(Suggest(node.KeySlots.Groups, [.. keys], pattern), node)
        : row.Keys.Length == 0 || (row.Keys[0].Flags & KeyFlags.NotKey) != 0 ? ""
        : Advice(node.KeySlots.Groups.Suggest([.. keys, .. ScriptSlots.KeysOf(row, call)]), node);

    /// <summary>The same for a group that has been found, or null.</summary>
    public static string Advice(KeyGroup? group, NodeState node) =>
        group is not null
            ? $". The key group {group} would keep all such keys in one slot, and so on one shard: "
                + node.Options.Advice.AddKeyGroup(node.AddressForTool(), $"{group}")
            : "";

    // A quoted byte may be a brace, which no prefix can have. Then the prefix ends before the quoting.
    private static KeyGroup? Suggest(KeyGroups groups, byte[][] keys, ReadOnlySpan<byte> pattern) =>
        groups.Suggest(keys, Glob.Unquote(pattern).ToArray()) ?? groups.Suggest(keys, pattern.ToArray());

    private static bool StaysIn(int slot, CommandRow row, in Arguments call, KeySlots slots)
    {
        if (row.Has(Traits.ListsKeys)) return SlotOfPattern(row, call, slots) == slot;
        bool hasKeys = false;
        for (var keys = new CallKeys(row, call); keys.MoveNext(); hasKeys = true)
            if (keys.SlotBy(slots) != slot) return false;
        return hasKeys;
    }
}

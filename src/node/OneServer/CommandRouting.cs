using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>Where a command of the port runs. A call whose keys are all in one slot always goes to the owner of that slot.</summary>
public enum Route : byte
{
    /// <summary>Its declaration does not tell, which a test forbids.</summary>
    None,

    /// <summary>At the client's node.</summary>
    Here,

    /// <summary>At the client's node, although its arguments have slots: they are shard channels.</summary>
    Channels,

    /// <summary>At the client's node if that is a primary, and otherwise at any primary.</summary>
    AnyPrimary,

    /// <summary>It has one key, and does not block.</summary>
    OneKey,

    /// <summary>Its keys must be in one slot.</summary>
    OneSlot,

    /// <summary>A transaction of one call for each shard.</summary>
    SplitByKey,

    /// <summary>A transaction whose writes depend on what it reads first.</summary>
    Conditional,

    /// <summary>On copies of its keys; a transaction stores the result.</summary>
    Computed,

    /// <summary>A script, which runs on copies of the keys that it declares.</summary>
    Script,

    /// <summary>On all shards or nodes.</summary>
    Broadcast,

    /// <summary>At the shards that the client has written to (WAIT).</summary>
    WrittenShards,

    /// <summary>It begins or ends the client's watches, or runs its transaction.</summary>
    Transaction,

    /// <summary>Only for a client that has said that it knows the cluster.</summary>
    Hidden,

    /// <summary>It would take one shard for the whole, and needs the ordinary port.</summary>
    Refused,
}

/// <summary>Derives the route of a command from its declaration.</summary>
public static class CommandRouting
{
    /// <summary>What <see cref="SlotOf"/> returns instead of a slot.</summary>
    internal const int NoSlot = -1, SeveralSlots = TransactionCall.SeveralSlots;

    /// <summary>The route of a command.</summary>
    public static Route Of(CommandRow row)
    {
        if (BroadcastRouting.Has(row)) return Route.Broadcast;
        if (row.Has(Traits.Coordinates)) return (row.Flags & Flags.Write) != 0 ? Route.AnyPrimary : Route.Here;
        if (row.Has(Traits.ActsOnCluster)) return Route.Here;
        if (row.Group == Group.Cluster || row.Has(Traits.NeedsSlots | Traits.EmptiesSlots)) return Route.Hidden;
        if (row.Group == Group.Transactions || row.Has(Traits.EndsWatches)) return Route.Transaction;
        if (row.Has(Traits.NeedsOrdinaryPort)) return Route.Refused;
        if (row.Keys.Length > 0) return OfKeys(row);
        if ((row.Flags & Flags.Blocking) != 0) return Route.WrittenShards;
        return row.UsesAllKeys ? Route.None : Route.Here;
    }

    /// <summary>The error for a call that one server would run, but that has no route across slots; otherwise null.</summary>
    public static string? RefusalOf(CommandRow row, in Arguments call, KeySlots slots) =>
        row.Keys.Length == 0 ? null : RefusalOf(row, Of(row), call, SlotOf(row, call, slots), slots);

    internal static string? RefusalOf(CommandRow row, Route route, in Arguments call, int slot, KeySlots slots)
    {
        if (route == Route.OneSlot && slot == SeveralSlots) return PortErrors.CrossSlot;
        bool findsKeysInData = route == Route.Computed && row.Keys[^1].Begin == KeyBegin.Unknown;
        return findsKeysInData && SortPatterns.LeaveSlot(call, slot, slots) ? PortErrors.SortPattern : null;
    }

    internal static bool LeadsToKeys(Route route) =>
        route is Route.OneKey or Route.OneSlot or Route.SplitByKey or Route.Conditional or Route.Computed or Route.Script;

    /// <summary>The slot of all keys of a call.</summary>
    internal static int SlotOf(CommandRow row, in Arguments call, KeySlots slots)
    {
        int slot = NoSlot;
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
        {
            int next = keys.SlotBy(slots);
            if (slot != NoSlot && next != slot) return SeveralSlots;
            slot = next;
        }

        return slot;
    }

    /// <summary>By how much a call with several slots can grow: the call for each key repeats the arguments that belong to none.</summary>
    internal static long RepeatedBytes(CommandRow row, Route route, in Arguments call, out int keyCount)
    {
        const long ArgumentOverheadBytes = 16;
        int first = 0, end = 0;
        keyCount = 0;
        for (var keys = new CallKeys(row, call); keys.MoveNext(); end = keys.Position + row.Keys[0].Step)
            if (keyCount++ == 0) first = keys.Position;
        long bytes = 0;
        for (int i = 1; i < call.Count && route is Route.SplitByKey or Route.Conditional; i++)
            if (i < first || (i >= end && row.AcrossSlots != AcrossSlots.ReadStreams))
                bytes += (call[i].Length + ArgumentOverheadBytes) * (keyCount - 1);
        return bytes;
    }

    private static Route OfKeys(CommandRow row)
    {
        if (row.Group == Group.PubSub) return Route.Channels;
        if (MergedReply.Splits(row)) return Route.SplitByKey;
        if (row.AcrossSlots == AcrossSlots.Compute) return row.IsDataCommand ? Route.Computed : Route.None;
        if ((row.Flags & Flags.RunsScript) != 0) return Route.Script;
        if (row.AcrossSlots == AcrossSlots.Refused || row.Has(Traits.MigratesKeys)) return Route.OneSlot;
        if (row.AcrossSlots != AcrossSlots.None) return Route.Conditional;
        if (row.Keys.Length > 1 || row.FirstKey == 0 || row.LastKey != row.FirstKey) return Route.None;
        return (row.Flags & Flags.Blocking) != 0 ? Route.OneSlot : Route.OneKey;
    }
}

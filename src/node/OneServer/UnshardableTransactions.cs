using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>On a single shard: counts the transactions that <see cref="QueuedCalls"/> would refuse after a conversion.</summary>
public static class UnshardableTransactions
{
    /// <summary>A command of the node is about to run: counts MIGRATE across slots, and what needs the ordinary port.</summary>
    public static void CountCall(CommandRow row, in Arguments call, Session session, Statistics statistics)
    {
        if ((row.Has(Traits.MigratesKeys) && CommandRouting.RefusalOf(row, call, session.Db.KeySlots) is not null)
            || (row.Has(Traits.NeedsOrdinaryPort) && session.Link?.Listener is { LeadsToPrimary: true }))
            statistics.CountUnshardable("the command", row.FullName);
    }

    /// <summary>EXEC is about to run these calls. It allocates only if one of them is of a kind that can be refused.</summary>
    public static void Count(Transaction transaction, bool isWatching, KeySlots slots, Statistics statistics)
    {
        CommandRow? usesAllKeys = null;
        bool hasKeys = false, readsLate = false;
        foreach ((CommandRow row, SavedCall call) in CollectionsMarshal.AsSpan(transaction.Calls))
        {
            if (row.Keys.Length == 0)
            {
                if ((hasKeys || isWatching) && (row.Flags & DataFlags.Uses) != 0 && CommandRouting.Of(row) != Route.Here) usesAllKeys = row;
                continue;
            }

            if (usesAllKeys is not null)
            {
                statistics.CountUnshardable("multi with", usesAllKeys.FullName);
                return;
            }

            readsLate |= hasKeys && ReadsFirst(row, call.Words, slots);
            hasKeys = true;
        }

        if (readsLate) CountLateRead(transaction, slots, statistics);
    }

    private static void CountLateRead(Transaction transaction, KeySlots slots, Statistics statistics)
    {
        IEnumerable<(ClientCall, bool)> requests = transaction.Calls.Select(each =>
            (new ClientCall(each.Row, each.Call.Words, 0, false, slots), ReadsFirst(each.Row, each.Call.Words, slots)));
        if (QueuedCalls.ReadAfterWrite(requests) is { } late) statistics.CountUnshardable("multi with", late.FullName);
    }

    private static bool ReadsFirst(CommandRow row, in Arguments call, KeySlots slots) =>
        row.AcrossSlots != AcrossSlots.None && CommandRouting.Of(row) is Route.Conditional or Route.Computed
        && CommandRouting.SlotOf(row, call, slots) == CommandRouting.SeveralSlots;
}

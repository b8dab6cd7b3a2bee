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
    private const Traits Looking = Traits.ChoosesByKeys | Traits.ComputesFromKeys;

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
        bool hasKeys = false, looksLate = false;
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

            looksLate |= hasKeys && row.Has(Looking) && CommandRouting.SlotOf(row, call.Words, slots) == CommandRouting.SeveralSlots;
            hasKeys = true;
        }

        if (looksLate) CountLateLook(transaction, slots, statistics);
    }

    private static void CountLateLook(Transaction transaction, KeySlots slots, Statistics statistics)
    {
        IEnumerable<(Request, bool)> requests = transaction.Calls.Select(each => (new Request(each.Row, each.Call.Words, 0, false, slots),
            each.Row.Has(Looking) && CommandRouting.SlotOf(each.Row, each.Call.Words, slots) == CommandRouting.SeveralSlots));
        if (QueuedCalls.LookAfterWrite(requests) is { } late) statistics.CountUnshardable("multi with", late.FullName);
    }
}

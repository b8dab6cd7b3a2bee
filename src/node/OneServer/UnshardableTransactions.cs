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
    public static void CountCall(CommandRow row, in Arguments call, Session session, ShardObserver observer)
    {
        if ((row.Has(Traits.MigratesKeys) && CommandRouting.RefusalOf(row, call, session.Db.KeySlots) is not null)
            || (row.Has(Traits.NeedsOrdinaryPort) && session.Link?.Listener is { LeadsToPrimary: true }))
            observer.CountFailing("the command", row.FullName);
    }

    /// <summary>EXEC is about to run these calls.</summary>
    public static void Count(Transaction transaction, Session session, ShardObserver observer)
    {
        (bool isWatching, KeySlots slots) = (session.IsWatching, session.Db.KeySlots);
        observer.NoteTransaction(session, transaction, isWatching);
        if (!isWatching && GroupedCalls.SlotOfListing(transaction, slots) >= 0) return;
        CommandRow? usesAllKeys = null;
        bool hasKeys = false;
        foreach ((CommandRow row, SavedCall call) in CollectionsMarshal.AsSpan(transaction.Calls))
        {
            if (row.Keys.Length == 0)
            {
                if (WaitsInExec.MustWait(row) && !WaitsInExec.MayRunLate(row, call.Words)) usesAllKeys = row;
                if ((hasKeys || isWatching) && (row.Flags & DataFlags.Uses) != 0 && CommandRouting.Of(row) != Route.Here) usesAllKeys = row;
                continue;
            }

            if (usesAllKeys is not null)
            {
                observer.CountFailing("multi with", usesAllKeys.FullName);
                return;
            }

            hasKeys = true;
        }
    }
}

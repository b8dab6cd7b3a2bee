using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Decides whether a call within EXEC may wait for other shards. Other clients run meanwhile.</summary>
public static class WaitsInExec
{
    /// <summary>
    /// Whether the running call is within a client's EXEC, and nothing that has to be atomic follows it. On <c>primary-port</c>, calls
    /// with keys have run already: those that follow it are in order only if it <paramref name="mayRunLate"/>.
    /// </summary>
    public static bool Allows(Transactions transactions, Session session, bool mayRunLate = false) =>
        session is { IsClient: true, Link: not null } && transactions.Running is { } exec
        && exec.Calls.Skip(exec.Next).All(static later => !MustBeAtomic(later.Row))
        && (mayRunLate || exec.OtherReplies?.Skip(exec.Next).Any(static replies => replies.Count > 0) != true);

    /// <summary>Whether a command fails in a sharded cluster if it may not wait.</summary>
    public static bool MustWait(CommandRow row) => row.Has(Traits.Coordinates) && !row.Has(Traits.NeedsNoWait);

    /// <summary>The same for a queued call.</summary>
    public static bool MustWait(Transactions transactions, CommandRow row, SavedCall call) =>
        MustWait(row) || (row.Has(Traits.Coordinates) && transactions.NamesRemoteCursor?.Invoke(row, call) == true);

    /// <summary>Whether no call before this one may wait.</summary>
    public static bool MustBeAtomic(CommandRow row) =>
        !row.Has(Traits.Coordinates) && (row.Flags & (DataFlags.Uses | Flags.RunsScript)) != 0;

    /// <summary>Whether a call has the same effect before and after writes of keys.</summary>
    public static bool MayRunLate(CommandRow row, in Arguments call)
    {
        for (int i = 1; i < call.Count; i++)
            if (Ascii.EqualsIgnoreCase(call[i], "SKIPINITIALSCAN"u8)) return false;
        return row.Has(Traits.CreatesIndex);
    }

    /// <summary>The error for a transaction with a call that must wait and may not; otherwise null.</summary>
    internal static string? RefusalOf(Transactions transactions, Transaction transaction)
    {
        if ((transaction.Any & Flags.Module) == 0) return null;
        int first = 0;
        while (first < transaction.Calls.Count && !MustWait(transactions, transaction.Calls[first].Row, transaction.Calls[first].Call))
            first++;
        return transaction.Calls.FindIndex(first, static each => MustBeAtomic(each.Row)) < 0 ? null
            : $"EXECABORT Transaction discarded because of: {transaction.Calls[first].Row.FullName.ToUpperInvariant()} needs all shards, "
                + "so it cannot run before calls with keys. Send it outside MULTI";
    }
}

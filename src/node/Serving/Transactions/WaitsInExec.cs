using System.Linq;
using Hexad.Commands;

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
        && exec.Calls.Skip(exec.Next).All(static later =>
            later.Row.Has(Traits.Coordinates) || (later.Row.Flags & (DataFlags.Uses | Flags.RunsScript)) == 0)
        && (mayRunLate || exec.OtherReplies?.Skip(exec.Next).Any(static replies => replies.Count > 0) != true);
}

// Commands about transactions.
using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

public static class TransactionCommands
{
    [Command("MULTI", arity: 1, Flags.NoScript | Flags.Loading | Flags.Stale | Flags.Fast | Flags.AllowBusy, Group.Transactions,
        since: "1.2.0",
        Summary = "Starts a transaction: the commands that follow are queued until EXEC.", Complexity = "O(1)",
        Traits = Traits.ControlsLog)]
    public static void Multi(ref CommandContext call, Session session)
    {
        if ((session.Flags & SessionFlags.Multi) != 0)
        {
            call.Reply.Error("ERR MULTI calls can not be nested"u8);
            return;
        }

        Transactions.Begin(session);
        call.Reply.Ok();
    }

    [Command("EXEC", arity: 1, Flags.NoScript | Flags.Loading | Flags.Stale | Flags.SkipSlowlog, Group.Transactions, since: "1.2.0",
        Summary = "Runs all queued commands of a transaction.", Complexity = "Depends on the queued commands.",
        Traits = Traits.ControlsLog)]
    public static void Exec(ref CommandContext call, Session session, ServingModule serving)
    {
        if ((session.Flags & SessionFlags.Multi) == 0) call.Reply.Error("ERR EXEC without MULTI"u8);
        else serving.Transactions.Execute(session, call.Reply);
        call.Propagation.Nothing();
    }

    [Command("DISCARD", arity: 1, Flags.NoScript | Flags.Loading | Flags.Stale | Flags.Fast | Flags.AllowBusy, Group.Transactions,
        since: "2.0.0",
        Summary = "Ends a transaction without running its queued commands.",
        Complexity = "O(N) where N is the number of queued commands.")]
    public static void Discard(ref CommandContext call, Session session, ServingModule serving)
    {
        if ((session.Flags & SessionFlags.Multi) == 0)
        {
            call.Reply.Error("ERR DISCARD without MULTI"u8);
            return;
        }

        serving.Transactions.Discard(session);
        call.Reply.Ok();
    }

    [Command("WATCH", arity: -2, Flags.NoScript | Flags.Loading | Flags.Stale | Flags.Fast | Flags.AllowBusy, Group.Transactions,
        since: "2.2.0",
        syntax: "key:key+",
        Summary = "Watches keys: the next EXEC runs nothing if one of them has changed by then.", Complexity = "O(1) for each key.")]
    [Key(1, KeyFlags.ReadOnly, Last = -1)]
    public static void Watch(ref CommandContext call, Session session, ServingModule serving)
    {
        if ((session.Flags & SessionFlags.Multi) != 0)
        {
            call.Reply.Error("ERR WATCH inside MULTI is not allowed"u8);
            return;
        }

        // EXEC will fail anyway.
        for (int i = 1; i < call.Count && (session.Flags & SessionFlags.DirtyWatch) == 0; i++) serving.Watches.Add(session, call[i]);
        call.Reply.Ok();
    }

    [Command("UNWATCH", arity: 1, Flags.NoScript | Flags.Loading | Flags.Stale | Flags.Fast | Flags.AllowBusy, Group.Transactions,
        since: "2.2.0",
        Summary = "Stops watching the keys that this connection watches.", Complexity = "O(1)", Traits = Traits.EndsWatches)]
    public static void Unwatch(ref CommandContext call, Session session, ServingModule serving)
    {
        serving.Watches.Forget(session);
        session.Flags &= ~SessionFlags.DirtyWatch;
        call.Reply.Ok();
    }
}

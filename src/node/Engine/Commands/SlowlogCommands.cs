using System;
using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.Engine;

[Command("SLOWLOG", arity: -2, Flags.None, Group.Server, since: "2.2.12",
    Summary = "Contains the subcommands that read and reset the slow log.", Complexity = "Depends on the subcommand.")]
internal static class SlowlogCommands
{
    [Command("SLOWLOG|GET", arity: -2, Flags.Admin | Flags.Loading | Flags.Stale, Group.Server, since: "2.2.12",
        syntax: "[count:integer]",
        Summary = "Returns the latest entries of the slow log.",
        Complexity = "O(N) where N is the number of entries returned.", Tips = "request_policy:all_nodes nondeterministic_output",
        History = ["4.0.0|Entries include the address and the name of the client."], Traits = Traits.CoversNodes)]
    internal static void Get(ref CommandContext call, Session session, ServingModule serving)
    {
        long count = 10;
        if (call.Count > 3) call.Reply.Error(ErrorReplies.WrongSubcommand(call[0], call[1]));
        else if (call.Count < 3 || CommandLogCommands.TryCount(ref call, out count))
            CommandLogCommands.Write(call.Reply, session, serving.Observer.SlowLog, count);
    }

    [Command("SLOWLOG|LEN", arity: 2, Flags.Admin | Flags.Loading | Flags.Stale, Group.Server, since: "2.2.12",
        Summary = "Returns the number of entries in the slow log.",
        Complexity = "O(1)", Tips = "request_policy:all_nodes response_policy:agg_sum nondeterministic_output",
        Traits = Traits.CoversNodes)]
    internal static void Length(ref CommandContext call, Session session, ServingModule serving) =>
        call.Reply.Integer(CommandLogCommands.CountOf(session, serving.Observer.SlowLog));

    [Command("SLOWLOG|RESET", arity: 2, Flags.Admin | Flags.Loading | Flags.Stale, Group.Server, since: "2.2.12",
        Summary = "Deletes all entries of the slow log.", Complexity = "O(N) where N is the number of entries in the slow log.",
        Tips = "request_policy:all_nodes response_policy:all_succeeded", Traits = Traits.CoversNodes)]
    internal static void Reset(ref CommandContext call, Session session, ServingModule serving) =>
        CommandLogCommands.Clear(ref call, serving.Observer.SlowLog);

    [Command("SLOWLOG|HELP", arity: 2, Flags.Loading | Flags.Stale, Group.Server, since: "6.2.0",
        Summary = "Lists the subcommands of SLOWLOG.", Complexity = "O(1)")]
    internal static void Help(ref CommandContext call, Session session) => HelpText.Write(call.Reply, "SLOWLOG",
    [
        "GET [<count>]", "    Return the latest <count> entries of the slow log (default: 10; -1: all). Each entry has:",
        "    ID, Unix timestamp, duration in microseconds, arguments, client address, client name.",
        "LEN", "    Return the number of entries in the slow log.",
        "RESET", "    Delete all entries of the slow log.",
    ]);
}

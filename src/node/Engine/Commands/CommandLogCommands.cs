using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Engine;

[Command("COMMANDLOG", arity: -2, Flags.None, Group.Server, since: "8.1.0",
    Summary = "Contains the subcommands that read and reset the logs of slow and large commands.",
    Complexity = "Depends on the subcommand.")]
internal static class CommandLogCommands
{
    [Command("COMMANDLOG|GET", arity: 4, Flags.Admin | Flags.Loading | Flags.Stale, Group.Server, since: "8.1.0",
        syntax: "count:integer type:(SLOW | LARGE-REQUEST | LARGE-REPLY)",
        Summary = "Returns the latest entries of a log.",
        Complexity = "O(N) where N is the number of entries returned.", Tips = "request_policy:all_nodes nondeterministic_output",
        Traits = Traits.CoversNodes)]
    internal static void Get(ref CommandContext call, Session session, ServingModule serving)
    {
        if (TryCount(ref call, out long count) && TryLog(ref call, session, serving, 3, out CommandLog? log))
            Write(call.Reply, session, log!, count);
    }

    [Command("COMMANDLOG|LEN", arity: 3, Flags.Admin | Flags.Loading | Flags.Stale, Group.Server, since: "8.1.0",
        syntax: "type:(SLOW | LARGE-REQUEST | LARGE-REPLY)", Summary = "Returns the number of entries in a log.", Complexity = "O(1)",
        Tips = "request_policy:all_nodes response_policy:agg_sum nondeterministic_output", Traits = Traits.CoversNodes)]
    internal static void Length(ref CommandContext call, Session session, ServingModule serving)
    {
        if (TryLog(ref call, session, serving, 2, out CommandLog? log)) call.Reply.Integer(CountOf(session, log!));
    }

    [Command("COMMANDLOG|RESET", arity: 3, Flags.Admin | Flags.Loading | Flags.Stale, Group.Server, since: "8.1.0",
        syntax: "type:(SLOW | LARGE-REQUEST | LARGE-REPLY)", Summary = "Deletes all entries of a log.",
        Complexity = "O(N) where N is the number of entries in the log.",
        Tips = "request_policy:all_nodes response_policy:all_succeeded", Traits = Traits.CoversNodes)]
    internal static void Reset(ref CommandContext call, Session session, ServingModule serving)
    {
        if (TryLog(ref call, session, serving, 2, out CommandLog? log)) Clear(ref call, log!);
    }

    [Command("COMMANDLOG|HELP", arity: 2, Flags.Loading | Flags.Stale, Group.Server, since: "8.1.0",
        Summary = "Lists the subcommands of COMMANDLOG.", Complexity = "O(1)")]
    internal static void Help(ref CommandContext call, Session session) => HelpText.Write(call.Reply, "COMMANDLOG",
    [
        "GET <count> <type>", "    Return the latest <count> entries (-1: all) of a log. Each entry has:",
        "    ID, Unix timestamp, duration in microseconds or size in bytes, arguments, client address, client name.",
        "LEN <type>", "    Return the number of entries in a log.",
        "RESET <type>", "    Delete all entries of a log.",
        "The types are: slow, large-request, large-reply.",
    ]);

    internal static void Clear(ref CommandContext call, CommandLog log)
    {
        log.Clear();
        call.Reply.Ok();
    }

    internal static bool TryCount(ref CommandContext call, out long count)
    {
        if (NumberText.TryInt64(call[2], out count) && count >= -1) return true;
        call.Reply.Error("ERR count should be greater than or equal to -1"u8);
        return false;
    }

    private static bool TryLog(ref CommandContext call, Session session, ServingModule serving, int at, out CommandLog? log)
    {
        CallObserver logs = serving.Observer;
        ReadOnlySpan<byte> type = call[at];
        log = Ascii.EqualsIgnoreCase(type, "slow"u8) ? logs.SlowLog
            : Ascii.EqualsIgnoreCase(type, "large-request"u8) ? logs.LargeRequests
            : Ascii.EqualsIgnoreCase(type, "large-reply"u8) ? logs.LargeReplies
            : null;
        if (log is null) call.Reply.Error("ERR type should be one of the following: slow, large-request, large-reply"u8);
        return log is not null;
    }

    // In the log of a whole cluster, a write is only that of its primary.
    internal static int CountOf(Session session, CommandLog log) => log.Count - (session.CallerId is null ? 0 : log.ReplicatedCount);

    internal static void Write(ReplyWriter reply, Session session, CommandLog log, long count)
    {
        if (count < 0 || count > CountOf(session, log)) count = CountOf(session, log);
        bool showsData = session.User?.MayReadAllData != false;
        reply.Array(count);
        for (int i = 0; count > 0; i++)
        {
            LoggedCall logged = log.Latest(i);
            if (logged.IsReplicated && session.CallerId is not null) continue;
            count--;
            reply.Array(6);
            reply.Integer(logged.Id);
            reply.Integer(logged.UnixSeconds);
            reply.Integer(logged.Amount);
            WriteArguments(reply, logged, showsData);
            reply.Bulk(logged.Peer.IsNone ? "" : logged.Peer.ToString());
            reply.Bulk(logged.Name);
        }
    }

    // The log may have cut a call short, so its keys are not known any more.
    private static void WriteArguments(ReplyWriter reply, in LoggedCall logged, bool showsData)
    {
        int count = showsData ? logged.ArgumentCount : Math.Min(logged.ArgumentCount, 2);
        var arguments = new ElementReader(logged.Arguments);
        reply.Array(count);
        for (int i = 0; i < count; i++) reply.Bulk(showsData || i == 0 ? arguments.Bytes() : "(redacted)"u8);
    }
}

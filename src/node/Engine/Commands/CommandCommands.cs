// COMMAND: describes the commands of the server, from the generated table.
using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Engine;

internal static class CommandCommands
{
    [Command("COMMAND", arity: -1, Flags.Loading | Flags.Stale, Group.Server, since: "2.8.13",
        Categories = Acl.Connection,
        Tips = "nondeterministic_output_order",
        Summary = "Returns the arity, the flags and other details of all commands.",
        Complexity = "O(N) where N is the number of commands.")]
    internal static void Command(ref CommandContext call, Session session) => AllInfo(call.Reply);

    [Command("COMMAND|COUNT", arity: 2, Flags.Loading | Flags.Stale, Group.Server, since: "2.8.13",
        Categories = Acl.Connection,
        Summary = "Returns the number of commands.", Complexity = "O(1)")]
    internal static void Count(ref CommandContext call, Session session) => call.Reply.Integer(CommandTable.Rows.Length);

    [Command("COMMAND|DOCS", arity: -2, Flags.Loading | Flags.Stale, Group.Server, since: "7.0.0",
        syntax: "[command-name+]",
        Categories = Acl.Connection,
        Tips = "nondeterministic_output_order",
        Summary = "Returns the documentation of commands: summary, arguments and history.",
        Complexity = "O(N) where N is the number of commands returned.")]
    internal static void Docs(ref CommandContext call, Session session)
    {
        if (call.Count == 2)
        {
            call.Reply.Map(CommandTable.Rows.Length);
            foreach (CommandRow row in CommandTable.Rows) NamedDocs(call.Reply, row);
            return;
        }

        int known = 0;
        for (int i = 2; i < call.Count; i++) known += CommandTable.FindFull(call[i]) is null ? 0 : 1;
        call.Reply.Map(known);
        for (int i = 2; i < call.Count; i++)
        {
            if (CommandTable.FindFull(call[i]) is { } row) NamedDocs(call.Reply, row);
        }
    }

    [Command("COMMAND|GETKEYS", arity: -3, Flags.Loading | Flags.Stale, Group.Server, since: "2.8.13",
        syntax: "command [arg+]",
        Categories = Acl.Connection,
        Summary = "Returns the key names among the arguments of a command.", Complexity = "O(N) where N is the number of arguments.")]
    internal static void GetKeys(ref CommandContext call, Session session, ServingModule serving) =>
        Keys(session, serving, call.Arguments.From(2), call.Reply, withFlags: false);

    [Command("COMMAND|GETKEYSANDFLAGS", arity: -3, Flags.Loading | Flags.Stale, Group.Server, since: "7.0.0",
        syntax: "command [arg+]",
        Categories = Acl.Connection,
        Summary = "Returns the key names among the arguments of a command, and how it accesses each key.",
        Complexity = "O(N) where N is the number of arguments.")]
    internal static void GetKeysAndFlags(ref CommandContext call, Session session, ServingModule serving) =>
        Keys(session, serving, call.Arguments.From(2), call.Reply, withFlags: true);

    [Command("COMMAND|HELP", arity: 2, Flags.Loading | Flags.Stale, Group.Server, since: "5.0.0",
        Categories = Acl.Connection,
        Summary = "Lists the subcommands of COMMAND.", Complexity = "O(1)")]
    internal static void Help(ref CommandContext call, Session session) => HelpText.Write(call.Reply, "COMMAND",
    [
        "(no subcommand)",
        "    Return details about all commands.",
        "COUNT",
        "    Return the number of commands.",
        "LIST [FILTERBY (MODULE <module-name>|ACLCAT <category>|PATTERN <pattern>)]",
        "    Return the names of all commands, or of those that match the filter.",
        "INFO [<command-name> ...]",
        "    Return details about the given commands, or about all.",
        "DOCS [<command-name> ...]",
        "    Return the documentation of the given commands, or of all.",
        "GETKEYS <full-command>",
        "    Return the key names among the arguments of a command.",
        "GETKEYSANDFLAGS <full-command>",
        "    Return the key names among the arguments of a command, and how it accesses each key.",
    ]);

    [Command("COMMAND|INFO", arity: -2, Flags.Loading | Flags.Stale, Group.Server, since: "2.8.13",
        syntax: "[command-name+]",
        Categories = Acl.Connection,
        Tips = "nondeterministic_output_order",
        Summary = "Returns the arity, the flags and other details of the given commands, or of all.",
        Complexity = "O(N) where N is the number of commands returned.",
        History = ["7.0.0|Describes all commands if none is given."])]
    internal static void Info(ref CommandContext call, Session session)
    {
        if (call.Count == 2)
        {
            AllInfo(call.Reply);
            return;
        }

        call.Reply.Array(call.Count - 2);
        for (int i = 2; i < call.Count; i++)
        {
            if (CommandTable.FindFull(call[i]) is { } row) CommandReplies.Info(call.Reply, row);
            else call.Reply.Null();
        }
    }

    [Command("COMMAND|LIST", arity: -2, Flags.Loading | Flags.Stale, Group.Server, since: "7.0.0",
        syntax: "[FILTERBY filterby:(MODULE module-name | ACLCAT category | PATTERN pattern:pattern)]",
        Categories = Acl.Connection,
        Tips = "nondeterministic_output_order",
        Summary = "Returns the names of all commands, or of those that match a filter.",
        Complexity = "O(N) where N is the number of commands.")]
    internal static void List(ref CommandContext call, Session session)
    {
        NameFilter filter = default;
        if (call.Count > 2)
        {
            if (call.Count != 5 || !Is(call[2], "filterby") || !NameFilter.TryRead(call[3], call[4], out filter))
            {
                call.Reply.Error(ErrorReplies.Syntax);
                return;
            }
        }

        int count = 0;
        foreach (CommandRow row in CommandTable.Rows) count += CountMatches(row, filter);
        call.Reply.Array(count);
        foreach (CommandRow row in CommandTable.Rows) WriteMatches(call.Reply, row, filter);
    }

    private static void AllInfo(ReplyWriter reply)
    {
        reply.Array(CommandTable.Rows.Length);
        foreach (CommandRow row in CommandTable.Rows) CommandReplies.Info(reply, row);
    }

    private static void NamedDocs(ReplyWriter reply, CommandRow row)
    {
        reply.Bulk(row.FullName);
        CommandReplies.Docs(reply, row);
    }

    private static void Keys(Session session, ServingModule serving, Arguments inner, ReplyWriter reply, bool withFlags)
    {
        // They may contain a password. The first two are COMMAND and its subcommand.
        for (int i = 1; i < inner.Count; i++) serving.Dispatcher.Hide(i + 2);
        CommandRow? row = serving.Dispatcher.Names.Find(inner);
        string? error = row is null
            ? "ERR Invalid command specified"
            : !CommandKeys.HasKeys(row) ? "ERR The command has no key arguments"
            : !row.Accepts(inner.Count) ? "ERR Invalid number of arguments specified for command"
            : null;
        if (error is not null)
        {
            reply.Error(error);
            return;
        }

        var keys = new CommandKeys();
        keys.Read(row!, inner);
        int count = keys.AreValid ? keys.Count : 0;
        if (count == 0 && (row!.Flags & Flags.NoMandatoryKeys) == 0)
        {
            reply.Error("ERR Invalid arguments specified for command");
            return;
        }

        reply.Array(count);
        for (int i = 0; i < count; i++)
        {
            if (withFlags) reply.Array(2);
            reply.Bulk(inner[keys.Position(i)]);
            if (withFlags) CommandReplies.KeyFlagNames(reply, keys.Flags(i));
        }
    }

    private static int CountMatches(CommandRow row, in NameFilter filter)
    {
        int count = filter.Passes(row) ? 1 : 0;
        if (row.Subcommands is not null)
        {
            foreach (CommandRow sub in row.Subcommands.Rows) count += filter.Passes(sub) ? 1 : 0;
        }

        return count;
    }

    private static void WriteMatches(ReplyWriter reply, CommandRow row, in NameFilter filter)
    {
        if (filter.Passes(row)) reply.Bulk(row.FullName);
        if (row.Subcommands is null) return;
        foreach (CommandRow sub in row.Subcommands.Rows)
        {
            if (filter.Passes(sub)) reply.Bulk(sub.FullName);
        }
    }

    private static bool Is(ReadOnlySpan<byte> argument, string text) =>
        Encoding.Latin1.GetString(argument).Equals(text, StringComparison.OrdinalIgnoreCase);

    /// <summary>COMMAND LIST FILTERBY; the default passes everything.</summary>
    private readonly struct NameFilter
    {
        private readonly bool _nothing;
        private readonly Acl _category;
        private readonly byte[]? _pattern;

        private NameFilter(bool nothing, Acl category, byte[]? pattern)
        {
            _nothing = nothing;
            _category = category;
            _pattern = pattern;
        }

        private string? Module { get; init; }

        public static bool TryRead(ReadOnlySpan<byte> kind, ReadOnlySpan<byte> value, out NameFilter filter)
        {
            filter = default;
            if (Is(kind, "module"))
                filter = new NameFilter(false, Acl.None, null) { Module = Encoding.Latin1.GetString(value) };
            else if (Is(kind, "pattern")) filter = new NameFilter(false, Acl.None, value.ToArray());
            else if (Is(kind, "aclcat"))
                filter = CommandReplies.TryCategory(Encoding.Latin1.GetString(value), out Acl category)
                    ? new NameFilter(false, category, null)
                    : new NameFilter(true, Acl.None, null);
            else return false;
            return true;
        }

        public bool Passes(CommandRow row)
        {
            if (_nothing) return false;
            if (Module is not null) return Module.Equals(DataTypes.ModuleOf(row)?.Name, StringComparison.OrdinalIgnoreCase);
            if (_pattern is not null)
                return Glob.Matches(_pattern, Encoding.ASCII.GetBytes(row.FullName), ignoreCase: true);
            return _category == Acl.None || (row.Categories & _category) != 0;
        }
    }
}

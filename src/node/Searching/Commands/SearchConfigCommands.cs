// FT.CONFIG: the older names of the options search-*. It concerns one node, as CONFIG does.
using System;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;

namespace Hexad.Searching;

[Command("FT.CONFIG", arity: -2, Flags.Module, Group.Module, since: "8.0.0", Categories = Acl.Search,
    Summary = "Contains the subcommands for the options of search.", Complexity = "Depends on the subcommand.")]
public static class SearchConfigCommands
{
    private const Flags Configures = Flags.Admin | Flags.Module | Flags.NoScript | Flags.Loading | Flags.Stale;

    private static (string Name, string Option)[] Names =>
    [
        ("CURSOR_MAX_IDLE", "search-cursor-max-idle"), ("INDEX_CURSOR_LIMIT", "search-index-cursor-limit"),
        ("DEFAULT_DIALECT", "search-default-dialect"), ("MAXEXPANSIONS", "search-max-prefix-expansions"),
        ("MAXPREFIXEXPANSIONS", "search-max-prefix-expansions"), ("MAXSEARCHRESULTS", "search-max-search-results"),
        ("MINPREFIX", "search-min-prefix"), ("MINSTEMLEN", "search-min-stem-len"), ("ON_TIMEOUT", "search-on-timeout"),
        ("TIMEOUT", "search-timeout"), ("DEFAULT_SCORER", "search-default-scorer"),
    ];

    [Command("FT.CONFIG|GET", arity: 3, Configures, Group.Module, since: "8.0.0", syntax: "option", Categories = Acl.Search,
        Summary = "Returns an option of search, or all of them.", Complexity = "O(1)")]
    public static void Get(ref CommandContext call, Session session, NodeState node)
    {
        (string Name, string Option)[] found = call[2].SequenceEqual("*"u8) ? Names : Find(call[2]);
        if (call.Reply.Resp3) call.Reply.Map(found.Length);
        else call.Reply.Array(found.Length);
        foreach ((string name, string option) in found)
        {
            if (!call.Reply.Resp3) call.Reply.Array(2);
            call.Reply.Bulk(name);
            call.Reply.Bulk(node.Options.GetText(NodeOptions.Find(option)!));
        }
    }

    [Command("FT.CONFIG|SET", arity: 4, Configures, Group.Module, since: "8.0.0", syntax: "option value", Categories = Acl.Search,
        Summary = "Sets an option of search.", Complexity = "O(1)")]
    public static void Set(ref CommandContext call, Session session, NodeState node, UserTable users)
    {
        if (Find(call[2]) is not [var (name, option)])
            call.Reply.Error($"ERR Invalid option: Hexad has no {SearchErrors.Shown(LosslessUtf8.GetString(call[2]))}");
        else if (users.Shared?.Takes(session) == true)
            users.Shared.SetOptions(session, [(NodeOptions.Find(option)!, LosslessUtf8.GetString(call[3]))]);
        else if (node.Options.Set(NodeOptions.Find(option)!, LosslessUtf8.GetString(call[3])) is { } error)
            call.Reply.Error($"ERR Invalid value for {name}: {error}");
        else call.Reply.Ok();
    }

    [Command("FT.CONFIG|HELP", arity: -2, Flags.Module | Flags.Loading | Flags.Stale, Group.Module, since: "8.0.0", syntax: "[option]",
        Categories = Acl.Search, Summary = "Lists the subcommands of FT.CONFIG.", Complexity = "O(1)")]
    public static void Help(ref CommandContext call, Session session) => HelpText.Write(call.Reply, "FT.CONFIG",
    [
        "GET <option>",
        "    Return an option of search, or all for *. CONFIG GET search-* has them too.",
        "SET <option> <value>",
        "    Set an option of search on this node.",
    ]);

    private static (string Name, string Option)[] Find(ReadOnlySpan<byte> name)
    {
        string wanted = LosslessUtf8.GetString(name);
        return Array.FindAll(Names, known => known.Name.Equals(wanted, StringComparison.OrdinalIgnoreCase));
    }
}

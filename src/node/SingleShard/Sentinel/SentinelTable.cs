using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.SingleShard;

/// <summary>The commands of the sentinel port, and COMMAND, which describes them.</summary>
internal sealed class SentinelTable
{
    // The client port describes these.
    private const string Shared = "acl acl|cat acl|deluser acl|dryrun acl|genpass acl|getuser acl|help acl|list acl|load acl|log acl|save "
        + "acl|setuser acl|users acl|whoami auth client client|caching client|getname client|getredir client|help client|id client|info "
        + "client|kill client|list client|no-evict client|no-touch client|pause client|reply client|setinfo client|setname "
        + "client|tracking client|trackinginfo client|unblock client|unpause command command|count command|docs command|getkeys "
        + "command|getkeysandflags command|help command|info command|list hello info ping psubscribe publish punsubscribe quit reset "
        + "role shutdown subscribe unsubscribe";

    private const string Refused = "Is refused: the nodes watch each other by themselves.";

    private static readonly (string Name, int Arity, string Syntax, string Summary)[] Own =
    [
        ("ckquorum", 3, "name", "Checks whether enough nodes are in touch to elect a primary."),
        ("config", -4, "GET pattern+", "Returns options under the names that Sentinel has for them."),
        ("debug", -2, "", "Returns the time limits of the shard."),
        ("failover", 3, "name", "Lets a replica take over. Needs a user who may run CLUSTER FAILOVER."),
        ("flushconfig", 2, "", "Does nothing, since the node stores each change at once."),
        ("get-master-addr-by-name", 3, "name", "Returns the address and port of the primary."),
        ("get-primary-addr-by-name", 3, "name", "Returns the address and port of the primary."),
        ("help", 2, "", "Lists the subcommands of SENTINEL."),
        ("info-cache", -3, "name+", "Returns the role and the offset of each member, in the form of INFO."),
        ("is-master-down-by-addr", 6, "ip port epoch runid", "Returns whether this node misses the primary. It gives no vote."),
        ("master", 3, "name", "Returns the state of the primary."),
        ("masters", 2, "", "Returns a list with the state of the primary."),
        ("monitor", 6, "", Refused),
        ("myid", 2, "", "Returns the ID of this node."),
        ("pending-scripts", 2, "", "Returns an empty list, since the node runs no notification scripts."),
        ("primaries", 2, "", "Returns a list with the state of the primary."),
        ("primary", 3, "name", "Returns the state of the primary."),
        ("remove", 3, "", Refused),
        ("replicas", 3, "name", "Returns the state of the replicas."),
        ("reset", 3, "", Refused),
        ("sentinels", 3, "name", "Returns the state of the other nodes that have a sentinel port."),
        ("set", -5, "", Refused),
        ("simulate-failure", -3, "", Refused),
        ("slaves", 3, "name", "Returns the state of the replicas."),
    ];

    private readonly SortedDictionary<string, CommandRow> _rows = new(StringComparer.Ordinal);

    public SentinelTable(CommandSet commands)
    {
        foreach (string name in Shared.Split(' ')) _rows.Add(name, commands.FindFull(Encoding.ASCII.GetBytes(name))!);
        Add("sentinel", "sentinel", -2, "", "Contains the subcommands that describe the shard.");
        foreach ((string name, int arity, string syntax, string summary) in Own) Add(name, "sentinel|" + name, arity, syntax, summary);
    }

    private IEnumerable<CommandRow> Top => _rows.Values.Where(static row => row.Name == row.FullName);

    /// <summary>The row of a call; null and an error if there is none, or the number of arguments is wrong.</summary>
    public CommandRow? Find(string[] words, out string error)
    {
        string name = words[0].ToLowerInvariant();
        CommandRow? row = name.Contains('|', StringComparison.Ordinal) ? null : _rows.GetValueOrDefault(name);
        error = $"ERR unknown command '{SentinelCommands.Shown(words[0])}'";
        if (row is null && words.Length > 1)
        {
            string arguments = string.Concat(words.Skip(1).Select(static word => $"'{SentinelCommands.Shown(word)}' "));
            error += $", with args beginning with: {SentinelCommands.Shown(arguments)}";
        }

        if (row is not null && words.Length > 1 && (row.Subcommands is not null || name == "sentinel"))
        {
            row = _rows.GetValueOrDefault($"{name}|{words[1].ToLowerInvariant()}");
            error = $"ERR unknown subcommand '{SentinelCommands.Shown(words[1])}'. Try {name.ToUpperInvariant()} HELP.";
        }

        if (row is null || row.Accepts(words.Length)) return row;
        error = ErrorReplies.WrongArity(row.FullName);
        return null;
    }

    /// <summary>The HELP of a container.</summary>
    public void Help(ReplyWriter reply, string container) => HelpText.Write(reply, container.ToUpperInvariant(),
    [
        .. SubcommandsOf(_rows[container])!.Except([_rows[$"{container}|help"]]).SelectMany(static row => (string[])
        [
            row.Name.ToUpperInvariant() + (row.Group == Group.Sentinel && row.Syntax.Length > 0 ? " " + row.Syntax : ""),
            "    " + row.Summary,
        ]),
    ]);

    /// <summary>COMMAND and its subcommands.</summary>
    public void Describe(ReplyWriter reply, string name, string[] rest)
    {
        CommandRow?[] asked = rest.Length == 0 ? [.. Top] : [.. rest.Select(word => _rows.GetValueOrDefault(word.ToLowerInvariant()))];
        switch (name)
        {
            case "count": reply.Integer(Top.Count()); break;
            case "list": List(reply, rest); break;
            case "getkeys" or "getkeysandflags":
                reply.Error(asked[0] is null ? "ERR Invalid command specified" : "ERR The command has no key arguments");
                break;
            case "docs":
                reply.Map(asked.Count(static row => row is not null));
                foreach (CommandRow row in asked.OfType<CommandRow>())
                {
                    reply.Bulk(row.FullName);
                    CommandReplies.Docs(reply, row, SubcommandsOf(row));
                }

                break;
            default:
                reply.Array(asked.Length);
                foreach (CommandRow? row in asked)
                {
                    if (row is null) reply.Null();
                    else CommandReplies.Info(reply, row, SubcommandsOf(row));
                }

                break;
        }
    }

    private void List(ReplyWriter reply, string[] rest)
    {
        Func<CommandRow, bool>? passes = rest.Select(static word => word.ToLowerInvariant()).ToArray() switch
        {
            [] => static _ => true,
            ["filterby", "module", _] => static _ => false,
            ["filterby", "aclcat", string name] => row => CommandReplies.TryCategory(name, out Acl asked) && (row.Categories & asked) != 0,
            ["filterby", "pattern", string text] =>
                row => Glob.Matches(Encoding.Latin1.GetBytes(text), Encoding.ASCII.GetBytes(row.FullName)),
            _ => null,
        };
        if (passes is null)
        {
            reply.Error(ErrorReplies.Syntax);
            return;
        }

        reply.Array(_rows.Values.Count(passes));
        foreach (CommandRow row in _rows.Values.Where(passes)) reply.Bulk(row.FullName);
    }

    private CommandRow[]? SubcommandsOf(CommandRow container) =>
        _rows.Values.Where(row => row.FullName.StartsWith(container.FullName + "|", StringComparison.Ordinal)).ToArray() is [_, ..] rows
            ? rows
            : null;

    private void Add(string name, string fullName, int arity, string syntax, string summary) => _rows.Add(fullName,
        new CommandRow(-1, name, fullName, arity, Flags.Admin, Group.Sentinel, Acl.Admin | Acl.Slow | Acl.Dangerous, "2.8.4")
        {
            Syntax = syntax,
            Summary = summary,
        });
}

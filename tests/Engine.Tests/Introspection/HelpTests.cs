using System;
using System.Linq;
using Hexad.Commands;
using Hexad.Commands.Tests;
using Xunit;

namespace Hexad.Engine.Tests.Introspection;

/// <summary>What commands say about themselves and about the commands so far.</summary>
public sealed class HelpTests
{
    [Fact]
    public void The_help_of_a_container_names_each_of_its_subcommands()
    {
        var talk = new Conversation();
        Assert.Empty(
            from container in CommandTable.Set.All
            where container.Subcommands?.Find("help"u8) is not null && container.Group != Group.Cluster
            let help = talk.Call(container.Name, "HELP")
            from subcommand in container.Subcommands!.Rows.ToArray()
                // The commands that would load a module only refuse to.
            where (subcommand.Flags & Flags.Protected) == 0
            where !help.Contains("\n+" + subcommand.Name.ToUpperInvariant(), StringComparison.Ordinal)
            select subcommand.FullName);
    }

    [Fact]
    public void Command_info_describes_the_named_commands_and_has_null_for_others()
    {
        string reply = new Conversation().Call("COMMAND", "INFO", "get", "nosuch");
        Assert.StartsWith("*2\r\n*10\r\n$3\r\nget\r\n:2\r\n", reply, StringComparison.Ordinal);
        Assert.EndsWith("\r\n$-1\r\n", reply, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_command_of_a_module_is_listed_under_exactly_one_module()
    {
        var talk = new Conversation();
        string[] Listed(string module) =>
            [.. ((object?[])ReplyTree.Parse(talk.Call("COMMAND", "LIST", "FILTERBY", "MODULE", module))!).Cast<string>()];
        Assert.Equal(CommandTable.AllRows().Where(static row => row.Group == Group.Module).Select(static row => row.FullName).Order(),
            DataTypes.Modules.SelectMany(module => Listed(module.Name)).Order());
        Assert.Equal(13, Listed("VectorSet").Length);
        Assert.Contains("json.debug|memory", Listed("ReJSON"));
        Assert.Contains("tdigest.add", Listed("bf"));
        Assert.Contains("ft.search", Listed("search"));
        Assert.Empty(Listed("graph"));
    }

    [Fact]
    public void Slaveof_is_replicaof()
    {
        var talk = new Conversation();
        Assert.Equal("+OK\r\n", talk.Call("SLAVEOF", "NO", "ONE"));
        Assert.Equal(talk.Call("REPLICAOF", "host", "x"), talk.Call("SLAVEOF", "host", "x"));
    }

    [Fact]
    public void Resetting_the_statistics_is_the_first_call_that_they_count()
    {
        var talk = new Conversation();
        talk.Call("PING");
        talk.Call("CONFIG", "RESETSTAT");
        ExecutedCommands.Watch(talk.Node);
        string statistics = talk.Call("INFO", "commandstats");
        Assert.Contains("cmdstat_config|resetstat:calls=1,", statistics, StringComparison.Ordinal);
        Assert.DoesNotContain("cmdstat_ping", statistics, StringComparison.Ordinal);
    }
}

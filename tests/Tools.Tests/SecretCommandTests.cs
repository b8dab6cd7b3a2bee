using System.Linq;
using Hexad.Cli;
using Hexad.Engine;
using Hexad.Options;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>Which lines stay out of the client's history.</summary>
public sealed class SecretCommandTests
{
    private static readonly CommandHelp Declared = new HelpSource(BuiltInDocs.Write).BuiltIn;

    [Theory]
    [InlineData("auth x")]
    [InlineData("ACL SETUSER app on >x")]
    [InlineData("CONFIG SET maxmemory 0 cluster-bus-secret x")]
    [InlineData("CONFIG SET maxmemory REQUIREPASS x")]
    [InlineData("hello 3 setname n auth u p")]
    [InlineData("hello auth u p")]
    [InlineData("hello 3 auth p")]
    [InlineData("migrate h 1 k 0 5 COPY AUTH2 u p KEYS a")]
    [InlineData("migrate h 1 k 5 AUTH p")]
    [InlineData("SENTINEL SET m rename-command a b auth-pass x")]
    [InlineData("SENTINEL CONFIG SET sentinel-pass x")]
    [InlineData("ACL DRYRUN app AUTH x")]
    [InlineData("COMMAND GETKEYSANDFLAGS COMMAND GETKEYS CONFIG SET masterauth x")]
    public void A_line_with_a_password_is_secret_even_if_the_server_would_refuse_it(string line) =>
        Assert.True(SecretCommand.Is(line.Split(' '), Declared));

    [Theory]
    [InlineData("config set port 1")]
    [InlineData("config get requirepass")]
    [InlineData("get auth")]
    [InlineData("hset user password x")]
    [InlineData("hello 3 setname n")]
    [InlineData("migrate h 1 k 0 5 COPY")]
    [InlineData("acl dryrun app get k")]
    [InlineData("acl dryrun")]
    [InlineData("sentinel masters")]
    public void Other_lines_are_kept(string line) => Assert.False(SecretCommand.Is(line.Split(' '), Declared));

    [Fact]
    public void Every_option_that_is_declared_secret_stays_out() =>
        Assert.All(NodeOptions.Names.Values.Where(static row => row.Is(OptionTraits.Sensitive)),
            static row => Assert.True(SecretCommand.Is(["CONFIG", "SET", row.Name, "x"], Declared)));

    [Fact]
    public void A_command_that_only_the_server_knows_is_secret_by_its_declaration()
    {
        var login = new CommandEntry("SYNC.FROM", "", "", null, "module")
        {
            Syntax = [new SyntaxArgument("host", "string", null), new SyntaxArgument("password", "string", "WITH") { IsOptional = true }],
        };
        Assert.True(SecretCommand.Is(["sync.from", "h", "with", "x"], new CommandHelp([login])));
        Assert.False(SecretCommand.Is(["sync.from", "h"], new CommandHelp([login])));
    }

    [Fact]
    public void Commands_may_be_nested_at_any_depth()
    {
        string[] outer = ["COMMAND", "GETKEYS"];
        Assert.True(SecretCommand.Is([.. Enumerable.Repeat(outer, 2_000).SelectMany(static words => words), "AUTH", "x"], Declared));
    }
}

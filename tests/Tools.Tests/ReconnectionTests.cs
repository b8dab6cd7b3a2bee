using System;
using System.Linq;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What the client restores on a new connection, and what it refuses to send there. "break" ends a connection.</summary>
public sealed class ReconnectionTests
{
    [Theory]
    [InlineData("select 5", "SELECT 5")]
    [InlineData("auth app secret|select 5", "auth app secret|SELECT 5")]
    [InlineData("hello 3 auth app secret setname me", "auth app secret|HELLO 3|CLIENT SETNAME me")]
    [InlineData("client setname a|readonly|client setname b", "client setname b|readonly")]
    [InlineData("select 5|multi|select 6|discard", "SELECT 5")]
    [InlineData("auth secret|select 5|readonly|reset", "")]
    public void Login_database_protocol_and_settings_are_restored(string before, string restored) =>
        Assert.Equal([.. Split(restored), "flushdb"], AfterBreak(before, "flushdb").Sent);

    [Fact]
    public void The_options_of_the_command_line_are_restored() =>
        Assert.Equal(["SELECT 2", "CLIENT SETNAME me", "ping"], AfterBreak("", "ping", "-n", "2", "--name", "me").Sent);

    [Theory]
    [InlineData("multi|incr a", "incr b|exec|ping")]
    [InlineData("multi", "incr b|discard|ping")]
    [InlineData("watch a", "multi|incr a|exec|ping")]
    public void The_rest_of_a_lost_transaction_is_not_sent(string before, string after)
    {
        (string[] sent, string errors) = AfterBreak(before, after);
        Assert.Equal(["ping"], sent);
        Assert.Contains("None of its commands has run", errors, StringComparison.Ordinal);
    }

    [Fact]
    public void A_repeated_WATCH_lets_the_transaction_run() =>
        Assert.Equal(Split("watch a|multi|incr a|exec"), AfterBreak("watch a", "watch a|multi|incr a|exec").Sent);

    [Fact]
    public void A_transaction_follows_the_redirection_of_its_first_command()
    {
        using var second = new ScriptedServer(_ => "+OK\r\n");
        using var first = new ScriptedServer(words => words[0] == "multi" ? "+OK\r\n" : $"-MOVED 15495 127.0.0.1:{second.Port}\r\n");
        CliSessionTests.Run("multi\nincr a\nexec\n", "-c", "-p", $"{first.Port}");
        Assert.Equal(Split("MULTI|incr a|exec"), second.Asked);
    }

    [Fact]
    public void No_command_runs_in_another_database_than_the_selected_one()
    {
        using var server = new ScriptedServer(words => words[0] == "SELECT" ? "-ERR DB index is out of range\r\n" : "+OK\r\n");
        Assert.Equal(1, CliSessionTests.Run("", "-p", $"{server.Port}", "-n", "99", "flushdb").Code);
        CliSessionTests.Run("flushdb\nflushdb\nselect 0\nping\n", "-p", $"{server.Port}", "-n", "99");
        Assert.Equal(["select 0", "ping"], server.Asked.Where(static command => command != "SELECT 99"));
    }

    private static string[] Split(string commands) => commands.Split('|', StringSplitOptions.RemoveEmptyEntries);

    private static (string[] Sent, string Errors) AfterBreak(string before, string after, params string[] options)
    {
        using var server = new ScriptedServer(static words => words[0].ToUpperInvariant() switch
        {
            "BREAK" => null,
            "HELLO" => "%1\r\n+proto\r\n:3\r\n",
            _ => "+OK\r\n",
        });
        string errors = CliSessionTests.Run($"{before}|break|{after}|".Replace('|', '\n'), [.. options, "-p", $"{server.Port}"]).Error;
        return ([.. server.Asked.SkipWhile(static command => command != "break").Skip(1)], errors);
    }
}

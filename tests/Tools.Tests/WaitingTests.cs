using System;
using System.Linq;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What <c>--wait</c> and <c>--wait-for</c> repeat, and what they must not.</summary>
public sealed class WaitingTests
{
    [Theory]
    [InlineData(null)]
    [InlineData("-LOADING Redis is loading the dataset in memory\r\n")]
    public void The_command_is_sent_when_the_server_is_up(string? early)
    {
        int calls = 0;
        using var server = new ScriptedServer(_ => ++calls < 3 ? early : "+OK\r\n");
        Assert.Equal((0, "OK\n", ""), CliSessionTests.Run("", "--wait", "60", "-p", $"{server.Port}", "incr", "a"));
        Assert.Equal(["PING", "PING", "PING", "incr a"], server.Asked);
    }

    [Theory]
    [InlineData("-CLUSTERDOWN The cluster is down\r\n", 2)]
    [InlineData("-MASTERDOWN Link with MASTER is down\r\n", 2)]
    [InlineData("-CLUSTERDOWN The cluster is down script: 1f, on @user_script:1.\r\n", 1)]
    [InlineData("-TRYAGAIN The change is in effect\r\n", 1)]
    [InlineData("-UNCOMMITTED The outcome is unknown\r\n", 1)]
    [InlineData(null, 1)]
    public void Only_a_command_that_has_not_run_is_sent_again(string? first, int expectedCalls)
    {
        int calls = 0;
        using var server = new ScriptedServer(words => words[0] == "PING" || ++calls > 1 ? "+OK\r\n" : first);
        (int code, string output, _) = CliSessionTests.Run("", "-e", "--wait", "60", "-p", $"{server.Port}", "incr", "a");
        Assert.Equal(expectedCalls, calls);
        Assert.Equal(expectedCalls == 2 ? (0, "OK\n") : (1, ""), (code, output));
    }

    [Fact]
    public void Only_the_reply_with_the_awaited_text_is_printed()
    {
        int calls = 0;
        using var server = new ScriptedServer(words => words[0] == "PING" || ++calls < 3 ? "+down\r\n" : "*2\r\n+link\r\n+up\r\n");
        Assert.Equal((0, "link\nup\n", ""), CliSessionTests.Run("", "--wait-for", "up", "-p", $"{server.Port}", "status"));
    }

    [Fact]
    public void After_the_deadline_the_last_reply_is_printed_and_the_client_fails()
    {
        using var server = new ScriptedServer(static _ => "+down\r\n");
        Assert.Equal((1, "down\n", "No reply had 'up' within 0 s.\n"),
            CliSessionTests.Run("", "--wait", "0", "--wait-for", "up", "-p", $"{server.Port}", "status"));
    }

    [Fact]
    public void A_check_is_printed_once_when_it_passes()
    {
        var node = new ScriptedNode('a', "0-100");
        using var cluster = new ScriptedCluster(node);
        node.OnCommand = _ => node.Slots = node.Server.Asked.Count(static asked => asked == "CLUSTER NODES") > 3 ? "0-16383" : "0-100";
        (int code, string output, _) = CliSessionTests.Run("", "--wait", "60", "--cluster", "check", node.Address);
        Assert.Equal(0, code);
        Assert.DoesNotContain("[ERR]", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--wait soon ping")]
    [InlineData("--wait -1 ping")]
    [InlineData("--wait-for up")]
    [InlineData("--wait-for up --cluster help")]
    public void A_wait_that_has_no_meaning_is_refused(string arguments)
    {
        (int code, _, string error) = CliSessionTests.Run("", arguments.Split(' '));
        Assert.Equal(1, code);
        Assert.StartsWith("Option --wait", error, StringComparison.Ordinal);
    }
}

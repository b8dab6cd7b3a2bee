using System;
using System.IO;
using System.Text;
using Hexad.Cli;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class TribArgumentsTests
{
    private const string CreateUsage = "Usage: create host1:port1 ... hostN:portN\n";
    private const string AddUsage = "Usage: add-node new_host:new_port existing_host:existing_port\n";

    [Fact]
    public void Options_may_stand_anywhere_behind_the_command()
    {
        ClusterRequest request = Parse("create", "--replicas", "1", "a:1", "b:2", "--yes", "c:3");
        Assert.Equal(("create", 1, true), (request.Command, request.Replicas, request.Yes));
        Assert.Equal(["a:1", "b:2", "c:3"], request.Arguments);
    }

    [Fact]
    public void The_guides_way_to_add_a_replica_is_understood_in_both_dialects()
    {
        ClusterRequest old = Parse("add-node", "--slave", "--master-id", "abc", "new:1", "old:2");
        ClusterRequest today = Parse("add-node", "new:1", "old:2", "--cluster-slave", "--cluster-master-id", "abc");
        Assert.Equal((true, "abc"), (old.Slave, old.MasterId));
        Assert.Equal((today.Slave, today.MasterId), (old.Slave, old.MasterId));
        Assert.Equal(["new:1", "old:2"], old.Arguments);
    }

    [Fact]
    public void The_password_is_taken_as_redis_cli_takes_it() => Assert.Equal("pw", Parse("info", "-a", "pw", "a:1").Credentials.Password);

    [Theory]
    [InlineData("-5", 1_000)]
    [InlineData("2147483647", 1_073_741_823)]
    public void A_timeout_is_a_time_that_can_be_waited(string typed, int ms) =>
        Assert.Equal(ms, Parse("rebalance", "--timeout", typed, "a:1").TimeoutMs);

    [Fact]
    public void A_command_to_send_keeps_its_own_options() =>
        Assert.Equal(["a:1", "config", "get", "--x"], Parse("call", "a:1", "config", "get", "--x").Arguments);

    [Theory]
    [InlineData("create", "--nope", "1")]
    [InlineData("create", "--replicas")]
    [InlineData("info", "-p", "7000")]
    public void What_is_not_known_is_refused(params string[] arguments)
    {
        Assert.Null(TribArguments.Parse(arguments, _ => null, out string fault));
        Assert.Contains(arguments[1], fault, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("[ERR] Wrong number of arguments\n" + CreateUsage, "create", "a:1")]
    [InlineData("[ERR] Wrong number of arguments\n" + AddUsage, "add-node", "a:1")]
    [InlineData("Invalid address format: x\n", "create", "x", "y", "z")]
    public void A_wrong_call_ends_with_a_reason(string reason, params string[] arguments)
    {
        Assert.Equal((1, reason), Run(arguments));
    }

    [Theory]
    [InlineData("nope", "'nope' is none of these: create, check, ")]
    [InlineData("chek", "check")]
    public void An_unknown_command_leads_to_the_known_ones(string command, string hint)
    {
        (int code, string output) = ScriptedCluster.Run(command);
        string[] lines = output.TrimEnd().Split('\n');
        Assert.Equal((1, "Unknown --cluster subcommand"), (code, lines[0]));
        Assert.Contains(hint, lines[1], StringComparison.Ordinal);
        Assert.Contains("Cluster Manager Commands", ScriptedCluster.Run(lines[2].Split("--cluster ")[1]).Output, StringComparison.Ordinal);
    }

    [Fact]
    public void Help_may_be_asked_for_behind_a_command() => Assert.Equal((0, ""), Run("create", "--help"));

    [Fact]
    public void The_help_explains_every_option()
    {
        string[] options = Array.FindAll(ClusterCommands.Help(CommandLineForm.RedisCli).Split('\n'),
            static line => line.TrimStart().StartsWith("--", StringComparison.Ordinal));
        Assert.NotEmpty(options);
        Assert.All(options, static line => Assert.Matches(@"\S  +[A-Za-z]", line));
    }

    [Fact]
    public void TLS_options_without_TLS_cause_a_warning()
    {
        const string Warning = "Warning: Without --tls, these options have no effect: --cacert ca.crt\n";
        Assert.Equal((0, Warning), Run("help", "--cacert", "ca.crt"));
        Assert.Equal((0, ""), Run("help", "--cacert", "ca.crt", "--tls"));
        using var server = new ScriptedServer(_ => null);
        Assert.StartsWith(Warning, CliSessionTests.Run("", "-p", $"{server.Port}", "--cacert", "ca.crt", "ping").Error,
            StringComparison.Ordinal);
    }

    private static (int Code, string Error) Run(params string[] arguments)
    {
        var error = new MemoryStream();
        var console = new ToolConsole(Stream.Null, Stream.Null, error);
        int code = TribProgram.Run("redis-trib", arguments, console, _ => null);
        return (code, Encoding.UTF8.GetString(error.ToArray()));
    }

    private static ClusterRequest Parse(params string[] arguments)
    {
        ClusterRequest? request = TribArguments.Parse(arguments, _ => null, out _);
        Assert.NotNull(request);
        return request;
    }
}

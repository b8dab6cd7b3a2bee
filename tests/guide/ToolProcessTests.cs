using System;
using System.Diagnostics;
using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>The tools as processes: in a pipe, in a container, at the wrong port.</summary>
public sealed class ToolProcessTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-tools-").FullName;
    private readonly int _port = FreePorts.Take(2);
    private readonly ServerProcess _node;

    public ToolProcessTests()
    {
        _node = ServerProcess.At([SourceTree.Hexad, "server"], _folder, "127.0.0.1", _port,
            "--cluster-enabled", "yes", "--metrics-port", $"{_port + 1}");
        _node.Start();
        _node.AwaitAnswer();
    }

    [Fact]
    public void A_client_without_an_end_stops_when_its_pipe_has_no_reader()
    {
        Outcome outcome = Shell.Run("sh", ["-c", $"\"$0\" cli -p {_port} -r -1 ping | head -n 1", SourceTree.Hexad]);
        Assert.Equal((0, "PONG\n"), (outcome.Code, outcome.Output));
    }

    // Any process that shares a pipe can make it non-blocking, as dd does here.
    [Theory]
    [InlineData("{ dd oflag=nonblock count=0 status=none </dev/null; \"$0\" cli -p $1 -r 4 echo $(printf %050000d 0); } | wc -c", "200004")]
    [InlineData("{ printf a; sleep 1; printf b; } | { dd iflag=nonblock count=0 status=none; \"$0\" cli -p $1 -x echo; }", "ab")]
    public void A_non_blocking_pipe_loses_nothing(string script, string expected)
    {
        Assert.SkipWhen(PortableHost.IsUsed, "The portable host has the streams of .NET");
        Assert.Equal(expected, Shell.Run("sh", ["-c", script, SourceTree.Hexad, $"{_port}"]).Output.Trim());
    }

    [Fact]
    public void A_client_at_the_port_of_the_dashboard_is_told_so() =>
        Assert.Contains("This is the metrics-port", Shell.Run(SourceTree.Hexad, ["cli", "-p", $"{_port + 1}", "ping"]).Output);

    [Fact]
    public void The_default_tests_of_the_benchmark_run_in_a_cluster()
    {
        using var cluster = ProcessCluster.OfSix([SourceTree.Hexad, "server"], [SourceTree.Hexad, "cli"], FreePorts.Take(6), 15_000);
        cluster.AwaitHealth();
        Outcome outcome = Shell.Run(SourceTree.Hexad,
            ["benchmark", "--cluster", "-p", $"{cluster.Nodes[0].Port}", "-n", "60", "-c", "3", "-P", "2", "-r", "1000", "-q"]);
        Assert.True(outcome.Code == 0 && outcome.Output.Contains("XADD: ", StringComparison.Ordinal), outcome.ToString());
    }

    [Fact]
    public void The_configuration_is_checked_wherever_the_flag_stands() =>
        Assert.Contains("is valid", Shell.Run(SourceTree.Hexad, ["server", "--port", $"{_port}", "--check-config"]).Output);

    [Fact]
    public void A_tool_that_is_the_first_process_of_a_container_ends_at_SIGTERM()
    {
        string[] container = ["--user", "--map-root-user", "--pid", "--fork", "--kill-child"];
        Assert.SkipUnless(Shell.Run("unshare", [.. container, "true"]).Code == 0, "this machine allows no PID namespaces");
        using Process outer = Shell.Start("unshare", [.. container, SourceTree.Hexad, "cli", "-p", $"{_port}", "monitor"]);
        try
        {
            Assert.Equal("OK", outer.StandardOutput.ReadLine());
            Shell.Signal("TERM", int.Parse(File.ReadAllText($"/proc/{outer.Id}/task/{outer.Id}/children")));
            Assert.True(outer.WaitForExit(Patience.UsualMs));
            Assert.Equal(143, outer.ExitCode);
        }
        finally
        {
            outer.Kill();
        }
    }

    public void Dispose()
    {
        _node.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}

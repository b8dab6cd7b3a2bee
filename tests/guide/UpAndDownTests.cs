using System;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>"hexad up" and "hexad down" with nodes that their user has changed.</summary>
public sealed class UpAndDownTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-up-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_proposed_command_stops_a_cluster_and_a_rewritten_port_of_its_dashboard_does_not_prevent_a_start()
    {
        string link = Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, "my tools")).FullName, "hexad");
        File.CreateSymbolicLink(link, SourceTree.Hexad);
        int port = FreePorts.TakeWithSentinel(6);
        string[] up = ["up", "--detach", "--single-shard", "--dir", _folder, "--port", $"{port}"];
        try
        {
            string[] lines = Shell.Run(link, up).Output.Split('\n');
            string hint = lines.Single(static line => line.StartsWith("Stop the cluster:", StringComparison.Ordinal));
            // Other clusters take the ports from 8379 on at any time, so the choice is changed to one that this test owns.
            string taken = $"{FreePorts.Take()}", chosen = Run("cli", "-p", $"{port}", "CONFIG", "GET", "metrics-port").Split('\n')[1];
            string record = Path.Combine(_folder, $"127.0.0.1-{port}", "dashboard-port.txt");
            Assert.Equal(chosen, File.ReadAllText(record));
            File.WriteAllText(record, taken);
            Assert.Equal("OK\n", Run("cli", "-p", $"{port}", "CONFIG", "SET", "metrics-port", taken));
            Assert.Equal("OK\n", Run("cli", "-p", $"{port}", "CONFIG", "REWRITE"));
            Outcome down = Shell.Run("/bin/sh", ["-c", hint.Split(':', 2)[1]]);
            Assert.True(down.Code == 0, down.ToString());

            using var stranger = new TcpListener(IPEndPoint.Parse($"127.0.0.1:{taken}"));
            stranger.Start();
            Assert.Contains("3 of 3 nodes healthy", Run(up));
            Assert.DoesNotContain(Run("cli", "-p", $"{port}", "CONFIG", "GET", "metrics-port").Split('\n')[1], (string[])["0", taken]);
        }
        finally
        {
            Shell.Run(SourceTree.Hexad, ["down", "--dir", _folder]);
        }
    }

    [Fact]
    public void On_the_portable_host_a_node_that_refuses_SHUTDOWN_is_named_with_a_way_to_stop_it_in_order()
    {
        int port = FreePorts.Take();
        string folder = Path.Combine(_folder, $"127.0.0.1-{port}"), config = Path.Combine(folder, $"redis-{port}.conf");
        using var node = new ServerProcess([SourceTree.Hexad, "server", config], folder, new Endpoint("127.0.0.1", port));
        File.WriteAllText(Path.Combine(_folder, "nodes.txt"), $"127.0.0.1 {port} 0 master\n");
        File.WriteAllText(config,
            $"bind 127.0.0.1\nport {port}\ndir {folder}\npidfile redis-{port}.pid\nuser default on nopass ~* &* +@all -shutdown\n");
        node.Start();
        node.AwaitAnswer();
        Outcome down = Shell.Run("env", [PortableHost.Setting, SourceTree.Hexad, "down", "--dir", _folder]);
        Assert.Equal(1, down.Code);
        Assert.Matches(@"could not be asked to stop: NOPERM .*\nStop it with: kill \d+\n$", down.Error);
    }

    [Fact]
    public void Changes_gives_a_cluster_a_stream_that_a_restart_keeps()
    {
        int port = FreePorts.Take(3);
        string[] up = ["up", "--detach", "--changes", "--nodes", "3", "--replicas", "0", "--dir", _folder, "--port", $"{port}"];
        try
        {
            Run(up);
            Run("cli", "-p", $"{port}", "SET", "b", "kept");
            Run("down", "--dir", _folder);
            Run(up);
            Assert.Contains("\"keys\":[\"b\"]", Run("cli", "-p", $"{port}", "--changes", "--since", "oldest"), StringComparison.Ordinal);
        }
        finally
        {
            Shell.Run(SourceTree.Hexad, ["down", "--dir", _folder]);
        }
    }

    [Fact]
    public void Durable_switches_the_log_of_an_existing_cluster_on_or_says_that_it_stays_off()
    {
        int port = FreePorts.Take(3);
        string[] up = ["up", "--detach", "--nodes", "3", "--replicas", "0", "--dir", _folder, "--port", $"{port}"];
        try
        {
            Run(up);
            Run("cli", "-p", $"{port}", "SET", "b", "kept");
            string[] configs = [.. Directory.GetFiles(_folder, "redis-*.conf", SearchOption.AllDirectories).Order(StringComparer.Ordinal)];
            File.AppendAllText(configs[2], "appendonly no\n");
            Outcome durable = Shell.Run(SourceTree.Hexad, [.. up, "--durable"]);
            Assert.True(durable.Code == 0, durable.ToString());
            Assert.StartsWith($"Warning: {configs[2]} does not have 'appendonly yes'", durable.Error, StringComparison.Ordinal);
            Assert.Equal([true, true, false],
                configs.Select(static file => File.ReadAllText(file).EndsWith("appendfsync always\n", StringComparison.Ordinal)));
            Assert.Contains("aof_enabled:1", Run("cli", "-p", $"{port}", "INFO", "persistence"), StringComparison.Ordinal);
            Assert.Equal("kept\n", Run("cli", "-p", $"{port}", "GET", "b"));
        }
        finally
        {
            Shell.Run(SourceTree.Hexad, ["down", "--dir", _folder]);
        }
    }

    [Fact]
    public void Nodes_share_one_address_with_the_members_of_their_cluster_and_with_no_other_node()
    {
        Assert.SkipWhen(PortableHost.IsUsed, "The portable host has no shared ports");
        int port = FreePorts.Take(7);
        string[] up = ["up", "--detach", "--nodes", "3", "--replicas", "0", "--databases", "4"];
        static int NodesAt(Endpoint at) => Enumerable.Range(0, 80).Select(_ =>
        {
            using var connection = Connection.Open(at);
            connection.Call("CLIENT", "CAPA", "cluster");
            return connection.Call("CLUSTER", "MYID").Text;
        }).Distinct().Count();
        try
        {
            Assert.Matches($@"As one server: .* cli -h 127\.1\.0\.1 -p {port}\n", Run([.. up, "--dir", _folder, "--port", $"{port}"]));
            Assert.Equal("OK\n", Run("cli", "-h", "127.1.0.1", "-p", $"{port}", "-n", "3", "MSET", "a", "1", "b", "2", "c", "3"));
            Patience.Until(() => NodesAt(new Endpoint("127.1.0.1", port)) == 3, "all nodes get clients");

            string[] moved = [.. up, "--primary-port", $"{port + 6}", "--dir", _folder];
            Assert.Contains("cannot change a running cluster", Shell.Run(SourceTree.Hexad, moved).Error);
            Run("down", "--dir", _folder);
            Run(moved);
            Assert.Equal("1\n2\n3\n", Run("cli", "-p", $"{port + 6}", "-n", "3", "MGET", "a", "b", "c"));
            Assert.Contains("is taken", Shell.Run(SourceTree.Hexad, [.. moved[..^1], _folder + "/other", "--port", $"{port + 3}"]).Error);

            Run("cli", "-p", $"{port}", "FLUSHALL");
            Run("cli", "-p", $"{port}", "CLUSTER", "RESET");
            Patience.Until(() => NodesAt(new Endpoint("127.0.0.1", port + 6)) == 2, "a node that has left gets no clients");
        }
        finally
        {
            Shell.Run(SourceTree.Hexad, ["down", "--dir", _folder]);
        }
    }

    private static string Run(params string[] arguments)
    {
        Outcome outcome = Shell.Run(SourceTree.Hexad, arguments);
        Assert.True(outcome.Code == 0, outcome.ToString());
        return outcome.Output;
    }
}

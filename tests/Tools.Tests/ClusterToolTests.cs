using System;
using System.IO;
using System.Text;
using Hexad.Cli;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The cluster tool with scripted servers.</summary>
public sealed class ClusterToolTests
{
    private const string Id = "0123456789012345678901234567890123456789";

    [Fact]
    public void A_node_that_is_loading_is_asked_again()
    {
        int loading = 2;
        ScriptedServer? server = null;
        server = new ScriptedServer(words => words switch
        {
            ["CLUSTER", "NODES"] when loading-- > 0 => "-LOADING Redis is loading the dataset in memory\r\n",
            ["CLUSTER", "NODES"] => Bulk($"{Id} 127.0.0.1:{server!.Port}@1 myself,master - 0 0 1 connected 0-16383\n"),
            ["CLUSTER", "INFO"] => Bulk("cluster_state:ok\r\n"),
            ["INFO", ..] => Bulk("cluster_enabled:1\r\n"),
            ["DBSIZE"] => ":3\r\n",
            _ => "-ERR\r\n",
        });
        using (server)
        {
            (int code, string output) = Run("check", $"127.0.0.1:{server.Port}");
            Assert.Equal(
                (0, $"127.0.0.1:{server.Port} (01234567...) -> 3 keys | 16384 slots | 0 slaves.\n[OK] 3 keys in 1 masters.\n0.00 keys per "
                    + "slot on average.\n"
                    + $">>> Performing Cluster Check (using node 127.0.0.1:{server.Port})\nM: {Id} 127.0.0.1:{server.Port}\n   "
                    + "slots:[0-16383] (16384 slots) master\n"
                    + "[OK] All nodes agree about slots configuration.\n>>> Check for open slots...\n>>> Check slots coverage...\n[OK] All "
                    + "16384 slots covered.\n"),
                (code, output));
        }
    }

    /// <summary>Scripts that restart nodes one by one wait for the check.</summary>
    [Theory]
    [InlineData("fail", "up", "accepts no commands: its cluster_state is fail.")]
    [InlineData("ok", "down", "does not have all data of its master yet.")]
    public void A_node_that_has_not_come_back_makes_the_check_fail(string state, string link, string problem)
    {
        ScriptedServer? server = null;
        server = new ScriptedServer(words => words switch
        {
            ["CLUSTER", "NODES"] => Bulk($"{Id} 127.0.0.1:{server!.Port}@1 myself,master - 0 0 1 connected 0-16383\n"),
            ["CLUSTER", "INFO"] => Bulk($"cluster_state:{state}\r\n"),
            ["INFO", ..] => Bulk($"cluster_enabled:1\r\nmaster_link_status:{link}\r\n"),
            _ => ":3\r\n",
        });
        using (server)
        {
            (int code, string output) = Run("check", $"127.0.0.1:{server.Port}");
            Assert.Equal(1, code);
            Assert.EndsWith($" {problem}\n", output, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_node_that_runs_but_is_cut_off_from_the_bus_makes_the_check_fail()
    {
        ScriptedNode a = new('a', "0-16383"), b = new('b', "") { Primary = a, IsCutOff = true };
        using var cluster = new ScriptedCluster(a, b);
        (int code, string output) = Run("check", b.Address);
        Assert.Equal(1, code);
        Assert.Contains($"[ERR] Node {a.Address} has no bus connection to {b.Address}.", output, StringComparison.Ordinal);

        // As with redis-cli, a replica that has stopped is no error.
        b.Server.Dispose();
        Assert.Equal(0, Run("check", a.Address).Code);
    }

    [Fact]
    public void A_server_outside_cluster_mode_is_named()
    {
        using var server = new ScriptedServer(
            words => words[0] == "INFO" ? Bulk("cluster_enabled:0\r\n") : "-ERR This instance has cluster support disabled\r\n");
        Assert.Equal((1, $"[ERR] Node 127.0.0.1:{server.Port} is not configured as a cluster node.\n"),
            Run("info", $"127.0.0.1:{server.Port}"));
    }

    [Fact]
    public void A_node_given_twice_is_refused()
    {
        ScriptedServer? server = null;
        server = new ScriptedServer(words => words[0] switch
        {
            "CLUSTER" => Bulk($"{Id} :{server!.Port}@1 myself,master - 0 0 0 connected\n"),
            "INFO" => Bulk("cluster_enabled:1\r\n"),
            _ => ":1\r\n",
        });
        using (server)
        {
            (int code, string output) = Run("create", $"127.0.0.1:{server.Port}", $"127.0.0.1:{server.Port}", "--yes");
            Assert.Equal((1, $"[ERR] Node 127.0.0.1:{server.Port} is specified twice.\n"), (code, output));
        }
    }

    [Fact]
    public void Slots_that_nobody_serves_make_the_check_fail()
    {
        ScriptedServer? server = null;
        server = new ScriptedServer(words => words[0] switch
        {
            "CLUSTER" => Bulk($"{Id} 127.0.0.1:{server!.Port}@1 myself,master - 0 0 1 connected 0-100 [7->-{Id}]\n"),
            "INFO" => Bulk("cluster_enabled:1\r\n"),
            _ => ":0\r\n",
        });
        using (server)
        {
            (int code, string output) = Run("check", $"127.0.0.1:{server.Port}");
            Assert.Equal(1, code);
            Assert.Contains("[ERR] Not all 16384 slots are covered by nodes.", output, StringComparison.Ordinal);
            Assert.Contains("[WARNING] The following slots are open: 7.", output, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Add_node_with_exchanged_addresses_names_the_right_order()
    {
        ScriptedServer? server = null;
        server = new ScriptedServer(words => words[0] switch
        {
            "CLUSTER" => Bulk($"{Id} 127.0.0.1:{server!.Port}@1 myself,master - 0 0 1 connected\n"),
            "INFO" => Bulk("cluster_enabled:1\r\n"),
            _ => ":0\r\n",
        });
        using (server)
        {
            (int code, string output) = Run("add-node", "127.0.0.1:1", $"127.0.0.1:{server.Port}");
            Assert.Equal(1, code);
            Assert.Contains($"127.0.0.1:{server.Port} is not in a cluster. The new node comes first", output, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    [InlineData(3, 0)]
    public void Add_node_refuses_a_node_with_fewer_databases(int databases, int exitCode)
    {
        ScriptedNode old = new('a', "0-16383"), added = new('b', "");
        old.Databases.Add([]);
        while (added.Databases.Count < databases) added.Databases.Add([]);
        using ScriptedCluster cluster = new(old), alone = new(added);
        (int code, string output) = Run("add-node", "--dry-run", "--slave", added.Address, old.Address);
        Assert.True(code == exitCode, output);
        Assert.Equal(exitCode == 1, output.Contains("Restart it with cluster-databases 2.", StringComparison.Ordinal));
    }

    [Fact]
    public void Add_node_refuses_a_master_id_for_a_master()
    {
        var node = new ScriptedNode('a', "0-16383");
        using var cluster = new ScriptedCluster(node);
        (int code, string output) = Run("add-node", "--master-id", node.Id, "127.0.0.1:1", node.Address);
        Assert.Equal(1, code);
        Assert.Contains("[ERR] --cluster-master-id needs --cluster-slave.", output, StringComparison.Ordinal);
        Assert.Empty(node.Server.Asked);
    }

    [Fact]
    public void A_call_goes_to_all_nodes_and_fails_if_one_replies_with_an_error()
    {
        ScriptedNode a = new('a', "0-8191"), b = new('b', "8192-16383");
        using var cluster = new ScriptedCluster(a, b);
        Assert.Equal(0, Run("call", a.Address, "config", "rewrite").Code);
        a.Replies["config rewrite"] = "-ERR The server is running without a config file\r\n";
        (int code, string output) = Run("call", a.Address, "config", "rewrite");
        Assert.Equal(1, code);
        Assert.EndsWith($"{b.Address}: OK\n", output, StringComparison.Ordinal);
        b.Server.Dispose();
        Assert.Equal(1, Run("call", a.Address, "ping").Code);
    }

    [Fact]
    public void Del_node_accepts_an_address_instead_of_an_id()
    {
        ScriptedServer? server = null;
        server = new ScriptedServer(words => words[0] switch
        {
            "CLUSTER" => Bulk($"{Id} 127.0.0.1:{server!.Port}@1 myself,master - 0 0 1 connected 0-16383\n"),
            "INFO" => Bulk("cluster_enabled:1\r\n"),
            _ => ":0\r\n",
        });
        using (server)
        {
            (int code, string output) = Run("del-node", $"127.0.0.1:{server.Port}", $"127.0.0.1:{server.Port}");
            Assert.Equal(1, code);
            Assert.Contains("is not empty! Reshard data away and try again.", output, StringComparison.Ordinal);
        }
    }

    private static string Bulk(string text) => $"${text.Length}\r\n{text}\r\n";

    private static (int Code, string Output) Run(string command, params string[] arguments)
    {
        var output = new MemoryStream();
        var console = new ToolConsole(Stream.Null, output, Stream.Null);
        ClusterRequest request = TribArguments.Parse([command, .. arguments], _ => null, out _)!;
        int code = ClusterCommands.Run(request, console, CommandLineForm.RedisCli);
        console.Flush();
        return (code, Encoding.UTF8.GetString(output.ToArray()));
    }
}

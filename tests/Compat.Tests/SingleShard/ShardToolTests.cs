using System;
using System.Globalization;
using System.IO;
using System.Net.Http;
using System.Net.Sockets;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.SingleShard;

/// <summary>The cluster tool with nodes that hide their cluster from clients.</summary>
public sealed class ShardToolTests
{
    [Fact]
    public async Task The_tool_manages_a_single_shard_and_keeps_it_single()
    {
        using var shard = new ShardOfThree(static port => ["--metrics-port", $"{port + 3}"]);
        ServerProcess fourth = shard.Start(), other = shard.Start(static _ => ["--databases", "4"]);
        fourth.AwaitAnswer();
        other.AwaitAnswer();
        string first = shard[0].Address;
        Expect(1, "has 16 databases", ["create", .. shard.Addresses, other.Address]);
        Expect(1, "one master has all keys", ["create", .. shard.Addresses, fourth.Address, "--cluster-replicas", "1"]);
        Expect(0, "All 16384 slots covered", ["create", .. shard.Addresses, "--cluster-durable"]);
        Assert.Equal("OK", Call(shard[0], "MSET", "a", "1", "b", "2").Text);
        Assert.Equal(1, Call(shard[0], "MOVE", "b", "9").Integer);

        Expect(0, "2 keys in 1 masters", "check", first);
        // The primary-port of a replica leads to the primary.
        Expect(0, $"Check (using node {first})", "check", $"127.0.0.1:{shard[1].Port + 1}");
        Expect(1, $"nodes that respond: {first}, ", "recover", $"127.0.0.1:{shard[1].Port + 1}", "--cluster-from", other.Address);
        Expect(1, "one master has all keys", "rebalance", first);
        Expect(1, "has 4", "add-node", other.Address, first, "--cluster-slave");
        Expect(1, "To add the node as a replica", "add-node", fourth.Address, first);
        Expect(0, "New node added correctly", "add-node", fourth.Address, first, "--cluster-slave");
        Expect(1, "CLUSTER FAILOVER", "del-node", first, first);
        Expect(0, "CLUSTER FORGET", "del-node", first, fourth.Address);
        Expect(0, "[OK]", "backup", first, Directory.CreateDirectory(Path.Combine(shard.Folder, "backup")).FullName);

        using var browser = new HttpClient();
        var report = new Uri($"http://127.0.0.1:{shard[0].Port + 3}/status.json");
        Assert.Contains("\"keys\"", await browser.GetStringAsync(report, TestContext.Current.CancellationToken), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_whose_log_has_used_other_databases_restarts_in_an_ordinary_cluster()
    {
        using var shard = new ShardOfThree(static _ => ["--appendonly", "yes"]);
        Expect(0, $"--cluster durability {shard[0].Address} on\n", ["create", .. shard.Addresses]);
        Expect(0, "[OK]", "durability", shard[0].Address, "on");
        Assert.Equal("standalone", Info(shard[0], "server_mode"));
        using (var client = new TcpClient("127.0.0.1", shard[1].Port + 1))
        {
            client.Client.Send("SET a 1\r\nSELECT 5\r\nSET b 2\r\nMOVE b 0\r\n"u8);
            client.Client.Shutdown(SocketShutdown.Send);
            Patience.Until(() => shard[2].Ask("GET", "b") == "2", "the requests of a client that sends no more have been relayed");
        }

        long Rewrites() => long.Parse(Info(shard[2], "aof_rewrites")!, CultureInfo.InvariantCulture);
        bool IsIdle() => shard[2].Field("aof_rewrite_in_progress", "INFO") == "0";
        Patience.Until(IsIdle, "the log of the first synchronization is written");
        long before = Rewrites();
        Assert.Equal("OK", Call(shard[0], "CLUSTER", "SINGLE-SHARD", "END").Text);
        Patience.Until(() => Rewrites() > before && IsIdle(), "the log is rewritten");
        shard[2].Stop();
        ServerProcess ordinary =
            shard.Start([SourceTree.Hexad, "server"], shard[2].Port, "--appendonly", "yes", "--cluster-enabled", "yes");
        ordinary.AwaitAnswer();
        Patience.Until(() => ordinary.Field("master_link_status", "INFO") == "up", "it replicates", explanation: () => ordinary.Log);
        Assert.Equal(2, Call(ordinary, "DBSIZE").Integer);
    }

    private static string? Info(ServerProcess node, string name) => InfoText.Field(Call(node, "INFO").Text, name);

    private static Reply Call(ServerProcess node, params string[] words)
    {
        using Connection connection = Connection.Open(node.Endpoint, new ConnectOptions { ReplyTimeoutMs = Patience.UsualMs });
        return connection.Call(words);
    }

    private static void Expect(int code, string text, params string[] words)
    {
        Outcome outcome = ShardOfThree.Tool(words);
        Assert.True(outcome.Code == code && (outcome.Output + outcome.Error).Contains(text, StringComparison.Ordinal), $"{outcome}");
    }
}

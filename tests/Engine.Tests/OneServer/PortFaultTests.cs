using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Xunit;
using static Hexad.Engine.Tests.Cluster.ShardedCluster;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>The port on a node that is a replica or alone, and beside nodes that are full, down or moving slots.</summary>
public sealed class PortFaultTests
{
    [Fact]
    public void A_node_that_is_full_of_clients_takes_calls_and_refuses_further_clients()
    {
        ShardedCluster cluster = PortScene.Start();
        Assert.Equal(Ok, cluster.Ask(cluster[2], "CONFIG SET maxclients 1"));
        Assert.Equal("+OK", cluster.Talk("SET a 1"));
        (NetClient talker, NetClient silent, NetClient stranger) = (cluster[2].Connect(), cluster[2].Connect(), cluster[2].Connect());
        Assert.Equal("-ERR max number of clients reached\r\n", talker.Run("PING"));
        Assert.StartsWith("-ERR", stranger.Run("CLUSTER CALLS a b c"), StringComparison.Ordinal);
        Assert.Equal("-ERR max number of clients reached\r\n", cluster.Read(silent));
        Assert.True(talker.IsClosed && silent.IsClosed && stranger.IsClosed);
    }

    [Theory]
    [InlineData("SADD a id; SADD c id", 1)]
    [InlineData("SADD a id; SADD b id", 1)]
    [InlineData("MSET a 1 f 1; SADD c id", 1)]
    [InlineData("MULTI; SADD a id; EXEC; SADD c id", 3)]
    public void Nothing_follows_a_write_whose_shard_stays_down(string calls, int replies)
    {
        ShardedCluster cluster = WithoutShard();
        NetClient client = cluster.Port().Post(calls);
        Assert.Matches("-(CLUSTERDOWN|TRYAGAIN|EXECABORT)", cluster.Hear(client, replies));
        cluster.Net.Run(100);
        Assert.True(client.IsClosed);
        Assert.Equal(":0", cluster.Talk("EXISTS b c"));
    }

    [Fact]
    public void A_read_or_a_last_write_that_fails_leaves_the_connection_open()
    {
        ShardedCluster cluster = WithoutShard();
        NetClient client = cluster.Port();
        Assert.Matches("^-CLUSTERDOWN .* :1 -CLUSTERDOWN ", cluster.Talk(client, "GET a; SADD c id; SADD a id"));
        Assert.Equal("+PONG", cluster.Talk(client, "PING"));
    }

    [Fact]
    public void Nothing_follows_a_write_to_all_shards_that_may_still_run()
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.ClusterCallTimeoutMs = 300);
        cluster.Talk("DBSIZE");
        cluster[2].ReceivesAtMs = cluster.Net.NowMs + 500;
        NetClient client = cluster.Port().Post("FLUSHALL; SET c 1");
        Assert.StartsWith("-UNCOMMITTED", cluster.Hear(client, 2), StringComparison.Ordinal);
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void A_shard_that_refuses_its_swap_for_a_moment_is_asked_again()
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.ClusterDatabases = 2);
        cluster.Talk("MSET a 1 b 1 c 1; DBSIZE");
        long calls = cluster[2].Node.State.Statistics.CallsReceived;
        NetClient client = cluster.Port().Post("SWAPDB 0 1");
        cluster.Until(() => cluster[2].Node.State.Statistics.CallsReceived > calls);
        Assert.Equal(Ok, cluster.Ask(cluster[2], $"CLUSTER SETSLOT {SlotOf("d")} MIGRATING {NetScene.Id(cluster[1])}"));
        cluster.Net.Run(100);
        cluster.Ask(cluster[2], $"CLUSTER SETSLOT {SlotOf("d")} STABLE");
        Assert.Equal("+OK", cluster.Hear(client));
        Assert.Equal(":0 +OK :3", cluster.Talk("DBSIZE; SELECT 1; DBSIZE"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void Calls_without_keys_work_in_a_transaction_whatever_the_role_of_the_node(int node)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        NetClient client = cluster.Port(node);
        cluster.Talk(client, "MULTI");
        Assert.Equal("+QUEUED\r\n", cluster.Call(client, "EVAL", "#!lua\nreturn 7", "0"));
        Assert.Matches(@"^(.QUEUED ){4}\*5 :7 .OK :[01] \*2 :0 :0 -ERR value is not an integer",
            cluster.Talk(client, "SET a 1; WAIT 5 0; WAITAOF 0 0 0; WAIT x 0; EXEC"));
    }

    [Fact]
    public void A_call_for_any_primary_does_not_need_the_first_shard()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, change: static options => options.ClusterRequireFullCoverage = false);
        cluster[0].Kill();
        cluster[3].Kill();
        Assert.Equal(":1\r\n", cluster.Call(cluster.Port(4), "EVAL", "return 1", "0"));
        Assert.Equal("*0", cluster.Talk(cluster.Port(4), "FUNCTION LIST"));
    }

    [Fact]
    public void A_node_without_a_cluster_says_so_at_once()
    {
        (_, NetHost host, _) = NetScene.Fresh(static options => options.PrimaryPort = 9001);
        NetClient client = host.ConnectTo(9001, "127.0.0.1");
        foreach (string call in (string[])["GET a", "MSET a 1 b 2", "DBSIZE", "BLPOP a 0", "XCHANGES LINK 1 DESCRIBE"])
            Assert.StartsWith("-CLUSTERDOWN This node belongs to no cluster", client.Run(call), StringComparison.Ordinal);
        Assert.Equal("+PONG\r\n", client.Run("PING"));
    }

    [Theory]
    [InlineData("DBSIZE")]
    [InlineData("SCAN 0 COUNT 1000")]
    public void An_error_names_the_slot_whose_move_is_open(string call)
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.ClusterCallTimeoutMs = 300);
        cluster.BeginMove(SlotOf("c"), cluster[1], cluster[2]);
        Assert.StartsWith($"-CLUSTERDOWN Hash slot {SlotOf("c")} is moving", cluster.Talk(call), StringComparison.Ordinal);
    }

    [Fact]
    public void Reads_of_large_values_stay_at_their_shards_while_the_client_does_not_read()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk("SETRANGE a 200000 x; SETRANGE c 200000 x");
        NetClient client = cluster.Blocked(string.Join("; ", Enumerable.Repeat("GET a; GET c", 20)));
        Assert.InRange(client.Session.Link!.Output.Length, 1, 1_000_000);
        Assert.Equal(40 * "$200001\r\n\r\n".Length + 40 * 200_001, cluster.Read(client, 40).Length);
    }

    private static ShardedCluster WithoutShard()
    {
        ShardedCluster cluster = PortScene.Start(change: static options =>
            (options.ClusterCallTimeoutMs, options.ClusterRequireFullCoverage) = (300, false));
        cluster[2].Kill();
        cluster.Net.Run(5);
        return cluster;
    }
}

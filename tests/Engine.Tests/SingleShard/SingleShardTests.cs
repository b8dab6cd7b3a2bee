using System;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.SingleShard;

/// <summary>What clients see of a single shard, and what keeps it single.</summary>
public sealed class SingleShardTests
{
    private const string Ok = "+OK\r\n", NoCluster = "^-ERR This instance has cluster support disabled\r\n$";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Any_keys_and_databases_may_meet_and_survive_a_failover(bool isDurable)
    {
        var scene = new ShardScene(isDurable);
        NetClient client = scene[0].Connect();
        foreach (string call in (string[])["MSET a 1 b 2", "RENAME a c", "SWAPDB 0 5", "SELECT 5"])
            Assert.Equal(Ok, scene.Ask(client, call));
        Assert.Equal(":1\r\n", scene.Ask(client, "MOVE b 15"));
        Assert.Equal(":2\r\n", scene.Ask(client, "EVAL redis.call('set','d',1);return(redis.call('exists','c','d')) 0"));
        scene.Net.Run(100);
        NetClient reader = scene[1].Connect();
        reader.Run("SELECT 15");
        Assert.Equal("$1\r\n2\r\n", reader.Run("GET b"));
        Assert.StartsWith("-READONLY ", reader.Run("SET b 3"), StringComparison.Ordinal);
        scene[0].Kill();
        scene.AwaitSuccessor();
        Assert.Matches("db5:keys=2.*\r\ndb15:keys=1", scene.Ask(scene.Primary, "INFO keyspace"));
    }

    [Fact]
    public void Only_a_client_that_asks_for_it_sees_the_cluster()
    {
        NetClient client = new ShardScene()[0].Connect();
        foreach (string call in (string[])["CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER NODES", "CLUSTER INFO", "READONLY", "CLUSTERSCAN 0"])
            Assert.Matches(NoCluster, client.Run(call));
        Assert.Equal("-ERR REPLICAOF not allowed in cluster mode.\r\n", client.Run("SLAVEOF NO ONE"));
        Assert.Equal("-ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.\r\n", client.Run("FAILOVER"));
        Assert.Matches("(?s)redis_mode:standalone.*cluster_enabled:0", client.Run("INFO"));
        Assert.Contains("standalone", client.Run("HELLO 2"), StringComparison.Ordinal);
        Assert.EndsWith("no\r\n", client.Run("CONFIG GET cluster-enabled"), StringComparison.Ordinal);
        client.Run("CLIENT CAPA cluster");
        Assert.Contains("0-16383", client.Run("CLUSTER NODES"), StringComparison.Ordinal);
        Assert.Contains("cluster_enabled:1", client.Run("INFO"), StringComparison.Ordinal);
        Assert.Contains("single shard", client.Run("CLUSTER DELSLOTS 1"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_demoted_primary_disconnects_its_clients(bool isDurable)
    {
        var scene = new ShardScene(isDurable);
        NetClient idle = scene[0].Connect(), blocked = scene[0].Connect(), subscriber = scene[0].Connect();
        blocked.Run("BLPOP list 0");
        subscriber.Run("SUBSCRIBE news");
        Assert.Equal(Ok, scene.Ask(scene[1], "CLUSTER FAILOVER"));
        scene.AwaitSuccessor();
        scene.Net.Run(100);
        Assert.True(idle.IsClosed && blocked.IsClosed && subscriber.IsClosed);
    }

    [Theory]
    [InlineData("SET a 1")]
    [InlineData("FLUSHALL")]
    [InlineData("EVAL return(redis.call('set','a',1)) 0")]
    public void A_primary_without_a_majority_refuses_writes_as_a_replica_does(string write)
    {
        var scene = new ShardScene();
        (scene[1].IsFrozen, scene[2].IsFrozen) = (true, true);
        scene.Until(() => !scene[0].Node.SingleShard!.IsServing);
        Assert.StartsWith("-READONLY ", scene.Ask(scene[0], write), StringComparison.Ordinal);
        Assert.StartsWith("-MASTERDOWN ", scene.Ask(scene[0], "GET a"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_durable_primary_that_has_lost_its_term_answers_no_read_until_the_shard_has_a_primary()
    {
        var scene = new ShardScene(isDurable: true);
        (scene[1].IsFrozen, scene[2].IsFrozen) = (true, true);
        scene[0].Connect().Run("SET a uncommitted");
        scene.Until(() => !scene[0].Node.SingleShard!.IsServing);
        foreach (string read in (string[])["GET a", "KEYS *", "EVAL return(redis.call('get','a')) 0"])
            Assert.StartsWith("-MASTERDOWN ", scene.Ask(scene[0], read), StringComparison.Ordinal);
        Assert.Equal(Ok, scene.Ask(scene[0], "CLUSTER FAILOVER TAKEOVER"));
        scene.Until(() => scene[0].Node.SingleShard!.IsServing);
        Assert.StartsWith("$", scene.Ask(scene[0], "GET a"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_read_of_a_durable_shard_waits_for_a_pending_write_of_several_keys()
    {
        var scene = new ShardScene(isDurable: true);
        (scene[1].IsFrozen, scene[2].IsFrozen) = (true, true);
        NetClient writer = scene[0].Connect(), reader = scene[0].Connect();
        writer.Run("MSET a 1 b 2");
        reader.Send("GET b\r\nGET b\r\n"u8.ToArray());
        Assert.Equal("", reader.Read());
    }

    [Theory]
    [InlineData("ordinary", "lacks cluster-single-shard")]
    [InlineData("databases", "it has 4 databases")]
    [InlineData("shard", "another single shard")]
    public void A_node_that_differs_may_not_join(string difference, string reason)
    {
        var scene = new ShardScene();
        NetHost other = difference == "ordinary"
            ? scene.Net.Add(7004)
            : scene.Add(7004, options => options.Databases = difference == "databases" ? 4 : 16);
        scene.Net.Run(100);
        if (difference == "shard")
        {
            Assert.Contains("all hash slots", scene.Ask(other, "CLUSTER ADDSLOTS 1"), StringComparison.Ordinal);
            Assert.Equal(Ok, scene.Ask(other, "CLUSTER ADDSLOTSRANGE 0 16383"));
        }

        scene.Ask(other, "CLUSTER MEET 127.0.0.1 7001");
        scene.Net.Run(5000);
        Assert.Equal((3, 1), (NetScene.Machine(scene[0]).Nodes.Count, NetScene.Machine(other).Nodes.Count));
        Assert.Contains(scene[0].Lines, line => line.Contains(reason, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true, 4, "with 16 databases")]
    [InlineData(false, 16, "CLUSTER SINGLE-SHARD END")]
    public void A_member_does_not_start_with_other_options(bool isSingle, int databases, string reason)
    {
        var scene = new ShardScene();
        scene[1].Kill();
        scene[1].Change = options => (options.ClusterSingleShard, options.Databases) = (isSingle, databases);
        scene[1].Boot();
        scene.Net.Run(100);
        Assert.Equal(1, scene[1].ExitCode);
        Assert.Contains(scene[1].Lines, line => line.Contains(reason, StringComparison.Ordinal));
    }

    [Fact]
    public void A_replica_that_is_reset_and_takes_the_slots_does_not_take_the_shard()
    {
        var scene = new ShardScene();
        Assert.Equal(Ok, scene.Ask(scene[0], "SET a 1"));
        foreach (string call in (string[])["CLUSTER RESET", "CLUSTER ADDSLOTSRANGE 0 16383 TAKEOVER"])
            Assert.Equal(Ok, scene.Ask(scene[2], call));
        scene.Net.Run(20_000);
        Assert.Equal(":2\r\n", scene.Ask(scene[0], "INCR a"));
    }

    [Fact]
    public void A_primary_that_is_replaced_during_a_script_acknowledges_no_write_that_waited_behind_it()
    {
        var scene = new ShardScene();
        NetClient client = scene[0].Connect();
        scene[0].Node.State.Options.BusyReplyThresholdMs = 0;
        (scene[0].TickNs, scene[0].PumpMs) = (4_000_000, 20);
        scene.Net.At(100, () => scene[1].Connect().Run("CLUSTER FAILOVER TAKEOVER"));
        client.Send("EVAL \"for i = 1, 5e6 do end\" 0\r\nSET a 1\r\n"u8.ToArray());
        Assert.True(scene[1].Node.SingleShard!.IsServing);
        Assert.DoesNotContain(Ok, client.ReadAll(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_demoted_primary_disconnects_an_operator_who_came_through_the_primary_port()
    {
        var scene = new ShardScene();
        NetClient client = ShardScene.Relayed(scene[0]);
        scene.Ask(client, "CONFIG GET port");
        Assert.Equal(Ok, scene.Ask(scene[1], "CLUSTER FAILOVER"));
        scene.Until(() => client.IsClosed);
    }

    [Fact]
    public void It_becomes_an_ordinary_cluster_node_by_node_when_all_keys_are_in_the_first_database()
    {
        var scene = new ShardScene();
        NetClient client = scene[0].Connect();
        foreach (string call in (string[])["SET a 1", "SELECT 1", "SET b 2"]) client.Run(call);
        Assert.Contains("Database 1 has keys", scene.Ask(scene[0], "CLUSTER SINGLE-SHARD END"), StringComparison.Ordinal);
        client.Run("FLUSHDB");
        Assert.Equal(Ok, scene.Ask(scene[0], "CLUSTER SINGLE-SHARD END"));
        Assert.True(client.IsClosed);
        foreach (string call in (string[])["SELECT 1", "MOVE a 1", "COPY a a DB 1", "SWAPDB 0 1"])
            Assert.Contains("out of range", scene.Ask(scene[0], call), StringComparison.Ordinal);
        foreach (NetHost host in (NetHost[])[scene[2], scene[1], scene[0]])
        {
            scene.Net.Run(3000);
            host.Kill();
            host.Change = static options => (options.ClusterSingleShard, options.SentinelPort, options.PrimaryPort) = (false, 0, 0);
            host.Boot();
        }

        scene.Net.Run(10_000);
        NetHost primary = scene.Net.Hosts.Find(static host => host.Node.Cluster!.IsServingPrimary)!;
        Assert.Equal("$1\r\n1\r\n", scene.Ask(primary, "GET a"));
        Assert.StartsWith("-CROSSSLOT", scene.Ask(primary, "MGET a b"), StringComparison.Ordinal);
    }
}

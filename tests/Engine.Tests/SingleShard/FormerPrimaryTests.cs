using System;
using System.Collections.Generic;
using Hexad.Engine.Tests.Cluster;
using Xunit;
using static Hexad.Engine.Tests.SingleShard.ShardScene;

namespace Hexad.Engine.Tests.SingleShard;

/// <summary>No client that was sent to the primary stays on a node that is none.</summary>
public sealed class FormerPrimaryTests
{
    private const string Ok = "+OK\r\n", Where = "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_client_that_came_while_the_primary_was_cut_off_is_disconnected_when_that_becomes_a_replica(bool isDurable)
    {
        var scene = new ShardScene(isDurable);
        scene[0].ReceivesAtMs = scene.Net.NowMs + 8000;
        scene[0].Connect().Run("SET a 1");
        scene.Until(() => !scene[0].Node.SingleShard!.IsServing);
        Assert.StartsWith("-MASTERDOWN", Sentinel(scene[0]).Run("SENTINEL MASTER mymaster"), StringComparison.Ordinal);
        NetClient client = scene[0].Connect();
        Assert.Contains("role:slave", client.Run("INFO replication"), StringComparison.Ordinal);
        Assert.Contains("slave", client.Run("ROLE"), StringComparison.Ordinal);
        Assert.Contains("replica", client.Run("HELLO 2"), StringComparison.Ordinal);
        Assert.Equal(Ok, scene.Ask(scene[1], "CLUSTER FAILOVER TAKEOVER"));
        scene.Until(() => NetScene.Machine(scene[0]).Myself.IsReplica);
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void Only_a_sentinel_with_a_majority_shows_others_as_down()
    {
        var scene = new ShardScene(true);
        scene[2].Kill();
        scene.Until(() => Sentinel(scene[1]).Run("SENTINEL SENTINELS mymaster").Contains("s_down", StringComparison.Ordinal));
        scene[0].Kill();
        scene.Until(() => Sentinel(scene[1]).Run("SENTINEL MASTER mymaster").StartsWith("-MASTERDOWN", StringComparison.Ordinal));
        string others = Sentinel(scene[1]).Run("SENTINEL SENTINELS mymaster");
        Assert.StartsWith("*2", others, StringComparison.Ordinal);
        Assert.DoesNotMatch("s_down|disconnected", others);
    }

    [Theory]
    [InlineData("SET a 1")]
    [InlineData("EVAL return(redis.call('set','a',1)) 0")]
    public void A_client_that_a_lagging_sentinel_sends_to_the_replica_is_disconnected(string write)
    {
        var scene = new ShardScene();
        scene[2].ReceivesAtMs = scene.Net.NowMs + 1800;
        Assert.Equal(Ok, scene.Ask(scene[1], "CLUSTER FAILOVER"));
        scene.Net.Run(1500);
        Assert.Same(scene[1], scene.Primary);
        Assert.Contains("7001", Sentinel(scene[2]).Run(Where), StringComparison.Ordinal);
        NetClient writer = scene[0].Connect(), idle = scene[0].Connect();
        Assert.StartsWith("-READONLY", writer.Run(write), StringComparison.Ordinal);
        Assert.Equal((true, false), (writer.IsClosed, idle.IsClosed));
        scene.Until(() => idle.IsClosed);
        Assert.Contains("7002", Sentinel(scene[2]).Run(Where), StringComparison.Ordinal);

        NetClient reader = scene[0].Connect();
        scene.Net.Run(11_000);
        Assert.StartsWith("-READONLY", reader.Run(write), StringComparison.Ordinal);
        Assert.False(reader.IsClosed);
    }

    [Fact]
    public void A_client_of_a_restarted_primary_is_disconnected_when_that_learns_of_its_successor()
    {
        var scene = new ShardScene();
        scene[0].Kill();
        scene.AwaitSuccessor();
        scene[0].ReceivesAtMs = scene.Net.NowMs + 500;
        scene[0].Boot();
        scene.Until(() => scene[0].Listens);
        NetClient client = scene[0].Connect();
        scene.Until(() => NetScene.Machine(scene[0]).Myself.IsReplica);
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void An_application_is_no_operator_because_it_has_read_an_option()
    {
        var scene = new ShardScene();
        NetClient application = scene[0].Connect(), tool = scene[0].Connect();
        application.Run("CONFIG GET maxmemory-policy");
        tool.Run("CLIENT CAPA cluster");
        Assert.Equal(Ok, scene.Ask(scene[1], "CLUSTER FAILOVER"));
        scene.Net.Run(3000);
        Assert.Equal((true, false), (application.IsClosed, tool.IsClosed));
    }

    [Fact]
    public void A_replica_without_the_primary_and_the_majority_names_no_primary()
    {
        var scene = new ShardScene();
        (scene[0].IsFrozen, scene[1].IsFrozen) = (true, true);
        scene.Net.Run(5000);
        Assert.Equal("*-1\r\n", Sentinel(scene[2]).Run(Where));
        Assert.StartsWith("-MASTERDOWN", Sentinel(scene[2]).Run("SENTINEL MASTER mymaster"), StringComparison.Ordinal);
        Assert.Contains("s_down", Sentinel(scene[2]).Run("SENTINEL MASTERS"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(false, 3000)]
    [InlineData(true, 0)]
    [InlineData(true, 3000)]
    public void A_primary_that_returns_empty_does_not_claim_its_role_and_becomes_a_new_replica(bool isDurable, int awayMs)
    {
        var scene = new ShardScene(isDurable);
        Assert.Equal(Ok, scene.Ask(scene[0], "SET a 1"));
        scene.Net.Run(100);
        Wipe(scene, 0, awayMs);
        scene.Net.Run(300);
        for (int i = 0; i < 60; i++, scene.Net.Run(100))
        {
            Assert.Contains("role:slave", scene[0].Connect().Run("INFO replication"), StringComparison.Ordinal);
            foreach (string call in (string[])[Where, "SENTINEL REPLICAS mymaster", "SENTINEL SENTINELS mymaster"])
                Assert.DoesNotContain("$0\r\n", Sentinel(scene[1 + (i % 2)]).Run(call), StringComparison.Ordinal);
        }

        scene.Until(() => scene[0].Connect().Run("GET a") == "$1\r\n1\r\n");
        string replicas = Sentinel(scene.Primary).Run("SENTINEL REPLICAS mymaster");
        Assert.StartsWith("*2\r\n", replicas, StringComparison.Ordinal);
        Assert.DoesNotContain("s_down", replicas, StringComparison.Ordinal);

        // It takes the vote of the lost member, so that the shard survives the next failure.
        scene.Net.Run(40_000);
        NetHost second = scene.Primary;
        second.Kill();
        scene.Until(() => scene.Net.Hosts.Exists(static host => host is { IsUp: true, Node.SingleShard.IsServing: true }));
        Assert.Equal("$1\r\n1\r\n", scene.Ask(scene.Primary, "GET a"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_members_stop_looking_for_a_lost_one_whose_host_name_a_new_member_has(bool isDurable)
    {
        var scene = new ShardScene(isDurable, static options => options.ClusterAnnounceHostname = $"host-{options.Port}");
        Assert.Equal(Ok, scene.Ask(scene[0], "SET a 1"));
        Dictionary<string, byte[]> directory = new(scene[2].Disk);
        Wipe(scene, 2, awayMs: 0);
        scene.Until(() => scene[2].Listens && scene[2].Connect().Run("GET a") == "$1\r\n1\r\n");
        scene.Net.Run(5000);
        int closed = scene[2].Closed.Count;
        scene.Net.Run(3000);
        Assert.Equal(closed, scene[2].Closed.Count);

        // The lost directory may still come back.
        scene[2].Kill();
        scene[2].Disk.Clear();
        foreach ((string path, byte[] bytes) in directory) scene[2].Disk[path] = bytes;
        scene[2].Boot();
        scene.Net.Run(8000);
        Assert.True(NetScene.Machine(scene[0]).Nodes.Find(NetScene.Machine(scene[2]).Myself.Id) is { IsMissing: false, Link.Up: true });
        Assert.Equal("$1\r\n1\r\n", scene.Ask(scene[2], "GET a"));
    }

    [Fact]
    public void An_empty_node_joins_no_shard_that_has_no_primary_even_after_another_restart()
    {
        var scene = new ShardScene(isDurable: true);
        scene[1].Kill();
        Wipe(scene, 0, awayMs: 0);
        for (int start = 0; start < 2; start++, scene[0].Kill(), scene[0].Boot())
        {
            scene.Net.Run(6000);
            Assert.Contains("role:slave", scene.Ask(scene[0], "INFO replication"), StringComparison.Ordinal);
            Assert.Equal(1, NetScene.Machine(scene[0]).Nodes.Count);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_that_was_reset_or_has_another_host_name_does_not_join(bool isReset)
    {
        var scene = new ShardScene();
        scene[2].Change = static options => options.ClusterAnnounceHostname = "other";
        if (isReset) Assert.Equal(Ok, scene.Ask(scene[2], "CLUSTER RESET HARD"));
        else Wipe(scene, 2, awayMs: 0);
        scene.Net.Run(6000);
        Assert.Equal(1, NetScene.Machine(scene[2]).Nodes.Count);
    }

    [Fact]
    public void A_node_that_has_been_removed_lets_no_client_wait_for_a_primary()
    {
        var scene = new ShardScene();
        Assert.Equal(Ok, scene.Ask(scene[2], "CLUSTER RESET SOFT"));
        NetClient client = Relayed(scene[2]);
        Assert.StartsWith("-MASTERDOWN This node has been removed", client.Run("PING"), StringComparison.Ordinal);
        Assert.True(client.IsClosed);
    }

    private static void Wipe(ShardScene scene, int index, int awayMs)
    {
        scene[index].Kill();
        scene[index].Disk.Clear();
        scene.Net.Run(awayMs);
        scene[index].Boot();
    }
}

using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>A replica that leaves its shard drops its keys, and so do its files and those who follow it.</summary>
public sealed class EmptiedReplicaTests
{
    [Theory]
    [InlineData("CLUSTER RESET")]
    [InlineData("CLUSTER REPLICATE NO ONE")]
    public void The_keys_do_not_return_with_a_restart(string leave)
    {
        NodeNet net = NetScene.Three();
        NetHost replica = NetScene.AddReplica(net, net.Hosts[0], 7004, static options => options.AppendOnly = true);
        net.Hosts[0].Connect().Run($"SET {NetScene.KeyOf(net.Hosts[0])} 1");
        net.Run(2000);
        Assert.Equal(":1\r\n", replica.Connect().Run("DBSIZE"));
        Assert.Equal("+OK\r\n", NetScene.Await(net, replica.Connect(), leave));
        net.Run(2000);
        replica.Kill();
        replica.Boot();
        net.Run(1000);
        Assert.Equal(":0\r\n", replica.Connect().Run("DBSIZE"));
    }

    [Fact]
    public void A_node_that_shares_its_history_becomes_as_empty_when_it_follows()
    {
        NodeNet net = NetScene.Three();
        NetHost leaving = NetScene.AddReplica(net, net.Hosts[0], 7004), following = NetScene.AddReplica(net, net.Hosts[0], 7005);
        net.Hosts[0].Connect().Run($"SET {NetScene.KeyOf(net.Hosts[0])} 1");
        net.Run(100);
        net.Hosts[0].IsFrozen = true;
        NetScene.Await(net, leaving.Connect(), "CLUSTER REPLICATE NO ONE");
        Assert.True(net.RunUntil(() => following.Connect().Run($"CLUSTER REPLICATE {NetScene.Id(leaving)}") == "+OK\r\n", 1500) >= 0);
        net.Hosts[0].IsFrozen = false;
        Assert.True(net.RunUntil(() => following.Node.Replication.Replica.IsInTouch, 20_000) >= 0);
        net.Run(100);
        Assert.Equal(":0\r\n", following.Connect().Run("DBSIZE"));
    }
}

using System;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.SingleShard;

/// <summary>Nodes are killed, lost or started with the wrong options while a single shard becomes a sharded cluster.</summary>
public sealed class InterruptedConversionTests
{
    private const string Ok = "+OK\r\n", Convert = "CLUSTER SINGLE-SHARD CONVERT FORCE";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void All_nodes_are_killed_at_each_step_and_load_logs_that_only_a_single_shard_writes(bool isDurable)
    {
        var scene = new ShardScene(isDurable, static options => (options.AppendOnly, options.AppendFsync) = (true, AppendFsync.Always));
        string calls = "SELECT 5; RPUSH l 1 2; MSET w1 9 w2 8; SORT l BY w* GET w* STORE s; MULTI; RENAME s t; MOVE w1 6; EXEC; SWAPDB 5 3";
        Assert.Equal(Ok, Play(scene, scene[1], calls));
        Assert.Equal(Ok, scene.Ask(scene[0], Convert));
        for (int step = 0; step < 3; step++)
        {
            scene.Net.Run(1000);
            scene.Net.Hosts.ForEach(static host => host.Kill());
            scene[step].Change = Sharded;
            scene.Net.Hosts.ForEach(static host => host.Boot());
            scene.Net.Run(20_000);
            Assert.All(scene.Net.Hosts, host => Assert.Equal(":3\r\n", Play(scene, host, "SELECT 3; EXISTS l t w2")));
            Assert.Equal($":{step + 1}\r\n", Play(scene, scene[step], "SELECT 6; INCR steps"));
        }

        Assert.All(scene.Net.Hosts, static host => Assert.Null(host.Node.Cluster!.Machine.Layout));
    }

    [Fact]
    public void A_node_that_goes_back_after_the_others_have_finished_stops_and_can_follow_them()
    {
        var scene = new ShardScene();
        Assert.Equal(Ok, scene.Ask(scene[0], Convert));
        Restart(scene, scene[2], Sharded);
        Restart(scene, scene[1], Sharded);
        scene[2].Kill();
        Restart(scene, scene[0], Sharded);
        Assert.Null(scene[1].Node.Cluster!.Machine.Layout);

        scene[2].Change = null;
        scene[2].Boot();
        scene.Net.Run(3000);
        Assert.False(scene[2].IsUp);
        scene[2].Change = Sharded;
        scene[2].Boot();
        scene.Net.Run(8000);
        Assert.Null(scene[2].Node.Cluster!.Machine.Layout);
        Assert.Equal(Ok, Play(scene, scene[2], "MSET a 1 b 2"));
    }

    [Fact]
    public void The_conversion_ends_when_the_members_that_are_lost_have_been_forgotten()
    {
        var scene = new ShardScene();
        Assert.Equal(Ok, scene.Ask(scene[0], Convert));
        string[] lost = [NetScene.Id(scene[1]), NetScene.Id(scene[2])];
        scene[1].Kill();
        scene[2].Kill();
        Restart(scene, scene[0], Sharded);
        Assert.NotNull(scene[0].Node.Cluster!.Machine.Layout);
        Assert.All(lost, id => Assert.Equal(Ok, scene.Ask(scene[0], $"CLUSTER FORGET {id}")));
        Assert.Null(scene[0].Node.Cluster!.Machine.Layout);
    }

    [Fact]
    public void The_conversion_warns_if_the_user_for_replication_may_not_call_other_nodes()
    {
        const string Check = "CLUSTER SINGLE-SHARD CHECK";
        var scene = new ShardScene();
        NetClient client = scene[0].Connect();
        Assert.Equal(Ok, scene.Ask(client, "ACL SETUSER copy on >secret +psync +replconf +ping"));
        Assert.Equal(Ok, scene.Ask(client, "CONFIG SET requirepass other masteruser copy masterauth secret"));
        Assert.Contains("+cluster|calls", scene.Ask(client, Check), StringComparison.Ordinal);
        Assert.Equal(Ok, scene.Ask(client, "ACL SETUSER copy +cluster|calls"));
        Assert.Equal("*0\r\n", scene.Ask(client, Check));
    }

    /// <summary>Returns the last reply.</summary>
    private static string Play(ShardScene scene, NetHost host, string calls)
    {
        NetClient client = ShardScene.Relayed(host);
        return Array.ConvertAll(calls.Split("; "), call => scene.Ask(client, call))[^1];
    }

    private static void Restart(ShardScene scene, NetHost host, Action<NodeOptions> options)
    {
        scene.Net.Run(1000);
        host.Kill();
        host.Change = options;
        host.Boot();
        scene.Net.Run(8000);
    }

    private static void Sharded(NodeOptions options) =>
        (options.ClusterSingleShard, options.SentinelPort, options.ClusterDatabases) = (false, 0, 16);
}

using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.SingleShard;

/// <summary>A single shard becomes a sharded cluster, and keeps its databases and the clients of its primary-port.</summary>
public sealed class ConversionTests
{
    private const string Ok = "+OK\r\n", Convert = "CLUSTER SINGLE-SHARD CONVERT";

    [Theory]
    [InlineData(false, 2, 1, 0)]
    [InlineData(true, 0, 1, 2)]
    public void Every_node_serves_all_databases_under_every_primary_at_each_step(bool isDurable, params int[] order)
    {
        var scene = new ShardScene(isDurable);
        Assert.Equal(Ok, scene.Ask(scene[0], Convert));
        int transfers = 0;
        foreach (int index in order)
        {
            Assert.Contains("cluster_converting:1", scene.Ask(scene[0], "INFO cluster"), StringComparison.Ordinal);
            Restart(scene, scene[index]);
            foreach (NetHost primary in scene.Net.Hosts)
            {
                if (!primary.Node.Cluster!.IsServingPrimary) Assert.Equal(Ok, scene.Ask(primary, "CLUSTER FAILOVER"));
                scene.Net.Run(3000);
                Assert.True(primary.Node.Cluster.IsServingPrimary);
                foreach (NetHost host in scene.Net.Hosts)
                    Assert.Equal($"*2\r\n:-{++transfers}\r\n:{transfers}\r\n", Play(scene, host, "SELECT 9; MULTI; DECR a; INCR b; EXEC"));
            }
        }

        Assert.All(scene.Net.Hosts, static host => Assert.Null(host.Node.Cluster!.Machine.Layout));
        NetHost added = scene.Net.Add(7004, Sharded);
        scene.Net.Run(100);
        Assert.Equal(Ok, scene.Ask(added, "CLUSTER MEET 127.0.0.1 7001"));
        scene.Net.Run(5000);
        Assert.Equal($"*2\r\n$3\r\n-{transfers}\r\n$2\r\n{transfers}\r\n", Play(scene, added, "SELECT 9; MGET a b"));
    }

    [Fact]
    public void A_converted_replica_follows_the_writes_that_only_a_single_shard_allows_and_can_go_back()
    {
        var scene = new ShardScene(change: static options => options.EnableDebugCommand = ProtectedAction.Yes);
        Assert.Equal(Ok, scene.Ask(scene[0], Convert));
        Restart(scene, scene[2]);
        long copies = scene[0].Node.State.Statistics.FullSyncs;
        Assert.Equal(Ok, Play(scene, scene[2], "RPUSH l 1 2; MSET w1 9 w2 8; SORT l BY w* GET w* STORE s; RENAME s t; SWAPDB 0 3"));
        scene.Net.Run(100);
        Assert.Equal(scene.Ask(scene[0], "DEBUG DIGEST"), scene.Ask(scene[2], "DEBUG DIGEST"));
        Assert.Equal(copies, scene[0].Node.State.Statistics.FullSyncs);

        Restart(scene, scene[2], static options => options.ClusterSingleShard = true);
        Restart(scene, scene[1]);
        Restart(scene, scene[0]);
        Assert.All(scene.Net.Hosts, host => Assert.Equal(":2\r\n", Play(scene, host, "SELECT 3; EXISTS t l")));
    }

    [Fact]
    public void A_node_does_not_start_with_fewer_databases()
    {
        var scene = new ShardScene();
        Assert.Equal(Ok, scene.Ask(scene[0], Convert));
        Assert.Contains("CONVERT already", scene.Ask(scene[0], "CLUSTER SINGLE-SHARD END"), StringComparison.Ordinal);
        Restart(scene, scene[2], static options => options.ClusterDatabases = 1);
        Assert.False(scene[2].IsUp);
    }

    [Fact]
    public void Exactly_the_calls_that_are_counted_fail_afterwards_or_write_on_copies()
    {
        const string Get = "EVAL redis.call('get',ARGV[1])redis.call('get',ARGV[1])";
        const string Set = "EVAL for\t_,k\tin\tipairs(ARGV)do\tredis.call('set',k,1)end";
        string many = string.Join(' ', Enumerable.Range(0, 22));
        // They work only while their values are small enough to copy.
        string[] onCopies = [$"{Set} 1 a a b", $"{Set} 0 {{a}} b", $"{Set} 2 a b {{c}} a"];
        string[] failing =
        [
            $"{Set} 0 {many} q",
            "EVAL redis.call('keys','*') 1 a", "SORT l BY w* GET v*", "SORT_RO l GET v*",
            "MULTI; GET a; DBSIZE; GET b; EXEC",
            "WATCH a; MULTI; DBSIZE; GET b; EXEC", "SCRIPT DEBUG NO",
            "MIGRATE 127.0.0.1 7009  0 100 KEYS none other", "EVAL #!lua\tflags=no-cluster\nreturn(1) 0",
        ];
        string[] working =
        [
            $"{Get} 2 a b c", $"{Get} 1 a b", $"{Get} 0 a", $"{Set} 0 {many}", $"{Set} 1 a {{c}}1 {{c}}2",
            "EVAL redis.call('keys','{c}*') 0",
            "SWAPDB 4 5", $"{Get} 2 a b a", "EVAL return(1) 2 a b", "MULTI; SET a 1; RENAME a b; EXEC",
            $"{Get} 1 a {{a}}b", "SORT l BY nosort GET # STORE m", "SORT l BY {l}*", "MSET a 1 b 2", "MULTI; RENAME a b; SET a 1; EXEC",
            "MULTI; SET a 1; RENAME a {a}b; EXEC", "MULTI; GET a; DBSIZE; EXEC",
        ];
        var scene = new ShardScene();
        LimitCopies();
        Assert.All([.. onCopies, .. failing, .. working], calls =>
        {
            Assert.NotEqual('-', Play(scene, scene[1], "CONFIG RESETSTAT; " + calls)[0]);
            Assert.Equal(working.Contains(calls) ? 0 : 1, scene[0].Node.State.Statistics.UnshardableCalls);
        });

        Assert.Equal(Ok, scene.Ask(scene[0], Convert));
        foreach (NetHost host in scene.Net.Hosts) Restart(scene, host);
        LimitCopies();
        Assert.All([.. onCopies, .. failing, .. working],
            calls => Assert.Equal(failing.Contains(calls), Play(scene, scene[1], calls)[0] == '-'));

        // That is enough to find 22 keys one by one.
        void LimitCopies() => scene.Net.Hosts.ForEach(static host => host.Node.State.Options.ClusterTransactionMaxBytes = 32_000);
    }

    [Fact]
    public void The_conversion_warns_of_what_any_member_has_seen_unless_it_is_forced()
    {
        var scene = new ShardScene();
        Assert.Equal("*0\r\n", scene.Ask(scene[0], "CLUSTER SINGLE-SHARD CHECK"));
        scene.Ask(ShardScene.Sentinel(scene[1]), "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster");
        scene.Ask(scene[2], "SORT_RO l BY w*");
        scene.Ask(scene[0], "SORT l BY w*");
        scene.Net.Run(3000);
        Assert.StartsWith("*4\r\n", scene.Ask(scene[0], "CLUSTER SINGLE-SHARD CHECK"), StringComparison.Ordinal);
        string refusal = scene.Ask(scene[0], Convert);
        Assert.All(
            ["such as the command sort", "7002 for the primary", "7003 would fail", "on the ordinary port", "RESETSTAT", "add FORCE"],
            part => Assert.Contains(part, refusal, StringComparison.Ordinal));
        Assert.Equal(Ok, scene.Ask(scene[0], Convert + " FORCE"));
    }

    /// <summary>Returns the last reply.</summary>
    private static string Play(ShardScene scene, NetHost host, string calls)
    {
        NetClient client = ShardScene.Relayed(host);
        return Array.ConvertAll(calls.Split("; "), call => scene.Ask(client, call))[^1];
    }

    private static void Restart(ShardScene scene, NetHost host, Action<NodeOptions>? change = null)
    {
        scene.Net.Run(1000);
        host.Kill();
        scene.Net.Run(3000);
        host.Change = Sharded + change;
        host.Boot();
        scene.Net.Run(8000);
    }

    private static void Sharded(NodeOptions options)
    {
        (options.ClusterSingleShard, options.SentinelPort, options.ClusterDatabases) = (false, 0, 16);
        (options.PrimaryPort, options.EnableDebugCommand) = (options.Port + ShardScene.PrimaryOffset, ProtectedAction.Yes);
    }
}

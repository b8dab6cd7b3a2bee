using System;
using System.Linq;
using System.Text;
using Hexad.Cluster;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Options;
using Xunit;
using static Hexad.Engine.Tests.Groups.GroupScene;

namespace Hexad.Engine.Tests.Groups;

/// <summary>Groups are added and removed while the cluster runs.</summary>
public sealed class GroupChangeTests
{
    private const string Ok = ShardedCluster.Ok, Add = $"CLUSTER KEY-GROUPS ADD {Rq}";

    [Fact]
    public void A_change_is_called_off_while_any_database_has_a_key_that_would_move()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, change: static options => options.ClusterDatabases = 4);
        Assert.Equal("+OK +OK", cluster.Talk($"SELECT 3; SET {Stray} 1"));
        cluster.Change($"ADD {Rq}");
        cluster.AssertAllHave("");
        Assert.Contains($"called_off:there are keys that would get another hash slot, such as {Stray} [keys-exist]",
            cluster.Ask(cluster[ShardOf(ShardedCluster.SlotOf(Stray))], "INFO cluster"), StringComparison.Ordinal);
        Assert.Equal("+OK :1", cluster.Talk($"SELECT 3; DEL {Stray}"));
        cluster.Change($"ADD {Rq}");
        Assert.Equal("+OK", cluster.Talk($"SET {Stray} 2"));
        cluster.Change("REMOVE rq");
        cluster.AssertAllHave(Rq);
        Assert.Equal(":1", cluster.Talk($"DEL {Stray}"));
        cluster.Change("REMOVE rq");
        cluster.AssertAllHave("");
        Assert.All(cluster.Net.Hosts, static host =>
            Assert.DoesNotContain("key-groups", Encoding.ASCII.GetString(host.Disk["nodes.conf"]), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(GroupStage.Closed)]
    [InlineData(GroupStage.Clean)]
    [InlineData(GroupStage.Switched)]
    public void A_change_ends_alike_on_all_nodes_after_a_crash_and_can_be_repeated(GroupStage stage)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true, static options => options.AppendOnly = true);
        Assert.Equal("+OK :1 +OK", cluster.Talk($"SET {Stray} old; DEL {Stray}; MSET a 1 b 2 c 3"));
        NetHost victim = Interrupt(cluster, stage, 1);
        victim.Kill();
        cluster.Net.Run(8000);
        Assert.Equal("*3 $1 1 $1 2 $1 3", cluster.Talk("MGET a b c"));
        cluster.Restart(victim);
        cluster.Settle();
        cluster.Change($"ADD {Rq}");
        cluster.AssertAllHave(Rq);
        Assert.Equal("+OK", cluster.Talk($"SET {Stray} new"));
        cluster.Net.Run(2000);
        foreach (NetHost host in cluster.Net.Hosts) cluster.Restart(host);
        Assert.Equal("$3 new :4", cluster.Talk($"GET {Stray}; DBSIZE"));
    }

    [Fact]
    public void While_a_clean_node_is_lost_only_the_prefix_is_closed_until_it_is_forgotten()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, change: static options => options.ClusterCallTimeoutMs = 200);
        NetClient watcher = cluster[ShardOf(ShardedCluster.SlotOf(Stray))].Connect();
        Assert.Equal("+OK", cluster.Talk(watcher, $"WATCH {Stray}"));
        NetClient waiter = cluster[ShardOf(ShardedCluster.SlotOf(Stray))].Connect().Post($"BLPOP {Stray} 0");
        NetHost lost = Interrupt(cluster, GroupStage.Clean, 4);
        string id = NetScene.Id(lost);
        lost.Kill();
        cluster.Net.Hosts.Remove(lost);
        cluster.Net.Run(1000);
        Assert.StartsWith("-TRYAGAIN", cluster.Hear(waiter), StringComparison.Ordinal);
        Assert.Equal("+OK *-1", cluster.Talk(watcher, "MULTI; EXEC"));
        foreach (string call in (string[])[$"SET {Stray} 1", $"MSET a 1 {Stray} 1", $"EVAL redis.call('set','rq:x:{{a}}',1) 1 a"])
            Assert.StartsWith("-", cluster.Talk(call), StringComparison.Ordinal);
        Assert.Equal("+OK :2", cluster.Talk("MSET b 1 c 2; DBSIZE"));
        Assert.Contains("being changed", cluster.Ask(cluster[0], "CLUSTER MIGRATION IMPORT 9000 9000"), StringComparison.Ordinal);
        Assert.Contains("not ended yet", cluster.Ask(cluster[0], "CLUSTER KEY-GROUPS ADD x=x:"), StringComparison.Ordinal);
        foreach (NetHost host in cluster.Net.Hosts) Assert.Equal(Ok, cluster.Ask(host, $"CLUSTER FORGET {id}"));
        cluster.Settle();
        cluster.AssertAllHave(Rq);
    }

    [Theory]
    [InlineData(GroupStage.Clean)]
    [InlineData(GroupStage.Switched)]
    public void A_majority_settles_a_change_without_a_lost_node_which_follows_when_it_returns(GroupStage stage)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true, static options => options.AppendOnly = true);
        NetHost lost = Interrupt(cluster, stage, 3 + ShardOf(Slot));
        lost.Kill();
        cluster.Net.Run(5000);
        foreach (NetHost host in cluster.Net.Hosts.Except([lost])) Assert.Equal(Ok, cluster.Ask(host, "CLUSTER KEY-GROUPS SETTLE"));
        Assert.Equal("+OK", cluster.Talk($"SET {Stray} 1"));
        cluster.Restart(lost);
        cluster.Settle();
        Assert.Equal(2, cluster.Net.Hosts.Count(static host => host.Node.State.Databases[0].PeekRaw(Encoding.ASCII.GetBytes(Stray)).Found));
    }

    [Fact]
    public void Calls_on_the_port_that_wait_during_a_change_follow_their_key_to_its_new_shard()
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient[] waiters = [.. Enumerable.Range(0, 3).Select(node => cluster.Blocked($"BLPOP {Stray} 0", node))];
        int former = ShardOf(ShardedCluster.SlotOf(Stray));
        Interrupt(cluster, GroupStage.Clean, former);
        Assert.Equal(":3", cluster.Talk(cluster.Port((former + 1) % 3), $"RPUSH {Stray} x x x"));
        Assert.All(waiters, client => Assert.Equal($"*2 ${Stray.Length} {Stray} $1 x", cluster.Hear(client)));
    }

    [Fact]
    public void A_wait_for_keys_of_several_slots_goes_on_if_one_of_them_changes_its_slot()
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient[] waiters = [.. Enumerable.Range(0, 3).Select(node => cluster.Blocked($"BLPOP a {Stray} 0", node))];
        NetClient other = cluster.Blocked("BLPOP b c 0");
        cluster.Change($"ADD {Rq}");
        Assert.Equal(":3 :1", cluster.Talk($"RPUSH {Stray} x x x; RPUSH c y"));
        Assert.All(waiters, client => Assert.Equal($"*2 ${Stray.Length} {Stray} $1 x", cluster.Hear(client)));
        Assert.Equal("*2 $1 c $1 y", cluster.Hear(other));
    }

    [Fact]
    public void A_transaction_that_was_queued_before_a_change_stores_its_key_by_the_new_groups()
    {
        ShardedCluster cluster = PortScene.Start();
        int former = ShardOf(ShardedCluster.SlotOf(Stray));
        NetClient[] clients = [cluster[former].Connect(), cluster.Port(former)];
        Assert.All(clients, client => Assert.Equal("+OK +QUEUED", cluster.Talk(client, $"MULTI; INCR {Stray}")));
        cluster.Change($"ADD {Rq}");
        Assert.StartsWith("-ASK", cluster.Talk(clients[0], "EXEC"), StringComparison.Ordinal);
        Assert.Equal("*1 :1", cluster.Talk(clients[1], "EXEC"));
        Assert.Equal(0, cluster[former].Node.State.Databases.KeyCount);
    }

    [Fact]
    public void A_log_whose_base_is_older_than_the_change_opens_whole()
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.AppendOnly = true);
        NetHost owner = Interrupt(cluster, GroupStage.Clean, ShardOf(Slot));
        Assert.Equal("+OK", cluster.Talk($"SET {ShardedCluster.Key(ShardOf(Slot))} 1"));
        // A save that does not end keeps the rewrite after the change from beginning.
        Assert.Equal("+OK +Background saving started", cluster.Talk(owner.Connect(), "CONFIG SET rdb-key-save-delay 600000000; BGSAVE"));
        cluster.Settle();
        Assert.Equal("+OK", cluster.Talk($"SET {Stray} 1"));
        Assert.Null(owner.Node.Storage.GroupsOfFiles);
        cluster.Restart(owner);
        Assert.Equal("$1 1", cluster.Talk($"GET {Stray}"));
    }

    [Fact]
    public void A_log_that_has_dropped_the_slot_of_a_key_does_not_bring_it_back_under_the_new_groups()
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.AppendOnly = true);
        int slot = ShardedCluster.SlotOf(Stray);
        NetHost first = cluster[ShardOf(slot)];
        Assert.Equal("+OK", cluster.Talk($"SET {Stray} old"));
        cluster.Move(slot, cluster[ShardOf(Slot)]);
        Assert.Equal(":1", cluster.Talk($"DEL {Stray}"));
        cluster.Net.Run(1000);
        Interrupt(cluster, GroupStage.Switched, ShardOf(slot));
        cluster.Restart(first);
        cluster.Settle();
        cluster.AssertAllHave(Rq);
        Assert.Equal(0, first.Node.State.Databases.KeyCount);
    }

    [Fact]
    public void A_full_disk_calls_a_change_off_and_a_node_that_is_down_prevents_it()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1);
        Assert.Equal(Ok, cluster.Ask(cluster[4], "SAVE"));
        cluster[4].WriteFault = "No space left on device";
        cluster.Change($"ADD {Rq}");
        cluster.AssertAllHave("");
        Assert.Contains("cannot write its files", cluster.Ask(cluster[4], "INFO cluster"), StringComparison.Ordinal);
        cluster[4].Kill();
        cluster.Net.Run(5000);
        Assert.Contains("127.0.0.1:7005 does not answer", cluster.Ask(cluster[0], Add), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ADD a", "-ERR A key group is written")]
    [InlineData("ADD mine=rq:a", "-ERR The prefix")]
    [InlineData("LIST x", "-ERR syntax error")]
    [InlineData("REMOVE unknown", "+OK")]
    public void Bad_arguments_change_nothing(string arguments, string reply)
    {
        (NodeNet net, NetHost host, NetClient client) = NetScene.Fresh();
        Assert.Equal(Ok, NetScene.Await(net, client, Add));
        Assert.StartsWith(reply, NetScene.Await(net, client, $"CLUSTER KEY-GROUPS {arguments}"), StringComparison.Ordinal);
        Assert.Equal(GroupStatus.Settled(1, Core.KeyGroups.Parse(Rq)), StatusOf(host));
    }

    [Fact]
    public void A_single_shard_gets_groups_with_its_keys_in_place_and_keeps_them_in_its_conversion()
    {
        const string Script = "EVAL redis.call('incr',KEYS[1])redis.call('del',KEYS[1])return(redis.call('get',ARGV[1])) 1 rq:queue";
        var scene = new ShardScene(change: static options => options.AppendOnly = true);
        Assert.Equal(Ok, scene.Ask(scene[0], $"SET {Stray} 1"));
        Assert.Equal("$1\r\n1\r\n", scene.Ask(ShardScene.Relayed(scene[0]), $"{Script} {Stray}"));
        Assert.Contains($"add {Rq}", scene.Ask(scene[0], "CLUSTER SINGLE-SHARD CHECK"), StringComparison.Ordinal);
        Assert.Equal(Ok, scene.Ask(scene[0], Add));
        scene.Until(() => scene.Net.Hosts.All(static host => StatusOf(host) is { Stage: GroupStage.Open, Groups.IsEmpty: false }));
        Assert.Equal(Ok, scene.Ask(scene[0], "CLUSTER SINGLE-SHARD CONVERT FORCE"));
        foreach (NetHost host in scene.Net.Hosts)
        {
            scene.Net.Run(1000);
            host.Kill();
            host.Change = Sharded;
            host.Boot();
            scene.Net.Run(8000);
        }

        Assert.Equal("$1\r\n1\r\n", scene.Ask(ShardScene.Relayed(scene[0]), $"{Script} {Stray}"));
        Assert.All(scene.Net.Hosts, static host => Assert.Equal(1, host.Node.State.Databases.CountInSlot(new((ushort)Slot))));
    }

    private static void Sharded(NodeOptions options) =>
        (options.ClusterSingleShard, options.SentinelPort, options.ClusterDatabases) = (false, 0, 16);

    private static NetHost Interrupt(ShardedCluster cluster, GroupStage stage, int node)
    {
        cluster[0].Connect().Post(Add);
        for (int ms = 0; ms < 20_000 && StatusOf(cluster[node]).Stage != stage; ms++) cluster.Net.Run(1);
        Assert.Equal(stage, StatusOf(cluster[node]).Stage);
        return cluster[node];
    }
}

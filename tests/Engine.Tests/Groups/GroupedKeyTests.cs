using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.Options;
using Xunit;
using static Hexad.Engine.Tests.Groups.GroupScene;

namespace Hexad.Engine.Tests.Groups;

/// <summary>A cluster that has a key group.</summary>
public sealed class GroupedKeyTests
{
    private const string Ok = ShardedCluster.Ok;
    private const string Empty = "EVAL redis.call('del','rq:job:'..redis.call('lpop',KEYS[1]))return(1) 1 rq:queue";

    [Fact]
    public void A_script_uses_undeclared_keys_of_its_group_from_any_node_and_after_a_move_and_a_failover()
    {
        ShardedCluster cluster = Start(replicas: 1, isDurable: true);
        Assert.Equal(":4 +OK", cluster.Talk("RPUSH rq:queue 1 2 3 4; MSET rq:job:1 a rq:job:2 b rq:job:3 c rq:job:4 d"));
        for (int node = 0; node < 2; node++) Assert.Equal(":1", cluster.Talk(cluster.Port(node), Empty));
        NetHost target = cluster[(ShardOf(Slot) + 1) % 3];
        cluster.Move(Slot, target);
        target.Kill();
        Assert.NotSame(target, cluster.OwnerOf(Slot));
        Assert.Equal(":1 *1 $8 rq:job:4", cluster.Talk(cluster.Port(ShardOf(Slot)), $"{Empty}; KEYS rq:j*"));
    }

    [Fact]
    public void The_error_at_an_undeclared_key_says_that_nothing_stays_and_names_a_group_that_helps()
    {
        ShardedCluster cluster = PortScene.Start();
        Assert.Equal(":1", cluster.Talk("RPUSH rq:queue 1"));
        string error = cluster.Talk(Empty.Replace("EVAL ", "EVAL local\tunknown=redis.call('ECHO',1)", StringComparison.Ordinal));
        Assert.StartsWith("-CROSSSLOT", error, StringComparison.Ordinal);
        Assert.Contains("The script's writes have been undone", error, StringComparison.Ordinal);
        Assert.Matches(@"key-groups [\d.]+:\d+ add rq=rq:", error);
        Assert.Contains("has written nothing", cluster.Talk("EVAL redis.call('dbsize') 1 a"), StringComparison.Ordinal);
        Assert.Equal(":1", cluster.Talk("DEL rq:queue"));
        cluster.Change($"ADD {Rq}");
        Assert.Equal(":1 :1", cluster.Talk($"RPUSH rq:queue 1; {Empty}"));
    }

    [Fact]
    public void A_script_lists_keys_only_with_a_pattern_within_its_group()
    {
        const string Keys = "EVAL return(redis.call('keys',ARGV[1]))", Scan = "EVAL return(redis.call('scan',0,'match',ARGV[1]))";
        ShardedCluster cluster = Start();
        Assert.Equal("+OK", cluster.Talk("MSET rq:job:1 a rq:other b a 1 b 2 c 3"));
        for (int node = 0; node < 3; node++)
        {
            Assert.Equal("*1 $8 rq:job:1 *2 $1 0 *1 $8 rq:job:1",
                cluster.Talk(cluster.Port(node), $"{Keys} 1 rq:x rq:job:*; {Scan} 1 rq:x rq:j*"));
        }

        Assert.Equal("+OK +QUEUED +QUEUED *2 :1 *1 $8 rq:job:1", cluster.Talk($"MULTI; DEL a; {Keys} 1 rq:x rq:job:*; EXEC"));
        foreach (string call in (string[])[$"{Keys} 1 rq:x rq:*", $"{Scan} 1 rq:x *"])
            Assert.StartsWith("-CROSSSLOT", cluster.Talk(call), StringComparison.Ordinal);
        cluster.BeginMove(Slot, cluster[ShardOf(Slot)], cluster[(ShardOf(Slot) + 1) % 3]);
        Assert.StartsWith("-TRYAGAIN", cluster.Talk($"{Keys} 1 rq:other rq:job:*"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_transaction_within_a_group_lists_keys_between_its_other_commands()
    {
        const string Queued = "+OK +QUEUED +QUEUED +QUEUED";
        static string Listing(string pattern, string last) => $"MULTI; SET rq:job:1 a; KEYS {pattern}; DEL {last}; EXEC";
        ShardedCluster cluster = Start();
        for (int node = 0; node < 3; node++)
            Assert.Equal($"{Queued} *3 +OK *1 $8 rq:job:1 :1", cluster.Talk(cluster.Port(node), Listing("rq:job:*", "rq:job:1")));
        foreach (string calls in (string[])[Listing("rq:*", "rq:job:1"), Listing("rq:job:*", "a")])
            Assert.StartsWith($"{Queued} -CROSSSLOT", cluster.Talk(calls), StringComparison.Ordinal);

        NetHost from = cluster[ShardOf(Slot)], to = cluster[(ShardOf(Slot) + 1) % 3];
        Assert.Equal("+OK", cluster.Talk("MSET rq:job:1 a rq:job:2 b"));
        cluster.BeginMove(Slot, from, to);
        cluster.MoveKey("rq:job:2", from, to);
        NetClient waiting = cluster.Blocked(Listing("rq:job:*", "rq:job:1"));
        cluster.MoveKey("rq:job:1", from, to);
        cluster.EndMove(Slot, from, to);
        Assert.StartsWith($"{Queued} *3 +OK *2 ", cluster.Hear(waiting, 5), StringComparison.Ordinal);
    }

    [Fact]
    public void The_ordinary_port_answers_with_ASK_and_shard_channels_keep_their_slots()
    {
        ShardedCluster cluster = Start();
        NetHost owner = cluster[ShardOf(Slot)], other = cluster[ShardOf(ShardedCluster.SlotOf(Stray))];
        Assert.Equal($":{Slot}\r\n", cluster.Ask(other, $"CLUSTER KEYSLOT {Stray}"));
        Assert.Equal($"-ASK {Slot} 127.0.0.1:{owner.Port}\r\n", cluster.Ask(other, $"SET {Stray} 1"));
        Assert.Equal("+OK +OK", cluster.Talk(owner.Connect(), $"ASKING; SET {Stray} 1"));
        Assert.StartsWith("-MOVED", cluster.Ask(other, "GET rq:"), StringComparison.Ordinal);
        Assert.Equal(":0\r\n", cluster.Ask(other, $"SPUBLISH {Stray} hello"));
        Assert.Matches($"key_group_rq:slot={Slot},keys=1,bytes=[1-9][0-9]*,calls=1\r\n", cluster.Ask(owner, "INFO cluster"));
    }

    [Fact]
    public void An_empty_node_takes_the_groups_and_one_with_keys_or_other_groups_cannot_join()
    {
        ShardedCluster cluster = Start();
        NetHost[] added = [.. Enumerable.Range(7010, 4).Select(port => cluster.Net.Add(port, cluster.Configure))];
        cluster.Net.Run(100);
        Assert.Equal(Ok, cluster.Ask(added[2], "CLUSTER KEY-GROUPS ADD mine=my:"));
        Assert.Equal(Ok, cluster.Ask(added[3], "CLUSTER ADDSLOTSRANGE 0 16383"));
        cluster.Until(() => cluster.Ask(added[3], $"SET {Stray} 1") == Ok);
        Assert.Equal(Ok, cluster.Ask(added[3], "CLUSTER DELSLOTSRANGE 0 16383"));
        Assert.Equal(Ok, cluster.Ask(cluster[0], "CLUSTER MEET 127.0.0.1 7010"));
        foreach (NetHost host in added[1..]) Assert.Equal(Ok, cluster.Ask(host, "CLUSTER MEET 127.0.0.1 7001"));
        cluster.Net.Run(10_000);
        Assert.Equal([5, 5, 1, 1], added.Select(static host => NetScene.Machine(host).Nodes.Count));
        Assert.Equal([Rq, Rq, "mine=my:", ""], added.Select(static host => host.Node.State.KeySlots.Groups.ToString()));
        Assert.Equal(5, NetScene.Machine(cluster[1]).Nodes.Count);

        Assert.Equal("+OK +OK", cluster.Talk(added[2].Connect(), "CLUSTER RESET; CLUSTER MEET 127.0.0.1 7001"));
        cluster.Until(() => NetScene.Machine(added[2]).Nodes.Count == 6);
        Assert.Equal(Rq, added[2].Node.State.KeySlots.Groups.ToString());
    }

    [Fact]
    public void A_node_refuses_a_dump_with_a_key_that_it_would_place_differently()
    {
        ShardedCluster plain = PortScene.Start(), grouped = Start();
        int shard = ShardOf(ShardedCluster.SlotOf(Stray));
        Assert.Equal("+OK +OK", plain.Talk(plain[shard].Connect(), $"SET {Stray} 1; SAVE"));
        grouped[shard].Disk["dump.rdb"] = plain[shard].Disk["dump.rdb"];
        grouped.Restart(grouped[shard]);
        Assert.Equal(1, grouped[shard].ExitCode);
        Assert.Contains(grouped[shard].Lines, static line => line.Contains($"'{Stray}' another hash slot", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, null)]
    public void A_node_refuses_a_log_whose_commands_leave_a_key_that_it_would_place_differently(bool isLeft, int? exitCode)
    {
        static void Log(NodeOptions options) => options.AppendOnly = true;
        ShardedCluster plain = PortScene.Start(change: Log), grouped = Start(change: Log);
        int shard = ShardOf(ShardedCluster.SlotOf(Stray));
        Assert.Equal("+OK", plain.Talk($"SET {Stray} 1"));
        if (!isLeft) Assert.Equal(":1", plain.Talk($"DEL {Stray}"));
        NetHost host = grouped[shard];
        host.Kill();
        foreach ((string name, byte[] bytes) in plain[shard].Disk.Where(static file => file.Key != "nodes.conf")) host.Disk[name] = bytes;
        grouped.Restart(host);
        Assert.Equal(exitCode, host.ExitCode);
        Assert.Equal(isLeft, host.Lines.Any(static line => line.Contains($"'{Stray}' another hash slot", StringComparison.Ordinal)));
    }

    [Fact]
    public void The_slot_of_a_group_stays_while_MIGRATE_waits_with_one_of_its_keys()
    {
        ShardedCluster cluster = Start();
        NetHost owner = cluster[ShardOf(Slot)], target = cluster[(ShardOf(Slot) + 1) % 3];
        NetHost outside = cluster.Net.Add(7100, static options => options.ClusterEnabled = false);
        Assert.Equal("+OK", cluster.Talk($"SET {Stray} 1"));
        outside.IsFrozen = true;
        owner.Connect().Post($"MIGRATE 127.0.0.1 7100 {Stray} 0 600000");
        target.Connect().Post($"CLUSTER MIGRATION IMPORT {Slot} {Slot}");
        cluster.Net.Run(20_000);
        Assert.Contains("MIGRATE still waits", cluster.Ask(owner, "CLUSTER MIGRATION STATUS ALL"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_log_of_a_shard_opens_whole_on_a_single_server_and_on_a_node_that_has_lost_its_nodes_conf()
    {
        ShardedCluster cluster = Start(change: static options => (options.AppendOnly, options.AppendRdbPreamble) = (true, false));
        NetHost owner = cluster[ShardOf(Slot)];
        Assert.Equal("+OK", cluster.Talk($"SET {Stray} 1"));
        cluster.Move(Slot, cluster[(ShardOf(Slot) + 1) % 3]);
        cluster.Net.Run(2000);
        foreach (NetHost host in cluster.Net.Hosts) host.Kill();
        owner.Change = static options => (options.ClusterEnabled, options.PrimaryPort) = (false, 0);
        cluster.Restart(owner);
        Assert.Equal(":0\r\n", cluster.Ask(owner, "DBSIZE"));

        NetHost heir = cluster[(ShardOf(Slot) + 1) % 3];
        heir.Disk.Remove("nodes.conf");
        cluster.Restart(heir);
        Assert.Equal(Rq, heir.Node.State.KeySlots.Groups.ToString());
    }

    [Fact]
    public void A_node_with_an_old_nodes_conf_refuses_the_keys_of_the_group_and_neither_replicates_nor_imports()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1);
        int shard = ShardOf(ShardedCluster.SlotOf(Stray));
        NetHost stale = cluster[shard + 3];
        Assert.Equal("+OK", cluster.Talk($"SET {ShardedCluster.Key(shard)} 1"));
        cluster.Net.Run(500);
        Assert.Equal(Ok, cluster.Ask(stale, "SAVE"));
        byte[] old = stale.Disk["nodes.conf"];
        cluster.Change($"ADD {Rq}");
        stale.Kill();
        stale.Disk["nodes.conf"] = old;
        cluster.Restart(stale);
        Assert.StartsWith("+OK -TRYAGAIN", cluster.Talk(stale.Connect(), $"READONLY; GET {Stray}"), StringComparison.Ordinal);
        Assert.Contains(stale.Lines, static line => line.Contains("WRONGGROUPS", StringComparison.Ordinal));
        Assert.False(stale.Node.Replication.Replica.IsInTouch);
    }

    [Fact, Trait("stage", "soak")]
    [Trait("length", "long")]
    public void SCAN_of_a_group_with_millions_of_keys_has_cursors_below_2_to_the_53()
    {
        const int Count = 4_500_000;
        ShardedCluster cluster = Start(change: static options => options.EnableDebugCommand = ProtectedAction.Yes);
        Assert.Equal(Ok, cluster.Ask(cluster[ShardOf(Slot)], $"DEBUG POPULATE {Count} rq"));
        cluster.Net.Run(2000);
        (NetClient client, long cursor) = (cluster.Port(), 0);
        HashSet<string> found = [];
        do
        {
            string[] lines = cluster.Ask(client, $"SCAN {cursor} MATCH rq:1*0000 COUNT 20000").Split("\r\n");
            cursor = long.Parse(lines[2], CultureInfo.InvariantCulture);
            Assert.InRange(cursor, 0, 1L << 53);
            found.UnionWith(lines.Where(static line => line.StartsWith("rq:", StringComparison.Ordinal)));
        }
        while (cursor != 0);
        Assert.Equal(111, found.Count);
    }
}

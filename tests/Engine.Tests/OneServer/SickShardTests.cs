using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>The third shard, which has the key a, is sick, and no replica replaces it. Times are virtual.</summary>
public sealed class SickShardTests
{
    private const int LongestWaitMs = 300, OneStepMs = 160;

    [Theory]
    [InlineData("MGET b c a", false, 0)]
    [InlineData("MGET b c a", true, 0)]
    [InlineData("MSETNX b 1 c 1 a 1", false, 1)]
    [InlineData("MULTI; GET c; INCR b; GET a; EXEC", true, 1)]
    [InlineData("MSET b 1 c 1 a 1", true, 0)]
    [InlineData("SET f 1; SET c 1; SET b 1; SET g 1; SET b 2; SET a 1", true, 0)]
    public void Calls_that_include_it_hold_up_no_write_on_the_others(string calls, bool isDurable, int node)
    {
        ShardedCluster cluster = Start(isDurable);
        foreach (NetHost host in cluster.Net.Hosts.Where(static (_, index) => index % 3 == 2)) host.IsFrozen = true;
        (NetClient first, NetClient second) = (cluster.Port(), cluster.Port(1));
        long waitedMs = 0, longestMs = 0;
        for (int round = 0; round < 200; round++)
        {
            if (round % 10 == 0) cluster.Port(node).Post(calls);
            cluster.Net.Run(25);
            long began = cluster.Net.NowMs;
            Assert.Equal("+OK +OK", $"{cluster.Talk(first, "SET b 5")} {cluster.Talk(second, "SET c 5")}");
            (waitedMs, longestMs) = (waitedMs + cluster.Net.NowMs - began, Math.Max(longestMs, cluster.Net.NowMs - began));
        }

        Assert.InRange(longestMs, 0, LongestWaitMs);
        Assert.InRange(waitedMs, 0, 200 * 8 + 2 * LongestWaitMs);
    }

    // The first call blocks the others, which then wait in the order of the shards. So each shard is tested as the sick one.
    [Theory]
    [InlineData(0, "c", "b")]
    [InlineData(1, "a", "c")]
    [InlineData(2, "b", "a")]
    public void Transactions_that_wait_for_a_key_and_need_it_leave_the_queue_together(int sick, string healthyKey, string sickKey)
    {
        ShardedCluster cluster = Start(isDurable: true);
        NetClient[] doomed = [.. Enumerable.Range(3, 3).Where(node => node % 3 != sick).Select(node => cluster.Port(node))];
        NetClient writer = cluster.Port((sick + 1) % 3);
        foreach (NetClient client in doomed) Assert.Equal("+OK", cluster.Talk(client, "MSET a 0 b 0 c 0"));
        cluster[sick].IsFrozen = cluster[sick + 3].IsFrozen = true;
        foreach (NetClient client in doomed) client.Post($"MSET {healthyKey} 1 {sickKey} 1");
        cluster.Net.Run(10);
        long began = cluster.Net.NowMs;
        Assert.Equal("+OK", cluster.Talk(writer, $"SET {healthyKey} 5"));
        Assert.InRange(cluster.Net.NowMs - began, 50, OneStepMs);
    }

    [Fact]
    public void A_single_slow_step_does_not_make_later_locks_last_much_longer()
    {
        ShardedCluster cluster = Start(isDurable: false);
        cluster[2].ReceivesAtMs = cluster.Net.NowMs + 90;
        Assert.Equal("+OK", cluster.Talk("MSET b 1 a 1"));
        cluster[2].IsFrozen = true;
        cluster.Blocked("MGET b a");
        long began = cluster.Net.NowMs;
        Assert.Equal("+OK", cluster.Talk("SET b 5"));
        Assert.InRange(cluster.Net.NowMs - began, 50, OneStepMs);
    }

    [Fact]
    public void A_coordinator_that_hangs_after_the_locks_were_taken_keeps_them_for_one_step()
    {
        ShardedCluster cluster = Start(isDurable: false);
        cluster[1].ReceivesAtMs = cluster.Net.NowMs + 10;
        cluster.Port().Post("MULTI; SET a 1; GET b; GET c; EXEC");
        cluster.Net.Run(5);
        cluster[2].IsFrozen = true;
        long began = cluster.Net.NowMs;
        Assert.Equal("+OK", cluster.Talk("SET b 5"));
        Assert.InRange(cluster.Net.NowMs - began, 50, OneStepMs);
    }

    [Fact]
    public void A_call_that_has_waited_for_it_runs_when_it_is_back()
    {
        ShardedCluster cluster = Start(isDurable: false);
        cluster[2].ReceivesAtMs = cluster.Net.NowMs + 3500;
        NetClient reader = cluster.Blocked("MGET b a"), writer = cluster.Blocked("MSET c 1 d 1");
        cluster.Net.Run(3000);
        Assert.Contains("txn_retries:2\r\n", cluster.Ask(cluster[0], "INFO transactions"), StringComparison.Ordinal);
        Assert.Equal(("*2 $1 0 $1 0", "+OK"), (cluster.Hear(reader), cluster.Hear(writer)));
    }

    [Theory]
    [InlineData("MGET b c a", "*3 $1 0 $1 0 $1 0")]
    [InlineData("MSET b 1 c 1 a 1", "+OK")]
    [InlineData("RENAME a b", "+OK")]
    public void A_slow_link_makes_progress(string call, string reply)
    {
        ShardedCluster cluster = Start(isDurable: false);
        Delay();
        Assert.Equal(reply, cluster.Talk(call));

        void Delay()
        {
            cluster[2].ReceivesAtMs = cluster.Net.NowMs + 400;
            cluster.Net.At(400, Delay);
        }
    }

    [Fact]
    public void A_node_that_does_not_coordinate_learns_that_a_shard_is_slow()
    {
        ShardedCluster cluster = Start(isDurable: true);
        Delay();
        for (int i = 0; i < 20; i++) Assert.Equal("+OK", cluster.Talk("MSET c 1 a 1"));
        Assert.InRange(cluster[0].Node.State.Statistics.Transactions.Retries, 0, 3);

        void Delay()
        {
            cluster[5].ReceivesAtMs = cluster.Net.NowMs + 150;
            cluster.Net.At(150, Delay);
        }
    }

    [Theory]
    [InlineData("SET {c}other 1", "+OK")]
    [InlineData("MSET {c}other 1 b 1", "+OK")]
    [InlineData("MGET g b", "*2 $-1 $1 0")]
    public void An_intent_whose_coordinator_hangs_stops_only_its_own_keys(string call, string reply)
    {
        ShardedCluster cluster = Start(isDurable: false);
        cluster.Port(2).Post("MSET a 1 c 1");
        cluster.Until(() => cluster.Ask(cluster[1], "INFO transactions").Contains("txn_intents:1", StringComparison.Ordinal));
        cluster[2].IsFrozen = true;
        foreach (string waits in (string[])["MSET c 2 g 2 b 2", "MSET c 2 {c}other 2", "EVAL return(1) 1 {c}x", "EVAL return(1) 0"])
            cluster.Port(1).Post(waits);
        for (int round = 0; round < 20; round++)
        {
            long began = cluster.Net.NowMs;
            Assert.Equal(reply, cluster.Talk(call));
            Assert.InRange(cluster.Net.NowMs - began, 0, 2 * LongestWaitMs);
            cluster.Net.Run(50);
        }
    }

    [Fact]
    public void A_killed_script_that_only_reads_does_not_run_again_beside_writes()
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.BusyReplyThresholdMs = 100);
        NetClient killer = cluster[1].Connect();
        (cluster[1].InterruptsAtEachChance, cluster[1].PumpMs) = (true, 20);
        cluster.Net.At(1500, () => killer.Run("SCRIPT KILL"));
        string replies = cluster.Talk("MULTI; INCR b; INCR a; EVAL_RO for\ti=1,200\tdo\tredis.call('get',KEYS[1])\tend 1 c; EXEC");
        Assert.Contains("*3 :1 :1 -ERR Script killed", replies, StringComparison.Ordinal);
        Assert.Contains("cmdstat_eval_ro:calls=1,", cluster.Ask(cluster[1], "INFO commandstats"), StringComparison.Ordinal);
    }

    private static ShardedCluster Start(bool isDurable)
    {
        ShardedCluster cluster = PortScene.Start(isDurable ? 1 : 0, isDurable, static options =>
            (options.ClusterRequireFullCoverage, options.ClusterNodeTimeoutMs) = (false, 15_000));
        for (int node = 0; node < 3; node++) Assert.Equal("+OK", cluster.Talk(cluster.Port(node), "MSET a 0 b 0 c 0"));
        return cluster;
    }
}

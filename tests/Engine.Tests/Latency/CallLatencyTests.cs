using System;
using System.Linq;
using System.Text.Json;

using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Engine.Tests.Web;
using Hexad.Serving;

using Xunit;

namespace Hexad.Engine.Tests.Latency;

/// <summary>The latency that nodes report, against what clients wait on the virtual clock.</summary>
public sealed class CallLatencyTests
{
    private const int SlowMs = 30;

    [Fact]
    public void The_dashboard_and_the_metrics_have_the_wait_for_a_slow_replica()
    {
        const int ReadMedian = 11, WriteMedian = 13;
        ShardScene shard = SlowShard();
        NetClient client = shard[0].Connect();
        long waitedMs = Time(shard.Net, client, "SET k v");
        Assert.True(waitedMs >= SlowMs);
        Time(shard.Net, client, "GET k");
        Assert.Equal((1, waitedMs), shard[0].Waits("write"));
        Assert.Equal((1, waitedMs), shard[0].Waits("commit"));
        Assert.Equal((1, SlowMs), shard[2].Waits("sync"));
        Assert.Equal((0, 0), shard[2].Waits("write"));

        shard.Net.Run(5000);
        JsonElement[] samples = [.. new WebScene(shard.Net, shard[0]).Json("/history.json").GetProperty("history").EnumerateArray()];
        Assert.InRange(samples.Max(static sample => sample[WriteMedian].GetInt64()), waitedMs * 1000, waitedMs * 1040);
        Assert.InRange(samples.Max(static sample => sample[ReadMedian].GetInt64()), 0, 3000);

        string[] metrics = shard[0].Node.Web.Metrics().Split('\n');
        Assert.Contains("# TYPE hexad_latency_write_seconds histogram", metrics);
        Assert.Contains("hexad_latency_write_seconds_bucket{le=\"0.016384\"} 0", metrics);
        Assert.Contains("hexad_latency_write_seconds_bucket{le=\"0.131072\"} 1", metrics);
        Assert.Contains("hexad_latency_write_seconds_bucket{le=\"+Inf\"} 1", metrics);
        Assert.Contains("hexad_latency_confirm_seconds_bucket{replica=\"127.0.0.1:7002\",le=\"0.016384\"} 1", metrics);
        Assert.Contains("hexad_latency_confirm_seconds_bucket{replica=\"127.0.0.1:7003\",le=\"0.016384\"} 0", metrics);

        client.Run("CONFIG RESETSTAT");
        Assert.DoesNotMatch("count=[1-9]", client.Run("INFO latency"));
    }

    [Fact]
    public void A_write_on_the_port_counts_once_at_the_node_of_its_client_wherever_it_runs()
    {
        ShardedCluster cluster = SlowCluster();
        NetClient client = cluster.Port();
        foreach (string calls in (string[])["SET {b} 1", "SET {c} 1", "MSET {b} 1 {c} 2", "EVAL redis.call('incr',KEYS[1]) 1 {c}"])
        {
            cluster.Ask(cluster[0], "CONFIG RESETSTAT");
            long waitedMs = Time(cluster.Net, client, calls);
            Assert.True(waitedMs >= SlowMs);
            Assert.Equal((1, waitedMs), cluster[0].Waits("write"));
        }

        Assert.Equal((0, 0), cluster[1].Waits("write"));
    }

    [Theory]
    [InlineData("{b}")]
    [InlineData("{c}")]
    public void Each_call_of_a_connection_that_is_never_idle_has_its_own_time(string key)
    {
        const int CallCount = 40, EveryMs = 7;
        ShardedCluster cluster = SlowCluster();
        NetClient client = cluster.Port();
        (int sent, int answered, long waitedMs) = (0, 0, 0);
        for (int ms = 0; ms < 1000; ms++)
        {
            if (ms % EveryMs == 0 && sent < CallCount) client.Post($"SET {key} {sent++}");
            waitedMs += sent - answered;
            cluster.Net.Run(1);
            answered += client.Read().Length / LatencyScene.Ok.Length;
        }

        Assert.Equal((CallCount, waitedMs), cluster[0].Waits("write"));
    }

    [Fact]
    public void A_transaction_is_one_write_and_a_pause_is_part_of_a_wait()
    {
        ShardScene shard = SlowShard();
        NetClient client = shard[0].Connect();
        foreach (string call in (string[])["MULTI", "SET k v", "GET k"]) client.Run(call);
        shard.Ask(shard[0], "CLIENT PAUSE 200 WRITE");
        long waitedMs = Time(shard.Net, client, "EXEC");
        Assert.True(waitedMs >= 200);
        Assert.Equal((1, waitedMs), shard[0].Waits("write"));
        Assert.Equal((0, 0), shard[0].Waits("read"));
    }

    [Theory]
    [InlineData("{b}", "{b}")]
    [InlineData("{c}", "{c}")]
    [InlineData("{b}", "{c}")]
    public void A_transaction_on_the_port_is_one_write_wherever_it_runs(string first, string second)
    {
        ShardedCluster cluster = SlowCluster();
        NetClient client = cluster.Port();
        cluster.Ask(cluster[0], "CONFIG RESETSTAT");
        foreach (string call in (string[])["MULTI", $"SET {first} 1", $"SET {second} 2"]) cluster.Ask(client, call);
        long waitedMs = Time(cluster.Net, client, "EXEC");
        Assert.True(waitedMs >= SlowMs);
        cluster.Ask(client, "GET {b}");
        Assert.Equal((1, waitedMs), cluster[0].Waits("write"));
        Assert.Equal(1, cluster[0].Waits("read").Count);
    }

    [Theory]
    [InlineData("BLPOP {c} 0.2")]
    [InlineData("WAIT 5 200")]
    [InlineData("CLIENT REPLY SKIP; GET {c}")]
    public void A_wait_that_the_application_has_chosen_is_no_latency(string calls)
    {
        ShardedCluster cluster = PortScene.Start();
        foreach (NetClient client in (NetClient[])[cluster[1].Connect(), cluster.Port(1), cluster.Port(0)])
        {
            client.Post(calls);
            cluster.Net.Run(500);
            client.Run("PING");
        }

        Assert.All(cluster.Net.Hosts, static host => Assert.InRange(host.Waits("read").Ms + host.Waits("write").Ms, 0, 20));
    }

    [Fact]
    public void A_duration_on_a_bound_belongs_to_its_bucket()
    {
        var histogram = new WaitHistogram();
        foreach (long us in (long[])[1, 32, 33, 64, 60_000_000]) histogram.Record(default, us);
        Assert.Equal("count=5,usec=60000130,le_32=2,le_64=4", histogram.Describe(default));
    }

    [Fact]
    public void Timing_a_commit_allocates_nothing_also_when_a_window_ends()
    {
        (var timer, var histogram) = (new OffsetTimer(), new WaitHistogram());
        long before = 0;
        for (long second = 0; second < 100; second++)
        {
            if (second == 10) before = GC.GetAllocatedBytesForCurrentThread();
            timer.Start(new ReplicationOffset(second + 2), second * 1_000_000);
            timer.Stop(new ReplicationOffset(second), new StepTime(0, second * 1_000_000), histogram);
        }

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
        Assert.Equal(98, histogram.Snapshot().Count);
    }

    private static ShardScene SlowShard()
    {
        var shard = new ShardScene(isDurable: true, LatencyScene.Synced);
        shard.Net.Run(1000);
        shard[2].SyncMs = SlowMs;
        foreach (NetHost host in shard.Net.Hosts) shard.Ask(host, "CONFIG RESETSTAT");
        return shard;
    }

    private static ShardedCluster SlowCluster()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true, LatencyScene.Synced);
        cluster[3].SyncMs = cluster[4].SyncMs = SlowMs;
        return cluster;
    }

    private static long Time(NodeNet net, NetClient client, string call)
    {
        long sentAtMs = net.NowMs;
        client.Post(call);
        while (client.Read().Length == 0)
        {
            Assert.True(net.NowMs - sentAtMs < 5000, $"{call} has no reply");
            net.Run(1);
        }

        return net.NowMs - sentAtMs;
    }
}

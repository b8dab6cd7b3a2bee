using System;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>What nodes keep for clients that are faster than the cluster, or slower.</summary>
public sealed class PortBufferTests
{
    private const int Megabyte = 1 << 20;
    private static readonly string Value = new('v', 2000);

    [Theory]
    [InlineData("SET a @; SET b @; SET c @", PortOrder.Strict)]
    [InlineData("SET a @; SET b @; SET c @", PortOrder.Relaxed)]
    [InlineData("MSET a @ b @ c @", PortOrder.Strict)]
    [InlineData("MULTI; SET a @@; SET c @@; EXEC", PortOrder.Strict)]
    [InlineData("SET b @@@; RPUSH a x; BLPOP a 0", PortOrder.Strict)]
    public void A_stream_of_requests_is_read_at_the_pace_of_the_cluster(string calls, PortOrder order)
    {
        ShardedCluster cluster = PortScene.Start(change: options => (options.PrimaryPortOrder, options.MaxMemoryBytes) = (order, 8 << 20));
        NetClient client = cluster.Port();
        Assert.InRange(Stream(cluster, client, calls, times: 300), 1, Megabyte / 2);
        Assert.DoesNotContain('-', cluster.Hear(client, 300 * calls.Split("; ").Length));
        Assert.True(client.IsRead && !client.IsClosed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Bursts_are_read_whole_from_a_budget_that_clients_share_and_give_back(bool usesPort)
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient[] clients = [.. Enumerable.Range(0, 3).Select(_ => usesPort ? cluster.Port() : cluster[0].Connect())];
        byte[] request = PortScene.Encode($"SET b {Value}");
        cluster[0].Node.Serving.Services.MachineMeasured(64 * Megabyte);
        cluster.Talk("CLIENT PAUSE 10000 WRITE");
        Assert.True(IsReadAfterBurst(clients[0]));
        Assert.False(IsReadAfterBurst(clients[1]));
        foreach (NetClient client in clients[..2]) cluster.Ask(cluster[0], $"CLIENT KILL ID {client.Session.Id}");
        Assert.True(IsReadAfterBurst(clients[2]));

        bool IsReadAfterBurst(NetClient client)
        {
            for (int sent = 0; sent < 3 * Megabyte && client.IsRead; sent += request.Length) client.Send(request);
            return client.IsRead;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_long_pipeline_is_read_in_a_pause_and_takes_no_room_from_keys(bool usesPort)
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.MaxMemoryBytes = 8 * Megabyte);
        (NetClient leaving, NetClient staying) = usesPort ? (cluster.Port(), cluster.Port()) : (cluster[0].Connect(), cluster[0].Connect());
        int times = 9 * Megabyte / Value.Length;
        cluster.Talk("CLIENT PAUSE 100000 WRITE");
        Stream(cluster, leaving, "SET {b}left @", times);
        Stream(cluster, staying, "SET b @", times);
        leaving.Leave();
        cluster.Talk("CLIENT UNPAUSE");
        Assert.Equal(times * ShardedCluster.Ok.Length, cluster.Read(staying, times).Length);
        Assert.Equal("*1 $1 b", cluster.Talk("KEYS *"));
        staying.Leave();
        Assert.InRange(cluster[0].Node.Serving.Eviction.UncountedBytes, 0, Megabyte);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_client_with_one_long_write_is_read_in_a_pause_so_that_its_end_is_noticed(bool usesPort)
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.MaxMemoryBytes = 8 * Megabyte);
        NetClient client = usesPort ? cluster.Port() : cluster[0].Connect();
        cluster[0].Node.Serving.Services.MachineMeasured(2 * Megabyte);
        cluster.Talk("CLIENT PAUSE 10000 WRITE");
        client.Send(PortScene.Encode($"RPUSH b {new string('v', Megabyte)}"));
        cluster.Net.Run(200);
        Assert.True(client.Session.WaitsWithoutEffect);
        Assert.True(client.IsRead);
        Assert.False(client.IsBeingAnswered);
        client.Send(PortScene.Encode($"RPUSH b {new string('v', Megabyte / 2)}"));
        Assert.False(client.IsRead);
    }

    [Theory]
    [InlineData("SET a @; GET a")]
    [InlineData("SET a @; GET a; GET a; GET a")]
    public void A_client_that_sends_everything_before_it_reads_finishes(string calls)
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.MaxMemoryBytes = 8 * Megabyte);
        NetClient client = cluster.Port();
        Stream(cluster, client, calls, times: 1000);
        int count = calls.Split("; ").Length;
        Assert.Equal(1000 * (count - 1), cluster.Read(client, 1000 * count).Count('$'));
    }

    [Theory]
    [InlineData("BLPOP a 0")]
    [InlineData("BLPOP a c 0")]
    public void A_client_that_waits_for_others_is_read_so_that_its_end_is_noticed(string call)
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.MaxMemoryBytes = 8 * Megabyte);
        Assert.InRange(Stream(cluster, cluster.Port().Post(call), "SET b @", times: 600), Megabyte, 2 * Megabyte);
    }

    [Fact]
    public void Forwarded_requests_are_charged_to_their_client_until_they_end()
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient client = cluster.Port();
        long before = Figure(cluster, 0, "INFO memory", "mem_cluster_links:");
        cluster.Ask(cluster[2], "CLIENT PAUSE 200 WRITE");
        Stream(cluster, client, "SET a @", times: 200);
        cluster.Net.Run(50);
        Assert.InRange(Figure(cluster, 0, $"CLIENT LIST ID {client.Session.Id}", "tot-mem="), 400_000, Megabyte);
        Assert.InRange(Figure(cluster, 2, "INFO memory", "mem_cluster_links:") - before, 200_000, Megabyte);
        cluster.Hear(client, 200);
        foreach (int node in (int[])[0, 2]) Assert.InRange(Figure(cluster, node, "INFO memory", "mem_cluster_links:"), 0, before + 20_000);
    }

    [Fact]
    public void Replies_from_other_nodes_count_for_the_share_of_the_machine_that_output_may_take()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster[0].MachineBytes = 16 * Megabyte;
        cluster[0].Node.Serving.Sessions.ReadOutputLimits();
        cluster.Talk($"SETRANGE a {Megabyte / 2} x");
        NetClient client = cluster.Port().Post(string.Join("; ", Enumerable.Repeat("MGET a c", 12)));
        cluster.Net.Run(500);
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void Long_responses_for_many_clients_are_not_made_faster_than_they_leave()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk($"SET {{a}}{new string('k', Megabyte)} 1; DBSIZE");
        NetClient[] clients = [.. Enumerable.Range(0, 30).Select(_ => cluster.Port().Post("KEYS *"))];
        cluster.Net.Run(3);
        Assert.InRange(Figure(cluster, 2, "INFO commandstats", "cmdstat_keys:calls="), 1, 20);
        foreach (NetClient client in clients) Assert.InRange(cluster.Read(client).Length, Megabyte, Megabyte + 100);
        for (int node = 0; node < 3; node++) Assert.InRange(Figure(cluster, node, "INFO memory", "mem_cluster_links:"), 0, Megabyte / 2);
    }

    [Fact]
    public void Responses_that_wait_for_a_slow_shard_take_at_most_an_eighth_of_the_machine()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster[0].MachineBytes = 8 * Megabyte;
        cluster[0].Node.Serving.Sessions.ReadOutputLimits();
        cluster.Talk($"SET {{a}}{new string('k', 300_000)} 1; DBSIZE");
        cluster[1].ReceivesAtMs = cluster.Net.NowMs + 700;
        NetClient[] clients = [.. Enumerable.Range(0, 6).Select(_ => cluster.Blocked("KEYS *"))];
        Assert.All(clients[4..], client => Assert.StartsWith("-TRYAGAIN", cluster.Read(client), StringComparison.Ordinal));
        Assert.All(clients[..4], client => Assert.StartsWith("*1", cluster.Read(client), StringComparison.Ordinal));
        Assert.StartsWith("*1", cluster.Talk(clients[5], "KEYS *"), StringComparison.Ordinal);
        Assert.Equal(0, cluster[0].Node.Calls!.Memory.Bytes);
    }

    [Fact]
    public void Events_that_another_node_does_not_take_leave_the_room_of_keys_alone()
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.MaxMemoryBytes = 4 * Megabyte);
        cluster.Talk("SSUBSCRIBE a");
        cluster[0].HasFullSockets = true;
        NetClient client = cluster[2].Connect();
        string message = new('m', Megabyte / 4);
        for (int i = 0; i < 20; i++) cluster.Ask(client, $"SPUBLISH a {message}");
        Assert.True(Figure(cluster, 2, "INFO memory", "used_memory:") > 4 * Megabyte);
        Assert.Equal(ShardedCluster.Ok, cluster.Ask(client, "SET a 1"));
    }

    [Fact]
    public void Published_messages_for_a_slow_node_take_at_most_a_quarter_of_the_machine()
    {
        ShardedCluster cluster = PortScene.Start();
        (cluster[0].MachineBytes, cluster[1].HasFullSockets) = (72 * Megabyte, true);
        cluster[0].Node.Serving.Sessions.ReadOutputLimits();
        (NetClient client, byte[] request) = (cluster[0].Connect(), PortScene.Encode($"PUBLISH news {new string('m', Megabyte)}"));
        for (int i = 0; i < 24; i++) client.Send(request);
        cluster.Net.Run(200);
        Assert.InRange(Figure(cluster, 0, "INFO memory", "mem_cluster_links:"), 15 * Megabyte, 20 * Megabyte);
    }

    // Sends whenever the node reads, and reads no reply. Returns the most that has waited in the session.
    private static int Stream(ShardedCluster cluster, NetClient client, string calls, int times)
    {
        byte[] bytes = PortScene.Encode(calls.Replace("@", Value, StringComparison.Ordinal));
        int mostBytes = 0;
        for (int i = 0; i < times; i++)
        {
            cluster.Until(() => client.IsRead);
            client.Send(bytes);
            mostBytes = Math.Max(mostBytes, client.Session.PendingBytes);
        }

        return mostBytes;
    }

    private static long Figure(ShardedCluster cluster, int node, string call, string label) =>
        long.Parse(Regex.Match(cluster.Ask(cluster[node], call), label + @"(\d+)").Groups[1].Value);
}

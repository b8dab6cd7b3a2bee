using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

using Microsoft.Extensions.Logging;

using StackExchange.Redis;

using Xunit;

namespace Hexad.Embedded.Tests;

/// <summary>Embedded clusters: start, faults, options.</summary>
public sealed class ClusterTests
{
    [Fact]
    public async Task A_replica_takes_over_from_a_killed_primary_which_comes_back_as_its_replica()
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync();
        await using ConnectionMultiplexer redis = await Clients.ConnectAsync(cluster.Configuration);
        IDatabase db = redis.GetDatabase();
        for (int i = 0; i < 100; i++) await db.StringSetAsync($"key:{i}", i);

        HexadNode killed = await cluster.KillPrimaryAsync(shard: 0);
        Assert.False(killed.IsRunning);
        HexadNode successor = await cluster.GetPrimaryAsync(shard: 0);
        Assert.Equal(0, successor.Shard);
        Assert.NotSame(killed, successor);
        for (int i = 0; i < 100; i++) Assert.Equal(i, await Clients.RetryAsync(() => db.StringGetAsync($"key:{i}")));

        // A node that is still starting is left alone.
        await Task.WhenAll(killed.StartAsync(), cluster.WaitUntilHealthyAsync());
        await cluster.WaitUntilHealthyAsync();
        Assert.Same(successor, await cluster.GetPrimaryAsync(shard: 0));
    }

    [Fact]
    public async Task A_paused_primary_is_replaced_after_the_node_timeout()
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync(configure: ShortTimeout);
        HexadNode paused = await cluster.GetPrimaryAsync(shard: 1);
        await paused.PauseAsync();
        Assert.True(paused.IsPaused);
        await cluster.WaitUntilHealthyAsync();
        HexadNode successor = await cluster.GetPrimaryAsync(shard: 1);
        Assert.NotSame(paused, successor);
        await paused.ResumeAsync();
        await cluster.WaitUntilHealthyAsync();
        Assert.Same(successor, await cluster.GetPrimaryAsync(shard: 1));
    }

    [Fact]
    public async Task A_pause_that_comes_too_late_does_not_count_for_the_next_run()
    {
        await using HexadServer server = await HexadServer.StartAsync();
        Task killed = server.Node.KillAsync();
        await Record.ExceptionAsync(server.Node.PauseAsync);
        await killed;
        await server.Node.StartAsync();
        Assert.False(server.Node.IsPaused);
    }

    [Fact]
    public async Task An_isolated_primary_stops_serving_and_follows_its_successor_afterwards()
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync(configure: ShortTimeout);
        HexadNode isolated = await cluster.GetPrimaryAsync(shard: 2);
        await cluster.IsolateAsync(isolated);
        await cluster.WaitUntilHealthyAsync();
        HexadNode successor = await cluster.GetPrimaryAsync(shard: 2);
        Assert.NotSame(isolated, successor);

        // Clients still reach it, but it may not serve them any more.
        await using ConnectionMultiplexer redis = await Clients.ConnectAsync(isolated.ToString());
        IServer server = redis.GetServer(isolated.EndPoint);
        Assert.Contains("cluster_state:fail", (string?)await server.ExecuteAsync("CLUSTER", "INFO"));

        await cluster.ReconnectAsync();
        await cluster.WaitUntilHealthyAsync();
        Assert.Same(successor, await cluster.GetPrimaryAsync(shard: 2));
        Assert.Contains("role:slave", (string?)await server.ExecuteAsync("INFO", "replication"));
    }

    [Fact]
    public async Task Clients_are_sent_to_the_nodes_that_serve()
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync(shards: 3, replicasPerShard: 0);
        HexadNode killed = cluster.Nodes[0], paused = cluster.Nodes[1], serving = cluster.Nodes[2];
        Assert.Equal($"{killed},{paused},{serving}", cluster.Configuration);
        await killed.KillAsync();
        await paused.PauseAsync();
        Assert.Equal($"{serving}", cluster.Configuration);
        await paused.ResumeAsync();
        await killed.StartAsync();
        Assert.Equal($"{killed},{paused},{serving}", cluster.Configuration);
        foreach (HexadNode node in cluster.Nodes) await node.KillAsync();
        Assert.Equal($"{killed},{paused},{serving}", cluster.Configuration);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public async Task Small_clusters_fail_over_too(int shards, int replicasPerShard)
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync(shards, replicasPerShard);
        HexadNode killed = await cluster.KillPrimaryAsync(shard: 0);
        Assert.NotSame(killed, await cluster.GetPrimaryAsync(shard: 0));
    }

    [Theory]
    [InlineData(3, 0, "no replicas")]
    [InlineData(1, 1, "two nodes")]
    public async Task A_primary_that_cannot_be_replaced_is_not_killed(int shards, int replicasPerShard, string reason)
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync(shards, replicasPerShard);
        Exception refused = await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.KillPrimaryAsync(shard: 0));
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
        Assert.All(cluster.Nodes, static node => Assert.True(node.IsRunning));
    }

    [Fact]
    public async Task Nor_is_one_whose_replica_is_gone_paused_or_isolated()
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync();
        await cluster.KillPrimaryAsync(shard: 0);
        await cluster.Nodes[4].PauseAsync();
        await cluster.IsolateAsync(cluster.Nodes[5]);
        for (int shard = 0; shard < 3; shard++)
        {
            Exception refused = await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.KillPrimaryAsync(shard));
            Assert.StartsWith($"Shard {shard} has no replica", refused.Message, StringComparison.Ordinal);
            Assert.True((await cluster.GetPrimaryAsync(shard)).IsRunning);
        }
    }

    [Fact]
    public async Task Nor_is_one_whose_replica_never_takes_over()
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync(configure: o => o.Settings["cluster-replica-no-failover"] = "yes");
        Exception refused = await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.KillPrimaryAsync(shard: 0));
        Assert.Contains("cluster-replica-no-failover", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stopped_primary_hands_over_and_is_started_again_with_its_files()
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync(configure: o => o.Settings["appendonly"] = "yes");
        await using ConnectionMultiplexer redis = await Clients.ConnectAsync(cluster.Configuration);
        await redis.GetDatabase().StringSetAsync("{a}", "kept");
        int shard = redis.GetHashSlot("a") * 3 / 16384;
        HexadNode first = await cluster.GetPrimaryAsync(shard);
        await first.StopAsync();
        await cluster.WaitUntilHealthyAsync();
        HexadNode second = await cluster.GetPrimaryAsync(shard);
        Assert.NotSame(first, second);
        await second.KillAsync();
        await first.StartAsync();
        await second.StartAsync();
        await cluster.WaitUntilHealthyAsync();
        Assert.Equal("kept", await Clients.RetryAsync(() => redis.GetDatabase().StringGetAsync("{a}")));
    }

    [Fact]
    public async Task Clusters_run_side_by_side_with_passwords_and_logs_of_their_own()
    {
        var lines = new LogLines();
        Task<HexadCluster> one = HexadCluster.StartAsync(configure: o => (o.Password, o.Logger) = ("a b,\"c", lines));
        Task<HexadCluster> other = HexadCluster.StartAsync(shards: 3, replicasPerShard: 0);
        await using HexadCluster first = await one, second = await other;
        Assert.Empty(first.Nodes.Select(n => n.EndPoint).Intersect(second.Nodes.Select(n => n.EndPoint)));
        Assert.All(first.Nodes, node =>
            Assert.Contains(lines, line => line.StartsWith($"{node}: Ready to accept", StringComparison.Ordinal)));
        Assert.DoesNotContain(lines, line => second.Nodes.Any(node => line.StartsWith($"{node}:", StringComparison.Ordinal)));

        Assert.Contains("comma", Assert.Throws<InvalidOperationException>(() => first.Configuration).Message, StringComparison.Ordinal);
        ConfigurationOptions options = ConfigurationOptions.Parse(first.Nodes[0].ToString());
        options.Password = "a b,\"c";
        await using ConnectionMultiplexer redis = await ConnectionMultiplexer.ConnectAsync(options);
        await redis.GetDatabase().StringSetAsync("a", 1);
        options.Password = null;
        options.AbortOnConnectFail = true;
        await Assert.ThrowsAsync<RedisConnectionException>(() => ConnectionMultiplexer.ConnectAsync(options));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(100)]
    public void An_impossible_node_timeout_is_refused(int days) => Assert.Contains(
        "NodeTimeout", Assert.Throws<ArgumentException>(() => new HexadCluster(3, 1, o => o.NodeTimeout = TimeSpan.FromDays(days))).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("maxmemory", "lots", "maxmemory lots")]
    [InlineData("no-such-option", "1", "no-such-option")]
    [InlineData("port", "6379", "The option port cannot be set for an embedded node")]
    [InlineData("maxmemory", "1mb\nport 1", "in one line")]
    public async Task An_invalid_option_is_named(string name, string value, string message)
    {
        ArgumentException refused =
            await Assert.ThrowsAsync<ArgumentException>(() => HexadCluster.StartAsync(configure: o => o.Settings[name] = value));
        Assert.Contains(message, refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("configuration file", refused.Message, StringComparison.Ordinal);
    }

    private static void ShortTimeout(HexadClusterOptions options) => options.NodeTimeout = TimeSpan.FromSeconds(1);

    private sealed class LogLines : ConcurrentQueue<string>, ILogger, IReadOnlyCollection<string>
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => Enqueue(formatter(state, exception));
    }
}

using System;
using System.Threading.Tasks;

using StackExchange.Redis;

using Xunit;

namespace Hexad.Embedded.Tests;

/// <summary>Embedded clusters with durable shards.</summary>
public sealed class DurabilityTests
{
    [Fact]
    public async Task A_primary_that_is_cut_off_acknowledges_nothing_that_its_successor_lacks()
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync(shards: 1, replicasPerShard: 2,
            static options => (options.Durable, options.NodeTimeout) = (true, TimeSpan.FromMilliseconds(500)));
        await using ConnectionMultiplexer redis = await Clients.ConnectAsync(cluster.Configuration);
        HexadNode primary = await cluster.GetPrimaryAsync(shard: 0);
        long acknowledged = await Clients.RetryAsync(() => redis.GetDatabase().StringIncrementAsync("orders"));

        await cluster.IsolateAsync(primary);
        await Assert.ThrowsAnyAsync<Exception>(() =>
            redis.GetServer(primary.EndPoint).ExecuteAsync("INCR", ["orders"], CommandFlags.NoRedirect));
        await cluster.WaitUntilHealthyAsync();
        await cluster.ReconnectAsync();
        await cluster.WaitUntilHealthyAsync();
        Assert.NotSame(primary, await cluster.GetPrimaryAsync(shard: 0));
        Assert.Equal(acknowledged, await Clients.RetryAsync(() => redis.GetDatabase().StringGetAsync("orders")));
    }

    [Fact]
    public async Task Durability_is_switched_on_also_if_the_first_primary_has_been_replaced()
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync(shards: 1, replicasPerShard: 2);
        await (await cluster.KillPrimaryAsync(shard: 0)).StartAsync();
        await cluster.WaitUntilHealthyAsync();
        await DurableStart.SwitchOnAsync(cluster.Nodes, TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
        await using ConnectionMultiplexer redis = await Clients.ConnectAsync(cluster.Configuration);
        HexadNode primary = await cluster.GetPrimaryAsync(shard: 0);
        Assert.Contains("durability_mode:on", await redis.GetServer(primary.EndPoint).InfoRawAsync("durability"));
    }

    [Fact]
    public async Task A_cluster_client_reads_the_stream_of_changes_through_a_failover()
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync(shards: 2, replicasPerShard: 1,
            static options => (options.Durable, options.LogsChanges) = (true, true));
        await using ConnectionMultiplexer redis = await Clients.ConnectAsync(cluster.Configuration);
        string info = (await redis.GetServer(cluster.Nodes[^1].EndPoint).InfoRawAsync("changes"))!;
        string stream = info.Split("changes_stream:")[1].Split('\r')[0];
        await Clients.RetryAsync(() => redis.GetDatabase().SetAddAsync("b", 1));
        await cluster.KillPrimaryAsync(shard: 0);
        await cluster.WaitUntilHealthyAsync();
        await Clients.RetryAsync(() => redis.GetDatabase().KeyDeleteAsync("b"));
        StreamEntry[] changes = await Clients.RetryAsync(() => redis.GetDatabase().StreamRangeAsync(stream));
        Assert.Equal(["b", "b"], Array.ConvertAll(changes, static change => $"{change["key"]}"));
        Assert.Throws<ArgumentException>(static () => new HexadCluster(shards: 3, replicasPerShard: 0, static o => o.LogsChanges = true));
    }

    [Fact]
    public void Two_nodes_are_too_few() =>
        Assert.Throws<ArgumentException>(static () => new HexadCluster(shards: 1, replicasPerShard: 1, static o => o.Durable = true));
}

using System;
using System.Threading.Tasks;

using StackExchange.Redis;

using Xunit;

namespace Hexad.Embedded.Tests;

/// <summary>Embedded clusters that look like one server.</summary>
public sealed class SingleShardTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Any_keys_meet_in_any_database_before_and_after_a_failover(bool isDurable)
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync(shards: 1, replicasPerShard: 2, options =>
            (options.SingleShard, options.Durable, options.Settings["databases"]) = (true, isDurable, "32"));
        await using ConnectionMultiplexer redis = await Clients.ConnectAsync(cluster.Configuration);
        IDatabase database = redis.GetDatabase(31);
        Assert.True(await database.StringSetAsync([new("a", 1), new("b", 2)]));

        HexadNode killed = await cluster.KillPrimaryAsync(shard: 0);
        Assert.Equal([1, 2], await Clients.RetryAsync(() => database.StringGetAsync(["a", "b"])));
        Assert.True(await Clients.RetryAsync(() => database.StringSetAsync([new("c", 3), new("d", 4)])));
        await killed.StartAsync();
        await cluster.WaitUntilHealthyAsync();
    }

    [Fact]
    public async Task The_Sentinel_client_of_StackExchange_Redis_follows_a_failover()
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync(shards: 1, replicasPerShard: 2,
            static options => (options.SingleShard, options.Durable) = (true, true));
        var settings = new ConfigurationOptions { ServiceName = "mymaster", BacklogPolicy = BacklogPolicy.FailFast };
        foreach (HexadNode node in cluster.Nodes) settings.EndPoints.Add(node.Host, node.SentinelPort!.Value);
        await using ConnectionMultiplexer redis = await ConnectionMultiplexer.ConnectAsync(settings);
        Assert.True(await redis.GetDatabase().StringSetAsync("before", 1));

        await cluster.KillPrimaryAsync(shard: 0);
        Assert.True(await Clients.RetryAsync(() => redis.GetDatabase().StringSetAsync("after", 2)));
        Assert.Equal([1, 2], await Clients.RetryAsync(() => redis.GetDatabase().StringGetAsync(["before", "after"])));
    }

    [Fact]
    public void A_second_shard_is_refused() =>
        Assert.Throws<ArgumentException>(static () => new HexadCluster(shards: 2, replicasPerShard: 2, static o => o.SingleShard = true));
}

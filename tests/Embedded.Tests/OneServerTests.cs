using System;
using System.Threading.Tasks;

using StackExchange.Redis;

using Xunit;

namespace Hexad.Embedded.Tests;

/// <summary>Embedded clusters of several shards that look like one server.</summary>
public sealed class OneServerTests
{
    [Fact]
    public async Task A_transaction_spans_the_shards_before_and_after_a_failover()
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync(configure: static options =>
            (options.OneServer, options.Durable, options.Settings["cluster-databases"]) = (true, true, "4"));
        await using ConnectionMultiplexer redis = await Clients.ConnectAsync(cluster.Configuration);
        Assert.All(redis.GetServers(), static server => Assert.Equal(ServerType.Standalone, server.ServerType));
        IDatabase database = redis.GetDatabase(3);
        Assert.True(await database.StringSetAsync([new("a", 10), new("b", 0), new("c", "open")]));

        await cluster.KillPrimaryAsync(shard: 0);
        Assert.Equal([10, 0], await Clients.RetryAsync(() => database.StringGetAsync(["a", "b"])));
        ITransaction transfer = database.CreateTransaction();
        transfer.AddCondition(Condition.StringEqual("c", "open"));
        Task<long[]> balances = Task.WhenAll(transfer.StringDecrementAsync("a", 3), transfer.StringIncrementAsync("b", 3));
        Assert.True(await transfer.ExecuteAsync());
        Assert.Equal((long[])[7, 3], await balances);
    }

    [Fact]
    public async Task A_script_uses_undeclared_keys_of_its_key_group()
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync(shards: 2, replicasPerShard: 0, configure: static options =>
        {
            // The runtime compiles the Lua interpreter at the first script, and a busy machine takes seconds for that.
            (options.OneServer, options.NodeTimeout) = (true, TimeSpan.FromSeconds(60));
            options.KeyGroups.Add("known");
            options.KeyGroups.Add("mail=mail:");
        });
        await using ConnectionMultiplexer redis = await Clients.ConnectAsync($"{cluster.Configuration},asyncTimeout=60000");
        const string Script = "return redis.call('INCR', KEYS[1] .. 'undeclared')";
        foreach (string key in (string[])["bull:", "mail:"])
            Assert.Equal(1, (int)await redis.GetDatabase().ScriptEvaluateAsync(Script, [key]));
        await Assert.ThrowsAsync<ArgumentException>(static () =>
            HexadCluster.StartAsync(configure: static options => options.KeyGroups.Add("mail=mail:*")));
    }
}

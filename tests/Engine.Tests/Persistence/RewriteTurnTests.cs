using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Options;

using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>The automatic rewrites of the members of a durable shard.</summary>
public sealed class RewriteTurnTests
{
    private const int MinBytes = 100_000;

    [Fact]
    public void The_members_of_a_single_shard_rewrite_one_after_the_other_each_time()
    {
        var shard = new ShardScene(isDurable: true, Logged);
        for (int round = 0; round < 3; round++) AssertTurns(shard.Net, [.. shard.Net.Hosts]);
    }

    [Fact]
    public void So_do_the_members_of_one_of_several_shards()
    {
        var cluster = new ShardedCluster(replicas: 1, isDurable: true, Logged);
        AssertTurns(cluster.Net, [cluster[0], cluster[3]]);
    }

    [Fact]
    public void Files_that_grow_quickly_are_rewritten_at_different_sizes_without_their_turns()
    {
        const int ValueBytes = MinBytes / 40;
        var shard = new ShardScene(isDurable: true, Logged);
        // No turn opens in the next three seconds.
        shard.Net.Run(5000 - (shard.Net.Time.Wall.Value % 4000));
        NetClient client = shard[0].Connect();
        Grow(client, MinBytes);
        int[] steps = StepsOfRewrites([.. shard.Net.Hosts], stepCount: 14, () =>
        {
            shard.Net.Run(100);
            Grow(client, ValueBytes);
        });
        Assert.Distinct(steps);
    }

    [Fact]
    public void No_member_waits_for_its_turn_after_its_file_has_doubled()
    {
        const int DataBytes = 4 * MinBytes;
        var shard = new ShardScene(isDurable: true, Logged);
        foreach (NetHost host in shard.Net.Hosts) shard.Ask(host, "CONFIG SET rdbcompression no");
        NetClient client = shard[0].Connect();
        client.Call("SET", "kept", new string('x', DataBytes));
        shard.Net.Run(13_000);
        Grow(client, DataBytes * 3 / 4);
        // Each member has a turn, for which it is too early. Then none opens for three seconds.
        shard.Net.Run(17_000 - (shard.Net.Time.Wall.Value % 4000));
        int[] steps = StepsOfRewrites([.. shard.Net.Hosts], stepCount: 14, () =>
        {
            shard.Net.Run(100);
            Grow(client, DataBytes / 40);
        });
        Assert.Distinct(steps);
    }

    private static void Logged(NodeOptions options) =>
        (options.AppendOnly, options.AppendFsync, options.AutoRewriteMinBytes) = (true, AppendFsync.Always, MinBytes);

    // The file grows, and the data does not.
    private static void Grow(NetClient client, int bytes)
    {
        client.Call("SET", "{b}", new string('x', bytes));
        client.Run("DEL {b}");
    }

    private static void AssertTurns(NodeNet net, NetHost[] members)
    {
        const int StepMs = 100;
        Grow(members[0].Connect(), MinBytes);
        int[] steps = StepsOfRewrites(members, stepCount: 130, () => net.Run(StepMs));
        Assert.All(steps.Zip(steps.Skip(1)), static pair => Assert.True((pair.Second - pair.First) * StepMs >= 2900));
    }

    // In ascending order. Each member must rewrite its file.
    private static int[] StepsOfRewrites(NetHost[] members, int stepCount, Action takeStep)
    {
        Dictionary<NetHost, long> before = members.ToDictionary(static host => host, Rewrites);
        Dictionary<NetHost, int> steps = [];
        for (int step = 0; step < stepCount; step++)
        {
            takeStep();
            foreach (NetHost host in members.Where(host => Rewrites(host) > before[host])) steps.TryAdd(host, step);
        }

        Assert.Equal(members.Length, steps.Count);
        return [.. steps.Values.Order()];

        static long Rewrites(NetHost host) => host.Node.Storage.Aof.RewriteCounts.Done;
    }
}

using System;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.SingleShard;

/// <summary>A member of a durable shard is never silent for the time that it takes to free its data.</summary>
public sealed class LargeFlushTests
{
    [Theory]
    [InlineData(true, "FLUSHALL", 70, 70)]
    [InlineData(true, "FLUSHDB SYNC", 70, 70)]
    [InlineData(true, "FLUSHALL", 3, 0)]
    [InlineData(false, "FLUSHALL", 70, 0)]
    public void Only_a_large_flush_of_a_durable_shard_is_freed_in_slices(bool isDurable, string flush, int megabytes, int pendingKeys)
    {
        var scene = new ShardScene(isDurable);
        NetClient client = scene[0].Connect();
        for (int key = 0; key < megabytes; key++) scene.Ask(client, $"SETRANGE k{key} {1 << 20} x");
        foreach (string call in (string[])["MULTI", flush, "DBSIZE", "INFO memory"]) scene.Ask(client, call);
        string replies = scene.Ask(client, "EXEC");
        Assert.StartsWith("*3\r\n+OK\r\n:0\r\n", replies, StringComparison.Ordinal);
        Assert.Contains($"lazyfree_pending_objects:{pendingKeys}\r\n", replies, StringComparison.Ordinal);
        scene.Net.Run(1000);
        Assert.All(scene.Net.Hosts, static host => Assert.Equal(0, host.Node.State.Databases.PendingFreeCount));
    }
}

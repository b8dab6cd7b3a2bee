using System;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.SingleShard;

/// <summary>A member of a durable shard is never silent for the time that it takes to free its data.</summary>
public sealed class LargeFlushTests
{
    [Theory]
    [InlineData(true, "FLUSHALL", 80, true)]
    [InlineData(true, "FLUSHDB SYNC", 80, true)]
    [InlineData(true, "FLUSHALL", 3, false)]
    [InlineData(false, "FLUSHALL", 80, false)]
    public void Only_a_large_flush_of_a_durable_shard_is_freed_in_slices(bool isDurable, string flush, int megabytes, bool isSliced)
    {
        var scene = new ShardScene(isDurable);
        NetClient client = scene[0].Connect();
        for (int key = 0; key < 16 * megabytes; key++) scene.Ask(client, $"SETRANGE k{key} {1 << 16} x");
        foreach (string call in (string[])["MULTI", flush, "DBSIZE", "INFO memory"]) scene.Ask(client, call);
        string replies = scene.Ask(client, "EXEC");
        Assert.StartsWith("*3\r\n+OK\r\n:0\r\n", replies, StringComparison.Ordinal);
        Assert.Matches(isSliced ? "lazyfree_pending_objects:[0-9]{4}" : "lazyfree_pending_objects:0", replies);
        scene.Net.Run(1000);
        Assert.All(scene.Net.Hosts, static host => Assert.Equal(0, host.Node.State.Databases.PendingFreeCount));
    }
}

using System;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Migration;

/// <summary>A machine without power closes no connection, and a source without writes has no reason to send anything.</summary>
public sealed class SilentTargetTests
{
    [Theory]
    [Trait("length", "long")]
    [InlineData(false, Traits = ["stage", "soak"])]
    [InlineData(true)]
    public void An_idle_source_is_free_again_whenever_its_target_falls_silent(bool isDurable)
    {
        int slot = ShardedCluster.SlotOf(ShardedCluster.Key(0));
        for (int afterMs = 0; ; afterMs += 2)
        {
            var cluster = new ShardedCluster(replicas: 1, isDurable);
            (NetHost source, NetHost target) = (cluster[0], cluster[1]);
            Assert.Equal(ShardedCluster.Ok, cluster.Ask(source, $"SET {ShardedCluster.Key(0)} 1"));
            Assert.StartsWith("$", cluster.Ask(target, $"CLUSTER MIGRATION IMPORT {slot} {slot}"), StringComparison.Ordinal);
            cluster.Until(() => source.Node.SlotMigrations!.Export is not null);
            cluster.Net.Run(afterMs);
            if (source.Node.SlotMigrations!.Export is not { } export) return;

            target.IsFrozen = true;
            bool hasEnded = cluster.Net.RunUntil(() => source.Node.SlotMigrations!.Export is null, 30_000) >= 0;
            Assert.True(hasEnded, $"After {afterMs} ms, the export stays in the state {export.Task.State}.");
        }
    }
}

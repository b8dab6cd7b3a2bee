using System;
using Hexad.Engine.Tests.Cluster;
using Xunit;
using static Hexad.Engine.Tests.Changes.LoggingCluster;

namespace Hexad.Engine.Tests.Changes;

/// <summary>What each node reports about the history and its readers in the whole cluster.</summary>
public sealed class ChangeReaderTests
{
    [Fact]
    public void All_nodes_know_a_backup_wherever_it_reads_and_warn_when_it_has_stopped()
    {
        var scene = new LoggingCluster(replicas: 1);
        Assert.Equal("no-backup", scene.Info(5, "warnings"));
        ReadAs(scene, "hexad-backup:a,b", node: 4, scene.Now());
        scene.Ask(1, "SET c 1");
        Change written = Assert.Single(scene.Read());
        ReadAs(scene, "hexad-backup:a,b", node: 2, written.Id);
        ReadAs(scene, "", node: 1, written.Id);
        scene.Net.Run(3000);
        Assert.Equal("2", scene.Info(5, "readers"));
        scene[0].Kill();
        scene.Net.Run(60_000);
        for (int node = 1; node < 6; node++)
        {
            Assert.Equal(("", "1"), (scene.Info(node, "warnings"), scene.Info(node, "readers")));
            Assert.Equal(written.Id, scene.Info(node, "backup_position"));
            Assert.Matches($"^kind=backup,position={written.Id},.*,at_risk=0,name=hexad-backup:a%2Cb$", scene.Info(node, "reader0"));
            Assert.True(long.Parse(scene.Info(node, "newest_position").Split('-')[0]) >= written.Stamp);
        }

        scene.Net.Run(60_000);
        Assert.Equal("no-backup", scene.Info(5, "warnings"));
    }

    [Theory]
    [InlineData(60_000, 1L << 30)]
    [InlineData(3_600_000, 3_000)]
    public void Another_shard_warns_before_a_reader_falls_out_of_the_history_and_higher_limits_save_it(long maxAgeMs, long maxBytes)
    {
        var scene = new LoggingCluster();
        scene.SwitchOn(maxAgeMs, maxBytes);
        string start = scene.Now();
        ReadAs(scene, "indexer", node: 0, start);
        scene.Ask(1, $"SET c {new string('v', 4000)}");
        scene.Net.Run(100);
        scene.Ask(1, "BGREWRITEAOF");
        scene.Net.Run(3000);
        Assert.Equal("0", scene.Info(2, "readers_at_risk"));
        for (int i = 0; i < 50 && scene.Info(2, "readers_at_risk") == "0"; i++) scene.Net.Run(1000);
        Assert.Equal(("reader-at-risk,no-backup", start), (scene.Info(2, "warnings"), scene.Info(2, "slowest_position")));
        scene.SwitchOn();
        scene.Net.Run(20_000);
        Assert.Equal("0", scene.Info(2, "readers_at_risk"));
        Assert.Single(scene.Read(start));

        scene.SwitchOn(maxAgeMs: 1);
        scene.Net.Run(5000);
        Assert.StartsWith("-CHANGESLOST", scene.Ask(2, $"XRANGE {Stream} ({start} +"), StringComparison.Ordinal);
        Assert.Empty(scene.Read(scene.Info(2, "oldest_position")));
        Assert.Equal("1", scene.Info(2, "readers_at_risk"));
    }

    private static void ReadAs(LoggingCluster scene, string name, int node, string position)
    {
        NetClient client = scene[node].Connect();
        Assert.Equal(ShardedCluster.Ok, client.Call("CLIENT", "SETNAME", name));
        Assert.StartsWith("*", scene.Cluster.Ask(client, $"XREAD STREAMS {Stream} {position}"), StringComparison.Ordinal);
    }
}

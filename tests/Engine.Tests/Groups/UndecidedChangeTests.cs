using System.Linq;
using Hexad.Cluster;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Xunit;
using static Hexad.Engine.Tests.Groups.GroupScene;

namespace Hexad.Engine.Tests.Groups;

/// <summary>A change of the groups that waits for a lost node.</summary>
public sealed class UndecidedChangeTests
{
    [Fact]
    public void The_shard_of_the_lost_node_gets_another_copy()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1);
        Assert.Equal("+OK", cluster.Talk("SET b 1"));
        cluster[0].Connect().Post($"CLUSTER KEY-GROUPS ADD {Rq}");
        for (int ms = 0; ms < 20_000 && StatusOf(cluster[3]).Stage != GroupStage.Clean; ms++) cluster.Net.Run(1);
        cluster[3].Kill();
        cluster.Net.Run(5000);
        Assert.All(cluster.Net.Hosts.Except([cluster[3]]), static host => Assert.True(StatusOf(host).Stage >= GroupStage.Clean));
        Assert.Equal(ShardedCluster.Ok, cluster.Ask(cluster[4], $"CLUSTER REPLICATE {NetScene.Id(cluster[0])}"));
        cluster.Until(() => cluster[4].Node.State.Databases[0].PeekRaw("b"u8).Found);
        cluster[3].Boot();
        cluster.Net.Run(5000);
        cluster.Settle();
        cluster.AssertAllHave(Rq);
    }
}

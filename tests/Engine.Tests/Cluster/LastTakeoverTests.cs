using System;
using System.Linq;
using Hexad.Engine.Tests.OneServer;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

public sealed class LastTakeoverTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void INFO_of_a_new_primary_names_the_one_that_it_has_replaced(bool isDurable)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable);
        NetHost old = cluster[0], heir = cluster.Net.Hosts.Single(host => NetScene.Machine(host).Myself.Primary?.Port == old.Port);
        Assert.DoesNotContain("takeover", cluster.Ask(heir, "INFO cluster"), StringComparison.Ordinal);
        old.Kill();
        cluster.Until(() => NetScene.Machine(heir).Myself.ServesSlots);
        Assert.Matches($@"cluster_last_takeover_from:127\.0\.0\.1:{old.Port}\s+cluster_last_takeover_ms:\d+\s",
            cluster.Ask(heir, "INFO cluster"));
    }
}

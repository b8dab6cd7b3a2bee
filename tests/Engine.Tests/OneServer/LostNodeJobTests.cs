using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>Celery notes a job in other keys, on another connection, and ends without running it if that fails.</summary>
public sealed class LostNodeJobTests
{
    /// <summary>The job is on node 2, and the worker pops it at node 0. Node 1 is another primary, and 4 its replica.</summary>
    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(4, false)]
    public void A_job_is_put_back_when_a_node_is_lost_that_had_no_part_in_its_pop(int lost, bool hangs)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true, RedeliveryScene.OfAllLists(5000));
        Assert.Equal(":1 *2 $1 a $3 job", cluster.Talk(cluster.Port(), "RPUSH a job; BRPOP b a 0"));
        if (hangs) cluster[lost].IsFrozen = true;
        else cluster[lost].Kill();
        cluster.Net.Run(7000);
        Assert.Equal("*1 $3 job", cluster.Talk("LRANGE a 0 -1"));
    }

    [Fact]
    public void So_it_is_when_that_node_restarts_before_it_is_missed()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true, RedeliveryScene.OfAllLists(5000));
        Assert.Equal(":1 *2 $1 a $3 job", cluster.Talk(cluster.Port(), "RPUSH a job; BRPOP a 0"));
        cluster[4].Kill();
        cluster.Net.Run(5);
        cluster[4].Boot();
        cluster.Net.Run(7000);
        Assert.Equal("*1 $3 job", cluster.Talk("LRANGE a 0 -1"));
    }
}

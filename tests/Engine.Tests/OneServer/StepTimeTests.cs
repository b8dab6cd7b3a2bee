using Hexad.CrossShard;
using Hexad.Engine.Tests.Cluster;

using Xunit;

namespace Hexad.Engine.Tests.OneServer;

public sealed class StepTimeTests
{
    [Fact]
    public void The_times_of_forgotten_nodes_do_not_add_up()
    {
        ShardedCluster cluster = PortScene.Start();
        TransactionTransport transport = cluster[0].Node.CrossShard!.Transport;
        transport.NoteRoundTrip(ShardedCluster.SlotOf("a"), 40);
        transport.NoteRoundTrip(ShardedCluster.SlotOf("b"), 40);
        Assert.Equal(ShardedCluster.Ok, cluster.Ask(cluster[0], $"CLUSTER FORGET {NetScene.Machine(cluster[2]).Myself.Id}"));
        transport.NoteRoundTrip(ShardedCluster.SlotOf("c"), 40);
        Assert.Equal(2, transport.TimedNodeCount);
    }
}

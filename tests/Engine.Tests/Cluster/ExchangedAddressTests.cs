using System;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>Nodes that have exchanged their addresses.</summary>
public sealed class ExchangedAddressTests
{
    /// <summary>Its data would come from a node of another shard, until the cluster has found out the right address.</summary>
    [Fact]
    public void A_replica_leaves_a_node_that_has_the_address_of_its_new_primary()
    {
        NodeNet net = NetScene.Three();
        (NetHost old, NetHost next) = (net.Hosts[0], net.Hosts[1]);
        NetHost replica = NetScene.AddReplica(net, old, 7004);
        replica.Node.Replication.Follow("127.0.0.1", old.Port, NetScene.Id(next));
        net.Run(500);
        Assert.False(replica.Node.Replication.Replica.IsLinkUp);
        Assert.Contains(replica.Lines, static line => line.Contains("leads to another node", StringComparison.Ordinal));
    }
}

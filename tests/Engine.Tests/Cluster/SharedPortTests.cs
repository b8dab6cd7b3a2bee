using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>primary-port-shared: a node takes a share of the new connections only while it can serve them.</summary>
public sealed class SharedPortTests
{
    [Fact]
    public void A_node_leaves_the_port_when_its_shutdown_begins_and_returns_if_that_is_aborted()
    {
        NodeNet net = NetScene.Three(static options => (options.PrimaryPort, options.PrimaryPortShared) = (6380, true));
        NetHost host = net.Hosts[0];
        NetScene.AddReplica(net, host, 7004).IsFrozen = true;
        Assert.True(host.ListensOn(6380));
        host.Connect().Run($"SET {NetScene.KeyOf(host)} v");
        host.Connect().Run("SHUTDOWN");
        net.Run(200);
        Assert.False(host.ListensOn(6380));
        Assert.Equal("+OK\r\n", host.Connect().Run("SHUTDOWN ABORT"));
        net.Run(200);
        Assert.True(host.ListensOn(6380));
    }
}

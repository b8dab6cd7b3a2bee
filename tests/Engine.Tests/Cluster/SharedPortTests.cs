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

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(12)]
    public void A_node_that_starts_joins_the_port_as_soon_as_it_is_ready(int readMs)
    {
        NodeNet net = NetScene.Three(static options => (options.PrimaryPort, options.PrimaryPortShared) = (6380, true));
        NetHost host = net.Hosts[0];
        host.Kill();
        host.Lines.Clear();
        host.ReadMs = readMs;
        host.Boot();
        Assert.NotEqual(-1, net.RunUntil(() => host.Lines.Exists(static line => line.Contains("Ready to accept")), 1000));
        // As the real host does.
        if (host.Node.NextWake <= net.Time.Monotonic) host.Step(() => host.Node.Tick(net.Time));
        net.Run(2);
        Assert.True(host.ListensOn(6380));
    }
}

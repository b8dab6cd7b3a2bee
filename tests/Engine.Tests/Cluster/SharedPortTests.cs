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
    [InlineData(true)]
    [InlineData(false)]
    public void Clients_move_from_the_plain_port_to_TLS_and_then_new_ones_are_refused_there(bool isShared)
    {
        var cluster = new ShardedCluster(change: options =>
        {
            (options.TlsPort, options.TlsReplication) = (options.Port + 100, true);
            (options.PrimaryPort, options.PrimaryPortPlain, options.PrimaryPortShared) = (6378, 6379, isShared);
        });
        NetClient plain = cluster[0].ConnectTo(6379, "127.0.0.1"), secure = cluster[0].ConnectTo(6378, "127.0.0.1");
        Assert.Equal((false, true), (plain.UsesTls, secure.UsesTls));
        Assert.Equal("+OK\r\n", cluster.Ask(plain, "MSET a 1 b 2"));
        Assert.Equal("+OK\r\n", cluster.Ask(secure, "CONFIG SET primary-port-tls-only yes"));
        Assert.Equal("-DENIED Connect with TLS, to port 6378\r\n", cluster[1].ConnectTo(6379, "127.0.0.1").Read());
        Assert.Equal(":2\r\n", cluster.Ask(cluster[1].ConnectTo(6378, "127.0.0.1"), "EXISTS a b"));
        Assert.Equal(":2\r\n", cluster.Ask(plain, "EXISTS a b"));
    }

    [Fact]
    public void A_closed_port_is_opened_node_by_node()
    {
        NodeNet net = NetScene.Three(static it => (it.PrimaryPort, it.PrimaryPortShared, it.PrimaryPortClosed) = (6380, true, true));
        Assert.Equal("+OK\r\n", net.Hosts[0].Connect().Run("CONFIG SET primary-port-closed no"));
        net.Run(200);
        Assert.Equal((true, false), (net.Hosts[0].ListensOn(6380), net.Hosts[1].ListensOn(6380)));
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

using Xunit;
using static Hexad.Engine.Tests.Cluster.NetScene;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>The bus listens on the port that the node announces, also after CONFIG SET.</summary>
public sealed class PortChangeTests
{
    private readonly NodeNet _net = Three();

    [Fact]
    public void The_bus_moves_with_the_port_and_the_cluster_stays_up()
    {
        Assert.Equal("+OK\r\n", Await(_net, _net.Hosts[0].Connect(), "CONFIG SET port 7100"));
        _net.Run(60_000);
        NetClient other = _net.Hosts[1].Connect();
        Assert.Matches($@"{Id(_net.Hosts[0])} 127.0.0.1:7100@17100\S* master .* connected 0-5460", other.Run("CLUSTER NODES"));
        Assert.EndsWith(" 127.0.0.1:7100\r\n", other.Run($"GET {KeyOf(_net.Hosts[0])}"));
    }

    [Theory]
    [InlineData(7100, "Unable to listen on this port")]
    [InlineData(60000, "55535 or less")]
    public void A_port_is_refused_if_the_bus_cannot_follow(int port, string reason)
    {
        _net.TakenPorts.Add(17100);
        NetClient client = _net.Hosts[0].Connect();
        Assert.Contains(reason, Await(_net, client, $"CONFIG SET port {port}"));
        _net.Hosts[1].Kill();
        _net.Hosts[1].Boot();
        _net.Run(60_000);
        Assert.Matches($@"{Id(_net.Hosts[0])} 127.0.0.1:7001@17001\S* master .* connected", _net.Hosts[1].Connect().Run("CLUSTER NODES"));
    }
}

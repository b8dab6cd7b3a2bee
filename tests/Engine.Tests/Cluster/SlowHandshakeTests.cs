using System.Linq;
using Hexad.Options;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>The links between nodes when TLS handshakes take long.</summary>
public sealed class SlowHandshakeTests
{
    [Fact]
    public void A_bus_link_has_time_for_its_greeting_after_a_slow_handshake()
    {
        NodeNet net = NetScene.Three(UseTls);
        NetHost host = net.Hosts[0];
        host.TlsHandshakeMs = 8000;
        net.Hosts[1].DistanceMs = 300;
        Hexad.Cluster.ClusterNode peer = NetScene.Machine(host).Nodes.Find(NetScene.Machine(net.Hosts[1]).Myself.Id)!;
        host.Step(() => host.Node.Cluster!.BreakLink(peer.Link));
        net.Run(10_000);
        Assert.True(peer.Link is { Up: true });
    }

    [Fact]
    public void A_slot_move_waits_for_a_slow_handshake()
    {
        NodeNet net = NetScene.Three(UseTls);
        NetHost target = net.Hosts[1];
        target.TlsHandshakeMs = 12_000;
        target.Connect().Run("CLUSTER MIGRATION IMPORT 0 0");
        net.Run(14_000);
        Assert.True(NetScene.Machine(target).Myself.Slots.Has(0));
    }

    [Fact]
    public void A_replica_that_is_turned_away_spends_a_quarter_of_its_time_in_handshakes()
    {
        NodeNet net = NetScene.Three(UseTls);
        NetHost replica = NetScene.AddReplica(net, net.Hosts[0], 7004, UseTls);
        replica.TlsHandshakeMs = 500;
        Assert.Equal("+OK\r\n", replica.Connect().Run("CONFIG SET masteruser nobody masterauth wrong"));
        Assert.Equal(":1\r\n", net.Hosts[0].Connect().Run("CLIENT KILL TYPE replica"));
        net.Run(2000);
        replica.Closed.Clear();
        net.Run(6000);
        Assert.Equal(3, replica.Closed.Count(static link => link.Kind == LinkKind.Primary));
    }

    [Fact]
    public void A_caller_that_is_turned_away_spends_a_quarter_of_its_time_in_handshakes()
    {
        var cluster = new ShardedCluster(hasPort: true, change: UseTls);
        cluster[0].TlsHandshakeMs = 500;
        Assert.Equal("+OK\r\n", cluster[0].Connect().Run("CONFIG SET cluster-bus-secret unknown cluster-bus-accepted-secret secret"));
        cluster.Port().Run("SET a 1");
        cluster.Net.Run(4000);
        Assert.Equal(2, cluster[0].Closed.Count(link => link.Kind == LinkKind.AsClient && link.Remote.Port == cluster[2].Port + 100));
    }

    private static void UseTls(NodeOptions options)
    {
        (options.TlsPort, options.ClusterPort) = (options.Port + 100, options.Port + 10_000);
        (options.TlsCluster, options.TlsReplication, options.ClusterBusSecret) = (true, true, "secret");
    }
}

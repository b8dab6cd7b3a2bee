using System;
using System.Linq;
using Hexad.Clustering;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>cluster-bus-secret: who does not know it is no part of the cluster.</summary>
public sealed class BusSecretTests
{
    [Fact]
    public void Nodes_with_the_same_secret_meet_and_others_do_not()
    {
        var net = new NodeNet();
        NetHost first = net.Add(7001, o => o.ClusterBusSecret = "open sesame");
        NetHost second = net.Add(7002, o => o.ClusterBusSecret = "open sesame");
        NetHost guesses = net.Add(7003, o => o.ClusterBusSecret = "shut"), plain = net.Add(7004);
        net.Run(100);
        foreach (NetHost other in (NetHost[])[second, guesses, plain]) first.Connect().Run($"CLUSTER MEET 127.0.0.1 {other.Port}");
        foreach (NetHost other in (NetHost[])[second, guesses, plain]) other.Connect().Run("CLUSTER MEET 127.0.0.1 7001");
        net.Run(20_000);
        Assert.Equal([2, 2, 1, 1], net.Hosts.Select(host => NetScene.Machine(host).Nodes.Count));
        Assert.Contains(first.Lines, line => line.Contains("does not know the cluster-bus-secret", StringComparison.Ordinal));
        Assert.Contains(plain.Lines, line => line.Contains("but this node has none", StringComparison.Ordinal));
    }

    [Fact]
    public void A_secret_is_introduced_and_changed_while_the_cluster_runs()
    {
        NodeNet net = NetScene.Three();
        foreach ((string secret, string accepted) in
            ((string, string)[])[("", "new"), ("new", "none"), ("new", ""), ("new", "newer"), ("newer", "new"), ("newer", "")])
        {
            // One node after the other, and all connections are opened again: whatever both sides have now, they understand each other.
            foreach (NetHost host in net.Hosts)
            {
                host.Node.State.Options.ClusterBusSecret = secret;
                host.Node.State.Options.ClusterBusAcceptedSecret = accepted;
                BreakAll(net);
                Assert.True(net.RunUntil(() => net.Hosts.TrueForAll(IsConnected), 1_500) >= 0, $"{secret} and {accepted} at {host.Port}");
            }
        }
    }

    [Fact]
    public void In_protected_mode_a_node_with_an_open_bus_does_not_start()
    {
        var net = new NodeNet();
        NetHost open = net.Add(7001, o => o.ClusterBusPortProtectedMode = true);
        NetHost closed = net.Add(7002, o => (o.ClusterBusPortProtectedMode, o.ClusterBusSecret) = (true, "secret"));
        net.Run(1_000);
        Assert.Equal(1, open.ExitCode);
        Assert.Contains(open.Lines, line => line.Contains("set cluster-bus-secret or tls-cluster", StringComparison.Ordinal));
        Assert.True(closed.Listens);
        NetClient client = closed.Connect();
        Assert.Contains("everybody could connect", client.Call("CONFIG", "SET", "cluster-bus-secret", ""), StringComparison.Ordinal);
        Assert.Contains("everybody could connect", client.Run("CONFIG SET cluster-bus-accepted-secret none"), StringComparison.Ordinal);
        Assert.Contains("cannot be \"none\"", client.Run("CONFIG SET cluster-bus-secret none"), StringComparison.Ordinal);
        Assert.Equal("secret", closed.Node.State.Options.ClusterBusSecret);
    }

    [Fact]
    public void Who_connected_before_there_was_a_secret_is_disconnected_when_it_is_needed()
    {
        NodeNet net = NetScene.Three();
        NetHost host = net.Hosts[0];
        NetClient stranger = host.ConnectToBus();
        stranger.Send("RCmb"u8.ToArray());
        host.Connect().Run("CONFIG SET cluster-bus-secret new cluster-bus-accepted-secret none");
        Assert.False(stranger.IsClosed);
        host.Connect().Run("CONFIG SET cluster-bus-accepted-secret new");
        Assert.True(stranger.IsClosed);
    }

    [Fact]
    public void A_packet_that_was_changed_repeated_or_added_has_a_wrong_signature()
    {
        byte[] packet = [1, 2, 3], forth = [4], back = [5];
        BusSeal one = new(forth, back), other = new(back, forth);
        byte[] code = one.Sign(packet).ToArray();
        Assert.True(other.IsValid(packet, code));
        Assert.False(other.IsValid(packet, code));
        Assert.False(new BusSeal(back, forth).IsValid([1, 2, 4], code));
        Assert.False(new BusSeal(forth, back).IsValid(packet, code));
    }

    private static bool IsConnected(NetHost host) =>
        NetScene.Machine(host) is { IsHealthy: true } machine && machine.Nodes.All.All(node => node.IsMyself || node is { Link.Up: true });

    private static void BreakAll(NodeNet net)
    {
        foreach (NetHost host in net.Hosts)
            foreach (Hexad.Cluster.ClusterNode node in NetScene.Machine(host).Nodes.All)
                host.Step(() => host.Node.Cluster!.BreakLink(node.Link));
    }
}

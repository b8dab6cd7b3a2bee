using System;
using System.Linq;
using System.Text;
using Hexad.Clustering;
using Hexad.Engine.Tests.OneServer;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>Open connections while cluster-bus-secret changes.</summary>
public sealed class BusRekeyTests
{
    private const string OtherSecretField = "cluster_links_with_other_secret";

    public enum Peer
    {
        Switches,

        /// <summary>It never asks for the new secret, like 0.6.0.</summary>
        StaysSilent,
        SwitchesWithOldKey,
        SignsWithOldKeyAfterSwitch,
        NamesUnknownSecret,
    }

    [Fact]
    public void A_rotation_closes_no_link_of_the_bus_or_for_calls()
    {
        var cluster = new ShardedCluster(hasPort: true, change: static options => options.ClusterBusSecret = "old");
        Assert.Equal("+OK", cluster.Talk("MSET a 1 b 1 c 1"));
        cluster.Net.Run(1000);
        foreach (NetHost host in cluster.Net.Hosts) host.Closed.Clear();
        foreach ((string from, string to) in ((string, string)[])[("old", "new"), ("new", "old")])
        {
            SetAll(cluster.Net, from, accepted: to);
            SetAll(cluster.Net, to, accepted: from);
            Assert.DoesNotContain(cluster.Net.Hosts, HasOtherSecret);
            SetAll(cluster.Net, to, accepted: "");
        }

        cluster.Net.Run(5000);
        Assert.Empty(cluster.Net.Hosts.SelectMany(static host => host.Closed));
        Assert.Equal("+OK", cluster.Talk("MSET a 2 b 2 c 2"));
    }

    [Fact]
    public void A_node_that_lacks_the_new_secret_keeps_its_links_until_the_old_one_ends()
    {
        NodeNet net = NetScene.Three(static options => options.ClusterBusSecret = "old");
        net.Run(1000);
        NetHost host = net.Hosts[0];
        Set(host, "new", accepted: "old");
        net.Run(1000);
        Assert.Contains($"{OtherSecretField}:4\r\n", host.Connect().Run("INFO cluster"), StringComparison.Ordinal);
        Set(host, "new", accepted: "");
        Assert.False(HasOtherSecret(host));
        Assert.DoesNotContain(NetScene.Machine(host).Nodes.All, static node => node is { Link.Up: true } or { InboundLink: not null });
    }

    [Fact]
    public void A_greeting_that_has_begun_with_the_old_secret_ends_with_that_secret()
    {
        (_, NetHost host, _) = NetScene.Fresh(static options => options.ClusterBusSecret = "old");
        NetClient peer = host.ConnectToBus();
        Assert.False(new BusGreeting(host.Node.State, peer.Send).Begin());
        Set(host, "new", accepted: "old");
        Assert.False(peer.IsClosed);
        Set(host, "new", accepted: "");
        Assert.True(peer.IsClosed);
    }

    [Theory]
    [InlineData(Peer.Switches)]
    [InlineData(Peer.StaysSilent)]
    [InlineData(Peer.SwitchesWithOldKey)]
    [InlineData(Peer.SignsWithOldKeyAfterSwitch)]
    [InlineData(Peer.NamesUnknownSecret)]
    public void Only_a_peer_that_signs_with_the_new_secret_outlasts_the_old_one(Peer kind)
    {
        (_, NetHost host, _) = NetScene.Fresh(static options => options.ClusterBusSecret = "old");
        NetClient peer = host.ConnectToBus();
        var greeting = new BusGreeting(host.Node.State, peer.Send);
        greeting.Begin();
        Assert.Equal(BusGreeting.Result.Done, greeting.Read(Encoding.Latin1.GetBytes(peer.Read()), out _));
        var seal = new BusSeal(greeting.SendingKey("old"), greeting.ReceivingKey("old"));
        Set(host, "new", accepted: "old");
        if (kind != Peer.StaysSilent)
        {
            Send(RekeyStep.Request, "new", signedWith: "old");
            Send(RekeyStep.Switch, kind == Peer.NamesUnknownSecret ? "other" : "new", kind == Peer.SwitchesWithOldKey ? "old" : "new");
        }

        if (kind == Peer.SignsWithOldKeyAfterSwitch) Send(RekeyStep.Request, "new", signedWith: "old");
        Set(host, "new", accepted: "");
        Assert.Equal(kind != Peer.Switches, peer.IsClosed);

        void Send(RekeyStep step, string named, string signedWith)
        {
            byte[] packet = RekeyPacket.Write(step, BusGreeting.IdOf(named));
            seal.SendingKey = greeting.SendingKey(signedWith);
            peer.Send([.. packet, .. seal.Sign(packet)]);
        }
    }

    private static bool HasOtherSecret(NetHost host) =>
        host.Connect().Run("INFO cluster").Contains(OtherSecretField, StringComparison.Ordinal);

    private static void SetAll(NodeNet net, string secret, string accepted)
    {
        foreach (NetHost host in net.Hosts)
        {
            Set(host, secret, accepted);
            net.Run(300);
        }
    }

    private static void Set(NetHost host, string secret, string accepted) => Assert.Equal("+OK\r\n",
        host.Connect().Call("CONFIG", "SET", "cluster-bus-secret", secret, "cluster-bus-accepted-secret", accepted));
}

using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving.Seam;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>What those who are no nodes of the cluster can do to its bus port, and what a lack of descriptors does to a node.</summary>
public sealed class StrangerTests
{
    private const string Elsewhere = "10.9.9.9";

    private static int CountOpen(List<NetClient> strangers) => strangers.FindAll(stranger => !stranger.IsClosed).Count;

    private static byte[] BeginningOfPacket(int announced, int sent)
    {
        var bytes = new byte[sent];
        "RCmb"u8.CopyTo(bytes);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(4), (uint)announced);
        return bytes;
    }

    [Fact]
    public void Of_a_crowd_on_the_bus_port_only_the_newest_stay()
    {
        NodeNet net = NetScene.Three();
        var strangers = new List<NetClient>();
        for (int i = 0; i < 1500; i++) strangers.Add(net.Hosts[0].ConnectToBus(Elsewhere));
        Assert.InRange(CountOpen(strangers), 1, 64);
        Assert.True(strangers[0].IsClosed);
        Assert.False(strangers[^1].IsClosed);
        Assert.Single(net.Hosts[0].Lines, line => line.Contains("Too many connections to the cluster bus port", StringComparison.Ordinal));
    }

    [Fact]
    public void Nodes_come_back_and_new_ones_are_met_while_a_crowd_besieges_the_bus_port()
    {
        NodeNet net = NetScene.Three();
        NetHost besieged = net.Hosts[0];
        var strangers = new List<NetClient>();
        net.Hosts[1].Kill();
        net.Run(50);
        net.Hosts[1].Boot();
        NetHost newcomer = net.Add(7004);
        net.Run(20);
        Assert.Equal("+OK\r\n", newcomer.Connect().Run("CLUSTER MEET 127.0.0.1 7001"));
        bool Joined() => net.Hosts.TrueForAll(host =>
            NetScene.Machine(host) is { IsHealthy: true, Nodes.Count: 4 } view && AllLinked(view));
        for (int i = 0; i < 3000 && !Joined(); i++)
        {
            for (int j = 0; j < 5; j++) strangers.Add(besieged.ConnectToBus(Elsewhere));
            net.Run(1);
        }

        Assert.True(Joined());
        Assert.InRange(CountOpen(strangers), 1, 64);
    }

    [Fact]
    public void Of_a_stranger_that_talks_at_full_speed_a_few_packets_are_read_in_each_tick()
    {
        NodeNet net = NetScene.Three();
        Assert.True(HexId.TryParse(new string('a', 40), out HexId id));
        var header = new PacketHeader
        {
            Sender = new NodeId(id),
            Slots = new byte[SlotSet.Bytes],
            Address = "",
            Port = 7009,
            BusPort = 17009,
            Flags = NodeFlags.Primary,
        };
        byte[] ping = PacketWriter.Gossip(PacketType.Ping, header, [], []);
        NetClient stranger = net.Hosts[0].ConnectToBus(Elsewhere);
        stranger.Send([.. Enumerable.Repeat(ping, 100).SelectMany(static bytes => bytes)]);
        int Pongs() => stranger.Read().Split("RCmb").Length - 1;
        Assert.InRange(Pongs(), 1, 16);
        int later = 0;
        for (int i = 0; i < 30; i++)
        {
            net.Run(100);
            later += Pongs();
        }

        Assert.InRange(later, 84, 99);
        Assert.False(stranger.IsClosed);
    }

    private static bool AllLinked(ClusterMachine view)
    {
        foreach (ClusterNode node in view.Nodes.All)
            if (!node.IsMyself && (node.InHandshake || node.Link is not { Up: true } || node.InboundLink is null)) return false;
        return true;
    }

    [Theory]
    [InlineData(8)]
    [InlineData(4000)]
    public void A_stranger_that_announces_a_long_packet_is_sent_away_before_any_of_it_is_kept(int sent)
    {
        NodeNet net = NetScene.Three();
        NetClient liar = net.Hosts[0].ConnectToBus(Elsewhere);
        liar.Send(BeginningOfPacket(100_000_000, sent));
        Assert.True(liar.IsClosed);

        NetClient slowLiar = net.Hosts[0].ConnectToBus(Elsewhere);
        foreach (byte one in BeginningOfPacket(100_000_000, 8))
        {
            Assert.False(slowLiar.IsClosed);
            slowLiar.Send([one]);
        }

        Assert.True(slowLiar.IsClosed);
        NetClient large = net.Hosts[0].ConnectToBus(Elsewhere);
        large.Send(BeginningOfPacket(14_000, sent));
        Assert.False(large.IsClosed);
    }

    [Theory]
    [InlineData(FileFault.NoDescriptor)]
    [InlineData(FileFault.NoSpace)]
    public void A_node_without_a_free_descriptor_or_disk_space_saves_its_configuration_as_soon_as_it_can(FileFault fault)
    {
        (NodeNet net, NetHost host, NetClient client) = NetScene.Fresh();
        host.ReplaceFault = fault;
        Assert.Equal("", client.Run("CLUSTER ADDSLOTSRANGE 0 9"));
        net.Run(5_000);
        Assert.Null(host.ExitCode);
        Assert.Equal("", client.Read());
        Assert.Single(host.Lines, static line => line.Contains("trying again", StringComparison.Ordinal));
        host.ReplaceFault = FileFault.None;
        net.Run(500);
        Assert.Equal("+OK\r\n", client.Read());
        Assert.Contains("0-9", System.Text.Encoding.Latin1.GetString(host.Disk["nodes.conf"]), StringComparison.Ordinal);
    }

    [Fact]
    public void Nobody_is_redirected_to_an_address_that_is_not_known()
    {
        int[] ports = [7001, 7002, 7003];
        var net = new NodeNet();
        NetScene.Join(net, index => options => options.Port = ports[index]);
        NetHost a = net.Hosts[0], b = net.Hosts[1], asked = net.Hosts[2];
        string key = NetScene.KeyOf(a);
        a.Kill();
        b.Kill();
        (ports[0], ports[1]) = (ports[1], ports[0]);
        net.Run(20);
        // For a moment only the other one answers where the first one lived.
        b.Boot();
        NetClient client = asked.Connect();
        string reply = "";
        var seen = new HashSet<string>();
        for (int i = 0; i < 1000; i++)
        {
            if (i == 50) a.Boot();
            net.Run(10);
            seen.Add(reply = client.Run($"GET {key}"));
        }

        Assert.Contains(seen, one => one.Contains("address of the node that serves the hash slot is not known", StringComparison.Ordinal));
        Assert.DoesNotContain(seen, one => one.Contains(" :", StringComparison.Ordinal) || one.Contains(":0\r", StringComparison.Ordinal));
        Assert.EndsWith(" 127.0.0.1:7002\r\n", reply, StringComparison.Ordinal);
    }
}

using System;
using System.Linq;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving.Seam;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Simulation.Tests;

/// <summary>Which packets the simulator takes for stale. The test plays a peer that node 0 comes to know by gossip.</summary>
public sealed class StalePacketTests
{
    private const long StepUs = 50_000;
    private const int BusOffset = 10_000;
    private const ushort PeerPort = 7_100;

    private static readonly NodeId Peer = new(HexId.FromRandom(1, 2, 3));

    [Fact]
    public void A_packet_from_an_unknown_node_makes_no_other_stale()
    {
        VirtualCluster cluster = Made(InjectedBug.None);
        Speak(cluster, sequence: 9, isReplica: false);
        ClusterNode peer = Introduce(cluster);
        Speak(cluster, sequence: 5, isReplica: true);
        Assert.True(peer.IsReplica);
        cluster.End();
        Assert.Empty(cluster.Verdict.Violations);
    }

    [Theory]
    [InlineData(InjectedBug.None, 0)]
    [InlineData(InjectedBug.StalePacketAccepted, 1)]
    public void The_first_packet_from_a_known_node_makes_older_ones_stale(InjectedBug bug, int violations)
    {
        VirtualCluster cluster = Made(bug);
        Introduce(cluster);
        Speak(cluster, sequence: 9, isReplica: false);
        Speak(cluster, sequence: 5, isReplica: true);
        cluster.End();
        // The bug can also show among the real nodes.
        string expected = $"a stale Pong changed the view that n0 has of {Peer}";
        Assert.Equal(violations, cluster.Verdict.Violations.Count(violation => violation.Contains(expected, StringComparison.Ordinal)));
    }

    private static VirtualCluster Made(InjectedBug bug)
    {
        var cluster = new VirtualCluster(1, new ClusterPlan { Bug = bug });
        Assert.True(cluster.Create(), string.Join("\n", cluster.Verdict.Violations));
        return cluster;
    }

    /// <summary>Sends gossip about the peer in the name of node 3, the replica of node 0.</summary>
    private static ClusterNode Introduce(VirtualCluster cluster)
    {
        var entry = new GossipEntry(Peer, 0, 0, cluster.Operator.Machine.Address, PeerPort, 0, PeerPort + BusOffset, NodeFlags.Primary);
        PacketHeader header = Header(cluster, cluster.Seats[3].View!.Myself.Id, isReplica: true);
        Deliver(cluster, PacketWriter.Gossip(PacketType.Pong, header, [entry], []));
        return Assert.IsType<ClusterNode>(cluster.Seats[0].View!.Nodes.Find(Peer));
    }

    private static void Speak(VirtualCluster cluster, ulong sequence, bool isReplica)
    {
        var badge = new HexadStatus(HexadFlags.HasVersion08Features, 0, 1, sequence);
        PacketHeader header = Header(cluster, Peer, isReplica) with { Badge = badge };
        byte[] bytes = PacketWriter.Gossip(PacketType.Pong, header, [], []);
        Assert.Equal(PacketFault.None, BusPacket.TryRead(bytes, out BusPacket packet));
        cluster.Inspector.Views.Sent(packet, Peer);
        Deliver(cluster, bytes);
    }

    private static PacketHeader Header(VirtualCluster cluster, NodeId sender, bool isReplica) => new()
    {
        Sender = sender,
        Primary = isReplica ? cluster.Seats[0].View!.Myself.Id : default,
        Slots = new SlotSet().Bits,
        Address = "",
        Flags = isReplica ? NodeFlags.Replica : NodeFlags.Primary,
    };

    private static void Deliver(VirtualCluster cluster, byte[] packet)
    {
        NodeSeat seat = cluster.Seats[0];
        cluster.Operator.Dial(new Endpoint(seat.Machine.Address, seat.Port + BusOffset), new Sender(cluster.Operator.Machine, packet));
        cluster.World.RunFor(StepUs);
    }

    /// <summary>Sends one packet on a new connection, and reads nothing.</summary>
    private sealed record Sender(Machine Machine, byte[] Packet) : IStation
    {
        public void Opened(Socket socket) => socket.Send(Packet);

        public void Readable(Socket socket)
        {
        }

        public void Writable(Socket socket)
        {
        }

        public void Failed(Socket socket, LinkFault fault) => socket.Close();
    }
}

using System.Collections.Generic;
using System.Linq;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Cluster.Tests;

/// <summary>Short packets and rare pings, and that nothing which rests on pings is late for it.</summary>
public sealed class QuietBusTests
{
    private const int TimeoutMs = 8_000;
    private const int Primaries = 12;

    [Fact]
    public void An_idle_node_sends_few_and_short_packets()
    {
        TestNetwork network = Settled();
        foreach (TestNode node in network.Nodes) (node.SentPackets, node.SentBytes) = (0, 0);
        network.Run(8_000);
        foreach (TestNode node in network.Nodes)
        {
            Assert.InRange(node.SentPackets / 8, 2, node.IsPrimary ? 25 : 12);
            Assert.InRange(node.SentBytes / node.SentPackets, 72, 250);
        }
    }

    [Fact]
    public void A_silent_primary_stops_serving_and_is_replaced_soon_after_the_node_timeout()
    {
        TestNetwork network = Settled();
        TestNode old = network.Nodes[3], successor = network.Nodes[Primaries + 3];
        network.Isolate(old);
        long stoppedMs = network.RunUntil(() => !old.Machine.IsHealthy, 60_000);
        Assert.InRange(stoppedMs, TimeoutMs * 3 / 4, TimeoutMs);
        Assert.False(successor.IsPrimary);
        Assert.InRange(stoppedMs + network.RunUntil(() => Scene.Serves(successor), 60_000), TimeoutMs - 300, TimeoutMs + 600);
    }

    [Fact]
    public void A_silent_replica_fails_and_knows_that_it_is_in_a_minority()
    {
        TestNetwork network = Settled();
        TestNode replica = network.Nodes[Primaries];
        network.Isolate(replica);
        Assert.InRange(
            network.RunUntil(() => !replica.Machine.IsHealthy && Scene.View(network.Nodes[^1], replica).IsFailed, 60_000),
            TimeoutMs, 2 * TimeoutMs);
    }

    [Fact]
    public void A_change_of_a_node_reaches_the_voters_within_a_beat_and_all_within_half_a_node_timeout()
    {
        TestNetwork network = Settled();
        TestNode changed = network.Nodes[0];
        changed.Configure(static options => options.ClusterAnnounceHostname = "new.example.com");
        network.Run(400);
        Assert.All(network.Nodes[..Primaries], node => Assert.Equal("new.example.com", Scene.View(node, changed).Hostname));
        network.Run(TimeoutMs / 2);
        Assert.All(network.Nodes, node => Assert.Equal("new.example.com", Scene.View(node, changed).Hostname));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Other_servers_and_older_releases_get_full_packets_four_times_a_second(bool isHexad)
    {
        var lone = new LoneMachine();
        Assert.Null(lone.Machine.Operate(lone.Time, static op => op.AddSlots([(0, 99)])));
        List<Peer> voters = [.. Enumerable.Range(1, 8).Select(i => lone.Meet(7000 + i, isHexad))];
        for (int i = 0; i < voters.Count; i++)
        {
            voters[i].ConfigEpoch = voters[i].CurrentEpoch = (ulong)i + 1;
            voters[i].Own(100 + i, 100 + i);
            voters[i].Answer();
        }

        int pings = 0;
        for (int ms = 0; ms < 2_100; ms += 20)
        {
            lone.ForgetSent();
            lone.Pass(20);
            foreach ((long link, byte[] packet) in lone.Sent.FindAll(static sent => PacketTypes.Of(sent.Packet) == PacketType.Ping))
            {
                Assert.True(packet.Length >= BusPacket.HeaderLength + BusPacket.GossipLength);
                voters.Find(voter => voter.OurLink == link)!.Answer();
                pings++;
            }
        }

        Assert.InRange(pings, 8 * 7, 8 * 9);
    }

    [Fact]
    public void A_node_that_returns_in_an_older_release_gets_no_short_packet()
    {
        var lone = new LoneMachine();
        Peer peer = lone.Meet(7001);
        peer.HexadFlags |= HexadFlags.ReadsShortPackets;
        peer.Ping();
        peer.Ping();
        Assert.True(lone.Sent[^1].Packet.Length < BusPacket.HeaderLength);
        peer.Die();
        peer.HexadFlags &= ~HexadFlags.ReadsShortPackets;
        lone.ForgetSent();
        peer.Ping();
        peer.Ping();
        Assert.Equal(2, lone.Sent.Count(static sent => sent.Packet.Length >= BusPacket.HeaderLength));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void A_short_packet_counts_only_after_the_full_one_that_it_names(ulong missed, bool counts)
    {
        var lone = new LoneMachine();
        Peer peer = lone.Meet(7001);
        peer.HexadFlags |= HexadFlags.ReadsShortPackets;
        peer.Ping();
        peer.Offset = 500;
        PacketHeader header = peer.Header();
        peer.Say(peer.ItsLink, PacketWriter.ShortGossip(PacketType.Ping, header, header.Badge!.Value.Sequence - 1 + missed, []));
        Assert.Equal(counts ? 500 : 0, peer.View.Offset.Value);
        Assert.Equal(counts, lone.Machine.FindLink(peer.ItsLink) is not null);
    }

    private static TestNetwork Settled()
    {
        TestNetwork network = Scene.Cluster(Primaries, 1, static options => options.ClusterNodeTimeoutMs = TimeoutMs);
        network.Run(TimeoutMs / 2);
        return network;
    }
}

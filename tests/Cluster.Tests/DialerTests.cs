using System.Linq;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Cluster.Tests;

public sealed class DialerTests
{
    private const int PeerCount = 12;

    [Fact]
    public void A_restarted_node_opens_four_links_at_a_time()
    {
        LoneMachine lone = Restarted(out Peer[] peers);
        lone.Pass(3000);
        Assert.Equal(4, lone.Dialed.Count);

        (long link, string address) = lone.Dialed[0];
        lone.Machine.Receive(lone.Time, link, peers.Single(peer => peer.Address == address).PingBytes(PacketType.Pong));
        Assert.Equal(5, lone.Dialed.Count);
    }

    [Theory]
    [InlineData(true, 11_000)]
    [InlineData(false, 300)]
    public void Stopped_or_unreachable_nodes_do_not_keep_it_from_the_others(bool areAccepted, int withinMs)
    {
        LoneMachine lone = Restarted(out Peer[] peers);
        lone.HasSlowTls = areAccepted;
        lone.Unreachable.UnionWith(peers.Select(static peer => peer.Address));
        lone.Pass(withinMs);
        Assert.Equal(peers.Select(static peer => peer.Address).Order(), lone.Dialed.Select(static dialed => dialed.Address).Order());
    }

    [Fact]
    public void A_node_that_has_connected_is_not_queued()
    {
        LoneMachine lone = Restarted(out Peer[] peers);
        lone.Pass(100);
        Peer queued = peers.Last(peer => lone.Dialed.TrueForAll(dialed => dialed.Address != peer.Address));
        long inbound = lone.Machine.Accept(lone.Time, queued.Address, "10.0.0.1");
        lone.Machine.Receive(lone.Time, inbound, queued.PingBytes(PacketType.Ping));
        lone.Pass(20);
        Assert.Equal(queued.Address, lone.Dialed[^1].Address);
    }

    [Fact]
    public void Healthy_nodes_whose_links_break_are_dialed_at_once()
    {
        LoneMachine lone = Start();
        Peer[] peers = MeetAll(lone);
        lone.Dialed.Clear();
        foreach (Peer peer in peers) lone.Machine.LinkDown(lone.Time, peer.OurLink);
        Assert.Equal(PeerCount, lone.Dialed.Count);
    }

    [Fact]
    public void A_meeting_lasts_as_long_as_its_accepted_link_and_no_longer()
    {
        LoneMachine lone = Start();
        Assert.Null(lone.Machine.Operate(lone.Time, static op => op.Meet("10.0.0.2", 7002)));
        lone.Pass(29_000);
        Assert.Equal(2, lone.Machine.Nodes.Count);
        lone.Pass(2000);
        Assert.Equal(1, lone.Machine.Nodes.Count);
        Assert.Single(lone.Dialed);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(20, false)]
    public void A_silent_link_is_kept_longer_only_while_its_answers_have_been_slow(int quickAnswerCount, bool isKept)
    {
        LoneMachine lone = Start();
        Peer peer = lone.Meet(7002);
        AnswerNextPing(lone, peer, afterMs: 900);
        for (int i = 0; i < quickAnswerCount; i++) AnswerNextPing(lone, peer, afterMs: 0);
        lone.Pass(3500);
        Assert.True(peer.View.IsSuspected);
        Assert.Equal(isKept, peer.View.Link!.Id == peer.OurLink);
    }

    [Theory]
    [InlineData(true, new[] { 100, 200, 400, 800, 1600, 1600 })]
    [InlineData(false, new[] { 100, 100, 100, 100, 100, 100 })]
    public void Only_attempts_that_have_cost_a_handshake_back_off(bool areAccepted, int[] pausesMs)
    {
        LoneMachine lone = Start();
        Peer peer = lone.Meet(7002);
        lone.Unreachable.Add(peer.Address);
        lone.Machine.LinkDown(lone.Time, peer.OurLink);
        foreach (int pauseMs in pausesMs)
        {
            if (areAccepted) lone.Machine.LinkDown(lone.Time, peer.View.Link!.Id);
            else lone.Machine.LinkRefused(lone.Time, peer.View.Link!.Id, LinkRefusal.Refused);
            lone.Pass(pauseMs - 20);
            Assert.Null(peer.View.Link);
            lone.Pass(20);
            Assert.NotNull(peer.View.Link);
        }
    }

    private static void AnswerNextPing(LoneMachine lone, Peer peer, int afterMs)
    {
        while (peer.View.PingSent.Value == 0) lone.Pass(20);
        lone.Pass(afterMs);
        peer.Answer();
    }

    private static LoneMachine Start(string? config = null) =>
        new(config, static options => (options.TlsCluster, options.TlsPort, options.ClusterNodeTimeoutMs) = (true, 7100, 2000))
        {
            HasSlowTls = true,
        };

    private static Peer[] MeetAll(LoneMachine lone) => [.. Enumerable.Range(7002, PeerCount).Select(port => lone.Meet(port))];

    private static LoneMachine Restarted(out Peer[] peers)
    {
        LoneMachine before = Start();
        peers = MeetAll(before);
        return Start(before.Machine.DescribeConfig());
    }
}

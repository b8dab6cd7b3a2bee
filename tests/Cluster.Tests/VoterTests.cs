using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Cluster.Tests;

/// <summary>Clusters with one and two shards: replicas vote too, so that a lost primary is replaced.</summary>
public sealed class VoterTests
{
    [Theory]
    [InlineData(1, 2, 2_000)]
    [InlineData(1, 2, 15_000)]
    [InlineData(2, 1, 2_000)]
    [InlineData(2, 2, 15_000)]
    public void A_killed_primary_is_replaced_within_a_second(int primaries, int replicas, int timeoutMs)
    {
        for (int killed = 0; killed < primaries; killed++)
        {
            TestNetwork network = Scene.Cluster(primaries, replicas, s => s.ClusterNodeTimeoutMs = timeoutMs);
            AwaitVoters(network, (network.Nodes.Count - 1) | 1);
            network.Nodes[killed].Crash();
            Assert.InRange(network.RunUntil(() => network.Nodes.Skip(primaries).Any(Scene.Serves), 60_000), 0, 700);
            Assert.True(network.RunUntil(() => Scene.Agrees(network, primaries), 5_000) >= 0);
        }
    }

    [Fact]
    public void A_primary_that_is_cut_off_has_stopped_serving_when_its_replica_begins()
    {
        TestNetwork network = Scene.Cluster(1, 2);
        AwaitVoters(network, 3);
        network.Isolate(network.Nodes[0]);
        Assert.True(network.RunUntil(() => network.Nodes.Skip(1).Any(Scene.Serves), 10_000) >= 0);
        Assert.False(network.Nodes[0].Machine.IsHealthy && network.Nodes[0].Machine.LeaseEnd > network.Time.Monotonic);
        network.Heal();
        Assert.True(network.RunUntil(() => Scene.Agrees(network, 1) && !network.Nodes[0].IsPrimary, 10_000) >= 0);
    }

    [Fact]
    public void A_primary_alone_among_its_voters_stops_serving()
    {
        TestNetwork network = Scene.Cluster(1, 2);
        AwaitVoters(network, 3);
        network.Nodes[1].Crash();
        network.Nodes[2].Crash();
        network.Run(3_000);
        Assert.False(Scene.Serves(network.Nodes[0]));
        network.Nodes[2].Boot();
        Assert.True(network.RunUntil(() => Scene.Serves(network.Nodes[0]), 10_000) >= 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_list_without_a_majority_ends_once_all_silent_voters_are_forgotten(bool restarts)
    {
        TestNetwork network = Scene.Cluster(1, 4);
        AwaitVoters(network, 5);
        TestNode primary = network.Nodes[0];
        string[] lost = [.. network.Nodes.Skip(1).Select(static node => node.Id.ToString())];
        foreach (TestNode node in network.Nodes.Skip(1)) node.Crash();
        foreach (string id in lost)
        {
            network.Run(40_000);
            Assert.False(MayServe(primary));
            Assert.Null(primary.Do(op => op.Forget(id)));
            if (!restarts) continue;
            network.Run(50);
            primary.Crash();
            primary.Boot();
        }

        Assert.True(network.RunUntil(() => MayServe(primary), 40_000) >= 0);
    }

    [Fact]
    public void A_takeover_gives_up_the_silent_members_although_another_replica_is_left()
    {
        TestNetwork network = Scene.Cluster(1, 4);
        AwaitVoters(network, 5);
        foreach (TestNode lost in network.Nodes.Take(3)) lost.Crash();
        network.Run(5_000);
        Assert.Null(network.Nodes[3].Do(op => op.Failover(force: true, takeover: true)));
        Assert.True(network.RunUntil(() => MayServe(network.Nodes[3]), 40_000) >= 0);
    }

    [Fact]
    public void A_takeover_gives_up_silent_spares_too()
    {
        TestNetwork network = WithSpares(Scene.Cluster(1, 2), 2);
        foreach (int lost in (int[])[0, 1, 3]) network.Nodes[lost].Crash();
        network.Run(5_000);
        Assert.Null(network.Nodes[2].Do(op => op.Failover(force: true, takeover: true)));
        Assert.True(network.RunUntil(() => MayServe(network.Nodes[2]) && network.Nodes[4].Machine.IsHealthy, 40_000) >= 0);
    }

    [Fact]
    public void A_takeover_gives_up_no_spares_while_a_replica_is_left_that_they_could_elect()
    {
        TestNetwork network = WithSpares(Scene.Cluster(1, 2), 2);
        foreach (int lost in (int[])[0, 3, 4]) network.Nodes[lost].Crash();
        network.Run(5_000);
        Assert.Null(network.Nodes[2].Do(op => op.Failover(force: true, takeover: true)));
        network.Run(40_000);
        Assert.Equal(5, network.Nodes[2].Machine.Voters.Members.Length);
    }

    [Fact]
    public void A_takeover_gives_up_no_voter_that_replies()
    {
        TestNetwork network = Scene.Cluster(1, 2);
        AwaitVoters(network, 3);
        Assert.Null(network.Nodes[1].Do(op => op.Failover(force: true, takeover: true)));
        network.Run(2_000);
        network.Isolate(network.Nodes[1]);
        network.Run(40_000);
        Assert.False(MayServe(network.Nodes[1]));
    }

    [Fact]
    public void Without_a_third_node_the_primary_goes_on_alone_and_its_replica_does_not_replace_it()
    {
        TestNetwork network = Scene.Cluster(1, 2);
        AwaitVoters(network, 3);
        network.Nodes[2].Crash();
        AwaitVoters(network, 0);
        network.Nodes[1].Crash();
        network.Run(20_000);
        Assert.True(Scene.Serves(network.Nodes[0]));
        network.Nodes[1].Boot();
        network.Run(1_000);
        network.Nodes[0].Crash();
        network.Run(20_000);
        Assert.False(Scene.Serves(network.Nodes[1]));
        network.Nodes[0].Boot();
        network.Nodes[2].Boot();
        AwaitVoters(network, 3);
    }

    /// <summary>It may lack the lease that it needs, because the others have a list that is not settled.</summary>
    [Fact]
    public void The_second_primary_asks_for_voters_if_the_first_one_does_not()
    {
        var lone = new LoneMachine();
        lone.Machine.Operate(lone.Time, op => op.AddSlots([(0, 8191)]));
        int port = 7001;
        while (new NodeId(new SeededRandom((ulong)port).Id()).CompareTo(lone.Machine.Myself.Id) > 0) port++;
        Peer first = lone.Meet(port), replica = lone.Meet(port + 1);
        (first.CurrentEpoch, first.ConfigEpoch) = (5, 5);
        first.Own(8192, 16383);
        replica.FollowMachine();
        for (int i = 0; i < 200; i++)
        {
            lone.Pass(100);
            foreach (Peer peer in (Peer[])[first, replica])
            {
                peer.Ping();
                peer.Answer();
            }
        }

        Assert.Contains(lone.Sent, static sent => BusPacket.TryRead(sent.Packet, out BusPacket packet) == PacketFault.None
            && packet.Badge is { } badge && (badge.HexadFlags & HexadFlags.VoterRequest) != 0);
    }

    [Fact]
    public void Who_was_cut_off_while_the_voters_changed_wins_no_election_with_the_old_list()
    {
        TestNetwork network = Scene.Cluster(1, 4);
        AwaitVoters(network, 5);
        List<TestNode> nodes = network.Nodes;
        // Two are away, and the others go on as three. Then these two meet one of the three: a majority of the old list, not of the new.
        network.Isolate(nodes[3]);
        network.Isolate(nodes[4]);
        AwaitVoters(network, 3, nodes.Take(3));
        Assert.Equal(5, nodes[3].Machine.Voters.Members.Length);
        network.Heal();
        foreach (TestNode here in nodes.Take(2))
            foreach (TestNode there in nodes.Skip(2)) network.Cut(here, there);
        network.Run(20_000);
        Assert.True(Scene.Serves(nodes[0]));
        Assert.DoesNotContain(nodes.Skip(2), node => node.IsPrimary);
        network.Heal();
        AwaitVoters(network, 5);
    }

    [Fact]
    public void Two_never_serve_when_the_voters_are_separated_while_their_list_changes()
    {
        TestNetwork network = Scene.Cluster(1, 2);
        AwaitVoters(network, 3);
        List<TestNode> nodes = network.Nodes;
        for (int i = 3; i < 5; i++)
        {
            network.Add();
            Assert.Null(nodes[0].Do(op => op.Meet(TestNode.Address, nodes[i].Port)));
        }

        Assert.True(network.RunUntil(() => nodes[4].Machine.Voters is { IsSettled: false, Members.Length: 5 }, 60_000) >= 0);
        Assert.Matches("cluster_former_voters:[0-9a-f]{40}(,[0-9a-f]{40}){2}\r\n", nodes[4].Machine.DescribeHealth());
        // Three of the five new ones here, two of the three old ones there.
        foreach (TestNode here in nodes.Take(2))
            foreach (TestNode there in nodes.Skip(2)) network.Cut(here, there);
        Assert.Equal(-1, network.RunUntil(() => nodes.Count(MayServe) > 1, 20_000));
        network.Heal();
        AwaitVoters(network, 5);
        Assert.True(network.RunUntil(() => Scene.Agrees(network, 1), 30_000) >= 0);
    }

    [Fact]
    public void With_a_third_primary_the_primaries_vote_alone()
    {
        TestNetwork network = Scene.Cluster(2, 1);
        AwaitVoters(network, 3);
        TestNode third = network.Add();
        Assert.Null(network.Nodes[0].Do(op => op.Meet(TestNode.Address, third.Port)));
        Assert.True(network.RunUntil(() => third.Machine.Nodes.Count == 5 && third.Machine.IsHealthy, 10_000) >= 0);
        string id = third.Id.ToString();
        Assert.Null(third.Do(op => op.SetSlotImporting(5, network.Nodes[0].Id.ToString())));
        Assert.Null(third.Do(op => op.SetSlotNode(5, id)));
        Assert.True(network.RunUntil(() => network.Nodes.TrueForAll(node => node.Machine.Voters.Members.Length == 0), 90_000) >= 0);
        Assert.True(Scene.Agrees(network, 3));
    }

    [Fact]
    public void A_node_that_leaves_forgets_the_list()
    {
        TestNetwork network = Scene.Cluster(1, 3);
        AwaitVoters(network, 3);
        TestNode leaving = network.Nodes[3];
        leaving.HasData = false;
        Assert.Null(leaving.Do(op => op.Reset(hard: false)));
        Assert.Empty(leaving.Machine.Voters.Members);
        Assert.DoesNotContain("voters", leaving.Machine.DescribeConfig(), StringComparison.Ordinal);
    }

    [Fact]
    public void All_nodes_can_start_again()
    {
        TestNetwork network = Scene.Cluster(1, 2);
        AwaitVoters(network, 3);
        foreach (TestNode node in network.Nodes) node.Crash();
        network.Run(5_000);
        foreach (TestNode node in network.Nodes) node.Boot();
        Assert.Equal(3, network.Nodes[1].Machine.Voters.Members.Length);
        Assert.True(network.RunUntil(() => Scene.Agrees(network, 1), 10_000) >= 0);
    }

    [Fact]
    public void Three_primaries_and_lone_pairs_have_no_list()
    {
        foreach ((int primaries, int replicas) in ((int, int)[])[(3, 1), (1, 1), (2, 0)])
        {
            TestNetwork network = Scene.Cluster(primaries, replicas);
            network.Run(60_000);
            Assert.All(network.Nodes, node => Assert.Empty(node.Machine.Voters.Members));
            Assert.DoesNotContain("voters", network.Nodes[0].Machine.DescribeConfig(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Replicas_of_other_shards_vote_for_a_manual_failover()
    {
        TestNetwork network = Scene.Cluster(2, 1);
        AwaitVoters(network, 3);
        Assert.Null(network.Nodes[2].Do(op => op.Failover(force: false, takeover: false)));
        Assert.True(network.RunUntil(() => Scene.Serves(network.Nodes[2]), 5_000) >= 0);
        Assert.True(network.RunUntil(() => Scene.Agrees(network, 2), 5_000) >= 0);
    }

    private static TestNetwork WithSpares(TestNetwork network, int count)
    {
        for (int i = 0; i < count; i++)
        {
            int port = network.Add().Port;
            Assert.Null(network.Nodes[0].Do(op => op.Meet(TestNode.Address, port)));
        }

        AwaitVoters(network, 5);
        return network;
    }

    private static bool MayServe(TestNode node) =>
        node.Machine is { IsHealthy: true, Myself.ServesSlots: true } machine && machine.LeaseEnd > node.Now;

    private static void AwaitVoters(TestNetwork network, int count, IEnumerable<TestNode>? among = null)
    {
        TestNode[] living = [.. (among ?? network.Nodes).Where(node => node.IsUp)];
        Assert.True(network.RunUntil(() => Array.TrueForAll(living, node => node.Machine.Voters.Members.Length == count), 60_000) >= 0);
        // Until the list is settled, and the answers to PINGs extend leases again.
        network.Run(1_000);
    }
}

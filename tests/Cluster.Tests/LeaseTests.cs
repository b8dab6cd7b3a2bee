using System;
using Xunit;

namespace Hexad.Cluster.Tests;

public sealed class LeaseTests
{
    [Theory]
    [InlineData(200)]
    [InlineData(1_000)]
    [InlineData(15_000)]
    public void A_primary_that_is_cut_off_stops_serving_before_its_successor_begins(int timeoutMs)
    {
        TestNetwork network = Scene.Cluster(settings: s => s.ClusterNodeTimeoutMs = timeoutMs);
        TestNode old = network.Nodes[1], successor = network.Nodes[4];
        network.Isolate(old);
        long stoppedAfterMs = network.RunUntil(() => !old.Machine.IsHealthy, 60_000);
        Assert.InRange(stoppedAfterMs, 0, timeoutMs);
        Assert.False(successor.IsPrimary);
        Assert.True(network.RunUntil(() => Scene.Serves(successor), 60_000) >= 0);
        Assert.False(old.Machine.IsHealthy);
    }

    [Fact]
    public void A_primary_that_wakes_after_a_pause_serves_nobody_until_a_majority_has_answered_anew()
    {
        TestNetwork network = Scene.Cluster(settings: s => s.ClusterNodeTimeoutMs = 1_000);
        TestNode old = network.Nodes[1], successor = network.Nodes[4];
        old.FallSilent();
        Assert.True(network.RunUntil(() => Scene.Serves(successor), 10_000) >= 0);
        Assert.True(old.Machine.IsHealthy);
        old.WakeUp();

        // Answers to its old pings had waited in its sockets: they say nothing about now.
        Assert.False(old.Machine.IsHealthy);
        while (old.IsPrimary)
        {
            Assert.False(old.Machine.IsHealthy);
            network.Run(1);
        }

        Assert.Equal(successor.Id, old.ReplicatesFrom);
    }

    /// <summary>
    /// Primary 1 dies, and primary 2 votes for its successor. The machine of both is cut off, primary 2 is replaced too, and primary 1
    /// starts again: as far as they know, the two are a majority of three.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Two_replaced_primaries_that_are_cut_off_together_do_not_serve(bool voterRestarts)
    {
        TestNetwork network = Scene.Cluster();
        TestNode first = network.Nodes[1], second = network.Nodes[2];
        first.Crash();
        Assert.True(network.RunUntil(() => network.Nodes[4].IsPrimary, 5_000) >= 0);
        foreach (TestNode other in network.Nodes)
        {
            if (other == first || other == second) continue;
            network.Cut(first, other);
            network.Cut(second, other);
        }

        Assert.True(network.RunUntil(() => Scene.Serves(network.Nodes[5]), 20_000) >= 0);
        first.Boot();
        if (voterRestarts)
        {
            second.Crash();
            second.Boot();
        }

        for (int i = 0; i < 60_000; i++)
        {
            network.Run(1);
            Assert.False(Scene.Serves(first) || Scene.Serves(second), $"after {i} ms");
        }

        network.Heal();
        Assert.True(network.RunUntil(() => Scene.Agrees(network, 3), 20_000) >= 0);
    }

    [Fact]
    public void A_replica_that_has_lost_an_election_does_not_keep_its_primary_from_serving()
    {
        TestNetwork network = Scene.Cluster(1, 2, s => s.ClusterNodeTimeoutMs = 5_000);
        TestNode primary = network.Nodes[0], candidate = network.Nodes[1], voter = network.Nodes[2];
        primary.FallSilent();
        Assert.True(network.RunUntil(() => Scene.View(candidate, primary).IsFailed || Scene.View(voter, primary).IsFailed, 30_000) >= 0);
        network.Cut(candidate, voter);
        Assert.True(network.RunUntil(() => Stands(candidate) || Stands(voter), 1_000) >= 0);
        if (Stands(voter)) (candidate, voter) = (voter, candidate);
        primary.WakeUp();
        network.Run(7_000);
        voter.Crash();
        for (int i = 0; i < 30_000; i++)
        {
            network.Run(1);
            Assert.True(Scene.Serves(primary), $"after {i} ms");
        }

        static bool Stands(TestNode node) =>
            node.Log.Exists(static line => line.Contains("Starting a failover election", StringComparison.Ordinal));
    }

    /// <summary>After some attempts, a candidate waits for seconds before it asks again. Until then, the votes that it has count.</summary>
    [Fact]
    public void A_voter_whose_vote_still_counts_does_not_let_the_primary_serve_again()
    {
        TestNetwork network = Scene.Cluster(settings: s => s.ClusterNodeTimeoutMs = 3_000);
        TestNode primary = network.Nodes[0], late = network.Nodes[2], candidate = network.Nodes[3];
        network.Isolate(primary);
        Assert.True(network.RunUntil(() => Scene.View(candidate, primary).IsFailed, 60_000) >= 0);
        network.Cut(candidate, late);
        Assert.True(network.RunUntil(() => Requests() == 8, 60_000) >= 0);
        network.Run(100);
        network.Heal();
        foreach ((TestNode one, TestNode other) in new[] { (candidate, late), (primary, candidate), (primary, late) })
            network.Cut(one, other);
        Assert.Equal(-1, network.RunUntil(() => Scene.Serves(primary), 5_800));
        Assert.True(network.RunUntil(() => Scene.Serves(primary), 20_000) >= 0);

        int Requests() => candidate.Log.FindAll(static line => line.Contains("Starting a failover", StringComparison.Ordinal)).Count;
    }

    [Fact]
    public void A_pause_shorter_than_the_node_timeout_interrupts_nothing()
    {
        TestNetwork network = Scene.Cluster(settings: s => s.ClusterNodeTimeoutMs = 2_000);
        TestNode paused = network.Nodes[1];
        for (int i = 0; i < 10; i++)
        {
            paused.FallSilent();
            network.Run(1_600);
            paused.WakeUp();
            Assert.True(paused.Machine.IsHealthy);
            network.Run(1_000);
        }

        Assert.True(Scene.Agrees(network, 3));
    }

    [Theory]
    [InlineData(1, 100)]
    [InlineData(2, 100)]
    [InlineData(3, 100)]
    [InlineData(3, 500)]
    [InlineData(5, 1_000)]
    [InlineData(9, 200)]
    public void A_healthy_cluster_serves_without_interruption_whatever_the_node_timeout(int primaries, int timeoutMs)
    {
        TestNetwork network = Scene.Cluster(primaries, 1, s => s.ClusterNodeTimeoutMs = timeoutMs);
        for (int i = 0; i < 30_000; i++)
        {
            network.Run(1);
            foreach (TestNode node in network.Nodes) Assert.True(node.Machine.IsHealthy);
        }
    }

    [Fact]
    public void With_two_primaries_neither_a_hand_over_nor_first_slots_interrupt_anybody()
    {
        TestNetwork network = Scene.Cluster(2, 1, s => s.ClusterNodeTimeoutMs = 2_000);
        TestNode fresh = network.Add(s => s.ClusterNodeTimeoutMs = 2_000);
        Assert.Null(network.Nodes[0].Do(op => op.Meet(TestNode.Address, fresh.Port)));
        network.Run(30_000);
        Assert.Null(network.Nodes[3].Do(op => op.Failover(force: false, takeover: false)));
        Watch(network, 10_000);
        Assert.True(network.Nodes[3].IsPrimary);

        foreach (TestNode node in new[] { fresh, network.Nodes[0], network.Nodes[3] })
            Assert.Null(node.Do(op => op.SetSlotNode(0, fresh.Id.ToString())));
        Watch(network, 10_000);
        Assert.Equal(1, fresh.Machine.Myself.Slots.Count);
    }

    private static void Watch(TestNetwork network, int ms)
    {
        for (int i = 0; i < ms; i++)
        {
            network.Run(1);
            foreach (TestNode node in network.Nodes) Assert.True(node.Machine.IsHealthy, $"{node.Index} after {i} ms");
        }
    }
}

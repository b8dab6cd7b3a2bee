using Hexad.Core;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Cluster.Tests;

public sealed class ReplicaMigrationTests
{
    [Fact]
    public void A_primary_that_lost_its_replicas_is_given_one()
    {
        TestNetwork network = Scene.Cluster(3, 2);
        TestNode orphan = network.Nodes[1];
        network.Nodes[4].Crash();
        network.Nodes[7].Crash();
        Assert.True(network.RunUntil(() => network.Nodes.Exists(n => n.IsUp && n.ReplicatesFrom == orphan.Id), 30_000) >= 5_000);
        network.Run(10_000);
        Assert.Single(network.Nodes, n => n.IsUp && n.ReplicatesFrom == orphan.Id);
    }

    [Fact]
    public void A_primary_keeps_as_many_replicas_as_the_barrier_says()
    {
        TestNetwork network = Scene.Cluster(3, 2, s => s.ClusterMigrationBarrier = 2);
        network.Nodes[4].Crash();
        network.Nodes[7].Crash();
        network.Run(30_000);
        Assert.DoesNotContain(network.Nodes, n => n.IsUp && n.ReplicatesFrom == network.Nodes[1].Id);
    }

    [Fact]
    public void Nobody_moves_when_it_is_not_allowed()
    {
        TestNetwork network = Scene.Cluster(3, 2, s => s.ClusterAllowReplicaMigration = false);
        network.Nodes[4].Crash();
        network.Nodes[7].Crash();
        network.Run(30_000);
        Assert.DoesNotContain(network.Nodes, n => n.IsUp && n.ReplicatesFrom == network.Nodes[1].Id);
    }

    [Fact]
    public void A_replica_with_the_data_of_another_shard_is_not_elected()
    {
        TestNetwork network = Scene.Cluster(3, 2, s => s.ClusterAllowReplicaMigration = false);
        TestNode primary = network.Nodes[1], moved = network.Nodes[3];
        for (int i = 0; i < 3; i++) network.Nodes[i].Write(100);
        network.Run(1_000);
        network.Nodes[4].Crash();
        network.Nodes[7].Crash();
        moved.LosesPrimary = true;
        Assert.Null(moved.Do(op => op.Replicate(primary.Id.ToString())));
        network.Run(1_000);
        Assert.False(Scene.View(primary, moved).Is(HexadFlags.IsEligible));
        primary.Crash();
        network.Run(60_000);
        Assert.False(moved.IsPrimary);
    }

    [Fact]
    public void A_replica_that_leaves_a_primary_has_foreign_data_even_if_both_are_of_one_shard()
    {
        var lone = new LoneMachine();
        Peer old = lone.Meet(7001), other = lone.Meet(7002);
        old.Own(0, 9);
        old.Ping();
        // A replica of the first one replaces it, but for some slots.
        other.Follow(old);
        (other.Role, other.Primary, other.CurrentEpoch, other.ConfigEpoch) = (NodeFlags.Primary, default, 5, 5);
        other.Slots.Remove(9);
        other.Ping();
        for (int slot = 0; slot < 9; slot++) old.Slots.Remove(slot);
        old.Ping();
        Assert.Equal(old.View.ShardId, other.View.ShardId);

        Assert.Null(lone.Machine.Operate(lone.Time, op => op.Replicate(old.Id.ToString())));
        lone.Replication = new ReplicationStatus { HasData = true, PrimaryLinkUp = true };
        lone.Pass(100);
        Assert.True(lone.IsEligible(old));
        lone.Replication = lone.Replication with { PrimaryLinkUp = false };
        Assert.Null(lone.Machine.Operate(lone.Time, op => op.Replicate(other.Id.ToString())));
        Assert.False(lone.IsEligible(old));
    }

    [Fact]
    public void A_replica_whose_primary_gave_its_last_slot_away_has_foreign_data_too()
    {
        TestNetwork network = Scene.Cluster(4, 1);
        TestNode taker = network.Nodes[0], giver = network.Nodes[3], left = network.Nodes[7];
        network.Nodes[4].Crash();
        giver.LosesPrimary = left.LosesPrimary = true;
        // It follows only when the giver has become a replica itself.
        left.Configure(static options => options.ClusterAllowReplicaMigration = false);
        int last = SlotIndex.Count - 1;
        (int, int)[] others = [(3 * SlotIndex.Count / 4, last - 1)];
        Assert.Null(taker.Do(op => op.RemoveSlots(others) ?? op.AddSlots(others)));
        Assert.Null(taker.Do(op => op.SetSlotImporting(last, giver.Id.ToString())));
        Assert.Null(taker.Do(op => op.SetSlotNode(last, taker.Id.ToString())));
        Assert.True(network.RunUntil(() => giver.ReplicatesFrom == taker.Id && left.ReplicatesFrom == taker.Id, 10_000) >= 0);
        network.Run(1_000);
        taker.Crash();
        network.Run(30_000);
        Assert.False(giver.IsPrimary || left.IsPrimary);
    }
}

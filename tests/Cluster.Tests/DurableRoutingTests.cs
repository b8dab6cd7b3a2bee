using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Cluster.Tests;

/// <summary>Gossip only routes for a durable shard. Nodes 0 and 3 are one, with the slots up to 5460; nodes 1 and 4 another.</summary>
public sealed class DurableRoutingTests
{
    private readonly TestNetwork _network = Scene.Cluster();
    private readonly ShardId _shard = new(new SeededRandom(1).Id()), _second = new(new SeededRandom(2).Id());
    private readonly SlotRanges _slots;

    public DurableRoutingTests()
    {
        _slots = A.Routing.OwnSlots();
        Lead(A, _shard, 1, _slots);
        Follow(B, _shard, A);
        Lead(Nodes[1], _second, 1, Nodes[1].Routing.OwnSlots());
        Follow(Nodes[4], _second, Nodes[1]);
        _network.Run(2_000);
    }

    private List<TestNode> Nodes => _network.Nodes;
    private TestNode A => Nodes[0];
    private TestNode B => Nodes[3];
    private TestNode Plain => Nodes[2];

    [Fact]
    public void No_election_by_epochs_replaces_a_dead_primary_and_the_other_durable_shard_goes_on()
    {
        A.Crash();
        _network.Run(20_000);
        Assert.False(B.IsPrimary);
        Assert.Equal(0, B.Machine.Counters.Elections);
        Assert.True(Nodes[1].Machine.IsHealthy);
        Assert.Contains("cluster_state:fail", Nodes[1].Machine.DescribeHealth(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_killed_primary_that_has_been_replaced_is_marked_as_failed_without_the_node_timeout()
    {
        A.Crash();
        Lead(B, _shard, 2, _slots);
        _network.Run(500);
        Assert.All(Nodes.FindAll(static node => node.IsUp), node => Assert.True(Scene.View(node, A).IsFailed));
    }

    [Fact]
    public void A_primary_needs_no_majority_of_the_cluster()
    {
        foreach (int i in new[] { 1, 2, 4, 5 }) _network.Isolate(Nodes[i]);
        _network.Run(20_000);
        Assert.True(Scene.Serves(A));
    }

    [Fact]
    public void A_new_primary_serves_at_once_and_the_old_one_keeps_its_keys_and_its_role_until_the_record_names_its_successor()
    {
        A.Keys.Add(7);
        Wait(A);
        Lead(B, _shard, 2, _slots);
        Assert.True(B.Machine.Slots.IsMine(new SlotIndex(7)) && B.Machine.IsHealthy);
        _network.Run(5_000);
        AssertOwner(B, 7);
        Assert.True(A is { IsPrimary: true, ReplicatesFrom: null, Dropped.Count: 0 });
        Follow(A, _shard, B);
        Assert.Equal(B.Id, A.ReplicatesFrom);
    }

    [Fact]
    public void A_primary_that_has_handed_over_redirects_before_the_claim_of_its_successor_is_on_disk()
    {
        B.DiskDelayMs = 300;
        Wait(A);
        Lead(B, _shard, 2, _slots);
        Follow(A, _shard, B);
        for (int ms = 0; ms < 1_000; ms++, _network.Run(1)) Assert.Equal(B.Id, A.Machine.Slots.Owner(7)?.Id);
        AssertOwner(B, 7);
    }

    [Fact]
    public void An_outdated_primary_with_a_higher_epoch_yields_and_epochs_come_to_rest()
    {
        _network.Isolate(A);
        for (int term = 2; term < 9; term++) Lead(A, _shard, term, _slots);
        Lead(B, _shard, 9, _slots);
        _network.Run(1_000);
        Assert.True(A.Machine.Myself.ConfigEpoch > B.Machine.Myself.ConfigEpoch);
        _network.Heal();
        _network.Run(5_000);
        AssertOwner(B, 7);
        ulong epoch = B.Machine.CurrentEpoch;
        _network.Run(10_000);
        Assert.Equal(epoch, B.Machine.CurrentEpoch);
    }

    [Fact]
    public void The_primary_outbids_a_waiting_member_only_while_its_voters_confirm_it()
    {
        _network.Isolate(A);
        for (int term = 2; term < 9; term++) Lead(A, _shard, term, _slots);
        Wait(A);
        Lead(B, _shard, 9, _slots);
        B.Shards.IsCurrent = false;
        ulong epoch = B.Machine.Myself.ConfigEpoch;
        _network.Heal();
        _network.Run(5_000);
        Assert.Equal(epoch, B.Machine.Myself.ConfigEpoch);
        Assert.True(B.Machine.Slots.IsMine(new SlotIndex(7)));
        B.Shards.IsCurrent = true;
        _network.Run(2_000);
        AssertOwner(B, 7);
    }

    [Fact]
    public void Given_slots_wait_at_the_source_until_the_target_claims_them_and_an_empty_primary_stays_one()
    {
        TestNode target = Nodes[1];
        var move = new Move(_shard, A.Shards.Leading!.Stamp, _second, _slots.Raise(_slots));
        A.Routing.SetGiving(_slots.ToSet(), isGiving: true);
        A.Routing.Lead(A.Shards.Leading with { Slots = SlotRanges.Empty, Moves = [move] });
        _network.Run(3_000);
        Assert.True(A.Machine.Slots.IsWithheld(7));
        Lead(target, _second, 1, target.Shards.Leading!.Slots.With(move.Slots));
        _network.Run(3_000);
        Assert.False(A.Machine.Slots.WithholdsAny);
        AssertOwner(target, 7);
        Assert.True(A.IsPrimary);
        Assert.Equal(A.Id, B.ReplicatesFrom);
    }

    [Fact]
    public void A_shard_that_returns_after_its_slots_were_taken_over_does_not_get_them_back()
    {
        TestNode heir = Nodes[1];
        _network.Isolate(A);
        _network.Isolate(B);
        _network.Run(5_000);
        string? refusal = null;
        heir.Routing.AddSlots(_slots.ToSet(), takesOver: false, error => refusal = error);
        Assert.Equal("Slot 0 is already busy", refusal);
        heir.Routing.AddSlots(_slots.ToSet(), takesOver: true, Assert.Null);
        Lead(heir, _second, 1, heir.Shards.Leading!.Slots.With(heir.Shards.Added!));
        _network.Heal();
        _network.Run(5_000);
        AssertOwner(heir, 7);
        heir.Crash();
        B.Crash();
        B.Boot();
        Lead(B, _shard, 50, _slots);
        Assert.Equal(0, B.Machine.Myself.Slots.Count);
    }

    [Fact]
    public void Commands_that_bypass_the_record_are_refused_with_the_way_that_works()
    {
        string a = A.Id.ToString(), plain = Plain.Id.ToString();
        foreach (string? refusal in new[]
        {
            A.Do(op => op.SetSlotMigrating(7, plain)), A.Do(op => op.SetSlotNode(7, plain)), Plain.Do(op => op.SetSlotImporting(7, a)),
            Plain.Do(op => op.SetSlotNode(7, plain)), Plain.Do(op => op.SetSlotMigrating(16_000, a)),
            A.Do(static op => op.RemoveSlots([(7, 7)])), Plain.Do(static op => op.RemoveSlots([(7, 7)])),
            A.Do(static op => op.FlushSlots()),
        })
        {
            Assert.Contains("CLUSTER MIGRATION IMPORT", refusal, StringComparison.Ordinal);
        }

        Assert.Contains("CLUSTER FAILOVER", A.Routing.WhyNoEpoch, StringComparison.Ordinal);
        Assert.Contains("CLUSTER DURABILITY ON", A.Machine.WhyNoAtomicMigration(A.Machine.Myself, Scene.View(A, Plain), new SlotSet()),
            StringComparison.Ordinal);
    }

    [Fact]
    public void The_slots_of_a_forgotten_shard_are_added_only_with_TAKEOVER_also_after_a_restart()
    {
        A.Crash();
        B.Crash();
        Assert.Null(Plain.Do(op => op.Forget(A.Id.ToString())));
        _network.Run(100);
        Plain.Crash();
        Plain.Boot();
        Assert.Contains("--cluster fix", Plain.Do(static op => op.AddSlots([(7, 7)])), StringComparison.Ordinal);
        Assert.Null(Plain.Do(op => op.TakeOverSlots(_slots.ToSet())));
        _network.Run(3_000);
        AssertOwner(Plain, 7);
    }

    [Fact]
    public void A_replica_that_has_not_joined_is_not_elected()
    {
        Assert.Null(Nodes[5].Do(op => op.Replicate(A.Id.ToString())));
        _network.Run(2_000);
        A.Crash();
        Assert.Contains("has not joined", Nodes[5].Do(static op => op.Failover(force: true, takeover: true)), StringComparison.Ordinal);
        _network.Run(10_000);
        Assert.Equal(0, Nodes[5].Machine.Counters.Elections);
    }

    [Fact]
    public void After_switching_off_a_replica_is_elected_even_if_its_primary_dies_before_it_announces_that()
    {
        A.Crash();
        B.Shards.Shard = default;
        B.Routing.Ended(_slots);
        B.Routing.Leave();
        Assert.True(_network.RunUntil(() => Scene.Serves(B), 10_000) >= 0);
        _network.Run(2_000);
        Assert.Null(Plain.Do(op => op.SetSlotImporting(7, B.Id.ToString())));
        Assert.Equal(2, B.Routing.OwnSlots().GenerationOf(7));
    }

    [Fact]
    public void An_offer_claims_nothing_and_its_founder_follows_the_replica_that_was_elected_meanwhile()
    {
        TestNode founder = Plain, heir = Nodes[5];
        SlotRanges slots = founder.Routing.OwnSlots();
        ulong epoch = founder.Machine.Myself.ConfigEpoch;
        _network.Isolate(founder);
        // The greatest id, with which a claim would beat the heir's.
        ShardId[] shards = [new(new SeededRandom(3).Id()), new(new SeededRandom(4).Id())];
        Array.Sort(shards, static (one, other) => other.Value.CompareTo(one.Value));
        Lead(founder, shards[0], 1, slots, ShardMode.Offered);
        Assert.Equal(epoch, founder.Machine.Myself.ConfigEpoch);
        Assert.True(_network.RunUntil(() => Scene.Serves(heir), 60_000) >= 0);
        Lead(heir, shards[1], 1, heir.Routing.OwnSlots());
        _network.Heal();
        _network.Run(5_000);
        AssertOwner(heir, 16_000);
        founder.Shards.Shard = default;
        founder.Routing.Leave();
        _network.Run(1_000);
        Assert.Equal(heir.Id, founder.ReplicatesFrom);
    }

    private static void Lead(TestNode node, ShardId shard, long term, SlotRanges slots, ShardMode mode = ShardMode.On)
    {
        var record = new ShardRecord(
            shard, new Stamp(new Term(0, term, node.Id), 1), mode, [new Member(node.Id, new Life(1))], [node.Id], slots, []);
        (node.Shards.Shard, node.Shards.Leading, node.Shards.IsCurrent) = (shard, record, true);
        node.Routing.Lead(record);
    }

    private static void Follow(TestNode node, ShardId shard, TestNode primary)
    {
        (node.Shards.Shard, node.Shards.Leading, node.Shards.IsCurrent) = (shard, null, false);
        node.Routing.Follow(shard, primary.Id);
    }

    private static void Wait(TestNode node)
    {
        (node.Shards.Leading, node.Shards.IsCurrent) = (null, false);
        node.Routing.Wait(node.Shards.Shard);
    }

    private void AssertOwner(TestNode owner, int slot) =>
        Assert.All(Nodes.FindAll(static node => node.IsUp), node => Assert.Equal(owner.Id, node.Machine.Slots.Owner(slot)?.Id));
}

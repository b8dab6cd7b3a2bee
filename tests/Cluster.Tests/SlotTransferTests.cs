using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Cluster.Tests;

/// <summary>Slots pass from one living primary to another. Slots 0 to 99 of the first go to the second.</summary>
public sealed class SlotTransferTests
{
    private const int Moved = 100;

    [Fact]
    public void Replicas_that_prevent_a_move_are_named()
    {
        var lone = new LoneMachine();
        Peer other = lone.Meet(7001), foreign = lone.Meet(7002, hexad: false), own = lone.Meet(7003);
        foreign.FollowMachine();
        own.FollowMachine();
        Assert.Contains($": {foreign.Id} ({foreign.Address}:7002). ",
            lone.Machine.WhyNoAtomicMigration(lone.Machine.Myself, other.View, Slots()), StringComparison.Ordinal);
    }

    [Fact]
    public void The_target_serves_when_a_majority_has_promised_the_slots_and_that_is_on_disk()
    {
        TestNetwork network = Scene.Cluster();
        (TestNode source, TestNode target) = (network.Nodes[0], network.Nodes[1]);
        Assert.Null(Give(source, target));
        Assert.False(Serves(source, 5));
        Assert.True(Serves(source, Moved));
        Assert.Null(Claim(source, target));
        Assert.False(Serves(target, 5));
        Assert.InRange(network.RunUntil(() => Serves(target, 5), 1_000), 4, 20);
        Assert.Contains(" 0-99 ", target.Disk, StringComparison.Ordinal);
        Assert.Equal(Moved, target.Taken.Count);
        network.Run(2_000);
        Assert.True(Scene.Agrees(network, 3));
        Assert.DoesNotContain(network.Nodes, node => node.Disk!.Contains("pledged", StringComparison.Ordinal)
            || node.Disk.Contains("giving", StringComparison.Ordinal));
    }

    [Fact]
    public void The_target_does_not_serve_before_a_majority_has_noted_that_it_is_the_owner()
    {
        TestNetwork network = Scene.Cluster();
        (TestNode source, TestNode target) = (network.Nodes[0], network.Nodes[1]);
        Assert.Null(Give(source, target));
        Assert.Null(Claim(source, target));
        Assert.True(network.RunUntil(() => target.Disk!.Contains(" taken ", StringComparison.Ordinal), 1_000) >= 0);
        network.Isolate(target);
        Assert.Equal(-1, network.RunUntil(() => Serves(target, 5), 500));
        network.Heal();
        Assert.True(network.RunUntil(() => Serves(target, 5), 5_000) >= 0);
        Assert.True(Scene.Agrees(network, 3));
    }

    /// <summary>A replica of the source can still be elected with these slots, and its file may be the older one.</summary>
    [Fact]
    public void The_source_keeps_the_keys_until_a_majority_has_noted_that_the_target_is_the_owner()
    {
        (TestNetwork network, TestNode source, TestNode target) = ClaimThatOnlyTheSourceHears(replicasEach: 1);
        network.Run(500);
        Assert.Equal(target.Id, source.Machine.Slots.Owner(5)!.Id);
        Assert.Empty(source.Dropped);
        network.Heal();
        Assert.True(network.RunUntil(() => Serves(target, 5), 5_000) >= 0);
        Assert.True(network.RunUntil(() => source.Dropped.Contains(5), 1_000) >= 0);
    }

    [Fact]
    public void If_the_target_does_not_claim_them_the_source_serves_them_again_when_a_majority_has_agreed()
    {
        TestNetwork network = Scene.Cluster();
        (TestNode source, TestNode target) = (network.Nodes[0], network.Nodes[1]);
        Assert.Null(Give(source, target));
        ulong epoch = source.Machine.Myself.ConfigEpoch;
        network.Run(1_000);
        Assert.False(Serves(source, 5));
        source.Machine.Operate(network.Time, op => { op.KeepSlots(); return 0; });
        Assert.InRange(network.RunUntil(() => Serves(source, 5), 1_000), 200, 300);
        Assert.True(source.Machine.Myself.ConfigEpoch > epoch);

        // A claim with the old epoch is void now.
        target.Do(op => op.ClaimSlots(source.Id, epoch, Slots()));
        network.Run(5_000);
        Assert.True(Serves(source, 5));
        Assert.True(Scene.Agrees(network, 3));
    }

    /// <summary>Else it would replace its own keys by what has come from another node: nothing.</summary>
    [Fact]
    public void Slots_that_a_node_keeps_are_not_taken_even_if_it_was_replaced_while_it_took_others()
    {
        TestNetwork network = Scene.Cluster();
        (TestNode source, TestNode node) = (network.Nodes[0], network.Nodes[1]);
        Assert.Null(Give(source, node));
        Assert.Null(Claim(source, node));
        Assert.True(network.RunUntil(() => node.Disk!.Contains(" taken ", StringComparison.Ordinal), 1_000) >= 0);
        network.Isolate(node);
        network.Run(5_000);
        network.Heal();
        Assert.True(network.RunUntil(() => node.Machine.Myself.IsReplica, 5_000) >= 0);
        TestNode successor = network.Nodes.Find(other => other.Id == node.Machine.Myself.Primary!.Id)!;
        network.Run(5_000);
        successor.Crash();
        Assert.True(network.RunUntil(() => node.Machine.Myself.IsPrimary, 10_000) >= 0);
        network.Run(1_000);
        node.Taken.Clear();
        var own = new SlotSet();
        own.Add(node.Machine.Myself.Slots.Next(0, present: true));
        Assert.Null(node.Do(op => op.GiveSlots(source.Id, own)));
        node.Do(static op => { op.KeepSlots(); return (string?)null; });
        int slot = own.Next(0, present: true);
        Assert.False(Serves(node, slot));
        Assert.True(network.RunUntil(() => Serves(node, slot), 5_000) >= 0);
        Assert.Equal(0, node.Taken.Count);
    }

    [Fact]
    public void A_source_that_was_killed_while_it_gave_slots_does_not_serve_them_until_that_is_decided()
    {
        TestNetwork network = Scene.Cluster(replicasEach: 0);
        (TestNode source, TestNode target) = (network.Nodes[0], network.Nodes[1]);
        Assert.Null(Give(source, target));
        network.Run(5);
        source.Crash();
        Assert.Null(Claim(source, target));
        source.Boot();
        for (int i = 0; i < 5_000; i++)
        {
            network.Run(1);
            Assert.False(Serves(source, 5) && Serves(target, 5));
        }

        Assert.True(Serves(source, 5) != Serves(target, 5));
        Assert.True(Scene.Agrees(network, 3));
    }

    /// <summary>The claim is on its disk, but nobody has heard of it when the target is killed: the source still has all keys.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_target_that_was_killed_keeps_the_slots_only_if_the_source_has_let_them_go(bool isHeard)
    {
        TestNetwork network = Scene.Cluster(replicasEach: 0);
        (TestNode source, TestNode target) = (network.Nodes[0], network.Nodes[1]);
        Assert.Null(Give(source, target));
        network.Run(5);
        Assert.Null(Claim(source, target));
        Assert.True(network.RunUntil(() => target.Disk!.Contains(" taken ", StringComparison.Ordinal), 1_000) >= 0);
        if (isHeard) network.Run(10);
        else network.Isolate(target);
        target.Crash();
        network.Run(50);
        network.Heal();
        target.Boot();
        network.Run(10_000);
        Assert.Equal((isHeard, !isHeard), (Serves(target, 5), Serves(source, 5)));
        Assert.Equal(isHeard, source.Machine.Slots.Owner(5)!.Id == target.Id);
        Assert.True(Scene.Agrees(network, 3));
    }

    [Fact]
    public void A_target_that_was_killed_does_not_give_slots_back_because_of_an_old_word_of_the_source()
    {
        TestNetwork network = Scene.Cluster(replicasEach: 0);
        (TestNode source, TestNode target) = (network.Nodes[0], network.Nodes[1]);
        byte[]? old = null;
        network.Passing = (from, to, packet) => old ??= (from, to) == (source, target) && IsPing(packet) ? packet : null;
        Assert.True(network.RunUntil(() => old is not null, 1_000) >= 0);
        Assert.Null(Give(source, target));
        network.Run(5);
        Assert.Null(Claim(source, target));
        Assert.True(network.RunUntil(() => Serves(target, 5), 1_000) >= 0);
        network.Run(10);
        target.Crash();
        target.Boot();
        target.Machine.Receive(network.Time, target.Machine.Accept(network.Time, TestNode.Address, TestNode.Address), old!);
        network.Run(5_000);
        Assert.True(Serves(target, 5));
        Assert.True(Scene.Agrees(network, 3));
    }

    /// <summary>
    /// The source gets the slots back only in a new epoch: until then it may hear, late, that the target was elected, and drop the keys.
    /// </summary>
    [Fact]
    public void A_target_that_was_killed_keeps_the_keys_until_the_source_cannot_let_them_go_any_more()
    {
        TestNetwork network = Scene.Cluster(replicasEach: 0);
        (TestNode source, TestNode target) = (network.Nodes[0], network.Nodes[1]);
        source.Keys.Add(5);
        target.Keys.Add(5);
        Assert.Null(Give(source, target));
        network.Run(5);
        byte[]? claim = null;
        network.Passing = (from, to, packet) => claim ??= (from, to) == (target, source) && Claims(packet, 5) ? packet : null;
        network.Cut(source, target);
        Assert.Null(Claim(source, target));
        Assert.True(network.RunUntil(() => claim is not null, 1_000) >= 0);
        target.Crash();
        network.Run(5);
        network.Heal();
        target.Boot();
        Assert.True(network.RunUntil(() => Scene.View(target, source).HadHealthyLink, 1_000) >= 0);
        network.Run(10);
        source.Machine.Receive(network.Time, source.Machine.Accept(network.Time, TestNode.Address, TestNode.Address), claim!);
        network.Run(10_000);
        TestNode owner = Serves(source, 5) ? source : target;
        Assert.True(Serves(owner, 5));
        Assert.Contains(5, owner.Keys);
        Assert.True(Scene.Agrees(network, 3));
    }

    /// <summary>A node that starts does not claim what it may have to give back. That is no reason for others to take it.</summary>
    [Fact]
    public void A_target_that_was_killed_keeps_the_slots_although_an_earlier_owner_wants_them()
    {
        TestNetwork network = Scene.Cluster(replicasEach: 0);
        (TestNode earlier, TestNode source, TestNode target) = (network.Nodes[0], network.Nodes[1], network.Nodes[2]);
        Assert.Null(Give(earlier, source));
        network.Run(5);
        earlier.Crash();
        Assert.Null(Claim(earlier, source));
        Assert.True(network.RunUntil(() => !source.Machine.IsClaimingSlots, 1_000) >= 0);
        Assert.Equal(source.Id, target.Machine.Slots.Owner(5)!.Id);

        Assert.Null(Give(source, target));
        network.Run(5);
        Assert.Null(Claim(source, target));
        Assert.True(network.RunUntil(() => source.Machine.Slots.Owner(5)!.Id == target.Id, 1_000) >= 0);
        target.Crash();
        earlier.Boot();
        target.Boot();
        network.Run(10_000);
        Assert.True(Serves(target, 5));
        Assert.True(Scene.Agrees(network, 3));
    }

    [Fact]
    public void A_target_that_is_killed_twice_still_knows_what_it_had_taken()
    {
        TestNetwork network = Scene.Cluster(replicasEach: 0);
        (TestNode source, TestNode target) = (network.Nodes[0], network.Nodes[1]);
        Assert.Null(Give(source, target));
        network.Run(5);
        Assert.Null(Claim(source, target));
        Assert.True(network.RunUntil(() => source.Machine.Slots.Owner(5)!.Id == target.Id, 1_000) >= 0);
        target.Crash();
        network.Cut(source, target);
        target.Boot();
        target.Machine.Operate(network.Time, op => op.SaveConfig());
        network.Run(1_000);
        target.Crash();
        network.Heal();
        target.Boot();
        network.Run(10_000);
        Assert.True(Serves(target, 5));
        Assert.True(Scene.Agrees(network, 3));
    }

    [Fact]
    public void A_target_that_was_killed_keeps_the_slots_of_a_source_that_has_none_left()
    {
        TestNetwork network = Scene.Cluster(replicasEach: 0);
        (TestNode source, TestNode target) = (network.Nodes[0], network.Nodes[1]);
        var all = new SlotSet();
        all.Set(source.Machine.Myself.Slots.Bits);
        Assert.Null(source.Do(op => op.GiveSlots(target.Id, all)));
        network.Run(5);
        Assert.Null(target.Do(op => op.ClaimSlots(source.Id, Scene.View(target, source).ConfigEpoch, all)));
        Assert.True(network.RunUntil(() => source.ReplicatesFrom == target.Id, 1_000) >= 0);
        network.Run(100);
        target.Crash();
        network.Run(50);
        target.Boot();
        network.Run(10_000);
        Assert.True(Serves(target, 5));
        Assert.True(Scene.Agrees(network, 2));
    }

    [Fact]
    public void A_replica_of_the_source_does_not_get_slots_back_that_were_promised()
    {
        TestNetwork network = Scene.Cluster(primaries: 5);
        (TestNode source, TestNode target, TestNode replica) = (network.Nodes[0], network.Nodes[1], network.Nodes[5]);
        Assert.Null(Give(source, target));
        network.Run(5);
        // The replica does not hear what the target says.
        network.Cut(replica, target);
        Assert.Null(Claim(source, target));
        Assert.True(network.RunUntil(() => Serves(target, 5), 1_000) >= 0);
        source.Crash();
        Assert.True(network.RunUntil(() => Scene.Serves(replica), 20_000) >= 0);
        Assert.False(Serves(replica, 5));
        Assert.True(Serves(replica, Moved));
        Assert.True(target.Machine.Slots.IsMine(new SlotIndex(5)));
    }

    /// <summary>The source drops the keys when they have moved, and its replicas when it says so: if it still can.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replica_that_replaces_the_source_drops_the_keys_of_slots_that_have_moved(bool comesBack)
    {
        TestNetwork network = Scene.Cluster();
        (TestNode source, TestNode target, TestNode replica) = (network.Nodes[0], network.Nodes[1], network.Nodes[3]);
        replica.Keys.UnionWith([5, Moved]);
        Assert.Null(Give(source, target));
        network.Run(5);
        Assert.Null(Claim(source, target));
        Assert.True(network.RunUntil(() => replica.Machine.Slots.Owner(5)!.Id == target.Id, 1_000) >= 0);
        // Then somebody begins to move the slot back, key by key. The replica has not noticed that it was without keys for a moment.
        if (comesBack) Assert.Null(source.Do(op => op.SetSlotImporting(5, target.Id.ToString())));
        network.Run(5);
        source.Crash();
        Assert.True(network.RunUntil(() => Scene.Serves(replica), 20_000) >= 0);
        network.Run(200);
        Assert.Equal(comesBack ? [5, Moved] : [Moved], replica.Keys);
    }

    /// <summary>The target is lost before a majority has noted its claim, and an operator removes it: nobody else has the keys.</summary>
    [Fact]
    public void The_source_keeps_the_keys_of_slots_that_have_lost_their_new_owner()
    {
        (TestNetwork network, TestNode source, TestNode target) = ClaimThatOnlyTheSourceHears(replicasEach: 0);
        Assert.True(network.RunUntil(() => source.Machine.Slots.Owner(5)!.Id == target.Id, 1_000) >= 0);
        target.Crash();
        network.Run(5_000);
        foreach (TestNode node in network.Nodes)
            if (node != target) Assert.Null(node.Do(op => op.Forget(target.Id.ToString())));
        network.Run(1_000);
        Assert.Null(source.Machine.Slots.Owner(5));
        Assert.Equal([5], source.Keys);
    }

    [Fact]
    public void Without_a_majority_that_can_take_part_the_classic_way_is_named()
    {
        TestNetwork network = Scene.Cluster();
        (TestNode source, TestNode target) = (network.Nodes[0], network.Nodes[1]);
        network.Isolate(source);
        network.Run(5_000);
        Assert.Equal("This node may have been replaced", Give(source, target));
    }

    [Fact]
    public void A_source_does_not_give_its_last_slots_away_if_the_others_are_no_majority()
    {
        TestNetwork network = Scene.Cluster(replicasEach: 0);
        (TestNode source, TestNode target) = (network.Nodes[0], network.Nodes[1]);
        network.Nodes[2].Crash();
        Assert.True(network.RunUntil(() => Scene.View(source, network.Nodes[2]).IsFailed, 20_000) >= 0);
        var all = new SlotSet();
        all.Set(source.Machine.Myself.Slots.Bits);
        Assert.Contains("no slots left", source.Do(op => op.GiveSlots(target.Id, all)), StringComparison.Ordinal);
        Assert.Null(Give(source, target));
    }

    /// <summary>
    /// Nodes are killed, paused and cut off while slots pass between them. Nobody ever serves a slot that another serves, and in the end
    /// every slot is served.
    /// </summary>
    [Theory]
    [InlineData(1, 10)]
    public void No_slot_is_served_twice_whatever_happens(int firstSeed, int count)
    {
        for (int seed = firstSeed; seed < firstSeed + count; seed++) Trial(seed);
    }

    private static void Trial(int seed)
    {
        var dice = new SeededRandom((ulong)seed);
        TestNetwork network = Scene.Cluster(primaries: 3 + dice.Below(2) * 2, replicasEach: dice.Below(2));
        int primaries = network.Nodes[0].Machine.Size;
        for (int round = 0; round < 4; round++)
        {
            TestNode source = network.Nodes.Find(node => node.IsUp && node.IsPrimary && node.Machine.Slots.Owner(5)?.Id == node.Id)!;
            TestNode target = network.Nodes.Find(node => node.IsPrimary && node != source && dice.Below(2) == 0) ?? network.Nodes[0];
            if (source is null || target == source || Give(source, target) is not null) continue;
            var faults = new List<Action>();
            foreach (TestNode node in network.Nodes)
            {
                if (dice.Below(3) != 0) continue;
                int kind = dice.Below(3), at = dice.Below(40), length = 50 + dice.Below(4_000);
                network.At(at, () => Disturb(network, node, kind, length));
            }

            network.At(4 + dice.Below(10), () =>
            {
                if (target is { IsUp: true, IsSilent: false }) Claim(source, target);
            });
            if (dice.Below(2) == 0) network.At(10 + dice.Below(60), () =>
            {
                if (source is { IsUp: true, IsSilent: false }) source.Machine.Operate(network.Time, op => { op.KeepSlots(); return 0; });
            });
            for (int i = 0; i < 12_000; i++)
            {
                network.Run(1);
                Check(network, seed);
            }

            network.Heal();
            long healedMs = network.RunUntil(() => Scene.Agrees(network, network.Nodes.Find(n => n.IsUp)!.Machine.Size)
                && network.Nodes.FindAll(node => Serves(node, 5)).Count == 1, 30_000);
            Assert.True(healedMs >= 0, $"seed {seed}, round {round}: nobody serves, or they do not agree");
        }

        Assert.True(primaries > 0);
    }

    private static void Disturb(TestNetwork network, TestNode node, int kind, int lengthMs)
    {
        if (!node.IsUp || node.IsSilent) return;
        if (kind == 0)
        {
            node.Crash();
            network.At(lengthMs, node.Boot);
        }
        else if (kind == 1)
        {
            node.FallSilent();
            network.At(lengthMs, () =>
            {
                if (node.IsUp) node.WakeUp();
            });
        }
        else
        {
            network.Isolate(node);
            network.At(lengthMs, network.Heal);
        }
    }

    private static void Check(TestNetwork network, int seed)
    {
        List<TestNode> serving = network.Nodes.FindAll(node => Serves(node, 5) && network.Time.Monotonic < node.Machine.LeaseEnd);
        Assert.True(serving.Count < 2, $"seed {seed}, {network.NowMs} ms: {serving.Count} nodes serve");
    }

    private static bool IsPing(byte[] bytes) =>
        BusPacket.TryRead(bytes, out BusPacket packet) == PacketFault.None && packet.Type == PacketType.Ping;

    private static bool Claims(byte[] bytes, int slot) =>
        BusPacket.TryRead(bytes, out BusPacket packet) == PacketFault.None && packet.Type == PacketType.Pong
            && SlotSet.Has(packet.Slots, slot);

    private static SlotSet Slots()
    {
        var slots = new SlotSet();
        for (int slot = 0; slot < Moved; slot++) slots.Add(slot);
        return slots;
    }

    private static string? Give(TestNode source, TestNode target) => source.Do(op => op.GiveSlots(target.Id, Slots()));

    private static string? Claim(TestNode source, TestNode target)
    {
        ulong epoch = Scene.View(target, source).ConfigEpoch;
        return target.Do(op => op.ClaimSlots(source.Id, epoch, Slots()));
    }

    /// <summary>The target was elected, but its claim reaches the source alone, which has a key of the slots.</summary>
    private static (TestNetwork Network, TestNode Source, TestNode Target) ClaimThatOnlyTheSourceHears(int replicasEach)
    {
        TestNetwork network = Scene.Cluster(primaries: 5, replicasEach);
        (TestNode source, TestNode target) = (network.Nodes[0], network.Nodes[1]);
        source.Keys.Add(5);
        Assert.Null(Give(source, target));
        Assert.Null(Claim(source, target));
        Assert.True(network.RunUntil(() => target.Disk!.Contains(" taken ", StringComparison.Ordinal), 1_000) >= 0);
        foreach (TestNode node in network.Nodes)
            if (node != source && node != target) network.Cut(node, target);
        return (network, source, target);
    }

    private static bool Serves(TestNode node, int slot) =>
        node is { IsUp: true, IsSilent: false } && node.Machine.IsHealthy && node.Machine.Slots.IsMine(new SlotIndex((ushort)slot));
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The decisions of the manager, carried out on a model of a cluster.</summary>
public sealed class ManagerTests
{
    private const int Delay = ModelCluster.DelayMs;

    private ModelCluster _cluster = new("abc", "ab bc ca");

    [Theory]
    [InlineData(3, true, 3)]
    [InlineData(4, true, 4)]
    [InlineData(5, true, 6)]
    [InlineData(4, false, 6)]
    public void New_machines_get_their_share(int machines, bool keepsSpares, int shards)
    {
        _cluster.Goal = _cluster.Goal with { KeepsSpares = keepsSpares };
        foreach (char name in "de"[..(machines - 3)]) _cluster.Add($"{name}");
        AssertEven(_cluster.Settle(), shards);
        Assert.False(_cluster.Goal.Has(MachineState.Joining));
    }

    [Fact]
    public void After_two_of_four_machines_have_died_one_join_restores_all_copies()
    {
        _cluster.Add("d");
        _cluster.Settle();
        _cluster.Actions.Clear();
        _cluster.Power("a", isUp: false);
        _cluster.ReplaceManager();
        AssertWaits(WaitReason.SilentNode, _cluster.Pass(Delay - 5000));
        Assert.Empty(_cluster.Actions);
        AssertEven(_cluster.Pass(5000), shards: 4);
        _cluster.Power("b", isUp: false);
        AssertWaits(WaitReason.NoSpare, _cluster.Pass(Delay));
        _cluster.ReplaceManager();
        _cluster.Add("e");
        AssertEven(_cluster.Settle(), shards: 4);
        Assert.Empty(_cluster.Actions.Intersect(["IMPORT", "FORGET"]));
        _cluster.Set("a", MachineState.Lost);
        AssertEven(_cluster.Settle(), shards: 4);
        Assert.Equal(["b", "c", "d", "e"], _cluster.Goal.Machines.Select(static machine => machine.Name));
    }

    [Fact]
    public void Twenty_short_outages_cause_no_copy_and_the_primaries_even_out_afterwards()
    {
        for (int outage = 0; outage < 20; outage++)
        {
            _cluster.Power("a", isUp: false);
            _cluster.Pass(Delay / 2);
            _cluster.Power("a", isUp: true);
            AssertWaits(WaitReason.Returned, _cluster.Pass(30_000));
        }

        AssertEven(_cluster.Pass(30_000), shards: 3);
        Assert.Equal(["FAILOVER"], _cluster.Actions);
    }

    [Theory]
    [InlineData("loading:1", true)]
    [InlineData("loading:1", false)]
    [InlineData("durability_state:syncing", true)]
    [InlineData("durability_state:syncing", false)]
    public void A_replica_in_a_crash_loop_is_replaced_once_after_the_delay(string info, bool isSeenDown)
    {
        ModelNode replica = _cluster.Nodes.First(static node => node.Primary is not null);
        for (int start = 0; _cluster.NowMs < 3 * Delay; start++)
        {
            if (_cluster.NowMs < Delay) Assert.Empty(_cluster.Actions);
            if (_cluster.NowMs > Delay + 120_000) Assert.Equal(["REPLICATE"], _cluster.Actions);
            replica.IsUp = !isSeenDown;
            _cluster.Pass(10_000);
            (replica.IsUp, replica.Info) = (true, $"run_id:{start}\n{info}");
            _cluster.Pass(10_000);
        }

        Assert.IsType<Done>(_cluster.Settle());
        replica.Info = "";
        AssertEven(_cluster.Pass(Delay), shards: 3);
    }

    [Fact]
    public void A_replica_that_loads_for_longer_than_the_delay_is_not_replaced()
    {
        ModelNode replica = _cluster.Nodes.First(static node => node.Primary is not null);
        replica.Info = "run_id:1";
        _cluster.Settle();
        replica.Info = "run_id:2\nloading:1\ndurability_state:syncing";
        AssertWaits(WaitReason.NotInSync, _cluster.Pass(2 * Delay));
        Assert.Empty(_cluster.Actions);
    }

    [Fact]
    public void Surplus_copies_become_spares_when_a_lost_machine_has_been_back_for_the_delay()
    {
        _cluster.Power("c", isUp: false);
        AssertEven(_cluster.Pass(Delay), shards: 3);
        _cluster.Power("c", isUp: true);
        _cluster.Actions.Clear();
        AssertWaits(WaitReason.Returned, _cluster.Pass(Delay - 9000));
        Assert.Empty(_cluster.Actions);
        AssertEven(_cluster.Pass(9000), shards: 3);
        Assert.DoesNotContain("REPLICATE", _cluster.Actions);
    }

    [Fact]
    public void A_successor_drops_no_copy_in_favour_of_a_machine_that_has_just_returned()
    {
        _cluster.Power("c", isUp: false);
        _cluster.Pass(Delay);
        _cluster.Power("c", isUp: true);
        _cluster.Settle();
        _cluster.ReplaceManager();
        AssertWaits(WaitReason.Returned, _cluster.Settle());
        AssertEven(_cluster.Pass(Delay), shards: 3);
    }

    [Fact]
    public void A_replica_that_only_refuses_the_manager_blocks_no_repair_of_another_shard()
    {
        _cluster = new ModelCluster("abcd", "ab cd");
        _cluster.Nodes[0].Info = "durability_in_sync:a1,b1\ndurability_hears:b1";
        _cluster.Nodes[3].IsUp = false;
        _cluster.Power("d", isUp: false);
        _cluster.Pass(Delay);
        Assert.Equal(["REPLICATE"], _cluster.Actions);
        Assert.Contains("a", _cluster.Shards);
    }

    [Theory]
    [InlineData("aa bc bc")]
    [InlineData("aa bb cc")]
    public void Without_a_spare_a_shard_on_one_machine_exchanges_a_replica(string shards)
    {
        _cluster = new ModelCluster("abc", shards, nodeCount: 2);
        AssertEven(_cluster.Settle(), shards: 3);
    }

    [Theory]
    [InlineData("facts_disk_free_bytes:999", WaitReason.NoRoom)]
    [InlineData("changes_enabled:1\nfacts_version:1", WaitReason.Readers)]
    public void No_exchange_begins_whose_second_half_could_not(string ofOthers, WaitReason reason)
    {
        _cluster = new ModelCluster("abc", "aa bc cb", nodeCount: 2) { Fails = static order => order.Arguments.Contains("READERS") };
        _cluster.Nodes.ForEach(node => node.Info = node.Machine == "a" ? "used_memory_dataset:500" : ofOthers);
        AssertWaits(reason, _cluster.Settle());
        Assert.Empty(_cluster.Actions);
    }

    [Fact]
    public void A_hold_delays_an_exchange()
    {
        _cluster = new ModelCluster("abc", "aa bb cc", nodeCount: 2);
        _cluster.Goal = _cluster.Goal with { SlotHolds = [SlotLease.Until(1)] };
        AssertWaits(WaitReason.Transfer, _cluster.Settle());
        Assert.Empty(_cluster.Actions);
    }

    [Fact]
    public void A_restore_holds_up_a_new_shard_and_no_repair()
    {
        _cluster = new ModelCluster("abc", "ab c");
        _cluster.Goal = _cluster.Goal with { FormerShards = 3, SlotHolds = [SlotLease.Until(1)] };
        AssertWaits(WaitReason.Transfer, _cluster.Settle());
        Assert.Equal([2, 2], _cluster.Shards.Select(static shard => shard.Length));
        _cluster.Goal = _cluster.Goal with { SlotHolds = [] };
        AssertEven(_cluster.Settle(), shards: 3);
        Assert.Equal(0, _cluster.Goal.FormerShards);
    }

    [Fact]
    public void A_shard_without_a_living_copy_is_left_to_the_operator_and_the_others_are_repaired()
    {
        _cluster = new ModelCluster("abcd", "ab bc cd da");
        _cluster.Power("a", isUp: false);
        _cluster.Power("b", isUp: false);
        _cluster.Set("b", MachineState.Lost);
        AssertWaits(WaitReason.LostData, _cluster.Pass(Delay));
        Assert.Equal(["cd", "cd", "cd"], _cluster.Shards);
        Assert.Equal(["REPLICATE", "REPLICATE"], _cluster.Actions);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_new_shard_that_has_stopped_is_dissolved_unless_slots_may_have_moved_to_it(int openMoves)
    {
        (ModelNode primary, ModelNode replica) = (_cluster.SpareOn('a'), _cluster.SpareOn('b'));
        (primary.Shard, primary.IsUp, replica.Primary) = ("new", false, primary);
        _cluster.Nodes[0].Info = $"durability_open_moves:{openMoves}";
        _cluster.Pass(Delay);
        Assert.Equal(openMoves == 0, replica.Primary is null);
    }

    [Fact]
    public void A_short_outage_of_a_joining_machine_does_not_delay_its_share()
    {
        _cluster.Add("d");
        _cluster.Round();
        _cluster.Power("d", isUp: false);
        _cluster.Pass(10_000);
        _cluster.Power("d", isUp: true);
        AssertEven(_cluster.Settle(), shards: 4);
    }

    [Fact]
    public void A_node_that_has_lost_its_files_rejoins_as_a_spare_without_the_delay()
    {
        ModelNode old = _cluster.Nodes.First(static node => node.Primary is not null);
        old.IsUp = false;
        _cluster.Nodes.Add(new ModelNode(old.Machine, old.Port) { Id = "new", IsMember = false });
        AssertEven(_cluster.Settle(), shards: 3);
        Assert.Equal((false, 9), (old.IsMember, _cluster.Living.Count()));
    }

    [Theory]
    [InlineData("durability_storage_error:No space left on device")]
    [InlineData("durability_state:syncing")]
    public void A_member_that_cannot_store_or_catch_up_is_replaced_after_the_delay(string info)
    {
        _cluster.Nodes.First(static node => node.Primary is not null).Info = info;
        AssertWaits(WaitReason.SilentNode, _cluster.Pass(Delay / 2));
        Assert.IsType<Done>(_cluster.Pass(Delay));
        Assert.Equal(["REPLICATE"], _cluster.Actions);
    }

    [Theory]
    [InlineData("hexad_version:0.10.0", "", WaitReason.Update)]
    [InlineData("used_memory:960\nmaxmemory:2000", "maxmemory:1000", WaitReason.NoRoom)]
    [InlineData("used_memory_dataset:500", "facts_disk_free_bytes:999", WaitReason.NoRoom)]
    public void No_copy_begins_on_a_spare_that_is_older_or_too_small(string ofCopies, string ofSpares, WaitReason reason)
    {
        _cluster.Nodes.ForEach(node => node.Info = node.HasData ? ofCopies : ofSpares);
        _cluster.Power("c", isUp: false);
        AssertWaits(reason, _cluster.Pass(Delay));
        Assert.Empty(_cluster.Actions);
    }

    [Theory]
    [InlineData("", "hexad_version:0.7.0")]
    [InlineData("used_memory:1000\nmaxmemory:1000", "maxmemory:1000")]
    public void A_repair_goes_on_during_an_upgrade_and_in_a_full_cache(string ofCopies, string ofSpares)
    {
        _cluster.Nodes.ForEach(node => node.Info = node.HasData ? ofCopies : ofSpares);
        _cluster.Power("c", isUp: false);
        _cluster.Pass(Delay);
        Assert.Equal(["ab", "ab", "ab"], _cluster.Shards);
    }

    [Theory]
    [InlineData("hexad_version:0.7.0", WaitReason.Update)]
    [InlineData("rdb_bgsave_in_progress:1", WaitReason.Snapshot)]
    [InlineData("standby_state:importing", WaitReason.Transfer)]
    [InlineData("standby_state:copying", WaitReason.Transfer)]
    [InlineData("standby_state:sealed", WaitReason.Transfer)]
    [InlineData("used_memory:900\nused_memory_dataset:900\nmaxmemory:1000\nmaxmemory_policy:allkeys-lru", WaitReason.NoRoom)]
    [InlineData("used_memory_dataset:900\nfacts_disk_free_bytes:900", WaitReason.NoRoom)]
    public void A_drain_waits_for_an_upgrade_a_snapshot_a_transfer_and_room(string ofCopies, WaitReason reason)
    {
        _cluster = new ModelCluster("abcd", "ab bc cd da");
        _cluster.Nodes.ForEach(node => node.Info = node.HasData ? ofCopies : "");
        _cluster.Set("a", MachineState.Draining);
        AssertWaits(reason, _cluster.Pass(Delay));
        Assert.Empty(_cluster.Actions);
        _cluster.Nodes.ForEach(static node => node.Info = "");
        AssertEven(_cluster.Settle(), shards: 3);
        Assert.Equal((3, 9), (_cluster.Goal.Machines.Count, _cluster.Living.Count()));
    }

    [Fact]
    public void A_step_that_a_reader_holds_up_backs_off_and_blocks_no_repair()
    {
        _cluster = new ModelCluster("abcd", "abc cd");
        _cluster.Nodes.ForEach(static node => node.Info = node.HasData ? "changes_enabled:1\nfacts_version:1" : "");
        _cluster.Fails = static order => order.Arguments.Contains("READERS");
        Assert.InRange(Enumerable.Range(0, 70).Count(_ => _cluster.Round() is Step), 6, 9);
        Decision waiting = _cluster.Settle();
        AssertWaits(WaitReason.Readers, waiting);
        Assert.DoesNotContain("failed", ((Wait)waiting).Text, StringComparison.Ordinal);
        _cluster.Power("d", isUp: false);
        _cluster.Pass(Delay);
        Assert.Contains("abc", _cluster.Shards);
        Assert.All(_cluster.Shards, static shard => Assert.True(shard.Length > 1));
    }

    [Fact]
    public void A_step_that_keeps_failing_is_reported_during_attempts_and_other_waits_until_it_succeeds()
    {
        _cluster.Add("d");
        _cluster.Power("c", isUp: false);
        _cluster.Fails = static order => order.Kind == OrderKind.Meet;
        _cluster.Round();
        _cluster.Round();
        Assert.Empty(_cluster.Failure);
        AssertWaits(WaitReason.SilentNode, _cluster.Settle());
        for (int round = 0; round < 20; round++)
        {
            _cluster.Round();
            Assert.Equal("Join d:1, d:2, d:3 to the cluster. refused", _cluster.Failure);
        }

        _cluster.Fails = static _ => false;
        _cluster.Pass(60_000);
        Assert.Empty(_cluster.Failure);
    }

    [Fact]
    public void Slots_and_members_stay_as_an_operator_has_arranged_them_in_a_pause()
    {
        _cluster = new ModelCluster("abcd", "ab cd");
        _cluster.Goal = _cluster.Goal.Without(["c:3", "d:1", "d:2", "d:3"]);
        for (int slot = 0; slot < 4000; slot++) _cluster.Nodes[0].Slots.Remove(slot);
        _cluster.Nodes[6].Slots.AddRange(0, 3999);
        Assert.IsType<Done>(_cluster.Settle());
        Assert.Empty(_cluster.Actions);
        Assert.Equal(12, _cluster.Goal.Addresses.Count());
    }

    [Theory]
    [InlineData("", false, 700, null)]
    [InlineData("", false, 800, "MB fit")]
    [InlineData("", true, 0, "is not lost")]
    [InlineData("a", false, 0, "drain a as lost")]
    [InlineData("c", false, 0, "drain c as lost")]
    [InlineData("a", true, 800, null)]
    [InlineData("ba", true, 0, "recover")]
    public void A_drain_is_refused_if_it_could_not_end(string silent, bool isLost, int usedBytes, string? refusal)
    {
        _cluster = new ModelCluster("abcd", "ab bc cd da");
        _cluster.Nodes.ForEach(node => node.Info = $"maxmemory:1000\nused_memory:{usedBytes}");
        foreach (char machine in silent) _cluster.Power($"{machine}", isUp: false);
        var state = new ManagedState(_cluster.Goal, ManagerStatus.Of(new Done(""), 0), _cluster.Observe().Cluster);
        Assert.Equal(3800, state.CapacityBytes);
        Assert.Contains(refusal ?? "accepted", state.WhyStays(_cluster.Goal.Machines[0], isLost, CommandText.Plain) ?? "accepted");
    }

    [Fact]
    public void A_goal_is_read_as_it_was_stored_and_a_damaged_one_is_none()
    {
        ClusterGoal goal = _cluster.Goal.With(new ManagedMachine("rack 1\n", ["::1:7000"]) { State = MachineState.Draining });
        goal = goal with { ToolPauseUntilUnixMs = 8, SlotHolds = [SlotLease.Until(9), new SlotLease(10, 7)], FormerShards = 4 };
        string text = (goal with { Replicas = 2, KeepsSpares = false, DelayMs = 5000, PausedUntilUnixMs = 7 }).Encode();
        Assert.Equal(text, ClusterGoal.Parse(text)!.Encode());
        Assert.All((string[])["replicas -1", "delay 0", "machine z Active a:1", "machine z Active"],
            line => Assert.Null(ClusterGoal.Parse($"{text}\n{line}")));
    }

    /// <summary>HEXAD_MANAGER_LAYOUTS sets their number.</summary>
    [Fact]
    [Trait("length", "long")]
    public void From_random_layouts_with_silent_joining_and_draining_machines_the_manager_ends_with_all_copies_that_fit()
    {
        HashSet<WaitReason?> outcomes = [];
        int count = (int?)InfoFields.NumberIn(Environment.GetEnvironmentVariable("HEXAD_MANAGER_LAYOUTS")) ?? 80;
        Assert.All(Enumerable.Range(0, count), seed =>
        {
            Disturb(new Random(seed));
            Decision end = _cluster.Pass(Delay);
            outcomes.Add((end as Wait)?.Reason);
            (int shards, int size) = (_cluster.Nodes.Count(static node => node.Slots.Count > 0), _cluster.Goal.Replicas + 1);
            ModelNode[] staying = [.. _cluster.Living.Where(node => _cluster.Goal.Find(node.Machine)!.Stays)];
            if (_cluster.Nodes.Exists(static node => node is { IsUp: false, Slots.Count: > 0 })) AssertWaits(WaitReason.LostData, end);
            else if (staying.Length < shards * size) AssertWaits(WaitReason.NoSpare, end);
            else Assert.All(_cluster.Shards, shard => Assert.Equal(size, shard.Length));
            if (end is Wait { Reason: WaitReason.NoSpare } && _cluster.Shards.Any(shard => shard.Length < size))
                Assert.All(staying, static node => Assert.True(node.HasData));

            foreach (ManagedMachine machine in _cluster.Goal.Machines) _cluster.Power(machine.Name, isUp: true);
            AssertEven(_cluster.Pass(Delay), _cluster.Shards.Length);
            Assert.All(_cluster.Goal.Machines, static machine => Assert.Equal(MachineState.Active, machine.State));
        });
        Assert.Superset(new HashSet<WaitReason?> { null, WaitReason.LostData, WaitReason.NoSpare }, outcomes);
    }

    private static void AssertWaits(WaitReason reason, Decision decision) =>
        Assert.True((decision as Wait)?.Reason == reason, $"{decision}");

    /// <summary>Draws a layout with missing, surplus and crowded copies. Then events interrupt the manager's work.</summary>
    private void Disturb(Random random)
    {
        (string machines, int replicas, int nodeCount) = ("abcde"[..random.Next(3, 6)], random.Next(3), random.Next(2, 4));
        char[] places = [.. machines.SelectMany(machine => Enumerable.Repeat(machine, nodeCount))];
        random.Shuffle(places);
        string[] shards = new string[Math.Max(1, ((places.Length - nodeCount) / (replicas + 1)) - random.Next(2))];
        foreach ((int index, char machine) in places[..^random.Next(nodeCount + 1)].Index())
            shards[index < shards.Length ? index : random.Next(shards.Length)] += machine;
        _cluster = new ModelCluster(machines, string.Join(' ', shards), replicas, nodeCount);
        foreach (char fresh in "xyz")
        {
            ManagedMachine[] staying = [.. _cluster.Goal.Machines.Where(static machine => machine.Stays)];
            string drawn = staying[random.Next(staying.Length)].Name;
            switch (random.Next(5))
            {
                case 0: _cluster.Add($"{fresh}", nodeCount: nodeCount); break;
                case 1 when staying.Length > ClusterGoal.FewestMachines: _cluster.Set(drawn, MachineState.Draining); break;
                case 2 or 3 when _cluster.Living.Count() > 2 * nodeCount: _cluster.Power(drawn, isUp: false); break;
                default: _cluster.ReplaceManager(); break;
            }

            if (random.Next(4) == 0) _cluster.Pass(Delay);
            for (int rounds = random.Next(12); rounds > 0; rounds--) _cluster.Round();
        }
    }

    /// <summary>Each shard has its copies on different machines, and no machine has two copies or primaries more than it needs.</summary>
    private void AssertEven(Decision end, int shards)
    {
        Assert.True(end is Done, $"{end}");
        int size = _cluster.Goal.Replicas + 1;
        Assert.Equal(Enumerable.Repeat((size, size), shards),
            _cluster.Shards.Select(static shard => (shard.Length, shard.Distinct().Count())));
        int[] copies = [.. _cluster.Living.GroupBy(static node => node.Machine).Select(static all => all.Count(node => node.HasData))];
        Assert.InRange(copies.Max() - copies.Min(), 0, 1);
        ILookup<string, ModelNode> primaries = _cluster.Living.Where(static node => node.Slots.Count > 0).ToLookup(node => node.Machine);
        Assert.DoesNotContain(_cluster.Living,
            node => node.Primary is { } primary && primaries[primary.Machine].Count() > primaries[node.Machine].Count() + 1);
    }
}

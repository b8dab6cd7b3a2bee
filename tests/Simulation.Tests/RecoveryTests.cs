using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Control;
using Hexad.Options;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>The decision of <c>recover</c>, played on whole nodes. Each test takes the way out, and counts the data.</summary>
public sealed class RecoveryTests
{
    private static readonly ClusterPlan OneShard = new() { Primaries = 1, ReplicasEach = 2, Log = AppendFsync.EverySecond };

    [Fact]
    public void A_healthy_cluster_needs_nothing()
    {
        using var scene = new DurableScene(new ClusterPlan());
        Assert.Empty(Look(scene).Incidents);
    }

    [Fact]
    public void A_stopped_shard_goes_on_with_the_member_that_has_most()
    {
        using var scene = new DurableScene(OneShard);
        Write(scene, 0, 0, 10);
        scene.World.RunFor(2 * Second);
        scene.Kill(2);
        Write(scene, 0, 10, 30);
        scene.Kill(0, 1);
        scene.Start(1, 2);
        RecoveryPlan plan = AwaitOrders(scene);
        Assert.Equal([Address(scene, 0)], plan.MustBeStopped);
        Assert.Contains($"Start {Address(scene, 0)}", plan.Incidents[0].Ways[0].Action, StringComparison.Ordinal);
        Recover(scene);
        Assert.Equal(30, Count(scene, 1, 30));
        Assert.Equal("", scene.Status(1, "kept_file"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_that_returns_after_a_takeover_saves_its_data_before_it_copies(bool isDiskFull)
    {
        using var scene = new DurableScene(OneShard with { Log = AppendFsync.Always });
        Write(scene, 0, 0, 10);
        scene.Kill(2);
        Write(scene, 0, 10, 30);
        scene.Kill(0, 1);
        scene.Start(2);
        Recover(scene);
        Assert.Equal(10, Count(scene, 2, 30));
        scene.Start(0);
        if (isDiskFull)
        {
            scene[0].Machine.Disk.CapacityBytes = scene[0].Machine.Disk.UsedBytes + 500;
            scene.World.RunFor(8 * Second);
            Assert.Contains("keys=30", scene.Ask(0, "INFO", "keyspace"), StringComparison.Ordinal);
            scene[0].Machine.Disk.CapacityBytes = long.MaxValue;
        }

        scene.AwaitStatus(0, "state", "in-sync", 40 * Second);
        Assert.Contains("keys=10", scene.Ask(0, "INFO", "keyspace"), StringComparison.Ordinal);
        string kept = scene.File(0, scene.Status(0, "kept_file"))!;
        Assert.Equal(30, Keys(0, 30).Count(key => kept.Contains(key, StringComparison.Ordinal)));
    }

    // Without the old copy, the primary only has a write that was never committed. A replica learns of commits from heartbeats.
    [Theory]
    [InlineData(0, 3, true)]
    [InlineData(0, 3, false)]
    [InlineData(3, 0, true)]
    [InlineData(3, 0, false)]
    public void A_member_keeps_the_committed_writes_that_one_from_an_old_copy_was_elected_without(int keeper, int elected, bool isOldCopy)
    {
        using var scene = new DurableScene(new ClusterPlan { Log = AppendFsync.Always });
        Disk disk = scene[elected].Machine.Disk;
        Write(scene, 0, 0, 10);
        scene.World.RunFor(2 * Second);
        (string Path, byte[] Bytes)[] copy = [.. ((string[])[scene[elected].Folder, scene[elected].Folder + "/appendonlydir"])
            .SelectMany(folder => disk.List(folder).Select(name => $"{folder}/{name}")).Where(path => disk.Peek(path) is not null)
            .Select(path => (path, disk.Peek(path)!))];
        Write(scene, 0, 10, 30);
        scene.World.RunFor(15 * Second);
        scene[3].Process!.Pause();
        scene.Send(0, "SET", Key, "uncommitted");
        scene.World.RunFor(Second / 10);
        scene.Kill(0, 3);
        foreach ((string path, byte[] bytes) in isOldCopy ? copy : []) disk.Place(path, bytes);
        scene.Start(elected);
        scene.AwaitStatus(elected, "state", "primary", 20 * Second);
        Write(scene, elected, 100, 200);
        scene.Start(keeper);
        scene.AwaitStatus(keeper, "state", "in-sync", 40 * Second);

        string kept = scene.File(keeper, scene.Status(keeper, "kept_file")) ?? "";
        Assert.Equal(isOldCopy ? (10, 30) : (30, 0),
            (Count(scene, elected, 30), Keys(0, 30).Count(key => kept.Contains(key, StringComparison.Ordinal))));
        Assert.Equal(isOldCopy ? [IncidentKind.KeptFile] : [], Look(scene).Incidents.Select(static incident => incident.Kind));
    }

    [Fact]
    public void A_new_node_with_a_function_library_keeps_no_file_after_a_takeover()
    {
        using var scene = new DurableScene(OneShard);
        Write(scene, 0, 0, 10);
        scene.Kill(2);
        Assert.Equal("OK", scene.Ask(1, "CLUSTER", "FAILOVER", "TAKEOVER"));
        scene.AwaitStatus(1, "state", "primary");
        scene[2].Folder += "-new";
        scene.Start(2);
        string library = "#!lua name=l\nredis.register_function('f', function() return 1 end)";
        scene.Await(() => scene.Ask(2, "FUNCTION", "LOAD", library) == "l", 5 * Second, "the library");
        Assert.Equal("OK", scene.Ask(2, "CLUSTER", "MEET", scene[1].Machine.Address, $"{scene[1].Port}"));
        scene.Await(() => scene.Ask(2, "CLUSTER", "REPLICATE", scene.Id(1)) == "OK", 10 * Second, "the new node knows its primary");
        scene.AwaitStatus(2, "state", "in-sync", 40 * Second);
        Assert.Equal("", scene.Status(2, "kept_file"));
    }

    [Fact]
    public void A_shard_that_returns_after_its_slots_were_given_away_is_not_taken_over_and_keeps_its_keys()
    {
        using var scene = new DurableScene(new ClusterPlan { Log = AppendFsync.EverySecond });
        Write(scene, 0, 0, 10);
        scene.World.RunFor(2 * Second);
        scene.Kill(0, 3);
        Recover(scene);
        scene.Start(0, 3);
        scene.AwaitStatus(0, "state", "stopped");
        scene.World.RunFor(2 * Second);
        RecoveryPlan plan = Look(scene);
        Assert.Equal(IncidentKind.ReturnedShard, Assert.Single(plan.Incidents).Kind);
        Assert.Equal([OrderKind.Fetch, OrderKind.Restore, OrderKind.Stop, OrderKind.Remove, OrderKind.Stop, OrderKind.Remove],
            plan.Orders.Select(static order => order.Kind));
        Assert.Contains("keys=10", scene.Ask(0, "INFO", "keyspace"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_move_to_a_shard_that_is_lost_is_abandoned_and_the_other_keys_stay()
    {
        using var scene = new DurableScene(new ClusterPlan());
        Write(scene, 0, 0, 10);
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", scene.Id(1)));
        for (int steps = 0; scene[0].Shards!.Leading!.Moves.IsEmpty; steps++)
        {
            Assert.True(steps < 100_000, "The move was never open.");
            scene.World.RunFor(50);
        }

        scene.Kill(1, 4);
        Assert.Equal(IncidentKind.OpenMove, AwaitOrders(scene).Incidents[0].Kind);
        Recover(scene);
        Assert.Equal((10, "0"), (Count(scene, 0, 10), scene.Status(0, "open_moves")));
        Assert.Contains("cluster_slots_ok:16384", scene.Ask(0, "CLUSTER", "INFO"), StringComparison.Ordinal);
    }

    [Fact]
    public void Nothing_is_taken_over_while_a_node_hears_the_primary_that_the_operator_cannot_reach()
    {
        using var scene = new DurableScene(new ClusterPlan());
        foreach (int[] unreachable in (int[][])[[0], [0, 3]])
        {
            RecoveryPlan plan = Look(scene, unreachable);
            Assert.Empty(plan.Orders);
            Assert.Contains("still hears", plan.Incidents[0].Refusal, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_primary_without_voters_chooses_new_ones_and_loses_nothing()
    {
        using var scene = new DurableScene(new ClusterPlan { Primaries = 1, ReplicasEach = 2 });
        scene.Kill(1);
        Write(scene, 0, 0, 10);
        scene.Kill(2);
        Assert.Equal(IncidentKind.LostVoters, AwaitOrders(scene).Incidents[0].Kind);
        Recover(scene);
        Write(scene, 0, 10, 20);
        Assert.Equal(20, Count(scene, 0, 20));
    }

    [Fact]
    public void The_slots_of_a_lost_shard_go_to_the_others_also_after_an_interruption()
    {
        using var scene = new DurableScene(new ClusterPlan());
        Assert.Equal("OK", scene.Ask(2, "SET", "foo", "kept"));
        scene.Kill(0, 3);
        RecoveryPlan plan = AwaitOrders(scene);
        Assert.Equal((IncidentKind.LostShard, 2, 2), (plan.Incidents[0].Kind, plan.Orders.Count, plan.MustBeStopped.Count));
        Assert.Equal("OK", Send(scene, plan.Orders[0]));
        Recover(scene);
        scene.Await(() => scene.Ask(1, "SET", Key, "new") == "OK" || scene.Ask(2, "SET", Key, "new") == "OK", 5 * Second, "a write");
        Assert.Equal("kept", scene.Ask(2, "GET", "foo"));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    [InlineData(2, true)]
    public void Elections_work_again_after_most_of_their_voters_were_lost(int shards, bool isDurable)
    {
        using var scene = new DurableScene(new ClusterPlan { Primaries = shards, ReplicasEach = 2 }, switchesOn: isDurable);
        int[] seats = [.. Enumerable.Range(0, 3 * shards)];
        string[] ids = [.. seats.Select(scene.Id)];
        string[] Voters(int seat) => ObservedNode.Of("", scene.Ask(seat, "CLUSTER", "INFO"), scene.Ask(seat, "CLUSTER", "NODES"))!.Voters;
        scene.Await(() => seats.All(seat => Voters(seat).Length == (2 * shards) + 1), 60 * Second, "the list");
        int[] lost = shards == 1 ? [0, 1] : [.. seats.GroupBy(seat => scene.Ask(seat, "CLUSTER", "MYSHARDID"))
            .First(shard => shard.All(seat => Voters(0).Contains(ids[seat])))];
        int[] left = [.. seats.Except(lost)];
        scene.World.RunFor(Second);
        scene.Kill(lost);
        scene.World.RunFor(Second);
        Recover(scene);
        scene.Await(() => Voters(left[0]).Length == (shards == 1 ? 0 : 3), 60 * Second, "another list");
        if (isDurable) Assert.Equal("OK", scene.Ask(left[0], "CLUSTER", "DURABILITY", "OFF"));
        scene.World.RunFor(6 * Second);
        Assert.Equal("OK", scene.Ask(left[0], "SET", Key, "new"));
        if (shards == 1) return;
        scene.World.RunFor(Second);
        scene.Kill(left[0]);
        scene.AwaitValue("new", 10 * Second, left[1..]);
    }

    [Fact]
    public void A_replica_that_may_not_fail_over_is_elected_without_a_takeover()
    {
        using var scene = new DurableScene(new ClusterPlan());
        Assert.Equal("OK", scene.Ask(3, "CONFIG", "SET", "cluster-replica-no-failover", "yes"));
        Write(scene, 0, 0, 10);
        scene.Kill(0);
        Recover(scene);
        Assert.Equal((10, "0"), (Count(scene, 3, 10), scene.Status(3, "takeover_time")));
    }

    [Fact]
    public void An_asynchronous_shard_goes_on_with_its_replica()
    {
        using var scene = new DurableScene(new ClusterPlan(), switchesOn: false);
        Assert.Equal("OK", scene.Ask(3, "CONFIG", "SET", "cluster-replica-no-failover", "yes"));
        Write(scene, 0, 0, 10);
        scene.Await(() => scene.Ask(3, "INFO", "keyspace").Contains("keys=10", StringComparison.Ordinal), 10 * Second, "the copy");
        scene.Kill(0);
        Recover(scene);
        scene.Await(() => Count(scene, 3, 10) == 10, 10 * Second, "the replica serves all keys");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_primary_with_a_full_disk_hands_over_and_no_write_is_lost(bool isDurable)
    {
        using var scene = new DurableScene(OneShard, switchesOn: isDurable);
        // A durable shard would hand over by itself, until its primary has heard of this.
        for (int seat = 1; seat <= 2; seat++) scene.Ask(seat, "CONFIG", "SET", "cluster-replica-no-failover", "yes");
        scene.World.RunFor(2 * Second);
        Write(scene, 0, 0, 10);
        scene[0].Machine.Disk.CapacityBytes = 0;
        scene.Await(() => scene.Ask(0, "SET", Key, new string('x', 50_000)) != "OK", 10 * Second, "a refusal");
        RecoveryPlan plan = AwaitOrders(scene);
        Assert.Equal((IncidentKind.CannotStore, "OK"), (plan.Incidents[0].Kind, Send(scene, Assert.Single(plan.Orders))));
        int heir = plan.Orders[0].Address == Address(scene, 1) ? 1 : 2;
        scene.Await(() => scene.Ask(heir, "SET", Key, "new") == "OK", 10 * Second, "a write");
        Assert.Equal(10, Count(scene, heir, 10));
        scene[0].Machine.Disk.CapacityBytes = long.MaxValue;
        Recover(scene);
    }

    [Fact]
    public void A_shard_whose_copies_are_all_damaged_goes_on_with_the_one_that_is_loaded_regardless()
    {
        using var scene = new DurableScene(OneShard with { Log = AppendFsync.Always });
        Write(scene, 0, 0, 10);
        scene.Kill(0, 1, 2);
        foreach (NodeSeat seat in scene.Cluster.Seats)
        {
            string folder = $"{seat.Folder}/appendonlydir";
            string name = seat.Machine.Disk.List(folder).Single(static each => each.EndsWith(".incr.aof", StringComparison.Ordinal));
            DiskFile log = seat.Machine.Disk.Find($"{folder}/{name}")!;
            log.Content[log.Bytes.LastIndexOf("}9"u8)] ^= 1;
            seat.DamagedFiles = DamagedFiles.Wait;
        }

        bool Advises(string text) => Look(scene).Incidents.Any(each => each.Refusal?.Contains(text, StringComparison.Ordinal) == true);
        scene.Start(0, 1, 2);
        scene.Await(() => Advises("--damaged-files load"), 20 * Second, "recover names the way");
        Assert.Empty(Look(scene).Orders);
        scene.Kill(1);
        scene[1].DamagedFiles = DamagedFiles.Load;
        scene.Start(1);
        scene.Await(() => Advises($"from {Address(scene, 1)}"), 20 * Second, "recover names the member");
        Assert.Equal("OK", Send(scene, Assert.Single(RecoveryPlan.Of(Observe(scene), chosen: Address(scene, 1)).Orders)));
        scene.Await(() => scene[0].Shards!.IsServedWithoutThisNode, 10 * Second, "the shard serves");
        Assert.Equal(10, Count(scene, 1, 10));
    }

    private static string Address(DurableScene scene, int seat) => $"{scene[seat].Machine.Address}:{scene[seat].Port}";

    private static RecoveryPlan Look(DurableScene scene, params int[] unreachable) => RecoveryPlan.Of(Observe(scene, unreachable));

    private static ObservedNode[] Observe(DurableScene scene, params int[] unreachable) =>
    [
        .. Enumerable.Range(0, scene.Cluster.Seats.Count).Except(unreachable).Select(seat =>
            ObservedNode.Of(Address(scene, seat), scene.Ask(seat, "INFO", "everything"), scene.Ask(seat, "CLUSTER", "NODES")))
            .OfType<ObservedNode>(),
    ];

    private static RecoveryPlan AwaitOrders(DurableScene scene)
    {
        RecoveryPlan plan = null!;
        scene.Await(() => (plan = Look(scene)).Orders.Count > 0, 20 * Second, "recover has orders");
        return plan;
    }

    private static string Send(DurableScene scene, Order order) =>
        scene.Ask(Enumerable.Range(0, scene.Cluster.Seats.Count).First(seat => Address(scene, seat) == order.Address),
            [.. order.Arguments]);

    private static void Recover(DurableScene scene) => scene.Await(() =>
    {
        RecoveryPlan plan = Look(scene);
        foreach (Order order in plan.Orders) Assert.Equal("OK", Send(scene, order));
        if (plan.Orders.Count > 0) scene.World.RunFor(Second);
        return !plan.Incidents.Any(static incident => incident.IsFault);
    }, 20 * Second, "nothing is left to recover");

    private static IEnumerable<string> Keys(int from, int to) => Enumerable.Range(from, to - from).Select(static i => $"{{{Key}}}{i}");

    private static void Write(DurableScene scene, int seat, int from, int to)
    {
        foreach (string key in Keys(from, to)) Assert.Equal("OK", scene.Ask(seat, "SET", key, key));
    }

    private static int Count(DurableScene scene, int seat, int written) =>
        Keys(0, written).Count(key => scene.Ask(seat, "GET", key) == key);
}

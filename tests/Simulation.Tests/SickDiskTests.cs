using System;
using System.Collections.Generic;
using Hexad.Options;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>Members of a durable shard whose disks are full, fail or stall. Each has a machine of its own. All times are virtual.</summary>
public sealed class SickDiskTests
{
    private const int Stalled = 1_000_000;
    private static readonly ClusterPlan Three = new() { Primaries = 1, ReplicasEach = 2, Log = AppendFsync.EverySecond };

    [Theory]
    [InlineData(AppendFsync.Always)]
    [InlineData(AppendFsync.EverySecond)]
    [InlineData(AppendFsync.No)]
    public void A_primary_whose_log_hangs_is_replaced_and_redirects_its_clients(AppendFsync policy)
    {
        using var scene = new DurableScene(Three with { Log = policy });
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "kept"));
        DiskOf(scene, 0).Slowness = Stalled;
        List<string> waiting = scene.Send(0, "SET", "other", "1");
        int successor = scene.AwaitValue("kept", 2_600_000, 1, 2);
        // Only with "always" does the commit offset wait for the log.
        Assert.StartsWith(policy == AppendFsync.Always ? "UNCOMMITTED" : "OK", Assert.Single(waiting));
        Assert.Equal("1", scene.Ask(successor, "GET", "other"));
        scene.Await(() => scene.Ask(0, "GET", Key).StartsWith("MOVED", StringComparison.Ordinal), 100_000, "a redirection");
        Assert.Equal(["stalled", "0"], [scene.Status(0, "storage"), scene.Status(0, "removals")]);
        AssertReturns(scene, 0);
    }

    [Theory]
    [InlineData(AppendFsync.Always, "full")]
    [InlineData(AppendFsync.EverySecond, "full")]
    [InlineData(AppendFsync.Always, "failing")]
    [InlineData(AppendFsync.EverySecond, "failing")]
    [InlineData(null, "snapshot-failed")]
    public void A_primary_that_cannot_store_warns_hands_over_and_returns(AppendFsync? policy, string fault)
    {
        using var scene = new DurableScene(Three with { Log = policy });
        var log = new List<string>();
        scene.World.LogSink += (_, _, _, line) => log.Add(line);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "kept"));
        if (fault == "failing") DiskOf(scene, 0).SyncErrorPermille = 1000;
        else DiskOf(scene, 0).CapacityBytes = 0;
        if (policy is null) scene.Ask(0, "BGSAVE");
        WriteUntilSick(scene, 0);
        int successor = scene.AwaitValue("kept", Second, 1, 2);
        Assert.Equal("OK", scene.Ask(successor, "SET", Key, "new"));
        scene.World.RunFor(3 * Second);
        Assert.Equal(fault, scene.Status(0, "storage"));
        Assert.NotEmpty(scene.Status(0, "storage_error"));
        Assert.Contains("cannot-store", scene.Status(0, "warnings").Split(','));
        Assert.Contains("replica-cannot-store", scene.Status(successor, "warnings").Split(','));
        Assert.Equal(scene.Id(0), scene.Status(successor, "cannot_store"));
        Assert.Contains(log, line => line.Contains("cannot store: ", StringComparison.Ordinal));
        AssertReturns(scene, 0);
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "FAILOVER"));
        scene.AwaitValue("new", Second, 0);
    }

    [Fact]
    public void No_third_member_overtakes_the_one_that_a_primary_hands_over_to()
    {
        using var scene = new DurableScene(Three with { Log = AppendFsync.Always });
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "kept"));
        for (int turn = 1; turn <= 60; turn++)
        {
            scene.World.RunFor(Second / 4);
            scene.AwaitStatus(turn % 3, "state", "in-sync", 10 * Second);
            Assert.Equal("OK", scene.Ask(turn % 3, "CLUSTER", "FAILOVER"));
            scene.AwaitValue("kept", Second, turn % 3);
        }
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(1, true)]
    [InlineData(2, true)]
    public void Neither_an_election_nor_a_hand_over_picks_the_replica_with_a_full_disk(int sick, bool shutsDown)
    {
        using var scene = new DurableScene(Three);
        DiskOf(scene, sick).CapacityBytes = 0;
        WriteUntilSick(scene, sick);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "kept"));
        Assert.Equal("in-sync", scene.Status(sick, "state"));
        Assert.Contains("cannot store", scene.Ask(sick, "CLUSTER", "FAILOVER"));
        Assert.Contains("cannot store", scene.Ask(sick, "CLUSTER", "FAILOVER", "FORCE"));
        if (shutsDown) scene.Send(0, "SHUTDOWN");
        else scene.Kill(0);
        scene.AwaitValue("kept", Second, 3 - sick);
        Assert.Equal("OK", scene.Ask(3 - sick, "SET", Key, "new"));
        Assert.Equal("0", scene.Status(sick, "elections"));
    }

    [Fact]
    public void A_replica_with_a_full_disk_is_the_last_resort_and_gives_the_shard_back()
    {
        using var scene = new DurableScene(new ClusterPlan { Log = AppendFsync.EverySecond, Machines = 6 });
        DiskOf(scene, 3).CapacityBytes = 0;
        WriteUntilSick(scene, 3);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "kept"));
        scene.Kill(0);
        scene.AwaitValue("kept", Second, 3);
        Assert.StartsWith("MISCONF", scene.Ask(3, "SET", Key, "refused"));
        scene.Start(0);
        scene.AwaitValue("kept", 10 * Second, 0);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "new"));
    }

    [Fact]
    public void A_replica_that_could_not_even_serve_reads_waits_for_the_member_that_can()
    {
        using var scene = new DurableScene(new ClusterPlan { Log = AppendFsync.Always, Machines = 6 });
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "kept"));
        DiskOf(scene, 3).CapacityBytes = 0;
        scene.Send(0, "EVAL", "redis.call('set', KEYS[1], string.rep('x', 1100000))", "1", $"{{{Key}}}large");
        scene.AwaitStatus(3, "storage", "full", Second);
        scene.Kill(0);
        scene.AwaitStatus(3, "state", "stopped");
        Assert.Contains("No space left", scene.Status(3, "stop_reason"));
        Assert.Equal(scene.Id(3), scene.Status(3, "cannot_store"));
        scene.Start(0);
        scene.AwaitValue("kept", 5 * Second, 0);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "new"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_rewrite_on_full_disks_holds_up_no_read_and_follows_when_there_is_space(bool refusesWrites)
    {
        using var scene = new DurableScene(Three with { Log = AppendFsync.Always });
        Assert.Equal(["OK", "OK"], [scene.Ask(0, "SET", Key, "kept"), scene.Ask(0, "SET", "other", "kept")]);
        for (int seat = 0; seat < 3; seat++) DiskOf(scene, seat).CapacityBytes = 0;
        if (refusesWrites) WriteUntilSick(scene, 0);
        scene.World.RunFor(12 * Second);
        int primary = refusesWrites ? 0 : scene.AwaitValue("kept", Second, 0, 1, 2);
        for (int seat = 0; seat < 3; seat++) scene.Send(seat, "BGREWRITEAOF");
        for (int i = 0; i < 15; i++)
        {
            scene.World.RunFor(Second);
            Assert.Equal("kept", scene.Ask(primary, "GET", "other"));
            // The last write is in the slot of this key, and on no disk.
            Assert.StartsWith(refusesWrites ? "UNCOMMITTED" : "kept", scene.Ask(primary, "GET", Key));
        }

        Assert.Contains("aof_last_bgrewrite_status:err", scene.Ask(primary, "INFO", "persistence"));
        for (int seat = 0; seat < 3; seat++) DiskOf(scene, seat).CapacityBytes = long.MaxValue;
        scene.World.RunFor(70 * Second);
        for (int seat = 0; seat < 3; seat++) Assert.Contains("aof_last_bgrewrite_status:ok", scene.Ask(seat, "INFO", "persistence"));
        scene.AwaitValue("kept", Second, 0, 1, 2);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void After_a_write_that_fits_on_no_disk_the_first_member_with_space_serves_all_keys(int healed)
    {
        using var scene = new DurableScene(Three with { Log = AppendFsync.Always });
        Assert.Equal(["OK", "OK"], [scene.Ask(0, "SET", Key, "kept"), scene.Ask(0, "SET", "other", "kept")]);
        for (int seat = 0; seat < 3; seat++) DiskOf(scene, seat).CapacityBytes = 0;
        WriteUntilSick(scene, 0);
        scene.Await(() => scene.Ask(0, "GET", "other") == "kept", 2 * Second, "another slot is served");
        Assert.StartsWith("UNCOMMITTED", scene.Ask(0, "DBSIZE"));
        Assert.StartsWith("MISCONF", scene.Ask(0, "SET", Key, "refused"));
        Heal(scene, healed);
        scene.AwaitValue("kept", 40 * Second, healed);
        Assert.StartsWith("LOADING", scene.Ask(healed, "SET", Key, "new"));
        Heal(scene, 1);
        scene.Await(() => scene.Ask(healed, "SET", Key, "new") == "OK", 40 * Second, "a second member has space");
    }

    [Fact]
    public void While_all_disks_are_full_the_primary_stays_and_the_first_member_with_space_takes_over()
    {
        using var scene = new DurableScene(Three);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "kept"));
        for (int seat = 0; seat < 3; seat++) DiskOf(scene, seat).CapacityBytes = 0;
        for (int seat = 2; seat >= 0; seat--)
        {
            // The rewrite begins a file for which no space is reserved.
            scene.Ask(seat, "BGREWRITEAOF");
            scene.AwaitStatus(seat, "storage", "full");
        }

        scene.World.RunFor(20 * Second);
        Assert.Equal(["1", "3", "kept"], [scene.Status(0, "term"), scene.Status(0, "copies"), scene.Ask(0, "GET", Key)]);
        Heal(scene, 2);
        scene.Await(() => scene.Ask(2, "SET", Key, "new") == "OK", 40 * Second, "the healthy member serves");
        Assert.Equal("2", scene.Status(2, "term"));
    }

    [Fact]
    public void A_primary_does_not_hand_over_to_an_idle_replica_whose_disk_has_stalled_too()
    {
        using var scene = new DurableScene(Three);
        for (int seat = 0; seat < 3; seat++) DiskOf(scene, seat).Slowness = Stalled;
        List<string> waiting = scene.Send(0, "SET", Key, "1");
        scene.World.RunFor(4 * Second);
        for (int seat = 0; seat < 3; seat++) Heal(scene, seat);
        scene.World.RunFor(10 * Second);
        Assert.Equal(["OK", "1"], [Assert.Single(waiting), scene.Status(0, "term")]);
    }

    [Theory]
    [InlineData(true, 800)]
    [InlineData(false, 2400)]
    public void A_sick_replica_holds_writes_up_once_and_returns(bool fails, int mostMs)
    {
        using var scene = new DurableScene(Three with { Log = AppendFsync.Always });
        if (fails) DiskOf(scene, 1).SyncErrorPermille = 1000;
        else DiskOf(scene, 1).Slowness = Stalled;
        Assert.InRange(scene.Await(() => scene.Ask(0, "SET", Key, "1") == "OK", 0, "a write"), 400, mostMs);
        for (int i = 0; i < 40; i++)
        {
            Assert.InRange(scene.Await(() => scene.Ask(0, "SET", Key, "1") == "OK", 0, "a write"), 0, 350);
            scene.World.RunFor(Second / 4);
        }

        AssertReturns(scene, 1);
        Assert.Equal(["1", "1"], [scene.Status(0, "term"), scene.Status(0, "removals")]);
    }

    [Fact]
    public void A_replica_whose_manifest_and_log_have_both_found_no_space_returns()
    {
        using var scene = new DurableScene(Three with { Log = AppendFsync.Always });
        DiskOf(scene, 1).Ailments[$"{scene[1].Folder}/appendonlydir/"] = Ailment.Full;
        // With always, the rewrite would end before it comes to the manifest.
        scene.Ask(1, "CONFIG", "SET", "appendfsync", "everysec");
        scene.Ask(1, "BGREWRITEAOF");
        scene.World.RunFor(Second / 10);
        scene.Ask(1, "CONFIG", "SET", "appendfsync", "always");
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "1"));
        scene.AwaitStatus(1, "storage", "full");
        scene.World.RunFor(Second / 4);
        DiskOf(scene, 1).Ailments.Clear();
        AssertReturns(scene, 1);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "2"));
        Assert.Equal("3", scene.Status(0, "copies"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_primary_without_data_files_hands_over_if_it_cannot_write_its_records(bool fails)
    {
        using var scene = new DurableScene(new ClusterPlan { Primaries = 1, ReplicasEach = 4, Machines = 5, SaveSeconds = 0 });
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "kept"));
        if (fails) DiskOf(scene, 0).SyncErrorPermille = 1000;
        else DiskOf(scene, 0).Slowness = Stalled;
        scene.Kill(4);
        scene.AwaitValue("kept", 4 * Second, 1, 2, 3);
        Assert.Contains("the file of the records", scene.Status(0, "storage_error"));
        AssertReturns(scene, 0);
    }

    [Fact]
    public void The_only_copy_outlasts_a_disk_that_fails_for_all_its_files()
    {
        using var scene = new DurableScene(new ClusterPlan { Machines = 6, SaveSeconds = 0 });
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "kept"));
        DiskOf(scene, 0).SyncErrorPermille = 1000;
        scene.Kill(3);
        scene.Send(0, "CLUSTER", "SAVECONFIG");
        scene.World.RunFor(3 * Second);
        Assert.Equal("failing", scene.Status(0, "storage"));
        Heal(scene, 0);
        scene.AwaitValue("kept", 10 * Second, 0);
    }

    [Fact]
    public void A_primary_that_gives_way_in_a_script_is_replaced_before_the_script_ends()
    {
        using var scene = new DurableScene(Three with { Log = null });
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "kept"));
        scene.Ask(0, "CONFIG", "SET", "busy-reply-threshold", "100");
        bool isReplacedInScript = false;
        scene.World.LogSink += (_, _, _, line) =>
        {
            if (line.StartsWith("Slow script detected", StringComparison.Ordinal)) scene[0].Shards!.GiveWay("a script runs for too long");
            if (line.StartsWith("Failover completed", StringComparison.Ordinal)) isReplacedInScript = scene[0].Shards!.HasGivenWay;
        };
        Assert.NotEqual("1", scene.Ask(0, "EVAL", "redis.call('set', KEYS[1], 'lost') for i = 1, 300000 do end return 1", "1", Key));
        Assert.True(isReplacedInScript);
        scene.AwaitValue("kept", 0, 1, 2);
        scene.AwaitStatus(0, "state", "in-sync", 10 * Second);
    }

    private static Disk DiskOf(DurableScene scene, int seat) => scene[seat].Machine.Disk;

    private static void Heal(DurableScene scene, int seat)
    {
        Disk disk = DiskOf(scene, seat);
        (disk.Slowness, disk.SyncErrorPermille, disk.CapacityBytes) = (1, 0, long.MaxValue);
    }

    private static void AssertReturns(DurableScene scene, int seat)
    {
        Heal(scene, seat);
        scene.AwaitStatus(seat, "state", "in-sync", 90 * Second);
        scene.AwaitStatus(seat, "storage", "ok", 90 * Second);
    }

    /// <summary>Writes to node 0 until a node has used up the space that it had reserved, or has noticed another fault.</summary>
    private static void WriteUntilSick(DurableScene scene, int seat)
    {
        string value = new('x', 30_000);
        for (int writes = 0; scene.Status(seat, "storage") == "ok"; writes++)
        {
            Assert.True(writes < 100, $"Node {seat} has not noticed that it cannot store");
            scene.Ask(0, "SET", $"{{{Key}}}filler", value);
            scene.World.RunFor(60_000);
        }
    }
}

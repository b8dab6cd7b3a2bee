using System;
using Hexad.Core;
using Hexad.Histories;
using Hexad.Options;
using Hexad.Simulator.Checks;
using Hexad.Simulator.Faults;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;

namespace Hexad.Simulation.Tests;

/// <summary>
/// What excuses a lost write, and what does not. Node 0 is a primary, and node 3 its replica.
/// </summary>
public sealed class LossJudgementTests
{
    private const long Second = 1_000_000;

    private static VirtualCluster MadeWithClients(ulong seed, AppendFsync? log = null)
    {
        var cluster = new VirtualCluster(seed, new ClusterPlan { Machines = 6, ClientPauseUs = 20_000, Log = log });
        Assert.True(cluster.Create(), string.Join("\n", cluster.Verdict.Violations));
        cluster.StartClients();
        cluster.World.RunFor(5 * Second);
        return cluster;
    }

    private static void Save(VirtualCluster cluster)
    {
        Assert.Equal("Background saving started", cluster.Operator.Ask(cluster.Seats[0].Address, "BGSAVE")?.Text);
        cluster.World.RunFor(2 * Second);
        Assert.NotNull(cluster.Seats[0].Machine.Disk.LastKept(Dump(cluster)));
    }

    private static string Dump(VirtualCluster cluster) => cluster.Seats[0].Folder + "/dump.rdb";

    private static void KillShard(VirtualCluster cluster)
    {
        cluster.Seats[3].Process!.Kill();
        cluster.Seats[0].Process!.Kill();
        cluster.World.RunFor(Second);
    }

    private static void StartShard(VirtualCluster cluster)
    {
        cluster.SwitchOnAll();
        Assert.True(cluster.World.RunUntil(() => cluster.IsConverged() && cluster.AllInSync(), 60 * Second), cluster.WhyNot());
    }

    private static void StopClients(VirtualCluster cluster)
    {
        cluster.Load.Workload.IsPaused = true;
        cluster.World.RunFor(3 * Second);
    }

    private static void AssertExcused(VirtualCluster cluster, Fault fault)
    {
        Judgment judgment = cluster.Judge()!;
        cluster.End();
        Assert.Empty(cluster.Verdict.Violations);
        ExcusedLoss loss = Assert.Single(judgment.Losses);
        Assert.Equal((fault, judgment.LostWrites), (loss.Excuse.Fault, loss.Writes));
    }

    private static void AssertBlamed(VirtualCluster cluster, string reason)
    {
        cluster.Judge();
        cluster.End();
        Assert.Contains(cluster.Verdict.Violations, violation => violation.Contains(reason, StringComparison.Ordinal));
    }

    [Fact, Trait("length", "long")]
    public void Reads_may_miss_writes_that_a_failover_has_lost_and_a_restart_brings_back() =>
        Assert.Contains((ulong[])[1, 2, 3, 4, 5, 6, 7, 8], RestartBringsLostWritesBack);

    // Which of the two nodes goes on depends on the timing of their starts. The verdict must be the same.
    private static bool RestartBringsLostWritesBack(ulong seed)
    {
        VirtualCluster cluster = MadeWithClients(seed, AppendFsync.Always);
        (NodeSeat primary, NodeSeat replica) = (cluster.Seats[0], cluster.Seats[3]);
        cluster.World.Network.Cut(primary.Machine, replica.Machine, 1);
        cluster.World.RunFor(3 * Second / 2);
        StopClients(cluster);
        primary.Process!.Kill();
        Assert.True(cluster.World.RunUntil(() => cluster.Server(0) == replica, 20 * Second));
        Assert.Null(cluster.World.Timeline.Play(() => cluster.Load.Audit(20 * Second)));
        replica.Process!.Kill();
        cluster.World.Network.Cut(primary.Machine, replica.Machine, -1);
        StartShard(cluster);
        bool isBack = cluster.Server(0) == primary;
        AssertExcused(cluster, Fault.Failover);
        return isBack;
    }

    [Fact]
    public void What_a_primary_wrote_while_it_was_cut_off_may_go_with_a_failover()
    {
        VirtualCluster cluster = MadeWithClients(4, AppendFsync.Always);
        Mend mend = new NetworkFaults(cluster, cluster.World.ChanceOfFaults).Isolate(cluster.Seats[0].Machine, CutDirection.Both, true);
        cluster.World.RunFor(6 * Second);
        Assert.True(mend().IsCompleted);
        StartShard(cluster);
        AssertExcused(cluster, Fault.Failover);
    }

    [Fact]
    public void A_failover_does_not_excuse_the_loss_of_what_the_replica_had()
    {
        VirtualCluster cluster = MadeWithClients(5);
        StopClients(cluster);
        cluster.Seats[0].Process!.Kill();
        Assert.True(cluster.World.RunUntil(cluster.IsServed, cluster.FailoverBoundUs));
        StartShard(cluster);
        Assert.Equal("OK", cluster.Operator.Ask(cluster.Seats[3].Address, "FLUSHALL")?.Text);
        AssertBlamed(cluster, "the present owner holds it");
    }

    [Fact]
    public void A_power_failure_does_not_excuse_the_loss_of_what_was_synced()
    {
        VirtualCluster cluster = MadeWithClients(6, AppendFsync.EverySecond);
        NodeSeat primary = cluster.Seats[0];
        string log = primary.Folder + "/appendonlydir/appendonly.aof.1.incr.aof";
        byte[] older = primary.Machine.Disk.Peek(log)!;
        cluster.Seats[3].Process!.Kill();
        cluster.World.RunFor(3 * Second);
        StopClients(cluster);
        primary.Machine.PowerFailure();
        primary.Machine.Disk.Place(log, older);
        StartShard(cluster);
        AssertBlamed(cluster, "its files had to hold");
    }

    [Fact]
    public void What_a_killed_node_had_not_synced_is_on_disk_before_it_serves_again()
    {
        VirtualCluster cluster = MadeWithClients(8, AppendFsync.EverySecond);
        NodeSeat primary = cluster.Seats[0];
        string log = primary.Folder + "/appendonlydir/appendonly.aof.1.incr.aof";
        Disk disk = primary.Machine.Disk;
        bool HasUnsynced() => disk.SyncedLength(log) < disk.Peek(log)!.Length && !primary.Process!.IsWriting;
        Assert.True(cluster.World.RunUntil(HasUnsynced, 10 * Second));
        KillShard(cluster);
        int length = disk.Peek(log)!.Length;
        cluster.Start(primary);
        Assert.True(cluster.World.RunUntil(() => ((ClusterOccupant)primary.Process!.Occupant).HasLoaded, 10 * Second));
        Assert.Equal(length, disk.SyncedLength(log));
        cluster.End();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Keys_that_have_migrated_are_on_the_disk_of_the_target_and_no_power_failure_excuses_their_loss(bool losesThem)
    {
        VirtualCluster cluster = MadeWithClients(7, AppendFsync.EverySecond);
        StopClients(cluster);
        NodeSeat target = cluster.Seats[0];
        string log = target.Folder + "/appendonlydir/appendonly.aof.1.incr.aof";
        byte[] before = target.Machine.Disk.Peek(log)!;
        Assert.Equal('$', cluster.Operator.Ask(target.Address, "CLUSTER", "MIGRATION", "IMPORT", "5461", "10000")?.Sign);
        Assert.True(cluster.World.RunUntil(() => cluster.World.Counters[Counter.Migrations] > 0, 30 * Second));
        cluster.World.RunFor(Second / 5);
        target.Machine.PowerFailure();
        cluster.Seats[3].Machine.PowerFailure();
        if (losesThem) target.Machine.Disk.Place(log, before);
        cluster.Seats[3].Machine.SwitchOn();
        target.Machine.SwitchOn();
        cluster.Start(target);
        Assert.True(cluster.World.RunUntil(() => cluster.Server(6000) == target, 30 * Second));
        StartShard(cluster);
        if (losesThem) AssertBlamed(cluster, "a migration took it along");
        else Assert.Equal(0, cluster.Judge()!.LostWrites);
    }

    [Theory]
    [InlineData(null, 0)]
    [InlineData(null, 3)]
    [InlineData(AppendFsync.EverySecond, 3)]
    public void Migrated_keys_survive_a_power_failure_of_the_target_or_of_its_elected_replica(AppendFsync? log, int survivor)
    {
        VirtualCluster cluster = MadeWithClients(7, log);
        StopClients(cluster);
        NodeSeat target = cluster.Seats[0], replica = cluster.Seats[3], owner = cluster.Seats[survivor];
        // The snapshot that follows every migration comes too late.
        foreach (NodeSeat seat in new[] { target, replica })
            Assert.Equal("OK", cluster.Operator.Ask(seat.Address, "CONFIG", "SET", "rdb-key-save-delay", "50000")?.Text);
        Assert.Equal('$', cluster.Operator.Ask(target.Address, "CLUSTER", "MIGRATION", "IMPORT", "5461", "10000")?.Sign);
        Assert.True(cluster.World.RunUntil(() => cluster.World.Counters[Counter.Migrations] > 0, 30 * Second));
        NodeId ownerId = owner.View!.Myself.Id;
        target.Process!.Kill();
        Assert.True(cluster.World.RunUntil(() => cluster.Seats[2].View!.Slots.Owner(6000)?.Id == ownerId, 30 * Second));
        target.Machine.PowerFailure();
        replica.Machine.PowerFailure();
        owner.Machine.SwitchOn();
        cluster.Start(owner);
        Assert.True(cluster.World.RunUntil(() => cluster.Server(6000) == owner, 30 * Second));
        StartShard(cluster);
        Assert.NotNull(cluster.Judge());
        Assert.Empty(cluster.Verdict.Violations);
    }

    [Fact]
    public void What_was_written_after_the_last_save_may_go_with_a_restart_and_what_was_saved_may_not()
    {
        VirtualCluster cluster = MadeWithClients(1);
        Save(cluster);
        cluster.World.RunFor(5 * Second);
        KillShard(cluster);
        StartShard(cluster);
        AssertExcused(cluster, Fault.ProcessRestart);
    }

    [Fact]
    public void A_restart_does_not_excuse_the_loss_of_a_write_that_its_file_held()
    {
        VirtualCluster cluster = MadeWithClients(2);
        StopClients(cluster);
        Save(cluster);
        KillShard(cluster);
        StartShard(cluster);
        Assert.Equal("OK", cluster.Operator.Ask(cluster.Seats[0].Address, "FLUSHALL")?.Text);
        AssertBlamed(cluster, "LostWrite");
    }

    [Fact]
    public void A_file_that_is_older_than_the_last_save_is_a_violation()
    {
        VirtualCluster cluster = MadeWithClients(3);
        Save(cluster);
        byte[] older = cluster.Seats[0].Machine.Disk.Peek(Dump(cluster))!;
        cluster.World.RunFor(5 * Second);
        Save(cluster);
        KillShard(cluster);
        cluster.Seats[0].Machine.Disk.Place(Dump(cluster), older);
        StartShard(cluster);
        Assert.Contains(cluster.Verdict.Violations, violation => violation.Contains("n0 saved offset", StringComparison.Ordinal));
    }

    [Fact]
    public void A_state_holds_another_when_it_came_out_of_it_or_of_what_came_after_it()
    {
        var dice = new SeededRandom(1);
        ReplicationId a = new(dice.Id()), b = new(dice.Id()), c = new(dice.Id()), alone = new(dice.Id());
        var lineage = new Lineage();
        lineage.Seen(a, default);
        lineage.Seen(b, At(a, 500));
        lineage.Seen(c, At(b, 700));
        lineage.Seen(alone, default);
        Assert.True(lineage.Holds(At(a, 900), At(a, 900)));
        Assert.False(lineage.Holds(At(a, 899), At(a, 900)));
        Assert.True(lineage.Holds(At(c, 700), At(b, 700)));
        Assert.False(lineage.Holds(At(c, 900), At(b, 701)));
        Assert.True(lineage.Holds(At(c, 700), At(a, 500)));
        Assert.False(lineage.Holds(At(c, 900), At(a, 501)));
        Assert.False(lineage.Holds(At(a, 900), At(b, 600)));
        Assert.False(lineage.Holds(At(alone, 900), At(a, 1)));
    }

    private static DataState At(ReplicationId history, long offset) => new(history, new ReplicationOffset(offset));
}

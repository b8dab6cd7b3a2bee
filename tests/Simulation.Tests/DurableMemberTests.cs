using System.Collections.Generic;
using System.Linq;
using Hexad.Durability;
using Hexad.Options;
using Hexad.Simulator.Schedules;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>Members of durable shards that are slow, half reachable, or moved by an operator. All times are virtual.</summary>
public sealed class DurableMemberTests
{
    private static readonly ClusterPlan InMemory = new() { SaveSeconds = 0 };

    [Fact]
    public void A_script_that_outlasts_the_timeout_costs_neither_the_term_nor_the_replica()
    {
        using var scene = new DurableScene(InMemory);
        for (int seat = 0; seat < 6; seat++) scene.Ask(seat, "CONFIG", "SET", "cluster-durable-timeout", "400");
        scene.World.RunFor(Second);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "0"));
        long tookMs = scene.Await(
            () => scene.Ask(0, "EVAL", "for i = 1, 2000000 do end return redis.call('incr', KEYS[1])", "1", Key) == "1", 0, "the script");
        Assert.True(tookMs > 1000);
        scene.World.RunFor(Second);
        Assert.Equal(["1", "0", "2"], [scene.Status(0, "term"), scene.Status(0, "removals"), scene.Status(0, "copies")]);
    }

    [Fact]
    public void A_primary_that_runs_one_long_script_after_the_other_switches_durability_on()
    {
        using var scene = new DurableScene(InMemory, switchesOn: false);
        RunScripts(scene);
        scene.Send(0, "CLUSTER", "DURABILITY", "ON");
        scene.Await(() => scene[0].Shards!.Leading is { Mode: ShardMode.On, InSync.Length: 2 }, 40 * Second, "the shard is on");
        Assert.Equal(1, scene[0].Shards!.Leading!.Term.Number);
    }

    [Fact]
    public void A_primary_that_runs_one_long_script_after_the_other_takes_a_replica_back()
    {
        using var scene = new DurableScene(InMemory);
        scene.Kill(3);
        scene.AwaitStatus(0, "copies", "1");
        RunScripts(scene);
        scene.Start(3);
        scene.Await(() => scene[0].Shards!.Leading is { InSync.Length: 2 }, 40 * Second, "the replica is in sync");
        Assert.Equal(1, scene[0].Shards!.Leading!.Term.Number);
    }

    [Fact]
    public void Frequent_scripts_do_not_keep_a_silent_replica_in_the_set()
    {
        using var scene = new DurableScene(InMemory);
        scene[3].Process!.Pause();
        for (int i = 0; i < 10; i++)
        {
            scene.Send(0, "EVAL", "for i = 1, 200000 do end return redis.call('incr', KEYS[1])", "1", Key);
            scene.World.RunFor(Second / 2);
        }

        Assert.Equal("1", scene.Status(0, "copies"));
    }

    [Fact]
    public void A_shard_stops_and_says_why_if_its_last_copy_has_moved_to_another_shard()
    {
        using var scene = new DurableScene(InMemory with { Machines = 6 });
        scene[0].Process!.Pause();
        Assert.Equal("OK", scene.Ask(3, "CLUSTER", "REPLICATE", scene.Id(1)));
        scene.Kill(0);
        scene.Start(0);
        scene.AwaitStatus(0, "state", "stopped");
        Assert.Contains("has left the shard", scene.Status(0, "stop_reason"));
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "FAILOVER", "TAKEOVER"));
        scene.AwaitStatus(0, "state", "primary");
    }

    [Fact]
    public void A_shard_has_two_voters_only_while_the_cluster_has_two_nodes()
    {
        using var scene = new DurableScene(InMemory with { Primaries = 1, ReplicasEach = 2 });
        Assert.Equal("OK", scene.Ask(1, "CLUSTER", "REPLICATE", "NO", "ONE"));
        string forgotten = scene.Id(2);
        Assert.Equal("OK", scene.Ask(2, "CLUSTER", "RESET", "HARD"));
        foreach (int seat in (int[])[0, 1]) scene.Ask(seat, "CLUSTER", "FORGET", forgotten);
        scene.AwaitStatus(0, "voter_machines", "2");
        Assert.Contains("few-machines", scene.Status(0, "warnings"));
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "1"));
        Assert.Equal("OK", scene.Ask(2, "CLUSTER", "MEET", scene[0].Machine.Address, $"{scene[0].Port}"));
        scene.Await(() => scene.Status(0, "voters").Split(',').Length == 3, 5 * Second, "the new node is a voter");
    }

    [Fact]
    public void A_primary_whose_log_stalls_leaves_the_shard_to_its_replica()
    {
        using var scene = new DurableScene(new ClusterPlan { Log = AppendFsync.Always, Machines = 6 });
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "1"));
        scene[0].Machine.Disk.Slowness = 100_000;
        for (int i = 0; i < 5; i++)
        {
            scene.Send(0, "SET", Key, "1");
            scene.World.RunFor(100_000);
        }

        scene.Await(() => scene.Ask(3, "SET", Key, "2") == "OK", 2_500_000, "the replica serves");
        scene[0].Machine.Disk.Slowness = 1;
        scene.AwaitStatus(0, "state", "in-sync", 60 * Second);
    }

    [Fact]
    public void A_replica_that_has_lost_only_its_primary_is_removed_and_starts_no_election()
    {
        using var scene = new DurableScene(InMemory);
        scene.World.Network.Cut(scene[0].Machine, scene[3].Machine, 1);
        scene.World.RunFor(10 * Second);
        Assert.Equal(["1", "1", "primary"], [scene.Status(0, "term"), scene.Status(0, "copies"), scene.Status(0, "state")]);
        Assert.InRange(scene.Await(() => scene.Ask(0, "SET", Key, "1") == "OK", 0, "a write"), 0, 50);
        Assert.NotEqual("stopped", scene.Status(3, "state"));
    }

    [Fact]
    public void A_forced_failover_does_not_wait_for_a_silent_primary()
    {
        using var scene = new DurableScene(InMemory);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "1"));
        scene[0].Process!.Pause();
        List<string> stale = scene.Send(0, "GET", Key);
        Assert.Equal("OK", scene.Ask(3, "CLUSTER", "FAILOVER", "FORCE"));
        scene.Await(() => scene.Ask(3, "SET", Key, "2") == "OK", 300_000, "the replica serves");
        scene[0].Process!.Resume();
        scene.AwaitStatus(0, "state", "in-sync");
        Assert.NotEqual("1", Assert.Single(stale));
    }

    [Fact]
    public void The_replica_with_the_most_data_is_elected_so_that_no_member_needs_a_snapshot()
    {
        using var scene = new DurableScene(InMemory with { Primaries = 1, ReplicasEach = 4, Machines = 5 });
        Assert.Equal(5, scene.Status(0, "voters").Split(',').Length);
        foreach (int behind in (int[])[1, 2, 4]) scene.World.Network.Cut(scene[0].Machine, scene[behind].Machine, 1);
        scene.Send(0, "SET", Key, "far");
        scene.World.RunFor(10_000);
        scene[0].Machine.PowerFailure();
        scene.AwaitValue("far", 3 * Second, 3);
        Assert.Equal(["4", "0"], [scene.Status(3, "copies"), scene.Status(3, "removals")]);
        Assert.Contains("sync_full:0", scene.Ask(3, "INFO", "stats"));
    }

    [Fact]
    public void A_replica_moves_to_another_shard_but_not_while_it_may_have_the_only_copy()
    {
        using var scene = new DurableScene(InMemory with { Machines = 6 });
        string other = scene.Id(1);
        Assert.Equal("OK", scene.Ask(5, "CLUSTER", "REPLICATE", other));
        scene.AwaitStatus(2, "copies", "1", 100_000);
        scene.AwaitStatus(1, "copies", "3", 10 * Second);
        scene.Isolate(3);
        scene.Kill(0);
        scene.AwaitStatus(3, "state", "stopped");
        Assert.Contains("Too few voters", scene.Status(3, "stop_reason"));
        Assert.Contains("only copy", scene.Ask(3, "CLUSTER", "REPLICATE", other));
        Assert.Contains("only copy", scene.Ask(3, "CLUSTER", "RESET"));
    }

    [Fact]
    public void A_primary_whose_shutdown_is_aborted_serves_on()
    {
        using var scene = new DurableScene(InMemory);
        scene.Kill(3);
        scene.World.RunFor(Second);
        List<string> shutdown = scene.Send(0, "SHUTDOWN");
        scene.World.RunFor(Second);
        Assert.Equal("OK", scene.Ask(0, "SHUTDOWN", "ABORT"));
        scene.Start(3);
        scene.AwaitStatus(3, "state", "in-sync", 10 * Second);
        scene.World.RunFor(Second);
        Assert.StartsWith("ERR", shutdown.Single());
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "1"));
    }

    [Fact]
    public void A_witness_that_is_reset_with_a_new_id_holds_no_record_also_after_a_restart()
    {
        using var scene = new DurableScene(InMemory with { Primaries = 3, ReplicasEach = 0 }, switchesOn: false);
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "DURABILITY", "ON"));
        Assert.Equal("1", scene.Status(1, "witness_of"));
        Assert.Equal("OK", scene.Ask(1, "CLUSTER", "RESET", "HARD"));
        scene.Await(() => !scene.HoldsRecords(1), 2 * Second, "nodes.conf has the old form");
        scene.Kill(1);
        scene.Start(1);
        scene.AwaitStatus(1, "witness_of", "0");
    }

    /// <summary>Three clients send node 0 a script that writes, and the next one with each reply.</summary>
    private static void RunScripts(DurableScene scene)
    {
        void Next() => scene.Cluster.Operator.Send(
            scene[0].Address, _ => Next(), "EVAL", "for i = 1, 300000 do end return redis.call('incr', KEYS[1])", "1", Key);
        for (int i = 0; i < 3; i++) Next();
        scene.World.RunFor(Second);
    }
}

using System;
using System.Globalization;
using Hexad.Options;
using Hexad.Simulator.Schedules;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>Where the record takes over from gossip and gives way to it: switching on and off, and takeovers.</summary>
public sealed class DurableSwitchTests
{
    private static readonly ClusterPlan Synced = new() { Log = AppendFsync.Always, Machines = 6 };

    [Fact]
    public void A_node_that_was_away_while_its_shard_was_switched_on_gets_no_votes()
    {
        using var scene = new DurableScene(Synced, switchesOn: false);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "old"));
        scene.World.RunFor(Second);
        scene.Kill(0);
        scene.AwaitValue("old", 5 * Second, 3);
        Assert.Equal("OK", scene.Ask(3, "CLUSTER", "DURABILITY", "ON"));
        Assert.Equal("OK", scene.Ask(3, "SET", Key, "promised"));
        scene.Kill(3);
        scene.Start(0);
        scene.Await(() => scene.Ask(0, "CLUSTER", "FAILOVER", "FORCE") == "OK", 10 * Second, "it is a replica that knows of no record");
        scene.World.RunFor(5 * Second);
        Assert.NotEqual("old", scene.Ask(0, "GET", Key));
        scene.Start(3);
        scene.AwaitValue("promised", 10 * Second, 3);
    }

    [Fact]
    public void Answers_that_have_waited_in_the_network_do_not_confirm_a_primary_at_once()
    {
        using var scene = new DurableScene(Synced);
        void CutTheWayIn(int by)
        {
            for (int seat = 1; seat < 6; seat++) scene.World.Network.Cut(scene[seat].Machine, scene[0].Machine, by);
        }

        bool IsCurrent() => !scene.Status(0, "warnings").Contains("no-majority", StringComparison.Ordinal);
        string term = scene.Status(0, "term");
        CutTheWayIn(1);
        scene.World.RunFor(17 * Second / 10);
        Assert.False(IsCurrent());
        CutTheWayIn(-1);
        scene.World.RunFor(Second);
        Assert.False(IsCurrent());
        scene.Await(IsCurrent, 3 * Second, "fresh answers confirm it");
        Assert.Equal(("primary", term), (scene.Status(0, "state"), scene.Status(0, "term")));
    }

    [Fact]
    public void The_promise_begins_only_when_a_majority_of_the_cluster_knows_of_it()
    {
        using var scene = new DurableScene(Synced with { Primaries = 5, ReplicasEach = 2, Machines = 15 }, switchesOn: false);
        int[] others = [1, 2, 3, 4];
        foreach (int seat in others) scene.Isolate(seat);
        scene.Send(0, "CLUSTER", "DURABILITY", "ON");
        scene.World.RunFor(3 * Second);
        Assert.Equal(("starting", "3"), (scene.Status(0, "mode"), scene.Status(0, "copies")));
        foreach (int seat in others) scene.Isolate(seat, -1);
        scene.AwaitStatus(0, "mode", "on", 30 * Second);
    }

    [Fact]
    public void A_replica_without_the_data_does_not_replace_a_primary_that_is_switching_on()
    {
        using DurableScene scene = StartingWithoutReplica(losesData: true);
        scene.Kill(0);
        scene.World.RunFor(5 * Second);
        Assert.Contains("has not copied the data", scene.Status(3, "stop_reason"));
        scene.Start(0);
        scene.AwaitValue("old", 5 * Second, 0);
    }

    [Fact]
    public void A_successor_switches_on_only_when_a_founder_that_did_not_wait_for_it_has_stopped()
    {
        using DurableScene scene = StartingWithoutReplica(losesData: false);
        scene.Isolate(0);
        Assert.Equal("OK", scene.Ask(3, "CLUSTER", "FAILOVER", "FORCE"));
        scene.Await(() => scene.Status(3, "state") == "primary", Second, "the replica is elected");
        scene.Await(() => scene.Status(3, "mode") == "on", 90 * Second, "the promise begins");
        Assert.StartsWith("CLUSTERDOWN", scene.Ask(0, "GET", Key));
    }

    [Fact]
    public void A_shard_begins_above_the_generations_of_shards_that_its_founder_has_never_heard_of()
    {
        using var scene = new DurableScene(Synced, switchesOn: false);
        string id = scene.Id(0);
        Assert.Equal("OK", scene.Ask(3, "CLUSTER", "REPLICATE", scene.Id(1)));
        scene.World.RunFor(2 * Second);
        scene.Kill(3);
        foreach (string mode in (string[])["ON", "OFF", "ON", "OFF"]) Assert.Equal("OK", scene.Ask(0, "CLUSTER", "DURABILITY", mode));
        scene.Start(3);
        scene.Await(() => scene.Ask(3, "CLUSTER", "REPLICATE", id) == "OK", 5 * Second, "it follows the first primary");
        scene.World.RunFor(3 * Second);
        Assert.Equal("OK", scene.Ask(3, "CLUSTER", "FAILOVER"));
        scene.Await(() => scene.Ask(3, "CLUSTER", "DURABILITY", "ON") == "OK", 10 * Second, "the new primary switches on");
        Assert.Equal("OK", scene.Ask(3, "SET", Key, "promised"));
        scene.Kill(3);
        scene.AwaitValue("promised", 5 * Second, 0);
    }

    [Theory]
    [InlineData(0, 3)]
    [InlineData(3, 0)]
    public void The_later_of_two_takeovers_that_know_nothing_of_each_other_wins(int first, int second)
    {
        using var scene = new DurableScene(Synced);
        scene.Kill(0, 1, 2, 3, 4, 5);
        foreach (int seat in (int[])[first, second])
        {
            scene.Start(seat);
            scene.World.RunFor(3 * Second);
            Assert.Equal("OK", scene.Ask(seat, "CLUSTER", "FAILOVER", "TAKEOVER"));
            scene.AwaitStatus(seat, "state", "primary");
            if (seat == first) scene.Kill(seat);
        }

        scene.Start(1, 2, 4, 5);
        scene.Await(() => scene.Ask(second, "SET", Key, "promised") == "OK", 5 * Second, "a write");
        scene.World.RunFor(70 * Second);
        scene.Start(first);
        scene.AwaitStatus(first, "state", "in-sync", 20 * Second);
        Assert.Equal("promised", scene.Ask(second, "GET", Key));
        Assert.InRange(int.Parse(scene.Status(first, "elections"), CultureInfo.InvariantCulture), 0, 2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_takeover_by_a_member_that_has_only_the_offer_leaves_the_shard_durable(bool founderRestarts)
    {
        using var scene = new DurableScene(Synced, switchesOn: false);
        scene.Send(0, "CLUSTER", "DURABILITY", "ON");
        for (int step = 0; scene[3].Shards!.Shard.IsNone; step++, scene.World.RunFor(50)) Assert.True(step < 20_000);
        scene.World.Network.Cut(scene[0].Machine, scene[3].Machine, 1);
        if (founderRestarts) scene.Kill(0);
        Assert.Equal("OK", scene.Ask(3, "CLUSTER", "FAILOVER", "TAKEOVER"));
        scene.World.RunFor(Second);
        scene.World.Network.Cut(scene[0].Machine, scene[3].Machine, -1);
        if (founderRestarts) scene.Start(0);
        scene.AwaitStatus(3, "mode", "on", 30 * Second);
        scene.AwaitStatus(0, "state", "in-sync", 10 * Second);
    }

    [Fact]
    public void A_lost_shard_that_returns_leaves_its_slots_to_the_asynchronous_one_that_has_taken_them_over()
    {
        using var scene = new DurableScene(Synced, switchesOn: false);
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "DURABILITY", "ON"));
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "old"));
        scene.Kill(0, 3);
        scene.Await(() => scene.Ask(1, "CLUSTER", "ADDSLOTSRANGE", "0", "5460", "TAKEOVER") == "OK", 90 * Second, "the slots are taken");
        scene.Await(() => scene.Ask(1, "SET", Key, "new") == "OK", 5 * Second, "a write");
        scene.Start(0, 3);
        scene.World.RunFor(10 * Second);
        Assert.Equal("new", scene.Ask(1, "GET", Key));
        Assert.StartsWith("MOVED", scene.Ask(0, "GET", Key));
    }

    [Fact]
    public void A_node_that_is_reset_forgets_which_generations_have_ended_also_after_a_restart()
    {
        using var scene = new DurableScene(Synced, switchesOn: false);
        foreach (string mode in (string[])["ON", "OFF"]) Assert.Equal("OK", scene.Ask(0, "CLUSTER", "DURABILITY", mode));
        scene.World.RunFor(Second);
        Assert.Contains("endedGenerations", scene.File(3, "nodes.conf"));
        scene.Isolate(3);
        Assert.Equal("OK", scene.Ask(3, "CLUSTER", "RESET", "SOFT"));
        scene.Kill(3);
        scene.Start(3);
        scene.World.RunFor(2 * Second);
        Assert.DoesNotContain("endedGenerations", scene.File(3, "nodes.conf"));
    }

    [Fact]
    public void A_shard_is_switched_on_in_a_cluster_without_slots()
    {
        using var scene = new DurableScene(Synced with { Primaries = 1, ReplicasEach = 2 }, switchesOn: false);
        foreach (int seat in (int[])[0, 1, 2]) Assert.Equal("OK", scene.Ask(seat, "CLUSTER", "DELSLOTSRANGE", "0", "16383"));
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "DURABILITY", "ON"));
    }

    /// <summary>The first shard waits in the mode "starting" for its replica, which cannot log in.</summary>
    private static DurableScene StartingWithoutReplica(bool losesData)
    {
        var scene = new DurableScene(Synced, switchesOn: false);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "old"));
        scene.World.RunFor(Second);
        Assert.Equal("OK", scene.Ask(3, "CONFIG", "SET", "masterauth", "wrong"));
        foreach (int primary in losesData ? (int[])[1, 0] : []) Assert.Equal("OK", scene.Ask(3, "CLUSTER", "REPLICATE", scene.Id(primary)));
        scene.Ask(3, "CLIENT", "KILL", "TYPE", "master");
        scene.World.RunFor(Second);
        scene.Send(0, "CLUSTER", "DURABILITY", "ON");
        scene.World.RunFor(Second);
        Assert.Equal("starting", scene.Status(3, "mode"));
        return scene;
    }
}

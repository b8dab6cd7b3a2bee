using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Options;
using Hexad.Simulator.Schedules;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>Failovers, restarts, voters and the switch of durable shards. All times are virtual.</summary>
public sealed class DurableShardTests
{
    private static readonly ClusterPlan InMemory = new() { SaveSeconds = 0 };
    private static readonly ClusterPlan Logged = new() { Log = AppendFsync.Always };

    [Fact]
    public void When_switching_on_has_replied_the_replica_is_in_sync_and_each_machine_has_a_voter()
    {
        using var scene = new DurableScene(InMemory, switchesOn: false);
        Assert.Equal("off", scene.Status(0, "mode"));
        Assert.Null(scene.File(0, "nodes.conf.records"));
        Assert.Contains("at the primary", scene.Ask(3, "CLUSTER", "DURABILITY", "ON"));
        Assert.Contains("syntax", scene.Ask(0, "CLUSTER", "DURABILITY", "MAYBE"));
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "DURABILITY", "ON"));
        Assert.Equal(["on", "primary", "2", "3", "no-persistence"],
            ((string[])["mode", "state", "copies", "voter_machines", "warnings"]).Select(field => scene.Status(0, field)));
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "DURABILITY", "ON"));
        Assert.Contains("durability_mode:on", scene.Ask(0, "INFO"));
        scene.AwaitStatus(3, "state", "in-sync");
    }

    [Fact]
    public void A_primary_that_was_paused_does_not_take_the_answers_in_its_sockets_for_recent_ones()
    {
        using var scene = new DurableScene(InMemory with { Primaries = 1, ReplicasEach = 2 });
        int[] replicas = [1, 2];
        foreach (int replica in replicas) scene[replica].Process!.Pause();
        scene.World.RunFor(Second / 2);
        scene[0].Process!.Pause();
        foreach (int replica in replicas) scene[replica].Process!.Resume();
        scene.World.RunFor(Second / 10);
        foreach (int replica in replicas) scene[replica].Process!.Pause();
        scene.World.RunFor(2 * Second);
        scene[0].Process!.Resume();
        scene.World.RunFor(Second / 10);
        Assert.Contains("no-majority", scene.Status(0, "warnings"));
        foreach (int replica in replicas) scene[replica].Process!.Resume();
        scene.Await(() => scene.Cluster.Seats.Any(static seat => seat.Shards!.IsCurrent), 10 * Second, "a primary with a majority");
    }

    [Fact]
    public void Switching_on_needs_three_nodes_and_every_replica()
    {
        using (var pair = new DurableScene(InMemory with { Primaries = 1 }, switchesOn: false))
            Assert.Contains("three connected Hexad nodes", pair.Ask(0, "CLUSTER", "DURABILITY", "ON"));
        using var scene = new DurableScene(InMemory, switchesOn: false);
        scene[3].Process!.Pause();
        Assert.Contains("off again", scene.Ask(0, "CLUSTER", "DURABILITY", "ON"));
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "1"));
        scene[3].Process!.Resume();
        scene.World.RunFor(3 * Second);
        Assert.Equal("off", scene.Status(3, "mode"));
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "DURABILITY", "ON"));
    }

    [Fact]
    public void A_primary_that_dies_while_switching_on_is_replaced_and_does_not_take_its_slots_back()
    {
        for (long afterUs = 0; afterUs <= 24_000; afterUs += 3_000)
        {
            using var scene = new DurableScene(InMemory, switchesOn: false);
            Assert.Equal("OK", scene.Ask(0, "SET", Key, "before"));
            scene.Send(0, "CLUSTER", "DURABILITY", "ON");
            scene.World.RunFor(afterUs);
            scene.Kill(0);
            scene.AwaitValue("before", 5 * Second, 3);
            Assert.Equal("OK", scene.Ask(3, "SET", Key, "after"));
            scene.Start(0);
            scene.World.RunFor(5 * Second);
            Assert.Equal("after", scene.Ask(3, "GET", Key));
        }
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(1, 2)]
    public void A_killed_primary_is_replaced_at_once_and_returns_as_a_replica(int primaries, int replicas)
    {
        using var scene = new DurableScene(InMemory with { Primaries = primaries, ReplicasEach = replicas });
        int[] members = [.. Enumerable.Range(0, replicas + 1).Select(i => i * primaries)];
        for (int round = 0, primary = 0; round < 4; round++)
        {
            Assert.Equal("OK", scene.Ask(primary, "SET", Key, $"{round}"));
            scene.Kill(primary);
            int old = primary;
            primary = scene.AwaitValue($"{round}", 200_000, [.. members.Except([old])]);
            scene.Start(old);
            foreach (int member in members.Except([primary])) scene.AwaitStatus(member, "state", "in-sync", 10 * Second);
            Assert.Contains($"{scene[primary].Address}", scene.Ask(old, "GET", Key));
        }
    }

    [Fact]
    public void A_primary_that_is_cut_off_acknowledges_nothing_and_is_replaced_after_the_timeout()
    {
        using var scene = new DurableScene(InMemory);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "kept"));
        scene.Isolate(0);
        List<string> lost = scene.Send(0, "SET", Key, "lost");
        scene.AwaitValue("kept", 2_300_000, 3);
        Assert.Equal("OK", scene.Ask(3, "SET", Key, "new"));
        scene.Await(() => lost.Count > 0, 6 * Second, "the old primary gives up");
        Assert.StartsWith("UNCOMMITTED", lost[0]);
        Assert.StartsWith("CLUSTERDOWN", scene.Ask(0, "GET", Key));
        scene.Isolate(0, -1);
        scene.AwaitStatus(0, "state", "in-sync", 20 * Second);
        scene.Kill(3);
        scene.AwaitValue("new", Second, 0);
    }

    [Fact]
    public void A_lost_replica_holds_writes_for_the_timeout_if_it_is_silent_and_not_at_all_if_it_is_killed()
    {
        using var scene = new DurableScene(InMemory);
        scene[3].Process!.Pause();
        Assert.InRange(scene.Await(() => scene.Ask(0, "SET", Key, "1") == "OK", 3 * Second, "a write"), 1_900, 2_300);
        Assert.Contains("one-copy", scene.Status(0, "warnings"));
        scene[3].Process!.Resume();
        scene.AwaitStatus(0, "copies", "2");
        scene.Kill(3);
        Assert.InRange(scene.Await(() => scene.Ask(0, "SET", Key, "2") == "OK", 3 * Second, "a write"), 0, 150);
    }

    [Fact]
    public void A_restarted_member_of_a_stopped_shard_says_so_without_a_break_while_it_looks_for_the_others()
    {
        using var scene = new DurableScene(Logged);
        scene.Kill(3);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "alone"));
        scene.Kill(0, 1, 2, 4, 5);
        scene.Start(3);
        scene.AwaitStatus(3, "state", "stopped");
        for (int i = 0; i < 100; i++)
        {
            scene.World.RunFor(Second / 20);
            Assert.Equal("stopped", scene.Status(3, "state"));
        }
    }

    [Fact]
    public void A_shard_whose_only_copy_is_away_stops_says_why_and_goes_on_when_it_returns()
    {
        using var scene = new DurableScene(Logged);
        string primary = scene.Id(0);
        scene.Kill(3);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "alone"));
        scene.Kill(0);
        scene.Start(3);
        scene.AwaitStatus(3, "state", "stopped");
        Assert.Equal(primary, scene.Status(3, "waits_for"));
        Assert.Contains("hexad cli --cluster recover", scene.Status(3, "stop_reason"));
        Assert.Contains("not in sync", scene.Ask(3, "CLUSTER", "FAILOVER", "FORCE"));
        scene.Start(0);
        scene.AwaitValue("alone", 2 * Second, 0);
        scene.AwaitStatus(3, "state", "in-sync");
    }

    [Fact]
    public void A_shard_that_has_lost_every_copy_serves_again_only_after_a_takeover()
    {
        using var scene = new DurableScene(InMemory);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "gone"));
        scene.Kill(0, 3);
        scene.Start(0, 3);
        scene.World.RunFor(10 * Second);
        Assert.Contains("TAKEOVER", scene.Ask(0, "GET", Key));
        Assert.Equal("OK", scene.Ask(3, "CLUSTER", "FAILOVER", "TAKEOVER"));
        scene.Await(() => scene.Ask(3, "SET", Key, "new") == "OK", Second, "a write");
        scene.AwaitStatus(0, "state", "in-sync", 10 * Second);
        scene.AwaitStatus(3, "voter_machines", "3");
        scene.Kill(3);
        scene.AwaitValue("new", Second, 0);
    }

    [Fact]
    public void With_a_synced_log_nothing_is_lost_when_all_machines_lose_power()
    {
        using var scene = new DurableScene(Logged);
        for (int round = 0; round < 3; round++)
        {
            scene.Await(() => scene.Ask(0, "SET", Key, $"{round}") == "OK" || scene.Ask(3, "SET", Key, $"{round}") == "OK",
                Second, "a write");
            for (int machine = 0; machine < 3; machine++) scene.World.Machines[machine].PowerFailure();
            scene.Cluster.SwitchOnAll();
            scene.AwaitStatus(scene.AwaitValue($"{round}", 3 * Second, 0, 3), "copies", "2");
        }
    }

    [Fact]
    public void With_snapshots_nothing_is_lost_when_all_nodes_are_shut_down()
    {
        using var scene = new DurableScene(new ClusterPlan());
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "saved"));
        foreach (NodeSeat seat in scene.Cluster.Seats) seat.Process!.Terminate();
        scene.Await(() => !scene.Cluster.Seats.Exists(static seat => seat.IsAlive), 3 * Second, "all have ended");
        scene.Cluster.StartMissing();
        scene.AwaitStatus(scene.AwaitValue("saved", 3 * Second, 0, 3), "copies", "2");
    }

    [Fact]
    public void A_hand_over_gives_no_client_an_error_and_keeps_both_copies()
    {
        using var scene = new DurableScene(InMemory);
        Assert.Equal("OK", scene.Ask(3, "CLUSTER", "FAILOVER"));
        var replies = new List<List<string>>();
        for (int i = 0; i < 150; i++)
        {
            replies.Add(scene.Send(0, "INCR", Key));
            scene.World.RunFor(2_000);
        }

        scene.World.RunFor(Second);
        string[] texts = [.. replies.Select(static reply => reply.Single())];
        Assert.All(texts, static text => Assert.Matches(@"^(\d+|MOVED .*)$", text));
        Assert.Equal($"{texts.Count(static text => text[0] != 'M') + 1}", scene.Ask(3, "INCR", Key));
        Assert.Equal(["2", "0"], [scene.Status(3, "copies"), scene.Status(3, "removals")]);
    }

    [Fact]
    public void The_last_copy_waits_for_a_successor_before_it_shuts_down()
    {
        using var scene = new DurableScene(InMemory);
        scene.Kill(3);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "only here"));
        scene[0].Process!.Terminate();
        scene.World.RunFor(2 * Second);
        Assert.True(scene[0].IsAlive);
        scene.Start(3);
        scene.Await(() => !scene[0].IsAlive, 8 * Second, "the primary ends");
        scene.AwaitValue("only here", Second, 3);
    }

    [Fact]
    public void A_cluster_with_a_node_that_shuts_down_is_not_at_rest()
    {
        using var scene = new DurableScene(InMemory);
        Assert.Null(scene.Cluster.WhyNot());
        scene[0].Process!.Terminate();
        scene.World.RunFor(100);
        Assert.Equal("n0 shuts down", scene.Cluster.WhyNot());
    }

    [Fact]
    public void A_lost_witness_is_replaced_unless_a_machine_would_get_the_majority()
    {
        using var scene = new DurableScene(InMemory);
        string[] ids = [.. Enumerable.Range(0, 6).Select(scene.Id)];
        int[] Voters() => [.. scene.Status(0, "voters").Split(',').Select(id => System.Array.IndexOf(ids, id)).Order()];
        int witness = Assert.Single(Voters().Except([0, 3])), neighbour = witness == 2 ? 4 : 2;
        scene.Kill(witness);
        scene.Await(() => Voters().SequenceEqual(((int[])[0, 3, neighbour]).Order()), 35 * Second, "its neighbour votes");
        scene.Kill(neighbour);
        scene.World.RunFor(40 * Second);
        Assert.Equal("3", scene.Status(0, "voter_machines"));
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "1"));
    }

    [Fact]
    public void A_forgotten_witness_is_replaced_at_once()
    {
        using var scene = new DurableScene(InMemory);
        string witness = scene.Status(0, "voters").Split(',').Except([scene.Id(0), scene.Id(3)]).Single();
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "FORGET", witness));
        scene.Await(() => !scene.Status(0, "voters").Contains(witness), 200_000, "it is no voter");
        Assert.Equal("3", scene.Status(0, "voter_machines"));
    }

    [Fact]
    public void A_primary_that_has_lost_its_voters_warns_and_gets_new_ones_with_a_takeover()
    {
        using var scene = new DurableScene(InMemory with { ReplicasEach = 0, Primaries = 5, Machines = 5 });
        string[] voters = scene.Status(0, "voters").Split(',');
        Assert.Contains("to a replica", scene.Ask(0, "CLUSTER", "FAILOVER", "TAKEOVER"));
        scene.Kill([.. Enumerable.Range(1, 4).Where(seat => voters.Contains(scene.Id(seat)))]);
        scene.World.RunFor(5 * Second);
        Assert.Contains("no-majority", scene.Status(0, "warnings"));
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "1"));
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "FAILOVER", "TAKEOVER"));
        scene.AwaitValue("1", Second, 0);
        scene.Await(() => scene.Status(0, "voters").Split(',').Except(voters).Count() == 2, 5 * Second, "two new voters");
    }

    [Fact]
    public void A_member_is_ready_while_it_is_in_the_decided_set()
    {
        using var scene = new DurableScene(InMemory);
        bool IsReady(int seat) => !((Engine.Node)scene[seat].Process!.Occupant.Node).Web.Readiness.LacksData;
        Assert.True(IsReady(0) && IsReady(3));
        scene.Kill(0, 3);
        scene.Start(3);
        scene.World.RunFor(5 * Second);
        Assert.False(IsReady(3));
        Assert.Equal("OK", scene.Ask(3, "CLUSTER", "FAILOVER", "TAKEOVER"));
        scene.Start(0);
        scene.AwaitStatus(3, "copies", "2", 10 * Second);
        scene.Await(() => IsReady(0) && IsReady(3), Second, "both are ready");
    }

    [Fact]
    public void Switching_off_restores_the_cluster_file_also_of_nodes_that_were_away()
    {
        using var scene = new DurableScene(InMemory);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "1"));
        Assert.All(Enumerable.Range(0, 6), seat => Assert.True(scene.HoldsRecords(seat)));
        scene.Kill(3);
        for (int primary = 0; primary < 3; primary++) Assert.Equal("OK", scene.Ask(primary, "CLUSTER", "DURABILITY", "OFF"));
        scene.Start(3);
        scene.Await(() => !Enumerable.Range(0, 6).Any(scene.HoldsRecords), 10 * Second, "no node holds a record");
        Assert.Equal("1", scene.Ask(0, "GET", Key));
        scene.Await(scene.Cluster.AllInSync, 10 * Second, "all replicas follow");
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "DURABILITY", "ON"));
        scene.Kill(0);
        scene.AwaitValue("1", Second, 3);
    }

    [Fact]
    public void A_node_does_not_start_with_damaged_records()
    {
        using var scene = new DurableScene(InMemory);
        scene.Kill(3);
        string text = scene.File(3, "nodes.conf.records")!;
        scene[3].Machine.Disk.Place($"{scene[3].Folder}/nodes.conf.records", Encoding.Latin1.GetBytes(text.Replace(" 0.1.", " 0.0.")));
        scene.Start(3);
        scene.Await(() => !scene[3].IsAlive, Second, "it ends");
        Assert.Contains(scene[3].Process!.LastLog, static line => line.Contains("nodes.conf.records is damaged"));
    }
}

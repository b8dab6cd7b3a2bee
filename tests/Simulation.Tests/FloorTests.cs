using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Core;
using Hexad.Options;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>A shard of three copies acknowledges no write on one. Node 0 is its first primary.</summary>
public sealed class FloorTests
{
    private const string Refusal = "LOADING This shard has only one copy in sync";
    private static readonly ClusterPlan Three = new ClusterPlan { Primaries = 1 }.WithMajority();

    [Theory, InlineData(CommitQuorum.Majority), InlineData(CommitQuorum.All)]
    public void Below_the_floor_writes_wait_and_are_then_refused_while_reads_go_on(CommitQuorum quorum)
    {
        using DurableScene scene = Start(Three with { Quorum = quorum });
        List<string> running = FallBelowFloor(scene), waiting = scene.Send(0, "SET", Key, "refused");
        Assert.Equal("old", scene.Ask(0, "GET", Key));
        Assert.Empty(running.Concat(waiting));
        Assert.StartsWith("one-copy,below-floor", scene.Status(0, "warnings"));
        Assert.Equal(new[] { scene.Id(1), scene.Id(2) }.Order(), scene.Status(0, "waits_for").Split(',').Order());
        scene.Await(() => running.Count + waiting.Count == 2, 5 * Second, "both have a reply");
        Assert.StartsWith("UNCOMMITTED", running[0]);
        Assert.StartsWith(Refusal, waiting[0]);
        Assert.Contains(Refusal, scene.Ask(0, "EVAL", "return redis.call('SET', KEYS[1], 1)", "1", Key));
        Assert.Equal("old", scene.Ask(0, "GET", Key));
        scene[1].Machine.Disk.Ailments.Clear();
        scene.Await(() => scene.Ask(0, "SET", Key, "new") == "OK", 5 * Second, "writes go on");
        Assert.Equal(("2", "2"), (scene.Status(0, "copies"), scene.Status(0, "floor")));
    }

    [Fact]
    public void Clients_notice_nothing_of_a_short_gap()
    {
        using DurableScene scene = Start(Three);
        List<string> running = FallBelowFloor(scene), waiting = scene.Send(0, "SET", Key, "new");
        scene.World.RunFor(Second);
        scene[2].Machine.Disk.Ailments.Clear();
        scene.Await(() => running.Count + waiting.Count == 2, 2 * Second, "both have a reply");
        Assert.Equal(["OK", "OK"], running.Concat(waiting));
    }

    [Fact]
    public void A_takeover_at_the_primary_lowers_the_floor_until_three_are_in_sync()
    {
        using DurableScene scene = Start(Three);
        Assert.StartsWith("ERR You should send", scene.Ask(0, "CLUSTER", "FAILOVER", "TAKEOVER"));
        List<string> running = FallBelowFloor(scene);
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "FAILOVER", "TAKEOVER"));
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "new"));
        Assert.Equal(("OK", "1", "0"), (running[0], scene.Status(0, "floor"), scene.Status(0, "takeover_time")));
        scene[1].Machine.Disk.Ailments.Clear();
        scene.AwaitStatus(0, "copies", "2");
        Assert.Equal("1", scene.Status(0, "floor"));
        scene[2].Machine.Disk.Ailments.Clear();
        scene.AwaitStatus(0, "floor", "2");
    }

    [Fact]
    public void The_floor_outlasts_failovers_and_restarts_and_falls_when_a_member_is_removed()
    {
        using DurableScene scene = Start(Three);
        string lost = scene.Id(0);
        scene.Kill(0);
        scene.AwaitValue("old", Second, 1, 2);
        scene.World.RunFor(Second);
        scene.Kill(1, 2);
        scene.Start(1, 2);
        int primary = scene.AwaitValue("old", 15 * Second, 1, 2);
        scene.World.RunFor(5 * Second);
        Assert.Equal("2", scene.Status(primary, "floor"));
        Assert.All([1, 2], seat => Assert.Equal("OK", scene.Ask(seat, "CLUSTER", "FORGET", lost)));
        scene.AwaitStatus(primary, "floor", "1", Second);
    }

    [Fact]
    public void A_shard_of_two_copies_has_no_floor()
    {
        using var scene = new DurableScene(new ClusterPlan());
        scene.Kill(3);
        Assert.Equal(("OK", "1", "1"), (scene.Ask(0, "SET", Key, "new"), scene.Status(0, "copies"), scene.Status(0, "floor")));
    }

    [Theory, InlineData(CommitQuorum.Majority), InlineData(CommitQuorum.All)]
    public void A_primary_that_no_replica_reaches_hands_over_and_may_then_be_lost(CommitQuorum quorum)
    {
        using DurableScene scene = Start(Three with { Quorum = quorum });
        Block(scene, 0);
        List<string> running = scene.Send(0, "SET", "other", "1");
        int successor = -1;
        scene.Await(() => (successor = PrimaryAmong(scene, 1, 2)) >= 0, 3 * Second, "a replica has taken over");
        Assert.Equal("OK", scene.Ask(successor, "SET", Key, "new"));
        Assert.StartsWith("UNCOMMITTED", running[0]);
        scene[0].Machine.PowerFailure();
        scene.AwaitValue("new", 3 * Second, 1, 2);
    }

    [Fact]
    public void With_one_member_down_it_hands_over_to_the_last_replica()
    {
        using DurableScene scene = Start(Three);
        scene.Kill(2);
        scene.AwaitStatus(0, "copies", "2");
        Block(scene, 0);
        scene.Send(0, "SET", "other", "1");
        scene.Await(() => scene.Ask(1, "SET", Key, "new") == "OK", 4 * Second, "writes go on");
        Assert.Equal("2", scene.Status(1, "copies"));
    }

    [Fact]
    public void A_new_primary_does_not_wait_for_a_third_member_once_its_replica_needs_a_full_copy()
    {
        using DurableScene scene = Start(Three with { BacklogBytes = 16 * 1024 });
        scene.World.Network.Rejects.Add(new RejectRule(scene[2].Machine, scene[0].Machine, scene[0].Port));
        Block(scene, 1);
        for (int i = 0; i < 20; i++) Assert.Equal("OK", scene.Ask(0, "SET", $"large:{i}", new string('x', 10_000)));
        scene.Kill(0);
        scene.World.RunFor(5 * Second);
        Assert.Equal(("primary", "3"), (scene.Status(1, "state"), scene.Status(1, "copies")));
        scene.World.Network.Rejects.Clear();
        scene.Await(() => scene.Ask(1, "SET", Key, "new") == "OK", 10 * Second, "writes go on");
    }

    [Fact]
    public void A_message_that_has_waited_for_a_write_reaches_other_nodes_below_the_floor()
    {
        using DurableScene scene = Start(Three);
        foreach (int seat in (int[])[1, 2]) scene[seat].Machine.Disk.Ailments.Add(scene[seat].Folder + "/appendonlydir/", Ailment.Stalled);
        scene.Send(0, "SET", "other", "1");
        scene.World.RunFor(Second / 10);
        Assert.Equal("0", scene.Ask(0, "PUBLISH", "news", "1"));
        bool HasArrived() => scene.Ask(1, "CLUSTER", "INFO").Contains("publish_received:1");
        Assert.False(HasArrived());
        scene.Await(HasArrived, 8 * Second, "the message is on the bus");
    }

    [Fact]
    public void Members_that_cannot_reach_each_other_hand_over_once_and_then_serve_reads()
    {
        using DurableScene scene = Start(Three);
        for (int seat = 0; seat < 3; seat++) Block(scene, seat);
        scene.Send(0, "SET", "other", "1");
        scene.World.RunFor(30 * Second);
        int primary = scene.AwaitValue("old", Second, 1, 2);
        Assert.Equal("2", scene.Status(primary, "term"));
        Assert.StartsWith(Refusal, scene.Ask(primary, "SET", Key, "new"));
        scene.World.Network.Rejects.Clear();
        scene.AwaitStatus(primary, "copies", "3", 20 * Second);
    }

    [Theory, InlineData(1), InlineData(3)]
    public void A_replica_whose_clients_cannot_reach_the_primary_takes_over_once(int blockedMachines)
    {
        using DurableScene scene = Start(Three with { IsSingleShard = true, HasPrimaryPort = true });
        for (int seat = 0; seat < blockedMachines; seat++) Block(scene, seat, scene[seat].PrimaryPort);
        string? WriteAt(int seat) =>
            scene.Cluster.Operator.Ask(new(scene[seat].Address.Address, scene[seat].PrimaryPort), "SET", Key, "new")?.Text;
        scene.Await(() => WriteAt(1) == "OK", 3 * Second, "a client of the replica can write");
        List<string?> replies = [.. Enumerable.Range(0, 12).Select(static turn => turn % 3).Select(WriteAt)];
        Assert.InRange(long.Parse(scene.Status(1, "term"), CultureInfo.InvariantCulture), 2, 1 + blockedMachines);
        Assert.Equal(blockedMachines == 1, replies.TrueForAll(static reply => reply == "OK"));
    }

    [Theory, InlineData(1), InlineData(2)]
    public void Replicas_that_keep_receiving_a_large_value_stay_in_sync(int replicas)
    {
        ClusterPlan plan = replicas == 2 ? Three : new ClusterPlan { Log = AppendFsync.Always };
        using var scene = new DurableScene(plan with { BacklogBytes = 32 << 20 });
        foreach (Machine other in scene.Cluster.Machines.Where(machine => machine != scene[0].Machine))
            scene.World.Network.Path(scene[0].Machine, other).NanosecondsPerByte = 1000;
        List<string> reply = scene.Send(0, "EVAL", "return redis.call('SET', KEYS[1], string.rep('v', 9500000))", "1", Key);
        Assert.InRange(scene.Await(() => reply.Count > 0, 8 * Second, "the value has arrived"), 4000, 8000);
        Assert.Equal(("OK", "0", "1"), (reply[0], scene.Status(0, "removals"), scene.Status(0, "term")));
    }

    private static DurableScene Start(ClusterPlan plan)
    {
        var scene = new DurableScene(plan);
        scene.AwaitStatus(0, "floor", "2");
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "old"));
        scene.World.RunFor(Second);
        return scene;
    }

    // Both replicas still vote, but their logs stall. Returns the reply of a write that was running.
    private static List<string> FallBelowFloor(DurableScene scene)
    {
        foreach (int seat in (int[])[1, 2]) scene[seat].Machine.Disk.Ailments.Add(scene[seat].Folder + "/appendonlydir/", Ailment.Stalled);
        List<string> running = scene.Send(0, "SET", "other", "1");
        scene.AwaitStatus(0, "copies", "1", 3 * Second);
        return running;
    }

    // The bus still works.
    private static void Block(DurableScene scene, int seat, int? port = null) => scene.World.Network.Rejects.AddRange(
        from other in Enumerable.Range(0, 3)
        where other != seat
        select new RejectRule(scene[other].Machine, scene[seat].Machine, port ?? scene[seat].Port));

    private static int PrimaryAmong(DurableScene scene, params int[] seats) =>
        seats.FirstOrDefault(seat => scene[seat].Shards!.Leading is not null, -1);
}

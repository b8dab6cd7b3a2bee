using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Simulator.Schedules;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>Commands that take longer than all timeouts of the cluster, which are those of <c>hexad create</c>.</summary>
public sealed class BusyNodeTests
{
    private const int NodeTimeoutMs = 5000, DurableTimeoutMs = 2000;
    private const long SlowUs = 12 * Second;

    public static TheoryData<int> ShardCounts => [1, 3];

    [Theory]
    [MemberData(nameof(ShardCounts))]
    public void Slow_reads_in_a_row_only_delay_the_other_clients(int shards)
    {
        using DurableScene scene = Create(shards);
        List<string> log = RecordLog(scene);
        scene[0].Process!.SlowWork.SetCost("strlen", SlowUs);
        List<string> first = scene.Send(0, "STRLEN", Key);
        scene.World.RunFor(Second);
        List<string> second = scene.Send(0, "STRLEN", Key);
        Assert.Contains("cluster_busy_nodes:", scene[1].View!.DescribeHealth(), StringComparison.Ordinal);
        Assert.Empty(first);

        AssertAllWritesSucceed(scene, 2 * SlowUs);
        Assert.Equal(["1", "1"], [.. first, .. second]);
        Assert.Empty(log);
        Assert.DoesNotContain("cluster_busy_nodes:", scene[1].View!.DescribeHealth(), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(ShardCounts))]
    public void A_slow_write_that_then_blocks_all_replicas_keeps_them_in_sync(int shards)
    {
        using DurableScene scene = Create(shards);
        List<string> log = RecordLog(scene);
        foreach (NodeSeat seat in scene.Cluster.Seats) seat.Process!.SlowWork.SetCost("append", SlowUs);
        List<string> reply = scene.Send(0, "APPEND", Key, "x");
        AssertAllWritesSucceed(scene, 2 * SlowUs);
        Assert.Equal(["2"], reply);
        Assert.Empty(log);
    }

    [Fact]
    public void The_term_outlasts_a_removal_that_waits_for_a_busy_voter()
    {
        using DurableScene scene = Create(shards: 1);
        string term = scene.Status(0, "term");
        KeepBusy(scene, 1, SlowUs);
        scene.Kill(2);
        List<string> reply = scene.Send(0, "SET", Key, "2");
        scene.World.RunFor(SlowUs + Second);
        Assert.Equal(["OK"], reply);
        Assert.Equal(term, scene.Status(0, "term"));
    }

    [Fact]
    public void A_busy_replica_leaves_the_set_and_returns_on_the_same_link()
    {
        using DurableScene scene = Create(shards: 1);
        List<string> log = RecordLog(scene);
        KeepBusy(scene, 1, SlowUs);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "2"));
        Assert.True(scene[1].Process!.SlowWork.IsRunning);
        AssertAllWritesSucceed(scene, SlowUs);
        Assert.Equal(["Removing", "Adding"], log.Select(static line => line.Split(' ')[0]));
    }

    [Theory]
    [InlineData("frozen", DurableTimeoutMs + 500)]
    [InlineData("cut off", DurableTimeoutMs + 500)]
    [InlineData("killed", 500)]
    public void A_primary_that_fails_in_a_slow_command_is_replaced_as_soon_as_any(string fault, int withinMs)
    {
        using DurableScene scene = Create(shards: 1);
        KeepBusy(scene, 0, SlowUs);
        scene.World.RunFor(4 * Second);
        Assert.False(HasSuccessor(scene));
        if (fault == "frozen") scene[0].Process!.Pause();
        else if (fault == "killed") scene.Kill(0);
        else scene.Isolate(0);
        scene.Await(() => HasSuccessor(scene), withinMs * 1000L, "a replica takes over");
    }

    [Fact]
    public void A_replaced_primary_shows_no_old_value_when_its_command_ends()
    {
        using DurableScene scene = Create(shards: 1);
        scene[0].Process!.SlowWork.SetCost("get", SlowUs);
        List<string> reply = scene.Send(0, "GET", Key);
        scene.World.RunFor(Second);
        scene.Isolate(0);
        scene.Await(() => HasSuccessor(scene), 3 * Second, "a replica takes over");
        scene.Await(() => reply.Count > 0, 2 * SlowUs, "the read ends");
        Assert.StartsWith("UNCOMMITTED", reply[0], StringComparison.Ordinal);
    }

    [Fact]
    public void A_command_gets_as_much_time_as_a_script()
    {
        using DurableScene scene = Create(shards: 1);
        KeepBusy(scene, 0, 60 * Second);
        scene.World.RunFor(29 * Second);
        Assert.False(HasSuccessor(scene));
        scene.Await(() => HasSuccessor(scene), 3 * Second, "a replica takes over");
    }

    [Fact]
    public void A_primary_that_has_given_way_in_a_script_gets_no_time_for_its_slow_commands()
    {
        using DurableScene scene = Create(shards: 1);
        INode primary = scene[0].Process!.Occupant.Node;
        List<long> limitsMs = [];
        scene.World.LogSink += (_, _, _, line) =>
        {
            if (line.StartsWith("Leaving the durable shard", StringComparison.Ordinal)) limitsMs.Add(primary.BusyPlan!.LimitMs);
        };
        Assert.Equal("OK", scene.Ask(0, "CONFIG", "SET", "cluster-durable-script-timeout", "100"));
        scene.Send(0, "EVAL", "while true do end", "0");
        scene.World.RunFor(2 * Second);
        Assert.Equal([0], limitsMs);
        Assert.Equal(100, primary.BusyPlan!.LimitMs);
    }

    [Fact]
    public void An_asynchronous_primary_keeps_its_role_but_not_its_lease()
    {
        using var scene = new DurableScene(new ClusterPlan(), switchesOn: false, NodeTimeoutMs);
        scene[0].Process!.SlowWork.SetCost("append", SlowUs);
        List<string> reply = scene.Send(0, "APPEND", Key, "x");
        scene.World.RunFor(SlowUs + Second);
        Assert.Equal(["no answer"], reply);
        Assert.Equal(0, scene.AwaitValue("x", 10 * Second, 0, 3));
    }

    [Theory]
    [InlineData(1000, "10")]
    [InlineData(NodeTimeoutMs, "1")]
    public void An_asynchronous_replica_does_not_get_too_old_while_it_waits_for_a_busy_primary(int nodeTimeoutMs, string validityFactor)
    {
        using var scene = new DurableScene(new ClusterPlan(), switchesOn: false, nodeTimeoutMs);
        Assert.Equal("OK", scene.Ask(3, "CONFIG", "SET", "cluster-replica-validity-factor", validityFactor, "repl-timeout", "60"));
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "1"));
        KeepBusy(scene, 0, 60 * Second);
        scene.World.RunFor(29 * Second);
        scene.AwaitValue("1", (nodeTimeoutMs * 1000L) + (3 * Second), 3);
    }

    [Theory]
    [InlineData(1, "keys secret*")]
    [InlineData(3, "keys secret*")]
    [InlineData(3, "append JAMES secret")]
    public void INFO_names_a_long_command_and_its_client_without_its_arguments(int shards, string call)
    {
        using DurableScene scene = Create(shards);
        string[] words = call.Split(' ');
        Assert.Equal("OK", scene.Ask(0, "CONFIG", "SET", "slowlog-log-slower-than", "-1"));
        scene[0].Process!.SlowWork.SetCost(words[0], Second * 9 / 10);
        scene.Cluster.Operator.Ask(PortOf(scene[1]), words);
        Assert.Contains("long_commands:0", scene.Ask(0, "INFO", "stats"), StringComparison.Ordinal);

        scene[0].Process!.SlowWork.SetCost(words[0], 3 * Second);
        scene.Cluster.Operator.Ask(PortOf(scene[1]), words);
        string info = scene.Ask(0, "INFO", "stats");
        Assert.Contains($"long_command_name:{words[0]}\r\nlong_command_duration_ms:3000", info, StringComparison.Ordinal);
        Assert.Contains($"long_command_client:{scene.Cluster.Operator.Machine.Address}:", info, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", info, StringComparison.Ordinal);
    }

    private static DurableScene Create(int shards)
    {
        var plan = new ClusterPlan
        {
            Primaries = shards,
            ReplicasEach = 2,
            IsSingleShard = shards == 1,
            HasPrimaryPort = true,
            UsesTls = true,
            BusSecret = "bus",
            Log = AppendFsync.Always,
        };
        var scene = new DurableScene(plan, nodeTimeoutMs: NodeTimeoutMs);
        scene.World.RunFor(5 * Second);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "1"));
        return scene;
    }

    private static Endpoint PortOf(NodeSeat seat) => new(seat.Machine.Address, seat.PrimaryPort);

    private static bool HasSuccessor(DurableScene scene) => scene.Status(1, "state") == "primary" || scene.Status(2, "state") == "primary";

    private static void KeepBusy(DurableScene scene, int seat, long durationUs)
    {
        scene[seat].Process!.SlowWork.SetCost("echo", durationUs);
        scene.Send(seat, "ECHO", "slow");
        scene.World.RunFor(Second);
    }

    // Each suspicion, election, change of the in-sync set and resynchronization leaves a line.
    private static List<string> RecordLog(DurableScene scene)
    {
        List<string> lines = [];
        scene.World.LogSink += (_, _, level, line) =>
        {
            if (level >= LogLevel.Notice || line.Contains("possibly failing", StringComparison.Ordinal)) lines.Add(line);
        };
        return lines;
    }

    // Once a second, a new client writes through each node.
    private static void AssertAllWritesSucceed(DurableScene scene, long durationUs)
    {
        List<string> replies = [];
        long rounds = (durationUs / Second) + 3;
        for (int round = 0; round < rounds; round++)
        {
            foreach (NodeSeat seat in scene.Cluster.Seats)
                scene.Cluster.Operator.Send(PortOf(seat), reply => replies.Add(reply?.Text ?? "closed"), "SET", $"{{{Key}}}other", "1");
            scene.World.RunFor(Second);
        }

        Assert.Equal(["OK"], replies.Distinct());
        Assert.Equal(rounds * scene.Cluster.Seats.Count, replies.Count);
    }
}

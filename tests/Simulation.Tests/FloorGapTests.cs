using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Options;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>The floor together with calls between nodes, slot moves, elections and pauses. Node 0 is the primary of the key.</summary>
public sealed class FloorGapTests
{
    private const string Library = "#!lua name=lib\nredis.register_function('one', function() return 1 end)";
    private static readonly ClusterPlan Three = new ClusterPlan { Primaries = 1 }.WithMajority();
    private static readonly ClusterPlan Sharded = new ClusterPlan { HasPrimaryPort = true }.WithMajority();

    [Theory]
    [InlineData("SET", Key, "new")]
    [InlineData("MSET", Key, "new", "a", "1", "b", "2")]
    [InlineData("RENAME", Key, "a")]
    [InlineData("DEL", Key, "a")]
    [InlineData("EVAL", "redis.call('SET', KEYS[1], 1) return redis.call('SET', KEYS[2], 1)", "2", "a", Key)]
    [InlineData("BLPOP", "b", "c", "0")]
    [InlineData("BLMOVE", "b", "c", "LEFT", "LEFT", "0")]
    [InlineData("FT.CREATE", "other", "SCHEMA", "title", "TEXT")]
    [InlineData("FT.DROPINDEX", "index")]
    [InlineData("FT.ALIASADD", "alias", "index")]
    [InlineData("FLUSHALL")]
    [InlineData("FLUSHDB")]
    [InlineData("FUNCTION", "LOAD", Library)]
    public void A_running_write_of_the_primary_port_is_not_acknowledged_on_one_copy(params string[] words)
    {
        using DurableScene scene = Start(Sharded);
        Assert.Equal("OK", scene.Ask(0, "FT.CREATE", "index", "SCHEMA", "title", "TEXT"));
        scene.Ask(0, "RPUSH", "b", "job");
        scene.World.RunFor(Second);
        StallReplicas(scene, 0);
        List<string> reply = [];
        scene.Cluster.Operator.Send(new(scene[1].Address.Address, scene[1].PrimaryPort), it => reply.Add(it?.Text ?? "no answer"), words);
        scene.Await(() => reply.Count > 0, 30 * Second, "it has a reply");
        Assert.Equal(("1", "2"), (scene.Status(0, "copies"), scene.Status(0, "floor")));
        Assert.Matches("^(UNCOMMITTED|LOADING)", reply[0]);
    }

    [Fact]
    public void A_write_that_relies_on_an_unconfirmed_one_is_not_acknowledged_on_one_copy()
    {
        using DurableScene scene = Start(Three);
        StallReplicas(scene, 0);
        List<string> first = scene.Send(0, "SADD", "set", "member");
        scene.World.RunFor(Second / 10);
        List<string> second = scene.Send(0, "SADD", "set", "member");
        scene.Await(() => first.Count + second.Count == 2, 30 * Second, "both have a reply");
        Assert.StartsWith("UNCOMMITTED", first[0]);
        Assert.StartsWith("UNCOMMITTED", second[0]);
    }

    [Fact]
    public void After_a_failed_move_to_a_shard_below_its_floor_a_takeover_changes_only_the_floor()
    {
        using DurableScene scene = Start(Sharded with { Machines = 9 });
        foreach (int replica in ReplicasOf(scene, 1))
        {
            scene.Kill(replica);
            scene.World.RunFor(45 * Second);
        }

        Assert.Contains("below-floor", scene.Status(1, "warnings"));
        scene.Ask(1, "CLUSTER", "MIGRATION", "IMPORT", "0", "5460");
        scene.World.RunFor(300 * Second);
        Assert.Equal(("old", "0"), (scene.Ask(0, "GET", Key), scene.Status(1, "open_moves")));
        bool hasOpenMoves = scene[1].Shards!.HasOpenMoves;
        Assert.Equal("OK", scene.Ask(1, "CLUSTER", "FAILOVER", "TAKEOVER"));
        scene.World.RunFor(Second);
        Assert.Equal((false, "0"), (hasOpenMoves, scene.Status(1, "takeover_time")));
    }

    [Theory, InlineData(CommitQuorum.Majority, true), InlineData(CommitQuorum.Majority, false), InlineData(CommitQuorum.All, false)]
    public void Writes_return_after_a_failover_to_a_member_whose_port_is_blocked(CommitQuorum quorum, bool isPlanned)
    {
        int blocked = Successor(quorum, isPlanned);
        using DurableScene scene = Start(Three with { Quorum = quorum });
        scene.World.Network.Rejects.AddRange(from other in Enumerable.Range(0, 3)
                                             where other != blocked
                                             select new RejectRule(scene[other].Machine, scene[blocked].Machine, scene[blocked].Port));
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "old"));
        End(scene, isPlanned);
        scene.World.RunFor(10 * Second);
        scene.Start(0);
        scene.World.RunFor(120 * Second);
        string[] replies = [.. Enumerable.Range(0, 3).Select(seat => scene.Ask(seat, "SET", Key, "new"))];
        Assert.Contains("OK", replies);
    }

    [Theory, InlineData(100), InlineData(10_000)]
    public void A_paused_replica_of_a_shard_without_a_floor_leaves_the_set(int valueBytes)
    {
        using var scene = new DurableScene(new ClusterPlan());
        Assert.Equal("OK", scene.Ask(3, "CLIENT", "PAUSE", "60000", "WRITE"));
        for (int i = 0; i < 200 && scene.Status(0, "copies") == "2"; i++)
        {
            scene.Send(0, "SET", Key, new string('v', valueBytes));
            scene.World.RunFor(Second / 10);
        }

        Assert.Equal("1", scene.Status(0, "copies"));
    }

    // A run without the fault shows which member wins.
    private static int Successor(CommitQuorum quorum, bool isPlanned)
    {
        using DurableScene scene = Start(Three with { Quorum = quorum });
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "old"));
        End(scene, isPlanned);
        return scene.AwaitValue("old", 5 * Second, 1, 2);
    }

    private static void End(DurableScene scene, bool isPlanned)
    {
        if (isPlanned) scene.Ask(0, "SHUTDOWN");
        else scene.Kill(0);
    }

    private static DurableScene Start(ClusterPlan plan)
    {
        var scene = new DurableScene(plan);
        for (int seat = 0; seat < plan.Primaries; seat++) scene.AwaitStatus(seat, "floor", "2");
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "old"));
        scene.World.RunFor(Second);
        return scene;
    }

    private static int[] ReplicasOf(DurableScene scene, int primary) =>
        [.. Enumerable.Range(0, scene.Cluster.Plan.Nodes)
            .Where(seat => seat != primary && scene[seat].Shards!.Shard == scene[primary].Shards!.Shard)];

    private static void StallReplicas(DurableScene scene, int primary)
    {
        foreach (int seat in ReplicasOf(scene, primary))
            scene[seat].Machine.Disk.Ailments.Add(scene[seat].Folder + "/appendonlydir/", Ailment.Stalled);
    }
}

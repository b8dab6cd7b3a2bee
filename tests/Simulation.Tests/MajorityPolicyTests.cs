using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>Elections and changes of the record where a majority commits. Node 0 is the first primary of the only shard.</summary>
public sealed class MajorityPolicyTests
{
    private static readonly ClusterPlan Three = new ClusterPlan { Primaries = 1, IsSingleShard = true }.WithMajority();

    [Theory, InlineData(1, 2), InlineData(2, 1)]
    public void The_replica_with_the_write_is_elected_and_hands_over_to_the_preferred_one(int ahead, int behind)
    {
        using DurableScene scene = Start(Three);
        Assert.Equal("OK", scene.Ask(behind, "CONFIG", "SET", "replica-priority", "1"));
        scene.World.RunFor(Second);
        WriteWithout(scene, behind);
        scene[0].Machine.PowerFailure();
        scene.AwaitStatus(behind, "state", "primary");
        Assert.Equal(("1", "new"), (scene.Status(ahead, "elections"), scene.Ask(behind, "GET", Key)));
    }

    [Fact]
    public void A_killed_primary_is_replaced_and_removed_without_a_timeout()
    {
        using DurableScene scene = Start(Three);
        scene.Kill(0);
        scene.Await(() => scene.Status(1, "copies") == "2", Second / 4, "the successor has removed it");
        Assert.Equal("OK", scene.Ask(1, "SET", Key, "new"));
    }

    [Fact]
    public void A_primary_that_sends_but_hears_nothing_is_replaced()
    {
        using DurableScene scene = Start(Three with { IsSingleShard = false });
        Deafen(scene, 0);
        scene.Send(0, "SET", "other", "1");
        scene.AwaitValue("old", 8 * Second, 1, 2);
    }

    [Fact]
    public void A_primary_that_has_heard_nothing_since_its_marker_is_replaced()
    {
        using DurableScene scene = Start(Three with { IsSingleShard = false });
        scene.Send(1, "CLUSTER", "FAILOVER");
        Assert.True(scene.World.RunUntil(() => scene[1].Shards!.Leading is not null, Second));
        Deafen(scene, 1);
        scene.AwaitStatus(1, "state", "primary", Second);
        scene.AwaitValue("old", 9 * Second, 0, 2);
    }

    [Fact]
    public void One_member_alone_waits_for_a_second_and_after_two_losses_for_an_operator()
    {
        using DurableScene scene = Start(Three);
        scene.Kill(0, 1);
        scene.AwaitStatus(2, "state", "stopped");
        Assert.Contains("may lack the last acknowledged writes: waiting for", scene.Status(2, "stop_reason"));
        scene[0].DeleteData();
        scene[1].DeleteData();
        scene.Start(0, 1);
        scene.World.RunFor(15 * Second);
        Assert.StartsWith("Every in-sync member but", scene.Status(2, "stop_reason"));
        Assert.StartsWith("ERR No other in-sync member", scene.Ask(2, "CLUSTER", "FAILOVER", "FORCE"));
        Assert.Equal("OK", scene.Ask(2, "CLUSTER", "FAILOVER", "TAKEOVER"));
        scene.AwaitStatus(2, "copies", "1");
        AwaitMajority(scene, 2);
    }

    [Fact]
    public void Members_that_know_a_takeover_only_by_a_promise_stop_and_name_the_way_out()
    {
        using DurableScene scene = Start(Three);
        NodeId id = scene[0].View!.Myself.Id;
        byte[] candidacy = ForcedCandidacy(scene, id, takeoverTime: 5);
        scene.Kill(0);
        scene[1].Shards!.Receive(id, candidacy);
        scene.World.RunFor(10 * Second);
        Assert.All([1, 2], seat => Assert.Contains("has had a takeover", scene.Status(seat, "stop_reason")));
        Assert.Equal("OK", scene.Ask(1, "CLUSTER", "FAILOVER", "TAKEOVER"));
        scene.AwaitValue("old", 10 * Second, 1);
    }

    [Theory, InlineData("CLUSTER FAILOVER"), InlineData("CLUSTER FAILOVER FORCE")]
    public void A_failover_to_a_slow_replica_leaves_no_write_in_doubt(string command)
    {
        using DurableScene scene = Start(Three with { IsSingleShard = false });
        scene[1].Machine.Disk.FixedSyncUs = 30_000;
        List<List<string>> writes = KeepWriting(scene, 0);
        Assert.Equal("OK", scene.Ask(1, command.Split(' ')));
        scene.AwaitStatus(1, "state", "primary", Second);
        scene.World.RunFor(Second / 2);
        Assert.All(writes.SelectMany(static replies => replies), static reply => Assert.Matches("^(OK|MOVED)", reply));
        Assert.Equal(("3", "0"), (scene.Status(1, "copies"), scene.Status(1, "removals")));
    }

    [Theory, InlineData(Ailment.Stalled), InlineData(Ailment.Failing)]
    public void A_primary_that_cannot_store_hands_over_what_the_replicas_have_committed(Ailment ailment)
    {
        using DurableScene scene = Start(Three);
        // The replicas may have committed the first write before the primary has synced it.
        scene.World.RunFor(Second / 10);
        scene[0].Machine.Disk.Ailments.Add("/data/", ailment);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "new"));
        scene.AwaitStatus(1, "copies", "2", 3 * Second);
        Assert.Equal("new", scene.Ask(1, "GET", Key));
        scene[0].Machine.Disk.Ailments.Clear();
        AwaitMajority(scene, 0);
    }

    [Theory, InlineData(0, 1, 2), InlineData(1, 0, 2), InlineData(2, 1, 0)]
    public void Members_that_have_shut_down_one_by_one_start_again_without_a_wait(int first, int second, int third)
    {
        using DurableScene scene = Start(Three);
        foreach (int seat in (int[])[first, second, third])
        {
            scene.Send(seat, "SHUTDOWN");
            scene.Await(() => !scene[seat].IsAlive, 3 * Second, $"node {seat} has ended");
        }

        scene.Start(first, third);
        scene.AwaitValue("old", 3 * Second, third);
    }

    [Theory]
    [InlineData(0, "cluster-durable-commit", "all", "majority", "")]
    [InlineData(0, "min-replicas-to-write", "2", "1", "min-replicas-to-write")]
    [InlineData(2, "appendfsync", "everysec", "always", "appendfsync always")]
    [InlineData(2, "replica-priority", "0", "100", "replica-priority 0")]
    public void An_option_returns_a_busy_shard_to_all(int seat, string option, string against, string allowing, string reason)
    {
        using DurableScene scene = Start(Three);
        scene[1].Machine.Disk.FixedSyncUs = 30_000;
        KeepWriting(scene, 0);
        Assert.Equal("1", scene.Status(1, "majority_records"));
        Assert.Equal("OK", scene.Ask(seat, "CONFIG", "SET", option, against));
        for (int node = 0; node < 3; node++)
        {
            scene.AwaitStatus(node, "majority_records", "", Second);
            Assert.DoesNotContain("majority", scene.File(node, "nodes.conf.records"));
        }

        Assert.Contains(reason, scene.Status(0, "commit_reason"));
        Assert.Equal("OK", scene.Ask(seat, "CONFIG", "SET", option, allowing));
        AwaitMajority(scene, 0);
    }

    [Fact]
    public void A_released_member_learns_that_the_shard_has_returned_to_all()
    {
        using DurableScene scene = Start(Three with { ReplicasEach = 3, Machines = 4, IsSingleShard = false });
        int leaving = Enumerable.Range(1, 3).Single(seat => !scene[0].Shards!.Leading!.Voters.Contains(scene[seat].View!.Myself.Id));
        scene[0].Machine.Disk.FixedSyncUs = 30_000;
        string? outcome = "open";
        Assert.Null(scene[0].Shards!.Release(scene[leaving].View!.Myself.Id, copies: 3, error => outcome = error));
        scene.AwaitStatus(leaving, "state", "off");
        Assert.Null(outcome);
        scene.World.RunFor(3 * Second);
        Assert.Equal("1", scene.Status(leaving, "majority_records"));
        Assert.Equal("OK", scene.Ask(0, "CONFIG", "SET", "cluster-durable-commit", "all"));
        scene.AwaitStatus(leaving, "majority_records", "", 8 * Second);
    }

    [Fact]
    public void A_release_and_switching_off_let_a_slow_member_catch_up()
    {
        using DurableScene scene = Start(Three with { IsSingleShard = false });
        scene[1].Machine.Disk.FixedSyncUs = 30_000;
        KeepWriting(scene, 0);
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "DURABILITY", "OFF"));
        Assert.DoesNotContain("majority", scene.File(0, "nodes.conf.records"));
        scene.World.RunFor(Second);
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "DURABILITY", "ON"));
        AwaitMajority(scene, 0);
        scene.World.RunFor(Second / 4);
        string? outcome = "open";
        Assert.Null(scene[0].Shards!.Release(scene[2].View!.Myself.Id, copies: 2, error => outcome = error));
        scene.Await(() => outcome is null, Second / 2, "the release is decided");
    }

    [Fact]
    public void A_slow_member_enters_a_busy_shard_before_it_counts_as_ready()
    {
        using DurableScene scene = Start(Three);
        string id = scene[1].View!.Myself.Id.ToString();
        scene.Kill(1);
        scene.AwaitStatus(0, "copies", "2");
        scene[1].Machine.Disk.FixedSyncUs = 100_000;
        KeepWriting(scene, 0);
        scene.Start(1);
        Assert.True(scene.World.RunUntil(() => scene[1].Shards?.Status.CatchingUp.Length == 1, 10 * Second));
        Assert.False(scene[1].Shards!.IsReady);
        Assert.Equal(id, scene.Status(0, "catching_up"));
        scene.AwaitStatus(1, "state", "in-sync", Second);
        Assert.Equal(("", ""), (scene.Status(0, "catching_up"), scene.Status(1, "catching_up")));
    }

    [Theory, InlineData(1, 2), InlineData(1, 0)]
    public void Two_promises_to_a_candidate_that_has_given_up_end_the_term_without_a_timeout(int candidate, int second)
    {
        using DurableScene scene = Start(Three);
        AbandonCandidacy(scene, candidate, second);
        Assert.StartsWith("UNCOMMITTED", scene.Ask(0, "SET", Key, "fenced"));
        scene.Await(() => Enumerable.Range(0, 3).Any(seat => scene.Ask(seat, "SET", Key, "new") == "OK"), Second / 2, "a term serves");
        Assert.NotEqual("1", scene.Status(0, "term"));
    }

    [Theory, InlineData(1, 1), InlineData(1, 2), InlineData(1, 0)]
    public void A_candidate_that_has_given_up_leaves_no_write_in_doubt_where_all_commit(int candidate, int second)
    {
        using DurableScene scene = Start(Three with { IsSingleShard = false });
        for (int seat = 0; seat < 3; seat++) Assert.Equal("OK", scene.Ask(seat, "CONFIG", "SET", "cluster-durable-commit", "all"));
        scene.AwaitStatus(0, "commit", "all");
        List<List<string>> writes = KeepWriting(scene, 0);
        AbandonCandidacy(scene, candidate, second);
        scene.AwaitStatus(0, "elections", "1");
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "new"));
        Assert.All(writes.SelectMany(static replies => replies), static reply => Assert.Equal("OK", reply));
    }

    // Small writes use up the space that the files have reserved, and a large one exceeds it.
    [Theory]
    [InlineData(CommitQuorum.All, "30000", "MISCONF"), InlineData(CommitQuorum.Majority, "30000", "MISCONF")]
    [InlineData(CommitQuorum.All, "3000000", "UNCOMMITTED"), InlineData(CommitQuorum.Majority, "12000000", "UNCOMMITTED")]
    public void Reads_go_on_when_all_disks_are_full(CommitQuorum quorum, string bytes, string error)
    {
        const string Write = "return redis.call('SET', KEYS[1], string.rep('v', ARGV[1]))";
        using var scene = new DurableScene(Three with { IsSingleShard = false, Quorum = quorum });
        Assert.Equal(("OK", quorum), (scene.Ask(0, "SET", Key, "old"), scene[0].Shards!.Leading!.Quorum));
        scene.Cluster.Machines.ForEach(static machine => machine.Disk.Ailments.Add("/data/", Ailment.Full));
        IEnumerable<string> replies = Enumerable.Range(0, 1000).Select(_ => scene.Ask(0, "EVAL", Write, "1", "large", bytes));
        Assert.Contains(error, replies.First(static reply => reply != "OK"));
        scene.World.RunFor(10 * Second);
        scene.AwaitValue("old", Second, 0, 1, 2);
        scene.Cluster.Machines.ForEach(static machine => machine.Disk.Ailments.Clear());
        scene.Await(() => Enumerable.Range(0, 3).Any(seat => scene.Ask(seat, "SET", Key, "new") == "OK"), 20 * Second, "writes go on");
        scene.AwaitStatus(0, "copies", "3", 20 * Second);
    }

    [Fact]
    public void All_commit_while_one_machine_could_commit_alone()
    {
        using var scene = new DurableScene(Three with { Machines = 2 });
        Assert.Equal(("3", "all"), (scene.Status(0, "copies"), scene.Status(0, "commit")));
        Assert.Contains("one machine", scene.Status(0, "commit_reason"));
    }

    private static DurableScene Start(ClusterPlan plan)
    {
        var scene = new DurableScene(plan);
        AwaitMajority(scene, 0);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "old"));
        return scene;
    }

    private static void AwaitMajority(DurableScene scene, int seat) =>
        scene.Await(() => scene[seat].Shards is { IsReady: true, Record.OmitsOne: true }, 20 * Second, "a majority commits");

    private static byte[] ForcedCandidacy(DurableScene scene, NodeId id, long takeoverTime) =>
        Encoding.Latin1.GetBytes($"4 {scene[0].Shards!.Shard} 16 {takeoverTime}.9.{id} 0.0.{id}:0 {0:x16} 0.0.{id}:0\n\n");

    private static void AbandonCandidacy(DurableScene scene, int candidate, int second)
    {
        NodeId id = scene[candidate].View!.Myself.Id;
        byte[] forcedCandidacy = ForcedCandidacy(scene, id, takeoverTime: 0);
        scene[candidate].Shards!.Receive(id, forcedCandidacy);
        scene[second].Shards!.Receive(id, forcedCandidacy);
    }

    private static void Deafen(DurableScene scene, int seat)
    {
        for (int other = 0; other < 3; other++)
            if (other != seat) scene.World.Network.Cut(scene[other].Machine, scene[seat].Machine, 1);
    }

    private static void WriteWithout(DurableScene scene, int seat)
    {
        scene.World.Network.Cut(scene[0].Machine, scene[seat].Machine, 1);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "new"));
        Assert.Equal("3", scene.Status(0, "copies"));
    }

    private static List<List<string>> KeepWriting(DurableScene scene, int seat)
    {
        List<List<string>> writes = [];
        scene.Cluster.Every(5_000, () => writes.Add(scene.Send(seat, "SET", Key, "busy")));
        scene.World.RunFor(Second / 10);
        return writes;
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Engine;
using Hexad.Simulator.Scale;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Hexad.Storage;
using Xunit;

namespace Hexad.Simulation.Tests;

/// <summary>What clients wait for where a majority commits, in virtual time. Node 0 is a primary.</summary>
public sealed class MajorityPathTests
{
    private const int SyncUs = 1_000, RoundTripUs = 200;

    // Less than a group can stay open.
    private const long PromptUs = 9_000;

    private static readonly string[] Set = ["SET", "b", "1"];

    private static readonly string[][][] Pipelines =
    [
        [Set], [Set, ["GET", "b"]], [["PING"]], [["DBSIZE"]], [["PUBLISH", "news", "1"]], [["MULTI"], Set, ["EXEC"]],
        [["EVAL", "return redis.call('INCR', KEYS[1])", "1", "b"]], [["CLIENT", "DURABILITY", "OFF"], Set], [Set, ["WAIT", "2", "0"]],
    ];

    [Theory, InlineData(0), InlineData(1), InlineData(2)]
    public void A_stalled_disk_delays_no_reply_through_any_member(int stalled)
    {
        using WritePath path = Start();
        // A simulated event loop pauses for up to 5 ms at random, and two such pauses look like a group that stays open.
        foreach (Machine machine in path.Cluster.World.Machines) machine.Slowness = 0;
        Sicken(path, stalled, Ailment.Stalled);
        for (int seat = 0; seat < 3; seat++)
        {
            Assert.All(Pipelines, pipeline => Assert.InRange(path.Run(seat, pipeline, clientCount: 3, rounds: 3).Max(), 0, PromptUs));
            Assert.InRange(path.Run(seat, [Set, ["QUIT"]], clientCount: 1, rounds: 1).Max(), 0, PromptUs);
        }

        AssertAllInSync(path);
    }

    [Fact]
    public void A_stalled_disk_delays_no_transaction_across_shards()
    {
        using WritePath path = Start(shards: 3);
        long SlowestUs() => path.Run(seat: 1, [["MSET", "a", "1", "b", "1", "c", "1"]], clientCount: 1, rounds: 5).Max();
        long healthyUs = SlowestUs();
        Sicken(path, 0, Ailment.Stalled);
        Assert.InRange(SlowestUs(), 0, healthyUs * 3 / 2);
    }

    [Fact]
    public void A_replica_connects_again_while_the_disk_of_its_primary_is_stalled()
    {
        using WritePath path = Start();
        Sicken(path, 0, Ailment.Stalled);
        Assert.Equal("OK", Ask(path, Set));
        Assert.Equal("2", Ask(path, "CLIENT", "KILL", "TYPE", "replica"));
        Assert.InRange(path.Run(seat: 0, [Set], clientCount: 1, rounds: 2).Max(), 0, 100_000);
    }

    [Fact]
    public void A_write_is_acknowledged_although_the_sync_of_the_primary_fails()
    {
        using WritePath path = Start();
        Sicken(path, 0, Ailment.Failing);
        Assert.Equal("OK", Ask(path, Set));
    }

    [Theory, InlineData(0, 1), InlineData(1, 2)]
    public void One_disk_alone_acknowledges_nothing(int first, int second)
    {
        using WritePath path = Start();
        Sicken(path, first, Ailment.Stalled);
        Sicken(path, second, Ailment.Stalled);
        string? answer = null;
        path.Cluster.Operator.Send(path.Cluster.Seats[0].Address, reply => answer = reply?.Text, Set);
        Assert.False(path.Cluster.World.RunUntil(() => answer is not null, 400_000));
        path.Cluster.Machines[first].Disk.Ailments.Clear();
        Assert.True(path.Cluster.World.RunUntil(() => answer == "OK", 100_000));
    }

    [Theory, InlineData(0, "1", "0"), InlineData(1, "0", "2")]
    public void WAITAOF_waits_for_the_file_that_it_asks_for(int slow, string local, string replicas)
    {
        const long SlowUs = 200_000;
        using WritePath path = Start();
        path.Cluster.Machines[slow].Disk.FixedSyncUs = SlowUs;
        Assert.InRange(path.Run(seat: 0, [Set, ["WAITAOF", local, replicas, "0"]], clientCount: 1, rounds: 1)[0], SlowUs, 3 * SlowUs);
    }

    [Fact]
    public void WAITAOF_does_not_count_a_file_that_lacks_the_write()
    {
        using WritePath path = Start();
        Sicken(path, 0, Ailment.Stalled);
        path.Run(seat: 0, [Set, ["EVAL", "return redis.call('SET', 'local', redis.call('WAITAOF', 0, 0, 0)[1])", "0"]], 1, rounds: 1);
        Assert.Equal("0", Ask(path, "GET", "local"));
    }

    [Theory, InlineData(0, SyncUs), InlineData(0, 30_000), InlineData(1, 30_000)]
    public void Many_clients_share_each_sync_and_do_not_feel_a_slow_disk(int seat, long syncUs)
    {
        using WritePath path = Start();
        path.Cluster.Machines[seat].Disk.FixedSyncUs = syncUs;
        Disk counted = path.Cluster.Machines[2].Disk;
        long before = counted.SyncCount;
        List<long> durationsUs = path.Run(seat: 0, [Set], clientCount: 48, rounds: 40);
        // A member that a commit has not waited for can sync two rounds at once.
        Assert.InRange(durationsUs.Count / (counted.SyncCount - before), 20, 2 * 48);
        Assert.InRange(durationsUs.Max(), 0, PromptUs);
    }

    // The disk takes 12 MB a second, so the load lasts for two timeouts.
    [Theory, Trait("length", "long"), InlineData(0, "1mb"), InlineData(1, "1mb"), InlineData(0, "256mb"), InlineData(1, "256mb")]
    public void A_bulk_load_beside_a_slow_disk_needs_little_memory_and_no_full_copy(int slow, string backlog)
    {
        const int ValueBytes = 64 << 10, LoadBytes = 48 << 20;
        using WritePath path = Start();
        VirtualCluster cluster = path.Cluster;
        Assert.Equal("OK", Ask(path, "CONFIG", "SET", "repl-backlog-size", backlog));
        cluster.Machines[slow].Disk.Slowness = 40;
        long copies = cluster.Seats[0].Occupant.FullResyncs, mostBytes = 0;
        var node = (Node)cluster.Seats[slow].Occupant.Node;
        cluster.Every(5_000, () => mostBytes = Math.Max(mostBytes, node.Storage.Aof.Writer.BufferedBytes));
        string[] write = ["SET", "b", new string('v', ValueBytes)];
        path.Run(seat: 0, [.. Enumerable.Repeat(write, LoadBytes / ValueBytes)], clientCount: 1, rounds: 1);
        Assert.InRange(mostBytes, ValueBytes, LoadBytes / 3);
        Assert.Equal(copies, cluster.Seats[0].Occupant.FullResyncs);
        AssertAllInSync(path);
    }

    [Fact]
    public void A_replica_keeps_no_load_for_its_stalled_disk_beyond_the_timeout_and_returns_without_a_full_copy()
    {
        using WritePath path = Start();
        (World world, NodeSeat primary) = (path.Cluster.World, path.Cluster.Seats[0]);
        AofWriter writer = ((Node)path.Cluster.Seats[1].Occupant.Node).Storage.Aof.Writer;
        writer.MaxWaitingBytes = 100_000;
        long copies = primary.Occupant.FullResyncs;
        Sicken(path, 1, Ailment.Stalled);
        path.Run(seat: 0, [["SET", "b", new string('v', 10_000)]], clientCount: 1, rounds: 30);
        world.RunFor(2_500_000);
        Assert.InRange(writer.BufferedBytes, 0, writer.MaxWaitingBytes);
        path.Cluster.Machines[1].Disk.Ailments.Clear();
        Assert.True(world.RunUntil(() => !writer.HasFailed && primary.Shards!.Leading is { OmitsOne: true }, 20_000_000));
        Assert.Equal(copies, primary.Occupant.FullResyncs);
    }

    private static WritePath Start(int shards = 1)
    {
        var path = new WritePath(shards, isSingleShard: shards == 1, CommitQuorum.Majority);
        path.LogChanges();
        path.SetDelays(SyncUs, RoundTripUs);
        AssertAllInSync(path);
        return path;
    }

    private static string? Ask(WritePath path, params string[] words) =>
        path.Cluster.Operator.Ask(path.Cluster.Seats[0].Address, words)?.Text;

    private static void Sicken(WritePath path, int machine, Ailment ailment) =>
        path.Cluster.Machines[machine].Disk.Ailments.Add("/data/", ailment);

    private static void AssertAllInSync(WritePath path) => Assert.True(path.Cluster.Seats[0].Shards!.Leading?.OmitsOne);
}

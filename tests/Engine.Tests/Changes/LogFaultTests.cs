using System.Collections.Generic;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Changes;

/// <summary>The log where it meets other features.</summary>
public sealed class LogFaultTests
{
    [Fact]
    public void An_idle_shard_answers_wherever_its_last_mark_lies_in_its_file()
    {
        var scene = new LoggingCluster();
        string position = scene.Now();
        // The index notes a place for each 32 KB. Each round moves the last mark by less than its length.
        for (int round = 0; round < 30; round++)
        {
            scene.Ask(0, $"SET b {new string('v', 31_500 + 40 * round)}");
            scene.Net.Run(50);
            position = Assert.Single(scene.Read(position)).Id;
            scene.Ask(1, "SET c 1");
            position = Assert.Single(scene.Read(position)).Id;
        }
    }

    [Fact]
    public void A_count_that_is_stored_in_a_HyperLogLog_is_a_change()
    {
        var scene = new LoggingCluster();
        scene.Cluster.Talk("PFADD b x; PFCOUNT b; PFCOUNT b");
        Assert.Equal(["pfadd", "pfcount"], scene.Read().Select(static change => change.Call[0]));
    }

    [Fact]
    public void A_rewrite_that_finds_no_room_takes_the_oldest_history()
    {
        var scene = new LoggingCluster();
        for (int i = 0; i < 3; i++)
        {
            if (i == 2) (scene[0].WriteFault, scene[0].Failing) = ("No space left on device", FileVerb.Rename);
            scene.Ask(0, "SET b 1");
            scene.Ask(0, "BGREWRITEAOF");
            scene.Net.Run(600);
        }

        Assert.DoesNotContain("appendonlydir/appendonly.aof.1.incr.aof", scene[0].Disk.Keys);
        Assert.Contains(scene[0].Lines, static line => line.Contains("loses its oldest file"));
    }

    [Fact]
    public void A_replica_that_has_given_up_its_file_keeps_no_marks_for_it_and_covers_what_follows_the_repair()
    {
        var scene = new LoggingCluster(replicas: 1);
        (scene[3].WriteFault, scene[3].Node.Storage.Aof.Writer.MaxWaitingBytes) = ("No space left on device", 100);
        for (int i = 0; i < 20; i++) scene.Ask(0, "INCR b");
        long end = scene[3].Node.Storage.Aof.Writer.End;
        // Only marks follow the wish of a reader.
        scene.Now();
        Assert.True(scene[3].Node.Storage.Aof.Writer.IsGivenUp);
        Assert.Equal(end, scene[3].Node.Storage.Aof.Writer.End);
        scene[3].WriteFault = null;
        scene.Net.Run(10_000);
        string position = scene.Now();
        scene.Ask(0, "DEL b");
        scene[0].Kill();
        scene.Cluster.OwnerOf(0);
        Assert.Equal("del", Assert.Single(scene.Read(position)).Call[0]);
    }

    [Fact]
    public void A_change_that_is_too_long_for_an_entry_says_so_and_holds_no_reader_back()
    {
        var scene = new LoggingCluster();
        scene[0].Node.Changes!.MaxEntryBytes = 2000;
        string value = new('v', 1000);
        scene.Ask(0, $"MSET {{b}}1 {value} {{b}}2 {value}");
        scene.Ask(0, $"SET b {value}");
        List<Change> changes = scene.Read();
        Assert.Equal(["event", "db", "command", "truncated", "key", "key2"], changes[0].Fields.Keys);
        Assert.Equal(["set", "b", value], changes[1].Call);
    }

    [Fact]
    public void A_reader_gets_the_writes_of_a_long_script_once_and_after_those_before_it()
    {
        var scene = new LoggingCluster(replicas: 1);
        string position = scene.Now();
        scene.Ask(0, "SET b 0");
        NetClient reader = scene[1].Connect().Post($"XREAD BLOCK 0 STREAMS {LoggingCluster.Stream} {position}");
        (scene[0].InterruptsAtEachChance, scene[0].PumpMs) = (true, 20);
        scene.Cluster.Call(scene[0].Connect(), "EVAL", "for i = 1, 50 do redis.call('INCR', KEYS[1]) end", "1", "b");
        Assert.Contains("command $3 set", scene.Cluster.Hear(reader));
        List<Change> changes = scene.Read(position, count: 7);
        Assert.Equal(["set", .. Enumerable.Repeat("incr", 50)], changes.Select(static change => change.Call[0]));
        Assert.Single(changes.Skip(1).DistinctBy(static change => change.Stamp));
    }

    [Theory]
    [InlineData(0, "load flush")]
    [InlineData(1, "flush load")]
    public void The_functions_in_the_stream_are_those_of_the_shard_that_has_slot_0(int node, string expected)
    {
        var scene = new LoggingCluster();
        scene.Cluster.Call(scene[node].Connect(), "FUNCTION", "LOAD", "#!lua name=a\nredis.register_function('f', function() end)");
        scene.Cluster.Move(0, scene[1]);
        Assert.Equal(expected, string.Join(' ', scene.Read().Select(static change => change.Call[1])));
    }
}

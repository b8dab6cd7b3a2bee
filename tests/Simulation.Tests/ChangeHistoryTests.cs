using System;
using System.Linq;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>The history through failovers, slot moves, restarts and rewrites, and how it ends.</summary>
public sealed class ChangeHistoryTests() : ChangeScene(new ClusterPlan { BacklogBytes = 16 * 1024 })
{
    [Fact]
    public void A_reader_misses_nothing_while_members_fail_and_copy_in_turn_and_the_slot_moves_away_and_back()
    {
        int count = 0;
        void Push(int times = 3)
        {
            for (int i = 0; i < times; i++) Assert.Equal($"{++count}", OnPort(2, "RPUSH", "b", $"{count}".PadLeft(1000, '0')));
        }

        foreach ((int primary, int replica) in new[] { (0, 3), (3, 0) })
        {
            Push();
            Rewrite(primary);
            Scene.Kill(primary);
            Push(times: 100);
            Scene.Start(primary);
            Scene.Await(() => Scene.Status(replica, "in_sync").Contains(','), 10 * Second, "the former primary is in sync");
            Assert.Equal("1", Info(replica, "sync_full", "stats"));
        }

        Push();
        Move("b", target: 1);
        Push();
        Move("b", target: 0);
        Push();
        Scene.Kill(0, 1, 2, 3, 4, 5);
        Scene.Start(0, 1, 2, 3, 4, 5);
        Scene.Await(() => OnPort(2, "DBSIZE") == "1", 20 * Second, "the cluster serves");
        Push();
        Assert.Equal(Enumerable.Range(1, count), Read(5, $"{Stream}:arguments", count: 7).Select(static text => int.Parse(text[^4..])));
    }

    [Fact]
    public void History_that_only_a_stopped_node_has_is_waited_for_and_an_error_when_it_is_gone()
    {
        OnPort(2, "SET", "b", "1");
        Scene.Kill(3);
        foreach (string name in FilesOf(3)) Scene[3].Machine.Disk.Delete($"{Scene[3].Folder}/appendonlydir/{name}");
        Scene.Start(3);
        Scene.World.RunFor(3 * Second);
        Scene.Kill(0);
        Scene.AwaitStatus(3, "state", "primary");
        Assert.Equal("OK", Scene.Ask(2, "CONFIG", "SET", "cluster-call-timeout", "2000"));
        Assert.StartsWith("TRYAGAIN", Scene.Ask(2, "XREAD", "STREAMS", Stream, Position));
        Scene.Start(0);
        Scene.World.RunFor(3 * Second);
        string start = Position;
        Assert.Equal(["write 0 set b"], Read(seat: 2));

        Scene.Kill(0);
        foreach (string name in FilesOf(0)) Scene[0].Machine.Disk.Delete($"{Scene[0].Folder}/appendonlydir/{name}");
        Scene.Start(0);
        Scene.World.RunFor(3 * Second);
        Assert.StartsWith("CHANGESLOST No node has", Scene.Ask(2, "XREAD", "STREAMS", Stream, start));
        Assert.Empty(Read(seat: 2));
    }

    [Fact]
    public void Another_member_answers_for_a_damaged_file_and_a_lost_index_is_built_again()
    {
        OnPort(2, "SET", "b", "1");
        Scene.World.RunFor(Second);
        Rewrite(0, 3);
        string index = FilesOf(3).Single(static name => name.EndsWith(".index", StringComparison.Ordinal));
        Scene.Kill(3);
        Scene[3].Machine.Disk.Delete($"{Scene[3].Folder}/appendonlydir/{index}");
        Scene.Start(3);
        Scene.World.RunFor(3 * Second);
        Assert.Contains(index, FilesOf(3));
        string lost = FilesOf(0).Single(static name => name.EndsWith(".index", StringComparison.Ordinal))[..^".index".Length];
        Scene[0].Machine.Disk.Delete($"{Scene[0].Folder}/appendonlydir/{lost}");
        Assert.Equal(["write 0 set b"], Read(seat: 2));
    }

    [Fact]
    public void A_takeover_begins_a_new_era_in_all_shards()
    {
        OnPort(2, "SET", "b", "1");
        Scene.Kill(0);
        Scene.AwaitStatus(3, "state", "primary");
        Scene.Kill(3);
        Scene.Start(0);
        Scene.World.RunFor(5 * Second);
        Assert.Equal("OK", Scene.Ask(0, "CLUSTER", "FAILOVER", "TAKEOVER"));
        Scene.Await(() => Info(5, "changes_stream") != Stream, 5 * Second, "another shard has the new era");
        string stream = Info(5, "changes_stream");
        Assert.StartsWith($"CHANGESLOST The stream of changes is {stream} now", Scene.Ask(2, "XREAD", "STREAMS", Stream, Position));
        OnPort(2, "SET", "b", "2");
        Position = "0";
        Assert.Equal(["write 0 set b b 2"], Read(seat: 1, $"{stream}:arguments"));
    }

    [Theory]
    [InlineData(60_000, 1L << 30)]
    [InlineData(3_600_000, 3_000)]
    public void Replaced_files_stay_up_to_an_age_and_a_size(long maxAgeMs, long maxBytes)
    {
        SwitchOn(maxAgeMs, maxBytes);
        string start = Position;
        OnPort(2, "SET", "b", "first".PadRight(2000));
        Rewrite(0, 3);
        Assert.Equal(["write 0 set b"], Read());
        Scene.World.RunFor(40 * Second);
        OnPort(2, "SET", "b", "second".PadRight(1000));
        Rewrite(0, 3);
        Scene.World.RunFor(25 * Second);
        Assert.Equal("1", Info(0, "changes_kept_files"));
        Assert.False(HasOnDisk(0, "first") || HasOnDisk(3, "first"));
        Assert.StartsWith("CHANGESLOST", Scene.Ask(2, "XREAD", "STREAMS", Stream, start));
        Assert.Single(EntriesOf(Scene.Ask(2, "XRANGE", Stream, $"({Info(0, "changes_oldest_position")}", "+")));
        Assert.Equal(["write 0 set b"], Read());
    }

    [Fact]
    public void A_full_disk_takes_the_oldest_history()
    {
        OnPort(2, "SET", "b", "1");
        Rewrite(0);
        Assert.Equal("1", Info(0, "changes_kept_files"));
        Scene[0].Machine.Disk.Ailments.Add($"{Scene[0].Folder}/appendonlydir/", Ailment.Full);
        Scene.Send(0, "EVAL", "redis.call('SET', KEYS[1], string.rep('v', 1e6))", "1", "b");
        Scene.Await(() => Info(0, "changes_kept_files") == "0", 2 * Second, "the file is deleted");
        Scene[0].Machine.Disk.Ailments.Clear();
    }

    [Fact]
    public void A_purge_removes_a_secret_from_the_stream_at_once_and_from_all_disks_soon()
    {
        OnPort(2, "SET", "b", "leaked");
        OnPort(2, "DEL", "b");
        string start = Position;
        Assert.Equal(2, Read().Length);
        Scene.World.RunFor(Second);
        Assert.Contains("has not passed", Scene.Ask(0, "CLUSTER", "CHANGES", "PURGE", $"{StampOf(Position) + 60_000}"));
        for (int i = 0; i < 3; i++) Assert.Equal("OK", Scene.Ask(i, "CLUSTER", "CHANGES", "PURGE", $"{StampOf(Position) + 1}"));
        Assert.StartsWith("CHANGESLOST", Scene.Ask(2, "XREAD", "STREAMS", Stream, start));
        Assert.Equal("", Scene.Ask(2, "XRANGE", Stream, "-", "+"));
        for (int i = 0; i < 4; i++)
        {
            Scene.World.RunFor(10 * Second);
            OnPort(2, "SET", "b", "later");
            Assert.Equal(["write 0 set b"], Read());
        }

        Assert.False(HasOnDisk(0, "leaked") || HasOnDisk(3, "leaked"));
        Assert.Equal("2", Info(0, "aof_rewrites", "persistence"));
    }

    [Fact]
    public void What_the_log_needs_cannot_be_taken_away_until_it_is_off_and_then_nothing_of_it_is_left()
    {
        OnPort(2, "MSET", "a", "1", "b", "1");
        Rewrite(0, 3);
        Assert.Contains("log of changes", Scene.Ask(0, "CLUSTER", "DURABILITY", "OFF"));
        Assert.Contains("log of changes", Scene.Ask(3, "CONFIG", "SET", "appendonly", "no"));
        Assert.Contains("not the primary", Scene.Ask(3, "CLUSTER", "CHANGES", "OFF"));
        Scene.Kill(3);
        for (int i = 0; i < 3; i++) Assert.Equal("OK", Scene.Ask(i, "CLUSTER", "CHANGES", "OFF"));
        Scene.Start(3);
        Scene.World.RunFor(5 * Second);
        OnPort(2, "MSET", "a", "2", "b", "2");
        for (int seat = 0; seat < 6; seat++)
        {
            Assert.Equal(3, FilesOf(seat).Count(static name => !name.EndsWith(".lock", StringComparison.Ordinal)));
            Assert.False(HasOnDisk(seat, "CHANGES") || HasOnDisk(seat, "changes") || HasOnDisk(seat, "PING"));
        }

        Assert.Equal("1-1", OnPort(2, "XADD", Stream, "1-1", "own", "key"));
        Assert.Equal("1-1 own key", OnPort(2, "XRANGE", Stream, "-", "+"));
        Assert.Equal("OK", OnPort(2, "SWAPDB", "0", "0"));
        Assert.Equal("OK", Scene.Ask(0, "CLUSTER", "DURABILITY", "OFF"));
        Assert.Contains("not the primary of a durable shard", Scene.Ask(0, "CLUSTER", "CHANGES", "ON", "8", "1", "1"));
    }

    [Fact]
    public void A_shard_that_has_given_all_its_slots_away_still_answers_for_their_history()
    {
        OnPort(2, "SET", "b", "1");
        Scene.Ask(1, "CLUSTER", "MIGRATION", "IMPORT", "0", "5460");
        Scene.Await(() => Scene.Ask(1, "GET", "b") == "1", 10 * Second, "the slots have moved");
        Assert.True(StampOf(Info(0, "changes_oldest_position")) <= StampOf(Position));
        OnPort(2, "DEL", "b");
        Scene.World.RunFor(5 * Second);
        Assert.Equal(["write 0 set b", "write 0 del b"], Read(seat: 2));
    }

    [Fact]
    public void A_shard_without_the_log_gets_it_with_its_slots()
    {
        Assert.Equal("OK", Scene.Ask(1, "CLUSTER", "CHANGES", "OFF"));
        Assert.StartsWith("ERR The log of changes is off for a shard", Scene.Ask(0, "XREAD", "STREAMS", Stream, Position));
        OnPort(2, "SET", "b", "1");
        Move("b", target: 1);
        OnPort(2, "DEL", "b");
        Assert.Equal(["write 0 set b", "write 0 del b"], Read(seat: 4, $"{Stream}:0-5000"));
    }
}

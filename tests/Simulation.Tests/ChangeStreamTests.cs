using System.Collections.Generic;
using System.Linq;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>What readers of the stream of changes see.</summary>
public sealed class ChangeStreamTests : ChangeScene
{
    [Fact]
    public void Any_node_serves_the_writes_of_all_shards_on_both_ports_with_the_same_ids()
    {
        string start = Position;
        OnPort(0, "SET", "a", "1");
        OnPort(0, "RPUSH", "b", "x", "y");
        OnPort(0, "RENAME", "a", "{a}2");
        OnPort(0, "GET", "a");
        OnPort(0, "PUBLISH", "news", "none");
        (string Id, string Text)[] read = ReadEntries();
        Assert.Equal(["write 0 rename a {a}2", "write 0 rpush b", "write 0 set a"], read.Select(static entry => entry.Text).Order());
        Assert.EndsWith($"-{SlotOf("b")}000000001", read.Single(static entry => entry.Text.EndsWith('b')).Id);
        for (int seat = 0; seat < 6; seat++)
        {
            Assert.Equal(read, EntriesOf(OnPort(seat, "XRANGE", Stream, $"({start}", "+")));
            Assert.Equal(read, EntriesOf(Scene.Ask(seat, "XRANGE", Stream, "-", "+")));
        }

        Assert.Equal(read[1..2], EntriesOf(OnPort(4, "XRANGE", Stream, read[1].Id, read[1].Id)));
        Assert.Equal(read[..2], EntriesOf(OnPort(4, "XRANGE", Stream, "-", $"({read[2].Id}")));
        Assert.Equal(read[..1], EntriesOf(OnPort(4, "XRANGE", Stream, "-", "+", "COUNT", "1")));
        Assert.Equal(read[..1], EntriesOf(OnPort(4, "XREAD", "COUNT", "1", "STREAMS", Stream, "0")));
    }

    [Fact]
    public void The_name_chooses_slots_and_arguments_and_a_flush_is_a_change_of_each_slot()
    {
        OnPort(0, "SET", "a", "1");
        OnPort(0, "SET", "b", "2");
        OnPort(0, "FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f',function()end)");
        OnPort(0, "FLUSHALL");
        (string start, int slot) = (Position, SlotOf("b"));
        Assert.Equal(
            ["write 0 set b b 2", $"write 0 flushall {slot}", $"write 0 flushall {slot + 1}"],
            Read(stream: $"{Stream}:{slot}-{slot + 1}:arguments"));
        Position = start;
        string[] all = Read(count: 7000);
        Assert.Single(all, "write 0 function|load");
        Assert.Equal(3 + 16384, all.Distinct().Count());
        Assert.StartsWith("ERR The range is too long", Scene.Ask(0, "XRANGE", Stream, "-", "+"));
    }

    [Fact]
    public void The_parts_of_a_transaction_or_a_script_have_one_stamp_although_clocks_differ()
    {
        Scene.Cluster.StepWallClock(Scene[1].Machine, 5 * Second);
        OnPort(0, "MSET", "a", "1", "b", "1", "c", "1");
        (string Id, string Text)[] parts = ReadEntries();
        Assert.Equal(["write 0 mset b", "write 0 mset c", "write 0 mset a"], parts.Select(static entry => entry.Text));
        Assert.Single(parts.DistinctBy(static entry => StampOf(entry.Id)));
        OnPort(2, "EVAL", "for _, key in ipairs(KEYS) do redis.call('INCR', key) end", "3", "a", "b", "c");
        parts = ReadEntries();
        Assert.Equal(3, parts.Length);
        Assert.Single(parts.DistinctBy(static entry => StampOf(entry.Id)));
    }

    [Fact]
    public void A_write_on_the_port_never_lies_below_an_earlier_one_on_a_shard_with_a_later_clock()
    {
        Scene.Cluster.StepWallClock(Scene[1].Machine, 5 * Second);
        OnPort(3, "SET", "c", "cause");
        OnPort(3, "SET", "a", "effect");
        Assert.Equal(["write 0 set c", "write 0 set a"], Read());
    }

    [Fact]
    public void A_deletion_says_whether_it_was_an_expiration_or_an_eviction()
    {
        OnPort(0, "SET", "b", "1", "PX", "10");
        Scene.World.RunFor(Second);
        OnPort(0, "HSET", "b", "f", "1", "g", "2");
        OnPort(0, "HPEXPIRE", "b", "10", "FIELDS", "1", "f");
        Scene.World.RunFor(Second);
        OnPort(0, "DEL", "b");
        OnPort(0, "SET", "b", "2");
        Assert.Equal("OK", Scene.Ask(0, "CONFIG", "SET", "maxmemory-policy", "allkeys-random", "maxmemory", "1"));
        Scene.World.RunFor(Second);
        string start = Position;
        (string Id, string Text)[] read = ReadEntries();
        Assert.Equal(
            ["write set", "expired del", "write hset", "write hpexpireat", "expired hdel", "write del", "write set", "evicted del"],
            read.Select(static entry => entry.Text.Replace(" 0 ", " ")[..^2]));
        Scene.Kill(0);
        Scene.AwaitStatus(3, "state", "primary");
        Position = start;
        Assert.Equal(read, ReadEntries(seat: 1));
    }

    [Fact]
    public void A_blocked_reader_gets_the_next_change_and_an_idle_stream_gives_progress_without_growing_much()
    {
        // Some syncs of a virtual disk take 150 ms.
        for (int seat = 0; seat < 6; seat++) Assert.Equal("OK", Scene.Ask(seat, "CONFIG", "SET", "appendfsync", "everysec"));
        Assert.Equal("", Scene.Ask(4, "XREAD", "BLOCK", "300", "STREAMS", Stream, Position));
        List<string> replies = Scene.Send(4, "XREAD", "BLOCK", "0", "STREAMS", Stream, Position);
        Scene.World.RunFor(2 * Second + Second / 2);
        Assert.Empty(replies);
        OnPort(0, "SET", "a", "1");
        Scene.Await(() => replies.Count > 0, Second / 20, "the reader has the change");
        Assert.Equal(["write 0 set a", "progress"], EntriesOf(replies[0]).Select(static entry => entry.Text));

        (string last, long bytes) = (EntriesOf(replies[0])[1].Id, long.Parse(Info(2, "aof_current_size", "persistence")));
        replies = Scene.Send(4, "XREAD", "BLOCK", "0", "STREAMS", Stream, last);
        Scene.Await(() => replies.Count > 0, 12 * Second, "the reader has progress");
        Assert.InRange(StampOf(Assert.Single(EntriesOf(replies[0])).Id) - StampOf(last), 10_000, 12_000);
        Assert.InRange(long.Parse(Info(2, "aof_current_size", "persistence")) - bytes, 1, 1000);
    }

    [Fact]
    public void A_value_of_many_pieces_is_read_whole_and_a_reply_ends_at_its_limit()
    {
        string value = new('v', 1_500_000);
        for (int i = 0; i < 4; i++)
            OnPort(0, "EVAL", "redis.call('SET', KEYS[1], string.rep('v', ARGV[1]))", "1", "b", "1500000");
        OnPort(0, "DEL", "b");
        Assert.Equal(3, EntriesOf(Scene.Ask(1, "XRANGE", $"{Stream}:arguments", "-", "+", "COUNT", "10")).Length);
        Assert.Equal([.. Enumerable.Repeat($"write 0 set b b {value}", 4), "write 0 del b b"], Read(stream: $"{Stream}:arguments"));
    }

    [Theory]
    [InlineData("ERR The stream of changes is read alone", "XREAD", "STREAMS", Stream, "b", "0", "0")]
    [InlineData("ERR The name of the stream", "XREAD", "STREAMS", Stream + ":9-2", "0")]
    [InlineData("ERR The name of the stream", "XRANGE", Stream + ":0-16384", "-", "+")]
    [InlineData("ERR The name of the stream", "XCHANGES", "STREAMS", "other", "0")]
    [InlineData("ERR Invalid stream ID", "XREAD", "STREAMS", Stream, ">")]
    [InlineData("ERR Invalid stream ID", "XRANGE", Stream, "1-2-3", "+")]
    [InlineData("ERR value is not an integer", "XREAD", "BLOCK", "-1", "STREAMS", Stream, "0")]
    [InlineData("ERR syntax error", "XRANGE", Stream, "-", "+", "BLOCK", "1")]
    [InlineData("CHANGESLOST The stream of changes is " + Stream, "XREAD", "STREAMS", "__changes__:9999999999999999999", "0")]
    [InlineData("CHANGESLOST No node has the changes after 5-0", "XREAD", "STREAMS", Stream, "5")]
    [InlineData("ERR A script cannot read the stream", "EVAL", "return redis.call('XRANGE', KEYS[1], '-', '+')", "1", Stream)]
    [InlineData("ERR SWAPDB is refused while the log", "SWAPDB", "0", "0")]
    public void A_wrong_call_gets_an_error(string error, params string[] words) => Assert.StartsWith(error, OnPort(0, words));

    [Fact]
    public void Reading_needs_its_own_permission_and_all_keys()
    {
        string Read(params string[] rules)
        {
            Assert.Equal("OK", Scene.Ask(4, ["ACL", "SETUSER", "default", "reset", "on", "nopass", "+acl", .. rules]));
            return Scene.Ask(4, "XREAD", "STREAMS", Stream, "$");
        }

        Assert.Contains("no permissions to run the 'xchanges' command", Read("~*", "+@read", "+@stream", "+@blocking"));
        Assert.StartsWith("NOPERM The stream of changes needs", Read("~__changes__:*", "+xchanges"));
        Assert.StartsWith(Stream, Read("%R~*", "+xchanges"));
        Read("~*", "&*", "+@all");
    }

    [Theory]
    [InlineData("-xchanges")]
    [InlineData("resetkeys")]
    public void A_blocked_reader_that_has_lost_its_permission_gets_no_change(string rule)
    {
        List<string> replies = Scene.Send(4, "XREAD", "BLOCK", "0", "STREAMS", Stream, Position);
        Scene.World.RunFor(Second / 10);
        Assert.Equal("OK", Scene.Ask(4, "ACL", "SETUSER", "default", rule));
        Assert.Equal("OK", Scene.Ask(0, "SET", "b", "1"));
        Scene.Await(() => replies.Count > 0, 5 * Second, "the reader has a reply");
        Assert.Equal("OK", Scene.Ask(4, "ACL", "SETUSER", "default", "~*", "+@all"));
        Assert.StartsWith("NOPERM", Assert.Single(replies));
    }

    [Fact]
    public void A_node_takes_a_limited_number_of_readers_and_each_can_be_unblocked()
    {
        List<string>[] replies =
            [.. Enumerable.Range(0, 256).Select(_ => Scene.Send(4, "XREAD", "BLOCK", "0", "STREAMS", Stream, Position))];
        Scene.World.RunFor(Second / 10);
        Assert.StartsWith("TRYAGAIN This node has 256 readers", Scene.Ask(4, "XREAD", "STREAMS", Stream, "$"));
        string[] ids = [.. Scene.Ask(4, "CLIENT", "LIST").Split('\n').Where(static line => line.Contains("cmd=xchanges"))
            .Select(static line => line.Split(' ')[0]["id=".Length..])];
        Assert.Equal("1", Scene.Ask(4, "CLIENT", "UNBLOCK", ids[0]));
        Assert.Equal("1", Scene.Ask(4, "CLIENT", "KILL", "ID", ids[1]));
        Assert.Equal("254", Info(4, "changes_open_reads"));
        Assert.Equal("OK", Scene.Ask(1, "CLUSTER", "CHANGES", "OFF"));
        Scene.World.RunFor(Second);
        Assert.Equal(254, replies.Count(static reply => reply is ["ERR The log of changes has been switched off"]));
    }
}

using System;
using System.Buffers.Binary;
using System.Globalization;
using System.Linq;
using Hexad.Core;
using Hexad.RandomCalls;
using Hexad.Structures;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>Time series where they meet the rest of a node.</summary>
public sealed class SeriesTests
{
    private readonly TestNode _node = new();
    private readonly TestClient _client, _other;

    public SeriesTests()
    {
        (_client, _other) = (_node.Connect(), _node.Connect());
        Run("TS.CREATE s LABELS a 1; TS.CREATE d; TS.CREATERULE s d AGGREGATION sum 10; TS.ADD s 1 2");
        _node.Sink.Take();
    }

    [Fact]
    public void Replies_are_those_of_RedisTimeSeries_and_its_payloads_load() =>
        Assert.Equal("", RecordedReplies.Compare(new TestNode().Connect(), "series-redistimeseries-8.10.0.tsv"));

    [Theory]
    [InlineData("1.8.10")]
    [InlineData("8.4.0")]
    [InlineData("8.10.0")]
    public void The_open_buckets_that_RedisTimeSeries_has_saved_end_as_they_do_there(string version) =>
        Assert.Equal("", RecordedReplies.Compare(_client, $"series-rules-{version}.tsv"));

    [Fact]
    public void Large_reads_at_the_same_time_share_one_limit()
    {
        const string Large = "TS.RANGE s - + AGGREGATION sum 1 EMPTY";
        Run("TS.ADD s 60000 1");
        _node.Node.Serving.Services.Propagation.AssuredBytes = 1 << 20;
        TestClient[] clients = [_client, _other, _node.Connect()];
        string[] begun = Array.ConvertAll(clients, static client => client.Run(Large));
        string[] replies = [.. clients.Select((client, i) => Finish(_node, client, begun[i]))];
        Assert.Single(replies, static reply => reply.Contains("Try again later", StringComparison.Ordinal));
        Assert.StartsWith("*60000", Finish(_node, _client, _client.Run(Large)));
    }

    [Fact]
    public void The_command_that_Redis_needs_in_a_cluster_is_accepted() =>
        Assert.StartsWith("OK; ERR unknown command", Run("timeseries.REFRESHCLUSTER; timeseries.REFRESHCLUSTEX"));

    [Fact]
    public void Replicas_get_the_time_the_defaults_and_only_the_stored_samples()
    {
        Run("CONFIG SET ts-retention-policy 5 ts-duplicate-policy max; TS.ADD k * 1 LABELS x y; TS.MADD s 1 0 s * 3 no 1 1; TS.DECRBY k 2");
        long now = _node.WallMs;
        string[] expected =
        [
            "MULTI", "TS.CREATE k RETENTION 5 ENCODING COMPRESSED CHUNK_SIZE 4096 DUPLICATE_POLICY max IGNORE 0 0 LABELS x y",
            $"TS.ADD k {now} 1", "EXEC", $"TS.MADD s {now} 3", $"TS.DECRBY k 2 TIMESTAMP {now}",
        ];
        Assert.Equal(expected, _node.Sink.Lines);
    }

    [Theory]
    [InlineData("TS.ADD old 1 7", "1 7")]
    [InlineData("TS.MADD old 1 7 old 2 3 old 2 4", "1 7 2 4")]
    public void A_series_without_a_policy_of_its_own_is_the_same_on_a_replica_with_other_options(string write, string expected)
    {
        // RedisTimeSeries 1.x saves 0 for the policy. It follows the count of samples.
        Run("CONFIG SET ts-duplicate-policy last; TS.ADD old 1 5");
        byte[] payload = Replies.Bytes(Replies.Body(_client.Run("DUMP old")));
        payload[payload.AsSpan().IndexOf((ReadOnlySpan<byte>)[0x40, 2, 1, 2, 2]) + 4] = 0;
        BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(^8), Crc64.Of(payload.AsSpan(..^8)));
        TestClient replica = new TestNode().Connect();
        foreach (TestClient client in new[] { _client, replica }) client.Call("RESTORE", "old", "0", Replies.Latin(payload), "REPLACE");
        Assert.Contains("duplicatePolicy nil", Run("TS.INFO old"), StringComparison.Ordinal);
        _node.Sink.Take();
        Run(write);
        foreach (string line in _node.Sink.Lines) replica.Run(line);
        Assert.Equal((expected, expected), (Run("TS.RANGE old - +"), Replies.Of(replica, "TS.RANGE old - +")));
    }

    [Theory]
    [InlineData("TS.RANGE s 60000 60019 # twa 10 EMPTY", "60000 5 60010 5")]
    [InlineData("TS.REVRANGE s 60000 60019 # last 10 EMPTY", "60010 5 60000 5")]
    [InlineData("TS.RANGE s 0 9 # twa 10", "0 5")]
    public void The_search_for_the_numbers_around_a_bucket_takes_slices(string call, string expected)
    {
        Run("TS.ADD s 0 5");
        _node.Sink.IsWanted = false;
        _client.Run("TS.MADD" + string.Concat(Enumerable.Range(2, 120_000).Select(static time => $" s {time} {time % 2 * 9}")));
        _client.Read();
        Run("TS.ADD s 200000 5");
        _node.Host.InterruptsAtEachChance = true;
        CollectionMemory memory = _node.Node.State.Databases.Collections.Memory;
        long before = memory.Steps;
        string reply = _client.Run(call.Replace("#", "FILTER_BY_VALUE 4 6 AGGREGATION", StringComparison.Ordinal));
        for (; reply.Length == 0 && memory.Steps - before < 20_000; reply = _client.Read())
        {
            before = memory.Steps;
            _node.Tick();
        }

        Assert.InRange(memory.Steps - before, 0, 20_000);
        Assert.Equal(expected, Replies.Flat(reply));
    }

    [Fact]
    public void Timestamps_and_values_of_every_length_are_read_exactly()
    {
        var random = new SeededRandom(1);
        for (int i = 0; i < 400; i++)
        {
            string time = Digits(1 + i % 18), value = $"{random.Pick("", "-")}{random.Pick("0", Digits(1 + i % 9))}.{Digits(1 + i % 11)}";
            string[] found = Run($"DEL k; TS.ADD k {time} {value}; TS.GET k").Split(' ');
            Assert.Equal((time + ";", time, Parsed(value)), (found[1], found[2], Parsed(found[3])));
            int at = random.Below(time.Length);
            Assert.StartsWith("ERR", Run($"TS.ADD k {time[..at]}{random.Pick("/", ":", "x")}{time[(at + 1)..]} 1"));
        }

        foreach (string bad in (string[])["0123456789 1", "5 01", "5 1.", "5 .5", "5 -", "5 1.2.3", "5 -.5", "5 00.5"])
            Assert.StartsWith("ERR", Run($"TS.ADD other {bad}"));

        string Digits(int count) => string.Concat(Enumerable.Range(0, count).Select(i => i == 0 ? 1 + random.Below(9) : random.Below(10)));
        static double Parsed(string text) => double.Parse(text, CultureInfo.InvariantCulture);
    }

    [Fact]
    public void The_compaction_policy_creates_rules_that_a_node_without_it_gets_too()
    {
        Assert.StartsWith("ERR", Run("CONFIG SET ts-compaction-policy max:1x:0"));
        Run("CONFIG SET ts-compaction-policy max:1s:1h;avg:2m:0:1m; TS.ADD k 1 5 LABELS x y; TS.ADD k 1000 6");
        TestClient replica = new TestNode().Connect();
        foreach (string line in _node.Sink.Lines) replica.Run(line);
        foreach (TestClient client in new[] { _client, replica })
        {
            Assert.Equal("k_AVG_2_1 x y aggregation AVG time_bucket 2 1 5 k_MAX_1000 x y aggregation MAX time_bucket 1000 0 5",
                Replies.Of(client, "TS.MGET WITHLABELS FILTER x=y aggregation!="));
        }
    }

    [Theory]
    [InlineData("RENAME s t", "t", "d", "0 5")]
    [InlineData("RENAME d e; RENAME s t", "t", "e", "0 5")]
    [InlineData("TS.CREATE e; TS.CREATERULE s e AGGREGATION min 10; RENAME d e", "s", "e", "0 5")]
    [InlineData("MOVE d 1; MOVE s 1; SELECT 1", "s", "d", "0 5")]
    [InlineData("COPY s t", "t", "d", "")]
    [InlineData("DEL d; TS.CREATE d", "s", "d", "")]
    [InlineData("DEL d; TS.CREATE d; TS.CREATERULE s d AGGREGATION sum 10", "s", "d", "0 3")]
    [InlineData("TS.DELETERULE s d", "s", "d", "")]
    [InlineData("RENAME s d", "d", "d", "1 2 2 3 10 1")]
    [InlineData("RENAME d s", "s", "s", "2 3 10 1")]
    public void A_rule_and_its_open_bucket_follow_their_keys(string change, string source, string destination, string expected)
    {
        Assert.DoesNotContain("ERR", Run($"{change}; TS.MADD {source} 2 3 {source} 10 1"), StringComparison.Ordinal);
        Assert.Equal(expected, Run($"TS.RANGE {destination} - +"));
        _node.Node.State.Databases.Validate();
    }

    [Fact]
    public void A_write_to_a_destination_counts_for_watchers_caches_readers_and_subscribers()
    {
        TestClient cache = _node.Connect(), reader = _node.Connect(), subscriber = _node.Connect();
        Replies.Of(cache, "HELLO 3; CLIENT TRACKING ON; TS.GET d");
        Replies.Of(subscriber, "CONFIG SET notify-keyspace-events Kd; SUBSCRIBE __keyspace@0__:d");
        reader.Run("TS.READ d $ BLOCK 0 1");
        _other.Run("WATCH d");
        Run("TS.ADD s 10 1");
        Assert.Equal("OK; nil", Replies.Of(_other, "MULTI; EXEC"));
        Assert.EndsWith("invalidate d", Replies.Flat(cache.Read()));
        Assert.EndsWith("ts.add:dest", Replies.Flat(subscriber.Read()));
        Assert.Equal("0 2", Replies.Flat(reader.Read()));
    }

    [Theory]
    [InlineData("TS.ADD s 3 8", "2 7 3 8")]
    [InlineData("PING", "2 7")]
    [InlineData("DEL s", "")]
    public void A_reader_waits_for_enough_samples_the_timeout_or_the_end_of_its_key(string then, string expected)
    {
        _other.Run("TS.READ s $ BLOCK 100 2");
        Run("TS.ADD s 2 7");
        Assert.Equal("", _other.Read());
        Run(then);
        if (then == "PING") _node.Pass(200);
        string reply = _other.Read();
        Assert.StartsWith("*", reply);
        Assert.Equal(expected, Replies.Flat(reply));
    }

    [Theory]
    [InlineData("TS.ADD s # 1", "0 2000")]
    [InlineData("TS.DEL s 0 9", "0 1991")]
    [InlineData("TS.ADD s 5 # ON_DUPLICATE LAST", "0 2000")]
    [InlineData("DEL s", "ERR TSDB: the key does not exist")]
    public void A_long_read_lets_others_write_and_shows_one_state(string write, string expected)
    {
        Fill(2000);
        _node.Host.InterruptsAtEachChance = true;
        string reply = _client.Run("TS.RANGE s - + AGGREGATION count 100000");
        Assert.Equal("", reply);
        for (int i = 3000; reply.Length == 0 && i < 9000; i += 100, reply = _client.Read())
            _other.Raw(string.Concat(Enumerable.Range(i, 100).Select(n => write.Replace("#", $"{n}", StringComparison.Ordinal) + "\r\n")));
        Assert.Equal(expected, Replies.Flat(reply));
    }

    [Theory]
    [InlineData("CLIENT KILL TYPE normal")]
    [InlineData("ACL SETUSER default -ts.range")]
    [InlineData("CONFIG SET client-output-buffer-limit \"normal 100kb 0 0\"")]
    public void A_long_reply_that_is_given_up_frees_its_memory(string interruption)
    {
        Fill(20_000);
        _node.Host.InterruptsAtEachChance = true;
        _client.Run("TS.RANGE s - +");
        while (_node.Node.State.Segments.RentedBytes == 0) _node.Tick();
        _other.Raw(interruption + "\r\n");
        for (int i = 0; i < 100; i++) _node.Tick();
        Assert.True(_client.Read().StartsWith("-NOPERM", StringComparison.Ordinal) || _client.IsClosed);
        Assert.Equal(0, _node.Node.State.Segments.RentedBytes);
    }

    [Fact]
    public void Retention_counts_from_the_newest_sample_and_what_it_has_hidden_does_not_return()
    {
        Run("TS.DELETERULE s d; TS.ALTER s RETENTION 100");
        Fill(20_000);
        _node.Jump(1_000_000);
        Assert.Matches(@"^totalSamples 101 memoryUsage \d{3,4} firstTimestamp 19900 .* chunkCount [23] ", Run("TS.INFO s"));
        Assert.Equal("100; OK; 19900 1", Run("TS.DEL s 19901 +; TS.ALTER s RETENTION 0; TS.RANGE s - +"));
    }

    [Fact]
    public void A_late_sample_and_a_wide_bucket_cost_the_work_of_a_few_chunks()
    {
        Run("TS.CREATE e; TS.CREATERULE s e AGGREGATION twa 49000");
        Fill(50_000);
        foreach (string call in (string[])["TS.ADD s 20000 5 ON_DUPLICATE LAST", "TS.RANGE s - + AGGREGATION avg,twa,std.p 30000"])
        {
            long before = _node.Node.State.Databases.Collections.Memory.Steps;
            Assert.Matches(@"^\d", Run(call));
            Assert.InRange(_node.Node.State.Databases.Collections.Memory.Steps - before, 1, 8000);
        }
    }

    [Fact]
    public void Limits_are_errors_and_their_advice_works()
    {
        Run($"TS.ADD s {long.MaxValue} 1");
        Assert.Contains("more than 5000000 values", Run("TS.REVRANGE s - + AGGREGATION sum 1 EMPTY"), StringComparison.Ordinal);
        Assert.Equal("1 2 2 0", Run("TS.RANGE s - + COUNT 2 AGGREGATION sum 1 EMPTY"));
        Assert.Equal($"0 2 {long.MaxValue} 1", Run($"TS.RANGE s - + AGGREGATION sum {long.MaxValue} EMPTY"));
        Assert.Contains("1024 labels", Run("TS.ALTER s LABELS" + string.Concat(Enumerable.Repeat(" a b", 1025))), StringComparison.Ordinal);
        Assert.Contains("256 expressions", Run("TS.QUERYINDEX" + string.Concat(Enumerable.Repeat(" a=b", 257))), StringComparison.Ordinal);
        for (int i = 1; i <= 256; i++)
            Assert.EndsWith(i < 256 ? "OK" : "256 rules", Run($"TS.CREATE {i}; TS.CREATERULE s {i} AGGREGATION min 1"));
        _node.Node.Serving.Services.Propagation.AssuredBytes = 1 << 20;
        foreach (string call in (string[])["TS.RANGE s #", "TS.NRANGE 1 s #", "TS.MRANGE # FILTER a=1",
            "TS.MRANGE # FILTER a=1 GROUPBY a REDUCE max"])
        {
            string reply = _client.Run(call.Replace("#", "0 70000 AGGREGATION sum 1 EMPTY", StringComparison.Ordinal));
            Assert.StartsWith("-ERR TSDB: the result needs more than 1 MB", Finish(_node, _client, reply));
        }
    }

    [Theory]
    [InlineData("RENAME s t", "t")]
    [InlineData("COPY s t", "s t")]
    [InlineData("TS.ALTER d LABELS a 1 a 2 a 1; TS.ALTER s LABELS", "d")]
    [InlineData("SET s x", "")]
    [InlineData("PEXPIRE s 1", "")]
    [InlineData("MOVE s 1; SWAPDB 0 1", "s")]
    [InlineData("FLUSHALL; TS.INCRBY n 1 LABELS a 2", "n")]
    public void The_index_follows_the_keys_and_is_freed_with_them(string change, string expected)
    {
        Assert.Equal("s", Run("TS.QUERYINDEX a=1"));
        Run(change);
        _node.Jump(5);
        Assert.Equal($"OK; QUEUED; {expected}", Run("MULTI; TS.QUERYINDEX a=(1,2); EXEC"));
        Run("FLUSHALL SYNC");
        _node.Pass(1000);
        Assert.Equal(new TestNode().Node.State.Databases.UsedBytes, _node.Node.State.Databases.UsedBytes);
    }

    [Fact]
    public void A_query_shows_nothing_of_series_that_the_user_may_not_read()
    {
        Run("TS.ADD hidden 1 1 LABELS a 1 secret x; ACL SETUSER u on nopass +@timeseries ~s %W~hidden; AUTH u x");
        Assert.Equal("s; a; s 1 2", Run("TS.QUERYINDEX a=1; TS.QUERYLABELS LABELS; TS.MGET FILTER a=1 secret="));
        foreach (string call in (string[])["TS.MGET FILTER a=1", "TS.MRANGE - + FILTER a=1", "TS.CREATERULE hidden s AGGREGATION max 1"])
            Assert.StartsWith("-NOPERM", _client.Run(call));
    }

    [Theory]
    [InlineData("COMPRESSED")]
    [InlineData("UNCOMPRESSED")]
    public void A_damaged_payload_is_refused_or_gives_a_series_that_works(string encoding)
    {
        Run($"CONFIG SET rdbcompression no; DEL s; TS.CREATE s ENCODING {encoding} LABELS a 1; TS.CREATERULE s d AGGREGATION twa 10");
        Run("TS.MADD s 1 1.5 s 9 2 s 700 nan");
        string good = Replies.Body(_client.Run("DUMP s"));
        var random = new SeededRandom(1);
        int loaded = 0;
        for (int i = 0; i < 1500; i++)
        {
            byte[] payload = Replies.Bytes(good);
            payload[10 + random.Below(payload.Length - 20)] ^= (byte)(1 << random.Below(8));
            BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(^8), Crc64.Of(payload.AsSpan(..^8)));
            if (_client.Call("RESTORE", "s", "0", Replies.Latin(payload), "REPLACE") != "+OK\r\n") continue;
            loaded++;
            Run("TS.MADD s 5 1 s 900 1; TS.INFO s DEBUG; TS.DEL s 9 +; TS.MREVRANGE - + AGGREGATION twa 5 FILTER a=1; TS.GET d LATEST");
            _node.Node.State.Databases.Validate();
        }

        Assert.InRange(loaded, 100, 1400);
    }

    internal static string Finish(TestNode node, TestClient client, string reply)
    {
        for (int i = 0; i < 1_000_000 && reply.Length == 0; i++, reply = client.Read()) node.Tick();
        return reply;
    }

    private string Run(string calls) => Replies.Of(_client, calls);

    private void Fill(int last)
    {
        _node.Sink.IsWanted = false;
        _client.Run("TS.MADD" + string.Concat(Enumerable.Range(2, last - 1).Select(static time => $" s {time} 1")));
        _node.Tick();
    }
}

using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Structures;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>Filters and sketches beside the replies of RedisBloom, and beside exact models.</summary>
public sealed class SketchTests
{
    private const string Ok = "+OK\r\n";

    private readonly TestNode _node = new();
    private readonly TestClient _client;
    private readonly SeededRandom _random = new(1);

    public SketchTests() => _client = _node.Connect();

    /// <summary>For each type, the calls that make a small value named k.</summary>
    public static TheoryData<string> Values =>
    [
        "BF.INSERT k CAPACITY 3 ITEMS a b c d e",
        "CF.INSERT k CAPACITY 4 ITEMS a b c d e f g",
        "CMS.INITBYDIM k 4 2;CMS.INCRBY k a 3",
        "TOPK.RESERVE k 2 2 2 0.9;TOPK.ADD k a b c a",
        "TDIGEST.CREATE k COMPRESSION 2;TDIGEST.ADD k 3 1 2",
    ];

    [Theory]
    [InlineData("CF.INSERT")]
    [InlineData("CF.INSERTNX")]
    public void One_call_does_not_pass_the_limit_of_tables_and_propagates_only_what_it_has_added(string command)
    {
        _client.Run("CONFIG SET cf-max-expansions 3");
        _client.Run("CF.RESERVE k 4");
        _node.Sink.Take();
        string[] call = [command, "k", "ITEMS", .. Enumerable.Range(0, 100).Select(static i => $"i{i}")];
        int taken = Array.IndexOf(Numbers(_client.Call(call)), -1);
        Assert.InRange(taken, 3, 20);
        Assert.Equal(3, Numbers(_client.Run("CF.INFO k"))[2]);
        Assert.Equal(string.Join(' ', call[..(3 + taken)]), _node.Sink.Take());
    }

    [Fact]
    public void Replies_chunks_and_payloads_are_those_of_RedisBloom() =>
        Assert.Equal("", RecordedReplies.Compare(_client, "sketches-redisbloom-8.8.0.tsv"));

    [Fact]
    public void A_growing_Bloom_filter_has_all_its_items_and_keeps_its_error_rate()
    {
        _client.Run("BF.RESERVE k 0.01 100");
        _client.Call(["BF.MADD", "k", .. Names("in", 20_000)]);
        Assert.All(Numbers(_client.Call(["BF.MEXISTS", "k", .. Names("in", 20_000)])), static found => Assert.Equal(1, found));
        Assert.InRange(Numbers(_client.Call(["BF.MEXISTS", "k", .. Names("out", 20_000)])).Sum(), 1, 260);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(5, 0)]
    public void A_cuckoo_filter_has_what_a_multiset_has(int bucketSize, int expansion)
    {
        _client.Run("CONFIG SET cf-max-expansions 1000");
        _client.Run($"CF.RESERVE k 256 BUCKETSIZE {bucketSize} EXPANSION {expansion}");
        List<string> model = [];
        int mostTables = 0;
        for (int step = 0; step < 3_000; step++)
        {
            string item = $"i{_random.Below(100_000)}";
            if (model.Count > 0 && _random.Below(100) < (step < 1_500 ? 20 : 80))
            {
                item = model[_random.Below(model.Count)];
                model.Remove(item);
                Assert.Equal(":1\r\n", _client.Run($"CF.DEL k {item}"));
            }
            else if (_client.Run($"CF.ADD k {item}") == ":1\r\n")
            {
                model.Add(item);
            }

            if (step % 100 != 99 || model.Count == 0) continue;
            Assert.DoesNotContain(0, Numbers(_client.Call(["CF.MEXISTS", "k", .. model])));
            double[] info = Numbers(_client.Run("CF.INFO k"));
            Assert.Equal(model.Count, info[3]);
            mostTables = Math.Max(mostTables, (int)info[2]);
        }

        Assert.Equal(expansion > 0, mostTables > 1);
        _node.Node.State.Databases.Validate();
    }

    [Fact]
    public void A_count_min_sketch_never_counts_too_little_and_seldom_much_more()
    {
        _client.Run("CMS.INITBYPROB k 0.01 0.01");
        Dictionary<string, int> model = Skewed(10_000).CountBy(static item => item).ToDictionary();
        foreach ((string item, int count) in model) _client.Run($"CMS.INCRBY k {item} {count}");
        double[] excess = [.. Numbers(_client.Call(["CMS.QUERY", "k", .. model.Keys])).Zip(model.Values, static (a, b) => a - b)];
        Assert.True(excess.Min() >= 0);
        Assert.InRange(excess.Count(static over => over > 100), 0, model.Count / 100);
    }

    [Fact]
    public void A_top_k_sketch_lists_the_most_frequent_items()
    {
        _client.Run("TOPK.RESERVE k 10 100 4 0.9");
        string[] items = Skewed(20_000);
        _client.Call(["TOPK.ADD", "k", .. items]);
        string[] leaders = [.. items.CountBy(static item => item).OrderByDescending(static pair => pair.Value).Select(static p => p.Key)];
        Assert.Equal(leaders[..5], Texts(_client.Run("TOPK.LIST k"))[..5]);
    }

    [Fact]
    public void An_increment_decays_a_counter_as_that_many_single_additions_do()
    {
        double[] means = new double[2];
        for (int trial = 0; trial < 400; trial++)
        {
            _client.Run("DEL k");
            _client.Run("TOPK.RESERVE k 1 1 1 0.8");
            _client.Run("TOPK.INCRBY k old 8");
            if (trial % 2 == 0) _client.Run($"TOPK.INCRBY k new{trial} 60");
            else _client.Call(["TOPK.ADD", "k", .. Enumerable.Repeat($"new{trial}", 60)]);
            means[trial % 2] += Numbers(_client.Run($"TOPK.COUNT k new{trial}"))[0] / 200;
        }

        // Emptying the counter takes the sum of 0.8^-n for n from 1 to 8, 24.8 trials, and the last of them counts.
        Assert.All(means, static mean => Assert.InRange(mean, 36.2 - 2.5, 36.2 + 2.5));
    }

    [Fact]
    public void The_items_of_a_top_k_sketch_may_have_any_bytes()
    {
        _client.Run("TOPK.RESERVE k 3 50 3 0.9");
        _client.Call("TOPK.INCRBY", "k", "a\0b", "3", "", "2", "a", "1");
        Assert.Equal(Ok, _client.Call("RESTORE", "copy", "0", Dump("k")));
        Assert.Equal("*3\r\n$3\r\na\0b\r\n$0\r\n\r\n$1\r\na\r\n", _client.Run("TOPK.LIST copy"));
    }

    [Fact]
    public void The_items_before_an_invalid_increment_count()
    {
        _client.Run("TOPK.RESERVE k 3 50 3 0.9");
        Assert.Matches("^\\*3\r\n\\$-1\r\n(-TopK: increment[^\r]*\r\n){2}$", _client.Run("TOPK.INCRBY k a 2 b 100001 c 1"));
        Assert.Equal(["a"], Texts(_client.Run("TOPK.LIST k")));
    }

    [Fact]
    public void The_quantiles_of_a_t_digest_are_close_to_those_of_the_sorted_observations()
    {
        double[] all = [.. Enumerable.Range(0, 20_000).Select(_ => -Math.Log(1 - _random.Fraction()))];
        foreach ((int index, double[] half) in all.Chunk(10_000).Index())
        {
            _client.Run($"TDIGEST.CREATE h{index}");
            _client.Call(["TDIGEST.ADD", $"h{index}", .. half.Select(static value => value.ToString("R", CultureInfo.InvariantCulture))]);
        }

        _client.Run("TDIGEST.MERGE k 2 h0 h1");
        Array.Sort(all);
        foreach (double share in (double[])[0, 0.001, 0.1, 0.5, 0.9, 0.999, 1])
        {
            double value = Numbers(_client.Run(string.Create(CultureInfo.InvariantCulture, $"TDIGEST.QUANTILE k {share}")))[0];
            double tolerance = 1 + 0.1 * Math.Min(share, 1 - share) * all.Length;
            Assert.InRange(all.Count(each => each < value), share * all.Length - tolerance, share * all.Length + tolerance);
        }
    }

    [Fact]
    public void A_t_digest_depends_on_its_writes_alone()
    {
        _client.Run("TDIGEST.CREATE quiet COMPRESSION 10");
        _client.Run("TDIGEST.CREATE busy COMPRESSION 10");
        for (int step = 0; step < 500; step++)
        {
            int value = _random.Below(40);
            _client.Run($"TDIGEST.ADD quiet {value}");
            _client.Run($"TDIGEST.ADD busy {value}");
            _client.Run("TDIGEST.QUANTILE busy 0.5");
            Assert.Equal(Ok, _client.Call("RESTORE", "busy", "0", Dump("busy"), "REPLACE"));
        }

        Assert.Equal(Dump("quiet"), Dump("busy"));
    }

    [Fact]
    public void A_single_observation_is_every_quantile_also_from_a_payload_of_RedisBloom()
    {
        byte[] saved = Convert.FromHexString("07814c3212f9360f1000040000000000005940040000000000001c40040000000000001c40"
            + "02426202000201020004000000000000000004000000000000f03f00" + "0e000000000000000000");
        Assert.Equal(Ok, Restore(saved));
        Assert.Equal([7, 7], Numbers(_client.Run("TDIGEST.QUANTILE k 0 0.5")));
    }

    [Fact]
    public void The_largest_observations_do_not_spoil_a_t_digest()
    {
        _client.Run("TDIGEST.CREATE k COMPRESSION 1");
        _client.Call(["TDIGEST.ADD", "k", .. Enumerable.Range(0, 200).Select(static i => i % 2 == 0 ? "1.7e308" : "-1.7e308")]);
        Assert.All(Numbers(_client.Run("TDIGEST.CDF k -1e308 0 1e308")), static share => Assert.InRange(share, 0, 1));
        Assert.Equal(Ok, _client.Call("RESTORE", "copy", "0", Dump("k")));
    }

    [Theory]
    [InlineData("BF.RESERVE k 1e-300 1000000000")]
    [InlineData("CF.RESERVE k 1073741824 BUCKETSIZE 255")]
    [InlineData("CMS.INITBYDIM k 4294967296 4294967296")]
    [InlineData("CMS.INITBYPROB k 1e-300 1e-300")]
    [InlineData("TOPK.RESERVE k 4294967295")]
    [InlineData("TOPK.RESERVE k 1 4294967295 4294967295 1")]
    [InlineData("TDIGEST.CREATE k COMPRESSION 9223372036854775807")]
    [InlineData("BF.RESERVE k 0.01 100000000", "50mb")]
    [InlineData("CMS.INITBYDIM k 10000000 2", "50mb")]
    public void An_absurd_size_gets_an_error_and_costs_nothing(string call, string maxMemory = "0")
    {
        _client.Run($"CONFIG SET maxmemory {maxMemory}");
        long before = _node.Node.State.Databases.UsedBytes;
        Assert.StartsWith("-", _client.Run(call), StringComparison.Ordinal);
        Assert.Equal(before, _node.Node.State.Databases.UsedBytes);
        Assert.Equal("", _node.Sink.Take());
    }

    [Fact]
    public void A_filter_that_would_grow_beyond_the_limit_refuses_items_and_keeps_the_others()
    {
        _client.Run("CF.RESERVE c 65536 BUCKETSIZE 1 EXPANSION 32768");
        Assert.Equal([1, 1, -1], Numbers(_client.Run("CF.INSERT c ITEMS a a a")));
        _client.Run("BF.RESERVE b 1e-100 2000 EXPANSION 32768");
        Assert.EndsWith("it cannot grow\r\n", _client.Call(["BF.MADD", "b", .. Names("i", 2_001)]), StringComparison.Ordinal);
        Assert.Equal(":2000\r\n", _client.Run("BF.CARD b"));
    }

    [Theory]
    [MemberData(nameof(Values))]
    public void A_payload_with_any_wrong_byte_is_refused_or_is_a_usable_value(string calls)
    {
        string[] lines = calls.Split(';');
        foreach (string line in lines) _client.Run(line);
        byte[] payload = Encoding.Latin1.GetBytes(Dump("k"));
        int refused = 0;
        for (int at = 1; at < payload.Length - 10; at++)
        {
            foreach (byte mask in (byte[])[1, 0x40, 0xFF])
            {
                byte[] damaged = [.. payload];
                damaged[at] ^= mask;
                if (Restore(damaged) != Ok) refused++;
                _client.Run(lines[^1]);
                Assert.Equal(Ok, _client.Call("RESTORE", "copy", "0", Dump("k"), "REPLACE"));
            }

            Assert.Equal("-ERR Bad data format\r\n", Restore([.. payload[..at], .. payload[^10..]]));
        }

        Assert.InRange(refused, 30, int.MaxValue);
        _node.Node.State.Databases.Validate();
    }

    [Theory]
    [MemberData(nameof(Values))]
    public void A_value_is_copied_defragmented_and_freed_like_any_other(string calls)
    {
        Keyspace.Databases all = _node.Node.State.Databases;
        _client.Run("SET first x");
        foreach (string line in calls.Split(';')) _client.Run(line);
        string payload = Dump("k");
        for (int i = 0; i < 6_000; i++) _client.Run($"COPY k c{i}");
        _client.Call(["DEL", "k", .. Names("c", 6_000).Where(static (_, i) => i % 50 != 0)]);
        SliceBudget budget = SliceBudget.Unlimited;
        while (!all.DefragSlice(ref budget)) budget = SliceBudget.Unlimited;
        Assert.InRange(all.Defragmented.MovedBlocks, 120, long.MaxValue);
        Assert.All(Names("c", 6_000).Where(static (_, i) => i % 50 == 0), key => Assert.Equal(payload, Dump(key)));
        all.Validate();
        _client.Run("FLUSHALL SYNC");
        Assert.DoesNotContain(DataTypes.All, type => all.Holds(type.Type));
    }

    [Fact]
    public void A_large_value_counts_as_memory_and_is_freed_in_slices()
    {
        Keyspace.Databases all = _node.Node.State.Databases;
        _client.Run("SET first x");
        long before = all.UsedBytes;
        _client.Run("CMS.INITBYDIM k 10000000 2");
        Assert.InRange(Numbers(_client.Run("MEMORY USAGE k"))[0], 80e6, 80.01e6);
        _client.Run("DEL k");
        Assert.InRange(all.UsedBytes - before, 1e6, 80.01e6);
        for (int i = 0; i < 1_000 && all.UsedBytes > before; i++) _node.Pass(10);
        Assert.Equal(before, all.UsedBytes);
    }

    [Fact]
    public void A_write_is_published_under_the_name_of_its_command_if_it_changes_something()
    {
        _client.Run("CONFIG SET notify-keyspace-events Kd");
        TestClient listener = _node.Connect();
        listener.Run("SUBSCRIBE __keyspace@0__:k");
        _client.Run("BF.ADD k a");
        Assert.EndsWith("\r\nbf.add\r\n", listener.Read(), StringComparison.Ordinal);
        _node.Sink.Take();
        _client.Run("BF.ADD k a");
        Assert.Equal("", listener.Read() + _node.Sink.Take());
    }

    [Fact]
    public void Each_family_has_an_ACL_category_and_clients_find_the_module()
    {
        _client.Run("ACL SETUSER u on nopass ~* +@bloom");
        Assert.Contains("\r\nbf\r\n", _client.Run("MODULE LIST"), StringComparison.Ordinal);
        Assert.Contains("module:name=bf,ver=80800,", _client.Run("INFO modules"), StringComparison.Ordinal);
        _client.Run("AUTH u x");
        Assert.Equal(":1\r\n", _client.Run("BF.ADD k a"));
        Assert.StartsWith("-NOPERM", _client.Run("CF.ADD c a"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("FT.ADD index key")]
    [InlineData("_ft.debug")]
    public void A_command_of_a_module_that_is_not_built_in_says_so(string call) =>
        Assert.Matches(@"^-ERR unknown command .*\(Hexad does not support this command of RediSearch\)", _client.Run(call));

    [Theory]
    [InlineData("BF")]
    [InlineData("CF")]
    public void A_filter_from_any_accepted_header_can_be_saved_and_loaded(string family)
    {
        _client.Run($"{family}.INSERT model CAPACITY 4 ITEMS a");
        string header = _client.Run($"{family}.SCANDUMP model 0").Split("\r\n", 4)[3][..^2];
        _client.Run("CONFIG SET maxmemory 50mb");
        int accepted = 0;
        IEnumerable<(int, char)> changes = Enumerable.Range(0, header.Length).SelectMany(static i => "\0\x7F\x80\xFF".Select(b => (i, b)));
        foreach ((int at, char changed) in changes)
        {
            _client.Run("DEL k");
            if (_client.Call($"{family}.LOADCHUNK", "k", "1", header[..at] + changed + header[(at + 1)..]) != Ok) continue;
            accepted++;
            Assert.Equal((at, Ok), (at, _client.Call("RESTORE", "k", "0", Dump("k"), "REPLACE")));
        }

        Assert.NotEqual(0, accepted);
    }

    [Theory]
    [InlineData("BF.RESERVE k 0.01 2000 EXPANSION 32768", "BF")]
    [InlineData("CF.RESERVE k 2048 EXPANSION 32768", "CF")]
    public void A_filter_does_not_grow_beyond_maxmemory_and_the_refused_items_are_not_propagated(string creation, string family)
    {
        Replies.Of(_client, $"CONFIG SET maxmemory 50mb maxmemory-policy allkeys-lru; SET other 1; {creation}; COPY k copy");
        _node.Sink.Take();
        _client.Call([$"{family}.INSERT", "k", "ITEMS", .. Names("in", 3_000)]);
        string[] propagated = _node.Sink.Take().Split(' ');
        Assert.Equal("OK; 3", Replies.Of(_client, "SET other 2; DBSIZE"));
        _client.Run("CONFIG SET maxmemory 0");
        _client.Call([propagated[0], "copy", .. propagated[2..]]);
        Assert.InRange(propagated.Length, 1_000, 2_500);
        Assert.True(Dump("k") == Dump("copy"));
    }

    [Fact]
    public void The_source_of_an_import_cannot_make_a_value_beyond_maxmemory()
    {
        Replies.Of(_client, "CONFIG SET maxmemory 50mb import-mode yes; CLIENT IMPORT-SOURCE ON");
        Assert.Contains("Insufficient memory", _client.Run("CMS.INITBYDIM k 20000000 1"), StringComparison.Ordinal);
    }

    private static string[] Names(string prefix, int count) => [.. Enumerable.Range(0, count).Select(i => $"{prefix}{i}")];

    private static string[] Texts(string reply) =>
        [.. reply.Split("\r\n").Where(static line => line is not ([] or ['*' or '$' or '+', ..]))];

    private static double[] Numbers(string reply) =>
        Array.ConvertAll(Texts(reply), static text => double.Parse(text.TrimStart(':'), CultureInfo.InvariantCulture));

    // Item n is about 1/n as frequent as the first.
    private string[] Skewed(int count) => [.. Enumerable.Range(0, count).Select(_ => $"i{(int)Math.Pow(1000, _random.Fraction())}")];

    private string Dump(string key) => _client.Run($"DUMP {key}").Split("\r\n", 2)[1][..^2];

    private string Restore(byte[] payload)
    {
        Persistence.Rdb.DumpPayload.Seal(payload);
        return _client.Call("RESTORE", "k", "0", Encoding.Latin1.GetString(payload), "REPLACE");
    }
}

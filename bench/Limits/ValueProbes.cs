using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Bench.Limits;

/// <summary>The limits of data types.</summary>
internal static class ValueProbes
{
    private const string NoRoom = "Insufficient memory";

    public static IEnumerable<Probe> All => [.. Documents, .. Sketches, .. Streams, .. Arrays, .. Vectors, .. Snapshots];

    private static IEnumerable<Probe> Documents =>
    [
        new("a JSON document", "", static trial =>
        {
            trial.Prepare("JSON.SET", "k", "$", new string('[', 127) + new string(']', 127));
            trial.Refused("recursion limit", "JSON.SET", "k", "$", new string('[', 1_000_000) + new string(']', 1_000_000));
            string text = $"\"{new string('x', 1 << 20)}\"";
            trial.Prepare("JSON.SET", "k", "$", $"[{Joined("\"\"", ",", 501)}]");
            trial.Refused("500 MB", "JSON.SET", "k", "$[*]", text);
            trial.Refused("500 MB", "JSON.STRAPPEND", "k", "$[*]", text);
        }),
    ];

    private static IEnumerable<Probe> Sketches =>
    [
        new("a filter or a sketch", "", static trial =>
        {
            trial.Refused(NoRoom, "BF.RESERVE", "k", "0.001", "1000000000");
            trial.Refused(NoRoom, "BF.INSERT", "k", "ERROR", "1e-300", "CAPACITY", "1000000000", "ITEMS", "a");
            trial.Refused(NoRoom, "CF.RESERVE", "k", "1073741824");
            trial.Refused(NoRoom, "CMS.INITBYDIM", "k", "268435456", "1");
            trial.Refused(NoRoom, "CMS.INITBYPROB", "k", "1e-9", "0.01");
            trial.Refused(NoRoom, "TOPK.RESERVE", "k", "40000000");
            trial.Refused(NoRoom, "TOPK.RESERVE", "k", "1", "4294967295", "4294967295", "0.9");
            trial.Prepare("CMS.INITBYDIM", "k", "268173312", "1");
        }),
        new("a filter or a sketch", "--maxmemory 64mb", static trial =>
        {
            trial.Refused(NoRoom, "BF.RESERVE", "k", "0.01", "100000000");
            trial.Refused(NoRoom, "CMS.INITBYDIM", "k", "20000000", "1");
            trial.Prepare("BF.RESERVE", "k", "0.01", "2000", "EXPANSION", "32768");
            Reply added = trial.Prepare(["BF.MADD", "k", .. Numbers(3000)]);
            trial.Expect(added.Elements[^1].IsError, "a filter does not grow beyond maxmemory");
        }),
        new("the capacity of a new filter", "", static trial =>
        {
            trial.Refused("apacity", "BF.RESERVE", "k", "0.25", "1073741825");
            trial.Refused("apacity", "CF.RESERVE", "k", "1073741825");
            trial.Refused("xpansion", "BF.RESERVE", "k", "0.25", "10", "EXPANSION", "32769");
            trial.Refused("EXPANSION", "CF.RESERVE", "k", "10", "EXPANSION", "32769");
        }),
        new("tables of a cuckoo filter", "", static trial =>
        {
            Reply added = trial.Prepare(["CF.INSERT", "k", "CAPACITY", "4", "ITEMS", .. Enumerable.Repeat("a", 100_000)]);
            trial.Expect(added.Elements[^1].Integer == -1, "the last item is refused");
            trial.Expect(trial.Prepare("CF.INFO", "k").Find("Number of filters")?.Integer == 32, "the filter has 32 tables");
            trial.Refused("Maximum expansions", "CF.ADD", "k", "a");
        }),
        new("labels of a time series", "", static trial =>
        {
            trial.Refused("1024 labels", ["TS.CREATE", "k", "LABELS", .. Enumerable.Repeat("a", 2 * 1025)]);
            trial.Refused("1024 labels", "TS.CREATE", "k", "LABELS", "a", new string('x', 1 << 20));
            for (int i = 0; i <= 257; i++) trial.Prepare("TS.CREATE", $"{i}");
            for (int i = 1; i <= 256; i++) trial.Prepare("TS.CREATERULE", "0", $"{i}", "AGGREGATION", "max", "1");
            trial.Refused("256 rules", "TS.CREATERULE", "0", "257", "AGGREGATION", "max", "1");
        }),
        new("a filter of time series", "", static trial =>
        {
            trial.Refused("256 expressions", ["TS.QUERYINDEX", .. Enumerable.Repeat("a=b", 257)]);
            trial.Refused("256 expressions", "TS.QUERYINDEX", $"a=({string.Join(',', Enumerable.Range(0, 100_001))})");
        }),
        new("a read of time series", "", static trial =>
        {
            trial.Prepare("TS.CREATE", "k");
            trial.Prepare(["TS.MADD", .. Enumerable.Range(1, 10_000).SelectMany(static i => new[] { "k", $"{i}000", "1" })]);
            trial.Refused("EMPTY would add", "TS.RANGE", "k", "-", "+", "AGGREGATION", "sum", "1", "EMPTY");
            trial.Refused("the result needs", ["TS.NRANGE", "4000", .. Enumerable.Repeat("k", 4000), "-", "+"]);
        }),
        new("the compression of a t-digest", "", static trial =>
        {
            trial.Prepare("TDIGEST.CREATE", "k", "COMPRESSION", "1000000");
            trial.Refused("must not exceed", "TDIGEST.CREATE", "d", "COMPRESSION", "1000001");
            trial.Refused("must not exceed", "TDIGEST.MERGE", "d", "1", "k", "COMPRESSION", "1000001");
        }),
        new("an increment of TOPK.INCRBY", "", static trial =>
        {
            trial.Prepare("TOPK.RESERVE", "k", "1");
            Reply counted = trial.Prepare("TOPK.INCRBY", "k", "a", "100000", "b", "100001");
            trial.Expect(counted.Elements is [{ IsError: false }, { IsError: true }], "the second increment is refused");
        }),
    ];

    private static IEnumerable<Probe> Streams =>
    [
        new("consumer groups", "--maxmemory 16mb", static trial =>
        {
            const string Groups = "#!lua\nfor i = 1, 200000 do redis.call('XGROUP', 'CREATE', 's', 1e6 + i, 0, 'MKSTREAM') end";
            trial.Prepare("EVAL", Groups, "0");
            trial.Refused("OOM", "XGROUP", "CREATE", "s", "g", "0");
            trial.Refused("OOM", "XGROUP", "CREATECONSUMER", "s", "1000001", "c");
            trial.Prepare("DEL", "s");
        }),
        new("entries that one call delivers", "", static trial =>
        {
            string consumer = new('c', 1 << 20);
            trial.Propagate();
            trial.Prepare("XGROUP", "CREATE", "s", "g", "0", "MKSTREAM");
            trial.Prepare("EVAL", "for i = 1, 5000 do redis.call('XADD', 's', i, 'f', 'v') end", "0");
            Reply read = trial.Prepare("XREADGROUP", "GROUP", "g", consumer, "STREAMS", "s", ">");
            trial.Expect(read.Elements[0].Elements[1].Elements.Count is > 350 and < 450, "over 350 entries are delivered");
            Reply claimed = trial.Prepare(["XCLAIM", "s", "g", consumer, "0", .. Numbers(5000), "FORCE"]);
            trial.Expect(claimed.Elements.Count is >= 127 and < 450, "some entries are claimed");
        }) { CapMb = 1024 },
        new("the result of SPOP", "", static trial =>
        {
            trial.Propagate();
            for (int i = 0; i < 400; i++)
            {
                if (i == 180) trial.Refused("too long", "SORT", "s", "BY", "nosort", "GET", "#", "STORE", "d");
                trial.Prepare("SADD", "s", i + new string('m', 1 << 20));
            }

            trial.Expect(trial.Prepare("SPOP", "s", "399").Elements.Count is >= 128 and < 399, "fewer members are popped");
        }) { CapMb = 1024 },
        new("idempotent IDs", "", static trial =>
        {
            trial.Prepare("XADD", "s", "*", "f", "v");
            trial.Refused("IDMP-MAXSIZE", "XCFGSET", "s", "IDMP-MAXSIZE", "10001");
            trial.Refused("IDMP-DURATION", "XCFGSET", "s", "IDMP-DURATION", "86401");
            trial.Prepare("XCFGSET", "s", "IDMP-MAXSIZE", "10000", "IDMP-DURATION", "86400");
            trial.Prepare("EVAL", "for i = 1, 10100 do redis.call('XADD', 's', 'IDMP', 'p', i, '*', 'f', 'v') end", "0");
            trial.Expect(trial.Prepare("XINFO", "STREAM", "s").Find("iids-tracked")?.Integer == 10_000, "10,000 IDs are remembered");
        }),
    ];

    private static IEnumerable<Probe> Arrays =>
    [
        new("the payload of DUMP", "--rdbcompression no", static trial =>
        {
            trial.Prepare("EVAL", "local s = string.rep('x', 2^20) for i = 1, 2048 do redis.call('ARSET', 'k', i, s) end", "0");
            trial.Below("EVAL", "for i = 1, 2047 do redis.call('ARGET', 'k', i) end", "0");
            trial.Refused("limit of DUMP", "DUMP", "k");
        }),
        new("an index of an array", "", static trial =>
        {
            trial.Prepare("ARSET", "k", "18446744073709551614", "x");
            trial.Refused("index", "ARSET", "k", "18446744073709551615", "x");
            trial.Refused("index", "ARSET", "k", "18446744073709551614", "x", "y");
            trial.Prepare("ARRING", "k", "9223372036854775807", "x");
        }),
        new("indexes in one ARGETRANGE", "", static trial =>
        {
            trial.Prepare("ARGETRANGE", "k", "0", "999999");
            trial.Refused("maximum", "ARGETRANGE", "k", "1000000", "0");
        }),
        new("predicates of ARGREP", "", static trial =>
        {
            trial.Prepare($"ARGREP k - + {Joined("MATCH a", " ", 250)}".Split(' '));
            trial.Refused("too many predicates", $"ARGREP k - + {Joined("MATCH a", " ", 251)}".Split(' '));
        }),
        new("a regular expression of ARGREP", "", static trial =>
        {
            trial.Prepare("ARSET", "k", "0", "a");
            trial.Refused("too long", "ARGREP", "k", "-", "+", "RE", new string('a', 2049));
            trial.Refused("nested", "ARGREP", "k", "-", "+", "RE", new string('(', 251) + "a" + new string(')', 251));
            trial.Refused("regular expression", "ARGREP", "k", "-", "+", "RE", "(((a{255}){255}){255}){255}");
        }),
    ];

    private static IEnumerable<Probe> Vectors =>
    [
        new("dimensions of a vector", "", static trial =>
        {
            trial.Prepare("VADD", "k", "FP32", Floats(65_536), "a");
            trial.Refused("vector", "VADD", "v", "FP32", Floats(65_537), "a");
            trial.Prepare("VADD", "r", "REDUCE", "256", "FP32", Floats(65_536), "a");
            trial.Refused("too large a matrix", "VADD", "v", "REDUCE", "257", "FP32", Floats(65_536), "a");
        }),
        new("`M` and `EF` of a vector set", "", static trial =>
        {
            trial.Prepare("VADD", "k", "FP32", Floats(2), "a", "M", "4096", "EF", "1000000");
            trial.Refused("invalid M", "VADD", "v", "FP32", Floats(2), "a", "M", "4097");
            trial.Refused("invalid EF", "VADD", "v", "FP32", Floats(2), "a", "EF", "1000001");
            trial.Refused("invalid EF", "VSIM", "k", "ELE", "a", "EF", "1000001");
            trial.Prepare("VSIM", "k", "ELE", "a", "COUNT", "9223372036854775807", "FILTER", "1", "FILTER-EF", "9223372036854775807");
        }),
        new("tokens in a filter of VSIM", "", static trial =>
        {
            trial.Prepare("VADD", "k", "FP32", Floats(2), "a", "SETATTR", "{}");
            trial.Prepare("VSIM", "k", "ELE", "a", "FILTER", Joined("1", " + ", 2048));
            trial.Refused("FILTER", "VSIM", "k", "ELE", "a", "FILTER", Joined("1", " + ", 2049));
            trial.Refused("FILTER", "VSIM", "k", "ELE", "a", "FILTER", new string('(', 10_000_000));
        }),
    ];

    private static IEnumerable<Probe> Snapshots =>
    [
        new("the buffers of a snapshot", "--rdbcompression no", static trial =>
        {
            trial.Prepare("HSET", "h", "f", new string('x', 200 << 20));
            trial.Prepare("BF.RESERVE", "filter", "0.01", "350000000");
            foreach (string status in (string[])["err", "ok"])
            {
                Save(trial, "BGSAVE", "rdb_bgsave_in_progress", "rdb_last_bgsave_status", status);
                Save(trial, "BGREWRITEAOF", "aof_rewrite_in_progress", "aof_last_bgrewrite_status", status);
                trial.Prepare("DEL", "h");
            }
        }) { CapMb = 1024 },
    ];

    private static void Save(Trial trial, string command, string progressField, string statusField, string status)
    {
        trial.Prepare(command);
        Patience.Until(() => trial.Info(progressField) == "0", $"{command} has ended");
        trial.Expect(trial.Info(statusField) == status, $"{statusField} is {status}");
    }

    private static string Joined(string text, string between, int count) => string.Join(between, Enumerable.Repeat(text, count));

    private static string Floats(int count) => Joined("abcA", "", count);

    private static IEnumerable<string> Numbers(int count) => Enumerable.Range(0, count).Select(static i => $"{i}");
}

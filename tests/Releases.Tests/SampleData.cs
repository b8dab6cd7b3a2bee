using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Releases.Tests;

/// <summary>Keys of every type, in the encodings for small and for large values, with the commands that read them.</summary>
internal static class SampleData
{
    public const string KeyGroup = "shop=cart:,order:";

    // In the year 2200.
    private const string Deadline = "7258118400000";
    private static readonly string LongValue = new('x', 100);

    private static readonly (string Name, string[] Writes, string[] Reads)[] OfRedis8 =
    [
        ("document",
            [
                """JSON.SET * $ {"a":[1,2.5,"é",null,true],"b":{"c":12345678901234567890},"d":1}""", "JSON.NUMINCRBY * $.a[0] 2",
                "JSON.ARRAPPEND * $.a[?(@==0)] 1", "JSON.DEL * $.d", """JSON.MERGE * $ {"e":{}}""",
            ],
            ["JSON.GET *"]),
        ("emptied-document", ["""JSON.SET * $ {"a":1}""", "JSON.DEL * $.a"], ["JSON.GET *"]),
        ("bloom", ["BF.RESERVE * 0.001 2", "BF.MADD * a b c d e"], ["BF.MEXISTS * a e z", "BF.CARD *", "BF.INFO * FILTERS"]),
        ("cuckoo", ["CF.RESERVE * 64", "CF.INSERT * ITEMS a a b c", "CF.DEL * c"], ["CF.COUNT * a", "CF.MEXISTS * b c"]),
        ("count-min", ["CMS.INITBYDIM * 20 3", "CMS.INCRBY * a 5 b 7"], ["CMS.QUERY * a b z", "CMS.INFO *"]),
        ("top-k", ["TOPK.RESERVE * 2", "TOPK.INCRBY * a 5 b 7 c 1"], ["TOPK.LIST * WITHCOUNT", "TOPK.INFO *"]),
        ("t-digest", ["TDIGEST.CREATE *", "TDIGEST.ADD * 1 2 3 4.5"], ["TDIGEST.BYRANK * 0 1 2 3", "TDIGEST.MAX *"]),
        ("vectors",
            [
                "VADD * VALUES 3 1 0 0 a", """VADD * VALUES 3 1 1 0 b SETATTR {"year":2000}""", "VADD * VALUES 3 0 0 1 c",
                "VADD * VALUES 3 0 1 1 d", "VREM * d",
            ],
            ["VSIM * ELE a", "VEMB * b", "VGETATTR * b"]),
        ("exact-vectors", ["VADD * VALUES 2 0.5 0.25 a NOQUANT"], ["VEMB * a"]),
        ("binary-vectors", ["VADD * VALUES 2 1 -1 a BIN"], ["VEMB * a"]),
        ("array", ["ARINSERT * a 1 2.5", $"ARSET * 1000000 {LongValue}", "ARDEL * 1"], ["ARSCAN * 0 2000000", "ARNEXT *"]),
        ("retried-stream",
            [
                "XADD * 1-1 a 1", "XADD * 2-1 a 2", "XGROUP CREATE * group 0", "XREADGROUP GROUP group reader STREAMS * >",
                "XNACK * group FAIL IDS 1 1-1", "XCFGSET * IDMP-DURATION 86400 IDMP-MAXSIZE 7",
            ],
            ["XRANGE * - +", "XPENDING * group - + 10"]),
    ];

    /// <summary>Writes keys that have a hash tag; returns the commands that read them.</summary>
    public static IEnumerable<string> Write(Endpoint server, string tag)
    {
        var reads = new List<string>();
        Add("text", ["SET * zero\0é\r\n"], "GET *");
        Add("number", ["SET * -12345678900", "DECR *"], "GET *");
        Add("compressed", [$"SET * {LongValue}"], "GET *");
        Add("expiring", [$"SET * value PXAT {Deadline}"], "GET *");
        Add("deleted", ["SET * value", "DEL *"]);
        Add("bits", ["SETBIT * 100 1"], "GET *");
        Add("counter", ["PFADD * a b c"], "PFCOUNT *");
        Add("list", ["RPUSH * a 1 b -300", "LPOP *", $"PEXPIREAT * {Deadline}"], "LRANGE * 0 -1");
        Add("long-list", [$"RPUSH * {string.Join(' ', Enumerable.Range(0, 100).Select(static i => LongValue + i))}"], "LRANGE * 0 -1");
        Add("integers", ["SADD * 3 -70000 5000000000"], "SMEMBERS *");
        Add("set", ["SADD * a b 1"], "SMEMBERS *");
        Add("wide-set", [$"SADD * a {LongValue}"], "SMEMBERS *");
        Add("hash", ["HSET * a 1 b two"], "HLEN *", "HMGET * a b");
        Add("wide-hash", [$"HSET * a 1 b {LongValue}"], "HLEN *", "HMGET * a b");
        string[] fieldReads = ["HLEN *", "HMGET * a b", "HPEXPIRETIME * FIELDS 2 a b"];
        Add("expiring-fields", ["HSET * a 1 b two", $"HPEXPIREAT * {Deadline} FIELDS 1 a"], fieldReads);
        Add("wide-expiring-fields", [$"HSET * a 1 b {LongValue}", $"HPEXPIREAT * {Deadline} FIELDS 1 b"], fieldReads);
        Add("scores", ["ZADD * 1.5 a -inf b 3 c"], "ZRANGE * 0 -1 WITHSCORES");
        Add("wide-scores", [$"ZADD * 0.1 a 2 {LongValue}"], "ZRANGE * 0 -1 WITHSCORES");
        Add("places", ["GEOADD * 13.4 52.5 a"], "GEOHASH * a");
        Add("stream",
            [
                "XADD * 1-1 a 1", "XADD * 2-1 a 2 b 3", "XADD * 3-1 c 4", "XADD * 4-1 a 5", "XDEL * 3-1", "XGROUP CREATE * group 0",
                "XREADGROUP GROUP group reader COUNT 2 STREAMS * >", "XACK * group 1-1", "XGROUP CREATECONSUMER * group idle",
            ],
            "XRANGE * - +", "XINFO GROUPS *", "XPENDING * group - + 10");
        if (server.Has("EVAL"))
            Add("scripted", ["EVAL redis.call('RPUSH',KEYS[1],'a');redis.call('RPUSH',KEYS[1],'b') 1 *"], "LRANGE * 0 -1");
        if (server.Has("JSON.SET")) Array.ForEach(OfRedis8, sample => Add(sample.Name, sample.Writes, sample.Reads));
        if (server.Has("TS.ADD"))
        {
            Add("averages", ["TS.CREATE * ENCODING UNCOMPRESSED"], "TS.RANGE * - +", "TS.GET * LATEST");
            Add("series",
                [
                    $"TS.CREATE * RETENTION 100000 LABELS group {tag}", $"TS.CREATERULE * {{{tag}}}averages AGGREGATION avg 1000",
                    "TS.MADD * 1000 1.5 * 1500 -2.25 * 1700 7 * 2000 1e100 * 3000 0.1 * 3100 4", "TS.DEL * 1700 1700",
                ],
                "TS.RANGE * - +");
            reads.Add($"TS.QUERYINDEX group={tag}");
        }

        if (server.Has("FT.CREATE")) reads.AddRange(Indexes(server, tag));
        return reads;

        // A star stands for the key.
        void Add(string name, string[] writes, params string[] keyReads)
        {
            string key = $"{{{tag}}}{name}";
            foreach (string write in writes) server.Require([.. write.Split(' ').Select(argument => argument == "*" ? key : argument)]);
            reads.AddRange(keyReads.Append("PEXPIRETIME *").Select(read => read.Replace("*", key, StringComparison.Ordinal)));
        }
    }

    /// <summary>Writes two keys that share a slot only by <see cref="KeyGroup"/>; returns the commands that read them.</summary>
    public static string[] WriteGrouped(Endpoint server, string name)
    {
        server.Require("MSET", $"cart:{name}", "book", $"order:{name}", "paid");
        return [$"MGET cart:{name} order:{name}", $"CLUSTER KEYSLOT cart:{name}"];
    }

    // An index of hashes and one of JSON documents, with an alias, synonyms, a dictionary and suggestions.
    private static string[] Indexes(Endpoint server, string tag)
    {
        string key = $"{{{tag}}}";
        string[] writes =
        [
            $"FT.CREATE shops-{tag} PREFIX 1 {key}shop: SCHEMA name TEXT kind TAG size NUMERIC SORTABLE place GEO",
            $"FT.ALIASADD stores-{tag} shops-{tag}",
            $"FT.SYNUPDATE shops-{tag} group bakery boulangerie",
            $"HSET {key}shop:1 name running-shoes kind sport,clothes size 20 place 13.4,52.5",
            $"HSET {key}shop:2 name bakery kind food size 10 place 2.35,48.85",
            $"HSET {key}shop:3 name running-gear kind sport size 30",
            $"DEL {key}shop:3",
            $"FT.CREATE items-{tag} ON JSON PREFIX 1 {key}item: SCHEMA $.name AS name TEXT "
                + "$.vector AS vector VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2",
            $$"""JSON.SET {{key}}item:1 $ {"name":"apples","vector":[1,0]}""",
            $$"""JSON.SET {{key}}item:2 $ {"name":"pears","vector":[100,100]}""",
            $"FT.DICTADD words-{tag} hexad",
            $"FT.SUGADD {key}suggestions bakery 1",
        ];
        foreach (string write in writes) server.Require(write.Split(' '));

        // Spaces separate the arguments in a transcript, so queries have tabs.
        string[] queries = ["run", "boulangerie", "@kind:{sport}", "@size:[5\t15]", "@place:[13.4\t52.5\t10\tkm]"];
        return
        [
            .. queries.Select(query => $"FT.SEARCH shops-{tag} {query} NOCONTENT DIALECT 2"),
            $"FT.SEARCH stores-{tag} * NOCONTENT SORTBY size",
            $"FT.SEARCH items-{tag} apple NOCONTENT",
            $"FT.SEARCH items-{tag} *=>[KNN\t1\t@vector\t$near] NOCONTENT PARAMS 2 near AAAAAAAA DIALECT 2",
            $"FT.DICTDUMP words-{tag}",
            $"FT.SUGGET {key}suggestions bak",
        ];
    }
}

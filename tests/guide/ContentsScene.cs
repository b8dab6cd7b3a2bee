using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Every kind of thing that a cluster stores, and a description of it.</summary>
public abstract class ContentsScene : TransferScene
{
    private const string Library = "#!lua name=l\nredis.register_function('v', function() return 7 end)";

    // In the middle of a minute, since an import moves a deadline by its own duration.
    private const string Deadline = "4102444830000";

    /// <summary>The commands that store a thing, and those that show all of it, each separated by a semicolon.</summary>
    private static readonly (string Writes, string Reads)[] Things =
    [
        ("SET string text; SET number 42; SETBIT bits 999 1; PFADD unique a b c", "GET string; GET number; GET bits; PFCOUNT unique"),
        ($"SET expiring v PXAT {Deadline}", "GET expiring"),
        ("RPUSH list a b 3", "LRANGE list 0 -1; LRANGE large 0 -1"),
        ("SADD set a b; SADD integers 1 2", "SORT set ALPHA; SORT integers"),
        ("ZADD sorted 1.5 a -inf b; GEOADD places 13.4 52.5 berlin", "ZRANGE sorted 0 -1 WITHSCORES; GEOPOS places berlin"),
        ($"HSET doc:1 title red other 1; HPEXPIREAT doc:1 {Deadline} FIELDS 1 other",
            "HGETALL doc:1; HPEXPIRETIME doc:1 FIELDS 2 title other"),
        ("XADD stream 1-1 f v; XADD stream 2-1 f w; XADD stream 3-1 f x; XDEL stream 3-1; XGROUP CREATE stream g 0; "
            + "XREADGROUP GROUP g c COUNT 1 STREAMS stream >", "XRANGE stream - +; XINFO GROUPS stream; XPENDING stream g"),
        ("""JSON.SET json:1 $ {"name":"rose","n":[1,2.5,null]}""", "JSON.GET json:1"),
        ("BF.MADD bloom a b", "BF.MEXISTS bloom a b c; BF.INFO bloom"),
        ("CF.ADD cuckoo a; CF.ADD cuckoo a", "CF.COUNT cuckoo a; CF.INFO cuckoo"),
        ("CMS.INITBYDIM counts 100 4; CMS.INCRBY counts a 5", "CMS.QUERY counts a b; CMS.INFO counts"),
        ("TOPK.RESERVE top 2; TOPK.ADD top a a b", "TOPK.LIST top WITHCOUNT"),
        ("TDIGEST.CREATE digest; TDIGEST.ADD digest 1 2 9", "TDIGEST.QUANTILE digest 0 0.5 1"),
        ("""VADD vectors VALUES 2 1 0 a SETATTR {"n":1}; VADD vectors VALUES 2 0 1 b""", "VSIM vectors VALUES 2 1 0; VGETATTR vectors a"),
        ("ARSET array 5 a; ARSET array 100000 b", "ARGET array 5; ARGET array 100000; ARCOUNT array"),
        ("TS.CREATE {s}raw LABELS room a; TS.CREATE {s}sums; TS.CREATERULE {s}raw {s}sums AGGREGATION sum 10; TS.ADD {s}raw 1 1; "
            + "TS.ADD {s}raw 12 2", "TS.RANGE {s}raw - +; TS.RANGE {s}sums - + LATEST; TS.QUERYINDEX room=a"),
        ("FT.SUGADD suggestions hello 2 PAYLOAD p", "FT.SUGGET suggestions he WITHSCORES WITHPAYLOADS"),
        ("FT.CREATE docs PREFIX 1 doc: SCHEMA title TEXT; FT.ALIASADD alias docs; FT.SYNUPDATE docs 1 red rot", "FT.SEARCH alias rot"),
        ("FT.CREATE jsons ON JSON PREFIX 1 json: SCHEMA $.name AS name TAG", "FT.SEARCH jsons @name:{rose} NOCONTENT"),
        ("FT.DICTADD words tulip", "FT.DICTDUMP words"),
    ];

    private static IEnumerable<string[]> Commands(string text) => text.Split("; ").Select(static command => command.Split(' '));

    private protected static void Fill(ServerProcess[] nodes)
    {
        foreach (string[] command in Things.SelectMany(static thing => Commands(thing.Writes))) Call(nodes, 0, command);
        FillList(nodes, "large", megabytes: 2);
        Call(nodes, 0, "PEXPIREAT", "large", Deadline);
        Call(nodes, 1, "SET", "string", "of database 1");
        foreach (ServerProcess node in nodes) Call([node], 0, "FUNCTION", "LOAD", Library);
    }

    private protected static void Empty(ServerProcess[] nodes)
    {
        foreach (ServerProcess node in nodes)
            foreach (string[] command in Commands("FLUSHALL; FUNCTION FLUSH")) Call([node], 0, command);
        Patience.Until(() => nodes.All(static node => Call([node], 0, "FT._DEFINITIONS").Elements.Count == 0), "no definition is left");
    }

    private protected static IEnumerable<string> Keys(ServerProcess[] nodes, int database) => nodes
        .SelectMany(node => Call([node], database, "KEYS", "*").Elements).Select(static key => key.Text).Order(StringComparer.Ordinal);

    private protected static void AssertEveryTypeIsIn(ServerProcess[] nodes) => Assert.Equal(
        File.ReadLines(SourceTree.PathTo("src/data/Commands/DataTypes/DataTypes.cs"))
            .Count(static line => line.EndsWith("Type(),", StringComparison.Ordinal)),
        Keys(nodes, 0).Select(key => Call(nodes, 0, "TYPE", key).Text).Distinct().Count());

    /// <summary>An import takes only database 0, and no function libraries.</summary>
    private protected static string[] Describe(ServerProcess[] nodes, bool isImport)
    {
        long precisionMs = isImport ? 60_000 : 1;
        List<string> lines = [.. Keys(nodes, 0).Select(key =>
            $"{key} {Call(nodes, 0, "TYPE", key).Text} {Call(nodes, 0, "PEXPIRETIME", key).Integer / precisionMs}")];
        lines.AddRange(Things.SelectMany(static thing => Commands(thing.Reads))
            .Select(command => $"{string.Join(' ', command)}: {Text(Call(nodes, 0, command))}"));
        lines.AddRange(Call(nodes, 0, "FT._DEFINITIONS").Elements.Select(Text).Order(StringComparer.Ordinal));
        lines.Add(Text(Call(nodes, 0, "TS.INFO", "{s}raw").Find("rules")!));
        if (isImport) return [.. lines];
        lines.AddRange(Keys(nodes, 1).Select(key => Call(nodes, 1, "GET", key).Text));
        lines.AddRange(nodes.Select(static node => Text(Call([node], 0, "FUNCTION", "LIST", "WITHCODE"))).Distinct());
        return [.. lines];
    }

    private static string Text(Reply reply) => reply.IsAggregate ? $"[{string.Join(' ', reply.Elements.Select(Text))}]"
        : reply.Bytes.Length > 1000 ? Convert.ToHexString(SHA256.HashData(reply.Bytes)) : reply.Text;
}

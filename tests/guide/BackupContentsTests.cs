using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Every kind of thing that a cluster stores, through every way of backup, restore and import.</summary>
public sealed class BackupContentsTests : TransferScene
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

    [Fact]
    public void Everything_comes_back_from_a_whole_backup()
    {
        ServerProcess[] nodes = StartCluster(3);
        Fill(nodes);
        AssertEveryTypeIsIn(nodes);
        string[] expected = Describe(nodes, isImport: false);
        string backup = Path.Combine(Folder, "backup");
        Succeed("backup", nodes[0].Address, backup);
        Empty(nodes);
        Succeed("restore", nodes[0].Address, backup);
        Assert.Equal(expected, Describe(nodes, isImport: false));
    }

    [Fact, Trait("length", "long")]
    public void Everything_comes_back_from_every_kind_of_backup_restore_and_import()
    {
        ServerProcess[] source = StartCluster(3, static () => ["--primary-port", $"{FreePorts.Take(1)}", "--appendonly", "yes"]);
        ServerProcess[] target = StartCluster(4), single = [Start([SourceTree.Hexad, "server"])];
        Fill(source);
        string[] expected = Describe(source, isImport: false), imported = Describe(source, isImport: true);
        AssertEveryTypeIsIn(source);
        (string backup, string again, string address) = (Path.Combine(Folder, "backup"), Path.Combine(Folder, "again"), target[0].Address);
        Succeed("backup", source[0].Address, backup);
        Assert.Contains($"is whole: {Keys(source, 0).Count() + 1} keys", Succeed("backup-check", backup), StringComparison.Ordinal);
        Assert.All(source, static node => Assert.Equal(0, node.Stop()));

        Check("a whole backup", ["restore", address, backup]);
        // Without a primary-port, the snapshots are taken one after the other.
        Succeed("backup", address, again);
        Check("a backup of that", ["restore", address, again]);
        Check("slot by slot", ["restore", address, backup, "--cluster-only-slots", "0-999"],
            ["restore", address, backup, "--cluster-only-slots", "1000-16383"]);
        Check("file by file", [.. Directory.GetFiles(backup, "*.rdb").Select(file => (string[])["restore", address, file])]);
        Check("append-only files", [.. source.Select(node => (string[])["restore", address, Path.Combine(node.Folder, "appendonlydir")])]);
        foreach (string option in (string[])["--cluster-only-missing", "--cluster-replace"])
        {
            foreach (string key in Keys(target, 0).Where(static (_, index) => index % 2 == 0).ToArray()) Call(target, 0, "DEL", key);
            if (option == "--cluster-replace") FillList(target, "large", megabytes: 1);
            Succeed("restore", address, backup, option);
            AssertHas(expected, option);
        }

        Fill(single);
        expected = imported;
        Check("import with copy", ["import", address, "--cluster-from", single[0].Address, "--cluster-copy"]);
        Check("import", ["import", address, "--cluster-from", single[0].Address]);
        Assert.Empty(Keys(single, 0));

        void Check(string way, params string[][] commands)
        {
            Empty(target);
            foreach (string[] command in commands) Succeed(command);
            AssertHas(expected, way);
        }

        void AssertHas(string[] contents, string way) =>
            Assert.Equal([way, .. contents], [way, .. Describe(target, isImport: contents == imported)]);
    }

    [Fact]
    public void The_check_of_a_backup_finds_a_slot_that_is_missing_and_a_file_that_does_not_load()
    {
        ServerProcess[] cluster = StartCluster(1);
        Call(cluster, 0, "SADD", "set", "member-1", "member-2");
        string backup = Path.Combine(Folder, "backup"), manifest = Path.Combine(backup, "nodes.json");
        Assert.Contains("has no complete backup", Tool("backup-check", backup).Output, StringComparison.Ordinal);
        Succeed("backup", cluster[0].Address, backup);
        cluster[0].Kill();
        Assert.Contains("is whole: 1 keys in 1 files", Succeed("backup-check", backup), StringComparison.Ordinal);

        string[] lines = File.ReadAllLines(manifest);
        File.WriteAllLines(manifest, lines.Select(static line => line.Replace("[0,16383]", "[5,16383]", StringComparison.Ordinal)));
        AssertFails("No file has the keys of the slots 0-4.");

        // As from redis-cli and a server without rdbchecksum: only the load finds that the set has a member twice.
        File.WriteAllLines(manifest, lines.Select(static line => line.Replace("checksum", "other", StringComparison.Ordinal)));
        string file = Directory.GetFiles(backup, "*.rdb").Single();
        byte[] dump = File.ReadAllBytes(file);
        dump[dump.AsSpan().IndexOf("-2"u8) + 1] = (byte)'1';
        File.WriteAllBytes(file, [.. dump[..^8], .. new byte[8]]);
        AssertFails("cannot be loaded");

        void AssertFails(string reason)
        {
            Outcome outcome = Tool("backup-check", backup);
            Assert.True(outcome.Code == 1 && outcome.Output.Contains(reason, StringComparison.Ordinal), outcome.ToString());
        }
    }

    private static IEnumerable<string[]> Commands(string text) => text.Split("; ").Select(static command => command.Split(' '));

    private static void Fill(ServerProcess[] nodes)
    {
        foreach (string[] command in Things.SelectMany(static thing => Commands(thing.Writes))) Call(nodes, 0, command);
        FillList(nodes, "large", megabytes: 2);
        Call(nodes, 0, "PEXPIREAT", "large", Deadline);
        Call(nodes, 1, "SET", "string", "of database 1");
        foreach (ServerProcess node in nodes) Call([node], 0, "FUNCTION", "LOAD", Library);
    }

    private static void Empty(ServerProcess[] nodes)
    {
        foreach (ServerProcess node in nodes)
            foreach (string[] command in Commands("FLUSHALL; FUNCTION FLUSH")) Call([node], 0, command);
        Patience.Until(() => nodes.All(static node => Call([node], 0, "FT._DEFINITIONS").Elements.Count == 0), "no definition is left");
    }

    private static IEnumerable<string> Keys(ServerProcess[] nodes, int database) => nodes
        .SelectMany(node => Call([node], database, "KEYS", "*").Elements).Select(static key => key.Text).Order(StringComparer.Ordinal);

    private static void AssertEveryTypeIsIn(ServerProcess[] nodes) => Assert.Equal(
        File.ReadLines(SourceTree.PathTo("src/data/Commands/DataTypes/DataTypes.cs"))
            .Count(static line => line.EndsWith("Type(),", StringComparison.Ordinal)),
        Keys(nodes, 0).Select(key => Call(nodes, 0, "TYPE", key).Text).Distinct().Count());

    /// <summary>An import takes only database 0, and no function libraries.</summary>
    private static string[] Describe(ServerProcess[] nodes, bool isImport)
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

using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Core;
using Hexad.Life;
using Hexad.RandomCalls;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>A restore that has one part of a shard in memory at a time gives the data of the whole.</summary>
[Trait("length", "long")]
public sealed class RestoreInPartsTests
{
    private const string PartBytes = "HEXAD_RESTORE_PART_BYTES", MaxBytes = "HEXAD_RESTORE_MAX_BYTES";
    private const string Library = "#!lua name=one\nredis.register_function('one', function() return 1 end)";

    [Theory]
    [InlineData(1, true)]
    [InlineData(3, false, Traits = ["stage", "soak"])]
    public void Random_writes_of_all_types_come_back_whole_and_by_pattern(ulong seed, bool isSingleShard) => Play(isSingleShard, shard =>
    {
        var random = new SeededRandom(seed);
        Func<string[]>[] sources = [.. Enumerable.Range(0, 12).Select(i => RandomWrites(random, isSingleShard ? $"{i}:" : $"{{{i}}}"))];
        void Write(int count) => shard.Send(Enumerable.Range(0, count).Select(_ => random.Pick(sources)()));
        Write(2000);
        shard.BeginBackup();
        Write(2000);
        string[] expected = shard.EndBackup();
        Assert.True(expected.Length > 50, $"{expected.Length} keys");

        Ambient.SetVariable(PartBytes, "8000");
        Write(500);
        shard.Restore("--cluster-pattern * --cluster-delete-keys");
        Assert.Equal(expected, shard.Contents());
        shard.Write("FLUSHALL");
        shard.Restore();
        Assert.Equal(expected, shard.Contents());
    });

    [Fact]
    public void Keys_that_depend_on_each_other_stay_together_when_all_others_are_apart() => Play(isSingleShard: true, static shard =>
    {
        shard.Write("TS.CREATE raw", "TS.CREATE sum", "TS.CREATERULE raw sum AGGREGATION sum 10", "TS.CREATE raw2", "TS.CREATE sum2",
            "TS.CREATERULE raw2 sum2 AGGREGATION sum 10", "RPUSH list 1 2", "MSET w1 9 w2 8 old a copied b moved c gone d gone2 e",
            "SADD s1 a", "SADD s2 b", "ZADD z1 1 a", "ZADD z2 2 a", "CMS.INITBYDIM c1 5 2", "CMS.INITBYDIM c2 5 2", "CMS.INCRBY c1 a 1",
            "TDIGEST.CREATE t1", "TDIGEST.ADD t1 1", "GEOADD geo 1 1 a", "PFADD p1 a", "XADD x 1-1 a b", "HSET doc:1 t z", "HSET tmp:1 t a",
            "FT.CREATE kept PREFIX 1 doc: SCHEMA t TEXT", "FT.CREATE dropped PREFIX 1 tmp: SCHEMA t TEXT", "SELECT 3", "SET flushed 1");
        string payload = Encoding.Latin1.GetString(shard.Send([["DUMP", "sum2"], ["DEL", "sum2"]])[0].Bytes);
        shard.BeginBackup();
        shard.Send([["RESTORE", "sum2", "0", payload], ["FUNCTION", "LOAD", Library]]);
        shard.Write("TS.MADD raw 1 1 raw2 1 2 raw 11 1 raw2 11 2", "SORT list BY w* GET w* STORE sorted", "SORT list DESC STORE reversed",
            "RENAME old new", "COPY copied copy DB 1", "MOVE moved 1", "DEL gone gone2", "SUNIONSTORE s s1 s2", "ZUNIONSTORE z 2 z1 z2",
            "CMS.MERGE c2 1 c1", "TDIGEST.MERGE t2 1 t1", "GEORADIUS geo 1 1 1 km STORE near", "PFMERGE p p1", "XGROUP CREATE x g 0",
            "MSETEX 3 e1 a e2 b e1 c NX EX 9999", "MSETNX n1 a n2 b", "JSON.MSET j1 $ 1 j2 $ 2", "FT.DROPINDEX dropped DD",
            "FT.SUGADD words a 1", "SWAPDB 1 2", "SELECT 3", "FLUSHDB", "SET later 1");
        string[] expected = shard.EndBackup();

        Ambient.SetVariable(PartBytes, "1");
        shard.Write("FLUSHALL", "FUNCTION FLUSH");
        Assert.Contains($"Restored {expected.Length} keys", shard.Restore());
        Assert.Equal(expected, shard.Contents());
        Assert.Equal(("1", "1 doc:1"), (shard.Ask("FCALL one 0"), shard.Ask("FT.SEARCH kept z NOCONTENT")));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false, Traits = ["stage", "soak"])]
    public void A_shard_that_does_not_fit_comes_back_in_parts(bool isInSnapshot) => Play(isSingleShard: true, shard =>
    {
        if (!isInSnapshot) shard.BeginBackup();
        shard.Fill();
        if (isInSnapshot) shard.BeginBackup();
        string[] expected = shard.EndBackup();
        shard.Write("FLUSHALL");
        Ambient.SetVariable(MaxBytes, $"{Shard.FilledBytes / 2}");
        Ambient.SetVariable(PartBytes, $"{2 * Shard.FilledBytes}");
        Assert.Contains("must be loaded together", shard.Restore(exitCode: 1));

        Ambient.SetVariable(PartBytes, $"{Shard.FilledBytes / 10}");
        shard.Restore();
        Assert.Equal(expected, shard.Contents());
    });

    [Fact]
    public void A_dump_is_not_divided_on_a_disk_with_little_room() => Play(isSingleShard: true, static shard =>
    {
        shard.BeginBackup();
        shard.Fill();
        string[] expected = shard.EndBackup();
        shard.Write("FLUSHALL");
        Ambient.SetVariable(PartBytes, $"{Shard.FilledBytes / 10}");
        Assert.Matches("is loaded whole.*Less than", shard.RestoreWithRoom(Shard.FilledBytes * 5 / 2));
        Assert.Equal(expected, shard.Contents());
    });

    [Fact]
    public void Joined_keys_that_do_not_fit_are_refused_first_with_a_command_that_works() => Play(isSingleShard: true, static shard =>
    {
        shard.Fill();
        shard.BeginBackup();
        shard.Send([["FUNCTION", "LOAD", Library], ["BITOP", "OR", "all", .. Shard.FilledKeys], ["SET", "alone", "1"]]);
        string[] expected = shard.EndBackup();
        shard.Write("FLUSHALL", "FUNCTION FLUSH");
        Ambient.SetVariable(MaxBytes, $"{Shard.FilledBytes / 2}");
        string refusal = shard.Restore(exitCode: 1);
        Assert.Contains("Nothing was changed", refusal);
        Assert.Equal(("0", ""), (shard.Ask("DBSIZE"), shard.Ask("FUNCTION LIST")));
        shard.Restore("--cluster-only-definitions");

        Ambient.SetVariable(MaxBytes, null);
        shard.Run(refusal.Split(" --cluster ")[^1].Trim());
        Assert.Equal(expected, shard.Contents());
    });

    [Fact]
    public void A_pattern_counts_and_mends_more_keys_than_its_lists_keep_in_memory() => Play(isSingleShard: true, static shard =>
    {
        static IEnumerable<string> Keys(int first, int count) => Enumerable.Range(first, count).Select(static i => $"key:{i:D200}");
        shard.BeginBackup();
        shard.Send(Keys(0, 600).Select(static key => (string[])["SET", key, "old"]));
        string[] expected = shard.EndBackup();
        shard.Send([["DEL", .. Keys(0, 100)], .. Keys(400, 600).Select(static key => (string[])["SET", key, "new"])]);
        Ambient.SetVariable(PartBytes, "100000");
        Assert.Matches("(?s) 100 are missing.* 200 differ.* 300 are equal.* 400 are not in the backup",
            shard.Restore("--cluster-pattern key:* --cluster-delete-keys"));
        Assert.Equal(expected, shard.Contents());
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Short_strings_of_a_slot_share_a_command_and_keep_their_values(bool isSingleShard) => Play(isSingleShard, shard =>
    {
        string[] values = ["", "7", "-70000", "007", "text", new('z', 900), new('z', 5000), "\0\xff\r\n"], deadline = ["EX", "9999"];
        shard.Send(Enumerable.Range(0, 800).Select(i =>
            (string[])["SET", $"{{{i % 10}}}{i}", values[i / 10 % values.Length], .. i % 97 == 0 ? deadline : []]));
        shard.BeginBackup();
        string[] expected = shard.EndBackup();
        Ambient.SetVariable(PartBytes, "50000");

        shard.Write("FLUSHALL");
        shard.Restore();
        Assert.Equal(expected, shard.Contents());
        Assert.InRange(shard.CallsOf("restore"), 100, 250);

        // One key that exists must not keep the others of its command out.
        shard.Write("FLUSHALL", "SET {1}41 newer", "RPUSH {2}42 newer");
        Assert.Contains("with 2 conflicts", shard.Restore("--cluster-keep-conflicts"));
        Assert.Equal(("newer", 2), (shard.Ask("GET {1}41"), expected.Except(shard.Contents()).Count()));
        shard.Send(Enumerable.Range(0, 800).Select(static i => (string[])["SET", $"{{{i % 10}}}{i}", "newer", "EX", "5000"]));
        shard.Restore("--cluster-exact");
        Assert.Equal(expected, shard.Contents());

        shard.Write("FLUSHALL");
        shard.AskAll("ACL SETUSER default -msetnx");
        shard.Restore();
        Assert.Equal(expected, shard.Contents());
    });

    [Fact]
    public void No_part_is_loaded_during_the_pause_even_for_conflicts_and_queues() => Play(isSingleShard: true, static shard =>
    {
        shard.Send(Enumerable.Range(0, 200).Select(static i => (string[])["HSET", $"bull:q:{i}", "data", new('a', 100)]));
        shard.Write("SET bull:q:id 199", "ZADD bull:q:delayed 1 1 2 150", "RPUSH queue:mail old", "SADD same a b", "SET lost 1");
        shard.BeginBackup();
        shard.EndBackup();
        shard.Write("FLUSHALL", "SET bull:q:id 1", "HSET bull:q:1 data new", "RPUSH queue:mail new", "SADD same b a");
        Ambient.SetVariable(PartBytes, "8000");

        List<string> requests = shard.RequestsOfRestore("--cluster-keep-conflicts --cluster-put-back tail");
        int pauseAt = requests.FindIndex(static it => it.Contains("\nPAUSE\r"));
        Assert.InRange(requests[..pauseAt].Count(static it => it.Contains("DUMP-SCAN")), 5, 500);
        Assert.DoesNotContain(requests[pauseAt..], static it => it.Contains("DUMP-SCAN"));
        Assert.Equal(("new old", "150", "200", "1"), (shard.Ask("LRANGE queue:mail 0 -1"), shard.Ask("ZRANGE bull:q:delayed 0 -1"),
            shard.Ask("GET bull:q:id"), shard.Ask("GET lost")));
        Assert.Equal("", shard.Ask("KEYS *conflict*same*"));
    });

    [Fact]
    public void The_parts_stay_the_same_when_the_free_memory_varies_a_little() => Assert.Single(
        Enumerable.Range(130, 100).Select(static megabytes => RestoreMemory.PartBytes(1L << 30, (long)megabytes << 20)).Distinct());

    private static void Play(bool isSingleShard, Action<Shard> test) =>
        ImportScene.Play(scene => test(new Shard(scene)), replicas: isSingleShard ? 2 : 0, isSingleShard);

    // Each prefix has few keys, so that calls meet each other's values and yet do not join all keys.
    private static Func<string[]> RandomWrites(SeededRandom random, string prefix)
    {
        var calls = new CallGenerator(random, new CallSettings { KeyPrefix = prefix, ExtremePercent = 0 });
        var series = new RandomSeries(random, SeriesTraits.All, prefix + "series");
        Func<string[]>[] modules =
        [
            new JsonCalls(random, prefix).NextWrite, new VectorCalls(random, prefix).NextWrite, new SketchWrites(random, prefix).NextWrite,
            series.NextChange, series.NextWrite,
        ];
        return () => random.Below(100) switch
        {
            0 => ["SELECT", $"{random.Below(2)}"],
            < 35 => random.Pick(modules)(),
            _ => calls.Next() is var call && call[0].StartsWith("FLUSH", StringComparison.OrdinalIgnoreCase) && random.Percent(95)
                ? ["PING"] : call,
        };
    }

    /// <summary>The cluster of a scene as one server, with a continuous backup.</summary>
    private sealed class Shard(ImportScene scene)
    {
        public const int FilledBytes = 16 << 20;
        public static readonly string[] FilledKeys = [.. Enumerable.Range(0, 200).Select(static i => $"filled{i}")];

        private readonly HistoryFolder _history = new($"{scene.Folder}/history");
        private ITool? _backup;

        public string Ask(string command) => ImportScene.Ask(scene.Cluster, command);

        public string[] AskAll(string command) => Array.ConvertAll(scene.Nodes, node => ImportScene.Ask(node.Endpoint, command));

        /// <summary>The sum over the primaries.</summary>
        public long CallsOf(string command) => AskAll("INFO replication commandstats").Where(static info => info.Contains("role:master"))
            .Sum(info => long.Parse("0" + Regex.Match(info, $@"cmdstat_{command}:calls=(\d+)").Groups[1].Value));

        /// <summary>Also those to its temporary servers.</summary>
        public List<string> RequestsOfRestore(string options)
        {
            List<string> requests = [];
            var tool = (VirtualTool)scene.Start($"restore {scene.Nodes[0]} {_history.Root} --cluster-until latest {options}");
            tool.BeforeSend = (_, request) => requests.Add(Encoding.Latin1.GetString(request));
            ImportScene.Finish(tool);
            return requests;
        }

        public List<Reply> Send(IEnumerable<string[]> commands)
        {
            using var connection = Connection.Open(scene.Cluster);
            List<Reply> replies = [];
            foreach (string[][] batch in commands.Chunk(50))
            {
                foreach (string[] command in batch) connection.Write(Array.ConvertAll(command, Encoding.Latin1.GetBytes));
                connection.Flush();
                replies.AddRange(batch.Select(_ => connection.Read()));
            }

            return replies;
        }

        public void Write(params string[] commands) =>
            Assert.All(Send(commands.Select(static it => it.Split(' '))), static reply => Assert.False(reply.IsError, reply.Text));

        public void Fill() =>
            Send([["MSET", .. FilledKeys.SelectMany(static key => (string[])[key, key.PadRight(FilledBytes / FilledKeys.Length)])]]);

        public void BeginBackup()
        {
            _backup = scene.Start($"backup {scene.Nodes[0]} {_history.Root} --cluster-continuous");
            scene.Until(() => Files.Exists($"{_history.Root}/history.txt") && _history.ReadIndex().Spans is [{ Snapshots: [_, ..] }]);
        }

        /// <summary>Returns the contents that the backup ends with.</summary>
        public string[] EndBackup()
        {
            long nowMs = Ambient.UnixMs;
            // An idle backup rarely records its progress.
            scene.Until(() => Ask("SET probe 1") == "OK" && _history.ReadIndex().Spans[0].Last > nowMs + 1000);
            _backup!.Kill();
            Assert.True(_backup.WaitForExit(10_000));
            return Contents();
        }

        public string Restore(string options = "", int exitCode = 0) =>
            Run($"restore {scene.Nodes[0]} {_history.Root} --cluster-until latest {options}".Trim(), exitCode);

        public string RestoreWithRoom(long freeBytes)
        {
            scene.World.Desk.Disk.CapacityBytes = scene.World.Desk.Disk.UsedBytes + freeBytes;
            return ImportScene.Finish(scene.Start($"restore {scene.Nodes[0]} {_history.Root} --cluster-until latest"));
        }

        public string Run(string command, int exitCode = 0)
        {
            string output = ImportScene.Finish(scene.Start(command), exitCode);
            Assert.DoesNotContain("is loaded whole", output);
            return output;
        }

        /// <summary>A line for each key, with its deadline and the digest of its value.</summary>
        public string[] Contents()
        {
            List<string> lines = [];
            foreach (Machine node in scene.Nodes.Where(static it => ImportScene.Ask(it.Endpoint, "ROLE").Split(' ')[0] == "master"))
            {
                using var connection = Connection.Open(node.Endpoint);
                foreach (int database in InfoText.Databases(connection.Call("INFO", "keyspace").Text))
                {
                    connection.Call("SELECT", $"{database}");
                    foreach (string key in connection.Call("KEYS", "*").Elements.Select(static it => it.Text))
                    {
                        string digest = connection.Call("DEBUG", "DIGEST-VALUE", key).Elements[0].Text;
                        lines.Add($"{database} {key} {connection.Call("PEXPIRETIME", key).Integer} {digest}");
                    }
                }
            }

            return [.. lines.Order(StringComparer.Ordinal)];
        }
    }
}

using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Persistence.Rdb;
using Hexad.Searching;
using Xunit;
using static Hexad.Engine.Tests.Searching.SearchReplies;

namespace Hexad.Engine.Tests.Searching;

/// <summary>Definitions and indexes in dumps, logs and streams.</summary>
public sealed class StoredSearchTests
{
    private const string Definitions = Create + "; FT.ALIASADD a i; FT.SYNUPDATE i 1 crimson red; FT.DICTADD w a b; "
        + "FT.CREATE all PREFIX 2 p q LANGUAGE german LANGUAGE_FIELD l SCORE 0.5 SCORE_FIELD s PAYLOAD_FIELD y NOFREQS TEMPORARY 9999 "
        + "STOPWORDS 2 der die SCHEMA t AS text TEXT WEIGHT 2 NOSTEM PHONETIC dm:en WITHSUFFIXTRIE SORTABLE UNF "
        + "g TAG SEPARATOR | CASESENSITIVE INDEXEMPTY INDEXMISSING n NUMERIC SORTABLE NOINDEX e GEO "
        + "f VECTOR FLAT 6 TYPE FLOAT64 DIM 3 DISTANCE_METRIC IP "
        + "h VECTOR HNSW 10 TYPE FLOAT16 DIM 4 DISTANCE_METRIC COSINE M 7 EF_RUNTIME 9";

    private readonly Family _family = new();

    [Theory]
    [InlineData(false, true, "SAVE")]
    [InlineData(false, true, "CONFIG SET search-save-indexes no; SAVE")]
    [InlineData(true, true, "PING")]
    [InlineData(true, true, "BGREWRITEAOF")]
    [InlineData(true, false, "BGREWRITEAOF")]
    public void A_restart_keeps_definitions_and_documents(bool hasLog, bool hasPreamble, string save)
    {
        NetHost host = _family.Add(7001, options => (options.AppendOnly, options.AppendRdbPreamble) = (hasLog, hasPreamble));
        _family.Net.Run(200);
        Run(host, $"{Definitions}; HSET d1 t red; HSET d2 t red; HSET d3 t red; {save}");
        _family.Net.Run(500);
        if (hasLog) Run(host, "DEL d1; HSET d2 t blue; HSET d4 t red; FT.ALTER i SCHEMA ADD u TAG; FT.DROPINDEX all");
        string before = StateOf(host);
        _family.Reboot(host, orderly: false);
        _family.Net.Run(200);
        Assert.Equal(before, StateOf(host));
    }

    [Theory]
    [InlineData("weight NUMERIC")]
    [InlineData("sortable TAG")]
    [InlineData("as TAG")]
    [InlineData("sortable AS as TAG")]
    [InlineData("weight AS as NUMERIC")]
    [InlineData("u TEXT WEIGHT inf")]
    public void A_field_that_is_accepted_does_not_keep_a_dump_from_loading(string field)
    {
        NetHost host = _family.Add(7001);
        Run(host, $"FT.CREATE i SCHEMA t TEXT; FT.ALTER i SCHEMA ADD {field}");
        string before = Run(host, "SAVE; FT._DEFINITIONS");
        _family.Reboot(host, orderly: false);
        Assert.Equal(before, Run(host, "FT._DEFINITIONS"));
    }

    [Fact]
    public void A_saved_index_is_loaded_and_loses_what_was_written_during_the_save()
    {
        NetHost host = _family.Add(7001);
        Run(host, Create);
        for (int i = 0; i < 300; i++) Run(host, $"HSET d{i} t red n {i}");
        string digest = host.Node.Search.Indexes["i"].Index.Digest();
        Run(host, "CONFIG SET rdb-key-save-delay 1000; BGSAVE; DEL d1; HSET d2 t blue; HSET dx t red; HSET dy t red");
        _family.Net.Run(1000);
        host.InterruptsAtEachChance = true;
        _family.Reboot(host, orderly: false);
        LiveIndex live = host.Node.Search.Indexes["i"];
        Assert.True(!live.IsComplete && live.Index.Documents.Count >= 299);
        Assert.Equal("300", Run(host, "FT.SEARCH i red LIMIT 0 0"));
        Assert.Equal(digest, live.Index.Digest());
    }

    [Theory]
    [InlineData("disabled")]
    [InlineData("swapdb")]
    public void A_replica_has_the_indexes_of_its_primary_and_no_others(string load)
    {
        NetHost primary = _family.Add(7001), replica = _family.Add(7002);
        Run(primary, $"{Definitions}; HSET d1 t red; HSET p1 t rot");
        Run(replica, $"CONFIG SET repl-diskless-load {load}; {Create}; FT.CREATE own SCHEMA t TEXT; HSET d9 t red");
        _family.Follow(replica, primary);
        foreach (string change in (string[])["PING", "HSET d2 t red; FT.DROPINDEX all DD; FT.DICTDEL w a", "FT.ALIASDEL a", "FLUSHALL"])
        {
            Run(primary, change);
            _family.Net.Run(20);
            Assert.Equal(StateOf(primary), StateOf(replica));
        }
    }

    [Theory]
    [InlineData("functions,json", Create, "search")]
    [InlineData("functions,json,search", "FT.CREATE i UNICODEWORDS SCHEMA t TEXT", "unicode-words")]
    public void An_older_replica_stops_new_definitions_and_is_refused_if_there_are_some(string features, string create, string lacked)
    {
        NetHost host = _family.Add(7001, static options => options.DisklessSyncDelaySeconds = 0);
        NetClient first = Older();
        Assert.Contains($"without the feature '{lacked}'", Run(host, create));
        first.Leave();
        Assert.Equal("OK", Run(host, create));
        Assert.True(Older().IsClosed);

        NetClient Older()
        {
            NetClient replica = host.Connect();
            replica.Run("REPLCONF capa hexad capa eof capa features=" + features);
            replica.Run("PSYNC ? -1");
            _family.Net.Run(500);
            return replica;
        }
    }

    // RediSearch 8.0.2 has saved the file after the same commands.
    [Fact]
    public void A_dump_of_Redis_loads_with_its_indexes()
    {
        NetHost loaded = _family.Add(7001), made = _family.Add(7002);
        using Stream file = GetType().Assembly.GetManifestResourceStream("search-8.0.2.rdb")!;
        file.ReadExactly(loaded.Disk["dump.rdb"] = new byte[file.Length]);
        _family.Reboot(loaded, orderly: false);
        Run(made, $"{Definitions}; HSET d1 t red");
        Assert.Equal(StateOf(made), StateOf(loaded));
    }

    [Theory]
    [InlineData("ON JSON SCHEMA $.a[*] AS a TAG $.s AS s GEOSHAPE FLAT $.r AS r GEOSHAPE", 23)]
    [InlineData("INDEXALL ENABLE SCHEMA n NUMERIC", 24)]
    [InlineData("SCHEMA v VECTOR SVS-VAMANA 10 TYPE FLOAT32 DIM 8 DISTANCE_METRIC L2 COMPRESSION LeanVec4x8 REDUCE 4", 25)]
    public void The_format_of_Redis_holds_all_definitions_and_damage_is_no_crash(string more, int version)
    {
        NetHost host = _family.Add(7001);
        Assert.Equal("OK", Run(host, $"{Definitions}; FT.CREATE more {more}"));
        Catalog catalog = host.Node.Search.Definitions.Current;
        List<SearchRecord> records = [.. RedisIndexWriter.Records(catalog)];
        List<CatalogEntry> read = [];
        Assert.All(records, record => Assert.Null(RedisIndexReader.Read(record, read)));
        Assert.Equal((version, catalog.Digest), (records[0].Module.Version, Catalog.Empty.Merge(read).Digest));
        for (int i = 3; i < records[0].Body.Length; i++)
        {
            byte[] damaged = [.. records[0].Body];
            damaged[i] ^= (byte)(1 << i % 8);
            RedisIndexReader.Read(records[0] with { Body = damaged }, read);
            Assert.NotNull(RedisIndexReader.Read(records[0] with { Body = damaged[..i] }, read));
        }
    }

    [Theory]
    [InlineData(26)]
    [InlineData(27)]
    public void A_definition_from_a_slot_migration_of_Redis_is_restored(int version)
    {
        TaggedWriter index = new TaggedWriter().Text("i").Number(0x8053).Number(1).Text("v");
        foreach (int number in (int[])[0, 0x10, 0, -1, 8, 2, 1, 0, 0, 2, 0, 0, 5, 100, 20]) index.Number(number);
        index.Double(0.5);
        if (version == 27) index.Flag(true);
        index.Text("HASH").Number(1).Text("d").Number(0).Number(0).Number(0).Number(0).Double(1).Number(0).Number(0).Number(0).Number(0);
        NetHost host = _family.Add(7001);
        Assert.Equal("+OK\r\n", host.Connect().Call("FT._RESTOREIFNX", "SCHEMA", $"{version}", Encoding.Latin1.GetString(index.ToArray())));
        Assert.EndsWith("DIM 2 DISTANCE_METRIC L2 M 5 EF_CONSTRUCTION 100 EF_RUNTIME 20 EPSILON 0.5", Run(host, "FT._DEFINITIONS"));
    }

    // The values of a vector field in the order in which each release saves them. A number with a point is a double.
    [Theory]
    [InlineData(23, "8 0 0 2 1 0 1024 1024", "FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC IP")]
    [InlineData(23, "4 2 1 0 3 2 2 1 1024 5 100 20", "TYPE FLOAT16 DIM 2 DISTANCE_METRIC COSINE M 5 EF_CONSTRUCTION 100 EF_RUNTIME 20")]
    [InlineData(25, "2 0 5 2 0 0", "FLAT 6 TYPE UINT8 DIM 2 DISTANCE_METRIC L2")]
    [InlineData(25, "8 2 1 0 0 2 0 0 5 100 20 0.0", "M 5 EF_CONSTRUCTION 100 EF_RUNTIME 20 EPSILON 0.01")]
    [InlineData(26, "32 2 3 0 0 8 0 0 0 32 200 0 0 0.0", "GRAPH_MAX_DEGREE 32 CONSTRUCTION_WINDOW_SIZE 200 SEARCH_WINDOW_SIZE 10")]
    [InlineData(27, "32 2 3 10240 0 8 0 0 67588 40 90 4 7 0.5", "7 EPSILON 0.5 COMPRESSION LeanVec4x8 TRAINING_THRESHOLD 10240 REDUCE 4")]
    [InlineData(27, "8 2 1 0 0 2 0 0 5 100 20 0.5 1", "M 5 EF_CONSTRUCTION 100 EF_RUNTIME 20 EPSILON 0.5")]
    public void Each_version_of_the_format_of_Redis_is_read(int version, string vector, string expected)
    {
        TaggedWriter record = new TaggedWriter().Number(1).Number(1).Text("i").Number(0x8053).Number(1).Text("v");
        foreach (string value in ("0 16 0 -1 " + vector).Split(' '))
            _ = value.Contains('.') ? record.Double(double.Parse(value)) : record.Number(long.Parse(value));
        record.Text("HASH").Number(1).Text("d").Number(0).Number(0).Number(0).Number(0).Double(1).Number(0);
        if (version > 23) record.Flag(false);
        byte[] body = record.Number(0).Number(1).Text("alias").ToArray();
        List<CatalogEntry> read = [];
        Assert.Null(RedisIndexReader.Read(new SearchRecord(ModuleId.Of(SearchRecord.Indexes, version), body), read));
        Assert.Equal(["i", "alias"], read.Select(static entry => entry.Name));
        Assert.Contains(expected, string.Join(' ', read[0].Definition!.ToArguments().Select(Encoding.ASCII.GetString)));
    }

    private string StateOf(NetHost host) =>
        $"{Run(host, "FT._DEFINITIONS")} {Run(host, "FT.SEARCH a crimson WITHSCORES")} {Run(host, "DBSIZE")}";

    private string Run(NetHost host, string lines)
    {
        string[] replies = [.. lines.Split("; ").Select(line => Flat(_family.Run(host, line)))];
        Assert.DoesNotContain(replies[..^1], static reply => reply.StartsWith('-'));
        return replies[^1];
    }
}

using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Xunit;
using static Hexad.Engine.Tests.Searching.SearchReplies;

namespace Hexad.Engine.Tests.Searching;

public sealed class BacklogTests
{
    [Fact]
    public void A_large_document_is_indexed_in_the_background_without_a_query()
    {
        var family = new Family();
        NetHost host = family.Add(7001);
        family.Run(host, "FT.CREATE i SCHEMA t TEXT");
        family.Run(host, $"HSET k t red{new string('.', 300_000)}fox");
        Assert.True(host.Node.Search.Indexes["i"].Index.HasBacklog);
        family.Net.Run(300);
        Assert.False(host.Node.Search.Indexes["i"].Index.HasBacklog);
        Assert.Equal("1 k", Flat(family.Run(host, "FT.SEARCH i fox NOCONTENT")));
    }

    [Fact]
    public void A_large_document_leaves_an_index_whose_build_waits_for_memory()
    {
        var family = new Family();
        NetHost host = family.Add(7001);
        for (int i = 0; i < 500; i++) family.Run(host, $"HSET d{i} t red");
        host.InterruptsAtEachChance = true;
        string[] lines = [Create, $"HSET dx t red{new string('.', 300_000)}fox", "CONFIG SET maxmemory 1", "DEL dx"];
        foreach (string line in lines) family.Run(host, line);
        family.Net.Run(300);
        Assert.True(host.Node.Search.Indexes["i"] is { IsNewBuild: true, Index.HasBacklog: false });
    }

    [Fact]
    public void A_transaction_indexes_only_some_of_its_documents_at_once_and_a_search_waits_for_the_rest()
    {
        NetHost host = new Family().Add(7001);
        NetClient client = host.Connect();
        client.Run(Create);
        host.InterruptsAtEachChance = true;
        client.Run("MULTI");
        for (int i = 0; i < 20; i++) client.Run($"HSET d{i} t red{new string('.', 20_000)}");
        client.Run("EXEC");
        Assert.InRange(host.Node.Search.Indexes["i"].Index.Words.CountOf(0), 1, 10);
        host.InterruptsAtEachChance = false;
        Assert.Equal("20", Flat(client.Run("FT.SEARCH i red LIMIT 0 0")));
    }

    [Theory]
    [InlineData("FT.SEARCH i red LIMIT 0 0", "6", false, 20_000)]
    [InlineData("FT.SEARCH i red NOCONTENT SORTBY n", "6 d0 d1 d2 d3 d4 d5", false, 20_000)]
    [InlineData("FT.SEARCH i red NOCONTENT SORTBY n", "6 d0 d1 d2 d3 d4 d5", false, 70_000)]
    [InlineData("FT.SEARCH i red NOCONTENT SORTBY n", "6 d0 d1 d2 d3 d4 d5", true, 20_000)]
    [InlineData("FT.AGGREGATE i red LOAD 1 t GROUPBY 0 REDUCE COUNT 0 AS c", "1 c 6", false, 20_000)]
    [InlineData("FT.AGGREGATE i red LOAD 1 t GROUPBY 0 REDUCE COUNT 0 AS c", "1 c 6", true, 70_000)]
    public void A_query_finds_documents_that_match_in_all_versions_while_writes_outrun_the_index(
        string query, string expected, bool deletes, int bytes)
    {
        var family = new Family();
        NetHost host = family.Add(7001);
        NetClient writer = host.Connect(), reader = host.Connect();
        writer.Run("FT.CREATE i SCHEMA t TEXT n NUMERIC");
        host.InterruptsAtEachChance = true;
        Rewrite(0);
        reader.Send(Encoding.ASCII.GetBytes($"{query}\r\n"));
        string reply = "";
        for (int version = 1; version < 200 && (reply = reader.Read()).Length == 0; version++)
        {
            Rewrite(version);
            host.Step(() => host.Node.Tick(family.Net.Time));
        }

        Assert.Equal(expected, Flat(reply));

        void Rewrite(int version)
        {
            IEnumerable<string> writes = Enumerable.Range(0, 6)
                .Select(i => $"{(deletes ? $"DEL d{i}\r\n" : "")}*6\r\n{Bulk("HSET", $"d{i}", "n", $"{i}", "t", Text(version))}");
            writer.Send(Encoding.ASCII.GetBytes($"MULTI\r\n{string.Concat(writes)}EXEC\r\n"));
        }

        string Text(int version) => $"red{new string('.', bytes)}v{version}";

        static string Bulk(params string[] words) => string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n"));
    }

    [Fact]
    public void Only_the_writer_waits_for_an_index_that_is_far_behind()
    {
        var family = new Family();
        NetHost host = family.Add(7001);
        NetClient writer = host.Connect(), other = host.Connect();
        writer.Run(Create);
        host.InterruptsAtEachChance = true;
        string[] lines = [$"HSET d0 t {new string('.', 9 << 20)}", "MULTI", "COPY d0 d1", "COPY d0 d2", "COPY d0 d3", "COPY d0 d4"];
        foreach (string line in lines) writer.Call(line.Split(' '));
        writer.Send("EXEC\r\n"u8.ToArray());
        Assert.NotNull(writer.Session.WaitsWhile);
        other.Send("HSET d5 t red\r\n"u8.ToArray());
        Assert.Null(other.Session.WaitsWhile);
        writer.Send("SET done 1\r\n"u8.ToArray());
        Assert.NotEqual(-1, family.Net.RunUntil(() => other.Run("EXISTS done") == ":1\r\n", 1000));
        Assert.False(host.Node.Search.Indexes["i"].Index.IsFarBehind);
    }

    [Theory]
    [InlineData(1000, 20)]
    [InlineData(8, 9000)]
    public void Half_the_memory_keeps_about_half_the_documents(int count, int words)
    {
        var family = new Family();
        NetHost host = family.Add(7001);
        family.Run(host, "FT.CREATE i SCHEMA t TEXT NOSTEM");
        long empty = host.Node.Serving.Eviction.UsedBytes;
        for (int i = 0; i < count; i++)
            family.Run(host, $"HSET d{i} t {string.Join(',', Enumerable.Range(0, words).Select(word => $"w{i}x{word}"))}");
        family.Net.Run(300);
        long half = (empty + host.Node.Serving.Eviction.UsedBytes) / 2;
        family.Run(host, $"CONFIG SET maxmemory-policy allkeys-random maxmemory {half}");
        family.Net.Run(300);
        Assert.Equal("OK", Flat(family.Run(host, "SET k v")));
        Assert.InRange(int.Parse(Flat(family.Run(host, Count)), CultureInfo.InvariantCulture), count / 4, count * 3 / 4);
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Search.Shapes;
using Xunit;

namespace Hexad.Search.Tests;

/// <summary>Input that would take seconds or minutes in one step gets an error, and similar input that is cheap does not.</summary>
public sealed class CostlyInputTests
{
    [Fact]
    public void A_shape_whose_edges_all_lie_side_by_side_is_refused()
    {
        using var keys = new IndexedKeys("SCHEMA s GEOSHAPE FLAT");
        keys.Write("HSET", "slanted", "s", Comb(2000, 100_000));
        Assert.Contains($"{EdgePairs.Max} pairs", keys.Index.Failures.LastError, StringComparison.Ordinal);
        keys.Write("HSET", "upright", "s", Comb(2000, 0));
        Assert.Equal("upright", keys.Find("*"));
    }

    [Fact]
    public void Two_shapes_whose_edges_lie_side_by_side_are_not_compared()
    {
        using var keys = new IndexedKeys("SCHEMA s GEOSHAPE FLAT");
        keys.Write("HSET", "k", "s", Comb(500, 100_000));
        string steps = string.Join(',', Enumerable.Range(0, 10_000).Select(static i => $"{60_000 + i} {10 + i}"));
        byte[] shape = Encoding.ASCII.GetBytes($"POLYGON(({steps},80000 10,60000 10))");
        Assert.Null(SearchRequest.Parse(keys.Index.Definition, keys.Settings,
            [[.. "@s:[INTERSECTS $p]"u8], .. IndexedKeys.Arguments("PARAMS 2 p"), shape], out SearchRequest? request));
        Assert.Contains("too many edges", keys.ErrorOf(request!), StringComparison.Ordinal);
    }

    [Fact]
    public void A_long_wildcard_is_not_compared_with_a_huge_term()
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT");
        keys.Write("HSET", "k", "t", new string('a', 300_000));
        Assert.Contains("too long", keys.ErrorOf(keys.Request($"w'*{new string('a', 250)}b'")), StringComparison.Ordinal);
        Assert.Equal("k", keys.Find("w'*a?a'"));
    }

    [Fact]
    public void One_result_is_summarized_only_up_to_a_limit()
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT");
        keys.Write("HSET", "k", "t", "cat " + new string('a', 1 << 20));
        string names = string.Concat(Enumerable.Range(0, 17).Select(static i => $" t AS t{i}"));
        Assert.Contains("to highlight", keys.ErrorOf(keys.Request("cat", "SUMMARIZE RETURN 51" + names)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_path_that_takes_too_much_work_is_an_error_and_not_a_missing_field()
    {
        using var keys = new IndexedKeys("ON JSON SCHEMA $.t AS t TEXT");
        keys.Write("JSON.SET", "k", "$", "{\"a\":" + new string('[', 100) + new string(']', 100) + "}");
        Assert.Equal(DocumentReader.TooMuchWork, keys.ErrorOf(keys.Request("*", "RETURN 1 $..*..*..*..*..*")));
    }

    [Fact]
    public void Numbers_count_towards_the_size_of_a_document()
    {
        // Each of 64 fields reads the whole array.
        using var keys = new IndexedKeys("ON JSON SCHEMA" + string.Concat(Enumerable.Range(0, 64).Select(i => $" $ AS n{i} NUMERIC")));
        keys.Write("JSON.SET", "over", "$", $"[{string.Join(',', new int[SearchLimits.DocumentBytes / sizeof(double) / 64 + 1])}]");
        keys.Write("JSON.SET", "within", "$", "[0,1]");
        Assert.Contains("bytes of text, tags and numbers", keys.Index.Failures.LastError, StringComparison.Ordinal);
        Assert.Equal("within", keys.Find("@n63:[0 0]"));
    }

    [Fact]
    public void Patterns_keep_only_so_many_matches_in_one_step()
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT");
        keys.Settings.MaxHits = 100;
        string words = string.Join(' ', Enumerable.Range(0, 100).Select(static i => $"ab{i}"));
        foreach (string key in (string[])["j", "k"]) keys.Write("HSET", key, "t", words);
        Assert.Contains("too many words", keys.ErrorOf(keys.Request("ab*")), StringComparison.Ordinal);
        Assert.Equal("j k", keys.Find("ab1*"));
    }

    [Theory]
    [InlineData(100 * DocumentReader.BytesPerField - 1, 0)]
    [InlineData(100 * DocumentReader.BytesPerField + 109, 10)]
    [InlineData(100 * DocumentReader.BytesPerField + 1000, 100)]
    public void A_hash_is_loaded_only_up_to_a_limit(long maxBytes, int loaded)
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT");
        keys.Write(["HSET", "k", .. Enumerable.Range(0, 200).Select(static i => $"f{i:0000}")]);
        List<(byte[] Name, byte[] Value)> fields = [];
        Assert.True(keys.Index.Reader.Open("k"u8));
        Assert.Equal((loaded == 100, loaded), (keys.Index.Reader.LoadAll(fields, dialect: 2, expands: false, maxBytes), fields.Count));
    }

    private static string Comb(int teeth, int slant) =>
        $"POLYGON((0 -1,{string.Concat(Enumerable.Range(0, teeth).Select(i => $"{i} 0,{i + slant} 100000,"))}"
        + $"{teeth} 0,{teeth} -1,0 -1))";
}

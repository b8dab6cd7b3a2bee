using System;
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

    private static string Comb(int teeth, int slant) =>
        $"POLYGON((0 -1,{string.Concat(Enumerable.Range(0, teeth).Select(i => $"{i} 0,{i + slant} 100000,"))}"
        + $"{teeth} 0,{teeth} -1,0 -1))";
}

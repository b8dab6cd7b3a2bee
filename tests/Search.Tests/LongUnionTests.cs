using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Structures;
using Xunit;

namespace Hexad.Search.Tests;

/// <summary>A long union costs what its members cost, and finds what short unions of them find.</summary>
public sealed class LongUnionTests : IDisposable
{
    private const string Tag = "@id:{a#}", Word = "w#x", Number = "@n:[# #]", Pair = "(@id:{a#} w#x)";

    private readonly IndexedKeys _keys = new("SCHEMA id TAG g TAG t TEXT n NUMERIC");

    public void Dispose() => _keys.Dispose();

    [Fact]
    public void A_long_union_costs_in_proportion_to_its_length()
    {
        Fill(12_000);
        int[] ids = [.. Enumerable.Range(0, 3000).Select(static i => 4 * i)];
        Func<int[], string>[] unions =
            [Tags, static part => Union(Word, part), static part => Union(Number, part), static part => Union(Pair, part)];
        foreach (Func<int[], string> union in unions)
        {
            foreach (string options in (string[])["", "SCORER TFIDF"])
                Assert.InRange(UnitsOf(union(ids), options), 1, 2 * 10 * UnitsOf(union(ids[..300]), options));
        }
    }

    [Theory]
    [InlineData("-" + Tag)]
    [InlineData("~" + Word)]
    public void Many_negated_or_optional_clauses_cost_in_proportion_to_their_number(string member)
    {
        Fill(6000);
        int[] ids = [.. Enumerable.Range(0, 3000).Select(static i => 2 * i)];
        Assert.InRange(UnitsOf(All(ids), ""), 1, 2 * 10 * UnitsOf(All(ids[..300]), ""));

        string All(int[] part) => Union(member, part).Replace('|', ' ');
    }

    [Theory]
    [InlineData(Tag, "#", "")]
    [InlineData(Tag, "#", "SCORER DISMAX")]
    [InlineData(Tag, "-# @g:{g1}", "")]
    [InlineData(Tag, "#", "INKEYS 3 k0 k1 k4197")]
    [InlineData(Word, "~# @g:{g1}", "")]
    [InlineData(Word, "all #", "SLOP 0")]
    [InlineData(Number, "# @g:{g1}", "")]
    [InlineData(Pair, "#", "")]
    public void A_long_union_ranks_as_short_ones_do(string member, string query, string options)
    {
        Fill(4200);
        int[] ids = [.. Enumerable.Range(0, 600).Select(static i => 7 * i + 4).Reverse()];
        // A weight keeps a group from being merged into its neighbour.
        string parts = string.Join('|', ids.Chunk(25).Select(part => $"(({Union(member, part)})=>{{$weight: 2}})"));
        options += " WITHSCORES NOCONTENT LIMIT 0 10000";
        string reply = _keys.Reply(query.Replace("#", $"({parts})", StringComparison.Ordinal), options);
        Assert.Contains(" k", reply, StringComparison.Ordinal);
        string whole = $"(({Union(member, ids)})=>{{$weight: 2}})";
        Assert.Equal(reply, _keys.Reply(query.Replace("#", whole, StringComparison.Ordinal), options));
    }

    [Theory]
    [InlineData(Tag)]
    [InlineData(Number)]
    public void Writes_between_the_steps_hide_no_match_and_leave_no_false_one(string member)
    {
        Fill(4200);
        int[] ids = [.. Enumerable.Range(0, 100).Select(static i => 42 * i).Reverse()];
        int writes = 0;
        SearchPart found = _keys.Search(_keys.Request(Union(member, ids), "NOCONTENT LIMIT 0 10000"),
            betweenSteps: () => _keys.Write("HSET", $"k{ids[0]}", "id", $"other{++writes}", "n", $"-{writes}"));
        Assert.Equal(ids[1..].Select(static id => $"k{id}").Order(StringComparer.Ordinal),
            IndexedKeys.KeysOf(found).Order(StringComparer.Ordinal));
    }

    private static string Tags(IEnumerable<int> ids) => $"@id:{{{Union("a#", ids)}}}";

    private static string Union(string member, IEnumerable<int> ids) =>
        string.Join('|', ids.Select(id => member.Replace("#", $"{id}", StringComparison.Ordinal)));

    private void Fill(int count)
    {
        for (int i = 0; i < count; i++) _keys.Write("HSET", $"k{i}", "id", $"a{i}", "g", $"g{i % 5}", "t", $"all w{i}x", "n", $"{i}");
    }

    // The least power of two of units in which the query ends.
    private int UnitsOf(string query, string options)
    {
        SearchRequest request = _keys.Request(query, options + " NOCONTENT");
        for (int units = 64; ; units *= 2)
        {
            using var run = new SearchRun(_keys.Index, request, SearchScope.All, null);
            var budget = new SliceBudget(units);
            if (!run.Step(ref budget)) continue;
            Assert.Null(run.Error);
            return units;
        }
    }
}

using System;
using System.Linq;
using Hexad.Core;
using Hexad.Search.Aggregation;
using Hexad.Structures;
using Xunit;

namespace Hexad.Search.Tests;

public sealed class AggregateRunTests : IDisposable
{
    private const int Documents = 700;

    private readonly IndexedKeys _keys = new("SCHEMA t TAG c TAG SORTABLE n NUMERIC");

    public AggregateRunTests()
    {
        var random = new SeededRandom(1);
        for (int i = 0; i < Documents; i++)
        {
            string frame = new('x', random.Below(10));
            _keys.Write("HSET", $"d{i}", "t", "open", i % 7 == 0 ? "a" : "c", $"{frame}{random.Below(9)}{frame}",
                i % 5 == 0 ? "b" : "n", $"{random.Below(300) - 9}");
        }
    }

    [Theory]
    [InlineData("0"), InlineData("1 @c"), InlineData("1 @n")]
    public void Groups_are_the_same_by_columns_and_by_rows_and_packed_or_not(string keys)
    {
        string steps = $"GROUPBY {keys} REDUCE COUNT 0 REDUCE AVG 1 n REDUCE MAX 1 n REDUCE QUANTILE 2 n 0.3";
        Assert.Equal(Run($"* FILTER 1 {steps}", isAlone: false), Run($"* {steps}", isAlone: true));
    }

    [Theory]
    [InlineData("LOAD 1 __key"), InlineData("LOAD 1 __key SORTBY 1 @c"), InlineData("LOAD 1 __key SORTBY 4 @n DESC @c ASC")]
    [InlineData("LOAD 2 __key t SORTBY 2 @t DESC"), InlineData("GROUPBY 2 @c @n REDUCE COUNT 0")]
    [InlineData("FILTER exists(@c) APPLY format('a-long-common-start-%s',@c) AS x GROUPBY 1 @x REDUCE COUNT 0")]
    public void Sorting_all_rows_gives_the_order_of_keeping_the_first_ones(string steps)
    {
        foreach ((int offset, bool isAlone) in ((int, bool)[])[(0, true), (0, false), (37, true), (Documents + 1, false)])
        {
            Assert.Equal(Run($"* {steps} LIMIT {offset} {2 * Documents}", isAlone),
                Run($"* {steps} LIMIT {offset} {int.MaxValue}", isAlone));
        }
    }

    [Fact]
    public void A_document_that_stops_matching_between_slices_is_not_loaded_and_the_others_come_once()
    {
        int last = Documents;
        string[] lines = Run("@t:{open} LOAD 2 __key t", isAlone: true, () =>
            _keys.Write("HSET", $"d{last = Math.Max(600, last - 1)}", "t", "secret")).Split(' ');
        Assert.DoesNotContain("secret", lines);
        Assert.Equal(Enumerable.Range(0, 600).Select(static i => $"d{i}"), lines.Where(static line => line is ['d', ..]));
    }

    [Fact]
    public void A_key_that_is_deleted_and_written_again_between_slices_does_not_come_twice()
    {
        for (int i = 600; i < Documents; i++) _keys.Write("DEL", $"d{i}");
        int steps = 0;
        string[] keys = [.. Run("@t:{open} LOAD 2 __key t", isAlone: true, () =>
        {
            if (++steps % 2 != 0 || steps > 40) return;
            _keys.Write("DEL", $"d{steps / 2}");
            _keys.Write("HSET", $"d{steps / 2}", "t", "open");
        }).Split(' ').Where(static line => line is ['d', ..])];
        Assert.Equal(keys.Distinct(), keys);
        Assert.InRange(keys.Length, 580, 600);
    }

    public void Dispose() => _keys.Dispose();

    private string Run(string line, bool isAlone, Action? betweenSteps = null) => Run(_keys, line, resp3: false, isAlone, betweenSteps);

    internal static string Run(IndexedKeys keys, string line, bool resp3, bool isAlone = false, Action? betweenSteps = null)
    {
        Assert.Null(AggregateRequest.Parse(keys.Index.Definition, new(keys.Settings), IndexedKeys.Arguments(line), out var request));
        var memory = new AggregateMemory();
        string reply;
        using (var run = new AggregateRun(request!, keys.Index, SearchScope.All, null, new(memory)) { IsAlone = isAlone })
        {
            for (var slice = new SliceBudget(1); !run.Step(ref slice); slice = new(1)) betweenSteps?.Invoke();
            using AggregateMerge merge = isAlone ? run.HandOver(memory) : new(request!, memory, 0);
            SliceBudget budget = SliceBudget.Unlimited;
            Assert.True((isAlone || merge.Add(run.ToBytes())) && merge.Step(ref budget));
            reply = IndexedKeys.Written(writer => merge.Results[0].Write(writer, int.MaxValue, []), resp3);
        }

        Assert.Equal(0, memory.Bytes);
        return reply;
    }
}

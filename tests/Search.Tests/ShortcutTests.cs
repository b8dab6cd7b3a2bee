using System;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Search.Aggregation;
using Hexad.Search.Vectors;
using Xunit;

namespace Hexad.Search.Tests;

/// <summary>Each faster way gives the same result as the plain one.</summary>
public sealed class ShortcutTests
{
    [Theory]
    [InlineData(Row.Place, false), InlineData(Row.Place, true), InlineData(1, false), InlineData(1, true)]
    public void Prefixes_that_differ_order_as_their_values(int column, bool isDescending)
    {
        double[] numbers = [double.NaN, double.NegativeInfinity, -1.5, -0.0, 0, double.Epsilon, 2, double.PositiveInfinity];
        string[] texts = ["", "\0", "a", "a\0", "ab", "b", "é", "abcdefghijklmnop", "abcdefghijklmnoq", "abcdefghijklmnopq"];
        Value[] plain =
        [
            Value.Missing, Value.Null, Value.ListOf(), .. numbers.Select(static Value (number) => number),
            .. texts.Select(static text => Value.Of(LosslessUtf8.GetBytes(text))),
        ];
        Value[] lists = [.. plain.SelectMany(static value => new[] { Value.ListOf(value), Value.ListOf(value, 1.0) })];
        Value[] all = [.. plain, .. lists, .. lists.Select(static list => Value.ListOf(list))];
        var key = new SortKey(column, isDescending);
        Assert.NotEqual(key.PrefixOf(lists[^1]), key.PrefixOf(lists[^7]));
        foreach ((Value a, Value b) in all.SelectMany(_ => all, static (a, b) => (a, b)))
        {
            int order = key.PrefixOf(a).CompareTo(key.PrefixOf(b));
            if (order != 0) Assert.Equal(Math.Sign(order), Math.Sign(key.Compare(a, b)));
        }
    }

    [Theory]
    [InlineData(VectorMetric.L2), InlineData(VectorMetric.InnerProduct)]
    public void A_distance_from_bytes_equals_that_from_components(VectorMetric metric)
    {
        var options = new VectorOptions { ElementType = VectorElementType.Float32, Dimensions = 40, Metric = metric };
        (VectorComponents query, VectorComponents other, var random) = (new(options), new(options), new SeededRandom(1));
        byte[] Draw() => MemoryMarshal.AsBytes<float>([.. Enumerable.Range(0, 40).Select(_ => random.Below(9999) / 7f - 700)]).ToArray();
        for (int i = 0; i < 100; i++)
        {
            byte[] blob = Draw();
            Assert.True(query.TryRead(Draw()) && other.TryRead(blob));
            Assert.True(query.TryMeasure(blob, out double distance));
            Assert.Equal(other.DistanceTo(query, query.Square), distance);
        }
    }

    [Fact]
    public void Tags_with_any_gaps_filter_exactly()
    {
        int[] rarities = [1, 2, 5, 14];
        using var keys = new IndexedKeys("SCHEMA t TAG");
        var random = new SeededRandom(1);
        int[][] tags = [.. Enumerable.Range(0, 9000).Select(_ => rarities.Where(rarity => random.Below(rarity) == 0).ToArray())];
        for (int i = 0; i < tags.Length; i++) keys.Write("HSET", $"{i:D4}", "t", "s" + string.Join(",s", tags[i]));
        foreach (int rarity in rarities)
        {
            string wanted = string.Join(' ', tags.Index().Where(pair => !pair.Item.Contains(rarity)).Select(pair => $"{pair.Index:D4}"));
            Assert.Equal(wanted, keys.Find($"-@t:{{s{rarity}}}"));
        }
    }
}

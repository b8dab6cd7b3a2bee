using System;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Search.Aggregation;
using Hexad.Search.Vectors;
using Hexad.Structures;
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
    public void A_code_of_any_length_has_the_nearest_steps_and_ties_go_to_the_even_one()
    {
        var (random, code) = (new SeededRandom(1), new EncodedVector());
        for (int length = 1; length < 300; length++)
        {
            double[] components = [.. Enumerable.Range(0, length).Select(_ => random.Below(1001) / 4.0 - 125)];
            components[random.Below(length)] = length % 2 == 0 ? 127 : -127;
            code.Quantize(new VectorShape(length, Quantization.Int8, 16, 0), components, VectorMeasure.Euclidean);
            sbyte[] steps = Array.ConvertAll(components, static component => (sbyte)Math.Round(component));
            Assert.Equal(steps, MemoryMarshal.Cast<byte, sbyte>(code.Bytes[..length]).ToArray());
            Assert.Equal(steps.Sum(static step => step * step), code.Norm);
        }
    }

    [Theory]
    [InlineData(1), InlineData(30), InlineData(3000)]
    public void A_set_lists_its_members_from_any_number_on(int rarity)
    {
        var (random, set) = (new SeededRandom(1), new DocumentSet(10_000));
        int[] members = [.. Enumerable.Range(0, 10_000).Where(_ => random.Below(rarity) == 0)], listed = new int[70];
        Array.ForEach(members, set.Add);
        for (int from = 0; from < 10_200; from += 37)
            Assert.Equal(members.Where(member => member >= from).Take(listed.Length), listed[..set.CopyTo(listed, from)]);
    }

    [Fact]
    public void A_filter_of_rare_terms_gives_the_nearest_and_the_scores_that_windows_give()
    {
        using var keys = new IndexedKeys("SCHEMA t TAG a TEXT b TEXT n NUMERIC v VECTOR FLAT 6 TYPE UINT8 DIM 2 DISTANCE_METRIC L2");
        var random = new SeededRandom(1);
        string Term() => $"w{random.Below(700)}";
        for (int i = 0; i < 10_000; i++)
            keys.Write("HSET", $"{i % 9000}", "t", Term(), "a", Term(), "b", Term(), "n", "1", "v", $"{random.Below(100):D2}");
        for (int i = 0; i < 9000; i += 7) keys.Write("DEL", $"{i}");
        string Nearest(string filter) => keys.Reply($"({filter})=>[KNN 8 @v $q]", "PARAMS 2 q 55 NOCONTENT WITHSCORES VERBATIM");
        for (int i = 0; i < 40; i++)
        {
            foreach (string filter in (string[])[$"@t:{{{Term()}}}", $"@t:{{{Term()}|{Term()}|none}}", Term(), $"@a:{Term()}", "none"])
                Assert.Equal(Nearest($"({filter}) @n:[1 1]"), Nearest(filter));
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

using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Xunit;

namespace Hexad.Structures.Tests;

public sealed class VectorSetsTests
{
    private const int Dimensions = 8;
    private readonly SeededRandom _random = new(1);
    private readonly SortedDictionary<string, (float[] Vector, string Attributes)> _model = new(StringComparer.Ordinal);

    [Theory]
    [InlineData(Quantization.Int8, 4)]
    [InlineData(Quantization.None, 16)]
    [InlineData(Quantization.Binary, 50)]
    public void Random_changes_leave_what_a_dictionary_has(Quantization quantization, int links)
    {
        using var bench = new VectorBench(new VectorShape(Dimensions, quantization, links, 0));
        for (int round = 0; round < 12; round++)
        {
            for (int i = 0; i < 150; i++) Change(bench, removePercent: round % 4 == 3 ? 80 : 15);
            if (round % 3 == 0) bench.Load(bench.Save());
            if (round % 3 == 1) ReplaceByCopy(bench);
            for (ulong cursor = 0, slices = 0; slices == 0 || cursor != 0; slices++)
            {
                var budget = new SliceBudget(20);
                cursor = bench.Sets.Relocate(ref bench.Root, cursor, ref budget);
                Change(bench);
            }

            AssertIsModel(bench);
            Assert.Equal(bench.Set.Count, bench.CountReachable());
        }

        Assert.True(bench.Memory.Slabs.RelocatedCount + bench.Memory.Slabs.KeptCount > 0);
    }

    [Fact]
    public void A_scan_of_a_set_that_has_shrunk_costs_by_its_elements_and_finds_all_that_stay()
    {
        using var bench = new VectorBench(new VectorShape(2, Quantization.None, Links: 4, InputDimensions: 0));
        for (int i = 0; i < 4000; i++) bench.Add($"e{i:D4}", [i, 7], width: 1);
        for (int i = 0; i < 3990; i++) bench.Remove($"e{i:D4}");
        int slices = 0;
        Neighbour[] found = bench.Nearest([1, 1], count: 10, width: 0, between: () =>
        {
            if (++slices == 3) bench.Remove("e3990");
        });
        Assert.Equal(Enumerable.Range(3991, 9).Select(static i => $"e{i}"), found.Select(one => bench.NameOf(one.Slot)).Order());
        Assert.InRange(slices, 10, 25);
    }

    [Fact]
    public void Searches_and_insertions_in_slices_survive_any_change_in_between()
    {
        using var bench = new VectorBench(new VectorShape(Dimensions, Quantization.Int8, 4, 0));
        for (int round = 0; round < 60; round++)
        {
            while (_model.Count < 30) Change(bench, removePercent: 0);
            int removePercent = round % 3 * 45;
            (string name, float[] vector) = (NextName(), NextVector());
            bench.Add(name, vector, width: 10, between: () => Change(bench, removePercent));
            _model[name] = (vector, _model.GetValueOrDefault(name).Attributes ?? "");
            AssertIsModel(bench);
            Assert.True(bench.Set.Count == 1 || !bench.Set.LinksOf(bench.Set.Find(VectorBench.Bytes(name)), 0).IsEmpty);
            Neighbour[] found = bench.Nearest(vector, 10, width: round % 2 * 10, between: () => Change(bench, removePercent));
            Assert.Distinct(found.Select(one => bench.NameOf(one.Slot)));
            Assert.Equal(found.OrderBy(one => one.Distance), found);
        }
    }

    [Fact]
    public void A_snapshot_has_the_set_as_it_was_when_it_began()
    {
        using var bench = new VectorBench(new VectorShape(Dimensions, Quantization.Int8, 8, 0));
        for (int i = 0; i < 400; i++) Change(bench);
        byte[] before = bench.Save();
        using var items = new ElementBuffer();
        using (NodeCapture capture = bench.Sets.BeginCapture(bench.Root))
        {
            bench.Memory.Guard = new Guard(capture);
            do Change(bench, removePercent: 40); while (!capture.Copy(items, 1));
            bench.Memory.Guard = null;
        }

        Assert.Equal(before, items.Bytes.ToArray());
        Assert.NotEqual(before, bench.Save());
    }

    [Theory]
    [InlineData(Quantization.Int8)]
    [InlineData(Quantization.Binary)]
    public void A_set_that_was_loaded_grows_the_same_graph_as_its_original(Quantization quantization)
    {
        var shape = new VectorShape(Dimensions, quantization, 4, 0);
        using VectorBench original = new(shape), loaded = new(shape);
        for (int i = 0; i < 500; i++) Change(original, removePercent: 30);
        loaded.Load(original.Save());
        for (int i = 0; i < 300; i++)
        {
            (string name, float[] vector) = (NextName(), NextVector());
            foreach (VectorBench bench in (VectorBench[])[original, loaded])
            {
                if (i % 3 == 0 && bench.Set.Find(VectorBench.Bytes(name)) != 0) bench.Remove(name);
                else bench.Add(name, vector);
            }
        }

        Assert.Equal(original.Describe(), loaded.Describe());
    }

    [Theory]
    [InlineData("even", 1, 1f)]
    [InlineData("clusters", 30, 0.02f)]
    [InlineData("duplicates", 5, 0f)]
    public void The_graph_finds_the_nearest_also_after_most_elements_are_removed(string kind, int centerCount, float spread)
    {
        const int Size = 1500, Wide = 24;
        float[][] centers = [.. Enumerable.Range(0, centerCount).Select(_ => VectorBench.RandomVector(_random, Wide))];
        float[] Draw() => [.. centers[_random.Below(centerCount)].Select(x => x + spread * ((float)_random.Fraction() - 0.5f))];
        using var bench = new VectorBench(new VectorShape(Wide, Quantization.None, 16, 0));
        for (int i = 0; i < Size; i++) bench.Add($"{i}", Draw(), width: 100);
        AssertRecall();
        for (int i = 0; i < Size; i++)
            if (i % 5 != 0) bench.Remove($"{i}");
        AssertRecall();

        void AssertRecall()
        {
            Assert.Equal(bench.Set.Count, bench.CountReachable());
            int hits = Enumerable.Range(0, 50).Select(_ => Draw()).Sum(query =>
            {
                float tenth = bench.Nearest(query, 10, width: 0)[^1].Distance;
                return bench.Nearest(query, 10, width: 100).Count(one => one.Distance <= tenth);
            });
            Assert.True(hits >= 475, $"{hits} of 500 among {bench.Set.Count} {kind}");
        }
    }

    private string NextName() => $"e{_random.Below(300)}";

    private float[] NextVector() => VectorBench.RandomVector(_random, Dimensions);

    // The last element stays: a key never has an empty set.
    private void Change(VectorBench bench, int removePercent = 25)
    {
        string name = NextName();
        if (_model.Count > 1 && _random.Below(100) < removePercent)
        {
            name = _model.Keys.ElementAt(_random.Below(_model.Count));
            bench.Remove(name);
            _model.Remove(name);
        }
        else if (_model.TryGetValue(name, out (float[] Vector, string Attributes) old) && _random.Below(2) == 0)
        {
            _model[name] = (old.Vector, new string('x', _random.Below(3) * 30));
            bench.Sets.SetAttributes(bench.Set, bench.Set.Find(VectorBench.Bytes(name)), VectorBench.Bytes(_model[name].Attributes));
        }
        else
        {
            _model[name] = (NextVector(), old.Attributes ?? "");
            bench.Add(name, _model[name].Vector);
        }
    }

    private void AssertIsModel(VectorBench bench)
    {
        VectorSet set = bench.Set;
        bench.Sets.Validate(bench.Root);
        Assert.Equal(_model.Keys, bench.Slots.Select(bench.NameOf));
        var expected = new EncodedVector();
        foreach ((int rank, (string name, (float[] vector, string attributes))) in _model.Index())
        {
            int slot = set.Find(VectorBench.Bytes(name));
            expected.Encode(set.Shape, [.. vector]);
            Assert.True(set.HasDirection(slot, expected));
            Assert.Equal((expected.Norm, attributes), (set.NormOf(slot), Encoding.Latin1.GetString(set.AttributesOf(slot))));
            Assert.Equal((rank, rank + 1), (set.CountBefore(set.NameOf(slot), false), set.CountBefore(set.NameOf(slot), true)));
        }
    }

    private static void ReplaceByCopy(VectorBench bench)
    {
        nint copy = bench.Sets.Duplicate(bench.Root);
        bench.Free();
        bench.Root = copy;
    }

    private sealed class Guard(NodeCapture capture) : INodeGuard
    {
        public void BeforeChange(nint node) => capture.Take(node);
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Memory;
using Xunit;

namespace Hexad.Structures.Tests;

/// <summary>The structure of time series beside a sorted list, bit by bit.</summary>
public sealed class TimeSeriesTests : IDisposable
{
    private static readonly double[] Odd =
        [-0.0, Sample.NaN, double.Epsilon, double.MaxValue, double.MinValue, double.NegativeInfinity, 0.1 + 0.2, 4.6e18, -9.3e18, 1e-13];

    private readonly SlabAllocator _slabs = new();
    private readonly SeededRandom _random = new(1);
    private readonly CollectionMemory _memory;
    private readonly SeriesStore _store;

    public TimeSeriesTests() => _store = new SeriesStore(_memory = new CollectionMemory(_slabs));

    public void Dispose() => _slabs.Dispose();

    [Theory]
    [InlineData("constant", 0.25)]
    [InlineData("counter", 1.25)]
    [InlineData("walk", 1.4)]
    [InlineData("walk with odd ones", 1.7)]
    [InlineData("plateaus", 0.7)]
    [InlineData("floats", 3.8)]
    [InlineData("random", 7.55)]
    [InlineData("bits", 8.9)]
    public void Values_come_back_with_the_same_bits_from_few_bytes(string kind, double mostBytes)
    {
        nint root = _store.Create(new SeriesSettings { ChunkBytes = 4096 });
        double value = 100;
        Sample[] samples = [.. Enumerable.Range(0, 100_000).Select(i => new Sample(1_800_000_000_000 + i * 1000L, Next(kind, ref value)))];
        foreach (Sample sample in samples) _store.Samples.Append(new TimeSeries(root), sample);
        Assert.InRange(_slabs.UsedBytes, 1, mostBytes * samples.Length);
        AssertHolds(samples, root);
        AssertHolds(samples, Reload(root));
    }

    [Theory]
    [InlineData(3000)]
    [InlineData(1L << 30)]
    [InlineData(long.MaxValue)]
    public void Writes_in_any_order_agree_with_a_sorted_list_and_all_memory_is_freed(long span)
    {
        nint root = _store.Create(new SeriesSettings { ChunkBytes = 4096 });
        SortedList<long, Sample> model = [];
        double value = 0;
        for (int step = 1; step <= 6000; step++)
        {
            var sample = new Sample(span - _random.Below(span), Next(step / 1500 % 2 == 0 ? "walk with odd ones" : "floats", ref value));
            _store.Samples.Put(new TimeSeries(root), model[sample.Time] = sample);
            if (step % 500 != 0) continue;
            long to = Buckets.Sum(sample.Time, _random.Below(span / 2));
            int removed = model.Keys.Where(time => time >= sample.Time && time <= to).ToList().Count(model.Remove);
            Assert.Equal(removed, _store.Samples.Remove(new TimeSeries(root), sample.Time, to));
            nint copy = step % 1000 == 0 ? Reload(root) : _store.Duplicate(root);
            Free(root);
            SliceBudget budget = SliceBudget.Unlimited;
            _store.Relocate(ref copy, 0, ref budget);
            AssertHolds(model.Values, root = copy);
        }

        Free(root);
        Assert.Equal(0, _slabs.UsedBytes);
    }

    [Theory]
    [InlineData("forwards")]
    [InlineData("backwards")]
    [InlineData("pairs swapped")]
    public void History_that_is_filled_in_later_takes_few_chunks(string order)
    {
        const int Count = 4000;
        var series = new TimeSeries(_store.Create(new SeriesSettings { ChunkBytes = 4096 }));
        for (int i = 0; i < 1024; i++) _store.Samples.Put(series, new Sample(Count + i, 1));
        for (int i = 0; i < Count; i++)
            _store.Samples.Put(series, new Sample(order == "forwards" ? i : order == "backwards" ? Count - 1 - i : i ^ 1, 1));
        Assert.InRange(series.ChunkCount, 10, 30);
    }

    [Fact]
    public void Samples_that_are_a_little_late_do_not_keep_chunks_small()
    {
        var series = new TimeSeries(_store.Create(new SeriesSettings { ChunkBytes = 4096 }));
        for (int i = 100; i < 10_100; i++) _store.Samples.Put(series, new Sample(i % 20 == 0 ? 2 * i - 151 : 2 * i, 1));
        Assert.InRange(series.ChunkCount, 20, 40);
    }

    [Theory]
    [InlineData(0, 99_000)]
    [InlineData(700, 60_000)]
    [InlineData(40_000, long.MaxValue)]
    public void A_wide_removal_leaves_the_samples_on_both_sides(long from, long to)
    {
        nint root = _store.Create(new SeriesSettings { ChunkBytes = 4096 });
        Sample[] samples = [.. Enumerable.Range(0, 100_000).Select(static time => new Sample(time, time % 7))];
        foreach (Sample sample in samples) _store.Samples.Append(new TimeSeries(root), sample);
        Assert.Equal(Math.Min(to, 99_999) - from + 1, _store.Samples.Remove(new TimeSeries(root), from, to));
        AssertHolds(samples.Where(sample => sample.Time < from || sample.Time > to), root);
        Free(root);
        Assert.Equal(0, _slabs.UsedBytes);
    }

    [Fact]
    public void A_loaded_copy_keeps_the_same_chunks_when_a_jump_in_time_hides_many()
    {
        nint root = _store.Create(new SeriesSettings { ChunkBytes = 4096, Retention = 250 * 512 });
        for (int time = 0; time < (280 * 512) + (7 * 64); time++) _store.Samples.Append(new TimeSeries(root), new Sample(time, 1));
        (TimeSeries original, TimeSeries copy) = (new(root), new(Reload(root)));
        for (int time = 1_000_000; time < 1_001_000; time++)
        {
            _store.Samples.Append(original, new Sample(time, 1));
            _store.Samples.Append(copy, new Sample(time, 1));
            Assert.Equal(original.ChunkCount, copy.ChunkCount);
        }

        Assert.Equal(original.ListChunks()[..^1], copy.ListChunks()[..^1]);
    }

    private double Next(string kind, ref double last) => kind switch
    {
        "constant" => last,
        "counter" => last += _random.Below(101),
        "walk with odd ones" when _random.Below(100) == 0 => Odd[_random.Below(Odd.Length)],
        "plateaus" => _random.Below(50) == 0 ? last = _random.Fraction() : last,
        "floats" => (float)(_random.Fraction() - 0.5),
        "random" => _random.Fraction(),
        "bits" => BitConverter.UInt64BitsToDouble(_random.Next()),
        _ => last = Math.Round(last * 100 + _random.Below(201) - 100) / 100,
    };

    private void Free(nint root)
    {
        for (var budget = new SliceBudget(1); !_store.FreeSlice(root, ref budget);) budget = new SliceBudget(1);
    }

    private nint Reload(nint root)
    {
        using var items = new ElementBuffer();
        new ModuleWriter(items).String("key"u8);
        for (UInt128 cursor = 0; (cursor = _store.CopyPage(root, cursor, items, 1000)) != 0;) Assert.NotEqual(0, items.Length);
        (nint copy, var reader) = (_store.Create(default), new SeriesReader(_store, SeriesReader.NewestVersion));
        for (var saved = new ModuleReader(items.Bytes); !saved.IsAtEnd;) Assert.True(reader.Take(new TimeSeries(copy), saved.Next()));
        Assert.True(reader.IsComplete);
        Assert.Equal(new TimeSeries(root).ListChunks()[..^1], new TimeSeries(copy).ListChunks()[..^1]);
        return copy;
    }

    private void AssertHolds(IEnumerable<Sample> expected, nint root)
    {
        _store.Validate(root);
        SampleReader reader = new SampleReader(_memory).Open(new TimeSeries(root));
        List<Sample> found = [];
        for (long time = 0; time >= 0 && reader.SeekForward(time); time = reader.LastTime + 1) found.AddRange(reader.Samples);
        Assert.True(expected.Select(Bits).SequenceEqual(found.Select(Bits)));

        static (long, long) Bits(Sample sample) => (sample.Time, BitConverter.DoubleToInt64Bits(sample.Value));
    }
}

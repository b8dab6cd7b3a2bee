// A count-min sketch: rows of 32-bit counters. An item adds to one counter in each row, chosen by its hash with the row as the seed.
// The smallest of these is its count, which other items can only make too large. A counter stops at its maximum.
//
//   file    width, depth, total, table          as RedisBloom
using System;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>The head of a count-min sketch: counters in a row, rows, and the sum of all increments.</summary>
public record struct CountMinHead(long Width, long Depth, long Total)
{
    /// <summary>The size of its table; 0 if the head is invalid, or the table beyond the limit.</summary>
    public readonly long Bytes => Width > 0 && Depth > 0 && Width <= SketchTables.MaxBytes / sizeof(uint) / Depth
        ? Width * Depth * sizeof(uint)
        : 0;
}

/// <summary>A sketch that is merged into another, and the factor of its counts.</summary>
public readonly record struct WeightedSketch(nint Root, long Weight);

/// <summary>The count-min sketches of a node.</summary>
public sealed class CountMinSketches(CollectionMemory memory) : SketchTables(memory)
{
    public static CountMinHead HeadOf(nint root) => Head<CountMinHead>(root);

    /// <summary>The count of an item.</summary>
    public static uint Count(nint root, ReadOnlySpan<byte> item)
    {
        CountMinHead head = HeadOf(root);
        ReadOnlySpan<uint> counters = CountersOf(root);
        uint count = uint.MaxValue;
        for (int row = 0; row < head.Depth; row++) count = Math.Min(count, counters[IndexOf(head, row, item)]);
        return count;
    }

    /// <summary>Whether all weighted sums of these sketches, which have the same shape, fit into their counters.</summary>
    public static bool CanMerge(ReadOnlySpan<WeightedSketch> sources)
    {
        Int128 total = 0;
        foreach (WeightedSketch source in sources)
        {
            total += (Int128)(ulong)HeadOf(source.Root).Total * source.Weight;
            if (total < long.MinValue || total > long.MaxValue) return false;
        }

        for (int i = CountersOf(sources[0].Root).Length - 1; i >= 0; i--)
        {
            if ((UInt128)Sum(sources, i) > uint.MaxValue) return false;
        }

        return total >= 0;
    }

    /// <summary>Sets the head of a value that is being built. Returns its table of zeros.</summary>
    public Span<byte> Start(nint root, CountMinHead head)
    {
        Head<CountMinHead>(root) = head;
        return AddTable(root, head.Bytes);
    }

    /// <summary>Adds to the count of an item, and returns it.</summary>
    public uint Add(nint root, ReadOnlySpan<byte> item, long increment)
    {
        ref CountMinHead head = ref ChangeHead<CountMinHead>(root);
        head.Total += increment;
        uint count = uint.MaxValue;
        for (int row = 0; row < head.Depth; row++)
        {
            ref uint counter = ref MemoryMarshal.AsRef<uint>(Change(root, 0, IndexOf(head, row, item) * sizeof(uint), sizeof(uint)));
            counter = (uint)Math.Min(counter + (ulong)increment, uint.MaxValue);
            count = Math.Min(count, counter);
        }

        return count;
    }

    /// <summary>Replaces the counts by the weighted sums that <see cref="CanMerge"/> has accepted. The sketch may be a source.</summary>
    public void Merge(nint root, ReadOnlySpan<WeightedSketch> sources)
    {
        long total = 0;
        foreach (WeightedSketch source in sources) total += HeadOf(source.Root).Total * source.Weight;
        ChangeHead<CountMinHead>(root).Total = total;
        Span<uint> counters = MemoryMarshal.Cast<byte, uint>(Change(root, 0, 0, TableOf(root, 0).Length));
        for (int i = 0; i < counters.Length; i++) counters[i] = (uint)Sum(sources, i);
    }

    /// <inheritdoc/>
    protected override void SaveHead(nint root, ModuleWriter to)
    {
        CountMinHead head = HeadOf(root);
        to.Unsigned((ulong)head.Width);
        to.Unsigned((ulong)head.Depth);
        to.Unsigned((ulong)head.Total);
    }

    private static ReadOnlySpan<uint> CountersOf(nint root) => MemoryMarshal.Cast<byte, uint>(TableOf(root, 0));

    private static int IndexOf(CountMinHead head, int row, ReadOnlySpan<byte> item) =>
        row * (int)head.Width + (int)(Murmur.Hash32(item, (uint)row) % (uint)head.Width);

    private static Int128 Sum(ReadOnlySpan<WeightedSketch> sources, int index)
    {
        Int128 sum = 0;
        foreach (WeightedSketch source in sources) sum += Math.BigMul((long)CountersOf(source.Root)[index], source.Weight);
        return sum;
    }
}

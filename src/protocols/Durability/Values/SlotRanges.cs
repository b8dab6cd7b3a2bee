using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Durability;

/// <summary>Consecutive slots of one generation, which is at least 1. Each move of a slot raises its generation.</summary>
public readonly record struct SlotRange(int First, int Last, long Generation)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{First}-{Last}/{Generation}");
}

/// <summary>An immutable set of slots with their generations, as ascending ranges. As text: <c>0-99/1,100-100/2</c>.</summary>
public sealed class SlotRanges
{
    private SlotRanges(ImmutableArray<SlotRange> ranges) => Ranges = ranges;

    public static SlotRanges Empty { get; } = new([]);

    public ImmutableArray<SlotRange> Ranges { get; }

    public bool IsEmpty => Ranges.IsEmpty;

    /// <summary>The slots to which <paramref name="generationOf"/> gives a generation above 0.</summary>
    public static SlotRanges Of(Func<int, long> generationOf)
    {
        var ranges = new List<SlotRange>();
        for (int slot = 0; slot < SlotIndex.Count; slot++)
            if (generationOf(slot) is > 0 and var generation) Append(ranges, new SlotRange(slot, slot, generation));
        return new SlotRanges([.. ranges]);
    }

    /// <summary>Consecutive slots, of generation 1.</summary>
    public static SlotRanges Between(int first, int last) => new([new SlotRange(first, last, 1)]);

    public static bool TryParse(string text, [NotNullWhen(true)] out SlotRanges? slots)
    {
        slots = null;
        if (!Fields.TryList(text, ',', TryParseRange, out ImmutableArray<SlotRange> ranges)) return false;
        for (int i = 1; i < ranges.Length; i++)
            if (ranges[i].First <= ranges[i - 1].Last) return false;
        slots = new SlotRanges(ranges);
        return true;
    }

    /// <summary>The generation of a slot; 0 if it is not in the set.</summary>
    public long GenerationOf(int slot)
    {
        for (int low = 0, high = Ranges.Length - 1; low <= high;)
        {
            int middle = (low + high) / 2;
            if (slot < Ranges[middle].First) high = middle - 1;
            else if (slot > Ranges[middle].Last) low = middle + 1;
            else return Ranges[middle].Generation;
        }

        return 0;
    }

    public bool Has(int slot) => GenerationOf(slot) > 0;

    public bool Overlaps(SlotRanges other) => !Common(other).IsEmpty;

    /// <summary>The slots that are also in <paramref name="other"/>.</summary>
    public SlotRanges Common(SlotRanges other) => Combine(other, static (mine, theirs) => theirs > 0 ? mine : 0);

    /// <summary>The same slots, all of one generation.</summary>
    public SlotRanges WithGeneration(long generation) => Combine(Empty, (mine, _) => mine > 0 ? generation : 0);

    /// <summary>The slots of both sets, each with the greater generation.</summary>
    public SlotRanges With(SlotRanges other) => Combine(other, Math.Max);

    public SlotRanges Without(SlotRanges other) => Combine(other, static (mine, theirs) => theirs > 0 ? 0 : mine);

    /// <summary>The slots that are also in <paramref name="other"/>, with their next generations.</summary>
    public SlotRanges Raise(SlotRanges other) => Combine(other, static (mine, theirs) => mine > 0 && theirs > 0 ? mine + 1 : 0);

    /// <summary>The slots that have no greater generation in <paramref name="other"/>.</summary>
    public SlotRanges NotOlderThan(SlotRanges other) => Combine(other, static (mine, theirs) => mine >= theirs ? mine : 0);

    public SlotSet ToSet()
    {
        var set = new SlotSet();
        foreach (SlotRange range in Ranges) set.AddRange(range.First, range.Last);
        return set;
    }

    public override string ToString() => string.Join(',', Ranges);

    private SlotRanges Combine(SlotRanges other, Func<long, long, long> generationOf)
    {
        var ranges = new List<SlotRange>();
        for (int slot = 0, i = 0, j = 0; slot < SlotIndex.Count;)
        {
            (long mine, int myLast) = RunAt(slot, ref i);
            (long theirs, int theirLast) = other.RunAt(slot, ref j);
            int last = Math.Min(myLast, theirLast);
            if (generationOf(mine, theirs) is > 0 and var generation) Append(ranges, new SlotRange(slot, last, generation));
            slot = last + 1;
        }

        return new SlotRanges([.. ranges]);
    }

    /// <summary>The generation of a slot, and the last slot of its range or gap. <paramref name="index"/> only moves forward.</summary>
    private (long Generation, int Last) RunAt(int slot, ref int index)
    {
        while (index < Ranges.Length && Ranges[index].Last < slot) index++;
        if (index == Ranges.Length) return (0, SlotIndex.Count - 1);
        return Ranges[index].First <= slot ? (Ranges[index].Generation, Ranges[index].Last) : (0, Ranges[index].First - 1);
    }

    private static void Append(List<SlotRange> ranges, SlotRange range)
    {
        if (ranges is [.., var last] && last.Last + 1 == range.First && last.Generation == range.Generation)
            ranges[^1] = last with { Last = range.Last };
        else ranges.Add(range);
    }

    private static bool TryParseRange(string text, out SlotRange range)
    {
        range = default;
        if (text.Split('-', '/') is not [var from, var to, var count] || !Fields.TryCount(from, out long first)
            || !Fields.TryCount(to, out long last) || !Fields.TryCount(count, out long generation)) return false;
        range = new SlotRange((int)first, (int)last, generation);
        return first <= last && last < SlotIndex.Count && generation > 0;
    }
}

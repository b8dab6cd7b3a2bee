using System;
using Hexad.Durability;

namespace Hexad.Cluster;

/// <summary>What the primary of a durable shard adds to its claim to slots, from its record. As text: <c>shard term slots</c>.</summary>
internal sealed class DurableClaim
{
    // A generation near the end of its range would leave no room for the next one.
    private const long MaxGeneration = 1L << 62;

    public DurableClaim(ShardId shard, Term term, SlotRanges slots) =>
        (Shard, Term, Slots, Text) = (shard, term, slots, $"{shard} {term} {slots}");

    public ShardId Shard { get; }
    public Term Term { get; }
    public SlotRanges Slots { get; }
    public string Text { get; }

    /// <summary>Null if the text is no claim.</summary>
    public static DurableClaim? Parse(string text) =>
        text.Split(' ') is [var first, var second, var third] && ShardId.TryParse(first, out ShardId shard)
        && Term.TryParse(second, out Term term) && TryParseSlots(third) is { } slots ? new DurableClaim(shard, term, slots) : null;

    /// <summary>Null if the text is no list of slots with their generations.</summary>
    public static SlotRanges? TryParseSlots(string text)
    {
        if (!SlotRanges.TryParse(text, out SlotRanges? slots)) return null;
        foreach (SlotRange range in slots.Ranges)
            if (range.Generation > MaxGeneration) return null;
        return slots;
    }

    /// <summary>
    /// Whether this claim to a slot beats another; null unless both have the slot. Two shards have the same generation only if an operator
    /// gave it to both at once. Their ids decide then, since terms would change the winner with each election.
    /// </summary>
    public bool? Beats(DurableClaim other, int slot)
    {
        (long mine, long theirs) = (Slots.GenerationOf(slot), other.Slots.GenerationOf(slot));
        if (Math.Min(mine, theirs) == 0) return null;
        if (mine != theirs) return mine > theirs;
        return Shard == other.Shard ? Term > other.Term : Shard.Value.CompareTo(other.Shard.Value) > 0;
    }
}

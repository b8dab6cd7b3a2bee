using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Durability;

namespace Hexad.ChangeRules;

/// <summary>What a member has said that its files cover. The reader numbers the members.</summary>
public readonly record struct Offer(int Member, Cover Cover);

/// <summary>A run of files that answers for some slots. Each slot has its <see cref="Cover.First"/>.</summary>
public readonly record struct Source(int Member, int Run, SlotStamps Firsts);

/// <summary>Whether a stamp can be read.</summary>
public enum Availability
{
    Covered,

    /// <summary>Some shard has yet to close it, or a slot is moving.</summary>
    Open,

    /// <summary>The history of some slot begins above it.</summary>
    Gap,
}

/// <summary>Who answers for the changes from a stamp on, and up to which stamp. For a gap, that is the last one that is missing.</summary>
public sealed record ReadPlan(Availability Availability, IReadOnlyList<Source> Sources, long Through)
{
    /// <summary>Each slot gets exactly one source: the one that reaches furthest.</summary>
    public static ReadPlan Of(IReadOnlyList<Offer> offers, SlotRanges slots, long stamp, ChangeRule disabled = ChangeRule.None)
    {
        List<Source> sources = [];
        long through = long.MaxValue;
        bool skipsGaps = (disabled & ChangeRule.GapIsError) != 0;
        foreach ((int member, Cover cover) in offers.OrderByDescending(static offer => offer.Cover.Through))
        {
            if ((cover.After >= stamp && !skipsGaps) || cover.Through < stamp || !cover.Slots.Overlaps(slots)) continue;
            var taken = new SlotStamps(slots.Common(cover.Slots), new ChangeStamp(Math.Max(1, cover.First)));
            (slots, through) = (slots.Without(cover.Slots), cover.Through);
            int known = sources.FindIndex(source => (source.Member, source.Run) == (member, cover.Run));
            if (known < 0) sources.Add(new Source(member, cover.Run, taken));
            else sources[known] = sources[known] with { Firsts = sources[known].Firsts.RaisedTo(taken) };
        }

        if (slots.IsEmpty) return new ReadPlan(Availability.Covered, sources, through);
        foreach (Offer offer in offers)
            if (offer.Cover.After < stamp && stamp <= offer.Cover.Until) slots = slots.Without(offer.Cover.Slots);
        long[] later = [.. offers.Where(offer => offer.Cover.After >= stamp && offer.Cover.Slots.Overlaps(slots)).Select(BeginningOf)];
        return later.Length == 0 ? new ReadPlan(Availability.Open, [], stamp - 1) : new ReadPlan(Availability.Gap, [], later.Min());
    }

    /// <summary>The position before the oldest change from which on there is no gap; 0-0 without slots.</summary>
    public static ChangePosition Oldest(IReadOnlyList<Offer> offers, SlotRanges slots)
    {
        if (slots.IsEmpty) return default;
        // An idle shard has yet to close the stamps at which another one has a gap.
        offers = [.. offers.Select(it => it with { Cover = it.Cover with { Through = Math.Min(it.Cover.Until, StampClock.Limit) } })];
        long missing = 0;
        SlotRanges left = slots;
        foreach (Offer offer in offers.OrderBy(BeginningOf))
            if (offer.Cover.Slots.Overlaps(left)) (missing, left) = (offer.Cover.After, left.Without(offer.Cover.Slots));
        for (long stamp = missing + 1; Of(offers, slots, stamp) is { Availability: not Availability.Open } plan; stamp = plan.Through + 1)
            if (plan.Availability == Availability.Gap) missing = plan.Through;
        return ChangePosition.EndOf(missing);
    }

    private static long BeginningOf(Offer offer) => offer.Cover.After;
}

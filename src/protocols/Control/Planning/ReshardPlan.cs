using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Wire.Bus;

namespace Hexad.Control;

/// <summary>A primary, for planning.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Slots">Its slots.</param>
/// <param name="Weight">Its share of the slots in a balanced cluster, relative to the other primaries.</param>
public sealed record SlotHolder(string Id, SlotSet Slots, double Weight = 1);

/// <summary>Selects slots to move, from each source in proportion to its number of slots.</summary>
public static class ReshardPlan
{
    /// <summary>
    /// The slots to move, with the ids of their owners. There may be fewer than requested, because the shares are rounded.
    /// </summary>
    public static List<(int Slot, string SourceId)> Make(IReadOnlyList<SlotHolder> sources, int count)
    {
        var moves = new List<(int, string)>();
        int total = sources.Sum(s => s.Slots.Count);
        if (total == 0) return moves;
        List<SlotHolder> sorted = sources.OrderByDescending(s => s.Slots.Count).ToList();
        for (int i = 0; i < sorted.Count; i++)
        {
            // The largest share is rounded up and the others down, so that the sum does not exceed the requested number.
            double share = (float)count / total * sorted[i].Slots.Count;
            int most = (int)(i == 0 ? Math.Ceiling(share) : Math.Floor(share));
            for (int slot = 0; slot < Layout.SlotCount && most > 0 && moves.Count < count; slot++)
            {
                if (!sorted[i].Slots.Has(slot)) continue;
                moves.Add((slot, sorted[i].Id));
                most--;
            }
        }

        return moves;
    }
}

/// <summary>A step of rebalancing: slots that move from one primary to another.</summary>
public sealed record BalancingMove(string SourceId, string TargetId, IReadOnlyList<int> Slots);

/// <summary>The plan for rebalancing a cluster.</summary>
/// <param name="NeedsNothing">Whether every primary is within the threshold.</param>
/// <param name="TotalWeight">The sum of the weights.</param>
/// <param name="Balances">The surplus of each primary, in ascending order; negative if it has too few.</param>
/// <param name="Moves">The steps.</param>
public sealed record RebalancePlan(
    bool NeedsNothing, double TotalWeight, IReadOnlyList<(string Id, long Balance)> Balances, IReadOnlyList<BalancingMove> Moves)
{
    /// <summary>Creates the plan for these primaries.</summary>
    public static RebalancePlan Make(IReadOnlyList<SlotHolder> masters, double thresholdPercent)
    {
        double totalWeight = masters.Sum(m => m.Weight);
        var balances = new int[masters.Count];
        bool needed = false;
        for (int i = 0; i < masters.Count; i++)
        {
            int has = masters[i].Slots.Count;
            int share = (int)(Layout.SlotCount / totalWeight * masters[i].Weight);
            balances[i] = has - share;
            if (thresholdPercent > 0) needed |= has > 0 ? Math.Abs(100 - (100.0 * share / has)) > thresholdPercent : share > 1;
        }

        if (!needed) return new RebalancePlan(true, totalWeight, [], []);

        // Because of rounding, there may be a surplus in total. The primaries that receive slots receive it, too.
        int surplus = balances.Sum();
        while (surplus > 0)
        {
            for (int i = 0; i < balances.Length && surplus > 0; i++)
            {
                if (balances[i] > 0 || masters[i].Weight == 0) continue;
                balances[i]--;
                surplus--;
            }
        }

        int[] order = Enumerable.Range(0, masters.Count).OrderBy(i => balances[i]).ToArray();
        List<(string, long)> shown = order.Select(i => (masters[i].Id, (long)balances[i])).ToList();
        return new RebalancePlan(false, totalWeight, shown, Match(masters, balances, order));
    }

    /// <summary>
    /// Moves slots from the primary with the largest surplus to the one with the largest deficit, until all are balanced.
    /// </summary>
    private static List<BalancingMove> Match(IReadOnlyList<SlotHolder> masters, int[] balances, int[] order)
    {
        var moves = new List<BalancingMove>();
        List<Queue<int>> slots = masters.Select(m => new Queue<int>(Enumerable.Range(0, Layout.SlotCount).Where(m.Slots.Has))).ToList();
        int receiver = 0;
        int source = order.Length - 1;
        while (receiver < source)
        {
            int count = Math.Min(Math.Abs(balances[order[receiver]]), Math.Abs(balances[order[source]]));
            if (count > 0)
            {
                int[] given = Enumerable.Range(0, count).Select(_ => slots[order[source]].Dequeue()).ToArray();
                moves.Add(new BalancingMove(masters[order[source]].Id, masters[order[receiver]].Id, given));
            }

            balances[order[receiver]] += count;
            balances[order[source]] -= count;
            if (balances[order[receiver]] == 0) receiver++;
            if (balances[order[source]] == 0) source--;
        }

        return moves;
    }
}

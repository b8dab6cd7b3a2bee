using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>
/// Plans rebalancing by what the slots hold, keys or memory, instead of by their number. Slots move from primaries with more than their
/// share to those with the largest deficit, the heaviest ones first, and only where this reduces the difference. A primary with the
/// weight 0 gives all its slots away.
/// </summary>
public static class LoadPlan
{
    /// <summary>Creates the plan.</summary>
    /// <param name="masters">The primaries.</param>
    /// <param name="loads">The load of each slot.</param>
    /// <param name="thresholdPercent">The deviation from its share from which a primary is rebalanced.</param>
    public static RebalancePlan Make(IReadOnlyList<SlotHolder> masters, long[] loads, double thresholdPercent)
    {
        double totalWeight = masters.Sum(static m => m.Weight);
        List<int>[] slots = [.. masters.Select(static m => Enumerable.Range(0, Layout.SlotCount).Where(m.Slots.Has).ToList())];
        long total = slots.Sum(own => own.Sum(slot => loads[slot]));
        long[] balances = new long[masters.Count];
        bool isNeeded = false;
        for (int i = 0; i < masters.Count; i++)
        {
            double share = totalWeight == 0 ? 0 : total * masters[i].Weight / totalWeight;
            balances[i] = slots[i].Sum(slot => loads[slot]) - (long)share;
            isNeeded |= Math.Abs(balances[i]) > share * thresholdPercent / 100 || (masters[i].Weight == 0 && slots[i].Count > 0);
        }

        List<(string, long)> shown = [.. masters.Select((m, i) => (m.Id, balances[i])).OrderBy(static b => b.Item2)];
        if (!isNeeded || totalWeight == 0) return new RebalancePlan(true, totalWeight, shown, []);
        int[] counts = [.. slots.Select(static own => own.Count)];
        var moves = new Dictionary<(int Source, int Target), List<int>>();
        foreach (int source in Enumerable.Range(0, masters.Count).OrderByDescending(i => balances[i]).ToList())
        {
            bool givesAll = masters[source].Weight == 0;
            foreach (int slot in slots[source].OrderByDescending(slot => loads[slot]))
            {
                if (!givesAll && (loads[slot] == 0 || loads[slot] > balances[source])) continue;
                int target = Enumerable.Range(0, masters.Count).Where(i => i != source && masters[i].Weight > 0)
                    .MinBy(i => loads[slot] > 0 ? balances[i] : counts[i]);
                if (!givesAll && loads[slot] >= balances[source] - balances[target]) continue;
                balances[source] -= loads[slot];
                balances[target] += loads[slot];
                counts[target]++;
                if (!moves.TryGetValue((source, target), out List<int>? given)) moves[(source, target)] = given = [];
                given.Add(slot);
            }
        }

        return new RebalancePlan(moves.Count == 0, totalWeight, shown,
            [.. moves.Select(m => new BalancingMove(masters[m.Key.Source].Id, masters[m.Key.Target].Id, m.Value))]);
    }
}

// Linearizability of a register with unique values.
//
//   chain:   write a · reads of a · write b that found a · reads of b · …
//
// A chain begins with the empty register, or with a write that does not report what it replaced. Its inner order is known, and no step of
// another chain can come between its steps. Chain A has to precede chain B if A's first reply came before B's last invocation. These
// constraints have a cycle only if they have one between two chains, which one pass over the chains in the order of their first replies
// finds. A write that is not certain and that no client has seen is left out, which never makes an order worse.
using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Histories.Orders;

internal sealed class RegisterOrder : IOrder
{
    private const string Replaced = "a value was found after another had replaced it";

    public Conflict? FindConflict(List<Step> steps)
    {
        ILookup<long?, Step> finders = steps.Where(static step => step.Found is not null).ToLookup(static step => step.Found);
        foreach (IGrouping<long?, Step> group in finders)
            if (group.Where(static step => step.IsWrite).Take(2).ToArray() is [Step first, Step second])
                return new Conflict("two writes replaced the same value", first, second);

        HashSet<Step> unchained = [.. steps.Where(static step => step is { IsWrite: true, Found: not null })];
        Timeline initial = Follow(null, finders, unchained);
        List<Timeline> chains = [.. steps
            .Where(step => step is { IsWrite: true, Found: null } && (step.IsCertain || finders.Contains(step.Id)))
            .Select(root => Follow(root, finders, unchained)).OrderBy(static chain => chain.Earliest!.CompletedUs)];
        if (unchained.Count > 0)
            return new Conflict("writes replaced each other in a circle", [.. steps.Where(unchained.Contains).Take(2)]);
        if ((initial.Conflict ?? chains.Find(static chain => chain.Conflict is not null)?.Conflict) is { } inner) return inner;
        if (chains.Count > 0 && chains[0].Earliest!.CompletedUs < initial.Latest?.InvokedUs)
            return new Conflict(Replaced, chains[0].Earliest!, initial.Latest);
        return FindOverlap(chains);
    }

    public IEnumerable<Access> FindLost(List<Access> acknowledged, Access? lastRead, Func<Access, bool> isCovered)
    {
        Dictionary<long, Access> writes = acknowledged.Where(static access => access.IsWrite).ToDictionary(static write => write.Id);
        HashSet<Access> kept = [];
        foreach (Access start in acknowledged.Where(access => access == lastRead || !isCovered(access)))
            for (Access? access = start; access is not null && kept.Add(access);) access = writes.GetValueOrDefault(access.Found ?? 0);

        // A write is lost if an access that stands was invoked after it, and found a value from before it.
        long oldestUs = long.MaxValue;
        var witnesses = new Stack<Access>(acknowledged.Where(access => access.Found is not null && kept.Contains(access))
            .OrderBy(static access => access.Operation.InvokedUs));
        foreach (Access write in writes.Values.OrderByDescending(static write => write.Operation.CompletedUs))
        {
            while (witnesses.TryPeek(out Access? witness) && witness.Operation.InvokedUs > write.Operation.CompletedUs)
            {
                long found = witnesses.Pop().Found!.Value;
                if (found == 0) oldestUs = long.MinValue;
                else if (writes.TryGetValue(found, out Access? older)) oldestUs = Math.Min(oldestUs, older.Operation.CompletedUs);
            }

            if (oldestUs < write.Operation.InvokedUs) yield return write;
        }
    }

    private static Timeline Follow(Step? write, ILookup<long?, Step> finders, HashSet<Step> unchained)
    {
        var chain = new Timeline();
        do
        {
            if (write is not null)
            {
                chain.Add(write);
                unchained.Remove(write);
            }

            IEnumerable<Step> found = finders[write?.Id ?? 0];
            foreach (Step read in found.Where(static step => !step.IsWrite)) chain.Add(read);
            write = found.FirstOrDefault(static step => step.IsWrite);
        }
        while (write is not null);
        return chain;
    }

    /// <summary>Finds two chains of which each has to precede the other. The chains are sorted by their first reply.</summary>
    private static Conflict? FindOverlap(List<Timeline> chains)
    {
        // Element i is the chain with the last invocation among the chains up to i.
        var longest = new Timeline[chains.Count];
        for (int i = 0; i < chains.Count; i++)
        {
            Timeline chain = chains[i];
            int preceding = 0;
            for (int end = i; preceding < end;)
            {
                int middle = (preceding + end) / 2;
                if (chains[middle].Earliest!.CompletedUs < chain.Latest!.InvokedUs) preceding = middle + 1;
                else end = middle;
            }

            if (preceding > 0 && longest[preceding - 1] is { } other && chain.Earliest!.CompletedUs < other.Latest!.InvokedUs)
                return new Conflict(Replaced, other.Earliest!, chain.Earliest, chain.Latest!, other.Latest);
            longest[i] = i > 0 && longest[i - 1].Latest!.InvokedUs > chain.Latest!.InvokedUs ? longest[i - 1] : chain;
        }

        return null;
    }
}

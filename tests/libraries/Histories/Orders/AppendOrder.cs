// Linearizability of counters, lists and sets. The n-th write that takes effect has position n, and a read of size n comes right after it.
//
//   position     1   2   3 │ 4   5 │ 6   7   8 …
//   reads                  ▲       ▲                 each read of elements ends a segment: it says which writes are in it
//   writes       a   ·   c │ ·   · │ ·   g   ·       a reply with the new size fixes a position
//
// In a list every element that was read is a segment of its own. The writes that no read has seen form the last segment. The free positions
// of a segment are filled from left to right, each with the write that was completed first among those that were invoked early enough. As
// in earliest-deadline-first scheduling, any valid order can be turned into this one by exchanges, so it is the only one to check.
using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Histories.Orders;

internal sealed class AppendOrder(KeyModel model) : IOrder
{
    public Conflict? FindConflict(List<Step> steps)
    {
        List<Step> writes = steps.FindAll(static step => step.IsWrite);
        List<Step> reads = [.. steps.Where(static step => !step.IsWrite).OrderBy(static step => step.Size)];
        var positions = new Step?[(int)steps.Select(static step => step.Size ?? 0).DefaultIfEmpty().Max() + 1];
        var segments = new List<Segment>();
        Conflict? conflict = Divide(reads, segments) ?? Assign(writes, segments, positions);
        if (conflict is not null) return conflict;

        long[] deadlinesUs = Deadlines(positions, reads);
        foreach (Segment segment in segments)
        {
            conflict = Fill(segment, positions, deadlinesUs);
            if (conflict is not null) return conflict;
        }

        var timeline = new Timeline();
        for (int position = 0, next = 0; position < positions.Length; position++)
        {
            if (positions[position] is { } write) timeline.Add(write);
            while (next < reads.Count && reads[next].Size == position) timeline.Add(reads[next++]);
        }

        HashSet<Step?> placed = [.. positions];
        foreach (Step write in writes)
            if (write.IsCertain && !placed.Contains(write)) timeline.Add(write);
        return timeline.Conflict;
    }

    public IEnumerable<Access> FindLost(List<Access> acknowledged, Access? lastRead, Func<Access, bool> isCovered)
    {
        if (lastRead is null) return [];
        IEnumerable<Access> before =
            acknowledged.Where(access => access.IsWrite && access.Operation.CompletedUs < lastRead.Operation.InvokedUs);
        if (lastRead.Elements is { } elements && model != KeyModel.Deliveries)
        {
            HashSet<long> left = [.. elements];
            return before.Where(write => !left.Contains(write.Id));
        }

        // Of the writes that claim one place, one at most is left: the one that no fault covers, or else the latest.
        HashSet<long>? delivered = lastRead.Elements?.ToHashSet();
        return before.GroupBy(write => delivered is null ? write.Size : write.Id).Where(static rivals => rivals.Key is not null)
            .SelectMany(rivals => rivals.OrderBy(write => !isCovered(write)).ThenBy(static write => write.Operation.CompletedUs)
                .SkipLast((delivered?.Contains(rivals.Key!.Value) ?? rivals.Key <= lastRead.Size) ? 1 : 0));
    }

    /// <summary>Cuts the positions into segments. Each read has to continue the next shorter one.</summary>
    private Conflict? Divide(List<Step> reads, List<Segment> segments)
    {
        var known = new HashSet<long>();
        Step? shorter = null;
        foreach (Step read in reads)
        {
            if (read.Access.Elements is not { } elements) continue;
            int start = known.Count;
            long[] added = Array.FindAll(elements, known.Add);
            bool isPrefix = model == KeyModel.Set || elements.AsSpan().StartsWith(shorter?.Access.Elements);
            if (known.Count != elements.Length || !isPrefix)
                return new Conflict("neither of two reads continues the other", shorter!, read);
            if (model == KeyModel.Set) segments.Add(new Segment(start + 1, known.Count, added, read));
            else segments.AddRange(added.Select((id, index) => new Segment(start + 1 + index, start + 1 + index, [id], read)));
            shorter = read;
        }

        segments.Add(new Segment(known.Count + 1, int.MaxValue, [], shorter));
        return null;
    }

    /// <summary>Gives each write its segment, and its position if the reply has one.</summary>
    private static Conflict? Assign(List<Step> writes, List<Segment> segments, Step?[] positions)
    {
        var byId = new Dictionary<long, Step>();
        foreach (Step write in writes)
            if (write.Id != 0 && !byId.TryAdd(write.Id, write))
                return new Conflict($"{write.Id} was delivered twice", byId[write.Id], write);

        // An element that no reply claims was delivered to a client that got no reply. The earliest of those fits best.
        var anonymous = new Queue<Step>(writes.Where(static write => write.Id == 0));
        var homes = new Dictionary<Step, Segment>();
        foreach (Segment segment in segments)
        {
            foreach (long id in segment.Ids)
            {
                if (!byId.TryGetValue(id, out Step? write) && !anonymous.TryDequeue(out write))
                    return new Conflict($"no write explains {id}", segment.Read!);
                homes[write] = segment;
            }
        }

        foreach (Step write in writes)
        {
            Segment home = homes.GetValueOrDefault(write, segments[^1]);
            if (write.Size is not { } position) home.Floating.Add(write);
            else if (position < home.First || position > home.Last)
                return new Conflict($"a write was given position {position}, and a read does not have it there", write, home.Read!);
            else if (positions[position] is { } rival) return new Conflict($"two writes were given position {position}", rival, write);
            else positions[position] = write;
        }

        return null;
    }

    /// <summary>For each position, the first reply of a step that is known to come after it.</summary>
    private static long[] Deadlines(Step?[] positions, List<Step> reads)
    {
        long[] deadlinesUs = new long[positions.Length];
        long deadlineUs = long.MaxValue;
        for (int position = positions.Length - 1, next = reads.Count - 1; position > 0; position--)
        {
            while (next >= 0 && reads[next].Size == position) deadlineUs = Math.Min(deadlineUs, reads[next--].CompletedUs);
            deadlinesUs[position] = deadlineUs;
            deadlineUs = Math.Min(deadlineUs, positions[position]?.CompletedUs ?? long.MaxValue);
        }

        return deadlinesUs;
    }

    private static Conflict? Fill(Segment segment, Step?[] positions, long[] deadlinesUs)
    {
        var ready = new PriorityQueue<Step, long>();
        List<Step> floating = segment.Floating;
        for (int position = segment.First, next = 0; position <= segment.Last && position < positions.Length; position++)
        {
            if (positions[position] is not null) continue;

            // If no write was invoked early enough, the next one is taken, and the timeline names the conflict.
            for (; next < floating.Count && (ready.Count == 0 || floating[next].InvokedUs <= deadlinesUs[position]); next++)
                ready.Enqueue(floating[next], floating[next].CompletedUs);
            if (!ready.TryDequeue(out positions[position], out _))
                return new Conflict($"no write can have position {position}", [.. positions.Skip(position).OfType<Step>().Take(1)]);
        }

        return null;
    }

    /// <summary>A range of positions, the ids that belong there, and the read that says so.</summary>
    private sealed record Segment(int First, int Last, long[] Ids, Step? Read)
    {
        /// <summary>Its writes without a position, in the order of their invocation.</summary>
        public List<Step> Floating { get; } = [];
    }
}

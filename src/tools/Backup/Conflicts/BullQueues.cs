// BullMQ numbers the jobs of a queue with the counter QUEUE:id, stores each in the hash QUEUE:NUMBER, and keeps numbers in its lists.
// After a flush it counts from 1 again, and writes each job without looking whether its hash exists.

using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>Keeps the reused job numbers of BullMQ and Bull from doing harm. False follows a printed error.</summary>
internal sealed class BullQueues(ConflictStore store, List<Conflict> conflicts, ClusterLog log)
{
    private const int PageLength = 1000;

    private HashSet<(int, string)> Conflicting => field ??= [.. conflicts.Select(static it => (it.Database, it.Key))];

    /// <summary>Adds the backup's count to each counter that is below it. A repetition therefore adds nothing.</summary>
    public bool RaiseCounters() => conflicts.Where(static it => PartsOf(it).Name == "id").All(Raise);

    /// <summary>Takes those numbers out of the copy of a queue's list that now stand for other jobs, which would run twice.</summary>
    public bool LeaveOutReusedIds(Conflict list)
    {
        if (PartsOf(list) is not (var queue, "wait" or "paused" or "active")) return true;
        if (IsOfQueue(list) is not { } isOfQueue) return false;
        if (!isOfQueue) return true;
        List<string> reused = [];
        for (long start = 0; ; start += PageLength)
        {
            if (store.Call(list.Database, ["LRANGE", list.Copy, $"{start}", $"{start + PageLength - 1}"]) is not [var page]) return false;
            IEnumerable<string> ids = page.Elements.Select(static id => Conflict.TextOf(id.Bytes));
            reused.AddRange(ids.Where(id => Conflicting.Contains((list.Database, queue + id))));
            if (page.Elements.Count < PageLength) break;
        }

        if (reused.Count == 0) return true;
        log.Warn($"*** {reused.Count} jobs of {list.QuotedKey} are not put back, because later jobs have their ids. They stay conflicts.");
        // The lowest numbers are at the tail.
        reused.Reverse();
        return store.Call(reused.ConvertAll(id => (list.Database, (string[])["LREM", list.Copy, "-1", id]))) is not null;
    }

    private static (string Queue, string Name) PartsOf(Conflict conflict)
    {
        int start = conflict.Key.LastIndexOf(':') + 1;
        return (conflict.Key[..start], conflict.Key[start..]);
    }

    private static long? CountIn(Reply reply) =>
        long.TryParse(reply.Text, NumberStyles.None, CultureInfo.InvariantCulture, out long count) ? count : null;

    // Under another prefix than the default, a queue is known by a field that BullMQ always sets.
    private bool? IsOfQueue(Conflict conflict) => conflict.Key.StartsWith("bull:", StringComparison.Ordinal) ? true
        : store.Call(conflict.Database, ["HEXISTS", PartsOf(conflict).Queue + "meta", "opts.maxLenEvents"]) is [var reply]
            ? reply is { IsError: false, Integer: 1 } : null;

    private bool Raise(Conflict counter)
    {
        if (IsOfQueue(counter) is not { } isOfQueue) return false;
        if (!isOfQueue) return true;
        if (store.Call(counter.Database, ["GET", counter.Copy], ["GET", counter.Key]) is not [var saved, var present]) return false;
        if ((CountIn(saved), CountIn(present)) is not ({ } savedCount, { } count) || count >= savedCount) return true;
        if (store.Call(counter.Database, ["INCRBY", counter.Key, $"{savedCount}"]) is not [var sum]) return false;
        log.Line($"Raised the counter {counter.QuotedKey} from {count} to {sum.Integer}, so that new jobs get unused ids.");
        return true;
    }
}

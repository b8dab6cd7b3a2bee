// BullMQ numbers the jobs of a queue with the counter QUEUE:id, stores each in the hash QUEUE:NUMBER, and keeps numbers in its lists.
// After a flush it counts from 1 again, and writes each job without looking whether its hash exists.
// An old list or sorted set with such a number would run the later job again, or delete it as a finished one. So those that a queue in use
// lacks arrive as copies, and get their names when all conflicts are known.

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
    private const string Counter = "id";

    // The lists and sorted sets of numbers.
    private static readonly string[] States =
        ["wait", "paused", "active", "delayed", "prioritized", "priority", "waiting-children", "completed", "failed"];

    // Those that have a counter in the cluster. They are found at their first use, when applications are paused.
    private List<(int Database, string Name)>? _queues;

    /// <summary>The number of keys that <see cref="ReturnMissingStates"/> has created.</summary>
    public long ReturnedCount { get; private set; }

    private HashSet<(int, string)> Conflicting => field ??= [.. conflicts.Select(static it => (it.Database, it.Key))];

    /// <summary>The lists and sorted sets of its queues that a temporary server has in its database, and the cluster lacks.</summary>
    public List<byte[]>? MissingStates(DumpDatabase source)
    {
        if (FindQueues() is not { } queues) return null;
        int database = source.Number;
        List<string> names = [.. from queue in queues where queue.Database == database from state in States select queue.Name + state];
        source.Provide(names.Select(Conflict.BytesOf));
        List<Reply> types = source.Call(names.Select(static name => Conflict.Command("TYPE", name)));
        List<string> saved = [.. names.Where((_, i) => types[i].Text is "list" or "zset")];
        if (store.Call(saved.ConvertAll(name => (database, (string[])["EXISTS", name]))) is not { } counts) return null;
        return [.. saved.Where((_, i) => counts[i].Integer == 0).Select(Conflict.BytesOf)];
    }

    /// <summary>Gives their copies the names of their keys, without the reused numbers.</summary>
    public bool ReturnMissingStates() => FindQueues() is { } queues && conflicts
        .Where(it => PartsOf(it) is var (queue, name) && States.Contains(name) && queues.Contains((it.Database, queue)))
        .All(ReturnIfMissing);

    /// <summary>Adds the backup's count to each counter that is below it. A repetition therefore adds nothing.</summary>
    public bool RaiseCounters() => conflicts.Where(static it => PartsOf(it).Name == Counter).All(Raise);

    /// <summary>Takes those numbers out of the copy of a queue's list that now stand for other jobs, which would run twice.</summary>
    public bool LeaveOutReusedIds(Conflict list)
    {
        if (!States.Contains(PartsOf(list).Name)) return true;
        if (IsOfQueue(list) is not { } isOfQueue) return false;
        return !isOfQueue || (ReusedIds(list, "list") is { } reused && Remove(list, "list", reused));
    }

    private static (string Queue, string Name) PartsOf(Conflict conflict)
    {
        int start = conflict.Key.LastIndexOf(':') + 1;
        return (conflict.Key[..start], conflict.Key[start..]);
    }

    private static long? CountIn(Reply reply) =>
        long.TryParse(reply.Text, NumberStyles.None, CultureInfo.InvariantCulture, out long count) ? count : null;

    private List<(int Database, string Name)>? FindQueues()
    {
        if (_queues is not null) return _queues;
        HashSet<(int, string)> counted = [];
        return store.Scan($"*:{Counter}", key => counted.Add((key.Database, Conflict.TextOf(key.Name)[..^Counter.Length])))
            ? _queues = QueuesAmong([.. counted]) : null;
    }

    // Under another prefix than the default, a queue is known by a field that BullMQ always sets.
    private List<(int Database, string Name)>? QueuesAmong(List<(int Database, string Name)> candidates)
    {
        if (store.Call(candidates.ConvertAll(static it => (it.Database, (string[])["HEXISTS", it.Name + "meta", "opts.maxLenEvents"])))
            is not { } replies) return null;
        return [.. candidates.Where((it, i) =>
            it.Name.StartsWith("bull:", StringComparison.Ordinal) || replies[i] is { IsError: false, Integer: 1 })];
    }

    private bool? IsOfQueue(Conflict conflict) =>
        QueuesAmong([(conflict.Database, PartsOf(conflict).Queue)]) is { } queues ? queues.Count > 0 : null;

    private bool ReturnIfMissing(Conflict state)
    {
        int database = state.Database;
        if (store.Call(database, ["TYPE", state.Copy], ["EXISTS", state.Key]) is not [{ Text: var type }, var present]) return false;
        if (type is not ("list" or "zset") || present.Integer > 0 || store.SlotOf(state.Copy) != store.SlotOf(state.Key)) return true;
        if (ReusedIds(state, type) is not { } reused) return false;
        // Without a receipt, the next attempt would take the shortened value for a conflict.
        if (reused.Count > 0 && !store.StoreReceipt(state)) return false;
        if (!Remove(state, type, reused) || store.Call(database, ["EXISTS", state.Copy]) is not [var left]) return false;
        if (left.Integer == 0) return true;
        if (store.Call(database, ["RENAMENX", state.Copy, state.Key]) is not [var renamed]) return false;
        ReturnedCount += renamed.Integer;
        return true;
    }

    private List<string>? ReusedIds(Conflict state, string type)
    {
        (string queue, string range) = (PartsOf(state).Queue, type == "list" ? "LRANGE" : "ZRANGE");
        List<string> reused = [];
        for (long start = 0; ; start += PageLength)
        {
            if (store.Call(state.Database, [range, state.Copy, $"{start}", $"{start + PageLength - 1}"]) is not [var page]) return null;
            IEnumerable<string> ids = page.Elements.Select(static id => Conflict.TextOf(id.Bytes));
            reused.AddRange(ids.Where(id => Conflicting.Contains((state.Database, queue + id))));
            if (page.Elements.Count < PageLength) return reused;
        }
    }

    private bool Remove(Conflict state, string type, List<string> ids)
    {
        if (ids.Count == 0) return true;
        log.Warn($"*** {ids.Count} jobs of {state.QuotedKey} are not put back, because later jobs have their ids. They stay conflicts.");
        string[] removal = type == "list" ? ["LREM", state.Copy, "-1"] : ["ZREM", state.Copy];
        // The lowest numbers are at the tail.
        return store.Call([.. Enumerable.Reverse(ids).Select(id => (state.Database, (string[])[.. removal, id]))]) is not null;
    }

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

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>
/// Moves the elements of kept lists to their keys. LMOVE leaves each element in exactly one of the two lists, so a run can stop at any
/// point, and be repeated. The receipt keeps a later restore from bringing the same list back once more.
/// </summary>
internal sealed class ListPutBack(ClusterRequest request, ConflictStore store, BullQueues queues, ClusterLog log)
{
    public const string Head = "head", Tail = "tail";

    private const int MovedAtOnce = 1000;

    private long _elementCount, _listCount;

    /// <summary>Is called before each batch of writes.</summary>
    public Action? BeforeBatch { get; init; }

    /// <summary>The number of lists that stay conflicts, for a reason that has been printed.</summary>
    public long RefusedCount { get; private set; }

    public string Summary => $"Put {_elementCount} elements back at the {request.PutBack} of {_listCount} lists";

    /// <summary>What is wrong with the option; null if it is valid or absent.</summary>
    public static string? FaultOf(ClusterRequest request, ClusterLog log) => request.PutBack is null or Head or Tail ? null
        : $"{log.Option("put-back")} takes {Head} or {Tail}. BullMQ, Sidekiq and Celery take their next job from the {Tail}.";

    /// <summary>Passes over conflicts of other types; false after an error, which is printed.</summary>
    public bool Run(List<Conflict> conflicts)
    {
        if (store.CallOnCopies("TYPE", conflicts) is not { } types) return false;
        if (!conflicts.Where((_, i) => types[i].Text == "list").All(PutBack)) return false;
        log.Report.Add("put-back", ("lists", _listCount), ("elements", _elementCount), ("refused", RefusedCount));
        return true;
    }

    private bool PutBack(Conflict list)
    {
        BeforeBatch?.Invoke();
        if (store.SlotOf(list.Copy) != store.SlotOf(list.Key)) return Refuse(list, "The key groups give its copy another slot.");
        if (store.Call(list.Database, ["TYPE", list.Key], ["EXISTS", list.Receipt], ["PEXPIRETIME", list.Copy])
            is not [var type, var receipts, var deadline]) return false;
        if (type.Text is not ("list" or "none")) return Refuse(list, $"It is a {type.Text} now.");
        if (!queues.LeaveOutReusedIds(list)) return false;
        if (receipts.Integer == 0 && !request.AllowDuplicates)
        {
            if (Overlaps(list) is not { } overlaps) return false;
            if (overlaps) return Refuse(list, $"It has old elements already. 'conflicts' with {log.Option("allow-duplicates")} adds all.");
        }

        return store.StoreReceipt(list) && Move(list, type.Text == "none" && deadline.Integer > 0 ? deadline.Integer : null);
    }

    // A list that was never deleted, or has been restored before, keeps one of its ends until clients have taken all old elements.
    private bool? Overlaps(Conflict list) =>
        store.Call(list.Database, ["LINDEX", list.Copy, "0"], ["LINDEX", list.Copy, "-1"]) is not { } ends ? null
        : store.Call([.. ends.Where(static end => !end.IsNull)
            .Select(end => (list.Database, (string[])["LPOS", list.Key, Conflict.TextOf(end.Bytes)]))])?.Any(static at => !at.IsNull);

    private bool Move(Conflict list, long? deadlineMs)
    {
        (string from, string to) = request.PutBack == Head ? ("RIGHT", "LEFT") : ("LEFT", "RIGHT");
        while (store.Call(list.Database, ["LLEN", list.Copy]) is [{ Integer: var length }])
        {
            if (length == 0)
            {
                _listCount++;
                return true;
            }

            BeforeBatch?.Invoke();
            int count = (int)Math.Min(length, MovedAtOnce);
            IEnumerable<string[]> commands = Enumerable.Repeat<string[]>(["LMOVE", list.Copy, list.Key, from, to], count);
            if (deadlineMs is not null) commands = commands.Append(["PEXPIREAT", list.Key, $"{deadlineMs}", "NX"]);
            if (store.Call(list.Database, commands.ToArray()) is not { } replies) return false;
            _elementCount += replies.Take(count).Count(static reply => reply is { IsNull: false, IsError: false });
            if (replies.Any(static reply => reply.IsError)) return Refuse(list, "A client has given it another type meanwhile.");
        }

        return false;
    }

    private bool Refuse(Conflict list, string reason)
    {
        RefusedCount++;
        log.Warn($"*** The list {list.QuotedKey} stays a conflict. {reason}");
        return true;
    }
}

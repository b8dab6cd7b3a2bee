// Commands that remove elements from a list.
//
// A blocking command that finds no element blocks its client, and runs again from the start when one of its keys holds a list (KeyWait.cs).
// It is propagated as the command that does not block.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class ListPops
{
    [Command("LPOP", arity: -2, Flags.Write | Flags.Fast, Group.List, since: "1.0.0",
        syntax: "key:key [count:integer^6.2.0]",
        Summary = "Removes and returns elements from the head of a list.",
        Complexity = "O(N) where N is the number of elements returned.",
        History = ["6.2.0|Added the `count` argument."])]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete)]
    internal static void LPop(ref CommandContext call) => Pop(ref call, atHead: true);

    [Command("RPOP", arity: -2, Flags.Write | Flags.Fast, Group.List, since: "1.0.0",
        syntax: "key:key [count:integer^6.2.0]",
        Summary = "Removes and returns elements from the tail of a list.",
        Complexity = "O(N) where N is the number of elements returned.",
        History = ["6.2.0|Added the `count` argument."])]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete)]
    internal static void RPop(ref CommandContext call) => Pop(ref call, atHead: false);

    [Command("BLPOP", arity: -3, Flags.Write | Flags.Blocking, Group.List, since: "2.0.0",
        syntax: "key:key+ timeout:double",
        Summary = "Removes and returns the first element of the first list that is not empty. Blocks until there is one.",
        Complexity = "O(N) where N is the number of keys.",
        History = ["6.0.0|`timeout` may be a fraction of a second."], Traits = Traits.TakesFirstJob, AcrossSlots = AcrossSlots.PopFirst)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete, Last = -2)]
    internal static void BLPop(ref CommandContext call) => PopOrBlock(ref call, atHead: true);

    [Command("BRPOP", arity: -3, Flags.Write | Flags.Blocking, Group.List, since: "2.0.0",
        syntax: "key:key+ timeout:double",
        Summary = "Removes and returns the last element of the first list that is not empty. Blocks until there is one.",
        Complexity = "O(N) where N is the number of keys.",
        History = ["6.0.0|`timeout` may be a fraction of a second."], Traits = Traits.TakesLastJob, AcrossSlots = AcrossSlots.PopFirst)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete, Last = -2)]
    internal static void BRPop(ref CommandContext call) => PopOrBlock(ref call, atHead: false);

    [Command("LMPOP", arity: -4, Flags.Write, Group.List, since: "7.0.0",
        syntax: "numkeys:integer key:key+ where:(LEFT | RIGHT) [COUNT count:integer]",
        Summary = "Removes and returns elements from either end of the first list that is not empty.",
        Complexity = "O(N+M) where N is the number of keys and M the number of elements returned.", AcrossSlots = AcrossSlots.PopFirst)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete, KeyNum = 0, FirstKey = 1)]
    internal static void LMPop(ref CommandContext call)
    {
        if (!PopArguments.TryRead(call, 1, "LEFT"u8, "RIGHT"u8, out PopArguments pop)) return;
        if (!TryPop(call, pop)) call.Reply.NullArray();
    }

    [Command("BLMPOP", arity: -5, Flags.Write | Flags.Blocking, Group.List, since: "7.0.0",
        syntax: "timeout:double numkeys:integer key:key+ where:(LEFT | RIGHT) [COUNT count:integer]",
        Summary = "Removes and returns elements from either end of the first list that is not empty. Blocks until there is one.",
        Complexity = "O(N+M) where N is the number of keys and M the number of elements returned.", AcrossSlots = AcrossSlots.PopFirst)]
    [Key(2, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete, KeyNum = 0, FirstKey = 1)]
    internal static void BLMPop(ref CommandContext call)
    {
        if (!PopArguments.TryRead(call, 2, "LEFT"u8, "RIGHT"u8, out PopArguments pop)) return;
        if (!call.TryTimeoutSeconds(1, out long timeoutMs)) return;
        if (!TryPop(call, pop)) call.Block(ObjectType.List, pop.FirstKey, pop.KeyCount, timeoutMs);
    }

    [Command("LTRIM", arity: 4, Flags.Write, Group.List, since: "1.0.0",
        syntax: "key:key start:integer stop:integer",
        Summary = "Removes all elements of a list that are outside a range of indexes.",
        Complexity = "O(N) where N is the number of removed elements.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void LTrim(ref CommandContext call)
    {
        if (!call.TryLong(2, out long start) || !call.TryLong(3, out long stop)) return;
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.List)) return;
        if (entry.Found) Trim(ref call, entry, start, stop);
        call.Reply.Ok();
    }

    [Command("LREM", arity: 4, Flags.Write, Group.List, since: "1.0.0",
        syntax: "key:key count:integer element",
        Summary = "Removes the elements of a list that are equal to a value: all of them, or up to a count from either end.",
        Complexity = "O(N) where N is the length of the list.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void LRem(ref CommandContext call)
    {
        if (!call.TryLong(2, out long most)) return;

        // Older servers accept this count, so a primary or a file may have it.
        if (most == long.MinValue && call.Db.Expired != ExpiredKeys.Ignore)
        {
            call.Reply.Error(ErrorReplies.LongRange);
            return;
        }

        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.List)) return;
        if (!entry.Found)
        {
            call.Reply.Integer(0);
            return;
        }

        ListEdit list = ListEdit.Begin(call, entry);
        long removed = list.Remove(call[3], fromTail: most < 0, most == long.MinValue ? 0 : Math.Abs(most));
        list.Finish(call, call[1], "lrem", removed);
        call.Reply.Integer(removed);
    }

    private static void Pop(ref CommandContext call, bool atHead)
    {
        if (call.Count > 3)
        {
            call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
            return;
        }

        long count = 1;
        bool isOne = call.Count == 2;
        if (!isOne)
        {
            if (!call.TryLong(2, out count, ErrorReplies.MustBePositive)) return;
            if (count < 0)
            {
                call.Reply.Error(ErrorReplies.MustBePositive);
                return;
            }
        }

        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.List)) return;
        if (!entry.Found)
        {
            if (isOne) call.Reply.Null();
            else call.Reply.NullArray();
            return;
        }

        if (!isOne)
        {
            count = Math.Min(count, ListView.Of(call, entry).Count);
            call.Reply.Array(count);
            if (count == 0) return;
        }

        ListView.Of(call, entry).ReplyFromEnd(call.Reply, atHead, count);
        Remove(call, call[1], entry, atHead, count);
    }

    private static void PopOrBlock(ref CommandContext call, bool atHead)
    {
        int keys = call.Count - 2;
        if (!call.TryTimeoutSeconds(call.Count - 1, out long timeoutMs)) return;
        bool isWatched = call.Services.BeginsPop(call.MayBlock);
        for (int i = 1; isWatched && i <= keys; i++) call.Services.PopsFrom(call.Db.Index, call[i]);
        Span<byte> digits = stackalloc byte[20];
        for (int i = 1; i <= keys; i++)
        {
            EntryRef entry = call.FindForWrite(call[i]);
            if (!call.Holds(entry, ObjectType.List)) return;
            if (!entry.Found) continue;
            if (call.MayBlock && call.Services.DefersPop(call)) break;
            call.Reply.Array(2);
            call.Reply.Bulk(call[i]);
            ListView list = ListView.Of(call, entry);
            list.ReplyFromEnd(call.Reply, atHead, 1);
            if (isWatched)
            {
                UnixMs? expiry = entry.TryGetExpiry(out UnixMs at) ? at : null;
                call.Services.Popped(new PoppedElement(call[i], atHead, list.Read(list.End(atHead)).WriteText(digits), expiry));
            }

            Remove(call, call[i], entry, atHead, 1);
            Propagate(call, call[i], atHead, null);
            return;
        }

        call.Block(ObjectType.List, 1, keys, timeoutMs);
    }

    /// <summary>LMPOP: pops elements of the first list that exists. Returns false, without a reply, if there is none.</summary>
    private static bool TryPop(in CommandContext call, PopArguments pop)
    {
        bool atHead = !pop.FromLast;
        for (int i = pop.FirstKey; i < pop.FirstKey + pop.KeyCount; i++)
        {
            EntryRef entry = call.FindForWrite(call[i]);
            if (!call.Holds(entry, ObjectType.List)) return true;
            if (!entry.Found) continue;
            ListView list = ListView.Of(call, entry);
            long count = Math.Min(pop.Count, list.Count);
            call.Reply.Array(2);
            call.Reply.Bulk(call[i]);
            call.Reply.Array(count);
            list.ReplyFromEnd(call.Reply, atHead, count);
            Remove(call, call[i], entry, atHead, count);
            Propagate(call, call[i], atHead, count);
            return true;
        }

        return false;
    }

    /// <summary>Removes popped elements, which must exist, from one end of a list.</summary>
    internal static void Remove(in CommandContext call, ReadOnlySpan<byte> key, EntryRef entry, bool atHead, long count)
    {
        string eventName = atHead ? "lpop" : "rpop";
        if (ListView.Of(call, entry).Count == count)
        {
            // Queues are often emptied by a pop: deleting the key is faster than an edit.
            call.Db.Delete(entry);
            call.Wrote(key, EventClass.List, eventName, count);
            call.Notify(EventClass.Generic, "del", key);
            return;
        }

        ListEdit list = ListEdit.Begin(call, entry);
        if (count == 1) list.DeleteEnd(atHead);
        else list.DeleteRange(atHead ? 0 : list.Count - count, count);
        list.Finish(call, key, eventName, count);
    }

    /// <summary>Propagates a pop from one of several keys as LPOP or RPOP.</summary>
    private static void Propagate(in CommandContext call, ReadOnlySpan<byte> key, bool atHead, long? count)
    {
        Propagation instead = call.Propagation;
        instead.Instead(call.Db.Index, count is null ? 2 : 3);
        instead.Add(atHead ? "LPOP"u8 : "RPOP"u8);
        instead.Add(key);
        if (count is not null) instead.Add(count.Value);
    }

    private static void Trim(ref CommandContext call, EntryRef entry, long start, long stop)
    {
        ListEdit list = ListEdit.Begin(call, entry);
        long length = list.Count;
        (start, long kept) = ListReads.Clip(length, start, stop);
        list.DeleteRange(start + kept, length - start - kept);
        list.DeleteRange(0, start);
        bool isDeleted = list.Save(call, call[1]);

        // As Redis: the event is published even if the list is unchanged.
        call.Wrote(call[1], EventClass.List, "ltrim", changes: length - kept);
        if (isDeleted) call.Notify(EventClass.Generic, "del", call[1]);
    }
}

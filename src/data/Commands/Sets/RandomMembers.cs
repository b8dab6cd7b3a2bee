// SPOP and SRANDMEMBER: random members, each with the same probability.
//
// Several distinct members are chosen in one of two ways. From a packed set, or when a large part of the set is wanted, by one pass that
// takes each member with probability wanted/left (selection sampling: Knuth, volume 2, 3.4.2, algorithm S). Otherwise by drawing random
// members until there are enough distinct ones.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

internal static class RandomMembers
{
    private const int PassShare = 3;
    private const int BatchMembers = 1024;
    private const int MaxOnStack = 256;
    private const long MaxRepeated = 10_000_000;

    [Command("SPOP", arity: -2, Flags.Write | Flags.Fast, Group.Set, since: "1.0.0",
        syntax: "key:key [count:integer^3.2.0]",
        Summary = "Removes and returns random members of a set.",
        Complexity = "O(1) without a count, O(N) with one, where N is the number of members returned.", Tips = "nondeterministic_output",
        History = ["3.2.0|Added the `count` argument."])]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete)]
    internal static void SPop(ref CommandContext call)
    {
        if (call.Count > 3)
        {
            call.Reply.Error(ErrorReplies.Syntax);
            return;
        }

        long count = 1;
        if (call.Count == 3 && (!NumberText.TryInt64(call[2], out count) || count < 0))
        {
            call.Reply.Error(ErrorReplies.MustBePositive);
            return;
        }

        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Set)) return;
        if (call.Count == 2)
        {
            if (entry.Found) PopOne(ref call, entry);
            else call.Reply.Null();
        }
        else if (!entry.Found || count == 0) call.Reply.Set(0);
        else if (count >= SetView.Of(call, entry).Count) PopAll(ref call, entry);
        else if (MayExceedRoom(call, entry, count)) PopSingly(ref call, entry, count);
        else PopSome(ref call, entry, (int)Math.Min(count, int.MaxValue));
    }

    [Command("SRANDMEMBER", arity: -2, Flags.ReadOnly, Group.Set, since: "1.0.0",
        syntax: "key:key [count:integer^2.6.0]",
        Summary = "Returns random members of a set without removing them.",
        Complexity = "O(1) without a count, O(N) with one, where N is the number of members returned.", Tips = "nondeterministic_output",
        History = ["2.6.0|Added the `count` argument."])]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void SRandMember(ref CommandContext call)
    {
        if (call.Count > 3)
        {
            call.Reply.Error(ErrorReplies.Syntax);
            return;
        }

        long count = 0;
        if (call.Count == 3 && !TryCount(ref call, 2, out count)) return;
        EntryRef entry = call.Find(call[1]);
        if (!call.Holds(entry, ObjectType.Set)) return;
        if (call.Count == 2)
        {
            if (entry.Found) call.Reply.Bulk(SetView.Of(call, entry).Random(call.Services.SeededRandom));
            else call.Reply.Null();
        }
        else if (!entry.Found || count == 0) call.Reply.Array(0);
        else if (count < 0) ReplyAny(ref call, SetView.Of(call, entry), -count);
        else ReplyDifferent(ref call, SetView.Of(call, entry), count);
    }

    /// <summary>Reads a count that may be negative. Replies with an error and returns false if it is none.</summary>
    internal static bool TryCount(ref CommandContext call, int index, out long count)
    {
        if (!call.TryLong(index, out count)) return false;
        if (count != long.MinValue) return true;
        call.Reply.Error(ErrorReplies.LongRange);
        return false;
    }

    /// <summary>
    /// Whether a reply may have this many elements, with repetitions. The size of the collection does not limit such a reply, and it blocks
    /// all other clients while it is written. A client that asks for more is disconnected, as in Redis when it exceeds an output limit.
    /// </summary>
    internal static bool MayRepeat(ReplyWriter reply, long count)
    {
        if (count <= MaxRepeated) return true;
        reply.Cut();
        return false;
    }

    /// <summary>
    /// Selection sampling: whether the next of <paramref name="left"/> elements is one of the <paramref name="wanted"/> still to be chosen.
    /// </summary>
    internal static bool IsChosen(SeededRandom random, long wanted, long left) => random.Below(left) < wanted;

    /// <summary>Whether to choose by one pass over all members of a hash table rather than by drawing.</summary>
    internal static bool IsManyOf(long wanted, long all) => wanted * PassShare > all;

    /// <summary>Draws random members of a hash table until it finds one that was not chosen before.</summary>
    internal static Member Draw(CommandServices services, nint root, scoped ChosenNumbers chosen)
    {
        while (true)
        {
            Member member = services.Databases.Collections.Members.Random(root, services.SeededRandom);
            if (chosen.Add(member.Block)) return member;
        }
    }

    private static void ReplyAny(ref CommandContext call, scoped SetView set, long count)
    {
        if (!MayRepeat(call.Reply, count)) return;
        call.Reply.Array(count);
        for (; count > 0 && !call.Reply.IsCut; count--) call.Reply.Bulk(set.Random(call.Services.SeededRandom));
    }

    private static void ReplyDifferent(ref CommandContext call, scoped SetView set, long count)
    {
        long left = set.Count, wanted = Math.Min(count, left);
        call.Reply.Array(wanted);
        if (wanted == 1)
        {
            call.Reply.Bulk(set.Random(call.Services.SeededRandom));
            return;
        }

        if (set.Encoding == ObjectEncoding.HashTable && !IsManyOf(wanted, left))
        {
            var chosen = new ChosenNumbers(call.Services, wanted);
            for (; wanted > 0; wanted--) call.Reply.Bulk(Draw(call.Services, set.Root, chosen).Name);
            return;
        }

        foreach (ListpackElement member in set)
        {
            if (!IsChosen(call.Services.SeededRandom, wanted, left--)) continue;
            call.Reply.Bulk(member);
            if (--wanted == 0) return;
        }
    }

    private static void PopOne(ref CommandContext call, EntryRef entry)
    {
        SetEdit set = SetEdit.Begin(call, entry);
        Propagation instead = call.Propagation;
        instead.Instead(call.Db.Index, 3);
        instead.Add("SREM"u8);
        instead.Add(call[1]);
        PopAny(ref call, ref set);
        set.Finish(call, call[1], "spop", changes: 1);
    }

    private static void PopAll(ref CommandContext call, EntryRef entry)
    {
        SetView set = SetView.Of(call, entry);
        long count = set.Count;
        SetMembers.ReplyAll(call.Reply, set);
        bool later = call.Services.Options.LazyServerDelete;
        call.Db.Delete(entry, later ? FreeMode.Later : FreeMode.Now);
        call.Wrote(call[1], EventClass.Set, "spop", count);
        call.Notify(EventClass.Generic, "del", call[1]);
        call.Propagation.InsteadRemoval(call.Db.Index, call[1], unlink: later);
    }

    // In an SREM, a member takes at most twice what it takes in a table.
    private static bool MayExceedRoom(in CommandContext call, EntryRef entry, long count) => entry.Encoding == ObjectEncoding.HashTable
        && !call.Services.MayPropagate(2 * call.Db.MemoryUsage(entry) + count / BatchMembers * call[1].Length, ownCopies: 1);

    /// <summary>Pops members for as long as there is room to propagate them.</summary>
    private static void PopSingly(ref CommandContext call, EntryRef entry, long count)
    {
        SetEdit set = SetEdit.Begin(call, entry);
        long popped = 0;
        call.Reply.BeginCounted();
        do
        {
            ReadOnlySpan<byte> member = call.Db.Collections.Members.Random(set.View.Root, call.Services.SeededRandom).Name;
            call.Reply.Bulk(member);
            if (call.Services.IsPropagating)
            {
                BeginBatch(ref call, 0, 1);
                call.Propagation.Add(member);
            }

            set.Remove(member);
        }
        while (++popped < count && call.Services.MayPropagate(1, ownCopies: 1));
        call.Reply.EndCountedSet(popped);
        set.Finish(call, call[1], "spop", popped);
    }

    private static void PopSome(ref CommandContext call, EntryRef entry, int count)
    {
        call.Reply.Set(count);
        SetEdit set = SetEdit.Begin(call, entry);
        if (set.Encoding == ObjectEncoding.HashTable)
        {
            for (int i = 0; i < count; i++)
            {
                BeginBatch(ref call, i, count);
                PopAny(ref call, ref set);
            }
        }
        else
        {
            Span<int> chosen = count <= MaxOnStack ? stackalloc int[count] : new int[count];
            if (set.Encoding == ObjectEncoding.Listpack) PopFromListpack(ref call, ref set, chosen);
            else PopFromIntegers(ref call, ref set, chosen);
        }

        set.Finish(call, call[1], "spop", count);
    }

    /// <summary>Begins another SREM to propagate when the last one has its maximum of members.</summary>
    private static void BeginBatch(ref CommandContext call, int done, int count)
    {
        if (done % BatchMembers != 0) return;
        Propagation instead = call.Propagation;
        instead.Instead(call.Db.Index, 2 + Math.Min(BatchMembers, count - done));
        instead.Add("SREM"u8);
        instead.Add(call[1]);
    }

    private static void PopAny(ref CommandContext call, ref SetEdit set)
    {
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        ListpackElement member = set.View.Random(call.Services.SeededRandom);
        ReadOnlySpan<byte> text = member.WriteText(scratch);
        call.Reply.Bulk(text);
        call.Propagation.Add(text);
        set.Remove(text);
    }

    private static void PopFromListpack(ref CommandContext call, ref SetEdit set, scoped Span<int> chosen)
    {
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        ReadOnlySpan<byte> pack = set.View.Packed;
        int done = 0, left = Listpack.Count(pack);
        for (int at = Listpack.First(pack); done < chosen.Length; left--)
        {
            ListpackElement member = Listpack.Read(pack, at, out int next);
            if (IsChosen(call.Services.SeededRandom, chosen.Length - done, left))
            {
                BeginBatch(ref call, done, chosen.Length);
                call.Reply.Bulk(member);
                call.Propagation.Add(member.WriteText(scratch));
                chosen[done++] = at;
            }

            at = next;
        }

        set.RemoveAll(chosen);
    }

    private static void PopFromIntegers(ref CommandContext call, ref SetEdit set, scoped Span<int> chosen)
    {
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        int done = 0, left = IntegerSet.CountOf(set.View.Packed);
        for (int rank = 0; done < chosen.Length; rank++, left--)
        {
            if (!IsChosen(call.Services.SeededRandom, chosen.Length - done, left)) continue;
            ReadOnlySpan<byte> text = DecimalText.Format(IntegerSet.At(set.View.Packed, rank), scratch);
            BeginBatch(ref call, done, chosen.Length);
            call.Reply.Bulk(text);
            call.Propagation.Add(text);
            chosen[done++] = rank;
        }

        // From the last to the first, so that the ranks of the others stay what they are.
        for (int i = chosen.Length - 1; i >= 0; i--) set.Remove(new ListpackElement(IntegerSet.At(set.View.Packed, chosen[i])));
    }
}

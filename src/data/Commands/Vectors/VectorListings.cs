// VRANGE and VRANDMEMBER: the names of elements, found by their ranks.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class VectorListings
{
    [Command("VRANGE", arity: -4, Flags.ReadOnly | Flags.Module, Group.Module, since: "8.4.0",
        syntax: "key:key start end [count:integer]",
        Summary = "Returns the elements of a vector set within a range of names, in order.",
        Complexity = "O(M*log(N)) where N is the number of elements in the set and M the number returned.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void VRange(ref CommandContext call)
    {
        long count = -1;
        ReadOnlySpan<byte> start = call[2], end = call[3];
        if (call.Count > 5) call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
        else if (call.Count == 5 && !NumberText.TryInt64(call[4], out count)) call.Reply.Error(VectorErrors.RangeCount);
        else if (!IsBound(start)) call.Reply.Error(VectorErrors.RangeStart);
        else if (!IsBound(end)) call.Reply.Error(VectorErrors.RangeEnd);
        else if (start[0] == '+' || end[0] == '-') call.Reply.Error(VectorErrors.RangeReversed);
        else ReplyRange(ref call, start, end, count < 0 ? long.MaxValue : count);
    }

    [Command("VRANDMEMBER", arity: -2, Flags.ReadOnly | Flags.Module, Group.Module, since: "8.0.0",
        syntax: "key:key [count:integer]",
        Summary = "Returns random elements of a vector set.",
        Complexity = "O(M*log(N)) where N is the number of elements in the set and M the number returned.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void VRandMember(ref CommandContext call)
    {
        long count = 1;
        if (call.Count > 3) call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
        else if (call.Count == 3 && !NumberText.TryInt64(call[2], out count)) call.Reply.Error(VectorErrors.SampleCount);
        else if (count == long.MinValue) call.Reply.Error(ErrorReplies.LongRange);
        else if (count == 0) call.Reply.Array(0);
        else ReplySample(ref call, count);
    }

    private static bool IsBound(ReadOnlySpan<byte> text) => text is [(byte)'-' or (byte)'+'] or [(byte)'[' or (byte)'(', _, ..];

    private static void ReplyRange(ref CommandContext call, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, long count)
    {
        EntryRef entry = call.Find(call[1]);
        if (!call.Holds(entry, ObjectType.VectorSet)) return;
        if (!entry.Found)
        {
            call.Reply.Array(0);
            return;
        }

        var set = new VectorSet(entry.Root);
        int first = start[0] == '-' ? 0 : set.CountBefore(start[1..], isIncluded: start[0] == '(');
        int past = end[0] == '+' ? set.Count : set.CountBefore(end[1..], isIncluded: end[0] == '[');
        count = Math.Clamp(past - first, 0, count);
        call.Reply.Array(count);
        for (int i = 0; i < count; i++) ReplyName(ref call, set, first + i);
    }

    private static void ReplySample(ref CommandContext call, long count)
    {
        EntryRef entry = call.Find(call[1]);
        if (!call.Holds(entry, ObjectType.VectorSet)) return;
        if (!entry.Found)
        {
            if (call.Count == 2) call.Reply.Null();
            else call.Reply.Array(0);
            return;
        }

        var set = new VectorSet(entry.Root);
        if (call.Count == 2) ReplyName(ref call, set, call.Services.SeededRandom.Below(set.Count));
        else if (count > 0) ReplyDifferent(ref call, set, (int)Math.Min(count, set.Count));
        else if (RandomMembers.MayRepeat(call.Reply, -count)) ReplyAny(ref call, set, -count);
    }

    private static void ReplyAny(ref CommandContext call, VectorSet set, long count)
    {
        call.Reply.Array(count);
        for (; count > 0 && !call.Reply.IsCut; count--) ReplyName(ref call, set, call.Services.SeededRandom.Below(set.Count));
    }

    // Floyd's sampling: one random number for each rank that is chosen.
    private static void ReplyDifferent(ref CommandContext call, VectorSet set, int count)
    {
        var chosen = new ChosenNumbers(call.Services, count);
        call.Reply.Array(count);
        for (int last = set.Count - count; last < set.Count; last++)
        {
            int rank = call.Services.SeededRandom.Below(last + 1);
            if (!chosen.Add(rank)) chosen.Add(rank = last);
            ReplyName(ref call, set, rank);
        }
    }

    private static void ReplyName(ref CommandContext call, VectorSet set, int rank) => call.Reply.Bulk(set.NameOf(set.AtRank(rank)));
}

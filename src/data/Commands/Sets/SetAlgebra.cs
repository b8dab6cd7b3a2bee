// Intersection, union and difference of sets, returned or stored.
//
// The intersection enumerates the smallest set and looks each member up in the others. The difference either enumerates the first set and
// looks each member up in the others, the largest first, or copies the first set and removes the members of the others: whichever visits
// fewer members.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class SetAlgebra
{
    private const int MaxOnStack = 64;

    private enum Operation
    {
        Intersection,
        Union,
        Difference,
    }

    [Command("SINTER", arity: -2, Flags.ReadOnly, Group.Set, since: "1.0.0",
        syntax: "key:key+",
        Summary = "Returns the intersection of several sets.",
        Complexity = "O(N*M) in the worst case, where N is the size of the smallest set and M the number of sets.",
        Tips = "nondeterministic_output_order", AcrossSlots = AcrossSlots.Compute)]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access, Last = -1)]
    internal static void SInter(ref CommandContext call)
    {
        Span<EntryRef> sets = call.Count <= MaxOnStack ? stackalloc EntryRef[call.Count - 1] : new EntryRef[call.Count - 1];
        if (!TryFind(ref call, 1, sets, out int missing)) return;
        if (missing > 0)
        {
            call.Reply.Set(0);
            return;
        }

        SortBySize(ref call, sets, descending: false);
        call.Reply.BeginCounted();
        long count = 0;
        foreach (ListpackElement member in SetFilter.InAll(call, sets))
        {
            call.Reply.Bulk(member);
            count++;
        }

        call.Reply.EndCountedSet(count);
    }

    [Command("SINTERCARD", arity: -3, Flags.ReadOnly, Group.Set, since: "7.0.0",
        syntax: "numkeys:integer key:key+ [LIMIT limit:integer]",
        Summary = "Returns the number of members in the intersection of several sets.",
        Complexity = "O(N*M) in the worst case, where N is the size of the smallest set and M the number of sets.",
        AcrossSlots = AcrossSlots.Compute)]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access, KeyNum = 0, FirstKey = 1)]
    internal static void SInterCard(ref CommandContext call)
    {
        if (!TryKeyCount(ref call, out int keys) || !TryLimit(ref call, 2 + keys, out long limit)) return;
        Span<EntryRef> sets = keys <= MaxOnStack ? stackalloc EntryRef[keys] : new EntryRef[keys];
        if (!TryFind(ref call, 2, sets, out int missing)) return;
        long count = 0;
        if (missing == 0)
        {
            SortBySize(ref call, sets, descending: false);
            foreach (ListpackElement _ in SetFilter.InAll(call, sets))
                if (++count == limit) break;
        }

        call.Reply.Integer(count);
    }

    [Command("SUNION", arity: -2, Flags.ReadOnly, Group.Set, since: "1.0.0",
        syntax: "key:key+",
        Summary = "Returns the union of several sets.",
        Complexity = "O(N) where N is the number of members in all given sets together.", Tips = "nondeterministic_output_order",
        AcrossSlots = AcrossSlots.Compute)]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access, Last = -1)]
    internal static void SUnion(ref CommandContext call) => Reply(ref call, Operation.Union);

    [Command("SDIFF", arity: -2, Flags.ReadOnly, Group.Set, since: "1.0.0",
        syntax: "key:key+",
        Summary = "Returns the members of the first set that are in none of the other sets.",
        Complexity = "O(N) where N is the number of members in all given sets together.", Tips = "nondeterministic_output_order",
        AcrossSlots = AcrossSlots.Compute)]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access, Last = -1)]
    internal static void SDiff(ref CommandContext call) => Reply(ref call, Operation.Difference);

    [Command("SINTERSTORE", arity: -3, Flags.Write | Flags.DenyOom, Group.Set, since: "1.0.0",
        syntax: "destination:key key:key+",
        Summary = "Stores the intersection of several sets at another key.",
        Complexity = "O(N*M) in the worst case, where N is the size of the smallest set and M the number of sets.",
        AcrossSlots = AcrossSlots.Compute)]
    [Key(1, KeyFlags.Overwrite | KeyFlags.Update)]
    [Key(2, KeyFlags.ReadOnly | KeyFlags.Access, Last = -1)]
    internal static void SInterStore(ref CommandContext call) => Store(ref call, Operation.Intersection, "sinterstore");

    [Command("SUNIONSTORE", arity: -3, Flags.Write | Flags.DenyOom, Group.Set, since: "1.0.0",
        syntax: "destination:key key:key+",
        Summary = "Stores the union of several sets at another key.",
        Complexity = "O(N) where N is the number of members in all given sets together.", AcrossSlots = AcrossSlots.Compute)]
    [Key(1, KeyFlags.Overwrite | KeyFlags.Update)]
    [Key(2, KeyFlags.ReadOnly | KeyFlags.Access, Last = -1)]
    internal static void SUnionStore(ref CommandContext call) => Store(ref call, Operation.Union, "sunionstore");

    [Command("SDIFFSTORE", arity: -3, Flags.Write | Flags.DenyOom, Group.Set, since: "1.0.0",
        syntax: "destination:key key:key+",
        Summary = "Finds the members of the first set that are in none of the other sets, and stores them at another key.",
        Complexity = "O(N) where N is the number of members in all given sets together.", AcrossSlots = AcrossSlots.Compute)]
    [Key(1, KeyFlags.Overwrite | KeyFlags.Update)]
    [Key(2, KeyFlags.ReadOnly | KeyFlags.Access, Last = -1)]
    internal static void SDiffStore(ref CommandContext call) => Store(ref call, Operation.Difference, "sdiffstore");

    private static bool TryKeyCount(ref CommandContext call, out int keys)
    {
        bool isNumber = NumberText.TryInt64(call[1], out long count) && count > 0;
        keys = (int)Math.Min(count, int.MaxValue);
        if (isNumber && keys <= call.Count - 2) return true;
        call.Reply.Error(isNumber ? ErrorReplies.MoreKeysThanArguments : ErrorReplies.NumKeysNotPositive);
        return false;
    }

    private static bool TryLimit(ref CommandContext call, int from, out long limit)
    {
        limit = 0;
        for (int i = from; i < call.Count; i += 2)
        {
            bool isLimit = call.IsKeyword(i, "LIMIT"u8) && i + 1 < call.Count;
            if (isLimit && NumberText.TryInt64(call[i + 1], out limit) && limit >= 0) continue;
            call.Reply.Error(isLimit ? ErrorReplies.LimitNegative : ErrorReplies.Syntax);
            return false;
        }

        return true;
    }

    /// <summary>
    /// Finds the sets under the keys from argument <paramref name="first"/> on. Replies with an error and returns false if one holds
    /// another type. Looking up a key may remove it as expired; entries found before remain valid for reading.
    /// </summary>
    private static bool TryFind(ref CommandContext call, int first, scoped Span<EntryRef> sets, out int missing)
    {
        missing = 0;
        for (int i = 0; i < sets.Length; i++)
        {
            sets[i] = call.Find(call[first + i]);
            if (!call.Holds(sets[i], ObjectType.Set)) return false;
            if (!sets[i].Found) missing++;
        }

        return true;
    }

    private static void SortBySize(ref CommandContext call, scoped Span<EntryRef> sets, bool descending)
    {
        if (sets.Length < 2) return;
        Span<long> sizes = sets.Length <= MaxOnStack ? stackalloc long[sets.Length] : new long[sets.Length];
        for (int i = 0; i < sets.Length; i++) sizes[i] = SizeOf(ref call, sets[i]);
        sizes.Sort(sets);
        if (descending) sets.Reverse();
    }

    private static long SizeOf(ref CommandContext call, EntryRef set) => set.Found ? SetView.Of(call, set).Count : 0;

    private static void Reply(ref CommandContext call, Operation operation)
    {
        Span<EntryRef> sets = call.Count <= MaxOnStack ? stackalloc EntryRef[call.Count - 1] : new EntryRef[call.Count - 1];
        if (!TryFind(ref call, 1, sets, out _)) return;
        SetEdit result = Compute(ref call, operation, sets, 1);
        SetMembers.ReplyAll(call.Reply, result.View);
        result.Discard();
    }

    private static void Store(ref CommandContext call, Operation operation, string eventName)
    {
        Span<EntryRef> sets = call.Count <= MaxOnStack ? stackalloc EntryRef[call.Count - 2] : new EntryRef[call.Count - 2];
        if (!TryFind(ref call, 2, sets, out int missing)) return;
        SetEdit result = operation == Operation.Intersection && missing > 0
            ? SetEdit.Build(call, ObjectEncoding.IntegerSet)
            : Compute(ref call, operation, sets, 2);
        call.Reply.Integer(result.Count);
        result.Replace(call, call[1], eventName);
    }

    private static SetEdit Compute(ref CommandContext call, Operation operation, scoped Span<EntryRef> sets, int firstKey)
    {
        if (operation == Operation.Intersection) return Intersect(ref call, sets);
        SetEdit result = SetEdit.Build(call, ObjectEncoding.IntegerSet);
        if (operation == Operation.Union)
        {
            long largest = 0;
            foreach (EntryRef set in sets) largest = Math.Max(largest, SizeOf(ref call, set));
            if (largest > call.Services.Options.SetMaxListpackEntries) result.Expect(largest);
            foreach (EntryRef set in sets) AddAll(ref call, set, ref result);
            return result;
        }

        for (int i = 1; i < sets.Length; i++)
            if (call[firstKey + i].SequenceEqual(call[firstKey])) return result;
        if (sets[0].Found) Subtract(ref call, sets, ref result);
        return result;
    }

    private static SetEdit Intersect(ref CommandContext call, scoped Span<EntryRef> sets)
    {
        SortBySize(ref call, sets, descending: false);
        SetEdit result = sets[0].Encoding == ObjectEncoding.IntegerSet
            ? SetEdit.Build(call, ObjectEncoding.IntegerSet)
            : SetEdit.Build(call, ObjectEncoding.Listpack);
        bool onlyIntegers = true;
        foreach (ListpackElement member in SetFilter.InAll(call, sets))
        {
            onlyIntegers = onlyIntegers && member.TryInteger(out _);
            result.AddNew(member);
        }

        if (onlyIntegers && result.Count > 0) result.BecomeIntegersIfFew();
        return result;
    }

    private static void Subtract(ref CommandContext call, scoped Span<EntryRef> sets, ref SetEdit result)
    {
        long ofFirst = 0, ofAll = 0;
        foreach (EntryRef set in sets)
        {
            if (!set.Found) continue;
            ofFirst += SizeOf(ref call, sets[0]);
            ofAll += SizeOf(ref call, set);
        }

        // A look-up costs less than copying and removing a member, and stops at the first set that has it.
        if (ofFirst / 2 <= ofAll)
        {
            SortBySize(ref call, sets[1..], descending: true);
            foreach (ListpackElement member in SetFilter.InNone(call, sets)) result.AddNew(member);
            return;
        }

        AddAll(ref call, sets[0], ref result);
        foreach (EntryRef set in sets[1..])
        {
            if (!set.Found) continue;
            foreach (ListpackElement member in SetView.Of(call, set)) result.Remove(member);
            if (result.Count == 0) return;
        }
    }

    private static void AddAll(ref CommandContext call, EntryRef set, ref SetEdit result)
    {
        if (!set.Found) return;
        bool isFirst = result.Count == 0;
        foreach (ListpackElement member in SetView.Of(call, set))
        {
            if (isFirst) result.AddNew(member);
            else result.Add(member);
        }
    }
}

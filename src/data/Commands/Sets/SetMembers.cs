// Commands that add, remove, find and list members of a set.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

internal static class SetMembers
{
    [Command("SADD", arity: -3, Flags.Write | Flags.DenyOom | Flags.Fast, Group.Set, since: "1.0.0",
        syntax: "key:key member+",
        Summary = "Adds members to a set, creating the set if it does not exist.",
        Complexity = "O(N) where N is the number of given members.",
        History = ["2.4.0|Accepts several `member` arguments."])]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Insert)]
    internal static void SAdd(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Set)) return;
        SetEdit set = SetEdit.Begin(call, entry, call[2], call.Count - 2);
        int added = 0;
        for (int i = 2; i < call.Count; i++) added += set.Add(call[i]) ? 1 : 0;
        set.Finish(call, call[1], "sadd", added);
        call.Reply.Integer(added);
    }

    [Command("SREM", arity: -3, Flags.Write | Flags.Fast, Group.Set, since: "1.0.0",
        syntax: "key:key member+",
        Summary = "Removes members from a set, and the set itself when no member is left.",
        Complexity = "O(N) where N is the number of given members.",
        History = ["2.4.0|Accepts several `member` arguments."])]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void SRem(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!entry.Found || !call.Holds(entry, ObjectType.Set))
        {
            if (!entry.Found) call.Reply.Integer(0);
            return;
        }

        SetEdit set = SetEdit.Begin(call, entry);
        int removed = 0;
        for (int i = 2; i < call.Count && set.Count > 0; i++) removed += set.Remove(call[i]) ? 1 : 0;
        set.Finish(call, call[1], "srem", removed);
        call.Reply.Integer(removed);
    }

    [Command("SMOVE", arity: 4, Flags.Write | Flags.Fast, Group.Set, since: "1.0.0",
        syntax: "source:key destination:key member",
        Summary = "Moves a member of one set to another set.", Complexity = "O(1)", AcrossSlots = AcrossSlots.MoveMember)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete)]
    [Key(2, KeyFlags.ReadWrite | KeyFlags.Insert)]
    internal static void SMove(ref CommandContext call)
    {
        if (!call.FindForWrite(call[1]).Found)
        {
            call.Reply.Integer(0);
            return;
        }

        EntryRef target = call.FindForWrite(call[2]);
        EntryRef source = call.FindForWrite(call[1]); // Again, since the target may just have expired.
        if (!call.Holds(source, ObjectType.Set) || !call.Holds(target, ObjectType.Set)) return;
        bool isMember = SetView.Of(call, source).Contains(call[3]);
        if (!isMember || call[1].SequenceEqual(call[2]))
        {
            call.Reply.Integer(isMember ? 1 : 0);
            return;
        }

        SetEdit from = SetEdit.Begin(call, source);
        from.Remove(call[3]);
        from.Finish(call, call[1], "srem", changes: 1);
        SetEdit to = SetEdit.Begin(call, call.FindForWrite(call[2]), call[3], 1);
        bool added = to.Add(call[3]);
        to.Finish(call, call[2], "sadd", added ? 1 : 0);
        call.Reply.Integer(1);
    }

    [Command("SISMEMBER", arity: 3, Flags.ReadOnly | Flags.Fast, Group.Set, since: "1.0.0",
        syntax: "key:key member",
        Summary = "Checks whether a value is a member of a set.", Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadOnly)]
    internal static void SIsMember(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!call.Holds(entry, ObjectType.Set)) return;
        call.Reply.Integer(entry.Found && SetView.Of(call, entry).Contains(call[2]) ? 1 : 0);
    }

    [Command("SMISMEMBER", arity: -3, Flags.ReadOnly | Flags.Fast, Group.Set, since: "6.2.0",
        syntax: "key:key member+",
        Summary = "Checks for each of several values whether it is a member of a set.",
        Complexity = "O(N) where N is the number of given values.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void SMIsMember(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!call.Holds(entry, ObjectType.Set)) return;
        call.Reply.Array(call.Count - 2);
        for (int i = 2; i < call.Count; i++) call.Reply.Integer(entry.Found && SetView.Of(call, entry).Contains(call[i]) ? 1 : 0);
    }

    [Command("SCARD", arity: 2, Flags.ReadOnly | Flags.Fast, Group.Set, since: "1.0.0",
        syntax: "key:key",
        Summary = "Returns the number of members in a set.", Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadOnly)]
    internal static void SCard(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (call.Holds(entry, ObjectType.Set)) call.Reply.Integer(entry.Found ? SetView.Of(call, entry).Count : 0);
    }

    [Command("SMEMBERS", arity: 2, Flags.ReadOnly, Group.Set, since: "1.0.0",
        syntax: "key:key",
        Summary = "Returns all members of a set.",
        Complexity = "O(N) where N is the number of members.", Tips = "nondeterministic_output_order")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void SMembers(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!call.Holds(entry, ObjectType.Set)) return;
        if (entry.Found) ReplyAll(call.Reply, SetView.Of(call, entry));
        else call.Reply.Set(0);
    }

    [Command("SSCAN", arity: -3, Flags.ReadOnly, Group.Set, since: "2.8.0",
        syntax: "key:key cursor:integer [MATCH pattern:pattern] [COUNT count:integer]",
        Summary = "Iterates over the members of a set, returning a few per call.",
        Complexity = "O(1) per call, O(N) for a complete iteration over N members.", Tips = "nondeterministic_output")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void SScan(ref CommandContext call)
    {
        if (!ScanArguments.TryCursor(ref call, 2, out ScanArguments scan)) return;
        EntryRef entry = call.Find(call[1]);
        if (!entry.Found || !call.Holds(entry, ObjectType.Set))
        {
            if (!entry.Found) ScanArguments.ReplyNothing(call.Reply);
            return;
        }

        if (!ScanArguments.TryOptions(ref call, 3, ref scan)) return;
        if (entry.IsCollection) ScanTable(ref call, entry.Root, scan);
        else ScanPacked(ref call, SetView.Of(call, entry), scan);
    }

    /// <summary>Replies with all members.</summary>
    internal static void ReplyAll(ReplyWriter reply, SetView set)
    {
        reply.Set(set.Count);
        foreach (ListpackElement member in set) reply.Bulk(member);
    }

    private static void ScanPacked(ref CommandContext call, scoped SetView set, scoped ScanArguments scan)
    {
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        ScanArguments.BeginReply(call.Reply, 0);
        call.Reply.BeginCounted();
        int count = 0;
        foreach (ListpackElement member in set)
        {
            ReadOnlySpan<byte> text = member.WriteText(scratch);
            if (!scan.Matches(text)) continue;
            call.Reply.Bulk(text);
            count++;
        }

        call.Reply.EndCountedArray(count);
    }

    private static void ScanTable(ref CommandContext call, nint root, scoped ScanArguments scan)
    {
        MemberTables members = call.Services.Databases.Collections.Members;
        ScannedMembers scanned = call.Services.ScannedMembers;
        ulong cursor = scan.Cursor;
        long steps = scan.Steps;
        scanned.Clear();
        do cursor = members.Scan(root, cursor, ref scanned.Visitor);
        while (cursor != 0 && steps-- > 0 && scanned.Count < scan.Count);
        ScanArguments.BeginReply(call.Reply, cursor);
        call.Reply.BeginCounted();
        int count = 0;
        foreach (Member member in scanned.All)
        {
            if (!scan.Matches(member.Name)) continue;
            call.Reply.Bulk(member.Name);
            count++;
        }

        call.Reply.EndCountedArray(count);
    }
}

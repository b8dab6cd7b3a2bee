// ZRANDMEMBER and ZSCAN: random members, and all members a few per call.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class SortedSetSamples
{
    [Command("ZRANDMEMBER", arity: -2, Flags.ReadOnly, Group.SortedSet, since: "6.2.0",
        syntax: "key:key [options:{count:integer [WITHSCORES]}]",
        Summary = "Returns random members of a sorted set, optionally with their scores.",
        Complexity = "O(M*log(N)) where N is the number of members in the sorted set and M the number of members returned.",
        Tips = "nondeterministic_output")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void ZRandMember(ref CommandContext call)
    {
        if (call.Count > 2)
        {
            ReplySeveral(ref call);
            return;
        }

        if (!SortedSetReads.TryFind(ref call, ReplyWhenMissing.Null, out SortedSetView set)) return;
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        SortedSetWalk walk = set.Walk(RandomRank(ref call, set), reverse: false, scratch);
        walk.MoveNext();
        call.Reply.Bulk(walk.Member);
    }

    [Command("ZSCAN", arity: -3, Flags.ReadOnly, Group.SortedSet, since: "2.8.0",
        syntax: "key:key cursor:integer [MATCH pattern:pattern] [COUNT count:integer] [NOSCORES]",
        Summary = "Iterates over the members of a sorted set and their scores, returning a few per call.",
        Complexity = "O(1) per call, O(N) for a complete iteration over N members.", Tips = "nondeterministic_output")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void ZScan(ref CommandContext call)
    {
        if (!ScanArguments.TryCursor(ref call, 2, out ScanArguments scan)) return;
        EntryRef entry = call.Find(call[1]);
        if (!entry.Found)
        {
            ScanArguments.ReplyNothing(call.Reply);
            return;
        }

        if (!call.Holds(entry, ObjectType.SortedSet) || !ScanArguments.TryOptions(ref call, 3, ref scan, "NOSCORES"u8)) return;
        SortedSetView set = SortedSetView.Of(call, entry);
        if (entry.IsCollection) ReplyScanned(ref call, set, scan);
        else ReplyPacked(ref call, set, scan);
    }

    // The reply begins with the cursor, which is known only after the scan. So the members are collected first.
    private static void ReplyScanned(ref CommandContext call, scoped SortedSetView set, scoped ScanArguments scan)
    {
        ScoredList scanned = call.Services.Scored;
        scanned.Clear();
        var collector = new Collector(scanned);
        long steps = scan.Steps;
        ulong cursor = scan.Cursor;
        do cursor = set.Scan(cursor, ref collector);
        while (cursor != 0 && steps-- > 0 && scanned.Count < scan.Count);
        ScanArguments.BeginReply(call.Reply, cursor);
        call.Reply.BeginCounted();
        int count = 0;
        Span<byte> text = stackalloc byte[PackedScore.MaxBytes];
        for (int i = 0; i < scanned.Count; i++)
        {
            if (!scan.Matches(scanned.MemberAt(i))) continue;
            count++;
            call.Reply.Bulk(scanned.MemberAt(i));
            if (scan.NamesOnly) continue;
            // As Redis: ZSCAN alone writes 17 digits, and not of packed sets.
            call.Reply.Bulk(text[..NumberText.DoubleOf17Digits(scanned.ScoreAt(i), text)]);
            count++;
        }

        call.Reply.EndCountedArray(count);
        scanned.Clear();
    }

    private static void ReplyPacked(ref CommandContext call, scoped SortedSetView set, scoped ScanArguments scan)
    {
        ScanArguments.BeginReply(call.Reply, 0);
        call.Reply.BeginCounted();
        int count = 0;
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes], text = stackalloc byte[PackedScore.MaxBytes];
        SortedSetWalk walk = set.Walk(scratch);
        while (walk.MoveNext())
        {
            if (!scan.Matches(walk.Member)) continue;
            count++;
            call.Reply.Bulk(walk.Member);
            if (scan.NamesOnly) continue;
            call.Reply.Bulk(text[..NumberText.Double(walk.Score, text)]);
            count++;
        }

        call.Reply.EndCountedArray(count);
    }

    private static RankRange RandomRank(ref CommandContext call, scoped SortedSetView set)
    {
        long rank = call.Services.SeededRandom.Below(set.Count);
        return new RankRange(rank, rank + 1);
    }

    private static void ReplySeveral(ref CommandContext call)
    {
        if (!call.TryLong(2, out long count)) return;
        if (count == long.MinValue)
        {
            call.Reply.Error(ErrorReplies.LongRange);
            return;
        }

        bool withScores = call.Count == 4 && call.IsKeyword(3, "WITHSCORES"u8);
        if (call.Count > 3 && !withScores)
        {
            call.Reply.Error(ErrorReplies.Syntax);
            return;
        }

        if (withScores && (count < -long.MaxValue / 2 || count > long.MaxValue / 2))
        {
            call.Reply.Error(ErrorReplies.OutOfRange);
            return;
        }

        if (!SortedSetReads.TryFind(ref call, ReplyWhenMissing.EmptyArray, out SortedSetView set)) return;
        if (count < 0) ReplyWithRepetition(ref call, set, -count, withScores);
        else ReplyDistinct(ref call, set, Math.Min(count, set.Count), withScores);
    }

    private static void ReplyWithRepetition(ref CommandContext call, scoped SortedSetView set, long count, bool withScores)
    {
        if (!RandomMembers.MayRepeat(call.Reply, count)) return;
        SortedSetRanges.ReplyCount(ref call, count, withScores);
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        for (long i = 0; i < count && !call.Reply.IsCut; i++)
        {
            SortedSetWalk walk = set.Walk(RandomRank(ref call, set), reverse: false, scratch);
            walk.MoveNext();
            SortedSetRanges.ReplyMember(ref call, walk.Member, walk.Score, withScores);
        }
    }

    // One pass over all members if at least a quarter of them is wanted, otherwise random ranks until there are enough distinct ones.
    private static void ReplyDistinct(ref CommandContext call, scoped SortedSetView set, long count, bool withScores)
    {
        const int SparseShare = 4;
        SortedSetRanges.ReplyCount(ref call, count, withScores);
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        long all = set.Count;
        if (count * SparseShare >= all)
        {
            // As Redis: the whole set is returned in reverse order.
            SortedSetWalk walk = set.Walk(new RankRange(0, all), reverse: true, scratch);
            for (long left = all, wanted = count; wanted > 0 && walk.MoveNext(); left--)
            {
                if (call.Services.SeededRandom.Below(left) >= wanted) continue;
                SortedSetRanges.ReplyMember(ref call, walk.Member, walk.Score, withScores);
                wanted--;
            }

            return;
        }

        var chosen = new ChosenNumbers(call.Services, count);
        while (count > 0)
        {
            RankRange rank = RandomRank(ref call, set);
            if (!chosen.Add(rank.Start)) continue;
            count--;
            SortedSetWalk one = set.Walk(rank, reverse: false, scratch);
            one.MoveNext();
            SortedSetRanges.ReplyMember(ref call, one.Member, one.Score, withScores);
        }
    }

    private readonly struct Collector(ScoredList into) : IBlockVisitor
    {
        public void Visit(nint address) => into.Add(SortedTree.MemberAt(address).Bytes, SortedTree.MemberAt(address).Score);
    }
}

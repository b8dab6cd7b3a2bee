// Commands on many keys: KEYS, SCAN, RANDOMKEY, DBSIZE, and those that delete or exchange all keys.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

internal static class KeySearch
{
    // primary-port adds 20 bits, and clients with floating-point numbers need cursors below 2^53. A scan counts from the highest bit of
    // the position, so a greater cursor is a few buckets away from one that fits: 64 in a slot of 100 million keys.
    private const ulong LargestClusterCursor = (1UL << 33) - 1;

    [Command("KEYS", arity: 2, Flags.ReadOnly, Group.Generic, since: "1.0.0",
        syntax: "pattern:pattern",
        Summary = "Returns the names of all keys that match a pattern.",
        Complexity = "O(N) where N is the number of keys in the database.", Categories = Acl.Keyspace | Acl.Dangerous,
        Tips = "request_policy:all_shards nondeterministic_output_order", Traits = Traits.ListsKeys)]
    internal static void Keys(ref CommandContext call)
    {
        call.Reply.BeginCounted();
        var visitor = new MatchingKeys(call.Db, call.Reply, call[1].ToArray());
        if (SlotOfGroup(call.Db, call[1]) is { } slot) call.Db.Visit(ref visitor, slot, slot);
        else call.Db.Visit(ref visitor);
        call.Reply.EndCountedArray(visitor.Count);
    }

    [Command("SCAN", arity: -2, Flags.ReadOnly | Flags.TouchesArbitraryKeys, Group.Generic, since: "2.8.0",
        syntax: "cursor:integer [MATCH pattern:pattern] [COUNT count:integer] [TYPE type^6.0.0]",
        Summary = "Iterates over the keys of the selected database, returning a few per call.",
        Complexity = "O(1) per call, O(N) for a complete iteration over N keys.",
        Tips = "nondeterministic_output request_policy:special response_policy:special",
        History = ["6.0.0|Added the `TYPE` option."], Traits = Traits.ScansKeys)]
    internal static void Scan(ref CommandContext call)
    {
        if (!ScanArguments.TryCursor(call[1], out ulong cursor))
        {
            call.Reply.Error(ErrorReplies.InvalidCursor);
            return;
        }

        var options = new ScanOptions();
        for (int i = 2; i < call.Count; i += 2)
            if (!options.TryRead(ref call, i)) return;

        KeyBuffer keys = call.Services.Scanned;
        keys.Clear();
        long steps = options.MostSteps;
        int? only = SlotOfGroup(call.Db, options.Pattern);
        if (only > (int)(cursor % SlotIndex.Count)) cursor = (ulong)only.Value;
        ulong largest = call.Services.Options.IsSharded ? LargestClusterCursor : ulong.MaxValue;
        do
        {
            cursor = call.Db.Scan(cursor, keys);
            if (only < (int)(cursor % SlotIndex.Count)) cursor = 0;
        }
        while (cursor != 0 && ((steps-- > 0 && keys.Count < options.Count) || cursor > largest));

        Span<byte> digits = stackalloc byte[20];
        System.Buffers.Text.Utf8Formatter.TryFormat(cursor, digits, out int length);
        options.Reply(ref call, digits[..length], keys);
    }

    [Command("RANDOMKEY", arity: 1, Flags.ReadOnly | Flags.TouchesArbitraryKeys, Group.Generic, since: "1.0.0",
        Summary = "Returns the name of a random key in the selected database.",
        Complexity = "O(1)", Tips = "request_policy:all_shards response_policy:special nondeterministic_output",
        Traits = Traits.DrawsKey)]
    internal static void RandomKey(ref CommandContext call)
    {
        EntryRef entry = call.Db.Random();
        if (entry.Found) call.Reply.Bulk(entry.Key);
        else call.Reply.Null();
    }

    [Command("DBSIZE", arity: 1, Flags.ReadOnly | Flags.Fast, Group.Server, since: "1.0.0",
        Summary = "Returns the number of keys in the selected database.",
        Complexity = "O(1)", Categories = Acl.Keyspace, Tips = "request_policy:all_shards response_policy:agg_sum",
        Traits = Traits.CountsKeys)]
    internal static void DbSize(ref CommandContext call) => call.Reply.Integer(call.Db.KeyCount);

    [Command("FLUSHDB", arity: -1, Flags.Write, Group.Server, since: "1.0.0",
        syntax: "[flush-type:(ASYNC^4.0.0 | SYNC^6.2.0)]",
        Summary = "Deletes all keys in the selected database.",
        Complexity = "O(N) where N is the number of keys in the database.", Categories = Acl.Keyspace | Acl.Dangerous,
        Tips = "request_policy:all_shards response_policy:all_succeeded",
        History = ["4.0.0|Added the `ASYNC` option.", "6.2.0|Added the `SYNC` option."], Traits = Traits.EmptiesDatabase)]
    internal static void FlushDb(ref CommandContext call)
    {
        if (!TryFlushMode(ref call, out FreeMode mode)) return;
        call.Services.Changes += call.Db.KeyCount;
        call.Db.Flush(mode);
        if (call.Db.Index == 0) call.Services.ReportFirstDatabaseEmptied(call.Row);
        call.Services.DatabaseChanged(call.Db);
        call.Propagation.Force();
        call.Reply.Ok();
    }

    [Command("FLUSHALL", arity: -1, Flags.Write, Group.Server, since: "1.0.0",
        syntax: "[flush-type:(ASYNC^4.0.0 | SYNC^6.2.0)]",
        Summary = "Deletes all keys in all databases.",
        Complexity = "O(N) where N is the number of keys in all databases.", Categories = Acl.Keyspace | Acl.Dangerous,
        Tips = "request_policy:all_shards response_policy:all_succeeded",
        History = ["4.0.0|Added the `ASYNC` option.", "6.2.0|Added the `SYNC` option."], Traits = Traits.EmptiesAllDatabases)]
    internal static void FlushAll(ref CommandContext call)
    {
        if (!TryFlushMode(ref call, out FreeMode mode)) return;
        call.Services.Changes += call.Services.Databases.KeyCount + 1;
        call.Services.Databases.FlushVisible(mode);
        call.Services.ReportFirstDatabaseEmptied(call.Row);
        call.Services.DatabaseChanged(null);
        call.Propagation.Force();
        call.Reply.Ok();
    }

    [Command("SWAPDB", arity: 3, Flags.Write | Flags.Fast, Group.Server, since: "4.0.0",
        syntax: "index1:integer index2:integer",
        Summary = "Swaps two databases, so that the clients of each see the keys of the other.",
        Complexity = "O(N) where N is the number of clients that watch, or block on, keys of either database.",
        Categories = Acl.Keyspace | Acl.Dangerous, Traits = Traits.SwapsDatabases)]
    internal static void SwapDb(ref CommandContext call)
    {
        if (call.Services.Options.IsSharded && !call.Services.RunsOnAllShards)
        {
            call.Reply.Error(ErrorReplies.SwapInCluster);
            return;
        }

        if (call.Services is { Options.IsSharded: true, LogsChanges: true })
        {
            call.Reply.Error("ERR SWAPDB is refused while the log of changes is on: it would be no change of one hash slot"u8);
            return;
        }

        if (!TryIndex(ref call, 1, ErrorReplies.InvalidFirstDb, out int first)
            || !TryIndex(ref call, 2, ErrorReplies.InvalidSecondDb, out int second))
            return;
        Databases all = call.Services.Databases;
        if (first < 0 || second < 0 || first >= all.SelectableCount || second >= all.SelectableCount)
        {
            call.Reply.Error(ErrorReplies.DbIndexOutOfRange);
            return;
        }

        if (first != second)
        {
            all.Swap(first, second);
            call.Services.DatabaseChanged(all[first]);
            call.Services.DatabaseChanged(all[second]);
        }

        call.Services.Changes++;
        call.Reply.Ok();
    }

    // The other slots have no key that matches.
    private static int? SlotOfGroup(Database db, ReadOnlySpan<byte> pattern) =>
        db.HasSlots && db.KeySlots.HasGroups ? db.KeySlots.Groups.GroupOfPattern(pattern)?.Slot.Value : null;

    private static bool TryIndex(ref CommandContext call, int index, ReadOnlySpan<byte> error, out int number)
    {
        bool valid = NumberText.TryInt64(call[index], out long value) && value is >= int.MinValue and <= int.MaxValue;
        number = (int)value;
        if (!valid) call.Reply.Error(error);
        return valid;
    }

    private static bool TryFlushMode(ref CommandContext call, out FreeMode mode)
    {
        mode = call.Services.Options.LazyUserFlush ? FreeMode.Later : FreeMode.Now;
        if (call.Count == 1) return true;
        if (call.Count == 2 && call.IsKeyword(1, "SYNC"u8)) mode = FreeMode.Now;
        else if (call.Count == 2 && call.IsKeyword(1, "ASYNC"u8)) mode = FreeMode.Later;
        else
        {
            call.Reply.Error(ErrorReplies.Syntax);
            return false;
        }

        return true;
    }

    private struct MatchingKeys(Database db, ReplyWriter reply, byte[] pattern) : IEntryVisitor
    {
        private readonly bool _all = Glob.IsAll(pattern);
        private readonly int _prefix = Glob.LiteralLength(pattern);

        public int Count { get; private set; }

        public bool Visit(EntryRef entry)
        {
            ReadOnlySpan<byte> key = entry.Key;
            if (key.Length < _prefix || !ShortBytes.Equal(key[.._prefix], pattern.AsSpan(0, _prefix))) return true;
            if ((!_all && !Glob.Matches(pattern.AsSpan(_prefix), key[_prefix..])) || db.IsExpired(entry)) return true;
            reply.Bulk(key);
            Count++;
            return true;
        }
    }
}

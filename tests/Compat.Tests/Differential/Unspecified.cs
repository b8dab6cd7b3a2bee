// What two runs of the same real server do not agree on either: the order of a hash table, random choices, and the time of day.
// None of this is a difference of Hexad; those are in KnownDifferences.
using System;
using System.Linq;

namespace Hexad.Compat.Tests.Differential;

/// <summary>Removes from calls and replies what no server defines.</summary>
internal static class Unspecified
{
    private const long DayMs = 86_400_000;

    /// <summary>Whether the effect of a call depends on chance or on the millisecond in which it runs.</summary>
    public static bool HasOpenEffect(Call call) =>
        (call.Is("EXPIRE", "PEXPIRE", "SETEX", "PSETEX", "HEXPIRE", "HPEXPIRE", "RESTORE", "RESTORE-ASKING") && IsShort(call.At(2)))
        || (call.Name[0] == 'H' && call.Name.EndsWith("EXPIRE") && call.Arguments.Skip(2).TakeWhile(a => a != "FIELDS").Any(IsShort))
        || call.After("EX", "PX", "IDLE", "CLAIM").Any(IsShort)
        || (call.Is("XCLAIM", "XAUTOCLAIM") && IsShort(call.At(4)))
        || (call.Is("XADD") && call.Has("*"))

        // The ID of an old entry is forgotten at the next tick.
        || call.Is("XIDMPRECORD")

        // MSETEX stores keys that have expired already, and the server removes them when it comes across them.
        || (call.Is("MSETEX") && call.After("EXAT", "PXAT").Any(time => time.Length < 10))
        || (call.Has("BYPOLYGON") && call.Has("ANY"))

        // A search with few candidates depends on the levels that the server has drawn.
        || (call.Is("VADD", "VSIM") && call.After("EF", "FILTER-EF").Any(width => width is "1" or "2"))

        // A vector whose length overflows is equally far from all others.
        || (call.Is("VADD", "VSIM") && call.Has("99999999999999999999"))

        // Ranges of names are defined only while all scores are equal.
        || (call.IsDamaged && call.Is("ZADD", "ZRANGESTORE") && call.Has("lex"))

        // The oldest deliveries come first, and which of them share a millisecond is chance.
        || (call.Is("XREADGROUP") && call.Has("CLAIM") && call.Has("COUNT"))

        // Elements with equal weights have no order, nor has a set that is not sorted.
        || (call.Is("SORT", "SORT_RO") && call.Has("BY") && (call.Has("ALPHA") || !call.After("BY").All(by => by.Contains('*'))
            && !call.At(1).Contains('l') && !call.At(1).Contains('z')));

    /// <summary>The part of a reply that is defined.</summary>
    public static Value Defined(Call call, Value reply)
    {
        if (call.Is("SMEMBERS", "SINTER", "SUNION", "SDIFF", "KEYS", "HKEYS", "HVALS", "PUBSUB CHANNELS", "PUBSUB SHARDCHANNELS",
            "COMMAND LIST", "ACL CAT", "CLUSTER GETKEYSINSLOT")) return reply.Sorted();
        if (call.Has("BYPOLYGON") && !call.Has("ASC") && !call.Has("DESC")) return reply.Sorted();
        if (call.Is("HGETALL", "CONFIG GET")) return reply.Sorted(2);
        if (call.Is("SCAN", "SSCAN", "HSCAN", "ZSCAN") && reply.Items is [Value cursor, Value found])
        {
            int group = call.Is("SCAN", "SSCAN") || call.Has("NOVALUES") || call.Has("NOSCORES") ? 1 : 2;
            bool isWhole = call.After("COUNT").LastOrDefault() == "1000" && call.At(call.Is("SCAN") ? 1 : 2) == "0";
            return reply with { Items = isWhole ? [cursor, found.Sorted(group)] : [cursor.Shape(), found with { Items = [] }] };
        }

        if (call.Is("VSIM", "VLINKS", "VINFO") && reply.Items.Length > 0) return VectorReplies.Defined(call, reply);
        if (call.Is("XREADGROUP") && call.Has("CLAIM")) return ByEntryId(reply);
        if (call.Is("CLIENT LIST", "CLIENT INFO") && !reply.IsError) return reply with { Text = $"{reply.Text.Count(c => c == '\n')}" };
        return call.Is("SPOP", "SRANDMEMBER", "HRANDFIELD", "ZRANDMEMBER", "RANDOMKEY", "CLIENT ID", "ACL GENPASS", "TIME", "LASTSAVE",
            "CLUSTER MYID", "CLUSTER MYSHARDID", "CLUSTER NODES", "VRANDMEMBER") ? reply.Shape() : reply;
    }

    /// <summary>The part of the notifications of a step that is defined. SORT looks up its patterns in the order of a set.</summary>
    public static string Defined(Call[] step, string events) => step.Any(call => call.Has("BY"))
        ? string.Join("; ", events.Split("; ").OrderBy(one => one.Contains("keymiss") ? one : "", StringComparer.Ordinal))
        : events;

    /// <summary>Whether two different numbers in the replies to a call are times, and no further apart than the runs were.</summary>
    public static bool AreSameTime(Call call, long first, long second, long apartMs)
    {
        if (first < 0 || second < 0) return false;
        long distance = Math.Abs(first - second);
        if (call.Is("TTL", "HTTL", "EXPIRETIME", "HEXPIRETIME", "OBJECT IDLETIME")) return distance <= apartMs / 1000 + 2;
        if (call.Is("XINFO STREAM")) return first > DayMs && distance <= apartMs;
        return distance <= apartMs && (call.Is("PTTL", "HPTTL", "PEXPIRETIME", "HPEXPIRETIME") || IsIdleTime(call));
    }

    /// <summary>Whether the reply has idle times, at the positions that <see cref="IsIdlePosition"/> names.</summary>
    public static bool IsIdleTime(Call call) => call.Is("XPENDING", "XINFO CONSUMERS", "XREADGROUP");

    /// <summary>Whether an item of an aggregate may be a time. Counters next to idle times are compared exactly.</summary>
    public static bool IsIdlePosition(Call call, Value aggregate, int index) =>
        call.Is("XINFO CONSUMERS") ? index is 5 or 7 : aggregate.Items.Length == 4 && index == 2;

    private static bool IsShort(string number) => long.TryParse(number, out long value) && value is > 0 and < 1_000_000;

    private static Value ByEntryId(Value reply) => reply.Items is [{ Items: [_, _, { Kind: ':' }, _] }, ..]
        ? reply.Sorted()
        : reply.Map((item, _) => ByEntryId(item));
}

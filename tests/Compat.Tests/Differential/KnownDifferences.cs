using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Compat.Tests.Differential;

/// <summary>A row of the table "Replies that differ from Redis 8.8" in docs/reference/compatibility.md.</summary>
/// <param name="Title">The first cell of the row.</param>
/// <param name="Example">Calls that show the difference, separated by "; ".</param>
/// <param name="Concerns">The calls that may show it. Without <see cref="Rest"/> and <see cref="Shows"/>, they are not drawn.</param>
internal sealed record KnownDifference(string Title, string Example, Func<Call, bool> Concerns)
{
    /// <summary>What is still compared of the real reply and ours.</summary>
    public Func<Value, Value, (Value, Value)>? Rest { get; init; }

    /// <summary>Whether a reply of the real server shows that its data is now different, which ends the episode.</summary>
    public Func<Value, bool>? Shows { get; init; }

    public bool IsOfCluster { get; init; }
}

/// <summary>Where Hexad differs from Redis 8.8 on purpose.</summary>
internal static class KnownDifferences
{
    public static KnownDifference[] All { get; } =
    [
        new("HELLO", "HELLO 2", call => call.Is("HELLO")) { Rest = Both(reply => reply.Without("server", "version", "id", "modules")) },
        new("HELP subcommands", "OBJECT HELP", call => call.At(1) == "HELP" && call.Arguments.Length == 2)
        {
            Rest = Both(reply => reply with { Items = [.. reply.Shape().Items.Take(1)] }),
        },
        new("DUMP", "SET k v; DUMP k", call => call.Is("DUMP")) { Rest = Both(reply => reply.Shape()) },
        new("MEMORY USAGE", "RPUSH k v; MEMORY USAGE k", call => call.Is("MEMORY USAGE")) { Rest = Both(reply => reply.Shape()) },
        new("OBJECT ENCODING of a hash", "HSET k f v; HEXPIRE k 9000000 FIELDS 1 g; OBJECT ENCODING k", call => call.Is("OBJECT ENCODING"))
        {
            Rest = OursMayBe("listpackex", "listpack"),
        },
        new("OBJECT ENCODING of a sorted set", "ZADD k 1 1; SORT k; OBJECT ENCODING k", call => call.Is("OBJECT ENCODING"))
        {
            Rest = OursMayBe("skiplist", "listpack"),
        },
        new("OBJECT ENCODING of a list", $"RPUSH k a; LSET k 5 {new string('v', 9000)}; OBJECT ENCODING k",
            call => call.Is("OBJECT ENCODING"))
        {
            Rest = OursMayBe("quicklist", "listpack"),
        },
        new("Floating-point numbers", "ZADD k 37.918000228337426 a; ZSCORE k a", call => call.Name[0] is 'Z' or 'G' or 'B' or 'V')
        {
            Rest = (real, ours) => (WithOurDigits(real, ours), ours),
        },
        new("Expirations of fields after the year 4199", "HSET k f v; HPEXPIREAT k 281474976710656 FIELDS 1 f", HasDistantFieldExpiration),
        new("HEXPIRE with several conditions", "HEXPIRE k 9000000 XX GT FIELDS 1 f", call => call.Name.StartsWith('H')
            && call.Name.Contains("EXPIRE") && call.Arguments.Count(a => a is "NX" or "XX" or "GT" or "LT") > 1),
        new("SET with several conditions", "SET k v IFNE x NX", call => call.Is("SET")
            && call.Arguments.Count(a => a is "NX" or "XX" or "IFEQ" or "IFNE" or "IFDEQ" or "IFDNE") > 1
            && call.Arguments.Any(a => a.StartsWith("IF"))),
        new("LSET with an index beyond 32 bits", "RPUSH k a; LSET k 4294967296 b",
            call => call.Is("LSET") && long.TryParse(call.At(2), out long index) && index is > int.MaxValue or < int.MinValue),
        new("The keys of SORT with a destination that is named like an option", "COMMAND GETKEYS SORT a STORE GET STORE b",
            call => call.Has("SORT") && call.After("STORE").Any(key => key is "LIMIT" or "BY" or "GET" or "STORE")),
        new("ARINFO", "ARSET k 0 v; ARINFO k", call => call.Is("ARINFO"))
        {
            Rest = Both(reply => reply.Map((item, i) => i < 6 || i % 2 == 0 ? item : item with { Text = "" })),
        },
        new("`entries-read` after too high an ENTRIESREAD",
            "XADD k 1 f v; XADD k 2 f v; XGROUP CREATE k g 1 ENTRIESREAD 2; XREADGROUP GROUP g c STREAMS k >; XINFO GROUPS k",
            call => call.Is("XINFO STREAM")) { Shows = HasReadMoreThanAdded },
        new("`radix-tree-keys` after a trim with MINID and ACKED",
            "XADD k 1 f v; XADD k 2 f v; XGROUP CREATE k g 9; XDEL k 2; XTRIM k MINID 2 ACKED; XINFO STREAM k",
            call => call.Is("XINFO STREAM")) { Shows = HasEmptyNode },
        new("XREADGROUP CLAIM with several streams",
            "XGROUP CREATE k g 0 MKSTREAM; XADD k 1 f v; XREADGROUP GROUP g c CLAIM 0 STREAMS k k 0 >",
            call => call.Is("XREADGROUP") && call.Has("CLAIM") && call.Arguments.SkipWhile(a => a != "STREAMS").Count() > 3),
        new("Errors that name a command of vector sets", "VCARD", call => call.Arguments.Any(VectorReplies.IsCommand))
        {
            Rest = (real, ours) => (VectorReplies.WithLowerCaseCommand(real), ours),
        },
        new("`string.dump` in scripts", "EVAL return(type(string.dump)) 0", call => call.Arguments.Any(a => a.Contains("string.dump"))),
        new("CLIENT REPLY in a transaction", "MULTI; CLIENT REPLY ON; EXEC",
            call => call.Is("EXEC") && call.Inner.Any(c => c.Is("CLIENT REPLY"))),
        new("The empty key, with the key permission `%R~*` or `%W~*`", "ACL SETUSER u reset +@all %R~*; ACL DRYRUN u GET ",
            call => call.Is("ACL DRYRUN") && call.Arguments.Contains("")),
        new("Writes that reveal a value, with the key permission `%W`", "ACL SETUSER u +@all %W~*; ACL DRYRUN u ZADD k INCR 0 a",
            call => call.Is("ACL DRYRUN", "COMMAND GETKEYSANDFLAGS")
                && call.Arguments.Any(a => a is "XCLAIM" or "XAUTOCLAIM" or "INCR" or "IFEQ" or "IFNE" or "IFDEQ" or "IFDNE")),
        new("A wrong password in a pipeline", "PING; AUTH nobody x", call => call.Is("HELLO") && call.IsDamaged && call.Has("AUTH")),
        new("SCRIPT DEBUG in a pipeline", "PING; SCRIPT DEBUG NO", call => call.Is("SCRIPT DEBUG")),
        new("`maxmemory-samples` above 64", "CONFIG SET maxmemory-samples 100",
            call => call.After("maxmemory-samples").Any(samples => samples is not ("1" or "2" or "5" or "10"))),
        new("MSETEX in a script in cluster mode", "EVAL return(redis.call('MSETEX',2,'a',1,'b',2)) 0",
            call => call.Is("MSETEX") && call.At(1) != "1" && !call.At(2).StartsWith('{')) { IsOfCluster = true },
        new("A malformed call in cluster mode", "ZINTERSTORE a 3 b c", call => call.IsDamaged) { IsOfCluster = true },
    ];

    public static bool LeavesOut(Reference reference, Call call) => All.Any(known =>
        known is { Rest: null, Shows: null } && (!known.IsOfCluster || reference == Reference.RedisCluster) && known.Concerns(call));

    public static bool HasDiverged(Call[] step, List<string> realReplies) => All.Any(known => known.Shows is { } shows
        && step.Zip(realReplies).Any(pair => known.Concerns(pair.First) && shows(Value.Parse(pair.Second))));

    private static Func<Value, Value, (Value, Value)> Both(Func<Value, Value> rest) => (real, ours) => (rest(real), rest(ours));

    private static Func<Value, Value, (Value, Value)> OursMayBe(string theirs, string text) =>
        (real, ours) => (real.Text == theirs && ours.Text == text ? ours : real, ours);

    private static bool HasDistantFieldExpiration(Call call)
    {
        IEnumerable<string> seconds = call.Is("HEXPIRE", "HEXPIREAT") ? [call.At(2)] : call.After("EX", "EXAT");
        IEnumerable<string> milliseconds = call.Is("HPEXPIRE", "HPEXPIREAT") ? [call.At(2)] : call.After("PX", "PXAT");
        return call.Name[0] == 'H' && seconds.Select(time => time + "000").Concat(milliseconds)
            .Any(time => long.TryParse(time, out long ms) && ms > 65_000_000_000_000);
    }

    private static Value WithOurDigits(Value real, Value ours)
    {
        if (real.Items.Length > 0 && real.Items.Length == ours.Items.Length)
            return real.Map((item, i) => WithOurDigits(item, ours.Items[i]));
        bool isSame = real.Text.Contains('.') && real.Text.Length >= Math.Max(16, ours.Text.Length) && ours.Text.Length >= 12
            && double.TryParse(real.Text, out double theirs) && double.TryParse(ours.Text, out double number) && theirs == number;
        return isSame ? real with { Text = ours.Text } : real;
    }

    private static bool HasEmptyNode(Value stream) =>
        stream.Field("radix-tree-keys") is { } nodes && long.Parse(nodes.Text) > long.Parse(stream.Field("length")!.Text);

    private static bool HasReadMoreThanAdded(Value stream) => stream.Field("groups") is { } groups && groups.Items.Any(group =>
        group.Field("entries-read") is { Kind: ':' } read && long.Parse(read.Text) > long.Parse(stream.Field("entries-added")!.Text));
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.RandomCalls;

/// <summary>Fills the gaps of an outline, by the names that the syntax gives them. An unknown name is an error.</summary>
internal sealed class ArgumentValues(SeededRandom random, CallSettings settings)
{
    // The sorted set whose scores are all equal, as ranges of names require.
    private const string LexKey = "lex";
    private const long DistantSeconds = 4_000_000_000;

    private static readonly Dictionary<Group, string[]> KeysOf = new()
    {
        [Group.String] = ["s1", "s2", "s3"],
        [Group.Bitmap] = ["b1", "b2", "s1"],
        [Group.HyperLogLog] = ["p1", "p2", "p3"],
        [Group.List] = ["l1", "l2", "l3"],
        [Group.Set] = ["e1", "e2", "e3"],
        [Group.SortedSet] = ["z1", "z2", "z3"],
        [Group.Hash] = ["h1", "h2"],
        [Group.Geo] = ["m1", "m1", "m2"],
        [Group.Stream] = ["x1", "x2"],
        [Group.Array] = ["a1", "a2"],
    };

    private static readonly string[] Members = ["a", "b", "c", "d", "e", "1", "2", "3", "-7", "300"];
    private static readonly string[] OddMembers = ["", "01", "4000000000", "-9223372036854775808", "\u00ff\0\r\n", new('m', 70)];
    private static readonly string[] Values = ["x", "hello", "12", "12", "0", "-7", "2.5", "hello, world"];
    private static readonly string[] OddValues = ["", " 9", "1e3", "9223372036854775807", "inf", "\u00ff\0\u0080", new('v', 70)];
    private static readonly string[] OddFloats = ["inf", "-inf", "-0", "1e308", "1e-320", "0.1", "9007199254740993", "1e17", "0x10", "nan"];

    private static readonly string[] OddIntegers =
        ["0", "-1", "2147483648", "4294967296", "9223372036854775807", "-9223372036854775807", "-9223372036854775808"];

    private static readonly string[] Elements = ["Hello", "1.0", "2.675", "0.1", "-1e-7", "123456789012", "-0.0", "1e30"];
    private static readonly string[] OddIndexes = ["-1", "+3", "4294967296", "18446744073709551614", "18446744073709551615"];

    private static readonly string[] Expressions =
    [
        "^h", "l{2}o$", "^-?[0-9]+$", "(x|12)+", "\\d\\.\\d", "^$", "[^[:alpha:]]{2,}", "\\bw", "(?i)^HEL", "e.*?o,",
        "(", "a{2,1}", "(l)\\1",
    ];

    // Those of "x", "12" and "hello".
    private static readonly string[] Digests = ["eaf06c6480b2cd11", "7ecd2e572c949f74", "9555E8555C62DCFD"];

    private readonly StreamIds _ids = new(random, settings.FirstStreamMs);
    private readonly List<string> _keysOfCall = [];

    public IEnumerable<string> Keys =>
        KeysOf.Values.SelectMany(keys => keys).Append(LexKey).Distinct().Select(key => settings.KeyPrefix + key);

    public List<string> Payloads { get; } = [.. SamplePayloads.All];

    private bool IsExtreme => random.Percent(settings.ExtremePercent);

    public string[] Fill(CallOutline call, Group family)
    {
        _keysOfCall.Clear();
        return [.. call.Items.Select(item => item.Keyword ?? Value(call, item.Gap!, family))];
    }

    private string Value(CallOutline call, CommandArgument gap, Group family)
    {
        if (gap.Type != ArgumentType.Key) return OfFamily(call, gap.Name) ?? Common(call, gap.Name);
        _keysOfCall.Add(Key(call, gap.Name, family));
        return settings.KeyPrefix + _keysOfCall[^1];
    }

    private string Key(CallOutline call, string name, Group family)
    {
        string command = call.Row.FullName;
        if (name != "dst" && IsByName(call)) return LexKey;
        if (command == "zadd" && !call.Has("INCR") && random.Percent(20)) return LexKey;
        if (command.StartsWith("sort"))
            family = name == "destination" ? Group.List : random.Pick(Group.List, Group.Set, Group.SortedSet);
        else if (random.Percent(1)) family = random.Pick(DataCommands.Families);
        else if (family == Group.SortedSet && _keysOfCall.Count > 0 && random.Percent(10)) family = Group.Set;
        return random.Pick(KeysOf[family]);
    }

    private static bool IsByName(CallOutline call) => call.Has("BYLEX") || call.Row.FullName.Contains("lex") && call.Row.Name[0] == 'z';

    // Names that mean something else, or exist only, in one family.
    private string? OfFamily(CallOutline call, string name) => (call.Row.Group, name) switch
    {
        (Group.Stream, _) => OfStream(call, name),
        (Group.Array, _) => OfArray(call, name),
        (Group.String, "float") => IsExtreme ? random.Pick(OddFloats) : random.Pick("1", "0.1", "-3.5", "1e2"),
        (Group.String, "lowerbound" or "upperbound") when call.Has("BYFLOAT") => Score(),
        (Group.String, "integer" or "lowerbound" or "upperbound") => Number(name == "upperbound" ? 0 : -8, name == "lowerbound" ? 4 : 16),
        (Group.SortedSet, "min" or "max" or "start" or "stop") when IsByName(call) =>
            random.Pick("-", "+", "[a", "(a", "[c", "(d", "[2", "["),
        (Group.SortedSet, "min" or "max" or "start" or "stop") when call.Has("BYSCORE") || call.Row.Name.EndsWith("score")
            || call.Row.Name == "zcount" => random.Pick("-inf", "+inf", Score(), Score(), "(" + Score()),
        (Group.SortedSet, "min" or "max") => Number(-6, 8),
        (Group.SortedSet, "score") when _keysOfCall[0] == LexKey => "0",
        (Group.SortedSet, "score" or "increment" or "weight") => Score(),
        (Group.Bitmap, "offset") => call.Row.Name.StartsWith("bitfield") && random.Percent(30) ? "#" + Plain(0, 5) : Plain(0, 100),
        (Group.Bitmap, "value" or "bit") when !call.Row.Name.StartsWith("bitfield") => Plain(0, 1),
        (Group.Bitmap, "value" or "increment") => Number(-300, 300),
        (Group.Bitmap, "encoding") => random.Pick("u8", "i5", "u1", "i16", "u63", "i64"),
        (Group.String, "offset") => Plain(0, 20),
        (Group.Geo, "longitude") => IsExtreme ? random.Pick("180", "-180", "0", "181") : $"{12 + random.Below(4)}.{random.Below(1000)}",
        (Group.Geo, "latitude") => IsExtreme ? random.Pick("85.05112878", "-85", "0", "86") : $"{37 + random.Below(3)}.{random.Below(999)}",
        (Group.Geo, "radius" or "width" or "height") => random.Pick("0", "50", "150.5", "400", "100000", "900000"),
        (Group.Geo, "count") => Number(1, 5),
        (Group.HyperLogLog, "element") => Plain(0, 500),
        (Group.HyperLogLog, "subcommand") => random.Pick("ENCODING", "ENCODING", "DECODE", "DECODE", "TODENSE"),
        _ => null,
    };

    private string? OfArray(CallOutline call, string name) => name switch
    {
        "start" or "end" when call.Row.Name == "argrep" && random.Percent(60) => random.Percent(15) == (name == "end") ? "-" : "+",
        "index" or "start" or "end" => IsExtreme ? random.Pick(OddIndexes) : random.Percent(10) ? Plain(250, 260) : Plain(0, 12),
        "size" or "count" or "limit" => Number(0, 9),
        "value" when random.Percent(40) => random.Pick(Elements),
        "string" => random.Pick("x", "hello", "HELLO", "12", "l", "2", ""),
        "pattern" when call.Has("RE") => random.Pick(Expressions),
        _ => null,
    };

    private string? OfStream(CallOutline call, string name) => name switch
    {
        "group" => random.Pick("g", "g", "g2"),
        "consumer" => random.Pick("c1", "c2", "c3"),
        "pid" => random.Pick("p", "p", "q"),
        "iid" => Plain(0, 6),
        "idmp-duration" => IsExtreme ? random.Pick(OddIntegers) : random.Pick("5000", "86400"),
        "idmp-maxsize" => Number(1, 4),
        "id" when (call.Has("IDMP") || call.Has("IDMPAUTO")) && random.Percent(90) => "*",
        "id" when call.Row.Name == "xadd" => _ids.New(_keysOfCall[0]),
        "id" when call.Row.Name == "xreadgroup" => random.Percent(75) ? ">" : random.Pick("0", RecentId()),
        "id" when call.Row.Name == "xread" => random.Pick("0", "$", "+", RecentId(), RecentId()),
        "id" when call.Row.Name is "create" or "setid" => random.Pick("0", "0", RecentId()),
        "last-id" => random.Percent(70) ? _ids.New(_keysOfCall[0]).Replace("*", "0") : RecentId(),
        "threshold" when call.Has("MAXLEN") => Number(2, 20),
        "threshold" => _ids.Old(_keysOfCall[0]),
        "id" or "stream-id" or "lastid" or "max-deleted-id" => RecentId(),
        "start" => random.Pick("-", "-", RecentId(), "(" + RecentId()),
        "end" => random.Pick("+", "+", RecentId(), "(" + RecentId()),
        "entriesread" or "entries-added" => Number(0, 40),
        "milliseconds" => "1",
        "min-idle-time" => settings.ShortExpirations is null ? random.Pick("0", "0", "50000000") : random.Pick("0", "0", "20", "500"),
        "ms" => random.Pick("0", "100000000", "200000000"),
        "unix-time-milliseconds" => random.Pick("1000000000000", "1100000000000", "9000000000000"),
        "count" => Number(1, 4),
        _ => null,
    };

    private string Common(CallOutline call, string name) => name switch
    {
        "numkeys" or "numfields" or "numids" or "num-vertices" => call.Repeats.ToString(),
        "member" or "member1" or "member2" or "field" or "element" or "pivot" =>
            IsExtreme ? random.Pick(OddMembers) : call.Repeats > 3 && random.Percent(50) ? Plain(0, 40) : random.Pick(Members),
        "value" or "ifeq-value" or "ifne-value" => random.Pick(IsExtreme ? OddValues : Values),
        "ifdeq-digest" or "ifdne-digest" => random.Pick(Digests),
        "increment" when call.Row.Name.EndsWith("float") => IsExtreme ? random.Pick(OddFloats) : random.Pick("1", "0.25", "-3.5", "1e2"),
        "increment" or "decrement" or "start" or "stop" or "end" or "index" => Number(-6, 8),
        "count" when call.Row.Name.Contains("rand") => Plain(-4, 12),
        "count" when call.Row.Name.EndsWith("scan") => random.Pick("1", "10", "1000", "1000"),
        "count" when call.Row.Name == "lrem" || call.Has("LIMIT") => Number(-2, 4),
        "rank" => Number(-2, 3),
        "count" or "limit" or "offset" or "len" or "num-matches" or "min-match-len" or "frequency" => Number(0, 4),
        "seconds" when call.Row.Name.StartsWith("restore") => Number(0, 1000),
        "seconds" => Expiration(1000, isTimestamp: false),
        "milliseconds" => Expiration(1, isTimestamp: false),
        "unix-time-seconds" => Expiration(1000, isTimestamp: true),
        "unix-time-milliseconds" => Expiration(1, isTimestamp: true),
        "ttl" => random.Percent(60) ? "0" : Expiration(1, call.Has("ABSTTL")),
        "timeout" => "0.001",
        "cursor" => "0",
        "db" or "destination-db" or "index1" or "index2" => IsExtreme ? random.Pick("16", "-1", "4294967296") : Plain(0, 1),
        "pattern" => random.Pick("*", "?", "[a-c]*", "*1", "[^a]", "a", "\\a", ""),
        "by-pattern" or "get-pattern" => random.Pick("#", "nosort", settings.KeyPrefix + "s*", settings.KeyPrefix + "h*->a"),
        "type" => random.Pick("string", "list", "set", "zset", "hash", "stream", "array", "STRING"),
        "serialized-value" => random.Pick(Payloads),
        _ => throw new InvalidOperationException($"There are no values for the argument '{name}' of {call.Row.FullName}."),
    };

    private string Expiration(int unitMs, bool isTimestamp)
    {
        if (IsExtreme) return random.Pick("0", "-1", "9223372036854775807", "-9223372036854775808", "9223372036854775", "281474976710656");
        if (settings.ShortExpirations is { } clock && random.Percent(75))
        {
            long ms = 1 + random.Below(random.Percent(60) ? 50 : 2000);
            return (((isTimestamp ? clock() : 0) + ms + unitMs - 1) / unitMs).ToString();
        }

        if (isTimestamp) return random.Percent(10) ? "1" : ((DistantSeconds + random.Below(4)) * 1000 / unitMs).ToString();

        // Two durations that are drawn at different times never end close to each other, so GT and LT do not depend on the clock.
        return random.Percent(5) ? "0" : ((1_000_000 + random.Below(100_000) * 1000L) * 1000 / unitMs).ToString();
    }

    private string RecentId() => IsExtreme ? _ids.Extreme() : _ids.Recent(random.Pick(_keysOfCall));

    private string Score() => IsExtreme ? random.Pick(OddFloats) : random.Pick("0", "1", "2", "3", "-1", "2.5", "0.125", "100");

    private string Number(int least, int most) => IsExtreme ? random.Pick(OddIntegers) : Plain(least, most);

    private string Plain(int least, int most) => (least + random.Below(most - least + 1)).ToString();
}

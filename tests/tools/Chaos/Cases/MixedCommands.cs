using System;
using System.Globalization;
using Hexad.Core;

namespace Hexad.Chaos.Cases;

/// <summary>Random writes of all types, on few enough keys that they meet.</summary>
internal sealed class MixedCommands(SeededRandom random)
{
    /// <summary>The longest time after which a key expires, unless it lives longer than any run.</summary>
    public const int LongestLifeMs = 3_000;

    private const int KeysOfEachType = 300;

    /// <summary>The next command.</summary>
    public string[] Next() => random.Below(42) switch
    {
        0 => ["SET", Key("s"), Text()],
        1 => ["SET", Key("s"), Text(), "PX", Life()],
        2 => ["SET", Key("s"), Text(), "EX", "100000", "NX"],
        3 => ["INCRBY", Key("n"), Number()],
        4 => ["INCRBYFLOAT", Key("f"), "0.25"],
        5 => ["APPEND", Key("s"), Text()],
        6 => ["SETRANGE", Key("s"), Number(), Text()],
        7 => ["SETBIT", Key("b"), Number(), "1"],
        8 => ["MSET", Key("s"), Text(), Key("s"), Text()],
        9 => ["LPUSH", Key("l"), Text(), Text()],
        10 => ["RPUSH", Key("l"), Number()],
        11 => ["LPOP", Key("l"), "2"],
        12 => ["LMOVE", Key("l"), Key("l"), "LEFT", "RIGHT"],
        13 => ["LTRIM", Key("l"), "0", "300"],
        14 => ["LINSERT", Key("l"), "BEFORE", Number(), Text()],
        15 => ["SADD", Key("set"), Number(), Number()],
        16 => ["SADD", Key("set"), Text()],
        17 => ["SPOP", Key("set"), "2"],
        18 => ["SINTERSTORE", Key("set"), Key("set"), Key("set")],
        19 => ["SMOVE", Key("set"), Key("set"), Number()],
        20 => ["HSET", Key("h"), Number(), Text(), Number(), Number()],
        21 => ["HINCRBY", Key("h"), "count", Number()],
        22 => ["HINCRBYFLOAT", Key("h"), "sum", "1.5"],
        23 => ["HDEL", Key("h"), Number(), Number()],
        24 => ["ZADD", Key("z"), Number(), Text(), "1.5", Number()],
        25 => ["ZINCRBY", Key("z"), "0.5", Number()],
        26 => ["ZPOPMIN", Key("z")],
        27 => ["ZREMRANGEBYRANK", Key("z"), "300", "-1"],
        28 => ["ZUNIONSTORE", Key("z"), "2", Key("z"), Key("set")],
        29 => ["XADD", Key("x"), "MAXLEN", "~", "500", "*", "field", Text()],
        30 => ["XGROUP", "CREATE", Key("x"), "group", "0", "MKSTREAM"],
        31 => ["XREADGROUP", "GROUP", "group", "c" + random.Below(3), "COUNT", "3", "STREAMS", Key("x"), ">"],
        32 => ["XAUTOCLAIM", Key("x"), "group", "thief", "0", "0", "COUNT", "2"],
        33 => ["XTRIM", Key("x"), "MAXLEN", "100"],
        34 => ["PFADD", Key("p"), Text(), Number()],
        35 => ["GEOADD", Key("g"), "13.4", "52.5", Text()],
        36 => ["PEXPIRE", AnyKey(), Life()],
        37 => ["DEL", AnyKey(), AnyKey()],
        38 => ["COPY", AnyKey(), AnyKey(), "DB", "1"],
        39 => ["RENAME", AnyKey(), AnyKey()],
        40 => ["EVAL", "redis.call('INCR', KEYS[1]) redis.call('SADD', KEYS[2], ARGV[1]) return redis.call('PEXPIRE', KEYS[1], 2000)",
            "2", Key("n"), Key("set"), Text()],
        _ => ["GETDEL", Key("s")],
    };

    private string Key(string type) => string.Create(CultureInfo.InvariantCulture, $"{type}:{random.Below(KeysOfEachType)}");

    private string AnyKey() => Key(((string[])["s", "n", "l", "set", "h", "z", "x", "p", "g", "b"])[random.Below(10)]);

    private string Number() => random.Below(1_000).ToString(CultureInfo.InvariantCulture);

    private string Life() => (1 + random.Below(LongestLifeMs)).ToString(CultureInfo.InvariantCulture);

    private string Text() => new((char)('a' + random.Below(26)), random.Below(20) == 0 ? 2_000 : 1 + random.Below(40));
}

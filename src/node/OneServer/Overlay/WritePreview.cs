using System;
using static Hexad.OneServer.ReplyText;

namespace Hexad.OneServer;

/// <summary>What the first write to a large value would reply in RESP2, for those that no <see cref="PartialValue"/> follows.</summary>
internal static class WritePreview
{
    /// <summary>Null for other commands, and for a call that would fail. Its name must be in upper case.</summary>
    public static string? ReplyTo(string[] call, Func<string[], string> read)
    {
        string? reply = call switch
        {
            ["SPOP", var key] => read(["SRANDMEMBER", key]),
            ["SPOP", var key, var count] when NumberOf(count) > 0 => read(["SRANDMEMBER", key, count]),
            ["ZPOPMIN", var key, var count] when NumberOf(count) is > 0 and var n => read(["ZRANGE", key, "0", $"{n - 1}", "WITHSCORES"]),
            ["ZPOPMAX", var key, var count] when NumberOf(count) is > 0 and var n =>
                read(["ZREVRANGE", key, "0", $"{n - 1}", "WITHSCORES"]),
            ["ZREMRANGEBYSCORE", var key, var min, var max] => read(["ZCOUNT", key, min, max]),
            ["LREM", var key, var count, var element] when NumberOf(count) is > long.MinValue and long n
                && read(["LPOS", key, element, "RANK", n < 0 ? "-1" : "1", "COUNT", $"{Math.Abs(n)}"]) is ['*', ..] positions =>
                Integer(IntegerOf(positions)),
            ["SETBIT", var key, var offset, "0" or "1"] => read(["GETBIT", key, offset]),
            ["APPEND", var key, var tail] when read(["STRLEN", key]) is [':', ..] length => Integer(IntegerOf(length) + tail.Length),
            _ => null,
        };
        return reply is ['-', ..] ? null : reply;
    }
}

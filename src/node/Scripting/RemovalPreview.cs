using System;
using System.Linq;
using System.Text;
using Hexad.Core;

namespace Hexad.Scripting;

/// <summary>What the commands that take from a queue would reply in RESP2, found by reads that cost as much as they do.</summary>
internal static class RemovalPreview
{
    public const string NothingRemoved = ":0\r\n";

    private const string Null = "$-1\r\n", EmptyArray = "*0\r\n";

    /// <summary>Null for other commands, and for a call that would fail or pop nothing. Its name must be in upper case.</summary>
    public static string? ReplyTo(string[] call, Func<string[], string> read)
    {
        string? reply = call switch
        {
            ["LPOP", var key] => read(["LINDEX", key, "0"]),
            ["RPOP", var key] => read(["LINDEX", key, "-1"]),
            ["SPOP", var key] => read(["SRANDMEMBER", key]),
            ["ZPOPMIN" or "ZPOPMAX", _] => ReplyTo([.. call, "1"], read),
            ["LPOP", var key, var count] when NumberOf(count) is > 0 and var n => read(["LRANGE", key, "0", $"{n - 1}"]),
            ["SPOP", var key, var count] when NumberOf(count) > 0 => read(["SRANDMEMBER", key, count]),
            ["ZPOPMIN", var key, var count] when NumberOf(count) is > 0 and var n => read(["ZRANGE", key, "0", $"{n - 1}", "WITHSCORES"]),
            ["ZPOPMAX", var key, var count] when NumberOf(count) is > 0 and var n =>
                read(["ZREVRANGE", key, "0", $"{n - 1}", "WITHSCORES"]),
            ["ZREMRANGEBYSCORE", var key, var min, var max] => read(["ZCOUNT", key, min, max]),
            ["ZREM", var key, .. var members] => CountPresent("ZSCORE", key, members, read),
            ["SREM", var key, .. var members] => CountPresent("SISMEMBER", key, members, read),
            ["HDEL", var key, .. var fields] => CountPresent("HEXISTS", key, fields, read),
            ["LTRIM", var key, var start, var stop] when NumberOf(start) is not null && NumberOf(stop) is not null =>
                IsError(read(["LLEN", key])) ? null : "+OK\r\n",
            _ => null,
        };
        return reply is null or Null or EmptyArray || IsError(reply) ? null : reply;
    }

    private static string CountPresent(string lookUp, string key, string[] members, Func<string[], string> read)
    {
        string[] replies = [.. members.Distinct().Select(member => read([lookUp, key, member]))];
        return Array.Find(replies, IsError) ?? $":{replies.Count(static reply => reply is not (Null or ":0\r\n"))}\r\n";
    }

    private static bool IsError(string reply) => reply.StartsWith('-');

    private static long? NumberOf(string word) => NumberText.TryInt64(Encoding.Latin1.GetBytes(word), out long number) ? number : null;
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Structures;

namespace Hexad.OneServer;

/// <summary>The commands that take back one write to some elements of a key. Their cost does not depend on the size of that key.</summary>
internal sealed class InverseCalls(OverlayStore store, string key)
{
    /// <summary>Takes a write before it runs. The result takes its reply, unless that is an error. Null if there is no inverse.</summary>
    public Func<string, IEnumerable<string[]>>? Of(ObjectType type, string[] call) => (type, call) switch
    {
        (ObjectType.List, ["LPUSH" or "RPUSH" or "LPUSHX" or "RPUSHX", ..]) => _ => [[$"{call[0][0]}POP", key, $"{call.Length - 2}"]],
        (ObjectType.List, ["LPOP" or "RPOP", ..]) => reply => Returning($"{call[0][0]}PUSH", reply),
        (ObjectType.List, ["RPOPLPUSH", var source, var target]) when source != target => Moved(source, 'R', 'L'),
        (ObjectType.List, ["LMOVE", var source, var target, [var from, ..], [var to, ..]]) when source != target => Moved(source, from, to),
        (ObjectType.Set, ["SPOP", ..]) => reply => Returning("SADD", reply),
        (ObjectType.Set, ["SADD" or "SREM", _, .. var members]) => Resetting(members, OfMember),
        (ObjectType.Hash, ["HSET" or "HMSET", _, .. var pairs]) => Resetting(pairs.Where(static (_, i) => i % 2 == 0), OfField),
        (ObjectType.Hash, ["HSETNX" or "HINCRBY" or "HINCRBYFLOAT", _, var field, _]) => Resetting([field], OfField),
        (ObjectType.Hash, ["HDEL", _, .. var fields]) => Resetting(fields, OfField),
        // To reset a member that the call does not name changes nothing, so options and scores need not be told apart.
        (ObjectType.SortedSet, ["ZADD" or "ZINCRBY" or "ZREM", _, .. var words]) => Resetting(words, OfScore),
        (ObjectType.SortedSet, ["ZPOPMIN" or "ZPOPMAX", _]) => Popped(call[0], 1),
        (ObjectType.SortedSet, ["ZPOPMIN" or "ZPOPMAX", _, var text]) when int.TryParse(text, out int count) => Popped(call[0], count),
        _ => null,
    };

    private static Func<string, IEnumerable<string[]>>? Resetting(IEnumerable<string> names, Func<string, string[]?> callToReset)
    {
        string[]?[] calls = [.. names.Distinct().Select(callToReset)];
        return calls.Contains(null) ? null : _ => calls.OfType<string[]>();
    }

    private Func<string, IEnumerable<string[]>> Moved(string source, char from, char to) =>
        key == source ? reply => Returning($"{from}PUSH", reply) : reply => reply is ['$', not '-', ..] ? [[$"{to}POP", key]] : [];

    private Func<string, IEnumerable<string[]>>? Popped(string command, int count) =>
        store.Read([command == "ZPOPMIN" ? "ZRANGE" : "ZREVRANGE", key, "0", $"{Math.Max(count, 1) - 1}"]) is ['*', ..] members
            ? Resetting(ReplyText.TextsOf(members), OfScore) : null;

    private IEnumerable<string[]> Returning(string command, string reply)
    {
        if (reply is ['_', ..] or [_, '-', ..]) return [];
        string[] elements = reply[0] == '$' ? [ReplyText.TextOf(reply)] : ReplyText.TextsOf(reply);
        Array.Reverse(elements);
        return elements is [] ? [] : [[command, key, .. elements]];
    }

    private string[] OfMember(string member) => [store.Read(["SISMEMBER", key, member]) is [':', '1', ..] ? "SADD" : "SREM", key, member];

    private string[]? OfField(string field) => store.Read(["HGET", key, field]) switch
    {
        ReplyText.Null => ["HDEL", key, field],
        ['$', ..] value when store.Read(["HPEXPIRETIME", key, "FIELDS", "1", field]) == "*1\r\n:-1\r\n" =>
            ["HSET", key, field, ReplyText.TextOf(value)],
        _ => null,
    };

    private string[]? OfScore(string member) => store.Read(["ZSCORE", key, member]) switch
    {
        ReplyText.Null => ["ZREM", key, member],
        ['$', ..] score => ["ZADD", key, ReplyText.TextOf(score), member],
        _ => null,
    };
}

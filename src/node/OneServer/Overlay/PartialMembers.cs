// Before a command runs on the excerpt, that gets all members of the original on which the reply can depend. Further members do no harm,
// so each argument is taken for a name. A member is loaded only once, so one that a command has removed stays away.
using System;
using System.Collections.Generic;
using Hexad.Structures;
using static Hexad.OneServer.ReplyText;

namespace Hexad.OneServer;

/// <summary>Follows a large hash, set or sorted set by running the real commands on an excerpt of it.</summary>
internal sealed class PartialMembers : PartialValue
{
    private const int MaxRangeCount = 1000;

    private readonly OverlayStore _store;
    private readonly ObjectType _type;
    private readonly string _key, _excerpt, _countCommand, _lookUpCommand;
    private readonly long _originalCount;
    private readonly HashSet<string> _loaded = [];

    public PartialMembers(ObjectType type, string key, OverlayStore store)
    {
        (_type, _key, _store, _excerpt) = (type, key, store, ExcerptName(key));
        (_countCommand, _lookUpCommand) = type switch
        {
            ObjectType.Hash => ("HLEN", "HGET"),
            ObjectType.Set => ("SCARD", "SISMEMBER"),
            _ => ("ZCARD", "ZSCORE"),
        };
        _originalCount = IntegerOf(store.Read([_countCommand, key])!);
    }

    public override bool IsGone => UnloadedCount == 0 && Count == 0;

    private long UnloadedCount => _originalCount - _loaded.Count;

    private long Count => UnloadedCount + IntegerOf(_store.Run([_countCommand, _excerpt])!);

    public override string? Run(string[] call)
    {
        if (call[0] == _countCommand) return Integer(Count);
        if (NamesMembers(call[0])) return Array.TrueForAll(call[2..], TryLoad) ? OnExcerpt(call) : null;
        return _type == ObjectType.SortedSet ? RunOnRange(call) : null;
    }

    private static bool HasOnlyScores(string[] options) =>
        Array.TrueForAll(options, static option => option.Equals("WITHSCORES", StringComparison.OrdinalIgnoreCase));

    // The offset and count of LIMIT together.
    private static long ReachOf(string[] options)
    {
        int at = Array.FindLastIndex(options, static option => option.Equals("LIMIT", StringComparison.OrdinalIgnoreCase));
        return at >= 0 && options[at..] is [_, var offset, var count, ..]
            && NumberOf(offset) is >= 0 and <= MaxRangeCount and long skipped && NumberOf(count) is >= 0 and <= MaxRangeCount and long taken
                ? skipped + taken
                : int.MaxValue;
    }

    private bool NamesMembers(string command) => _type switch
    {
        ObjectType.Hash => command is "HSET" or "HMSET" or "HSETNX" or "HINCRBY" or "HINCRBYFLOAT" or "HDEL"
            or "HGET" or "HMGET" or "HEXISTS" or "HSTRLEN",
        ObjectType.Set => command is "SADD" or "SREM" or "SISMEMBER" or "SMISMEMBER",
        _ => command is "ZADD" or "ZINCRBY" or "ZREM" or "ZSCORE" or "ZMSCORE",
    };

    private string? RunOnRange(string[] call)
    {
        bool isReverse = call[0] is "ZPOPMAX" or "ZREVRANGE" or "ZREVRANGEBYSCORE";
        (string near, string far) = isReverse ? ("+inf", "-inf") : ("-inf", "+inf");
        switch (call)
        {
            case ["ZPOPMIN" or "ZPOPMAX", _, .. var rest] when (rest is [var count] ? NumberOf(count) : 1) is >= 0 and long wanted:
                return TryLoad(near, far, wanted, isReverse) ? OnExcerpt(call) : null;
            case ["ZRANGEBYSCORE" or "ZREVRANGEBYSCORE" or "ZREMRANGEBYSCORE" or "ZCOUNT", _, var from, var to, .. var options]:
                return TryLoad(from, to, ReachOf(options), isReverse) ? OnExcerpt(call) : null;
            case ["ZRANGE" or "ZREVRANGE" or "ZREMRANGEBYRANK", _, var first, var last, .. var options]
                when HasOnlyScores(options) && RangeOf(first, last, Count) is var (start, end):
                if (start == end) return OnExcerpt([call[0], _key, "1", "0", .. options]);
                // The excerpt lacks the middle, so the ranks count from the nearer end.
                long shift = end <= Count - start ? 0 : Count;
                bool hasRange = shift == 0 ? TryLoad(near, far, end, isReverse) : TryLoad(far, near, shift - start, !isReverse);
                return hasRange ? OnExcerpt([call[0], _key, $"{start - shift}", $"{end - 1 - shift}", .. options]) : null;
            default:
                return null;
        }
    }

    // The first members of a range of scores. Each one that was loaded earlier may have left it.
    private bool TryLoad(string from, string to, long count, bool isReverse)
    {
        long limit = Math.Min(count, MaxRangeCount + 1) + _loaded.Count;
        string? reply = _store.Read([isReverse ? "ZREVRANGEBYSCORE" : "ZRANGEBYSCORE", _key, from, to, "LIMIT", "0", $"{limit}"]);
        return reply is ['*', ..] && IntegerOf(reply) <= MaxRangeCount && Array.TrueForAll(TextsOf(reply), TryLoad);
    }

    private bool TryLoad(string member)
    {
        if (_loaded.Contains(member)) return true;
        if (_store.Read([_lookUpCommand, _key, member]) is not { } found) return false;
        if (found is Null or ":0\r\n") return true;
        _loaded.Add(member);
        _store.Run(_type switch
        {
            ObjectType.Hash => ["HSET", _excerpt, member, TextOf(found)],
            ObjectType.Set => ["SADD", _excerpt, member],
            _ => ["ZADD", _excerpt, TextOf(found), member],
        });
        return true;
    }

    private string? OnExcerpt(string[] call) => _store.Run([call[0], _excerpt, .. call[2..]]);
}

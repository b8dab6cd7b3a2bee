using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;

using Hexad.Benchmark;
using Hexad.Core;

namespace Hexad.Harness;

/// <summary>
/// A load on values of one type: its request, the range of the random numbers in it, and a function that prepares the server before each
/// run. There are fewer requests if the replies are long.
/// </summary>
public sealed record TypeTest(string Name, string[] Words, long Range, Action<ServerUnderTest>? Before = null, bool HasLongReplies = false)
{
    /// <summary>For a request that takes long: about how many the slowest server answers in a second. 0 for others.</summary>
    public long PerSecond { get; init; }

    /// <summary>The request, encoded.</summary>
    public Workload Workload { get; } = Workload.Of(Words[0], Array.ConvertAll(Words, Encoding.ASCII.GetBytes));
}

/// <summary>
/// Loads on <see cref="SmallKeys"/> collections with ten elements each, and on a collection with a million elements. The collections
/// are created again before each run if a test changes them.
/// </summary>
public static class TypeLoad
{
    private const long Million = 1_000_000, SmallKeys = 100_000;
    private const int Few = 10;
    private const string Number = "__rand_int__";
    private const string Get = "return redis.call('GET', KEYS[1])";

    // A rate limiter like those that clients send.
    private const string FiveCalls =
        """
        local value = redis.call('GET', KEYS[1])
        local count = tonumber(redis.call('GET', KEYS[2]) or '0')
        local limit = tonumber(ARGV[1])
        local left = limit - count
        local parts = {}
        if left <= 0 then
          redis.call('SET', KEYS[2], '0')
          left = limit
        else
          redis.call('INCR', KEYS[2])
        end
        for i = 1, 3 do
          parts[i] = 'part' .. i
        end
        local length = redis.call('STRLEN', KEYS[1])
        if value and #value ~= length then
          return redis.error_reply('ERR different lengths')
        end
        redis.call('EXPIRE', KEYS[2], 60)
        return {left, table.concat(parts, ','), length}
        """;

    /// <summary>The tests.</summary>
    public static TypeTest[] Tests { get; } =
    [
        new("lrange100-10", ["LRANGE", $"list:{Number}", "0", "99"], SmallKeys,
            static s => MakeSmall(s, "RPUSH", "list", Element, unlessThere: true)),
        new("lrange100-1m", ["LRANGE", "list", "0", "99"], Million, static s => MakeLarge(s, "RPUSH", "list", Element, unlessThere: true),
            HasLongReplies: true),
        new("lpush-10", ["LPUSH", $"list:{Number}", "value:0123456789"], SmallKeys, static s => MakeSmall(s, "RPUSH", "list", Element)),
        new("lpush-1m", ["LPUSH", "list", "value:0123456789"], Million, static s => MakeLarge(s, "RPUSH", "list", Element)),
        new("rpop-10", ["RPOP", $"list:{Number}"], SmallKeys, static s => MakeSmall(s, "RPUSH", "list", Element)),
        new("rpop-1m", ["RPOP", "list"], Million, static s => MakeLarge(s, "RPUSH", "list", Element)),
        new("sadd-10", ["SADD", $"set:{Number}", $"element:{Number}"], SmallKeys, static s => MakeSmall(s, "SADD", "set", Element)),
        new("sadd-1m", ["SADD", "set", $"element:{Number}"], 2 * Million, static s => MakeLarge(s, "SADD", "set", Element)),
        new("spop-10", ["SPOP", $"set:{Number}"], SmallKeys, static s => MakeSmall(s, "SADD", "set", Element)),
        new("spop-1m", ["SPOP", "set"], Million, static s => MakeLarge(s, "SADD", "set", Element)),
        new("hset-10", ["HSET", $"hash:{Number}", "field:000000000007", $"value:{Number}"], SmallKeys,
            static s => MakeSmall(s, "HSET", "hash", Field, unlessThere: true)),
        new("hset-1m", ["HSET", "hash", $"field:{Number}", $"value:{Number}"], Million,
            static s => MakeLarge(s, "HSET", "hash", Field, unlessThere: true)),
        new("hgetall-10", ["HGETALL", $"hash:{Number}"], SmallKeys, static s => MakeSmall(s, "HSET", "hash", Field, unlessThere: true)),
        new("zadd-10", ["ZADD", $"zset:{Number}", Number, "element:000000000007"], SmallKeys,
            static s => MakeSmall(s, "ZADD", "zset", Scored, unlessThere: true)),
        new("zadd-1m", ["ZADD", "zset", Number, $"element:{Number}"], Million,
            static s => MakeLarge(s, "ZADD", "zset", Scored, unlessThere: true)),
        new("zrange100-10", ["ZRANGE", $"zset:{Number}", "0", "99"], SmallKeys,
            static s => MakeSmall(s, "ZADD", "zset", Scored, unlessThere: true)),
        new("zrange100-1m", ["ZRANGE", "zset", Number, "+inf", "BYSCORE", "LIMIT", "0", "100"], Million,
            static s => MakeLarge(s, "ZADD", "zset", Scored, unlessThere: true), HasLongReplies: true),
        new("zrank-10", ["ZRANK", $"zset:{Number}", "element:000000000007"], SmallKeys,
            static s => MakeSmall(s, "ZADD", "zset", Scored, unlessThere: true)),
        new("zrank-1m", ["ZRANK", "zset", $"element:{Number}"], Million,
            static s => MakeLarge(s, "ZADD", "zset", Scored, unlessThere: true)),
        new("xadd-10", ["XADD", $"stream:{Number}", "*", "field", "value-1234"], SmallKeys,
            static s => MakeStreams(s, SmallKeys, "stream:", Few)),
        new("xadd-1m", ["XADD", "stream", "*", "field", "value-1234"], Million, static s => MakeStreams(s, 1, "stream", Million)),
        new("xrange100-10", ["XRANGE", $"stream:{Number}", "-", "+", "COUNT", "100"], SmallKeys,
            static s => MakeStreams(s, SmallKeys, "stream:", Few, unlessThere: true)),
        new("xrange100-1m", ["XRANGE", "stream", "-", "+", "COUNT", "100"], Million,
            static s => MakeStreams(s, 1, "stream", Million, unlessThere: true), HasLongReplies: true),
        new("incr-10", ["INCR", $"counter:{Number}"], Few),
        new("incr-1m", ["INCR", $"counter:{Number}"], Million),
        new("mset10-10", Mset(), Few),
        new("mset10-1m", Mset(), Million),
        new("evalsha-get", ["EVALSHA", IdOf(Get), "1", $"key:{Number}"], Million, static s => LoadScript(s, Get)),
        new("evalsha-5calls", ["EVALSHA", IdOf(FiveCalls), "2", $"key:{Number}", $"limit:{Number}", "10"], Million, static s =>
            LoadScript(s, FiveCalls)),
        new("mget20-1m", ["MGET", .. Enumerable.Repeat($"key:{Number}", 20)], Million, HasLongReplies: true),
        new("zrange100-scores-1m", ["ZRANGE", "zset", "0", "99", "WITHSCORES"], Million,
            static s => MakeLarge(s, "ZADD", "zset", Scored, unlessThere: true), HasLongReplies: true),
        new("zunion-1k", ["ZUNION", "2", "za", "zb"], 1,
            static s => Prepare(s, Words("ZADD", "za", 0, 1000, Scored), Words("ZADD", "zb", 500, 1000, Scored))) { PerSecond = 2_000 },
        new("pfcount-two", ["PFCOUNT", "pa", "pb"], 1,
            static s => Prepare(s, Words("PFADD", "pa", 0, 50_000, Element), Words("PFADD", "pb", 25_000, 50_000, Element)))
        { PerSecond = 10_000 },
        new("bitcount-1mb", ["BITCOUNT", "bits"], 1, static s => Prepare(s, ["SET", "bits", new string('x', 1 << 20)]))
        { PerSecond = 10_000 },
        new("get-100kb", ["GET", "long"], 1, static s => Prepare(s, ["SET", "long", new string('x', 100_000)])) { PerSecond = 20_000 },
        new("set-100kb", ["SET", "long", new string('x', 100_000)], 1) { PerSecond = 20_000 },
        new("info", ["INFO"], 1) { PerSecond = 5_000 },
    ];

    /// <summary>The test with this name; null if there is none.</summary>
    public static TypeTest? Of(string name) => Array.Find(Tests, test => test.Name == name);

    private static string IdOf(string script)
    {
        Span<byte> digest = stackalloc byte[Sha1.Length];
        Sha1.Of(Encoding.ASCII.GetBytes(script), digest);
        return Convert.ToHexStringLower(digest);
    }

    private static void LoadScript(ServerUnderTest server, string script)
    {
        using Client.Connection connection = server.Connect();
        if (connection.Call("SCRIPT", "LOAD", script).IsError) throw new InvalidOperationException("a script could not be loaded");
    }

    private static void Prepare(ServerUnderTest server, params string[][] calls)
    {
        using Client.Connection connection = server.Connect();
        foreach (string[] call in calls)
            if (connection.Call(call).IsError) throw new InvalidOperationException($"{call[0]} has failed");
    }

    private static string[] Mset()
    {
        var words = new List<string> { "MSET" };
        for (int i = 0; i < 10; i++) words.AddRange([$"key:{Number}", new string('x', 32)]);
        return [.. words];
    }

    private static string[] Element(long i) => [$"element:{i:D12}"];

    private static string[] Field(long i) => [$"field:{i:D12}", $"value:{i:D12}"];

    private static string[] Scored(long i) => [(i * 7919 % Million).ToString(CultureInfo.InvariantCulture), $"element:{i:D12}"];

    private static void MakeSmall(
        ServerUnderTest server, string command, string name, Func<long, string[]> element, bool unlessThere = false)
    {
        using Client.Connection connection = server.Connect();
        if (unlessThere && connection.Call("EXISTS", $"{name}:{0:D12}").Integer == 1) return;
        InBatches(connection, SmallKeys, static key => ["DEL", key], name);
        InBatches(connection, SmallKeys, key => Words(command, key, 0, Few, element), name);
    }

    private static void MakeLarge(
        ServerUnderTest server, string command, string key, Func<long, string[]> element, bool unlessThere = false)
    {
        const int AtOnce = 5000;
        using Client.Connection connection = server.Connect();
        if (unlessThere && connection.Call("EXISTS", key).Integer == 1) return;
        connection.Call("UNLINK", key);
        for (long i = 0; i < Million; i += AtOnce)
            if (connection.Call(Words(command, key, i, AtOnce, element)).IsError)
                throw new InvalidOperationException("elements could not be stored");
    }

    private static void MakeStreams(ServerUnderTest server, long streams, string name, long entries, bool unlessThere = false)
    {
        using Client.Connection connection = server.Connect();
        if (unlessThere && connection.Call("EXISTS", streams > 1 ? $"{name}{0:D12}" : name).Integer == 1) return;
        if (streams > 1) InBatches(connection, streams, static key => ["DEL", key], name.TrimEnd(':'));
        else connection.Call("UNLINK", name);
        MemoryRun.Fill(server, streams * entries,
            i => ["XADD", streams > 1 ? $"{name}{i / entries:D12}" : name, $"{i + 1}-0", "field", $"value-{i % 10_000:D4}"]);
    }

    private static string[] Words(string command, string key, long from, int count, Func<long, string[]> element)
    {
        var words = new List<string> { command, key };
        for (long i = from; i < from + count; i++) words.AddRange(element(i));
        return [.. words];
    }

    private static void InBatches(Client.Connection connection, long keys, Func<string, string[]> request, string name)
    {
        const int Batch = 5000;
        for (long i = 0; i < keys;)
        {
            int sent = 0;
            for (; sent < Batch && i < keys; sent++, i++) connection.Write(request($"{name}:{i:D12}"));
            connection.Flush();
            for (; sent > 0; sent--)
                if (connection.Read().IsError) throw new InvalidOperationException("a key could not be stored");
        }
    }
}

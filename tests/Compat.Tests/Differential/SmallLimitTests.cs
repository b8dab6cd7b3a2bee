// The port of three shards against a standalone Redis, while many clients use the same keys and values outgrow a small copy limit.
//
// Each request draws a ticket with its last command. Redis then gets those that were not refused, in the order of their tickets. Replies
// and data must be the same, so a refused request has had no effect.
//
// HEXAD_DIFF_SEED sets the seed of the first episode, HEXAD_DIFF_EPISODES their number.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Compat.Tests.Commands;
using Hexad.Core;
using Xunit;

namespace Hexad.Compat.Tests.Differential;

public sealed class SmallLimitTests : IDisposable
{
    private const int ClientCount = 32, Rounds = 10, KeysOfAType = 4, LimitBytes = 4096;
    private const string Ticket = "redis.call('INCR', 'ticket')";

    // A worker that declares only its queue.
    private static readonly string[] TakeJob = Eval("redis.call('APPEND', 's' .. #(redis.call('LPOP', KEYS[1]) or '') % 4, 'j')", "queue");

    private readonly ClientGroup _real = ClientGroup.OfRedis(), _ours = ClientGroup.OfShards();
    private readonly List<RawClient> _clients = [];
    private int _refusedCount, _doneCount;

    [Fact, Trait("length", "long")]
    public void Each_call_of_many_clients_has_the_result_of_redis_or_is_refused_without_an_effect()
    {
        for (int i = 0; i < ClientCount; i++) _clients.Add(_ours.Connect(i));
        Assert.Equal("+OK\r\n", _ours[0].Call("CONFIG", "SET", "cluster-transaction-max-bytes", $"{LimitBytes}"));
        ulong first = TypeTests.Number("HEXAD_DIFF_SEED", 1), count = TypeTests.Number("HEXAD_DIFF_EPISODES", 3);
        for (ulong seed = first; seed < first + count; seed++)
        {
            Compare([["FLUSHALL"]], $"seed {seed}");
            var random = new SeededRandom(seed);
            for (int round = 0; round < Rounds; round++) PlayRound(random, $"seed {seed}, round {round}");
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"{_doneCount} requests have run, and {_refusedCount} were refused");
        Assert.InRange(_refusedCount, 1, _doneCount);
    }

    public void Dispose()
    {
        foreach (RawClient client in _clients) client.Dispose();
        _real.Dispose();
        _ours.Dispose();
    }

    private void PlayRound(SeededRandom random, string place)
    {
        bool isHot = random.Below(3) == 0;
        List<string[][]> requests = _clients.ConvertAll(_ => isHot && random.Below(8) > 0 ? DrawHot(random) : Draw(random));
        foreach ((RawClient client, string[][] request) in _clients.Zip(requests)) client.Send(request);
        List<(string[][] Request, Value Reply)> done = [.. _clients.Zip(requests, (client, calls) => (calls, LastReply(client, calls)))];
        _refusedCount += done.RemoveAll(static each => IsRefusal(each.Reply));
        _doneCount += done.Count;
        Assert.All(done, each => Assert.True(each.Reply.Items is [.., { Kind: ':' }], $"{place}: {TextOf(each.Request)}: {each.Reply}"));
        foreach ((string[][] request, Value reply) in done.OrderBy(static each => int.Parse(each.Reply.Items[^1].Text)))
            AssertAsRedis(request, reply, place);

        string[] reads = ["DBSIZE", "MGET next ticket", "LRANGE queue 0 -1", "HLEN unacked", "ZRANGE index 0 -1 WITHSCORES"];
        foreach (string read in reads.Concat(Enumerable.Range(0, KeysOfAType).SelectMany(i => new[] { $"GET s{i}", $"SORT set{i} ALPHA" })))
            Compare([read.Split(' ')], place);
    }

    private void Compare(string[][] request, string place)
    {
        _ours[0].Send(request);
        AssertAsRedis(request, LastReply(_ours[0], request), place);
    }

    private void AssertAsRedis(string[][] request, Value actual, string place)
    {
        _real[0].Send(request);
        string expected = LastReply(_real[0], request).ToString();
        Assert.True(expected == actual.ToString(), $"{place}: {TextOf(request)}\nRedis: {expected}\nHexad: {actual}");
    }

    private static string[][] Draw(SeededRandom random)
    {
        (string one, string other) = ($"{random.Below(KeysOfAType)}", $"{random.Below(KeysOfAType)}");
        string value = new('v', 1 + (int)random.Below(LimitBytes / 2));
        return random.Below(16) switch
        {
            0 => Multi($"BITOP OR s{one} s{one} s{other}; DEL s{other}"),
            1 => Multi($"RENAME s{one} s{other}; APPEND s{one} r"),
            2 => Multi($"APPEND s{one} c; COPY s{one} s{other} REPLACE"),
            3 => Multi($"SETRANGE s{one} {random.Below(3 * LimitBytes / 2)} x"),
            4 => Multi($"MSET s{one} small s{other} 1; DEL set{one}"),
            5 => Multi($"SADD set{one} {value}; SADD set{other} {one}"),
            6 => Multi($"SUNIONSTORE set{one} set{one} set{other}; DEL set{other}"),
            7 => Multi($"SINTERCARD 2 set{one} set{other}; SMOVE set{one} set{other} {other}"),
            8 or 9 => Multi($"RPUSH queue {one} {value}"),
            10 => Multi("LTRIM queue 0 2"),
            11 or 12 => [TakeJob],
            13 => [Eval($"redis.call('APPEND', 's' .. redis.call('INCR', 'next') % {KeysOfAType}, 'n')")],
            14 => [Eval("redis.call('APPEND', KEYS[1], redis.call('STRLEN', KEYS[2]))", $"s{one}", $"s{other}", "next")],
            _ => [["MULTI"], Eval("redis.call('SCARD', KEYS[1])", $"set{one}", "next"), ["DEL", $"set{one}"], ["INCR", "ticket"], ["EXEC"]],
        };
    }

    // These have the same keys, and may share a commit. Some have an error of their own, or exceed the limit alone or together.
    private static string[][] DrawHot(SeededRandom random)
    {
        string tag = $"tag{random.Below(8)}";
        return random.Below(4) switch
        {
            0 => Multi($"ZADD index {random.Below(100)} {tag}; HSET unacked {tag} {new string('v', 1 + (int)random.Below(LimitBytes))}"),
            1 => Multi($"ZINCRBY index 1 {tag}; HINCRBY unacked {tag} 1"),
            2 => Multi("ZPOPMIN index; INCR unacked"),
            _ => Multi($"ZREM index {tag}; HDEL unacked {tag}"),
        };
    }

    private static string[][] Multi(string calls) => [.. $"MULTI; {calls}; INCR ticket; EXEC".Split("; ").Select(call => call.Split(' '))];

    private static string[] Eval(string result, params string[] keys) =>
        ["EVAL", $"return {{{result}, {Ticket}}}", $"{keys.Length}", .. keys];

    private static bool IsRefusal(Value reply) => reply.IsError
        && (reply.Text.Contains("cluster-transaction-max-bytes") || reply.Text.Contains("CROSSSLOT") || reply.Text.Contains("TRYAGAIN"));

    private static Value LastReply(RawClient client, string[][] request) =>
        Value.Parse(Array.ConvertAll(request, _ => client.Receive())[^1]);

    private static string TextOf(string[][] request) => string.Join("; ", request.Select(static call => string.Join(' ', call)));
}

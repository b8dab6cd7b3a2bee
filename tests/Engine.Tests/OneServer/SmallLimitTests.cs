// Many clients call at once, while values grow beyond a small copy limit. Each call draws a ticket with its last command. Those that have
// got one are then repeated in that order within one slot, where nothing is copied. Replies and data must be the same.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

public sealed class SmallLimitTests
{
    // @ stands for the prefix of all keys.
    private const string Ticket = "redis.call('INCR','@ticket')";

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Each_call_has_the_result_that_it_has_within_one_slot_or_is_refused_without_an_effect(ulong seed)
    {
        ShardedCluster cluster = PortScene.Start(change: static o => o.ClusterTransactionMaxBytes = 4096);
        NetClient[] clients = [.. Enumerable.Range(0, 16).Select(i => cluster.Port(i % 3))];
        var random = new SeededRandom(seed);
        List<(string Call, string Reply)> history = [];
        for (int round = 0; round < 12; round++)
        {
            string[] calls = Array.ConvertAll(clients, _ => Draw(random));
            foreach ((NetClient client, string call) in clients.Zip(calls)) client.Post(WithPrefix("k", call));
            history.AddRange(clients.Zip(calls, (client, call) => (call, cluster.Hear(client, call.Split("; ").Length))));
        }

        int refusedCount = history.RemoveAll(static each => each.Reply.Contains("-EXECABORT", StringComparison.Ordinal)
            || each.Reply.Contains("Nothing has run", StringComparison.Ordinal));
        Assert.InRange(refusedCount, 1, history.Count);
        foreach ((string call, string reply) in history.OrderBy(static each => TicketOf(each.Reply)))
            Assert.Equal(cluster.Talk(clients[0], WithPrefix("{one}", call)), reply);
        const string All = "MGET @0 @1 @2 @3 @4 @5 @next @ticket";
        Assert.Equal(cluster.Talk(WithPrefix("{one}", All)), cluster.Talk(WithPrefix("k", All)));
    }

    private static string Draw(SeededRandom random)
    {
        (string one, string other) = ($"@{random.Below(6)}", $"@{random.Below(6)}");
        return random.Below(7) switch
        {
            0 => Multi($"BITOP OR {one} {one} {other}; DEL {other}"),
            1 => Multi($"RENAME {one} {other}; APPEND {one} r"),
            2 => Multi($"APPEND {one} c; COPY {one} {other} REPLACE"),
            3 => $"EVAL return{{redis.call('APPEND','@'..redis.call('INCR','@next')%6,'n'),{Ticket}}} 0",
            4 => $"EVAL return{{redis.call('APPEND','{one}',redis.call('STRLEN','{other}')),{Ticket}}} 0",
            5 => Multi($"SET {one} small"),
            _ => Multi($"SETRANGE {one} {random.Below(6000)} x"),
        };
    }

    private static string Multi(string calls) => $"MULTI; {calls}; INCR @ticket; EXEC";

    private static string WithPrefix(string prefix, string call) => call.Replace("@", prefix, StringComparison.Ordinal);

    private static int TicketOf(string reply) => int.Parse(reply.Split(':')[^1], CultureInfo.InvariantCulture);
}

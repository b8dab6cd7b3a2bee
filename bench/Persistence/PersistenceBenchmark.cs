using System;
using Hexad.Processes;

namespace Hexad.Bench.Persistence;

/// <summary>What it costs to write data to disk and to replicas.</summary>
internal static class PersistenceBenchmark
{
    public static readonly Subcommand Duration = new("persistence duration", "BGSAVE, BGREWRITEAOF, a full copy and restarts", """
        [--server "out/hexad server"] [--peer redis-server] [--keys 5000000] [--writes 20000]
        """, RunDuration);

    public static readonly Subcommand Log = new("persistence log", "SET with and without the append-only file", """
        [--server "out/hexad server"] [--peer redis-server] [--rounds 9] [--requests 2000000]
        """, RunLog);

    public static readonly Subcommand Durable = new("persistence durable", "a durable shard, against asynchronous replication and WAIT", """
        [--server "out/hexad server"] [--peer redis-server] [--rounds 11] [--ms 1000]
        """, RunDurable);

    private static bool RunDuration(GivenOptions given)
    {
        var durations = new Durations(given.Number("keys", 5_000_000), given.Number("writes", 20_000), FreePorts.Take(2));
        durations.Measure("peer", Peer(given));
        durations.Measure("hexad", given.Server("server"));
        return true;
    }

    private static bool RunLog(GivenOptions given)
    {
        string[] server = given.Server("server");
        int rounds = given.Number("rounds", 9);
        var cost = new LogCost(server[0], given.Number("requests", 2_000_000));
        cost.Measure("peer", Peer(given), rounds);
        cost.Measure("hexad", server, rounds);
        return true;
    }

    private static bool RunDurable(GivenOptions given)
    {
        using var durable = new DurableCost(TimeSpan.FromMilliseconds(given.Number("ms", 1000)));
        durable.Measure(given.Server("server"), Peer(given), FreePorts.Take(6), given.Number("rounds", 11));
        return true;
    }

    private static string[] Peer(GivenOptions given) => given.Text("peer", "redis-server").Split(' ');
}

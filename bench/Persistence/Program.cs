// What it costs to write data to disk and to replicas.
//
//   persistence duration [--keys 5000000] [--writes 20000] [--peer redis-server]
//                                                                   BGSAVE, BGREWRITEAOF, full synchronization and restart of both servers
//   persistence log      [--rounds 9] [--requests 2000000] [--peer redis-server]
//                                                                   SET with and without the append-only file, on both servers
//   persistence durable  [--rounds 11] [--ms 1000] [--peer redis-server]
//                                                                   a durable shard, against asynchronous replication and against WAIT
//
//   for all: [--server "out/hexad server"] [--first-port 21000]
using System;
using System.Linq;
using Hexad.PersistenceBench;
using Hexad.Processes;

var given = new GivenOptions([.. args.Skip(1)]);
int port = given.Number("first-port", 21_000);
string[] server = given.Server("server"), peer = given.Text("peer", "redis-server").Split(' ');
switch (args.FirstOrDefault())
{
    case "duration":
        var durations = new Durations(given.Number("keys", 5_000_000), given.Number("writes", 20_000), port);
        durations.Measure("peer", peer);
        durations.Measure("hexad", server);
        return 0;
    case "log":
        int rounds = given.Number("rounds", 9);
        var cost = new LogCost(server[0], port, given.Number("requests", 2_000_000));
        cost.Measure("peer", peer, rounds);
        cost.Measure("hexad", server, rounds);
        return 0;
    case "durable":
        using (var durable = new DurableCost(TimeSpan.FromMilliseconds(given.Number("ms", 1000))))
            durable.Measure(server, peer, port, given.Number("rounds", 11));
        return 0;
    default:
        Console.Error.WriteLine("The first argument is duration, log or durable.");
        return 2;
}

using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Threading;
using Hexad.Core;
using Hexad.Processes;

namespace Hexad.Bench.Limits;

/// <summary>Whether maxmemory holds while clients write more than fits, and some try to fill the memory in other ways.</summary>
internal static class LimitsBenchmark
{
    public static readonly Subcommand Command = new("limits memory", "whether maxmemory holds with each policy", """
        [--server "out/hexad server"] [--seconds 150] [--clients 50] [--maxmemory 1024] [--seed N] [--policy NAME] [--attack N]
        Each policy gets this number of seconds, and a tenth of the clients is hostile. With --attack, all of these do the same. Ends with
        1 if a client has read another value, or if the resident memory was more than 1.15 times the limit (in MB).
        """, Run);

    private const double AllowedRatio = 1.15;

    private static bool Run(GivenOptions given)
    {
        string[] all =
        [
            "noeviction", "allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl",
        ];
        string[] policies = given.Find("policy") is { } chosen ? [chosen] : all;
        int seed = given.Number("seed", Environment.ProcessId), attack = given.Number("attack", -1);
        int limitMb = given.Number("maxmemory", 1024), clients = given.Number("clients", 50), seconds = given.Number("seconds", 150);
        var random = new SeededRandom((ulong)seed);
        using var server = ServerProcess.Started(given.Server("server"), "--maxmemory", $"{limitMb}mb", "--maxmemory-clients", "5%");
        int port = server.Port;
        Console.WriteLine($"seed {seed}, {clients} clients, {clients / 10} of them hostile, limit {limitMb} MB");
        Console.WriteLine("policy              commands    evicted   refused  attacks  peak MB  of limit  emptied MB");
        bool isGood = true;
        foreach (string policy in policies)
        {
            server.Call("CONFIG", "SET", "maxmemory-policy", policy);
            server.Call("CONFIG", "RESETSTAT");
            using var stop = new CancellationTokenSource();
            HonestClient[] honest =
                [.. Enumerable.Range(0, clients - (clients / 10)).Select(i => new HonestClient(port, i, random.Next()))];
            HostileClient[] hostile = [.. Enumerable.Range(0, clients / 10).Select(_ => new HostileClient(port, attack, random.Next()))];
            List<Thread> threads = [];
            foreach (HonestClient client in honest) threads.Add(new Thread(() => client.Run(stop.Token)));
            foreach (HostileClient client in hostile) threads.Add(new Thread(() => client.Run(stop.Token)));
            foreach (Thread thread in threads) thread.Start();
            double peak = 0;
            for (int i = 0; i < seconds * 10; i++, Thread.Sleep(100)) peak = Math.Max(peak, ResidentMb());
            stop.Cancel();
            foreach (Thread thread in threads) thread.Join();
            string evicted = server.Field("evicted_keys", "INFO", "stats");
            server.Call("FLUSHALL", "ASYNC");
            Thread.Sleep(5_000);
            int wrong = honest.Sum(static client => client.Wrong);
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"{policy,-16} {honest.Sum(static c => c.Commands),11} {evicted,10} {honest.Sum(static c => c.Refused),9} " +
                $"{hostile.Sum(static c => c.Attacks),8} {peak,8:F0} {peak / limitMb,9:F3} {ResidentMb(),11:F0}"));
            if (wrong > 0) Console.WriteLine($"VIOLATION: {wrong} replies had the value of another key");
            isGood &= wrong == 0 && peak <= limitMb * AllowedRatio;
        }

        server.Stop();
        return isGood;

        double ResidentMb() => server.StatusBytes("VmRSS") / (1024.0 * 1024);
    }
}

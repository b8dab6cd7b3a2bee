using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Processes;

namespace Hexad.Bench.Harness;

/// <summary>
/// What <c>io-threads</c> gains under GET and SET from 200 connections without pipelines. Two cores can show only what bounds the
/// throughput: the CPU time of the thread that runs the commands. The throughput itself needs more.
/// </summary>
public sealed class ThreadTrials(IReadOnlyList<ServerCommand> commands, int serverCore, int loadCore, int rounds)
{
    /// <summary>The fewest cores on which the throughput is measured unless it is asked for.</summary>
    public const int FewestCores = 4;

    private const int Connections = 200, CallsInRound = 10_000, ThroughputMs = 2000;
    private static readonly DataSize Size = new("", 100_000, 32);
    private static readonly string[] Calls = ["GET $k", "SET $k $v"];

    /// <summary>The CPU time for a call with two threads, of which the main one has a core to itself.</summary>
    public TrialTable CpuTimes()
    {
        using var certificates = new Certificates();
        List<string[]> rows = [];
        foreach (Certificates? tls in (Certificates?[])[null, certificates])
        {
            List<ServerUnderTest> servers = [];
            try
            {
                foreach ((ServerCommand command, int threads) in commands.Select(static c => (c, 2)).Prepend((commands[0], 1)))
                    Start(command, threads, tls, servers).PinThreads(serverCore, threads == 1 ? [serverCore] : [loadCore]);
                foreach (string call in Calls) rows.Add([call[..3] + (tls is null ? "" : ", TLS"), .. CpuTimes(servers, call)]);
            }
            finally
            {
                foreach (ServerUnderTest server in servers) server.Dispose();
            }
        }

        string[] header =
        [
            "µs of CPU for a call", $"{commands[0].Name}, 1 thread", .. commands.Select(static command => $"{command.Name}, 2 threads"),
            $"{commands[0].Name}: computed ceiling, calls a second",
        ];
        return new TrialTable("threads", header, rows, "With two threads: the time of the main thread, and in brackets that of all.");
    }

    /// <summary>Calls a second by the number of threads. The server has the first half of the cores, and the load the second.</summary>
    public TrialTable Throughput(int cores)
    {
        List<string[]> rows = [];
        int[] ofLoad = [.. Enumerable.Range(cores / 2, cores - (cores / 2))];
        for (int threads = 1; threads <= Math.Max(2, cores / 2); threads *= 2)
        {
            int[] ofOthers = [.. Enumerable.Range(1, Math.Max(1, threads - 1)).Select(core => core % cores)];
            List<string> cells = [];
            foreach (ServerCommand command in commands)
            {
                List<ServerUnderTest> started = [];
                try
                {
                    Start(command, threads, null, started).PinThreads(0, ofOthers);
                    cells.Add(string.Join(" / ", Calls.Select(call => $"{CallsPerSecond(started[0], call, ofLoad) / 1000:F0}")));
                }
                finally
                {
                    foreach (ServerUnderTest server in started) server.Dispose();
                }
            }

            rows.Add([$"{threads}", .. cells]);
        }

        return new TrialTable("throughput", ["io-threads", .. commands.Select(static command => command.Name)], rows,
            "Thousands of GET / SET a second." + (cores < FewestCores ? " The I/O thread shares its core with the load." : ""));
    }

    private static Load Connect(ServerUnderTest server, CallTemplate calls, int connections) => new(
        new BenchCase("", new Section("", [Size]), Size, calls, new Dictionary<string, string> { ["connections"] = $"{connections}" }),
        server);

    private static Requests Encode(CallTemplate calls, int first) =>
        new Requests().Encode(calls, Enumerable.Range(first, CallsInRound).Select(static i => Draw.Numbered(Size, i)), 1);

    private static double CallsPerSecond(ServerUnderTest server, string call, int[] cores)
    {
        Task<double>[] loads = [.. cores.Select(core => Task.Factory.StartNew(() =>
        {
            Cores.Pin(0, [core]);
            var calls = new CallTemplate(call);
            using Load load = Connect(server, calls, Math.Max(Connections / cores.Length, 25));
            Requests requests = Encode(calls, core * CallsInRound);
            load.Run(requests);
            long began = Stopwatch.GetTimestamp(), count = 0;
            for (; Stopwatch.GetElapsedTime(began).TotalMilliseconds < ThroughputMs; count += CallsInRound) load.Run(requests);
            return count / Stopwatch.GetElapsedTime(began).TotalSeconds;
        }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))];
        return loads.Sum(static load => load.GetAwaiter().GetResult());
    }

    private ServerUnderTest Start(ServerCommand command, int threads, Certificates? tls, List<ServerUnderTest> started)
    {
        int tlsPort = tls is null ? 0 : FreePorts.Take();
        string[] secure = tls is null ? [] : ["--tls-port", $"{tlsPort}", "--tls-auth-clients", "no", .. tls.ServerOptions];
        ServerUnderTest server = ServerUnderTest.Start(command, serverCore, ["--io-threads", $"{threads}", .. secure]);
        started.Add(server);
        Stage.Fill([server], new FillStep("each-key", new CallTemplate(Calls[1])), Size, new Requests());
        server.TlsPort = tlsPort;
        return server;
    }

    private IEnumerable<string> CpuTimes(List<ServerUnderTest> servers, string call)
    {
        var calls = new CallTemplate(call);
        Load[] loads = [.. servers.Select(server => Connect(server, calls, Connections))];
        List<(double Main, double All)>[] samples = [.. servers.Select(static _ => new List<(double, double)>())];
        // The first round warms up.
        for (int round = 0; round <= rounds; round++)
        {
            Requests requests = Encode(calls, round * CallsInRound);
            for (int turn = 0; turn < servers.Count; turn++)
            {
                int i = (round + turn) % servers.Count;
                (double main, double all) = (servers[i].MainThreadCpuUs(), servers[i].CpuUs());
                loads[i].Run(requests);
                // The time of a thread is exact when it has stopped running.
                Thread.Sleep(2);
                if (round > 0) samples[i].Add((servers[i].MainThreadCpuUs() - main, servers[i].CpuUs() - all));
            }
        }

        foreach (Load load in loads) load.Dispose();
        (double Main, double All)[] us = [.. samples.Select(static times => (
            Statistics.Median(times.Select(static time => time.Main)) / CallsInRound,
            Statistics.Median(times.Select(static time => time.All)) / CallsInRound))];
        double ceiling = Math.Round(100 / us[1].Main) * 10_000;
        return [$"{us[0].All:F2}", .. us[1..].Select(static each => $"{each.Main:F2} ({each.All:F2})"), $"{ceiling:N0}"];
    }
}

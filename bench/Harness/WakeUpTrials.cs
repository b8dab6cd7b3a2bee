using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading;

namespace Hexad.Bench.Harness;

/// <summary>What <c>io-threads</c> costs a server with little to do: how often its threads wake up, and how long a call takes.</summary>
public sealed class WakeUpTrials(IReadOnlyList<ServerCommand> commands, int serverCore, int loadCore)
{
    private const int CallsPerSecond = 1000, Calls = 1000, IdleMs = 1000;
    private const string SleepsField = "voluntary_ctxt_switches:", ProcessField = "process_id:";
    private static readonly DataSize Size = new("", 1000, 32);

    /// <summary>Measures each server with one thread and with two.</summary>
    public TrialTable Measure() => new("wake-ups",
        ["server", "io-threads", "idle: wake-ups a second", "wake-ups for a call", "µs of CPU for a call", "median µs", "99 % µs"],
        [.. commands.SelectMany(command => (string[][])[Row(command, 1), Row(command, 2)])],
        $"{CallsPerSecond:N0} GET a second from one connection. The figures are those of all threads.");

    // Each time that a thread has gone to sleep, something has woken it.
    private static long WakeUps(string process) => Directory.GetDirectories($"/proc/{process}/task")
        .Sum(static thread => long.Parse(After(SleepsField, File.ReadLines($"{thread}/status"))));

    private static string After(string name, IEnumerable<string> lines) =>
        lines.First(line => line.StartsWith(name, StringComparison.Ordinal))[name.Length..].Trim();

    private static double[] Latencies(LoadConnection connection, Requests requests)
    {
        var us = new double[Calls];
        long due = Stopwatch.GetTimestamp();
        for (int i = 0; i < Calls; i++)
        {
            while (Stopwatch.GetTimestamp() < due) Thread.Yield();
            long began = Stopwatch.GetTimestamp();
            connection.Send(requests, i);
            connection.Receive();
            us[i] = Stopwatch.GetElapsedTime(began).TotalMicroseconds;
            // Calls that catch up would find the threads awake.
            due = began + (Stopwatch.Frequency / CallsPerSecond);
        }

        Array.Sort(us);
        return us;
    }

    private string[] Row(ServerCommand command, int threads)
    {
        using ServerUnderTest server = ServerUnderTest.Start(command, serverCore, "--io-threads", $"{threads}");
        server.PinThreads(serverCore, threads == 1 ? [serverCore] : [loadCore]);
        Stage.Fill([server], new FillStep("each-key", new CallTemplate("SET $k $v")), Size, new Requests());
        string process = After(ProcessField, server.Call("INFO", "server").Text.Split('\n'));
        Requests requests = new Requests().Encode(new("GET $k"), Enumerable.Range(0, Calls).Select(static i => Draw.Numbered(Size, i)), 1);
        using var connection = new LoadConnection(server);
        connection.Run(requests);

        long beforeIdle = WakeUps(process);
        Thread.Sleep(IdleMs);
        (long beforeCalls, double cpuUs, long began) = (WakeUps(process), server.CpuUs(), Stopwatch.GetTimestamp());
        double[] us = Latencies(connection, requests);
        double idleRate = (beforeCalls - beforeIdle) * 1000.0 / IdleMs;
        double ofCalls = WakeUps(process) - beforeCalls - (idleRate * Stopwatch.GetElapsedTime(began).TotalSeconds);
        return
        [
            command.Name, $"{threads}", $"{idleRate:F0}", $"{ofCalls / Calls:F1}", $"{(server.CpuUs() - cpuUs) / Calls:F0}",
            $"{us[Calls / 2]:F0}", $"{us[Calls * 99 / 100]:F0}",
        ];
    }
}

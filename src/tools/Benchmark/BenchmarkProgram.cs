using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Threading;

using Hexad.Client;
using Hexad.Core;

namespace Hexad.Benchmark;

/// <summary>
/// The program <c>hexad benchmark</c>, with the options and the output of redis-benchmark:
/// <code>
///   arguments ─▶ survey of the server ─▶ for each test: load threads ─▶ report
/// </code>
/// </summary>
public static class BenchmarkProgram
{
    private const int ProgressMs = 250;

    /// <summary>Runs the program; returns the exit code.</summary>
    public static int Run(string programName, string[] args)
    {
        ToolConsole console = ToolConsole.OfProcess();
        BenchmarkArguments arguments = BenchmarkArguments.Parse(programName, args, ProcessArguments.Variable);
        if (arguments.Message is not null)
        {
            console.WriteLine(arguments.Message);
            console.Flush();
            return arguments.ExitCode;
        }

        foreach (string line in arguments.Warnings) console.WriteError(line + "\n");
        try
        {
            return Measure(arguments, console);
        }
        catch (ConnectionException e)
        {
            console.WriteError(
                $"Could not connect to Redis at {arguments.SocketPath ?? $"{arguments.Host}:{arguments.Port}"}: {e.Message}\n"
                + MachineAccess.AdviceIfUnreachable(arguments.Endpoint));
            return 1;
        }
        finally
        {
            console.Flush();
        }
    }

    private static int Measure(BenchmarkArguments arguments, ToolConsole console)
    {
        Survey survey = Survey.Of(arguments);
        if (survey.Problem is not null)
        {
            console.WriteError(survey.Problem + "\n");
            return 1;
        }

        foreach (string line in survey.Notes) console.WriteError(line + "\n");
        if (arguments.Cluster && !arguments.Csv) PrintNodes(survey, console);
        if (arguments.Idle) return HoldIdle(arguments, survey, console);
        List<Workload> workloads = Workloads(arguments, console);
        if (arguments.Csv) console.WriteLine(LoadReport.CsvHead);
        do
        {
            foreach (Workload workload in workloads)
                if (!RunOne(arguments, workload, survey, console)) return 1;
            if (!arguments.Csv && arguments.Command.Count == 0) console.WriteLine("");
        }
        while (arguments.Loop && !console.IsReaderGone);
        return 0;
    }

    private static List<Workload> Workloads(BenchmarkArguments arguments, ToolConsole console)
    {
        var random = new SeededRandom(arguments.Seed);
        var value = new byte[arguments.DataSize];
        for (int i = 0; i < value.Length; i++) value[i] = (byte)('0' + random.Below(64));
        if (arguments.Command.Count == 0)
            return Workload.Standard(arguments.Tests, value, arguments.Cluster, arguments.RandomRange is not null);
        List<byte[]> command = [.. arguments.Command];
        if (arguments.LastFromInput)
        {
            using var input = new System.IO.MemoryStream();
            console.Input.CopyTo(input);
            command.Add(input.ToArray());
        }

        return [Workload.OfCommand(command, value)];
    }

    private static bool RunOne(BenchmarkArguments arguments, Workload workload, Survey survey, ToolConsole console)
    {
        // Each node of a cluster has a thread, unless the user chooses another number.
        int wanted = arguments.Threads == 0 && arguments.Cluster ? survey.Targets.Count : arguments.Threads;
        int count = Math.Min(Math.Max(1, wanted), arguments.Clients);
        var loads = new LoadThread[count];
        var threads = new Thread[count];
        for (int i = 0; i < count; i++)
        {
            int clients = (arguments.Clients / count) + (i < arguments.Clients % count ? 1 : 0);
            long quota = (arguments.Requests / count) + (i < arguments.Requests % count ? 1 : 0);
            var share = new LoadShare(clients, quota, arguments.Seed + (ulong)i);
            LoadThread load = loads[i] = new LoadThread(arguments, workload, survey.TargetsFrom(i), survey.Preamble, survey.Cluster, share);
            threads[i] = new Thread(load.Run) { IsBackground = true };
        }

        long start = Stopwatch.GetTimestamp();
        foreach (Thread thread in threads) thread.Start();
        Watch(arguments.Csv ? null : console, workload.Title, loads, threads, start);
        double seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        var latencies = new LatencyHistogram();
        long completed = 0;
        foreach (LoadThread load in loads)
        {
            if (load.Failure is not null)
            {
                console.WriteError((arguments.Csv ? "" : "\n") + load.Failure + "\n");
                return false;
            }

            latencies.Add(load.Latencies);
            completed += load.Completed;
        }

        int payload = arguments.Command.Count > 0 ? workload.Request.Length : arguments.DataSize;
        var result = new LoadResult(workload.Title, latencies, seconds, completed, payload);
        if (arguments.Csv) console.WriteLine(LoadReport.Csv(result));
        else if (arguments.Quiet) console.WriteLine(LoadReport.Quiet(result));
        else console.Write(LoadReport.Full(result, arguments, survey.Settings, wanted));
        console.Flush();
        return true;
    }

    // Waits for the threads, and updates the progress line four times per second.
    private static void Watch(ToolConsole? console, string title, LoadThread[] loads, Thread[] threads, long start)
    {
        long before = 0, beforeUs = 0;
        long at = start;
        int width = 0;
        foreach (Thread thread in threads)
        {
            while (!thread.Join(ProgressMs))
            {
                // One failed thread ends the test.
                if (Array.Exists(loads, l => l.Failure is not null)) Array.ForEach(loads, l => l.Stop = true);
                if (console is null) continue;
                long completed = loads.Sum(l => l.Completed), sumUs = loads.Sum(l => l.SumUs);
                long now = Stopwatch.GetTimestamp();
                double span = Stopwatch.GetElapsedTime(at, now).TotalSeconds;
                double whole = Stopwatch.GetElapsedTime(start, now).TotalSeconds;
                var current = new Rate((completed - before) / span, Mean(sumUs - beforeUs, completed - before));
                string line = LoadReport.Progress(title, current, new Rate(completed / whole, Mean(sumUs, completed)));
                console.Write("\r" + line.PadRight(width));
                console.Flush();
                width = Math.Max(width, line.Length);
                (before, beforeUs, at) = (completed, sumUs, now);
            }
        }

        if (width > 0) console!.Write("\r" + new string(' ', width) + "\r");
    }

    private static double Mean(long sumUs, long count) => count == 0 ? 0 : sumUs / 1000.0 / count;

    private static void PrintNodes(Survey survey, ToolConsole console)
    {
        console.WriteLine($"Cluster has {survey.Targets.Count} master nodes:\n");
        for (int i = 0; i < survey.Targets.Count; i++) console.WriteLine($"Master {i}: {survey.Targets[i].Server}");
        console.WriteLine("");
    }

    private static int HoldIdle(BenchmarkArguments arguments, Survey survey, ToolConsole console)
    {
        console.WriteLine($"Creating {arguments.Clients} idle connections and waiting forever (Ctrl+C when done)");
        console.Flush();
        Workload none = Workload.Of("idle", "PING"u8.ToArray());
        var load = new LoadThread(arguments, none, survey.Targets, new LoadPreamble([], 0), null,
            new LoadShare(arguments.Clients, 0, arguments.Seed));
        load.HoldIdle();
        console.WriteError(load.Failure + "\n");
        return 1;
    }
}

using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Processes;
using static Hexad.Bench.Statistics;

namespace Hexad.Bench.Persistence;

/// <summary>
/// What the append-only file costs with <c>appendfsync everysec</c>: SET in pipelines of 16, on a server with the file and on one without
/// it. They take turns, so that both meet the same state of the machine.
/// </summary>
internal sealed class LogCost(string generator, int requests)
{
    private const int Keys = 1_000_000;

    private sealed record Sample(double PerSecond, double CpuUs);

    /// <summary>Measures one server and prints the medians of all rounds.</summary>
    public void Measure(string name, string[] program, int rounds)
    {
        using ServerProcess without = Start(program, "no"), with = Start(program, "yes");
        // The first round stores the keys.
        Run(without);
        Run(with);
        List<(Sample Without, Sample With)> pairs = [];
        for (int i = 0; i < rounds; i++) pairs.Add((Run(without), Run(with)));
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{name,-6} SET by 16: {Median(pairs.Select(p => p.Without.PerSecond)):F0}/s without the file, " +
            $"{Median(pairs.Select(p => p.With.PerSecond)):F0}/s with it, " +
            $"median ratio {Median(pairs.Select(p => p.With.PerSecond / p.Without.PerSecond)):F3}; " +
            $"CPU time {Median(pairs.Select(p => p.Without.CpuUs)):F2} and {Median(pairs.Select(p => p.With.CpuUs)):F2} us"));
    }

    private static ServerProcess Start(string[] program, string appendOnly) =>
        ServerProcess.Started(program, "--appendonly", appendOnly, "--appendfsync", "everysec", "--auto-aof-rewrite-percentage", "0");

    private Sample Run(ServerProcess server)
    {
        double cpu = Durations.Cpu(server, "");
        Outcome outcome = Shell.Run(generator,
            ["benchmark", "-p", $"{server.Port}", "-t", "set", "-P", "16", "-d", "32", "-r", $"{Keys}", "-n", $"{requests}", "--csv"],
            limitMs: 600_000);
        // "SET","1234567.89",…
        string line = outcome.Output.Split('\n').First(static l => l.StartsWith("\"SET\"", StringComparison.Ordinal));
        double perSecond = double.Parse(line.Split(',')[1].Trim('"'), CultureInfo.InvariantCulture);
        return new Sample(perSecond, (Durations.Cpu(server, "") - cpu) * 1e6 / requests);
    }
}

using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.IO;
using System.Linq;
using Hexad.Processes;

namespace Hexad.Bench.Failover;

/// <summary>One figure of Hexad and, if it was measured, of the peer; less is better.</summary>
internal sealed record Figure(string Name, double Ours, double? Peer);

/// <summary>What many nodes and many connections cost, beside a real server.</summary>
internal static class Scale
{
    public static readonly Subcommand Command = new("scale", "what many nodes and many connections cost", """
        [--server "out/hexad server"] [--peer PATH] [--cases idle,kills,connections] [--nodes 100] [--seconds 30] [--runs 5]
        [--clients 10000]
        It takes about five minutes. The case "form" times the start of a cluster of Hexad, by default of 200 nodes.
        """, Run);

    private static readonly Stopwatch SinceStart = Stopwatch.StartNew();

    private static bool Run(GivenOptions given)
    {
        string[] ours = given.Server("server"), peer = given.Text("peer", ".servers/redis-8.8/bin/redis-server").Split(' ');
        var clusters = new ManyNodes(ours, peer);
        var table = new List<Figure>();
        foreach (string name in given.Text("cases", "idle,kills,connections").Split(','))
        {
            table.AddRange(name switch
            {
                "idle" => clusters.Idle(given.Number("nodes", 100), given.Number("seconds", 30)),
                "form" => clusters.Form(given.Number("nodes", 200)),
                "kills" => clusters.Kills(given.Number("runs", 5)),
                "connections" => ManyConnections.Compare(ours, peer, given.Number("clients", 10_000)),
                _ => throw new UsageException($"There is no case \"{name}\"; there are: idle, form, kills, connections"),
            });
        }

        Console.WriteLine("| case | Hexad | peer | peer / Hexad |\n|---|---|---|---|");
        foreach (Figure figure in table)
        {
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"| {figure.Name} | {figure.Ours:F2} | {figure.Peer:F2} | {figure.Peer / figure.Ours:F2} |"));
        }

        return true;
    }

    /// <summary>Prints what happens next, with the seconds since the start, to the standard error.</summary>
    public static void Progress(string step) =>
        Console.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{SinceStart.Elapsed.TotalSeconds,5:F0} s  {step}"));

    /// <summary>The time for which the threads of a process have run.</summary>
    public static double CpuMs(int process) => Directory.GetDirectories($"/proc/{process}/task").Sum(static thread =>
        long.Parse(File.ReadAllText(Path.Combine(thread, "schedstat")).Split(' ')[0], CultureInfo.InvariantCulture)) / 1e6;
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Bench.Persistence;

namespace Hexad.Bench.Changes;

/// <summary>
/// The CPU time of a primary and its replica for a SET, by 16 on 50 connections. Each variant is a shard of its own, and they take turns
/// in each round, so that they meet the same state of the machine.
/// </summary>
internal static class WriteCost
{
    private const int Connections = 50, Pipeline = 16;

    public static void Measure(string[] server, string[]? release, int rounds, int requests)
    {
        List<(DurableShards Shard, List<double> Ns)> variants = [];
        try
        {
            foreach (string[] program in new[] { server, server, server, release }.OfType<string[]>())
                variants.Add((new DurableShards(program, shards: 1, hasReplicas: true, "--auto-aof-rewrite-percentage", "0"), []));
            variants[2].Shard.SwitchLogOn();
            foreach ((DurableShards shard, _) in variants) NsOfSet(shard, BatchLoad.Keys);
            for (int turn = 0; turn < rounds * variants.Count; turn++)
            {
                (DurableShards shard, List<double> ns) = variants[(turn + turn / variants.Count) % variants.Count];
                ns.Add(NsOfSet(shard, requests));
            }
        }
        finally
        {
            variants.ForEach(static variant => variant.Shard.Dispose());
        }

        Console.WriteLine($"{"CPU time of a pipelined SET",-44}{"ns",8}{"other",8}   ratio (95 % interval)");
        Print("the log off, against the same", variants[1].Ns, variants[0].Ns);
        if (release is not null) Print("the log off, against the release", variants[0].Ns, variants[3].Ns);
        Print("the log on, against off", variants[2].Ns, variants[0].Ns);
    }

    private static double NsOfSet(DurableShards shard, int requests)
    {
        double before = shard.CpuSeconds;
        long count = new BatchLoad(Connections, Pipeline, writes: true).Run(shard.First.Port, TimeSpan.Zero, requests).Requests;
        return (shard.CpuSeconds - before) * 1e9 / count;
    }

    private static void Print(string title, List<double> ours, List<double> other)
    {
        Interval ratio = Statistics.PairedRatio(ours, other);
        Console.WriteLine($"  {title,-42}{Statistics.Median(ours),8:F0}{Statistics.Median(other),8:F0}   "
            + $"{ratio.Middle:F3} ({ratio.Low:F3} to {ratio.High:F3})");
    }
}

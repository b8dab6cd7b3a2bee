using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using Hexad.Processes;

namespace Hexad.Bench.Changes;

/// <summary>
/// How long a member of a durable shard loads its append-only file, with the log of changes on. Two programs get the same writes, and then
/// restart in turns. Single writes have the most checksums, and long values the most bytes for each command.
/// </summary>
internal static class LoadCost
{
    public static readonly Subcommand Command = new("persistence load", "loading a durable shard's file, against an earlier release", """
        --release "PATH server" [--server "out/hexad server"] [--rounds 9] [--writes 200000]
        """, Run);

    private const string Loaded = "DB loaded from append only file: ";

    private static bool Run(GivenOptions given)
    {
        (string[] server, string[] release) = (given.Server("server"), given.Required("release").Split(' '));
        (int rounds, int writes) = (given.Number("rounds", 9), given.Number("writes", 200_000));
        Console.WriteLine($"{"loading SET",-32}{"ms",8}{"release",9}   ratio (95 % interval)");
        Measure("of 32 bytes, one by one", $"-n {writes} -d 32 -c 1");
        Measure("of 32 bytes, pipelined", $"-n {writes * 5} -d 32 -c 50 -P 16");
        Measure("of 16 KB", $"-n {writes / 10} -d 16384 -c 10");
        return true;

        void Measure(string title, string load)
        {
            using DurableShards ours = Start(server), theirs = Start(release);
            foreach (DurableShards shard in (DurableShards[])[ours, theirs])
            {
                shard.SwitchLogOn();
                Outcome filled = Shell.Run(server[0], $"benchmark -p {shard.First.Port} -q -t set -r 1000000 {load}".Split(' '));
                if (filled.Code != 0) throw new IOException(filled.Output + filled.Error);
                shard.First.Kill();
            }

            List<double> ourMs = [], theirMs = [];
            for (int round = 0; round < rounds; round++)
            {
                ourMs.Add(LoadMs(ours.First));
                theirMs.Add(LoadMs(theirs.First));
            }

            Interval ratio = Statistics.PairedRatio(ourMs, theirMs);
            Console.WriteLine($"  {title,-30}{Statistics.Median(ourMs),8:F0}{Statistics.Median(theirMs),9:F0}   "
                + $"{ratio.Middle:F3} ({ratio.Low:F3} to {ratio.High:F3})");
        }
    }

    private static DurableShards Start(string[] program) =>
        new(program, shards: 1, hasReplicas: false, "--auto-aof-rewrite-percentage", "0");

    private static double LoadMs(ServerProcess node)
    {
        node.Start();
        Patience.Until(() => node.Field("loading", "INFO", "persistence") == "0", "the file is loaded", explanation: () => node.Log);
        node.Kill();
        return 1000 * double.Parse(node.Log.Split(Loaded)[^1].Split(' ')[0], CultureInfo.InvariantCulture);
    }
}

using System;
using System.Diagnostics;
using System.Globalization;
using System.IO;
using System.Text.RegularExpressions;

namespace Hexad.Bench.Changes;

/// <summary>How long a restore into three durable shards with appendfsync always takes, beside one Redis that loads the dump.</summary>
internal static class RestoreCost
{
    private const int ValueBytes = 32, MaxRatio = 4;

    /// <summary>Returns whether all keys have arrived in time.</summary>
    public static bool Measure(string[] server, string redis, int keys, bool hasReplicas)
    {
        using var other = new MeasuredServer([Path.GetFullPath(redis)], "--enable-debug-command", "yes");
        other.Call("DEBUG", "POPULATE", $"{keys}", "key", $"{ValueBytes}");
        other.SaveAndRestart();
        double loadSeconds = double.Parse(
            Regex.Match(other.Process.Log, @"DB loaded from disk: ([\d.]+)").Groups[1].Value, CultureInfo.InvariantCulture);
        string dump = Path.Combine(other.Call("CONFIG", "GET", "dir").Elements[1].Text, "dump.rdb");
        other.Process.Kill();

        using var cluster = new DurableShards(server, shards: 3, hasReplicas, "--appendfsync", "always");
        cluster.SwitchLogOn();
        long start = Stopwatch.GetTimestamp();
        using Process tool = Process.Start(new ProcessStartInfo(server[0],
            ["cli", "--cluster", "restore", cluster.First.Address, dump])
        {
            RedirectStandardOutput = true,
        })!;
        string output = tool.StandardOutput.ReadToEnd();
        double seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        bool isWhole = output.Contains($"[OK] Restored {keys} keys", StringComparison.Ordinal);
        Console.WriteLine(!isWhole ? output : $"{keys} keys: Redis loads them in {loadSeconds:F2} s. The restore takes {seconds:F2} s, "
            + $"{seconds / loadSeconds:F2} times as long, and {cluster.CpuSeconds:F2} s of the nodes' CPU time.");
        return isWhole && seconds <= MaxRatio * loadSeconds;
    }
}

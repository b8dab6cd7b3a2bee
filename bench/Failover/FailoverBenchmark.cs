using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Processes;

namespace Hexad.Bench.Failover;

/// <summary>Measures the time from the loss of a primary to the next successful write, in turn for Hexad and a peer.</summary>
internal static class FailoverBenchmark
{
    public static readonly Subcommand Command = new("failover", "the time from the loss of a primary to the next write", """
        [--server "out/hexad server"] [--peer redis-server] [--peer-name Redis] [--runs 20] [--peer-runs 20] [--timeouts 2000,15000]
        [--durable-runs 0] [--ways kill,stop,young] [--samples failover.csv] [--page FILE] [--keep FOLDER]
          kill   SIGKILL for the primary of slot 0
          stop   SIGSTOP, like a machine that does not respond any more
          young  SIGKILL 3 s after the cluster was created, with 100 keys written before, which must still exist
        All cases take over an hour. Every sample is appended to its file at once, and not measured again, so an interrupted run
        continues where it stopped. The page is made of all samples of the file. --keep gets the logs of runs that take too long.
        """, Run);

    private static bool Run(GivenOptions given)
    {
        string[] ours = given.Server("server");
        int runs = given.Number("runs", 20);
        var servers = new List<ServerKind> { new("Hexad", ours, runs) };
        servers.Add(new("Hexad (durable)", ours, given.Number("durable-runs", 0), IsDurable: true));
        if (given.Text("peer", "redis-server") is { Length: > 0 } peer)
            servers.Add(new(given.Text("peer-name", "Redis"), peer.Split(' '), given.Number("peer-runs", runs)));
        var samples = new SampleFile(given.Text("samples", "failover.csv"));
        Way[] ways = [.. given.Text("ways", "kill,stop,young").Split(',').Select(static w => Enum.Parse<Way>(w, ignoreCase: true))];
        foreach (int timeoutMs in given.Numbers("timeouts", "2000,15000"))
        {
            foreach (Way way in ways)
            {
                for (int run = 0; run < servers.Max(static s => s.Runs); run++)
                {
                    foreach (ServerKind server in servers)
                    {
                        var what = new Case(server.Name, timeoutMs, way);
                        if (run >= server.Runs || samples.Of(what).Count() > run) continue;
                        using var cluster = new MeasuredCluster(server.Words, [ours[0], "cli"], FreePorts.Take(6), timeoutMs);
                        if (server.IsDurable) cluster.MakeDurable();
                        Sample sample = cluster.Measure(what);
                        samples.Append(sample);
                        Console.Error.WriteLine(sample.Line);
                        if (sample.IsLate && given.Find("keep") is { } folder)
                            cluster.KeepLogs(Path.Combine(folder, $"{server.Name}-{timeoutMs}-{way}-{run}"));
                    }
                }
            }
        }

        string page = samples.Page();
        Console.Write(page);
        if (given.Find("page") is { } file) File.WriteAllText(file, page);
        return true;
    }

    /// <summary>A server: its name on the page, its command, and the number of runs.</summary>
    private sealed record ServerKind(string Name, string[] Words, int Runs, bool IsDurable = false);
}

// Measures the time from the loss of a primary to the next successful write, alternately for Hexad and a real server.
//
//   failover --ours "out/hexad server" [--peer redis-server] [--runs 20] [--peer-runs 20] [--timeouts 2000,15000] [--ways kill,stop,young]
//            [--first-port 20000] [--samples FILE] [--page FILE] [--keep FOLDER]
//
//   kill   SIGKILL for the primary of slot 0        stop   SIGSTOP, like a machine that does not respond any more
//   young  SIGKILL 3 s after the cluster was created, with 100 keys written before, which must still exist
//
// Every sample is appended to the samples file at once, and not measured again, so that an interrupted run continues where it
// stopped. The page is created from all samples of the file. The logs of runs that take too long are kept in the
// directory.
//
//   failover scale --ours "out/hexad server" [--peer PATH] [--cases idle,kills,connections] [--nodes 100] [--seconds 30] [--runs 5]
//            [--clients 10000]
//
// measures instead what many nodes and many connections cost, in about five minutes. The case "form" times the start of a
// cluster of Hexad, by default of 200 nodes.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;

using Hexad.Failover;
using Hexad.Processes;

return Supervisor.Run(() => args is ["scale", .. string[] rest] ? Scale.Run(new GivenOptions(rest)) : Failovers(new GivenOptions(args)));

static int Failovers(GivenOptions given)
{
    string[] ours = given.Server("ours");
    int runs = given.Number("runs", 20);
    var servers = new List<ServerKind> { new("Hexad", ours, runs) };
    if (given.Text("peer", "redis-server") is { Length: > 0 } peer)
        servers.Add(new(given.Text("peer-name", "Redis"), peer.Split(' '), given.Number("peer-runs", runs)));
    var samples = new SampleFile(given.Text("samples", "failover.csv"));
    int firstPort = given.Number("first-port", 20_000);
    int port = firstPort;

    string[] timeouts = given.Text("timeouts", "2000,15000").Split(',');
    foreach (int timeoutMs in timeouts.Select(static t => int.Parse(t, CultureInfo.InvariantCulture)))
    {
        foreach (Way way in given.Text("ways", "kill,stop,young").Split(',').Select(static w => Enum.Parse<Way>(w, ignoreCase: true)))
        {
            for (int run = 0; run < servers.Max(static s => s.Runs); run++)
            {
                foreach (ServerKind server in servers)
                {
                    var what = new Case(server.Name, timeoutMs, way);
                    if (run >= server.Runs || samples.Of(what).Count() > run) continue;
                    using var cluster = new MeasuredCluster(server.Words, [ours[0], "cli"], port, timeoutMs);
                    Sample sample = cluster.Measure(what);
                    samples.Append(sample);
                    Console.Error.WriteLine(sample.Line);
                    if (sample.IsLate && given.Find("keep") is { } folder)
                        cluster.KeepLogs(Path.Combine(folder, $"{server.Name}-{timeoutMs}-{way}-{run}"));
                    port = port >= firstPort + 400 ? firstPort : port + 6;
                }
            }
        }
    }

    string page = samples.Page();
    Console.Write(page);
    if (given.Find("page") is { } file) File.WriteAllText(file, page);
    return 0;
}

namespace Hexad.Failover
{
    /// <summary>A server: its name on the page, its command, and the number of runs.</summary>
    internal sealed record ServerKind(string Name, string[] Words, int Runs);
}

using System;
using System.Diagnostics;
using System.Globalization;
using System.IO;
using System.Threading;
using Hexad.Processes;

namespace Hexad.Bench.Failover;

/// <summary>
/// Three primaries and three replicas of one kind of server; the time until the next write after the loss of the first primary is measured.
/// </summary>
/// <param name="server">The command that starts a server.</param>
/// <param name="client">The command that starts a client with the cluster tool.</param>
internal sealed class MeasuredCluster(string[] server, string[] client, int firstPort, int nodeTimeoutMs) : IDisposable
{
    private const int KeysBefore = 100;
    private readonly ProcessCluster _cluster = ProcessCluster.OfSix(server, client, firstPort, nodeTimeoutMs);
    private long _createdAt = Stopwatch.GetTimestamp();

    // It has slot 0, the slot of {06S}.
    private ServerProcess Victim => _cluster.Nodes[0];

    /// <summary>Switches durability on for the shard of slot 0. The cluster counts as created when both its copies are in sync.</summary>
    public void MakeDurable()
    {
        _cluster.AwaitHealth();
        Patience.Until(() => Victim.Ask("CLUSTER", "DURABILITY", "ON") == "OK", "the shard is durable");
        Patience.Until(() => Victim.Ask("INFO", "durability").Contains("durability_copies:2", StringComparison.Ordinal), "it is in sync");
        _createdAt = Stopwatch.GetTimestamp();
    }

    /// <summary>
    /// Waits until the cluster is healthy, or for 3 s in a young one, kills or stops the primary of slot 0, and measures the time until the
    /// next write.
    /// </summary>
    public Sample Measure(Case what)
    {
        bool young = what.Way == Way.Young;
        if (young) WriteKeys();
        else _cluster.AwaitHealth();
        if (young) Thread.Sleep(TimeSpan.FromSeconds(3) - Stopwatch.GetElapsedTime(_createdAt));
        Patience.Until(() => Victim.Ask("SET", "{06S}", "before") == "OK", "slot 0 is served", 5000);
        string load = File.ReadAllText("/proc/loadavg");
        long start = Stopwatch.GetTimestamp();
        if (what.Way == Way.Stop) Victim.Freeze();
        else Victim.Kill();
        ServerProcess? serving = WriteAgain(what.LimitMs);
        double ms = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        int lost = young && serving is not null ? CountLost(serving) : 0;
        return new Sample(what, serving is null ? null : ms, lost,
            double.Parse(load.AsSpan(0, load.IndexOf(' ')), CultureInfo.InvariantCulture));
    }

    /// <summary>Saves the logs, and CLUSTER NODES of the nodes that are alive.</summary>
    public void KeepLogs(string folder)
    {
        Directory.CreateDirectory(folder);
        foreach (ServerProcess node in _cluster.Nodes) File.WriteAllText(Path.Combine(folder, $"{node.Port}.log"), node.Log);
        File.WriteAllText(Path.Combine(folder, "views"), _cluster.Views());
    }

    public void Dispose() => _cluster.Dispose();

    private static string Key(int number) => "{06S}" + number.ToString(CultureInfo.InvariantCulture);

    private void WriteKeys()
    {
        for (int i = 0; i < KeysBefore; i++)
            Patience.Until(() => Victim.Ask("SET", Key(i), Key(i)) == "OK", "the new cluster takes a write");
    }

    private static int CountLost(ServerProcess server)
    {
        int lost = 0;
        for (int i = 0; i < KeysBefore; i++)
            if (server.Ask("GET", Key(i)) != Key(i)) lost++;
        return lost;
    }

    // Like a client, asks a running node, follows redirections, and retries. It does not connect to the lost primary, because the
    // timeout would be that of the client. Returns the node that accepted the write.
    private ServerProcess? WriteAgain(int limitMs)
    {
        long start = Stopwatch.GetTimestamp();
        ServerProcess living = _cluster.Nodes[1], asked = living;
        while (Stopwatch.GetElapsedTime(start).TotalMilliseconds < limitMs)
        {
            string reply = asked.Ask("SET", "{06S}", "after");
            if (reply == "OK") return asked;
            int index = reply.StartsWith("MOVED 0 ", StringComparison.Ordinal)
                ? int.Parse(reply.AsSpan(reply.LastIndexOf(':') + 1), CultureInfo.InvariantCulture) - firstPort : 0;
            asked = index == 0 ? living : _cluster.Nodes[index];
            Thread.Sleep(5);
        }

        return null;
    }
}

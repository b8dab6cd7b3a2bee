using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.Linq;
using System.Text.RegularExpressions;
using System.Threading;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Bench.Failover;

/// <summary>Clusters on one address with the default node timeout, in which each primary has one replica.</summary>
internal sealed class ManyNodes(string[] ours, string[] peer)
{
    private const int NodeTimeoutMs = 15_000;
    private const int CreateMs = 300_000;
    private const int BusOffset = 10_000;
    private const int Primaries = 15, Killed = 5;

    /// <summary>One cluster runs at a time, and has been idle for a node timeout. Bytes are those of TCP's payload.</summary>
    public List<Figure> Idle(int nodes, int seconds)
    {
        string[] units = ["KB sent a second", "TCP segments with data a second", "ms of CPU a second"];
        return [.. units.Zip(IdleRates(ours, nodes, seconds), IdleRates(peer, nodes, seconds))
            .Select(row => new Figure($"an idle node of {nodes}: {row.First}", row.Second, row.Third))];
    }

    /// <summary>From the start of the first process until all nodes report a healthy cluster, and all replicas are in sync.</summary>
    public List<Figure> Form(int nodes)
    {
        long start = Stopwatch.GetTimestamp();
        using ProcessCluster cluster = Create(ours, nodes);
        return [new($"{nodes} nodes on one address: s to form", Stopwatch.GetElapsedTime(start).TotalSeconds, Peer: null)];
    }

    /// <summary>The peer runs once, since it waits for the node timeout.</summary>
    public List<Figure> Kills(int runs)
    {
        double[] mine = [.. Enumerable.Range(0, runs).Select(_ => MsToWriteAgain(ours))];
        double theirs = MsToWriteAgain(peer);
        string name = $"{Killed} of {Primaries} primaries killed: ms until all shards take writes";
        return [new($"{name}, median of {runs}", Statistics.Median(mine), theirs), new($"{name}, slowest", mine.Max(), theirs)];
    }

    private double[] IdleRates(string[] server, int nodes, int seconds)
    {
        using ProcessCluster cluster = Create(server, nodes);
        int[] processes = [.. cluster.Nodes.Select(static node => node.ProcessId)];
        Scale.Progress($"letting it settle for {NodeTimeoutMs / 1000} s");
        Thread.Sleep(NodeTimeoutMs);
        Scale.Progress($"measuring for {seconds} s");
        Usage before = UsageOf(cluster, processes);
        Thread.Sleep(seconds * 1000);
        Usage after = UsageOf(cluster, processes);
        double nodeSeconds = nodes * Stopwatch.GetElapsedTime(before.At, after.At).TotalSeconds;
        double[] used = [(after.Bytes - before.Bytes) / 1000.0, after.Segments - before.Segments, after.CpuMs - before.CpuMs];
        double[] rates = Array.ConvertAll(used, amount => amount / nodeSeconds);
        Scale.Progress(string.Create(CultureInfo.InvariantCulture, $"for each node and second: {rates[0]:F1} KB, {rates[2]:F2} ms"));
        return rates;
    }

    private ProcessCluster Create(string[] server, int nodes)
    {
        Scale.Progress($"creating a cluster of {nodes} nodes of {server[0]}");
        var cluster = ProcessCluster.Of(server, [ours[0], "cli"], FreePorts.Take(nodes), nodes, replicas: 1, NodeTimeoutMs, CreateMs);
        try
        {
            Scale.Progress("waiting until it is healthy");
            cluster.AwaitHealth();
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    private static Usage UsageOf(ProcessCluster cluster, int[] processes)
    {
        int first = cluster.Nodes[0].Port + BusOffset, last = cluster.Nodes[^1].Port + BusOffset;
        Outcome sockets = Shell.Run("ss", ["-tinH", "state", "established",
            $"( sport >= :{first} and sport <= :{last} ) or ( dport >= :{first} and dport <= :{last} )"]);
        if (sockets.Code != 0) throw new InvalidOperationException($"ss has failed: {sockets}");
        return new Usage(Stopwatch.GetTimestamp(), Sum("bytes_sent"), Sum("data_segs_out"), processes.Sum(Scale.CpuMs));

        long Sum(string field) => Regex.Matches(sockets.Output, $@" {field}:(\d+)")
            .Sum(static match => long.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture));
    }

    private double MsToWriteAgain(string[] server)
    {
        using ProcessCluster cluster = Create(server, 2 * Primaries);
        List<ServerProcess> primaries = [.. cluster.Nodes.Where(static node => node.Field("role", "INFO", "replication") == "master")];
        List<(Connection Next, string Key)> shards = [.. primaries.Select((primary, i) =>
            (Connection.Open((i < Killed ? ReplicaOf(primary, cluster) : primary).Endpoint), WrittenKey(primary)))];
        List<Process> victims = primaries[..Killed].ConvertAll(static primary => Process.GetProcessById(primary.ProcessId));
        Scale.Progress($"killing {Killed} primaries");
        Thread.Sleep(1_000);
        long start = Stopwatch.GetTimestamp();
        foreach (Process victim in victims) victim.Kill();

        // The surviving primaries come last: they refuse writes while any slot is not served.
        foreach ((Connection next, string key) in shards)
        {
            while (next.Call("SET", key, "after").IsError)
            {
                if (Stopwatch.GetElapsedTime(start).TotalMilliseconds > 8 * NodeTimeoutMs) throw new TimeoutException(cluster.Views());
                Thread.Sleep(2);
            }
        }

        double ms = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        shards.ForEach(static shard => shard.Next.Dispose());
        victims.ForEach(static victim => victim.Dispose());
        return ms;
    }

    private static ServerProcess ReplicaOf(ServerProcess primary, ProcessCluster cluster) =>
        cluster.Nodes.First(node => node.Field("master_port", "INFO", "replication") == $"{primary.Port}");

    private static string WrittenKey(ServerProcess primary)
    {
        using Connection connection = Connection.Open(primary.Endpoint);
        return Enumerable.Range(0, 10_000).Select(static i => $"key{i}").First(key => !connection.Call("SET", key, "before").IsError);
    }

    private sealed record Usage(long At, long Bytes, long Segments, double CpuMs);
}

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Processes;

namespace Hexad.Bench.Persistence;

/// <summary>
/// What a durable shard with one replica costs: against the same nodes with durability off, and against a real server with WAIT 1 after
/// each batch. All take turns in each round, so that they meet the same state of the machine. None has persistence.
/// </summary>
internal sealed class DurableCost(TimeSpan duration) : IDisposable
{
    private const int Connections = 50, Pipeline = 16, NodeTimeoutMs = 15_000;
    private readonly ProcessCluster _ours = new(), _theirs = new();

    /// <summary>Prints the medians of all rounds, and of the ratios within a round.</summary>
    public void Measure(string[] server, string[] peer, int firstPort, int roundCount)
    {
        Create(_ours, server, firstPort);
        Create(_theirs, peer, firstPort + 3);
        List<Round> rounds = [];
        for (int i = 0; i < roundCount; i++)
        {
            bool isDurableFirst = i % 2 == 1;
            Figures first = MeasureOurs(isDurableFirst), second = MeasureOurs(!isDurableFirst);
            rounds.Add(new Round(isDurableFirst ? second : first, isDurableFirst ? first : second, MeasureAll(_theirs, waits: true)));
        }

        Console.WriteLine($"{"",-46}{"async",10}{"durable",10}{"peer, WAIT",12}{"durable / async",24}{"durable / peer",24}");
        Print(rounds, "SET by 16 on 50 connections, thousands a second", static each => each.SetsPerSecond / 1000);
        Print(rounds, "SET of one client, median in us", static each => each.LatencyUs);
        Print(rounds, "GET by 16 on 50 connections, CPU time in ns", static each => each.GetCpuNs);
    }

    public void Dispose()
    {
        _ours.Dispose();
        _theirs.Dispose();
    }

    /// <summary>A primary with all slots, its replica, and a node without data, which is the third voter.</summary>
    private static void Create(ProcessCluster cluster, string[] program, int firstPort)
    {
        for (int i = 0; i < 3; i++) cluster.Add(program, "127.0.0.1", firstPort + i, NodeTimeoutMs);
        cluster.Start();
        ServerProcess primary = cluster.Nodes[0];
        Order(primary, "CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        foreach (ServerProcess node in cluster.Nodes)
        {
            Order(node, "CONFIG", "SET", "repl-diskless-sync-delay", "0", "cluster-allow-replica-migration", "no");
            if (node != primary) Order(node, "CLUSTER", "MEET", "127.0.0.1", $"{primary.Port}");
        }

        Order(cluster.Nodes[1], "CLUSTER", "REPLICATE", primary.Ask("CLUSTER", "MYID"));
        cluster.AwaitHealth();
        new BatchLoad(Connections, Pipeline, writes: true).Run(primary.Port, TimeSpan.Zero, BatchLoad.Keys);
    }

    private static void Order(ServerProcess node, params string[] command) =>
        Patience.Until(() => node.Ask(command) == "OK", $"{node.Address} accepts {string.Join(' ', command)}", explanation: () => node.Log);

    private static void Print(List<Round> rounds, string title, Func<Figures, double> figure)
    {
        double Median(Func<Round, double> of) => Statistics.Median(rounds.Select(of));
        string Ratio(Func<Round, Figures> other)
        {
            double Of(Round round) => figure(round.Durable) / figure(other(round));
            return $"{Median(Of):F2} ({rounds.Min(Of):F2} to {rounds.Max(Of):F2})";
        }

        Console.WriteLine($"{title,-48}{Median(round => figure(round.Async)),8:F0}{Median(round => figure(round.Durable)),10:F0}" +
            $"{Median(round => figure(round.Peer)),12:F0}{Ratio(static round => round.Async),24}{Ratio(static round => round.Peer),24}");
    }

    private Figures MeasureOurs(bool isDurable)
    {
        ServerProcess primary = _ours.Nodes[0];
        Order(primary, "CLUSTER", "DURABILITY", isDurable ? "ON" : "OFF");
        _ours.AwaitHealth();
        string Removals() => primary.Field("durability_removals", "INFO", "durability");
        string removals = Removals();
        Figures figures = MeasureAll(_ours, waits: false);
        if (isDurable && (primary.Field("durability_copies", "INFO", "durability") != "2" || Removals() != removals))
            throw new InvalidOperationException($"The replica was not in sync all the time:\n{primary.Log}");
        return figures;
    }

    /// <summary>The CPU time is that of the primary and the replica, which confirms the read lease.</summary>
    private Figures MeasureAll(ProcessCluster cluster, bool waits)
    {
        (ServerProcess primary, ServerProcess replica) = (cluster.Nodes[0], cluster.Nodes[1]);
        static string Offset(ServerProcess node) => node.Field("master_repl_offset", "INFO", "replication");
        void CatchUp() => Patience.Until(() => Offset(primary) == Offset(replica), "the replica catches up");
        double Cpu() => Durations.Cpu(primary, "") + Durations.Cpu(replica, "");

        CatchUp();
        (long sets, double seconds, _) = new BatchLoad(Connections, Pipeline, writes: true, waits).Run(primary.Port, duration);
        CatchUp();
        double latencyUs = new BatchLoad(1, 1, writes: true, waits).Run(primary.Port, duration / 2).MedianUs;
        double cpuBefore = Cpu();
        long gets = new BatchLoad(Connections, Pipeline, writes: false).Run(primary.Port, duration).Requests;
        return new Figures(sets / seconds, latencyUs, (Cpu() - cpuBefore) * 1e9 / gets);
    }

    private sealed record Figures(double SetsPerSecond, double LatencyUs, double GetCpuNs);

    private sealed record Round(Figures Async, Figures Durable, Figures Peer);
}

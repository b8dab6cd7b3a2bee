using System;
using System.IO;
using System.Linq;
using Hexad.Processes;

namespace Hexad.Bench.Changes;

/// <summary>Durable shards with the append-only file. The first nodes are the primaries, and the first one has a primary-port.</summary>
internal sealed class DurableShards : IDisposable
{
    public const string Stream = "__changes__:1";

    private const int NodeTimeoutMs = 15_000, SlotCount = 16384;
    private readonly ProcessCluster _cluster = new();
    private readonly int _shards;

    public DurableShards(string[] program, int shards, bool hasReplicas, params string[] options)
    {
        (_shards, PrimaryPort) = (shards, FreePorts.Take(1));
        try
        {
            string[] usual = ["--appendonly", "yes", "--save", "", "--repl-diskless-sync-delay", "0"];
            Create([.. program, .. usual, "--cluster-allow-replica-migration", "no", .. options], hasReplicas);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public ServerProcess First => _cluster.Nodes[0];

    public int PrimaryPort { get; }

    /// <summary>The CPU time of all threads of all nodes so far, as the scheduler counts it.</summary>
    public double CpuSeconds => _cluster.Nodes.SelectMany(static node => Directory.GetDirectories($"/proc/{node.ProcessId}/task"))
        .Sum(static thread => long.Parse(File.ReadAllText($"{thread}/schedstat").Split(' ')[0])) / 1e9;

    public void SwitchLogOn()
    {
        foreach (ServerProcess primary in _cluster.Nodes.Take(_shards))
            Order(primary, "CLUSTER", "CHANGES", "ON", "1", "86400000", $"{1L << 40}");
    }

    public void Dispose() => _cluster.Dispose();

    private static void Order(ServerProcess node, params string[] command) =>
        Patience.Until(() => node.Ask(command) == "OK", $"{node.Address} accepts {string.Join(' ', command)}", explanation: () => node.Log);

    private void Create(string[] program, bool hasReplicas)
    {
        // A durable shard needs three nodes, which vote.
        int members = (hasReplicas ? 2 : 1) * _shards;
        for (int i = 0; i < Math.Max(3, members); i++)
        {
            string[] port = i == 0 && _shards > 1 ? ["--primary-port", $"{PrimaryPort}"] : [];
            _cluster.Add([.. program, .. port], "127.0.0.1", FreePorts.Take(1), NodeTimeoutMs);
        }

        _cluster.Start();
        foreach ((int i, ServerProcess node) in _cluster.Nodes.Index())
        {
            if (i > 0) Order(node, "CLUSTER", "MEET", "127.0.0.1", $"{First.Port}");
            if (i < _shards) Order(node, "CLUSTER", "ADDSLOTSRANGE", $"{i * SlotCount / _shards}", $"{(i + 1) * SlotCount / _shards - 1}");
            else if (i < members) Order(node, "CLUSTER", "REPLICATE", _cluster.Nodes[i - _shards].Ask("CLUSTER", "MYID"));
        }

        _cluster.AwaitHealth();
        foreach (ServerProcess primary in _cluster.Nodes.Take(_shards))
        {
            Order(primary, "CLUSTER", "DURABILITY", "ON");
            Patience.Until(
                () => primary.Field("durability_copies", "INFO", "durability") == (hasReplicas ? "2" : "1"), "all members are in sync");
        }
    }
}

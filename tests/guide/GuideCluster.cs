using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Processes;

namespace Hexad.Guide;

/// <summary>
/// The six instances of the guide, on three loopback addresses that act as machines. The primaries of the shards a, b and c are on the
/// machines 1, 2 and 3; each has its replica on the next machine.
/// </summary>
public sealed class GuideCluster : IDisposable
{
    public GuideCluster(string server, string folder, int firstPort)
    {
        for (int shard = 0; shard < 3; shard++) Masters.Add(Make(shard, shard));
        for (int shard = 0; shard < 3; shard++) Replicas.Add(Make(shard, (shard + 1) % 3));

        Instance Make(int shard, int machine)
        {
            string host = $"127.0.0.{machine + 1}";
            return new Instance(server, host, firstPort + shard, Path.Combine(folder, $"{host}-{firstPort + shard}"));
        }
    }

    /// <summary>The first primaries of a, b and c.</summary>
    public List<Instance> Masters { get; } = [];

    /// <summary>The first replicas of a, b and c.</summary>
    public List<Instance> Replicas { get; } = [];

    /// <summary>All instances.</summary>
    public IEnumerable<Instance> All => Masters.Concat(Replicas);

    /// <summary>The two instances on a machine, 1 to 3.</summary>
    public IEnumerable<Instance> Machine(int number) => All.Where(i => i.Host == $"127.0.0.{number}").ToList();

    /// <summary>Starts an instance and waits until it responds.</summary>
    public void Start(Instance node, Operator person)
    {
        node.Start();
        Patience.Until(() => person.Ask(node, "PING") == "PONG", $"{node.Address} answers", explanation: () => node.Log);
    }

    /// <summary>Starts all instances that are not running.</summary>
    public void StartAll(Operator person)
    {
        List<Instance> down = All.Where(i => !i.Runs).ToList();
        foreach (Instance node in down) node.Start();
        foreach (Instance node in down)
            Patience.Until(() => person.Ask(node, "PING") == "PONG", $"{node.Address} answers", explanation: () => node.Log);
    }

    /// <summary>The fields of a line in CLUSTER NODES.</summary>
    public static string[] Line(Operator person, Instance asked, Instance about) =>
        person.Ask(asked, "CLUSTER", "NODES").Split('\n').Select(l => l.Trim().Split(' '))
            .FirstOrDefault(w => w.Length > 7 && w[1].StartsWith(about.Address + "@", StringComparison.Ordinal))
            ?? ["", "", "unknown", "-"];

    /// <summary>Waits until all nodes agree that all slots are served, and all replicas have synchronized.</summary>
    public void Healthy(Operator person, int limitMs = 60_000) => Patience.Until(
        () => All.All(i =>
            person.Ask(i, "CLUSTER", "INFO").Contains("cluster_state:ok", StringComparison.Ordinal)
            && !person.Ask(i, "CLUSTER", "NODES").Contains("fail", StringComparison.Ordinal)
            && person.Ask(i, "INFO", "replication") is var info
            && (info.Contains("role:master", StringComparison.Ordinal)
            || info.Contains("master_link_status:up", StringComparison.Ordinal))),
        "the cluster is healthy", limitMs,
        () => string.Join("\n\n", All.Select(
            i => $"{i.Address}\n{person.Ask(i, "CLUSTER", "NODES")}\n{person.Ask(i, "INFO", "replication")}")));

    /// <summary>Whether a node is a primary, according to itself.</summary>
    public static bool IsMaster(Operator person, Instance node) => person.Ask(node, "ROLE").StartsWith("master", StringComparison.Ordinal);

    public void Dispose()
    {
        foreach (Instance node in All) node.Dispose();
    }
}

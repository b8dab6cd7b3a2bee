using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>A cluster with one shard: a primary and two replicas, which vote as well.</summary>
public sealed class SmallClusterTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-small-").FullName;
    private readonly List<Instance> _nodes = [];

    [Fact]
    public void One_command_creates_it_and_a_replica_takes_over_from_a_killed_primary()
    {
        Installation installed = Installation.Make(Path.Combine(_folder, "installed"));
        var person = new Operator(installed.Program("redis-cli"), installed.Program("redis-trib"));
        int port = FreePorts.Take(1);
        for (int i = 1; i <= 3; i++)
        {
            var node = new Instance(installed.Program("redis-server"), $"127.0.0.{i}", port, Path.Combine(_folder, $"{i}"));
            _nodes.Add(node);
            node.Configure(installed.Sample, nodeTimeoutMs: 15_000);
            node.Start();
            Patience.Until(() => person.Ask(node, "PING") == "PONG", $"{node.Address} answers", explanation: () => node.Log);
        }

        Outcome created = Shell.Run(installed.Program("redis-cli"),
            ["--cluster", "create", .. _nodes.Select(node => node.Address), "--cluster-replicas", "2", "--cluster-yes"], limitMs: 60_000);
        Assert.True(created.Code == 0, created.ToString());
        Patience.Until(
            () => _nodes.TrueForAll(node => person.Ask(node, "CLUSTER", "INFO").Contains("cluster_voters:", StringComparison.Ordinal)),
            "replicas vote", 60_000, () => person.Ask(_nodes[0], "CLUSTER", "INFO"));
        Instance primary = _nodes.Single(node => GuideCluster.IsMaster(person, node));
        List<Instance> replicas = _nodes.FindAll(node => node != primary);
        // WAIT knows only the writes of its own connection.
        Assert.Equal(["OK", "(integer) 2"], person.Type(primary, "SET key value", "WAIT 2 50000"));
        primary.Kill();
        Patience.Until(() => replicas.TrueForAll(node => person.AskCluster(node, "SET", "key2", "more") == "OK"), "both know the successor",
            60_000, () => replicas[0].Log + replicas[1].Log);
        Assert.Equal("value", person.AskCluster(replicas[0], "GET", "key"));
    }

    public void Dispose()
    {
        foreach (Instance node in _nodes) node.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}

using System;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>A cluster that is durable from its creation, with nodes whose addresses do not show their machines.</summary>
public sealed class DurableClusterTests
{
    /// <summary>No shard has asked the fourth node to vote, so nothing but the command makes it notice its new id.</summary>
    [Fact]
    public void Scale_makes_a_durable_shard_of_a_new_node()
    {
        using var cluster = new ProcessCluster();
        string[] machines = ["a", "b", "c", "a"];
        int port = FreePorts.Take(machines.Length);
        for (int i = 0; i < machines.Length; i++)
            cluster.Add([SourceTree.Hexad, "server", "--cluster-machine", machines[i]], "127.0.0.1", port + i, nodeTimeoutMs: 15_000);
        cluster.Start();
        ServerProcess added = cluster.Nodes[3];
        string[] addresses = [.. cluster.Nodes.Select(static node => node.Address)];
        foreach (string[] nodes in (string[][])[addresses[..3], addresses])
        {
            Outcome outcome = Shell.Run(SourceTree.Hexad, ["trib", "scale", "--durable", "--patience", "30", .. nodes], limitMs: 120_000);
            Assert.True(outcome.Code == 0, outcome.ToString());
        }

        Assert.Equal("on", added.Field("durability_mode", "INFO", "durability"));
        Assert.Equal("4", added.Field("cluster_size", "CLUSTER", "INFO"));
    }

    [Fact]
    public void Create_places_nodes_by_their_machines_and_a_killed_primary_loses_no_write()
    {
        using var cluster = new ProcessCluster();
        string[] machines = ["a", "a", "b", "c"];
        int port = FreePorts.Take(machines.Length);
        for (int i = 0; i < machines.Length; i++)
            cluster.Add([SourceTree.Hexad, "server", "--cluster-machine", machines[i]], "127.0.0.1", port + i, nodeTimeoutMs: 15_000);
        cluster.Start();
        string[] create =
        [
            "cli", "--cluster", "create", .. cluster.Nodes.Select(static node => node.Address),
            "--cluster-replicas", "1", "--cluster-durable", "--cluster-yes",
        ];
        Outcome created = Shell.Run(SourceTree.Hexad, create);
        Assert.True(created.Code == 0 && created.Output.Contains("2 durable shards serve", StringComparison.Ordinal), created.ToString());
        Assert.Contains("save nothing to disk", Assert.Single(created.Output.Split("[WARNING]")[1..]), StringComparison.Ordinal);
        Patience.Until(() => cluster.Nodes.Select(State).SequenceEqual(["primary", "in-sync", "primary", "in-sync"]),
            "the primaries are on two machines", explanation: cluster.Views);
        Assert.Equal(0, Shell.Run(SourceTree.Hexad, create).Code);

        (ServerProcess primary, ServerProcess replica) = (cluster.Nodes[0], cluster.Nodes[3]);
        Assert.Equal("OK", primary.Ask("SET", "hello", "world"));
        primary.Kill();
        Patience.Until(() => State(replica) == "primary", "the replica has taken over", explanation: () => replica.Log);
        Assert.Equal("world", replica.Ask("GET", "hello"));
        Assert.Contains("Only one node has the data", Shell.Run(SourceTree.Hexad, ["cli", "--cluster", "check", replica.Address]).Output,
            StringComparison.Ordinal);
    }

    private static string State(ServerProcess node) => node.Field("durability_state", "INFO", "durability");
}

using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>A cluster in which every other node runs the last release, as in the middle of a rolling upgrade.</summary>
[Trait("length", "long")]
public sealed class MixedClusterTests
{
    private const int Shards = 5;
    private const int NodeTimeoutMs = 3_000;

    [Fact, Trait("stage", "soak")]
    public void It_stays_healthy_and_both_versions_replace_primaries_of_both()
    {
        string release = ReleaseRows.ProgramOf(EarlierReleases.Last);
        using var cluster = new ProcessCluster();
        int port = FreePorts.Take(2 * Shards);
        for (int i = 0; i < 2 * Shards; i++)
            cluster.Add([i % 2 == 0 ? release : SourceTree.Hexad, "server"], "127.0.0.1", port + i, NodeTimeoutMs);
        cluster.Start();
        cluster.Create([SourceTree.Hexad, "cli"], 2 * Shards, replicas: 1);
        cluster.AwaitHealth();
        Dictionary<ServerProcess, string> keys = cluster.Nodes.Where(IsPrimary).ToDictionary(static node => node, WrittenKey);

        // Leases and node timeouts pass, while some peers are pinged rarely and others often.
        Patience.Throughout(2 * NodeTimeoutMs, () => cluster.Nodes.All(IsUp), "all nodes serve", cluster.Views);

        // The first round loses one primary of each version at once, the second their successors.
        List<ServerProcess> lost = [keys.Keys.First(node => node.Port % 2 == 0), keys.Keys.First(node => node.Port % 2 == 1)];
        List<string> written = lost.ConvertAll(node => keys[node]);
        lost = Replace(cluster, lost, written, static node => node.Kill(), static node => node.Start());
        Replace(cluster, lost, written, static node => node.Freeze(), static node => node.Thaw());
        Assert.All(cluster.Nodes, static node => Assert.DoesNotContain("Bad message", node.Log, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_durable_cluster_is_upgraded_node_by_node_without_losing_a_write()
    {
        string release = ReleaseRows.ProgramOf(EarlierReleases.Last);
        using var workspace = new Workspace(SourceTree.Hexad);
        string link = workspace.PathTo("hexad");
        File.CreateSymbolicLink(link, release);
        using var cluster = new ProcessCluster();
        int port = FreePorts.Take(6);
        for (int i = 0; i < 6; i++) cluster.Add([link, "server", "--appendonly", "yes"], "127.0.0.1", port + i, NodeTimeoutMs);
        cluster.Start();
        Endpoint first = cluster.Nodes[0].Endpoint;
        cluster.Create([link, "cli"], 6, replicas: 1);
        cluster.AwaitHealth();
        Assert.Equal(0, Shell.Run(link, ["cli", "--cluster", "durability", $"{first}", "on", "--cluster-yes"]).Code);
        File.Delete(link);
        File.CreateSymbolicLink(link, SourceTree.Hexad);

        Task upgrade = Task.Run(
            () => cluster.Nodes.ToList().ForEach(node => Restart(cluster, node)), TestContext.Current.CancellationToken);
        var acknowledged = new List<string>();
        for (int i = 0; !upgrade.IsCompleted; i++)
            if (TryWrite(cluster.Nodes[i % 6].Endpoint, $"key{i}")) acknowledged.Add($"key{i}");
        await upgrade;
        Assert.NotEmpty(acknowledged);
        Assert.All(acknowledged, key => Assert.Equal("kept", first.Require("GET", key).Text));
        Assert.All(cluster.Nodes, static node => Assert.Contains(EarlierReleases.InfoLineOf(SourceTree.Hexad), node.Ask("INFO", "server")));
    }

    [Fact]
    public void The_tool_of_a_release_reads_a_key_group_with_several_prefixes()
    {
        const string Group = "shop=cart:,order:";
        string tool = ReleaseRows.ProgramOf(EarlierReleases.Last);
        using var cluster = new ProcessCluster();
        int port = FreePorts.Take(3);
        for (int i = 0; i < 3; i++) cluster.Add([SourceTree.Hexad, "server"], "127.0.0.1", port + i, NodeTimeoutMs);
        cluster.Start();
        cluster.Create([tool, "cli"], 3, replicas: 0);
        cluster.AwaitHealth();

        Assert.Equal(0, Shell.Run(tool, ["cli", "--cluster", "key-groups", cluster.Nodes[0].Address, "add", Group, "--cluster-yes"]).Code);
        Assert.Equal(Group, cluster.Nodes[0].Field("cluster_key_groups", "INFO", "cluster"));
    }

    private static void Restart(ProcessCluster cluster, ServerProcess node)
    {
        Assert.Equal(0, node.Stop());
        cluster.Start();
        Patience.Until(() => Shell.Run(SourceTree.Hexad, ["cli", "--cluster", "check", node.Address]).Code == 0
            && cluster.Nodes.All(static each => each.Field("durability_state", "INFO", "durability") is "primary" or "in-sync"),
            "all members are in sync", explanation: cluster.Views);
    }

    private static bool TryWrite(Endpoint node, string key)
    {
        try
        {
            return node.Call("SET", key, "kept").Text == "OK";
        }
        catch (ConnectionException)
        {
            return false;
        }
    }

    private static List<ServerProcess> Replace(
        ProcessCluster cluster, List<ServerProcess> primaries, List<string> keys, Action<ServerProcess> lose, Action<ServerProcess> revive)
    {
        List<ServerProcess> successors = primaries.ConvertAll(
            primary => cluster.Nodes.First(node => node.Field("master_port", "INFO", "replication") == $"{primary.Port}"));
        Patience.Until(() => successors.TrueForAll(static node => node.Call("DBSIZE").Integer == 1), "the replicas have the keys");
        primaries.ForEach(lose);
        Patience.Until(() => successors.Zip(keys).All(static shard => shard.First.Ask("GET", shard.Second) == "kept"),
            "the replicas serve the keys", explanation: cluster.Views);
        primaries.ForEach(revive);
        cluster.AwaitHealth();
        Assert.DoesNotContain(primaries, IsPrimary);
        return successors;
    }

    private static bool IsPrimary(ServerProcess node) => node.Field("role", "INFO", "replication") == "master";

    private static bool IsUp(ServerProcess node) => node.Field("cluster_state", "CLUSTER", "INFO") != "fail";

    private static string WrittenKey(ServerProcess primary) =>
        Enumerable.Range(0, 1_000).Select(static i => $"key{i}").First(key => primary.Ask("SET", key, "kept") == "OK");
}

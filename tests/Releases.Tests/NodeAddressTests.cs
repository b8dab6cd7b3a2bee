using System;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>The cluster tool knows a node by its id, also behind a forwarded port or a host name.</summary>
[Trait("length", "long")]
public sealed class NodeAddressTests : IDisposable
{
    private const int NodeCount = 4;

    private readonly ProcessCluster _cluster = new();
    private readonly int _port = FreePorts.Take(NodeCount);
    private readonly LoadBalancer[] _tunnels;

    public NodeAddressTests() => _tunnels = [.. Enumerable.Range(_port, NodeCount).Select(static port => new LoadBalancer([port]))];

    public void Dispose()
    {
        foreach (LoadBalancer tunnel in _tunnels) tunnel.Dispose();
        _cluster.Dispose();
    }

    [Theory]
    [InlineData("yes")]
    [InlineData("no")]
    public void A_cluster_grows_and_shrinks_through_forwarded_ports(string singleShard)
    {
        Start("--cluster-single-shard", singleShard);
        string three = $"{Forwarded(0)} {Named(1)} {Forwarded(2)}";
        Tool($"scale --replicas 2 {three}");
        Assert.Contains("No node has to leave", Tool($"shrink --replicas 2 {three}"));
        Assert.Contains("4 nodes in 1 shard", Tool($"scale --replicas 3 {three} {Forwarded(3)}"));
        foreach (string command in (string[])["create", "scale", "shrink"])
            Assert.Contains("specified twice", Tool($"{command} --replicas 3 {three} {Own(2)}", exitCode: 1));
        Assert.Contains("3 nodes in 1 shard", Tool($"shrink --replicas 2 {three}"));
    }

    [Fact]
    public void An_argument_names_a_member_by_any_of_its_addresses()
    {
        Start();
        Tool($"create --yes {Forwarded(0)} {Named(1)} {Own(2)}");
        Tool($"add-node --slave --master-id {Forwarded(1)} {Forwarded(3)} {Forwarded(0)}");
        _cluster.AwaitHealth();
        Tool($"reshard --yes --from {Named(2)} --to {Own(0)} --slots 1 {Forwarded(0)}");
        Patience.Until(() => Flags.Run(SourceTree.Hexad, $"trib check {Own(0)}").Code == 0, "the nodes agree");
        Tool($"rebalance --dry-run --weight {Forwarded(1)}=2 {Named(0)}");
        Tool($"recover --from {Forwarded(1)} {Named(0)}");
        Assert.Contains("has slots", Tool($"recover --to {Named(1)} {Own(0)}", exitCode: 1));
        Tool($"del-node {Forwarded(3)} {Own(3)}");
        Assert.Equal("1", _cluster.Nodes[3].Field("cluster_known_nodes", "CLUSTER", "INFO"));
    }

    [Fact]
    public void The_goal_of_the_manager_has_each_node_once_and_members_at_their_own_ports()
    {
        Start("--appendonly", "yes");
        Tool($"create --yes --durable --replicas 2 {Own(0)} {Own(1)} {Own(2)}");
        foreach (ServerProcess node in _cluster.Nodes) node.Endpoint.Require("CONFIG", "SET", "cluster-machine", $"m{node.Port}");
        Tool($"manage {Forwarded(0)} on {Forwarded(1)}");
        Assert.Contains("specified twice", Tool($"manage {Own(0)} add new {Own(3)} {Named(3)}", exitCode: 1));
        _tunnels[1].IsCut = true;
        Assert.Contains($"m{_port + 1} (active) -> 0 primaries | 1 replicas", Tool($"manage {Own(0)} status", exitCode: 1));
    }

    private static string Tool(string commandLine, int exitCode = 0)
    {
        Outcome outcome = Flags.Run(SourceTree.Hexad, $"trib {commandLine}");
        Assert.True(outcome.Code == exitCode, $"{commandLine}: {outcome}");
        return outcome.Output;
    }

    private void Start(params string[] options)
    {
        string[] server = [SourceTree.Hexad, "server", "--repl-diskless-sync-delay", "0", .. options];
        for (int i = 0; i < NodeCount; i++) _cluster.Add(server, "127.0.0.1", _port + i, nodeTimeoutMs: 15_000);
        _cluster.Start();
    }

    private string Own(int node) => $"127.0.0.1:{_port + node}";

    private string Named(int node) => $"localhost:{_port + node}";

    private string Forwarded(int node) => _tunnels[node].Address;
}

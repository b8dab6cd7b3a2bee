using System.Collections.Generic;
using System.Linq;
using Xunit;

namespace Hexad.Cluster.Tests;

/// <summary>Shards that lose their primaries together.</summary>
public sealed class ElectionQueueTests
{
    [Theory]
    [InlineData(6, 2)]
    [InlineData(15, 5)]
    public void Primaries_that_are_killed_together_are_replaced_with_one_election_each(int primaries, int killed)
    {
        TestNetwork network = Scene.Cluster(primaries);
        List<TestNode> successors = network.Nodes.GetRange(primaries, killed);
        foreach (TestNode node in network.Nodes[..killed]) node.Crash();
        Assert.InRange(network.RunUntil(() => successors.TrueForAll(Scene.Serves), 10_000), 100, 200);
        Assert.Equal(killed, network.Nodes.Sum(static node => node.Machine.Counters.Elections));
    }

    [Fact]
    public void A_shard_that_does_not_use_its_turn_is_passed_over()
    {
        TestNetwork network = Scene.Cluster(6);
        int first = network.Nodes[0].Id.CompareTo(network.Nodes[1].Id) < 0 ? 0 : 1;
        network.Nodes[6 + first].FallSilent();
        foreach (TestNode node in network.Nodes[..2]) node.Crash();
        Assert.InRange(network.RunUntil(() => network.Nodes[7 - first].IsPrimary, 10_000), 200, 300);
    }

    [Fact]
    public void A_request_that_has_met_another_in_its_epoch_is_repeated_soon()
    {
        TestNetwork network = Scene.Cluster(6);
        List<TestNode> successors = network.Nodes.GetRange(6, 2);

        // Each takes the other for gone, and does not wait for it.
        network.Rejects.UnionWith([(6, 7), (7, 6)]);
        foreach (TestNode node in successors)
            node.Machine.LinkDown(network.Time, Scene.View(node, successors.Find(other => other != node)!).Link!.Id);
        foreach (TestNode node in network.Nodes[..2]) node.Crash();
        Assert.InRange(network.RunUntil(() => successors.TrueForAll(static node => node.IsPrimary), 10_000), 100, 300);
        Assert.Equal(3, network.Nodes.Sum(static node => node.Machine.Counters.Elections));
    }
}

using System.Collections.Generic;
using Hexad.Core;
using Hexad.Options;
using Xunit;

namespace Hexad.Cluster.Tests;

/// <summary>Nodes that move: what they call themselves, and how the others find them again.</summary>
public sealed class AddressTests
{
    private const int PeerPort = 7001;

    /// <summary>nodes.conf of a node that was reached at 10.0.0.1.</summary>
    private static string ConfigOfBefore()
    {
        var before = new LoneMachine();
        before.Meet(PeerPort);
        Assert.Equal("10.0.0.1", before.Machine.Myself.Address);
        return before.Machine.DescribeConfig();
    }

    private static void Reach(LoneMachine machine, string at)
    {
        var peer = new Peer(machine, PeerPort, hexad: true);
        peer.ItsLink = machine.Machine.Accept(machine.Time, peer.Address, at);
        peer.Ping();
    }

    [Fact]
    public void A_node_that_starts_with_another_bound_address_names_that_one()
    {
        var machine = new LoneMachine(ConfigOfBefore(), settings => settings.BindSourceAddress = "10.0.0.9");
        Assert.Equal("10.0.0.9", machine.Machine.Myself.Address);
        Assert.Contains("10.0.0.9:7000@17000 myself", machine.Machine.DescribeNodes(default));
        Assert.Contains(machine.Saves, save => save.Text.Contains("10.0.0.9:7000@17000", System.StringComparison.Ordinal));
        Reach(machine, "10.0.0.5");
        Assert.Equal("10.0.0.9", machine.Machine.Myself.Address);
    }

    [Fact]
    public void A_node_that_is_bound_to_no_address_learns_its_new_one_from_the_first_known_node()
    {
        var machine = new LoneMachine(ConfigOfBefore());
        Assert.Equal("10.0.0.1", machine.Machine.Myself.Address);
        Reach(machine, "127.0.0.1");
        Assert.Equal("10.0.0.1", machine.Machine.Myself.Address);
        Reach(machine, "10.0.0.9");
        Assert.Equal("10.0.0.9", machine.Machine.Myself.Address);
        Reach(machine, "10.0.0.5");
        Assert.Equal("10.0.0.9", machine.Machine.Myself.Address);
    }

    [Fact]
    public void Two_nodes_that_swapped_their_ports_are_found_again_by_everybody()
    {
        TestNetwork network = Scene.Cluster(4, 0);
        TestNode a = network.Nodes[0], b = network.Nodes[1];
        a.Crash();
        b.Crash();
        (int portOfA, int portOfB) = (a.Port, b.Port);
        (a.Options.Port, b.Options.Port) = (portOfB, portOfA);
        a.MoveTo(portOfB);
        b.MoveTo(portOfA);
        a.Boot();
        b.Boot();
        Assert.True(network.RunUntil(() => Scene.Agrees(network, 4) && AllKnowThePorts(network), 30_000) >= 0);
    }

    [Fact]
    public void All_nodes_start_with_each_others_addresses_and_find_one_another()
    {
        TestNetwork network = Scene.Cluster();
        int[] ports = [.. network.Nodes.ConvertAll(node => node.Port)];
        Move(network, i => ports[(i + 1) % ports.Length]);
        Assert.True(network.RunUntil(() => Scene.Agrees(network, 3) && AllKnowThePorts(network), 30_000) >= 0);
    }

    [Fact]
    public void All_nodes_but_one_start_with_new_addresses_and_find_one_another_there()
    {
        TestNetwork network = Scene.Cluster();
        Move(network, i => i == 1 ? 7001 : 7100 + i);
        Assert.True(network.RunUntil(() => Scene.Agrees(network, 3) && AllKnowThePorts(network), 30_000) >= 0);
    }

    [Fact]
    public void A_node_finds_the_member_that_has_got_its_own_former_address()
    {
        TestNetwork network = Scene.Cluster();
        Move(network, i => i == 2 ? 7000 : 7100 + i);
        Assert.True(network.RunUntil(() => Scene.Agrees(network, 3) && AllKnowThePorts(network), 30_000) >= 0);
    }

    [Theory]
    [InlineData("hangs")]
    [InlineData("closes")]
    [InlineData("keeps silent")]
    public void Neither_of_two_ways_to_a_node_keeps_the_other_from_being_tried(string trouble)
    {
        foreach ((string troubled, string refusing) in new[] { ("10.0.0.1", "10.0.0.89"), ("10.0.0.89", "10.0.0.1") })
        {
            var machine = new LoneMachine(ConfigOfBefore(), settings => settings.BindSourceAddress = "10.0.0.9");
            machine.Unreachable.Add(refusing);
            if (trouble == "hangs") machine.Unreachable.Add(troubled);
            int seen = 0, late = 0;
            for (int ms = 0; ms < 120_000; ms += 20)
            {
                int count = machine.Dialed.Count;
                machine.Pass(20);
                for (; seen < count; seen++)
                {
                    (long link, string address) = machine.Dialed[seen];
                    if (address == refusing) machine.Machine.LinkRefused(machine.Time, link, LinkRefusal.Refused);
                    else if (trouble == "closes") machine.Machine.LinkDown(machine.Time, link);
                    if (address == refusing && ms > 60_000) late++;
                }
            }

            Assert.True(late > 0, $"{refusing} is not tried any more while {troubled} {trouble}");
        }
    }

    [Fact]
    public void A_primary_whose_address_another_node_has_got_is_replaced()
    {
        TestNetwork network = Scene.Cluster(settings: s => s.ClusterFastSuspicion = false);
        TestNode lost = network.Nodes[0], stranger = network.Add();
        TestNode replica = network.Nodes.Find(node => node.ReplicatesFrom == lost.Id)!;
        lost.Crash();
        stranger.Crash();
        (int port, int other) = (lost.Port, stranger.Port);
        lost.MoveTo(other);
        stranger.MoveTo(stranger.Options.Port = port);
        stranger.Boot();
        Assert.True(network.RunUntil(() => !Scene.View(replica, lost).HasAddress, 1_000) >= 0);
        Assert.True(network.RunUntil(() => replica.IsPrimary, 30_000) >= 0);
    }

    [Fact]
    public void All_nodes_start_with_new_addresses_and_find_one_another_by_name()
    {
        int named = 0;
        TestNetwork network = Scene.Cluster(settings: s => s.ClusterAnnounceHostname = $"node-{named++}");
        Move(network, i => 7100 + i);
        Assert.True(network.RunUntil(() => Scene.Agrees(network, 3) && AllKnowThePorts(network), 30_000) >= 0);
    }

    [Fact]
    public void Two_clusters_that_start_with_each_others_addresses_stay_two()
    {
        int named = 0;
        TestNetwork network = Scene.Cluster(3, 0, Named);
        for (int i = 3; i < 6; i++) network.Add(Named);
        List<TestNode> nodes = network.Nodes;
        Assert.Null(nodes[3].Do(op => op.AddSlots([(0, SlotIndex.Count - 1)])));
        for (int i = 4; i < 6; i++) Assert.Null(nodes[i].Do(op => op.Meet(TestNode.Address, nodes[3].Port)));
        network.Run(10_000);
        int[] ports = [.. nodes.ConvertAll(node => node.Port)];
        Move(network, i => ports[(i + 3) % 6]);
        network.Run(60_000);
        Assert.All(nodes, node => Assert.Equal(3, node.Machine.Nodes.Count));
        Assert.All(nodes, node => Assert.True(node.Machine.IsHealthy));

        void Named(NodeOptions options) => options.ClusterAnnounceHostname = $"node-{named++}";
    }

    private static void Move(TestNetwork network, System.Func<int, int> portOf)
    {
        foreach (TestNode node in network.Nodes) node.Crash();
        network.Run(5_000);
        for (int i = 0; i < network.Nodes.Count; i++)
        {
            int port = portOf(i);
            network.Nodes[i].Options.Port = port;
            network.Nodes[i].MoveTo(port);
        }

        foreach (TestNode node in network.Nodes) node.Boot();
    }

    private static bool AllKnowThePorts(TestNetwork network)
    {
        foreach (TestNode viewer in network.Nodes)
        {
            foreach (TestNode node in network.Nodes)
                if (Scene.View(viewer, node) is not { HasAddress: true } view || view.Port != node.Port || view.IsSuspected
                    || view.IsFailed) return false;
        }

        return true;
    }
}

using System;
using System.Linq;
using Hexad.Core;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Cluster.Tests;

/// <summary>Availability zones on the bus, in nodes.conf, and in the choices that nodes make.</summary>
public sealed class ZoneTests
{
    [Theory]
    [InlineData("eu-1a")]
    [InlineData("Zürich, 100% a=b:c \"d\"")]
    public void The_zone_of_a_node_that_is_down_is_known_after_a_restart(string zone)
    {
        TestNetwork network = Scene.Cluster(3, 0);
        (TestNode one, TestNode other) = (network.Nodes[0], network.Nodes[1]);
        other.Configure(options => options.AvailabilityZone = zone);
        network.Run(5_000);
        other.Crash();
        one.Crash();
        one.Boot();
        Assert.Equal(zone, one.Routing.Find(other.Id)!.Value.Zone);
    }

    [Fact]
    public void A_zone_is_kept_while_its_node_starts_and_goes_when_it_is_unset()
    {
        TestNetwork network = Scene.Cluster(3, 0, static options => (options.AvailabilityZone, options.ClusterMachine) = ("a", "m"));
        (TestNode one, TestNode other) = (network.Nodes[0], network.Nodes[1]);
        other.Crash();
        other.Boot();
        Assert.Equal(-1, network.RunUntil(() => Scene.View(one, other).Location != new Location("a", "m"), 3_000));
        other.Configure(static options => options.AvailabilityZone = "");
        Assert.True(network.RunUntil(() => Scene.View(one, other).Zone.Length == 0, 5_000) >= 0);
    }

    /// <summary>Redis refuses a file with a field that it does not know in the line of a node.</summary>
    [Fact]
    public void The_zone_in_a_file_of_Valkey_is_read_and_written_as_a_variable()
    {
        const string id = "87b43aebed1cbf0d945af5f23f0b16c0456e8a9b";
        string config = new LoneMachine($"{id} :7000@17000 myself,master - 0 0 0 connected\n"
            + $"{new string('a', 40)} 10.0.0.2:7001@17001,,availability-zone=eu-1a,tls-port=0 master - 0 0 0 connected\n"
            + "vars currentEpoch 1 lastVoteEpoch 0\n").Machine.DescribeConfig();
        Assert.DoesNotContain("availability-zone", config, StringComparison.Ordinal);
        Assert.Contains($" zones {new string('a', 40)}:eu-1a ", config, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "", true)]
    [InlineData(false, "", false)]
    [InlineData(false, "b", true)]
    public void Another_server_is_told_the_zone_once_it_has_named_its_own(bool isHexad, string itsZone, bool isTold) =>
        Assert.Equal(new string('z', isTold ? 255 : 0), Told(new string('z', 100_000), isHexad, itsZone));

    /// <summary>Valkey writes the zone into its nodes.conf as it is, and cannot read that file again.</summary>
    [Theory]
    [InlineData("eu west")]
    [InlineData("a,b")]
    [InlineData("a=b")]
    [InlineData("a'b")]
    [InlineData("a(b)")]
    public void Only_Hexad_is_told_a_zone_with_special_characters(string zone)
    {
        Assert.Equal(zone, Told(zone, isHexad: true, "b"));
        Assert.Equal("", Told(zone, isHexad: false, "b"));
    }

    [Fact]
    public void A_zone_with_a_line_end_is_ignored()
    {
        Peer peer = new LoneMachine().Meet(7001);
        peer.Extensions.AddRange([ExtensionData.Zone("a\nb"), ExtensionData.Shard(new SeededRandom(1).Id())]);
        peer.Ping();
        Assert.Equal("", peer.View.Zone);
    }

    /// <summary>Of four nodes, three vote. Whichever two share a zone, only one of them does.</summary>
    [Theory]
    [InlineData("aabc")]
    [InlineData("bcaa")]
    [InlineData("abca")]
    [InlineData("abac")]
    public void The_voters_of_a_small_cluster_are_in_three_zones(string zones)
    {
        TestNetwork network = Scene.Cluster(2, 1, options =>
            (options.AvailabilityZone, options.ClusterMachine) = ($"{zones[options.Port - 7000]}", $"m{options.Port}"));
        ClusterMachine machine = network.Nodes[0].Machine;
        Assert.True(network.RunUntil(() => machine.Voters.Members.Length == 3, 60_000) >= 0);
        Assert.Equal(["a", "b", "c"], machine.Voters.Members.Select(id => machine.Nodes.Find(id)!.Zone).Order());
    }

    /// <summary>The orphan is node 1. Nodes 3 and 6 follow node 0, and 5 and 8 follow node 2.</summary>
    [Theory]
    [InlineData(3, false)]
    [InlineData(8, false)]
    [InlineData(5, true)]
    [InlineData(6, true)]
    public void The_replica_that_migrates_is_the_one_outside_the_zone_or_machine_of_the_orphan(int outside, bool isZone)
    {
        TestNetwork network = Scene.Cluster(3, 2, options =>
        {
            string name = options.Port - 7000 is 0 or 2 ? $"own{options.Port}" : options.Port - 7000 == outside ? "outside" : "orphan";
            (options.AvailabilityZone, options.ClusterMachine) = isZone ? (name, $"m{options.Port}") : ("", name);
        });
        // The other primary loses a replica, so that it has none to give.
        network.Nodes[outside % 3 == 0 ? 5 : 3].Crash();
        network.Nodes[4].Crash();
        network.Nodes[7].Crash();
        network.Run(15_000);
        Assert.Equal([outside],
            network.Nodes.Where(node => node.IsUp && node.ReplicatesFrom == network.Nodes[1].Id).Select(static node => node.Index));
    }

    private static string Told(string zone, bool isHexad, string itsZone)
    {
        var lone = new LoneMachine(change: options => options.AvailabilityZone = zone);
        Peer peer = lone.Meet(7001, isHexad);
        peer.Extensions.Add(ExtensionData.Shard(new SeededRandom(1).Id()));
        if (itsZone.Length > 0) peer.Extensions.Add(ExtensionData.Zone(itsZone));
        peer.Ping();
        lone.ForgetSent();
        peer.Ping();
        Assert.Equal(itsZone, peer.View.Zone);
        BusPacket.TryRead(lone.Sent[0].Packet, out BusPacket packet);
        foreach (Extension extension in packet.Extensions)
            if (extension.Type == ExtensionType.Zone) return extension.Text;
        return "";
    }
}

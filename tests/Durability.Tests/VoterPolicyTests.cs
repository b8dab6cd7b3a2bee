using System.Linq;
using Hexad.Core;
using Hexad.Durability.Tests.Exploration;
using Xunit;

namespace Hexad.Durability.Tests;

public sealed class VoterPolicyTests
{
    /// <summary>One word for each node: its machine, then r for a replica of node 0, v for a voter, and ! if it is lost.</summary>
    [Theory]
    [InlineData("a br a b c", "014")]
    [InlineData("a ar b c", "023")]
    [InlineData("av brv a b cv!", "014")]
    [InlineData("av brv a cv! c", "014")]
    [InlineData("av brv av c", "013")]
    [InlineData("av arv av! a", "013")]
    [InlineData("av brv cv dr", "013")]
    [InlineData("a br cr dr e", "01234")]
    [InlineData("av av brv cv drv! er! b", "01236")]
    [InlineData("av b", "01")]
    public void Voters_are_spread_over_machines_then_alive_then_members(string cluster, string expected) => Expect(cluster, expected);

    /// <summary>A digit after the machine is its zone.</summary>
    [Theory]
    [InlineData("a1 b1rv c1r d1r e2 f2 g3", "01456")]
    [InlineData("a1v b1rv c1v d2 e3", "034")]
    [InlineData("a1v a1r b1 c2v", "023")]
    [InlineData("a1v b2rv c3v! a1 b2", "012")]
    [InlineData("a1v b2rv c3v! d2", "013")]
    [InlineData("a1v b2rv c3 d2v", "012")]
    [InlineData("av a1rv b2v c", "023")]
    public void Zones_come_first_but_a_lost_zone_gives_way_to_a_third_machine(string cluster, string expected) => Expect(cluster, expected);

    private static void Expect(string cluster, string expected)
    {
        string[] nodes = cluster.Split(' ');
        Peer[] peers = [.. nodes.Select(static (node, i) => new Peer(Ids.Node(i), "", node[..1], node.Contains('r') ? Ids.Node(0) : default,
            KnowsRecords: true, IsReachable: true, IsGone: false) { Zone = string.Concat(node.Where(char.IsDigit)) })];
        NodeId[] voters = [.. peers.Select(static peer => peer.Id).Where(id => nodes[Ids.IndexOf(id)].Contains('v'))];
        Assert.Equal(expected, string.Concat(VoterPolicy.Choose(Ids.Shard(0), Ids.Node(0), peers, [.. voters],
            peer => nodes[Ids.IndexOf(peer.Id)].Contains('!')).Select(Ids.IndexOf).Order()));
    }
}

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
    [InlineData("av b", "01")]
    public void Voters_are_spread_over_machines_then_alive_then_members(string cluster, string expected)
    {
        string[] nodes = cluster.Split(' ');
        Peer[] peers = [.. nodes.Select(static (node, i) => new Peer(Ids.Node(i), "", node[..1], node.Contains('r') ? Ids.Node(0) : default,
            KnowsRecords: true, IsReachable: true, IsGone: false))];
        NodeId[] voters = [.. peers.Select(static peer => peer.Id).Where(id => nodes[Ids.IndexOf(id)].Contains('v'))];
        Assert.Equal(expected, string.Concat(VoterPolicy.Choose(Ids.Shard(0), Ids.Node(0), peers, [.. voters],
            peer => nodes[Ids.IndexOf(peer.Id)].Contains('!')).Select(Ids.IndexOf).Order()));
    }
}

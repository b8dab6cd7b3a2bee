using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The nodes that add-node accepts.</summary>
public sealed class AdmissionTests
{
    private const string Self = "aa 10.0.0.1:7000@17000 myself,master - 0 0 1 connected ";
    private const string Other = "bb 10.0.0.2:7000@17000 master - 0 0 1 connected\n";

    [Theory]
    [InlineData(Self, 0, false, null)]
    [InlineData(Self + "\ncc 10.0.0.2:7000@17000 handshake - 0 0 0 disconnected", 0, false, null)]
    [InlineData(Self, 1, false, "is not empty")]
    [InlineData(Other + Self, 0, false, "is not empty")]
    [InlineData(Self + "0-16383", 0, false, "claims 16384 slots")]
    [InlineData(Other + Self, 0, true, null)]
    [InlineData(Other + Self + "7", 0, true, "already a member")]
    [InlineData(Other + Self, 1, true, "already a member")]
    [InlineData(Other + "aa 10.0.0.1:7000@17000 myself,slave bb 0 0 1 connected", 0, true, "already a member")]
    [InlineData("cc 10.0.0.3:7000@17000 slave aa 0 0 1 connected\n" + Self, 0, true, "already a member")]
    public void Only_a_blank_node_joins(string nodes, long keys, bool isMember, string? refusal)
    {
        Assert.True(NodeView.TryParse(nodes, out List<NodeView> views));
        string? given = new Admission(new Endpoint("10.0.0.1", 7000), views.Single(v => v.IsMyself), [.. views.Where(v => !v.IsMyself)],
            keys, isMember).Refusal();
        if (refusal is null) Assert.Null(given);
        else Assert.Contains(refusal, given, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_is_not_moved_to_another_master()
    {
        ScriptedNode a = new('a', "0-8191"), b = new('b', "8192-16383");
        using var cluster = new ScriptedCluster(a, b);
        (int code, string output) = ScriptedCluster.Run("add-node", b.Address, a.Address, "--slave", "--master-id", a.Id);
        Assert.Equal(1, code);
        Assert.Contains($"[ERR] Node {b.Address} is already a member of this cluster.", output, StringComparison.Ordinal);
        Assert.Empty(b.Changes);
    }

    [Fact]
    public void A_node_that_claims_slots_is_not_introduced()
    {
        ScriptedNode member = new('a', "0-16383"), stranger = new('b', "0-16383");
        using var cluster = new ScriptedCluster(member);
        using var alone = new ScriptedCluster(stranger);
        (int code, string output) = ScriptedCluster.Run("add-node", stranger.Address, member.Address);
        Assert.Equal(1, code);
        Assert.Contains($"redis-cli -h 127.0.0.1 -p {stranger.Server.Port} CLUSTER RESET", output, StringComparison.Ordinal);
        Assert.Empty(stranger.Changes);
        Assert.Empty(member.Changes);
    }

    [Fact]
    public void A_node_that_the_members_were_told_to_forget_joins_when_they_accept_it_again()
    {
        string member = new('a', 40), added = new('b', 40);
        ScriptedServer? first = null, second = null;
        int bans = 2;
        bool met = false;
        string Line(string id, ScriptedServer server, bool isMyself, string slots) =>
            $"{id} 127.0.0.1:{server.Port}@1 {(isMyself ? "myself," : "")}master - 0 0 1 connected {slots}\n";
        string Nodes(bool ofMember) => (ofMember || met ? Line(member, first!, ofMember, "0-16383") : "")
            + (!ofMember || met ? Line(added, second!, !ofMember, "") : "");
        string Answer(bool isMember, string[] words)
        {
            met |= words is ["CLUSTER", "MEET", _, var port, ..] && port == $"{first!.Port}";
            return words switch
            {
                ["INFO", ..] => "$17\r\ncluster_enabled:1\r\n",
                ["DBSIZE"] => ":0\r\n",
                ["CLUSTER", "NODES"] when Nodes(isMember) is var nodes => $"${nodes.Length}\r\n{nodes}\r\n",
                ["CLUSTER", "FORGET", ..] => bans-- > 0 ? "+OK\r\n" : $"-ERR Unknown node {added}\r\n",
                ["FUNCTION", ..] => "-ERR unknown command\r\n",
                _ => "+OK\r\n",
            };
        }

        using (first = new ScriptedServer(words => Answer(true, words)))
        using (second = new ScriptedServer(words => Answer(false, words)))
        {
            // The new node must meet the member at its own port.
            using var tunnel = new Processes.LoadBalancer([first.Port]);
            (int code, string output) = ScriptedCluster.Run("add-node", $"127.0.0.1:{second.Port}", tunnel.Address);
            Assert.Contains("was removed from this cluster less than 60 seconds ago", output, StringComparison.Ordinal);
            Assert.Contains("[OK] New node added correctly.", output, StringComparison.Ordinal);
            Assert.Equal((0, -1), (code, bans));
        }
    }
}

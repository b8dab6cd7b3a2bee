using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>When scale and shrink change nothing. The tests of the Helm chart run them on real clusters.</summary>
public sealed class ScaleTests : IDisposable
{
    private readonly ScriptedNode[] _nodes = [new('a', "0-4095"), new('b', "4096-8191"), new('c', "8192-12287"), new('d', "12288-16383")];
    private readonly ScriptedCluster _cluster;

    public ScaleTests()
    {
        _cluster = new ScriptedCluster(_nodes);
        foreach (ScriptedNode node in _nodes) node.Replies["CLUSTER INFO"] = ScriptedCluster.Bulk("cluster_state:ok\r\n");
    }

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(0, "4 nodes in 4 shards", "scale", 4)]
    [InlineData(0, "No node has to leave", "shrink", 4)]
    [InlineData(0, "Would be done: Spread the slots over 3 shards", "shrink", 3, "--dry-run")]
    [InlineData(1, "members that are not listed", "scale", 3)]
    [InlineData(1, "3 nodes or more", "shrink", 2)]
    [InlineData(1, "do not make whole shards", "scale", 4, "--replicas", "2")]
    [InlineData(1, "do not make whole shards", "scale", 4, "--replicas", "-1")]
    [InlineData(1, "needs a number of seconds", "scale", 4, "--patience", "soon")]
    [InlineData(1, "needs OPTION=VALUE", "scale", 4, "--when", "ready")]
    [InlineData(1, "Invalid address format: nowhere", "scale", 4, "nowhere")]
    [InlineData(1, "does not have maxmemory=1", "scale", 4, "--replicas", "1", "--when", "maxmemory=1")]
    public void The_reason_is_named(int code, string reason, string command, int count, params string[] options) =>
        AssertUnchanged(code, reason, command, count, options);

    [Fact]
    public void A_cluster_that_is_to_grow_need_not_be_whole_for_shrink()
    {
        _nodes[1].Server.Dispose();
        AssertUnchanged(0, "No node has to leave", "shrink", 4);
        AssertUnchanged(1, $"Could not connect to Redis at {_nodes[1].Address}", "scale", 4);
    }

    [Fact]
    public void No_node_leaves_while_one_that_is_to_leave_is_down()
    {
        _nodes[3].Server.Dispose();
        AssertUnchanged(1, "is to leave, but does not respond", "shrink", 3);
    }

    [Fact]
    public void Shrink_fails_if_it_cannot_ask_the_cluster()
    {
        foreach (ScriptedNode node in _nodes) node.Replies["INFO cluster"] = "-NOAUTH Authentication required.\r\n";
        AssertUnchanged(1, "NOAUTH", "shrink", 3);
    }

    [Fact]
    public void No_step_is_taken_while_another_run_has_the_lock()
    {
        _nodes[0].Replies["CLIENT LIST"] = ScriptedCluster.Bulk("id=1 name=hexad-scale age=9\nid=2 name=hexad-scale age=0\n");
        AssertUnchanged(1, "another run", "shrink", 3);
    }

    [Fact]
    public void A_node_of_another_cluster_is_not_reset()
    {
        ScriptedNode stranger = new('e', ""), other = new('f', "0-16383");
        using var foreign = new ScriptedCluster(stranger, other);
        AssertUnchanged(1, "is in another cluster", "scale", 4, stranger.Address);
        Assert.Empty(stranger.Changes);
    }

    [Fact]
    public void A_replaced_node_is_recognized_if_one_member_knows_its_address()
    {
        string former = new('e', 40);
        foreach (ScriptedNode me in _nodes)
        {
            me.Replies["CLUSTER NODES"] = ScriptedCluster.Bulk(string.Concat(_nodes.Select(node =>
                $"{node.Id} {node.Address}@1 {(node == me ? "myself," : "")}master - 0 0 1 connected {node.Slots}\n"))
                + $"{former} {(me == _nodes[3] ? _nodes[0].Address : ":0")}@1 master,fail - 0 0 1 disconnected\n");
        }

        AssertUnchanged(0, $"Would be done: Remove the former node at {_nodes[0].Address}", "scale", 4, "--dry-run");
    }

    [Theory]
    [InlineData("db-1.db", true)]
    [InlineData("db-1.db.shop.svc", true)]
    [InlineData("10.0.0.1", true)]
    [InlineData("db-1.d", false)]
    [InlineData("db-10.db", false)]
    public void A_node_is_known_by_its_address_or_the_first_parts_of_its_name(string host, bool isIt)
    {
        Assert.True(NodeView.TryParse("a 10.0.0.1:6379@16379,db-1.db.shop.svc master - 0 0 1 connected", out List<NodeView> views));
        Assert.Equal(isIt, views[0].IsAt(new Endpoint(host, 6379)));
        Assert.False(views[0].IsAt(new Endpoint(host, 6380)));
    }

    private void AssertUnchanged(int expected, string reason, string command, int count, params string[] options)
    {
        (int code, string output) =
            ScriptedCluster.Run([command, "--patience", "0", .. _nodes.Take(count).Select(static node => node.Address), .. options]);
        Assert.True(code == expected, output);
        Assert.Contains(reason, output, StringComparison.Ordinal);
        Assert.Empty(_nodes.SelectMany(static node => node.Changes));
    }
}

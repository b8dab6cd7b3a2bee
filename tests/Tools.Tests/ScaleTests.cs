using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Cli;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What scale and shrink decide before a step. The tests of the Helm chart run them on real clusters.</summary>
public sealed class ScaleTests : IDisposable
{
    private const string Order = "cluster-scale-order";

    private readonly ScriptedNode[] _nodes = [new('a', "0-4095"), new('b', "4096-8191"), new('c', "8192-12287"), new('d', "12288-16383")];
    private readonly ScriptedCluster _cluster;

    public ScaleTests()
    {
        _cluster = new ScriptedCluster(_nodes);
        foreach (ScriptedNode node in _nodes)
        {
            node.Replies["CLUSTER INFO"] = ScriptedCluster.Bulk("cluster_state:ok\r\n");
            SetOption(node, Order, "");
        }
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
    [InlineData(1, "needs a number of seconds", "scale", 4, "--uptime", "long")]
    [InlineData(1, "needs OPTION=VALUE", "scale", 4, "--when", "ready")]
    [InlineData(1, "needs OPTION=VALUE", "shrink", 4, "--require", "ready")]
    [InlineData(1, "A requirement is not met", "shrink", 4, "--require", "cluster-databases=2")]
    [InlineData(1, "has no option cluster-databasse", "shrink", 4, "--require", "cluster-databasse=1")]
    [InlineData(1, "needs a whole number, not 'one'", "scale", 4, "--replicas", "one")]
    [InlineData(1, "needs a whole number, not '1.5'", "scale", 4, "--replicas", "1.5")]
    [InlineData(1, "needs a whole number, not ''", "shrink", 3, "--replicas", "")]
    [InlineData(0, "Goal: 2 shards with 1 replica each", "scale", 4, "--replicas", "1", "--dry-run")]
    [InlineData(0, "No node has to leave", "shrink", 4, "--require", "cluster-databases=1")]
    [InlineData(1, "Invalid address format: nowhere", "scale", 4, "nowhere")]
    [InlineData(1, "does not have cluster-databases=2", "scale", 4, "--replicas", "1", "--when", "cluster-databases=2")]
    [InlineData(1, "has no option maxmemroy", "scale", 4, "--when", "maxmemroy=1")]
    public void The_reason_is_named(int code, string reason, string command, int count, params string[] options) =>
        AssertUnchanged(code, reason, command, count, options);

    [Fact]
    public void A_cluster_that_is_to_grow_need_not_be_whole_for_shrink()
    {
        _nodes[1].Server.Dispose();
        AssertUnchanged(0, "No node has to leave", "shrink", 4);
        AssertUnchanged(1, $"Could not connect to Redis at {_nodes[1].Address}", "scale", 4);
    }

    [Theory]
    [InlineData("scale", 4)]
    [InlineData("shrink", 3)]
    public void The_number_of_replicas_is_required_if_the_cluster_has_one(string command, int count)
    {
        ScriptedNode[] nodes = [new('a', "0-99"), new('b', "100-199"), new('c', "200-16383")];
        nodes = [.. nodes, new('d', "") { Primary = nodes[0] }];
        using var cluster = new ScriptedCluster(nodes);
        (int code, string output) =
            ScriptedCluster.Run([command, "--patience", "0", .. nodes.Take(count).Select(static node => node.Address)]);
        Assert.Equal(1, code);
        Assert.Contains("The cluster has replicas. Name the number", output, StringComparison.Ordinal);
        Assert.Empty(nodes.SelectMany(static node => node.Changes));
    }

    [Theory]
    [InlineData("create", "--yes")]
    [InlineData("scale", "--patience", "0")]
    public void Nodes_that_differ_in_their_databases_form_no_cluster(params string[] command)
    {
        foreach (ScriptedNode node in _nodes)
            node.Replies["CLUSTER NODES"] = ScriptedCluster.Bulk($"{node.Id} {node.Address}@1 myself,master - 0 0 0 connected\n");
        _nodes[2].Databases.Add([]);
        (int code, string output) = ScriptedCluster.Run([.. command, "--dry-run", .. _nodes.Select(static node => node.Address)]);
        Assert.True(code == 1, output);
        Assert.Contains($"has cluster-databases 1, and {_nodes[2].Address} has 2.", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 0)]
    public void Scale_refuses_a_new_node_with_fewer_databases(int databases, int exitCode)
    {
        ScriptedNode added = new('e', "");
        using var alone = new ScriptedCluster(added);
        foreach (ScriptedNode node in _nodes) node.Databases.Add([]);
        while (added.Databases.Count < databases) added.Databases.Add([]);
        AssertUnchanged(exitCode, exitCode == 1 ? "Restart it with cluster-databases 2." : "Would be done", "scale", 4, added.Address,
            "--dry-run");
    }

    [Fact]
    public void Members_may_differ_in_their_databases()
    {
        _nodes[2].Databases.Add([]);
        AssertUnchanged(0, "4 nodes in 4 shards", "scale", 4);
    }

    [Fact]
    public void Shrink_warns_if_the_nodes_are_in_no_cluster()
    {
        foreach (ScriptedNode node in _nodes)
            node.Replies["CLUSTER NODES"] = ScriptedCluster.Bulk($"{node.Id} {node.Address}@1 myself,master - 0 0 0 connected\n");
        AssertUnchanged(0, "No cluster was found", "shrink", 4);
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

    [Theory]
    [InlineData("CLIENT LIST")]
    [InlineData("CLIENT SETNAME hexad-scale")]
    public void No_step_is_taken_while_it_is_unknown_who_has_the_lock(string command)
    {
        _nodes[0].Replies[command] = "-BUSY no\r\n";
        _nodes[0].Slots += $" [5->-{_nodes[1].Id}]";
        _nodes[0].OnChange = () => _nodes[0].Slots = "0-4095";
        AssertUnchanged(1, "whether another run is changing the cluster: BUSY", "scale", 4);
        AssertUnchanged(0, "No node has to leave", "shrink", 4);
    }

    [Fact]
    public void A_run_leaves_its_order_also_if_no_node_has_to_leave_but_not_as_a_dry_run()
    {
        SetOption(_nodes[2], Order, "7,6,1");
        AssertUnchanged(0, "No node has to leave", "shrink", 4, "--dry-run");
        Assert.DoesNotContain(_nodes[0].Server.Asked, static command => command.StartsWith("CONFIG SET", StringComparison.Ordinal));
        AssertUnchanged(0, "No node has to leave", "shrink", 4);
        Assert.All(_nodes, static node => Assert.Contains($"CONFIG SET {Order} 8,4,0", node.Server.Asked));
    }

    [Fact]
    public void No_step_is_taken_while_a_node_refuses_the_order()
    {
        _nodes[1].Replies[$"CONFIG SET {Order} 1,3,0"] = "-NOPERM no\r\n";
        AssertUnchanged(1, "has not stored the order", "shrink", 3);
    }

    [Fact]
    public void A_run_that_waits_ends_when_a_later_one_has_begun()
    {
        _nodes[0].OnCommand = command =>
        {
            if (command == $"CONFIG SET {Order} 1,4,0") SetOption(_nodes[0], Order, "2,3,0");
        };
        AssertUnchanged(1, "A later run of scale or shrink has asked for 3 nodes", "scale", 4, "--when", "maxmemory=1", "--patience", "60");
    }

    [Theory]
    [InlineData("5,4,0", 1, "has asked for 4 nodes with 0 replicas")]
    [InlineData("5,5,4", 1, "has asked for 5 nodes with 4 replicas")]
    [InlineData("5,5,0", 0, "Would be done: Join")]
    [InlineData("", 0, "Would be done: Join")]
    public void A_run_that_follows_joins_a_node_only_if_the_latest_order_has_its_shape(string order, int code, string reason)
    {
        ScriptedNode removed = new('e', "");
        using var alone = new ScriptedCluster(removed);
        SetOption(removed, Order, "4,5,0");
        SetOption(_nodes[1], Order, order);
        AssertUnchanged(code, reason, "scale", 4, removed.Address, "--follow", "--dry-run");
    }

    [Theory]
    [InlineData("allkeys-lru", 20, 1, "would need about 22.0 MB")]
    [InlineData("noeviction", 23, 1, "would need about 22.0 MB")]
    [InlineData("noeviction", 20, 1, "would need about 22.0 MB", "--allow-eviction")]
    [InlineData("allkeys-lru", 20, 0, "Would be done: Spread", "--allow-eviction")]
    [InlineData("noeviction", 24, 0, "Would be done: Spread")]
    [InlineData("noeviction", 0, 0, "Would be done: Spread")]
    public void Slots_move_only_if_their_keys_fit(string policy, int megabytes, int code, string reason, params string[] options)
    {
        SetMemory(policy, megabytes, 12288, 14000, 16383);
        AssertUnchanged(code, reason, "shrink", 3, ["--dry-run", .. options]);
    }

    [Fact]
    public void Keys_in_one_slot_have_to_fit_into_one_shard()
    {
        SetMemory("allkeys-lru", 30, 14000);
        AssertUnchanged(1, "would need about 32.0 MB", "shrink", 3);
    }

    [Theory]
    [InlineData("scale", 4)]
    [InlineData("shrink", 3)]
    public void An_open_slot_is_closed_first(string command, int count)
    {
        _nodes[0].Slots += $" [5->-{_nodes[1].Id}]";
        _nodes[1].Slots += $" [5-<-{_nodes[0].Id}]";
        AssertUnchanged(0, "Would be done: Close the open slots 5", command, count, "--dry-run");
    }

    [Fact]
    public void A_new_shard_becomes_durable_although_most_voters_of_the_elections_are_lost()
    {
        (_nodes[2].Slots, _nodes[3].Slots) = ("8192-16383", "");
        foreach (ScriptedNode node in _nodes[..3])
            node.Replies["INFO durability"] = ScriptedCluster.Bulk("durability_mode:on\r\ndurability_state:primary\r\n");
        _nodes[3].Replies["CLUSTER INFO"] = ScriptedCluster.Bulk("cluster_state:fail\r\n");
        AssertUnchanged(0, "Would be done: Switch durability on", "scale", 4, "--dry-run");
    }

    [Fact]
    public void Scale_goes_on_when_it_has_closed_a_slot()
    {
        _nodes[0].Slots += $" [5->-{_nodes[1].Id}]";
        _nodes[0].OnChange = () => _nodes[0].Slots = "0-4095";
        (int code, string output) = ScriptedCluster.Run(["scale", "--patience", "0", .. _nodes.Select(static node => node.Address)]);
        Assert.True(code == 0, output);
        Assert.Equal(["CLUSTER SETSLOT 5 STABLE"], _nodes.SelectMany(static node => node.Changes));
    }

    [Theory]
    [InlineData('e', 1, "still counts a removed node as a voter")]
    [InlineData('d', 0, "No node has to leave")]
    public void Shrink_waits_for_the_vote_of_a_node_that_an_earlier_run_has_removed(char voter, int code, string reason)
    {
        _nodes[3].Server.Dispose();
        _nodes[1].Replies["CLUSTER INFO"] =
            ScriptedCluster.Bulk($"cluster_state:ok\r\ncluster_voters:{_nodes[0].Id},{new string(voter, 40)}\r\n");
        AssertUnchanged(code, reason, "shrink", 4);
    }

    [Theory]
    [InlineData("replication", "master_sync_read_bytes", 0, "all are in sync", 10, 20, 30)]
    [InlineData("persistence", "loading_loaded_bytes", 0, "all are in sync", 10, 20, 30)]
    [InlineData("replication", "master_sync_read_bytes", 1, "No progress", 10, 10, 30)]
    [InlineData("replication", "master_sync_read_bytes", 1, "No progress", 20, 10, 30)]
    public void Data_that_arrives_is_progress(string section, string field, int code, string reason, params int[] bytes)
    {
        ScriptedNode late = _nodes[2];
        var readings = new Queue<int>(bytes);
        late.Replies["CLUSTER INFO"] = ScriptedCluster.Bulk("cluster_state:fail\r\n");
        late.OnCommand = command =>
        {
            if (command != "INFO all" || !readings.TryDequeue(out int reading)) return;
            late.Replies[$"INFO {section}"] = ScriptedCluster.Bulk($"{field}:{reading}\r\n");
            if (readings.Count == 0) late.Replies["CLUSTER INFO"] = ScriptedCluster.Bulk("cluster_state:ok\r\n");
        };
        AssertUnchanged(code, reason, "scale", 4);
    }

    [Fact]
    public void A_node_of_another_cluster_is_not_reset()
    {
        ScriptedNode stranger = new('e', ""), other = new('f', "0-16383");
        using var foreign = new ScriptedCluster(stranger, other);
        AssertUnchanged(1, "is in another cluster", "scale", 4, stranger.Address);
        Assert.Empty(stranger.Changes);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_replaced_node_is_recognized_by_its_address_or_by_having_lost_it(bool isKnownToOne)
    {
        string former = new('e', 40);
        foreach (ScriptedNode me in _nodes)
        {
            me.Replies["CLUSTER NODES"] = ScriptedCluster.Bulk(string.Concat(_nodes.Select(node =>
                $"{node.Id} {node.Address}@1 {(node == me ? "myself," : "")}master - 0 0 1 connected {node.Slots}\n"))
                + $"{former} {(isKnownToOne && me == _nodes[3] ? $"{_nodes[0].Address}@1 " : ":0@0 noaddr,")}"
                + "master,fail - 0 0 1 disconnected\n");
        }

        AssertUnchanged(0, $"Would be done: Remove the former node {(isKnownToOne ? _nodes[0].Address : former)}", "scale", 4, "--dry-run");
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
        Assert.Equal(isIt, views[0].IsAt($"{host}:6379"));
        Assert.False(views[0].IsAt($"{host}:6380"));
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData("-BUSY Redis is busy running a script.\r\n", null)]
    [InlineData("-ERR unknown command 'CONFIG'\r\n", 1)]
    [InlineData("*0\r\n", 1)]
    public void A_missing_answer_is_not_taken_for_one_database(string? reply, int? count)
    {
        using var server = new ScriptedServer(_ => reply);
        using ClusterNode node = ClusterNode.Connect(new Endpoint("127.0.0.1", server.Port), ClusterLog.Quiet(), Credentials.None)!;
        Assert.Equal(count, node.Databases());
        Assert.Equal(count is not null, node.InEachDatabase(static _ => true));
    }

    [Theory]
    [InlineData("CONFIG GET cluster-machine")]
    [InlineData("CONFIG GET cluster-scale-order")]
    [InlineData("INFO durability")]
    public void A_round_with_a_missing_answer_decides_nothing(string command)
    {
        _nodes[2].Replies[command] = "-BUSY Redis is busy running a script.\r\n";
        AssertUnchanged(1, $"No progress for 0 s: {_nodes[2].Address}", "shrink", 3, "--dry-run");
    }

    [Theory]
    [InlineData(0, 1, "does not respond, and an update could stop the rest of its shard")]
    [InlineData(2, 1, "does not respond, and an update could stop the rest of its shard")]
    [InlineData(3, 0, "No node has to leave")]
    public void An_update_waits_for_all_members_but_the_one_that_it_replaces_first(int stopped, int code, string reason)
    {
        _nodes[stopped].Server.Dispose();
        AssertUnchanged(code, reason, "shrink", 4, "--before-update");
    }

    [Fact]
    public void An_update_waits_for_a_member_that_does_not_serve()
    {
        _nodes[1].Replies["CLUSTER INFO"] = ScriptedCluster.Bulk("cluster_state:fail\r\n");
        AssertUnchanged(1, "serves no clients", "shrink", 4, "--before-update");
    }

    [Theory]
    [InlineData(34, 1, "has not run for 35 s yet", "scale", 4)]
    [InlineData(34, 1, "has not run for 35 s yet", "shrink", 3)]
    [InlineData(34, 1, "has not run for 35 s yet", "shrink", 4, "--before-update")]
    [InlineData(35, 0, "all are in sync", "scale", 4)]
    [InlineData(35, 0, "No node has to leave", "shrink", 4, "--before-update")]
    public void A_node_that_has_just_started_is_waited_for(int uptime, int code, string reason, string command, int count,
        params string[] options)
    {
        foreach (ScriptedNode node in _nodes)
            node.Replies["INFO server"] = ScriptedCluster.Bulk($"uptime_in_seconds:{(node == _nodes[1] ? uptime : 99)}\r\n");
        AssertUnchanged(code, reason, command, count, ["--uptime", "35", .. options]);
    }

    [Theory]
    [InlineData(null, 0, "No cluster was found")]
    [InlineData("4", 0, "No cluster was found")]
    [InlineData("6", 1, "Could not connect")]
    public void Nodes_that_do_not_run_can_be_updated_but_not_taken_away(string? formerCount, int expected, string reason)
    {
        _cluster.Dispose();
        string[] arguments = ["shrink", "--before-update", "--patience", "0", .. _nodes.Select(static node => node.Address)];
        (int code, string output) =
            ScriptedCluster.Run(TribArguments.Parse(arguments, name => name == "HEXAD_FORMER_NODES" ? formerCount : null, out _)!);
        Assert.True(code == expected, output);
        Assert.Contains(reason, output, StringComparison.Ordinal);
    }

    [Fact]
    public void Nodes_that_refuse_the_login_are_not_taken_for_absent()
    {
        foreach (ScriptedNode node in _nodes) node.Replies["INFO cluster"] = "-NOAUTH Authentication required.\r\n";
        AssertUnchanged(1, "NOAUTH", "shrink", 4, "--before-update");
    }

    [Fact]
    public void Reshape_takes_back_a_node_that_an_earlier_run_has_removed()
    {
        ScriptedNode removed = new('e', "");
        using var alone = new ScriptedCluster(removed);
        AssertUnchanged(0, "No node has to leave", "shrink", 4, removed.Address, "--before-update", "--dry-run");
        AssertUnchanged(0, "Would be done: Join", "shrink", 4, removed.Address, "--before-update", "--reshape", "--dry-run");
    }

    private static void SetOption(ScriptedNode node, string name, string value) =>
        node.Replies[$"CONFIG GET {name}"] = $"*2\r\n{ScriptedCluster.Bulk(name)}{ScriptedCluster.Bulk(value)}";

    /// <summary>Each node uses 17 MB, of which its keys have 15. Those of the last node are in these slots, in equal parts.</summary>
    private void SetMemory(string policy, int megabytes, params int[] slots)
    {
        foreach (ScriptedNode node in _nodes)
        {
            node.Replies["INFO memory"] = ScriptedCluster.Bulk($"used_memory:{17 << 20}\r\nused_memory_dataset:{15 << 20}\r\n"
                + $"maxmemory:{megabytes << 20}\r\nmaxmemory_policy:{policy}\r\n");
        }

        foreach (int slot in slots) _nodes[3].Keys[slot] = ["key"];
        _nodes[3].Replies["MEMORY USAGE key"] = ":1000\r\n";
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

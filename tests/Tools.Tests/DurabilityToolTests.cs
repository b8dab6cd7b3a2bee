using System;
using System.Linq;
using Hexad.Control;
using Hexad.Core;
using Xunit;
using static Hexad.Tools.Tests.ScriptedCluster;

namespace Hexad.Tools.Tests;

/// <summary>The command <c>durability</c>, and what <c>check</c> and <c>doctor</c> say about durable shards.</summary>
public sealed class DurabilityToolTests : IDisposable
{
    private const string On = "CLUSTER DURABILITY ON", Off = "CLUSTER DURABILITY OFF";
    private readonly ScriptedNode _a = new('a', "0-8191"), _b = new('b', "8192-16383"), _replica;
    private readonly ScriptedCluster _cluster;

    public DurabilityToolTests()
    {
        _replica = new ScriptedNode('c', "") { Primary = _a };
        _cluster = new ScriptedCluster(_a, _b, _replica);
        foreach (ScriptedNode node in (ScriptedNode[])[_a, _b, _replica])
        {
            node.Replies["TIME"] = ArrayOf("1", "0");
            Says(node, "mode:off");
        }
    }

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Only_the_primaries_that_are_left_are_switched()
    {
        Leads(_a);
        Assert.Equal(0, Run("durability", _b.Address, "on").Code);
        Assert.Equal(0, Run("durability", _b.Address, "OFF").Code);
        Assert.Equal([Off], Switches(_a));
        Assert.Equal([On], Switches(_b));
        Assert.Empty(Switches(_replica));
    }

    [Theory]
    [InlineData("doctor")]
    [InlineData("recover", "--patience", "0")]
    public void A_node_that_replies_BUSY_is_not_taken_for_one_that_is_down_or_has_another_password(params string[] command)
    {
        _b.Replies["CLUSTER NODES"] = "-BUSY Redis is busy running a script.\r\n";
        (int code, string output) = Run([.. command, _a.Address]);
        Assert.True(code == 1 && output.Contains($"Node {_b.Address} runs a long script.", StringComparison.Ordinal), output);
        Assert.DoesNotMatch("requirepass|do not respond|del-node", output);
    }

    [Fact]
    public void No_slot_moves_while_a_node_has_not_said_which_server_it_is()
    {
        _b.Replies["INFO server"] = "-BUSY Redis is busy running a script.\r\n";
        (int code, string output) = Run("reshard", "--from", _a.Id, "--to", _b.Id, "--slots", "1", "--yes", _a.Address);
        Assert.True(code == 1 && output.Contains($"Node {_b.Address} runs a long script.", StringComparison.Ordinal), output);
        Assert.Empty(_a.Changes);
    }

    [Fact]
    public void A_dry_run_shows_the_shards_and_switches_none()
    {
        (int code, string output) = Run("durability", "--dry-run", _a.Address, "on");
        Assert.Equal(0, code);
        Assert.Contains($"2. Switch durability on for the shard of {_b.Address}", output, StringComparison.Ordinal);
        Assert.Empty(Switches(_a));
    }

    [Fact]
    public void A_node_without_durable_shards_is_named_before_anything_changes()
    {
        _replica.Replies["INFO durability"] = Bulk("");
        (int code, string output) = Run("durability", _a.Address, "on");
        Assert.Equal(1, code);
        Assert.Contains($"without durable shards: {_replica.Address}. Nothing was changed.", output, StringComparison.Ordinal);
        Assert.Empty(Switches(_a));
    }

    [Fact]
    public void No_shard_is_switched_off_while_one_has_stopped()
    {
        Leads(_a);
        Says(_b, "mode:on", "state:stopped");
        (int code, string output) = Run("durability", _a.Address, "off");
        Assert.Equal(1, code);
        Assert.Contains($"The shard of {_b.Address} does not serve (stopped)", output, StringComparison.Ordinal);
        Assert.Empty(Switches(_a));
    }

    [Fact]
    public void Switching_off_ends_when_the_replicas_have_left_their_shards_too()
    {
        int questions = 0;
        Leads(_a);
        Says(_replica, "mode:on", "state:in-sync");
        _replica.OnCommand = _ => Says(_replica, Switches(_a).Length > 0 && ++questions >= 3 ? "mode:off" : "mode:on");
        Assert.Equal(0, Run("durability", _a.Address, "off").Code);
        Assert.Equal(3, questions);
    }

    [Fact]
    public void Another_server_is_not_added_to_a_durable_shard_and_is_named_if_it_is_there()
    {
        Leads(_a);
        var added = new ScriptedNode('d', "");
        using var alone = new ScriptedCluster(added);
        (int code, string output) = Run("add-node", "--slave", "--master-id", _a.Id, added.Address, _a.Address);
        Assert.Equal(1, code);
        Assert.Contains($"{added.Address} is another server", output, StringComparison.Ordinal);
        Assert.Empty(added.Changes);
        _replica.Replies["INFO durability"] = Bulk("");
        Assert.Contains($"Replica {_replica.Address} cannot be a member", Run("doctor", _a.Address).Output, StringComparison.Ordinal);
    }

    [Fact]
    public void Two_nodes_are_too_few()
    {
        ScriptedNode first = new('d', "0-8191"), second = new('e', "8192-16383");
        using var pair = new ScriptedCluster(first, second);
        Says(first, "mode:off");
        Says(second, "mode:off");
        (int code, string output) = Run("durability", first.Address, "on");
        Assert.Equal(1, code);
        Assert.Contains("Durable shards need 3 nodes or more", output, StringComparison.Ordinal);
    }

    [Fact]
    public void The_reason_of_a_primary_that_refuses_is_shown()
    {
        _a.Replies[On] = "-ERR A replica is not connected\r\n";
        (int code, string output) = Run("durability", _a.Address, "on");
        Assert.Equal(1, code);
        Assert.Contains($"Node {_a.Address}: ERR A replica is not connected", output, StringComparison.Ordinal);
        Assert.Empty(Switches(_b));
    }

    [Fact]
    public void Another_word_than_on_or_off_is_refused() =>
        Assert.Equal((1, "[ERR] Durability is switched on or off, not 'yes'.\n"), Run("durability", _a.Address, "yes"));

    [Fact]
    public void Check_shows_each_shard_and_passes_with_a_warning_about_a_single_copy()
    {
        Leads(_a, $"in_sync:{_a.Id},{_replica.Id}", "commit_lag_bytes:31", "commit_lag_ms:2");
        Leads(_b, $"in_sync:{_b.Id}", "warnings:one-copy", "life_stored:1");
        Says(_replica, "mode:on", "state:in-sync", $"shard:{_a.Id}", "term:4");
        (int code, string output) = Run("check", _replica.Address);
        Assert.Equal(0, code);
        Assert.Contains($"{_a.Address} (primary) -> term 4 | in sync: {_a.Address}, {_replica.Address} | voters: {_a.Address}, "
            + $"{_b.Address}, {_replica.Address} | commit lag: 31 bytes, 2 ms\n", output, StringComparison.Ordinal);
        Assert.Contains($"[WARNING] Only one node has the data of these shards: {_b.Address}.", output, StringComparison.Ordinal);
        Assert.Contains($"The shards of {_a.Address} do not sync every write", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("check")]
    [InlineData("doctor")]
    [InlineData("fix")]
    public void A_stopped_shard_is_a_fault_with_the_awaited_node_and_the_command_that_finds_a_way_out(string command)
    {
        Leads(_a, "data_term:3", "data_offset:900");
        Leads(_b, "data_term:9");
        Says(_replica, "mode:on", "state:stopped", $"shard:{_a.Id}", "term:5", $"waits_for:{_a.Id}",
            $"stop_reason:Only {_a.Id} is in sync", "data_term:4", "data_offset:10");
        (int code, string output) = Run(command, _b.Address);
        Assert.Equal(1, code);
        foreach (string part in (string[])[$"The shard of {_replica.Address} has stopped.", $"Only {_a.Address} is in sync.",
            $"Start {_a.Address}. If that is impossible: ", $"--cluster recover {_b.Address}"])
            Assert.Contains(part, output, StringComparison.Ordinal);
        Assert.DoesNotContain("TAKEOVER", output, StringComparison.Ordinal);
    }

    [Fact]
    public void Check_ends_with_a_shard_of_which_no_member_responds()
    {
        Leads(_a);
        _b.Server.Dispose();
        (int code, string output) = Run("check", _a.Address);
        Assert.Equal(1, code);
        Assert.Matches($@"\[ERR\] No member of the shard of {_b.Address} responds.*8192-16383.*--cluster recover {_a.Address}\n$", output);
    }

    [Theory]
    [InlineData("check", "storage_error:the disk is full", "cannot store: the disk is full. As a replica")]
    [InlineData("doctor", "storage_error:the disk is full", "cannot store: the disk is full.")]
    [InlineData("check", "data_incomplete:1", "lacks commands of its append-only file")]
    [InlineData("doctor", "data_incomplete:1", "lacks commands of its append-only file")]
    public void A_member_that_cannot_store_or_whose_replay_has_failed_is_a_fault(string command, string field, string expected)
    {
        Leads(_a);
        Leads(_b);
        Says(_replica, "mode:on", "state:in-sync", $"shard:{_a.Id}", "term:4", field);
        (int code, string output) = Run(command, _a.Address);
        Assert.Equal(1, code);
        Assert.Contains($"Node {_replica.Address} {expected}", output, StringComparison.Ordinal);
        // For the disk of a replica, recover has no way of its own.
        Assert.Equal(field == "data_incomplete:1", output.Contains($"--cluster recover {_a.Address}", StringComparison.Ordinal));
    }

    [Fact]
    public void Doctor_names_few_machines_missing_persistence_and_shards_that_were_left_out()
    {
        Leads(_a, "warnings:few-machines,no-persistence,no-majority");
        Says(_replica, "mode:on", "state:syncing", $"shard:{_a.Id}", "term:4");
        string output = Run("doctor", _a.Address).Output;
        foreach (string part in (string[])[$"would stop the shard of {_a.Address}.", $"The shards of {_a.Address} save nothing",
            $"Most voters of the shards of {_a.Address} do not answer.",
            $"not durable, unlike the others: {_b.Address}.", $"Replica {_replica.Address} is not in the in-sync set"])
            Assert.Contains(part, output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_new_cluster_is_laid_out_by_the_names_of_machines()
    {
        PlannedNode[] nodes = [.. Enumerable.Range(0, 6).Select(static i => new PlannedNode($"{i}", "nat", i) { Machine = $"m{i / 2}" })];
        CreationPlan plan = CreationPlan.Make(nodes, replicas: 1);
        Assert.Equal(["m0", "m1", "m2"], plan.Masters.Select(static node => node.Machine));
        Assert.DoesNotContain(nodes, static node => node.Machine == node.Master?.Machine);
    }

    private static string ArrayOf(params string[] items) => $"*{items.Length}\r\n{string.Concat(items.Select(Bulk))}";

    private static string[] Switches(ScriptedNode node) => [.. node.Server.Asked.Where(static asked => asked is On or Off)];

    private static void Says(ScriptedNode node, params string[] fields) =>
        node.Replies["INFO durability"] = Bulk(string.Concat(fields.Select(static field => $"durability_{field}\r\n")));

    private void Leads(ScriptedNode node, params string[] fields) =>
        Says(node, ["mode:on", "state:primary", $"shard:{node.Id}", "term:4", $"voters:{_a.Id},{_b.Id},{_replica.Id}", .. fields]);
}

using System;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Core;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What the cluster tool does differently, and what it refuses, where shards are durable.</summary>
public sealed class DurableShardsTests : IDisposable
{
    private const string Status = "INFO durability";

    private readonly ScriptedNode _a = new('a', "0-8191"), _b = new('b', "8192-16382"), _c = new('c', "16383");
    private readonly ScriptedNode _replica;
    private readonly ScriptedCluster _cluster;
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-durable-").FullName;

    public DurableShardsTests()
    {
        _replica = new ScriptedNode('d', "") { Primary = _c };
        _cluster = new ScriptedCluster(_a, _b, _c, _replica);
        byte[] empty = [.. "REDIS0010"u8, 0xFF];
        string dump = Encoding.Latin1.GetString([.. empty, .. BitConverter.GetBytes(Crc64.Of(empty))]);
        foreach (ScriptedNode node in (ScriptedNode[])[_a, _b, _c, _replica])
        {
            node.Replies["INFO server"] = ScriptedCluster.Bulk("hexad_version:0.3.0\r\n");
            node.Replies["SYNC"] = $"${dump.Length}\r\n{dump}";
            Report(node, openMoves: 0, _a, _b, _c);
        }
    }

    public void Dispose()
    {
        _cluster.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public void Slots_that_could_not_be_moved_in_one_step_are_not_moved_one_by_one()
    {
        _b.OnMigration = static words => words[^1] == "ALL" ? "*0\r\n" : "-ERR Slots move only between shards of the same mode\r\n";
        AssertRefused("of the same mode", "reshard", "--from", _a.Id, "--to", _b.Id, "--slots", "1", "--yes", _a.Address);
    }

    [Fact]
    public void A_voter_is_not_removed_while_its_shard_has_no_majority_without_it()
    {
        Report(_c, openMoves: 0, _c, _replica, new ScriptedNode('e', ""));
        AssertRefused("Bring its other voters back", "del-node", _a.Address, _replica.Id);
    }

    /// <summary>The primary gives some replies that prove nothing, and then has another voter.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_removal_of_a_voter_ends_when_the_primary_has_replaced_it(bool isSilent)
    {
        Report(_c, openMoves: 0, _c, _replica, _a);
        int looks = 0;
        _c.OnCommand = command =>
        {
            if (command != "INFO all" || _c.Changes.Count == 0) return;
            if (++looks >= 3) Report(_c, openMoves: 0, _c, _b, _a);
            else if (isSilent) _c.Replies[Status] = "-BUSY Redis is busy running a script\r\n";
        };
        (int code, string output) = ScriptedCluster.Run("del-node", _a.Address, _replica.Id);
        Assert.True(code == 0, output);
        Assert.Equal(3, looks);
        Assert.EndsWith($"[OK] Node {_replica.Address} has been removed from the cluster.\n", output, StringComparison.Ordinal);
    }

    /// <summary>It has stopped, so it would never replace the voter.</summary>
    [Fact]
    public void The_removal_of_a_voter_does_not_wait_for_a_shard_whose_slots_have_been_given_to_others()
    {
        _replica.Server.Dispose();
        _c.Replies[Status] = ScriptedCluster.Bulk("durability_mode:on\r\ndurability_state:stopped\r\ndurability_shard:c\r\n"
            + $"durability_slots:\r\ndurability_slots_taken:16383\r\ndurability_voters:{_c.Id},{_replica.Id},{_a.Id}\r\n");
        (int code, string output) = ScriptedCluster.Run("del-node", _a.Address, _replica.Id);
        Assert.True(code == 0, output);
        Assert.Contains($"CLUSTER FORGET {_replica.Id}", _a.Changes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_voter_of_a_small_asynchronous_cluster_stays_until_a_removed_one_has_been_replaced(bool hasUnsettledList)
    {
        foreach (ScriptedNode node in (ScriptedNode[])[_a, _b, _c, _replica]) node.Replies.Remove(Status);
        int looks = 0;
        _a.OnCommand = command =>
        {
            if (command != "CLUSTER INFO" || _replica.Changes.Count > 0) return;
            string old = $"{_a.Id},{_replica.Id},{new string('e', 40)}\r\n", next = $"{_a.Id},{_replica.Id},{_b.Id}\r\n";
            _a.Replies[command] = ScriptedCluster.Bulk(
                "cluster_voters:" + (++looks >= 3 ? next : hasUnsettledList ? $"{next}cluster_former_voters:{old}" : old));
        };
        (int code, string output) = ScriptedCluster.Run("del-node", _a.Address, _replica.Id);
        Assert.True(code == 0, output);
        Assert.Equal(3, looks);
    }

    [Fact]
    public void The_slots_of_a_shard_are_not_given_away_while_a_member_is_left()
    {
        _c.Server.Dispose();
        AssertRefused("--cluster recover", "fix", _a.Address, "--cluster-fix-with-unreachable-masters", "--cluster-yes");
    }

    [Fact]
    public void The_slots_of_a_shard_of_which_nothing_is_left_are_taken_over()
    {
        _c.Server.Dispose();
        _replica.Server.Dispose();
        _a.Replies["CLUSTER DELSLOTS 16383"] = "-ERR Any words [durable-shard]\r\n";
        (int code, string output) = ScriptedCluster.Run("fix", _a.Address, "--cluster-fix-with-unreachable-masters", "--cluster-yes");
        Assert.True(code == 0, output);
        Assert.Equal("CLUSTER ADDSLOTSRANGE 16383 16383 TAKEOVER",
            _a.Server.Asked.Last(static asked => asked.Split(' ') is ["CLUSTER", not "INFO", ..]));
    }

    [Fact]
    public void A_backup_fails_if_a_primary_does_not_prove_that_it_has_all_writes()
    {
        _b.Replies["EXISTS 00"] = "-CLUSTERDOWN The durable shard is electing a primary\r\n";
        AssertRefused("may lack acknowledged writes", "backup", _a.Address, _folder);
        Assert.DoesNotContain("SYNC", _b.Server.Asked);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_backup_is_complete_only_if_no_move_is_open(int openMoves)
    {
        Report(_b, openMoves, _a, _b, _c);
        Assert.Equal(openMoves, ScriptedCluster.Run("backup", _a.Address, _folder).Code);
        Assert.Equal(openMoves == 0, File.Exists(Path.Combine(_folder, "nodes.json")));
    }

    private static void Report(ScriptedNode node, int openMoves, params ScriptedNode[] voters) =>
        node.Replies[Status] = ScriptedCluster.Bulk($"durability_mode:on\r\ndurability_open_moves:{openMoves}\r\n" +
            $"durability_voters:{string.Join(',', voters.Select(static voter => voter.Id))}\r\n");

    private void AssertRefused(string advice, params string[] arguments)
    {
        (int code, string output) = ScriptedCluster.Run(arguments);
        Assert.True(code == 1, output);
        Assert.Contains(advice, output, StringComparison.Ordinal);
        Assert.Empty(((ScriptedNode[])[_a, _b, _c, _replica]).SelectMany(static node => node.Changes));
    }
}

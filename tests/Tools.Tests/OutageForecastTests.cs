using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Control;
using Hexad.Core;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>
/// What the loss of a zone or a machine would stop. A shard is written as its nodes, the primary first: <c>a1,b2</c> are nodes on the
/// machines a1 and b2, in the zones a and b. The ids and ports of the nodes count from 1.
/// </summary>
public sealed partial class OutageForecastTests
{
    private List<List<(int Id, string Machine)>> _shards = [];

    [Theory]
    [InlineData("a1,b1 b1,c1 c1,a1", "")]
    [InlineData("a1,a2 b1,c1 c1,b1", "The loss of zone a would stop the shard of a1:1.")]
    [InlineData("a1,b1 a2,c1 c1,b1", "The loss of zone a would stop all shards.")]
    [InlineData("a1,b1 a2,b2 b1,a1 b2,a2", "The loss of zone a would stop all shards. The loss of zone b would stop all shards.")]
    [InlineData("a1,a2 a2,a3 a3,a3", "The loss of machine a3 would stop the shard of a3:5.")]
    [InlineData("a1,a2 a2,a3 a3,a1", "")]
    public void The_shards_that_a_loss_would_stop_are_named(string layout, string expected)
    {
        Arrange(layout);
        Assert.Equal(expected, Forecast().Findings().SingleOrDefault()?.Problem ?? "");
    }

    [Fact]
    public void One_zone_and_shards_without_replicas_get_a_note()
    {
        Arrange("a1 a2,a3 a3");
        Assert.Equal("All nodes are in zone a. Its loss would stop all shards.", Forecast().SingleZone);
        Assert.EndsWith("no replica: a1:1, a3:4.", Forecast().SingleCopies, StringComparison.Ordinal);
    }

    /// <summary>In the first, no shard of zone a has a replica in zone c, so the primary of zone b has to make room.</summary>
    [Theory]
    [InlineData("a1,b1 a2,b2 b1,c1")]
    [InlineData("a1,a2 b1,b2 c1,c2")]
    [InlineData("a1,a2 b1,c1,c2 c1,b1")]
    [InlineData("a1,a1 a2,a3 a3,a2")]
    public void The_moves_that_are_advised_mend_it(string layout)
    {
        Arrange(layout);
        Assert.True(Follow(Forecast().Findings().Single().Remedy.Text) > 0);
        Assert.Empty(Forecast().Findings());
    }

    [Fact]
    public void Any_arrangement_of_three_equal_zones_is_mended_by_one_list_of_moves()
    {
        var random = new Random(1);
        for (int round = 0; round < 300; round++)
        {
            (int shards, int size) = ((int[])[3, 5, 6, 9])[round % 4] is var count && count == 5 ? (5, 3) : (count, 2 + (round / 4 % 2));
            string[] machines = [.. Enumerable.Range(0, shards * size).Select(static i => $"{"abc"[i % 3]}{i / 3 % 2}")];
            random.Shuffle(machines);
            string layout = string.Join(' ', machines.Chunk(size).Select(static shard => string.Join(',', shard)));
            Arrange(layout);
            if (Forecast().Findings().SingleOrDefault() is { } finding) Follow(finding.Remedy.Text);
            Assert.False(Forecast().Findings().Any(), layout);
        }
    }

    [Fact]
    public void With_two_zones_a_node_is_added_and_then_takes_over()
    {
        Arrange("a1,b1 a2,b2 b1,a1");
        Match add = AddNode().Match(Forecast().Findings().Single().Remedy.Text);
        _shards.Single(shard => $"{shard[0].Id}" == add.Groups[1].Value).Add((7, "c1"));
        Assert.Equal(1, Follow(Forecast().Findings().Single().Remedy.Text));
        Assert.Empty(Forecast().Findings());
    }

    [Fact]
    public void Four_primaries_in_three_zones_need_a_fifth()
    {
        Arrange("a1,b1 a2,c1 b2,c2 c1,b1");
        Assert.Contains("Add a fifth shard", Forecast().Findings().Single().Remedy.Text, StringComparison.Ordinal);
        Arrange("a1,b1 a2,c1 b2,c2 c1,b1 b1,a1");
        Assert.Empty(Forecast().Findings());
    }

    [Fact]
    public void Nodes_without_a_zone_among_others_are_named()
    {
        Arrange("a1,b1 b1,c1 c1,-1");
        Assert.Equal("These nodes name no zone, unlike the others: -1:6.", Forecast().Findings().Single().Problem);
    }

    [Theory]
    [InlineData("aabbcc", 1)]
    [InlineData("aaaabbbbcccc", 1)]
    [InlineData("aaaabbbbcccc", 2)]
    [InlineData("aaaabbbbcccc", 3)]
    [InlineData("aaabbc", 1)]
    [InlineData("aaaaaabbbbbbcccccc", 2)]
    public void Create_spreads_each_shard_and_the_primaries_over_the_zones_in_any_order(string zones, int replicas)
    {
        var random = new Random(2);
        for (int round = 0; round < 20; round++)
        {
            PlannedNode[] nodes = [.. zones.Select(static (zone, i) => new PlannedNode($"{i}", $"{zone}{i % 2}", i) { Zone = $"{zone}" })];
            random.Shuffle(nodes);
            CreationPlan plan = CreationPlan.Make(nodes, replicas);
            Assert.All(nodes.GroupBy(static node => node.Master ?? node), static shard =>
            {
                Assert.Equal(Math.Min(3, shard.Count()), shard.DistinctBy(static node => node.Zone).Count());
                Assert.Equal(shard.Count(), shard.DistinctBy(static node => node.Machine).Count());
            });
            Assert.Equal((plan.Masters.Count + 2) / 3, plan.Masters.CountBy(static node => node.Zone).Max(static zone => zone.Value));
            Assert.All(plan.Assignments, static pair => Assert.Same(pair.Replica.Master, pair.Master));
        }
    }

    [Theory]
    [InlineData("z", "", 'b')]
    [InlineData("y", "", 'a')]
    [InlineData("x", "m", 'b')]
    public void A_new_replica_goes_to_a_shard_in_another_zone_or_else_on_another_machine(string zone, string machine, char expected)
    {
        ScriptedNode a = new('a', "0-8191"), b = new('b', "8192-16383"), added = new('c', "");
        using var cluster = new ScriptedCluster(a, b);
        using var alone = new ScriptedCluster(added);
        foreach ((ScriptedNode node, string itsZone, string itsMachine) in (ValueTuple<ScriptedNode, string, string>[])
            [(a, "z", "m"), (b, "y", "n"), (added, zone, machine)])
        {
            node.Replies["CONFIG GET availability-zone"] = $"*2\r\n$1\r\n-\r\n{ScriptedCluster.Bulk(itsZone)}";
            node.Replies["CONFIG GET cluster-machine"] = $"*2\r\n$1\r\n-\r\n{ScriptedCluster.Bulk(itsMachine)}";
        }

        Assert.Contains($"Automatically selected master {(expected == 'a' ? a : b).Address}\n",
            ScriptedCluster.Run("add-node", "--dry-run", "--slave", added.Address, a.Address).Output, StringComparison.Ordinal);
    }

    /// <summary>The other nodes are known by their addresses, so the name would count as a second machine.</summary>
    [Fact]
    public void A_host_name_that_the_user_types_is_no_machine_of_its_own()
    {
        var primary = new ScriptedNode('a', "0-16383");
        using var cluster = new ScriptedCluster(primary, new ScriptedNode('b', "") { Primary = primary });
        Assert.Contains("The loss of machine 127.0.0.1 would stop the shard of",
            ScriptedCluster.Run("check", $"localhost:{primary.Server.Port}").Output, StringComparison.Ordinal);
    }

    [GeneratedRegex(@"-p (\d+) CLUSTER (?:REPLICATE (\d+)|FAILOVER)")]
    private static partial Regex Move();

    [GeneratedRegex(@"add-node NEW-NODE \S+ --cluster-slave --cluster-master-id (\d+)")]
    private static partial Regex AddNode();

    private void Arrange(string layout)
    {
        int id = 0;
        _shards = [.. layout.Split(' ').Select(shard => shard.Split(',').Select(machine => (++id, machine)).ToList())];
    }

    /// <summary>Makes the moves of a remedy, and returns their number.</summary>
    private int Follow(string remedy)
    {
        MatchCollection moves = Move().Matches(remedy);
        foreach (Match move in moves)
        {
            List<(int Id, string Machine)> shard = _shards.Single(shard => shard.Skip(1).Any(node => $"{node.Id}" == move.Groups[1].Value));
            (int Id, string Machine) replica = shard.Single(node => $"{node.Id}" == move.Groups[1].Value);
            shard.Remove(replica);
            if (move.Groups[2].Success) _shards.Single(other => $"{other[0].Id}" == move.Groups[2].Value).Add(replica);
            else shard.Insert(0, replica);
        }

        return moves.Count;
    }

    private OutageForecast Forecast() => new(new ObservedCluster(_shards.SelectMany(static (shard, slot) => shard.Select(node =>
    {
        string role = node == shard[0] ? $"master - 0 0 1 connected {slot}" : $"slave {shard[0].Id} 0 0 1 connected";
        Assert.True(NodeView.TryParse($"{node.Id} {node.Machine}:{node.Id} {role}", out List<NodeView> views));
        string zone = node.Machine[..1].Trim('-');
        return new ObservedNode($"{node.Machine}:{node.Id}", views[0], [], "")
        {
            Location = new Location(zone, node.Machine),
            Options = new Dictionary<string, string> { ["availability-zone"] = zone },
        };
    }))), CommandText.Plain);
}

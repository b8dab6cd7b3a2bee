using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The steps of scale and shrink, carried out on a model of a cluster.</summary>
public sealed class ScalePlanTests
{
    private readonly List<ScaleNode> _nodes = [];

    /// <summary>From each shape to each other one, with the roles and the machines drawn anew each time.</summary>
    [Fact]
    public void Every_shape_leads_to_every_other_and_no_shard_with_slots_loses_a_machine_that_it_needs()
    {
        (int Shards, int Size)[] shapes = [(1, 3), (1, 5), (2, 2), (2, 3), (3, 1), (3, 2), (3, 3), (4, 2), (5, 1), (5, 2), (6, 3)];
        var random = new Random(1);
        foreach (((int, int) from, (int Shards, int Size) to) in shapes.SelectMany(from => shapes.Select(to => (from, to))))
        {
            for (int round = 0; round < 5; round++)
            {
                Arrange(from, to.Shards * to.Size, random);
                Converge(to.Shards, to.Size);
                Assert.All(_nodes, static node => Assert.True(node.Stays));
                Assert.Equal(Enumerable.Repeat(to.Size, to.Shards), _nodes.CountBy(ShardOf).Select(static shard => shard.Value));
                Assert.All(_nodes.Where(static node => node.PrimaryId is null),
                    primary => Assert.Equal(Share(to.Shards), primary.SlotCount));
            }
        }
    }

    [Fact]
    public void The_preferred_replica_replaces_a_primary_that_leaves()
    {
        ScaleNode Replica(string id, int priority) => new(id, id, "a", 0, Stays: true) { Priority = priority };
        ScaleNode[] nodes = [new("a", "a", null, 16384, Stays: false), Replica("b", int.MaxValue), Replica("c", 100), Replica("d", 10)];
        Assert.Equal(new ScaleStep(ScaleAction.Promote, nodes[3]), new ScalePlan(nodes, 1).Next());
    }

    [Fact]
    public void Three_shards_on_three_machines_end_apart_and_with_a_primary_on_each_machine()
    {
        var random = new Random(2);
        for (int round = 0; round < 200; round++)
        {
            Arrange((3, 2), 6, random);
            Converge(3, 2);
            Assert.All(_nodes.GroupBy(ShardOf), static shard => Assert.Equal(2, shard.DistinctBy(static node => node.Machine).Count()));
            Assert.Equal(3, _nodes.Where(static node => node.PrimaryId is null).DistinctBy(static node => node.Machine).Count());
        }
    }

    [Theory]
    [InlineData(3, 2, 6, 2)]
    [InlineData(3, 2, 3, 3)]
    [InlineData(4, 3, 4, 3)]
    [InlineData(6, 3, 3, 2)]
    public void Shards_and_primaries_end_spread_over_three_zones_of_two_machines(int fromShards, int fromSize, int shards, int size)
    {
        var random = new Random(3);
        for (int round = 0; round < 40; round++)
        {
            Arrange((fromShards, fromSize), shards * size, random, zones: true);
            Converge(shards, size);
            Assert.All(_nodes.GroupBy(ShardOf), shard => Assert.Equal(size, shard.DistinctBy(static node => node.Zone).Count()));
            Assert.All(_nodes.Where(static node => node.PrimaryId is null).CountBy(static node => node.Zone),
                zone => Assert.InRange(zone.Value, 1, (shards + 2) / 3));
        }
    }

    [Fact]
    public void The_shard_that_goes_is_the_one_with_the_fewest_nodes_that_stay()
    {
        ScaleNode[] nodes =
        [
            new("a", "1", null, 8192, Stays: false), new("b", "2", "a", 0, Stays: true), new("c", "3", "a", 0, Stays: true),
            new("d", "1", null, 8192, Stays: true), new("e", "2", "d", 0, Stays: false), new("f", "3", "d", 0, Stays: false),
        ];
        Assert.Equal("a", Assert.Single(new ScalePlan(nodes, 1).Primaries).Id);
    }

    private static string ShardOf(ScaleNode node) => node.PrimaryId ?? node.Id;

    private static int Share(int shards) => Layout.SlotCount / shards;

    private void Arrange((int Shards, int Size) shape, int staying, Random random, bool zones = false)
    {
        int count = shape.Shards * shape.Size;
        int[] order = [.. Enumerable.Range(0, count)];
        random.Shuffle(order);
        _nodes.Clear();
        for (int node = 0; node < Math.Max(count, staying); node++)
        {
            int place = Array.IndexOf(order, node);
            string? primary = place < shape.Shards ? null : $"{order[place % shape.Shards]}";
            int slots = place >= 0 && primary is null ? Share(shape.Shards) : 0;
            _nodes.Add(new ScaleNode($"{node}", $"{node % (zones ? 6 : 3)}", primary, slots, node < staying)
            {
                Zone = zones ? $"{node % 3}" : "",
            });
        }
    }

    private void Converge(int shards, int size)
    {
        for (int steps = 0; new ScalePlan(_nodes, shards) is var plan && plan.Next() is { } step; steps++)
        {
            Assert.True(steps < 100, "The steps go round in circles");
            if (step.Node is not { } node)
            {
                Change(other => other with { SlotCount = plan.Primaries.Contains(other) ? Share(shards) : 0 });
                continue;
            }

            ScaleNode primary = _nodes.Single(other => other.Id == ShardOf(node));
            if (step.Action == ScaleAction.Promote)
            {
                Change(other => other == node ? node with { PrimaryId = null, SlotCount = primary.SlotCount }
                    : ShardOf(other) == primary.Id ? other with { PrimaryId = node.Id, SlotCount = 0 } : other);
                continue;
            }

            Assert.True(node.SlotCount == 0 && !_nodes.Exists(other => other.PrimaryId == node.Id), $"{step} takes a primary away");
            ScaleNode[] left = [.. _nodes.Where(other => other != node && ShardOf(other) == primary.Id)];
            Assert.True(primary.SlotCount == 0 || (step.Action != ScaleAction.Assign
                && (left.Count(static other => other.Stays) >= size
                    || left.Any(other => node.Zone.Length > 0 ? other.Zone == node.Zone : other.Machine == node.Machine))), $"{step}");
            if (step.Action == ScaleAction.Remove) _nodes.Remove(node);
            else Change(other => other == node ? node with { PrimaryId = step.Primary?.Id } : other);
        }
    }

    private void Change(Func<ScaleNode, ScaleNode> change)
    {
        for (int i = 0; i < _nodes.Count; i++) _nodes[i] = change(_nodes[i]);
    }
}

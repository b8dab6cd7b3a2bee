using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Control;
using Hexad.Core;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The steps of scale and shrink, carried out on a model of a cluster.</summary>
public sealed class ScalePlanTests
{
    private List<Copy> _nodes = [];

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
        Copy Replica(string id, int priority) => Node(id, id, "a", 0, stays: true) with { Priority = priority };
        Copy[] nodes = [Node("a", "a", null, 16384, stays: false), Replica("b", int.MaxValue), Replica("c", 100), Replica("d", 10)];
        Assert.Equal(new Move(MoveKind.Promote, nodes[3]), new ScalePlan(nodes, 1, 3).Next());
    }

    [Fact]
    public void Three_shards_on_three_machines_end_apart_and_with_a_primary_on_each_machine()
    {
        var random = new Random(2);
        for (int round = 0; round < 200; round++)
        {
            Arrange((3, 2), 6, random);
            Converge(3, 2);
            Assert.All(_nodes.GroupBy(ShardOf), static shard =>
                Assert.Equal(2, shard.DistinctBy(static node => node.Location.Machine).Count()));
            Assert.Equal(3, _nodes.Where(static node => node.PrimaryId is null).DistinctBy(Domain).Count());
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
            Assert.All(_nodes.GroupBy(ShardOf), shard =>
                Assert.Equal(size, shard.DistinctBy(static node => node.Location.Zone).Count()));
            Assert.All(_nodes.Where(static node => node.PrimaryId is null).CountBy(static node => node.Location.Zone),
                zone => Assert.InRange(zone.Value, 1, (shards + 2) / 3));
        }
    }

    [Fact]
    public void The_shard_that_goes_is_the_one_with_the_fewest_nodes_that_stay()
    {
        Copy[] nodes =
        [
            Node("a", "1", null, 8192, stays: false), Node("b", "2", "a", 0, stays: true), Node("c", "3", "a", 0, stays: true),
            Node("d", "1", null, 8192, stays: true), Node("e", "2", "d", 0, stays: false), Node("f", "3", "d", 0, stays: false),
        ];
        Assert.Equal("a", Assert.Single(new ScalePlan(nodes, 1, 3).Primaries).Id);
    }

    [Fact]
    public void A_spare_joins_before_the_copy_that_it_replaces_leaves()
    {
        var layout = new Placement([Node("a", "1", null, 16384), Node("b", "1", "a", 0), Node("c", "2", null, 0)]);
        foreach (Move expected in (Move[])[new(MoveKind.Assign, layout.Copies[2], "a"), new(MoveKind.Detach, layout.Copies[1])])
        {
            Assert.Equal(expected, new ScalePlan(layout.Copies, 1, 2).Next());
            layout = layout.After(expected);
        }

        Assert.Null(new ScalePlan(layout.Copies, 1, 2).Next());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_spare_beside_the_copies_of_a_shard_first_frees_the_copy_of_another_shard(bool hasReplica)
    {
        var layout = new Placement([Node("a", "1", null, 8192), Node("b", "2", null, 8192), Node("c", "3", "b", 0), Node("s", "1", null, 0),
            .. hasReplica ? (Copy[])[Node("d", "1", "a", 0)] : []]);
        List<string> moves = [];
        for (; moves.Count < 9 && new ScalePlan(layout.Copies, 2, 2).Next() is { } move; layout = layout.After(move))
            moves.Add($"{move.Kind} {move.Node!.Id} {move.PrimaryId}".Trim());
        Assert.Equal("Assign s b, Reassign c a" + (hasReplica ? ", Detach d" : ""), string.Join(", ", moves));
    }

    [Fact]
    public void Of_two_primaries_on_a_machine_the_one_that_sentinels_name_stays()
    {
        var layout = new Placement([Node("a", "1", null, 8192) with { IsNamedBySentinels = true }, Node("b", "1", null, 8192),
            Node("c", "2", "a", 0), Node("d", "2", "b", 0)]);
        Assert.Equal("d", layout.Failover()!.Node!.Id);
    }

    /// <summary>Shards, machines and zones have any sizes. Some nodes leave, and some are spare.</summary>
    [Fact, Trait("length", "long")]
    public void From_ten_thousand_layouts_the_plan_ends_and_brute_force_finds_no_safer_one()
    {
        var random = new Random(4);
        HashSet<(string, bool)> outcomes = [];
        for (int round = 0; round < 10_000; round++)
        {
            (int shards, int size) = (random.Next(1, round % 10 == 0 ? 8 : 5), random.Next(2, 4));
            Draw(random, staying: (shards * size) + (round % 3 == 0 ? random.Next(1, 3) : 0));
            Converge(shards, size);
            Copy[][] result =
                [.. _nodes.Where(static node => node.SlotCount > 0).Select(p => _nodes.Where(n => n.Shard == p.Id).ToArray())];
            Assert.Equal(Enumerable.Repeat(size, shards), result.Select(static shard => shard.Length));
            if (_nodes.Count > 9) continue;
            foreach (Func<Copy, string> domain in (Func<Copy, string>[])[Domain, static node => node.Location.Machine])
            {
                bool keepsCopies = result.All(shard => shard.DistinctBy(domain).Count() > 1);
                Assert.True(keepsCopies == CanKeepCopies([.. _nodes.Select(domain)], shards, size, []), $"Copies in round {round}");
                outcomes.Add(("copies", keepsCopies));
            }

            bool keepsMajority = CanKeepMajority([], [.. _nodes.Where(static node => node.SlotCount > 0).Select(Domain)]);
            Assert.True(keepsMajority == CanKeepMajority(result, []), $"Primaries in round {round}");
            outcomes.Add(("majority", keepsMajority));
        }

        Assert.Equal(4, outcomes.Count);
    }

    // Tries all ways to make shards of nodes in these domains.
    private static bool CanKeepCopies(string[] free, int shards, int size, string[] shard) => shard.Length == size
        ? shard.Distinct().Count() > 1 && (shards == 1 || CanKeepCopies(free, shards - 1, size, []))
        : free.Index().DistinctBy(static next => next.Item)
            .Any(next => CanKeepCopies([.. free[..next.Index], .. free[(next.Index + 1)..]], shards, size, [.. shard, next.Item]));

    // Tries all choices of primaries.
    private static bool CanKeepMajority(Copy[][] shards, string[] chosen) => shards is [var first, .. var rest]
        ? first.Any(primary => CanKeepMajority(rest, [.. chosen, Domain(primary)]))
        : chosen.CountBy(static domain => domain).All(domain => 2 * domain.Value < chosen.Length);

    private static string Domain(Copy node) => node.Location.Zone.Length > 0 ? node.Location.Zone : node.Location.Machine;

    private static Copy Node(string id, string machine, string? primary, int slots, bool stays = true) =>
        new(id, new Location("", machine), primary, slots) { Stays = stays };

    private void Draw(Random random, int staying)
    {
        (int count, int machines, int zones) = (staying + random.Next(4), random.Next(2, 7), random.Next(1, 5));
        int shards = random.Next(1, (count / 2) + 1);
        int[] order = [.. Enumerable.Range(0, count)];
        random.Shuffle(order);
        _nodes = [.. order.Select((node, place) =>
        {
            int machine = random.Next(machines);
            string? primary = place < shards || random.Next(4) == 0 ? null : $"{order[random.Next(shards)]}";
            var location = new Location(zones == 1 ? "" : $"{machine % zones}", $"{machine}");
            return new Copy($"{node}", location, primary, place < shards ? Share(shards) : 0) { Stays = node < staying };
        })];
    }

    private static string ShardOf(Copy node) => node.PrimaryId ?? node.Id;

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
            var location = new Location(zones ? $"{node % 3}" : "", $"{node % (zones ? 6 : 3)}");
            _nodes.Add(new Copy($"{node}", location, primary, slots) { Stays = node < staying });
        }
    }

    private void Converge(int shards, int size)
    {
        for (int steps = 0; new ScalePlan(_nodes, shards, size) is var plan && plan.Next() is { } step; steps++)
        {
            Assert.True(steps < 100, "The steps go round in circles");
            if (step.Node is not { } node)
            {
                _nodes = _nodes.ConvertAll(other => other with { SlotCount = plan.Primaries.Contains(other) ? Share(shards) : 0 });
                continue;
            }

            Copy primary = _nodes.Single(other => other.Id == ShardOf(node));
            _nodes = [.. new Placement(_nodes).After(step).Copies];
            if (step.Kind == MoveKind.Promote) continue;

            Assert.True(node.SlotCount == 0 && !_nodes.Exists(other => other.PrimaryId == node.Id), $"{step} takes a primary away");
            Copy[] left = [.. _nodes.Where(other => other.Id != node.Id && ShardOf(other) == primary.Id)];
            Assert.True(primary.SlotCount == 0 || (step.Kind != MoveKind.Assign
                && (left.Count(static other => other.Stays) >= size
                    || left.Any(other => Domain(other) == Domain(node)))), $"{step}");
        }
    }
}

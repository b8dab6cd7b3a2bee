using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Control;
using Hexad.Core;
using Hexad.Options;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;

namespace Hexad.Simulation.Tests;

/// <summary>Whole nodes, placed and advised by the cluster tool. Machines 0 and 1 are zone a, 2 and 3 zone b, 4 and 5 zone c.</summary>
public sealed partial class ZoneTests
{
    private const long Second = 1_000_000;
    private static readonly string[] Zones = ["a", "b", "c"];

    private static readonly ClusterPlan Durable = new()
    {
        Machines = 6,
        DurableTimeoutMs = 1000,
        Log = AppendFsync.Always,
        Clients = 2,
        ClientPauseUs = 50_000,
    };

    /// <summary>The nodes are listed zone by zone, so that taking one of each machine in turn would put two primaries in zone a.</summary>
    [Fact, Trait("length", "long")]
    public void Twelve_durable_nodes_placed_by_create_go_on_without_a_loss_when_any_one_zone_is_lost()
    {
        PlannedNode[] nodes =
            [.. Enumerable.Range(0, 12).Select(static i => new PlannedNode($"{i}", $"{i / 2}", i) { Zone = Zones[i / 4] })];
        CreationPlan plan = CreationPlan.Make(nodes, replicas: 1);
        List<PlannedNode> seats = [.. plan.Masters, .. nodes.Except(plan.Masters)];
        VirtualCluster cluster = Start(Durable with
        {
            Primaries = plan.Masters.Count,
            Seating = [.. seats.Select(node => new SeatPlan(node.Port / 2, node.Zone, seats.IndexOf(node.Master ?? node)))],
        });
        LoseEachZone(cluster, followsAdvice: false);
    }

    [Theory, Trait("length", "long")]
    [InlineData(true, "zone a would stop the shard of 10.0.0.1:7000.", 0, 2, 4, 1, 3, 5)]
    [InlineData(false, "zone a would stop all shards.", 0, 1, 2, 4, 3, 5)]
    public void After_the_moves_that_check_advises_no_zone_stops_a_shard(bool isDurable, string problem, params int[] machines)
    {
        VirtualCluster cluster = Start(Durable with
        {
            DurableTimeoutMs = isDurable ? Durable.DurableTimeoutMs : null,
            Seating = [.. machines.Select(static (machine, i) => new SeatPlan(machine, Zones[machine / 2], i % 3))],
        });
        Assert.Contains(problem, Assert.Single(Forecast(cluster)).Problem, StringComparison.Ordinal);
        // A failover leaves two primaries in one zone, which matters where the primaries vote.
        LoseEachZone(cluster, followsAdvice: true);
    }

    private static void FollowAdvice(VirtualCluster cluster)
    {
        foreach (Match move in Forecast(cluster).SelectMany(static finding => Move().Matches(finding.Remedy.Text)))
        {
            NodeSeat seat = cluster.Seats.Single(seat => $"{seat.Port}" == move.Groups[1].Value);
            if (move.Value.Contains("REPLICATE", StringComparison.Ordinal)) cluster.Inspector.Durable?.Withdraws(seat.Name);
            Assert.Equal("OK", Ask(cluster, seat, move.Groups[2].Value.Split(' ')));
            Settle(cluster);
        }
    }

    [GeneratedRegex(@"-p (\d+) (CLUSTER (?:REPLICATE \w+|FAILOVER))")]
    private static partial Regex Move();

    private static VirtualCluster Start(ClusterPlan plan)
    {
        var cluster = new VirtualCluster(50, plan);
        Assert.True(cluster.Create(), string.Join("\n", cluster.Verdict.Violations));
        Settle(cluster);
        return cluster;
    }

    private static void Settle(VirtualCluster cluster)
    {
        cluster.World.RunFor(2 * Second);
        Await(cluster, () => cluster.IsConverged() && cluster.AllInSync() && cluster.Durable?.Tend() is null, 60 * Second);
    }

    /// <summary>The clients read and write all keys while the zone is still down, and their whole history is judged.</summary>
    private static void LoseEachZone(VirtualCluster cluster, bool followsAdvice)
    {
        cluster.StartClients();
        foreach (Machine[] zone in cluster.World.Machines.Take(6).Chunk(2))
        {
            if (followsAdvice) FollowAdvice(cluster);
            Assert.Empty(Forecast(cluster));
            cluster.World.RunFor(Second);
            cluster.ActiveFaults += 2;
            foreach (Machine machine in zone) machine.PowerFailure();
            Await(cluster, cluster.IsServed, 10 * Second);
            cluster.World.RunFor(Second);
            if (cluster.Plan.IsDurable) Assert.Equal(0, cluster.Judge()?.LostWrites);
            cluster.SwitchOnAll();
            cluster.ActiveFaults -= 2;
            Settle(cluster);
        }

        cluster.End();
        Assert.Empty(cluster.Verdict.Violations);
    }

    private static void Await(VirtualCluster cluster, Func<bool> holds, long withinUs) => Assert.True(
        cluster.World.Timeline.Play(() => cluster.World.Timeline.Until(holds, withinUs, VirtualCluster.LookEveryUs)),
        $"{cluster.WhyNot()}\n{string.Join("\n", cluster.Verdict.Violations)}");

    private static string Ask(VirtualCluster cluster, NodeSeat seat, params string[] words) =>
        cluster.Operator.Ask(seat.Address, words)?.Text ?? "no answer";

    private static ObservedNode Observe(VirtualCluster cluster, NodeSeat seat) =>
        ObservedNode.Of($"{seat.Address}", Ask(cluster, seat, "INFO", "durability"), Ask(cluster, seat, "CLUSTER", "NODES"))!;

    private static List<Finding> Forecast(VirtualCluster cluster) => [.. new OutageForecast(new ObservedCluster(cluster.Seats.Select(seat =>
        Observe(cluster, seat) with { Location = seat.View!.Myself.Location })), CommandText.Plain).Findings()];
}

using System;
using System.Globalization;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;

namespace Hexad.Simulation.Tests;

/// <summary>
/// Replication after a partition, on six machines: nodes 0, 1 and 2 are the primaries, 3, 4 and 5 their replicas. TCP pauses
/// for up to two minutes between two attempts on a connection that stood before, as on Linux; new ones work at once.
/// </summary>
public sealed class PartitionTests
{
    private const long Second = 1_000_000;

    private static VirtualCluster Made(ulong seed, ClusterPlan plan)
    {
        var cluster = new VirtualCluster(seed, plan with { Machines = 6 });
        cluster.World.Network.MaxRetryUs = 120 * Second;
        Assert.True(cluster.Create(), string.Join("\n", cluster.Verdict.Violations));
        return cluster;
    }

    private static string Ask(VirtualCluster cluster, int seat, params string[] words) =>
        cluster.Operator.Ask(cluster.Seats[seat].Address, words) is { } reply ? reply.Text : "no answer";

    private static long Figure(VirtualCluster cluster, int seat, string section, string name)
    {
        foreach (string line in Ask(cluster, seat, "INFO", section).Split("\r\n"))
            if (line.StartsWith(name + ":", StringComparison.Ordinal))
                return long.Parse(line[(name.Length + 1)..], CultureInfo.InvariantCulture);
        Assert.Fail($"INFO {section} has no {name}");
        return 0;
    }

    private static void Isolate(VirtualCluster cluster, int seat, int by)
    {
        Machine machine = cluster.Seats[seat].Machine;
        for (int i = 0; i < cluster.Plan.Machines; i++)
        {
            cluster.World.Network.Cut(machine, cluster.World.Machines[i], by);
            cluster.World.Network.Cut(cluster.World.Machines[i], machine, by);
        }
    }

    private static void EndsClean(VirtualCluster cluster)
    {
        cluster.End();
        Assert.Empty(cluster.Verdict.Violations);
    }

    [Theory, Trait("length", "long")]
    [InlineData(2_000, 15)]
    [InlineData(15_000, 15)]
    [InlineData(15_000, 30)]
    public void A_replica_that_was_cut_off_follows_again_within_seconds_and_can_replace_its_primary(int timeoutMs, int cutSeconds)
    {
        for (ulong seed = 30; seed < 33; seed++)
        {
            VirtualCluster cluster = Made(seed, new ClusterPlan { NodeTimeoutMs = timeoutMs });
            Isolate(cluster, 3, 1);
            for (int i = 0; i < cutSeconds; i++)
            {
                Assert.Equal("OK", Ask(cluster, 0, "SET", "JAMES", $"{i}"));
                cluster.World.RunFor(Second);
            }

            Isolate(cluster, 3, -1);
            cluster.World.RunFor(3 * Second);
            Assert.Equal("OK", Ask(cluster, 0, "SET", "JAMES", "the last"));
            cluster.World.RunFor(2 * Second);
            Isolate(cluster, 0, 1);
            Assert.True(cluster.World.RunUntil(() => cluster.Seats[3].View is { IsHealthy: true, Myself.IsPrimary: true }, 60 * Second));
            Assert.Equal("the last", Ask(cluster, 3, "GET", "JAMES"));
            EndsClean(cluster);
        }
    }

    [Fact]
    public void What_a_replica_missed_is_sent_again_although_it_is_more_than_the_backlog_is_to_keep()
    {
        VirtualCluster cluster = Made(34, new ClusterPlan { NodeTimeoutMs = 60_000, BacklogBytes = 16 * 1024 });
        long full = Figure(cluster, 0, "stats", "sync_full");
        Isolate(cluster, 3, 1);
        for (int i = 0; i < 20; i++)
        {
            Assert.Equal("OK", Ask(cluster, 0, "SET", "JAMES", new string((char)('a' + i), 50_000)));
            cluster.World.RunFor(Second / 2);
        }

        Isolate(cluster, 3, -1);
        cluster.World.RunFor(4 * Second);
        Assert.Equal(cluster.Seats[0].Replication.Offset, cluster.Seats[3].Replication.Offset);
        Assert.Equal(full, Figure(cluster, 0, "stats", "sync_full"));
        Assert.Equal(1, Figure(cluster, 0, "replication", "connected_slaves"));
        EndsClean(cluster);
    }

    [Fact]
    public void A_replica_that_was_cut_off_continues_after_a_planned_restart_of_its_primary()
    {
        VirtualCluster cluster = Made(37, new ClusterPlan { NodeTimeoutMs = 60_000 });
        Assert.Equal("OK", Ask(cluster, 0, "SET", "JAMES", "before"));
        cluster.World.RunFor(Second);
        Isolate(cluster, 3, 1);
        for (int i = 0; i < 10; i++) Assert.Equal("OK", Ask(cluster, 0, "SET", "JAMES", new string((char)('a' + i), 50_000)));
        Ask(cluster, 0, "SHUTDOWN", "SAVE", "NOW");
        Assert.True(cluster.World.RunUntil(() => !cluster.Seats[0].IsAlive, 10 * Second));
        cluster.Start(cluster.Seats[0]);
        Assert.True(cluster.World.RunUntil(() => cluster.Seats[0].View is { IsHealthy: true }, 60 * Second));
        Isolate(cluster, 3, -1);
        Assert.True(cluster.World.RunUntil(cluster.AllInSync, 60 * Second));
        Assert.Equal("OK", Ask(cluster, 0, "SET", "JAMES", "after"));
        cluster.World.RunFor(Second);
        Assert.Equal(cluster.Seats[0].Replication.Offset, cluster.Seats[3].Replication.Offset);
        Assert.Equal((0, 1), (Figure(cluster, 0, "stats", "sync_full"), Figure(cluster, 0, "stats", "sync_partial_ok")));
        EndsClean(cluster);
    }

    [Fact]
    public void WAIT_does_not_make_a_restarted_primary_look_as_if_it_had_what_only_its_replica_has()
    {
        VirtualCluster cluster = Made(38, new ClusterPlan { NodeTimeoutMs = 60_000 });
        Assert.Equal("OK", Ask(cluster, 0, "SET", "JAMES", "saved"));
        Assert.Equal("OK", Ask(cluster, 0, "SAVE"));
        Assert.Equal("OK", Ask(cluster, 0, "SET", "JAMES", "only on the replica"));
        cluster.World.RunFor(Second);
        cluster.Seats[3].Process!.Pause();
        cluster.Seats[0].Process!.Kill();
        cluster.Start(cluster.Seats[0]);
        cluster.World.RunFor(Second / 2);
        for (int i = 0; i < 10; i++) Assert.Equal("0", Ask(cluster, 0, "WAIT", "1", "1"));
        cluster.Seats[3].Process!.Resume();
        cluster.World.RunFor(10 * Second);
        Assert.True(cluster.World.RunUntil(() => cluster.IsConverged() && cluster.AllLevel(), 60 * Second), cluster.WhyNot());
        cluster.JudgeReplicas();
        Assert.Equal("only on the replica", Ask(cluster, 3, "GET", "JAMES"));
        EndsClean(cluster);
    }

    [Fact]
    public void A_replica_says_that_its_link_is_down_once_the_pings_of_its_primary_are_overdue()
    {
        VirtualCluster cluster = Made(35, new ClusterPlan { NodeTimeoutMs = 60_000 });
        for (int i = 0; i < 30; i++)
        {
            cluster.World.RunFor(Second);
            Assert.Contains("master_link_status:up", Ask(cluster, 3, "INFO", "replication"));
        }

        cluster.Seats[0].Process!.Pause();
        cluster.World.RunFor(13 * Second);
        Assert.Contains("master_link_status:down", Ask(cluster, 3, "INFO", "replication"));
        Assert.False(cluster.Seats[3].Replication.PrimaryLinkUp);
        cluster.Seats[0].Process!.Resume();
        cluster.World.RunFor(2 * Second);
        Assert.Contains("master_link_status:up", Ask(cluster, 3, "INFO", "replication"));
        EndsClean(cluster);
    }

    [Fact]
    public void A_primary_whose_writers_are_held_back_sends_no_pings_and_its_replica_still_knows_that_it_lives()
    {
        VirtualCluster cluster = Made(36, new ClusterPlan { NodeTimeoutMs = 60_000 });
        Assert.Equal("OK", Ask(cluster, 0, "CLIENT", "PAUSE", "40000", "WRITE"));
        cluster.World.RunFor(30 * Second);
        Assert.Contains("master_link_status:up", Ask(cluster, 3, "INFO", "replication"));
        Assert.Equal(cluster.Seats[0].Replication.Offset, cluster.Seats[3].Replication.Offset);
        cluster.World.RunFor(12 * Second);
        Assert.Equal("OK", Ask(cluster, 0, "SET", "JAMES", "1"));
        cluster.World.RunFor(Second);
        Assert.Equal(cluster.Seats[0].Replication.Offset, cluster.Seats[3].Replication.Offset);
        EndsClean(cluster);
    }
}

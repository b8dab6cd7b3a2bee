using System;
using System.Linq;
using Hexad.Core;
using Hexad.Histories;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;

namespace Hexad.Simulation.Tests;

/// <summary>A shard of three in which a majority commits, under the load and the checks of a schedule. Node 0 is the primary.</summary>
public sealed class MajorityLossTests
{
    private const long Second = 1_000_000;

    public static MatrixTheoryData<int, int> Pairs => new([0, 1, 2], [0, 1, 2]);

    [Theory, MemberData(nameof(Pairs))]
    public void With_a_member_behind_all_power_and_any_one_disk_can_be_lost(int lagging, int destroyed) =>
        SurviveLoss(lagging, destroyed, static seat => seat.ShouldRun = false);

    // The others have cut off zeros, so they wait for a member that loads.
    [Theory, InlineData(0), InlineData(1)]
    public void A_member_whose_disk_hangs_at_its_start_does_not_stop_the_election(int hung) =>
        SurviveLoss(lagging: 2, hung, static seat => seat.Machine.Disk.Ailments.Add(seat.Folder + "/appendonlydir/", Ailment.Stalled));

    private static void SurviveLoss(int lagging, int destroyed, Action<NodeSeat> destroy)
    {
        var plan = new ClusterPlan { Primaries = 1, DurableTimeoutMs = 2_000, ClientPauseUs = 20_000, DisksReorder = true };
        var cluster = new VirtualCluster((ulong)(1 + (3 * lagging) + destroyed), plan.WithMajority());
        try
        {
            Assert.True(cluster.Create());
            cluster.StartClients();
            cluster.World.RunFor(Second / 2);
            CutPowerWhileBehind(cluster, cluster.Seats[lagging]);

            destroy(cluster.Seats[destroyed]);
            cluster.SwitchOnAll();
            cluster.Load.Slowdown = 25;
            bool HasTwoCopies() => cluster.Seats.Exists(static seat => seat.Shards is { Leading.InSync.Length: 2 });
            Assert.True(cluster.World.RunUntil(HasTwoCopies, 30 * Second), $"{cluster.Inspector.Story}");
            Judgment? judgment = cluster.Judge();
            Assert.Empty(cluster.Verdict.Violations);
            Assert.Equal(0, judgment!.LostWrites);
        }
        finally
        {
            cluster.End();
        }
    }

    private static void CutPowerWhileBehind(VirtualCluster cluster, NodeSeat lagging)
    {
        History history = cluster.Load.Workload.History;
        long before = history.AcknowledgedWrites;
        lagging.Machine.Disk.Ailments.Add(lagging.Folder + "/", Ailment.Stalled);
        Assert.True(cluster.World.RunUntil(() => history.AcknowledgedWrites >= before + 30, 3 * Second / 2));
        Assert.True(lagging.Occupant.Member.Confirmable < cluster.Seats[0].Occupant.Committed);
        Assert.All(cluster.Seats.Select(static seat => seat.Shards!.Record!),
            static record => Assert.Equal((CommitQuorum.Majority, 3), (record.Quorum, record.InSync.Length)));
        cluster.Machines.ForEach(static machine => machine.PowerFailure());
        lagging.Machine.Disk.Ailments.Clear();
    }
}

using Hexad.Simulator.Faults;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;

namespace Hexad.Simulation.Tests;

/// <summary>Clusters whose clients run scripts that take longer than the node timeout.</summary>
public sealed class LongScriptTests
{
    private const long Second = 1_000_000;

    [Fact]
    public void Nodes_in_long_scripts_are_not_replaced_and_lose_no_write()
    {
        VirtualCluster cluster = Play(seed: 11, killsPrimary: false);
        Assert.InRange(cluster.World.Counters[Counter.ScriptPumps], 200, long.MaxValue);
        for (int i = 0; i < 3; i++) Assert.True(cluster.Seats[i].View!.Myself.IsPrimary, $"node {i} was replaced");
        End(cluster);
    }

    [Fact]
    public void A_primary_that_dies_is_replaced_while_others_run_long_scripts()
    {
        VirtualCluster cluster = Play(seed: 12, killsPrimary: true);
        Assert.True(cluster.World.RunUntil(cluster.IsServed, 30 * Second), cluster.WhyNot());
        cluster.StartMissing();
        End(cluster);
    }

    [Fact, Trait("length", "long")]
    public void The_same_seed_gives_the_same_run() =>
        Assert.Equal(Play(seed: 13, killsPrimary: true).World.Trace.Value, Play(seed: 13, killsPrimary: true).World.Trace.Value);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_can_be_paused_or_killed_in_the_middle_of_a_script(bool kills)
    {
        var cluster = new VirtualCluster(14, new ClusterPlan { NodeTimeoutMs = 15_000 });
        Assert.True(cluster.Create());
        Process process = cluster.Seats[1].Process!;
        Timeline timeline = cluster.World.Timeline;
        string? reply = null;
        cluster.Operator.Send(cluster.Seats[1].Address, heard => reply = heard?.Text ?? "closed",
            "EVAL", "for i = 1, 1000000 do end return redis.call('SET', KEYS[1], 'Adams')", "1", "JOHN");
        Assert.True(timeline.Play(async () =>
        {
            Assert.True(await timeline.Until(() => process.IsInScript, Second));
            if (kills) process.Kill();
            else process.Pause();
            await timeline.Delay(5 * Second);
            Assert.Equal(kills ? "closed" : null, reply);
            process.Resume();
            return await timeline.Until(() => reply is not null, 5 * Second);
        }));
        Assert.Equal(kills ? "closed" : "OK", reply);
        cluster.End();
        Assert.Empty(cluster.Verdict.Violations);
    }

    [Fact]
    public void A_write_gets_no_reply_if_the_lease_ends_while_its_script_serves_the_bus()
    {
        var cluster = new VirtualCluster(15, new ClusterPlan { Machines = 6, NodeTimeoutMs = 1_000 });
        Assert.True(cluster.Create());
        cluster.World.RunFor(5 * Second);
        NodeSeat primary = cluster.Seats[1];
        new NetworkFaults(cluster, cluster.World.ChanceOfFaults).Isolate(primary.Machine, CutDirection.Both, sparesClients: true);
        Assert.Null(cluster.Operator.Ask(
            primary.Address, "EVAL", "redis.call('SET', KEYS[1], 'Adams') for i = 1, 3000000 do end return 1", "1", "JOHN"));
        Assert.Single(cluster.Inspector.Owners.Promotions);
        cluster.End();
        Assert.Empty(cluster.Verdict.Violations);
    }

    private static VirtualCluster Play(ulong seed, bool killsPrimary)
    {
        var cluster = new VirtualCluster(seed,
            new ClusterPlan { NodeTimeoutMs = 1_000, ScriptSteps = 2_000_000, ClientPauseUs = 500_000 });
        Assert.True(cluster.Create(), string.Join("\n", cluster.Verdict.Violations));
        cluster.StartClients();
        cluster.World.RunFor(20 * Second);
        if (killsPrimary) cluster.Seats[1].Process!.Kill();
        cluster.World.RunFor(40 * Second);
        Assert.True(cluster.Verdict.IsClean, string.Join("\n", cluster.Verdict.Violations));
        return cluster;
    }

    private static void End(VirtualCluster cluster)
    {
        cluster.World.RunUntil(() => cluster.IsConverged() && cluster.AllInSync(), 120 * Second);
        cluster.Judge();
        cluster.End();
        Assert.Empty(cluster.Verdict.Violations);
    }
}

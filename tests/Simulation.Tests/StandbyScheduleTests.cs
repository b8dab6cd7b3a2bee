using System.Linq;
using Hexad.ChangeRules;
using Hexad.Simulator.Regions;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Simulator.Faults.FaultKind;

namespace Hexad.Simulation.Tests;

/// <summary>Two clusters in one world, with faults on each side and between them.</summary>
public sealed class StandbyScheduleTests
{
    [Theory]
    [InlineData("standby-of-two-is-promoted", 0)]
    [InlineData("single-shards-switch-and-back", 2)]
    public void A_promoted_standby_is_a_cut_of_its_source(string name, int switches)
    {
        ScheduleResult result = new Schedule(Scenarios.OfStandbys[name]).Run();
        Assert.True(result.IsClean, $"again: scripts/sim scenario {name}\n{result}");
        Assert.Equal((switches, 1), (result.Coverage[Counter.Switches], result.Coverage[Counter.ExactCuts]));
    }

    [Theory, Trait("stage", "soak")]
    [Trait("length", "long")]
    [InlineData("standby-of-five-switches", 1)]
    [InlineData("standby-goes-on-after-ten-minutes", 0)]
    public void So_it_is_with_more_shards_and_after_a_long_outage(string name, int switches) =>
        A_promoted_standby_is_a_cut_of_its_source(name, switches);

    // What release a node has is known only from its packets.
    [Fact]
    public void A_promotion_begins_a_log_although_a_node_has_not_been_heard_since_a_restart()
    {
        ClusterPlan plan = StandbyPlan.Of(1, 1, []).Cluster;
        var source = new VirtualCluster(1, plan with { LogsChanges = true });
        var standby = new VirtualCluster(source, plan);
        Assert.True(source.Create() && standby.Create());
        string? Ask(params string[] words) => standby.Operator.Ask(standby.Seats[0].Address, words)?.Text;
        Assert.Equal("OK", Ask("CLUSTER", "STANDBY", "FOLLOW", source.Seats[0].Machine.Address, $"{source.Seats[0].PrimaryPort}"));
        source.World.RunFor(2 * DurableScene.Second);

        standby.Seats.ForEach(static seat => seat.Process!.Kill());
        standby.Seats[..2].ForEach(standby.Start);
        source.World.RunFor(5 * DurableScene.Second);
        Assert.Matches(@"^\d+$", Ask("CLUSTER", "STANDBY", "PROMOTE"));
        source.World.RunFor(DurableScene.Second);

        Assert.Contains("changes_stream:", Ask("INFO", "changes"));
        source.End();
        standby.End();
        Assert.Empty(source.Verdict.Violations);
    }

    [Theory]
    [Trait("length", "long")]
    [InlineData(StandbyRule.ApplyLeast)]
    [InlineData(StandbyRule.SkipStored, Traits = ["stage", "soak"])]
    [InlineData(StandbyRule.ApplyBeforeMove, Traits = ["stage", "soak"])]
    [InlineData(StandbyRule.AwaitLastStamp, Traits = ["stage", "soak"])]
    public void A_rule_that_is_switched_off_is_found(StandbyRule rule)
    {
        Scenario scenario = rule switch
        {
            StandbyRule.ApplyLeast => StandbyPlan.Of(2, 2, [Stage.Disaster], IsolatePrimary),
            StandbyRule.AwaitLastStamp => StandbyPlan.Of(1, 1, [Stage.Switch, Stage.Switch, Stage.Disaster]),
            _ => StandbyPlan.Of(2, 2, [Stage.Following, Stage.Disaster], MigratedSlots, MigratedSlots),
        };
        Scenario? found = Enumerable.Range(1, 40).Select(seed => scenario with { Seed = (ulong)seed })
            .FirstOrDefault(each => !new Schedule(each.Without(rule)).Run().IsClean);
        Assert.NotNull(found);
        ScheduleResult withRule = new Schedule(found).Run();
        Assert.True(withRule.IsClean, $"{withRule}");
    }
}

using System.Linq;
using Hexad.ChangeRules;
using Hexad.Simulator.Regions;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;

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

    [Theory]
    [Trait("length", "long")]
    [InlineData("standby-of-five-switches", 1)]
    [InlineData("standby-goes-on-after-ten-minutes", 0)]
    public void So_it_is_with_more_shards_and_after_a_long_outage(string name, int switches) =>
        A_promoted_standby_is_a_cut_of_its_source(name, switches);

    [Theory]
    [Trait("length", "long")]
    [InlineData(StandbyRule.ApplyLeast)]
    public void A_rule_that_is_switched_off_is_found(StandbyRule rule) => Assert.Contains(
        Enumerable.Range(1, 40), seed => !new Schedule(StandbyPlan.Draw((ulong)seed).Without(rule)).Run().IsClean);
}

using System;
using System.IO;
using System.Linq;
using Hexad.Simulator;
using Hexad.Simulator.Faults;
using Hexad.Simulator.Schedules;
using Xunit;

namespace Hexad.Simulation.Tests;

/// <summary>Whole schedules, drawn and named, and what the simulator does with them.</summary>
public sealed class ScheduleTests
{
    public static TheoryData<string> Regressions => [.. Scenarios.Regressions.Keys];

    public static TheoryData<InjectedBug> Bugs =>
        [.. Enum.GetValues<InjectedBug>()[1..(int)InjectedBug.MessageBeforeCommit].Except([InjectedBug.ReadWithoutLease])];

    public static TheoryData<InjectedBug> BugsOfTransactions => [.. Enum.GetValues<InjectedBug>()[(int)InjectedBug.MessageBeforeCommit..]];

    [Fact]
    public void Drawn_schedules_find_no_violation()
    {
        for (ulong seed = 1; seed <= 3; seed++) AssertClean(Scenario.Draw(seed), $"run --seed {seed}");
    }

    [Fact, Trait("length", "long"), Trait("stage", "soak")]
    public void More_drawn_schedules_find_no_violation()
    {
        for (ulong seed = 4; seed <= 16; seed++) AssertClean(Scenario.Draw(seed), $"run --seed {seed}");
    }

    [Theory, Trait("length", "long")]
    [InlineData(false)]
    [InlineData(true)]
    public void Links_with_TLS_meet_the_bounds_of_failover_and_recovery(bool isDurable)
    {
        var plan = new ClusterPlan { UsesTls = true, BusSecret = "first secret", DurableTimeoutMs = isDurable ? 2000 : null };
        Scenario scenario = Scenario.Of(plan, [FaultKind.KillPrimary], [FaultKind.Split], [FaultKind.ChangedSecret, FaultKind.KillProcess]);
        ScheduleResult result = new Schedule(scenario).Run();
        Assert.True(result.IsClean, $"{result}");
    }

    [Theory, Trait("length", "long")]
    [MemberData(nameof(Regressions))]
    public void A_named_scenario_finds_no_violation(string name) => AssertClean(Scenarios.Regressions[name], $"scenario {name}");

    [Theory, Trait("length", "long")]
    [MemberData(nameof(Bugs))]
    public void The_scenario_of_a_bug_fails_with_it_and_not_without(InjectedBug bug)
    {
        ScheduleResult failure = new Schedule(Scenarios.OfBugs[bug].With(bug)).Run();
        Assert.False(failure.IsClean, failure.Story);
        AssertClean(failure.Scenario.With(InjectedBug.None), $"scenario {Choices.NameOf(bug)}");
    }

    [Fact, Trait("length", "long")]
    public void A_read_without_a_lease_is_found() => The_scenario_of_a_bug_fails_with_it_and_not_without(InjectedBug.ReadWithoutLease);

    [Theory, Trait("stage", "soak")]
    [Trait("length", "long")]
    [MemberData(nameof(BugsOfTransactions))]
    public void A_rule_of_transactions_that_is_switched_off_is_found(InjectedBug bug) =>
        The_scenario_of_a_bug_fails_with_it_and_not_without(bug);

    [Theory]
    [InlineData(0)]
    [InlineData(15_000_000)]
    [InlineData(uint.MaxValue)]
    [InlineData(ulong.MaxValue - 3_000)]
    public void Seeds_of_any_range_draw_every_fault_and_every_kind_of_cluster(ulong first)
    {
        Scenario[] drawn = [.. Enumerable.Range(0, 2_700).Select(i => Scenario.Draw(first + (ulong)i))];
        Assert.Empty(Enum.GetValues<FaultKind>().Except(drawn.SelectMany(static each => each.Faults).Select(static fault => fault.Kind)));
        Assert.Equal(2 * 8 * 2, drawn.Select(static each => (each.Cluster.IsSmall, each.Cluster.Promise, each.Cluster.ScriptSteps > 0))
            .Distinct().Count());
    }

    [Fact, Trait("length", "long")]
    public void Batches_wait_in_a_drawn_schedule()
    {
        // Batches wait only after slow locks, which not every schedule has.
        Scenario[] wide = [.. Enumerable.Range(1, 300).Select(static seed => Scenario.Draw((ulong)seed))
            .Where(static each => each.Cluster is { IsDurable: true, Primaries: >= 5 }).Take(4)];
        Assert.Contains(wide, static scenario =>
        {
            ScheduleResult result = new Schedule(scenario.Only(static fault => fault.Episode == 0)).Run();
            Assert.Empty(result.Violations);
            return result.Coverage[Simulator.Virtual.Counter.WaitsOfBatches] > 0;
        });
    }

    /// <summary>A takeover leaves two voters, and the durable timeout is shorter than the time between looks for a third.</summary>
    [Fact]
    public void A_node_that_was_not_asked_is_not_taken_for_silent() =>
        Assert.Empty(new Schedule(Scenario.Draw(700841, isDurable: true)).Run().Violations);

    /// <summary>The order arrives when the script has ended, and the member has only snapshots.</summary>
    [Fact, Trait("length", "long"), Trait("stage", "soak")]
    public void A_late_SHUTDOWN_NOSAVE_is_no_clean_restart() => Assert.Empty(new Schedule(
        Scenario.Draw(462, isDurable: true).WithLoads("transactions").Only(static fault => fault.Number <= 6)).Run().Violations);

    [Fact]
    public void A_scenario_replays_byte_by_byte_and_its_variants_differ()
    {
        Scenario scenario = Scenario.Draw(77).Only(static fault => fault.Episode < 3);
        ScheduleResult one = new Schedule(scenario).Run(), two = new Schedule(scenario).Run();
        Assert.Equal((one.Events, one.Trace, one.Story), (two.Events, two.Trace, two.Story));
        Assert.NotEqual(one.Trace, new Schedule(scenario with { Variant = 1 }).Run().Trace);
    }

    [Fact]
    public void The_shrinker_keeps_the_faults_that_the_same_violation_needs()
    {
        static ScheduleResult Play(Scenario scenario)
        {
            int[] numbers = [.. scenario.Faults.Select(static fault => fault.Number)];
            string? kind = !numbers.Contains(5) ? null : numbers.Contains(1) && scenario.Variant == 2 ? "wanted" : "another";
            return new ScheduleResult(scenario, kind is null ? [] : [kind], kind, new Coverage(), 0, 0, 0, "");
        }

        FaultKind[] episode = [FaultKind.Split, FaultKind.KillPrimary];
        Scenario whole = Scenario.Of(new ClusterPlan(), episode, episode, episode, episode) with { Variant = 2 };
        Assert.Equal([1, 5], new Shrinker(Play).Shrink(Play(whole)).Scenario.Faults.Select(static fault => fault.Number));
    }

    [Fact]
    public void A_failing_schedule_is_printed_as_a_story_with_the_arguments_that_play_it_again()
    {
        (int exitCode, string output) = Run("scenario", "vote-before-stored", "--bug", "vote-before-stored");
        Assert.Equal(1, exitCode);
        Assert.Matches(@"(?s), 1 of \d+ faults.* killed.*VIOLATION .* voted in epoch", output);
        string again = output.Split("again: scripts/sim ")[1].Trim();
        Assert.Contains(output.Split('\n').First(static line => line.StartsWith("VIOLATION")), Run(again.Split(' ')).Output);
    }

    // A side load adds faults with later numbers to the beginning of each episode.
    [Fact]
    public void A_result_has_every_fault_that_has_begun_whatever_its_number()
    {
        Scenario scenario = new(1, new ClusterPlan(), [new(7, 0, FaultKind.ClockDrift), new(0, 0, FaultKind.ClockDrift)]);
        Assert.Equal(scenario.Faults, new Schedule(scenario).Run().Scenario.Faults);
    }

    [Fact]
    public void A_long_run_fails_if_it_has_not_reached_everything()
    {
        Coverage coverage = new Schedule(Scenario.Of(new ClusterPlan(), [FaultKind.KillProcess])).Run().Coverage;
        Assert.Equal(1, coverage[FaultKind.KillProcess]);
        Assert.Null(ScheduleCampaign.WhyIncomplete(999, coverage));
        Assert.Contains("KillPrimary", ScheduleCampaign.WhyIncomplete(1_000, coverage));
        Assert.DoesNotContain("KillProcess", ScheduleCampaign.WhyIncomplete(1_000, coverage));
    }

    [Theory]
    [InlineData("find-bug", "no-such-bug")]
    [InlineData("scenario", "no-such-scenario")]
    [InlineData("--schedules", "-1")]
    [InlineData("--faults", "1,x")]
    public void Wrong_arguments_are_refused(string option, string value) =>
        Assert.Throws<FormatException>(() => new Choices(option, value));

    private static (int ExitCode, string Output) Run(params string[] arguments)
    {
        using var output = new StringWriter();
        return (new ScheduleCampaign(new Choices(arguments), output).Play(), output.ToString());
    }

    private static void AssertClean(Scenario scenario, string arguments)
    {
        ScheduleResult result = new Schedule(scenario).Run();
        Assert.True(result.IsClean, $"again: scripts/sim {arguments}\n{result}");
    }
}

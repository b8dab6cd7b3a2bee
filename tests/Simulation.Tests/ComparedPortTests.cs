using System;
using System.Linq;
using Hexad.Options;
using Hexad.Simulator;
using Hexad.Simulator.Faults;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Hexad.Traffic.Comparing;
using Xunit;

namespace Hexad.Simulation.Tests;

/// <summary>Schedules that end with a comparison of primary-port and one server.</summary>
public sealed class ComparedPortTests
{
    private static readonly ClusterPlan Plan =
        new() { NodeTimeoutMs = 2_000, Clients = 2, ClientPauseUs = 15_000, Log = AppendFsync.EverySecond };

    [Fact]
    public void Three_shards_are_one_server_under_all_conditions()
    {
        Coverage reached = Play(Scenario.Of(Plan, [FaultKind.KillEverything]));
        for (Counter counter = Counter.ComparedRenames; counter <= Counter.ComparedKeyMoves; counter++)
            Assert.True(reached[counter] > 0, $"{counter} was not reached");
    }

    [Theory, Trait("length", "long")]
    [InlineData(null, Traits = ["stage", "soak"])]
    [InlineData(1_000)]
    public void So_they_are_after_moves_and_failovers(int? durableTimeoutMs)
    {
        var scenario = Scenario.Of(Plan with { DurableTimeoutMs = durableTimeoutMs }, [FaultKind.MigratedSlots, FaultKind.KillPrimary]);
        for (ulong seed = 1; seed <= 5; seed++) Assert.Equal(1, Play(scenario with { Seed = seed })[FaultKind.ComparedPort]);
    }

    [Fact]
    public void Seeds_draw_every_pair_of_conditions()
    {
        Conditions[] drawn = [.. Enumerable.Range(1, 300).Select(static seed => Scenario.Draw((ulong)seed))
            .Where(static each => each.Faults[^1].Kind == FaultKind.ComparedPort).Select(static each => each.Cluster.Conditions)];
        Conditions[] single = Enum.GetValues<Conditions>()[1..^1];
        foreach (Conditions pair in single.SelectMany(one => single.Select(other => one | other)))
            Assert.Contains(drawn, each => each.HasFlag(pair));
    }

    [Fact]
    public void The_printed_arguments_keep_the_conditions()
    {
        var choices = new Choices("run", "--under", "Pauses,Skew");
        Scenario scenario = choices.ScenarioOf(5), again = new Choices(choices.ArgumentsOf(scenario).Split(' ')).ScenarioOf(5);
        Assert.Equal(Conditions.Pauses | Conditions.Skew, again.Cluster.Conditions);
        Assert.Equal(scenario.Faults, again.Faults);
        Assert.Throws<FormatException>(static () => new Choices("--under", "Rain"));
    }

    private static Coverage Play(Scenario scenario)
    {
        ScheduleResult result = new Schedule(scenario.Under(Conditions.All)).Run();
        Assert.True(result.IsClean, $"seed {scenario.Seed}: {result}");
        return result.Coverage;
    }
}

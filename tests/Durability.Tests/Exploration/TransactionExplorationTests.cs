using System;
using System.Globalization;
using Hexad.TransactionRules;
using Xunit;

namespace Hexad.Durability.Tests.Exploration;

/// <summary>HEXAD_EXPLORE=n takes n times as many random walks. <see cref="TransactionWorld"/> explains the plans.</summary>
public sealed class TransactionExplorationTests(ITestOutputHelper output)
{
    private static readonly Faults Many = new(Failovers: 2, Losses: 2, Timeouts: 3, Moves: 2, Shortages: 1, Pauses: 2);

    private static readonly long Scale =
        long.Parse(Environment.GetEnvironmentVariable("HEXAD_EXPLORE") ?? "1", CultureInfo.InvariantCulture);

    public static TheoryData<string> Rules => [.. Enum.GetNames<TransactionRule>()[1..]];

    [Theory]
    [InlineData("ww", 1, 0, 1, 0)]
    [InlineData("ww", 0, 1, 1, 1)]
    [InlineData("ww! ww?!", 0, 0, 0, 0)]
    [InlineData("ww rr", 0, 0, 1, 0)]
    [InlineData("AA BB$", 0, 0, 0, 0)]
    [InlineData("AB! wa!$", 0, 0, 0, 0)]
    [InlineData("AA~ AA~", 0, 0, 0, 0)]
    [InlineData("AA~$", 1, 1, 0, 0)]
    [InlineData("aa~ AA", 0, 0, 0, 0)]
    [InlineData("AA?] AA?!", 0, 0, 0, 0)]
    [InlineData("AA?[ AA?]", 0, 0, 0, 0)]
    public void No_state_within_small_bounds_breaks_a_promise(string plans, int failovers, int losses, int timeouts, int moves) =>
        AssertSafe(Explorer.All(new TransactionWorld(plans, new Faults(failovers, losses, timeouts, moves))), "states");

    [Theory]
    [InlineData("ww", 1, 0, 1)]
    [InlineData("ww", 0, 1, 2)]
    [InlineData("ww -w", 0, 0, 2)]
    public void No_pause_breaks_a_promise(string plans, int failovers, int timeouts, int pauses) =>
        AssertSafe(Explorer.All(new TransactionWorld(plans, new Faults(failovers, Timeouts: timeouts, Pauses: pauses))), "states");

    [Theory]
    [Trait("length", "long")]
    [InlineData("ww", 2, 1, 1, 0, Traits = ["stage", "soak"])]
    [InlineData("ww", 1, 1, 1, 1)]
    [InlineData("www", 1, 0, 1, 0, Traits = ["stage", "soak"])]
    [InlineData("ww rr", 1, 0, 0, 0)]
    [InlineData("wr? rw?", 1, 0, 0, 0, Traits = ["stage", "soak"])]
    [InlineData("ww ww!", 0, 1, 0, 1)]
    [InlineData("AA BB$", 1, 0, 0, 0, Traits = ["stage", "soak"])]
    [InlineData("AA rr", 1, 0, 0, 0, Traits = ["stage", "soak"])]
    [InlineData("AB ww!$", 0, 1, 0, 1)]
    [InlineData("AA~ -A", 1, 0, 1, 0, Traits = ["stage", "soak"])]
    [InlineData("AA~ aa~", 0, 0, 0, 1)]
    public void No_state_within_wider_bounds_breaks_a_promise(string plans, int failovers, int losses, int timeouts, int moves) =>
        No_state_within_small_bounds_breaks_a_promise(plans, failovers, losses, timeouts, moves);

    [Theory]
    [InlineData("www -ww! rrr!")]
    [InlineData("wwr?! rww?! r-r --w!")]
    [InlineData("AAB BBB$ -wa!$ rar!")]
    [InlineData("AAB~ ABB~$ aab~ -wA!")]
    [InlineData("AAB?] AAa?[ aab?] wAB!")]
    public void No_random_walk_beyond_these_bounds_breaks_a_promise(string plans) =>
        AssertSafe(Explorer.Walk(new TransactionWorld(plans, Many), 300 * Scale), "walks");

    [Theory]
    [MemberData(nameof(Rules))]
    public void Without_any_one_rule_a_promise_is_broken(string name)
    {
        TransactionRule rule = Enum.Parse<TransactionRule>(name);
        (string plans, Faults faults) = rule switch
        {
            TransactionRule.CommitFirst => ("ww", new Faults(Failovers: 1)),
            TransactionRule.OwnSlots or TransactionRule.HoldMoves => ("ww", new Faults(Moves: 1)),
            TransactionRule.AbortOnInquiry or TransactionRule.AskCoordinator => ("ww", new Faults(Timeouts: 1)),
            TransactionRule.PrepareOnce => ("ww", new Faults(Losses: 2)),
            TransactionRule.KeepDecision => ("ww", new Faults(Losses: 1, Timeouts: 1)),
            TransactionRule.CheckFirst => ("ww", new Faults(Shortages: 1)),
            TransactionRule.IntentionLocks => ("AA rr", new Faults()),
            _ => ("ww rr", new Faults(Timeouts: 1)),
        };
        Finding finding = Explorer.All(new TransactionWorld(plans, faults, rule));
        output.WriteLine(finding.ToString());
        Assert.NotNull(finding.Violation);
        AssertSafe(Explorer.All(new TransactionWorld(plans, faults)), "states with the rule");
    }

    private void AssertSafe(Finding finding, string unit)
    {
        output.WriteLine($"{finding.Count} {unit}");
        Assert.True(finding.Violation is null, $"{finding.Violation}: {finding.Trace}");
    }
}

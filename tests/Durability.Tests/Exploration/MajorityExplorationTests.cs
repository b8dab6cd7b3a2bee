using System;
using System.Linq;
using Xunit;

namespace Hexad.Durability.Tests.Exploration;

/// <summary>HEXAD_EXPLORE_MAJORITY="terms=2 writes;terms leases" visits all states within these <see cref="MajorityBounds"/>.</summary>
public sealed class MajorityExplorationTests(ITestOutputHelper output)
{
    private const string Busy = "terms=5 writes=6 changes=8 crashes=3 tears losses late=2 moves leases handovers=3";

    // Member 2 lacks a committed write, and is the second of member 1.
    private const string LaggingSecond = "0 writes, 10 syncs, 1 receives, 11 syncs, 1 stands, 2 promises";

    // Member 0 has a lease, and member 1 has claimed its record.
    private const string ClaimDuringLease = LaggingSecond + ", 1 claims, 1 stores, 2 stores";

    // Member 0 has waived its lease, has restarted, and leads again. Its waiver is still in the network.
    private const string BackAfterWaiver = "0 hands over, 0 crashes, 0 stands, 1 promises, 0 claims, 0 stores, 1 stores, "
        + "0 gets a waiver, 0 begins, 10 syncs, 1 receives, 11 syncs";

    public static TheoryData<string> SmallBounds =>
        Environment.GetEnvironmentVariable("HEXAD_EXPLORE_MAJORITY") is { } bounds ? [.. bounds.Split(';')] :
        [
            "terms writes changes", "terms writes changes all", "terms writes changes in-sync=2", "terms writes crashes leases",
            "terms writes tears losses", "terms writes witnesses=2", "terms writes members=4", "terms moves crashes",
            "terms takeovers", "terms writes late leases", "terms writes all lifts",
            "terms writes leases handovers", "terms writes leases handovers all",
            "terms writes changes floor", "terms writes changes=2 floor all in-sync=2", "terms writes crashes doubts",
        ];

    public static TheoryData<string> Rules => [.. Enum.GetValues<Rule>().Where(static rule => rule >= Rule.AllButOne)
        .Concat([Rule.WaitOld, Rule.WaitNew, Rule.StagedFirst]).Select(static rule => rule.ToString())];

    [Theory]
    [MemberData(nameof(SmallBounds))]
    public void No_state_within_small_bounds_breaks_a_promise(string bounds) =>
        AssertSafe(Explorer.All(new MajorityWorld(bounds)), "states");

    [Theory, Trait("stage", "soak")]
    [InlineData("terms=2 writes")]
    [InlineData("terms=2 writes floor all")]
    [InlineData("terms writes changes=2 floor")]
    [InlineData("terms writes takeovers")]
    [InlineData("terms writes changes lifts")]
    [InlineData("terms writes changes all lifts")]
    [InlineData("terms writes changes=2")]
    [InlineData("terms writes changes crashes leases")]
    [InlineData("terms writes changes tears")]
    [InlineData("terms writes changes losses")]
    [InlineData("terms writes changes members=4")]
    [InlineData("terms writes changes witnesses")]
    [InlineData("terms writes crashes late leases handovers")]
    [InlineData("terms writes crashes late leases handovers all")]
    [InlineData("terms writes changes leases handovers")]
    public void No_state_within_larger_bounds_breaks_a_promise(string bounds) => No_state_within_small_bounds_breaks_a_promise(bounds);

    [Theory, Trait("stage", "soak")]
    [InlineData("terms=2 writes leases handovers=2", ClaimDuringLease)]
    [InlineData("terms=2 writes crashes leases handovers=2", BackAfterWaiver)]
    [InlineData("terms=2 writes crashes leases handovers=2 all", BackAfterWaiver)]
    public void No_waiver_lets_a_third_term_begin_during_a_lease(string bounds, string start) =>
        AssertSafe(Explorer.All(Explorer.After(new MajorityWorld(bounds), start)), "states");

    [Theory, Trait("length", "long")]
    [InlineData(Busy)]
    [InlineData(Busy + " members=4 witnesses voters=3")]
    [InlineData(Busy + " takeovers voters=3")]
    [InlineData(Busy + " all lifts")]
    [InlineData("terms=5 writes=6 changes=8 crashes=3 moves floor doubts")]
    public void No_random_walk_beyond_these_bounds_breaks_a_promise(string bounds) =>
        AssertSafe(Explorer.Walk(new MajorityWorld(bounds), 1000 * ExplorationTests.Scale), "walks");

    [Theory]
    [MemberData(nameof(Rules))]
    public void Without_any_one_rule_a_promise_is_broken(string name)
    {
        Rule rule = Enum.Parse<Rule>(name);
        (string bounds, string? start) = rule switch
        {
            Rule.ThreeOrMore => ("terms writes in-sync=2", null),
            Rule.SecondsLife => ("terms writes losses", null),
            Rule.CutEnd => ("terms writes tears", null),
            Rule.SecondsLease => ("terms writes leases", null),
            Rule.SetCommits or Rule.QuorumCommits or Rule.WaitOld or Rule.WaitNew => ("terms writes changes", null),
            Rule.StagedFirst => ("terms moves", null),
            Rule.WholeClaim => ("terms=2 writes", LaggingSecond),
            Rule.MarkerCommits => ("terms=2 writes changes", LaggingSecond + ", 1 claims, 1 stores, 2 stores, 1 begins"),
            Rule.TermFirst => ("terms=2 writes", "0 writes, 1 stands, 2 promises, 1 claims, 1 stores, 2 stores, 1 begins"),
            Rule.SameTakeover => ("terms=2 takeovers", "0 takes over, 0 stores, 0 begins, 10 syncs, 0 stands, 1 promises, 1 stands"),
            Rule.UnfencedOmitsNone => ("terms writes changes all lifts", "0 lifts the fence, 0 proposes a majority"),
            Rule.RestartFence => ("terms=2 writes crashes all lifts",
                "0 lifts the fence, 1 stands, 2 promises, 1 claims, 1 stores, 2 stores, 1 begins, 1 crashes"),
            Rule.WaiverAfterBegin => ("terms=2 writes leases handovers", ClaimDuringLease + ", 1 hands over"),
            Rule.WaiverOfClaimedTerm => ("terms=2 writes crashes leases handovers", BackAfterWaiver),
            Rule.WaiverIsFinal => ("terms writes leases handovers", null),
            Rule.Floor => ("terms writes changes floor", null),
            _ => ("terms writes", null),
        };
        var world = new MajorityWorld(bounds, rule);
        Finding finding = Explorer.All(start is null ? world : Explorer.After(world, start));
        output.WriteLine(finding.ToString());
        Assert.NotNull(finding.Violation);
    }

    private void AssertSafe(Finding finding, string unit)
    {
        output.WriteLine($"{finding.Count} {unit}");
        Assert.True(finding.Violation is null, $"{finding.Violation}: {finding.Trace}");
    }
}

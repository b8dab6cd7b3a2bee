using System;
using System.Globalization;
using System.Linq;
using Xunit;

namespace Hexad.Durability.Tests.Exploration;

/// <summary>
/// HEXAD_EXPLORE=n takes n times as many random walks, and HEXAD_EXPLORE_BOUNDS=nodes,members,terms,changes,writes,restarts,late[,releases]
/// visits all states within these bounds instead of the usual ones.
/// </summary>
public sealed class ExplorationTests(ITestOutputHelper output)
{
    private static readonly Bounds Three = new(Nodes: 3, Members: 3, Terms: 5, Changes: 6, Writes: 4, Restarts: 3, Late: 4);
    private static readonly Bounds Five = new(Nodes: 5, Members: 2, Terms: 5, Changes: 8, Writes: 4, Restarts: 1, Late: 2);

    internal static readonly long Scale =
        long.Parse(Environment.GetEnvironmentVariable("HEXAD_EXPLORE") ?? "1", CultureInfo.InvariantCulture);

    public static TheoryData<string> SmallBounds => Environment.GetEnvironmentVariable("HEXAD_EXPLORE_BOUNDS") is { } bounds ? [bounds]
        : ["3,2,1,2,0,0,0", "3,2,1,0,1,1,0", "3,2,1,0,1,0,1", "3,2,1,1,0,0,0,1"];

    public static TheoryData<string> Rules =>
        [.. Enum.GetValues<Rule>().Where(static rule => rule is > Rule.None and < Rule.AllButOne).Select(static rule => rule.ToString())];

    [Theory]
    [MemberData(nameof(SmallBounds))]
    public void No_state_of_a_shard_within_small_bounds_breaks_a_promise(string bounds)
    {
        int[] n = Array.ConvertAll(bounds.Split(','), static count => int.Parse(count, CultureInfo.InvariantCulture));
        AssertSafe(Explorer.All(new ShardWorld(new Bounds(n[0], n[1], n[2], n[3], n[4], n[5], n[6], n.Length > 7 ? n[7] : 0))), "states");
    }

    [Fact, Trait("length", "long")]
    public void No_state_of_a_shard_in_two_terms_breaks_a_promise() =>
        No_state_of_a_shard_within_small_bounds_breaks_a_promise("3,2,2,0,1,0,0");

    [Fact, Trait("length", "long")]
    public void No_state_of_a_slot_move_breaks_a_promise() =>
        AssertSafe(Explorer.All(new MoveWorld(terms: 2, attempts: 2, writes: 1)), "states");

    [Fact]
    public void No_state_of_two_managers_breaks_a_promise() => AssertSafe(Explorer.All(new ManagerWorld(Scale > 1 ? 6 : 3)), "states");

    [Theory]
    [InlineData(StepCheck.CompareAndSet)]
    [InlineData(StepCheck.Confirmation)]
    [InlineData(StepCheck.SameRecord)]
    [InlineData(StepCheck.OnlySpares)]
    [InlineData(StepCheck.NoOpenMove)]
    public void Without_any_one_check_two_managers_break_a_promise(StepCheck check) =>
        Assert.NotNull(Explorer.All(new ManagerWorld(plans: 3, check)).Violation);

    [Fact, Trait("length", "long")]
    public void No_random_walk_beyond_these_bounds_breaks_a_promise()
    {
        AssertSafe(Explorer.Walk(new ShardWorld(Three), 2000 * Scale), "walks");
        AssertSafe(Explorer.Walk(new ShardWorld(Five), 2000 * Scale), "walks");
        AssertSafe(Explorer.Walk(new ShardWorld(Three with { Releases = 3 }), 300 * Scale), "walks");
        AssertSafe(Explorer.Walk(new MoveWorld(terms: 5, attempts: 5, writes: 5), 500 * Scale), "walks");
    }

    [Theory, Trait("length", "long")]
    [MemberData(nameof(Rules))]
    public void Without_any_one_rule_a_promise_is_broken(string name)
    {
        const int MaxWalks = 20_000;
        Rule rule = Enum.Parse<Rule>(name);
        Finding finding = rule switch
        {
            >= Rule.EnoughCopies => Explorer.Walk(new ShardWorld(Three with { Releases = 2, Restarts = 0 }, rule), MaxWalks),
            >= Rule.StagedFirst => Explorer.All(new MoveWorld(terms: 1, attempts: 1, writes: 1, rule)),
            Rule.OwnTermFirst => Explorer.Walk(Explorer.After(new ShardWorld(Three, rule),
                "1 stands, 0 promises, 10 saves, 0 answers, 2 promises, 12 saves, 2 answers, 1 claims, 1 restarts"), MaxWalks),
            Rule.OneVoter or Rule.ClaimFirst => Explorer.Walk(new ShardWorld(Five with { Nodes = 4, Restarts = 0 }, rule), MaxWalks),
            _ => Explorer.Walk(new ShardWorld(Three, rule), MaxWalks),
        };
        output.WriteLine(finding.ToString());
        Assert.NotNull(finding.Violation);
    }

    private void AssertSafe(Finding finding, string unit)
    {
        output.WriteLine($"{finding.Count} {unit}");
        Assert.True(finding.Violation is null, $"{finding.Violation}: {finding.Trace}");
    }
}

using System;
using System.Globalization;
using Hexad.ChangeRules;
using Xunit;

namespace Hexad.Durability.Tests.Changes;

/// <summary>HEXAD_EXPLORE=n takes n times as many random walks. <see cref="StandbyWorld"/> explains the model.</summary>
public sealed class StandbyExplorationTests(ITestOutputHelper output)
{
    private const int Steps = 800;

    private static readonly int Scale = int.Parse(Environment.GetEnvironmentVariable("HEXAD_EXPLORE") ?? "1", CultureInfo.InvariantCulture);

    public static TheoryData<string> Rules => [.. Enum.GetNames<StandbyRule>()[1..]];

    [Fact]
    public void No_random_walk_breaks_a_promise()
    {
        var counts = new StandbyCounts();
        string? broken = FirstBroken(StandbyRule.None, 100 * Scale, counts);
        output.WriteLine(counts.ToString());
        Assert.Null(broken);
        int[] each = [counts.Failovers, counts.Moves, counts.PagesWithinStamps, counts.Applied, counts.Switches, counts.Disasters];
        Assert.All([.. each, counts.ForcedPromotions],
            static count => Assert.True(count >= 20, "the walks seldom do something that they are for"));
    }

    [Theory, Trait("length", "long")]
    [MemberData(nameof(Rules))]
    public void Without_any_one_rule_a_promise_is_broken(string name)
    {
        string? broken = FirstBroken(Enum.Parse<StandbyRule>(name), 1500, new StandbyCounts());
        output.WriteLine($"{name}: {broken}");
        Assert.NotNull(broken);
    }

    private static string? FirstBroken(StandbyRule disabled, int walks, StandbyCounts counts)
    {
        for (int seed = 1; seed <= walks; seed++)
        {
            try
            {
                if (disabled != StandbyRule.EraOfForce) new StandbyWorld(seed, disabled, counts).Walk(Steps);
                if (disabled is StandbyRule.None or StandbyRule.EraOfForce)
                    new StandbyWorld(seed, disabled, counts).WalkIntoDisaster(Steps);
            }
            catch (BrokenPromiseException broken)
            {
                return $"seed {seed}: {broken.Message}";
            }
        }

        return null;
    }
}

using System;
using System.Globalization;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Core;
using Xunit;

namespace Hexad.Durability.Tests.Changes;

/// <summary>HEXAD_EXPLORE=n takes n times as many random walks. <see cref="ChangeWorld"/> explains the model.</summary>
public sealed class ChangeExplorationTests(ITestOutputHelper output)
{
    private const int Steps = 600;

    private static readonly int Scale = int.Parse(Environment.GetEnvironmentVariable("HEXAD_EXPLORE") ?? "1", CultureInfo.InvariantCulture);

    public static TheoryData<string> Rules =>
        [.. Enum.GetNames<ChangeRule>()[1..].Where(static name => name != nameof(ChangeRule.StandStill))];

    [Fact]
    public void No_random_walk_breaks_a_promise()
    {
        var counts = new WalkCounts();
        string? broken = FirstBroken(ChangeRule.None, 300 * Scale, counts);
        output.WriteLine(counts.ToString());
        Assert.Null(broken);
        int[] each =
        [
            counts.Failovers, counts.FullCopies, counts.Takeovers, counts.Moves, counts.Transactions, counts.RemovalsUnderLocks,
            counts.Copies, counts.Cuts, counts.Gaps, counts.NewEras,
        ];
        Assert.All(each, static count => Assert.True(count >= 20, "the walks seldom do something that they are for"));
    }

    [Theory, Trait("length", "long")]
    [MemberData(nameof(Rules))]
    public void Without_any_one_rule_a_promise_is_broken(string name)
    {
        string? broken = FirstBroken(Enum.Parse<ChangeRule>(name), 300, new WalkCounts());
        output.WriteLine($"{name}: {broken}");
        Assert.NotNull(broken);
    }

    // Each of 30 busy shards wants a later stamp all the time, and tells it to the next.
    [Theory]
    [InlineData(ChangeRule.None, 0, 5)]
    [InlineData(ChangeRule.StandStill, 5_000, 30_000)]
    public void Stamps_come_back_to_the_clocks_only_if_they_stand_still_before_they_are_raised(ChangeRule disabled, int minMs, int maxMs)
    {
        StampClock[] clocks = [.. Enumerable.Range(0, 30).Select(_ => new StampClock(disabled))];
        var now = new StepTime(0, 0);
        clocks[0].Hear(1_000, now);
        for (int step = 0; step < 30_000; step++)
        {
            now = new StepTime(step * 333L, step * 333L);
            long stamp = clocks[step % clocks.Length].Advance(now);
            foreach (StampClock clock in clocks) clock.Hear(stamp, now);
        }

        Assert.InRange(clocks[0].Last - now.Wall.Value, minMs, maxMs);
    }

    private static string? FirstBroken(ChangeRule disabled, int walks, WalkCounts counts)
    {
        for (int seed = 1; seed <= walks; seed++)
        {
            try
            {
                new ChangeWorld((ulong)seed, disabled, counts).Walk(Steps);
            }
            catch (BrokenPromiseException broken)
            {
                return $"seed {seed}: {broken.Message}";
            }
        }

        return null;
    }
}

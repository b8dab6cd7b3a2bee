using System;
using System.Collections.Generic;
using Hexad.Fuzz.Targets;
using Xunit;

namespace Hexad.Fuzz;

/// <summary>A short, always equal run of every target: seeds, corpus, and mutations of them from a fixed seed.</summary>
public sealed class FuzzTests
{
    public static IEnumerable<TheoryDataRow<string>> Names()
    {
        foreach (FuzzTarget target in FuzzTarget.All()) yield return new TheoryDataRow<string>(target.Name);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Whatever_the_bytes_a_reader_takes_them_or_refuses_them(string name) => Mutate(name, runs: 500);

    [Theory, Trait("length", "long")]
    [MemberData(nameof(Names))]
    public void So_it_does_with_more_mutations(string name) => Mutate(name, runs: 1_500);

    [Theory]
    [InlineData(1, 9, false)]
    [InlineData(1, 11, true)]
    [InlineData(100, 9, false)]
    [InlineData(100, 11, true)]
    public void An_input_is_slow_only_beside_what_the_machine_does_meanwhile(int slownessOfMachine, int yardsticks, bool isSlow)
    {
        double nowMs = 0;
        var slowness = new Slowness(() => nowMs, () => nowMs += 1000 * slownessOfMachine);
        string? found = slowness.Judge(() => nowMs += 1000 * slownessOfMachine * yardsticks);
        Assert.Equal(isSlow, found is not null);
    }

    [Fact]
    public void An_input_that_took_long_once_only_is_not_slow()
    {
        double nowMs = 0, tookMs = 60_000;
        var slowness = new Slowness(() => nowMs, () => nowMs += 1000);
        string? found = slowness.Judge(() =>
        {
            nowMs += tookMs;
            tookMs = 1000;
        });
        Assert.Null(found);
    }

    private static void Mutate(string name, int runs)
    {
        FuzzTarget target = Array.Find(FuzzTarget.All(), one => one.Name == name)!;
        Findings findings = new Campaign(target, seed: 20_261_122).Run(runs, TimeSpan.FromSeconds(20), minRuns: 200);
        foreach ((byte[] input, string what) in findings.Bad) Assert.Fail($"{what}\ninput: {Convert.ToBase64String(input)}");
    }
}

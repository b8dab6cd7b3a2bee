using Hexad.Processes;
using Xunit;
using Finished = Hexad.Processes.Outcome;

namespace Hexad.Histories.Tests;

/// <summary>The program behind "make life".</summary>
public sealed class LifeTests
{
    private static readonly string Life = SourceTree.PathTo("tests/tools/Life/bin/Release/net10.0/Hexad.Life");

    [Theory, Trait("length", "long")]
    [InlineData("by-hand")]
    [InlineData("managed")]
    public void The_named_lives_end_as_their_table_says(string kind)
    {
        Finished run = Run(["regressions", kind]);
        Assert.True(run.Code == 0 && run.Output.Contains(": passed"), run.ToString());
    }

    // Unlike two runs in one process, these differ in the hash codes of strings.
    [Fact, Trait("length", "long")]
    public void A_seed_tells_the_same_story_in_another_process()
    {
        string[] arguments = ["--simulated", "--managed", "--seed", "3", "--episodes", "1", "--with", "None", "--operations",
            "RestartServers", "--log"];
        string Story() => Run(arguments).Output.Split("phases of")[0];
        string first = Story();
        Assert.Contains("episode 1", first);
        Assert.Equal(first, Story());
    }

    [Fact, Trait("length", "long")]
    public void A_life_of_real_processes_breaks_no_rule()
    {
        const string Translation = "iptables -t nat -A OUTPUT -d 10.0.0.1 -j DNAT --to 10.0.0.2";
        if (NetworkNamespaces.WhyUnavailable(Translation, mapsRoot: true) is { } reason) Assert.Skip(reason);
        AssertClean("--operations", "Switch", "--with", "All", "--faults", "none");
    }

    [Theory]
    [InlineData("--lives needs a number", "--lives", "many")]
    [InlineData("--seed needs a value", "--seed")]
    [InlineData("Flood is none of Crash", "--faults", "Flood")]
    [InlineData("Weed is none of", "--plant", "Weed")]
    [InlineData("nothing is none of", "regressions", "nothing")]
    [InlineData("the simulator knows no", "sim", "--lives")]
    public void A_wrong_command_line_is_explained(string expected, params string[] arguments)
    {
        Finished run = Run(arguments);
        Assert.Equal(2, run.Code);
        Assert.Contains(expected, run.Error);
    }

    private static void AssertClean(params string[] arguments)
    {
        Finished run = Run(["--seed", "2", "--episodes", "1", "--verbose", .. arguments]);
        Assert.True(run.Code == 0 && run.Output.Contains("with 1 episodes"), run.ToString());
    }

    private static Finished Run(string[] arguments) => Shell.Run("env",
        [$"{SourceTree.BinaryVariable}={SourceTree.Hexad}", Life, .. arguments], limitMs: 1_500_000);
}

using Hexad.Processes;
using Xunit;
using Finished = Hexad.Processes.Outcome;

namespace Hexad.Histories.Tests;

/// <summary>The program behind "make life".</summary>
public sealed class LifeTests
{
    private static readonly string Life = SourceTree.PathTo("tests/tools/Life/bin/Release/net10.0/Hexad.Life");

    [Theory, Trait("length", "long")]
    [InlineData("short")]
    [InlineData("long", Traits = ["stage", "soak"])]
    public void The_named_lives_end_as_their_table_says(string table)
    {
        Finished run = Run(["regressions", table]);
        Assert.True(run.Code == 0 && run.Output.Contains(": passed"), run.ToString());
    }

    [Theory, Trait("length", "long"), Trait("stage", "soak")]
    [InlineData("--by-hand", "30")]
    [InlineData("--managed", "22")]
    public void Drawn_lives_break_no_rule(string kind, string seed)
    {
        Finished run = Run(["--simulated", kind, "--seed", seed, "--lives", "2"]);
        Assert.True(run.Code == 0 && run.Output.Contains("with 24 episodes"), run.ToString());
    }

    // Unlike two runs in one process, these differ in the hash codes of strings.
    [Fact, Trait("length", "long"), Trait("stage", "soak")]
    public void A_seed_tells_the_same_story_in_another_process()
    {
        string[] arguments = ["--simulated", "--seed", "3", "--shape", "Sharded", "--with", "None", "--play", "RestartServers+ServerHang",
            "--log"];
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
        AssertClean("--play", "Switch", "--shape", "Sharded", "--with", "All");
    }

    [Theory]
    [InlineData("--lives needs a number", "--lives", "many")]
    [InlineData("--seed needs a value", "--seed")]
    [InlineData("Flood is none of Crash", "--faults", "Flood")]
    [InlineData("Flood is none of Crash", "--play", "Reshard+Flood")]
    [InlineData("1:Resize needs a number above 1", "--play", "Reshard,1:Resize")]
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
        Finished run = Run(["--seed", "2", "--verbose", .. arguments]);
        Assert.True(run.Code == 0 && run.Output.Contains("with 1 episodes"), run.ToString());
    }

    private static Finished Run(string[] arguments) => Shell.Run("env",
        [$"{SourceTree.BinaryVariable}={SourceTree.Hexad}", Life, .. arguments], limitMs: 1_500_000);
}

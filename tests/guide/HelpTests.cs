using System;
using System.IO;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>The help of the executable, its man page in groff, and its completions in the real shells.</summary>
public sealed class HelpTests : IDisposable
{
    // Zsh gives the shell a terminal, and types each line with a tab. The function then notes what the line has become.
    private const string Typist = """
        zmodload zsh/zpty
        zpty shell "TERM=dumb $1"
        zpty -w shell "$2"'; hexad() { echo "$*" >>completed; }; PS1=rea"dy>"'
        shift 2
        for line; do
            zpty -r shell seen '*ready>*'
            zpty -w shell "hexad $line"$'\t; echo do""ne'
            zpty -r shell seen '*done*'
        done
        zpty -d shell
        cat completed
        """;

    private static readonly (string Typed, string Completed)[] Lines =
    [
        ("creat", "create"), ("create --shar", "create --sharded"),
        ("rota", "rotate"), ("help rota", "help rotate"), ("create --sing", "create --single-shard"), ("up --dur", "up --durable"),
        ("service --dir a rest", "service --dir a restart"), ("clients --plain of", "clients --plain off"),
        ("clients --plain=of", "clients --plain=off"), ("status --wait --str", "status --wait --strict"),
        ("import du", "import dump.rdb"), ("join --token-file du", "join --token-file dump.rdb"), ("backup of", "backup off"),
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-help-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("create")]
    [InlineData("up")]
    [InlineData("kubernetes-zone")]
    [InlineData("completion")]
    public void Both_ways_to_ask_give_the_same_help(string verb)
    {
        string help = Run($"\"$0\" help {verb}");
        Assert.Matches($"(?s)^Usage: hexad {verb} .*\nExamples:\n  hexad {verb} ", help);
        Assert.Equal(help, Run($"\"$0\" {verb} --help"));
    }

    [Fact]
    public void The_help_and_the_dashboard_use_the_terms_of_the_manual()
    {
        string scripts = string.Join('\n', Directory.GetFiles(SourceTree.PathTo("src/node/Web/dashboard")).SelectMany(File.ReadLines)
            .Where(static line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal)));
        string help = Shell.Run(SourceTree.Hexad, ["cli", "--cluster", "help"]).Output + Run("\"$0\" help");
        Assert.Contains("change log", help);
        Assert.All([scripts, help], static text => Assert.DoesNotMatch("(?i)log of changes|restorable until|to mend|be silent", text));
    }

    [Theory]
    [InlineData("stauts", "hexad status'?")]
    [InlineData("restart", "hexad service restart'?")]
    [InlineData("init", "hexad create'?")]
    [InlineData("init --single-shard", "hexad create'?")]
    [InlineData("down --dri a", "Did you mean '--dir'?")]
    [InlineData("redis://:password@host", "unknown program. See")]
    [InlineData("completion csh", "bash, zsh or fish")]
    public void A_mistake_gets_one_line_of_advice(string line, string advice)
    {
        Outcome outcome = Shell.Run(SourceTree.Hexad, line.Split(' '));
        Assert.Equal((1, ""), (outcome.Code, outcome.Output));
        Assert.Contains(advice, Assert.Single(outcome.Error.TrimEnd().Split('\n')));
    }

    [Theory]
    [InlineData("stauts", "hexad status'")]
    [InlineData("sentinel", "^$")]
    public void Help_for_an_unlisted_word_is_the_usage(string word, string error)
    {
        Outcome outcome = Shell.Run(SourceTree.Hexad, ["help", word]);
        Assert.Equal(0, outcome.Code);
        Assert.Contains("Usage: hexad COMMAND", outcome.Output);
        Assert.Matches(error, outcome.Error);
    }

    [Fact]
    public void The_man_page_has_each_command_of_the_help_and_no_warning()
    {
        Require("groff");
        string page = Run("\"$0\" man-page | groff -man -ww -Tascii -P-cbou");
        string[] rows = [.. Run("\"$0\" --help").Split('\n').Where(static line => line is [' ', ' ', not ' ', ..])];
        Assert.NotEmpty(rows);
        Assert.All(rows, row => Assert.Contains($"\n   hexad {row.Split(' ')[2]}", page));
        Assert.Contains("--single-shard", page);
        Assert.Contains("\nEXIT STATUS\n", page);
    }

    [Theory]
    [InlineData("bash", "--norc +o history", ". ./_hexad")]
    [InlineData("zsh", "-f", "fpath+=($PWD); autoload compinit; compinit -u -D")]
    public void A_tab_completes_verbs_options_values_and_paths(string shell, string options, string load)
    {
        Require("zsh");
        Run($"touch dump.rdb; \"$0\" completion {shell} >_hexad");
        Assert.Equal(Lines.Select(static line => line.Completed),
            Run("zsh -fc \"$@\"", [Typist, "zsh", $"{shell} {options}", load, .. Lines.Select(static line => line.Typed)]).Split('\n'));
    }

    [Fact]
    public void Fish_offers_the_same()
    {
        Require("fish");
        string offered = Run("""
            touch dump.rdb; "$0" completion fish >hexad.fish
            HOME=$PWD fish -N -c 'source hexad.fish; for line in $argv; complete -C "hexad $line"; end' "$@" | cut -f1
            """, [.. Lines.Select(static line => line.Typed)]);
        Assert.Equal(Lines.Select(static line => line.Completed.Split(' ')[^1]), offered.Split('\n'));
    }

    private static void Require(string program) =>
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", $"command -v {program}"]).Code == 0, $"There is no {program} here");

    private string Run(string commands, params string[] arguments)
    {
        Outcome outcome = Shell.Run("/bin/sh", ["-ec", $"cd '{_folder}'\n{commands}", SourceTree.Hexad, .. arguments]);
        Assert.True(outcome is { Code: 0, Error: "" }, outcome.ToString());
        return outcome.Output.TrimEnd();
    }
}

using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Machines;
using Hexad.Processes;
using Hexad.Up;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The help of the verbs, and the commands that it and the manual show.</summary>
public sealed partial class VerbHelpTests
{
    private static readonly string[] WithOwnParser =
    [
        "server", "cli", "trib", "benchmark", "check-rdb", "check-aof", "sentinel", "kubernetes-zone", "sample-config", "completion",
        "man-page", "version", "help",
    ];

    private static readonly ProgramHelp[] All =
        [.. VerbParserTests.Verbs.Select(static verb => verb.Help), UpProgram.HelpOf("up"), UpProgram.HelpOf("down"), KubernetesZone.Help];

    [Fact]
    public void Each_help_fits_a_terminal_and_loses_no_word() => Assert.All(All, static help =>
    {
        string[] parts = help.Text().Split("\nExamples:\n");
        Assert.DoesNotContain(parts[0].Split('\n'), static line => line.Length > ProgramHelp.Columns);
        Assert.DoesNotContain(parts[1].Split('\n'), static line => line.Length > 100);
        foreach (string text in help.Options.Select(static option => option.Name + option.Value + option.Help).Append(help.Summary))
            Assert.Contains(string.Concat(text.Split()), string.Concat(parts[0].Split()));
    });

    [Fact]
    public void A_summary_keeps_its_table() => Assert.Equal(
        "Usage: hexad x\n\nOne. Two.\n  a    First row.\n  bcd  Second.\nEnd.\n\nExamples:\n  hexad x a\n",
        new ProgramHelp("x", "", "One.\nTwo.\n  a     First\n        row.\n  bcd   Second.\nEnd.", [], "a").Text());

    [Fact]
    public void Each_example_is_understood() =>
        Assert.All(All.SelectMany(static help => help.Examples), static example => Assert.Equal("", Assert.Single(ErrorsIn(example))));

    [Fact]
    public void Each_command_of_the_manual_is_understood()
    {
        string[] pages = Directory.GetFiles(SourceTree.PathTo("docs"), "*.md", SearchOption.AllDirectories);
        (string Page, string Error)[] commands =
        [
            .. from page in pages.Append(SourceTree.PathTo("README.md"))
               from code in Code().Matches(File.ReadAllText(page).Replace("\\\n", "", StringComparison.Ordinal))
               from error in ErrorsIn(code.Groups["code"].Value, isInSentence: !code.Value.StartsWith("```", StringComparison.Ordinal))
               select (page, error),
        ];
        Assert.InRange(commands.Length, 300, int.MaxValue);
        string errors = string.Join('\n', commands.Where(static command => command.Error.Length > 0));
        Assert.True(errors.Length == 0, errors);
    }

    [Theory]
    [InlineData("sudo hexad stauts")]
    [InlineData("out/hexad up --durabel")]
    [InlineData("hexad service reload")]
    [InlineData("hexad join \"$(hexad token --dri a)\" --dir b")]
    [InlineData("hexad join \"$(hexad token --dir a)\" --dri b")]
    [InlineData("true && hexad scale --shards     # grows")]
    public void A_wrong_command_would_be_found(string code) => Assert.Single(ErrorsIn(code), static error => error.Length > 0);

    /// <summary>One text for each command in the code, which is empty if it is right.</summary>
    private static IEnumerable<string> ErrorsIn(string code, bool isInSentence = false) =>
        from call in Call().Matches(code)
        let words = call.Groups["word"].Captures.Select(static word => word.Value).Where(static word => word is not ['$', '(', ..])
        let error = ErrorOf(call.Groups["verb"].Value, [.. words], isInSentence)
        select error.Length == 0 ? "" : $"{call.Groups["verb"]} {string.Join(' ', words)}: {error}";

    private static string ErrorOf(string name, string[] words, bool isInSentence)
    {
        if (WithOwnParser.Contains(name)) return "";
        if (Array.Find(All, each => each.Name == name) is not { } help) return "no such verb";
        // A sentence may name an option without its value.
        if (isInSentence && help.Options.Any(option => option.Name == words.LastOrDefault() && option.Value.Length > 0))
            words = [.. words, "1"];
        if (name is "up" or "down") return string.Join(' ', UpProgram.ErrorsIn(name, words));
        if (words is ["--help"]) return "";
        MachineCommand verb = VerbParserTests.Verbs.Single(verb => verb.Name == name);
        if (VerbParserTests.Run(verb, words) is (not 0, var error)) return error;
        bool isUnknown = !verb.Argument.Any(char.IsUpper) && new VerbParser(verb).Parse(words).Arguments is [var first, ..]
            && !verb.Argument.Split('|', '[', ']', ' ').Contains(first);
        return isUnknown ? "no such argument" : "";
    }

    [GeneratedRegex(@"^```\w*\n(?<code>(?s:.*?))^```|`(?<code>[^`\n]+)`", RegexOptions.Multiline)]
    private static partial Regex Code();

    // A command ends at an operator of the shell, or at two spaces. The lookahead lets a command within another be found, too.
    [GeneratedRegex("""
        (?<=(^|[(|&;!]|\$\ |sudo|\ --\ |\b[A-Z_]+=\S+)\ *(out/|\./)?)hexad\ (?<verb>[a-z][a-z-]*)
        (?=(\ (?!\d>)(?<word>("[^"\n]*"|'[^'\n]*'|\$\([^)\n]*\)|[^\s|&;<>)\#"'\\])+))*)
        """, RegexOptions.Multiline | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Call();
}

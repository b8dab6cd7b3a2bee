using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Every <c>sh</c> or <c>console</c> block is run by a test, or follows <c>&lt;!-- not run: REASON --&gt;</c>.</summary>
public sealed partial class RecipeTests : PageScene
{
    /// <summary>scripts/run-tests runs this after all other tests of the manual.</summary>
    [Fact(Explicit = true)]
    public void A_block_of_commands_is_run_or_says_why_not()
    {
        SkipUnlessPagesCanRun();
        Assert.SkipWhen(EarlierReleases.Program(EarlierReleases.Last) is null, EarlierReleases.HowToBuild);
        HashSet<string> executed = [.. File.ReadLines(Environment.GetEnvironmentVariable(ExecutedVariable)!)];
        string[] missing = [..
            from page in Pages()
            from section in Sections(page)
            from block in RunnableBlocks(section).Index()
            where !executed.Contains(HashOf(block.Item))
            select $"{page}: block {block.Index} of \"{Heading(section)}\""];
        Assert.True(missing.Length == 0, "No test has run these to their end:\n" + string.Join('\n', missing));
    }

    /// <summary>A block without an end would not be run.</summary>
    [Fact]
    public void Every_block_is_closed() => Assert.DoesNotContain(
        Pages(), static page => Opening().Count(Read(page)) != Commands(Read(page)).Length + Sessions(Read(page)).Length);

    /// <summary>A recipe shows what a person types. Where it has to wait, the command does, as with <c>--wait</c>.</summary>
    [Fact]
    public void No_recipe_defines_a_function_or_waits_in_a_loop() => Assert.All(
        Pages().SelectMany(static page => Commands(Read(page))), static block => Assert.DoesNotMatch(FunctionOrWait(), block));

    /// <summary>The blocks of commands that give no reason why they are not run.</summary>
    internal static IEnumerable<string> RunnableBlocks(string text) => Opening().Matches(text)
        .Where(static opening => !opening.Groups["reason"].Success).Select(opening => Blocks(text[opening.Index..]).First().Text);

    private static IEnumerable<string> Pages() => Directory.GetFiles(SourceTree.PathTo("docs"), "*.md", SearchOption.AllDirectories)
        .Select(static file => Path.GetRelativePath(SourceTree.Root, file)).Append("README.md");

    [GeneratedRegex(@"(?<reason>^<!-- not run: .+ -->\n)?^```(sh|console)$", RegexOptions.Multiline)]
    private static partial Regex Opening();

    [GeneratedRegex(@"^\w+\(\) *\{|(^|;|\bdo) *(until|while|sleep) ", RegexOptions.Multiline)]
    private static partial Regex FunctionOrWait();
}

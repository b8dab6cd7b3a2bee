using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Every <c>sh</c> block of the manual is run by a test, or follows a line <c>&lt;!-- not run: REASON --&gt;</c>.</summary>
public sealed partial class RecipeTests : PageScene
{
    [Fact]
    public void A_block_of_commands_is_run_or_says_why_not()
    {
        string[] tests =
            [.. Directory.GetFiles(SourceTree.PathTo("tests/guide"), "*Tests.cs", SearchOption.AllDirectories).Select(File.ReadAllText)];
        Assert.Empty(
            from page in Pages().Except(PagesOfTheTheory())
            from section in Sections(page)
            from block in Opening().Matches(section).Index()
            where !block.Item.Groups["reason"].Success && !tests.Any(test => Plays(test, page, Heading(section), block.Index))
            select $"{page}: block {block.Index} of \"{Heading(section)}\"");
    }

    /// <summary>A block without an end would not be run.</summary>
    [Fact]
    public void Every_block_is_closed() => Assert.DoesNotContain(
        Pages(), static page => Opening().Count(Read(page)) != Commands(Read(page)).Length);

    private static IEnumerable<string> Pages() => Directory.GetFiles(SourceTree.PathTo("docs"), "*.md", SearchOption.AllDirectories)
        .Select(static file => Path.GetRelativePath(SourceTree.Root, file)).Append("README.md");

    private static IEnumerable<string> PagesOfTheTheory() => typeof(DocumentationTests)
        .GetMethod(nameof(DocumentationTests.The_commands_of_the_page_work))!.GetCustomAttributes(inherit: false)
        .OfType<InlineDataAttribute>().Select(static row => (string)row.Data[0]!);

    /// <summary>Whether a file of tests takes the commands of the whole page, of the section, or of this block.</summary>
    private static bool Plays(string test, string page, string heading, int block)
    {
        bool isItsPage = Has($"Page = \"{page}\"");
        string name = isItsPage ? "Page" : $"\"{page}\"";
        return Has($"Commands(Read({name}))") || Has($"Sections({name})") || Has($"Commands(Section({name}, \"{heading}\"))")
            || (isItsPage && Has($"Step(\"{heading}\", {block})"));

        bool Has(string text) => test.Contains(text, StringComparison.Ordinal);
    }

    [GeneratedRegex(@"(?<reason>^<!-- not run: .+ -->\n)?^```sh$", RegexOptions.Multiline)]
    private static partial Regex Opening();
}

using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>What the pages refer to exists, and they use the same words.</summary>
[Trait("stage", "smoke")]
public sealed partial class LinkTests
{
    public static TheoryData<string> Pages() => [.. AllPages()];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Links_and_anchors_resolve(string page)
    {
        string file = SourceTree.PathTo(page);
        foreach (Match link in Link().Matches(Prose(file)))
        {
            string path = link.Groups["path"].Value;
            string target = path.Length == 0 ? file : Path.Combine(Path.GetDirectoryName(file)!, path);
            Assert.True(Path.Exists(target), $"{link.Value} leads to no file");
            if (link.Groups["anchor"].Success) Assert.Contains(link.Groups["anchor"].Value, Anchors(target));
        }
    }

    /// <summary>Messages, help and comments name pages by their path from the root.</summary>
    [Theory]
    [InlineData("src")]
    [InlineData("packaging")]
    [InlineData("scripts")]
    public void Pages_that_the_code_names_exist(string directory) => Assert.Empty(
        from file in Directory.EnumerateFiles(SourceTree.PathTo(directory), "*", SearchOption.AllDirectories)
        where !file.Split('/').Any(static folder => folder is "bin" or "obj" or "node_modules")
        from named in NamedPage().Matches(File.ReadAllText(file))
        let page = SourceTree.PathTo(named.Groups["path"].Value)
        where !File.Exists(page) || (named.Groups["anchor"].Success && !Anchors(page).Contains(named.Groups["anchor"].Value))
        select $"{file}: {named.Value}");

    [Fact]
    public void The_index_links_to_every_page() => Assert.All(
        AllPages().Where(static page => page.Split('/') is ["docs", not "README.md", ..]),
        page => Assert.Contains($"]({page["docs/".Length..]}", Prose(SourceTree.PathTo("docs/README.md")), StringComparison.Ordinal));

    [Theory]
    [InlineData("servers.py")]
    [InlineData("switches.py")]
    public void A_script_finds_the_settings_of_HAProxy_on_its_page(string script)
    {
        string page = File.ReadAllText(SourceTree.PathTo($"tests/tools/Applications/{script}")).Split('"')
            .Single(static text => text.StartsWith("docs/", StringComparison.Ordinal));
        Assert.Contains("```haproxy", File.ReadAllText(SourceTree.PathTo(page)), StringComparison.Ordinal);
    }

    [Fact]
    public void The_architecture_links_to_every_design_page() => Assert.All(
        AllPages().Where(static page => page.Split('/') is ["docs", "design" or "formats", _]),
        page => Assert.Contains($"]({page["docs/".Length..]}", Prose(SourceTree.PathTo("docs/architecture.md")),
            StringComparison.Ordinal));

    /// <summary>The figures say which version was measured, and an option's help which version has written a file.</summary>
    [Fact]
    public void Only_the_page_on_upgrades_speaks_of_earlier_releases() => Assert.All(
        AllPages().Where(static page => page.Split('/')
            is ["docs", .., not ("upgrades.md" or "performance.md" or "configuration.md")]),
        page => Assert.DoesNotMatch(@"\b0\.\d+\.0\b", Prose(SourceTree.PathTo(page))));

    /// <summary>The generated pages quote the names and help of Redis's options.</summary>
    [Fact]
    public void The_roles_are_called_primary_and_replica() => Assert.All(
        AllPages().Except(["docs/reference/configuration.md", "docs/reference/compatibility.md"]),
        page => Assert.DoesNotMatch(OtherRole(), Prose(SourceTree.PathTo(page))));

    [Theory]
    [InlineData("tests/README.md")]
    [InlineData("docs/design/testing.md")]
    public void Tests_that_a_page_names_exist(string page)
    {
        MatchCollection names = TestClass().Matches(File.ReadAllText(SourceTree.PathTo(page)));
        Assert.NotEmpty(names);
        Assert.All(names, name => Assert.NotEmpty(
            Directory.EnumerateFiles(SourceTree.PathTo("tests"), $"{name.Groups[1].Value}.cs", SearchOption.AllDirectories)));
    }

    private static IEnumerable<string> AllPages() => Directory.GetFiles(SourceTree.Root, "*.md")
        .Concat(Directory.GetFiles(SourceTree.PathTo("docs"), "*.md", SearchOption.AllDirectories))
        .Select(file => Path.GetRelativePath(SourceTree.Root, file))
        .Concat(["bench/README.md", "tests/README.md", "src/Aspire/README.md", "src/Embedded/README.md"]);

    private static string Prose(string file) => InlineCode().Replace(WithoutBlocks(file), "");

    private static string WithoutBlocks(string file) => CodeBlock().Replace(File.ReadAllText(file), "");

    /// <summary>An anchor is a heading in lower case, without punctuation, and with hyphens for spaces.</summary>
    private static IEnumerable<string> Anchors(string file) => Heading().Matches(WithoutBlocks(file))
        .Select(heading => Punctuation().Replace(heading.Groups[1].Value.ToLowerInvariant(), "").Replace(' ', '-'));

    [GeneratedRegex(@"\]\((?<path>[^)#:]*)(#(?<anchor>[^)]*))?\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"\b(?<path>docs/[\w/-]+\.md)(#(?<anchor>[\w-]+))?")]
    private static partial Regex NamedPage();

    [GeneratedRegex(@"\b(master|slave)s?\b(?![-_])", RegexOptions.IgnoreCase)]
    private static partial Regex OtherRole();

    [GeneratedRegex(@"`(\w+Tests)`")]
    private static partial Regex TestClass();

    [GeneratedRegex("^```.*?^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"`[^`\n]+`")]
    private static partial Regex InlineCode();

    [GeneratedRegex("^#+ (.*)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();
}

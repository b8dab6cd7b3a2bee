using System.IO;
using System.Linq;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>A difference from the last release is accepted only if the changelog names it, with its upgrade step.</summary>
[Trait("stage", "smoke")]
public sealed class ChangelogTests
{
    private const string Page = """
        ## Unreleased

        ### You gain

        - A gain.

        ### You must

        - Add a flag to the call,
          and repeat the call.

        | if you | then | why |
        |---|---|---|
        | use a verb | Use the other. | It is safer. |
        | use a variable | | It is gone. |

        ### Fixed

        - A fix.

        ## 0.8.0

        ### You must

        - An old step.
        """;

    [Fact]
    public void Each_accepted_difference_of_the_comparison_quotes_its_upgrade_step() => Assert.All(
        CallScript.NamesIn(Comparison.Folder).SelectMany(Comparison.Script).Select(static call => call.Reason).OfType<string>(),
        AssertHasStep);

    [Fact]
    public void Each_withdrawn_line_was_recorded_and_quotes_its_upgrade_step()
    {
        string[] recorded = [.. Directory.GetFiles(Release.Last.PathTo(CallScript.FolderName)).SelectMany(File.ReadLines)
            .Select(static line => line.TrimStart())];
        Assert.All(Withdrawn.All, static withdrawn => AssertHasStep(withdrawn.Step));
        Assert.Empty(Withdrawn.All.SelectMany(static withdrawn => withdrawn.Answers).Except(recorded));
        Assert.Empty(Withdrawn.All.Select(static withdrawn => withdrawn.Call?.Line).OfType<string>().Except(recorded));
    }

    [Theory]
    [InlineData("Add a flag", true)]
    [InlineData("the call, and repeat", true)]
    [InlineData("use a verb", true)]
    [InlineData("use a variable", false)]
    [InlineData("A gain", false)]
    [InlineData("A fix", false)]
    [InlineData("An old step", false)]
    [InlineData("the", false)]
    [InlineData("it was wrong", false)]
    public void Only_words_of_one_step_of_the_next_release_count(string quotation, bool counts) =>
        Assert.Equal(counts, new Changelog(Page).HasStep(quotation));

    private static void AssertHasStep(string quotation) => Assert.True(Changelog.OfTree.HasStep(quotation),
        $"Exactly one entry under 'Unreleased', 'You must' in CHANGELOG.md must have these words: {quotation}");
}

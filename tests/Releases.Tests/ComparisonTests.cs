using System.Collections.Generic;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>The last release and this program get the same calls on untidy state. <see cref="ComparedCall"/> describes them.</summary>
[Trait("length", "long")]
public sealed class ComparisonTests
{
    public static TheoryData<string> Scripts => [.. CallScript.NamesIn(Comparison.Folder)];

    [Theory]
    [MemberData(nameof(Scripts))]
    public void Data_exit_codes_and_JSON_differ_from_the_last_release_only_as_listed(string script)
    {
        Terminal.SkipUnlessAvailable();
        using var comparison = new Comparison(ReleaseRows.ProgramOf(EarlierReleases.Last), SourceTree.Hexad);

        List<Comparison.Result> results = comparison.Run(Comparison.Script(script));

        Assert.NotEmpty(results);
        List<Comparison.Result> unlisted = results.FindAll(static result => !result.IsAsListed);
        Assert.True(unlisted.Count == 0, string.Join('\n', unlisted));
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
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

    [Theory, Trait("stage", "soak")]
    [InlineData("import", "-n 1 lrange jobs", "+ stale")]
    [InlineData("clients", "hexad cli -p 6443 set", "+ exit 0")]
    [InlineData("scripts", "log huge order", "+ (error) CROSSSLOT")]
    public void Between_two_earlier_releases_it_finds_their_known_changes(string script, string call, string change)
    {
        Terminal.SkipUnlessAvailable();
        using var comparison = new Comparison(ReleaseRows.ProgramOf("0.6.0"), ReleaseRows.ProgramOf("0.7.0"));

        List<Comparison.Result> changed = comparison.Run(Comparison.Script(script), patienceMs: 0)
            .FindAll(static result => result.Difference.Length > 0);

        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', changed));
        Assert.Contains(changed, it => it.Call.Command.Contains(call, StringComparison.Ordinal) && it.Difference.Contains(change));
    }
}

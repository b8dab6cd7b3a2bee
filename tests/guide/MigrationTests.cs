using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Runs docs/migrate.md with the other versions of Redis and Valkey.</summary>
public sealed class MigrationTests : PageScene
{
    public static TheoryData<string> Versions() => [.. OtherVersions.All];

    [Theory]
    [MemberData(nameof(Versions))]
    public void Data_moves_from_other_versions_and_back(string version)
    {
        Assert.SkipUnless(OtherVersions.IsInstalled(version), OtherVersions.HowToInstall);
        // The page says that Redis 6.2 cannot read the files of Hexad.
        IEnumerable<string> sections = Read("docs/migrate.md").Split("\n## ")
            .Where(section => version != "redis-6.2" || !section.StartsWith("With the files", StringComparison.Ordinal));
        Outcome outcome = Run([("sh", $"PATH='{OtherVersions.Programs(version)}':$PATH"), .. sections.SelectMany(Blocks)]);
        Assert.True(outcome.Code == 0, outcome.ToString());
        Assert.All(["from Hexad", "cluster", "[OK] All 16384 slots covered."],
            text => Assert.Contains($"\n{text}\n", outcome.Output, StringComparison.Ordinal));
    }
}

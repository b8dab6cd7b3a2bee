using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Runs docs/start/migrate.md with the other versions of Redis and Valkey.</summary>
public sealed class MigrationTests : PageScene
{
    private const string Page = "docs/start/migrate.md", NewestRedis = "redis-8.8";

    public static TheoryData<string> Versions() => [.. OtherVersions.All.Except([NewestRedis])];

    [Theory, Trait("length", "long")]
    [MemberData(nameof(Versions))]
    public void Data_moves_from_every_other_version_and_back(string version) => Data_moves_from_other_versions_and_back(version);

    [Theory]
    [InlineData(NewestRedis)]
    public void Data_moves_from_other_versions_and_back(string version)
    {
        Assert.SkipUnless(OtherVersions.IsInstalled(version), OtherVersions.HowToInstall);
        // The page says that Redis 6.2 cannot read the files of Hexad.
        IEnumerable<string> sections = Sections(Page)
            .Where(section => version != "redis-6.2" || !section.StartsWith("With the files", StringComparison.Ordinal));
        Run([$"PATH='{OtherVersions.Programs(version)}':$PATH", .. sections.SelectMany(Commands)]);
    }

    /// <summary>Redis refuses a second vote about a primary within two node timeouts, which here outlast the first attempt.</summary>
    [Fact]
    public void A_hand_over_that_is_repeated_at_once_succeeds()
    {
        string[] cluster = Commands(Section(Page, "A cluster").Split("\n### ")[0]);
        string output = Run([Commands(Section(Page, "One server"))[0], .. cluster, """
            for port in 6401 6402 6403; do redis-cli -p $port config set cluster-node-timeout 4000; done
            for port in 6401 6402 6403 6501; do
              until out/hexad cli -p 6501 cluster nodes | grep ":$port@.*slave"; do sleep 0.1; done
              take_over $port
            done
            redis-cli -p 6501 role
            """]);
        Assert.Contains("+ redis-cli -p 6501 role\nmaster\n", output, StringComparison.Ordinal);
    }
}

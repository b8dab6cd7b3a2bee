using System;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Follows the downgrade of docs/operations/operations.md, on a cluster that has used what older releases lack.</summary>
public sealed class DowngradePageTests : PageScene
{
    private const string Page = "docs/operations/operations.md";

    public static TheoryData<string> Releases => [.. EarlierReleases.Versions];

    [Theory, Trait("length", "long")]
    [MemberData(nameof(Releases))]
    public void No_file_has_anything_newer_and_the_older_release_serves_all_keys(string version)
    {
        string? program = EarlierReleases.Program(version);
        Assert.SkipWhen(program is null, EarlierReleases.HowToBuild);
        string example = Commands(Section(Page, "The example cluster"))[0];
        string start = example[..(example.IndexOf("\n}\n", StringComparison.Ordinal) + 3)];
        string[] recipe = Commands(Section(Page, "Downgrade"));
        string older = $"'{program}'";
        Run(example.Replace("--cluster-enabled yes", "--cluster-enabled yes --primary-port 6380", StringComparison.Ordinal), """
            newer() { grep -rli synctxn node-*/appendonlydir | cut -d/ -f1 | sort -u | wc -l; }
            hexad cli --cluster changes 127.0.0.1:6379 on --cluster-yes
            for n in 1 2 3; do hexad cli -e -p 6380 mset $(seq 100 | sed "s/.*/k& v$n/"); done
            newer # prints 6
            """, start, recipe[0], "newer # prints 0",
            start.Replace("hexad server", $"{older} server", StringComparison.Ordinal), recipe[1], $"""
            for machine in 1 2 3 4 5 6; do
              hexad cli -h 127.0.0.$machine info server | grep -F hexad_version:{version}
            done
            seq 100 | sed 's/.*/get k&/' | hexad cli -c | grep -c '^v3$' # prints 100
            """);
    }
}

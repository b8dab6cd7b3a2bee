using System;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Follows the downgrade of docs/by-hand/upgrades.md, on a cluster that has used what older releases lack.</summary>
public sealed class DowngradePageTests : PageScene
{
    private const string Page = "docs/by-hand/upgrades.md";
    private const string EachNode = "for node in $(ls hexad-cluster | grep ^127); do host=${node%-*} port=${node#*-};";

    public static TheoryData<string> Releases =>
    [
        new TheoryDataRow<string>(EarlierReleases.Last),
        .. EarlierReleases.Versions.Skip(1).Select(static version => new TheoryDataRow<string>(version).WithTrait("stage", "soak")),
    ];

    [Theory, Trait("length", "long")]
    [MemberData(nameof(Releases))]
    public void No_file_has_anything_newer_and_the_older_release_serves_all_keys(string version)
    {
        string? program = EarlierReleases.Program(version);
        Assert.SkipWhen(program is null, EarlierReleases.HowToBuild);
        string restart = OnEachNode("Upgrade nodes by hand");
        Run("""
            hexad up --changes --nodes 4 --detach
            newer() { grep -rli synctxn hexad-cluster/*/appendonlydir | cut -d/ -f2 | sort -u | wc -l; }
            for n in 1 2 3; do for first in 1 2; do hexad cli -e -h 127.1.0.1 mset $(seq $first 100 | sed "s/.*/k& v$n/"); done; done
            newer # prints 4
            hexad cli --cluster changes 127.0.0.1:6379 off --cluster-yes
            sed -i /^primary-port/d hexad-cluster/*/redis-*.conf
            """, restart, $"{EachNode} while hexad cli -h $host -p $port cluster transactions list | grep .; do sleep 0.1; done; done",
            OnEachNode("Downgrade"), "newer # prints 0",
            restart.Replace("hexad server", $"'{program}' server", StringComparison.Ordinal), $"""
            hexad cli --cluster call 127.0.0.1:6379 info server | grep -cF {EarlierReleases.InfoLineOf(program)} # prints 4
            seq 100 | sed 's/.*/get k&/' | hexad cli -c | grep -c '^v3$' # prints 100
            """);
    }

    // The page shows the commands for the first node.
    private static string OnEachNode(string heading) => EachNode + Commands(Section(Page, heading))[0]
        .Replace("127.0.0.1", "$host", StringComparison.Ordinal).Replace("6379", "$port", StringComparison.Ordinal) + "done";
}

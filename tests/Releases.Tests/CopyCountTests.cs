using System.Text.RegularExpressions;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>New clusters of several shards have three copies. Those of 0.8.0 keep their two until the operator says otherwise.</summary>
[Trait("length", "long")]
public sealed class CopyCountTests
{
    // One primary, two replicas and no spare.
    private const string MachineWithAllShards = @"(?m)^127\.0\.0\.\d +up +1 +2 +0 ";

    [Fact]
    public void A_new_cluster_has_each_shard_on_all_three_machines_and_serves_without_one()
    {
        Terminal.SkipUnlessAvailable();
        using Terminal terminal = CallScript.TerminalFor(Release.Last, SourceTree.Hexad);
        terminal.Require("three_created --sharded --node-memory 64mb && hexad cli -e mset a 1 b 2 c 3");

        string status = terminal.Require("hexad status --wait 120");

        Assert.Equal(3, Regex.Count(status, MachineWithAllShards));
        Assert.DoesNotContain("only two copies", status);
        terminal.Require("hexad service stop --dir c && eventually hexad cli -e mset d 4 e 5 f 6");
        Assert.Equal("6", terminal.Require("hexad cli exists a b c d e f"));
    }

    [Fact, Trait("stage", "soak")]
    public void Stored_machines_keep_two_copies_and_get_the_third_by_the_advised_command()
    {
        Terminal.SkipUnlessAvailable();
        Assert.SkipUnless(Terminal.HasFakeTime, Terminal.HowToGetFakeTime);
        using Terminal terminal = CallScript.TerminalFor(new Release("3c05fc7d"), SourceTree.Hexad);
        terminal.Require("unpack_machines");
        terminal.Require("for machine in a b c; do hexad service run --dir $machine & done; export HEXAD_DIR=a; eventually hexad status");
        string status = terminal.Require("hexad status --wait 120"), contents = terminal.Require("contents");
        Assert.Matches("(?s)Shards: 3, spares: 3.*Note: The cluster keeps only two copies", status);

        terminal.Require(Regex.Match(status, "To keep three: (.+)").Groups[1].Value);

        Assert.Equal(3, Regex.Count(terminal.Require("hexad status --wait 120"), MachineWithAllShards));
        Assert.Equal(contents, terminal.Require("contents"));
    }
}

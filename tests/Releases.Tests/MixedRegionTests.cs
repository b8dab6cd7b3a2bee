using System.Linq;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>A source and a standby of which one runs the last release. The tool is the present one.</summary>
[Trait("length", "long"), Trait("stage", "soak")]
public sealed class MixedRegionTests
{
    [Fact]
    public void Each_release_follows_the_other_through_a_switch_a_promotion_and_a_failback()
    {
        string release = ReleaseRows.ProgramOf(EarlierReleases.Last);
        using Region older = new(release, shards: 3, replicas: 0), newer = new(SourceTree.Hexad, shards: 3, replicas: 0);
        (string oldLink, string newLink) = (older.Balancer.Address, newer.Balancer.Address);
        newer.Succeed("changes", newer.Address, "on");
        PortOf(newer).Require("SET", "copied", "1");
        newer.Succeed("standby", older.Address, newLink);
        AssertFollows(older, newer, "pulled");

        newer.Succeed("switch", newLink, oldLink);
        AssertFollows(newer, older, "switched");

        // The old source stays open.
        newer.Succeed("promote", newLink, "--cluster-no-fence");
        PortOf(older).Require("SET", "late", "1");
        Assert.Contains("set \"late\"", newer.Succeed("lost", newLink, oldLink));
        Assert.Contains("is open too", newer.Tool("doctor", newer.Address).Output);

        // The promotion is given up, so that the older release serves a copy too.
        newer.Succeed("standby", newer.Address, oldLink, "--cluster-replace");
        AssertFollows(newer, older, "copied again");

        newer.Succeed("promote", newLink, "--cluster-no-fence");
        Assert.Contains("is open too", newer.Tool("doctor", newer.Address).Output);
        // The older release cannot save its keys first.
        Assert.Contains("add --cluster-no-keep", newer.Tool("standby", older.Address, newLink, "--cluster-replace").ToString());
        newer.Succeed("standby", older.Address, newLink, "--cluster-replace", "--cluster-no-keep");
        AssertFollows(older, newer, "failed back");
        Assert.Equal(2, PortOf(older).Require("EXISTS", "copied", "late").Integer);

        newer.Succeed("switch", newLink, oldLink);
        AssertFollows(newer, older, "switched again");
        newer.Succeed("promote", newLink);
        Patience.Until(() => PortOf(older).Call("SET", "a", "1").StartsWith("READONLY"u8), "the older release is fenced");
    }

    [Fact]
    public void The_slots_of_a_lost_shard_go_to_nodes_of_the_last_release_only_by_consent()
    {
        using var older = new Region(ReleaseRows.ProgramOf(EarlierReleases.Last), shards: 3, replicas: 0, "--cluster-node-timeout", "2000");
        older.Nodes[2].Kill();
        string[] recover = ["cli", "--cluster", "recover", older.Address, "--cluster-yes"];
        Outcome refusal = Shell.Run(SourceTree.Hexad, recover, limitMs: 120_000);
        Assert.True(refusal.Code == 1 && $"{refusal}".Contains("cannot keep slots closed"), $"{refusal}");
        Assert.Equal(0, Shell.Run(SourceTree.Hexad, [.. recover, "--cluster-accept-loss"], limitMs: 120_000).Code);
    }

    private static Endpoint PortOf(Region region) => new("127.0.0.1", region.PrimaryPorts[0]);

    private static void AssertFollows(Region standby, Region source, string value)
    {
        PortOf(source).Require("MSET", "a", value, "b", value, "c", value);
        Patience.Until(() => PortOf(standby).Call("MGET", "a", "b", "c").Elements.Count(each => each.Text == value) == 3, value);
        Assert.StartsWith("READONLY", PortOf(standby).Call("SET", "a", "1").Text);
    }
}

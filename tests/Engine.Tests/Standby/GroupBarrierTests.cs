using System;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Standby;

/// <summary>Key groups that change while the log of changes is on.</summary>
public sealed class GroupBarrierTests
{
    [Fact]
    public void A_standby_that_is_three_changes_behind_follows_them_without_a_copy_and_can_switch()
    {
        TwoRegions scene = new TwoRegions().Follow();
        Region source = scene.Source;
        scene.Net.Run(2500);
        NumberOf(scene.Standby.Run("CLUSTER STANDBY STOP"));
        foreach (string change in (string[])["ADD q=q:", "REMOVE q", "ADD q=x:,q:"])
        {
            Assert.Equal(Ok, source.Run("MSET q:1 a q:2 b q:3 c q:4 d"));
            Assert.Equal(4, NumberOf(source.Run("DEL q:1 q:2 q:3 q:4")));
            Change(source, change);
            scene.Write(2);
        }

        Assert.Equal(Ok, source.Run("MSET q:1 e q:2 f"));
        Assert.Equal(Ok, scene.Standby.Run($"CLUSTER STANDBY FOLLOW {source.Address}"));
        scene.AssertEqual();
        Assert.Contains("from its source", scene.Standby.Ask(scene.Standby[0], "CLUSTER KEY-GROUPS ADD r=r:"), StringComparison.Ordinal);
        scene.Switch();
        Assert.Equal(Ok, scene.Source.Run("SET q:3 g"));
        scene.AssertEqual();
        Assert.Equal(16384, scene.CopiedSlots());
    }

    [Theory]
    [InlineData(2)]
    [InlineData(0)]
    public void A_sealed_side_takes_the_groups_of_its_new_source_and_never_accepts_a_write(int shards)
    {
        TwoRegions scene = new TwoRegions(shards, shards, change: static options => options.AppendFsync = AppendFsync.Always).Follow();
        (Region old, Region next) = (scene.Source, scene.Standby);
        NumberOf(next.Run("CLUSTER STANDBY PROMOTE"));
        Assert.Equal(Ok, old.Run("MSET q:1 lost q:2 lost"));
        NumberOf(old.Run("CLUSTER STANDBY SEAL"));
        Change(next, "ADD q=q:");
        Assert.Equal(Ok, next.Run("MSET q:1 a q:3 b q:4 c other d"));

        old[2].Kill();
        old.Until(() => old[0].Node.Calls!.Nodes.Any(static it => it.IsMissing));
        Assert.Contains("needs all nodes", old.Run($"CLUSTER STANDBY FOLLOW {next.Address} FORCE"), StringComparison.Ordinal);
        Assert.Equal(2, old.Data().Length);
        old[2].Boot();
        old.Until(() => !old[0].Node.Calls!.Nodes.Any(static it => it.IsMissing));

        Assert.Equal(Ok, old.Run($"CLUSTER STANDBY FOLLOW {next.Address} FORCE"));
        old.Until(() => NetScene.Machine(old[0]).KeyGroups.Active.Rival is not null);
        Assert.Equal(Ok, old.Run($"CLUSTER STANDBY FOLLOW {next.Address}"));
        old.Hosts.ForEach(static host => host.Kill());
        old.Hosts.ForEach(static host => host.Boot());
        old.Until(() =>
        {
            Assert.All(old.Primaries, static host => Assert.True(host.Node.State.IsStandby));
            return old.Hosts.Sum(static host => host.Node.Standby!.TotalCopiedSlots) == 16384;
        });
        old.AwaitStatus("state", "following");
        Assert.Equal(next.Data(), old.Data());
        Assert.All(old.Hosts, static host => Assert.Equal("q=q:", $"{host.Node.State.KeySlots.Groups}"));
    }

    [Fact]
    public void A_shard_that_has_lost_its_copy_behind_a_change_asks_for_a_new_copy_which_brings_the_groups()
    {
        TwoRegions scene = new TwoRegions(2, 2).Follow();
        scene.Net.Run(2500);
        NumberOf(scene.Standby.Run("CLUSTER STANDBY STOP"));
        Change(scene.Source, "ADD q=q:");
        Assert.Equal(Ok, scene.Source.Run("MSET q:1 a q:2 b"));
        Hexad.Standby.StandbyModule shard = scene.Standby[0].Node.Standby!;
        Transition role = shard.Role;
        Assert.True(shard.TryInherit(new Transition(StandbyRole.None)) && shard.TryInherit(role));
        scene.Net.Run(7000);
        Assert.Equal("changes-lost", scene.Standby.Info(scene.Standby[0], "cause"));
        Assert.Equal(Ok, scene.Standby.Run($"CLUSTER STANDBY FOLLOW {scene.Source.Address} REPLACE"));
        Assert.Equal("copying", scene.Standby.Status("cause"));
        scene.AssertEqual();
    }

    [Fact]
    public void Earlier_positions_and_closed_keys_outlast_a_restart()
    {
        var source = new Region(new NodeNet(), 7001, shards: 3, change: static options => options.AppendFsync = AppendFsync.Always);
        source.SwitchLogOn();
        source.Net.Run(100);
        source.Run("MSET q:1 a q:2 b q:3 c");
        source.Run("DEL q:1 q:2 q:3");
        source.Net.Run(100);
        string range = $"XRANGE __changes__:7 - {source.Net.Time.Wall.Value - 50}", before = source.Run(range);
        Assert.Contains("q:3", before, StringComparison.Ordinal);
        Change(source, "ADD q=q:");
        NetClient mover = source[0].Connect();
        Assert.Equal(Ok, source.Call(mover, "CLUSTER", "KEY-GROUPS", "CLOSE", "q=q:|b=b;q=q:"));
        Assert.Equal(Ok, source.Call(mover, "SET", "b", "1"));
        Assert.Contains("Another client", source.Ask(source[0], "CLUSTER KEY-GROUPS OPEN"), StringComparison.Ordinal);
        source.Net.Run(1500);
        source.Hosts.ForEach(static host => host.Kill());
        source.Hosts.ForEach(static host => host.Boot());
        source.Until(() => source.Primaries.Count() == 3);
        Assert.Equal(before, source.Run(range));
        Assert.Contains("key-groups", source.Run("XRANGE __changes__:7 - +"), StringComparison.Ordinal);
        Assert.StartsWith("-TRYAGAIN", source.Ask(source[0], "GET b"), StringComparison.Ordinal);
        Assert.Equal(Ok, source.Ask(source[0], "CLUSTER KEY-GROUPS OPEN"));
        Assert.Equal("$1\r\n1\r\n", source.Run("GET b"));
    }

    [Theory]
    [InlineData("XCHANGES LINK 1 PULL 7 0-16383/1 NOW 0 hexad-standby:1", "has not finished its first copy")]
    [InlineData("XREAD STREAMS __changes__:7:arguments NOW-0", "has not registered")]
    public void A_backup_or_standby_that_could_miss_a_barrier_prevents_a_change(string read, string reason)
    {
        var source = new Region(new NodeNet(), 7001, shards: 1);
        source.SwitchLogOn();
        source.Net.Run(100);
        NetClient reader = source[0].Connect();
        source.Call(reader, "CLIENT", "SETNAME", "hexad-backup:old");
        string now = $"{source.Net.Time.Wall.Value - 10}";
        Assert.DoesNotMatch("^-", source.Call(reader, read.Replace("NOW", now, StringComparison.Ordinal).Split(' ')));
        Assert.Contains(reason, source.Ask(source[0], "CLUSTER KEY-GROUPS ADD q=q:"), StringComparison.Ordinal);
    }

    private static void Change(Region region, string change)
    {
        long version = NetScene.Machine(region[1]).KeyGroups.Active.Version;
        Assert.Equal(Ok, region.Ask(region[1], $"CLUSTER KEY-GROUPS {change}"));
        region.Until(() => region.Hosts.TrueForAll(host => NetScene.Machine(host).KeyGroups.Active.Version > version));
        Assert.All(region.Hosts, static host => Assert.NotEqual(0, NetScene.Machine(host).KeyGroups.Active.Barrier));
    }
}

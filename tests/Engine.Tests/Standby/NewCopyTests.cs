using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Standby;

/// <summary>A standby that gets a copy, and one that has lost a part of what it had.</summary>
public sealed class NewCopyTests
{
    [Fact]
    public void A_primary_without_slots_that_was_away_drops_no_index_of_the_source_also_after_a_promotion()
    {
        var scene = new TwoRegions(sourceShards: 1, change: static options => options.AppendFsync = Options.AppendFsync.Always);
        (Region source, Region standby, NetHost away) = (scene.Source, scene.Standby, scene.Standby.AddShard());
        Assert.Equal(Ok, source.Run("FT.CREATE i SCHEMA t TEXT"));
        source.Run("HSET a t word");
        foreach (string line in (string[])["FT.CREATE i SCHEMA t TAG", "FT.CREATE own SCHEMA t TAG", "FT.DROPINDEX i"])
            Assert.Equal(Ok, standby.Run(line));
        scene.Net.Run(2000);
        away.Kill();
        scene.Follow().Net.Run(standby[0].Node.Calls!.TimeoutMs);
        away.Boot();
        scene.Net.Run(5000);
        Assert.Equal(source.Run("FT._LIST"), standby.Run("FT._LIST"));
        NumberOf(standby.Run("CLUSTER STANDBY PROMOTE"));
        scene.Net.Run(4000);
        Assert.Equal(source.Run("FT._LIST"), standby.Run("FT._LIST"));
        Assert.StartsWith("*2\r\n:1\r\n", standby.Run("FT.SEARCH i word NOCONTENT"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_new_copy_replaces_the_data_of_a_standby_that_never_accepts_a_write()
    {
        TwoRegions scene = new TwoRegions(sourceShards: 1).Follow();
        (Region source, Region standby) = (scene.Source, scene.Standby);
        Assert.Equal(Ok, source.Run("FT.CREATE old SCHEMA t TEXT"));
        scene.Write(2);
        scene.CatchUp();
        source.SwitchLogOn(era: 8);
        standby.AwaitStatus("cause", "new-era");
        foreach (string line in (string[])["DEL a b", "FT.DROPINDEX old", "FT.CREATE new SCHEMA t TEXT"]) source.Run(line);
        foreach (string log in (string[])["another", "the same"])
        {
            source.Call("SET", "log", log);
            long copied = scene.CopiedSlots();
            NetClient tool = standby.Begin($"CLUSTER STANDBY FOLLOW {source.Address} REPLACE");
            standby.Until(() => scene.CopiedSlots() == copied + 16384 || standby.Hosts.Any(static host => !host.Node.State.IsStandby));
            Assert.Equal((Ok, copied + 16384), (standby.Read(tool), scene.CopiedSlots()));
            scene.AssertEqual();
            Assert.Equal(source.Run("FT._LIST"), standby.Run("FT._LIST"));
        }
    }

    [Fact]
    public void The_copy_keeps_when_a_consumer_was_last_active()
    {
        var scene = new TwoRegions(1, 1);
        foreach (string line in (string[])["XADD x 1 f v", "XGROUP CREATE x g 0", "XGROUP CREATECONSUMER x g c"]) scene.Source.Run(line);
        scene.Follow();
        Assert.Contains("inactive\r\n:-1\r\n", scene.Standby.Run("XINFO CONSUMERS x g"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_source_counts_the_slots_whose_changes_its_standby_reads()
    {
        var scene = new TwoRegions(sourceShards: 1);
        (Region source, Region standby) = (scene.Source, scene.Standby);
        standby[1].Node.State.Options.StandbyPasswordFile = "missing";
        Assert.Equal(Ok, standby.Ask(standby[0], $"CLUSTER STANDBY FOLLOW {source.Address}"));
        scene.Net.Run(3000);
        Assert.Equal("8192", source.Info(source[0], "standby_slots", "changes"));
        standby[1].Node.State.Options.StandbyPasswordFile = null;
        scene.CatchUp();
        Assert.Equal("16384", source.Info(source[0], "standby_slots", "changes"));
    }

    [Fact]
    public void A_shard_that_a_takeover_has_set_back_prevents_a_promotion_until_it_has_the_changes_again()
    {
        TwoRegions scene = new TwoRegions(1, 2, replicas: 2, static it => it.AppendFsync = Options.AppendFsync.Always).Follow();
        (Region standby, NetHost behind) = (scene.Standby, scene.Standby[3]);
        behind.Kill();
        scene.Net.Run(3000);
        scene.Write(7);
        scene.CatchUp();
        standby[1].Kill();
        standby[5].Kill();
        behind.Change = static options => options.StandbyPasswordFile = "missing";
        behind.Boot();
        scene.Net.Run(1000);
        Assert.Equal(Ok, standby.Ask(behind, "CLUSTER FAILOVER TAKEOVER"));
        scene.Net.Run(3000);
        Assert.StartsWith("-INCOMPLETE", standby.Run("CLUSTER STANDBY PROMOTE"), StringComparison.Ordinal);
        behind.Node.State.Options.StandbyPasswordFile = null;
        scene.AssertEqual();
        NumberOf(standby.Run("CLUSTER STANDBY PROMOTE"));
    }

    [Fact]
    public void A_region_that_restarts_without_the_end_of_a_file_gets_those_changes_again_and_no_other_twice()
    {
        TwoRegions scene = new TwoRegions(sourceShards: 1).Follow();
        Region standby = scene.Standby;
        scene.Write(7);
        scene.CatchUp();
        var synced = standby[1].Disk.Where(static file => file.Key.Contains("append"))
            .ToDictionary(static file => file.Key, static file => file.Value.ToArray());
        scene.Write(7);
        scene.CatchUp();
        standby.Hosts.ForEach(static host => host.Kill());
        Assert.Contains(synced, file => standby[1].Disk[file.Key].Length > file.Value.Length);
        foreach ((string path, byte[] bytes) in synced) standby[1].Disk[path] = bytes;
        standby.Hosts.ForEach(static host => host.Boot());
        scene.Net.Run(5000);
        Assert.StartsWith("-CLUSTERDOWN", standby.Run("CLUSTER STANDBY PROMOTE"), StringComparison.Ordinal);
        foreach (NetHost host in standby.Hosts.Take(2).Where(static host => !host.Node.Calls!.IsServing))
            Assert.Equal(Ok, standby.Ask(host, "CLUSTER FAILOVER TAKEOVER"));
        scene.AssertEqual();
    }
}

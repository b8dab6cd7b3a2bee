using System.Linq;
using Hexad.Durability;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Standby;
using Hexad.SharedFacts;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Facts;

/// <summary>The document, and the backups and standbys in it.</summary>
public sealed class RegistryTests
{
    [Fact]
    public void A_lost_standby_is_reported_through_a_restart_of_all_nodes_until_an_operator_removes_it()
    {
        var both = new TwoRegions(shards: 1, change: Scenes.Configure).Follow();
        Region source = both.Source;
        both.Net.Run(1500);
        foreach (NetHost host in both.Net.Hosts) host.Kill();
        foreach (NetHost host in source.Hosts) host.Boot();
        both.Net.Run(3000);
        Assert.All(source.Hosts, host => Assert.InRange(long.Parse(source.Info(host, "standby_idle_ms", "changes")), 3000, 10_000));

        string id = source.Info(source[2], "reader0", "facts").Split(',')[1]["id=".Length..];
        Assert.Equal(Ok, source.Ask(source[1], $"CLUSTER READERS REMOVE {id}"));
        both.Net.Run(2500);
        Assert.All(source.Hosts, host => Assert.Equal("", source.Info(host, "standby_idle_ms", "changes")));
        Assert.StartsWith("-ERR No reader", source.Ask(source[1], $"CLUSTER READERS REMOVE {id}"));
    }

    [Fact]
    public void A_standby_has_all_slots_at_each_node_of_its_source_while_slots_move_between_its_shards()
    {
        var both = new TwoRegions().Follow();
        (Region source, Region standby) = (both.Source, both.Standby);
        both.Net.Run(3000);
        NetClient[] clients = [.. source.Hosts.Select(static host => host.Connect())];
        Assert.StartsWith("$", standby.Ask(standby[1], "CLUSTER MIGRATION IMPORT 3000 3500"));
        for (int i = 0; i < 300; i++)
        {
            Assert.All(clients, static client => Assert.Contains("changes_standby_slots:16384", client.Run("INFO changes")));
            both.Net.Run(10);
        }

        Assert.True(standby[1].Node.Calls!.Serves(3000));
    }

    [Fact]
    public void A_shard_of_a_standby_that_a_restarted_source_has_not_heard_counts_as_behind_and_not_as_copying()
    {
        var both = new TwoRegions(change: Scenes.Configure).Follow();
        Region source = both.Source;
        long[] Numbers(string field) => [.. source.Hosts.Select(host => long.Parse(source.Info(host, field, "changes")))];
        both.Net.Run(1500);
        both.Standby[1].Node.State.Options.StandbyPasswordFile = "missing";
        foreach (NetHost host in source.Hosts) host.Kill();
        foreach (NetHost host in source.Hosts) host.Boot();
        both.Net.Run(12_000);
        Assert.Equal([16384, 16384, 16384], Numbers("standby_slots"));
        Assert.All(Numbers("standby_lag_ms"), static lag => Assert.InRange(lag, 10_000, 20_000));

        both.Standby[1].Node.State.Options.StandbyPasswordFile = null;
        both.CatchUp();
        both.Net.Run(3000);
        Assert.Equal([2, 2, 2], Numbers("readers"));
        Assert.All(Numbers("standby_lag_ms"), static lag => Assert.InRange(lag, 0, 4000));
    }

    [Fact]
    public void Other_nodes_show_whether_a_backup_lacks_its_settings()
    {
        Region region = Scenes.Logging(replicas: 0);
        foreach (string lack in (string[])[" NOSETTINGS", ""])
        {
            Assert.Equal(Ok, region.Ask(region[1], $"XCHANGES STORED b1 __changes__:7 {region.Net.Time.Wall.Value}-0 5 6{lack}"));
            region.Net.Run(3000);
            Assert.Equal(lack.Length > 0 ? "1" : "0", region.Info(region[2], "backups_lacking_settings", "facts"));
        }
    }

    [Fact]
    public void A_node_is_needed_while_only_it_has_changes_that_a_backup_has_not_stored()
    {
        Region region = Scenes.Logging(replicas: 1);
        string Stored(string id = "b1") => region.Ask(region[4], $"XCHANGES STORED {id} __changes__:7 {region.Net.Time.Wall.Value}-0 5 6");
        Assert.Equal(Ok, Stored());
        Assert.Equal(Ok, region.Run("SET a 1"));
        region.Move(15495, 15495, region[1]);
        region.Net.Run(1200);
        Assert.Equal("5", region.Info(region[5], "backup_restorable_until_ms", "facts"));
        Assert.Equal(Ok, region.Ask(region[5], "CLUSTER READERS CHECK"));
        region.Lose(region[5]);
        Assert.Matches("^-NEEDED .* backup b1 ", region.Ask(region[2], "CLUSTER READERS CHECK"));

        Assert.Equal(Ok, Stored());
        region.Net.Run(1200);
        Assert.Equal(Ok, region.Ask(region[2], "CLUSTER READERS CHECK"));
        Assert.StartsWith("-ERR An id", Stored("a,b"));
        Assert.Equal(63, Enumerable.Range(0, 70).Count(i => Stored($"more{i}") == Ok));
    }

    [Fact]
    public void A_standby_is_registered_from_its_first_copy_on_and_not_after_it_has_become_the_source()
    {
        var both = new TwoRegions(sourceShards: 1, shards: 1);
        both.Write(2);
        both.Standby.Begin($"CLUSTER STANDBY FOLLOW {both.Source.Address}");
        NetClient client = both.Source[0].Connect();
        string info = "";
        both.Source.Until(() => (info = client.Run("INFO facts")).Contains("kind=standby"));
        Assert.Contains("position=0-0", info);
        both.CatchUp();
        both.Switch();
        both.Net.Run(2500);
        Assert.Equal("1", both.Source.Info(both.Source[1], "readers", "facts"));
        Assert.Equal("0", both.Standby.Info(both.Standby[1], "readers", "facts"));
    }

    [Fact]
    public void A_standby_of_an_ended_era_is_no_reader_at_risk_once_another_follows()
    {
        var both = new TwoRegions(sourceShards: 1, shards: 1).Follow();
        Assert.Equal(Ok, both.Standby.Run("CLUSTER STANDBY RESET"));
        both.Source.SwitchLogOn(era: 8);
        both.Follow().Net.Run(2000);
        Assert.Equal("2", both.Source.Info(both.Source[0], "readers", "facts"));
        Assert.Equal("0", both.Source.Info(both.Source[0], "readers_at_risk", "changes"));
    }

    [Theory]
    [InlineData("failover")]
    [InlineData("move")]
    [InlineData("log")]
    [InlineData("snapshot")]
    [InlineData("commands")]
    public void A_committed_version_that_no_file_of_facts_has_is_in_the_data_of_the_shard(string way)
    {
        Region region = Scenes.Logging(replicas: way == "failover" ? 1 : 0);
        region.Net.Run(300);
        long written = region[0].Node.Changes!.Written;
        DocumentVersion first = Amend(region, new Amendment { Values = { ["goal"] = "1" } }).Document.Version;
        Assert.True(Amend(region, new Amendment { Values = { ["goal"] = "2" }, IfVersion = first }).HasFitted);
        Assert.False(Amend(region, new Amendment { Values = { ["goal"] = "3" }, IfVersion = first }).HasFitted);
        Assert.Equal(written, region[0].Node.Changes!.Written);
        Assert.Equal(Ok, region.Run("FLUSHALL"));
        if (way == "move") region.Move(0, 0, region[2]);
        if (way == "commands") Assert.Equal(Ok, region.Ask(region[0], "CONFIG SET aof-use-rdb-preamble no"));
        if (way is "snapshot" or "commands") Assert.StartsWith("+", region.Ask(region[0], "BGREWRITEAOF"));
        region.Net.Run(1500);

        foreach (NetHost host in region.Hosts) host.Kill();
        foreach (NetHost host in region.Hosts.Skip(way == "failover" ? 1 : 0))
        {
            Assert.True(host.Disk.Remove(host.Disk.Keys.Single(static path => path.EndsWith(".facts"))));
            host.Boot();
        }

        region.Net.Run(3000);
        Assert.Equal("2", Amend(region, new Amendment()).Document["goal"]);
    }

    private static Amended Amend(Region region, Amendment amendment)
    {
        Amended? result = null;
        region[1].Step(() => region[1].Node.Facts!.Amend(amendment, amended => result = amended, Assert.Fail));
        region.Until(() => result is not null);
        return result!;
    }
}

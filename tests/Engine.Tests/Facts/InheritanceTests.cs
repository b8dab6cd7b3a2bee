using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Standby;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Facts;

/// <summary>Identity, role and log reach a shard however it gets its slots, and every node answers for the cluster.</summary>
public sealed class InheritanceTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_new_primary_with_the_slots_of_a_lost_shard_of_a_standby_never_accepts_a_write_and_copies_them(bool isDurable)
    {
        var both = new TwoRegions(sourceShards: 1, shards: 3, change: Scenes.Configure).Follow();
        both.Write(5);
        Region standby = both.Standby;
        NetHost heir = isDurable ? standby.AddShard() : standby.Join();
        both.Net.Run(1500);
        Assert.Equal("following", standby.Info(heir, "role", "facts"));
        standby.Lose(standby[0]);
        heir.Connect().Run("CLUSTER ADDSLOTSRANGE 0 5460 TAKEOVER");
        NetClient writer = heir.Connect();
        for (int ms = 0; ms < 1500; ms += 1 + ms / 20)
        {
            Assert.StartsWith("-", standby.Call(writer, "SET", "b", "stray"));
            both.Net.Run(1 + ms / 20);
        }

        if (!isDurable) Assert.Equal(Ok, standby.Ask(heir, "CLUSTER DURABILITY ON"));
        both.AssertEqual();
    }

    [Fact]
    public void The_identity_and_the_limits_outlast_the_loss_of_the_first_shard_in_a_new_era_and_a_pause_of_the_log()
    {
        Region region = Scenes.Logging();
        NetHost heir = region.AddShard();
        string identity = region.Info(region[0], "identity", "facts");
        Assert.NotEqual("", identity);
        Assert.All(region.Primaries, host => Assert.Equal(identity, $"{host.Node.Changes!.Settings.Identity}"));
        Assert.Equal(identity, region.Info(heir, "identity", "facts"));
        Assert.Equal(Ok, region.Run("SET a 1"));
        Assert.Contains("\r\na\r\n", region.Ask(heir, $"XRANGE {region.Info(heir, "stream", "changes")} - +"));

        region.Lose(region[0]);
        Assert.Equal(Ok, region.Ask(heir, "CLUSTER ADDSLOTSRANGE 0 5460 TAKEOVER"));
        region.Net.Run(2000);
        Assert.Equal(Ok, region.Run("SET b 1"));
        var settings = Assert.Single(region.Primaries.Select(static host => host.Node.Changes!.Settings).Distinct());
        Assert.Equal((identity, 3_600_000, true), ($"{settings.Identity}", settings.MaxAgeMs, settings.Era > 7));
        Assert.Contains("\r\nb\r\n", region.Run($"XRANGE __changes__:{settings.Era} - +"));

        foreach (NetHost primary in region.Primaries)
        {
            Assert.Equal(Ok, region.Ask(primary, "CLUSTER CHANGES OFF"));
            region.Net.Run(1100);
        }

        Assert.All(region.Primaries, static host => Assert.Equal(0, host.Node.Changes!.Settings.Era));
        region.SwitchLogOn(settings.Era + 1);
        Assert.All(region.Primaries, host => Assert.Equal(identity, $"{host.Node.Changes!.Settings.Identity}"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_shard_of_a_standby_that_is_taken_over_without_data_is_a_standby_again(int shards)
    {
        var both = new TwoRegions(sourceShards: shards, shards).Follow();
        both.Write(5);
        NetHost[] members = [.. both.Standby.Hosts.Take(shards == 0 ? 3 : 1)];
        foreach (NetHost member in members) member.Kill();
        foreach (NetHost member in members)
        {
            foreach (string path in member.Disk.Keys.Where(static path => !path.Contains("nodes")).ToArray()) member.Disk.Remove(path);
            member.Boot();
        }

        both.Net.Run(3000);
        Assert.Equal(Ok, both.Standby.Ask(members[0], "CLUSTER FAILOVER TAKEOVER"));
        Assert.StartsWith("-", both.Standby.Ask(members[0], "SET b stray"));
        both.AssertEqual();
    }

    [Fact]
    public void Without_shared_settings_a_damaged_file_keeps_no_client_out_while_the_first_shard_is_lost()
    {
        Region region = Scenes.Logging();
        region.Net.Run(1500);
        region.Lose(region[0], region[2]);
        region[2].Disk.Single(static file => file.Key.EndsWith(".facts")).Value[5] ^= 1;
        region[2].Boot();
        region.Net.Run(3000);
        Assert.Equal("1", region.Info(region[2], "admits_clients", "facts"));
    }

    [Fact]
    public void A_cluster_without_facts_sends_no_call_and_writes_no_file_for_them()
    {
        var cluster = new ShardedCluster(isDurable: true);
        Assert.All(cluster.Net.Hosts, static host => Assert.Equal(0, host.Node.State.Statistics.CallsSent));
        Assert.DoesNotContain(cluster.Net.Hosts.SelectMany(static host => host.Disk.Keys), static path => path.Contains(".facts"));
    }
}

using System;
using System.Linq;
using Hexad.Cluster;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Standby;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.SingleShard;

/// <summary>A single shard with what <c>hexad create</c> gives it, while only some of its nodes are converted.</summary>
[Trait("length", "long")]
public sealed class MixedShapeTests
{
    private const string Ok = "+OK\r\n", Convert = "CLUSTER SINGLE-SHARD CONVERT FORCE", Cancel = "CLUSTER SINGLE-SHARD CANCEL";
    private const int PlainOffset = 3000;

    [Theory]
    [InlineData(3, 2, 1, 0)]
    [InlineData(0, 1, 2, 3)]
    public void The_shared_ports_of_members_and_a_spare_serve_at_each_step(params int[] order)
    {
        var scene = new ShardScene(isDurable: true, SharePorts);
        Assert.Equal(Ok, scene.Ask(scene.Add(7004, SharePorts), "CLUSTER MEET 127.0.0.1 7001"));
        scene.Net.Run(5000);
        Assert.Equal(Ok, scene.Ask(scene[0], Convert));
        int count = 0;
        foreach (int index in order)
        {
            Restart(scene.Net, scene[index], Sharded);
            NetHost primary = scene.Net.Hosts.Single(static host => host.Node.Cluster!.Machine.Myself.ServesSlots);
            foreach (NetHost host in scene.Net.Hosts)
            {
                Assert.Equal($":{++count}\r\n", scene.Ask(ShardScene.Relayed(host), "INCR visits"));
                Assert.Equal($":{++count}\r\n", scene.Ask(host.ConnectTo(host.Port + PlainOffset, "127.0.0.1"), "INCR visits"));
                Assert.StartsWith("*2\r\n", scene.Ask(ShardScene.Sentinel(host), "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"));
                if (primary.Node.Cluster!.Machine.Layout is not null)
                    Assert.StartsWith("*3\r\n", scene.Ask(ShardScene.Sentinel(host), "SENTINEL SENTINELS mymaster"));
            }
        }

        Assert.All(scene.Net.Hosts, static host => Assert.Null(host.Node.Cluster!.Machine.Layout));
    }

    [Fact]
    public void A_conversion_stays_called_off_when_a_member_returns_that_has_missed_that()
    {
        var scene = new ShardScene(isDurable: true);
        Assert.Equal(Ok, scene.Ask(scene[0], Convert));
        Restart(scene.Net, scene[2], Sharded);
        Assert.Contains("7003 is converted", scene.Ask(scene[0], Cancel));
        Restart(scene.Net, scene[2], null);
        scene[1].Kill();
        Assert.Equal(Ok, scene.Ask(scene[0], Cancel));
        scene[1].Boot();
        scene.Net.Run(5000);
        Assert.All(scene.Net.Hosts, static host => Assert.Equal(ShardStage.Lasting, host.Node.Cluster!.Machine.Layout!.Stage));

        Assert.Equal(Ok, scene.Ask(scene[0], Convert));
        foreach (NetHost host in scene.Net.Hosts) Restart(scene.Net, host, Sharded);
        Assert.All(scene.Net.Hosts, static host => Assert.Null(host.Node.Cluster!.Machine.Layout));
    }

    [Fact]
    public void A_standby_follows_a_single_shard_at_each_step_and_copies_it_anew_when_that_is_converted()
    {
        TwoRegions scene = new TwoRegions(sourceShards: 0, shards: 0).Follow();
        Assert.Equal(Ok, scene.Standby.Run(Convert));
        Assert.Equal(Ok, scene.Source.Run(Convert));
        foreach (NetHost host in scene.Standby.Hosts.Concat(scene.Source.Hosts.Skip(1)))
        {
            Restart(scene.Net, host, Sharded);
            WriteAcrossSlots(scene.Source);
            scene.AssertEqual();
            Assert.Single(scene.Net.Hosts.Select(each => scene.Source.Ask(each, "DEBUG DIGEST")).Distinct());
        }

        CopyAnew();
        Restart(scene.Net, scene.Source[0], Sharded);
        scene.Standby.AwaitStatus("cause", "new-era");
        CopyAnew();

        void CopyAnew()
        {
            Assert.Equal(Ok, scene.Standby.Run("CLUSTER STANDBY RESET"));
            scene.Follow().Write(2);
            scene.AssertEqual();
        }
    }

    [Fact]
    public void A_converted_replica_serves_the_changes_of_a_single_shard_in_their_order()
    {
        TwoRegions scene = new TwoRegions(sourceShards: 0, shards: 0).Follow();
        Region source = scene.Source;
        Assert.Equal(Ok, source.Run(Convert));
        Restart(scene.Net, source[2], Sharded);
        scene.Standby.Run("CLUSTER STANDBY STOP");
        WriteAcrossSlots(source);
        scene.Net.Run(1000);

        // A member that gets a new copy has no history.
        for (int index = 1; index >= 0; index--)
        {
            source[index].Kill();
            foreach (string path in source[index].Disk.Keys.Where(static path => path.Contains(".aof")).ToArray())
                source[index].Disk.Remove(path);
            source[index].Boot();
            scene.Net.Run(10_000);
            Assert.Equal(Ok, source.Ask(source[index], "CLUSTER FAILOVER"));
            scene.Net.Run(3000);
        }

        scene.Follow().AssertEqual();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void With_shared_ports_a_standby_that_is_behind_passes_the_division_without_a_copy(bool isConvertedFirst)
    {
        TwoRegions scene = WithSharedPorts().Follow();
        Region source = scene.Source;
        if (isConvertedFirst)
        {
            ConvertAll(scene.Standby);
            scene.Standby.Run("CLUSTER STANDBY STOP");
        }

        Assert.Equal(Ok, source.Run(Convert));
        Restart(scene.Net, source[2], Sharded);
        Assert.Equal(Ok, source.Ask(source[2], "CLUSTER FAILOVER"));
        Restart(scene.Net, source[1], Sharded);
        scene.Write(2);
        Assert.Equal(Ok, source.Ask(source[0], "CLUSTER FAILOVER"));
        scene.Net.Run(3000);
        WriteAcrossSlots(source);
        Restart(scene.Net, source[0], Sharded);

        // The flush of each later slot must leave the key b, which is written under the same stamp.
        NetClient client = source.Port();
        Assert.All("SELECT 1; SET a 1; MULTI; FLUSHDB; SET b 1; EXEC".Split("; "),
            call => Assert.DoesNotMatch("^-", source.Call(client, call.Split(' '))));
        if (!isConvertedFirst)
        {
            scene.Standby.AwaitStatus("cause", "unsupported");
            ConvertAll(scene.Standby);
        }

        scene.Follow().AssertEqual();
        Assert.All(scene.Standby.Hosts, static host => Assert.Equal(0, host.Node.Standby!.TotalCopiedSlots));
        source.Until(() => scene.Standby.Hosts.TrueForAll(static host => !host.Node.Standby!.State.Source!.IsUndivided));
    }

    [Fact]
    public void A_single_shard_takes_no_copy_of_a_divided_source_until_it_is_converted()
    {
        TwoRegions scene = WithSharedPorts();
        Assert.Equal(Ok, scene.Source.Call(["MSET", .. Enumerable.Range(0, 400).Select(static number => $"{number}")]));
        Assert.Equal(Ok, scene.Standby.Ask(scene.Standby[0], "CONFIG SET maxmemory 1"));
        Assert.Equal(Ok, scene.Standby.Run($"CLUSTER STANDBY FOLLOW {scene.Source.Address}"));
        ConvertAll(scene.Source);
        Assert.Equal("copying", scene.Standby.Status("state"));
        Assert.Equal(Ok, scene.Standby.Ask(scene.Standby[0], "CONFIG SET maxmemory 0"));
        scene.Net.Run(3000);

        ConvertAll(scene.Standby);
        scene.AssertEqual();
    }

    [Fact]
    public void A_standby_that_is_converted_while_it_is_stopped_gets_a_whole_flush_of_the_single_shard()
    {
        TwoRegions scene = WithSharedPorts().Follow();
        scene.Write(2);
        scene.CatchUp();
        Assert.StartsWith(":", scene.Standby.Run("CLUSTER STANDBY STOP"));
        Assert.Equal(Ok, scene.Source.Run("FLUSHALL"));
        ConvertAll(scene.Standby);
        ConvertAll(scene.Source);
        Assert.Equal(Ok, scene.Source.Run("SET last 1"));

        Assert.Equal("stopped", scene.Standby.Status("state"));
        scene.Follow().AssertEqual();
    }

    [Theory]
    [InlineData("FT.CREATE new SCHEMA t TEXT; FT.ALTER new SCHEMA ADD u TAG; FT.ALIASADD it new; FT.DROPINDEX old DD; FT.DICTADD words a")]
    [InlineData("FLUSHALL")]
    public void A_converted_standby_gets_the_indexes_of_a_single_shard(string calls)
    {
        TwoRegions scene = WithSharedPorts().Follow();
        Assert.Equal(Ok, scene.Source.Run("FT.CREATE old SCHEMA t TEXT"));
        ConvertAll(scene.Standby);
        Assert.All($"HSET first t x; {calls}; HSET last u y".Split("; "), call => Assert.DoesNotMatch("^-", scene.Source.Run(call)));
        AssertSameIndexes();
        Restart(scene.Net, scene.Standby.Primaries.Single(), Sharded);
        ConvertAll(scene.Source);
        Assert.Equal(Ok, scene.Source.Run("FT.CREATE later SCHEMA t TEXT"));
        AssertSameIndexes();

        void AssertSameIndexes()
        {
            scene.AssertEqual();
            Assert.Equal("none", scene.Standby.Status("cause"));
            Assert.All(["FT._LIST", "FT.SEARCH it @u:{y}", "FT.DICTDUMP words"],
                call => Assert.Equal(scene.Source.Run(call), scene.Standby.Run(call)));
        }
    }

    [Fact]
    public void A_converted_spare_brings_back_no_index_that_the_single_shard_has_dropped()
    {
        var scene = new ShardScene(isDurable: true, SharePorts);
        Assert.Equal(Ok, scene.Ask(scene.Add(7004, SharePorts), "CLUSTER MEET 127.0.0.1 7001"));
        scene.Net.Run(5000);
        Assert.Equal(Ok, scene.Ask(scene[0], Convert));
        for (int index = 3; index > 0; index--) Restart(scene.Net, scene[index], Sharded);
        AskAsPrimary(scene[1], "FT.CREATE old SCHEMA t TEXT");
        AskAsPrimary(scene[0], "FT.DROPINDEX old");

        Restart(scene.Net, scene[0], Sharded);
        Assert.Equal("*0\r\n", scene.Ask(ShardScene.Relayed(scene[1]), "FT._LIST"));

        void AskAsPrimary(NetHost host, string call)
        {
            Assert.Equal(Ok, scene.Ask(host, "CLUSTER FAILOVER"));
            scene.Net.Run(3000);
            Assert.Equal(Ok, scene.Ask(ShardScene.Relayed(host), call));
            scene.Net.Run(3000);
        }
    }

    private static TwoRegions WithSharedPorts() =>
        new(sourceShards: 0, shards: 0, change: static options => options.PrimaryPortShared = true);

    private static void ConvertAll(Region region)
    {
        Assert.Equal(Ok, region.Run(Convert));
        foreach (NetHost host in region.Hosts) Restart(region.Net, host, Sharded);
    }

    private static void WriteAcrossSlots(Region source)
    {
        const string Calls = "FLUSHALL; MSET a 1 x 2 y 3; SWAPDB 0 3; MSET p 1 q 2; FLUSHDB; MULTI; SET a 1; RENAME a b; SET b 2; EXEC; "
            + "RPUSH l 1 2; MSET w1 9 w2 8; SORT l BY w* GET w* STORE s";
        NetClient client = source.Port();
        Assert.All(Calls.Split("; "), call => Assert.DoesNotMatch("^-", source.Call(client, call.Split(' '))));
    }

    private static void Restart(NodeNet net, NetHost host, Action<NodeOptions>? change)
    {
        net.Run(1000);
        host.Kill();
        host.Change = change;
        host.Boot();
        net.Run(8000);
    }

    private static void SharePorts(NodeOptions options) =>
        (options.PrimaryPortShared, options.PrimaryPortPlain, options.SentinelPortTarget) =
            (true, options.Port + PlainOffset, SentinelTarget.PrimaryPort);

    private static void Sharded(NodeOptions options)
    {
        (options.ClusterSingleShard, options.ClusterDatabases) = (false, 16);
        if (options.SentinelPortTarget == SentinelTarget.Port) options.SentinelPort = 0;
    }
}

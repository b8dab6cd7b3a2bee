using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Standby;

/// <summary>After a change of roles exactly one side accepts writes, and its clients find it.</summary>
public sealed class RoleChangeTests
{
    private const int MetricsOffset = 3000, SentinelOffset = 4000;

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void All_probes_but_the_ordinary_port_find_only_the_side_that_accepts_writes(int shards)
    {
        TwoRegions scene = new TwoRegions(shards, shards, change: options =>
            (options.MetricsPort, options.SentinelPort, options.StandbyNamesSource) =
            (options.Port + MetricsOffset, shards == 0 ? options.Port + SentinelOffset : 0, false)).Follow();
        scene.Switch();
        Assert.StartsWith("-READONLY", scene.Standby.Run("SET a 1"));
        NetClient balancer = scene.Standby[0].ConnectToWeb();
        balancer.Send("GET /health/machine?writable HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"u8.ToArray());
        scene.Net.Run(20);
        Assert.Matches("(?s)^HTTP/1.1 503.*standby", balancer.ReadAll());
        foreach ((Region side, bool isFound) in ((Region, bool)[])[(scene.Source, true), (scene.Standby, false)])
        {
            Assert.Contains(isFound ? "role:master" : "role:slave", side.Run("INFO replication"));
            Assert.Contains(isFound ? "master" : "slave", side.Run("ROLE"));
            Assert.Contains(isFound ? "master" : "replica", side.Run("HELLO"));
            Assert.Contains("role:master", side.Ask(side[0], "INFO replication"));
            NetClient probe = side[0].ConnectToWeb();
            probe.Send("GET /health/primary HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"u8.ToArray());
            scene.Net.Run(20);
            Assert.StartsWith(isFound ? "HTTP/1.1 200" : "HTTP/1.1 503", probe.ReadAll());
            foreach (NetHost host in side.Hosts.Where(_ => shards == 0))
            {
                NetClient sentinel = host.ConnectTo(host.Port + SentinelOffset, "127.0.0.1");
                Assert.StartsWith(isFound ? "*2" : "*-1", side.Call(sentinel, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster"));
                Assert.Equal(!isFound, side.Call(sentinel, "SENTINEL", "MASTERS").Contains("s_down", StringComparison.Ordinal));
            }
        }
    }

    [Theory]
    [InlineData(0, UnknownOutcome.Error)]
    [InlineData(2, UnknownOutcome.Error)]
    [InlineData(2, UnknownOutcome.Close)]
    public void The_old_side_disconnects_its_clients_also_those_that_come_back(int shards, UnknownOutcome outcome)
    {
        TwoRegions scene = new TwoRegions(shards, shards, change: options => options.PrimaryPortUnknownOutcome = outcome).Follow();
        Region old = scene.Source;
        NetClient[] clients = [old.Begin("BLPOP a 0"), old.Begin("SUBSCRIBE news"), old.Begin("GET b")];
        NetClient tool = old.Begin("CLUSTER STANDBY STATUS");
        scene.Net.Run(50);
        scene.Switch();
        Assert.All(clients, static client => Assert.True(client.IsClosed));

        (NetClient writer, NetClient subscriber) = (old.Port(), old.Begin("SUBSCRIBE news"));
        Assert.Matches(outcome == UnknownOutcome.Close ? "^$" : "READONLY",
            old.Call(writer, "EVAL", "return redis.call('incr', KEYS[1])", "1", "a"));
        scene.Net.Run(20);
        Assert.Equal((true, false), (writer.IsClosed, subscriber.IsClosed));
        scene.Net.Run(2000);
        Assert.Equal((true, false), (subscriber.IsClosed, tool.IsClosed));

        scene.Switch();
        Assert.Equal(Ok, old.Call(writer = old.Port(), "SET", "a", "1"));
        scene.Net.Run(2500);
        Assert.False(writer.IsClosed);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_job_that_has_not_arrived_returns_at_the_switch_and_not_at_the_switch_back(int shards)
    {
        TwoRegions scene = new TwoRegions(shards, shards, change: RedeliveryScene.OfAllLists(60_000)).Follow();
        scene.Source.Run("RPUSH b job done");
        Assert.Contains("done", scene.Source.Run("BRPOP b 0"));
        scene.Source.Port().Send("BRPOP b 0\r\n"u8.ToArray());
        scene.Net.Run(100);
        scene.Switch();
        Assert.Equal(":1\r\n", scene.Source.Run("LLEN b"));
        Assert.Equal("$3\r\njob\r\n", scene.Source.Run("LPOP b"));
        scene.Standby[0].Kill();
        scene.Net.Run(4000);
        scene.Switch();
        scene.Net.Run(500);
        Assert.Equal(":0\r\n", scene.Source.Run("LLEN b"));
    }

    [Fact]
    public void A_seal_names_its_successor_and_serves_no_other()
    {
        Region source = new TwoRegions(2, 1).Source;
        long last = NumberOf(source.Run("CLUSTER STANDBY SEAL FOR west 1 5"));
        Assert.StartsWith("-MISMATCH", source.Run("CLUSTER STANDBY SEAL FOR north 1 6"));
        Assert.Equal(last, NumberOf(source.Run("CLUSTER STANDBY SEAL FOR west.example 1 5")));
        Assert.Equal(("west.example:1", "5"), (source.Status("successor"), source.Status("successor-id")));
    }

    [Fact]
    public void A_failback_deletes_nothing_unless_it_can_follow_and_no_write_gets_in_its_way()
    {
        TwoRegions scene = new TwoRegions(2, 1).Follow();
        (Region old, Region next) = (scene.Source, scene.Standby);
        scene.Write(2);
        scene.CatchUp();
        foreach (string unfit in (string[])[old.Address, next.Address])
            Assert.StartsWith("-", old.Run($"CLUSTER STANDBY FOLLOW {unfit} FORCE"));
        Assert.Equal(("1", ":5\r\n"), (old.Status("writable"), old.Run("DBSIZE")));
        NumberOf(next.Run("CLUSTER STANDBY PROMOTE"));
        NetClient tool = old.Begin($"CLUSTER STANDBY FOLLOW {next.Address} FORCE");
        for (int ms = 0; ms < 60; ms++)
        {
            old.Begin("MSET {a}stray 1 {b}stray 1");
            scene.Net.Run(1);
        }

        Assert.Equal(Ok, old.Read(tool));
        old.AwaitStatus("cause", "none");
        Assert.Equal(next.Data(), old.Data());
    }

    [Fact]
    public void A_fence_outlasts_a_failover_and_seals_the_old_side_once_it_may()
    {
        TwoRegions scene = new TwoRegions(2, 1).Follow();
        (Region old, Region next) = (scene.Source, scene.Standby);
        Assert.StartsWith("-NOTSTANDBY", next.Run("CLUSTER STANDBY FENCE west 1"));
        NumberOf(next.Run("CLUSTER STANDBY PROMOTE"));
        Assert.Equal(Ok, old.Run("ACL SETUSER link on nopass %R~* +xchanges"));
        next.Hosts.ForEach(static host => host.Node.State.Options.StandbyUser = "link");
        Assert.Equal(Ok, next.Run("CLUSTER STANDBY FENCE west 1"));
        next[0].Kill();
        scene.Net.Run(4000);
        Assert.Contains("+cluster|fence", next.Info(next.Primaries.Single(), "fence_detail"));
        Assert.Equal((Ok, Ok), (old.Run("SET a late"), old.Run("ACL SETUSER link +cluster|fence")));
        old.AwaitStatus("state", "sealed");
        Assert.Equal(("west:1", "1"), (old.Status("successor"), old.Status("superseded")));
        Assert.Contains("late", old.Run($"XRANGE {next.Status("source-stream")}:arguments {next.Status("stamp")} +"));
        next.Until(() => next.Info(next.Primaries.Single(), "fence_pending") == "0");
    }

    [Fact]
    public void A_fence_that_is_refused_ends_when_the_old_side_has_become_a_standby()
    {
        TwoRegions scene = new TwoRegions(1, 1).Follow();
        (Region old, Region next) = (scene.Source, scene.Standby);
        NumberOf(next.Run("CLUSTER STANDBY PROMOTE"));
        next[0].Node.State.Options.StandbyUser = "link";
        Assert.Equal((Ok, Ok), (old.Run("ACL SETUSER link on nopass %R~* +xchanges"), next.Run("CLUSTER STANDBY FENCE west 1")));
        scene.Net.Run(200);
        Assert.Equal(("1", Ok), (next.Info(next[0], "fence_pending"), old.Run($"CLUSTER STANDBY FOLLOW {next.Address} FORCE")));
        scene.Net.Run(2500);
        Assert.Equal("0", next.Info(next[0], "fence_pending"));
    }

    [Fact]
    public void Only_a_later_promotion_of_the_same_data_seals_a_cluster()
    {
        TwoRegions scene = new TwoRegions(1, 1).Follow();
        scene.Switch();
        (Region earlier, Region later) = (scene.Source, scene.Standby);
        NumberOf(later.Run("CLUSTER STANDBY PROMOTE"));
        Assert.StartsWith("-MISMATCH", earlier.Run($"CLUSTER FENCE other 1 1 12345 {1L << 50}"));
        Assert.Equal(Ok, earlier.Run("CLUSTER STANDBY FENCE west 1"));
        earlier.Until(() => earlier.Info(earlier[0], "fence_detail").Contains("MISMATCH", StringComparison.Ordinal));
        Assert.Equal((Ok, "0"), (earlier.Run("CLUSTER STANDBY NOFENCE"), earlier.Info(earlier[0], "fence_pending")));
        Assert.Equal((Ok, Ok), (earlier.Run("CLUSTER STANDBY FENCE west 1"), later.Run("CLUSTER STANDBY FENCE east 1")));
        scene.Net.Run(1000);
        Assert.Equal(("sealed", "promoted"), (earlier.Status("state"), later.Status("state")));
    }

    [Fact]
    public void A_promotion_keeps_the_limits_that_the_log_of_the_source_had_last()
    {
        TwoRegions scene = new TwoRegions(1, 1).Follow();
        Assert.Equal(Ok, scene.Source.Ask(scene.Source[0], "CLUSTER CHANGES ON 7 7200000 5000000000"));
        scene.Net.Run(5500);
        NumberOf(scene.Standby.Run("CLUSTER STANDBY PROMOTE"));
        Assert.Contains("max_age_ms:7200000\r\nchanges_max_bytes:5000000000", scene.Standby.Run("INFO changes"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_standby_without_a_cut_names_the_slots_that_are_behind_and_opens_by_force(bool lacksCopy)
    {
        var scene = new TwoRegions(1, 2, replicas: 1, static options => options.AppendFsync = AppendFsync.Always);
        (Region source, Region standby) = (scene.Source, scene.Standby);
        source.Run("MSET a 1 b 1");
        if (lacksCopy)
        {
            standby[1].Node.State.Options.StandbyPasswordFile = "missing";
            Assert.Equal(Ok, standby.Run($"CLUSTER STANDBY FOLLOW {source.Address}"));
            standby.AwaitStatus("copied-slots", "8192");
            source.Run("MSET a 2 b 2");
            scene.Net.Run(1000);
        }
        else
        {
            scene.Follow().Standby[3].Kill();
            scene.Net.Run(3000);
            source.Run("MSET a 2 b 2");
            scene.CatchUp();
            standby[1].Kill();
            standby[3].Change = static options => options.StandbyPasswordFile = "missing";
            standby[3].Boot();
            scene.Net.Run(1000);
            Assert.Equal(Ok, standby.Ask(standby[3], "CLUSTER FAILOVER TAKEOVER"));
            scene.Net.Run(3000);
        }

        Assert.Matches(lacksCopy ? "^8192-16383@0$" : @"^8192-16383@\d{5,}$", standby.Status("behind"));
        long stamp = NumberOf(standby.Run("CLUSTER STANDBY PROMOTE FORCE"));
        Assert.Equal((lacksCopy ? ":1\r\n" : ":2\r\n", ":3\r\n"), (standby.Run("INCR a"), standby.Run("INCR b")));
        Assert.StartsWith("*2\r\n", standby.Run($"XRANGE {standby.Info(standby[0], "stream", "changes")} - +"));
        NumberOf(source.Run("CLUSTER STANDBY SEAL"));
        Assert.StartsWith("-DIVERGED", source.Run($"CLUSTER STANDBY FOLLOW {standby.Address} AFTER {stamp}"));
    }
}

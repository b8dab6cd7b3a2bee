using System;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Standby;

/// <summary>A standby takes the role of its source, after a disaster or as planned.</summary>
public sealed class PromotionTests
{
    [Fact]
    public void A_promotion_drops_what_only_one_shard_has_and_the_old_stream_has_the_rest()
    {
        TwoRegions scene = new TwoRegions().Follow();
        (Region source, Region standby) = (scene.Source, scene.Standby);
        scene.Write();
        scene.CatchUp();
        string[] before = source.Data();
        standby[1].Node.State.Options.StandbyPasswordFile = "missing";
        source.Run("CLIENT KILL TYPE normal");
        scene.Net.Run(500);
        source.Run("MSET a lost b lost");
        standby.Until(() => standby[0].Node.Standby!.State.WindowBytes > 0);
        long stamp = NumberOf(standby.Run("CLUSTER STANDBY PROMOTE"));
        Assert.Equal(before, standby.Data());
        Assert.Equal(stamp, NumberOf(standby.Run("CLUSTER STANDBY PROMOTE")));
        Assert.StartsWith("-BEHIND", standby.Run($"CLUSTER STANDBY PROMOTE ATLEAST {stamp + 1}"), StringComparison.Ordinal);
        Assert.StartsWith("*2\r\n", source.Run($"XRANGE {standby.Status("source-stream")} {stamp + 1} +"), StringComparison.Ordinal);
        Assert.Equal(Ok, standby.Run("SET b new"));
        Assert.StartsWith("*1\r\n", standby.Run($"XRANGE __changes__:{stamp} - +"), StringComparison.Ordinal);

        // It comes back in a new era, as after a takeover. Its shards have ended the old one at different stamps.
        source.Run("SET c later");
        scene.Net.Run(100);
        source.SwitchLogOn(era: 8);
        source.Run("SET c new");
        Assert.StartsWith("-CHANGESLOST", source.Run($"XRANGE __changes__:7 {stamp + 1} +"), StringComparison.Ordinal);
        Assert.StartsWith("*3\r\n", source.Run($"XRANGE __changes__:7:arguments:ended {stamp + 1} +"), StringComparison.Ordinal);
        Assert.StartsWith("*1\r\n", source.Run("XRANGE __changes__:8:ended - +"), StringComparison.Ordinal);
        Assert.StartsWith("-CHANGESLOST", source.Run($"XRANGE __changes__:6:ended {stamp + 1} +"), StringComparison.Ordinal);
        Assert.StartsWith("*1\r\n", source.Run("XREAD STREAMS __changes__:7:ended 0"), StringComparison.Ordinal);

        // The old side has writes of its own, so it follows only when it has been emptied.
        NumberOf(source.Run("CLUSTER STANDBY SEAL"));
        Assert.StartsWith("-DIVERGED", source.Run($"CLUSTER STANDBY FOLLOW {standby.Address} AFTER {stamp}"), StringComparison.Ordinal);
        Assert.Equal((Ok, Ok), (source.Run("CLUSTER STANDBY UNSEAL"), source.Run("FLUSHALL")));
        Assert.Equal(Ok, source.Run($"CLUSTER STANDBY FOLLOW {standby.Address}"));
        source.AwaitStatus("cause", "none");
        Assert.Equal(standby.Data(), source.Data());
    }

    [Fact]
    public void During_the_first_copy_it_serves_no_data_moves_no_slot_and_cannot_be_promoted()
    {
        var scene = new TwoRegions(sourceShards: 2);
        (Region source, Region standby) = (scene.Source, scene.Standby);
        scene.Write();
        standby.Ask(standby[1], "CONFIG SET maxmemory 1");
        Assert.Equal(Ok, standby.Run($"CLUSTER STANDBY FOLLOW {source.Address}"));
        standby.AwaitStatus("copied-slots", "8192");
        Assert.Equal(("copying", "0", "0"), (standby.Status("state"), standby.Status("stamp"), standby.Status("writable")));
        Assert.StartsWith("-LOADING", standby.Run("GET a"), StringComparison.Ordinal);
        Assert.StartsWith("-INCOMPLETE", standby.Run("CLUSTER STANDBY PROMOTE"), StringComparison.Ordinal);
        standby.Ask(standby[0], "CLUSTER MIGRATION IMPORT 9000 9000");
        standby.Until(() => standby.Ask(standby[0], "CLUSTER MIGRATION STATUS ALL").Contains("first copy", StringComparison.Ordinal));
        scene.Write();
        standby.Ask(standby[1], "CONFIG SET maxmemory 0");
        scene.AssertEqual();
    }

    [Fact]
    public void Planned_switches_in_both_directions_lose_nothing_and_copy_nothing()
    {
        TwoRegions scene = new TwoRegions().Follow();
        for (int round = 0; round < 3; round++)
        {
            scene.Write(5);
            // It is under way when the writes end.
            NetClient late = scene.Source.Port();
            string begun = late.Call("MSET", "a", "late", "b", "late", "c", "late");
            scene.Net.Run(round);
            string[] keys = ["a", "b", "c"];
            scene.Switch();
            int count = scene.Standby.Read(late, begun) == Ok ? 3 : 0;
            Assert.Equal(count, keys.Count(key => scene.Source.Run($"GET {key}") == "$4\r\nlate\r\n"));
            Assert.StartsWith("-READONLY", scene.Standby.Run("SET a 1"), StringComparison.Ordinal);
            scene.Write(5);
            scene.AssertEqual();
        }

        Assert.Equal(SlotIndex.Count, scene.CopiedSlots());
    }

    [Fact]
    public void A_switch_that_is_cut_off_at_any_time_never_has_two_sides_that_accept_writes_and_can_be_repeated()
    {
        TwoRegions scene = new TwoRegions(sourceShards: 2).Follow();
        bool Accepts(Region region) => region.Primaries.Any(static host => host.Node.Standby!.State.Role.AcceptsWrites());
        string Interrupt(Region region, string line)
        {
            for (int ms = 0; ; ms++)
            {
                NetClient tool = region.Begin(line);
                scene.Net.Run(ms);
                string reply = tool.Read();
                tool.Leave(Serving.Seam.LinkFault.Reset);
                Assert.False(Accepts(scene.Source) && Accepts(scene.Standby));
                if (reply.Length > 0) return reply;
            }
        }

        scene.Write();
        long last = NumberOf(Interrupt(scene.Source, "CLUSTER STANDBY SEAL"));
        long stamp = NumberOf(Interrupt(scene.Standby, $"CLUSTER STANDBY PROMOTE ATLEAST {last}"));
        Assert.Equal(last, NumberOf(scene.Source.Run("CLUSTER STANDBY SEAL")));
        Assert.Equal(Ok, Interrupt(scene.Source, $"CLUSTER STANDBY FOLLOW {scene.Standby.Address} AFTER {stamp}"));
        Assert.Equal((false, true), (Accepts(scene.Source), Accepts(scene.Standby)));
        Assert.Equal(scene.Source.Data(), scene.Standby.Data());
    }

    [Fact]
    public void A_sealed_cluster_does_not_follow_the_promoted_standby_of_another()
    {
        TwoRegions scene = new TwoRegions(1, 1).Follow();
        var third = new Region(scene.Net, 7201, shards: 1);
        third.SwitchLogOn();
        long last = NumberOf(third.Run("CLUSTER STANDBY SEAL"));
        long stamp = NumberOf(scene.Standby.Run($"CLUSTER STANDBY PROMOTE ATLEAST {last}"));
        string reply = third.Run($"CLUSTER STANDBY FOLLOW {scene.Standby.Address} AFTER {stamp}");
        Assert.StartsWith("-MISMATCH", reply, StringComparison.Ordinal);
    }

    [Fact]
    public void A_former_source_of_which_only_one_shard_follows_can_be_promoted_again()
    {
        TwoRegions scene = new TwoRegions(3, 1, change: static options => options.ClusterCallTimeoutMs = 1000).Follow();
        Region source = scene.Source;
        scene.Write(2);
        string[] data = source.Data();
        long stamp = NumberOf(scene.Standby.Run($"CLUSTER STANDBY PROMOTE ATLEAST {NumberOf(source.Run("CLUSTER STANDBY SEAL"))}"));
        // The last shard passes the check, and is paused before the order.
        source.Begin($"CLUSTER STANDBY FOLLOW {scene.Standby.Address} AFTER {stamp}");
        source.Until(() => source[0].Node.Standby!.State.Role == StandbyRole.Following);
        source[2].Connect().Run("CLIENT PAUSE 1500 WRITE");
        scene.Standby.Hosts.ForEach(static host => host.Kill());
        scene.Net.Run(2000);
        Assert.Equal(("mixed", "0"), (source.Status("state"), source.Status("writable")));
        Assert.Equal(stamp, NumberOf(source.Run("CLUSTER STANDBY PROMOTE")));
        Assert.Equal(data, source.Data());
        Assert.Equal(Ok, source.Run("MSET a 1 b 1 c 1"));
    }

    [Fact]
    public void A_promotion_that_has_opened_one_shard_opens_the_others_by_itself()
    {
        TwoRegions scene = new TwoRegions(1, 3, change: static options => options.ClusterCallTimeoutMs = 1000).Follow();
        Region standby = scene.Standby;
        standby.Begin("CLUSTER STANDBY PROMOTE");
        standby.Until(() =>
        {
            standby[2].ReceivesAtMs = scene.Net.NowMs + 5;
            return standby[0].Node.Standby!.State.Role == StandbyRole.Promoted;
        });
        standby[2].Connect().Run("CLIENT PAUSE 2000 WRITE");
        scene.Net.Run(1500);
        Assert.Equal("mixed", standby.Status("state"));
        standby.AwaitStatus("state", "promoted");
        Assert.Equal(Ok, standby.Run("MSET a 1 b 1 c 1"));
    }

    [Fact]
    public void A_sealed_source_stays_sealed_through_a_failover_until_it_is_unsealed()
    {
        TwoRegions scene = new TwoRegions(sourceShards: 1, shards: 1, sourceReplicas: 2).Follow();
        Region source = scene.Source;
        source.Run("SET short 1 PX 500");
        long last = NumberOf(source.Run("CLUSTER STANDBY SEAL"));
        source[0].Kill();
        scene.Net.Run(5000);
        Assert.StartsWith("-READONLY", source.Run("SET a 1"), StringComparison.Ordinal);
        Assert.Equal(("$-1\r\n", ":1\r\n", $"{last}"), (source.Run("GET short"), source.Run("DBSIZE"), source.Status("stamp")));
        Assert.Equal(Ok, source.Run("CLUSTER STANDBY UNSEAL"));
        scene.Write(2);
        scene.Follow().AssertEqual();
        Assert.Equal(SlotIndex.Count, scene.CopiedSlots());
    }

    [Fact]
    public void A_temporary_index_that_only_the_source_has_used_keeps_its_keys_through_a_switch()
    {
        TwoRegions scene = new TwoRegions(1, 1).Follow();
        Assert.Equal(Ok, scene.Source.Run("FT.CREATE i TEMPORARY 2 SCHEMA t TEXT"));
        scene.Source.Run("HSET h t word");
        for (int i = 0; i < 4; i++)
        {
            scene.Net.Run(800);
            scene.Source.Run("FT.SEARCH i word");
        }

        scene.Switch();
        scene.Net.Run(1000);
        Assert.Equal(":1\r\n", scene.Source.Run("EXISTS h"));
        scene.Net.Run(3000);
        Assert.Equal(":0\r\n", scene.Source.Run("EXISTS h"));
    }

    [Fact]
    public void A_switch_does_not_open_a_standby_at_which_one_of_the_last_changes_has_failed()
    {
        TwoRegions scene = new TwoRegions(1, 1).Follow();
        (Region source, Region standby) = (scene.Source, scene.Standby);
        source.Run("RPUSH b 1");
        scene.CatchUp();
        standby[0].Node.State.Databases[0].Delete("b"u8, Keyspace.FreeMode.Now);
        source.Run("LSET b 0 2");
        long last = NumberOf(source.Run("CLUSTER STANDBY SEAL"));
        Assert.StartsWith("-DIVERGED", standby.Run($"CLUSTER STANDBY PROMOTE ATLEAST {last}"), StringComparison.Ordinal);
        Assert.Equal("0", standby.Status("writable"));
        Assert.InRange(NumberOf(standby.Run("CLUSTER STANDBY PROMOTE")), last, long.MaxValue);
    }

    [Fact]
    public void A_report_that_is_later_than_the_others_does_not_pass_for_an_unfinished_copy()
    {
        TwoRegions scene = new TwoRegions(1, 2).Follow();
        Region standby = scene.Standby;
        string AskWithDelay(string action)
        {
            NetClient tool = standby[2].Connect();
            standby[1].ReceivesAtMs = scene.Net.NowMs + 700;
            tool.Send(System.Text.Encoding.ASCII.GetBytes($"CLUSTER STANDBY {action}\r\n"));
            scene.Net.Run(1);
            standby[1].ReceivesAtMs = 0;
            scene.Write(1);
            return standby.Read(tool);
        }

        Assert.DoesNotContain("stamp\r\n:0\r\n", AskWithDelay("STATUS"), StringComparison.Ordinal);
        NumberOf(AskWithDelay("PROMOTE"));
        Assert.Equal(scene.Source.Data(), standby.Data());
    }

    [Fact]
    public void Metrics_have_the_state_and_the_lag_and_no_text()
    {
        TwoRegions scene = new TwoRegions(1, 1, change: static options => options.MetricsPort = options.Port + 3000).Follow();
        NetClient scraper = scene.Standby[0].ConnectToWeb();
        scraper.Send("GET /metrics HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"u8.ToArray());
        scene.Net.Run(100);
        string[] lines = scraper.ReadAll().Split('\n');
        foreach (string line in (string[])["state{state=\"following\"} 1", "cause{cause=\"none\"} 1", "link_up 1", "needs_operator 0"])
            Assert.Contains($"hexad_standby_{line}", lines);
        Assert.Contains(lines, static line => line.StartsWith("hexad_standby_lag_seconds 0.", StringComparison.Ordinal));
        Assert.DoesNotContain(lines, static line => line.Contains("standby_source", StringComparison.Ordinal));
    }
}

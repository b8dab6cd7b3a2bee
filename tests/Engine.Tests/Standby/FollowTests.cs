using System;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Introspection;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Standby;

/// <summary>What a standby gets from its source, and what its clients see.</summary>
public sealed class FollowTests
{
    private const string Library =
        "#!lua name=l\nredis.register_function{function_name='f',flags={'no-writes'},callback=function() return ";

    [Fact]
    public void It_gets_a_copy_and_then_each_change_with_databases_and_flushes()
    {
        var scene = new TwoRegions(change: static options => options.ClusterDatabases = 2);
        (Region source, NetClient second) = (scene.Source, scene.Source.Port());
        source.Call(second, "SELECT", "1");
        scene.Write();
        source.Call(second, "SET", "a", "second", "EX", "1000");
        scene.Follow().AssertEqual();
        scene.Write();
        string[] lines = ["SADD s 1 2 3", "SPOP s", "XADD x * f v", "HSET h f 1", "HEXPIRE h 900 FIELDS 1 f", "RENAME a z"];
        lines = [.. lines, "PFADD p x", "PFCOUNT p"];
        foreach (string line in lines) Assert.DoesNotMatch("^-", source.Run(line));
        source.Call(second, "MSET", "b", "1", "{b}2", "2", "only", "3");
        scene.AssertEqual();
        source.Call(second, "FLUSHDB");
        source.Call(second, "SET", "b", "later");
        scene.AssertEqual();
        source.Run("FLUSHALL");
        scene.Write(1);
        scene.AssertEqual();
        Assert.Equal(("following", "none", 16384), (scene.Standby.Status("state"), scene.Standby.Status("cause"), scene.CopiedSlots()));
        Assert.InRange(long.Parse(scene.Standby.Status("lag-ms")), 0, 999);
        Assert.NotEmpty(source.Info(source[0], "standby_position", "changes"));
    }

    [Fact]
    public void A_primary_does_not_outrun_a_slow_replica()
    {
        TwoRegions scene = new TwoRegions(shards: 1).Follow();
        (NetHost primary, NetHost replica) = (scene.Standby[0], scene.Standby[1]);
        replica.ReceivesAtMs = scene.Net.NowMs + 900;
        while (scene.Net.NowMs < replica.ReceivesAtMs - 500) scene.Write(1);
        long stored = primary.Node.Standby!.State.WindowBytes;
        while (scene.Net.NowMs < replica.ReceivesAtMs - 100) scene.Write(1);
        Assert.Equal(stored, primary.Node.Standby.State.WindowBytes);
        scene.AssertEqual();
    }

    [Fact]
    public void Writes_are_refused_on_both_ports_and_reads_are_served()
    {
        TwoRegions scene = new TwoRegions(sourceShards: 1).Follow();
        scene.Write(1);
        scene.CatchUp();
        Region standby = scene.Standby;
        string[][] writes =
        [
            ["SET", "b", "1"], ["BLPOP", "b", "0"], ["EVAL", "return redis.call('SET', KEYS[1], 1)", "1", "b"], ["FLUSHALL"],
            ["EVAL", "#!lua\nreturn 1", "1", "b"], ["FUNCTION", "FLUSH"], ["FT.CREATE", "i", "SCHEMA", "t", "TEXT"],
        ];
        foreach (string[] write in writes) Assert.Contains("READONLY", standby.Call(standby[0].Connect(), write), StringComparison.Ordinal);
        string[][] across = [["SET", "a", "1"], ["MSET", "a", "1", "b", "1"], ["EVAL", "redis.call('DEL', KEYS[2])", "2", "a", "b"]];
        foreach (string[] write in writes.Concat(across)) Assert.Contains("READONLY", standby.Call(write), StringComparison.Ordinal);
        foreach (NetClient client in (NetClient[])[standby.Port(), standby[0].Connect()])
        {
            standby.Call(client, "MULTI");
            string replies = standby.Call(client, "INCR", "b") + standby.Call(client, "EXEC");
            Assert.Contains("READONLY", replies, StringComparison.Ordinal);
        }

        Assert.Equal(scene.Source.Run("MGET a b c"), standby.Run("MGET a b c"));
        Assert.Equal(scene.Source.Run("GET b"), standby.Call("EVAL", "return redis.call('GET', KEYS[1])", "1", "b"));
        foreach (string line in (string[])["CLUSTER CHANGES ON 9 1 1", "CLUSTER DURABILITY OFF", "CONFIG SET appendonly no"])
            Assert.Contains("standby", standby.Ask(standby[0], line), StringComparison.Ordinal);
        Assert.StartsWith("-ERR", scene.Source.Ask(scene.Source[0], "CLUSTER SYNCSTANDBY x"), StringComparison.Ordinal);
        scene.AssertEqual();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_flush_that_has_emptied_a_standby_drops_no_index_of_its_source(bool hasEmptyPrimary)
    {
        var scene = new TwoRegions(sourceShards: 1);
        if (hasEmptyPrimary) scene.Standby.AddShard();
        Assert.Equal(Ok, scene.Source.Run("FT.CREATE i SCHEMA t TEXT"));
        scene.Source.Run("HSET a t word");
        Assert.Equal(Ok, scene.Standby.Run("FT.CREATE i SCHEMA t TEXT"));
        Assert.Equal(Ok, scene.Standby.Run("FLUSHALL"));
        scene.Net.Run(300);
        scene.Follow().Net.Run(3000);
        Assert.StartsWith("*2\r\n:1\r\n", scene.Standby.Run("FT.SEARCH i word NOCONTENT"), StringComparison.Ordinal);
    }

    [Fact]
    public void Functions_and_indexes_reach_all_shards_also_a_new_one()
    {
        var scene = new TwoRegions(sourceShards: 2);
        (Region source, Region standby) = (scene.Source, scene.Standby);
        source.Call("FUNCTION", "LOAD", Library + "1 end}");
        Assert.Equal(Ok, source.Run("FT.CREATE first SCHEMA t TEXT"));
        // Its mark is newer than the definition of the source.
        Assert.Equal(Ok, standby.Run("FT.CREATE first SCHEMA other TAG"));
        Assert.Equal(Ok, standby.Run("FT.DROPINDEX first"));
        source.Run("HSET a t word");
        scene.Follow();
        Assert.All(standby.Primaries, host => Assert.Equal(":1\r\n", standby.Ask(host, "FCALL_RO f 0")));
        Assert.Equal(Ok, source.Run("FT.CREATE second SCHEMA t TEXT"));
        source.Run("HSET b t word");
        source.Call("FUNCTION", "LOAD", "REPLACE", Library + "2 end}");
        scene.CatchUp();
        standby.Move(0, 4000, standby.AddShard());
        scene.CatchUp();
        foreach (NetHost host in standby.Primaries)
        {
            Assert.Equal(":2\r\n", standby.Ask(host, "FCALL_RO f 0"));
            foreach (string index in (string[])["first", "second"])
                Assert.StartsWith("*3\r\n:2\r\n", standby.Ask(host, $"FT.SEARCH {index} word NOCONTENT"), StringComparison.Ordinal);
        }

        source.Run("FUNCTION FLUSH");
        Assert.Equal(Ok, source.Run("FT.DROPINDEX first DD"));
        scene.Write(1);
        scene.AssertEqual();
        scene.Net.Run(3000);
        Assert.All(standby.Primaries, host => Assert.StartsWith("-ERR", standby.Ask(host, "FCALL_RO f 0"), StringComparison.Ordinal));
        Assert.All(standby.Primaries, host => Assert.Equal(source.Run("FT._LIST"), standby.Ask(host, "FT._LIST")));
    }

    [Fact]
    public void An_expired_key_is_hidden_and_stays_through_a_restart_and_a_move_for_the_change_that_extends_it()
    {
        TwoRegions scene = new TwoRegions(sourceShards: 1, change: static it => it.AppendFsync = Options.AppendFsync.Always).Follow();
        (Region source, Region standby) = (scene.Source, scene.Standby);
        foreach (string line in (string[])["SET b 1 PX 3000", "HSET {b}h f 1", "HPEXPIRE {b}h 3000 FIELDS 1 f"]) source.Run(line);
        scene.CatchUp();
        foreach (NetHost host in standby.Hosts) host.Node.State.Options.StandbyPasswordFile = "missing";
        source.Ask(source[0], "CLIENT KILL TYPE normal");
        Assert.Equal(":1\r\n", source.Run("PERSIST b"));
        source.Run("HPERSIST {b}h FIELDS 1 f");
        scene.Net.Run(4000);
        Assert.Equal(("source-unreachable", "-1"), (standby.Status("cause"), standby.Status("lag-ms")));
        Assert.Equal(("$-1\r\n", "$-1\r\n"), (standby.Run("GET b"), standby.Run("HGET {b}h f")));
        standby.Move(3000, 3500, standby[1]);
        standby.Ask(standby[1], "BGREWRITEAOF");
        scene.Net.Run(1000);
        standby[1].Kill();
        standby[1].Boot();
        scene.Net.Run(3000);
        foreach (NetHost host in standby.Hosts) host.Node.State.Options.StandbyPasswordFile = null;
        scene.AssertEqual();
        Assert.Equal(("$1\r\n1\r\n", "$1\r\n1\r\n"), (standby.Run("GET b"), standby.Run("HGET {b}h f")));
    }

    [Fact]
    public void The_bytes_of_the_lag_are_unknown_while_a_shard_of_the_source_is_down()
    {
        TwoRegions scene = new TwoRegions().Follow();
        scene.CatchUp();
        Assert.Equal("0", scene.Standby.Status("lag-bytes"));
        scene.Source[1].Kill();
        for (int i = 0; i < 4; i++)
        {
            scene.Net.Run(3000);
            Assert.Equal("-1", scene.Standby.Status("lag-bytes"));
        }
    }

    [Fact]
    public void A_standby_that_is_named_as_a_source_says_what_it_is()
    {
        TwoRegions scene = new TwoRegions(sourceShards: 1).Follow();
        string address = scene.Standby.Address;
        Assert.EndsWith("standby\r\n:1\r\n", scene.Source.Run($"CLUSTER STANDBY DESCRIBE {address}"), StringComparison.Ordinal);
        Assert.Contains("a standby itself", scene.Source.Run($"CLUSTER STANDBY FOLLOW {address}"), StringComparison.Ordinal);
    }

    [Fact]
    public void Without_memory_it_evicts_nothing_and_says_so_until_it_gets_more()
    {
        TwoRegions scene = new TwoRegions(sourceShards: 1).Follow();
        Region standby = scene.Standby;
        scene.Write();
        scene.CatchUp();
        string[] before = standby.Data();
        Assert.Equal(Ok, standby.Ask(standby[1], "CONFIG SET maxmemory-policy allkeys-random maxmemory 1"));
        scene.Net.Run(1000);
        scene.Write();
        scene.Net.Run(2000);
        Assert.Equal(before, standby.Data());
        Assert.Equal(("out-of-memory", "other-shard"), (standby.Status("cause"), standby.Info(standby[0], "cause")));
        Assert.Equal("-1", standby.Status("lag-bytes"));
        Assert.Equal("1", standby.Info(standby[1], "needs_operator"));
        Assert.Equal(Ok, standby.Ask(standby[1], "CONFIG SET maxmemory 0"));
        scene.AssertEqual();
    }

    [Fact]
    public void Failovers_full_copies_and_reshards_of_both_sides_need_no_new_copy()
    {
        TwoRegions scene = new TwoRegions(2, 2, replicas: 2, static it => it.StandbyWindowBytes = 500, sourceReplicas: 2).Follow();
        (Region source, Region standby) = (scene.Source, scene.Standby);
        // The first shard stores what it cannot apply, so its new member gets a window with the snapshot.
        standby.Ask(standby[1], "CLIENT PAUSE 3000 WRITE");
        scene.Write();
        scene.Net.Run(500);
        long bytes = standby[0].Node.Standby!.State.WindowBytes;
        Assert.True(bytes > 0);
        standby[2].Kill();
        foreach (string path in standby[2].Disk.Keys.Where(static path => path.Contains("append")).ToArray()) standby[2].Disk.Remove(path);
        standby[2].Boot();
        standby.Until(() => standby[2].Node.Standby!.State.WindowBytes >= bytes);
        scene.Net.Run(500);
        standby[0].Kill();
        source[1].Kill();
        scene.Net.Run(5000);
        scene.Write();
        scene.AssertEqual();
        standby[0].Boot();
        source[1].Boot();
        scene.Net.Run(5000);
        foreach (Region region in (Region[])[standby, source])
        {
            scene.Write(5);
            region.Move(3000, 8000, region.Primaries.Single(static host => !host.Node.Calls!.Serves(3000)));
        }

        scene.Write();
        scene.AssertEqual();
        Assert.Equal(SlotIndex.Count / 2, scene.CopiedSlots());
        foreach (NetHost host in standby.Hosts)
            Assert.Single(standby.Primaries, primary => standby.Ask(primary, "DEBUG DIGEST") == standby.Ask(host, "DEBUG DIGEST"));
    }

    [Fact, Trait("length", "long")]
    public void A_large_value_is_copied_and_a_change_that_is_larger_than_the_window_is_applied()
    {
        var scene = new TwoRegions(1, 2, change: static options => options.StandbyWindowBytes = 1 << 20);
        scene.Source.Call("SET", "large", new string('x', 5 << 20));
        scene.Follow();
        scene.Source.Call("APPEND", "large", new string('y', 5 << 20));
        scene.AssertEqual();
    }

    [Fact]
    public void A_value_that_arrives_in_parts_survives_a_failover_and_holds_its_slot_back()
    {
        TwoRegions scene = new TwoRegions(1, 2, replicas: 1, static options => options.ClusterCallTimeoutMs = 4000).Follow();
        (Region source, Region standby) = (scene.Source, scene.Standby);
        source.Run("SADD set x y");
        string payload = (string)ReplyTree.Parse(source.Run("DUMP set"))!, version = $"{(int)payload[^10]}";
        NetClient sender = source[0].Connect();
        source.Call(sender, "RESTORE-PART", "b", "BEGIN");
        Assert.Equal(Ok, source.Call(sender, "RESTORE-PART", "b", "ADD", version, payload[..4]));
        scene.CatchUp();
        standby.Ask(standby[1], "CLUSTER MIGRATION IMPORT 3300 3300");
        standby.Until(() => standby[1].Node.SlotMigrations!.Tasks[^1].IsOver);
        Assert.False(standby[1].Node.Calls!.Serves(3300));
        standby[0].Kill();
        scene.Net.Run(4000);
        Assert.Equal(Ok, source.Call(sender, "RESTORE-PART", "b", "ADD", version, payload[4..]));
        Assert.Equal(Ok, source.Call(sender, "RESTORE-PART", "b", "END", "0"));
        scene.AssertEqual();
        Assert.Equal(":2\r\n", standby.Run("SCARD b"));
    }

    [Fact]
    public void A_change_that_fails_stops_it_also_after_a_failover_until_it_is_reset()
    {
        TwoRegions scene = new TwoRegions(1, 1).Follow();
        (Region source, Region standby) = (scene.Source, scene.Standby);
        source.Run("RPUSH b 1");
        scene.CatchUp();
        Keyspace.Database database = standby[0].Node.State.Databases[0];
        database.Delete("b"u8, Keyspace.FreeMode.Now);
        source.Run("LSET b 0 2");
        standby.AwaitStatus("cause", "diverged");
        standby[0].Kill();
        scene.Net.Run(4000);
        Assert.Contains("lset has failed", standby.Status("detail"), StringComparison.Ordinal);
        Assert.Equal(Ok, standby.Run("CLUSTER STANDBY RESET"));
        scene.Follow().AssertEqual();
    }

    [Fact]
    public void The_source_reports_the_standby_that_has_copied_anew_and_not_its_former_self()
    {
        TwoRegions scene = new TwoRegions(1, 1).Follow();
        Assert.Equal(Ok, scene.Standby.Run("CLUSTER STANDBY RESET"));
        scene.Follow().Net.Run(11_000);
        Assert.InRange(long.Parse(scene.Source.Info(scene.Source[0], "standby_idle_ms", "changes")), 0, 1000);
    }

    [Fact]
    public void A_connection_to_the_source_that_opens_and_times_out_during_a_long_script_is_given_up()
    {
        var scene = new TwoRegions(1, 2);
        NetHost host = scene.Standby[1];
        (NetClient tool, NetClient other) = (host.Connect(), host.Connect());
        (host.InterruptsAtEachChance, host.PumpMs) = (true, 100);
        host.Step(() =>
        {
            tool.Deliver(Encoding.ASCII.GetBytes($"CLUSTER STANDBY DESCRIBE {scene.Source.Address}\r\n"));
            host.Node.EndBatch(scene.Net.Time);
            host.Node.Tick(scene.Net.Time);
            other.Deliver("EVAL_RO \"for i = 1, 60 do redis.call('PING') end\" 0\r\n"u8.ToArray());
            host.Node.Tick(scene.Net.Time);
        });
        Assert.StartsWith("-NOSOURCE", scene.Standby.Read(tool), StringComparison.Ordinal);
    }

    [Fact]
    public void A_change_that_a_node_could_not_apply_is_not_stored_until_it_can()
    {
        TwoRegions scene = new TwoRegions(1, 3, change: static options =>
            (options.ClusterDatabases, options.AppendFsync) = (options.Port == 7103 ? 1 : 2, Options.AppendFsync.Always)).Follow();
        (Region source, Region standby, NetClient second) = (scene.Source, scene.Standby, scene.Source.Port());
        source.Call(second, "SELECT", "1");
        source.Call(second, "MSET", "a", "1", "b", "1");
        standby.AwaitStatus("cause", "unsupported");
        Assert.Contains("database 1", standby.Status("detail"), StringComparison.Ordinal);
        Assert.Empty(standby.Data());
        standby[2].Kill();
        standby[2].Change = static options => options.ClusterDatabases = 2;
        standby[2].Boot();
        scene.Net.Run(3000);
        scene.AssertEqual();
    }

    [Fact]
    public void A_node_that_starts_from_the_dump_of_a_standby_accepts_writes()
    {
        TwoRegions scene = new TwoRegions(1, 1).Follow();
        scene.Write(1);
        scene.CatchUp();
        Assert.Equal(Ok, scene.Standby.Ask(scene.Standby[0], "SAVE"));
        NetHost other = scene.Net.Add(7200, static options => options.ClusterRequireFullCoverage = false);
        other.Kill();
        other.Disk["dump.rdb"] = scene.Standby[0].Disk["dump.rdb"];
        other.Change = options => options.ClusterAdoptShard = $"{scene.Standby[0].Node.Cluster!.Shards!.Shard}";
        other.Boot();
        scene.Net.Run(500);
        scene.Net.Run(4000);
        Assert.Equal(":2\r\n", scene.Standby.Ask(other, "RPUSH list0 x"));
    }

    [Fact]
    public void A_single_shard_follows_a_single_shard_and_switches_with_it()
    {
        var scene = new TwoRegions(sourceShards: 0, shards: 0, replicas: 1);
        scene.Write(2);
        Assert.Equal(Ok, scene.Source.Run("FT.CREATE i SCHEMA t TEXT"));
        scene.Follow();
        foreach (string line in (string[])["RENAME a b", "SET a 1", "MOVE c 3", "SWAPDB 3 4", "HSET h t word", "FT.CREATE j SCHEMA t TEXT"])
            Assert.DoesNotMatch("^-", scene.Source.Run(line));
        scene.AssertEqual();
        foreach (string index in (string[])["i", "j"])
            Assert.StartsWith("*2\r\n:1\r\n", scene.Standby.Run($"FT.SEARCH {index} word NOCONTENT"), StringComparison.Ordinal);
        Assert.StartsWith("-READONLY", scene.Standby.Run("SET a 1"), StringComparison.Ordinal);
        scene.Switch();
        scene.Source.Run("FLUSHALL");
        scene.Write(2);
        scene.AssertEqual();
        Assert.Equal("*0\r\n", scene.Standby.Run("FT._LIST"));
    }

    [Theory]
    [InlineData("new-era")]
    [InlineData("changes-lost")]
    public void A_gap_stops_it_with_its_data_and_a_reset_allows_a_new_copy(string cause)
    {
        TwoRegions scene = new TwoRegions(sourceShards: 1, shards: 1).Follow();
        (Region source, Region standby) = (scene.Source, scene.Standby);
        scene.Write(2);
        scene.CatchUp();
        string[] before = standby.Data();
        standby.Run("CLUSTER STANDBY STOP");
        scene.Write(2);
        scene.Net.Run(100);
        if (cause == "changes-lost") Assert.Equal(Ok, source.Ask(source[0], $"CLUSTER CHANGES PURGE {scene.Net.Time.Wall.Value - 1}"));
        Assert.Equal(Ok, standby.Run($"CLUSTER STANDBY FOLLOW {source.Address}"));
        if (cause == "new-era") source.SwitchLogOn(era: 8);
        standby.AwaitStatus("cause", cause);
        Assert.Equal(before, standby.Data());
        if (cause == "new-era")
            Assert.StartsWith("-MISMATCH", standby.Run($"CLUSTER STANDBY FOLLOW {source.Address}"), StringComparison.Ordinal);
        Assert.Equal(Ok, standby.Run("CLUSTER STANDBY RESET"));
        Assert.Empty(standby.Data());
        scene.Follow().AssertEqual();
    }

    [Fact]
    public void What_cannot_be_a_standby_or_a_source_is_refused_and_stays_as_it_is()
    {
        var scene = new TwoRegions(sourceShards: 1);
        (Region source, Region standby) = (scene.Source, scene.Standby);
        string follow = $"CLUSTER STANDBY FOLLOW {source.Address}";
        standby.Run("SET a 1");
        (Region Region, string Line, string Error)[] cases =
        [
            (standby, follow, "NOTEMPTY"), (source, follow, "MISMATCH"), (standby, follow + " AFTER 5", "NOTSEALED"),
            (standby, "CLUSTER STANDBY FOLLOW 127.0.0.1 7999", "NOSOURCE"),
            (source, $"CLUSTER STANDBY FOLLOW {standby.Address}", "NOSOURCE"),
            (standby, "CLUSTER STANDBY PROMOTE", "NOTSTANDBY"), (standby, "CLUSTER STANDBY STOP", "NOTSTANDBY"),
            (standby, "CLUSTER STANDBY SEAL", "ERR"), (standby, "CLUSTER STANDBY FOLLOW a\nb 1", "ERR"),
            (standby, "CLUSTER STANDBY FOLLOW a 65536", "ERR"), (standby, "CLUSTER STANDBY PROMOTE ATLEAST -1", "ERR"),
            (standby, "CLUSTER STANDBY STOP NOW", "ERR"),
        ];
        foreach ((Region region, string line, string error) in cases)
            Assert.StartsWith($"-{error} ", region.Run(line), StringComparison.Ordinal);
        Assert.Equal(Ok, standby.Run("CLUSTER STANDBY RESET"));
        Assert.Equal(("none", "none", ":1\r\n"), (source.Status("state"), standby.Status("state"), standby.Run("DEL a")));
        Assert.Contains("__changes__:7", standby.Run($"CLUSTER STANDBY DESCRIBE {source.Address}"), StringComparison.Ordinal);
    }
}

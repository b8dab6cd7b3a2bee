using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Replication;
using Xunit;

namespace Hexad.Engine.Tests.Migration;

/// <summary>Whole slots pass between production nodes in one step. Slots 0 to 5460 are of the first node.</summary>
public sealed class SlotMigrationTests
{
    private readonly NodeNet _net = NetScene.Three();
    private readonly NetHost _source;
    private readonly NetHost _target;
    private readonly NetClient _from;
    private readonly NetClient _to;

    public SlotMigrationTests()
    {
        (_source, _target) = (_net.Hosts[0], _net.Hosts[1]);
        (_from, _to) = (_source.Connect(), _target.Connect());
    }

    [Fact]
    public void All_keys_move_with_the_writes_that_happen_meanwhile()
    {
        List<string> keys = Keys(600);
        foreach (string key in keys) Assert.Equal("+OK\r\n", _from.Run($"SET {key} 1"));
        Assert.StartsWith("$40\r\n", _to.Run("CLUSTER MIGRATION IMPORT 0 5000"));
        Assert.Equal(":0\r\n", _to.Run("DBSIZE"));
        var writer = _source.Connect();
        int writes = 0;
        for (; writes < 5_000 && !IsOver(_to); writes++)
        {
            string reply = writer.Run($"INCR {keys[writes % keys.Count]}");
            if (reply.Length == 0 || !reply.StartsWith(':')) break;
            if (writes % 7 == 0) _net.Run(1);
        }

        Finish("completed");
        Assert.True(writes > 20);
        for (int i = 0; i < keys.Count; i++)
        {
            int value = 1 + writes / keys.Count + (i < writes % keys.Count ? 1 : 0);
            string got = _to.Run($"GET {keys[i]}");
            // The write that had no answer may have been applied at the target.
            if (i == writes % keys.Count) Assert.Contains(got, (string[])[Bulk(value), Bulk(value + 1)]);
            else Assert.Equal(Bulk(value), got);
        }

        Assert.StartsWith("-MOVED ", _from.Run($"GET {keys[0]}"));
        _net.Run(1_000);
        Assert.Equal(":0\r\n", _from.Run("DBSIZE"));
        Assert.Equal($":{keys.Count}\r\n", _to.Run("DBSIZE"));
    }

    [Fact]
    public void A_source_that_has_just_started_gives_no_slots_away_before_its_replica_with_newer_data_has_taken_over()
    {
        NetHost replica = NetScene.AddReplica(_net, _source, 7004);
        List<string> keys = Keys(50);
        foreach (string key in keys) _from.Run($"SET {key} 1");
        _net.Run(100);
        _source.Disk.Remove("dump.rdb");
        _source.Kill();
        _source.Boot();
        Assert.True(_net.RunUntil(() => _source.Listens, 1_000) >= 0);
        NetClient client = _source.Connect();
        Assert.StartsWith("-TRYAGAIN ", client.Run("CLUSTER GETKEYSINSLOT 0 10"), StringComparison.Ordinal);
        Assert.StartsWith("-TRYAGAIN ", client.Run("CLUSTER COUNTKEYSINSLOT 0"), StringComparison.Ordinal);
        Assert.Contains("just started", client.Run($"CLUSTER SETSLOT 0 MIGRATING {NetScene.Id(_target)}"), StringComparison.Ordinal);
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        _net.Run(20_000);
        NetHost owner = NetScene.Machine(_target).Slots.Owner(0)!.IsMyself ? _target : replica;
        Assert.All(keys, key => Assert.Equal("$1\r\n1\r\n", owner.Connect().Run($"GET {key}")));
    }

    [Fact]
    public void Values_of_all_types_and_sizes_arrive_as_they_were()
    {
        List<string> keys = Keys(12);
        string longText = new('x', 3_000_000);
        _from.Call("SET", keys[0], longText);
        _from.Run($"PEXPIREAT {keys[0]} 1900000000000");
        _from.Run($"HSET {keys[1]} a 1 b 2");
        _from.Run($"XADD {keys[2]} 1-1 f v");
        _from.Run($"XGROUP CREATE {keys[2]} g 0");
        _from.Run($"SET {keys[3]} 12345");
        for (int i = 0; i < 6_000; i++)
        {
            _from.Run($"RPUSH {keys[4]} element-number-{i}");
            _from.Run($"SADD {keys[5]} member-number-{i}");
            _from.Run($"ZADD {keys[6]} {i}.1 member-number-{i}");
            _from.Run($"HSET {keys[7]} field-number-{i} {i}");
            if (i < 3_000) _from.Run($"XADD {keys[8]} {i + 1}-0 field value-number-{i}");
        }

        _from.Run($"HPEXPIREAT {keys[7]} 1900000000000 FIELDS 1 field-number-7");
        _from.Run($"PEXPIREAT {keys[7]} 1900000000001");
        string[] questions =
        [
            $"STRLEN {keys[0]}", $"PEXPIRETIME {keys[0]}", $"HGETALL {keys[1]}", $"XINFO STREAM {keys[2]} FULL", $"GET {keys[3]}",
            $"OBJECT ENCODING {keys[3]}", $"LRANGE {keys[4]} 0 -1", $"SCARD {keys[5]}", $"ZRANGE {keys[6]} 0 -1 WITHSCORES",
            $"HLEN {keys[7]}",
            $"HPEXPIRETIME {keys[7]} FIELDS 2 field-number-7 field-number-8", $"PEXPIRETIME {keys[7]}", $"XRANGE {keys[8]} - +",
        ];
        string[] before = [.. questions.Select(_from.Run)];
        Assert.StartsWith("$40\r\n", _to.Run("CLUSTER MIGRATION IMPORT 0 5000"));
        Finish("completed");
        for (int i = 0; i < questions.Length; i++) Assert.Equal(before[i], _to.Run(questions[i]));
        _target.Node.State.Databases.Validate();
        _source.Node.State.Databases.Validate();
    }

    /// <summary>Nothing that happens at the target may take the keys away when a majority can already have made it their owner.</summary>
    [Fact]
    public void A_target_that_exceeds_its_memory_limit_while_the_owner_is_decided_keeps_the_keys()
    {
        string key = Keys(1)[0];
        _from.Run($"SET {key} v");
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        Assert.True(_net.RunUntil(() => NetScene.Machine(_target).IsClaimingSlots, 10_000) >= 0);
        _target.Node.State.Options.MaxMemoryBytes = 1;
        Finish("completed");
        Assert.Equal("$1\r\nv\r\n", _to.Run($"GET {key}"));
    }

    [Fact]
    public void A_target_whose_disk_is_full_does_not_get_the_slots()
    {
        string key = Keys(1)[0];
        _from.Run($"SET {key} v");
        _to.Run("CONFIG SET appendonly yes");
        _net.Run(1_000);
        _target.WriteFault = "No space left on device";
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        _net.Run(2_000);
        Assert.Contains("the target cannot write to its disk\r\n$10\r\nerror_code\r\n$12\r\ntarget-unfit",
            _target.Connect().Run("CLUSTER MIGRATION STATUS ALL"));
        Assert.True(_net.RunUntil(() => _from.Run($"SET {key} w") == "+OK\r\n", 10_000) >= 0);
    }

    /// <summary>The source keeps the old keys until it hears that the target serves the slots.</summary>
    [Fact]
    public void Slots_can_come_back_before_the_source_has_dropped_their_keys()
    {
        string key = Keys(1)[0];
        _from.Run($"SET {key} old");
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        Assert.True(_net.RunUntil(() => NetScene.Machine(_source).Slots.Owner(0)!.Id == NetScene.Machine(_target).Myself.Id, 10_000) >= 0);
        Assert.Equal(":1\r\n", _from.Run("DBSIZE"));
        Assert.StartsWith("$40\r\n", _from.Run("CLUSTER MIGRATION IMPORT 0 5000"));
        Assert.True(_net.RunUntil(() => _to.Run($"SET {key} new") == "+OK\r\n", 1_000) >= 0);
        Assert.True(_net.RunUntil(() => IsOver(_from), 20_000) >= 0);
        Assert.Equal("$3\r\nnew\r\n", _from.Run($"GET {key}"));
    }

    [Fact]
    public void The_source_can_begin_it_too_and_both_report_it()
    {
        string key = Keys(1)[0];
        _from.Run($"SET {key} v");
        _from.Run($"CLUSTER MIGRATESLOTS SLOTSRANGE 0 99 200 5460 NODE {NetScene.Id(_target)}");
        Assert.True(_net.RunUntil(() => IsOver(_from), 10_000) >= 0);
        Assert.Contains("EXPORT\r\n$11\r\nslot_ranges\r\n$13\r\n0-99 200-5460\r\n", _from.Run("CLUSTER GETSLOTMIGRATIONS"));
        Assert.Contains("\r\nsuccess\r\n", _from.Run("CLUSTER GETSLOTMIGRATIONS"));
        Assert.Contains("IMPORT", _to.Run("CLUSTER GETSLOTMIGRATIONS"));
        Assert.Equal("-ERR No migrations ongoing\r\n", _from.Run("CLUSTER CANCELSLOTMIGRATIONS"));
        Assert.Equal(":0\r\n", _to.Run("CLUSTER MIGRATION CANCEL ALL"));
    }

    [Theory]
    [InlineData("IMPORT 5 4", "-ERR start slot number 5 is greater than end slot number 4\r\n")]
    [InlineData("IMPORT 5 16384", "-ERR Invalid or out of range slot\r\n")]
    [InlineData("IMPORT 5 6 6 7", "-ERR Slot 6 specified multiple times\r\n")]
    [InlineData("IMPORT 5461 5461", "-ERR This node is already the owner of slot 5461\r\n")]
    [InlineData("IMPORT 5 5 16000 16000", "-ERR Slots 5 and 16000 have different owners: import them one by one\r\n")]
    [InlineData("STATUS SOME", "-ERR syntax error\r\n")]
    public void What_cannot_be_imported_is_refused(string arguments, string error) =>
        Assert.Equal(error, _to.Run("CLUSTER MIGRATION " + arguments));

    [Theory]
    [InlineData("ACK 5")]
    [InlineData("READY")]
    [InlineData("COPIED")]
    [InlineData("TAKEN 0000000000000000000000000000000000000001 5 0-100")]
    [InlineData("DROPPED 0-100")]
    [InlineData("GIVEN 5")]
    public void What_nodes_say_to_each_other_is_refused_from_clients(string arguments)
    {
        string key = Keys(1)[0];
        _from.Run($"SET {key} v");
        Assert.Equal("-ERR syntax error\r\n", _from.Run("CLUSTER SYNCSLOTS " + arguments));
        Assert.Equal(Bulk("v"), _from.Run($"GET {key}"));
    }

    [Fact]
    public void A_target_that_starts_again_has_the_keys_from_its_append_only_file()
    {
        NodeNet net = NetScene.Three(options => options.AppendOnly = true);
        (NetHost source, NetHost target) = (net.Hosts[0], net.Hosts[1]);
        string key = Keys(1)[0];
        source.Connect().Run($"SET {key} v");
        net.Run(100);
        target.Connect().Run("CLUSTER MIGRATION IMPORT 0 5000");
        Assert.True(net.RunUntil(() => IsOver(source.Connect()), 10_000) >= 0);
        net.Run(3_000);
        Restart(net, target);
        Assert.Equal(Bulk("v"), target.Connect().Run($"GET {key}"));
    }

    /// <summary>Or clients would wait for the replica, and the migration would fail in the end.</summary>
    [Fact]
    public void The_source_serves_the_slots_until_a_replica_of_the_target_has_the_keys()
    {
        NetHost replica = AddReplica(_target, 7004);
        string key = Keys(1)[0];
        _from.Run($"SET {key} v");
        replica.ReceivesAtMs = _net.NowMs + 1_800;
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        _net.Run(1_700);
        Assert.Equal(Bulk("v"), _from.Run($"GET {key}"));
        Finish("completed");
        Assert.Equal(Bulk("v"), _to.Run($"GET {key}"));
    }

    /// <summary>What was safe at the source would be lost with the target, if it had neither a replica nor a file.</summary>
    [Fact]
    public void A_target_without_a_replica_saves_the_keys_before_it_owns_them()
    {
        AddReplica(_source, 7004);
        string key = Keys(1)[0];
        _from.Run($"SET {key} v");
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        Finish("completed");
        Restart(_net, _target);
        Assert.Equal(Bulk("v"), _target.Connect().Run($"GET {key}"));
    }

    [Fact]
    public void A_target_that_can_neither_replicate_nor_save_does_not_get_the_slots()
    {
        AddReplica(_source, 7004);
        string key = Keys(1)[0];
        _from.Run($"SET {key} v");
        _target.WriteFault = "No space left on device";
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        Finish("failed");
        Assert.Contains("the target has no replica, and cannot save the keys", _to.Run("CLUSTER MIGRATION STATUS ALL"));
        Assert.Equal(Bulk("v"), _from.Run($"GET {key}"));
    }

    [Theory]
    [InlineData("BGSAVE", 15_000)]
    [InlineData("CONFIG SET appendonly yes", 3_000)]
    public void A_target_that_writes_its_first_file_or_an_older_snapshot_gets_the_slots_after_that(string command, int ms)
    {
        string key = Keys(1)[0];
        _from.Run($"SET {key} v");
        for (int i = 0; i < 30; i++) _to.Run($"SET {{{NetScene.KeyOf(_target)}}}{i} v");
        _to.Run("CONFIG SET rdb-key-save-delay 1000000");
        Assert.StartsWith("+", NetScene.Await(_net, _to, command), StringComparison.Ordinal);
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        _net.Run(ms);
        Assert.False(IsOver(_to), _to.Run("CLUSTER MIGRATION STATUS ALL"));
        _to.Run("CONFIG SET rdb-key-save-delay 0");
        Finish("completed");
        if (command != "BGSAVE") _target.Change = static options => options.AppendOnly = true;
        Restart(_net, _target);
        Assert.Equal(Bulk("v"), _target.Connect().Run($"GET {key}"));
    }

    [Fact]
    public void FLUSHALL_at_the_target_only_delays_what_it_saves()
    {
        foreach (string key in Keys(10)) _from.Run($"SET {key} v");
        _to.Run("CONFIG SET rdb-key-save-delay 100000");
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        Assert.True(_net.RunUntil(() => _target.Node.Storage.Persistence.IsSaving, 5_000) >= 0);
        Assert.Equal("+OK\r\n", _to.Run("FLUSHALL"));
        Finish("completed");
        Assert.Equal(":10\r\n", _to.Run("DBSIZE"));
    }

    [Fact]
    public void Slots_that_go_do_not_end_a_snapshot()
    {
        for (int i = 0; i < 30; i++) _from.Run($"SET {{{NetScene.KeyOf(_source)}}}{i} v");
        _from.Run("CONFIG SET rdb-key-save-delay 1000000");
        Assert.StartsWith("+", _from.Run("BGSAVE"), StringComparison.Ordinal);
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        Finish("completed");
        _net.Run(1_000);
        Assert.True(_source.Node.Storage.Persistence.IsSaving);
    }

    [Fact]
    public void A_source_that_starts_again_does_not_find_the_old_keys_in_its_dump()
    {
        _from.Run($"SET {Keys(1)[0]} v");
        _from.Run("SAVE");
        _net.Run(100);
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        Finish("completed");
        _net.Run(1_000);
        Restart(_net, _source);
        Assert.Equal(":0\r\n", _source.Connect().Run("DBSIZE"));
    }

    /// <summary>An import begins by removing what an earlier one has left. That may be the only copy of these keys.</summary>
    [Fact]
    public void A_target_that_does_not_know_after_a_restart_whether_slots_are_its_own_imports_no_others()
    {
        string key = Keys(1)[0];
        _from.Run($"SET {key} v");
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        Assert.True(_net.RunUntil(() => NetScene.Machine(_source).Slots.Owner(0)!.Id == NetScene.Machine(_target).Myself.Id, 10_000) >= 0);
        _target.Kill();
        _source.ReceivesAtMs = _net.NowMs + 2_000;
        _target.Boot();
        Assert.True(_net.RunUntil(() => _target.Listens, 1_000) >= 0);
        Assert.Contains("does not know yet", _target.Connect().Run("CLUSTER MIGRATION IMPORT 12000 12010"), StringComparison.Ordinal);
        Assert.True(_net.RunUntil(() => _target.Connect().Run($"GET {key}") == Bulk("v"), 20_000) >= 0);
    }

    [Fact]
    public void A_target_that_was_killed_while_keys_came_notes_in_its_append_only_file_that_they_have_gone()
    {
        NodeNet net = NetScene.Three(options => options.AppendOnly = true);
        (NetHost source, NetHost target) = (net.Hosts[0], net.Hosts[1]);
        foreach (string key in Keys(50)) source.Connect().Call("SET", key, new string('v', 200_000));
        target.Connect().Run("CLUSTER MIGRATION IMPORT 0 5000");
        Assert.True(net.RunUntil(() => target.Node.State.Databases.IncomingCount > 0, 1_000) >= 0);
        net.Run(5);
        Restart(net, target);
        net.Run(100);
        Assert.Equal(0, target.Node.State.Databases.IncomingCount);
        Assert.Contains(target.Disk, static file => file.Key.EndsWith(".incr.aof", StringComparison.Ordinal)
            && Encoding.Latin1.GetString(file.Value).Contains("FLUSHDB", StringComparison.Ordinal));
    }

    /// <summary>Replication goes on from there: nothing that the file lacks comes again.</summary>
    [Fact]
    public void Replicas_have_the_move_in_their_append_only_files()
    {
        NetHost ofSource = AddReplica(_source, 7004), ofTarget = AddReplica(_target, 7005);
        _from.Run($"SET {Keys(1)[0]} v");
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        Finish("completed");
        _net.Run(2_000);
        Assert.Equal("+OK\r\n", _from.Run($"SET {NetScene.KeyOf(_source)} later"));
        Assert.Equal("+OK\r\n", _to.Run($"SET {{{Keys(1)[0]}}} later"));
        _net.Run(100);
        foreach (NetHost replica in (NetHost[])[ofSource, ofTarget])
        {
            replica.Kill();
            replica.Boot();
            Assert.True(_net.RunUntil(() => replica.Listens && replica.Node.Replication.Replica.IsInTouch, 10_000) >= 0);
            Assert.Equal(replica == ofTarget ? 2 : 1, replica.Node.State.Databases[0].KeyCount);
        }
    }

    [Fact]
    public void A_slot_of_which_a_part_has_come_with_MIGRATE_is_not_replaced()
    {
        string key = Keys(1)[0];
        int slot = SlotIndex.Of(Encoding.ASCII.GetBytes(key)).Value;
        string refusal = $"-ERR A part of slot {slot} has been moved here with MIGRATE: finish that first, for example with "
            + "hexad cli --cluster fix\r\n";
        _to.Run($"CLUSTER SETSLOT {slot} IMPORTING {NetScene.Id(_source)}");
        Assert.Equal(refusal, _to.Run($"CLUSTER MIGRATION IMPORT {slot} {slot}"));
        _net.Run(200);
        _to.Run("ASKING");
        Assert.Equal("+OK\r\n", _to.Run($"SET {key} moved"));

        // Now nobody can see any more that it is being moved, --cluster fix included.
        _to.Run($"CLUSTER SETSLOT {slot} STABLE");
        string trim = $"TRIMSLOTS RANGES 1 {slot} {slot}";
        Assert.Contains($"{trim} removes them", _to.Run($"CLUSTER MIGRATION IMPORT {slot} {slot}"), StringComparison.Ordinal);
        Assert.Equal(1, _target.Node.State.Databases[0].KeyCount);
        Assert.Equal("+OK\r\n", _to.Run(trim));
        Assert.StartsWith("$40", _to.Run($"CLUSTER MIGRATION IMPORT {slot} {slot}"), StringComparison.Ordinal);
    }

    [Fact]
    public void Two_nodes_can_import_from_each_other()
    {
        string key = Keys(1)[0];
        _from.Run($"SET {key} v");
        _from.Run("CLUSTER MIGRATION IMPORT 10000 10100");
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        Finish("completed", tasks: 2);
        Assert.True(_net.RunUntil(() => NetScene.Machine(_source).Slots.IsMine(new SlotIndex(10050)), 5_000) >= 0);
        Assert.Equal(Bulk("v"), _to.Run($"GET {key}"));
    }

    [Fact]
    public void A_cancelled_migration_leaves_nothing_behind()
    {
        List<string> keys = Keys(50);
        foreach (string key in keys) _from.Call("SET", key, new string('v', 200_000));
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        Assert.True(_net.RunUntil(() => _target.Node.State.Databases.KeyCount > 0, 1_000) >= 0);
        Assert.Equal(":1\r\n", _to.Run("CLUSTER MIGRATION CANCEL ALL"));
        _net.Run(500);
        Assert.Equal(0, _target.Node.State.Databases.KeyCount);
        Assert.Contains("canceled", _to.Run("CLUSTER MIGRATION STATUS ALL"));
        Assert.Equal("+OK\r\n", _from.Run($"SET {keys[0]} new"));
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        Finish("completed", tasks: 2);
        Assert.Equal(Bulk("new"), _to.Run($"GET {keys[0]}"));
    }

    [Fact]
    public void Any_amount_may_be_written_to_a_slot_while_it_is_copied()
    {
        string value = Noise(200_000);
        for (int i = 0; i < 60; i++) _from.Call("SET", $"{{slot}}{i}", value);
        _to.Run($"CLUSTER MIGRATION IMPORT {SlotRange("slot")}");
        Assert.True(_net.RunUntil(() => _target.Node.State.Databases.IncomingCount > 0, 1_000) >= 0);
        for (int i = 0; i < 40; i++) _from.Call("SET", $"{{slot}}{i}", value);
        Finish("completed");
        Assert.Equal(":60\r\n", _to.Run("DBSIZE"));
    }

    [Fact]
    public void A_target_that_hangs_does_not_keep_the_source_from_anything_for_long()
    {
        for (int i = 0; i < 60; i++) _from.Call("SET", $"{{slot}}{i}", Noise(200_000));
        string slot = SlotRange("slot").Split(' ')[0];
        _source.Connect().Run($"CLUSTER SYNCSLOTS EXPORT {new string('a', 40)} {NetScene.Id(_target)} {slot}");
        _net.Run(8_000);
        Assert.Contains("snapshotting", _from.Run("CLUSTER GETSLOTMIGRATIONS"));
        _net.Run(3_000);
        Assert.Contains("the target does not answer", _from.Run("CLUSTER GETSLOTMIGRATIONS"));
        Assert.Equal("+Background saving started\r\n", _from.Run("BGSAVE"));
    }

    [Fact]
    public void EXEC_fails_when_a_watched_key_was_created_elsewhere_before_its_slot_came_back()
    {
        _from.Run("WATCH slot");
        _to.Run($"CLUSTER MIGRATION IMPORT {SlotRange("slot")}");
        Finish("completed");
        Assert.Equal("+OK\r\n", _to.Run("SET slot v"));
        NetClient other = _source.Connect();
        other.Run($"CLUSTER MIGRATION IMPORT {SlotRange("slot")}");
        Assert.True(_net.RunUntil(() => other.Run("GET slot") == Bulk("v"), 10_000) >= 0);
        _from.Run("MULTI");
        _from.Run("SET slot mine");
        Assert.Equal("*-1\r\n", _from.Run("EXEC"));
    }

    [Theory]
    [InlineData("SLOTSRANGE 6000 6000 NODE {0}", "Slots are not served by this node.")]
    [InlineData("SLOTSRANGE 0 5 NODE {1}", "Target node can not be this node.")]
    [InlineData("SLOTSRANGE 0 5 NODE xyz", "Invalid node name: xyz")]
    [InlineData("SLOTSRANGE 0 5 NODE 00000000000000000000000000000000000000aa",
        "Unknown node name: 00000000000000000000000000000000000000aa")]
    [InlineData("SLOTSRANGE 0 5 NODE {0} SLOTSRANGE 5 6 NODE {0}", "Slot ranges in migrations overlap")]
    [InlineData("SLOTSRANGE 7 8 NODE {0}", "Slots are being manually migrated")]
    public void What_the_source_cannot_offer_is_refused_at_once(string arguments, string error)
    {
        _from.Run($"CLUSTER SETSLOT 8 MIGRATING {NetScene.Id(_target)}");
        string text = string.Format(null, arguments, NetScene.Id(_target), NetScene.Id(_source));
        Assert.Equal($"-ERR {error}\r\n", _from.Run("CLUSTER MIGRATESLOTS " + text));
    }

    [Fact]
    public void The_source_reports_and_cancels_migrations_that_wait_too()
    {
        foreach (string key in Keys(50)) _from.Call("SET", key, new string('v', 200_000));
        string id = NetScene.Id(_target);
        Assert.Equal("+OK\r\n", _from.Run($"CLUSTER MIGRATESLOTS SLOTSRANGE 0 2000 NODE {id} SLOTSRANGE 2001 3000 NODE {id}"));
        Assert.Contains("connecting", _from.Run("CLUSTER GETSLOTMIGRATIONS"));
        Assert.Equal("-ERR I am already migrating slot 2001.\r\n", _from.Run($"CLUSTER MIGRATESLOTS SLOTSRANGE 2001 2001 NODE {id}"));
        Assert.Equal("-ERR Slot export in progress.\r\n", _from.Run($"CLUSTER SETSLOT 2001 MIGRATING {id}"));
        Assert.Equal("-ERR Slot import in progress.\r\n", _to.Run($"CLUSTER SETSLOT 2001 IMPORTING {NetScene.Id(_source)}"));
        Assert.Equal("+OK\r\n", _from.Run("CLUSTER CANCELSLOTMIGRATIONS"));
        Finish("failed", tasks: 2);
        Assert.DoesNotContain("completed", _to.Run("CLUSTER MIGRATION STATUS ALL"));
        Assert.True(IsOver(_from));
    }

    [Fact]
    public void A_source_that_refuses_to_go_on_is_quoted()
    {
        _from.Run("SET slot v");
        _to.Run($"CLUSTER MIGRATION IMPORT {SlotRange("slot")}");
        Assert.True(_net.RunUntil(() => _source.Node.SlotMigrations!.Export is not null, 1_000) >= 0);
        _source.ReceivesAtMs = _net.NowMs + 5_000;
        _net.Run(100);
        _source.Say("-ERR This node is a replica now\r\n");
        _net.Run(100);
        Assert.Contains("the source refuses: ERR This node is a replica now", _to.Run("CLUSTER MIGRATION STATUS ALL"));
    }

    [Fact]
    public void Keys_on_their_way_are_no_event()
    {
        _to.Run("CONFIG SET notify-keyspace-events KEA");
        NetClient listener = _target.Connect();
        listener.Run("PSUBSCRIBE *");
        _from.Run("SET slot v");
        _to.Run($"CLUSTER MIGRATION IMPORT {SlotRange("slot")}");
        Finish("completed");
        Assert.DoesNotContain("restore", listener.Run("PING"));
        _to.Run("SET slot v");
        Assert.Contains("__keyspace@0__:slot", listener.Run("PING"));
    }

    // Does not become shorter by compression.
    private static string Noise(int length)
    {
        var dice = new SeededRandom(1);
        return string.Create(length, dice, static (text, dice) =>
        {
            for (int i = 0; i < text.Length; i++) text[i] = (char)(33 + dice.Below(90));
        });
    }

    private static string SlotRange(string key)
    {
        int slot = SlotIndex.Of(Encoding.ASCII.GetBytes(key)).Value;
        return $"{slot} {slot}";
    }

    [Theory]
    [InlineData("")]
    [InlineData(" NOSAVE")]
    public void The_target_can_reload_its_data_meanwhile(string option)
    {
        List<string> keys = Keys(200);
        foreach (string key in keys) _from.Call("SET", key, new string('v', 50_000));
        _target.Node.State.Options.EnableDebugCommand = Options.ProtectedAction.Yes;
        _to.Run("SAVE");
        _net.Run(100);
        _to.Read();
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        Assert.True(_net.RunUntil(() => _target.Node.State.Databases.IncomingCount > 20, 1_000) >= 0);
        Assert.Equal("", _to.Run("DEBUG RELOAD" + option));
        _net.Run(300);
        Assert.Equal("+OK\r\n", _to.Read());
        Finish("completed");
        Assert.Equal(keys.Count, _target.Node.State.Databases[0].KeyCount);
    }

    private static void Restart(NodeNet net, NetHost host)
    {
        host.Kill();
        host.Boot();
        Assert.True(net.RunUntil(() => host.Listens && NetScene.Machine(host).IsHealthy, 20_000) >= 0);
    }

    private NetHost AddReplica(NetHost primary, int port) =>
        NetScene.AddReplica(_net, primary, port, static options => options.AppendOnly = true);

    private void Finish(string state, int tasks = 1)
    {
        Assert.True(_net.RunUntil(() => IsOver(_to), 20_000) >= 0, _to.Run("CLUSTER MIGRATION STATUS ALL"));
        string status = _to.Run("CLUSTER MIGRATION STATUS ALL");
        Assert.True(status.Contains($"\r\n{state}\r\n", StringComparison.Ordinal), status + string.Join('\n', _target.Lines.TakeLast(8)));
        Assert.StartsWith($"*{tasks}\r\n", status);
    }

    private static bool IsOver(NetClient client)
    {
        string[] lines = client.Run("CLUSTER GETSLOTMIGRATIONS").Split("\r\n");
        int tasks = lines.Count(line => line == "state");
        return tasks > 0 && tasks == lines.Count(line => line is "success" or "failed" or "cancelled");
    }

    private List<string> Keys(int count)
    {
        var keys = new List<string>();
        for (int i = 0; keys.Count < count; i++)
            if (SlotIndex.Of(Encoding.ASCII.GetBytes($"key{i}")).Value <= 5000) keys.Add($"key{i}");
        return keys;
    }

    private static string Bulk(object value) => $"${value.ToString()!.Length}\r\n{value}\r\n";
}

using System;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Growth;
using Hexad.Migration;
using Hexad.Wire.Bus;
using Xunit;
using static Hexad.Engine.Tests.Growth.ValueScene;

namespace Hexad.Engine.Tests.Migration;

/// <summary>A slot with a large value moves, and something happens in the middle of that value.</summary>
public sealed class SlotInPartsTests
{
    // More than the source sends before it waits for the target.
    private const long LargeBytes = 6 << 20;

    private const string WithoutParts =
        "capa hexad capa features=functions,slot-migration,newer-payloads,streams-8.8,json,sketches,vector-sets,arrays";

    private readonly NodeNet _net = NetScene.Three(Configure);
    private readonly NetHost _source;
    private readonly NetHost _target;

    public SlotInPartsTests() => (_target, _source) = (_net.Hosts[0], _net.Hosts[1]);

    [Fact]
    public void A_value_of_every_type_reaches_the_target_its_replica_and_its_log_in_parts()
    {
        NetHost replica = NetScene.AddReplica(_net, _target, 7004, Configure);
        KeepLog(_target);
        _source.Node.Migrations.PartSizes = new PartSizes(WholeBytes: 1000, PartBytes: 9973);
        string[] keys = [.. LargeValues.Types.Select(static row => $"{{{Key}}}{row.Type}")];
        foreach (string key in keys) Build(_source, key[3..], 140_000, key);
        _source.Connect().Run($"PEXPIREAT {keys[1]} 1900000000000");
        string[] digests = [.. keys.Select(key => Digest(_source, key))];
        Import();
        Finish();
        Assert.Equal(0, CallsOf(_target, "restore"));
        Assert.Equal(CallsOf(_target, "restore-part"), CallsOf(replica, "restore-part"));
        Assert.Equal(":1900000000000\r\n", _target.Connect().Run($"PEXPIRETIME {keys[1]}"));
        Assert.Equal(digests, keys.Select(key => Digest(replica, key)));
        replica.Kill();
        Restart(_target);
        Assert.Equal(digests, keys.Select(key => Digest(_target, key)));
        _target.Node.State.Databases.Validate();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_slow_node_sends_or_applies_a_value_over_several_iterations(bool isSource)
    {
        _source.Node.Migrations.PartSizes = new PartSizes(WholeBytes: 1000, PartBytes: 9973);
        string digest = BuildStream(1 << 20);
        // Each part takes more than a step.
        (isSource ? _source : _target).StepUnits = 1;
        Import();
        long mostBytes = 0;
        for (int step = 0; step < 1_000 && !_target.Node.SlotMigrations!.Tasks[^1].IsOver; step++)
        {
            long before = _target.Node.State.Databases.UsedBytes;
            _net.Run(1);
            mostBytes = Math.Max(mostBytes, _target.Node.State.Databases.UsedBytes - before);
        }

        Assert.InRange(mostBytes, 1, 200 << 10);
        Finish();
        Assert.Equal(digest, Digest(_target));
    }

    [Fact]
    public void A_target_that_is_still_applying_what_has_arrived_does_not_take_the_source_for_silent()
    {
        // The source sends all keys at once. The target applies one in each millisecond.
        const int Keys = SlotTask.SilentMs * 5 / 4;
        NetClient client = _source.Connect();
        for (int i = 0; i < Keys; i++) client.Run($"SET {{{Key}}}{i} {string.Join('-', Enumerable.Range(i, 20))}");
        _target.StepUnits = 1;
        Import();
        _net.Run(SlotTask.SilentMs);
        Assert.InRange(_target.Node.State.Databases.Incoming(0).KeyCount, 1, Keys - 1);
        Finish();
        Assert.Equal($":{Keys}\r\n", _target.Connect().Run($"CLUSTER COUNTKEYSINSLOT {Slot}"));
    }

    [Fact]
    public void A_replica_that_joins_in_the_middle_of_a_value_gets_all_of_it()
    {
        NetHost replica = _net.Add(7004, Configure);
        _net.Run(100);
        replica.Connect().Run($"CLUSTER MEET 127.0.0.1 {_target.Port}");
        _net.Await(() => NetScene.Machine(replica) is { IsHealthy: true, Nodes.Count: 4 });
        string digest = StopInTheMiddle();
        replica.Connect().Run($"CLUSTER REPLICATE {NetScene.Id(_target)}");
        Finish();
        Assert.Equal(digest, Digest(replica));
        Assert.Contains("sync_full:1\r\n", _target.Connect().Run("INFO stats"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_log_that_is_rewritten_in_the_middle_of_a_value_has_all_of_it()
    {
        KeepLog(_target);
        string digest = StopInTheMiddle();
        Assert.Contains("scheduled", _target.Connect().Run("BGREWRITEAOF"), StringComparison.Ordinal);
        Finish();
        Restart(_target);
        Assert.Equal(digest, Digest(_target));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public void A_replica_that_restarts_in_the_middle_of_a_value_continues_from_its_log_but_not_from_a_dump(bool hasLog, int fullCopies)
    {
        NetHost replica = NetScene.AddReplica(_net, _target, 7004, Configure);
        _target.Connect().Run("CONFIG SET repl-backlog-size 16mb");
        replica.Change = static options => options.PropagationErrorBehavior = Options.PropagationError.Panic;
        if (hasLog) KeepLog(replica);
        string digest = StopInTheMiddle();
        _net.Await(() => replica.Node.Storage.ArrivingValues.Count == 1);
        replica.Connect().Run(hasLog ? "SHUTDOWN" : "SHUTDOWN SAVE");
        _net.Await(() => !replica.IsUp);
        replica.Boot();
        Finish();
        Assert.Equal(digest, Digest(replica));
        Assert.Contains($"sync_full:{fullCopies}\r\n", _target.Connect().Run("INFO stats"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("the target is replaced")]
    [InlineData("the target restarts")]
    [InlineData("the migration is cancelled")]
    public void Half_a_value_is_freed_everywhere_and_the_slot_can_move_again(string when)
    {
        NetHost replica = NetScene.AddReplica(_net, _target, 7004, Configure);
        KeepLog(_target);
        long emptyBytes = replica.Node.State.Databases.UsedBytes;
        string digest = StopInTheMiddle();
        _net.Await(() => replica.Node.State.Databases.UsedBytes > emptyBytes + (512 << 10));
        if (when == "the migration is cancelled") _target.Connect().Run("CLUSTER MIGRATION CANCEL ALL");
        else _target.Kill();
        if (when == "the target is replaced") _net.Await(() => !replica.Node.Replication.IsReplica);
        if (!_target.IsUp) _target.Boot();
        _net.Run(5_000);
        foreach (NetHost host in (NetHost[])[_target, replica])
        {
            Assert.Equal(0, host.Node.Storage.ArrivingValues.Count);
            Assert.InRange(host.Node.State.Databases.UsedBytes, 0, emptyBytes + (256 << 10));
        }

        NetHost primary = replica.Node.Replication.IsReplica ? _target : replica;
        Import(primary);
        Finish(primary);
        Assert.Equal([digest, digest], [Digest(_target), Digest(replica)]);
    }

    [Fact]
    public void A_write_in_the_middle_of_a_value_follows_it()
    {
        StopInTheMiddle();
        Assert.StartsWith("$", _source.Connect().Run($"XADD {Key} * f v"), StringComparison.Ordinal);
        string digest = Digest(_source);
        Finish();
        Assert.Equal(digest, Digest(_target));
    }

    [Fact]
    public void A_large_slot_waits_for_a_snapshot_instead_of_being_copied_for_it_at_once()
    {
        Build(_source, "stream", 2 << 20);
        NetClient from = _source.Connect();
        for (int i = 0; i < 3_000; i++) from.Run($"SET {{c}}{i} {new string('x', 1000)}");
        from.Run("CONFIG SET rdb-key-save-delay 1000000");
        from.Run("BGSAVE");
        Import();
        _net.Run(2 * SlotTask.SilentMs);
        Assert.True(_source.Node.SlotMigrations!.Export!.WaitsForSnapshot);
        Assert.InRange(_source.Node.State.Databases.SnapshotHeldBytes, 0, 1 << 20);
        from.Run("CONFIG SET rdb-key-save-delay 0");
        Finish();
        Digest(_target);
    }

    [Fact]
    public void A_shard_with_Redis_as_a_member_gets_the_commands_that_it_knows()
    {
        NetHost replica = NetScene.AddReplica(_net, _target, 7004, Configure);
        AnnounceRedis(replica);
        _source.Node.Migrations.PartSizes = new PartSizes(WholeBytes: 1000);
        string[] keys = [.. DataTypes.All.Select(static type => $"{{{Key}}}{Encoding.ASCII.GetString(type.Name)}")];
        foreach (string key in keys) Build(_source, key[3..], key[3..] is "string" or "MBbloom--" ? 1_200_000 : 140_000, key);
        string[] digests = [.. keys.Select(key => Digest(_source, key))];

        // Redis does not report its offset on the bus.
        _target.Connect().Run($"CLUSTER MIGRATION IMPORT {Slot} {Slot} FORCE");
        Finish();
        Assert.Equal(0, CallsOf(_target, "restore-part"));
        Assert.NotEqual(0, CallsOf(_target, "sadd"));
        Assert.Equal(digests, keys.Select(key => Digest(replica, key)));
    }

    [Theory]
    [InlineData("capa psync2", false)]
    [InlineData(WithoutParts, false)]
    [InlineData(WithoutParts, true)]
    public void A_slot_moves_to_a_node_whose_replica_outside_the_cluster_reads_no_parts(string capabilities, bool joinsInTheMiddle)
    {
        string digest = joinsInTheMiddle ? StopInTheMiddle() : BuildStream(2 << 20);
        NetClient replica = Follow();
        if (joinsInTheMiddle)
        {
            // The end of the value that has begun costs it the connection.
            _net.Await(() => replica.IsClosed);
            replica = Follow();
        }
        else
        {
            _net.Run(1_500);
            Import();
        }

        Finish();
        Assert.Equal((digest, 1), (Digest(_target), CallsOf(_target, "restore")));

        // Redis cannot follow an import, and takes a full copy after it.
        Assert.Equal(capabilities != WithoutParts, replica.IsClosed);
        Assert.DoesNotContain("RESTORE-PART", replica.ReadAll(), StringComparison.Ordinal);

        NetClient Follow()
        {
            NetClient client = _target.Connect();
            client.Run("REPLCONF " + capabilities);
            client.Run("PSYNC ? -1");
            return client;
        }
    }

    [Theory, Trait("length", "long")]
    [InlineData(true)]
    [InlineData(false)]
    public void A_durable_shard_that_fails_over_in_the_middle_of_a_value_keeps_all_of_it_or_nothing(bool isTarget)
    {
        NetHost failing = isTarget ? _target : _source, heir = NetScene.AddReplica(_net, failing, 7004, Configure);
        _net.Await(() => _net.Hosts.TrueForAll(static host => NetScene.Machine(host).Nodes.Count == 4));
        _net.Run(2_000);
        string digest = StopInTheMiddle(afterBuild: () =>
        {
            foreach (NetHost host in _net.Hosts[..3]) Assert.Equal(Ok, NetScene.Await(_net, host.Connect(), "CLUSTER DURABILITY ON"));
            _net.Run(2_000);
        });
        _net.Await(() => !isTarget || heir.Node.Storage.ArrivingValues.Count == 1);
        failing.Kill();
        _net.Await(() => !heir.Node.Replication.IsReplica);
        failing.Boot();
        _net.Run(5_000);
        Assert.All(_net.Hosts, static host => Assert.Equal(0, host.Node.Storage.ArrivingValues.Count));
        Assert.Equal(digest, Digest(isTarget ? _source : heir));
        NetHost target = isTarget ? heir : _target;
        Assert.Equal(0, target.Node.State.Databases.KeyCount);
        Import(target);
        Finish(target);
        Assert.Equal([digest, digest], [Digest(target), Digest(_target)]);
        Assert.True(target.Node.State.IsDurableMember);
    }

    [Fact]
    public void A_value_that_is_too_large_for_a_shard_with_Redis_stays_and_moves_after_the_upgrade()
    {
        NetHost replica = NetScene.AddReplica(_net, _target, 7004, Configure);
        AnnounceRedis(replica);
        _source.Connect().Call("CONFIG", "SET", "client-output-buffer-limit", "replica 1mb 0 0");
        Build(_source, "stream", 58 << 20);
        _target.Connect().Run($"CLUSTER MIGRATION IMPORT {Slot} {Slot} FORCE");
        SlotTask task = _target.Node.SlotMigrations!.Tasks[^1];
        _net.Await(() => task.IsOver);
        Assert.Matches("the value of 'k' has more than 56 MB.* another server, without the feature 'value-parts'. Upgrade it",
            _source.Node.SlotMigrations!.Tasks[^1].Message);
        replica.ChangesOutput = null;
        _net.Await(() => NetScene.Machine(_source).Nodes.Find(NetScene.Machine(replica).Myself.Id)!.IsHexad);
        Import();
        Finish();
        Assert.Equal(":1\r\n", _target.Connect().Run("DBSIZE"));
    }

    [Fact]
    public void A_slot_stays_while_its_target_has_the_previous_release_and_cannot_read_it()
    {
        _source.Node.Cluster!.OlderNodes.Features = Features.Own.Without(FeatureSet.Parse("sketches"));
        NetScene.AnnounceLastRelease(_net, _target);
        _source.Connect().Run($"BF.ADD {Key} a");
        Import();
        SlotTask task = _target.Node.SlotMigrations!.Tasks[^1];
        _net.Await(() => task.IsOver);
        Assert.Contains("an older Hexad without the feature 'sketches'", _source.Node.SlotMigrations!.Tasks[^1].Message);
        _target.ChangesOutput = null;
        _net.Await(() => !NetScene.Machine(_source).Nodes.Find(NetScene.Machine(_target).Myself.Id)!.IsOlderHexad);
        Import();
        Finish();
        Assert.Equal(":1\r\n", _target.Connect().Run("DBSIZE"));
    }

    // Redis sends no status of Hexad.
    private void AnnounceRedis(NetHost host)
    {
        host.ChangesOutput = static bytes =>
        {
            for (Span<byte> rest = bytes; rest.IndexOf("Hexad\x01"u8) is >= 0 and var at; rest = rest[(at + 1)..]) rest[at] = 0;
        };
        Restart(_source);
        _net.Await(() => NetScene.Machine(_source).IsHealthy);
        Assert.True(NetScene.Machine(_source).Nodes.Find(NetScene.Machine(host).Myself.Id) is { IsHexad: false });
    }

    private string BuildStream(long bytes)
    {
        Build(_source, "stream", bytes);
        return Digest(_source);
    }

    private void KeepLog(NetHost host)
    {
        host.Change += static options => options.AppendOnly = true;
        NetScene.Await(_net, host.Connect(), "CONFIG SET appendonly yes");
        _net.Run(200);
    }

    // The source hears nothing for a second, so it stops when its window is full.
    private string StopInTheMiddle(Action? afterBuild = null)
    {
        string digest = BuildStream(LargeBytes);
        afterBuild?.Invoke();
        Import();
        _net.Await(() => _source.Node.SlotMigrations!.Export is not null);
        _source.ReceivesAtMs = _net.NowMs + 1_000;
        _net.Await(() => _target.Node.Storage.ArrivingValues.Count == 1 && !_source.Node.SlotMigrations!.Export!.HasMore);
        _net.Run(5);
        return digest;
    }

    private void Import(NetHost? into = null) =>
        Assert.StartsWith("$40", (into ?? _target).Connect().Run($"CLUSTER MIGRATION IMPORT {Slot} {Slot}"), StringComparison.Ordinal);

    private void Finish(NetHost? target = null)
    {
        SlotTask task = (target ?? _target).Node.SlotMigrations!.Tasks[^1];
        _net.Await(() => task.IsOver);
        Assert.True(task.State == SlotTaskState.Completed, task.Message);
        _net.Run(2_000);
    }

    private void Restart(NetHost host)
    {
        host.Kill();
        host.Boot();
        _net.Await(() => host.Listens && host.Node.Storage.Persistence.IsReady);
        _net.Run(3_000);
    }
}

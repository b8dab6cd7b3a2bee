using System;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Growth;
using Hexad.Engine.Tests.Replication;
using Hexad.Migration;
using Hexad.Storage;
using Xunit;
using static Hexad.Engine.Tests.Growth.ValueScene;

namespace Hexad.Engine.Tests.Migration;

/// <summary>MIGRATE of large values, and RESTORE-PART.</summary>
public sealed class MigrateInPartsTests
{
    private const long LargeBytes = 6 << 20;

    private readonly Family _family = new();
    private readonly NetHost _source;
    private readonly NetHost _target;
    private readonly NetClient _from;
    private readonly NetClient _to;

    public MigrateInPartsTests()
    {
        (_source, _target) = (_family.Add(7001, Configure), _family.Add(7002, Configure));
        (_from, _to) = (_source.Connect(), _target.Connect());
    }

    private ArrivingValues Arriving => _target.Node.Storage.ArrivingValues;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Values_of_every_type_arrive_in_parts_or_else_as_one_RESTORE_each(bool takesParts)
    {
        NetHost replica = _family.Add(7003, Configure);
        _family.Follow(replica, _target);
        if (!takesParts) _to.Run("ACL SETUSER default -restore-part");
        _source.Node.Migrations.PartSizes = new PartSizes(WholeBytes: 1000, PartBytes: 9973);
        string[] keys = [.. LargeValues.Types.Select(static row => row.Type), "small", "fields"];
        foreach (string type in keys[..^2]) Build(_source, type, 140_000, type);
        _from.Run("SET small 1");
        Build(_source, "hash", 140_000, "fields");
        _from.Run("HPEXPIREAT fields 1900000000000 FIELDS 1 f1");
        _from.Run("PEXPIRE stream 100000");
        string[] digests = [.. keys.Select(key => Digest(_source, key))];
        Assert.Equal(Ok, Reply(_from.Call(["MIGRATE", "127.0.0.1", "7002", "", "0", "1000", "KEYS", .. keys])));
        _family.Net.Run(10);
        Assert.Equal(":0\r\n", _from.Run("DBSIZE"));
        Assert.Equal(takesParts ? 1 : keys.Length, CallsOf(_target, "restore"));
        Assert.Equal(digests, keys.Select(key => Digest(_target, key)));
        Assert.Equal(digests, keys.Select(key => Digest(replica, key)));
        Assert.Matches("^:18", _to.Run("PEXPIRETIME stream"));
        Assert.Equal(_to.Run("PEXPIRETIME stream"), _family.Run(replica, "PEXPIRETIME stream"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_step_of_the_source_handles_much_of_a_large_value(bool takesParts)
    {
        if (!takesParts) _to.Run("ACL SETUSER default -restore-part");
        Build(_source, "array", 2 * LargeBytes);
        _from.Run($"MIGRATE 127.0.0.1 7002 {Key} 0 5000 COPY");
        long longest = 0;
        for (string reply = ""; reply != Ok; reply = _from.Read())
        {
            Assert.Equal("", reply);
            long before = GC.GetAllocatedBytesForCurrentThread() + Core.NativeBlock.BytesOfThread.Taken;
            _source.Step(() => _source.Node.Tick(_family.Net.Time));
            longest = Math.Max(longest, GC.GetAllocatedBytesForCurrentThread() + Core.NativeBlock.BytesOfThread.Taken - before);
            _family.Net.Run(1);
        }

        Assert.InRange(longest, 1 << 20, LargeBytes);
        Assert.Equal(Digest(_source), Digest(_target));
    }

    [Fact]
    public void A_key_that_exists_at_the_target_is_refused_before_its_value_is_sent()
    {
        Build(_source, "stream", LargeBytes);
        _to.Run($"SET {Key} old");
        Assert.Contains("BUSYKEY", Reply(Migrate()), StringComparison.Ordinal);
        Assert.Equal(1, CallsOf(_target, "restore-part"));
        Assert.Equal(Ok, Reply(Migrate(" REPLACE")));
        Assert.Equal("+stream\r\n", _to.Run($"TYPE {Key}"));
    }

    [Theory]
    [InlineData("CONFIG SET maxmemory 3mb", "OOM")]
    [InlineData("SET k other", "BUSYKEY")]
    [InlineData("CLIENT KILL TYPE normal", "IOERR")]
    public void After_a_failure_in_the_middle_the_key_stays_and_the_target_and_its_replica_free_their_half(string command, string error)
    {
        NetHost replica = _family.Add(7003, Configure);
        _family.Follow(replica, _target);
        string digest = BeginMigrating();
        _to.Run(command);
        Assert.Contains(error, Reply(""), StringComparison.Ordinal);
        _family.Net.Run(500);
        Assert.Equal(digest, Digest(_source));
        Assert.All([_target, replica], static host => Assert.Equal(0, host.Node.Storage.ArrivingValues.Count));
        Assert.All([_target, replica], static host => Assert.InRange(host.Node.State.Databases.UsedBytes, 0, 100_000));
    }

    [Fact]
    public void A_value_that_is_evicted_in_the_middle_arrives_whole()
    {
        string digest = BeginMigrating();
        _source.Connect().Run("CONFIG SET maxmemory-policy allkeys-random maxmemory 1mb");
        _family.Net.Await(() => _source.Node.State.Databases.KeyCount == 0);
        Assert.Equal(Ok, Reply(""));
        Assert.Equal(digest, Digest(_target));
    }

    [Fact]
    public void A_value_that_a_snapshot_is_writing_is_in_the_file_and_at_the_target()
    {
        Build(_source, "stream", LargeBytes);
        string digest = Digest(_source);
        _from.Run("BGSAVE");
        Assert.Equal(Ok, Reply(Migrate()));
        Assert.Equal(digest, Digest(_target));
        _family.Net.Await(() => !_source.Node.Storage.Persistence.IsSaving);
        _family.Reboot(_source, orderly: false);
        _family.Net.Await(() => _source.Node.Storage.Persistence.IsReady);
        Assert.Equal(digest, Digest(_source));
    }

    [Fact]
    public void A_slow_source_sends_one_part_in_an_iteration()
    {
        Build(_source, "stream", 2 << 20);
        _source.TickNs = 2_000_000;
        Migrate();
        _family.Net.Await(() => _target.Node.State.Databases.UsedBytes > 64 << 10 && Arriving.Count == 1);
        _family.Net.Run(5);
        Assert.InRange(_target.Node.State.Databases.UsedBytes, 1, 512 << 10);
        Assert.Equal(Ok, Reply(""));
    }

    [Theory]
    [InlineData("SAVE", Ok)]
    [InlineData("BGSAVE", "+Background saving scheduled\r\n")]
    public void A_save_in_the_middle_follows_the_value(string command, string expected)
    {
        _from.Run("SET stays 1");
        BeginMigrating();
        NetClient saver = _source.Connect();
        string reply = saver.Run(command);
        Assert.Equal(Ok, Reply(""));
        _family.Net.Run(1_000);
        Assert.Equal(expected, reply + saver.Read());
        _family.Reboot(_source, orderly: false);
        _family.Net.Await(() => _source.Node.Storage.Persistence.IsReady);
        Assert.Equal("$1\r\n1\r\n", _source.Connect().Run("GET stays"));
    }

    [Fact]
    public void A_source_that_shuts_down_in_the_middle_saves_the_value()
    {
        string digest = BeginMigrating();
        _source.Connect().Run("SHUTDOWN SAVE");
        _family.Net.Await(() => !_source.IsUp);
        _source.Boot();
        _family.Net.Await(() => _source.Node.Storage.Persistence.IsReady);
        Assert.Equal(digest, Digest(_source));
    }

    [Theory]
    [InlineData("capa psync2")]
    [InlineData("capa hexad capa features=functions,slot-migration,newer-payloads,streams-8.8,json,sketches,vector-sets,arrays")]
    public void A_target_with_a_replica_that_reads_no_parts_gets_one_RESTORE(string capabilities)
    {
        NetClient replica = _target.Connect();
        replica.Run("REPLCONF " + capabilities);
        replica.Run("PSYNC ? -1");
        _family.Net.Run(1_500);
        Build(_source, "stream", 2 << 20);
        Assert.Equal(Ok, Reply(Migrate()));
        Assert.Equal((1, 0), (CallsOf(_target, "restore"), Arriving.Count));
        Assert.DoesNotContain("RESTORE-PART", replica.ReadAll(), StringComparison.Ordinal);
        Assert.False(replica.IsClosed);
    }

    [Fact]
    public void A_RESTORE_above_the_limit_of_the_target_gets_its_error()
    {
        _to.Run("ACL SETUSER default -restore-part");
        _to.Run("CONFIG SET proto-max-bulk-len 1mb");
        Build(_source, "array", LargeBytes);
        Assert.Contains("invalid bulk length", Reply(Migrate()), StringComparison.Ordinal);
        Assert.Equal(":1\r\n", _from.Run("DBSIZE"));
    }

    [Theory]
    [InlineData("ADD 10 x", ArrivingValues.NotOpen, false)]
    [InlineData("END 0", ArrivingValues.NotOpen, false)]
    [InlineData("BEGIN x", "ERR syntax error", false)]
    [InlineData("ADD 99999999999 x", "ERR DUMP payload version or checksum are wrong", true)]
    [InlineData("ADD 10 \u00f0xxxxxxxxxxxxxxxxxxxxx", "ERR Bad data format", true)]
    [InlineData("END 0", "ERR Bad data format", true)]
    [InlineData("END -1", "ERR Invalid TTL value, must be >= 0", true)]
    public void A_bad_step_gets_an_error_and_ends_the_value(string step, string error, bool isOpen)
    {
        if (isOpen) Assert.Equal(Ok, _to.Run("RESTORE-PART k BEGIN"));
        Assert.Equal($"-{error}\r\n", _to.Run("RESTORE-PART k " + step));
        Assert.Equal((0, ":0\r\n"), (Arriving.Count, _to.Run("DBSIZE")));
    }

    [Fact]
    public void A_value_belongs_to_its_sender_and_ends_when_that_is_silent_for_the_replication_timeout()
    {
        _to.Run("CONFIG SET repl-timeout 2");
        _to.Run("RESTORE-PART k BEGIN");
        Assert.Equal($"-{ArrivingValues.NotOpen}\r\n", _target.Connect().Run("RESTORE-PART k END 0"));
        Assert.Equal(Ok, _target.Connect().Run("RESTORE-PART k DROP"));
        _family.Net.Run(1_900);
        Assert.Equal(1, Arriving.Count);
        _family.Net.Run(300);
        Assert.Equal(0, Arriving.Count);
    }

    [Fact]
    public void The_builder_of_large_values_knows_every_type() => Assert.Equal(
        DataTypes.All.Select(static row => Encoding.ASCII.GetString(row.Name)), LargeValues.Types.Select(static row => row.Type));

    private string BeginMigrating()
    {
        Build(_source, "stream", LargeBytes);
        string digest = Digest(_source);
        Migrate();
        _family.Net.Await(() => _target.Node.State.Databases.UsedBytes > 512 << 10);
        Assert.Equal(1, Arriving.Count);
        return digest;
    }

    private string Migrate(string options = "") => _from.Run($"MIGRATE 127.0.0.1 7002 {Key} 0 1000{options}");

    private string Reply(string reply)
    {
        _family.Net.Await(() => (reply += _from.Read()).Length > 0);
        return reply;
    }
}

using System;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Migration;

/// <summary>MIGRATE between production nodes. Replies and errors are those of Redis 7.0.15.</summary>
public sealed class MigrateTests
{
    private readonly NodeNet _net = new();
    private readonly NetHost _source;
    private readonly NetHost _target;
    private readonly NetClient _from;
    private readonly NetClient _to;

    public MigrateTests()
    {
        _source = _net.Add(7001, o => o.ClusterEnabled = false);
        _target = _net.Add(7002, o => o.ClusterEnabled = false);
        _net.Run(100);
        (_from, _to) = (_source.Connect(), _target.Connect());
    }

    [Fact]
    public void A_key_moves_with_its_value_and_its_expiration()
    {
        _from.Run("RPUSH list a b c");
        _from.Run("PEXPIRE list 100000");
        Assert.Equal("+OK\r\n", Migrate("127.0.0.1 7002 list 0 1000"));
        Assert.Equal(":0\r\n", _from.Run("EXISTS list"));
        Assert.Equal("*3\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n", _to.Run("LRANGE list 0 -1"));
        Assert.InRange(int.Parse(_to.Run("PTTL list").AsSpan(1).TrimEnd()), 99_000, 100_000);
        Assert.Equal("+NOKEY\r\n", Migrate("127.0.0.1 7002 list 0 1000"));
    }

    [Fact]
    public void Several_keys_move_into_another_database_and_the_connection_is_used_again()
    {
        _from.Run("MSET a 1 b 2 c 3");
        Assert.Equal("+OK\r\n", MigrateKeys("3", "a b missing"));
        Assert.Equal("+OK\r\n", MigrateKeys("0", "c"));
        Assert.Contains("migrate_cached_sockets:1\r\n", _from.Run("INFO stats"));
        Assert.Equal("$1\r\n3\r\n", _to.Run("GET c"));
        _to.Run("SELECT 3");
        Assert.Equal("*2\r\n$1\r\n1\r\n$1\r\n2\r\n", _to.Run("MGET a b"));
        Assert.Equal(":0\r\n", _from.Run("DBSIZE"));
    }

    [Theory]
    [InlineData("7002 k 99 1000", "-ERR Target instance replied with error: ERR DB index is out of range\r\n")]
    [InlineData("7002 k -1 1000", "-ERR Target instance replied with error: ERR DB index is out of range\r\n")]
    [InlineData("7002 k 0 1000", "-ERR Target instance replied with error: BUSYKEY Target key name already exists.\r\n")]
    [InlineData("7002 k 0 1000 AUTH no",
        "-ERR Target instance replied with error: ERR AUTH <password> called without any password configured for the default user. Are " +
            "you sure your configuration is correct?\r\n")]
    [InlineData("7002 k 0 1000 KEYS a b", "-ERR When using MIGRATE KEYS option, the key argument must be set to the empty string\r\n")]
    [InlineData("7002 k 0 1000 AUTH", "-ERR syntax error\r\n")]
    [InlineData("7002 k x 1000", "-ERR value is not an integer or out of range\r\n")]
    [InlineData("7002 k 0 x", "-ERR value is not an integer or out of range\r\n")]
    [InlineData("7999 k 0 1000", "-IOERR error or timeout writing to target instance\r\n")]
    public void A_key_that_cannot_move_stays(string arguments, string error)
    {
        _from.Run("SET k mine");
        _to.Run("SET k theirs");
        Assert.Equal(error, Migrate("127.0.0.1 " + arguments));
        Assert.Equal("$4\r\nmine\r\n", _from.Run("GET k"));
        Assert.Equal("+OK\r\n", Migrate("127.0.0.1 7002 k 0 1000 COPY REPLACE"));
        Assert.Equal("$4\r\nmine\r\n", _to.Run("GET k"));
        Assert.Equal(":1\r\n", _from.Run("EXISTS k"));
    }

    [Fact]
    public void Those_who_would_change_a_key_on_its_way_wait_and_others_are_served()
    {
        _from.Run("MSET k 1 other 1");
        NetClient writer = _source.Connect(), exec = _source.Connect(), flush = _source.Connect();
        exec.Run("MULTI");
        exec.Run("INCR k");
        Assert.Equal("", _from.Run("MIGRATE 127.0.0.1 7002 k 0 1000"));
        Assert.Equal("", writer.Run("INCR k"));
        Assert.Equal("", exec.Run("EXEC"));
        NetClient reader = _source.Connect();
        Assert.Equal("$1\r\n1\r\n", reader.Run("GET k"));
        Assert.Equal(":2\r\n", reader.Run("INCR other"));
        Assert.Equal("", flush.Run("FLUSHALL"));
        _net.Run(10);
        Assert.Equal("+OK\r\n", _from.Read());
        Assert.Equal(":1\r\n", writer.Read());
        Assert.Equal("*1\r\n:2\r\n", exec.Read());
        Assert.Equal("+OK\r\n", flush.Read());
        Assert.Equal("$1\r\n1\r\n", _to.Run("GET k"));
    }

    [Fact]
    public void A_blocked_call_that_is_woken_while_its_other_key_moves_gets_its_reply()
    {
        _from.Run("RPUSH done a");
        NetClient mover = _source.Connect();
        Assert.Equal("", mover.Run("BLMOVE jobs done LEFT LEFT 0"));
        Assert.Equal("", mover.Run("LLEN done"));
        Assert.Equal("", _from.Run("MIGRATE 127.0.0.1 7002 done 0 1000"));
        Assert.Equal(":1\r\n", _source.Connect().Run("RPUSH jobs b"));
        _net.Run(10);
        Assert.Equal("$1\r\nb\r\n:1\r\n", mover.Read());
    }

    [Fact]
    public void A_target_that_falls_silent_keeps_only_the_keys_waiting_and_only_for_the_timeout()
    {
        _from.Run("SET k 1");
        Assert.Equal("+OK\r\n", Migrate("127.0.0.1 7002 k 0 500 COPY"));
        _to.Run("CLIENT PAUSE 100000 ALL");
        Assert.Equal("", _from.Run("MIGRATE 127.0.0.1 7002 k 0 500 REPLACE"));
        NetClient writer = _source.Connect();
        Assert.Equal("", writer.Run("INCR k"));
        _net.Run(400);
        Assert.Equal("", _from.Read());
        _net.Run(200);
        Assert.Equal("-IOERR error or timeout reading to target instance\r\n", _from.Read());
        Assert.Equal(":2\r\n", writer.Read());
    }

    [Fact]
    public void An_idle_connection_that_the_target_closed_is_replaced()
    {
        _from.Run("MSET a 1 b 2");
        Assert.Equal("+OK\r\n", Migrate("127.0.0.1 7002 a 0 1000"));
        Assert.Equal("", _from.Run("MIGRATE 127.0.0.1 7002 b 0 1000"));
        _to.Run("CLIENT KILL TYPE normal");
        _net.Run(20);
        Assert.Equal("+OK\r\n", _from.Read());
        Assert.Equal("$1\r\n2\r\n", _target.Connect().Run("GET b"));
    }

    [Fact]
    public void A_key_stays_when_another_service_listens_at_the_target()
    {
        _from.Run("SET k 1");
        _to.Run("CLIENT PAUSE 100000 ALL");
        Assert.Equal("", _from.Run("MIGRATE 127.0.0.1 7002 k 0 1000"));
        _net.Run(10);
        _target.Say("SSH-2.0-OpenSSH_9.2\r\nInvalid SSH identification string.\r\n");
        Assert.Equal("-IOERR error or timeout reading to target instance\r\n", _from.Read());
        Assert.Equal("$1\r\n1\r\n", _from.Run("GET k"));
    }

    [Fact]
    public void Replies_that_nobody_asked_for_are_ignored_while_a_migration_waits_for_the_end_of_a_pause()
    {
        _from.Run("SET k 1");
        _to.Run("CLIENT PAUSE 100000 ALL");
        Assert.Equal("", _from.Run("MIGRATE 127.0.0.1 7002 k 0 1000"));
        _net.Run(10);
        _source.Connect().Run("CLIENT PAUSE 500 WRITE");
        for (int i = 0; i < 5; i++) _target.Say("+OK\r\n");
        Assert.Equal("", _from.Read());
        _net.Run(1_000);
        Assert.Equal("+OK\r\n", _from.Read());
        Assert.Equal(":0\r\n", _from.Run("EXISTS k"));
    }

    [Fact]
    public void Keys_that_moved_are_deleted_on_replicas_too()
    {
        NetHost replica = _net.Add(7003, o => o.ClusterEnabled = false);
        _net.Run(100);
        NetClient copy = replica.Connect();
        copy.Run("REPLICAOF 127.0.0.1 7001");
        _net.Run(5_000);
        _from.Run("MSET a 1 b 2");
        _net.Run(1_000);
        Assert.Equal(":2\r\n", copy.Run("DBSIZE"));
        Assert.Equal("+OK\r\n", MigrateKeys("0", "a b"));
        _net.Run(1_000);
        Assert.Equal(":0\r\n", copy.Run("DBSIZE"));
    }

    [Fact]
    public void A_slot_moves_between_nodes_of_a_cluster_while_it_is_written_to()
    {
        NodeNet net = NetScene.Three();
        NetHost source = net.Hosts[2], target = net.Hosts[0];
        NetClient from = source.Connect(), to = target.Connect(), writer = source.Connect();
        for (int i = 0; i < 50; i++) Assert.Equal("+OK\r\n", writer.Run($"SET {{foo}}{i} {i}"));
        to.Run($"CLUSTER SETSLOT 12182 IMPORTING {NetScene.Id(source)}");
        from.Run($"CLUSTER SETSLOT 12182 MIGRATING {NetScene.Id(target)}");
        net.Run(200);
        for (int i = 0; i < 50; i += 10)
        {
            string keys = "";
            for (int k = i; k < i + 10; k++) keys += $" {{foo}}{k}";
            Assert.Equal("", from.Run("MIGRATE 127.0.0.1 7001  0 1000 KEYS" + keys));
            Assert.Equal("", writer.Run($"INCR {{foo}}{i}"));
            net.Run(20);
            Assert.Equal("+OK\r\n", from.Read());
            Assert.Equal("-ASK 12182 127.0.0.1:7001\r\n", writer.Read());
        }

        Assert.Equal("+OK\r\n", to.Run($"CLUSTER SETSLOT 12182 NODE {NetScene.Id(target)}"));
        Assert.Equal("+OK\r\n", from.Run($"CLUSTER SETSLOT 12182 NODE {NetScene.Id(target)}"));
        Assert.Equal(50, target.Node.State.Databases[0].CountInSlot(new SlotIndex(12182)));
        Assert.Equal("$2\r\n49\r\n", to.Run("GET {foo}49"));
    }

    /// <summary>
    /// If the source is killed before it has deleted the key, it serves the slot on, and the copy at the target gets old. A disk that hangs
    /// delays the move, and does not end it.
    /// </summary>
    [Fact]
    public void A_key_is_not_sent_before_nodes_conf_says_that_its_slot_moves()
    {
        NodeNet net = NetScene.Three();
        NetHost source = net.Hosts[2], target = net.Hosts[0];
        NetClient from = source.Connect();
        from.Run("SET {foo} v");
        target.Connect().Run($"CLUSTER SETSLOT 12182 IMPORTING {NetScene.Id(source)}");
        net.Run(200);
        source.Hanging = FileVerb.Replace;
        Assert.Equal("+OK\r\n", from.Run($"CLUSTER SETSLOT 12182 MIGRATING {NetScene.Id(target)}"));
        Assert.Equal("", from.Run("MIGRATE 127.0.0.1 7001 {foo} 0 1000"));
        net.Run(500);
        Assert.Equal(0, target.Node.State.Databases[0].KeyCount);
        Assert.Equal(1, source.Node.State.Databases[0].KeyCount);
        net.Run(1_000);
        Assert.Equal("+OK\r\n", from.Read());
        Assert.Equal(1, target.Node.State.Databases[0].KeyCount);
        Assert.Equal(0, source.Node.State.Databases[0].KeyCount);
    }

    private string Migrate(string arguments)
    {
        string reply = _from.Run("MIGRATE " + arguments);
        if (reply.Length > 0) return reply;
        _net.Run(50);
        return _from.Read();
    }

    private string MigrateKeys(string database, string keys) => Migrate($"127.0.0.1 7002  {database} 1000 KEYS {keys}");
}

using System;
using Hexad.Core;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>cluster-databases: several databases in cluster mode. Replies are those of Valkey 9.1.</summary>
public sealed class DatabaseTests
{
    private const string Split = "-TRYAGAIN Multiple keys request during rehashing of slot\r\n";
    private static readonly int Slot = SlotIndex.Of("a"u8).Value;
    private readonly NodeNet _net = NetScene.Three(options => options.ClusterDatabases = 4);
    private readonly NetHost _owner;
    private readonly NetHost _other;
    private readonly NetClient _here;
    private readonly NetClient _there;

    public DatabaseTests()
    {
        (_owner, _other) = (_net.Hosts[2], _net.Hosts[0]);
        (_here, _there) = (_owner.Connect(), _other.Connect());
    }

    [Fact]
    public void Each_database_has_keys_of_its_own_in_the_same_slots()
    {
        Assert.Equal("+OK\r\n", _here.Run("SET {a}1 v0"));
        Assert.Equal("+OK\r\n", _here.Run("SELECT 2"));
        Assert.Equal("$-1\r\n", _here.Run("GET {a}1"));
        _here.Run("SET {a}1 v2");
        _here.Run("SET {a}2 w2");
        Assert.Equal(":2\r\n", _here.Run($"CLUSTER COUNTKEYSINSLOT {Slot}"));
        Assert.Equal("*2\r\n", _here.Run($"CLUSTER GETKEYSINSLOT {Slot} 10")[..4]);
        Assert.Equal(":1\r\n", _here.Run("MOVE {a}2 1"));
        Assert.Equal("-ERR DB index is out of range\r\n", _here.Run("MOVE {a}1 9"));
        Assert.Equal(":1\r\n", _here.Run("COPY {a}1 {a}9 DB 3"));
        Assert.Equal("-ERR DB index is out of range\r\n", _here.Run("COPY {a}1 {a}9 DB 4"));
        Assert.Equal("-ERR DB index is out of range\r\n", _here.Run("SELECT 4"));
        Assert.Equal("-ERR SWAPDB is not allowed in cluster mode\r\n", _here.Run("SWAPDB 0 1"));
        Assert.Contains("db0:keys=1", _here.Run("INFO keyspace"), StringComparison.Ordinal);
        Assert.Contains("db3:keys=1", _here.Run("INFO keyspace"), StringComparison.Ordinal);
        Assert.Contains("$9\r\nkey-count\r\n:4\r\n", _here.Run($"CLUSTER SLOT-STATS SLOTSRANGE {Slot} {Slot}"), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", _here.Run("FLUSHDB"));
        Assert.Equal(3, _owner.Node.State.Databases.KeyCount);
        Assert.Equal("+OK\r\n", _here.Run($"CLUSTER FLUSHSLOT {Slot}"));
        Assert.Equal(0, _owner.Node.State.Databases.KeyCount);
    }

    [Fact]
    public void With_one_database_there_is_no_other()
    {
        NetHost host = NetScene.Three().Hosts[0];
        NetClient client = host.Connect();
        Assert.Equal("-ERR SELECT is not allowed in cluster mode\r\n", client.Run("SELECT 1"));
        Assert.Equal("-ERR MOVE is not allowed in cluster mode\r\n", client.Run($"MOVE {NetScene.KeyOf(host)} 0"));
    }

    [Fact]
    public void While_a_slot_moves_key_by_key_the_selected_database_decides_who_has_a_key()
    {
        string ask = $"-ASK {Slot} 127.0.0.1:7001\r\n";
        _here.Run("SET {a}z zero");
        _here.Run("SELECT 1");
        _here.Run("SET {a}k one");
        _here.Run($"CLUSTER SETSLOT {Slot} MIGRATING {NetScene.Id(_other)}");
        _there.Run($"CLUSTER SETSLOT {Slot} IMPORTING {NetScene.Id(_owner)}");
        _net.Run(200);
        Assert.Equal("$3\r\none\r\n", _here.Run("GET {a}k"));
        Assert.Equal(ask, _here.Run("GET {a}z"));
        Assert.Equal(Split, _here.Run("MGET {a}k {a}z"));
        Assert.Equal(ask, _here.Run("COPY {a}x {a}y"));
        foreach (string command in (string[])["MOVE {a}k 2", "MOVE {a}x 2", "COPY {a}k {a}y DB 2", "COPY {a}x {a}y DB 2 REPLACE"])
            Assert.Equal(Split, _here.Run(command));
        Assert.Equal("*2\r\n+OK\r\n$4\r\nzero\r\n", Exec("SELECT 0", "GET {a}z"));
        _here.Run("MULTI");
        _here.Run("SELECT 1");
        Assert.Equal(ask, _here.Run("GET {a}z"));
        _here.Run("DISCARD");

        _here.Run("SELECT 1");
        Assert.Equal("+OK\r\n", NetScene.Await(_net, _here, "MIGRATE 127.0.0.1 7001 {a}k 1 1000"));
        Assert.Equal(ask, _here.Run("GET {a}k"));
        string refusal = _here.Run($"CLUSTER SETSLOT {Slot} NODE {NetScene.Id(_other)}");
        Assert.StartsWith("-ERR Can't assign hashslot", refusal, StringComparison.Ordinal);
        Assert.Equal("-MOVED", _there.Run("GET {a}k")[..6]);
        _there.Run("SELECT 1");
        _there.Run("ASKING");
        Assert.Equal("$3\r\none\r\n", _there.Run("GET {a}k"));
        _there.Run("ASKING");
        Assert.Equal(Split, _there.Run("MOVE {a}k 2"));
    }

    [Fact]
    public void The_target_of_a_slot_takes_it_only_when_the_keys_of_all_databases_have_come()
    {
        MoveDatabaseZero();
        string take = $"CLUSTER SETSLOT {Slot} NODE {NetScene.Id(_other)}";
        Assert.Contains("still has 1 keys of it in other databases", NetScene.Await(_net, _there, take), StringComparison.Ordinal);
        _net.Run(3_000);
        Assert.Equal("$3\r\none\r\n", _here.Run("GET {a}k"));

        Assert.Equal("+OK\r\n", NetScene.Await(_net, _here, "MIGRATE 127.0.0.1 7001 {a}k 2 1000"));
        Assert.Equal("+OK\r\n", NetScene.Await(_net, _there, take));
        Assert.Equal("+OK\r\n", NetScene.Await(_net, _here, take));
        Assert.Equal([1, 0, 1, 0], Counts(_other));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_source_that_was_not_asked_keeps_the_keys_of_other_databases_for_the_new_owner(bool restarts)
    {
        MoveDatabaseZero();
        string take = $"CLUSTER SETSLOT {Slot} NODE {NetScene.Id(_other)}";
        _there.Run("MULTI");
        _there.Run(take);
        Assert.Equal("*1\r\n+OK\r\n", _there.Run("EXEC"));
        _net.Run(3_000);
        NetClient source = _here;
        if (restarts)
        {
            Assert.Equal("+OK\r\n", NetScene.Await(_net, _here, "SAVE"));
            _owner.Kill();
            _owner.Boot();
            _net.Run(8_000);
            (source = _owner.Connect()).Run("SELECT 2");
        }

        Assert.Contains("still has keys of slot", NetScene.Await(_net, source, take), StringComparison.Ordinal);
        Assert.Contains($"[{Slot}-<-{NetScene.Id(_other)}]", source.Run("CLUSTER NODES"), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", NetScene.Await(_net, source, "MIGRATE 127.0.0.1 7001 {a}k 2 1000"));
        Assert.Equal("+OK\r\n", NetScene.Await(_net, source, take));
        Assert.Equal([1, 0, 1, 0], Counts(_other));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_source_that_keeps_keys_for_the_new_owner_stays_a_primary_without_its_last_slot(bool isTold)
    {
        int last = Slot + 1;
        string take = $"CLUSTER SETSLOT {Slot} NODE {NetScene.Id(_other)}", takeLast = $"CLUSTER SETSLOT {last} NODE {NetScene.Id(_other)}";
        string others = $"{NetScene.Machine(_owner).Myself.Slots.Next(0, present: true)} {Slot - 1} {last + 1} {SlotIndex.Count - 1}";
        foreach (string line in (string[])["MULTI", $"CLUSTER DELSLOTSRANGE {others}", $"CLUSTER ADDSLOTSRANGE {others}", "EXEC"])
            NetScene.Await(_net, _there, line);
        NetScene.Await(_net, _there, "CLUSTER BUMPEPOCH");
        _net.Run(3_000);
        Assert.Equal(2, NetScene.Machine(_owner).Myself.Slots.Count);
        MoveDatabaseZero();
        foreach (string line in (string[])["MULTI", take, "EXEC"]) _there.Run(line);
        _net.Run(3_000);
        if (isTold) Assert.Equal("+OK\r\n", NetScene.Await(_net, _here, takeLast));
        Assert.Equal("+OK\r\n", NetScene.Await(_net, _there, takeLast));
        _net.Run(8_000);

        Assert.True(NetScene.Machine(_owner).Myself is { IsPrimary: true, Slots.Count: 0 });
        Assert.Equal("+OK\r\n", NetScene.Await(_net, _here, "MIGRATE 127.0.0.1 7001 {a}k 2 1000"));
        Assert.Equal([1, 0, 1, 0], Counts(_other));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_source_that_was_down_keeps_them_too_and_so_does_a_replica_that_replaces_it(bool isReplaced)
    {
        NetHost replica = NetScene.AddReplica(_net, _owner, 7004, static options => options.ClusterDatabases = 4);
        replica.Connect().Run("CONFIG SET cluster-replica-no-failover yes");
        MoveDatabaseZero();
        Assert.Equal("+OK\r\n", NetScene.Await(_net, _here, "SAVE"));
        _owner.Kill();
        string take = $"CLUSTER SETSLOT {Slot} NODE {NetScene.Id(_other)}";
        _there.Run(take);
        _net.Run(4_000);
        Assert.Equal(NetScene.Machine(_other).Myself, NetScene.Machine(_other).Slots.Owner(Slot));
        _there.Read();
        if (isReplaced) NetScene.Await(_net, replica.Connect(), "CLUSTER FAILOVER TAKEOVER");
        else _owner.Boot();
        _net.Run(8_000);

        NetClient source = (isReplaced ? replica : _owner).Connect();
        source.Run("SELECT 2");
        Assert.Contains($"[{Slot}-<-{NetScene.Id(_other)}]", source.Run("CLUSTER NODES"), StringComparison.Ordinal);
        // This is how redis-cli --cluster fix would close the slot.
        Assert.Contains("still has keys of slot", source.Run($"CLUSTER SETSLOT {Slot} STABLE"), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", NetScene.Await(_net, source, "MIGRATE 127.0.0.1 7001 {a}k 2 1000"));
        Assert.Equal("+OK\r\n", NetScene.Await(_net, source, take));
        Assert.Equal([1, 0, 1, 0], Counts(_other));
    }

    [Fact]
    public void A_source_that_was_down_closes_a_slot_of_which_all_keys_had_left()
    {
        MoveDatabaseZero();
        Assert.Equal("+OK\r\n", NetScene.Await(_net, _here, "MIGRATE 127.0.0.1 7001 {a}k 2 1000"));
        _owner.Kill();
        _there.Run($"CLUSTER SETSLOT {Slot} NODE {NetScene.Id(_other)}");
        _net.Run(4_000);
        _owner.Boot();
        _net.Run(8_000);
        Assert.DoesNotContain("[", _owner.Connect().Run("CLUSTER NODES"), StringComparison.Ordinal);
    }

    [Fact]
    public void Slots_pass_in_one_step_with_the_keys_of_all_databases_and_what_is_written_meanwhile()
    {
        NetHost replica = NetScene.AddReplica(_net, _other, 7004, options => options.ClusterDatabases = 4);
        for (int db = 0; db < 4; db++)
        {
            _here.Run($"SELECT {db}");
            for (int i = 0; i < 50; i++) _here.Call("SET", $"{{a}}{i}", new string((char)('0' + db), 20_000));
        }

        NetClient writer = _owner.Connect();
        _there.Run($"CLUSTER MIGRATION IMPORT {Slot} {Slot}");
        int written = 0;
        for (; written < 50 && _owner.Node.SlotMigrations!.Export is null; written++) _net.Run(1);
        for (written = 0; written < 45; written++)
        {
            // Each command reads in one database and writes to another.
            writer.Run($"SELECT {written % 3}");
            string key = $"{{a}}{written}";
            if (writer.Run($"MOVE {key} 3") != ":0\r\n" || writer.Run($"COPY {key} {{a}}new{written} DB 3") != ":1\r\n") break;
            if (written % 5 == 0) _net.Run(1);
        }

        Assert.Equal(45, written);
        Assert.True(_net.RunUntil(() => NetScene.Machine(_other).Slots.IsMine(new SlotIndex((ushort)Slot)), 10_000) >= 0);
        _net.Run(1_000);
        Assert.Equal(0, _owner.Node.State.Databases.KeyCount);
        foreach (NetHost host in (NetHost[])[_other, replica])
        {
            Assert.Equal([50, 50, 50, 95], Counts(host));
            Assert.Equal(0, host.Node.State.Databases.IncomingCount);
            host.Node.State.Databases.Validate();
        }

        _there.Run("SELECT 3");
        Assert.Equal("$20000\r\n111", _there.Run("GET {a}new4")[..11]);
    }

    [Fact]
    public void A_target_with_fewer_databases_says_so()
    {
        NetHost small = _net.Add(7004, options => options.ClusterDatabases = 2);
        _net.Run(100);
        NetClient client = small.Connect();
        client.Run("CLUSTER MEET 127.0.0.1 7001");
        Assert.True(_net.RunUntil(() => _net.Hosts.TrueForAll(host => NetScene.Machine(host).Nodes.Count == 4), 10_000) >= 0);
        _here.Run("SELECT 3");
        _here.Run("SET a v");
        Assert.StartsWith("$40", client.Run($"CLUSTER MIGRATION IMPORT {Slot} {Slot}"), StringComparison.Ordinal);
        _net.Run(1_000);
        Assert.Contains("cluster-databases is 2 here", client.Run("CLUSTER MIGRATION STATUS ALL"), StringComparison.Ordinal);
        Assert.Equal("$1\r\nv\r\n", _here.Run("GET a"));
    }

    /// <summary>A dump that was written while slots came is read by a node with another number of databases.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Keys_on_their_way_stay_hidden_when_there_are_more_databases_after_a_restart(bool moveEnds)
    {
        for (int i = 0; i < 50; i++) _here.Call("SET", $"{{a}}{i}", new string('v', 200_000));
        _there.Run("SET key 1");
        _there.Run($"CLUSTER MIGRATION IMPORT {Slot} {Slot}");
        Assert.True(_net.RunUntil(() => _other.Node.State.Databases.IncomingCount > 0, 1_000) >= 0);
        _there.Run("SAVE");
        if (!moveEnds) _owner.Kill();
        _net.Run(100);
        Assert.Equal(moveEnds ? 50 : 0, _other.Node.State.Databases[0].KeyCount);
        if (!moveEnds) _owner.Boot();
        _other.Kill();
        _other.Change = options => options.ClusterDatabases = 16;
        _other.Boot();
        Assert.True(_net.RunUntil(() => _other.Listens && NetScene.Machine(_other).IsHealthy, 20_000) >= 0);
        NetClient client = _other.Connect();
        Assert.True(_net.RunUntil(() => client.Run("DBSIZE").StartsWith(':'), 1_000) >= 0);
        Assert.Equal(16, _other.Node.State.Databases.VisibleCount);
        Assert.Equal(moveEnds ? 50 : 0, _other.Node.State.Databases.KeyCount);
        Assert.Equal(moveEnds ? 50 : 0, _other.Node.State.Databases[0].KeyCount);
    }

    private static long[] Counts(NetHost host)
    {
        var counts = new long[host.Node.State.Databases.VisibleCount];
        for (int i = 0; i < counts.Length; i++) counts[i] = host.Node.State.Databases[i].KeyCount;
        return counts;
    }

    /// <summary>Does what redis-cli does, for a slot with a key in the databases 0 and 2. The latter stays selected.</summary>
    private void MoveDatabaseZero()
    {
        Assert.Equal("*4\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n", Exec("SET {a}z zero", "SELECT 2", "SET {a}k one", "SELECT 0"));
        _there.Run($"CLUSTER SETSLOT {Slot} IMPORTING {NetScene.Id(_owner)}");
        _here.Run($"CLUSTER SETSLOT {Slot} MIGRATING {NetScene.Id(_other)}");
        _net.Run(200);
        Assert.Equal("+OK\r\n", NetScene.Await(_net, _here, "MIGRATE 127.0.0.1 7001 {a}z 0 1000"));
        _here.Run("SELECT 2");
    }

    private string Exec(params string[] commands)
    {
        _here.Run("MULTI");
        foreach (string command in commands) Assert.Equal("+QUEUED\r\n", _here.Run(command));
        return _here.Run("EXEC");
    }
}

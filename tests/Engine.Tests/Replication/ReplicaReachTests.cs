using System;
using System.Linq;
using Hexad.Commands;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Replication;

/// <summary>What replicas can read and know decides what they are sent.</summary>
public sealed class ReplicaReachTests
{
    private const string FewFeatures = " capa hexad capa features=functions,slot-migration,newer-payloads";

    private readonly Family _family = new();
    private readonly NetHost _primary;
    private int _lastPort = 7000;

    public ReplicaReachTests()
    {
        _primary = _family.Add(6379);
        _family.Run(_primary, "HSET h f v g w");
    }

    [Theory]
    [InlineData("", "REDIS0010")]
    [InlineData("", "REDIS0011", "7.2")]
    [InlineData("", "REDIS0012", "7.4.7")]
    [InlineData("", "REDIS0012", "9.0")]
    [InlineData(" capa rdb-channel-repl", "REDIS0012")]
    [InlineData(" version 8.0.3", "REDIS0011")]
    [InlineData(" version 8.1.0", "REDIS0011", "7.4")]
    [InlineData(" version 9.0.0", "VALKEY080")]
    [InlineData(" version nonsense", "REDIS0010")]
    [InlineData(" capa hexad", "REDIS0012")]
    public void A_snapshot_has_the_newest_form_that_the_replica_reads(string says, string magic, string assumedVersion = "7.0")
    {
        Assert.Equal("+OK\r\n", _family.Run(_primary, $"CONFIG SET repl-assumed-version {assumedVersion}"));
        NetClient replica = Introduced(says);
        replica.Run("PSYNC ? -1");
        _family.Net.Run(1000);
        Assert.Contains(magic, replica.Read(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("7")]
    [InlineData("6.0")]
    [InlineData("newest")]
    public void The_assumed_version_is_one_that_can_replicate(string version) => Assert.Contains("a version of Redis from 6.2 on",
        _family.Run(_primary, $"CONFIG SET repl-assumed-version {version}"), StringComparison.Ordinal);

    [Fact]
    public void Replicas_that_read_different_forms_get_snapshots_of_their_own()
    {
        NetClient old = Introduced(""), young = Introduced(" version 8.0.1"), another = Introduced("");
        foreach (NetClient replica in new[] { old, young, another }) replica.Run("PSYNC ? -1");
        _family.Net.Run(20_000);
        Assert.Contains("REDIS0010", old.Read(), StringComparison.Ordinal);
        Assert.Contains("REDIS0011", young.Read(), StringComparison.Ordinal);
        Assert.Contains("REDIS0010", another.Read(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_replica_that_cannot_hold_fields_that_expire_is_refused_while_there_are_some()
    {
        _family.Run(_primary, "HPEXPIRE h 100000 FIELDS 1 f");
        NetClient replica = Introduced(" version 8.0.1");
        replica.Run("PSYNC ? -1");
        _family.Net.Run(1000);
        Assert.True(replica.IsClosed);
        Assert.Contains(_primary.Lines, static line =>
            line.Contains("(Valkey 8.0.1): it does not support expiration times of hash fields", StringComparison.Ordinal));
        _family.Run(_primary, "HPERSIST h FIELDS 1 f");
        replica = Introduced(" version 8.0.1");
        replica.Run("PSYNC ? -1");
        _family.Net.Run(1000);
        string snapshot = replica.Read();
        Assert.Contains("REDIS0011", snapshot, StringComparison.Ordinal);
        // A plain hash of two fields, whatever it has been.
        Assert.Contains("\u0004\u0001h\u0002", snapshot, StringComparison.Ordinal);
    }

    [Fact]
    public void A_replica_is_sent_away_before_it_gets_a_command_that_it_does_not_know()
    {
        NetClient old = Online(""), young = Online(" capa rdb-channel-repl"), ours = Online(" capa hexad");
        NetClient valkey = Online(" version 8.0.1");
        _family.Run(_primary, "SET k v");
        _family.Net.Run(10);
        foreach (NetClient replica in new[] { old, young, ours })
            Assert.EndsWith("SET\r\n$1\r\nk\r\n$1\r\nv\r\n", replica.Read(), StringComparison.Ordinal);
        _family.Run(_primary, "MULTI");
        _family.Run(_primary, "SET k w");
        _family.Run(_primary, "HPEXPIRE h 100000 FIELDS 1 f");
        _family.Run(_primary, "EXEC");
        _family.Net.Run(10);
        Assert.True(old.IsClosed && valkey.IsClosed);
        Assert.DoesNotContain("HPEXPIREAT", old.Read(), StringComparison.Ordinal);
        Assert.Contains(_primary.Lines, static line =>
            line.Contains("(taken for Redis 7.0, see repl-assumed-version): it does not support HPEXPIREAT (new in 7.4.0)",
                StringComparison.Ordinal));
        foreach (NetClient replica in new[] { young, ours })
        {
            Assert.False(replica.IsClosed);
            Assert.Contains("HPEXPIREAT", replica.Read(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Replies_do_not_get_into_the_stream()
    {
        NetClient replica = Online(" capa rdb-channel-repl");
        replica.Read();
        replica.Run("PING");
        _family.Run(_primary, "SET k v");
        _family.Net.Run(10);
        Assert.DoesNotContain("PONG", replica.Read(), StringComparison.Ordinal);
        Assert.True(replica.IsClosed);
    }

    [Fact]
    public void A_replica_that_was_away_does_not_go_on_over_a_command_that_it_does_not_know()
    {
        NetClient first = Online("");
        string id = _primary.Node.Replication.History.Id.ToString();
        string next = (_primary.Node.Replication.Offset.Value + 1).ToString(System.Globalization.CultureInfo.InvariantCulture);
        _family.Run(_primary, "SET k v");
        NetClient again = Introduced("");
        Assert.StartsWith("+CONTINUE", again.Run($"PSYNC {id} {next}"), StringComparison.Ordinal);
        _family.Run(_primary, "HPEXPIRE h 1 FIELDS 1 f");
        _family.Net.Run(500);
        Assert.True(first.IsClosed && again.IsClosed);
        Assert.Equal(":1\r\n", _family.Run(_primary, "HLEN h"));
        again = Introduced("");
        string answer = again.Run($"PSYNC {id} {next}");
        _family.Net.Run(1000);
        Assert.StartsWith("+FULLRESYNC", answer + again.Read(), StringComparison.Ordinal);
        NetClient ours = Introduced(" capa hexad");
        Assert.StartsWith("+CONTINUE", ours.Run($"PSYNC {id} {next}"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_counters_of_a_stream_stop_at_the_largest_integer_that_a_replica_accepts()
    {
        _family.Run(_primary, "XADD s 1-1 a b");
        _family.Run(_primary, $"XSETID s 1-1 ENTRIESADDED {long.MaxValue}");
        _family.Run(_primary, $"XGROUP CREATE s g $ ENTRIESREAD {long.MaxValue}");
        _family.Run(_primary, "XADD s 1-2 a b");
        _family.Run(_primary, "XREADGROUP GROUP g c STREAMS s >");
        Assert.Contains($"entries-read\r\n:{long.MaxValue}\r\n", _family.Run(_primary, "XINFO GROUPS s"), StringComparison.Ordinal);
    }

    [Fact]
    public void Our_replica_knows_when_a_consumer_was_last_active()
    {
        _family.Run(_primary, "XADD s 1-1 a b");
        _family.Run(_primary, "XGROUP CREATE s g 0");
        _family.Run(_primary, "XREADGROUP GROUP g c STREAMS s >");
        _family.Net.Run(5000);
        _family.Run(_primary, "XREADGROUP GROUP g c STREAMS s >");
        NetHost replica = _family.Add(6380);
        _family.Follow(replica, _primary);
        Assert.Equal(_family.Run(_primary, "XINFO CONSUMERS s g"), _family.Run(replica, "XINFO CONSUMERS s g"));
        Assert.Equal(_family.Run(_primary, "XINFO STREAM s FULL"), _family.Run(replica, "XINFO STREAM s FULL"));
    }

    [Theory]
    [InlineData("BF.ADD k a", "sketches")]
    [InlineData("JSON.SET k $ 1", "json")]
    [InlineData("VADD k VALUES 2 1 0 a", "vector-sets")]
    [InlineData("ARSET k 0 a", "arrays")]
    [InlineData("XADD k NOMKSTREAM MAXLEN ~ 5 LIMIT 1 IDMP p 1 * f v", "streams-8.8")]
    [InlineData("XCFGSET k IDMP-MAXSIZE 5", "streams-8.8")]
    [InlineData("FUNCTION LOAD source", "functions", " capa hexad capa features=json")]
    [InlineData("BF.ADD k a", "sketches", " capa hexad capa features=json,future")]
    public void A_write_that_an_older_Hexad_cannot_read_is_refused_with_its_name(string call, string feature, string says = FewFeatures)
    {
        NetClient replica = Online(says);
        string refusal = $"replica 127.0.0.1:{_lastPort} runs an older Hexad without the feature '{feature}'";
        Assert.Contains(refusal, _family.Run(_primary, call), StringComparison.Ordinal);
        _family.Run(_primary, "MULTI");
        Assert.Contains(refusal, _family.Run(_primary, call), StringComparison.Ordinal);
        Assert.StartsWith("-EXECABORT", _family.Run(_primary, "EXEC"), StringComparison.Ordinal);
        string[] script = ["EVAL", "redis.call('SET', 's', 1) return redis.call(unpack(ARGV))", "0", .. call.Split(' ')];
        if (feature != "functions") Assert.Contains(refusal, _family.Client(_primary).Call(script), StringComparison.Ordinal);
        Assert.Equal(":0\r\n", _family.Run(_primary, "EXISTS k"));
        Assert.False(replica.IsClosed);
        replica.Leave();
        Assert.DoesNotContain("older Hexad", _family.Run(_primary, call), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("XADD k MINID 0 * IDMP v")]
    [InlineData("ZUNIONSTORE k 1 z AGGREGATE COUNT")]
    [InlineData("HPEXPIRE h 100000 FIELDS 1 f")]
    [InlineData("INCREX k")]
    [InlineData("BF.EXISTS k a")]
    public void What_an_older_Hexad_can_read_goes_on(string call)
    {
        NetClient replica = Online(" capa hexad capa features=json");
        Assert.DoesNotMatch("^-", _family.Run(_primary, call));
        _family.Net.Run(10);
        Assert.False(replica.IsClosed);
    }

    [Fact]
    public void A_payload_with_released_entries_is_refused_while_a_replica_cannot_read_them()
    {
        string id = _family.Run(_primary, "XADD s IDMP p 1 * f v").Split("\r\n")[1];
        _family.Run(_primary, "XGROUP CREATE s g 0");
        _family.Run(_primary, "XREADGROUP GROUP g c STREAMS s >");
        string owned = _family.Run(_primary, "DUMP s").Split("\r\n", 2)[1][..^2];
        _family.Run(_primary, $"XNACK s g FAIL IDS 1 {id}");
        string released = _family.Run(_primary, "DUMP s").Split("\r\n", 2)[1][..^2];
        _family.Run(_primary, "FLUSHALL");
        Online(FewFeatures);
        Assert.Contains("'streams-8.8'", _family.Client(_primary).Call("RESTORE", "k", "0", released), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", _family.Client(_primary).Call("RESTORE", "k", "0", owned));
    }

    [Fact]
    public void Every_command_of_a_module_belongs_to_one_type() => Assert.All(
        CommandTable.AllRows().Where(static row => row.Group == Group.Module && (row.Flags & Flags.Write) != 0),
        static row => Assert.Single(DataTypes.All, type => type.Feature is not null && type.HasCommand(row)));

    [Fact]
    public void A_payload_needs_the_feature_of_its_type()
    {
        _family.Run(_primary, "BF.ADD b a");
        string filter = _family.Run(_primary, "DUMP b").Split("\r\n", 2)[1][..^2];
        string hash = _family.Run(_primary, "DUMP h").Split("\r\n", 2)[1][..^2];
        _family.Run(_primary, "DEL b");
        Online(FewFeatures);
        Assert.Contains("'sketches'", _family.Client(_primary).Call("RESTORE", "k", "0", filter), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", _family.Client(_primary).Call("RESTORE", "k", "0", hash));
    }

    [Theory]
    [InlineData("BF.ADD k a", FewFeatures, "", false)]
    [InlineData("BF.ADD k a", " version 9.1.0", "", false)]
    [InlineData("BF.ADD k a", "", "repl-assumed-version 7.4", false)]
    [InlineData("BF.ADD k a", "", "repl-assumed-features json,sketches", true)]
    [InlineData("BF.ADD k a", " capa rdb-channel-repl", "", true)]
    [InlineData("ARSET k 0 a", " capa rdb-channel-repl", "", false)]
    [InlineData("ARSET k 0 a", " capa rdb-channel-repl", "repl-assumed-version 8.8", true)]
    [InlineData("XADD k IDMP p 1 * f v", FewFeatures, "", false)]
    public void A_full_copy_goes_only_to_a_replica_with_the_features_of_the_data(string call, string says, string option, bool gets)
    {
        if (option.Length > 0) _family.Run(_primary, $"CONFIG SET {option}");
        _family.Run(_primary, call);
        NetClient replica = Introduced(says);
        replica.Run("PSYNC ? -1");
        Assert.DoesNotMatch("^-", _family.Run(_primary, call));
        _family.Net.Run(6000);
        Assert.Equal(gets, !replica.IsClosed);
        Assert.Equal(gets, !_primary.Lines.Exists(static line => line.Contains("not support the feature '", StringComparison.Ordinal)));
    }

    [Fact]
    public void Another_server_is_disconnected_before_a_write_with_a_feature_that_it_lacks()
    {
        NetClient valkey = Online(" version 9.1.0"), redis = Online(" capa rdb-channel-repl");
        Assert.Equal(":1\r\n", _family.Run(_primary, "BF.ADD k a"));
        _family.Net.Run(10);
        Assert.True(valkey.IsClosed && !redis.IsClosed);
        Assert.DoesNotContain("BF.", valkey.Read(), StringComparison.Ordinal);
        _family.Run(_primary, "XADD s IDMP p 1 * f v");
        _family.Net.Run(10);
        Assert.True(redis.IsClosed);
    }

    [Fact]
    public void A_server_that_was_the_primary_is_known_by_the_version_in_its_snapshot()
    {
        NetHost former = _family.Add(_lastPort + 1);
        _family.Follow(_primary, former);
        _family.Run(_primary, "REPLICAOF NO ONE");
        NetClient known = Online(""), other = Online("");
        _family.Run(_primary, "ARSET k 0 a");
        _family.Net.Run(10);
        Assert.True(other.IsClosed && !known.IsClosed);
    }

    [Fact]
    public void The_reported_version_is_an_option()
    {
        NetHost node = _family.Add(6380, static options => options.RedisVersion = "7.2.6");
        Assert.Contains("redis_version:7.2.6\r\n", _family.Run(node, "INFO server"), StringComparison.Ordinal);
        Assert.Contains("\r\n7.2.6\r\n", _family.Run(node, "HELLO"), StringComparison.Ordinal);
        Assert.Equal($":{0x070206}\r\n", _family.Client(node).Call("EVAL", "return redis.REDIS_VERSION_NUM", "0"));
    }

    private NetClient Introduced(string says)
    {
        NetClient replica = _primary.Connect();
        Assert.Equal("+OK\r\n", replica.Run($"REPLCONF listening-port {++_lastPort} capa eof capa psync2{says}"));
        return replica;
    }

    private NetClient Online(string says)
    {
        NetClient replica = Introduced(says);
        string answer = replica.Run("PSYNC ? -1");
        _family.Net.Run(6000);
        Assert.StartsWith("+FULLRESYNC", answer + replica.Run("REPLCONF ACK 0"), StringComparison.Ordinal);
        return replica;
    }
}

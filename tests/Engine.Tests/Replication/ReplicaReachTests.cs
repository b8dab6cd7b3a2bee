using System;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Replication;

/// <summary>What replicas can read and know decides what they are sent.</summary>
public sealed class ReplicaReachTests
{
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

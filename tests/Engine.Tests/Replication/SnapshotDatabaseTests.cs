using System;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Replication;

/// <summary>The databases of a snapshot that a primary sends.</summary>
public sealed class SnapshotDatabaseTests
{
    private readonly Family _family = new();
    private readonly NetHost _primary;
    private readonly NetHost _replica;

    public SnapshotDatabaseTests()
    {
        _primary = _family.Add(6379, static options => options.Databases = 32);
        _replica = _family.Add(6380);
    }

    [Fact]
    public void After_a_snapshot_that_names_no_database_the_stream_begins_in_database_0()
    {
        const string Snapshot = "$18\r\nREDIS0010\u00ff\0\0\0\0\0\0\0\0";
        _primary.IsFrozen = true;
        _family.Run(_replica, "REPLICAOF 127.0.0.1 6379");
        const string Introduced = "+OK\r\n+OK\r\n-ERR unknown command\r\n+OK\r\n";
        foreach (string text in (string[])["+PONG\r\n", Introduced, $"+FULLRESYNC {new string('a', 40)} 0\r\n", Snapshot])
        {
            _family.Net.Run(200);
            _primary.Say(text);
        }

        _family.AwaitUp(_replica);
        _primary.Say("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n");
        _family.Net.Run(10);
        Assert.Equal("0 k = v @ never", Family.Data(_replica));
    }

    [Fact]
    public void An_empty_replica_names_the_database_that_it_lacks_and_announces_no_exit()
    {
        _family.Run(_primary, "SELECT 20");
        _family.Run(_primary, "SET k v");
        _family.Run(_replica, "REPLICAOF 127.0.0.1 6379");
        _family.Net.Run(10_000);
        Assert.Contains("keys in database 20", _family.Run(_replica, "INFO replication"), StringComparison.Ordinal);
        Assert.DoesNotContain(_replica.Lines, static line => line.Contains("Exiting", StringComparison.Ordinal));
    }
}

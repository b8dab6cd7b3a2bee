using System;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Migration;

/// <summary>The only replica of the target does not follow it. If it were elected, it would own slots without their keys.</summary>
public sealed class AbsentReplicaTests
{
    // In slot 3300.
    private const string Key = "b";

    private readonly NodeNet _net = NetScene.Three(static options => options.AppendOnly = true);
    private readonly NetHost _replica;
    private readonly NetClient _from;
    private readonly NetClient _to;

    public AbsentReplicaTests()
    {
        _replica = NetScene.AddReplica(_net, _net.Hosts[1], 7004);
        (_from, _to) = (_net.Hosts[0].Connect(), _net.Hosts[1].Connect());
        Assert.Equal("+OK\r\n", NetScene.Await(_net, _from, $"SET {Key} v"));
        _replica.Connect().Run("CONFIG SET masteruser nobody masterauth wrong");
        _to.Run("CLIENT KILL TYPE replica");
    }

    [Fact]
    public void The_source_serves_the_slots_until_the_replica_has_caught_up()
    {
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        _net.Run(15_000);
        Assert.Equal("$1\r\nv\r\n", _from.Run($"GET {Key}"));
        _replica.Connect().Call("CONFIG", "SET", "masteruser", "", "masterauth", "");
        AwaitStatus("completed");
        _net.Hosts[1].Kill();
        Assert.True(_net.RunUntil(() => NetScene.Machine(_replica) is { Myself.IsPrimary: true, IsHealthy: true }, 60_000) >= 0);
        Assert.Equal("$1\r\nv\r\n", _replica.Connect().Run($"GET {Key}"));
    }

    [Fact]
    public void The_migration_fails_after_the_replication_timeout()
    {
        _to.Run("CONFIG SET repl-timeout 20");
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        AwaitStatus("no replica of the target has synchronized within repl-timeout");
        Assert.Equal("$1\r\nv\r\n", _from.Run($"GET {Key}"));
    }

    [Fact]
    public void A_replica_that_never_takes_over_is_not_waited_for()
    {
        _replica.Connect().Run("CONFIG SET cluster-replica-no-failover yes");
        _to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        AwaitStatus("completed");
    }

    [Fact]
    public void A_replica_that_never_takes_over_does_not_stand_in_for_one_that_would()
    {
        const string Stay = "CONFIG SET cluster-allow-replica-migration no";
        _replica.Connect().Run(Stay);
        NetScene.AddReplica(_net, _net.Hosts[1], 7005).Connect().Run(Stay + " cluster-replica-no-failover yes");
        _net.Run(10_000);
        Assert.Contains("connected_slaves:1", _to.Run("INFO replication"));
        The_source_serves_the_slots_until_the_replica_has_caught_up();
    }

    private void AwaitStatus(string text) =>
        Assert.True(_net.RunUntil(() => _to.Run("CLUSTER MIGRATION STATUS ALL").Contains(text, StringComparison.Ordinal), 30_000) >= 0,
            _to.Run("CLUSTER MIGRATION STATUS ALL"));
}

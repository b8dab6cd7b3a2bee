using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.CrossShard;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>The syncs of durable shards with appendfsync always.</summary>
public sealed class GroupCommitTests
{
    private const string Ok = ShardedCluster.Ok;
    private readonly TransactionScene _scene = new(
        replicas: 1, isDurable: true, static options => (options.AppendOnly, options.AppendFsync) = (true, AppendFsync.Always));

    public GroupCommitTests() => _scene.Net.Run(100);

    private NetHost Primary => _scene[0];

    private NetHost Replica => _scene[3];

    [Fact]
    public void The_writes_that_arrive_during_a_sync_cost_the_replica_one_sync_too()
    {
        Primary.SyncMs = 8;
        (int primary, int replica) = (Primary.Syncs, Replica.Syncs);
        NetClient[] clients = [.. Enumerable.Range(0, 4).Select(_ => Write(thenMs: 2))];
        Assert.All(clients, client => Assert.Equal(Ok, _scene.Cluster.Read(client)));
        Assert.Equal((2, 2), (Primary.Syncs - primary, Replica.Syncs - replica));
    }

    [Fact]
    public void The_next_sync_does_not_wait_for_a_replica_that_is_far_slower()
    {
        Replica.SyncMs = 30;
        Assert.Equal(Ok, _scene.Ask(0, "SET {b} 1"));
        int syncs = Primary.Syncs;
        for (int i = 0; i < 3; i++) Write(thenMs: 3);
        Assert.Equal(3, Primary.Syncs - syncs);
    }

    [Fact]
    public void The_replica_gets_the_stream_of_a_primary_whose_disk_has_stalled()
    {
        Primary.Hanging = FileVerb.Sync;
        NetClient first = Write(thenMs: 1), second = Write(thenMs: 2 * GroupCommit.MaxOpenMs);
        Assert.Equal(Primary.Node.Replication.Offset, Replica.Node.Replication.Offset);
        Assert.Equal("", first.Read() + second.Read());
    }

    [Fact]
    public void A_read_waits_only_for_the_sync_of_its_own_slot()
    {
        Assert.Equal(Ok, _scene.Ask(0, "SET JAMES 1"));
        Primary.Hanging = FileVerb.Sync;
        Write(thenMs: 5);
        Assert.Equal("$1\r\n1\r\n", Primary.Connect().Run("GET JAMES"));
        NetClient ofSlot = _scene.Waiting(0, "GET", "{b}"), ofAll = _scene.Waiting(0, "DBSIZE");
        _scene.Net.Run(50);
        Assert.Equal("", ofSlot.Read() + ofAll.Read());
    }

    [Fact]
    public void The_deletion_of_a_decision_shares_the_next_sync_or_follows_by_itself()
    {
        int syncs = Primary.Syncs;
        TransactionScene.Result result = _scene.Begin("INCR {b}", "INCR {c}");
        for (int ms = 0; ms < 100 && result.Text is null; ms++) _scene.Net.Run(1);
        Assert.Equal(":1 :1", result.Text);
        Assert.Equal(Ok, _scene.Ask(0, "SET {b} 1"));
        Assert.Equal(2, Primary.Syncs - syncs);
        Assert.Equal(":2 :2", _scene.Run("INCR {b}", "INCR {c}"));
        _scene.Net.Run(2 * GroupCommit.MaxOpenMs);
        Assert.True(Replica.Node.CrossShard!.IsIdle);
    }

    [Fact]
    public void The_latency_monitor_tells_an_append_from_its_sync()
    {
        Assert.Equal(Ok, _scene.Ask(0, "CONFIG SET latency-monitor-threshold 1"));
        Primary.SyncMs = 8;
        Assert.Equal(Ok, _scene.Ask(0, "SET {b} 1"));
        Assert.EndsWith("\r\n:1\r\n", _scene.Ask(0, "LATENCY HISTORY aof-write"));
        Assert.EndsWith("\r\n:7\r\n", _scene.Ask(0, "LATENCY HISTORY aof-fsync-always"));
    }

    private NetClient Write(int thenMs)
    {
        NetClient client = _scene.Waiting(0, "SET", "{b}", "1");
        _scene.Net.Run(thenMs);
        return client;
    }
}

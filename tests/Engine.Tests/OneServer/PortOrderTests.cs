using System;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

public sealed class PortOrderTests
{
    [Theory]
    [InlineData(PortOrder.Strict, "SET a data; RPUSH c id", 5, ":0")]
    [InlineData(PortOrder.Strict, "SET b data; RPUSH c id", 3, ":0")]
    [InlineData(PortOrder.Strict, "SET b data; MSET c id g id", 3, ":0")]
    [InlineData(PortOrder.Relaxed, "SET a data; RPUSH c id", 5, ":1")]
    public void A_call_takes_effect_when_the_one_before_is_committed(PortOrder order, string calls, int slowNode, string exists)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true, o => o.PrimaryPortOrder = order);
        cluster.Talk("GET a; GET c");
        cluster[slowNode].IsFrozen = true;
        NetClient client = cluster.Blocked(calls);
        Assert.Equal(exists, cluster.Talk("EXISTS c"));
        cluster[slowNode].IsFrozen = false;
        Assert.Matches("^.OK (:1|.OK)$", cluster.Hear(client, 2));
    }

    [Fact]
    public void A_run_of_reads_is_one_transaction_and_a_local_slot_needs_no_call()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk("SET b 1; MGET b {b}x; WATCH b; MULTI; INCR b; EXEC");
        Assert.Equal(0, cluster[0].Node.State.Statistics.CallsSent);
        Assert.Equal(":0 :1 :0 :0 :1 :0 :3", cluster.Talk("EXISTS a; EXISTS b; EXISTS c; EXISTS a; EXISTS b; EXISTS c; INCR b"));
        Assert.Equal(1, cluster[0].Node.State.Statistics.Transactions.Reads);
    }

    [Fact]
    public void A_failover_and_a_move_are_a_pause()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        NetClient client = cluster.Port();
        cluster.Talk(client, "MSET a 1 b 1");
        cluster[2].Kill();
        cluster.Net.Run(5);
        Assert.Equal(":2 :2 *2 $1 2 $1 2", cluster.Talk(client, "INCR a; INCR b; MGET a b"));
        cluster.Move(ShardedCluster.SlotOf("b"), cluster[1]);
        Assert.Equal(":3 +OK", cluster.Talk(client, "INCR b; RENAME b a"));
        cluster.Ask(cluster[3], "CLUSTER FAILOVER");
        for (int i = 1; i < 100; i++) Assert.Equal($":{i} :1", cluster.Talk(client, "INCR f; EXISTS f"));
        Assert.Same(cluster[3], cluster.OwnerOf(ShardedCluster.SlotOf("f")));
    }

    [Fact]
    public void One_slot_is_served_while_it_moves_key_by_key()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk("MSET b 1 {b}x 1");
        cluster.BeginMove(ShardedCluster.SlotOf("b"), cluster[0], cluster[1]);
        cluster.MoveKey("b", cluster[0], cluster[1]);
        Assert.Equal(":2 :2 +OK +QUEUED *1 :3", cluster.Talk("INCR b; INCR {b}x; MULTI; INCR b; EXEC"));
    }

    [Fact]
    public void Nothing_follows_a_write_whose_outcome_is_unknown()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        cluster.Talk("GET a");
        cluster[2].IsFrozen = true;
        NetClient client = cluster.Blocked("INCR a; INCR c; INCR b");
        cluster[2].Kill();
        Assert.StartsWith("-UNCOMMITTED", cluster.Hear(client), StringComparison.Ordinal);
        Assert.True(client.IsClosed);
        Assert.Equal(":0", cluster.Talk("EXISTS b c"));
    }

    [Theory]
    [InlineData("a", true)]
    [InlineData("a", false)]
    [InlineData("b", false)]
    public void A_watched_key_that_has_got_another_owner_counts_as_changed(string key, bool isFailover)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        NetClient client = cluster.Port();
        cluster.Talk(client, $"WATCH {key}");
        if (isFailover) cluster[2].Kill();
        else cluster.Move(ShardedCluster.SlotOf(key), cluster[1]);
        cluster.Net.Run(5);
        Assert.Equal("+OK +OK +QUEUED *-1", cluster.Talk(client, $"WATCH {key}; MULTI; INCR {key}; EXEC"));
        Assert.Equal("+OK +OK +QUEUED *1 :1", cluster.Talk(client, $"WATCH {key}; MULTI; INCR {key}; EXEC"));
    }

    [Fact]
    public void Wait_gives_the_least_answer_of_the_shards_that_were_written()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1);
        cluster[5].IsFrozen = true;
        NetClient client = cluster.Port();
        Assert.Equal("+OK +OK $-1 :1", cluster.Talk(client, "SET b 1; SET c 1; GET a; WAIT 1 0"));
        Assert.Equal("+OK :0 *2 :0 :0", cluster.Talk("MSET a 1 c 1; WAIT 1 50; WAITAOF 0 1 50"));
        cluster[5].IsFrozen = false;
        cluster[1].Kill();
        Assert.Equal(":0 :0 +OK :1", cluster.Talk(client, "WAIT 1 50; WAIT 1 50; SET b 2; WAIT 1 0"));
    }

    [Theory]
    [InlineData("WAIT 0 0", ":0")]
    [InlineData("WAITAOF 0 0 0", "*2 :0 :0")]
    public void Wait_counts_a_primary_that_has_just_become_a_replica_as_lost(string call, string none)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1);
        NetClient client = cluster.Port();
        Assert.Equal("+OK :1", cluster.Talk(client, "SET a 1; WAIT 1 0"));
        cluster[0].IsFrozen = true;
        cluster.Ask(cluster[5], "CLUSTER FAILOVER");
        cluster.Until(() => cluster[2].Node.Replication.IsReplica);
        cluster[0].IsFrozen = false;
        Assert.Equal(none, cluster.Talk(client, call));
    }
}

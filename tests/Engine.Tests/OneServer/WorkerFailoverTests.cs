using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>Workers of job queues survive a pause or a closed connection, and end at an error that they do not know.</summary>
public sealed class WorkerFailoverTests
{
    private const string Close = "CONFIG SET primary-port-unknown-outcome close";

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    public void No_call_fails_because_another_node_stops(int replicas, bool isDurable)
    {
        ShardedCluster cluster = PortScene.Start(replicas, isDurable, static options => options.AppendOnly = true);
        cluster.Talk("XGROUP CREATE {a}s g $ MKSTREAM");
        string[] waits =
            ["BLMOVE a {a}t LEFT LEFT 0", "BRPOP a 0", "BLPOP a c 0", "BZPOPMIN {a}z 0", "XREADGROUP GROUP g w BLOCK 0 STREAMS {a}s >"];
        NetClient[] idle = Array.ConvertAll(waits, call => cluster.Blocked(call));
        NetClient[] busy = [cluster.Port(), cluster.Port(1), cluster.Port(1)];
        cluster[2].Step(() => cluster[2].Node.StopRequested(cluster.Net.Time, StopReason.Terminate));
        int count = 0;
        for (; cluster[2].IsUp; cluster.Net.Run(1))
        {
            Assert.True(++count < 5000);
            busy[0].Post("INCR d");
            busy[1].Post("MULTI; INCR d; EXEC");
            busy[2].Post("MSET {d}1 x f y");
        }

        cluster[2].Boot();
        Assert.DoesNotContain("-", cluster.Hear(busy[0], count) + cluster.Hear(busy[1], 3 * count), StringComparison.Ordinal);
        Assert.DoesNotContain("-", cluster.Hear(busy[2], count), StringComparison.Ordinal);
        Assert.Equal($":{2 * count + 1}", cluster.Talk("INCR d"));
        cluster.Talk("RPUSH a job job job; ZADD {a}z 1 job; XADD {a}s * job 1");
        Assert.All(idle, worker => Assert.Contains("job", cluster.Hear(worker), StringComparison.Ordinal));
    }

    [Fact]
    public void A_caller_that_hangs_does_not_keep_a_node_from_stopping()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Blocked("BLPOP a 0");
        cluster[0].IsFrozen = true;
        cluster[2].Connect().Run("SHUTDOWN NOSAVE");
        cluster.Net.Run(600);
        Assert.Equal(0, cluster[2].ExitCode);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_option_decides_whether_a_call_at_a_node_that_dies_gets_an_error(bool closes)
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.ClusterCallTimeoutMs = 500);
        if (closes) cluster.Ask(cluster[1], Close);
        cluster.Talk(cluster.Port(1), "DBSIZE");
        long changes = cluster[0].Node.Serving.Services.Changes;
        NetClient indexer = cluster.Port(1).Post("PING; FT.CREATE i SCHEMA t TEXT");
        cluster.Until(() => cluster[0].Node.Serving.Services.Changes > changes);
        cluster[0].IsFrozen = true;
        string[] calls = ["BLMOVE b {b}t LEFT LEFT 0", "INCR b", "MSET b 1 f 1"];
        NetClient[] clients = [indexer, .. calls.Select(call => cluster.Port(1).Post($"PING; {call}"))];
        cluster.Net.Run(50);
        cluster[0].Kill();
        Assert.All(clients, client => Assert.Matches(closes ? "^.PONG$" : "^.PONG -UNCOMMITTED", cluster.Hear(client, 2)));
    }

    [Fact]
    public void A_primary_that_loses_its_term_closes_silently_only_on_the_port()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        cluster.Ask(cluster[0], Close);
        cluster[3].IsFrozen = true;
        (NetClient onPort, NetClient ordinary) = (cluster.Port().Post("INCR b"), cluster[0].Connect().Post("INCR b"));
        cluster[0].Step(cluster[0].Node.Serving.Commit.Gate.TermEnded);
        Assert.Equal(("", true), (onPort.Read(), onPort.IsClosed));
        Assert.StartsWith("-UNCOMMITTED", ordinary.Read(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_single_shard_that_hands_over_answers_WAIT_and_no_blocked_move(bool isDurable)
    {
        var shard = new ShardScene(isDurable);
        shard.Ask(shard[0], Close);
        NetClient[] clients = [.. from node in (int[])[0, 2]
                                  from call in (string[])["BLMOVE a t LEFT LEFT 0", "WAIT 5 0"]
                                  select ShardScene.Relayed(shard[node]).Post(call)];
        shard.Net.Run(1000);
        shard[0].Step(() => shard[0].Node.StopRequested(shard.Net.Time, StopReason.Terminate));
        shard.Until(() => !shard[0].IsUp);
        string count = isDurable ? ":2\r\n" : ":1\r\n";
        Assert.Equal(["", count, "", count], clients.Select(static client => client.Read()));
    }
}

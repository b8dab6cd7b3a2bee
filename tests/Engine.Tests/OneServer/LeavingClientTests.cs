using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>The host keeps a connection whose input has ended for as long as it <see cref="NetClient.IsBeingAnswered"/>.</summary>
public sealed class LeavingClientTests
{
    [Theory]
    [InlineData("INCR a; INCR c; INCR b")]
    [InlineData("MSET a 1 c 1; DBSIZE; INCR b")]
    [InlineData("INCR a; WAIT 0 0; MULTI; INCR c; DBSIZE; PUBLISH x y; EXEC; INCR b")]
    [InlineData("RPUSH d x; BLPOP d 0; INCR a; RPUSH d x; BLPOP g d 0; INCR c; INCR b")]
    public void What_a_client_has_sent_runs_although_its_connection_breaks(string calls)
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk("MGET a b c");
        int before = cluster[0].Node.Serving.Sessions.Count;
        Break(cluster.Port().Post(calls));
        cluster.Net.Run(200);
        Assert.Equal(before, cluster[0].Node.Serving.Sessions.Count);
        Assert.Equal("*3 $1 1 $1 1 $1 1", cluster.Talk("MGET a b c"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public void Replies_that_nobody_reads_do_not_hold_up_the_rest(int readsNothingForMs)
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk("SETRANGE a 20000 x");
        NetClient client = cluster.Port().Post(string.Join("; ", Enumerable.Repeat("GET a", 100)) + "; INCR c");
        cluster.Net.Run(readsNothingForMs);
        Break(client);
        cluster.Net.Run(200);
        Assert.Equal("$1 1", cluster.Talk("GET c"));
    }

    [Fact]
    public void A_pipeline_on_durable_shards_runs_whenever_its_connection_breaks()
    {
        const int Moments = 20;
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        for (int ms = 0; ms < Moments; ms++)
        {
            NetClient client = cluster.Port().Post("INCR b; INCR a; INCR b; INCR c");
            cluster.Net.Run(ms);
            Break(client);
            cluster.Net.Run(100);
        }

        Assert.Equal($"*3 $2 {Moments} $2 {2 * Moments} $2 {Moments}", cluster.Talk("MGET a b c"));
    }

    [Fact]
    public void Nothing_of_a_client_that_has_left_follows_a_write_that_is_not_committed()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        cluster.Talk("MGET a b c");
        cluster[3].ReceivesAtMs = cluster.Net.NowMs + 200;
        Break(cluster.Port().Post("INCR b; INCR a"));
        cluster.Net.Run(100);
        Assert.Equal("$-1", cluster.Talk(cluster.Port(2), "GET a"));
        cluster.Net.Run(200);
        Assert.Equal("$1 1", cluster.Talk(cluster.Port(2), "GET a"));
    }

    [Theory]
    [InlineData("BLPOP a 0")]
    [InlineData("BLPOP b 0")]
    [InlineData("BLPOP c a 0")]
    [InlineData("WAIT 1 0")]
    public void A_call_is_being_answered_until_it_blocks_and_is_then_given_up(string call)
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient client = cluster.Port(1);
        cluster.Talk(client, "DEL a");
        client.Post(call);
        Assert.True(client.IsBeingAnswered);
        cluster.Net.Run(100);
        Assert.False(client.IsBeingAnswered);
        Break(client);
        Break(cluster.Port(1).Post($"INCR d; {call}; INCR d"));
        cluster.Net.Run(100);
        Assert.Equal(":1 :1 :2 $1 1", cluster.Talk("RPUSH a job; RPUSH b job; EXISTS a b; GET d"));
    }

    [Theory]
    [InlineData("BLPOP a 0")]
    [InlineData("BLPOP a c 0")]
    public void A_worker_that_leaves_during_a_failover_takes_no_job(string call)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        cluster.Talk("RPUSH a job");
        cluster[2].Kill();
        cluster.Net.Run(5);
        cluster[5].ReceivesAtMs = cluster.Net.NowMs + 1000;
        Break(cluster.Port().Post(call));
        cluster.Net.Run(8000);
        Assert.Equal(":1", cluster.Talk("LLEN a"));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public void A_worker_takes_no_job_that_is_pushed_in_the_batch_in_which_it_has_left(string key)
    {
        ShardedCluster cluster = PortScene.Start();
        (NetClient worker, NetClient producer) = (cluster.Blocked($"BLPOP {key} 0"), cluster.Port());
        cluster[0].Step(() =>
        {
            cluster[0].Node.LinkClosed(cluster.Net.Time, worker.Session.Link!, LinkFault.ClosedByPeer);
            producer.Deliver(Encoding.ASCII.GetBytes($"RPUSH {key} job\r\nLLEN {key}\r\n"));
        });
        Assert.Equal(":1 :1", cluster.Hear(producer, 2));
    }

    [Fact]
    public void A_session_outlasts_its_connection_only_for_the_timeout()
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.ClusterCallTimeoutMs = 500);
        int before = cluster[0].Node.Serving.Sessions.Count;
        cluster[2].Kill();
        Break(cluster.Port().Post(string.Join("; ", Enumerable.Repeat("GET a; PING", 20))));
        cluster.Net.Run(600);
        Assert.Equal(before, cluster[0].Node.Serving.Sessions.Count);
    }

    // As the host does.
    private static void Break(NetClient client)
    {
        client.Session.Link!.Output.Close();
        client.Leave(LinkFault.Reset);
    }
}

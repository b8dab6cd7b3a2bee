using System;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Xunit;
using static Hexad.Engine.Tests.CrossShard.TransactionScene;

namespace Hexad.Engine.Tests.CrossShard;

/// <summary>Calls that meet a lock on the second shard, which has the slots of {c} and {g}.</summary>
public sealed class WaitingCallTests
{
    [Theory]
    [InlineData("INCR {c}; INCR {g}")]
    [InlineData("MULTI; INCR {c}; EXEC; INCR {g}")]
    public void What_a_client_has_sent_runs_although_it_leaves_during_the_wait(string calls)
    {
        var scene = new TransactionScene();
        Result result = scene.Stall(200, "INCR {b}", "INCR {c}");
        NetClient client = scene[1].Connect().Post(calls);
        Assert.True(client.IsBeingAnswered);
        Session session = client.Session;
        session.Link!.Output.Close();
        client.Leave(LinkFault.Reset);
        scene.Await(result);
        scene.Net.Run(100);
        Assert.Equal(("$1 2", "$1 1"), (scene.Ask("GET {c}"), scene.Ask("GET {g}")));
        Assert.True(session.IsClosing);
    }

    [Fact]
    public void A_worker_that_leaves_during_the_wait_takes_no_job()
    {
        var scene = new TransactionScene();
        Result result = scene.Stall(200, "INCR {b}", "RPUSH {c} job");
        scene.Waiting(1, "BLPOP", "{c}", "0").Leave();
        scene.Await(result);
        scene.Net.Run(100);
        Assert.Equal(":1", scene.Ask("LLEN {c}"));
    }

    [Theory]
    [InlineData("EVAL redis.call('del','{g}x') 0")]
    [InlineData("CLUSTER FLUSHSLOT 7365")]
    public void A_call_on_all_keys_behind_an_old_lock_holds_back_no_other_slot(string line)
    {
        var scene = new TransactionScene(stepTimeoutMs: null);
        Result stalled = scene.Stall(50, "INCR {b}", "INCR {c}");
        scene[0].IsFrozen = true;
        NetClient client = scene.Waiting(1, line.Split(' '));
        Assert.Equal(":1 :1", scene.Run("INCR {g}", "INCR {a}"));
        Assert.Equal((null, ""), (stalled.Text, client.Read()));
        scene[0].IsFrozen = false;
        Assert.DoesNotContain("TRYAGAIN", scene.Cluster.Read(client), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("SET {c} data; LPUSH {g} id", true)]
    [InlineData("MULTI; SET {c} data; EXEC; LPUSH {g} id", true)]
    [InlineData("SET {c} data", false)]
    [InlineData("GET {c}; PING", false)]
    public void Nothing_follows_a_write_on_the_port_that_has_timed_out(string calls, bool isClosed)
    {
        var scene = new TransactionScene(hasPort: true);
        scene.Ask(1, "CONFIG SET cluster-call-timeout 200");
        Result result = scene.Stall(900, "INCR {b}", "INCR {c}");
        NetClient client = scene.Cluster.Port(1).Post(calls);
        Session session = client.Session;
        scene.Await(result);
        Assert.Contains("TRYAGAIN", client.Read(), StringComparison.Ordinal);
        Assert.Equal((":0", isClosed), (scene.Ask("EXISTS {g}"), session.IsClosing));
    }

    [Fact]
    public void A_user_without_the_right_to_unwatch_can_run_one_transaction_after_the_other()
    {
        ShardedCluster cluster = PortScene.Start();
        Assert.Equal("+OK", cluster.Talk("ACL SETUSER app on nopass ~* +@all -unwatch"));
        NetClient client = cluster.Port();
        Assert.Equal("+OK +OK +OK +QUEUED *1 :1", cluster.Talk(client, "AUTH app any; WATCH c; MULTI; INCR c; EXEC"));
        Assert.Equal("+OK +QUEUED *1 :2", cluster.Talk(client, "MULTI; INCR c; EXEC"));
    }
}

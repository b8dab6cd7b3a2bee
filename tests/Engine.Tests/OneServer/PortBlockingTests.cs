using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

public sealed class PortBlockingTests
{
    [Fact]
    public void Clients_of_all_nodes_and_ports_are_served_in_the_order_of_their_arrival()
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient[] workers =
        [
            cluster.Blocked("BLPOP b a 0"), cluster[2].Connect().Post("BLPOP a 0"), cluster.Blocked("BLPOP a c 0", 2),
            cluster.Blocked("BLPOP a 0", 1), cluster.Blocked("BLPOP c b a 0", 1),
        ];
        cluster.Talk("RPUSH a 0 1 2 3 4");
        Assert.All(workers, (worker, i) => Assert.Equal($"*2 $1 a $1 {i}", cluster.Hear(worker)));
        cluster.Until(() => cluster.Net.Hosts.All(host => !host.Node.Serving.KeyWaits.Any));
    }

    [Fact]
    public void A_sign_that_is_not_used_passes_on_and_one_that_comes_too_late_keeps_its_place()
    {
        ShardedCluster cluster = PortScene.Start();
        (NetClient first, NetClient second) = (cluster.Blocked("BLPOP d a 0"), cluster.Blocked("BLPOP c a 0", 1));
        Assert.Equal(":1 $1 x", cluster.Talk(cluster[2].Connect(), "RPUSH a x; LPOP a"));
        cluster.Net.Run(100);
        cluster.Talk("RPUSH a y");
        Assert.Equal("*2 $1 a $1 y", cluster.Hear(first));
        first = cluster.Blocked("BLPOP d a 0");
        cluster.Talk("MULTI; RPUSH a 1; RPUSH c 2; EXEC");
        Assert.Equal(("*2 $1 c $1 2", "*2 $1 a $1 1"), (cluster.Hear(second), cluster.Hear(first)));
    }

    [Fact]
    public void A_worker_whose_node_hangs_does_not_keep_a_job_from_the_others()
    {
        ShardedCluster cluster = PortScene.Start(change: o => o.ClusterRequireFullCoverage = false);
        cluster.Blocked("BLPOP a b 0", 1);
        NetClient second = cluster.Blocked("BLPOP a b 0");
        cluster[1].IsFrozen = true;
        cluster.Talk("RPUSH a x");
        Assert.Equal("*2 $1 a $1 x", cluster.Hear(second));
    }

    [Fact]
    public void Moves_and_streams_are_woken_by_any_of_their_keys()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk("XADD a 1 f v; XGROUP CREATE a g $; XGROUP CREATE c g $ MKSTREAM");
        const string OfGroup = "XREADGROUP GROUP g x BLOCK 0 STREAMS c a > >", Entry = "*1 *2 $1 a *1 *2 $3 2-0 *2 $1 f $1 w";
        NetClient[] readers = [cluster.Blocked("XREAD BLOCK 0 STREAMS b a + $"), cluster.Blocked(OfGroup), cluster.Blocked(OfGroup)];
        (NetClient mover, NetClient taker) = (cluster.Blocked("BLMOVE d f LEFT LEFT 0"), cluster.Blocked("BLPOP g f 0"));
        cluster.Talk("XADD a 2 f w; RPUSH d x");
        Assert.Equal((Entry, Entry), (cluster.Hear(readers[0]), cluster.Hear(readers[1])));
        Assert.Equal(("$1 x", "*2 $1 f $1 x"), (cluster.Hear(mover), cluster.Hear(taker)));
        Assert.Contains("2-0", cluster.Talk("XREADGROUP GROUP g y BLOCK 0 CLAIM 500 STREAMS c a > >"), StringComparison.Ordinal);
        cluster.Talk("XGROUP DESTROY c g");
        Assert.StartsWith("-NOGROUP", cluster.Hear(readers[2]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("BLPOP a 0")]
    [InlineData("BLPOP b a 0")]
    public void A_client_that_is_unblocked_or_leaves_takes_nothing(string call)
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient[] clients = [cluster.Blocked(call), cluster.Blocked(call), cluster.Blocked(call)];
        clients[2].Leave();
        Assert.Equal(":1 :1", cluster.Talk($"CLIENT UNBLOCK {clients[0].Session.Id}; CLIENT UNBLOCK {clients[1].Session.Id} ERROR"));
        Assert.Matches("^.-1-UNBLOCKED", cluster.Hear(clients[0]) + cluster.Hear(clients[1]));
        cluster.Until(() => cluster.Net.Hosts.All(host => !host.Node.Serving.KeyWaits.Any));
        Assert.Equal(":1 :1", cluster.Talk("RPUSH a x; LLEN a"));
    }

    [Fact]
    public void A_job_that_was_taken_for_a_worker_who_has_left_is_put_back()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk("RPUSH a x y");
        cluster.Port().Post("BLPOP a b 0").Leave();
        cluster.Until(() => cluster[0].Node.OneServer!.RedeliveredCount == 1);
        Assert.Equal("*2 $1 x $1 y", cluster.Talk("LRANGE a 0 -1"));
    }

    [Fact]
    public void A_list_that_expires_within_its_transaction_wakes_nobody()
    {
        ShardedCluster cluster = PortScene.Start(change: o => o.EnableDebugCommand = Hexad.Options.ProtectedAction.Yes);
        NetClient worker = cluster.Blocked("BLPOP a 1");
        foreach (NetHost host in cluster.Net.Hosts) host.TickNs = 10_000;
        Assert.EndsWith("*3 :1 +OK :1", cluster.Talk("MULTI; RPUSH a x; DEBUG SLEEP 0.01; PEXPIRE a 1; EXEC"), StringComparison.Ordinal);
        Assert.Equal("*-1", cluster.Hear(worker));
    }

    [Fact]
    public void Waits_outlast_a_move_and_a_failover()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        NetClient[] workers = [cluster.Blocked("BLPOP b 0"), cluster.Blocked("BLPOP c {b}x 0"), cluster.Blocked("BLPOP c a 0")];
        cluster.Move(ShardedCluster.SlotOf("b"), cluster[1]);
        cluster[2].Kill();
        cluster.Net.Run(3000);
        cluster.Talk("RPUSH b job; RPUSH {b}x job; RPUSH a job");
        Assert.All(workers, worker => Assert.EndsWith("job", cluster.Hear(worker), StringComparison.Ordinal));
    }

    [Fact]
    public void A_reader_of_new_entries_misses_none_in_a_failover()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        NetClient reader = cluster.Blocked("XREAD BLOCK 0 STREAMS a $");
        cluster[2].Kill();
        cluster.Ask(cluster.OwnerOf(ShardedCluster.SlotOf("a")), "XADD a 7 f v");
        Assert.Contains("7-0", cluster.Hear(reader), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Every_job_is_taken_once_while_slots_move_and_primaries_hand_over(int seed)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        var random = new Random(seed);
        string[] calls = ["BRPOP a b c d 1", "BRPOP d c b a 0.02", "BLPOP b 0.1", "BLMPOP 0.3 2 c a LEFT", "BRPOP a c 0", "BRPOP b d 0"];
        NetClient[] workers = [.. calls.Select((call, node) => cluster.Port(node).Post(call))];
        List<string> jobs = [.. Enumerable.Range(100, 300).Select(i => $"job{i}")], taken = [];
        NetClient producer = cluster.Port(1);
        for (int i = 0; i < jobs.Count; i++)
        {
            int slot = ShardedCluster.SlotOf($"{"abcd"[random.Next(4)]}");
            if (i % 10 == 0)
                cluster[random.Next(6)].Connect().Post(i % 50 == 0 ? "CLUSTER FAILOVER" : $"CLUSTER MIGRATION IMPORT {slot} {slot}");
            producer.Post($"LPUSH {"abcd"[random.Next(4)]} {jobs[i]}");
            cluster.Net.RunUntil(Work, random.Next(30));
        }

        cluster.Until(Work);
        Assert.Equal(jobs, taken.Order());

        bool Work()
        {
            Assert.DoesNotContain("-", producer.ReadAll(), StringComparison.Ordinal);
            for (int i = 0; i < workers.Length; i++)
            {
                if (workers[i].ReadAll() is not { Length: > 0 } reply) continue;
                Assert.True(reply[0] == '*', $"{calls[i]}: {reply}");
                taken.AddRange(reply.Split("\r\n").Where(line => line.StartsWith("job", StringComparison.Ordinal)));
                workers[i].Post(calls[i]);
            }

            return taken.Count >= jobs.Count;
        }
    }

    [Fact]
    public void A_job_for_a_node_that_hangs_is_remembered_beyond_the_window()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, change: RedeliveryScene.OfAllLists(100));
        cluster.Blocked("BRPOP a 0", 4);
        cluster[4].IsFrozen = true;
        Assert.Equal(":1 :0 *2 $1 a $3 job", cluster.Talk("RPUSH a job; LLEN a; BRPOP a 0"));
    }

    [Theory]
    [InlineData("BRPOP a 0")]
    [InlineData("BRPOP b a 0")]
    public void Within_the_window_a_job_is_put_back_when_its_worker_may_have_missed_it(string call)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true, RedeliveryScene.OfAllLists(5000));
        cluster.Talk("RPUSH a job");
        Take(0).Leave(LinkFault.Reset);
        Take(4);
        cluster[4].Kill();
        Take(0);
        NetClient waiting = cluster.Blocked(call);
        cluster[2].Kill();
        Assert.EndsWith("job", cluster.Hear(waiting), StringComparison.Ordinal);
        cluster.Move(ShardedCluster.SlotOf("a"), cluster[0]);
        waiting.Leave(LinkFault.Reset);
        NetClient last = Take(1);
        cluster.Net.Run(7000);
        last.Leave(LinkFault.Reset);
        Assert.Equal("*-1", cluster.Talk("BRPOP a 1"));

        NetClient Take(int node)
        {
            NetClient worker = cluster.Port(node);
            Assert.Equal("*2 $1 a $3 job", cluster.Talk(worker, call));
            return worker;
        }
    }
}

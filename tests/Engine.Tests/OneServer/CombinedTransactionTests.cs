using System;
using System.Linq;
using Hexad.Commands;
using Hexad.Engine.Tests.Cluster;
using Hexad.Serving;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

public sealed class CombinedTransactionTests
{
    private ShardedCluster _cluster = PortScene.Start();

    private TransactionCounts Counts => _cluster[0].Node.State.Statistics.Transactions;

    [Fact]
    public void Transactions_that_arrive_together_share_their_messages_and_keep_their_replies()
    {
        _cluster.Talk("MSET a 0 b 0 c 0");
        long before = _cluster[0].Node.State.Statistics.CallsSent;
        Assert.Equal(["+OK", ":3", ":0", "+OK"], Together("MSET a 1 b 2 c 3", "DEL a b c", "DEL a b c d", "MSET d 4 f 5 g 6"));
        Assert.Equal(5, _cluster[0].Node.State.Statistics.CallsSent - before);
        Assert.Equal(["*3 $1 4 $1 5 $1 6", ":4", "*3 $-1 $1 6 $-1"], Together("MGET d f g", "EXISTS d d f g", "MGET a g b"));
        Assert.Equal((5, 3, 7), (Counts.Committed, Counts.Reads, Counts.Combined));
    }

    [Fact]
    public void Runs_of_pipelines_are_combined()
    {
        const string Run = "INCR a; INCR b; INCR c; INCR d; INCR f; INCR g";
        NetClient[] clients = [_cluster.Port(), _cluster.Port()];
        foreach (NetClient client in clients) _cluster.Talk(client, Run);
        PostTogether(clients, _ => Run);
        Assert.Equal([":3 :3 :3 :3 :3 :3", ":4 :4 :4 :4 :4 :4"], clients.Select(client => _cluster.Hear(client, 6)));
        Assert.Equal(2, Counts.Combined);
    }

    [Fact]
    public void What_a_shard_refuses_of_one_fails_no_other()
    {
        _cluster.Talk("MSET a 1 b 1 c 1");
        _cluster.Ask(_cluster[1], "CONFIG SET maxmemory 1");
        string[] replies = Together("MSET d 2 f 2 g 2", "DEL a b c");
        Assert.StartsWith("-OOM", replies[0], StringComparison.Ordinal);
        Assert.Equal((":3", 1, 0), (replies[1], Counts.Refused, Counts.Combined));
    }

    [Fact]
    public void Clients_keep_their_protocols_and_databases()
    {
        _cluster = PortScene.Start(change: static options => options.ClusterDatabases = 2);
        NetClient[] clients = [_cluster.Port(), _cluster.Port(), _cluster.Port()];
        _cluster.Talk(clients[0], "MSET a 1 b 1; HELLO 3");
        _cluster.Talk(clients[1], "SELECT 1; MSET a 2 b 2");
        PostTogether(clients, _ => "MGET a b c");
        Assert.Equal(["*3 $1 1 $1 1 _", "*3 $1 2 $1 2 $-1", "*3 $1 1 $1 1 $-1"], clients.Select(client => _cluster.Hear(client)));
        Assert.Equal(2, Counts.Combined);
    }

    [Fact]
    public void The_WAIT_of_each_client_covers_the_combined_write()
    {
        _cluster = PortScene.Start(replicas: 1);
        NetClient[] clients = [_cluster.Port(), _cluster.Port()];
        foreach (NetClient client in clients) Assert.Equal("+OK +OK :1", _cluster.Talk(client, "SET a 0; SET c 0; WAIT 1 0"));
        foreach (NetHost replica in _cluster.Net.Hosts.Skip(3)) replica.IsFrozen = true;
        PostTogether(clients, _ => "MSET a 1 c 1");
        Assert.All(clients, client => Assert.Equal("+OK", _cluster.Hear(client)));
        Assert.Equal(2, Counts.Combined);
        Assert.All(clients, client => Assert.Equal(":0", _cluster.Talk(client, "WAIT 1 50")));
    }

    [Fact]
    public void A_hung_shard_fails_each_client_by_itself_and_nothing_has_run()
    {
        _cluster = PortScene.Start(change: static options => options.ClusterCallTimeoutMs = 500);
        _cluster.Talk("MSET a 0 b 0 c 0");
        _cluster[2].IsFrozen = true;
        Assert.All(Together("MSET a 1 b 1 c 1", "MSET d 1 f 1 g 1"), static reply => Assert.Matches("^-TRYAGAIN .* has not run", reply));
        Assert.Equal("*4 $1 0 $1 0 $-1 $-1", _cluster.Talk("MGET b c f g"));
    }

    [Fact]
    public void Large_writes_that_keep_meeting_each_other_lock_in_order_from_the_start()
    {
        string call = "MSET" + string.Concat(Enumerable.Range(0, 100).Select(static i => $" key{i} 1"));
        Assert.All(Together([.. Enumerable.Repeat(call, 20)]), static reply => Assert.Equal("+OK", reply));
        long retries = Counts.Retries;
        Assert.All(Together([.. Enumerable.Repeat(call, 20)]), static reply => Assert.Equal("+OK", reply));
        Assert.Equal((19, 19), (retries, Counts.Retries));
    }

    [Fact]
    public void The_long_replies_of_other_writers_cost_no_client_its_own()
    {
        const string Run = "INCR a; INCR b; INCR c; INCR d";
        NetClient[] clients = WithRuns(20, Run);
        PostTogether(clients, i => i == 0 ? Run : $"EXPIRE a 1 {new string('x', 60_000)}; DEL f; DEL g; DEL {{a}}none");
        Assert.Equal((":21 :21 :21 :21", 20), (_cluster.Hear(clients[0], 4), Counts.Combined));
    }

    [Fact]
    public void A_run_does_not_get_the_hung_coordinator_of_another()
    {
        _cluster = PortScene.Start(change: static options => options.ClusterNodeTimeoutMs = 15_000);
        NetClient[] clients = WithRuns(2, "SET c 0; SET a 0; SET g 0; SET d 0");
        _cluster[2].IsFrozen = true;
        PostTogether(clients, static i => i == 0 ? "INCR a; INCR c; INCR d; INCR g" : "INCR c; INCR a; INCR g; INCR d");
        Assert.Equal(":1", _cluster.Hear(clients[1]));
    }

    // Their next pipelines are collected whole.
    private NetClient[] WithRuns(int count, string run)
    {
        NetClient[] clients = [.. Enumerable.Range(0, count).Select(_ => _cluster.Port())];
        foreach (NetClient client in clients) _cluster.Talk(client, "DEL {a}x; DEL {c}x; DEL {a}x; DEL {c}x; " + run);
        return clients;
    }

    private void PostTogether(NetClient[] clients, Func<int, string> callsOf) => _cluster[0].Step(() =>
    {
        for (int i = 0; i < clients.Length; i++) clients[i].Deliver(PortScene.Encode(callsOf(i)));
    });

    private string[] Together(params string[] calls)
    {
        NetClient[] clients = [.. calls.Select(_ => _cluster.Port())];
        PostTogether(clients, i => calls[i]);
        return [.. clients.Select(client => _cluster.Hear(client))];
    }
}

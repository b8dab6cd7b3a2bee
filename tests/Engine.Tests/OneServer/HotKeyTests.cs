using System;
using System.Linq;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.CrossShard;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.CrossShard;
using Hexad.Serving;
using Hexad.TransactionRules;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>The first client's transaction begins at once, and the others arrive while it is under way.</summary>
public sealed class HotKeyTests
{
    private const string Count = "INCR a; INCR b";

    private ShardedCluster Cluster { get => field ??= PortScene.Start(); set; }

    private TransactionCounts Counts => Cluster[0].Node.State.Statistics.Transactions;

    [Fact]
    public void Transactions_that_wait_for_the_same_keys_run_as_one_and_keep_their_replies_and_errors()
    {
        string[] replies = Exec(Queued(Count, "INCRBY b 10; INCR a; INCR a", "INCRBY a x; INCR b", "DEL a b; INCR a"));
        Assert.Equal(["*2 :1 :1", "*3 :11 :2 :3", "*2 -ERR value is not an integer or out of range :12", "*2 :2 :1"], replies);
        Assert.Equal((4, 3, 0, 0), (Counts.Committed, Counts.Combined, Counts.Retries, Counts.Refused));
        Assert.Contains("cmdstat_incr:calls=4,", Cluster.Ask(Cluster[2], "INFO commandstats"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PING", "INCR a; GET b")]
    [InlineData("PING", "INCR a; SET b 1 GET")]
    [InlineData("PING", "INCR a; EVAL return(1) 1 b")]
    [InlineData("PING", "INCR b; INCR f")]
    [InlineData("WATCH c", Count)]
    public void Reads_long_replies_scripts_single_shards_and_watches_stay_out(string before, string calls)
    {
        string[] replies = Exec([Queue(calls, before), Queue(calls, before), Queue(calls, before)]);
        Assert.All(replies, static reply => Assert.Matches(@"^\*2 ", reply));
        Assert.Equal(0, Counts.Combined);
    }

    [Fact]
    public void Clients_keep_their_protocols_and_databases()
    {
        const string Calls = "ZINCRBY a 1 x; INCR b";
        Cluster = PortScene.Start(change: static options => options.ClusterDatabases = 3);
        string[] replies = Exec([Queue(Calls), Queue(Calls, "SELECT 1"), Queue(Calls, "SELECT 2; HELLO 3"), Queue(Calls)]);
        Assert.Equal(["*2 $1 1 :1", "*2 $1 1 :1", "*2 ,1 :1", "*2 $1 2 :2"], replies);
        Assert.Equal(2, Counts.Combined);
    }

    [Fact]
    public void What_a_shard_refuses_of_one_fails_no_other()
    {
        Cluster.Talk("ACL SETUSER app on nopass ~* +@all");
        Cluster.Ask(Cluster[2], "ACL SETUSER app -decr");
        const string Login = "AUTH app x", Denied = "DECR a; DECR b";
        string[] replies = Exec([Queue(Count, Login), Queue(Denied), Queue(Denied, Login), Queue(Count, Login)]);
        Assert.Equal(["*2", "*2", "-EXECABORT", "*2"], replies.Select(static reply => reply.Split(' ')[0]));
        Assert.Equal((3, 1), (Counts.Committed, Counts.Refused));
        Assert.Equal("*2 $1 1 $1 1", Cluster.Talk("MGET a b"));
    }

    [Fact]
    public void The_transaction_of_a_client_that_is_killed_while_it_waits_does_not_run()
    {
        NetClient killed = Cluster.Port();
        string id = Cluster.Talk(killed, "CLIENT ID")[1..];
        Cluster.Talk(killed, $"MULTI; {Count}");
        NetClient[] others = Queued(Count, Count);
        PostExec([.. others, killed]);
        Assert.Equal(":1\r\n", Cluster.Ask(Cluster[0], $"CLIENT KILL ID {id}"));
        Assert.Equal(["*2 :1 :1", "*2 :2 :2"], Replies(others));
        Assert.Equal("*2 $1 2 $1 2", Cluster.Talk("MGET a b"));
    }

    [Fact]
    public void A_blocked_client_is_served_between_two_transactions()
    {
        NetClient worker = Cluster.Blocked("BLPOP a 0");
        Exec(Queued("DEL a; INCR b", "RPUSH a job; INCR b", "DEL a; INCR b"));
        Assert.Equal("*2 $1 a $3 job", Cluster.Hear(worker));
    }

    [Fact]
    public void Watchers_trackers_and_monitors_see_the_write_of_a_member()
    {
        const string Nothing = "DEL a; DEL b";
        (NetClient watcher, NetClient tracker, NetClient monitor) = (Queue(Count, "WATCH a"), Cluster.Port(), Cluster[0].Connect());
        Cluster.Talk(tracker, "HELLO 3; CLIENT TRACKING ON; GET a");
        Cluster.Ask(monitor, "MONITOR");
        Exec(Queued(Nothing, Nothing, Count));
        Assert.Equal(2, Counts.Combined);
        Assert.Equal(3, monitor.Read().ToUpperInvariant().AsSpan().Count("\"EXEC\""));
        Cluster.Net.Run(100);
        Assert.Equal(">2 $10 invalidate *1 $1 a +PONG", Cluster.Talk(tracker, "PING"));
        Assert.Equal("*-1", Cluster.Talk(watcher, "EXEC"));
    }

    [Fact]
    public void The_WAIT_of_each_member_covers_its_write()
    {
        Cluster = PortScene.Start(replicas: 1);
        NetClient[] clients = [.. Enumerable.Range(0, 3).Select(_ => Queue(Count, "SET a 0; SET b 0; WAIT 1 0"))];
        Cluster[5].IsFrozen = true;
        Exec(clients);
        Assert.Equal(2, Counts.Combined);
        Assert.All(clients, client => Assert.Equal(":0", Cluster.Talk(client, "WAIT 1 50")));
    }

    [Fact]
    public void Behind_a_turn_that_hangs_each_member_keeps_its_deadline()
    {
        Cluster = PortScene.Start(change: static options => (options.ClusterCallTimeoutMs, options.ClusterNodeTimeoutMs) = (1000, 15_000));
        NetClient[] clients = Queued(Count, Count, Count);
        PostExec(clients);
        Cluster.Until(() => TransactionScene.Has(Cluster[0], Stage.Decided));
        Cluster[2].IsFrozen = true;
        Cluster.Net.Run(1150);
        Assert.All(clients[1..], static client => Assert.Matches("^-EXECABORT .* has not run", client.Read()));
        Assert.Equal(2, Counts.Refused);
    }

    [Fact]
    public void A_primary_answers_the_question_of_the_previous_release_about_turns()
    {
        RpcResponse? answer = null;
        Cluster[0].Step(() => Cluster[0].Node.Calls!.RequestFromSlot(
            ShardedCluster.SlotOf("a"), new RpcRequest("txn.turns", Body: []), response => answer = response));
        Cluster.Until(() => answer is not null);
        Assert.Equal(CallFault.None, answer!.Fault);
    }

    // Node 2 coordinates, and node 1 takes part.
    [Theory, Trait("length", "long")]
    [InlineData(1)]
    [InlineData(2, Traits = ["stage", "soak"])]
    public void Whenever_a_primary_dies_each_member_runs_whole_or_not_at_all_and_as_its_reply_says(int victim)
    {
        bool hadEnded = false;
        for (int delayMs = 0; !hadEnded; delayMs++)
        {
            Cluster = PortScene.Start(replicas: 1, isDurable: true);
            NetClient[] clients = Queued([.. "xyz".Select(static mark => $"APPEND a {mark}; APPEND c {mark}")]);
            PostExec(clients);
            Cluster.Net.Run(delayMs);
            hadEnded = Counts.Committed == clients.Length;
            Cluster[victim].Kill();
            string[] replies = Replies(clients);
            string marks = Cluster.Talk("GET a");
            Assert.Equal(marks, Cluster.Talk("GET c"));
            foreach ((char mark, string reply) in "xyz".Zip(replies))
                Assert.InRange(marks.AsSpan().Count(mark), reply is ['*', ..] ? 1 : 0, reply is ['-', 'E', ..] ? 0 : 1);
            Assert.Equal(0, Cluster[0].Node.CrossShard!.OpenCount);
        }

        Assert.Equal(2, Counts.Combined);
    }

    private NetClient Queue(string calls, string before = "PING")
    {
        NetClient client = Cluster.Port();
        Cluster.Talk(client, $"{before}; MULTI; {calls}");
        return client;
    }

    private NetClient[] Queued(params string[] transactions) => Array.ConvertAll(transactions, calls => Queue(calls));

    private void PostExec(NetClient[] clients) =>
        Cluster[0].Step(() => Array.ForEach(clients, static client => client.Deliver(PortScene.Encode("EXEC"))));

    private string[] Exec(NetClient[] clients)
    {
        PostExec(clients);
        return Replies(clients);
    }

    private string[] Replies(NetClient[] clients) => Array.ConvertAll(clients, client => Cluster.Hear(client));
}

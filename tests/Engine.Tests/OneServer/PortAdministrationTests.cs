using System;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Hexad.Serving;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>The commands about clients, subscribers and logs, which cover all nodes on the port.</summary>
public sealed class PortAdministrationTests
{
    private ShardedCluster _cluster = null!;

    [Fact]
    public void Subscribers_of_all_nodes_and_both_ports_are_counted()
    {
        _cluster = PortScene.Start(replicas: 1);
        foreach (NetClient client in (NetClient[])[_cluster.Port(1), _cluster.Port(5), _cluster[2].Connect()])
            _cluster.Talk(client, "SUBSCRIBE news; PSUBSCRIBE n*");
        _cluster.Talk(_cluster.Port(4), "SSUBSCRIBE a; PSUBSCRIBE x*; SUBSCRIBE other");
        Assert.Equal("*4 $4 news :3 $1 x :0 *2 $1 a :1 :2", _cluster.Talk("PUBSUB NUMSUB news x; PUBSUB SHARDNUMSUB a; PUBSUB NUMPAT"));
        Assert.Equal("*2 $4 news $5 other *1 $5 other *1 $1 a", _cluster.Talk("PUBSUB CHANNELS; PUBSUB CHANNELS o*; PUBSUB SHARDCHANNELS"));
        _cluster.Net.Run(50);
        Assert.Equal(":6 :3 :0 :1", _cluster.Talk("PUBLISH news 1; PUBLISH new 1; PUBLISH a 1; SPUBLISH a 1"));
        Assert.Equal(":6", _cluster.Talk("EVAL return(redis.call('PUBLISH','news',1)) 1 c"));
        Assert.Equal("*2 $4 news :3", _cluster.Talk("EVAL return(redis.call('PUBSUB','NUMSUB','news')) 1 c"));
        Assert.Equal(":0 *2 $4 news :0", _cluster.Talk(_cluster[0].Connect(), "PUBLISH news 1; PUBSUB NUMSUB news"));
    }

    [Fact]
    public void The_count_of_PUBLISH_follows_subscribers_and_nodes_that_come_and_go()
    {
        _cluster = PortScene.Start(replicas: 1);
        NetClient[] subscribers = [_cluster.Port(1), _cluster.Port(4)];
        string[] many = [.. Enumerable.Range(0, 600).Select(static i => $"{i}".PadRight(1000, 'x'))];
        _cluster.Hear(subscribers[0].Post($"SUBSCRIBE {string.Join(' ', many)}"), many.Length);
        foreach (NetClient subscriber in subscribers) _cluster.Talk(subscriber, "SUBSCRIBE news");
        AwaitCount(0, ":2");
        Assert.Equal(":1", _cluster.Talk($"PUBLISH {many[^1]} 1"));
        _cluster.Ask(subscribers[0], "UNSUBSCRIBE news");
        AwaitCount(0, ":1");
        _cluster[3].Kill();
        _cluster[3].Boot();
        _cluster.Net.Run(100);
        AwaitCount(3, ":1");
        _cluster[4].Kill();
        AwaitCount(0, ":0");

        void AwaitCount(int node, string count)
        {
            for (int i = 0; i < 20 && _cluster.Talk(_cluster.Port(node), "PUBLISH news 1") != count; i++) _cluster.Net.Run(300);
            Assert.Equal(count, _cluster.Talk(_cluster.Port(node), "PUBLISH news 1"));
        }
    }

    [Fact]
    public void A_silent_node_is_an_error_until_it_has_failed_and_delays_no_PUBLISH()
    {
        _cluster = PortScene.Start(replicas: 1, change: static options => options.ClusterNodeTimeoutMs = 20_000);
        _cluster.Talk(_cluster.Port(4), "SUBSCRIBE news");
        _cluster.Net.Run(50);
        _cluster[4].IsFrozen = true;
        Assert.Equal(":1\r\n", _cluster.Port().Run("PUBLISH news 1"));
        foreach (string call in (string[])["PUBSUB NUMSUB news", "CLIENT LIST"])
            Assert.StartsWith($"-CLUSTERDOWN Node {NetScene.Id(_cluster[4])}", _cluster.Talk(call), StringComparison.Ordinal);
        _cluster.Until(() => _cluster[0].Node.Calls!.Nodes.Any(static node => node.IsFailed));
        Assert.Equal("*2 $4 news :0", _cluster.Talk("PUBSUB NUMSUB news"));
    }

    [Fact]
    public void Each_client_of_the_cluster_is_listed_once_with_an_id_of_its_own()
    {
        _cluster = PortScene.Start(replicas: 1);
        NetClient[] clients = [.. Enumerable.Range(0, 6).Select(_cluster.Port)];
        foreach ((int i, NetClient client) in clients.Index()) _cluster.Talk(client, $"CLIENT SETNAME w{i}; MSET a 1 b 1; GET c");
        NetClient direct = _cluster[2].Connect();
        _cluster.Talk(direct, "CLIENT SETNAME w6");
        string list = _cluster.Ask(clients[0], "CLIENT LIST");
        Assert.Equal(Enumerable.Range(0, 7).Select(static i => $"w{i}"), Field(list, "name").Order());
        Assert.Equal(["N"], Field(list, "flags").Distinct());
        Assert.Equal(Field(list, "id"), Field(list, "id").Distinct());
        Assert.All(Field(list, "id"), static id => Assert.InRange(long.Parse(id), 1, (1L << 53) - 1));
        Assert.Equal(["w4"], Field(_cluster.Ask(clients[0], $"CLIENT LIST ID {IdOf(clients[4])}"), "name"));
        Assert.DoesNotContain("w0", Field(_cluster.Ask(clients[0], "CLIENT LIST SKIPME yes"), "name"));
        Assert.Equal("$0", _cluster.Talk(clients[0], "CLIENT LIST TYPE replica"));

        string own = _cluster.Ask(direct, "CLIENT LIST TYPE normal");
        Assert.Equal(["w2", "w6"], Field(own, "name"));
        Assert.Contains(IdOf(clients[2]), Field(own, "id"));
        Assert.InRange(long.Parse(IdOf(direct)), 1, 10_000);
        Assert.Equal(":0", _cluster.Talk(clients[0], $"CLIENT KILL ID {IdOf(direct)} NAME w6"));
        Assert.Equal(":1", _cluster.Talk(clients[0], $"CLIENT KILL ID {Regex.Match(list, @"id=(\d+) .* name=w6").Groups[1]}"));
        _cluster.Until(() => direct.IsClosed);
    }

    [Fact]
    public void Clients_of_other_nodes_are_unblocked_and_killed_and_links_between_nodes_are_spared()
    {
        _cluster = PortScene.Start(replicas: 1);
        NetClient admin = _cluster.Port(), worker = _cluster.Port(4);
        NetClient other = _cluster[2].ConnectTo(_cluster[2].Port + ShardedCluster.PrimaryOffset, "127.0.0.9");
        string id = IdOf(worker);
        foreach (string keys in (string[])["a", "a b c"])
        {
            worker.Post($"BLPOP {keys} 0");
            _cluster.Net.Run(100);
            Assert.Equal(":1 :0", _cluster.Talk(admin, $"CLIENT UNBLOCK {id} ERROR; CLIENT UNBLOCK {IdOf(other)}"));
            Assert.StartsWith("-UNBLOCKED", _cluster.Hear(worker), StringComparison.Ordinal);
        }

        string address = Field(_cluster.Ask(other, "CLIENT INFO"), "addr")[0];
        Assert.Equal("+OK -ERR No such client", _cluster.Talk(admin, $"CLIENT KILL {address}; CLIENT KILL 127.0.0.1:1"));
        Assert.Equal(":0 :0 :1", _cluster.Talk(admin, $"CLIENT KILL TYPE replica; CLIENT KILL TYPE master; CLIENT KILL ID {id}"));
        _cluster.Until(() => worker.IsClosed && other.IsClosed);
        _cluster.Talk(admin, "CLIENT KILL USER default");
        Assert.Equal("+OK :1", _cluster.Talk(admin, "SET a 1; WAIT 1 0"));
        Assert.Contains("sync_partial_ok:0", _cluster.Ask(_cluster[2], "INFO stats"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("CLIENT KILL USER u SKIPME no", ":2")]
    [InlineData("MULTI; CLIENT KILL USER u SKIPME no; GET a; EXEC", "+OK +QUEUED +QUEUED *2 :2 $-1")]
    public void A_client_that_kills_itself_gets_its_reply_first(string calls, string replies)
    {
        _cluster = PortScene.Start();
        _cluster.Talk("ACL SETUSER u on nopass +@all ~*");
        NetClient[] clients = [_cluster.Port(0), _cluster.Port(1)];
        foreach (NetClient client in clients) _cluster.Talk(client, "AUTH u x");
        Assert.Equal(replies, _cluster.Talk(clients[0], calls));
        _cluster.Until(() => clients.All(static client => client.IsClosed));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_pause_holds_the_writes_of_all_shards_and_no_replica_stops_following(bool isDurable)
    {
        _cluster = PortScene.Start(replicas: 1, isDurable);
        Assert.Equal("+OK", _cluster.Talk(_cluster.Port(3), "CLIENT PAUSE 100000 WRITE"));
        string[] calls = ["SET a 1", "SET b 1", "SET c 1", "MSET a 1 c 1", "PUBLISH news 1"];
        NetClient[] writers = [.. calls.Select((call, node) => _cluster.Port(node).Post(call))];
        _cluster.Net.Run(3000);
        Assert.All(writers, static writer => Assert.Equal("", writer.ReadAll()));
        Assert.DoesNotContain(_cluster.Net.Hosts, static host => host.Node.Serving.Pause.HoldsStream);
        Assert.Equal("*3 $-1 $-1 $-1 +OK", _cluster.Talk(_cluster.Port(1), "MGET a b c; CLIENT UNPAUSE"));
        Assert.Equal(["+OK", "+OK", "+OK", "+OK", ":0"], writers.Select(writer => _cluster.Hear(writer)));
    }

    [Theory]
    [InlineData("CLIENT PAUSE 100000 WRITE; SET a 1", "*2 +OK +OK")]
    [InlineData("CLIENT PAUSE 100000 WRITE; FLUSHALL; MSET a 1 c 1; PUBLISH news 1", "*4 +OK +OK +OK :0")]
    [InlineData("CLIENT PAUSE 100000 ALL; PING; DBSIZE", "*3 +OK +PONG :0")]
    public void A_pause_begins_at_the_end_of_its_transaction(string calls, string replies)
    {
        _cluster = PortScene.Start();
        Assert.EndsWith("+QUEUED " + replies, _cluster.Talk($"MULTI; {calls}; EXEC"), StringComparison.Ordinal);
        Assert.All(_cluster.Net.Hosts, static host => Assert.NotEqual(PauseScope.None, host.Node.Serving.Pause.Scope));
    }

    [Fact]
    public void A_pause_of_everything_ends_by_itself_and_a_list_waits_for_that()
    {
        _cluster = PortScene.Start();
        Assert.Equal("+OK", _cluster.Talk("CLIENT PAUSE 8000"));
        NetClient[] clients = [_cluster.Port(1).Post("PING"), _cluster.Port(2).Post("PUBSUB NUMPAT")];
        _cluster.Net.Run(7000);
        Assert.All(clients, static client => Assert.Equal("", client.ReadAll()));
        Assert.Equal(["+PONG", ":0"], clients.Select(client => _cluster.Hear(client)));
    }

    [Fact]
    public void The_logs_of_all_nodes_are_one_without_what_replicas_repeat()
    {
        _cluster = PortScene.Start(replicas: 1, change: static options => options.LargeRequestBytes = 100);
        NetClient client = _cluster.Port(3);
        _cluster.Talk(client, "CONFIG SET slowlog-log-slower-than 0; SLOWLOG RESET; COMMANDLOG RESET large-request");
        foreach (string key in (string[])["c", "a", "b"])
        {
            _cluster.Talk(client, $"SET {key} {new string('v', 200)}");
            _cluster.Net.Run(1000);
        }

        Assert.Equal(["b", "a", "c"], KeysIn(_cluster.Talk(client, "SLOWLOG GET -1")));
        Assert.Equal(["b", "a"], KeysIn(_cluster.Talk(client, "COMMANDLOG GET 2 large-request")));
        string[] ids = [.. Regex.Matches(_cluster.Talk(client, "SLOWLOG GET 100"), @"\*6 :(\d+)").Select(static m => m.Value)];
        Assert.Equal(ids, ids.Distinct());
        Assert.Equal(":3", _cluster.Talk(client, "COMMANDLOG LEN large-request"));
        Assert.Equal("+OK +OK :0", _cluster.Talk(client, "CONFIG SET slowlog-log-slower-than -1; SLOWLOG RESET; SLOWLOG LEN"));

        static string[] KeysIn(string log) => [.. Regex.Matches(log, @"SET \$1 (\w)").Select(static match => match.Groups[1].Value)];
    }

    [Fact]
    public void Denials_and_latency_spikes_of_all_nodes_are_shown()
    {
        _cluster = PortScene.Start(change: static options => options.LatencyMonitorThresholdMs = 1);
        for (int node = 0; node < 3; node++)
        {
            _cluster.Talk(_cluster.Port(node), $"AUTH user{node} x");
            _cluster[node].Node.Serving.Latency.Add("spike", (node == 1 ? 90 : 10) * 1_000_000);
            _cluster.Net.Run(1000);
        }

        Assert.Matches(@"^\*2 .*user2 .*user1 ", _cluster.Talk("ACL LOG 2"));
        Assert.Matches(@"\*4 \$5 spike :\d+ :10 :90", _cluster.Talk("LATENCY LATEST"));
        Assert.Matches(@"^\*3 \*2 :\d+ :10 \*2 :\d+ :90 \*2 :\d+ :10$", _cluster.Talk("LATENCY HISTORY spike"));
        Assert.Equal("+OK *0 :1 *0", _cluster.Talk("ACL LOG RESET; ACL LOG; LATENCY RESET spike; LATENCY HISTORY spike"));
    }

    [Fact]
    public void A_monitor_sees_each_command_of_all_nodes_once()
    {
        _cluster = PortScene.Start(replicas: 1);
        NetClient monitor = _cluster.Port(3), client = _cluster.Port(1);
        Assert.Equal("+OK", _cluster.Talk(monitor, "MONITOR"));
        _cluster.Net.Run(25_000);
        _cluster.Talk(client, "SET a 1; SET b 2; SET c 3; DBSIZE; WATCH a; UNWATCH; EVAL redis.call('INCR','a') 1 a; AUTH x y");
        _cluster.Talk(_cluster.Port(5), "ECHO x; CLIENT LIST");
        _cluster.Net.Run(100);
        string[] seen = [.. Regex.Matches(monitor.ReadAll(), "\\] \"(\\w+)\"").Select(static match => match.Groups[1].Value)];
        Assert.Equal(["AUTH", "DBSIZE", "ECHO", "EVAL", "INCR", "SET", "SET", "SET", "UNWATCH", "WATCH"], seen.Order());
        monitor.Leave();
        _cluster.Until(() => _cluster.Net.Hosts.All(static host => !host.Node.Serving.Monitors.Any));
    }

    [Fact]
    public void With_other_servers_each_command_has_an_answer()
    {
        _cluster = PortScene.Start(replicas: 1);
        NetScene.RefuseCalls(_cluster.Net, _cluster[5]);
        _cluster.Talk(_cluster.Port(1), "CLIENT SETNAME other; SUBSCRIBE news; PSUBSCRIBE n*");
        Assert.Contains("other", Field(_cluster.Talk("CLIENT LIST"), "name"));
        Assert.Equal("*2 $4 news :1 :1 :1", _cluster.Talk("PUBSUB NUMSUB news; PUBSUB NUMPAT; CLIENT KILL TYPE pubsub"));
        Assert.Equal("+OK +OK :0 +OK", _cluster.Talk("CLIENT PAUSE 1000 WRITE; CLIENT UNPAUSE; CLIENT UNBLOCK 1; SLOWLOG RESET"));
    }

    [Fact]
    public void What_a_node_sends_around_a_command_needs_no_right_of_the_user()
    {
        _cluster = PortScene.Start(change: RedeliveryScene.OfAllLists(5000));
        _cluster.Talk("ACL SETUSER u on nopass ~* +blpop +multi +exec +incr +wait; RPUSH c job");
        NetClient client = _cluster.Port();
        Assert.Equal("+OK *2 $1 c $3 job", _cluster.Talk(client, "AUTH u x; BLPOP a c 0"));
        _cluster.Talk(client, "MULTI; INCR a; INCR a; WAIT 0 0");
        _cluster.Talk("ACL SETUSER u -multi");
        Assert.Equal("*3 :1 :2 :0", _cluster.Talk(client, "EXEC"));
        Assert.All(_cluster.Net.Hosts, host => Assert.Equal("*0\r\n", _cluster.Ask(host, "ACL LOG")));
    }

    [Theory]
    [InlineData("+evalsha +eval", "EVALSHA # 1 a", ":7")]
    [InlineData("+evalsha", "EVALSHA # 1 a", ":7")]
    [InlineData("+evalsha|#", "EVALSHA # 1 a", ":7")]
    [InlineData("+evalsha_ro", "EVALSHA_RO # 1 a", ":7")]
    [InlineData("+evalsha", "MULTI; EVALSHA # 1 a; EXEC", "*1 :7")]
    [InlineData("+evalsha", "MULTI; EVALSHA # 1 a; EVALSHA # 1 c; EXEC", "*2 :7 :7")]
    [InlineData("+evalsha", "EVAL return(7) 1 a", "the 'eval' command")]
    [InlineData("+evalsha", "MULTI; EVAL return(7) 1 a; EXEC", "previous errors.")]
    public void A_node_sends_a_script_to_a_shard_that_lacks_it_also_for_a_user_without_EVAL(string rights, string calls, string end)
    {
        _cluster = PortScene.Start();
        string sha = _cluster.Ask(_cluster[0], "SCRIPT LOAD return(7)").Split("\r\n")[1];
        Assert.Equal("+OK", _cluster.Talk($"ACL SETUSER u on nopass ~* +multi +exec {rights}".Replace("#", sha, StringComparison.Ordinal)));
        Assert.EndsWith(end, _cluster.Talk($"AUTH u x; {calls}".Replace("#", sha, StringComparison.Ordinal)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-@scripting")]
    [InlineData("-@scripting +evalsha_ro")]
    [InlineData("-@scripting +evalsha|0000000000000000000000000000000000000000")]
    [InlineData("resetkeys ~b")]
    public void An_owner_runs_no_script_that_its_own_rules_forbid(string rules)
    {
        _cluster = PortScene.Start();
        Assert.Equal("+OK", _cluster.Talk("ACL SETUSER u on nopass ~* +@all"));
        Assert.Equal("+OK", _cluster.Talk(_cluster[2].Connect(), $"ACL SETUSER u {rules}"));
        Assert.StartsWith("+OK -NOPERM", _cluster.Talk("AUTH u x; EVAL return(1) 1 a"), StringComparison.Ordinal);
        Assert.Matches("-EXECABORT .*NOPERM", _cluster.Talk("AUTH u x; MULTI; SET b 1; EVAL return(1) 1 a; EXEC"));
    }

    [Fact]
    public void The_error_for_a_second_database_is_that_of_Redis()
    {
        _cluster = PortScene.Start();
        foreach (string call in (string[])["SELECT 1", "MOVE a 1", "MOVE b 1", "EVAL redis.call('SELECT',1) 1 a"])
            Assert.Matches("^-ERR DB index is out of range($| script: )", _cluster.Talk(call));
        Assert.Equal("-ERR SELECT is not allowed in cluster mode\r\n", _cluster.Ask(_cluster[0], "SELECT 1"));
    }

    private static string[] Field(string list, string name) =>
        [.. Regex.Matches(list, $@"(?<=\s){name}=(\S+)").Select(static match => match.Groups[1].Value)];

    private string IdOf(NetClient client) => _cluster.Talk(client, "CLIENT ID")[1..];
}

using System.Globalization;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

public sealed class PipelinedRunTests
{
    private const string Counters = "INCR a; INCR b; INCR c; INCR d; INCR f; INCR g; INCR a";

    [Fact]
    public void A_thousand_writes_take_a_few_round_trips_and_reach_the_replicas()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        NetClient client = cluster.Port();
        string calls = string.Join("; ", Enumerable.Range(0, 1000).Select(static i => $"RPUSH key{i % 500} {i}"));
        Assert.Equal(string.Join(' ', Enumerable.Range(0, 1000).Select(static i => $":{1 + i / 500}")), cluster.Talk(client, calls));
        Assert.InRange(cluster[0].Node.State.Statistics.CallsSent, 1, 12);
        Assert.Equal(":1 *2 $1 7 $3 507", cluster.Talk(client, "WAIT 1 0; LRANGE key7 0 -1"));
        Assert.Equal(500, cluster.Net.Hosts.Skip(3).Sum(static host => host.Node.State.Databases.KeyCount));
    }

    [Fact]
    public void Each_call_of_a_run_has_its_own_reply_or_error()
    {
        ShardedCluster cluster = PortScene.Start();
        Assert.Matches(@"^\+OK :1 -ERR value is not [^:]+ :1 \$-1 -WRONGTYPE[^:]+ -ERR syntax error :1 \$1 x$",
            cluster.Talk("SET a x; INCR b; INCR a; SADD c m; SET b 2 NX; RPUSH c m; SET g 1 WRONG; DEL b; GET a"));
        Assert.Equal(1, cluster[0].Node.State.Statistics.Transactions.Committed);
    }

    [Theory]
    [InlineData("SET c 1 GET")]
    [InlineData("GETDEL c")]
    [InlineData("SETRANGE c 1000 x")]
    [InlineData("SETBIT c 1000 1")]
    [InlineData("LPOP c 5")]
    [InlineData("EVAL return(1) 1 c")]
    public void A_write_whose_reply_or_growth_may_be_large_is_in_no_run(string call)
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk(string.Join("; ", Enumerable.Repeat($"INCR a; INCR b; {call}", 5)));
        Assert.Equal(0, cluster[0].Node.State.Statistics.Transactions.Committed);
    }

    [Theory]
    [InlineData("CONFIG SET maxmemory 1", "OOM")]
    [InlineData("CONFIG SET min-replicas-to-write 1", "NOREPLICAS")]
    public void What_one_shard_refuses_fails_only_its_own_calls(string setting, string error)
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Ask(cluster[1], setting);
        NetClient client = cluster.Port();
        for (int i = 1; i <= 20; i++)
            Assert.Matches($"^:{2 * i - 1} :{i} -{error}[^:]+ :{i} :{i} -{error}[^:]+ :{2 * i}$", cluster.Talk(client, Counters));
        Assert.InRange(cluster[0].Node.State.Statistics.Transactions.Refused, 1, 5);
    }

    [Theory]
    [InlineData("LPUSH c job; LPUSH c later", ":1 :1")]
    [InlineData("RPUSH c job; DEL c", ":1 :0")]
    public void A_blocked_client_is_served_between_two_writes_to_its_key(string calls, string replies)
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient worker = cluster.Blocked("BLPOP c 0");
        Assert.Equal(":1 :1 :1 :2 :2 :2 " + replies, cluster.Talk("INCR f; INCR g; INCR d; INCR f; INCR g; INCR d; " + calls));
        Assert.Equal("*2 $1 c $3 job", cluster.Hear(worker));
    }

    [Theory]
    [InlineData("BLMOVE c {c}2 LEFT LEFT 0", "RPUSH c job; DEL {c}2", ":1 :1", "$3 job")]
    [InlineData("BLPOP {c}2 c 0", "RPUSH c job; RPUSH {c}2 later", ":1 :1", "*2 $1 c $3 job")]
    public void A_blocked_client_is_served_before_a_write_to_its_other_key(string blocks, string calls, string replies, string served)
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient worker = cluster.Blocked(blocks);
        Assert.Equal(":1 :1 :1 :2 :2 :2 " + replies, cluster.Talk("INCR f; INCR g; INCR d; INCR f; INCR g; INCR d; " + calls));
        Assert.Equal(served, cluster.Hear(worker));
    }

    [Fact]
    public void A_shard_that_hangs_holds_up_only_the_calls_from_its_own_on()
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.ClusterNodeTimeoutMs = 15_000);
        cluster.Talk("MSET a 0 c 0");
        cluster[2].ReceivesAtMs = cluster.Net.NowMs + 3000;
        NetClient client = cluster.Port().Post("INCR c; INCR b; INCR g; INCR f; INCR c; INCR a; INCR b");
        Assert.Equal(":1 :1 :1 :1 :2", cluster.Hear(client, 5));
        Assert.Equal("$1 1", cluster.Talk("GET b"));
        Assert.Equal((":1 :2", "$1 1"), (cluster.Hear(client, 2), cluster.Talk("GET a")));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void After_a_failover_at_any_step_the_writes_that_have_run_are_the_first_ones(int victim)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        for (int ms = 0; ms < 12; ms += 2)
        {
            cluster.Talk("MSET a 0 b 0 c 0 d 0 f 0 g 0");
            NetHost primary = cluster.OwnerOf(ShardedCluster.SlotOf(ShardedCluster.Key(victim)));
            NetClient client = cluster.Port().Post("INCR a; INCR b; INCR c; INCR d; INCR f; INCR g");
            cluster.Net.Run(ms);
            primary.Kill();
            cluster.Net.Run(2000);
            int acknowledged = Regex.Count(client.ReadAll(), ":1\r\n");
            string values = Regex.Replace(cluster.Talk("MGET a b c d f g"), @"\*6|\$1| ", "");
            Assert.Matches($"^1{{{acknowledged},}}0*$", values);
            primary.Boot();
            cluster.Net.Run(6000);
        }
    }

    [Fact]
    public void A_call_with_many_keys_is_one_call_on_each_shard_and_one_for_each_key_on_its_replica()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        string[] keys = [.. Enumerable.Range(0, 30).Select(static i => $"key{i}")];
        Assert.Equal("+OK", cluster.Talk("MSET " + string.Join(' ', keys.Select(static key => $"{key} {key}"))));
        Assert.Equal("*31 $-1 " + string.Join(' ', keys.Select(static key => $"${key.Length} {key}")),
            cluster.Talk("MGET none " + string.Join(' ', keys)));
        Assert.Equal(":4 :3 :27", cluster.Talk("EXISTS key0 key1 key0 key2; DEL key0 key1 none key2 key0; DBSIZE"));
        Assert.Equal((3, 3, 30), (Calls(0, "mset"), Calls(0, "mget"), Calls(3, "mset")));
        Assert.Equal(27, cluster.Net.Hosts.Skip(3).Sum(static host => host.Node.State.Databases.KeyCount));

        int Calls(int first, string command) => cluster.Net.Hosts.Skip(first).Take(3).Sum(host => int.Parse(
            Regex.Match(cluster.Ask(host, "INFO commandstats"), $"cmdstat_{command}:calls=(\\d+)").Groups[1].Value,
            CultureInfo.InvariantCulture));
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Groups;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>Scripts that start again for keys which they have not declared. A tab stands for a space.</summary>
public sealed class UndeclaredKeyTests
{
    private const string Each = "for\t_,k\tin\tipairs(ARGV)do\t";
    private const string Source = $"local\tn=0\t{Each}n=n+redis.call('INCR',k)end\treturn(n)", Count = "EVAL " + Source;
    private const string Keys = "EVAL return(#redis.call('KEYS',ARGV[1]))";

    // No dry run can follow it.
    private const string Unforeseen = "EVAL local\tinfo=redis.call('ECHO',1)" + Source;
    private const string Read = $"EVAL {Each}redis.call('GET',k)end";

    [Theory]
    [InlineData("0", "a b c d e f g h", true)]
    [InlineData("1 a", "b a", true)]
    [InlineData("2 a b", "a b c", true)]
    [InlineData("2 {a}1 b", "{a}1 b {a}2", true)]
    [InlineData("0", "{a}1 {a}2", false)]
    [InlineData("1 c", "rq:1 rq:2", false)]
    [InlineData("2 rq:1 1700", "rq:1 rq:2", false)]
    public void A_script_runs_once_with_the_keys_that_it_uses(string declared, string used, bool copies)
    {
        ShardedCluster cluster = GroupScene.Start(replicas: 1, isDurable: declared == "0");
        int count = used.Split(' ').Length;
        for (int node = 0; node < 6; node++)
            Assert.Equal($":{(node + 1) * count} :1", cluster.Talk(cluster.Port(node), $"{Count} {declared} {used}; WAIT 1 0"));
        Assert.Equal($":{count}", cluster.Talk("DBSIZE"));
        Assert.Contains($"txn_calls_on_copies:{(copies ? 1 : 0)}", cluster.Ask(cluster[1], "INFO transactions"), StringComparison.Ordinal);
        cluster.Until(() => cluster.Net.Hosts.All(static host => host.Node.CrossShard!.IsIdle));
    }

    [Theory]
    [InlineData("a b")]
    [InlineData("{a}1 {a}2")]
    public void A_write_that_fails_for_lack_of_keys_lets_the_script_start_again(string keys)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1);
        string call = $"EVAL redis.pcall('ZMPOP','x','z','MIN')redis.call('PUBLISH','news',1){Source} 0 {keys}";
        for (int node = 0; node < 6; node++) Assert.Equal($":{2 * (node + 1)}", cluster.Talk(cluster.Port(node), call));
    }

    [Theory]
    [InlineData("1 a d", "d")]
    [InlineData("1 a {d}1", "{d}1")]
    [InlineData("1 a c", "c")]
    [InlineData("0 {c}1", "{c}1")]
    public void A_pipeline_keeps_its_order(string arguments, string key)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1);
        string calls = string.Join("; ", Enumerable.Range(0, 30).Select(i => i % 3 == 0 ? $"INCR {key}" : $"{Count} {arguments}"));
        string replies = string.Join(' ', Enumerable.Range(1, 30).Select(static i => $":{i}"));
        for (int node = 0; node < 4; node++)
        {
            NetClient client = cluster.Port(node);
            Assert.Equal(replies, cluster.Talk(client, calls));
            Assert.Equal("$2 31", cluster.Hear(client.Post($"CLIENT REPLY SKIP; {Count} {arguments}; GETDEL {key}")));
        }
    }

    [Theory]
    [InlineData("a b")]
    [InlineData("{a}1 {a}2")]
    [InlineData("")]
    public void A_script_without_keys_may_publish_first_and_is_heard_once(string keys)
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient subscriber = cluster.Port(1);
        cluster.Talk(subscriber, "SUBSCRIBE news");
        cluster.Net.Run(1000);
        string script = $"EVAL local\tn=redis.call('PUBLISH','news',1){Each}redis.pcall('INCR',k)end\treturn(n) 0 {keys}".TrimEnd();
        Assert.Equal($":1 :{(keys.Length == 0 ? 0 : 2)}", cluster.Talk($"{script}; DBSIZE"));
        cluster.Net.Run(100);
        Assert.Equal("*3 $7 message $4 news $1 1 *2 $4 pong $0", cluster.Hear(subscriber.Post("PING"), 2));
    }

    [Theory]
    [InlineData($"{Read} 1 a {{a}}1", "{a}1")]
    [InlineData($"{Read} 0 {{a}}1", "{a}1")]
    [InlineData($"{Read} 0 a b", "a")]
    [InlineData($"{Read} 2 c d a", "a")]
    [InlineData($"MULTI; {Read} 0 a b; EXEC", "a")]
    [InlineData($"MULTI; GET b; {Read} 1 a {{a}}1; EXEC", "{a}1")]
    public void The_keys_that_a_script_reads_are_tracked(string calls, string key)
    {
        ShardedCluster cluster = PortScene.Start();
        foreach (int node in (int[])[0, 2])
        {
            (NetClient reader, NetClient other) = (cluster.Port(node), cluster.Port(node));
            cluster.Talk(other, $"HELLO 3; CLIENT TRACKING ON OPTIN; {calls}");
            cluster.Talk(reader, $"HELLO 3; CLIENT TRACKING ON; {calls}");
            cluster.Talk($"INCR {key}; INCR {key}");
            cluster.Net.Run(50);
            Assert.Equal($">2 $10 invalidate *1 ${key.Length} {key} +PONG", cluster.Talk(reader, "PING"));
            Assert.Equal("+PONG", cluster.Talk(other, "PING"));
        }
    }

    [Fact]
    public void A_key_that_the_read_of_a_script_evicts_from_a_full_tracking_table_is_invalidated()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Ask(cluster[2], "CONFIG SET tracking-table-max-keys 2");
        NetClient reader = cluster.Port();
        cluster.Talk("HELLO 3; CLIENT TRACKING ON; GET {a}1; GET {a}2");
        cluster.Talk(reader, "HELLO 3; CLIENT TRACKING ON");
        reader.Post("EVAL redis.call('MGET','{a}1','{a}3') 1 a");
        cluster.Net.Run(50);
        cluster.Talk("INCR {a}1");
        cluster.Net.Run(50);
        Assert.Equal("_ >2 $10 invalidate *1 $4 {a}1 +PONG", cluster.Hear(reader.Post("PING"), 2));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_temporary_keys_may_be_kept_from_the_replicas_on_copies(bool isDurable)
    {
        const string Local = "EVAL redis.set_repl(redis.REPL_NONE)", Union = $"{Local}local\tn=redis.call('SUNIONSTORE','t','a','b')";
        const string Query = $"{Union}redis.call('DEL','t')";
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable);
        cluster.Talk("SADD a 1; SADD b 2");
        foreach (int node in (int[])[0, 3]) Assert.Equal(":2", cluster.Talk(cluster.Port(node), $"{Query}return(n) 0"));
        foreach (string script in (string[])[Union, $"{Local}redis.call('DEL','a')"])
            Assert.Matches("^-CROSSSLOT .*set_repl.*Nothing has run :2$", cluster.Talk($"{script} 0; DBSIZE"));
        Assert.Equal(":2", cluster.Talk($"{Query}redis.set_repl(redis.REPL_ALL)return(redis.call('INCRBY','c',n)) 0"));
        Assert.EndsWith("*3 :2 :3 :4", cluster.Talk($"MULTI; {Query}return(n) 2 a b; INCR c; {Count} 1 c c; EXEC"));
        Assert.Equal(":1", cluster.Talk($"{Local}{Source} 0 {{a}}1"));
    }

    [Fact]
    public void A_script_lists_the_keys_of_a_group_or_tag_wherever_it_begins()
    {
        ShardedCluster cluster = GroupScene.Start();
        cluster.Talk("MSET rq:job:1 1 rq:job:2 1 {a}:1 1 {a}:2 1 a 1");
        foreach (string declared in (string[])["0", "1 {a}:1", "1 c", "2 b c"])
            Assert.Equal(":2 :2", cluster.Talk($"{Keys} {declared} rq:job:*; {Keys} {declared} {{a}}*"));
    }

    [Fact]
    public void A_script_leaves_its_slot_also_after_it_has_written()
    {
        ShardedCluster cluster = PortScene.Start();
        Assert.Equal(":2", cluster.Talk($"EVAL {Each}redis.call('GET',k)end\t{Source} 0 {{a}}1 {{b}}1"));
        Assert.Equal(":4 *2 $1 2 $1 2", cluster.Talk($"{Count} 0 {{a}}1 {{b}}1; MGET {{a}}1 {{b}}1"));
        Assert.EndsWith("*2 :1 :1 $1 1", cluster.Talk($"MULTI; INCR a; {Count} 1 a b; EXEC; GET a"), StringComparison.Ordinal);
        Assert.EndsWith("*3 :2 $-1 :2", cluster.Talk($"MULTI; INCR a; GET c; {Count} 2 a b c d; EXEC"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_transaction_starts_again_until_one_of_its_calls_has_an_effect()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1);
        for (int node = 0; node < 4; node++)
        {
            string Exec(string calls) => cluster.Talk(cluster.Port(node), $"FLUSHALL; MULTI; {calls}; EXEC; DBSIZE").Split("QUEUED ")[^1];
            Assert.Equal("*2 :2 :3 :3", Exec($"{Count} 0 a b; {Count} 0 b {{c}}1"));
            Assert.Equal("*3 $-1 :2 :2 :2", Exec($"GET a; {Count} 1 a b a; INCR a"));
            Assert.Equal("*2 :1 :1 :2", Exec($"{Count} 1 a a; {Count} 1 a b"));
            Assert.Matches(@"^\*2 :0 -CROSSSLOT .* :0$", Exec($"EVAL return(redis.call('PUBLISH','news',1)) 0; {Count} 0 b"));
        }
    }

    [Fact, Trait("length", "long")]
    public void A_random_script_runs_whole()
    {
        const string Script = "EVAL for\ti=1,#ARGV,2\tdo\tredis.call(ARGV[i],ARGV[i+1]:reverse())end\treturn(1)";
        string[] keys = ["a", "b", "c", "d", "{a}1", "{a}2", "{b}1", "rq:1", "rq:2"];
        (ShardedCluster cluster, var random) = (GroupScene.Start(), new SeededRandom(1));
        NetClient[] clients = [cluster.Port(0), cluster.Port(1), cluster.Port(2)];
        for (int round = 0; round < 150; round++)
        {
            string[] declared = Some(random.Below(3));
            (string Command, string Key)[] calls =
                [.. Some(1 + random.Below(5)).Select(key => (random.Below(2) == 0 ? "GET" : "INCR", key))];
            string call = string.Join(' ', [Script, $"{declared.Length}", .. declared,
                .. calls.Select(each => $"{each.Command} {string.Concat(each.Key.Reverse())}")]);
            Assert.Equal(":1", cluster.Talk(clients[round % 3], call));
            IEnumerable<string> values =
                keys.Select(key => calls.Count(each => each == ("INCR", key)) is > 0 and var n ? $"$1 {n}" : "$-1");
            Assert.StartsWith($"*9 {string.Join(' ', values)} :",
                cluster.Talk(clients[0], $"MGET {string.Join(' ', keys)}; DEL {string.Join(' ', keys)}"), StringComparison.Ordinal);
        }

        string[] Some(int count) => [.. Enumerable.Range(0, count).Select(_ => keys[random.Below(keys.Length)])];
    }

    [Fact]
    public void A_script_may_name_its_keys_at_random_and_gets_others_in_the_next_call()
    {
        ShardedCluster cluster = PortScene.Start();
        foreach (string key in (string[])["math.random(1e9)", "math.random(1e9)", "'{'..math.random(1e9)..'}'"])
            Assert.Equal(":2", cluster.Talk($"EVAL return(redis.call('INCR',{key})+redis.call('INCR','b'..math.random(1e9))) 0"));
        Assert.Equal(":6", cluster.Talk("DBSIZE"));
    }

    [Fact]
    public void Past_a_limit_nothing_has_run()
    {
        ShardedCluster cluster = PortScene.Start(change: static o => o.ClusterTransactionMaxBytes = 200_000);
        Assert.Matches("^-CROSSSLOT .* 16 times .*'job:56'. Nothing has run", cluster.Talk($"{Count} 0 {Jobs(60)}"));
        // Only the first 1,024 random numbers are repeated.
        const string Late = "string.gsub(string.rep('9',1024),'.',math.random)redis.call('INCR',math.random(1e9))";
        Assert.Matches("^-CROSSSLOT .*other undeclared keys each time", cluster.Talk($"EVAL {Late} 0"));
        Assert.Equal(":0 :16", cluster.Talk($"DBSIZE; {Count} 0 {Jobs(16)}"));
        Assert.Equal(":2", cluster.Talk($"{Count} 1 a {new string('%', 40_000)} "));
    }

    [Fact]
    public void Clients_that_compute_keys_from_one_counter_all_succeed()
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient[] clients = [.. Enumerable.Range(0, 20).Select(i =>
            cluster.Port(i % 3).Post("EVAL return(redis.call('INCR','job:'..redis.call('INCR','id'))) 0"))];
        Assert.All(clients, client => Assert.Equal(":1", cluster.Hear(client)));
        Assert.Equal("$2 20 :21", cluster.Talk("GET id; DBSIZE"));
    }

    [Fact]
    public void Each_key_needs_its_right_and_a_renamed_evalsha_needs_none_to_eval()
    {
        ShardedCluster cluster = PortScene.Start(change: static o => o.RenamedCommands.Add(("evalsha", "run")));
        string run = "RUN " + cluster[0].Connect().Call("SCRIPT", "LOAD", Source).Split("\r\n")[1];
        foreach (NetHost host in cluster.Net.Hosts)
            cluster.Talk(host.Connect(), "ACL SETUSER u on >p ~a ~b ~{c}1 +@all -eval; CONFIG SET masterauth x");
        NetClient client = cluster.Port();
        Assert.Equal("+OK :1 :1", cluster.Talk(client, $"AUTH u p; {run} 1 a b; {run} 0 {{c}}1"));
        foreach (string keys in (string[])["c", "b c", "{c}1 {c}2"])
            Assert.StartsWith("-ERR ACL failure in script", cluster.Talk(client, $"{run} 0 {keys}"), StringComparison.Ordinal);
        Assert.Equal("*4 $1 2 $1 2 $-1 $-1", cluster.Talk("MGET b {c}1 c {c}2"));
    }

    [Fact]
    public void A_function_finds_its_keys_in_any_database_and_with_the_relaxed_order()
    {
        ShardedCluster cluster = PortScene.Start(change: static o => (o.PrimaryPortOrder, o.ClusterDatabases) = (PortOrder.Relaxed, 4));
        cluster.Call(cluster.Port(), "FUNCTION", "LOAD",
            $"#!lua name=l\nlocal at = {{2}} redis.register_function('f', function(_, ARGV) redis.call('SELECT', at[1]) {Source} end)");
        Assert.Equal(":2 :1 :1 +OK :3", cluster.Talk("FCALL f 1 a b c; INCR c; FCALL f 0 {a}1; SELECT 2; DBSIZE"));
    }

    [Fact]
    public void A_script_waits_for_the_move_of_the_slot_that_it_has_found()
    {
        ShardedCluster cluster = PortScene.Start(change: static o => o.ClusterCallTimeoutMs = 300);
        cluster.BeginMove(ShardedCluster.SlotOf("a"), cluster[2], cluster[1]);
        Assert.Matches("^-TRYAGAIN Hash slot .* is moving key by key", cluster.Talk($"{Count} 0 {{a}}1"));
    }

    [Fact]
    public void A_queue_beside_a_number_is_not_copied_again_and_has_no_limit()
    {
        const string Receive = "EVAL redis.call('APPEND',KEYS[1],'x')return(redis.call('INCR','rq:n')) 2 rq:q 1700";
        ShardedCluster cluster = GroupScene.Start(change: static o => o.ClusterTransactionMaxBytes = 1 << 20);
        Assert.Equal(":500001 :1 :2 :3", cluster.Talk($"SETRANGE rq:q 500000 x; {Receive}; {Receive}; {Receive}"));
        Assert.Contains("cmdstat_dump:calls=1,",
            cluster.Ask(cluster.OwnerOf(GroupScene.Slot), "INFO commandstats"), StringComparison.Ordinal);
        Assert.Equal(":2000001 :4", cluster.Talk(cluster.Port(1), $"SETRANGE rq:q 2000000 x; {Receive}"));
    }

    [Fact]
    public void A_quoted_byte_of_a_pattern_counts_as_that_byte()
    {
        ShardedCluster cluster = GroupScene.Start();
        cluster.Talk("MSET {a}1 x {a}2 x rq:j1 x rq:j2 x");
        foreach (string pattern in (string[])["[{]a[}]*", @"\{a\}?", "r[q]:j[12]"]) Assert.Equal(":2", cluster.Talk($"{Keys} 0 {pattern}"));
        foreach (string pattern in (string[])["[{x]a}*", "{[^]}*", "[{]a*[}]", "rq:[{]*"])
            Assert.StartsWith("-CROSSSLOT", cluster.Talk($"{Keys} 0 {pattern}"), StringComparison.Ordinal);
    }

    [Theory, Trait("length", "long")]
    [InlineData($"{Keys} 1 RATE:* RATE:*", "RATE=RATE")]
    [InlineData($"{Keys} 0 x[+]salt*", "x=x+sal")]
    [InlineData($"{Keys} 0 salt[}}]xy*", "sal=sal")]
    [InlineData($"{Keys} 0 rq:*", "rq=rq")]
    [InlineData($"{Keys} 2 CONFIG 17 zc:k:*", "zc=zc:")]
    [InlineData("EVAL return(#redis.call('SCAN',0,'MATCH','wp:*')) 0", "wp=wp")]
    [InlineData($"{Unforeseen} 1 job:17:a job:17:a job:17:b", "job=job:")]
    [InlineData($"{Unforeseen} 1 q:1 q:1 conj:1", "q=q:,conj:")]
    [InlineData($"{Unforeseen} 0 rq:1 lock1", "rq=rq:,lock")]
    [InlineData($"{Count} 0 j1 j2 j3 j4 j5 j6 j7 j8 j9 j10 j11 j12 j13 j14 j15 j16 j17 j18", "j=j")]
    [InlineData($"{Keys} 0 *", "")]
    [InlineData($"{Unforeseen} 0 {{a}}1 {{b}}1", "")]
    public void A_script_works_with_the_group_that_its_error_advises(string call, string group)
    {
        ShardedCluster cluster = GroupScene.Start(change: static o => o.ClusterTransactionMaxBytes = 16 << 10);
        string error = cluster.Talk(call);
        Assert.StartsWith("-CROSSSLOT", error, StringComparison.Ordinal);
        Assert.Equal(group, Regex.Match(error, @"key-groups [\d.]+:\d+ add (\S+)").Groups[1].Value);
        if (group.Length == 0) return;
        cluster.Talk("FLUSHALL");
        cluster.Change($"ADD {group}");
        Assert.StartsWith(":", cluster.Talk(call), StringComparison.Ordinal);
    }

    [Fact]
    public void A_script_that_copies_much_has_advice_until_that_is_followed()
    {
        const string Enqueue = "SETRANGE queue:1 200000 x; EVAL return(1) 2 queue:1 job:7";
        ShardedCluster cluster = PortScene.Start(change: static o => o.ClusterTransactionMaxBytes = 1 << 20);
        cluster.Talk($"{Enqueue}; FLUSHALL");
        Assert.Matches("copying_advice_[0-9a-f]+:queue queue:[|]job:\r", cluster.Ask(cluster[0], "INFO transactions"));
        cluster.Change("ADD queue=queue:,job:");
        cluster.Talk(Enqueue);
        Assert.Matches("(?s)txn_calls_on_copies:1\r.*copying_advice_[0-9a-f]+:outdated", cluster.Ask(cluster[0], "INFO transactions"));
    }

    private static string Jobs(int count) => string.Join(' ', Enumerable.Range(0, count).Select(static i => $"job:{i}"));
}

using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Hexad.Scripting;
using Hexad.Serving;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>What <see cref="PortCommandTests"/> cannot ask a standalone server. In these scripts, a tab stands for a space.</summary>
public sealed class ScriptsOnCopiesTests
{
    private const string Source = "redis.call('DECRBY',KEYS[1],ARGV[1])return(redis.call('INCRBY',KEYS[2],ARGV[1]))";
    private const string Transfer = "EVAL " + Source, Write = "redis.call('SET',KEYS[1],1)";

    private static string Sha => ScriptId.Of(Encoding.ASCII.GetBytes(Source)).ToString();

    [Fact]
    public void A_transfer_reaches_both_shards_and_their_replicas_and_the_ordinary_port_refuses_it()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        Assert.Equal(":5 :1", cluster.Talk(cluster.Port(4), $"{Transfer} 2 a b 5; WAIT 1 0"));
        Assert.Equal("+OK $2 -5", cluster.Talk(cluster[5].Connect(), "READONLY; GET a"));
        Assert.Equal("+OK $1 5", cluster.Talk(cluster[3].Connect(), "READONLY; GET b"));
        Assert.Matches("^-CROSSSLOT [^-]* -CROSSSLOT", cluster.Talk(cluster[0].Connect(), $"{Transfer} 2 b f 5; {Transfer} 2 b a 5"));
        Assert.Matches("^-ERR DUMP-SOURCE is only.* -ERR RESTORE-ALLOW-OOM is only",
            cluster.Talk(cluster[0].Connect(), "DUMP-SOURCE b 1; RESTORE-ALLOW-OOM b 0 x"));
    }

    [Theory]
    [InlineData("for\ti=3,30\tdo\tredis.pcall('GET','job:'..i)end\t", "still lacks 'job:19'")]
    [InlineData("for\ti=1,30\tdo\tpcall(redis.call,'GET','x\\r\\n'..i)end\t", "lacks 'x%0D%0A17'")]
    [InlineData("coroutine.resume(coroutine.create(function()redis.call('DBSIZE')end))", "cannot use DBSIZE")]
    [InlineData("redis.pcall('KEYS','*')", "cannot use KEYS.*Call it by itself$")]
    [InlineData("redis.pcall('FLUSHALL')", "cannot use FLUSHALL")]
    [InlineData("redis.pcall('SLOWLOG','RESET')", "cannot use SLOWLOG RESET.*Call it by itself$")]
    [InlineData("redis.pcall('SORT',KEYS[2],'BY','{job:2}*')", "cannot use SORT with patterns")]
    [InlineData("redis.pcall('TS.CREATERULE',KEYS[1],KEYS[2],'AGGREGATION','sum',1)", "cannot use TS.CREATERULE.*hash tag")]
    public void What_copies_cannot_serve_ends_the_script_and_nothing_has_run(string step, string reason)
    {
        ShardedCluster cluster = PortScene.Start(change: static o => o.ClusterTransactionMaxBytes = 16 << 10);
        NetClient subscriber = cluster.Port(1);
        cluster.Talk(subscriber, "SUBSCRIBE news");
        string script = $"EVAL {Write}redis.call('PUBLISH','news',1)redis.log(3,'written'){step}while\ttrue\tdo\tend 2 job:1 job:2";
        string error = cluster.Talk(script);
        Assert.Matches("^-CROSSSLOT .*Nothing has run", error);
        Assert.Matches(reason, error);
        Assert.Contains("-EXECABORT", cluster.Talk($"MULTI; SET a 1; {script}; EXEC"), StringComparison.Ordinal);
        Assert.Equal(":0", cluster.Talk("DBSIZE"));
        Assert.DoesNotContain("message", cluster.Talk(subscriber, "PING"), StringComparison.Ordinal);
        Assert.DoesNotContain(cluster[0].Lines, static line => line.EndsWith("written", StringComparison.Ordinal));
        cluster.Until(() => cluster.Net.Hosts.All(static host => host.Node.CrossShard!.IsIdle));
    }

    [Fact]
    public void A_script_that_finds_its_durable_shard_may_use_set_repl()
    {
        const string Local = "EVAL redis.set_repl(redis.REPL_NONE)", Call = "return(redis.call(unpack(ARGV))) 0";
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        Assert.Equal(":1", cluster.Talk($"{Local}redis.set_repl(redis.REPL_ALL){Call} SADD {{a}} 1"));
        Assert.Equal(":1", cluster.Talk($"{Local}{Call} SADD {{a}} 2"));
        Assert.Equal(":2 :0", cluster.Talk($"{Local}{Call} SCARD {{a}}; {Local}{Call} SCARD {{b}}"));
    }

    [Theory]
    [InlineData("GET c")]
    [InlineData("EVAL_RO return(1) 1 c")]
    public void A_write_to_a_key_that_only_a_reader_in_the_transaction_declares_gets_its_lock(string reader)
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk($"MULTI; {reader}; EVAL {Write}redis.call('SET','c',1) 2 a b; EXEC");
        Assert.Equal("*2 $1 1 $1 1", cluster.Talk("MGET a c"));
    }

    [Theory]
    [InlineData("a c")]
    [InlineData("a d")]
    public void A_script_that_loses_its_locks_runs_again_and_is_heard_and_counted_once(string keys)
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient subscriber = cluster.Port(1);
        cluster.Talk(subscriber, "SUBSCRIBE news");
        cluster.Net.Run(1000);
        (cluster[0].InterruptsAtEachChance, cluster[0].PumpMs) = (true, 80);
        string script = "redis.log(3,'written')redis.call('INCR',KEYS[1])redis.call('INCR',KEYS[2])return(redis.call('PUBLISH','news',1))";
        Assert.Equal(":1", cluster.Talk($"EVAL {script} 2 {keys}"));
        cluster[0].InterruptsAtEachChance = false;
        cluster.Net.Run(100);
        Statistics counts = cluster[0].Node.State.Statistics;
        Assert.NotEqual(0, counts.Transactions.Retries);
        Assert.Equal("*2 $1 1 $1 1", cluster.Talk($"MGET {keys}"));
        Assert.Equal("*3 $7 message $4 news $1 1 *2 $4 pong $0", cluster.Hear(subscriber.Post("PING"), 2));
        Assert.Single(cluster[0].Lines, static line => line.EndsWith("written", StringComparison.Ordinal));
        Assert.Matches("(?s)(?=.*cmdstat_eval:calls=1,)(?=.*cmdstat_incr:calls=2,)", cluster.Ask(cluster[0], "INFO commandstats"));
    }

    [Fact]
    public void An_endless_script_runs_once_and_leaves_nothing()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster[0].TickNs = 20_000_000;
        Assert.Matches("^-ERR .* at most 500 ms. Nothing has run", cluster.Talk($"EVAL {Write}while\ttrue\tdo\tpcall(error)end 2 a c"));
        cluster[0].TickNs = 0;
        Assert.Equal(0, cluster[0].Node.State.Statistics.Transactions.Retries);
        Assert.Equal(":0 :1", cluster.Talk($"EXISTS a; {Transfer} 2 a c 1"));
    }

    [Fact]
    public void A_script_that_is_killed_does_not_begin_again()
    {
        ShardedCluster cluster = PortScene.Start(change: static o => o.BusyReplyThresholdMs = 50);
        NetClient killer = cluster[0].Connect();
        cluster[0].TickNs = 20_000_000;
        cluster[0].OnPump = () =>
        {
            if (cluster[0].Node.Serving.LongScripts.IsBusy) killer.Post("SCRIPT KILL");
        };
        Assert.Matches("^-ERR Script killed by user.*Nothing has run$", cluster.Talk("EVAL while\ttrue\tdo\tend 2 a c"));
        Assert.Equal(0, cluster[0].Node.State.Statistics.Transactions.Retries);
    }

    [Fact]
    public void Fields_that_have_expired_at_the_owner_are_gone_in_the_copy()
    {
        ShardedCluster cluster = PortScene.Start(change: static o => o.EnableDebugCommand = ProtectedAction.Yes);
        Assert.Equal(ShardedCluster.Ok, cluster.Ask(cluster[2], "DEBUG SET-ACTIVE-EXPIRE 0"));
        cluster.Talk("HSET a old 1 new 2; HPEXPIRE a 5 FIELDS 1 old; HSET d old 1; HPEXPIRE d 5 FIELDS 1 old");
        cluster.Net.Run(10);
        const string Read = "return{redis.call('HKEYS',KEYS[1]),redis.call('HSETNX',KEYS[2],'old',3)}";
        Assert.Equal("*1 $3 new", cluster.Talk("EVAL_RO return(redis.call('HKEYS',KEYS[1])) 2 a d"));
        Assert.Equal("*2 *1 $3 new :1 *1 :-1", cluster.Talk($"EVAL {Read} 2 a d; HPTTL d FIELDS 1 old"));
    }

    [Fact]
    public void Copies_results_and_messages_have_limits()
    {
        const string Repeat = "for\ti=1,9\tdo\tredis.call";
        ShardedCluster cluster = PortScene.Start(change: static o => o.ClusterTransactionMaxBytes = 1 << 20);
        cluster.Talk("SETRANGE big:1 600000 x; SETRANGE big:2 600000 x");
        Assert.Matches("^-ERR .* may copy at most 1048576 bytes.*Nothing has run.*add big=big: --cluster-move-keys$",
            cluster.Talk("EVAL return(1) 2 big:1 big:2"));
        Assert.Equal(":600002 :600002", cluster.Talk("EVAL return(redis.call('APPEND',KEYS[1],'y')) 2 big:1 a; STRLEN big:1"));
        string[] greedy =
        [
            $"{Repeat}('SETRANGE',KEYS[2],i*1e6,'x')end", $"{Repeat}('PUBLISH','news',string.rep('x',1e6))end",
            "redis.call('SADD',KEYS[2],1)redis.call('SRANDMEMBER',KEYS[2],-1e9)", "return(string.rep('x',3e6))",
        ];
        Assert.All(greedy, each =>
            Assert.Matches("^-ERR .* at most 2097152 bytes.*Nothing has run", cluster.Talk($"EVAL {Write}{each} 2 a b")));
        Assert.Matches("^-ERR A transaction .* at most 1048576", cluster.Talk($"EVAL {Write}for\ti=1,18e3\tdo\t{Write}end 2 a b"));
        Assert.Equal(":0", cluster.Talk("EXISTS a b"));
    }

    [Fact]
    public void Only_changed_keys_are_stored_and_wake_watchers_caches_blocked_clients_and_indexes()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk("MSET a 1 b 2; XADD g 1 f v; XGROUP CREATE g group 0; FT.CREATE index PREFIX 1 d SCHEMA title TEXT");
        (NetClient watcher, NetClient cache, NetClient worker) = (cluster.Port(1), cluster.Port(2), cluster.Blocked("BLPOP c 0", 2));
        cache.SpeakResp3();
        cluster.Talk(watcher, "WATCH a g");
        cluster.Talk(cache, "CLIENT TRACKING ON; MGET a b");
        const string Script = "redis.call('GET',KEYS[1])redis.call('SETNX',KEYS[1],7)redis.call('INCR',KEYS[2])"
            + "redis.call('RPUSH',KEYS[3],'job')redis.call('HSET',KEYS[4],'title','found')"
            + "redis.call('XREADGROUP','GROUP','group','me','STREAMS',KEYS[5],'>')";
        Assert.Equal("$-1", cluster.Talk($"EVAL {Script} 5 a b c d g"));
        Assert.Equal("*2 $1 c $3 job", cluster.Hear(worker));
        Assert.Equal("+OK +QUEUED *1 $1 1", cluster.Talk(watcher, "MULTI; GET a; EXEC"));
        cluster.Net.Run(100);
        Assert.Equal(">2 $10 invalidate *1 $1 b +PONG", cluster.Talk(cache, "PING"));
        Assert.Matches(@"^\*2 :1 \$1 d \*4 :1 ", cluster.Talk("FT.SEARCH index found NOCONTENT; XPENDING g group"));
        cluster.Talk(watcher, "WATCH b");
        cluster.Talk($"{Transfer} 2 a b 0");
        Assert.Equal("+OK *-1", cluster.Talk(watcher, "MULTI; EXEC"));
    }

    [Theory]
    [InlineData($"{Transfer} 2 a b 1")]
    [InlineData("BITOP OR a a b")]
    public void A_stored_key_keeps_its_frequency_also_on_the_replica(string call)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true,
            change: static o => (o.MaxMemoryPolicy, o.LfuLogFactor, o.LfuDecayMinutes) = (EvictionPolicy.AllKeysLfu, 0, 0));
        cluster.Talk($"MSET a 1 b 1{string.Concat(Enumerable.Repeat("; GET a", 100))}; {call}");
        Assert.Matches(@"^:1\d\d$", cluster.Talk("OBJECT FREQ a"));
        Assert.Matches(@"^\+OK :1\d\d$", cluster.Talk(cluster[5].Connect(), "READONLY; OBJECT FREQ a"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    public void Nothing_of_a_script_is_replicated_before_its_end_whichever_node_runs_it(int node)
    {
        const string Script = $"EVAL {Write}return{{redis.call('WAIT',1,0),redis.call('WAITAOF',ARGV[1],0,0)}} 2 a b";
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        Assert.Equal("*2 :0 *2 :0 :0", cluster.Talk(cluster.Port(node), $"{Script} 0"));
        Assert.Equal("*2 :0 *2 :0 :0", cluster.Talk(cluster.Port(node), $"{Script} 1"));
    }

    [Fact]
    public void A_script_has_the_rights_of_its_caller()
    {
        ShardedCluster cluster = PortScene.Start();
        foreach (NetHost host in cluster.Net.Hosts)
            cluster.Talk(host.Connect(), "ACL SETUSER u on >p ~a ~b &mine +eval +decrby +incrby +publish; CONFIG SET masterauth x");
        NetClient client = cluster.Port(1);
        Assert.Equal("+OK :3", cluster.Talk(client, $"AUTH u p; {Transfer} 2 a b 3"));
        Assert.StartsWith("-NOPERM", cluster.Talk(client, $"{Transfer} 2 a c 3"), StringComparison.Ordinal);
        foreach (string call in (string[])["'GET',KEYS[1]", "'PUBLISH','other',1"])
            Assert.Matches("^-ERR ACL failure in script", cluster.Talk(client, $"EVAL redis.call({call}) 2 a b"));
        Assert.Contains($"id={client.Session.Id} ", cluster.Ask(cluster[1], "ACL LOG 1"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_full_shard_refuses_what_one_server_would_refuse()
    {
        const string Pop = "redis.call('LPOP',KEYS[1])", Allowed = "#!lua\tflags=allow-oom\n";
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk("RPUSH a 1 2 3; SET d 1");
        cluster.Ask(cluster[2], "CONFIG SET maxmemory 1");
        string[] refused = [$"{Transfer} 2 b d 1", $"EVAL #!lua\n{Pop} 2 a b"];
        Assert.All(refused, call => Assert.StartsWith("-OOM", cluster.Talk(call), StringComparison.Ordinal));
        Assert.Equal(":0 :3", cluster.Talk("EXISTS b; LLEN a"));
        Assert.Equal("$-1 :2 :2", cluster.Talk($"EVAL {Pop} 2 a b; LLEN a; EVAL {Allowed}{Source} 2 b d 1"));
        Assert.Equal(":1 :7", cluster.Talk(cluster.Port(2), $"EVAL return(redis.call('DEL',KEYS[1])) 2 d c; {Transfer} 2 b c 7"));
    }

    [Fact]
    public void Functions_and_loaded_scripts_run_on_every_node()
    {
        const string Library = "#!lua name=bank\nredis.register_function('pay', function(KEYS, ARGV) " + Source + " end) "
            + "redis.register_function{function_name='sum', flags={'no-writes'}, "
            + "callback=function(keys) return redis.call('GET', keys[1]) + redis.call('GET', keys[2]) end}";
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        Assert.StartsWith("-NOSCRIPT", cluster.Talk($"EVALSHA {Sha} 2 a b 1"), StringComparison.Ordinal);
        Assert.Equal(":1 :2", cluster.Talk($"{Transfer} 2 a b 1; EVALSHA {Sha} 2 a b 1"));
        cluster.Talk($"SCRIPT LOAD {Source}");
        cluster.Call(cluster.Port(), "FUNCTION", "LOAD", Library);
        for (int node = 0; node < 6; node++)
        {
            Assert.Equal($":{3 + 2 * node} :{4 + 2 * node} :0",
                cluster.Talk(cluster.Port(node), $"EVALSHA {Sha} 2 a b 1; FCALL pay 2 a b 1; FCALL_RO sum 2 a b"));
        }

        Assert.Matches("^-ERR Can not execute a script with write flag.* -ERR Write commands are not.* -ERR Can not run script on cl",
            cluster.Talk($"FCALL_RO pay 2 a b 1; EVALSHA_RO {Sha} 2 a b 1; EVAL #!lua\tflags=no-cluster\nreturn(1) 2 a b"));
        Assert.StartsWith("+OK -NOSCRIPT", cluster.Talk($"SCRIPT FLUSH; EVALSHA {Sha} 2 a b 1"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("EVAL_RO return(1)", false)]
    [InlineData("EVAL #!lua\tflags=no-writes\nreturn(1)", false)]
    [InlineData("EVAL return(1)", true)]
    public void Only_a_script_that_may_write_keeps_readers_from_its_keys(string script, bool isExclusive)
    {
        ShardedCluster cluster = PortScene.Start();
        cluster[2].ReceivesAtMs = cluster.Net.NowMs + 50;
        NetClient caller = cluster.Port().Post($"{script} 2 a c");
        cluster.Net.Run(10);
        Assert.Equal(isExclusive ? "" : "$-1\r\n", cluster[1].Connect().Run("GET c"));
        Assert.Equal(ShardedCluster.Ok, cluster[1].Connect().Run("SET {c}other 1"));
        Assert.Equal(":1", cluster.Hear(caller));
    }

    [Fact]
    public void Info_and_the_log_name_the_scripts_that_copy_most()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk($"MSET acct,\r\n1 5 acct,\r\n2 5; {Transfer} 2 acct,\r\n1 acct,\r\n2 1; {Transfer} 2 acct,\r\n1 acct,\r\n2 1");
        Assert.Matches($"script {Sha} .* copies of them: [1-9][0-9]* bytes .* 'acct%2C%0D%0A'.$",
            Assert.Single(cluster[0].Lines, static line => line.Contains("runs on copies", StringComparison.Ordinal)));
        cluster.Talk(string.Join("; ", Enumerable.Range(0, 100).Select(static i => $"EVAL return({i}) 2 a b")));
        string[] lines = cluster.Ask(cluster[0], "INFO transactions").Split("\r\n");
        string[] listed = Array.FindAll(lines, static line => line.StartsWith("copying_script_", StringComparison.Ordinal));
        Assert.Contains("txn_calls_on_copies:102", lines);
        Assert.Equal(CopyingScripts.MaxScripts, listed.Length);
        Assert.Matches($"^copying_script_{Sha}:calls=2,bytes=[1-9][0-9]*,max_bytes=[1-9][0-9]*,prefix=acct%2C%0D%0A$", listed[0]);
        Assert.Equal(CopyingScripts.MaxScripts, cluster[0].Lines.Count(static line => line.Contains("copies", StringComparison.Ordinal)));
    }

    [Fact]
    public void One_script_renews_a_hundred_locks_and_a_hung_shard_fails_them_all()
    {
        string keys = string.Join(' ', Enumerable.Range(0, 100).Select(static i => $"lock{i}"));
        string renew = $"EVAL for\t_,k\tin\tipairs(KEYS)do\tredis.call('INCR',k)end\treturn(#KEYS) 100 {keys}";
        ShardedCluster cluster = PortScene.Start(change: static o => o.ClusterCallTimeoutMs = 500);
        Assert.Equal(":100", cluster.Talk(renew));
        cluster[2].ReceivesAtMs = cluster.Net.NowMs + 1000;
        Assert.StartsWith("-TRYAGAIN", cluster.Talk(renew), StringComparison.Ordinal);
        cluster.Net.Run(1000);
        Assert.Equal("*100" + string.Concat(Enumerable.Repeat(" $1 1", 100)), cluster.Talk($"MGET {keys}"));
    }
}

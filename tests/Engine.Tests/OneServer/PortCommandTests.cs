using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.OneServer;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

public sealed class PortCommandTests
{
    private static readonly string[] Conversations =
    [
        "SET a 1; SET b 2; SET c 3; GET a; NOSUCH; GET c; GET; PING; INCR b; GET a; GET b; GET c; GET a; LLEN c; GET b; OBJECT ENCODING a",
        "MSET a 1 b 2 c 3 a 4; MGET c a d b a; EXISTS a a b d; TOUCH a c; MSET a 1 b; DEL a b d; UNLINK c a",
        "MSETNX a 1 b 2; MSETNX c 1 b 3; MSETNX c 1 d; MSETEX 2 a 5 b 6 XX EXAT 4000000000; MSETEX 2 a 7 c 8 XX; MSETEX 2 a 7 c 8 NX EX 0; "
            + "MSETEX 3 a 1 b 2; MGET a b c; EXPIRETIME b",
        "RPUSH c 1 2 3 4; SET d x; LMPOP 3 a b c RIGHT COUNT 2; LMPOP 2 a b LEFT; LMPOP 3 a b LEFT; BLPOP a d c 0; BRPOP a c d 0; "
            + "BLPOP a b x; BLPOP a b 0.01; BLMPOP 0 2 a c LEFT; ZADD b 1 x 2 y; BZPOPMAX a b 0; ZMPOP 2 a b MIN",
        "RPUSH a 1 2 3; SET c x; LMOVE a b LEFT RIGHT; RPOPLPUSH a b; LMOVE a c LEFT LEFT; LMOVE d c LEFT LEFT; LMOVE a b UP LEFT; "
            + "BRPOPLPUSH a b 0; BLMOVE a b LEFT LEFT 0.01; LRANGE b 0 -1",
        "SADD a 1 2 3; SET c x; SMOVE a b 1; SMOVE a b 7; SMOVE a c 2; SMOVE d c 2; SUNIONSTORE c a b; SDIFF c a; SINTERSTORE c a b",
        "SET a v EXAT 4000000000; RPUSH b x; RENAMENX a b; RENAME a b; EXPIRETIME b; RENAME a b; COPY b c DB 1; COPY b c DB 9; MGET a b c; "
            + "SELECT 1; GETDEL c; SELECT 0",
        "ZADD a 1 x 2 y; SADD b y; ZUNIONSTORE a 2 a b WEIGHTS 2 3; ZINTER 2 a b WITHSCORES; SORT a ALPHA DESC STORE c; LRANGE c 0 -1",
        "PFADD a 1 2; PFADD b 2 3; PFCOUNT a b; PFMERGE b a; PFCOUNT b; MSET c ab d bb; BITOP XOR f c d; GET f; LCS c d",
        "JSON.MSET a $ [1] b $ [2]; JSON.MSET a $[0] 3 c $.x 4; JSON.MGET b c a $",
        "HSET a f v g w; HEXPIREAT a 4000000000 FIELDS 1 f; RENAME a b; HEXPIRETIME b FIELDS 2 f g; VADD c VALUES 2 1 2 x; RENAME c a; "
            + "VSIM a ELE x; BF.ADD c x; COPY c d; BF.EXISTS d x",
        "CMS.INITBYDIM a 9 2; CMS.INITBYDIM b 9 2; CMS.INCRBY a x 3; CMS.MERGE b 1 a WEIGHTS 2; CMS.QUERY b x; TDIGEST.CREATE c; "
            + "TDIGEST.ADD c 1 5; TDIGEST.MERGE d 1 c; TDIGEST.MAX d",
        "XADD a 1 f v; XADD b 2 f w; XREAD STREAMS b c a 0 0 0; XREAD STREAMS a b c 0 0; XREAD BLOCK 5 STREAMS a b $ $; "
            + "XGROUP CREATE a g 0; XREADGROUP GROUP g x STREAMS a b > >; XGROUP CREATE b g 0; XREADGROUP GROUP g x STREAMS a b > $; "
            + "XREADGROUP GROUP g x BLOCK 0 STREAMS a b > >",
        "RPUSH d x; MULTI; PING; SET a 1; SELECT 1; INCR b; DEL a b; SELECT 0; LPOP a; BLPOP f d 0; MGET a b; PUBLISH x y; EXEC",
        "MULTI; SET a 1; SET b; SET c 1; EXEC; MULTI; SET a 1; WATCH a b; MULTI; INCR a; EXEC; EXEC; MULTI; EXEC; MULTI; DEL a; DISCARD",
        "MULTI; SORT c; PFCOUNT d; EVAL_RO return(1) 1 f; BZPOPMAX a b 0; EXEC; GeoSearchStore a b BYBOX 1 1 M STOREDIST",
        "RPUSH a 2 1; SORT a GET constant GET #; SORT a GET constant STORE c",
        "SET d 1; MULTI; FLUSHDB; MSET a 1 b 2; DBSIZE; SELECT 1; DBSIZE; SELECT 0; EXEC",
        "WATCH a; SET a 1; MULTI; DISCARD; MULTI; GET a; EXEC",
        "MULTI; PING; BLPOP a b x; EXEC; ECHO after; MULTI; PING; EXEC; ECHO after; MULTI; SPUBLISH a x; EXEC; ECHO after",
        "WATCH a b c; SET c 1; MULTI; SET a 1; EXEC; WATCH a c; MULTI; SET b 1; EXEC; WATCH a; UNWATCH; SET a 2; MULTI; GET a; EXEC",
        "WATCH a; SET a 1; MULTI; EXEC x; MULTI; GET a; EXEC; WATCH b; MULTI; INCR b; EXEC; WATCH c; MULTI; EXEC",
        "EVAL return(redis.call('INCR',KEYS[1])) 1 a; EVAL return(1) 0; EVAL x 1 c; EVAL return(1) 3 a",
        "EVAL return(redis.call('MSET',KEYS[1],1,KEYS[2],2)) 2 a b; EVAL_RO return(redis.call('MGET',unpack(KEYS))) 3 c b a; "
            + "EVAL_RO redis.call('DEL',KEYS[1]) 2 a b; EVAL x 2 a b; EVAL return(1) 3 a b; EVALSHA 0 2 a b; FCALL none 2 a b; "
            + "EVAL redis.call('INCR',KEYS[2])redis.call('LLEN',KEYS[1]) 2 a b; GET b",
        "HSET a f v; EVAL redis.setresp(3)return{redis.call('HGETALL',KEYS[1]),redis.call('GET',KEYS[2]),true} 2 a b; "
            + "EVAL return{redis.call('HGETALL',KEYS[1]),false,{double=1.5}} 2 a b",
        "MSET a 1 b 2; EVAL redis.call('MOVE',KEYS[1],1)redis.call('SELECT',1)return(redis.call('INCR',KEYS[1])) 2 a b; MGET a b; "
            + "SELECT 1; EVAL return(redis.call('COPY',KEYS[1],KEYS[2],'DB',0)) 2 a b; GETDEL a; SELECT 0",
        "MSET a 1 b 2; EVAL redis.call('PEXPIRE',KEYS[1],0)redis.call('EXPIREAT',KEYS[2],4e9)return(redis.call('EXISTS',KEYS[1])) 2 a b; "
            + "EXPIRETIME b; EVAL return(redis.call('RESTORE',KEYS[1],0,redis.call('DUMP',KEYS[2]))) 2 a b; GET a",
        "MULTI; SET a 1; EVAL return(redis.call('RENAME',KEYS[1],KEYS[2])) 2 a b; PING; LPOP b; SELECT 1; SET c 1; MOVE c 0; SELECT 0; "
            + "EVAL return(redis.call('INCR',KEYS[1])) 1 c; BLPOP f d 0; EXEC; MGET a b c",
        "MULTI; SADD a x; RENAME a b; RPUSH c 1; LMOVE c d LEFT LEFT; SUNIONSTORE f a b; EXEC; SMEMBERS f; LLEN d",
        "WATCH a; SET a 1; MULTI; EVAL return(1) 2 b c; EXEC; WATCH a; MULTI; EVAL return(1) 2 b c; EXEC",
    ];

    [Fact]
    public void Every_command_has_a_route() => Assert.Equal("",
        string.Join(' ', CommandTable.AllRows().Where(row => CommandRouting.Of(row) == Route.None).Select(row => row.FullName)));

    [Theory]
    [InlineData(0, false, PortOrder.Strict)]
    [InlineData(4, true, PortOrder.Strict)]
    [InlineData(1, false, PortOrder.Relaxed)]
    public void A_primary_or_a_replica_replies_as_a_standalone_server(int node, bool isResp3, PortOrder order)
    {
        ShardedCluster cluster = PortScene.Start(1, isDurable: !isResp3, o => (o.ClusterDatabases, o.PrimaryPortOrder) = (2, order));
        NetHost alone = cluster.Net.Add(7100, o => (o.ClusterEnabled, o.Databases) = (false, 2));
        cluster.Net.Run(100);
        NetClient[] clients = [alone.Connect(), cluster.Port(node)];
        if (isResp3) Array.ForEach(clients, client => client.SpeakResp3());
        foreach (string calls in Conversations.Select(calls => calls + "; DEL a b c d f"))
            Assert.Equal($"{calls}\n{cluster.Talk(clients[0], calls)}", $"{calls}\n{cluster.Talk(clients[1], calls)}");
        cluster.Until(() => cluster.Net.Hosts.Take(6).All(host => host.Node.CrossShard!.IsIdle && host.Node.Serving.Watches.Count == 0));
    }

    [Fact]
    public void What_has_no_way_is_refused_also_if_one_node_has_all_its_slots()
    {
        ShardedCluster cluster = PortScene.Start();
        string[] refused =
        [
            "EVAL redis.call('DEL','b',redis.call('ECHO','b'))redis.call('GET','f') 1 b",
            "EVAL redis.call('DEL','a',redis.call('ECHO','a'))redis.call('GET','d') 1 a",
            "SORT b BY w*", "SORT b GET {b}* STORE f",
        ];
        Assert.All(refused, calls => Assert.Matches("-CROSSSLOT .*hash tag", cluster.Talk(calls)));
        Assert.Equal("-CROSSSLOT Keys in request don't hash to the same slot", cluster.Talk("TS.CREATERULE b f AGGREGATION sum 1"));
        Assert.Matches("^-CROSSSLOT .*cannot use DBSIZE.*Call it by itself. The", cluster.Talk("EVAL return(redis.call('DBSIZE')) 1 b"));
        Assert.Matches("^-CROSSSLOT .*cannot use KEYS.*within the key group", cluster.Talk("EVAL return(redis.call('KEYS','*')) 1 b"));
        Assert.Contains("-CROSSSLOT DBSIZE", cluster.Talk("MULTI; SET b 1; DBSIZE; SET f 1; EXEC"), StringComparison.Ordinal);
        Assert.Equal(":0 $-1 *0", cluster.Talk("EXISTS b f; EVAL return(redis.call('GET','{a}x')) 1 a; SORT a BY {a}* GET #"));
        Assert.Matches("^-ERR This instance has cluster support disabled.* -ERR SYNC concerns", cluster.Talk("CLUSTER SLOTS; SYNC"));
        Assert.Contains("EXECABORT", cluster.Talk("MULTI; RESTORE-RESULT a 0 x; GET b; EXEC"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR RESTORE-RESULT is only", cluster.Ask(cluster[0], "RESTORE-RESULT b 0 x"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_computed_value_has_the_events_of_its_command_and_reaches_the_replica()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true);
        cluster.Talk("RPUSH b x; SET a y; EXPIREAT b 4000000000");
        NetClient subscriber = cluster[2].Connect();
        cluster.Talk(subscriber, "CONFIG SET notify-keyspace-events KAc; SUBSCRIBE __keyspace@0__:a");
        Assert.Equal("+OK", cluster.Talk("RENAME b a"));
        Assert.Matches("rename_to .* type_changed .*pong", cluster.Talk(subscriber, "PING"));
        Assert.Equal("+OK :1 :4000000000", cluster.Talk(cluster[5].Connect(), "READONLY; LLEN a; EXPIRETIME a"));
        Assert.Equal("+OK :0", cluster.Talk(cluster[3].Connect(), "READONLY; EXISTS b"));
    }

    [Fact]
    public void Only_the_sources_of_a_computed_value_count_for_its_limit()
    {
        ShardedCluster cluster = PortScene.Start(change: o => o.ClusterTransactionMaxBytes = 1 << 20);
        Assert.Matches("^:2000001 -ERR RENAME would move more .* :1$", cluster.Talk("SETRANGE a 2000000 x; RENAME a b; EXISTS a b"));
        Assert.Equal("+OK +OK +OK :1", cluster.Talk("RENAME a {a}x; SET b v; RENAME b {a}x; STRLEN {a}x"));
    }

    [Fact]
    public void A_call_whose_parts_would_be_too_large_or_too_many_is_refused()
    {
        ShardedCluster cluster = PortScene.Start(change: o => o.PrimaryPortOrder = PortOrder.Relaxed);
        string keys = string.Join(' ', Enumerable.Range(0, 10_001));
        Assert.StartsWith("-ERR JSON.MGET would move", cluster.Talk($"JSON.MGET {keys} {new string('p', 9000)}"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR BLPOP can wait for at most", cluster.Talk($"BLPOP {keys} 0"), StringComparison.Ordinal);
    }

    [Fact]
    public void Commands_keep_their_ways_under_other_names()
    {
        string[] names = ["multi", "watch", "mset", "get", "type", "dump"];
        ShardedCluster cluster = PortScene.Start(change: o => o.RenamedCommands.AddRange(names.Select(name => (name, "my" + name))));
        Assert.Equal("+OK +OK $1 1 $1 2 +OK +QUEUED *1 :2 +OK",
            cluster.Talk("MYMSET b 1 c 2; RENAME b a; MYGET a; MYGET c; MYMULTI; INCR a; EXEC; MYWATCH a"));
    }

    [Fact]
    public void A_script_that_has_run_on_one_shard_is_known_on_all()
    {
        const string Sha = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";
        ShardedCluster cluster = PortScene.Start();
        Assert.Equal(":1\r\n", cluster.Call(cluster.Port(), "EVAL", "return 1", "1", "a"));
        Assert.Equal(":1 :1 :1", cluster.Talk($"EVALSHA {Sha} 1 c; EVALSHA {Sha} 1 c; EVALSHA {Sha} 1 b"));
    }

    [Fact]
    public void A_user_needs_the_rights_for_its_command_and_not_for_what_that_stands_for()
    {
        ShardedCluster cluster = PortScene.Start();
        foreach (NetHost host in cluster.Net.Hosts)
            cluster.Talk(host.Connect(), "ACL SETUSER u on >p ~a ~b +set +mget +rename +blpop; CONFIG SET requirepass x masterauth x");
        NetClient client = cluster.Port(1);
        Assert.Matches("^(-NOAUTH [^-]*){4}$", cluster.Talk(client, "GET a; MGET a b; BLPOP a b 0; WAIT 0 0"));
        Assert.Equal("+OK +OK +OK *2 $-1 $1 v", cluster.Talk(client, "AUTH u p; SET a v; RENAME a b; MGET a b"));
        Assert.Matches("^.OK (-NOPERM [^-]*){4}$", cluster.Talk(client, "SET a v; GET a; RENAME a d; MGET a c; BLPOP c d 0"));
    }

    [Fact]
    public void Replies_that_are_off_or_long_or_precede_a_protocol_error_keep_their_order()
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient client = cluster.Port();
        client.Post("CLIENT REPLY SKIP; INCR a; INCR a; CLIENT REPLY OFF; MSET a 5 c 6; INCR c; CLIENT REPLY ON");
        Assert.True(client.IsBeingAnswered);
        Assert.Equal(":2 +OK", cluster.Hear(client, 2));
        Assert.Equal($":900001 $900001 {new string('\0', 900000)}x $1 7", cluster.Talk(client, "SETRANGE d 900000 x; GET d; GET c"));
        client.Send([.. "GET a\r\n*x\r\n"u8]);
        Assert.StartsWith("$1 5 -ERR Protocol error", cluster.Hear(client, 2), StringComparison.Ordinal);
    }
}

using Hexad.Engine.Tests.Cluster;
using Hexad.Scripting;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>Calls without keys in MULTI have the effect that their position gives them, or nothing runs.</summary>
public sealed class ExecOrderTests
{
    private const string Setup = "FLUSHALL; SCRIPT FLUSH; CONFIG SET slowlog-max-len 9; MSET a 1 c 1; "
        + "ACL SETUSER reader reset on nopass ~* +@read +@transaction; ACL SETUSER u reset on nopass ~* &* +@all; AUTH u x";

    private static readonly string Id = ScriptId.Of("return(7)"u8).ToString();

    private readonly ShardedCluster _cluster = PortScene.Start(replicas: 1);

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_transaction_replies_as_on_a_standalone_server(int node)
    {
        string[] transactions =
        [
            $"SET a 1; SCRIPT LOAD return(7); EVALSHA {Id} 1 a; EVALSHA {Id} 0",
            $"SET a 1; SCRIPT LOAD return(7); EVALSHA {Id} 2 a c",
            $"SCRIPT EXISTS {Id}; SCRIPT LOAD return(7); EVALSHA {Id} 0; SCRIPT EXISTS {Id}; SCRIPT FLUSH",
            $"EVAL return(7) 1 a; SCRIPT FLUSH; EVALSHA {Id} 1 a",
            "CONFIG GET slowlog-max-len; CONFIG SET slowlog-max-len 5; GET a; CONFIG GET slowlog-max-len; CONFIG SET slowlog-max-len 6",
            "SET a 2; CONFIG SET slowlog-max-len 5; SET c 2", "ACL USERS; ACL DELUSER reader; ACL USERS",
            "AUTH reader x; GET a; GET c", "AUTH default x; DEL a c", "AUTH nobody x; DEL a", "DEL a; AUTH reader x",
            "GET a; ACL SETUSER u >more; GET c", "CLIENT SETNAME n; GET a; CLIENT GETNAME", "FT._LIST; DEL a",
            "TS.MGET FILTER x=y; PING", "DEL a; TS.MGET FILTER x=y",
        ];
        NetHost alone = _cluster.Net.Add(7100, static options => options.ClusterEnabled = false);
        _cluster.Net.Run(100);
        Assert.All(transactions, calls => Assert.Equal(Exec(alone.Connect(), calls), Exec(_cluster.Port(node), calls)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_transaction_that_would_run_in_another_order_is_refused_whole(int node)
    {
        string[] transactions =
        [
            "TS.MRANGE - + FILTER x=y; DEL a", "FT.SEARCH i *; FLUSHALL", "DEL a; FT.SEARCH i *; EVAL return(1) 0",
            "DEL a; FT.DROPINDEX i DD; HSET d t x", "AUTH reader x; DEL a", "HELLO 2 AUTH reader x; FLUSHALL",
            "AUTH reader x; EVAL redis.call('DEL','a') 1 a", "GET c; ACL SETUSER u -del; DEL a", "DEL a; HELLO 3; GET d",
            "DEL a; CLIENT TRACKING ON; GET c", "DEL a; CLIENT NO-TOUCH ON; GET c", "DEL a; CLIENT SETNAME n; CLIENT LIST",
            "GET c; CONFIG SET notify-keyspace-events KA; DEL a", "DEL a; SUBSCRIBE x; PUBSUB NUMSUB x",
        ];
        Assert.All(transactions, calls =>
        {
            Assert.Contains("-EXECABORT", Exec(_cluster.Port(node), calls));
            Assert.Equal(":2", _cluster.Talk("EXISTS a c"));
        });
    }

    [Fact]
    public void Settings_of_the_connection_apply_to_the_calls_behind_them_unless_nothing_runs()
    {
        Assert.EndsWith(" _ *2 $1 1 _", Exec(_cluster.Port(), "HELLO 3; GET d; MGET c d"));
        _cluster.Net.Run(3000);
        Assert.Matches(" :[2-4]$", _cluster.Talk("MULTI; CLIENT NO-TOUCH ON; GET c; EXEC; OBJECT IDLETIME c"));
        Assert.EndsWith("*-1 $-1", _cluster.Talk("WATCH a; DEL a; MULTI; HELLO 3; GET c; EXEC; GET a"));
    }

    private string Exec(NetClient client, string calls)
    {
        _cluster.Talk(client, Setup);
        return _cluster.Talk(client, $"MULTI; {calls}; EXEC");
    }
}

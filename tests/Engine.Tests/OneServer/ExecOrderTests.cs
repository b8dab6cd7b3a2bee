using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Hexad.Scripting;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>Calls without keys in MULTI have the effect that their position gives them, or nothing runs.</summary>
public sealed partial class ExecOrderTests
{
    private const string Setup = "FLUSHALL; SCRIPT FLUSH; CONFIG SET slowlog-max-len 9; MSET a 1 c 1; "
        + "ACL DELUSER new; ACL SETUSER lua reset on >x ~* +@read +@transaction +@scripting; "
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
        AssertAsStandalone(node, transactions);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void Each_call_has_the_protocol_of_its_position(int node) => AssertAsStandalone(node,
    [
        "SET a 2; HELLO 3; SET c 2", "GET d; HELLO 3; GET d; HELLO 2; GET d", "MGET a d; HELLO 3; MGET c d",
        "ZADD y 1 m; HELLO 3; ZUNION 2 y z WITHSCORES; HELLO 2; ZUNION 2 y z WITHSCORES", "SUNION y z; HELLO 3; SUNION y z",
        "EVAL return 1 a; HELLO 3; EVAL return 1 c", "EVAL return 2 a c; HELLO 3; EVAL return 2 a c",
        "HELLO 3 SETNAME n AUTH lua x; GET d", "HELLO 3 AUTH lua wrong; GET d; DEL a", "HELLO 3 SETNAME; GET d",
    ]);

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void Each_call_has_the_rights_of_its_position(int node) => AssertAsStandalone(node,
    [
        "AUTH reader x; DEL a", "HELLO 2 AUTH reader x; FLUSHALL", "AUTH lua wrong; DEL a", "AUTH lua x; AUTH u x; DEL a",
        "AUTH lua x; EVAL return(redis.call('GET','a')) 1 a", "AUTH lua x; EVAL redis.call('DEL','a') 1 a",
        "SET a 2; AUTH lua x; EVAL redis.call('DEL','a') 1 a", "MSET a 2 c 2; AUTH lua x; EVAL redis.call('DEL','a') 2 a c",
        "PUBLISH x y; AUTH lua x; EVAL return(1) 1 a", "GET a; AUTH lua x; EVAL return(redis.acl_check_cmd('PING')) 0",
        "EVAL return(1) 1 a; AUTH default x; EVAL return(1) 1 c", "ACL DELUSER lua; AUTH lua x; DEL a",
        "GET c; ACL SETUSER u -del; DEL a; GET a", "GET c; ACL SETUSER u resetpass; EVAL return(1) 1 a",
        "ACL SETUSER new on >x ~* +eval; AUTH new x; DEL c; EVAL redis.call('DEL','a') 1 a",
    ]);

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_call_overtakes_one_that_does_not_concern_it(int node) => AssertAsStandalone(node,
    [
        "DEL a; CLIENT NO-TOUCH ON; GET c", "GET a; CLIENT NO-TOUCH ON; DEL c", "CLIENT TRACKING ON OPTIN; GET a",
        "CLIENT IMPORT-SOURCE OFF; GET a", "GET a; CONFIG SET hash-max-listpack-entries 7; SET c 2",
        "GET a; CONFIG SET set-max-intset-entries 512; SADD d 1", "FT._LIST; FUNCTION FLUSH", "FT.CURSOR GC i; DEL a",
        "UNSUBSCRIBE; PUBSUB CHANNELS", "SUBSCRIBE x; PUBSUB NUMSUB y; PUBSUB NUMPAT; UNSUBSCRIBE x",
    ]);

    [Fact]
    public void Logins_and_changes_of_users_run_in_their_order() => AssertAsStandalone(0,
    [
        "EVAL redis.call('DEL','c') 1 c; AUTH lua x; EVAL redis.call('DEL','a') 1 a",
        "EVAL redis.call('DEL','c') 2 a c; AUTH lua x; EVAL redis.call('DEL','a') 2 a c",
        "EVAL redis.call('DEL','c') 1 c; ACL SETUSER u -del; EVAL redis.call('DEL','a') 1 a",
        "ACL SETUSER u -del (+del ~c); EVAL redis.call('DEL','c') 1 c; ACL SETUSER u clearselectors; GET a",
        "ACL SETUSER u -incr; SET c 2; ACL SETUSER u +incr; EVAL redis.call('INCR','a') 1 a",
        "AUTH lua x; EVAL redis.call('DEL','a') 1 a; AUTH u x; ACL SETUSER lua +del; DEL c",
        "ACL SETUSER lua +acl; AUTH lua x; GET a; ACL SETUSER lua resetpass >y; PUBLISH x y",
        "PUBLISH x y; SET a 2; ACL SETUSER u -publish", "ACL SETUSER u -@all; AUTH default x; SET a 2; DBSIZE",
        "ACL SETUSER u -multi; SET a 2", "DEL c; AUTH default x; ACL DELUSER u; SET a 2", "RENAME a c; AUTH reader x; GET c",
        "CONFIG SET requirepass z masterauth z nosuch 1; AUTH z; DEL a", "ACL WHOAMI; AUTH default x; ACL WHOAMI; DEL a; ACL WHOAMI",
        "SUBSCRIBE x; UNSUBSCRIBE; AUTH reader x; GET a", "PUBLISH x y; AUTH lua x; GET c; EVAL redis.call('DEL','a') 1 a",
        "DEL c; ACL SETUSER new on >x ~* +get +acl; AUTH new x; DEL a; GET a; ACL WHOAMI", "DEL c; ACL DELUSER lua; AUTH lua x; DEL a",
        "DEL c; ACL SETUSER u -del nosuch; DEL a", "DEL c; PUBLISH x y; ACL SETUSER u -publish; PUBLISH x y; DEL a",
        "DEL c; CONFIG SET requirepass z masterauth z nosuch 1; AUTH z; DEL a; ACL WHOAMI",
        "DEL c; ACL SETUSER u -del; EVAL redis.call('DEL','a') 2 a c", "DEL c; ACL SETUSER lua +del; AUTH lua x; AUTH u x; GET a; DBSIZE",
        "DEL c; CONFIG SET requirepass z masterauth z; AUTH z; DEL a; ACL SETUSER default nopass",
    ]);

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void Calls_for_the_node_see_no_later_call(int node) => AssertAsStandalone(node,
    [
        $"GET c; SCRIPT EXISTS {Id}; EVAL return(7) 1 a; SCRIPT EXISTS {Id}", $"EVAL return(7) 2 a c; SCRIPT EXISTS {Id}; EVAL return 1 a",
        "FT.CREATE i SCHEMA t TAG; FT._LIST; FLUSHALL; FT._LIST", "CLIENT GETNAME; CLIENT SETNAME n; GET a",
        "CONFIG SET hash-max-listpack-entries 0; GET a; HSET d t x; OBJECT ENCODING d",
        $"GET c; EVAL return(7) 0; SCRIPT EXISTS {Id}; EVAL return 1 a",
    ]);

    [Theory]
    [InlineData("CLIENT TRACKING ON")]
    [InlineData("CLIENT TRACKING ON OPTIN; CLIENT CACHING YES")]
    public void Tracking_begins_at_its_position(string calls)
    {
        NetClient client = _cluster.Port();
        Exec(client, $"HELLO 3; GET a; {calls}; GET c");
        _cluster.Talk("MSET a 2 c 2");
        _cluster.Net.Run(100);
        Assert.Equal(">2 $10 invalidate *1 $1 c +PONG", _cluster.Talk(client, "PING"));
    }

    [Fact]
    public void A_transaction_with_scripts_may_change_its_user()
    {
        AssertAsStandalone(0,
        [
            "EVAL redis.call('DEL','c') 1 c; AUTH lua x; EVAL return(1) 1 a", "DEL c; AUTH lua x; EVAL redis.call('DEL','a') 1 a",
            "EVAL redis.call('DEL','c') 1 c; ACL SETUSER u -del; GET a", "DEL c; ACL SETUSER u -del; DEL a; GET a",
        ]);
    }

    [Fact]
    public void Only_the_calls_before_NO_TOUCH_touch_their_keys()
    {
        _cluster.Talk("MSET a 1 c 1");
        _cluster.Net.Run(4000);
        Assert.Matches(" :[01] :[3-5]$",
            _cluster.Talk("MULTI; GET a; CLIENT NO-TOUCH ON; GET c; EXEC; OBJECT IDLETIME a; OBJECT IDLETIME c"));
    }

    [Fact]
    public void After_WATCH_a_user_changes_only_if_no_key_has()
    {
        const string Calls = "MULTI; ACL SETUSER new on >x ~* +get; AUTH new x; DEL a; GET a; EXEC";
        Assert.EndsWith("*-1 :0", _cluster.Talk($"WATCH a; SET a 1; {Calls}; ACL DELUSER new"));
        Assert.Matches(@"\*4 \+OK \+OK -NOPERM .* \$1 1$", _cluster.Talk(_cluster.Port(), $"WATCH a; {Calls}"));
    }

    [Theory]
    [InlineData("ACL SETUSER u -del")]
    [InlineData("ACL SETUSER new on >x ~* +@all; AUTH new x")]
    [InlineData("CONFIG SET hash-max-listpack-entries 0")]
    public void A_change_among_calls_with_keys_does_not_run_if_they_do_not(string change)
    {
        const string State = "ACL WHOAMI; ACL LIST; CONFIG GET hash-max-listpack-entries; EXISTS d";
        NetClient client = _cluster.Port();
        _cluster.Talk(client, Setup);
        string before = _cluster.Talk(client, State);
        Assert.Contains("-EXECABORT", _cluster.Talk(client, $"MULTI; GET a; {change}; HSET d t x; RESTORE-ASKING c 0 x; EXEC"));
        Assert.Equal(before, _cluster.Talk(client, State));

        // The watched key expires while the transaction waits.
        _cluster.Talk(client, $"PEXPIRE c 300; WATCH c; MULTI; {change}; HSET d t x; SET c 2");
        _cluster.Talk("CLIENT PAUSE 600 WRITE");
        client.Post("EXEC");
        _cluster.Net.Run(1500);
        Assert.Equal("*-1\r\n", client.ReadAll());
        Assert.Equal(before, _cluster.Talk(client, State));
    }

    [Fact]
    public void WAIT_counts_replicas_after_a_write_to_a_watched_key() =>
        Assert.Matches(@"\+OK :[01]$", _cluster.Talk("WATCH a; MULTI; SET a 1; WAIT 0 0; EXEC"));

    [Fact]
    public void A_client_is_closed_if_its_user_is_deleted_while_its_transaction_waits()
    {
        NetClient client = _cluster.Port();
        _cluster.Talk(client, Setup + "; ACL SETUSER lua +set");
        _cluster.Talk(_cluster[2].Connect(), "CLIENT PAUSE 500 WRITE");
        client.Post("MULTI; AUTH lua x; EVAL return 1 a; SET c 2; AUTH u x; EXEC");
        _cluster.Net.Run(50);
        _cluster.Talk("ACL DELUSER u");
        _cluster.Net.Run(1000);
        Assert.True(client.IsClosed);
        Assert.Equal("$1 1", _cluster.Talk("GET c"));
    }

    [Fact]
    public void A_login_closes_a_client_that_has_subscribed_to_a_forbidden_channel()
    {
        NetClient client = _cluster.Port();
        Exec(client, "SUBSCRIBE x; AUTH reader x; GET a");
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void On_a_replica_an_index_changes_between_calls_with_keys() =>
        AssertAsStandalone(3, ["FT.CREATE i SCHEMA t TAG; GET a; FT.ALIASADD j i; FT.DROPINDEX i; DEL c"]);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cursor_is_read_before_calls_with_keys_only_on_its_node(bool isOnPort)
    {
        _cluster.Talk("FT.CREATE i SCHEMA t TAG; HSET b t x; HSET c t x");
        string id = _cluster.Talk(_cluster.Port(0), "FT.AGGREGATE i * LOAD 1 t WITHCURSOR COUNT 1").Split(':')[^1];
        Assert.Contains("-EXECABORT", ReadAndDelete(1, "c"));
        Assert.EndsWith("x :0 :1", ReadAndDelete(0, "b"));

        string ReadAndDelete(int node, string key) =>
            _cluster.Talk(isOnPort ? _cluster.Port(node) : _cluster[node].Connect(), $"MULTI; FT.CURSOR READ i {id}; DEL {key}; EXEC");
    }

    [Fact]
    public void A_refused_transaction_keeps_the_user_and_logs_a_wrong_password()
    {
        NetClient client = _cluster.Port();
        Assert.Contains("-EXECABORT", Exec(client, "AUTH lua wrong; RESTORE-ASKING c 0 x; AUTH lua x; EVAL return 1 a"));
        Assert.Matches(@"^\$1 u .* auth .* lua ", _cluster.Talk(client, "ACL WHOAMI; ACL LOG"));
        Assert.EndsWith("*-1 $1 u", _cluster.Talk(client, "WATCH a; DEL a; MULTI; AUTH lua x; EVAL return 1 a; EXEC; ACL WHOAMI"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_transaction_that_would_run_in_another_order_is_refused_whole(int node)
    {
        string[] transactions =
        [
            "TS.MRANGE - + FILTER x=y; DEL a", "FT.SEARCH i *; FLUSHALL", "DEL a; FT.SEARCH i *; EVAL return(1) 0",
            "DEL a; FT.DROPINDEX i DD; HSET d t x", "DEL a; SUBSCRIBE x; PUBSUB NUMSUB x",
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
        Assert.Contains(" name=n ", Exec(_cluster.Port(), "CLIENT SETNAME n; CLIENT LIST"));
        Assert.Contains(" lib-name=n ", Exec(_cluster.Port(), "DEL a; CLIENT SETINFO lib-name n; CLIENT LIST"));
    }

    // The reply to HELLO has the id of the client.
    [GeneratedRegex(@" id :\d+")]
    private static partial Regex ClientId();

    private void AssertAsStandalone(int node, string[] transactions)
    {
        NetHost alone = _cluster.Net.Add(7100, static options => options.ClusterEnabled = false);
        _cluster.Net.Run(100);
        Assert.All(transactions, calls => Assert.Equal(
            ClientId().Replace(Exec(alone.Connect(), calls), "") + _cluster.Talk(alone.Connect(), "MGET a c"),
            ClientId().Replace(Exec(_cluster.Port(node), calls), "") + _cluster.Talk("MGET a c")));
    }

    private string Exec(NetClient client, string calls)
    {
        _cluster.Talk(client, Setup);
        return _cluster.Talk(client, $"MULTI; {calls}; EXEC");
    }
}

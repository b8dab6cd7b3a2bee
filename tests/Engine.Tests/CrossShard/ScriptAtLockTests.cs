using System;
using System.Linq;
using Hexad.CrossShard;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Groups;
using Hexad.Engine.Tests.OneServer;
using Hexad.TransactionRules;
using Xunit;
using static Hexad.Engine.Tests.CrossShard.TransactionScene;

namespace Hexad.Engine.Tests.CrossShard;

/// <summary>Calls that can reach keys which they do not name, on a shard with locks. n9394 has the slot of {c} by chance.</summary>
public sealed class ScriptAtLockTests
{
    private const string Increment = "EVAL return(redis.call('incr',KEYS[1])) 1";

    private readonly TransactionScene _scene = new(
        hasPort: true, stepTimeoutMs: null, change: static options => options.ClusterNodeTimeoutMs = 60_000);

    [Fact]
    public void A_stuck_lock_holds_no_call_on_a_key_that_only_shares_its_slot()
    {
        Hang("INCR {c}");
        foreach (NetClient client in Clients())
        {
            Assert.Equal(":1 :1", Talk(client, $"{Increment} n9394; DEL n9394"));
            Assert.Equal("+OK +QUEUED +QUEUED *2 :1 :1", Talk(client, $"MULTI; {Increment} n9394; DEL n9394; EXEC"));
            Assert.Equal("*0 :5 :1", Talk(client, "SORT n9394 BY {n9394}*; TS.ADD n9394 5 1; DEL n9394"));
            Assert.Equal(":1 :0", Talk(client, "EVAL return(1) 0; EVAL return(redis.call('exists',KEYS[1])) 1 {c}other"));
        }

        Assert.Equal(":0", _scene.Cluster.Talk(_scene.Cluster.Port(1), "EVAL return(redis.call('publish','news',1)) 0"));
        Assert.Equal(":1", Talk(_scene.Cluster.Port(1), "EVAL return(redis.call('incr',KEYS[1])) 2 n9394 a"));
    }

    [Theory]
    [InlineData("redis.call('incr','{c}')")]
    [InlineData("redis.pcall('incr','{c}')")]
    [InlineData("select(2,xpcall(function()return(redis.call('incr','{c}'))end,function()redis.call('incr','{c}')end))")]
    [InlineData("select(2,coroutine.resume(coroutine.create(function()return(redis.call('incr','{c}'))end)))")]
    public void A_script_without_an_effect_waits_at_the_key_that_it_meets_and_starts_again(string call)
    {
        Hang("INCR {c}");
        NetClient[] clients = [.. Clients().Select(client => client.Post($"EVAL redis.call('time')return({call}) 1 n9394; ECHO next"))];
        AssertWaitUntilCommit(clients);
        Assert.Equal([":2 $4 next", ":3 $4 next", ":4 $4 next"], clients.Select(client => _scene.Cluster.Hear(client, 2)).Order());
        string counts = _scene.Ask(1, "INFO commandstats");
        Assert.Matches("cmdstat_eval:calls=3,.*rejected_calls=0,failed_calls=0", counts);
        Assert.Contains("cmdstat_time:calls=6,", counts, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("EVAL redis.call('incr',KEYS[1])return(redis.call('incr','{c}')) 1 {c}other", ":2")]
    [InlineData("EVAL redis.call('incr',KEYS[1])return(redis.call('incr','{c}')) 1 c", ":2")]
    [InlineData("EVAL redis.call('incr',KEYS[1])return(redis.call('incr',ARGV[1])) 1 n9394 {c}", ":2")]
    [InlineData("EVAL redis.call('publish','news',1)return(redis.call('incr','{c}')) 1 {c}other", ":2")]
    [InlineData("EVAL redis.call('incr','{g}')return(redis.call('incr','{c}')) 0", ":2")]
    [InlineData("FCALL both 1 {c}other", ":2")]
    [InlineData("SORT {c}other BY {c}*", "*0")]
    public void No_call_has_an_effect_while_a_key_of_its_hash_tag_is_locked(string call, string reply)
    {
        _scene[1].Connect().Call("FUNCTION", "LOAD", "#!lua name=library\n"
            + "redis.register_function('both', function(keys) redis.call('incr', keys[1]) return redis.call('incr', '{c}') end)");
        NetClient subscriber = _scene[1].Connect();
        subscriber.Run("SUBSCRIBE news");
        Hang("INCR {c}");
        NetClient client = _scene[1].Connect().Post(call);
        _scene.Net.Run(100);
        Assert.Equal(":0\r\n", _scene.Ask(1, "DBSIZE"));
        AssertWaitUntilCommit(client, subscriber);
        Assert.Equal(reply, _scene.Cluster.Hear(client));
    }

    [Theory]
    [InlineData("redis.call('del', '{c}')")]
    [InlineData("redis.call('del', KEYS[1], '{c}')")]
    [InlineData("redis.call('del', KEYS[1], unpack({'{c}'}))")]
    [InlineData("redis.call(unpack({'del', '{c}'}))")]
    [InlineData("redis.call('rename', '{c}', KEYS[1])")]
    [InlineData("redis.call('zunionstore', KEYS[1], 1, '{c}')")]
    [InlineData("redis.call('flushall')")]
    [InlineData("KEYS[1] = '{c}' redis.call('del', KEYS[1])")]
    [InlineData("table.insert(KEYS, '{c}') redis.call('del', KEYS[2])")]
    [InlineData("local KEYS = {'{c}'} redis.call('del', KEYS[1])")]
    [InlineData("local key = KEYS[1] for i = 1, 2 do redis.call('del', key) key = '{c}' end")]
    [InlineData("local key = KEYS[1] pcall(function() key = '{c}' end) redis.call('del', key)")]
    [InlineData("local call = redis.call call('del', '{c}')")]
    [InlineData("local name = 'call' redis[name]('del', '{c}')")]
    [InlineData("if {server.call('del', '{c}')} then end")]
    [InlineData("_G.redis.call('del', '{c}')")]
    [InlineData("loadstring([[redis.call('del', '{c}')]])()")]
    public void A_script_that_may_reach_any_key_of_its_slot_runs_whole(string rest)
    {
        string sha = Load($"redis.call('incr', KEYS[1]) {rest} return 7");
        Hang("ZADD {c} 1 member");
        NetClient client = _scene[1].Connect().Post($"EVALSHA {sha} 1 n9394");
        _scene.Net.Run(100);
        Assert.Equal(":0\r\n", _scene.Ask(1, "DBSIZE"));
        AssertWaitUntilCommit(client);
        Assert.Equal(":7", _scene.Cluster.Hear(client));
    }

    [Fact]
    public void A_transaction_whose_script_may_reach_any_key_of_its_slot_runs_whole()
    {
        Hang("INCR {c}");
        NetClient[] clients = Clients();
        foreach (NetClient client in clients) Talk(client, "MULTI; INCR n9394; EVAL return(redis.call('incr','{'..'c}')) 1 n9394");
        AssertWaitUntilCommit([.. clients.Select(static client => client.Post("EXEC"))]);
        Assert.Equal(["*2 :1 :2", "*2 :2 :3", "*2 :3 :4"], clients.Select(client => _scene.Cluster.Hear(client)).Order());
    }

    [Theory]
    [InlineData("return redis.call('INCR', KEYS[1])")]
    [InlineData("#!lua\nlocal key = KEYS[1] redis.call('set', key, ARGV[1]) return redis.call('expire', key, tonumber(ARGV[1]))")]
    [InlineData("for i = 1, #KEYS do redis.pcall('rpush', KEYS[i], unpack(ARGV)) end return redis.call('del', KEYS[1])")]
    public void A_script_that_uses_only_declared_keys_passes_a_stuck_lock(string source)
    {
        string sha = Load(source);
        Hang(() => _scene.Cluster.Port().Post("MSET b 1 c 1"));
        foreach (NetClient client in Clients())
        {
            Assert.Equal(":1", Talk(client, $"EVALSHA {sha} 1 n9394 100"));
            Talk(client, "DEL n9394");
        }
    }

    [Theory]
    [InlineData("EVAL return(redis.call('incr',KEYS[1]..'')) 1 n9394", "n9394")]
    [InlineData("EVAL return(redis.call('incr',ARGV[1])) 0 n9394", "n9394")]
    [InlineData("EVAL redis.call('incr','{c}1')return(redis.call('incr','{c}2')) 0", "{c}2")]
    [InlineData("FCALL plain 1 n9394", "n9394")]
    [InlineData("FCALL helped 1 n9394", "n9394")]
    public void On_the_port_a_script_that_writes_other_keys_passes_a_stuck_lock(string call, string key)
    {
        _scene.Cluster.Call(_scene.Cluster.Port(), "FUNCTION", "LOAD", "#!lua name=library\nlocal name = 'incr' "
            + "local function add(key) return redis.call(name, key) end "
            + "redis.register_function('plain', function(keys) return redis.call('incr', keys[1]) end) "
            + "redis.register_function('helped', function(keys) return add(keys[1]) end)");
        Hang("INCR {c}");
        foreach (NetClient client in Clients()[1..]) Assert.Equal(":1 :2 $1 2", Talk(client, $"{call}; {call}; GETDEL {key}"));
    }

    [Theory]
    [InlineData("redis.call('incr','{c}')")]
    [InlineData("#redis.call('hscan','{c}other',0)")]
    public void On_the_port_a_script_that_needs_the_stuck_key_or_a_cursor_waits_and_runs_whole(string call)
    {
        Hang("INCR {c}");
        NetClient client = _scene.Cluster.Port(2).Post($"EVAL redis.call('incr',KEYS[1])return({call}) 1 n9394");
        AssertWaitUntilCommit(client);
        Assert.Equal(":2 $1 1", _scene.Cluster.Hear(client.Post("GET n9394"), 2));
    }

    [Theory]
    [InlineData("1 n9394", "redis.call('get', '{c}')")]
    [InlineData("1 {c}other", "redis.call('incr', keys[1] .. '')")]
    [InlineData("0", "redis.call('get', '{c}')")]
    public void A_function_that_uses_variables_of_its_library_waits_and_runs_once(string keys, string call)
    {
        LoadCounter(call);
        Hang("INCR {c}");
        NetClient client = _scene[1].Connect().Post($"FCALL count {keys}");
        AssertWaitUntilCommit(client);
        Assert.Equal(":1", _scene.Cluster.Hear(client));
    }

    [Fact]
    public void A_function_that_uses_variables_of_its_library_does_not_start_again_for_another_slot()
    {
        LoadCounter("redis.call('get', '{c}')");
        Hang("INCR {c}");
        Begins("-TRYAGAIN Script attempted", _scene[1].Connect().Call("FCALL", "count", "1", "{g}"));
    }

    [Fact]
    public void A_script_within_multi_waits_before_the_transaction_begins()
    {
        Hang("INCR {c}");
        NetClient client = _scene[1].Connect();
        Talk(client, "MULTI; INCR {c}other; EVAL return(redis.call('incr','{c}')) 1 {c}other");
        AssertWaitUntilCommit(client.Post("EXEC"));
        Assert.Equal("*2 :1 :2", _scene.Cluster.Hear(client));
    }

    [Theory]
    [InlineData("rq:job", ":1")]
    [InlineData("n2069", ":0")]
    public void The_script_of_a_group_waits_for_its_slot(string locked, string reply)
    {
        _scene.Cluster.Change($"ADD {GroupScene.Rq}");
        Hang(() => _scene.Cluster.Port().Post($"MSET b 1 {locked} 1"));
        NetClient client = _scene.Cluster.Port(2).Post("EVAL redis.call('incr',KEYS[1])return(#redis.call('keys','rq:j*')) 1 rq:id");
        AssertWaitUntilCommit(client);
        Assert.Equal(reply, _scene.Cluster.Hear(client));
    }

    [Fact]
    public void A_series_waits_for_the_destination_of_its_rule()
    {
        Talk(_scene[1].Connect(), "TS.CREATE n9394; TS.CREATE {c}; TS.CREATERULE n9394 {c} AGGREGATION sum 10");
        Hang("DEL {c}");
        NetClient client = _scene[1].Connect().Post("TS.ADD n9394 5 1");
        AssertWaitUntilCommit(client);
        Assert.Equal(":5", _scene.Cluster.Hear(client));
    }

    [Fact]
    public void The_wait_of_a_script_ends_at_the_timeout_and_the_next_one_runs()
    {
        _scene.Ask(1, "CONFIG SET cluster-call-timeout 500");
        Hang("INCR {c}");
        foreach (NetClient client in Clients())
        {
            Begins("-TRYAGAIN The command has not run", Talk(client, "EVAL return(redis.call('get','{c}')) 1 n9394"));
            Assert.Equal(":1 :1", Talk(client, $"{Increment} n9394; DEL n9394"));
        }
    }

    [Fact]
    public void A_script_that_keeps_meeting_locks_waits_for_all_of_them()
    {
        var scene = new TransactionScene();
        Result[] holders = [.. Enumerable.Range(0, 8).Select(i => scene.Begin((module, done) => module.Begin(
            scene.Client.Session, Plan.Read(scene.Locks($"{{c}}{i}"), [], Again), [], done)))];
        scene.Net.Run(10);
        NetClient client = scene.Waiting(1, "EVAL", "redis.call('time') for i = 0, 7 do redis.call('get', '{c}' .. i) end", "1", "{g}");
        foreach (Result holder in holders)
        {
            scene[2].Step(holder.Transaction!.Cancel);
            scene.Net.Run(10);
        }

        Assert.Equal("$-1", scene.Cluster.Hear(client));
        Assert.Contains("cmdstat_time:calls=5,", scene.Ask(1, "INFO commandstats"), StringComparison.Ordinal);

        static Plan Again(byte[][] replies) => Plan.ReadMore([], Again);
    }

    // On the ordinary port, on the owner's primary-port, and forwarded.
    private NetClient[] Clients() => [_scene[1].Connect(), _scene.Cluster.Port(1), _scene.Cluster.Port(2)];

    private string Talk(NetClient client, string calls) => _scene.Cluster.Talk(client, calls);

    private string Load(string source) => _scene[1].Connect().Call("SCRIPT", "LOAD", source).Split("\r\n")[1];

    private void LoadCounter(string call) => _scene[1].Connect().Call("FUNCTION", "LOAD", "#!lua name=library\nlocal state = {runs = 0} "
        + "redis.register_function{function_name = 'count', flags = {'allow-cross-slot-keys'}, "
        + $"callback = function(keys) state.runs = state.runs + 1 {call} return state.runs end}}");

    private void Hang(string call) => Hang(() => _scene.Begin("INCR {b}", call));

    // The coordinator hangs before it hears "yes".
    private void Hang(Action begin)
    {
        begin();
        _scene.Cluster.Until(() => Has(_scene[1], Stage.Prepared));
        _scene[0].IsFrozen = true;
        _scene.Net.Run(300);
    }

    private void AssertWaitUntilCommit(params NetClient[] clients)
    {
        _scene.Net.Run(300);
        Assert.All(clients, static client => Assert.Equal("", client.ReadAll()));
        string id = _scene[1].Node.CrossShard!.Intents.Single().Id.Transaction.ToString();
        Assert.Equal(":1\r\n", _scene.Ask(1, $"CLUSTER TRANSACTIONS END {id} COMMIT"));
    }
}

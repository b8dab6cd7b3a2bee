using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Hexad.Serving;
using Xunit;

namespace Hexad.Engine.Tests.Scripting;

/// <summary>
/// Scripts that run for long: what others can do meanwhile, how such a script ends, and what the cluster thinks of its node.
/// </summary>
public sealed class LongScriptTests
{
    private const string Forever = "while true do end";
    private const string Busy = "-BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.\r\n";
    private readonly Family _family = new();
    private readonly NetHost _host;
    private readonly NetClient _client, _other;

    public LongScriptTests()
    {
        _host = _family.Add(25021, Slow);
        MakeSlow(_host);
        (_client, _other) = (_host.Connect(), _host.Connect());
    }

    /// <summary>A script in the append-only file may take long.</summary>
    [Fact]
    public void While_data_is_loaded_that_is_what_others_hear()
    {
        _host.Node.State.Set(NodeConditions.Busy | NodeConditions.Loading, true);
        Assert.StartsWith("-LOADING ", _other.Run("GET k"), System.StringComparison.Ordinal);
        _host.Node.State.Set(NodeConditions.Busy | NodeConditions.Loading, false);
    }

    [Fact]
    public void Neither_its_client_nor_one_that_waits_for_it_is_closed_as_idle()
    {
        (_host.Node.State.Options.ClientTimeoutSeconds, _host.Node.State.Options.BusyReplyThresholdMs) = (1, 0);
        _family.Net.At(100, () => _other.Send("PING\r\n"u8.ToArray()));
        // As in the real host, the timers run between the script and the end of its batch.
        _host.Step(() =>
        {
            _host.Node.Received(_host.Time, _client.Link, "EVAL \"for i = 1, 5e6 do end return 1\" 0\r\n"u8);
            _host.Node.Tick(_host.Time);
        });
        Assert.InRange(_family.Net.NowMs, 2_000, long.MaxValue);
        Assert.Equal((":1\r\n", "+PONG\r\n"), (_client.Read(), _other.Read()));
    }

    [Fact]
    public void A_request_whose_last_byte_comes_during_a_script_runs_although_the_input_ends()
    {
        _other.Send("*2\r\n$4\r\nINCR\r\n$1\r\na\r"u8.ToArray());
        _family.Net.At(100, () =>
        {
            _other.Send("\n"u8.ToArray());
            // As the real host does if it reads on, and finds the end.
            if (!_other.IsRead || _other.IsBeingAnswered) return;
            _other.Link.Output.Close();
            _other.Leave();
        });
        _host.Step(() =>
        {
            _host.Node.Received(_host.Time, _client.Link, "EVAL \"for i = 1, 5e5 do end\" 0\r\n"u8);
            _host.Node.Tick(_host.Time);
        });
        Assert.Equal("$1\r\n1\r\n", _host.Connect().Run("GET a"));
        Assert.Equal(":1\r\n", _other.Read());
    }

    [Fact]
    public void A_change_of_options_that_waits_for_its_listener_takes_effect_after_the_script()
    {
        _host.Step(() =>
        {
            _host.Node.Received(_host.Time, _other.Link, "CONFIG SET port 25022 timeout 77\r\n"u8);
            _host.OnPump = () => Assert.Equal("", _other.Read());
            _host.Node.Received(_host.Time, _client.Link, "EVAL \"for i = 1, 2e5 do end return 1\" 0\r\n"u8);
        });
        Assert.Equal((":1\r\n", "+OK\r\n"), (_client.Read(), _other.Read()));
    }

    [Fact]
    public void Others_get_busy_after_a_while_and_can_kill_the_script()
    {
        NetClient early = _host.Connect();
        _family.Net.At(100, () => early.Send("PING\r\n"u8.ToArray()));
        _family.Net.At(500, () => Assert.Equal("", early.Read()));
        _family.Net.At(2_000, () =>
        {
            Assert.Equal(Busy, early.Read());
            Assert.Equal(Busy, _other.Run("GET a"));
            Assert.Equal("+OK\r\n", _other.Run("MULTI"));
            Assert.Equal(Busy, _other.Run("GET a"));
            Assert.StartsWith("-EXECABORT", _other.Run("EXEC"));
            Assert.Equal("+OK\r\n", _other.Run("SCRIPT KILL"));
        });
        Assert.Matches("^-ERR Script killed by user with SCRIPT KILL... script: [0-9a-f]{40}, on @user_script:1.\r\n$",
            _client.Call("EVAL", Forever, "0"));
        Assert.Equal("+PONG\r\n", _other.Run("PING"));
        Assert.Equal("-NOTBUSY No scripts in execution right now.\r\n", _other.Run("SCRIPT KILL"));
    }

    [Fact]
    public void The_requests_of_a_busy_script_s_own_client_keep_their_order()
    {
        _family.Net.At(2_000, () =>
        {
            _client.Deliver("ond\r\nECHO third\r\n"u8.ToArray());
            Assert.Equal("+OK\r\n", _other.Run("SCRIPT KILL"));
        });
        _client.Send(Encoding.ASCII.GetBytes($"EVAL '{Forever}' 0\r\nECHO first\r\nECHO sec"));
        _family.Net.Run(2_000);
        Assert.EndsWith("$5\r\nfirst\r\n$6\r\nsecond\r\n$5\r\nthird\r\n", _client.Read());
    }

    [Theory]
    [InlineData("redis.sha1hex(s)")]
    [InlineData("s:reverse()")]
    [InlineData("s:upper()")]
    [InlineData("struct.size(s)")]
    public void Work_of_a_library_counts_as_that_of_the_script(string work)
    {
        // Few instructions, each of which takes long.
        _family.Net.At(2_000, () => Assert.Equal("+OK\r\n", _other.Run("SCRIPT KILL")));
        Assert.Contains("killed by user", _client.Call("EVAL", $"local s = ('b'):rep(1e6) for i = 1, 300 do {work} end", "0"));
    }

    [Fact]
    public void A_script_cannot_catch_that_it_is_killed()
    {
        _family.Net.At(2_000, () => Assert.Equal("+OK\r\n", _other.Run("SCRIPT KILL")));
        Assert.StartsWith("-ERR Script killed", _client.Call("EVAL", "while true do pcall(function() while true do end end) end", "0"));
    }

    [Fact]
    public void A_script_that_has_written_can_only_be_ended_with_the_node()
    {
        _family.Net.At(2_000, () =>
        {
            Assert.StartsWith("-UNKILLABLE Sorry the script already executed write commands", _other.Run("SCRIPT KILL"));
            Assert.Equal(Busy, _other.Run("SHUTDOWN"));
            _other.Run("SHUTDOWN NOSAVE");
        });
        _client.Call("EVAL", "redis.call('set', 'a', 1) " + Forever, "0");
        Assert.Equal(0, _host.ExitCode);
    }

    [Fact]
    public void Requests_that_came_while_a_short_script_ran_are_executed_after_it_in_their_order()
    {
        _family.Net.At(20, () => _other.Send("SET a 1\r\nGET a\r\n"u8.ToArray()));
        _family.Net.At(40, () => _other.Send("INCR a\r\n"u8.ToArray()));
        Assert.Equal("$-1\r\n", _client.Call("EVAL", "for i = 1, 2e5 do end return redis.call('get', 'a')", "0"));
        _family.Net.Run(50);
        Assert.Equal("+OK\r\n$1\r\n1\r\n:2\r\n", _other.Read());
    }

    [Fact]
    public void Time_stands_still_for_a_script()
    {
        _client.Run("SET a 1 PX 50");
        Assert.Equal("*3\r\n$1\r\n1\r\n:1\r\n$1\r\n1\r\n", _client.Call(
            "EVAL", "local t = redis.call('time') for i = 1, 2e6 do end local u = redis.call('time') return {redis.call('get', 'a'), " +
                "t[2] == u[2], redis.call('get', 'a')}", "0"));
        Assert.Equal("$-1\r\n", _client.Run("GET a"));
    }

    [Fact]
    public void A_client_that_leaves_does_not_stop_its_script()
    {
        _client.Send(Encoding.ASCII.GetBytes("EVAL \"for i = 1, 2e6 do end redis.call('set', 'a', 1)\" 0\r\n"));
        Assert.Equal("$1\r\n1\r\n", _other.Run("GET a"));
    }

    // CVE-2026-23631: a replica replaced its data and its functions while one of these was running.
    [Fact]
    public void A_new_copy_of_the_primary_waits_for_the_function_that_runs()
    {
        const string Library = """
            #!lua name=library
            local kept = {'kept'}
            local function f(keys)
              local before = redis.call('get', keys[1])
              for i = 1, 5e6 do end
              return {before, redis.call('get', keys[1]), kept[1]}
            end
            redis.register_function{function_name = 'f', callback = f, flags = {'no-writes'}}
            """;
        NetHost primary = _family.Add(25023);
        Assert.StartsWith("$7\r\n", _family.Client(primary).Call("FUNCTION", "LOAD", Library.ReplaceLineEndings("\n")));
        _family.Run(primary, "SET a old");
        _family.Follow(_host, primary);
        _family.Net.At(300, () =>
        {
            // It has lost everything when it comes back.
            primary.Kill();
            primary.Boot();
        });
        Assert.Equal("*3\r\n$3\r\nold\r\n$3\r\nold\r\n$4\r\nkept\r\n", _client.Run("FCALL f 1 a"));
        Assert.NotEqual(-1, _family.Net.RunUntil(() => _host.Node.Functions.Libraries.Count == 0, 20_000));
        Assert.Equal("$-1\r\n", _family.Run(_host, "GET a"));
    }

    [Fact]
    public void A_node_in_a_long_script_does_not_look_dead_and_still_votes()
    {
        NodeNet net = NetScene.Three(Slow);
        NetHost busy = net.Hosts[0], replica = net.Add(7004, Slow);
        net.Run(100);
        NetClient joining = replica.Connect();
        joining.Run("CLUSTER MEET 127.0.0.1 7001");
        Assert.NotEqual(-1, net.RunUntil(() => NetScene.Machine(replica).Nodes.Count == 4, 20_000));
        Assert.Equal("+OK\r\n", joining.Run($"CLUSTER REPLICATE {NetScene.Id(net.Hosts[1])}"));
        Assert.NotEqual(-1, net.RunUntil(() => replica.Node.Replication.Replica.IsLinkUp, 20_000));
        net.Run(1_000);
        MakeSlow(busy);
        string key = NetScene.KeyOf(busy);
        net.At(3_000, net.Hosts[1].Kill);
        Assert.Equal("+OK\r\n", busy.Connect().Call("EVAL", "for i = 1, 2e7 do end return redis.call('set', KEYS[1], 1)", "1", key));
        Assert.True(NetScene.Machine(replica).Myself.IsPrimary, "elected with the vote of the busy node");
        Assert.True(NetScene.Machine(busy).Myself.IsPrimary);
        Assert.Equal("$1\r\n1\r\n", busy.Connect().Run($"GET {key}"));
    }

    [Fact]
    public void The_client_of_a_node_that_was_replaced_during_its_script_gets_no_reply()
    {
        NodeNet net = NetScene.Three(Slow);
        NetHost busy = net.Hosts[0], taker = net.Hosts[1];
        MakeSlow(busy);
        string key = NetScene.KeyOf(busy);
        int slot = Core.SlotIndex.Of(Encoding.ASCII.GetBytes(key)).Value;
        NetClient client = busy.Connect(), operatorClient = taker.Connect();
        net.At(500, () =>
        {
            operatorClient.Run($"CLUSTER SETSLOT {slot} IMPORTING {NetScene.Id(busy)}");
            Assert.Equal("+OK\r\n", operatorClient.Run($"CLUSTER SETSLOT {slot} NODE {NetScene.Id(taker)}"));
        });
        Assert.Equal("", client.Call("EVAL", "redis.call('set', KEYS[1], 1) for i = 1, 5e6 do end return redis.call('set', KEYS[1], 2)",
            "1", key));
        Assert.True(client.IsClosed);
        Assert.StartsWith($"-MOVED {slot} ", busy.Connect().Run($"GET {key}"));
    }

    private static void Slow(NodeOptions options) => options.BusyReplyThresholdMs = 1_000;

    // Each look at the clock takes as long as others are left waiting at most; then 20 ms pass for everybody.
    private static void MakeSlow(NetHost host) => (host.TickNs, host.PumpMs) = (4_000_000, 20);
}

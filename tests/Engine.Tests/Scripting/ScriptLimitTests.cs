using System;

using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Scripting;

using Xunit;

namespace Hexad.Engine.Tests.Scripting;

/// <summary>The limits of a script's memory and of its reply.</summary>
public sealed class ScriptLimitTests
{
    private const string Hoard = "local t = {} for i = 1, ARGV[1] do t[i] = ('x'):rep(1e6) .. i end return #t";
    private readonly Family _family = new();
    private readonly NetHost _host;
    private readonly NetClient _client;

    public ScriptLimitTests()
    {
        _host = _family.Add(6379);
        _client = _host.Connect();
    }

    [Fact]
    public void A_script_fails_above_the_limit_and_the_limit_can_be_changed()
    {
        _client.Run("CONFIG SET script-memory-limit 10mb");
        Assert.Equal(":5\r\n", _client.Call("EVAL", Hoard, "0", "5"));
        Assert.Contains("10485760 bytes (script-memory-limit)", _client.Call("EVAL", Hoard, "0", "20"), StringComparison.Ordinal);
        _client.Run("CONFIG SET script-memory-limit 30mb");
        Assert.Equal(":20\r\n", _client.Call("EVAL", Hoard, "0", "20"));
    }

    [Theory]
    [InlineData("call")]
    [InlineData("pcall")]
    [InlineData("acl_check_cmd")]
    public void A_string_counts_each_time_that_it_is_an_argument_of_a_command(string function)
    {
        string script = "local s, t = ('x'):rep(1e6), {} for i = 1, ARGV[1] do t[i] = s end "
            + $"return redis.{function}('exists', unpack(t))";
        _client.Run("CONFIG SET script-memory-limit 10mb");
        Assert.StartsWith(":", _client.Call("EVAL", script, "0", "10"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR The arguments of the command are longer than 10485760 bytes", _client.Call("EVAL", script, "0", "11"),
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_function_has_the_limit_too()
    {
        _client.Call("FUNCTION", "LOAD", $"#!lua name=l\nredis.register_function('f', function(KEYS, ARGV) {Hoard} end)");
        _client.Run("CONFIG SET script-memory-limit 10mb");
        Assert.Contains("script-memory-limit", _client.Run("FCALL f 0 20"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0", 1L << 30)]
    [InlineData("100mb", 256L << 20)]
    [InlineData("500mb", 500L << 20)]
    [InlineData("100gb", 1L << 30)]
    public void Without_a_limit_of_its_own_a_script_gets_one_from_maxmemory(string maxMemory, long limit)
    {
        _client.Run($"CONFIG SET maxmemory {maxMemory}");
        _client.Call("EVAL", "return 1", "0");
        Assert.Equal(limit, _host.Node.Scripts.Sandbox.State.MemoryLimit);
    }

    [Theory]
    [InlineData("1")]
    [InlineData("100kb")]
    public void Arguments_above_the_limit_fail_the_script_and_not_the_node(string limit)
    {
        _client.Run($"CONFIG SET script-memory-limit {limit}");
        string reply = _client.Call("EVAL", "return {ARGV[1] .. 'x'}", "0", new string('a', 1 << 20));
        Assert.StartsWith("-ERR ", reply, StringComparison.Ordinal);
        _client.Run("CONFIG SET script-memory-limit 0");
        Assert.Equal(":1\r\n", _client.Call("EVAL", "return 1", "0"));
    }

    [Fact]
    public void A_script_gets_an_error_when_its_writes_are_too_long_to_be_propagated() => WriteUpTo(50 << 20);

    [Fact, Trait("length", "long")]
    public void The_writes_of_a_script_can_reach_the_highest_limit() => WriteUpTo(Commands.Propagation.HighestLimitBytes);

    private void WriteUpTo(long limitBytes)
    {
        NetHost host = _family.Add(6380, static options => options.AppendOnly = true);
        _family.Net.Run(300);
        host.Node.Serving.Services.Propagation.AssuredBytes = limitBytes;
        const string Script = "redis.set_repl(redis.REPL_NONE) local s = ('x'):rep(1e7) for i = 1, 300 do redis.call('set', 'k', s) end";
        NetClient client = host.Connect();
        string reply = client.Call("EVAL", Script, "0");
        _family.Net.Run(10);
        Assert.StartsWith($"-ERR The writes of one script may have at most {limitBytes} ", reply + client.Read(), StringComparison.Ordinal);
    }

    [Fact]
    public void Stored_libraries_are_loaded_whatever_the_limit_is()
    {
        _client.Call("FUNCTION", "LOAD", "#!lua name=l\nlocal s = ('x'):rep(1e6) redis.register_function('f', function() return #s end)");
        _host.Change = options => options.ScriptMemoryLimitBytes = 1000;
        _family.Reboot(_host, orderly: true);
        _family.Run(_host, "CONFIG SET script-memory-limit 0");
        Assert.Equal(":1000000\r\n", _family.Run(_host, "FCALL f 0"));
    }

    [Theory]
    [InlineData("local t = {} t[1] = t t[2] = t return t", "reached lua stack limit")]
    [InlineData("local t = {} local u = {t} t[1] = u t[2] = u return t", "reached lua stack limit")]
    [InlineData("local t = {map = {}} t.map.a = t t.map.b = t return t", "reached lua stack limit")]
    [InlineData("local t = {set = {}} t.set[t] = true t.set[{t}] = true return t", "reached lua stack limit")]
    [InlineData("local t = {} for i = 1, 3000 do t = {t, t} end return t", "reached lua stack limit")]
    [InlineData("local t = {} for i = 1, 60 do t = {t, t} end return t", "would be longer")]
    [InlineData("local t = {('x'):rep(1e6)} t[2] = t return t", "would be longer")]
    [InlineData("local s, t = {ok = ('x'):rep(1e6)}, {} for i = 1, 1e4 do t[i] = s end return t", "would be longer")]
    [InlineData("local u, t = {}, {} for i = 1, 1e5 do u[i] = i t[i] = u end return t", "would be longer")]
    public void A_result_that_stands_for_a_huge_reply_gets_one_error(string script, string reason)
    {
        Assert.Matches($"^-ERR [^\r]*{reason}[^\r]*\r\n$", _client.Call("EVAL", script, "0"));
        Assert.Equal("+PONG\r\n", _client.Run("PING"));
    }

    [Theory]
    [InlineData("local u = {1} return {u, u}", "*2\r\n*1\r\n:1\r\n*1\r\n:1\r\n")]
    [InlineData("local t = {1} t.a = t t.b = t return t", "*1\r\n:1\r\n")]
    [InlineData("local t = {ok = 'fine'} t[1] = t t[2] = t return t", "+fine\r\n")]
    public void Tables_may_be_shared_and_may_have_cycles_outside_of_the_reply(string script, string reply) =>
        Assert.Equal(reply, _client.Call("EVAL", script, "0"));
}

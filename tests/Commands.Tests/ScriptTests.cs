using System;
using System.Security.Cryptography;
using System.Text;
using Hexad.Options;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>EVAL and SCRIPT: replies, what scripts may do, and what is repeated of them.</summary>
public sealed class ScriptTests
{
    private readonly TestNode _node = new(static options => options.EnableDebugCommand = ProtectedAction.Yes);
    private readonly TestClient _client;

    public ScriptTests() => _client = _node.Connect();

    [Fact]
    public void Scripts_reply_as_on_a_real_server()
    {
        string differences = RecordedReplies.Compare(_client, "scripts-7.0.15.tsv");
        Assert.True(differences.Length == 0, differences);
    }

    [Fact]
    public void What_a_script_writes_is_repeated_as_one_transaction()
    {
        _node.Sink.Take();
        Eval("redis.call('SET', KEYS[1], '1') redis.call('get', 'x') redis.call('EXPIRE', KEYS[1], 10) return redis.call('INCR', KEYS[1])",
            "1", "k");
        Assert.Equal($"MULTI | SET k 1 | PEXPIREAT k {_node.WallMs + 10_000} | INCR k | EXEC", _node.Sink.Take());
        Eval("return redis.call('SET', 'a', '1')", "0");
        Assert.Equal("SET a 1", _node.Sink.Take());
        Eval("return redis.call('get', 'a')", "0");
        Assert.Equal("", _node.Sink.Take());
    }

    [Fact]
    public void A_script_within_a_transaction_is_repeated_with_it()
    {
        _client.Run("MULTI");
        _client.Run("SET a 1");
        Eval("redis.call('SET', 'b', 2) redis.call('SET', 'c', 3)", "0");
        _node.Sink.Take();
        Assert.Equal("*2\r\n+OK\r\n$-1\r\n", _client.Run("EXEC"));
        Assert.Equal("MULTI | SET a 1 | SET b 2 | SET c 3 | EXEC", _node.Sink.Take());
    }

    [Fact]
    public void An_error_that_ends_a_script_counts_once_and_both_commands_have_failed()
    {
        _client.Run("CONFIG RESETSTAT");
        Eval("return redis.call('select', 99)", "0");
        string statistics = _client.Run("INFO everything");
        Assert.Contains("total_error_replies:1\r\n", statistics, StringComparison.Ordinal);
        Assert.Contains("errorstat_ERR:count=1\r\n", statistics, StringComparison.Ordinal);
        Assert.Matches("cmdstat_select:calls=1,.*,failed_calls=1\r\n", statistics);
        Assert.Matches("cmdstat_eval:calls=1,.*,failed_calls=1\r\n", statistics);
    }

    [Fact]
    public void A_transaction_may_do_what_its_scripts_declare()
    {
        _client.Run("MULTI");
        Eval("#!lua flags=no-writes\nreturn 1", "0");
        TestClient writer = _node.Connect();
        writer.Run("MULTI");
        writer.Call("EVAL", "#!lua\nreturn 1", "0");
        _node.Connect().Run("REPLICAOF 127.0.0.1 1");
        Assert.Equal("*1\r\n:1\r\n", _client.Run("EXEC"));
        Assert.Equal("-EXECABORT Transaction discarded because of: READONLY You can't write against a read only replica.\r\n",
            writer.Run("EXEC"));
    }

    [Fact]
    public void A_script_that_fails_keeps_and_repeats_what_it_wrote()
    {
        _node.Sink.Take();
        Assert.StartsWith("-ERR user_script:1: stop", Eval("redis.call('SET', 'a', 1) error('stop')", "0"));
        Assert.Equal("SET a 1", _node.Sink.Take());
    }

    [Fact]
    public void A_script_can_choose_where_its_writes_are_repeated()
    {
        _node.Sink.Take();
        Eval("redis.set_repl(redis.REPL_NONE) redis.call('SET', 'a', 1) redis.set_repl(redis.REPL_ALL) redis.call('SET', 'b', 1)", "0");
        Assert.Equal("SET b 1", _node.Sink.Take());
        Assert.Equal("$1\r\n1\r\n", _client.Run("GET a"));
    }

    [Fact]
    public void A_key_that_expires_in_a_script_that_repeats_nothing_still_goes_away_on_replicas()
    {
        _client.Run("SET old 1 PX 5");
        _node.Jump(10);
        _node.Sink.Take();
        Eval("redis.set_repl(redis.REPL_NONE) return redis.call('incr', 'old')", "0");
        Assert.Equal("DEL old", _node.Sink.Take());
    }

    [Fact]
    public void Blocking_commands_reply_at_once_and_clients_that_wait_are_served_after_the_script()
    {
        Assert.Equal("$-1\r\n", Eval("return redis.call('blpop', 'list', 0)", "0"));
        TestClient waiting = _node.Connect();
        waiting.Run("BLPOP list 0");
        Assert.Equal(":2\r\n",
            Eval("redis.call('rpush', 'list', 'a') redis.call('rpush', 'list', 'b') return redis.call('llen', 'list')", "0"));
        Assert.Equal("*2\r\n$4\r\nlist\r\n$1\r\na\r\n", waiting.Read());
    }

    [Fact]
    public void Reads_of_streams_do_not_wait_in_scripts()
    {
        _client.Run("XGROUP CREATE s g $ MKSTREAM");
        Assert.Equal("$-1\r\n", Eval("return redis.call('XREAD', 'BLOCK', 0, 'STREAMS', 's', '$')", "0"));
        Assert.Equal("$-1\r\n", Eval("return redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'BLOCK', 0, 'STREAMS', 's', '>')", "0"));
    }

    [Fact]
    public void A_script_gets_the_reply_that_an_attribute_belongs_to()
    {
        _client.Run("DEBUG SET-DISABLE-DENY-SCRIPTS 1");
        Assert.Contains("Some real reply", Eval("redis.setresp(3) return redis.call('DEBUG', 'PROTOCOL', 'attrib')", "0"));
    }

    [Fact]
    public void A_script_selects_its_own_database()
    {
        Eval("redis.call('select', 3) redis.call('SET', 'a', 'three')", "0");
        Assert.Equal("$-1\r\n", _client.Run("GET a"));
        _client.Run("SELECT 3");
        Assert.Equal("$5\r\nthree\r\n", _client.Run("GET a"));
        Assert.Equal("$5\r\nthree\r\n", Eval("return redis.call('get', 'a')", "0"));
    }

    [Fact]
    public void Scripts_that_eval_brought_are_evicted_and_those_that_were_loaded_stay()
    {
        string loaded = _client.Call("SCRIPT", "LOAD", "return 'stays'")[5..45];
        Eval("return 'goes'", "0");
        for (int i = 0; i < 500; i++) Eval($"return {i}", "0");
        Assert.Equal("*2\r\n:1\r\n:0\r\n", _client.Run($"SCRIPT EXISTS {loaded} {Sha("return 'goes'")}"));
        Assert.Equal("$14\r\nreturn 'stays'\r\n", _client.Run($"SCRIPT SHOW {loaded}"));
        Assert.Contains("evicted_scripts:1\r\n", _client.Run("INFO stats"));
        Assert.Contains("number_of_cached_scripts:501\r\n", _client.Run("INFO memory"));
    }

    [Fact]
    public void Long_scripts_that_eval_brought_do_not_fill_the_memory()
    {
        for (int i = 0; i < 50; i++) Eval($"return {i} --{new string('x', 1 << 20)}", "0");
        Assert.Contains("number_of_cached_scripts:31\r\n", _client.Run("INFO memory"));
        Assert.Contains("evicted_scripts:19\r\n", _client.Run("INFO stats"));
        Eval($"return 'alone' --{new string('x', 40 << 20)}", "0");
        Assert.Contains("number_of_cached_scripts:1\r\n", _client.Run("INFO memory"));
    }

    [Fact]
    public void The_code_of_scripts_counts_as_their_memory()
    {
        string functions = string.Concat(System.Linq.Enumerable.Repeat("f=function()end;", 10_000));
        for (int i = 0; i < 20; i++) Assert.Equal($":{i}\r\n", Eval($"local f; if false then {functions} end return {i}", "0"));
        Assert.DoesNotContain("evicted_scripts:0\r\n", _client.Run("INFO stats"));
    }

    [Fact]
    public void Read_only_variants_run_what_does_not_write()
    {
        _client.Run("SET a 1");
        const string Reads = "return redis.call('GET', KEYS[1])", Writes = "return redis.call('SET', KEYS[1], 2)";
        _client.Call("SCRIPT", "LOAD", Reads);
        _client.Call("SCRIPT", "LOAD", Writes);
        Assert.Equal("$1\r\n1\r\n", _client.Run($"EVALSHA {Sha(Reads)} 1 a"));
        Assert.Equal("$1\r\n1\r\n", _client.Run($"EVALSHA_RO {Sha(Reads)} 1 a"));
        Assert.Equal("$1\r\n1\r\n", _client.Call("EVAL_RO", Reads, "1", "a"));
        Assert.StartsWith("-ERR Write commands are not allowed from read-only scripts.", _client.Run($"EVALSHA_RO {Sha(Writes)} 1 a"));
        Assert.Equal("+OK\r\n", _client.Run($"EVALSHA {Sha(Writes)} 1 a"));
    }

    [Fact]
    public void A_script_that_is_short_of_memory_stops_before_its_first_write()
    {
        _client.Call("SET", "big", new string('x', 100_000));
        _client.Run("CONFIG SET maxmemory 1");
        Assert.StartsWith("-OOM command not allowed", Eval("return redis.call('SET', 'a', 1)", "0"));
        Assert.Equal("$-1\r\n", Eval("return redis.call('get', 'a')", "0"));
        Assert.StartsWith("-OOM", Eval("#!lua\nreturn 1", "0"));
        Assert.Equal("+OK\r\n", Eval("#!lua flags=allow-oom\nreturn redis.call('SET', 'a', 1)", "0"));
        Assert.Equal("+OK\r\n", Eval("redis.call('del', 'a') return redis.call('SET', 'a', 1)", "0"));
    }

    [Fact]
    public void Returned_tables_that_contain_themselves_end()
    {
        Assert.Contains("reached lua stack limit", Eval("local t = {} t[1] = t return t", "0"));
        Assert.Equal("+PONG\r\n", _client.Run("PING"));
    }

    [Fact]
    public void Monitors_see_the_script_before_its_commands()
    {
        TestClient monitor = _node.Connect();
        monitor.Run("MONITOR");
        Eval("return redis.call('get', 'a')", "0");
        string seen = monitor.Read();
        Assert.Matches("\"EVAL\".*\r\n.*\\[0 lua\\] \"get\" \"a\"\r\n$", seen);
    }

    private string Eval(string script, params string[] arguments) => _client.Call(["EVAL", script, .. arguments]);

    private static string Sha(string script)
    {
        Span<byte> digest = stackalloc byte[SHA1.HashSizeInBytes];
        SHA1.HashData(Encoding.Latin1.GetBytes(script), digest);
        return Convert.ToHexStringLower(digest);
    }
}

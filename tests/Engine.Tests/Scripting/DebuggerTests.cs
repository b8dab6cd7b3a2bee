using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Scripting;

/// <summary>SCRIPT DEBUG: stopping, looking around, and what others see of it.</summary>
public sealed class DebuggerTests
{
    private const string Counts = "local a = 1\nfor i = 1, 2 do\n  a = redis.call('incr', KEYS[1])\nend\nreturn a";
    private const string End = "<endsession>";
    private readonly Family _family = new();
    private readonly NetHost _host;
    private readonly NetClient _client, _other;

    public DebuggerTests()
    {
        _host = _family.Add(25031);
        (_client, _other) = (_host.Connect(), _host.Connect());
    }

    [Fact]
    public void A_script_is_run_line_by_line()
    {
        Assert.Equal(["* Stopped at 1, stop reason = step over", "-> 1   local a = 1"], Debug("YES", Counts));
        Assert.Equal("-> 2   for i = 1, 2 do", Say("step")[^1]);
        Assert.Equal("-> 3     a = redis.call('incr', KEYS[1])", Say("next")[^1]);
        Assert.Equal(
            ["<redis> incr k", "<reply> 1", "* Stopped at 2, stop reason = step over", "-> 2   for i = 1, 2 do"], Say("s"));
        Say("s");
        Say("s");
        Assert.Equal("-> 5   return a", Say("s")[^1]);
        Assert.Equal("*1\r\n+<endsession>\r\n:2\r\n", _client.Run("s"));
        Assert.True(_client.IsClosed);
    }

    [Fact]
    public void Changes_are_dropped_and_nobody_sees_them_meanwhile()
    {
        _other.Run("SET k 5 PX 100000");
        Debug("YES", Counts);
        Say("break 5");
        Say("continue");
        Assert.Equal(["<redis> get k", "<reply> \"7\""], Say("redis get k"));
        Assert.Equal("<reply> 100000", Say("server pttl k")[^1]);
        Assert.Equal("$1\r\n5\r\n", _other.Run("GET k"));
        Assert.Equal("*1\r\n+<endsession>\r\n:7\r\n", _client.Run("continue"));
        Assert.Equal("$1\r\n5\r\n", _other.Run("GET k"));
    }

    [Theory]
    [InlineData("SCAN 0")]
    [InlineData("KEYS *")]
    [InlineData("PUBSUB CHANNELS")]
    public void Commands_that_count_their_reply_at_the_end_can_be_debugged(string command)
    {
        Debug("YES", $"return #redis.call('{command.Replace(" ", "', '", StringComparison.Ordinal)}')");
        Assert.StartsWith("*1\r\n+<endsession>\r\n:", _client.Run("continue"), StringComparison.Ordinal);
        Assert.Equal("+PONG\r\n", _other.Run("PING"));
    }

    [Fact]
    public void In_sync_mode_changes_remain_and_reach_replicas()
    {
        NetHost replica = _family.Add(25032);
        _family.Follow(replica, _host);
        Debug("SYNC", Counts);
        Say("break 4");
        Say("s");
        Say("s");
        Say("s");
        Assert.Equal("$1\r\n1\r\n", _other.Run("GET k"));
        _other.Run("SET k 10");
        Assert.Equal("*1\r\n+<endsession>\r\n:11\r\n", _client.Run("continue"));
        _family.AwaitSame(replica, _host);
    }

    [Fact]
    public void Variables_values_and_calls_can_be_seen()
    {
        Debug("YES", """
            local list, map = {1, 'two', false}, {deep = {x = 1.5}}
            local function outer(n)
              local inner = n .. "\"\n"
              redis.debug(inner, n)
              return inner
            end
            local text = outer(7)
            redis.breakpoint()
            return text
            """);
        Say("break 5");
        Assert.Equal("<debug> line 4: \"7\\\"\\n\", 7", Say("continue")[0]);
        Assert.Equal(["<value> n = 7", "<value> inner = \"7\\\"\\n\""], Say("print"));
        Assert.Equal(["<value> {1; \"two\"; false}"], Say("print list"));
        Assert.Equal(["<value> {[\"deep\"]={[\"x\"]=1.5}}"], Say("print map"));
        Assert.Equal(["<value> {\"k\"}"], Say("print KEYS"));
        Assert.Equal(["No such variable."], Say("print text"));
        Assert.Equal(["In outer:", "->#5     return inner", "From top level:", "   7   local text = outer(7)"], Say("trace"));
        Assert.Equal(["<retval> 3"], Say("eval 1 + 2"));
        Assert.Equal("<error> ldb_eval:1: oops", Say("eval error('oops')")[0]);
        Assert.Equal("* Stopped at 9, stop reason = redis.breakpoint() called", Say("continue")[0]);
    }

    [Fact]
    public void The_script_sees_the_same_each_time_it_is_run_again()
    {
        _other.Run("SET k 1");
        Debug("SYNC", """
            local time, chance = redis.call('time'), math.random(1e9)
            local value, address, clock = redis.call('get', KEYS[1]), tostring({}), os.clock()
            return 1
            """);
        Say("s");
        Say("s");
        string[] before = Say("print");
        _other.Run("SET k 2");
        _family.Net.Run(5_000);
        Assert.Equal(5, before.Length);
        Assert.Equal(before, Say("print"));
    }

    [Fact]
    public void Breakpoints_can_be_listed_and_removed()
    {
        Debug("YES", Counts);
        Assert.Equal(["No breakpoints set. Use 'b <line>' to add one."], Say("b"));
        Assert.Equal(["   2   for i = 1, 2 do", "  #3     a = redis.call('incr', KEYS[1])", "   4   end"], Say("b 3"));
        Assert.Equal(["1 breakpoints set:", "  #3     a = redis.call('incr', KEYS[1])"], Say("b"));
        Assert.Equal(["No breakpoint in the specified line."], Say("b -2"));
        Assert.Equal(["Wrong line number."], Say("b 6"));
        Assert.Equal(["Invalid argument:'x'"], Say("b x"));
        Assert.Equal(["Breakpoint removed."], Say("b -3"));
        Say("b 4 5");
        Assert.Equal(["All breakpoints removed."], Say("b 0"));
        Assert.Equal(End, Say("c")[0]);
    }

    [Fact]
    public void Long_values_are_cut_until_the_user_wants_them_whole()
    {
        Debug("YES", "local long = string.rep('x', 300)\nreturn 1");
        Say("s");
        string[] cut = Say("p long");
        Assert.Equal("<value> \"" + new string('x', 247) + " ...", cut[0]);
        Assert.Equal("<hint> The above reply was trimmed. Use 'maxlen 0' to disable trimming.", cut[1]);
        Assert.Equal(["<value> replies are unlimited."], Say("maxlen 0"));
        Assert.Equal(["<value> \"" + new string('x', 300) + "\""], Say("p long"));
    }

    [Fact]
    public void A_script_can_be_aborted_and_cannot_catch_it()
    {
        Debug("YES", "return pcall(function()\n  return 1\nend)");
        Say("s");
        Assert.Matches("^\\*1\r\n\\+<endsession>\r\n-ERR script aborted for user request script: [0-9a-f]{40}, on @user_script:2.\r\n$",
            _client.Run("abort"));
    }

    [Fact]
    public void Scripts_that_cannot_start_end_the_session_with_their_error()
    {
        _client.Run("SCRIPT DEBUG YES");
        Assert.Equal("*1\r\n+<endsession>\r\n-ERR Error compiling script (new function): user_script:1: unexpected symbol near '='\r\n",
            _client.Call("EVAL", "x = = 1", "0"));
        Assert.True(_client.IsClosed);
    }

    [Fact]
    public void Commands_that_are_sent_together_are_answered_one_by_one()
    {
        Debug("YES", Counts);
        _client.Send("*1\r\n$1\r\ns\r\n*2\r\n$1\r\np\r\n$1\r\na\r\n*1\r\n$1"u8.ToArray());
        Assert.Equal("*2\r\n+* Stopped at 2, stop reason = step over\r\n+-> 2   for i = 1, 2 do\r\n*1\r\n+<value> 1\r\n", _client.Read());
        _client.Send("\r\ns\r\n"u8.ToArray());
        Assert.StartsWith("*2\r\n+* Stopped at 3", _client.Read());
    }

    [Fact]
    public void A_debugger_that_vanishes_leaves_nothing_behind()
    {
        Debug("SYNC", Counts);
        Say("s");
        _client.Leave();
        Assert.Equal("$-1\r\n", _other.Run("GET k"));
        Assert.Equal("-NOTBUSY No scripts in execution right now.\r\n", _other.Run("SCRIPT KILL"));
        Assert.Equal(1, _host.Node.Serving.Sessions.Count);
    }

    [Theory]
    [InlineData(50)]
    [InlineData(300)]
    public void A_step_waits_for_the_busy_script_of_another_client(int afterMs)
    {
        NetClient killer = _host.Connect();
        Debug("YES", Counts);
        _host.Node.State.Options.BusyReplyThresholdMs = 100;
        (_host.TickNs, _host.PumpMs) = (100_000, 20);
        string? meanwhile = null;
        _family.Net.At(afterMs, () => _client.Send("step\r\n"u8.ToArray()));
        _family.Net.At(500, () =>
        {
            meanwhile = _client.Read();
            killer.Run("SCRIPT KILL");
        });
        Assert.StartsWith("-ERR Script killed", _other.Call("EVAL", "while true do end", "0"), StringComparison.Ordinal);
        Assert.Equal("", meanwhile);
        Assert.Contains("Stopped at 2", _client.Read(), StringComparison.Ordinal);
    }

    [Fact]
    public void An_endless_loop_ends_the_script_when_others_would_get_busy()
    {
        (_host.TickNs, _host.PumpMs) = (4_000_000, 20);
        _host.Node.State.Options.BusyReplyThresholdMs = 1_000;
        Debug("YES", "while true do end");
        Assert.StartsWith("*1\r\n+<endsession>\r\n-ERR The script has run for too long without a stop. Is it an endless loop?",
            _client.Run("continue"));
        Assert.Equal("+PONG\r\n", _other.Run("PING"));
    }

    [Fact]
    public void A_script_within_a_transaction_just_runs()
    {
        _client.Run("SCRIPT DEBUG YES");
        _client.Run("MULTI");
        _client.Call("EVAL", "return 1", "0");
        Assert.Equal("*1\r\n:1\r\n", _client.Run("EXEC"));
    }

    [Fact]
    public void Debugging_can_be_turned_off()
    {
        Assert.Equal("-ERR Use SCRIPT DEBUG YES/SYNC/NO\r\n", _client.Run("SCRIPT DEBUG maybe"));
        _client.Run("SCRIPT DEBUG YES");
        Assert.Equal("+OK\r\n", _client.Run("SCRIPT DEBUG NO"));
        Assert.Equal(":0\r\n", _client.Call("EVAL", "return redis.breakpoint() and 1 or 0", "0"));
    }

    private string[] Debug(string mode, string script)
    {
        Assert.Equal("+OK\r\n", _client.Run($"SCRIPT DEBUG {mode}"));
        return Lines(_client.Call("EVAL", script.ReplaceLineEndings("\n"), "1", "k"));
    }

    private string[] Say(string command) => Lines(_client.Call(command.StartsWith("eval ", StringComparison.Ordinal)
        ? ["eval", command[5..]]
        : command.Split(' ')));

    private static string[] Lines(string reply)
    {
        string[] lines = reply.Split("\r\n")[..^1];
        Assert.StartsWith("*", lines[0]);
        return [.. lines[1..].Select(line => line[1..])];
    }
}

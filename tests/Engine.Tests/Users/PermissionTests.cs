using System;
using System.Linq;
using System.Text;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Serving;
using Hexad.Wire.Resp;
using Xunit;

namespace Hexad.Engine.Tests.Users;

/// <summary>What users may do, in every way in which a command can come to run.</summary>
public sealed class PermissionTests
{
    private const string NoKey = "-NOPERM No permissions to access a key\r\n";
    private const string Ok = "+OK\r\n";

    private readonly Family _family = new();
    private readonly NetHost _host;
    private readonly NetClient _admin, _guest;

    public PermissionTests()
    {
        _host = _family.Add(25071);
        (_admin, _guest) = (_host.Connect(), _host.Connect());
    }

    [Fact]
    public void A_call_is_allowed_if_one_selector_allows_all_of_it()
    {
        Become("(%R~r* +@read) (%W~w* +@write)");
        Assert.Equal("$-1\r\n", _guest.Run("GET r1"));
        Assert.Equal(Ok, _guest.Run("SET w1 x"));
        Assert.Equal(NoKey, _guest.Run("GET w1"));
        Assert.Equal(NoKey, _guest.Run("SET r1 x"));
        Assert.Equal(NoKey, _guest.Run("SET w1 x GET"));
        Assert.Equal(NoKey, _guest.Run("COPY r1 w1"));
        Assert.Equal("-NOPERM User guest has no permissions to run the 'config|get' command\r\n", _guest.Run("CONFIG GET port"));
    }

    /// <summary>Most calls get the short check. Whatever it allows, the whole one has to allow.</summary>
    [Theory]
    [InlineData("+@all ~a*")]
    [InlineData("+@all %R~a*")]
    [InlineData("+@all %W~a*")]
    [InlineData("+@all -@write ~a* ~b")]
    [InlineData("+@all ~a* db=1")]
    [InlineData("+get ~a* (+@all %R~*)")]
    public void The_short_check_allows_nothing_that_the_whole_one_denies(string rules)
    {
        Become(rules);
        User guest = _host.Node.Users.Find("guest")!;
        int allowed = 0;
        foreach (CommandRow row in CommandTable.AllRows())
        {
            string[] words = [.. row.FullName.Split('|'), "a1", "b", "c", "GET", "INCR", "1", "1"];
            for (int count = 2; count <= words.Length; count++)
            {
                if (!row.Accepts(count)) continue;
                byte[] bytes = Encoding.ASCII.GetBytes(string.Join(' ', words[..count]) + "\n");
                var parser = new RequestParser();
                parser.Parse(bytes, default);
                Arguments call = parser.Request(0, bytes);
                if (!_host.Node.Permissions.AllowsAtOnce(guest, row, call)) continue;
                allowed++;
                Assert.True(_host.Node.Permissions.Check(guest, row, call, 0, out _) == Denial.None, $"{row.FullName}, {count} words");
            }
        }

        Assert.Equal(rules.Contains("db=", StringComparison.Ordinal), allowed == 0);
    }

    [Fact]
    public void A_change_of_rights_takes_effect_on_open_connections()
    {
        Become("+@all ~a*");
        Assert.Equal(Ok, _guest.Run("SET a 1"));
        Assert.Equal(Ok, _admin.Run("ACL SETUSER guest -set"));
        Assert.Equal("-NOPERM User guest has no permissions to run the 'set' command\r\n", _guest.Run("SET a 1"));
        Assert.Equal(Ok, _admin.Run("ACL SETUSER guest allkeys +set"));
        Assert.Equal(Ok, _guest.Run("SET b 1"));
        Assert.Equal(Ok, _admin.Run("ACL SETUSER default -set"));
        Assert.Equal("-NOPERM User default has no permissions to run the 'set' command\r\n", _admin.Run("SET a 1"));
    }

    [Fact]
    public void An_invalid_rule_changes_nothing()
    {
        Become("+@all ~a*");
        Assert.Equal("-ERR Error in ACL SETUSER modifier '+nosuch': Unknown command or category name in ACL\r\n",
            _admin.Run("ACL SETUSER guest allkeys -get +nosuch"));
        Assert.Equal("-ERR Error in ACL SETUSER modifier '(+get +nosuch)': Unknown command or category name in ACL\r\n",
            _admin.Run("ACL SETUSER other (+get +nosuch)"));
        Assert.Equal("$-1\r\n", _guest.Run("GET a"));
        Assert.Equal(NoKey, _guest.Run("GET b"));
        Assert.Equal("$-1\r\n", _admin.Run("ACL GETUSER other"));
    }

    [Fact]
    public void A_transaction_is_checked_when_it_is_queued_and_again_when_it_runs()
    {
        Become("+@all ~a*");
        _guest.Run("MULTI");
        Assert.Equal(NoKey, _guest.Run("SET b 1"));
        Assert.StartsWith("-EXECABORT", _guest.Run("EXEC"), StringComparison.Ordinal);
        _guest.Run("MULTI");
        _guest.Run("SET a 1");
        _guest.Run("INCR a");
        _admin.Run("ACL SETUSER guest -incr");
        Assert.Equal("*2\r\n+OK\r\n-NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This "
            + "command is no longer allowed for the following reason: no permission to execute the command or subcommand\r\n",
            _guest.Run("EXEC"));
    }

    [Fact]
    public void A_script_may_do_what_its_caller_may()
    {
        Become("+@all -incr ~a*");
        Assert.Equal(Ok, _guest.Call("EVAL", "return redis.call('SET', KEYS[1], 1)", "1", "a"));
        Assert.StartsWith("-ERR ACL failure in script: No permissions to access a key script:",
            _guest.Call("EVAL", "return redis.call('SET', 'b', 1)", "0"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR ACL failure in script: User guest has no permissions to run the 'incr' command script:",
            _guest.Call("EVAL", "return redis.call('INCR', 'a')", "0"), StringComparison.Ordinal);
        Assert.Equal("*3\r\n:1\r\n$-1\r\n$-1\r\n", _guest.Call("EVAL", "return {redis.acl_check_cmd('SET', 'a', 1), "
            + "redis.acl_check_cmd('SET', 'b', 1), redis.acl_check_cmd('INCR', 'a')}", "0"));
        Assert.StartsWith("-ERR Invalid command passed to redis.acl_check_cmd() script:",
            _guest.Call("EVAL", "return redis.acl_check_cmd('nosuch')", "0"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR Lua redis lib command arguments must be strings or integers script:",
            _guest.Call("EVAL", "return redis.acl_check_cmd({})", "0"), StringComparison.Ordinal);
        Assert.Equal(NoKey, _guest.Call("EVAL", "return 1", "1", "b"));
        Assert.Equal(Ok, _admin.Call("EVAL", "return redis.call('SET', 'b', 1)", "0"));
        _admin.Call("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return redis.call('GET', 'b') end)");
        Assert.StartsWith("-ERR ACL failure in script: No permissions", _guest.Run("FCALL f 0"), StringComparison.Ordinal);
        Assert.Equal("$1\r\n1\r\n", _admin.Run("FCALL f 0"));
    }

    [Fact]
    public void A_client_that_waited_is_checked_when_it_is_served()
    {
        Become("+@all ~a*");
        Assert.Equal("", _guest.Run("BLPOP a 0"));
        _admin.Run("ACL SETUSER guest resetkeys");
        Assert.Equal(":1\r\n", _admin.Run("LPUSH a 1"));
        Assert.Equal(NoKey, _guest.Read());
        Assert.Equal(":1\r\n", _admin.Run("LLEN a"));
    }

    [Fact]
    public void Sort_needs_permission_for_all_keys_to_look_others_up()
    {
        Become("(+sort ~a) (+get %R~*) ~b");
        _admin.Run("RPUSH a 1");
        _admin.Run("SET w1 secret");
        Assert.Equal("*1\r\n$1\r\n1\r\n", _guest.Run("SORT a"));
        Assert.Equal("-ERR BY option of SORT denied due to insufficient ACL permissions.\r\n", _guest.Run("SORT a BY w*"));
        Assert.Equal("-ERR GET option of SORT denied due to insufficient ACL permissions.\r\n", _guest.Run("SORT a GET w*"));
        _admin.Run("ACL SETUSER guest (+sort ~a %R~*)");
        Assert.Equal("*1\r\n$6\r\nsecret\r\n", _guest.Run("SORT a GET w*"));
    }

    // Real servers check only the first STORE, no key of PFMERGE without sources, and take a consumer named STREAMS for the keyword.
    [Theory]
    [InlineData("GEORADIUS a 1 1 1 km STORE a STORE b")]
    [InlineData("PFMERGE b")]
    [InlineData("XREADGROUP COUNT 1 GROUP g streams STREAMS b >")]
    [InlineData("XREADGROUP GROUP g STREAMS STREAMS b >")]
    [InlineData("XREAD COUNT streams STREAMS b 0")]
    [InlineData("SORT a STORE a STORE b")]
    [InlineData("MIGRATE 127.0.0.1 1 _ 0 1 KEYS b KEYS a")]
    [InlineData("MIGRATE 127.0.0.1 1 _ 0 1 AUTH2 KEYS a KEYS b")]
    public void A_key_cannot_hide_behind_other_arguments(string line)
    {
        Become("+@all ~a ~s* ~S*");
        Assert.Equal(NoKey, _guest.Call([.. Array.ConvertAll(line.Split(' '), static word => word == "_" ? "" : word)]));
    }

    [Fact]
    public void Patterns_with_many_stars_do_not_stop_the_node()
    {
        Become("+@all ~" + string.Concat(Enumerable.Repeat("a*", 500)) + "b &" + new string('*', 500) + "b");
        Assert.Equal(NoKey, _guest.Run("GET " + new string('a', 5000)));
        Assert.Equal("-NOPERM No permissions to access a channel\r\n", _guest.Run("PUBLISH " + new string('a', 5000) + " x"));
    }

    [Theory]
    [InlineData("GET a1")]
    [InlineData("MGET a1 b a2")]
    [InlineData("SORT_RO a1 BY nosort")]
    [InlineData("PUBLISH c1 x")]
    [InlineData("PING")]
    public void Checking_a_call_allocates_nothing(string line)
    {
        const int Calls = 1000;
        byte[] call = Encoding.ASCII.GetBytes(line + "\r\n");
        byte[] pipeline = [.. Enumerable.Repeat(call, Calls).SelectMany(static bytes => bytes)];
        long Allocated(NetClient client)
        {
            client.Send(pipeline);
            Assert.DoesNotContain("-NOPERM", client.Read(), StringComparison.Ordinal);
            long before = GC.GetAllocatedBytesForCurrentThread();
            client.Send(pipeline);
            long after = GC.GetAllocatedBytesForCurrentThread();
            client.Read();
            return after - before;
        }

        Become("(+info) (+@all -flushall ~a* %R~b* &c*)");
        Assert.InRange(Allocated(_guest) - Allocated(_admin), -Calls, Calls);
    }

    [Fact]
    public void First_arguments_can_be_allowed_alone()
    {
        Become("+select|1 -debug +object|help ~*");
        Assert.Equal(Ok, _guest.Run("SELECT 1"));
        Assert.StartsWith("-NOPERM", _guest.Run("SELECT 0"), StringComparison.Ordinal);
        Assert.StartsWith("*", _guest.Run("OBJECT HELP"), StringComparison.Ordinal);
        Assert.StartsWith("-NOPERM", _guest.Run("OBJECT ENCODING a"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_log_groups_equal_denials_and_says_where_they_came_from()
    {
        Become("+@all ~a*");
        _admin.Run("ACL LOG RESET");
        for (int i = 0; i < 3; i++) _guest.Run("GET b");
        _guest.Run("MULTI");
        _guest.Run("GET b");
        _guest.Run("DISCARD");
        _guest.Call("EVAL", "return redis.call('GET', 'b')", "0");
        _guest.Run("AUTH nobody wrong");
        string log = _admin.Run("ACL LOG");
        Assert.StartsWith("*4\r\n*20\r\n$5\r\ncount\r\n:1\r\n$6\r\nreason\r\n$4\r\nauth\r\n$7\r\ncontext\r\n$8\r\ntoplevel\r\n"
            + "$6\r\nobject\r\n$4\r\nAUTH\r\n$8\r\nusername\r\n$6\r\nnobody\r\n$11\r\nage-seconds\r\n", log, StringComparison.Ordinal);
        Assert.Contains("$7\r\ncontext\r\n$3\r\nlua\r\n$6\r\nobject\r\n$1\r\nb\r\n", log, StringComparison.Ordinal);
        Assert.Contains("$7\r\ncontext\r\n$5\r\nmulti\r\n$6\r\nobject\r\n$1\r\nb\r\n", log, StringComparison.Ordinal);
        Assert.Contains("$5\r\ncount\r\n:3\r\n$6\r\nreason\r\n$3\r\nkey\r\n$7\r\ncontext\r\n$8\r\ntoplevel\r\n", log,
            StringComparison.Ordinal);
        Assert.Contains(" cmd=eval user=guest ", log, StringComparison.Ordinal);
        Assert.StartsWith("*1\r\n", _admin.Run("ACL LOG 1"), StringComparison.Ordinal);
        string info = _admin.Run("INFO stats");
        Assert.Contains("acl_access_denied_auth:1\r\nacl_access_denied_cmd:0\r\nacl_access_denied_key:5\r\n", info,
            StringComparison.Ordinal);
        _admin.Run("CONFIG SET acllog-max-len 2");
        _guest.Run("GET c");
        Assert.StartsWith("*2\r\n", _admin.Run("ACL LOG"), StringComparison.Ordinal);
    }

    [Fact]
    public void Dryrun_names_the_reason()
    {
        Become("+get ~a* &news");
        Assert.Equal(Ok, _admin.Run("ACL DRYRUN guest GET a"));
        Assert.Equal("$56\r\nUser guest has no permissions to access the 'b' key\r\n"[5..], _admin.Run("ACL DRYRUN guest GET b")[5..]);
        Assert.Equal("-ERR User 'nobody' not found\r\n", _admin.Run("ACL DRYRUN nobody GET b"));
        Assert.Equal("-ERR wrong number of arguments for 'get' command\r\n", _admin.Run("ACL DRYRUN guest GET"));
    }

    private void Become(string rules)
    {
        Assert.Equal(Ok, _admin.Run("ACL SETUSER guest on nopass " + rules));
        Assert.Equal(Ok, _guest.Run("AUTH guest any"));
    }
}

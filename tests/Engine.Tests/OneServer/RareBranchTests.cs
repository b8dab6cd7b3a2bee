using System.Globalization;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>A script leaves its slot in a rare branch. Only these calls copy its keys. A tab stands for a space.</summary>
public sealed class RareBranchTests
{
    private const string Rarely = "if(ARGV[1]=='rare')then\tredis.call('INCR','log:errors')end\treturn(7)";
    private const string Source = $"redis.call('RPUSH',KEYS[1]or'log:b{{b}}',ARGV[1]){Rarely}", Log = $"EVAL {Source} 1 log:a";

    private static readonly string Large = new('x', 30_000);

    private readonly ShardedCluster _cluster = PortScene.Start(change: static o => o.ClusterTransactionMaxBytes = 100_000);
    private int _earlierCopyCount;

    public static TheoryData<string> Ways =>
    [
        $"{Log} ?",
        "EVALSHA # 1 log:a ?",
        "FCALL log 1 log:a ?",
        $"EVAL {Source} 0 ?",
        $"INCR b; LLEN log:a; {Log} ?",
        $"MULTI; {Log} ?; EXEC",
        "MULTI; INCR {log:a}n; PUBLISH news 1; EVALSHA # 1 log:a ?; EXEC",
        "MULTI; MSET a 1 b 1 c 1; PUBLISH news 1; EVALSHA # 1 log:a ?; EXEC",
        "WATCH a; MULTI; FCALL log 1 log:a ?; EXEC",
    ];

    [Theory]
    [MemberData(nameof(Ways))]
    public void Ordinary_calls_copy_nothing_and_rare_ones_work(string way)
    {
        string calls = Prepare(way, largeElements: 1);
        for (int node = 0; node < 3; node++)
        {
            Assert.EndsWith(":7", Talk(node, calls, $"usual{node}"));
            Assert.Equal(node, CopyCount());
            Assert.EndsWith(":7", Talk(node, calls, "rare"));
        }

        Assert.Equal("$1 4", _cluster.Talk("GET log:errors"));
        Assert.Equal(2 + 7, ElementCount());
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public void Beyond_the_copy_limit_only_rare_calls_are_refused(string way)
    {
        string calls = Prepare(way, largeElements: 4);
        for (int node = 0; node < 3; node++) Assert.Matches("has written nothing.*key group log", Talk(node, calls, "rare"));
        for (int node = 0; node < 3; node++) Assert.EndsWith(":7", Talk(node, calls, "usual"));
        Assert.Equal(8 + 3, ElementCount());
    }

    [Theory]
    [InlineData("SET k 0", "redis.call('INCR','k')")]
    [InlineData("HSET k large @", "redis.call('HINCRBY','k','n',1)")]
    [InlineData("ZADD k 0 @", "redis.call('ZINCRBY','k',1,'n')")]
    [InlineData("SADD k @", "redis.call('SADD','k',redis.call('SCARD','k'))+redis.call('SCARD','k')-2")]
    [InlineData("RPUSH k 1 2 3 4 5 6 7 @", "redis.call('LMOVE','k','{k}active','LEFT','RIGHT')")]
    [InlineData("XADD k * f @", "redis.call('XADD','k','*','f',1)and(redis.call('XLEN','k')-1)")]
    [InlineData("SET k @", "redis.call('APPEND','k','x')")]
    public void A_branch_may_depend_on_what_the_script_has_written(string fill, string number)
    {
        string call = $"EVAL if(({number})%3==1)then\tredis.call('INCR','a')end\treturn(7) 1 k";
        LeaveSlot($"{fill.Replace("@", Large)}; {call}");
        Assert.Equal(":7 :7 :7 :7 :7 :7 $1 3", _cluster.Talk(string.Concat(Enumerable.Repeat($"{call}; ", 6)) + "GET a"));
        Assert.Equal(2, CopyCount());
    }

    [Theory]
    [InlineData("")]
    [InlineData("INCR b; ")]
    public void A_branch_may_depend_on_an_earlier_command_of_its_transaction(string other)
    {
        string calls = $"MULTI; {other}LPUSH k ?; EVAL ARGV[1]=redis.call('LPOP','k'){Rarely} 1 k; EXEC";
        LeaveSlot($"RPUSH k {Large}; {calls}");
        Assert.EndsWith(":7", Talk(0, calls, "usual"));
        Assert.EndsWith(":7", Talk(0, calls, "rare"));
        Assert.Equal(1, CopyCount());
    }

    [Theory]
    [InlineData("redis.call('LINSERT','k','AFTER',0,0)", 0)]
    [InlineData("if(ARGV[1]~='rare')then\treturn\tredis.call('LINSERT','k','AFTER',0,0)end\tredis.call('INCR','{k}n')", 0)]
    [InlineData("local\tn=redis.call('LREM','k',1,'x')", 0)]
    [InlineData("redis.call('SELECT',0)redis.call('PUBLISH','news',redis.call('TIME')[1])", 0)]
    [InlineData("local\tn=redis.call('LINSERT','k','AFTER',0,0)", 1)]
    [InlineData("pcall(function()redis.call('LINSERT','k','AFTER',0,0)end)", 1)]
    [InlineData("redis.call('LINSERT','k','AFTER',0,0)local\tn=redis.call('LLEN','k')", 1)]
    [InlineData("redis.call('RPUSH','k',math.random(9))", 0)]
    [InlineData("for\ti=1,33\tdo\tredis.call('RPUSH','k',math.random(9))end\t", 1)]
    public void A_call_copies_only_if_it_looks_at_something_unknown(string code, int copyCount)
    {
        string call = $"EVAL {code}{Rarely} 1 k ?";
        LeaveSlot($"RPUSH k {Large}; {call}");
        Assert.StartsWith(":", Talk(0, call, "usual"));
        Assert.Equal(copyCount, CopyCount());
    }

    [Theory]
    [InlineData("?")]
    [InlineData("MULTI; ?; EXEC")]
    [InlineData("MULTI; INCR b; ?; EXEC")]
    public void Beyond_the_copy_limit_a_branch_on_a_counter_leaves_no_write(string way)
    {
        string calls = way.Replace("?", "EVAL if(redis.call('RPUSH','k',1)%2==1)then\tredis.call('INCR','a')end\treturn(7) 1 k");
        _cluster.Talk($"RPUSH k {Large} {Large} {Large} {Large}");
        for (int node = 0; node < 3; node++) Assert.Contains("has written nothing", Talk(node, calls, ""));
        Assert.Equal(":4", _cluster.Talk("LLEN k"));
    }

    [Theory]
    [InlineData("1 c")]
    [InlineData("0")]
    public void Copies_repeat_the_random_numbers_that_have_led_to_them(string keys)
    {
        string call = $"EVAL redis.call('SADD','{{c}}',math.random(1e9))if(math.random(3)==1)then\tARGV[1]='rare'end\t{Rarely} {keys} ?";
        LeaveSlot(call);
        for (int i = 0; i < 60; i++) Assert.Equal(":7", Talk(i % 3, call, "usual"));
        Assert.InRange(CopyCount(), 10, 30);
        Assert.Equal($":61 :{CopyCount() + 1}", _cluster.Talk("SCARD {c}; INCRBY log:errors 0"));
    }

    [Fact]
    public void A_dry_run_reports_no_refused_command()
    {
        const string Call = $"EVAL redis.call('INCR','c')redis.pcall('STRLEN','c'){Rarely} 1 c ?";
        LeaveSlot(Call);
        _cluster.Talk("ACL SETUSER app on >secret ~* +@all -strlen");
        Assert.Equal("+OK :7", Talk(1, $"AUTH app secret; {Call}", "usual"));
        Assert.Equal(1, Sum(_cluster.Ask(_cluster[1], "INFO stats"), "acl_access_denied_cmd:"));
        Assert.Equal(1, Sum(_cluster.Ask(_cluster[1], "INFO commandstats"), @"cmdstat_strlen:\S*?rejected_calls="));
    }

    [Fact]
    public void A_streak_of_failures_neither_stops_ordinary_calls_nor_ends_by_them()
    {
        const string Call = $"EVAL redis.call('RPUSH','k',ARGV[1]=='rare'and(redis.call('LINSERT','k','AFTER',0,0))or(1)){Rarely} 1 k ?";
        _cluster.Talk($"RPUSH k {Large} {Large} {Large} {Large}");
        for (int failure = 0; failure < 3; failure++) LeaveSlot(Call);
        foreach (string calls in new[] { Call, $"MULTI; {Call}; EXEC", $"MULTI; INCR b; {Call}; EXEC" })
        {
            Assert.EndsWith(":7", Talk(0, calls, "usual"));
            Assert.Contains(calls.Contains("INCR b") ? "no dry run can follow" : "keeps failing", Talk(0, calls, "rare"));
        }
    }

    [Fact]
    public void A_dry_run_leaves_the_variables_of_a_library_as_they_were()
    {
        Load("local n,seen=0,{}", $"n=n+1 seen[#seen+1]=n redis.call('RPUSH','k',n..#seen){Rarely}");
        Assert.Equal(":7 :7 *2 $2 11 $2 22", _cluster.Talk("FCALL log 1 k x; FCALL log 1 k x; LRANGE k 0 -1"));
        Assert.Equal(0, CopyCount());
    }

    // Each new table has the next address, so a dry run and the real one take turns.
    [Fact]
    public void A_script_that_would_differ_from_its_dry_run_never_runs_half()
    {
        const string Call = "EVAL redis.call('INCR','k')if(tonumber(tostring({}):sub(-2),16)%64==0)then\tredis.call('INCR','a')end 1 k";
        int doneCount = Enumerable.Range(0, 6).Count(_ => _cluster.Talk(Call) == "$-1");
        Assert.InRange(doneCount, 5, 6);
        Assert.Equal($"$1 {doneCount}", _cluster.Talk("GET k"));
    }

    private string Prepare(string way, int largeElements)
    {
        Load("", Source);
        for (int i = 0; i < largeElements; i++) _cluster.Talk($"RPUSH log:a {Large}; RPUSH log:b{{b}} {Large}");
        string calls = way.Replace("#", _cluster.Talk($"SCRIPT LOAD {Source}")[^40..]);
        LeaveSlot(calls);
        return calls;
    }

    private void Load(string variables, string body) => _cluster.Call(
        _cluster.Port(), "FUNCTION", "LOAD", $"#!lua name=l\n{variables} redis.register_function('log',function(KEYS,ARGV){body}end)");

    // The nodes remember the script afterwards.
    private void LeaveSlot(string calls)
    {
        Assert.Matches(":7$|CROSSSLOT", Talk(0, calls, "rare"));
        _cluster.Net.Run(50);
        _earlierCopyCount += CopyCount();
    }

    private string Talk(int node, string calls, string argument) => _cluster.Talk(_cluster.Port(node), calls.Replace("?", argument));

    private int ElementCount() => Sum(_cluster.Talk("LLEN log:a; LLEN log:b{b}"), ":");

    private int CopyCount() =>
        _cluster.Net.Hosts.Sum(host => Sum(_cluster.Ask(host, "INFO transactions"), "txn_calls_on_copies:")) - _earlierCopyCount;

    private static int Sum(string text, string label) =>
        Regex.Matches(text, label + @"(\d+)").Sum(static match => int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture));
}

using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Scripting;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>A worker's script has needed another slot before, and loses no job. Its queue is c, on the second shard.</summary>
public sealed class RepeatedFailureTests
{
    // It makes the call that its arguments name, and then uses another shard.
    private const string Source = "return({redis.call(unpack(ARGV)),redis.call('STRLEN','a')})", Take = $"EVAL {Source} 1 c";
    private const string List = "RPUSH c 1 2 3 @ 4 5", SortedSet = "ZADD c 1 x 2 y 3 @ 4 z";

    private static readonly string Large = new('x', 20_000);

    private readonly ShardedCluster _cluster =
        PortScene.Start(change: static o => (o.ClusterTransactionMaxBytes, o.ClusterCallTimeoutMs) = (10_000, 500));

    [Theory]
    [InlineData(List, $"{Take} LPOP c")]
    [InlineData(List, "FCALL take 1 c RPOP c")]
    [InlineData(List, $"MULTI; {Take} LPOP c; DEL c; EXEC", "-EXECABORT")]
    [InlineData(List, $"WATCH b; MULTI; {Take} LPOP c; EXEC")]
    [InlineData("SADD c x y @", $"{Take} SPOP c 2")]
    public void A_queue_beyond_the_copy_limit_keeps_its_jobs(string fill, string calls, string error = "has written nothing")
    {
        _cluster.Call(_cluster.Port(), "FUNCTION", "LOAD", $"#!lua name=l\nredis.register_function('take',function(KEYS,ARGV){Source}end)");
        LeaveSlot(calls);
        Fill(fill);
        AssertRefused(calls, error);
    }

    // The script leaves its slot only if the dry run has got the reply that the command really has.
    [Theory]
    [InlineData(List, "LPOP c,RPOP c,LPOP c 2,LTRIM c 1 -1")]
    [InlineData(SortedSet, "ZPOPMIN c,ZPOPMAX c,ZPOPMIN c 2,ZREM c x x y q,ZREMRANGEBYSCORE c (1 3")]
    [InlineData("SADD c x y @", "SREM c x x q")]
    [InlineData("HSET c x 1 y @", "HDEL c x y q")]
    public void A_dry_run_knows_the_reply_of_a_removal(string fill, string removals)
    {
        const string Reply = "cjson.encode(redis.call(unpack(ARGV,2)))";
        const string LeavesIf = $"EVAL return({Reply}==ARGV[1]and(redis.call('GET','a'))or(7)) 1 c";
        LeaveSlot($"{LeavesIf} 0 DEL c");
        foreach (string removal in removals.Split(','))
        {
            Fill(fill);
            string real = _cluster.Talk($"EVAL return({Reply}) 1 c - {removal}").Split(' ')[1], rest = Contents();
            Fill(fill);
            AssertRefused($"{LeavesIf} {real} {removal}", "has written nothing");
            Assert.Equal(":7", _cluster.Talk($"{LeavesIf} other {removal}"));
            Assert.Equal(rest, Contents());
        }
    }

    [Theory]
    [InlineData("if(redis.call('LLEN','c')==6)then\tredis.call('GET','a')end")]
    [InlineData("for\ti=1,3e6\tdo\tend")]
    public void A_call_that_works_in_place_runs_once_after_its_dry_run(string code)
    {
        string call = $"EVAL local\tid=redis.call('LPOP',table.remove(KEYS))or(redis.call('GET','a')){code}\treturn(id) 1 c";
        LeaveSlot(call);
        Fill(List);
        Assert.Equal("$1 1 :5", _cluster.Talk($"{call}; LLEN c"));
    }

    [Theory]
    [InlineData("redis.pcall('RPUSH','a',job)")]
    [InlineData("pcall(redis.call,'RPUSH','a',job)")]
    public void A_script_that_would_catch_the_error_is_refused_too(string code)
    {
        Fill(List);
        AssertRefused($"EVAL local\tjob=redis.call('LPOP','c'){code} 1 c", "has written nothing");
    }

    [Theory]
    [InlineData($"{Take} INCR c")]
    [InlineData($"MULTI; {Take} INCR c; DEL c; EXEC")]
    public void A_call_whose_other_key_is_beyond_the_copy_limit_is_refused(string calls)
    {
        LeaveSlot(calls);
        Fill("SET c 1; SET a @");
        AssertRefused(calls, "Nothing has run");
    }

    [Fact]
    public void A_transaction_waits_for_the_verdict_of_a_paused_shard_and_then_runs_whole()
    {
        const string Calls = $"MULTI; {Take} INCR c; EXEC";
        LeaveSlot(Calls);
        _cluster.Ask(_cluster[1], "CLIENT PAUSE 800 ALL");
        Assert.Equal("+OK +QUEUED *1 *2 :2 :0", _cluster.Talk(Calls));
    }

    // With a script that declares no keys, it begins on copies.
    [Fact]
    public void A_call_that_has_waited_in_vain_for_its_own_shard_does_not_run_after_the_outage()
    {
        LeaveSlot($"MULTI; {Take} INCR c; EXEC");
        _cluster.Ask(_cluster[1], "CLIENT PAUSE 800 ALL");
        Assert.Contains("TRYAGAIN", _cluster.Talk($"MULTI; EVAL return(1) 0; {Take} INCR c; EXEC"), StringComparison.Ordinal);
        _cluster.Net.Run(500);
        Assert.Equal("$1 1", _cluster.Talk("GET c"));
    }

    // Libraries send EVAL only after NOSCRIPT, which the owner has no reason for.
    [Theory]
    [InlineData("EVALSHA # 1 c LPOP c", "*2 $1 1 :0")]
    [InlineData("EVALSHA # 1 c RPOP c 1", "*2 *1 $1 3 :0")]
    [InlineData("MULTI; EVALSHA # 1 c LPOP c; EXEC", "*1 *2 $1 1 :0")]
    [InlineData("MULTI; INCR b; EVALSHA # 1 c LPOP c; EVALSHA # 1 c LPOP c; EXEC", "*3 :1 *2 $1 1 :0 *2 $1 2 :0")]
    public void A_worker_whose_node_has_never_seen_the_source_gets_its_job(string calls, string reply)
    {
        LeaveSlot($"{Take} LPOP c");
        Fill("RPUSH c 1 2 3");
        Assert.EndsWith(reply, _cluster.Talk(_cluster.Port(2), WithSha(calls)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_remembered_script_that_no_node_has_any_more_is_unknown()
    {
        LeaveSlot($"{Take} LPOP c");
        string replies = _cluster.Talk(WithSha("SCRIPT FLUSH; MULTI; INCR b; EVALSHA # 1 c LPOP c; EXEC"));
        Assert.Contains("*2 :1 -NOSCRIPT", replies, StringComparison.Ordinal);
    }

    // A node that has stood still for some milliseconds interrupts a script at each command.
    [Fact]
    public void A_dry_run_that_is_often_interrupted_still_saves_the_job()
    {
        const string Call = $"EVAL for\ti=1,100\tdo\tredis.call('LLEN','c')end\t{Source} 1 c LPOP c";
        LeaveSlot(Call);
        Fill(List);
        _cluster[1].InterruptsAtEachChance = true;
        AssertRefused(Call, "has written nothing");
    }

    [Fact]
    public void A_dry_run_that_takes_long_gives_way_to_an_undo()
    {
        const string Call = $"EVAL for\ti=1,400\tdo\tredis.call('LLEN','c')end\t{Source} 1 c LPOP c";
        LeaveSlot(Call);
        Fill(List);
        _cluster[1].TickNs = 400_000;
        FailHalfway(Call);
        _cluster[1].TickNs = 0;
        Assert.Equal(":6", _cluster.Talk("LLEN c"));
    }

    [Fact]
    public void A_script_that_no_dry_run_can_follow_is_refused_only_after_failures_in_a_row()
    {
        const string Call = "EVAL redis.call('LPOP','c')local\tn=redis.call('LPOS','c',1)return(redis.call('EXISTS',ARGV[1])) 1 c";
        LeaveSlot($"{Call} a");
        Fill("RPUSH c 1 2 3 4 5 6 7 8 @");
        for (int round = 0; round < 2; round++)
        {
            FailHalfway($"{Call} a");
            Assert.Equal(":1", _cluster.Talk($"{Call} c"));
        }

        FailHalfway($"{Call} a");
        FailHalfway($"{Call} a");
        AssertRefused($"{Call} a", "has written nothing");
        Fill("RPUSH c 1");
        Assert.Equal(":0", _cluster.Talk($"{Call} a"));
    }

    private static string WithSha(string calls) =>
        calls.Replace("#", ScriptId.Of(Encoding.ASCII.GetBytes(Source)).ToString(), StringComparison.Ordinal);

    private void LeaveSlot(string calls)
    {
        _cluster.Talk(calls);
        _cluster.Net.Run(50);
    }

    private void FailHalfway(string calls)
    {
        Assert.Contains("writes have been undone", _cluster.Talk(calls), StringComparison.Ordinal);
        _cluster.Net.Run(50);
    }

    private void Fill(string calls) => _cluster.Talk($"DEL c; {calls.Replace("@", Large, StringComparison.Ordinal)}");

    // The members of a set have no order.
    private string Contents() => _cluster.Talk("GET c; LRANGE c 0 -1; ZRANGE c 0 -1; SCARD c; HLEN c");

    private void AssertRefused(string calls, string error)
    {
        string before = Contents();
        foreach (NetClient client in Enumerable.Range(0, 3).Select(_cluster.Port))
            Assert.Contains(error, _cluster.Talk(client, calls), StringComparison.Ordinal);
        Assert.Equal(before, Contents());
    }
}

using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>A script that no node has seen fail takes a job from c, and files it on another shard. A tab stands for a space.</summary>
public sealed class FirstCallTests
{
    private const string Take = "local\tjob=redis.call('LPOP',KEYS[1])", File = "redis.call('RPUSH',ARGV[1],job)return(job)";

    // No dry run can follow it.
    private const string Unknown = "local\tall=redis.call('KEYS','{c}*')";

    private static readonly string Large = new('x', 20_000);

    private readonly ShardedCluster _cluster = PortScene.Start(replicas: 1, change: static o => o.ClusterTransactionMaxBytes = 10_000);

    public static TheoryData<string, int> Ways => new(
        from way in (string[])
        [
            "EVAL ? 1 c a", "EVALSHA # 1 c a", "FCALL take 1 c a", "MULTI; EVAL ? 1 c a; EXEC", "MULTI; INCR {c}n; EVALSHA # 1 c a; EXEC",
            "MULTI; INCR b; FCALL take 1 c a; EXEC", "WATCH b; MULTI; EVAL ? 1 c a; EXEC",
        ]
        from node in (int[])[0, 1]
        select (way, node));

    [Theory]
    [MemberData(nameof(Ways))]
    public void The_first_call_runs_whole(string way, int node)
    {
        _cluster.Talk("RPUSH c 1 2");
        Assert.EndsWith("$1 1", Call(way, Take + File, node), StringComparison.Ordinal);
        Assert.Equal("*1 $1 2 *1 $1 1", _cluster.Talk("LRANGE c 0 -1; LRANGE a 0 -1"));
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public void A_first_call_that_copies_cannot_serve_writes_nothing(string way, int node)
    {
        _cluster.Talk($"RPUSH c 1 {Large}");
        Assert.Contains("CROSSSLOT", Call(way, Take + File, node), StringComparison.Ordinal);
        Assert.Equal(":2 :0", _cluster.Talk("LLEN c; EXISTS a b {c}n"));
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public void A_call_that_neither_a_dry_run_nor_copies_can_follow_is_undone_or_refused(string way, int node)
    {
        _cluster.Talk("RPUSH c 1 2");
        bool isAlone = !way.Contains("INCR") && !way.Contains("WATCH");
        string reply = Call(way, Unknown + Take + File, node);
        Assert.Contains(isAlone ? "writes have been undone" : "EXECABORT", reply, StringComparison.Ordinal);
        Assert.Equal("*2 $1 1 $1 2 :0", _cluster.Talk("LRANGE c 0 -1; EXISTS a b {c}n"));
    }

    [Theory]
    [InlineData("redis.call('GET','a')")]
    [InlineData("redis.pcall('GET','a')")]
    [InlineData("pcall(redis.call,'GET','a')")]
    [InlineData("redis.call('DBSIZE')")]
    public void An_undo_restores_values_and_expirations_in_all_databases_and_on_the_replica(string failing)
    {
        const string Writes = "redis.call('DEL','c')redis.call('SET','{c}new',1)redis.call('PERSIST','{c}s')redis.call('MOVE','{c}s',1)"
            + "redis.call('SELECT',2)redis.call('RPUSH','c',1)";
        ShardedCluster cluster = PortScene.Start(replicas: 1, isDurable: true, static o => o.ClusterDatabases = 16);
        cluster.Talk($"RPUSH c 1 {Large}; SET {{c}}s 1 EX 1000");
        string before = cluster.Ask(cluster[1], "DEBUG DIGEST");
        Assert.Contains("writes have been undone", cluster.Talk($"EVAL {Unknown}{Writes}{failing} 1 c"), StringComparison.Ordinal);
        cluster.Net.Run(100);
        Assert.Equal([before, before], [cluster.Ask(cluster[1], "DEBUG DIGEST"), cluster.Ask(cluster[4], "DEBUG DIGEST")]);
        Assert.Matches(":(1000|99.) :2", cluster.Talk("TTL {c}s; LLEN c"));
    }

    [Theory]
    [InlineData("redis.call('FT.SEARCH','i','*')")]
    [InlineData("redis.pcall('FT.INFO','i')")]
    [InlineData("return(redis.call('TS.MRANGE','-','+','FILTER','a=1'))")]
    [InlineData("redis.call('SORT',KEYS[1],'BY','weight:*')")]
    [InlineData("return(redis.call('SORT',KEYS[1],'GET','name:*'))")]
    public void A_command_that_no_script_can_use_on_several_shards_costs_no_job(string failing)
    {
        _cluster.Talk("RPUSH c 1 2");
        foreach (string way in (string[])["EVAL ? 1 c", "FCALL take 1 c", "MULTI; INCR {c}n; EVAL ? 1 c; EXEC"])
        {
            Assert.Contains("CROSSSLOT", Call(way, Take + failing, node: 0), StringComparison.Ordinal);
            Assert.Equal(":2 :0", _cluster.Talk("LLEN c; EXISTS {c}n"));
        }
    }

    [Fact]
    public void A_script_that_has_started_again_in_another_slot_runs_whole()
    {
        _cluster.Talk("RPUSH {c} 1 2");
        Assert.Equal("$1 1 :1 :1", _cluster.Talk($"EVAL KEYS[1]='{{c}}'{Take}{File} 0 a; LLEN {{c}}; LLEN a"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_script_without_keys_runs_whole_after_a_write_of_its_transaction(int node)
    {
        string calls = "RPUSH c 1 2; MULTI; LPOP c; EVAL return(redis.call('RPUSH',ARGV[1],1)) 0 a; EXEC";
        Assert.EndsWith("*2 $1 1 :1", _cluster.Talk(_cluster.Port(node), calls), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "")]
    [InlineData(1, "")]
    [InlineData(1, "INCR b; ")]
    public void A_transaction_whose_script_needs_all_keys_writes_nothing(int node, string other)
    {
        _cluster.Talk("RPUSH c 1 2");
        string calls = $"MULTI; LPOP c; {other}EVAL return(redis.call('DBSIZE')) 1 {{c}}x; EXEC";
        Assert.Contains("cannot use DBSIZE", _cluster.Talk(_cluster.Port(node), calls), StringComparison.Ordinal);
        Assert.Equal(":2 :0", _cluster.Talk("LLEN c; EXISTS b"));
    }

    [Theory]
    [InlineData(0, "MULTI; LPOP c; ?; EXEC")]
    [InlineData(1, "MULTI; LPOP c; ?; EXEC")]
    [InlineData(1, "MULTI; ?; LPOP c; EXEC")]
    [InlineData(0, "MULTI; INCR b; ?; EXEC")]
    [InlineData(1, "MULTI; EVALSHA 0123456789012345678901234567890123456789 1 c; LPOP c; ?; EXEC")]
    [InlineData(1, "WATCH b; MULTI; LPOP c; ?; EXEC")]
    public void A_transaction_that_neither_a_dry_run_nor_copies_can_serve_writes_nothing(int node, string calls)
    {
        _cluster.Talk($"RPUSH c 1 2 {Large}");
        string reply = _cluster.Talk(_cluster.Port(node), calls.Replace("?", $"EVAL {Unknown}{Take}{File} 1 c a"));
        Assert.Matches("-EXECABORT .* CROSSSLOT .* by itself", reply);
        Assert.Equal(":3 :0", _cluster.Talk("LLEN c; EXISTS a b"));
    }

    [Fact]
    public void Such_a_transaction_runs_if_its_script_has_a_hash_tag()
    {
        _cluster.Talk($"RPUSH {{c}}in 1 2 {Large}");
        string calls = $"MULTI; LPOP {{c}}in; EVAL {Unknown}{Take}{File} 1 {{c}}in {{c}}out; EXEC";
        Assert.EndsWith("*2 $1 1 $1 2", _cluster.Talk(calls), StringComparison.Ordinal);
    }

    [Fact]
    public void A_write_that_could_not_be_undone_is_refused()
    {
        _cluster.Talk("CONFIG SET proto-max-bulk-len 1mb; SETRANGE c 1000000 x; SETRANGE {c}d 1000000 x");
        string reply = _cluster.Talk($"EVAL {Unknown}redis.call('DEL','c')redis.call('DEL','{{c}}d') 1 c");
        Assert.Contains("Pass all its keys in KEYS", reply, StringComparison.Ordinal);
        Assert.Equal(":2 :2", _cluster.Talk("EXISTS c {c}d; EVAL return(redis.call('DEL',unpack(KEYS))) 2 c {c}d"));
    }

    [Fact]
    public void A_script_cannot_catch_that_refusal_and_go_on_without_its_write()
    {
        _cluster.Talk("CONFIG SET proto-max-bulk-len 1mb; SETRANGE c 1000000 x; SETRANGE {c}d 1000000 x");
        string reply = _cluster.Talk($"EVAL {Unknown}redis.pcall('DEL','c','{{c}}d')redis.call('SET','{{c}}done',1) 1 c");
        Assert.Contains("has written nothing", reply, StringComparison.Ordinal);
        Assert.Equal(":2", _cluster.Talk("EXISTS c {c}d {c}done"));
    }

    [Theory]
    [InlineData("SADD c 1# 2# 3#", "SPOP c|SADD c new 2#|SPOP c 9|SPOP c")]
    [InlineData("SADD c 1# 2# 3#", "SREM c 1# none|SPOP c 0|SPOP c -1")]
    [InlineData("RPUSH c 1 2 3#", "LPOP c 2|RPUSH c 4 5|LPUSHX c 6|RPOP c|RPOPLPUSH c {c}to|LMOVE {c}to c left right|RPOP c 9")]
    [InlineData("HSET c a 1 b 2 large #", "HINCRBY c a 5|HSET c b 3 new 4 b 5|HINCRBY c large 1|HSETNX c n 1|HDEL c a b new n large")]
    [InlineData("ZADD c 0.1 a -inf 2 3 #", "ZADD c GT CH 2 a 7 new|ZINCRBY c 1e-9 #|ZREM c 2|ZREM c a new #")]
    [InlineData("ZADD c 0.1 a -inf 2 3 # 4 b", "ZPOPMIN c|ZPOPMAX c 0|ZPOPMAX c -1|ZPOPMAX c 1|ZADD c 5 2|ZPOPMIN c 9")]
    public void Writes_to_the_elements_of_a_large_key_are_undone(string fill, string writes)
    {
        _cluster.Talk($"{fill.Replace("#", Large)}; EXPIRE c 1000");
        string calls = string.Concat(writes.Split('|').Select(static call => $"redis.pcall('{call.Replace(" ", "','")}')"));
        string script = $"local\tlarge=string.rep('x',{Large.Length}){Unknown}redis.setresp(3){calls.Replace("#'", "'..large")}";
        string before = _cluster.Ask(_cluster[1], "DEBUG DIGEST");
        Assert.Contains("writes have been undone", _cluster.Talk($"EVAL {script}redis.call('GET','a') 1 c"), StringComparison.Ordinal);
        _cluster.Net.Run(100);
        Assert.Equal([before, before], [_cluster.Ask(_cluster[1], "DEBUG DIGEST"), _cluster.Ask(_cluster[4], "DEBUG DIGEST")]);
    }

    [Fact]
    public void A_script_pops_from_a_sorted_set_that_is_too_large_to_save()
    {
        string members = string.Join(' ', Enumerable.Range(0, 60).Select(i => $"{i} {i}{Large}"));
        _cluster.Talk($"CONFIG SET proto-max-bulk-len 1mb; ZADD c {members}");
        Assert.Equal(":2 :59", _cluster.Talk($"EVAL {Unknown}return(#redis.call('ZPOPMIN',KEYS[1])) 1 c; ZCARD c"));
    }

    [Fact]
    public void The_time_for_the_dry_run_of_a_transaction_grows_with_its_calls()
    {
        const int Count = 1000;
        const string Add = "EVAL return(redis.call('SET',KEYS[1]..redis.call('INCR',KEYS[1]),1)) 1 {c}";
        _cluster[1].TickNs = 80_000;
        _cluster.Talk(_cluster.Port(1), $"MULTI; {string.Join("; ", Enumerable.Repeat(Add, Count))}; EXEC");
        _cluster[1].TickNs = 0;
        Assert.Equal($":{Count + 1}", _cluster.Talk("DBSIZE"));
        // Copies would have been tried, and have reached a limit.
        Assert.Equal(0, _cluster[1].Node.State.Statistics.Transactions.Refused);
    }

    [Fact]
    public void A_script_pops_from_a_set_that_is_too_large_to_save()
    {
        _cluster.Talk($"CONFIG SET proto-max-bulk-len 1mb; SADD c {string.Join(' ', Enumerable.Range(0, 60).Select(i => i + Large))}");
        Assert.Equal(":1 :59", _cluster.Talk("EVAL return(redis.call('RPUSH',ARGV[1],redis.call('SPOP',KEYS[1]))) 1 c {c}taken; SCARD c"));
    }

    private string Call(string way, string source, int node)
    {
        _cluster.Call(_cluster.Port(), "FUNCTION", "LOAD", $"#!lua name=l\nredis.register_function('take',function(KEYS,ARGV){source}end)");
        string sha = _cluster.Talk($"SCRIPT LOAD {source}")[^40..];
        return _cluster.Talk(_cluster.Port(node), way.Replace("?", source).Replace("#", sha));
    }
}

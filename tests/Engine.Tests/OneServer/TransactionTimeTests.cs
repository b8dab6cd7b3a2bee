using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>The third shard gets the requests of a transaction 20 ms after the others.</summary>
public sealed class TransactionTimeTests
{
    private readonly ShardedCluster _cluster = PortScene.Start();

    public TransactionTimeTests() => _cluster.Talk("MSET a 0 b 0 c 0");

    private long WallMs => _cluster.Net.Time.Wall.Value;

    [Theory]
    [InlineData("MSETEX 3 a 1 b 1 c 1 PX 5000")]
    [InlineData("MSETEX 3 a 1 b 1 c 1 XX PX 5000")]
    [InlineData("MULTI; PEXPIRE a 5000; PEXPIRE b 5000; PEXPIRE c 5000; EXEC")]
    [InlineData("EVAL for\ti=1,3\tdo\tredis.call('PEXPIRE',KEYS[i],5000)end 3 a b c")]
    [InlineData("WATCH b; MULTI; PEXPIRE a 5000; PEXPIRE b 5000; PEXPIRE c 5000; EXEC")]
    public void One_duration_gives_one_end(string calls)
    {
        Late(calls);
        string[] ends = _cluster.Talk("PEXPIRETIME a; PEXPIRETIME b; PEXPIRETIME c").Split(' ');
        Assert.NotEqual(":-1", Assert.Single(ends.Distinct()));
    }

    [Theory]
    [InlineData("EXISTS a b c", ":3", ":0")]
    [InlineData("MSETNX b 1 c 1 a 1", ":0", ":1")]
    [InlineData("EVAL return(redis.call('EXISTS',unpack(KEYS))) 3 a b c", ":3", ":0")]
    [InlineData("SUNIONSTORE g b a", "-WRONGTYPE", ":0")]
    [InlineData("MULTI; APPEND b x; APPEND c x; APPEND a x; EXEC", "*3 :2 :2 :2", "*3 :1 :1 :1")]
    [InlineData("WATCH b; MULTI; APPEND b x; APPEND a x; EXEC", "*2 :2 :2", "*-1")]
    public void Keys_with_one_end_are_all_there_or_all_gone(string calls, string before, string after)
    {
        string[] outcomes = [.. Enumerable.Range(1, 10).Select(step =>
        {
            _cluster.Talk($"MSETEX 3 a 0 b 0 c 0 PXAT {WallMs + 10 + 5 * step}");
            return Late(calls).Replace("+OK ", "", StringComparison.Ordinal).Replace("+QUEUED ", "", StringComparison.Ordinal);
        })];
        Assert.All(outcomes, outcome => Assert.True(outcome.StartsWith(before, StringComparison.Ordinal) || outcome == after, outcome));
        Assert.Equal(2, outcomes.Distinct().Count());
    }

    [Fact]
    public void A_copy_does_not_miss_what_a_rule_has_just_written_to_its_source()
    {
        _cluster.Talk("TS.CREATE {b}raw; TS.CREATE {b}sums; TS.CREATERULE {b}raw {b}sums AGGREGATION sum 10; TS.ADD {b}raw 1 1");
        Assert.Matches("CROSSSLOT .* time series with rules", _cluster.Talk("MULTI; TS.ADD {b}raw 11 1; COPY {b}sums g; EXEC"));
        Assert.Equal(":0 :1", _cluster.Talk("EXISTS g; COPY {b}sums latest"));
    }

    private string Late(string calls)
    {
        _cluster[2].ReceivesAtMs = _cluster.Net.NowMs + 20;
        return _cluster.Talk(calls);
    }
}

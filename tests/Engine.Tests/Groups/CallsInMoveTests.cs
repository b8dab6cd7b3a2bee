using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Xunit;
using static Hexad.Engine.Tests.Groups.GroupScene;

namespace Hexad.Engine.Tests.Groups;

/// <summary>What clients of the port see while a key moves to another shard. K stands for that key.</summary>
public sealed class CallsInMoveTests
{
    private static readonly int Former = ShardOf(ShardedCluster.SlotOf(Stray)), Target = ShardOf(Slot);

    [Theory]
    [InlineData("SET K 1", "INCR K", ":2")]
    [InlineData("SET K 1", "INCR K; INCR a; INCR b; INCR K", ":2 :1 :1 :3")]
    [InlineData("SET K 1", "MGET a K", "*2 $-1 $1 1")]
    [InlineData("SET K 1", "MGET rq:x K", "*2 $-1 $1 1")]
    [InlineData("SET K 1", "MSET a 2 K 2; GET K", "+OK $1 2")]
    [InlineData("SET K 1", "RENAME K a; GET a", "+OK $1 1")]
    [InlineData("SADD K m", "SUNIONSTORE a b K", ":1")]
    [InlineData("SET K 1", "MULTI; INCR K; EXEC", "+OK +QUEUED *1 :2")]
    [InlineData("SET K 1", "MULTI; INCR a; INCR K; EXEC", "+OK +QUEUED +QUEUED *2 :1 :2")]
    [InlineData("SET K 1", "MULTI; INCR rq:x; INCR K; EXEC", "+OK +QUEUED +QUEUED *2 :1 :2")]
    [InlineData("SET K 1", "WATCH K; MULTI; INCR K; EXEC", "+OK +OK +QUEUED *1 :2")]
    [InlineData("SET K 1", "EVAL return(redis.call('incr',KEYS[1])) 1 K", ":2")]
    [InlineData("SET K 1", "EVAL return(redis.call('incr',KEYS[2])) 2 rq:x K", ":2")]
    [InlineData("SET K 1", "EVAL return(redis.call('incr',ARGV[1])) 0 K", ":2")]
    [InlineData("SET K 1", "EVAL return(redis.call('incr',ARGV[1])) 1 a K", ":2")]
    [InlineData("SET K 1", "MULTI; EVAL return(redis.call('incr',KEYS[2])) 2 a K; EXEC", "+OK +QUEUED *1 :2")]
    [InlineData("RPUSH K x", "BLMOVE K rq:x LEFT LEFT 0", "$1 x")]
    [InlineData("SET K 1", "DBSIZE", ":1")]
    [InlineData("SET K 1", "FLUSHALL; DBSIZE", "+OK :0")]
    [InlineData("HSET K f v", "FT.SEARCH all * LIMIT 0 0", "*1 :1")]
    [InlineData("TS.CREATE K LABELS l v", "TS.QUERYINDEX l=v", "*1 $4 K")]
    public void A_call_waits_while_its_key_joins_or_leaves_a_group(string creation, string calls, string replies)
    {
        ShardedCluster cluster = PortScene.Start();
        Assert.Equal("+OK", cluster.Talk("FT.CREATE all SCHEMA f TAG"));
        foreach ((string move, string change, int from, int to) in new[]
            { ($"|{Rq}", $"ADD {Rq}", Former, Target), ($"{Rq}|", "REMOVE rq", Target, Former) })
        {
            cluster.Talk(Named($"DEL a b rq:x K; {creation}"));
            NetClient[] movers = Close(cluster, move);
            Assert.Equal(":1", cluster.Talk(movers[from], Named("DEL K")));
            NetClient client = cluster.Port(from).Post(Named(calls));
            cluster.Net.Run(200);
            cluster.Change(change);
            cluster.Talk(movers[to], Named(creation));
            Open(cluster, movers);
            Assert.Equal(Named(replies), cluster.Hear(client, calls.Split("; ").Length));
        }
    }

    [Theory]
    [InlineData("GET K")]
    [InlineData("MSET a 1 K 1")]
    [InlineData("MULTI; INCR a; INCR K; EXEC")]
    [InlineData("EVAL return(redis.call('incr',ARGV[1])) 0 K")]
    [InlineData("BLPOP a K 0")]
    [InlineData("DBSIZE")]
    [InlineData("FT.SEARCH all *")]
    public void A_wait_ends_without_an_effect_after_the_call_timeout(string calls)
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.ClusterCallTimeoutMs = 200);
        Assert.Equal("+OK", cluster.Talk("FT.CREATE all SCHEMA f TAG"));
        Close(cluster, $"|{Rq}");
        Assert.Contains("TRYAGAIN", cluster.Talk(Named(calls)), StringComparison.Ordinal);
        Assert.Equal(":0", cluster.Talk("EXISTS a"));
    }

    [Fact]
    public void A_listener_hears_only_of_the_expiration_of_a_moving_key()
    {
        ShardedCluster cluster = PortScene.Start();
        Assert.Equal("+OK +OK", cluster.Talk(Named("SET K 1; CONFIG SET notify-keyspace-events Egx")));
        NetClient listener = cluster.Port();
        cluster.Talk(listener, "SUBSCRIBE __keyevent@0__:del; SUBSCRIBE __keyevent@0__:expired");
        NetClient[] movers = Close(cluster, $"|{Rq}");
        Assert.Equal(":1", cluster.Talk(movers[Former], Named("DEL K")));
        Assert.Equal("+OK", cluster.Talk($"SET {{{{7}}moving:{Stray} 1 PX 100"));
        Assert.EndsWith(Named(":expired $4 K"), cluster.Hear(listener), StringComparison.Ordinal);
    }

    [Fact]
    public void A_shard_gets_another_replica_while_keys_are_closed()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1);
        Close(cluster, $"|{Rq}");
        Assert.Equal(ShardedCluster.Ok, cluster.Ask(cluster[4], $"CLUSTER REPLICATE {NetScene.Id(cluster[0])}"));
    }

    private static string Named(string text) =>
        string.Join(' ', text.Split(' ').Select(static word => word is "K" or "K;" ? Stray + word[1..] : word));
}

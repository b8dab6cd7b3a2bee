using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Xunit;
using static Hexad.Engine.Tests.Groups.GroupScene;

namespace Hexad.Engine.Tests.Groups;

/// <summary>Scripts that reach moving keys which they have not declared.</summary>
public sealed class ScriptsInMoveTests
{
    private const string Script = "return(redis.call('incr','rq:n')+redis.call('incr','job:1'))";

    [Theory]
    [InlineData($"EVAL {Script} 1 rq:n", ":2")]
    [InlineData($"EVAL {Script} 0", ":2")]
    [InlineData($"MULTI; EVAL {Script} 1 rq:n; EXEC", "+OK +QUEUED *1 :2")]
    [InlineData($"MULTI; INCR a; EVAL {Script} 1 rq:n; EXEC", "+OK +QUEUED +QUEUED *2 :1 :2")]
    [InlineData("EVAL return(redis.call('keys','job:1*')) 0", "*0")]
    [InlineData("EVAL return(redis.call('keys','job:1*')) 1 rq:n", "*0")]
    public void A_script_waits_while_its_group_gains_a_prefix(string calls, string replies)
    {
        ShardedCluster cluster = Start();
        NetClient[] movers = Close(cluster, $"{Rq}|{Rq},job:");
        cluster.Change($"ADD {Rq},job:");
        NetClient client = cluster.Port().Post(calls);
        cluster.Net.Run(200);
        Assert.Equal("$-1 :1", cluster.Talk("GET rq:n; EVAL return(redis.call('incr',KEYS[1])) 1 other"));
        Open(cluster, movers);
        Assert.Equal(replies, cluster.Hear(client, calls.Split("; ").Length));
    }

    [Fact]
    public void A_script_that_lists_a_hash_tag_waits_while_that_joins_a_group()
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient[] movers = Close(cluster, $"|{Rq}");
        NetClient client = cluster.Port().Post("EVAL return(redis.call('keys','{rq:a}*')) 0");
        cluster.Net.Run(200);
        cluster.Change($"ADD {Rq}");
        Assert.Equal("+OK", cluster.Talk(movers[ShardOf(Slot)], "SET {rq:a}1 1"));
        Open(cluster, movers);
        Assert.Equal("*1 $7 {rq:a}1", cluster.Hear(client));
    }
}

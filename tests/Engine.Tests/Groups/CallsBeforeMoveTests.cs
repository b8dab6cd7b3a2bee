using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Xunit;
using static Hexad.Engine.Tests.Groups.GroupScene;

namespace Hexad.Engine.Tests.Groups;

/// <summary>Calls that have been forwarded before their node has closed any key.</summary>
public sealed class CallsBeforeMoveTests
{
    [Theory]
    [InlineData("BLPOP rq:a rq:b 0; PING", "*2 $4 rq:b $1 x +PONG")]
    [InlineData("BLMOVE rq:b rq:a LEFT LEFT 0; LLEN rq:a", "$1 x :1")]
    public void A_client_stays_blocked_when_its_keys_leave_their_group(string calls, string replies)
    {
        ShardedCluster cluster = Start();
        NetClient worker = cluster.Port().Post(calls);
        cluster.Net.Run(200);
        NetClient[] movers = Close(cluster, $"{Rq}|");
        cluster.Change("REMOVE rq");
        Open(cluster, movers);
        cluster.Net.Run(500);
        Assert.Equal(":1", cluster.Talk("RPUSH rq:b x"));
        Assert.Equal(replies, cluster.Hear(worker, 2));
    }

    [Theory]
    [InlineData("MSET rq:a 1 rq:b 2", "+OK")]
    [InlineData("INCR rq:a; RENAME rq:a rq:b; INCR rq:b; MGET rq:a rq:b", ":1 +OK :2 *2 $-1 $1 2")]
    [InlineData("MULTI; INCR rq:a; INCR rq:b; EXEC; INCR rq:b", "+OK +QUEUED +QUEUED *2 :1 :1 :2")]
    [InlineData("EVAL return(redis.call('incr',KEYS[2])) 2 rq:a rq:b; INCR rq:b", ":1 :2")]
    public void A_forwarded_call_runs_once_when_its_keys_leave_their_group(string calls, string replies)
    {
        ShardedCluster cluster = Start();
        NetClient mover = cluster[ShardOf(Slot)].Connect();
        Assert.Equal("+OK", cluster.Talk(mover, $"CLUSTER KEY-GROUPS CLOSE {Rq}|"));
        NetClient client = cluster.Port((ShardOf(Slot) + 1) % 3).Post(calls);
        cluster.Net.Run(200);
        cluster.Change("REMOVE rq");
        Open(cluster, [mover]);
        Assert.Equal(replies, cluster.Hear(client, calls.Split("; ").Length));
    }

    [Theory]
    [InlineData("redis.call('incr',KEYS[1])")]
    [InlineData("redis.call('incr','rq:undeclared')")]
    [InlineData("#redis.call('keys','rq:a*')+1")]
    public void A_prepared_script_runs_although_its_keys_have_been_closed(string result)
    {
        ShardedCluster cluster = Start();
        NetHost owner = cluster[ShardOf(Slot)];
        NetClient mover = owner.Connect();
        string other = ShardedCluster.Key(0);
        NetClient client = cluster.Port().Post($"MULTI; INCR {other}; EVAL return({result}) 1 rq:a; EXEC");
        cluster.Until(() => owner.Node.Serving.OpenTransactions!.EncodeRecords().Count > 0);
        Assert.Equal("+OK", cluster.Talk(mover, $"CLUSTER KEY-GROUPS CLOSE {Rq}|"));
        Assert.Equal("+OK +QUEUED +QUEUED *2 :1 :1", cluster.Hear(client, 4));
    }
}

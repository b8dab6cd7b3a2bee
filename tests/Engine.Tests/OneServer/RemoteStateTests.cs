using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>The scripts, watches and tracked keys that other nodes keep for a client of the port.</summary>
public sealed class RemoteStateTests
{
    private static readonly int Slot = ShardedCluster.SlotOf("a");

    private readonly ShardedCluster _cluster = PortScene.Start();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_script_of_the_clients_node_runs_in_order_at_an_owner_that_has_lost_it(bool restarts)
    {
        string call = $"EVALSHA {_cluster.Talk("SCRIPT LOAD return(redis.call('INCR',KEYS[1]))")[4..]} 1 a";
        Assert.Equal(":1 :1", _cluster.Talk($"{call}; DEL a"));
        if (restarts)
        {
            _cluster[2].Kill();
            _cluster.Net.Run(10);
            _cluster[2].Boot();
        }
        else
        {
            _cluster.Ask(_cluster[2], "SCRIPT FLUSH");
        }

        Assert.Equal(":1 :2 :3 :4", _cluster.Talk($"{call}; INCR a; {call}; {call}"));
        Assert.StartsWith("+OK -NOSCRIPT", _cluster.Talk($"SCRIPT FLUSH; {call}"));
    }

    [Fact]
    public void A_script_reaches_its_owner_although_EVAL_is_renamed()
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.RenamedCommands.Add(("EVAL", "RUN")));
        string id = cluster.Ask(cluster[0], "SCRIPT LOAD return(7)")[5..^2];
        Assert.Equal(":7 +OK +QUEUED *1 :7", cluster.Talk($"EVALSHA {id} 1 a; MULTI; EVALSHA {id} 1 c; EXEC"));
    }

    [Fact]
    public void A_script_that_returns_NOSCRIPT_runs_once()
    {
        string id = _cluster.Talk("SCRIPT LOAD redis.call('INCR',KEYS[1])return{err='NOSCRIPT\\32x'}")[4..];
        Assert.Equal("-NOSCRIPT x $1 1", _cluster.Talk($"EVALSHA {id} 1 a; GET a"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_watch_ends_when_its_slot_leaves_although_that_returns(bool isAtomic)
    {
        NetClient[] watchers = [_cluster.Port(0), _cluster.Port(2)];
        NetClient other = _cluster.Port();
        foreach (NetClient watcher in watchers) _cluster.Talk(watcher, "WATCH a");
        _cluster.Talk(other, "WATCH d");
        if (isAtomic) _cluster.Move(Slot, _cluster[1]);
        else _cluster.BeginMove(Slot, _cluster[2], _cluster[1]);
        Assert.Equal("+OK :1", _cluster.Talk("SET a theirs; DEL a"));
        if (isAtomic) _cluster.Move(Slot, _cluster[2]);
        else foreach (NetHost host in _cluster.Net.Hosts.Skip(1)) _cluster.Ask(host, $"CLUSTER SETSLOT {Slot} STABLE");
        Assert.EndsWith("*1 $-1", _cluster.Talk("WATCH a; MULTI; GET a; EXEC"));
        Assert.All(watchers, watcher => Assert.EndsWith("*-1", _cluster.Talk(watcher, "MULTI; GET a; EXEC")));
        Assert.EndsWith("*1 $-1", _cluster.Talk(other, "MULTI; GET a; EXEC"));
    }

    [Theory]
    [InlineData("NOLOOP", "SET a mine; GET a")]
    [InlineData("NOLOOP", "MULTI; SET a mine; GET a; EXEC")]
    [InlineData("NOLOOP", "EVAL redis.call('SET','a',1)return(redis.call('GET','a')) 1 a")]
    [InlineData("OPTIN", "MULTI; GET c; CLIENT CACHING YES; GET a; EXEC")]
    public void A_key_is_tracked_after_its_last_read(string mode, string calls)
    {
        NetClient client = _cluster.Port();
        _cluster.Talk(client, $"HELLO 3; CLIENT TRACKING ON {mode}; GET a");
        _cluster.Talk(client, calls);
        _cluster.Talk("SET c theirs; SET a theirs");
        _cluster.Net.Run(50);
        Assert.Equal(">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\na\r\n", client.ReadAll());
    }

    [Fact]
    public void A_blocked_write_has_its_reply_before_the_invalidation_that_it_causes()
    {
        NetClient client = _cluster.Port();
        _cluster.Talk(client, "HELLO 3; CLIENT TRACKING ON; LLEN {a}done");
        client.Post("BLMOVE a {a}done LEFT LEFT 0");
        _cluster.Net.Run(50);
        _cluster.Blocked("RPUSH a job");
        Assert.Matches("(?s)job.*invalidate", client.ReadAll());
    }

    [Fact]
    public void Each_flush_of_all_shards_is_one_invalidation()
    {
        NetClient client = _cluster.Port();
        _cluster.Talk(client, "HELLO 3; CLIENT TRACKING ON");
        foreach (char key in "aba")
        {
            _cluster.Talk(client, $"GET {key}");
            _cluster.Blocked("FLUSHALL");
            Assert.Equal(">2\r\n$10\r\ninvalidate\r\n_\r\n", client.ReadAll());
        }
    }

    [Fact]
    public void A_key_is_tracked_after_a_read_that_has_blocked()
    {
        NetClient client = _cluster.Port();
        _cluster.Talk(client, "HELLO 3; CLIENT TRACKING ON");
        client.Post("XREAD BLOCK 0 STREAMS a 0");
        _cluster.Net.Run(50);
        _cluster.Talk("XADD a * first 1; PING; XADD a * second 2");
        _cluster.Net.Run(50);
        Assert.Matches("(?s)first.*invalidate", client.ReadAll());
    }
}

using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>A call that has waited runs only if its client is still there, and still has the right to it.</summary>
public sealed class WaitingCallTests
{
    private static readonly string[] Writes =
    [
        "SET a late", "MSET a late c late", "MSETNX a late c late", "RENAME g a", "LMOVE g a LEFT LEFT", "COPY g a",
        "EVAL redis.call('SET',KEYS[1],'late') 2 a c", "MULTI; RPUSH g late; RENAME g a; EXEC", "MULTI; COPY g a; EXEC",
        "SET a late; SET c late; SET d late; SET c late; SET a late; SET c late",
    ];

    private readonly ShardedCluster _cluster = PortScene.Start();

    [Theory]
    [InlineData("CLIENT KILL USER u", true)]
    [InlineData("CLIENT KILL USER u", false)]
    [InlineData("ACL SETUSER u resetkeys", true)]
    [InlineData("ACL SETUSER u resetkeys", false)]
    public void A_paused_write_does_not_outlast_its_client_or_its_rights(string order, bool pausesAllNodes)
    {
        NetClient pauser = pausesAllNodes ? _cluster.Port() : _cluster[2].Connect();
        Assert.All(Writes, calls =>
        {
            _cluster.Talk("DEL a c; RPUSH g x");
            NetClient client = LoggedIn();
            _cluster.Talk(pauser, "CLIENT PAUSE 9000 WRITE");
            client.Post(calls);
            _cluster.Net.Run(100);
            _cluster.Talk(order);
            _cluster.Net.Run(10);
            _cluster.Talk(pauser, "CLIENT UNPAUSE");
            _cluster.Net.Run(200);
            Assert.Equal(":0", _cluster.Talk("EXISTS a c"));
            if (!client.IsClosed) Assert.Contains("NOPERM", client.ReadAll());
        });
    }

    [Fact]
    public void A_write_is_not_queued_during_a_pause()
    {
        NetClient client = LoggedIn();
        _cluster.Talk("CLIENT PAUSE 9000 WRITE");
        client.Post("MULTI; GET c; SET a late; EXEC");
        _cluster.Net.Run(100);
        _cluster.Talk("ACL SETUSER u -@write; CLIENT UNPAUSE");
        _cluster.Net.Run(200);
        Assert.Matches(@"(?s)^\+OK\s+\+QUEUED\s+-NOPERM.*-EXECABORT", client.ReadAll());
    }

    [Fact]
    public void A_client_that_leaves_during_a_pause_has_given_its_write_up()
    {
        _cluster.Talk("RPUSH g x; CLIENT PAUSE 9000 WRITE");
        NetClient[] clients = [.. Writes.Concat(["SET b late", "FLUSHALL"]).Select(calls => _cluster.Blocked(calls))];
        Assert.Contains($"blocked_clients:{clients.Length} ", _cluster.Talk("INFO clients"));
        foreach (NetClient client in clients) client.Leave();
        _cluster.Talk("CLIENT UNPAUSE");
        _cluster.Net.Run(200);
        Assert.Equal("*1 $1 g", _cluster.Talk("KEYS *"));
    }

    [Fact]
    public void A_write_across_shards_waits_for_a_pause_that_is_longer_than_its_timeout() => Assert.Equal(
        "+OK +OK +OK", _cluster.Talk("CONFIG SET cluster-call-timeout 200; CLIENT PAUSE 1000 WRITE; MSET a 1 c 1"));

    [Fact]
    public void A_blocked_client_without_rights_gets_nothing()
    {
        (string Call, string Push)[] cases =
        [
            ("BLMOVE a c LEFT LEFT 0", "RPUSH a job"), ("BRPOPLPUSH a c 0", "RPUSH a job"), ("BLPOP c a 0", "RPUSH a job"),
            ("BLPOP a 0", "RPUSH a job"), ("BLMPOP 0 2 c a LEFT", "RPUSH a job"), ("BZPOPMIN c a 0", "ZADD a 1 job"),
            ("XREAD BLOCK 0 STREAMS c a $ $", "XADD a * job 1"),
        ];
        Assert.All(cases, each =>
        {
            _cluster.Talk("DEL a c");
            NetClient worker = LoggedIn().Post(each.Call);
            _cluster.Net.Run(100);
            _cluster.Talk($"ACL SETUSER u resetkeys; {each.Push}");
            Assert.StartsWith("-NOPERM", _cluster.Hear(worker));
            Assert.Equal("*1 $1 a", _cluster.Talk("KEYS *"));
        });
    }

    [Theory]
    [InlineData("CLIENT KILL USER u")]
    [InlineData("ACL SETUSER u -@all")]
    public void A_change_of_an_index_does_not_outlast_its_client_or_its_rights(string order)
    {
        _cluster.Talk("FT.CREATE i SCHEMA t TAG");
        NetClient client = LoggedIn(node: 1);
        _cluster.Ask(_cluster[0], "CLIENT PAUSE 300 WRITE");
        client.Post("FT.DROPINDEX i");
        _cluster.Net.Run(100);
        _cluster.Talk(order);
        _cluster.Net.Run(600);
        Assert.EndsWith("i", _cluster.Talk("FT._LIST"));
    }

    private NetClient LoggedIn(int node = 0)
    {
        NetClient client = _cluster.Port(node);
        Assert.Equal("+OK +OK", _cluster.Talk(client, "ACL SETUSER u on nopass ~* +@all; AUTH u x"));
        return client;
    }
}

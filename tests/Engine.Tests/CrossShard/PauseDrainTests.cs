using System;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.TransactionRules;
using Xunit;
using static Hexad.Engine.Tests.CrossShard.TransactionScene;

namespace Hexad.Engine.Tests.CrossShard;

/// <summary>Pauses that meet a transaction. The first shard is its coordinator, and the second has an intent.</summary>
public sealed class PauseDrainTests
{
    private const string Pause = "CLIENT PAUSE 100000 WRITE";

    private readonly TransactionScene _scene = new(hasPort: true, change: static options => options.ClusterNodeTimeoutMs = 60_000);

    [Theory]
    [InlineData(Pause, 0, false)]
    [InlineData(Pause, 1, false)]
    [InlineData(Pause, 1, true)]
    [InlineData(Pause, 2, true)]
    [InlineData($"MULTI; {Pause}; INCR {{g}}; EXEC", 1, false)]
    [InlineData($"MULTI; {Pause}; EXEC", 1, true)]
    public void A_pause_begins_when_the_open_transactions_have_ended(string calls, int node, bool isOnPort)
    {
        Result result = _scene.Stall(200, "INCR {b}", "INCR {c}");
        NetClient admin = isOnPort ? _scene.Cluster.Port(node) : _scene[node].Connect();
        Assert.DoesNotContain('-', _scene.Cluster.Talk(admin, calls));
        Assert.All(_scene.Net.Hosts, static host => Assert.Empty(host.Node.CrossShard!.Shard.Parts.Records));
        Assert.Equal(("*2 $1 1 $1 1", ":1 :1"), (_scene.Cluster.Talk("MGET {b} {c}"), _scene.Await(result)));
    }

    [Fact]
    public void New_transactions_do_not_keep_a_pause_waiting_and_run_after_it()
    {
        _scene.Stall(200, "INCR {b}", "INCR {c}");
        NetClient admin = _scene.Waiting(1, Pause.Split(' '));
        Result later = _scene.Begin("INCR {a}", "INCR {g}");
        Assert.Equal((Ok, "$-1"), (_scene.Cluster.Read(admin), _scene.Ask("GET {g}")));
        Assert.Equal((Ok, ":1 :1"), (admin.Run("CLIENT UNPAUSE"), _scene.Await(later)));
    }

    [Fact]
    public void A_coordinator_that_hangs_prevents_no_pause_and_its_abort_frees_the_keys_without_a_write()
    {
        _scene.Stall(200, "INCR {b}", "INCR {c}");
        _scene[0].IsFrozen = true;
        Assert.Equal(Ok, _scene.Ask(1, Pause));
        long changes = _scene[1].Node.Serving.Services.Changes;
        _scene[0].Kill();
        _scene[0].IsFrozen = false;
        _scene[0].Boot();
        Assert.Equal(("$-1", changes), (_scene.Ask("GET {c}"), _scene[1].Node.Serving.Services.Changes));
        Assert.Contains("txn_intents:1", _scene.Ask(1, "INFO transactions"), StringComparison.Ordinal);
        _scene.Ask(1, "CLIENT UNPAUSE");
        _scene.AwaitIdle();
    }

    [Fact]
    public void A_decision_that_comes_after_the_reply_changes_nothing_until_the_pause_ends()
    {
        Result result = _scene.StallDecided(1800, "INCR {b}", "INCR {c}");
        Assert.Equal(Ok, _scene.Ask(1, Pause));
        _scene.Net.Run(2000);
        Assert.Equal((true, ":0\r\n"), (Has(_scene[1], Stage.Prepared), _scene.Ask(1, "DBSIZE")));
        _scene.Ask(1, "CLIENT UNPAUSE");
        Assert.Equal(":1 :1", _scene.Await(result));
    }

    [Theory]
    [InlineData(0, "GET {c}")]
    [InlineData(1, "GET {b}")]
    public void A_node_that_shuts_down_leaves_no_transaction_open(int node, string read)
    {
        Result result = _scene.Stall(200, "INCR {b}", "INCR {c}");
        _scene.Waiting(node, "SHUTDOWN");
        _scene.Cluster.Until(() => !_scene[node].IsUp);
        Assert.Equal((":1 :1", "$1 1"), (_scene.Await(result), _scene.Ask(read)));
        _scene.AwaitIdle();
    }
}

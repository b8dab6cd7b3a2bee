using System;
using System.Linq;
using Hexad.Commands;
using Hexad.CrossShard;
using Hexad.Engine.Tests.Cluster;
using Hexad.TransactionRules;
using Xunit;
using static Hexad.Engine.Tests.CrossShard.TransactionScene;

namespace Hexad.Engine.Tests.CrossShard;

/// <summary>The second shard has the slots of {c} and {g}.</summary>
public sealed class SlotLockTests
{
    private readonly TransactionScene _scene = new();

    [Fact]
    public void Calls_and_transactions_get_a_slot_in_the_order_of_their_arrival()
    {
        _scene.Stall(200, "INCR {b}", "INCR {c}");
        NetClient second = _scene.Waiting(1, "INCR", "{c}"), gone = _scene.Waiting(1, "BLPOP", "{c}", "0");
        Result third = _scene.Begin("INCR {c}");
        _scene.Net.Run(10);
        NetClient fourth = _scene.Waiting(1, "GET", "{c}");
        gone.Leave();
        Assert.Equal(":1\r\n", _scene[1].Connect().Run("INCR {g}"));
        Assert.Contains("txn_locked_slots:1\r\ntxn_lock_waiters:3\r\n", _scene.Ask(1, "INFO transactions"), StringComparison.Ordinal);
        Assert.Equal((":2\r\n", ":3", "$1\r\n3\r\n"), (_scene.Cluster.Read(second), _scene.Await(third), _scene.Cluster.Read(fourth)));
        _scene.AwaitIdle();
    }

    [Theory]
    [InlineData("INCR {c}", "INCR {c}other", false)]
    [InlineData("INCR {c}", "MGET {c}other {c}", true)]
    [InlineData("INCR {c}", "EVAL return(1) 1 {c}other", true)]
    [InlineData("INCR {c}", "SORT {c}other", true)]
    [InlineData("INCR {c}", "TS.ADD {c}other 1 1", true)]
    [InlineData("EVAL return(1) 1 {c}", "GET {c}other", true)]
    [InlineData("TS.ADD {c} 1 1", "GET {c}other", true)]
    [InlineData("TS.ADD {c} 1 1", "GET {g}", false)]
    public void A_lock_covers_the_whole_slot_only_for_a_command_that_reaches_other_keys(string locking, string other, bool waits)
    {
        _scene.Stall(200, "INCR {b}", locking);
        NetClient client = _scene[1].Connect();
        Assert.Equal(waits, client.Run(other) == "");
        Result transaction = _scene.Begin("GET {a}", other);
        _scene.Net.Run(50);
        Assert.Equal(waits, transaction.Text is null);
        _scene.Await(transaction);
    }

    [Fact]
    public void A_shared_lock_holds_only_writes()
    {
        Result result = _scene.Stall(200, "INCR {b}", "INCR {c}", "GET {g}");
        Assert.Equal("$-1\r\n", _scene[1].Connect().Run("GET {g}"));
        NetClient writer = _scene.Waiting(1, "INCR", "{g}");
        Assert.Equal((":1 :1 $-1", ":1\r\n"), (_scene.Await(result), _scene.Cluster.Read(writer)));
    }

    [Theory]
    [InlineData("FLUSHALL")]
    [InlineData("CLUSTER FLUSHSLOT 7365")]
    [InlineData("EVAL redis.call('del','{c}') 0")]
    public void A_call_that_may_write_any_key_waits_for_all_locks_and_new_ones_wait_for_it(string line)
    {
        _scene.Stall(200, "INCR {b}", "INCR {c}");
        NetClient client = _scene.Waiting(1, line.Split(' '));
        Assert.Equal(":1", _scene.Run("INCR {g}"));
        Assert.NotEqual("", client.Read());
        Assert.Equal(":0 :1", _scene.Run("EXISTS {c}", "EXISTS {g}"));
    }

    [Theory]
    [InlineData("redis.call('get','{c}')")]
    [InlineData("redis.call('flushall')")]
    public void A_script_that_has_written_cannot_reach_a_locked_slot_that_it_has_not_declared(string script)
    {
        _scene.Stall(200, "INCR {b}", "INCR {c}");
        string reply = _scene[1].Connect().Call("EVAL", $"redis.call('incr', KEYS[1]) {script}", "1", "{g}");
        Assert.Matches("^-TRYAGAIN Script attempted.*written before stays", reply);
        Assert.Equal("$-1\r\n", _scene.Cluster.Read(_scene.Waiting(1, "EVAL", script, "1", "{g}")));
    }

    [Theory]
    [InlineData("{c}", "{g}", "*-1\r\n")]
    [InlineData("{g}", "{c}", "*1\r\n:2\r\n")]
    public void Exec_waits_for_the_slots_that_it_uses_or_watches(string watched, string written, string expected)
    {
        _scene.Stall(200, "INCR {b}", "INCR {c}");
        NetClient client = _scene[1].Connect();
        string[] lines = [$"WATCH {watched}", "MULTI", $"INCR {written}", "EXEC"];
        Assert.Equal([Ok, Ok, "+QUEUED\r\n", ""], lines.Select(client.Run).ToArray());
        Assert.Equal(expected, _scene.Cluster.Read(client));
    }

    [Theory]
    [InlineData("FCALL one 1 {c}", "")]
    [InlineData("INCR {c}", Ok)]
    public void Functions_change_at_once_unless_an_open_part_calls_one(string call, string reply)
    {
        NetClient client = _scene[1].Connect();
        client.Call("FUNCTION", "LOAD", "#!lua name=library\nredis.register_function('one', function() return 1 end)");
        Result result = _scene.Stall(200, "INCR {b}", call);
        Assert.Equal(reply, client.Run("FUNCTION FLUSH"));
        Assert.Equal(":1 :1", _scene.Await(result));
    }

    [Fact]
    public void A_blocked_client_is_served_before_the_next_transaction()
    {
        NetClient worker = _scene.Waiting(1, "BLPOP", "{c}", "0");
        _scene.Stall(200, "INCR {b}", "RPUSH {c} job");
        Assert.Equal("$-1", _scene.Run("LPOP {c}"));
        Assert.EndsWith("job\r\n", worker.Read(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("SET {g} v PX 100", "GET {g}")]
    [InlineData("HSETEX {g} PX 100 FIELDS 1 f v", "HGET {g} f")]
    public void Nothing_expires_for_an_intent_and_whoever_meets_it_expired_waits(string write, string read)
    {
        _scene.Ask(write);
        Result first = _scene.Stall(600, "INCR {b}", "INCR {c}", read);
        _scene.Net.Run(300);
        foreach (string walk in (string[])["RANDOMKEY", "SCAN 0", "KEYS *"]) _scene.Ask(1, walk);
        Result second = _scene.Begin(read);
        _scene.Net.Run(50);
        NetClient reader = _scene.Waiting(1, read.Split(' '));
        Assert.Null(second.Text);
        Assert.Equal((":1 :1 $1 v", "$-1", "$-1\r\n"), (_scene.Await(first), _scene.Await(second), _scene.Cluster.Read(reader)));
    }

    [Theory]
    [InlineData("SET KEY v PX 600", "GET {c}")]
    [InlineData("HSETEX KEY PX 600 FIELDS 1 f v", "HGET {c} f")]
    public void An_old_intent_keeps_only_those_expired_keys_that_it_names(string write, string read)
    {
        _scene.Ask(write.Replace("KEY", "{c}", StringComparison.Ordinal));
        for (int i = 0; i < 40; i++)
            _scene.Ask(write.Replace("KEY", (i % 2 == 0 ? "{c}" : "{g}") + i, StringComparison.Ordinal));
        Result result = _scene.StallDecided(1500, "INCR {b}", "DEL {c}x", read);
        _scene.Net.Run(1200);
        Assert.Equal(1, _scene[1].Node.State.Databases.KeyCount);
        Assert.Equal(":1 :0 $1 v", _scene.Await(result));
        _scene.Net.Run(300);
        Assert.Equal(0, _scene[1].Node.State.Databases.KeyCount);
    }

    [Theory]
    [InlineData("allkeys-lru")]
    [InlineData("allkeys-random")]
    [InlineData("volatile-ttl")]
    public void Eviction_takes_other_keys_and_then_waits(string policy)
    {
        _scene.Run("SET {c} 1 EX 100", "SET {g} 1 EX 100");
        Result result = _scene.Stall(200, "INCR {b}", "INCR {c}");
        _scene.Ask(1, $"CONFIG SET maxmemory-policy {policy} maxmemory 1");
        NetClient writer = _scene.Waiting(1, "SET", "{g}x", "1");
        Assert.Equal(1, _scene[1].Node.State.Databases.KeyCount);
        Assert.Equal(":1 :2", _scene.Await(result));
        Begins("-OOM", _scene.Cluster.Read(writer));
    }

    [Fact]
    public void The_locks_of_a_node_that_has_died_end_by_themselves()
    {
        _scene.Begin("GET {b}", "GET {c}");
        _scene.Cluster.Until(() => Has(_scene[1], Stage.Locked));
        _scene[2].Kill();
        Assert.Equal(":1\r\n", _scene.Cluster.Read(_scene.Waiting(1, "INCR", "{c}")));
    }

    [Fact]
    public void The_waiting_transactions_of_a_node_that_hangs_do_not_each_keep_the_slot()
    {
        var scene = new TransactionScene(change: static options => options.ClusterNodeTimeoutMs = 60_000);
        scene.Stall(200, "INCR {b}", "INCR {c}");
        Plan plan = Plan.Read(scene.Locks("{c}"), [], static _ => Plan.Of());
        for (int i = 0; i < 20; i++) scene.Begin((module, done) => module.Begin(scene.Client.Session, plan, [], done));
        scene.Net.Run(20);
        scene[2].IsFrozen = true;
        NetClient writer = scene.Waiting(1, "INCR", "{c}");
        scene.Net.Run(3000);
        Assert.Equal(":2\r\n", writer.Read());
    }

    [Fact]
    public void A_slot_moves_after_its_intent_and_before_later_transactions()
    {
        Result first = _scene.Stall(600, "INCR {b}", "INCR {c}"), second = _scene.Begin("INCR {c}");
        _scene.Cluster.Move(SlotC, _scene[2]);
        Assert.Equal((":1 :1", ":2"), (_scene.Await(first), _scene.Await(second)));
        Assert.Contains("cmdstat_incr:calls=1,", _scene.Ask(1, "INFO commandstats"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_slot_with_a_decision_stays_until_all_shards_are_done()
    {
        Result result = _scene.StallDecided(600, "INCR {b}", "INCR {c}");
        _scene.Cluster.Move(SlotB, _scene[2]);
        Assert.Equal(":1 :1", result.Text);
    }

    [Fact]
    public void Setslot_waits_for_transactions_and_they_wait_for_a_move_by_keys()
    {
        Result first = _scene.Stall(300, "INCR {b}", "INCR {c}");
        _scene.Cluster.BeginMove(SlotC, _scene[1], _scene[2]);
        Assert.False(Has(_scene[1], Stage.Prepared));
        Result second = _scene.Begin("INCR {b}", "INCR {c}");
        _scene.Net.Run(500);
        Assert.Equal((":1 :1", null), (first.Text, second.Text));
        _scene.Cluster.MoveKey("{c}", _scene[1], _scene[2]);
        _scene.Cluster.EndMove(SlotC, _scene[1], _scene[2]);
        Assert.Equal(":2 :2", _scene.Await(second));
    }

    [Fact]
    public void A_backup_holds_back_writes_on_several_shards_until_it_releases_leaves_or_is_late()
    {
        NetClient tool = _scene[1].Connect();
        Assert.Equal(Ok, tool.Run("CLUSTER TRANSACTIONS HOLD 5000"));
        Result held = _scene.Begin("INCR {b}", "INCR {c}");
        _scene.Net.Run(500);
        Assert.Equal("$-1 :1", _scene.Run("GET {b}", "INCR {c}"));
        Assert.Equal(":1\r\n", tool.Run("CLUSTER TRANSACTIONS RELEASE"));
        Assert.Equal(":1 :2", _scene.Await(held));
        tool.Run("CLUSTER TRANSACTIONS HOLD 100");
        Assert.Equal(":2 :3", _scene.Run("INCR {b}", "INCR {c}"));
        Assert.Equal(":0\r\n", tool.Run("CLUSTER TRANSACTIONS RELEASE"));
        tool.Run("CLUSTER TRANSACTIONS HOLD 600000");
        tool.Leave();
        Assert.Equal(":3 :4", _scene.Run("INCR {b}", "INCR {c}"));
    }
}

using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.TransactionRules;
using Hexad.Wire;
using Xunit;
using static Hexad.Engine.Tests.CrossShard.TransactionScene;

namespace Hexad.Engine.Tests.CrossShard;

public sealed class CrossShardTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Calls_on_three_shards_reply_in_their_order_and_reach_the_replicas(bool isDurable)
    {
        var scene = new TransactionScene(replicas: 1, isDurable);
        Assert.Equal(":1 +OK :2 *-1 :5", scene.Run("INCR {a}", "SET {b} x", "INCR {a}", "BLPOP {c}l 0", "INCRBY {c} 5"));
        Assert.Equal("$1 5 $1 x $1 2", scene.Run("GET {c}", "GET {b}", "GET {a}"));
        Assert.Equal("-ERR value is not an integer or out of range :6 $1 2", scene.Run("INCR {b}", "INCR {c}", "GET {a}"));
        scene.AwaitIdle();
        for (int i = 3; i < 6; i++) Assert.Equal(1, scene[i].Node.State.Databases.KeyCount);
        Assert.Contains("txn_committed:3\r\ntxn_reads:1\r\n", scene.Ask(2, "INFO transactions"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_transaction_that_writes_on_one_shard_stores_nothing_else()
    {
        var scene = new TransactionScene();
        long before = scene.Net.Hosts.Sum(static host => host.Node.Serving.Services.Changes);
        Assert.Equal("$-1 :1 $-1", scene.Run("GET {b}", "INCR {c}", "GET {a}"));
        Assert.Equal(before + 1, scene.Net.Hosts.Sum(static host => host.Node.Serving.Services.Changes));
    }

    [Fact]
    public void A_plan_writes_what_it_has_seen_under_its_locks()
    {
        var scene = new TransactionScene();
        scene.Ask("RPUSH {b} 1 2 3 4 5");
        Plan move = Plan.Read(scene.Locks("{b}", "{c}"), [CallOf("TYPE {c}")], static _ => Plan.ReadMore([CallOf("LINDEX {b} 0")],
            static seen => seen[0][1] == '-' ? PlanOf() : PlanOf("LPOP {b}", $"RPUSH {{c}} {(char)seen[0][4]}")));
        Result[] all =
            [.. Enumerable.Range(0, 7).Select(_ => scene.Begin((module, done) => module.Begin(scene.Client.Session, move, [], done)))];
        Assert.Equal(2, all.Count(result => scene.Await(result).Length == 0));
        Assert.Equal("*5 $1 1 $1 2 $1 3 $1 4 $1 5", scene.Ask("LRANGE {c} 0 -1"));
        scene.AwaitIdle();
    }

    [Fact]
    public void Fifty_clients_that_want_the_same_slots_get_equal_shares()
    {
        var scene = new TransactionScene();
        int[] counts = new int[50];
        for (int i = 0; i < counts.Length; i++)
        {
            (int index, NetClient client) = (i, scene[i % 3].Connect());
            scene[i % 3].Step(() => Loop(index, client));
        }

        scene.Cluster.Until(() => counts.Sum() >= 500);
        Assert.InRange(counts.Max() - counts.Min(), 0, 2);

        void Loop(int index, NetClient client) => scene[index % 3].Node.CrossShard!.Begin(client.Session,
            index % 2 == 0 ? PlanOf("INCR {b}", "INCR {c}") : PlanOf("GET {c}", "GET {b}"), [], outcome =>
            {
                Assert.Equal(outcome.Reply[0].ToArray(), outcome.Reply[1].ToArray());
                counts[index]++;
                Loop(index, client);
            });
    }

    [Theory]
    [InlineData("WATCH {a}", "PING", ":1 :1")]
    [InlineData("WATCH {a}", "SET {a} x", "WatchedKeyChanged")]
    [InlineData("WATCH {a}other", "PING", "WatchedKeyChanged")]
    public void A_watched_key_counts_as_changed_unless_its_owner_vouches_for_it(string watch, string other, string expected)
    {
        var scene = new TransactionScene();
        scene.Client.Run(watch);
        scene.Ask(2, other);
        Plan calls = PlanOf("INCR {b}", "INCR {c}");
        Assert.Equal(expected, scene.Await(scene.Begin((module, done) => module.Begin(scene.Client.Session, calls, Keys("{a}"), done))));
        Assert.Equal(expected[0] == ':' ? ":1" : ":0", scene.Ask("EXISTS {c}"));
    }

    [Theory]
    [InlineData(1, "CONFIG SET maxmemory 1", "INCR {c}", "OOM")]
    [InlineData(1, "CONFIG SET maxmemory 1", "EVAL return~1 1 {c}", "OOM")]
    [InlineData(1, "CONFIG SET min-replicas-to-write 1", "INCR {c}", "NOREPLICAS")]
    [InlineData(1, "ACL SETUSER default -incr", "INCR {c}", "NOPERM")]
    [InlineData(1, "CLIENT PAUSE 20000 WRITE", "INCR {c}", "TRYAGAIN The command has not run within cluster-call-timeout: writes are")]
    [InlineData(1, "PING", "MIGRATE 127.0.0.1 7001 {c} 0 10", "ERR Command 'migrate' is not allowed")]
    [InlineData(1, "PING", "RESTORE-PART {c} BEGIN", "ERR Command 'restore-part' is not allowed")]
    [InlineData(1, "PING", "RENAME {c} {b}", "CROSSSLOT")]
    public void What_one_shard_refuses_runs_on_none(int node, string setting, string call, string error)
    {
        var scene = new TransactionScene();
        for (int i = 0; i < 3; i++) scene.Ask(i, "CONFIG SET cluster-bus-secret s");
        scene.Net.Run(500);
        scene.Ask(node, setting);
        Begins(error, scene.Run("INCR {b}", call, "INCR {a}"));
        scene.AwaitIdle();
        Assert.All(scene.Net.Hosts, static host => Assert.Equal(0, host.Node.State.Databases.KeyCount));
    }

    [Theory]
    [InlineData("CONFIG SET maxmemory 1")]
    [InlineData("CONFIG SET min-replicas-to-write 1")]
    [InlineData("ACL SETUSER default -incr")]
    [InlineData("SCRIPT FLUSH")]
    [InlineData("CLIENT PAUSE 500 WRITE")]
    public void Nothing_refuses_an_intent(string setting)
    {
        var scene = new TransactionScene();
        string sha = scene[1].Connect().Call("SCRIPT", "LOAD", "return redis.call('incrby', KEYS[1], 2)")[5..45];
        Result result = scene.Stall(100, "INCR {b}", "INCR {c}", $"EVALSHA {sha} 1 {{c}}");
        Assert.Equal(Ok, scene.Ask(1, setting));
        Assert.Equal(":1 :1 :3", scene.Await(result));
    }

    [Fact]
    public void Commands_and_replies_get_only_a_share_of_the_machines_memory()
    {
        var scene = new TransactionScene();
        foreach (NetHost host in scene.Net.Hosts) host.Node.Serving.Services.MachineMeasured(24 * 250_000);
        string value = new('x', 100_000);
        string replies = scene.Run("INCR {b}", "SET {c} " + value, "GET {c}", "GET {c}", "INCR {c}n");
        Assert.Equal($":1 +OK $100000 {value} $100000 {value} :1", replies);
        Begins("ERR The replies of a transaction", scene.Run("GET {b}", "GET {c}", "GET {c}", "GET {c}"));
        Begins("UNCOMMITTED", scene.Run("INCR {b}", "MGET {c} {c} {c} {c}", "INCR {c}n"));
        Assert.Matches("^ERR .* 250000 bytes .*machine", scene.Run("INCR {b}", "SET {c} " + value + value + value));
        Assert.Equal("$1 2 $1 2", scene.Run("GET {b}", "GET {c}n"));
    }

    [Fact]
    public void A_pipeline_of_reads_whose_replies_turn_out_long_is_no_transaction()
    {
        ShardedCluster cluster = PortScene.Start();
        string value = new('x', 200_000);
        Assert.Equal("+OK +OK +OK", cluster.Talk($"SET b 1; SET c {value}; SET a 2"));
        string replies = cluster.Talk(string.Join("; ", Enumerable.Repeat("GET a; GET c", 8)));
        Assert.Equal(string.Join(' ', Enumerable.Repeat($"$1 2 $200000 {value}", 8)), replies);
        Assert.Contains("txn_reads:0\r\ntxn_refused:1\r\n", cluster.Ask(cluster[0], "INFO transactions"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_transaction_above_the_limit_is_refused()
    {
        var scene = new TransactionScene(change: static options => options.ClusterTransactionMaxBytes = 1024);
        Begins("ERR A transaction across hash slots may have at most 1024", scene.Run("INCR {b}", "SET {c} " + new string('x', 1024)));
    }

    [Theory]
    [InlineData("redis.call('get','c1')", ":1 -CROSSSLOT")]
    [InlineData("redis.call('flushall')", "CROSSSLOT")]
    [InlineData("redis.call('keys','*')", "CROSSSLOT")]
    public void A_script_in_a_part_stays_in_its_slot(string script, string outcome) =>
        Begins(outcome, new TransactionScene().Run("INCR {b}", $"EVAL {script} 1 {{c}}"));

    [Fact]
    public void An_endless_script_in_an_intent_is_stopped_before_a_replica_would_run_it_too()
    {
        var scene = new TransactionScene(replicas: 1, isDurable: true, static options => options.ClusterDurableScriptTimeoutMs = 1000);
        (scene[1].InterruptsAtEachChance, scene[1].PumpMs) = (true, 20);
        string replies = scene.Run("INCR {b}", "EVAL redis.call('incr',KEYS[1])~while~true~do~end 1 {c}", "INCR {c}");
        Assert.Matches("^:1 -.*may run for 500 ms.* :2$", replies);
        scene.AwaitIdle();
    }

    [Theory]
    [InlineData(340)]
    [InlineData(450)]
    public void An_endless_script_of_slow_commands_is_stopped_before_a_takeover(int stepMs)
    {
        var scene = new TransactionScene(change: static options => options.ClusterDurableScriptTimeoutMs = 1000);
        int steps = 0;
        (scene[1].InterruptsAtEachChance, scene[1].PumpMs) = (true, stepMs);
        scene[1].OnPump = () => steps += scene[1].Node.Serving.LongScripts.Running is { StopReason: null } ? 1 : 0;
        Assert.Matches("^:1 -.*may run for 500 ms", scene.Run("INCR {b}", "EVAL for~i=1,99~do~redis.call('incr',KEYS[1])~end 1 {c}"));
        Assert.InRange(steps * stepMs, 500, 999);
    }

    [Theory]
    [InlineData("GET {b}", "$-1")]
    [InlineData("INCR {b}", ":1")]
    public void A_script_that_only_reads_does_not_begin_again_after_it_was_killed(string other, string reply)
    {
        var scene = new TransactionScene(change: static options => options.BusyReplyThresholdMs = 100);
        NetClient killer = scene[1].Connect();
        (scene[1].InterruptsAtEachChance, scene[1].PumpMs) = (true, 20);
        scene.Net.At(3000, () => killer.Run("SCRIPT KILL"));
        Begins($"{reply} -ERR Script killed by user", scene.Run(other, "EVAL_RO for~i=1,500~do~redis.call('get',KEYS[1])~end 1 {c}"));
    }

    [Fact]
    public void A_node_that_stands_still_once_does_not_cut_a_short_script()
    {
        var scene = new TransactionScene(change: static options => options.ClusterDurableScriptTimeoutMs = 1000);
        (scene[1].InterruptsAtEachChance, scene[1].PumpMs) = (true, 700);
        scene[1].OnPump = () => scene[1].PumpMs = 1;
        Assert.Equal(":1 :2", scene.Run("INCR {b}", "EVAL redis.call('incr',KEYS[1])~return~redis.call('incr',KEYS[1]) 1 {c}"));
    }

    [Fact]
    public void An_intent_has_each_script_once_however_often_it_is_called()
    {
        var scene = new TransactionScene();
        string sha = Load(scene, 1);
        Result result = scene.Stall(100, ["INCR {b}", .. Enumerable.Repeat($"EVALSHA {sha} 1 {{c}}", 100)]);
        Assert.InRange(scene[1].Node.CrossShard!.MemoryBytes, 100_000, 120_000);
        scene.Ask(1, "SCRIPT FLUSH");
        Assert.EndsWith(":99 :100", scene.Await(result), StringComparison.Ordinal);
    }

    [Fact]
    public void The_bodies_of_scripts_get_only_a_share_of_the_machines_memory()
    {
        var scene = new TransactionScene();
        string[] calls = [.. Enumerable.Range(1, 3).Select(step => $"EVALSHA {Load(scene, step)} 1 {{c}}")];
        scene[1].Node.Serving.Services.MachineMeasured(24 * 250_000);
        Begins("ERR The commands and scripts of a transaction", scene.Run(["INCR {b}", .. calls]));
        Assert.Equal(":1 :1 :3", scene.Run(["INCR {b}", .. calls[..2]]));
    }

    [Theory]
    [InlineData(0, "INCR {c}")]
    [InlineData(1, "INCR {c}")]
    [InlineData(0, "GET {c}")]
    public void A_write_with_fewer_copies_than_min_replicas_to_write_is_not_acknowledged(int shard, string second)
    {
        var scene = new TransactionScene(replicas: 1, isDurable: true);
        Assert.Equal(Ok, scene.Ask(shard, "CONFIG SET min-replicas-to-write 1"));
        Result result = scene.Begin("INCR {b}", second);
        scene.Cluster.Until(() => Has(scene[shard], shard == 0 ? Stage.Preparing : Stage.Prepared));
        scene[shard + 3].Kill();
        Assert.Matches("^UNCOMMITTED", scene.Await(result));
        scene.AwaitIdle();
    }

    [Fact]
    public void A_transaction_whose_client_goes_at_any_time_runs_whole_or_not_at_all()
    {
        var scene = new TransactionScene();
        for (int ms = 0; ms < 10; ms++)
        {
            Result result = scene.Begin("INCR {b}", "INCR {c}", "GET {a}");
            scene.Net.Run(ms);
            scene[2].Step(result.Transaction!.Cancel);
            scene.Net.Run(50);
            Assert.All(scene.Net.Hosts, static host => Assert.True(host.Node.CrossShard!.IsIdle));
            Assert.Equal(scene.Ask("GET {b}"), scene.Ask("GET {c}"));
        }
    }

    [Fact]
    public void A_shard_with_a_replica_that_lacks_the_feature_stores_no_intent()
    {
        var scene = new TransactionScene();
        foreach (string greeting in (string[])["REPLCONF capa psync2", "REPLCONF capa hexad capa features=functions,slot-migration"])
        {
            NetClient replica = scene[1].Connect();
            replica.Run(greeting);
            replica.Run("PSYNC ? -1");
            Assert.Matches("^ERR .* refused: .*'transactions'", scene.Run("INCR {b}", "INCR {c}"));
            Assert.Equal("$-1 +OK", scene.Run("GET {b}", "SET {c} 1"));
            replica.Leave();
        }

        Assert.Equal(":1 :2", scene.Run("INCR {b}", "INCR {c}"));
    }

    [Fact]
    public void A_stored_intent_that_locks_slots_keeps_its_locks_and_its_own_time_when_it_is_stored_again()
    {
        var id = new PartId(new TransactionId(1, 2), 9);
        byte[] stored = id.Write(new FieldWriter().Byte((byte)TransactionRecordKind.SlotIntent)).Number(1_000).Number(3)
            .Slots([7]).Slots([9]).Bytes("work"u8).Flag(true).ToArray();
        byte[] converted = TransactionRecord.Decode(stored)!.Write().ToArray();
        Assert.Equal((byte)TransactionRecordKind.KeyIntent, converted[0]);
        Intent intent = Assert.IsType<Intent>(TransactionRecord.Decode(converted));
        Assert.Equal((id, new UnixMs(1_000), 3), (intent.Id, intent.Time, intent.CoordinatorSlot));
        Assert.Equal(((Resource.OfSlot(7), false), (Resource.OfSlot(9), true)), (intent.Part.Locks[0], intent.Part.Locks[1]));
        Assert.Equal("work"u8, intent.Part.Work.Bytes.Span);
        Assert.True(intent.Part is { Writes: true, IsPipelined: true });
    }

    [Fact]
    public void A_damaged_message_gets_an_answer_and_leaves_no_lock()
    {
        var scene = new TransactionScene();
        var random = new SeededRandom(1);
        var caller = new Caller(scene[2].Node.Calls!.Myself.Id, 1, null, false, false, 99);
        Part[] parts = new ShardParts(scene[2].Node.State, scene[2].Node.Calls!, PlanOf("INCR {c}"), []).ForLocking(caller, true);
        List<Hexad.Calls.RpcResponse> responses = [];
        for (int i = 0; i < 1000; i++)
        {
            var request = new Request((Verb)(i % 9), new PartId(new TransactionId(1, i / 9), SlotC), parts);
            byte[] bytes = request.Write().ToArray();
            bytes[random.Below(bytes.Length)] = (byte)random.Below(i % 2 == 0 ? 4 : 256);
            scene[2].Step(() =>
                scene[2].Node.Calls!.RequestFromSlot(SlotC, new Hexad.Calls.RpcRequest(TransactionTransport.Topic, bytes), responses.Add));
            scene.Net.Run(10);
        }

        scene.Cluster.Until(() => responses.Count == 1000);
        scene.AwaitIdle();
        Assert.Contains(responses, static response => response.Error is not null);
        Assert.Contains(responses, static response =>
            Encoding.Latin1.GetString(response.Body).Contains("malformed", StringComparison.Ordinal));
    }

    // A script of 100 KB.
    private static string Load(TransactionScene scene, int step) => scene.Cluster.Call(
        scene[1].Connect(), "SCRIPT", "LOAD", $"return redis.call('incrby', KEYS[1], {step}) -- {new string('x', 100_000)}")[5..45];
}

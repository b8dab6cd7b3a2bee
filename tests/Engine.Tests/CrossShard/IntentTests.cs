using System;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Hexad.TransactionRules;
using Xunit;
using static Hexad.Engine.Tests.CrossShard.TransactionScene;

namespace Hexad.Engine.Tests.CrossShard;

public sealed class IntentTests
{
    [Theory]
    [InlineData(SlotB)]
    [InlineData(SlotC)]
    public void A_primary_that_dies_at_any_step_leaves_all_or_nothing(int slot)
    {
        var scene = new TransactionScene(replicas: 1, isDurable: true);
        bool wasAcknowledged = false;
        for (int ms = 0; !wasAcknowledged; ms++)
        {
            scene.Run("DEL {b}", "DEL {c}");
            NetHost victim = scene.Cluster.OwnerOf(slot);
            Result result = scene.Begin("INCR {b}", "INCR {c}");
            scene.Net.Run(ms);
            wasAcknowledged = result.Text is not null;
            victim.Kill();
            string outcome = scene.Await(result), data = scene.Run("GET {b}", "GET {c}");
            Assert.Matches(@"^(:1 :1|UNCOMMITTED.*)/\$1 1 \$1 1$|^UNCOMMITTED.*/\$-1 \$-1$", $"{outcome}/{data}");
            victim.Boot();
            scene.Net.Run(8000);
            scene.AwaitIdle();
        }
    }

    [Theory]
    [Trait("length", "long")]
    [InlineData(0, true)]
    [InlineData(1, true)]
    [InlineData(0, false)]
    [InlineData(1, false)]
    public void A_planned_failover_at_any_step_is_only_a_pause(int shard, bool isDurable)
    {
        var scene = new TransactionScene(replicas: 1, isDurable);
        for (int i = 0; i < 12; i++)
        {
            NetHost successor = scene[shard + (i % 2 == 0 ? 3 : 0)];
            Result[] results = [scene.Begin("INCR {b}", "INCR {c}"), scene.Begin("INCR {b}", "INCR {c}"), scene.Begin("DEL {c}x")];
            scene.Net.Run(i);
            Assert.Equal(Ok, scene.Cluster.Ask(successor, "CLUSTER FAILOVER"));
            Assert.All(results, result => Assert.Matches(@"^(:\d+)( \1)?$", scene.Await(result)));
            scene.Net.Run(6000);
            Assert.False(successor.Node.IsReplica);
        }

        Assert.Equal("$2 24 $2 24", scene.Run("GET {b}", "GET {c}"));
    }

    [Fact]
    public void A_coordinator_that_has_handed_over_still_passes_on_the_replies()
    {
        var scene = new TransactionScene(replicas: 1, isDurable: true);
        Result result = scene.StallDecided(200, "INCR {b}", "INCR {c}");
        Assert.Equal(Ok, scene.Ask(3, "CLUSTER FAILOVER"));
        scene.Cluster.Until(() => scene[0].Node.IsReplica);
        Assert.Null(result.Text);
        Assert.Equal(":1 :1", scene.Await(result));
    }

    [Fact]
    public void The_successor_of_a_primary_that_hangs_is_told_without_a_timeout()
    {
        var scene = new TransactionScene(replicas: 1, isDurable: true, static options => options.ClusterNodeTimeoutMs = 15_000);
        Result result = scene.StallDecided(200, "INCR {b}", "INCR {c}");
        scene[1].IsFrozen = true;
        scene.Cluster.OwnerOf(SlotC);
        scene.Net.Run(1500);
        Assert.Equal(":1 :1", result.Text);
    }

    [Theory]
    [InlineData("SAVE", false, true)]
    [InlineData("PING", true, true)]
    [InlineData("BGREWRITEAOF", true, true)]
    [InlineData("BGREWRITEAOF", true, false)]
    public void Intents_and_decisions_outlast_a_restart_of_both_nodes(string save, bool hasLog, bool hasPreamble)
    {
        var scene = new TransactionScene(change: options => options.AppendOnly = hasLog);
        scene.Ask("SET {c}short 7 PX 500");
        scene.StallDecided(900, "INCR {b}", "INCR {c}", "COPY {c}short {c}kept", "PERSIST {c}kept");
        for (int i = 0; i < 2; i++)
        {
            scene.Ask(i, $"CONFIG SET aof-use-rdb-preamble {(hasPreamble ? "yes" : "no")}");
            Begins("+", scene.Ask(i, save));
        }

        scene.Net.Run(300);
        for (int i = 0; i < 2; i++) scene[i].Kill();
        scene.Net.Run(1000);
        for (int i = 0; i < 2; i++) scene[i].Boot();
        Assert.Equal(("$1 1", "$1 7", "$1 1"), (scene.Ask("GET {c}"), scene.Ask("GET {c}kept"), scene.Ask("GET {b}")));
        scene.AwaitIdle();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_intent_that_is_longer_than_a_client_may_send_is_loaded_again(bool hasLog)
    {
        var scene = new TransactionScene(change: options => (options.AppendOnly, options.ProtoMaxBulkBytes) = (hasLog, 1 << 20));
        scene.StallDecided(900, ["INCR {b}", .. Enumerable.Repeat("RPUSH {c} " + new string('x', 500_000), 6)]);
        Begins("+", scene.Ask(1, hasLog ? "PING" : "SAVE"));
        scene[1].Kill();
        scene[1].Boot();
        Assert.Equal(":6", scene.Ask("LLEN {c}"));
    }

    [Fact]
    public void Flushall_keeps_a_decision()
    {
        var scene = new TransactionScene();
        Result result = scene.StallDecided(500, "INCR {b}", "INCR {c}");
        Assert.Equal(Ok, scene.Ask(0, "FLUSHALL"));
        Assert.True(Has(scene[0], Stage.Decided));
        Assert.Equal(":1 :1", scene.Await(result));
    }

    [Fact]
    public void A_full_copy_has_the_intent_and_a_replica_reads_past_it()
    {
        TransactionScene scene = WithStoppedCoordinator();
        NetHost replica = NetScene.AddReplica(scene.Net, scene[1], 7010, scene.Cluster.Configure);
        scene.Cluster.Until(() => Has(replica, Stage.Prepared));
        scene.Net.Run(5000);
        NetClient reader = replica.Connect();
        reader.Run("READONLY");
        Assert.Equal("$-1\r\n", reader.Run("GET {c}"));
        Assert.Equal(Ok, scene.Cluster.Ask(replica, "CLUSTER RESET"));
        Assert.True(replica.Node.CrossShard!.IsIdle);
    }

    [Theory]
    [InlineData("COMMIT", ":2\r\n")]
    [InlineData("ABORT", ":1\r\n")]
    public void An_intent_whose_coordinator_has_stopped_keeps_its_slot_until_an_operator_ends_it(string outcome, string expected)
    {
        TransactionScene scene = WithStoppedCoordinator();
        string id = Regex.Match(scene.Ask(1, "CLUSTER TRANSACTIONS LIST"), "[0-9a-f]{16}-[0-9]+").Value;
        Result transaction = scene.Begin("GET {c}", "GET {a}");
        NetClient move = scene.Waiting(1, "CLUSTER", "SETSLOT", $"{SlotC}", "MIGRATING", NetScene.Id(scene[2]));
        scene.Ask(2, $"CLUSTER MIGRATION IMPORT {SlotC} {SlotC}");
        Assert.Matches($"^-TRYAGAIN .*{id} .*slot {SlotB}", scene.Ask(1, "GET {c}"));
        Assert.Matches($"^TRYAGAIN .*{id} .*slot {SlotB}", scene.Await(transaction));
        Begins($"-ERR Slot {SlotC} cannot move: the transaction {id}", scene.Cluster.Read(move));
        Assert.Contains(id, scene[1].Node.SlotMigrations!.Tasks.Single().Message, StringComparison.Ordinal);
        NetClient writer = scene.Waiting(1, "INCR", "{c}");
        Assert.Equal(":1\r\n", scene.Ask(1, $"CLUSTER TRANSACTIONS END {id} {outcome}"));
        Assert.Equal(expected, scene.Cluster.Read(writer));
        Assert.Equal(":0\r\n", scene.Ask(1, $"CLUSTER TRANSACTIONS END {id} {outcome}"));
    }

    [Fact]
    public void A_decision_that_an_operator_gives_up_leaves_only_the_part_of_its_coordinator()
    {
        var scene = new TransactionScene(change: static options => options.AppendOnly = true);
        scene.StallDecided(500, "INCR {b}", "INCR {c}");
        scene[1].Kill();
        string id = Regex.Match(scene.Ask(0, "CLUSTER TRANSACTIONS LIST"), "[0-9a-f]{16}-[0-9]+").Value;
        Begins("-ERR This node has run its part", scene.Ask(0, $"CLUSTER TRANSACTIONS END {id} COMMIT"));
        Assert.Equal(":1\r\n", scene.Ask(0, $"CLUSTER TRANSACTIONS END {id} ABORT"));
        scene.Net.Run(10_000);
        scene[1].Boot();
        Assert.Equal(("$1 1", "$-1"), (scene.Ask("GET {b}"), scene.Ask("GET {c}")));
    }

    [Fact]
    public void The_metrics_and_the_report_for_the_dashboard_show_an_old_intent()
    {
        var scene = new TransactionScene(change: static options => options.MetricsPort = options.Port + 1000);
        scene.Stall(900, "INCR {b}", "INCR {c}");
        scene.Net.Run(500);
        NetClient web = scene[1].ConnectToWeb();
        web.Send("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
        Assert.Matches(@"(?s)\nhexad_txn_lock_waits_total 0\n.*\nhexad_txn_intents 1\n.*_oldest_record_seconds 0\.5", web.ReadAll());
        Assert.Contains("\"txn_intents\":\"1\"", scene.Ask(1, "CLUSTER REPORT"), StringComparison.Ordinal);
    }

    [Fact]
    public void An_intent_is_dropped_when_its_coordinator_returns_without_a_decision()
    {
        TransactionScene scene = WithStoppedCoordinator();
        scene[0].Boot();
        Assert.Equal("$-1", scene.Ask("GET {c}"));
    }

    [Fact]
    public void An_intent_goes_with_a_slot_that_is_taken_by_force()
    {
        TransactionScene scene = WithStoppedCoordinator();
        scene.Ask(2, $"CLUSTER SETSLOT {SlotC} IMPORTING {NetScene.Id(scene[1])}");
        Assert.Equal(Ok, scene.Ask(2, $"CLUSTER SETSLOT {SlotC} NODE {NetScene.Id(scene[2])}"));
        scene.AwaitIdle();
        Assert.Contains(scene[1].Lines, static line => line.Contains("may have run in part", StringComparison.Ordinal));
    }

    [Fact]
    public void Clients_cannot_store_records_and_get_errors_for_bad_arguments()
    {
        (_, _, NetClient client) = NetScene.Fresh();
        Begins("-ERR CLUSTER SYNCTXN is accepted only", client.Run("CLUSTER SYNCTXN STORE x"));
        foreach (string rest in (string[])["X", "LIST x", "END x", "END x y", "HOLD", "HOLD 0", "HOLD x", "HOLD 600001"])
            Begins("-ERR", client.Run($"CLUSTER TRANSACTIONS {rest}"));
    }

    private static TransactionScene WithStoppedCoordinator()
    {
        var scene = new TransactionScene();
        scene.Stall(100, "INCR {b}", "INCR {c}");
        scene[0].Kill();
        scene.Net.Run(500);
        return scene;
    }
}

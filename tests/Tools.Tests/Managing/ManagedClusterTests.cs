using System;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>The manager beside other commands, on simulated nodes. The keys b, c and a are on the three shards.</summary>
[Trait("length", "long")]
public sealed class ManagedClusterTests
{
    private static ClusterRequest Backup => new() { Command = "backup" };

    [Fact]
    public void After_recover_the_spares_replace_a_lost_shard_and_a_restore_holds_that_up() => Play(static scene =>
    {
        Machine node = scene.Nodes[2];
        Manage(scene, scene.Nodes, AddNode(scene));
        Ask(scene.Cluster, "MSET a 1 b 2 c 3");
        Files.CreateFolder($"{scene.Folder}/backup");
        Finish(scene.Start($"backup {node} {scene.Folder}/backup"));
        scene.Nodes[0].Send(NodeSignal.Kill);
        string output = Finish(scene.Start($"recover {node}"));
        scene.Until(() => Ask(node.Endpoint, "INFO facts").Contains("code:move-slots", StringComparison.Ordinal));
        string restore = Finish(scene.Start($"restore {node} {scene.Folder}/backup --cluster-only-missing"));
        Assert.Contains("move no slots", restore);
        Assert.DoesNotContain("No manager", restore);
        AwaitStatus(scene, node, "Shards: 3, spares: 0");
        Assert.DoesNotContain("del-node", output);
        Assert.Equal("1 2 3", Ask(scene.Cluster, "MGET a b c"));
    });

    [Fact]
    public void Backups_and_an_import_hold_up_the_moves_of_a_join_until_the_last_has_ended() => Play(static scene =>
    {
        Machine node = scene.Nodes[2];
        Manage(scene, scene.Nodes);
        scene.Write("MSET a 1 b 2 c 3");
        Ask(scene.Cluster, "SET {b}old 1");
        Ask(scene.Nodes[0].Endpoint, "CONFIG SET rdb-key-save-delay 3000000");
        Action release = StallMoves(scene);
        Join(scene, node);
        scene.Until(() => Ask(node.Endpoint, "INFO facts").Contains("code:move-slots", StringComparison.Ordinal));
        ITool backup = scene.Start($"backup {node} {Files.CreateFolder($"{scene.Folder}/backup")}");
        Ambient.Sleep(500);
        release();
        string import = Finish(scene.Import("--cluster-copy"));
        string goal = Ask(node.Endpoint, "CLUSTER FACTS GET manager:goal");
        Assert.DoesNotContain("problems", Finish(backup));
        Assert.Contains("move no slots", import);
        Assert.Matches(@"slots-held \d{9,}\n", goal);
        Ask(scene.Nodes[0].Endpoint, "CONFIG SET rdb-key-save-delay 0");
        AwaitStatus(scene, node, "Shards: 4");
    });

    [Theory]
    [InlineData("--cluster-only-missing", 0)]
    [InlineData("--cluster-replace", 1, Traits = ["stage", "soak"])]
    public void A_machine_that_joins_during_a_restore_gets_its_share_afterwards(string option, int replicas) => Play(scene =>
    {
        Machine node = scene.Nodes[2];
        string keys = string.Join(' ', Enumerable.Range(0, 50));
        // The restore loads its functions on spares too, of which the new shard would make one a replica.
        Manage(scene, scene.Nodes, [.. Enumerable.Range(0, 2 * replicas).Select(_ => AddNode(scene))]);
        Ask(scene.Cluster, "FUNCTION LOAD #!lua\tname=f\nredis.register_function('f',function()return(7)end)");
        Ask(scene.Cluster, [.. keys.Split(' ').Select(static key => $"SET {key} {key}")]);
        Finish(scene.Start($"backup {node} {scene.Folder}"));
        Ask(scene.Cluster, "FLUSHALL", "FUNCTION FLUSH");
        var restore = (VirtualTool)scene.Start($"restore {node} {scene.Folder} {option}");
        restore.BeforeSend = (_, bytes) =>
        {
            if (!Encoding.Latin1.GetString(bytes).Contains("RESTORE", StringComparison.Ordinal)) return;
            restore.BeforeSend = null;
            Ambient.Sleep(20_000);
        };
        scene.Until(() => restore.BeforeSend is null);
        Join(scene, node);
        Finish(restore);
        AwaitStatus(scene, node, "Shards: 4");
        Assert.Equal(keys, Ask(scene.Cluster, $"MGET {keys}"));
        Assert.All(keys.Split(' '), key => Assert.Equal("7", Ask(scene.Cluster, $"FCALL f 1 {key}")));
    }, replicas);

    [Theory]
    [InlineData("later 1")]
    [InlineData("machine far Resting 10.0.9.9:6379")]
    public void The_goal_of_a_later_release_is_kept_and_not_acted_on(string line) => Play(scene =>
    {
        Machine node = scene.Nodes[0];
        Manage(scene, scene.Nodes);
        using var connection = Connection.Open(node.Endpoint);
        var facts = new ClusterFacts(connection);
        Machine joining = AddNode(scene);
        string? goal = facts.Update(ClusterGoal.Entry, text => $"{text}\nmachine new Joining {joining}\n{line}");
        Finish(scene.Start($"manage {node} pause 1h"));
        Finish(scene.Start($"manage {node} resume"));
        Assert.Equal(goal, facts.Get(ClusterGoal.Entry));
        AwaitStatus(scene, node, "does not know");
        Assert.Contains("does not know", Finish(scene.Start($"manage {node} drain new"), exitCode: 1));
        Assert.Contains("does not know", Finish(scene.Start($"doctor {node}"), exitCode: 1));
        Assert.Contains("cluster_known_nodes:3\r", Ask(node.Endpoint, "CLUSTER INFO"));
    });

    [Fact]
    public void A_command_whose_change_needs_all_machines_upgraded_says_so() => Play(static scene =>
    {
        Machine node = scene.Nodes[0];
        Finish(scene.Start($"manage {node} on"));
        var log = ClusterLog.Quiet();
        var cluster = new ManagedCluster(node.Endpoint, Credentials.None, log);
        Assert.True(cluster.Add(new ManagedMachine("silent", ["10.0.9.9:6379"])));
        Assert.False(cluster.Amend(static goal => goal with { UnknownLines = ["later 1"] }));
        Assert.Contains("on all machines, and 10.0.9.9:6379 does not respond", log.Report.ErrorLine);
        Assert.DoesNotContain("later", Ask(node.Endpoint, "CLUSTER FACTS GET manager:goal"));
        Assert.True(cluster.Amend(static goal => goal.Without(["10.0.9.9:6379"]) with { UnknownLines = ["later 1"] }));
    });

    [Fact]
    public void A_backup_holds_the_slots_while_it_runs_and_not_for_long_after_a_kill() => Play(static scene =>
    {
        Machine node = scene.Nodes[2];
        Finish(scene.Start($"manage {node} on --cluster-no-spares"));
        Finish(scene.Start($"manage {node} add new {AddNode(scene)}"));
        // The clock of the tool is ten minutes behind.
        Array.ForEach(scene.Nodes, static it => it.StepClock(600));
        // No manager runs, so the backup waits for a minute.
        ITool backup = scene.Start($"backup {node} {Files.CreateFolder($"{scene.Folder}/backup")}");
        Ambient.Sleep(2000);
        long first = Deadline();
        Ambient.Sleep(31_000);
        backup.Kill();
        long clusterMs = Ambient.UnixMs + 600_000;
        Assert.InRange(first, clusterMs, Deadline() - 1);
        Assert.InRange(Deadline(), clusterMs, clusterMs + 180_000);

        long Deadline() => long.Parse(Ask(node.Endpoint, "CLUSTER FACTS GET manager:goal").Split("slots-held ")[1].Split('\n')[0],
            CultureInfo.InvariantCulture);
    });

    [Fact]
    public void A_hold_that_cannot_be_committed_delays_its_command_only_briefly() => Play(static scene =>
    {
        Manage(scene, scene.Nodes);
        scene.Nodes[0].Send(NodeSignal.Kill);
        var log = ClusterLog.Quiet();
        long startMs = Ambient.NowMs;
        Assert.Equal(0, ManagerGuard.HoldSlots(scene.Nodes[2].Endpoint, Backup, log, static () => 0));
        Assert.InRange(Ambient.NowMs - startMs, 0, 6000);
        Assert.Contains("could not be held", Assert.Single(log.Report.Warnings));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_hold_expires_at_a_question_and_a_late_answer_counts_if_nothing_has_moved(bool joins) => Play(scene =>
    {
        Machine node = scene.Nodes[2];
        Manage(scene, scene.Nodes);
        using var input = new LateConsent(() =>
        {
            Ambient.Sleep(200_000);
            if (!joins) return;
            Join(scene, node);
            AwaitStatus(scene, node, "Shards: 4");
        });
        var log = new ClusterLog(new ToolConsole(input, Stream.Null, Stream.Null), CommandText.Plain);
        ManagerGuard.HoldSlots(node.Endpoint, Backup, log, () =>
        {
            Assert.Equal(!joins, Question.IsAccepted(log, "Go on?"));
            Assert.True(Assert.Single(Holds()).UntilUnixMs > Ambient.UnixMs + 60_000);
            return 0;
        });
        Assert.Empty(Holds());

        SlotLease[] Holds() => [.. new ManagedCluster(node.Endpoint, Credentials.None, log).Read()!.Goal.SlotHolds];
    });

    [Fact]
    public void A_hold_that_an_outage_has_prevented_is_taken_afterwards() => Play(static scene =>
    {
        Endpoint node = scene.Nodes[2].Endpoint;
        Manage(scene, scene.Nodes);
        scene.Nodes[0].Send(NodeSignal.Kill);
        ManagerGuard.HoldSlots(node, Backup, ClusterLog.Quiet(), () =>
        {
            scene.Nodes[0].Start();
            Ambient.Sleep(40_000);
            Assert.Single(new ManagedCluster(node, Credentials.None, ClusterLog.Quiet()).Read()!.Goal.SlotHolds);
            return 0;
        });
    });

    [Fact]
    public void A_damaged_goal_is_replaced_with_a_warning() => Play(static scene =>
    {
        using var connection = Connection.Open(scene.Nodes[0].Endpoint);
        new ClusterFacts(connection).Update(ClusterGoal.Entry, static _ => "replicas many");
        Assert.Contains("could not be read", Finish(scene.Start($"manage {scene.Nodes[0]} on")));
    });

    [Fact]
    public void A_hold_without_the_right_to_it_is_a_warning_only_in_a_managed_cluster() => Play(static scene =>
    {
        Machine node = scene.Nodes[2];
        Ask(node.Endpoint, "ACL SETUSER default -cluster|facts");
        Assert.DoesNotContain("could not be held", Finish(scene.Start($"backup {node} {scene.Folder}")));
        Finish(scene.Start($"manage {scene.Nodes[0]} on"));
        scene.Until(() => Ask(node.Endpoint, "INFO facts").Contains("phase:waiting", StringComparison.Ordinal));
        Assert.Matches(@"could not be held.*cluster\|facts", Finish(scene.Start($"backup {node} {scene.Folder}")));
    });

    [Fact]
    public void A_manager_that_cannot_store_its_goal_needs_the_operator() => Play(static scene =>
    {
        Machine node = scene.Nodes[0];
        Finish(scene.Start($"manage {node} on"));
        using var connection = Connection.Open(node.Endpoint);
        new ClusterFacts(connection).Update(ManagerStatus.Entry, static _ => $"Waiting\nrefused-goal\n{Ambient.UnixMs}\n\nA reason\n");
        Assert.Equal("The manager waits: A reason",
            new GoalStore(node.Endpoint, Credentials.None, ClusterLog.CommandsFor()).WhyManagerFails());
    });

    [Theory]
    [InlineData(7200)]
    [InlineData(-7200)]
    public void Pauses_and_the_status_follow_the_clock_of_the_cluster(int seconds) => Play(scene =>
    {
        Machine node = scene.Nodes[2];
        Array.ForEach(scene.Nodes, it => it.StepClock(seconds));
        Finish(scene.Start($"manage {node} on --cluster-no-spares"));
        AwaitPhase("waiting");
        Finish(scene.Start($"manage {node} pause 10s"));
        AwaitPhase("paused");
        ITool manager = scene.Start($"manage {scene.Nodes[0]} run");
        scene.Until(() => manager.Output.Contains("is paused", StringComparison.Ordinal));
        Finish(scene.Start($"rebalance {node}"));
        Ambient.Sleep(10_000);
        AwaitPhase("idle");
        Assert.Contains("Pause it first", Finish(scene.Start($"rebalance {node}"), exitCode: 1));

        void AwaitPhase(string phase) =>
            scene.Until(() => Ask(node.Endpoint, "INFO facts").Contains($":{phase}\r\n", StringComparison.Ordinal));
    });

    [Fact]
    public void A_slow_move_of_slots_gives_way_to_a_repair() => Play(static scene =>
    {
        (Machine node, Machine lost) = (scene.Nodes[0], scene.Nodes[5]);
        Manage(scene, scene.Nodes, AddNode(scene), AddNode(scene));
        Ask(scene.Cluster, "MSET a 1 b 2 c 3");
        Action release = StallMoves(scene);
        Join(scene, node);
        AwaitStatus(scene, node, "Move slots");
        Machine primary = scene.Nodes.Single(it => it.Host == InfoText.Field(Ask(lost.Endpoint, "INFO replication"), "master_host"));
        lost.Send(NodeSignal.Kill);
        Ambient.Sleep(15_000);
        Assert.Contains("state=online", Ask(primary.Endpoint, "INFO replication"));
        release();
        AwaitStatus(scene, node, "Shards: 4");
        Assert.Equal("1 2 3", Ask(scene.Cluster, "MGET a b c"));
    }, replicas: 1);

    [Fact]
    public void A_node_that_recover_has_replaced_leaves_the_goal() => Play(static scene =>
    {
        (Machine node, Machine old, Machine fresh) = (scene.Nodes[0], AddNode(scene), AddNode(scene));
        Manage(scene, scene.Nodes, old);
        old.Send(NodeSignal.Kill);
        Finish(scene.Start($"recover {node} --cluster-to {fresh}"));
        AwaitStatus(scene, node, $"{fresh.Host} (active)");
        Assert.DoesNotContain($"{old}", Ask(node.Endpoint, "CLUSTER FACTS GET manager:goal"));
    });

    [Fact]
    public void The_pause_of_an_operator_outlasts_an_upgrade_of_the_chart() => Play(static scene =>
    {
        Manage(scene, scene.Nodes);
        Finish(scene.Start($"manage {scene.Nodes[0]} pause 30m"));
        Finish(scene.Start($"scale {string.Join<Machine>(' ', scene.Nodes)} --cluster-durable --cluster-spare-nodes 0"));
        AwaitStatus(scene, scene.Nodes[0], "Paused");
    });

    [Fact]
    public void A_machine_that_joins_during_an_import_gets_its_share_after_the_cut_over() => Play(static scene =>
    {
        Manage(scene, scene.Nodes);
        scene.Write("MSET a 1 b 2 c 3");
        scene.Follow();
        Join(scene, scene.Nodes[0]);
        string status = AwaitStatus(scene, scene.Nodes[0], "cut-over");
        scene.CutOver(copies: 1);
        AwaitStatus(scene, scene.Nodes[0], "Shards: 4");
        Assert.DoesNotContain("failed", status);
    });

    [Fact]
    public void A_standby_follows_through_a_join_and_a_drain() => Play(static scene =>
    {
        Machine[] standby = [AddNode(scene), AddNode(scene), AddNode(scene)];
        Machine node = standby[1];
        Ask(scene.Cluster, "MSET a 1 b 2 c 3", "FUNCTION LOAD #!lua\tname=f\nredis.register_function('f',function()return(7)end)");
        Finish(scene.Start($"create {string.Join<Machine>(' ', standby)} --cluster-durable"));
        Manage(scene, standby);
        Finish(scene.Start($"standby {node} {scene.Cluster}"));
        Join(scene, node);
        AwaitStatus(scene, node, "Shards: 4");
        Finish(scene.Start($"manage {node} drain {standby[0].Host}"));
        AwaitStatus(scene, node, "Shards: 3");
        Ask(scene.Cluster, "INCR b");
        var port = new Endpoint(node.Host, Machine.PrimaryPort);
        Finish(scene.Start($"switch {scene.Cluster} {port}"));
        Assert.Equal(("1 3 3", "7"), (Ask(port, "MGET a b c"), Ask(port, "FCALL f 1 b")));
    });

    [Fact]
    public void Without_a_spare_two_shards_exchange_their_replicas() => Play(static scene =>
    {
        string[] ShardsOfNodes() => [.. scene.Nodes.Select(static node =>
            InfoText.Field(Ask(node.Endpoint, "INFO durability"), "durability_shard")!)];
        string[] machines = ShardsOfNodes();
        foreach ((Machine node, string machine) in scene.Nodes.Zip(machines)) Ask(node.Endpoint, $"CONFIG SET cluster-machine m{machine}");
        Ask(scene.Cluster, "MSET a 1 b 2 c 3");
        Manage(scene, scene.Nodes);
        Assert.Equal(6, machines.Zip(ShardsOfNodes()).Distinct().Count());
        Assert.Equal("1 2 3", Ask(scene.Cluster, "MGET a b c"));
    }, replicas: 1);

    private static Machine AddNode(ImportScene scene)
    {
        Machine node = scene.Add(
            $"cluster-enabled yes\nprimary-port {Machine.PrimaryPort}\nappendonly yes\nappendfsync always\ncluster-databases 16");
        scene.Until(() => node.Responds);
        Ambient.Sleep(100);
        return node;
    }

    private static void Manage(ImportScene scene, Machine[] members, params Machine[] spares)
    {
        Machine[] all = [.. members, .. spares];
        Finish(scene.Start($"manage {all[0]} on {string.Join<Machine>(' ', all)} --cluster-delay 5s --cluster-no-spares"));
        foreach (Machine node in all) scene.Start($"manage {node} run");
        AwaitStatus(scene, all[0], "Idle");
    }

    // No move of slots ends until the result is called.
    private static Action StallMoves(ImportScene scene)
    {
        Connection[] holders = [.. scene.Nodes[..3].Select(static it => Connection.Open(it.Endpoint))];
        Assert.All(holders, static it => Assert.Equal("OK", it.Call("CLUSTER", "TRANSACTIONS", "HOLD", "600000").Text));
        return () => Array.ForEach(holders, static it => it.Dispose());
    }

    private static void Join(ImportScene scene, Machine member)
    {
        Machine node = AddNode(scene);
        scene.Start($"manage {node} run");
        Finish(scene.Start($"manage {member} add new {node}"));
    }

    private static string AwaitStatus(ImportScene scene, Machine node, string text)
    {
        for (long endMs = Ambient.NowMs + 60_000; ; Ambient.Sleep(2000))
        {
            ITool status = scene.Start($"manage {node} status");
            Assert.True(status.WaitForExit(60_000) && Ambient.NowMs < endMs, status.Output);
            if (status.Output.Contains(text, StringComparison.Ordinal)) return status.Output;
        }
    }

    internal sealed class LateConsent(Action meanwhile) : MemoryStream("yes\n"u8.ToArray())
    {
        public override int Read(byte[] buffer, int offset, int count)
        {
            if (Position == 0) meanwhile();
            return base.Read(buffer, offset, count);
        }
    }
}

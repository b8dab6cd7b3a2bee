using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Hexad.Transfer;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>Cut-overs that are interrupted, or whose source changes. The keys a, b and c are on three shards.</summary>
[Trait("length", "long")]
public sealed class CutOverTests
{
    [Theory]
    [InlineData("Kill")]
    [InlineData("Pause")]
    [InlineData("Terminate")]
    public void After_an_interruption_at_any_time_one_side_serves(string signal) => Play(scene =>
    {
        scene.Follow();
        HashSet<CutOverPhase?> phases = [];
        int count = 0;
        for (int steps = 4; !IsOpen(scene); steps += 5)
        {
            Assert.Equal($"{++count}", Ask(scene.Source.Endpoint, "INCR a"));
            ITool tool = StopAt(scene, ">>> Closing", "");
            for (int i = 0; i < steps; i++) Step(tool);
            phases.Add(PhaseOf(scene));
            if (signal == "Kill") tool.Kill();
            if (signal == "Terminate") tool.Terminate();
            else AwaitEnd(scene);
            if (signal != "Kill") tool.SetPaused(false);
            Assert.True(tool.WaitForExit(60_000), tool.Output);
            Assert.Null(PhaseOf(scene));
            Assert.True(IsOpen(scene) == IsClosed(scene.Source), tool.Output + scene.Follower.Output);
        }

        Assert.Contains(CutOverPhase.Closing, phases);
        Assert.Equal($"{count}", Ask(scene.Cluster, "MSET b 1 c 1", "GET a"));
    });

    [Theory]
    [InlineData(CutOverPhase.Closing)]
    [InlineData(CutOverPhase.Reopening)]
    public void A_paused_runner_does_not_reopen_the_source_after_another_has_opened_the_cluster(CutOverPhase phase) => Play(scene =>
    {
        scene.Follow();
        ITool first = StopWhen(scene, () => IsClosed(scene.Source));
        first.Terminate();
        StepUntil(first, () => PhaseOf(scene) == phase);
        Assert.True(IsClosed(scene.Source));
        StopWhen(scene, () => IsOpen(scene)).Kill();
        // Without an answer of the cluster, it tries to reopen the source.
        foreach (Machine node in scene.Nodes) node.Disable();
        first.SetPaused(false);
        Finish(first, exitCode: 1);
        Assert.True(IsClosed(scene.Source));
    });

    [Fact]
    public void A_paused_runner_does_not_close_the_source_again_after_the_follower_has_reopened_it() => Play(static scene =>
    {
        scene.Follow();
        ITool tool = StopWhen(scene, () => Ask(scene.Source.Endpoint, "CLIENT LIST").Contains("cmd=client|kill", StringComparison.Ordinal));
        Assert.False(IsClosed(scene.Source));
        scene.AwaitOutput("is undone");
        StepUntil(tool, () => IsClosed(scene.Source) || tool.ExitCode is not null);
        Assert.False(IsClosed(scene.Source));
        Assert.Contains("taken this cut-over over", Finish(tool, exitCode: 1));
    });

    [Theory]
    [InlineData("follow")]
    [InlineData("cut-over")]
    public void The_next_command_finishes_a_cut_over_that_was_killed_after_the_opening(string mode) => Play(scene =>
    {
        scene.Write("SET a 1");
        scene.Follow();
        using var client = Connection.Open(scene.Source.Endpoint);
        StopWhen(scene, () => IsOpen(scene)).Kill();
        scene.Follower.Kill();
        Assert.Equal("PONG", client.Call("PING").Text);
        Finish(scene.Import($"--cluster-{mode}"));
        Assert.Throws<ConnectionException>(() => client.Call("PING"));
        Assert.Equal(("2", null), (Ask(scene.Cluster, "INCR a"), PhaseOf(scene)));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_follower_that_finishes_a_cut_over_fails_if_it_cannot_close_the_source(bool isRestarted) => Play(scene =>
    {
        scene.Follow();
        StopWhen(scene, () => IsOpen(scene)).Kill();
        scene.Write("ACL SETUSER default -config|set");
        if (isRestarted) scene.Follower.Kill();
        Assert.Contains("may still accept writes", Finish(isRestarted ? scene.Import("--cluster-follow") : scene.Follower, exitCode: 1));
    });

    [Theory]
    [InlineData(CutOverPhase.Closing)]
    [InlineData(CutOverPhase.Opening)]
    public void A_cancel_reopens_the_source_and_the_paused_runner_reports_no_success(CutOverPhase phase) => Play(scene =>
    {
        scene.Write("SET a 1");
        scene.Follow();
        ITool tool = StopWhen(scene, () => IsClosed(scene.Source) && PhaseOf(scene) == phase);
        Finish(scene.Start($"import {scene.Cluster} --cluster-cancel"));
        tool.SetPaused(false);
        Finish(tool, exitCode: 1);
        Assert.Equal(("2", "1"), (Ask(scene.Source.Endpoint, "INCR a"), Ask(scene.Cluster, "INCR a")));
    });

    [Fact]
    public void A_decided_cut_over_is_undone_if_the_source_was_reopened_by_hand_before_any_shard() => Play(static scene =>
    {
        scene.Follow();
        ITool tool = StopWhen(scene, () => PhaseOf(scene) == CutOverPhase.Opening);
        scene.Write("CONFIG SET min-replicas-to-write 0", "SET a 1");
        AwaitEnd(scene);
        tool.SetPaused(false);
        Finish(tool, exitCode: 1);
        Assert.Equal((false, false), (IsOpen(scene), IsClosed(scene.Source)));
    });

    [Fact]
    public void The_source_is_reopened_although_the_cluster_is_down() => Play(static scene =>
    {
        scene.Follow();
        ITool tool = StopWhen(scene, () => IsClosed(scene.Source));
        foreach (Machine node in scene.Nodes) node.Disable();
        tool.Terminate();
        tool.SetPaused(false);
        scene.Until(() => !IsClosed(scene.Source));
        foreach (Machine node in scene.Nodes) node.Enable();
        Assert.Contains("called off", Finish(tool, exitCode: 1));
    });

    [Fact]
    public void The_follower_reopens_the_source_although_a_shard_is_down() => Play(static scene =>
    {
        scene.Follow();
        StopWhen(scene, () => IsClosed(scene.Source)).Kill();
        scene.Nodes[2].Disable();
        scene.AwaitOutput("is undone");
        Assert.False(IsClosed(scene.Source));
    });

    [Theory]
    [InlineData(">>> Waiting")]
    [InlineData(">>> Closing")]
    public void A_replica_that_is_promoted_while_its_primary_still_serves_loses_no_write(string step) => Play(scene =>
    {
        Machine replica = scene.Add($"replicaof {scene.Source.Host} {Machine.Port}");
        scene.Write("SET a 1", "WAIT 1 0");
        scene.Follow();
        ITool tool = StopAt(scene, step, "");
        Assert.Equal("2", Ask(replica.Endpoint, "REPLICAOF NO ONE", "INCR a"));
        tool.SetPaused(false);
        scene.Until(() => tool.Output.Contains("are primaries", StringComparison.Ordinal) || tool.ExitCode is not null);
        Assert.Equal("3", Ask(replica.Endpoint, "INCR a"));
        scene.Write($"REPLICAOF {replica.Host} {Machine.Port}");
        Finish(tool);
        Assert.Equal(("3", true, true), (Ask(scene.Cluster, "GET a"), IsClosed(replica), IsClosed(scene.Source)));
    });

    [Fact]
    public void A_cluster_is_reopened_whole_if_one_primary_stays_open_and_a_slot_may_move_just_before_the_pause() => Play(static scene =>
    {
        Machine[] old = [.. Enumerable.Range(0, 6).Select(_ => scene.Add("cluster-enabled yes"))];
        Ambient.Sleep(100);
        Finish(scene.Start($"create {string.Join<Machine>(' ', old)} --cluster-replicas 1"));
        scene.Until(() => Ask(old[0].Endpoint, "SET b 1") == "OK");
        string import = $"import {scene.Cluster} --cluster-from redis://{old[4]}";
        scene.Start($"{import} --cluster-follow");
        ITool refused = StopAt(scene.Start($"{import} --cluster-cut-over"), ">>> Closing");
        Ask(old[1].Endpoint, "ACL SETUSER default -config|set");
        refused.SetPaused(false);
        Assert.Contains($"{old[1]} cannot be made to refuse", Finish(refused, exitCode: 1));
        Assert.DoesNotContain(old, IsClosed);

        Ask(old[1].Endpoint, "ACL SETUSER default +config|set");
        old[5].Disable();
        // Its primary lists it until repl-timeout.
        Ambient.Sleep(70_000);
        ITool tool = StopAt(scene.Start($"{import} --cluster-cut-over --cluster-compare"), ">>> Closing");
        (string from, string to) = (Ask(old[0].Endpoint, "CLUSTER MYID"), Ask(old[1].Endpoint, "CLUSTER MYID"));
        Ask(old[1].Endpoint, $"CLUSTER SETSLOT 3300 IMPORTING {from}");
        Ask(old[0].Endpoint, $"CLUSTER SETSLOT 3300 MIGRATING {to}", $"MIGRATE {old[1].Host} {Machine.Port} b 0 5000");
        Assert.Equal("2", Ask(old[1].Endpoint, $"CLUSTER SETSLOT 3300 NODE {to}", "INCR b"));
        Ask(old[0].Endpoint, $"CLUSTER SETSLOT 3300 NODE {to}");
        tool.SetPaused(false);
        string output = Finish(tool);
        Assert.Contains("Trying again", output);
        Assert.Contains($"The replica {old[5]}", output);
        Assert.All(old[..5], static member => Assert.True(IsClosed(member)));
        Assert.Equal("3", Ask(scene.Cluster, "INCR b"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_pause_reads_only_marked_and_changed_keys_and_repairs_them(bool isSingleShard) => Play(scene =>
    {
        scene.Write([.. Enumerable.Range(0, 500).Select(static i => $"SET key:{i} 1"), "MSET a 1 b 1", "XGROUP CREATE x g $ MKSTREAM"]);
        scene.Follow();
        scene.Write(Unreplicated("incr a"), Unreplicated("del b"), Unreplicated("set c 1"), Unreplicated("expire key:1 9999"),
            Unreplicated("xgroup createconsumer x g idle"), "SELECT 3", "SET late 1");
        ITool tool = StopAt(scene, ">>> Closing", " --cluster-compare");
        Assert.Equal("1 1 ", Ask(scene.Cluster, "MGET a b c"));
        scene.Write("CONFIG RESETSTAT", "SELECT 3", Unreplicated("incr late"), "INCR late");
        tool.SetPaused(false);
        // Messages keep the follower writing in the pause.
        using var publisher = Connection.Open(scene.Source.Endpoint);
        try
        {
            while (!tool.WaitForExit(1) && !IsOpen(scene)) publisher.Call("PUBLISH", "news", "1");
        }
        catch (ConnectionException)
        {
            // The cut-over disconnects the source's clients at its end.
            Assert.True(IsOpen(scene));
        }

        Assert.Contains("5 keys differed", Finish(tool));
        Assert.Matches(@"cmdstat_dump:calls=\d\d,", Ask(scene.Source.Endpoint, "INFO commandstats"));
        Assert.Equal(("2  1", "3"), (Ask(scene.Cluster, "MGET a b c"), Ask(scene.Cluster, "SELECT 3", "GET late")));
        Assert.Equal(Ask(scene.Source.Endpoint, "PEXPIRETIME key:1"), Ask(scene.Cluster, "PEXPIRETIME key:1"));
    }, replicas: isSingleShard ? 2 : 0, isSingleShard);

    [Fact]
    public void A_changed_key_is_repaired_although_later_names_have_pushed_it_out_of_memory() => Play(static scene =>
    {
        scene.Follow();
        ITool tool = StopAt(scene, ">>> Closing", " --cluster-compare");
        string name = new('x', 1 << 20);
        scene.Write([Unreplicated("incr a"), "INCR a", .. Enumerable.Range(0, 17).Select(i => $"SET {i}{name} 1")]);
        tool.SetPaused(false);
        Assert.Contains("1 keys differed", Finish(tool));
        Assert.Equal("2", Ask(scene.Cluster, "GET a"));
    });

    [Fact]
    public void The_service_reopens_the_source_within_three_seconds_if_the_follower_hangs() => Play(static scene =>
    {
        scene.Follow();
        Task<ClusterReport> cutOver = StartAsService(scene, beforePause: () =>
        {
            scene.Follower.SetPaused(true);
            scene.Write("INCR a");
        });
        scene.Until(() => IsClosed(scene.Source));
        Ambient.Sleep(2900);
        scene.Write("INCR a");
        scene.Follower.SetPaused(false);
        Assert.Empty(Ambient.ResultOf(cutOver).Errors);
        Assert.Equal("3", Ask(scene.Cluster, "INCR a"));
    });

    [Fact]
    public void The_service_compares_a_large_value_in_the_pause_if_that_is_fast() => Play(static scene =>
    {
        scene.Write("CONFIG SET rdbcompression no", "SETRANGE a 5000000 x");
        scene.Follow();
        scene.Write("CONFIG RESETSTAT");
        // The stream lacks one of the writes, which only the comparison can find.
        ClusterReport report = Ambient.ResultOf(StartAsService(scene, () => scene.Write(Unreplicated("append a y"), "APPEND a y")));
        Assert.Empty(report.Errors);
        Assert.Equal("5000004", Ask(scene.Cluster, "APPEND a z"));
        Assert.Equal("1", CallsOf(scene, "scan"));
    });

    [Fact]
    public void The_service_calls_off_within_three_seconds_if_a_late_page_hangs() => Play(static scene =>
    {
        scene.Follow();
        // These keys are marked, and fill two pages.
        scene.Write([.. Enumerable.Range(0, 1020).Select(static i => Unreplicated($"incr {i}"))]);
        ITool tool = StopAt(StartServiceTool(scene, compares: true), ">>> Closing");
        scene.Write([.. Enumerable.Range(0, 1020).Select(static i => Unreplicated($"del {i}")), "CONFIG RESETSTAT"]);
        StepUntil(tool, () => CallsOf(scene, "pexpiretime") == "1000");
        Ambient.Sleep(1500);
        scene.Write("CLIENT PAUSE 3000 ALL");
        tool.SetPaused(false);
        Ambient.Sleep(1200);
        Assert.Equal(CutOverPhase.Reopening, PhaseOf(scene));
        Finish(tool);
    });

    [Theory]
    [InlineData(">>> Waiting", false)]
    [InlineData(">>> Closing", true)]
    public void An_accepted_loss_does_not_cover_the_writes_of_healthy_shards(string step, bool resumesFollower) => Play(scene =>
    {
        Machine[] old = scene.AddSourceCluster();
        string import = $"import {scene.Cluster} --cluster-from redis://{old[0]}";
        string cutOver = $"{import} --cluster-cut-over --cluster-accept-loss --cluster-patience 5";
        ITool follower = StopAt(scene.Start($"{import} --cluster-follow"), ">>> Following");
        follower.SetPaused(false);
        old[2].Disable();
        ITool tool = StopAt(scene.Start(cutOver), step);
        follower.SetPaused(true);
        Assert.Equal("2", Ask(old[0].Endpoint, "INCR b"));
        tool.SetPaused(false);
        Assert.Contains($"lacks writes of {old[0]}", Finish(tool, exitCode: 1));
        Assert.Equal((false, false), (IsOpen(scene), IsClosed(old[0])));
        if (resumesFollower) follower.SetPaused(false);
        else Array.ForEach(old[..2], static primary => primary.Disable());
        Finish(scene.Start(cutOver));
        Assert.Equal(resumesFollower ? "3" : "2", Ask(scene.Cluster, "INCR b"));
    });

    [Fact]
    public void An_accepted_loss_waits_for_the_new_snapshot_of_a_healthy_shard() => Play(static scene =>
    {
        Machine[] old = scene.AddSourceCluster();
        Assert.Equal("OK", Ask(old[0].Endpoint, "CONFIG SET repl-backlog-ttl 1"));
        string import = $"import {scene.Cluster} --cluster-from redis://{old[0]}";
        ITool follower = StopAt(scene.Start($"{import} --cluster-follow"), ">>> Following");
        old[2].Disable();
        Assert.Equal("2", Ask(old[0].Endpoint, "CONFIG SET repl-diskless-sync-delay 600", "CLIENT KILL TYPE replica", "INCR b"));
        scene.Until(() => Ask(old[0].Endpoint, "INFO replication").Contains("repl_backlog_active:0", StringComparison.Ordinal));
        follower.SetPaused(false);
        string cutOver = $"{import} --cluster-cut-over --cluster-accept-loss --cluster-patience 5";
        Assert.Contains($"lacks writes of {old[0]}", Finish(scene.Start(cutOver), exitCode: 1));
        Assert.Equal("OK", Ask(old[0].Endpoint, "CONFIG SET repl-diskless-sync-delay 0"));
        Finish(scene.Start(cutOver));
        Assert.Equal("3", Ask(scene.Cluster, "INCR b"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_second_primary_holds_the_cut_over_up_until_it_is_stopped_or_its_loss_is_accepted(bool isStopped) => Play(scene =>
    {
        Machine replica = FollowAndDetachReplica(scene);
        Assert.Contains("are primaries", Finish(scene.ImportAtTerminal(cutsOver: true, "no"), exitCode: 1));
        string refusal = Finish(scene.Import("--cluster-cut-over --cluster-patience 5"), exitCode: 1);
        Assert.Equal((false, false), (IsOpen(scene), IsClosed(scene.Source)));
        if (isStopped) replica.Disable();
        Finish(isStopped ? scene.Import("--cluster-cut-over") : scene.Start(refusal.Split(" --cluster ")[1].Split('\n')[0]));
        Assert.Equal(("2", true), (Ask(scene.Cluster, "INCR a"), IsClosed(scene.Source)));
        Assert.True(isStopped || IsClosed(replica));
    });

    [Theory]
    [InlineData("", "2")]
    [InlineData(" --cluster-no-compare", "1")]
    public void A_cut_over_compares_unless_that_is_switched_off(string option, string value) => Play(scene =>
    {
        scene.Write("SET a 1");
        scene.Follow();
        scene.Write(Unreplicated("incr a"));
        Finish(scene.Import($"--cluster-cut-over{option}"));
        Assert.Equal(value, Ask(scene.Cluster, "GET a"));
    });

    [Fact]
    public void A_login_that_cannot_read_keys_cuts_over_as_advised() => Play(static scene =>
    {
        scene.Write("SET a 1", "ACL SETUSER default -dump");
        scene.Follow();
        Assert.Contains("add --cluster-no-compare", Finish(scene.Import("--cluster-cut-over"), exitCode: 1));
        Finish(scene.Import("--cluster-cut-over --cluster-no-compare"));
        Assert.Equal("2", Ask(scene.Cluster, "INCR a"));
    });

    [Theory]
    [InlineData("list")]
    [InlineData("kill")]
    public void The_report_and_the_cut_over_warn_of_a_login_that_cannot_disconnect_other_runners(string right) => Play(scene =>
    {
        Assert.DoesNotContain("refuses CLIENT", Finish(scene.Import("--cluster-follow --cluster-dry-run")));
        scene.Write($"ACL SETUSER default -client|{right}");
        scene.Follow();
        Assert.Contains("refuses CLIENT", scene.Follower.Output);
        Assert.Contains("refuses CLIENT", scene.CutOver(copies: 1));
    });

    [Fact]
    public void A_source_that_shuts_down_does_not_wait_for_the_follower_which_has_its_last_write_and_counts_for_no_WAIT() => Play(scene =>
    {
        scene.Follow();
        Assert.Equal("0", Ask(scene.Source.Endpoint, "SET a 1", "WAIT 1 1500"));
        scene.Follower.SetPaused(true);
        scene.Write("SET a 2");
        scene.Source.Send(NodeSignal.Terminate);
        scene.Follower.SetPaused(false);
        Assert.True(Polling.Until(() => !scene.Source.IsRunning, 1000), scene.Source.Log);
        scene.Until(() => Ask(scene.Cluster, "GET a") == "2");
    });

    private static Machine FollowAndDetachReplica(ImportScene scene)
    {
        Machine replica = scene.Add($"replicaof {scene.Source.Host} {Machine.Port}");
        scene.Write("SET a 1", "WAIT 1 0");
        scene.Follow();
        Ask(replica.Endpoint, "REPLICAOF NO ONE");
        return replica;
    }

    private static Task<ClusterReport> StartAsService(ImportScene scene, Action beforePause)
    {
        var output = new MemoryStream();
        var log = new ClusterLog(new ToolConsole(Stream.Null, output, output), ClusterLog.CommandsFor());
        Task<ClusterReport> task = Ambient.Start(() =>
        {
            RunAsService(scene, log, compares: true);
            return log.Report;
        });
        Assert.True(Ambient.Host!.Wait(() => output.GetBuffer().AsSpan().IndexOf(">>> Closing"u8) >= 0, 60_000));
        beforePause();
        return task;
    }

    private static VirtualTool StartServiceTool(ImportScene scene, bool compares) => new(scene.World,
        output => RunAsService(scene, new ClusterLog(new ToolConsole(Stream.Null, output, output), ClusterLog.CommandsFor()), compares));

    private static int RunAsService(ImportScene scene, ClusterLog log, bool compares)
    {
        var options = new ImportOptions { CutsOver = true, Compares = compares, ChoosesWay = true };
        var request = new ClusterRequest { Command = "import", From = $"{scene.Source}", Import = options };
        return new ClusterImport(request, log).Run(scene.Cluster);
    }

    private static string CallsOf(ImportScene scene, string command) =>
        InfoText.Field(Ask(scene.Source.Endpoint, "INFO commandstats"), $"cmdstat_{command}")?.Split('=', ',')[1] ?? "0";

    private static string Unreplicated(string command) => $"EVAL redis.set_repl(redis.REPL_NONE);redis.call(unpack(ARGV)) 0 {command}";

    private static bool IsClosed(Machine server)
    {
        try
        {
            return HasLimit();
        }
        catch (ConnectionException)
        {
            // The end of a cut-over disconnects the source's clients.
            return HasLimit();
        }

        bool HasLimit() => Ask(server.Endpoint, "CONFIG GET min-replicas-to-write") != "min-replicas-to-write 0";
    }

    private static bool IsOpen(ImportScene scene) =>
        scene.Nodes.Any(static node => !Ask(node.Endpoint, "INFO standby").Contains("importing", StringComparison.Ordinal));

    private static CutOverPhase? PhaseOf(ImportScene scene)
    {
        using var connection = Connection.Open(scene.Nodes[0].Endpoint);
        return CutOverRecord.Parse(new ClusterFacts(connection).Get(CutOverRecord.Entry))?.Phase;
    }

    private static void AwaitEnd(ImportScene scene) => scene.Until(() =>
    {
        Ambient.Sleep(200);
        Assert.True(!IsOpen(scene) || IsClosed(scene.Source), "Both sides accept writes.");
        return PhaseOf(scene) is null;
    });

    // Starts a cut-over, and pauses it when it has printed this.
    private static ITool StopAt(ImportScene scene, string text, string options) =>
        StopAt(scene.Import($"--cluster-cut-over{options}"), text);

    private static ITool StopAt(ITool tool, string text)
    {
        Assert.True(Ambient.Host!.Wait(() => tool.Output.Contains(text, StringComparison.Ordinal), 60_000), tool.Output);
        tool.SetPaused(true);
        return tool;
    }

    private static ITool StopWhen(ImportScene scene, Func<bool> holds)
    {
        ITool tool = StopAt(scene, ">>> Closing", " --cluster-patience 10");
        StepUntil(tool, holds);
        return tool;
    }

    private static void StepUntil(ITool tool, Func<bool> holds)
    {
        for (; !holds(); Step(tool)) Assert.True(tool.ExitCode is null, tool.Output);
    }

    // Lets a paused tool run until it waits, as for its next reply.
    private static void Step(ITool tool)
    {
        tool.SetPaused(false);
        Ambient.Sleep(0);
        tool.SetPaused(true);
        Ambient.Sleep(5);
    }
}

using System;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.Life;
using Hexad.Wire;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>An import replaces its copy only from a server that has the history of that copy.</summary>
[Trait("length", "long")]
public sealed class SourceHistoryTests
{
    private const string Consent = "--cluster-drop-copy";

    [Theory]
    [InlineData("PING")]
    [InlineData("SAVE")]
    public void A_source_that_restarts_empty_or_from_an_old_dump_does_not_cost_the_copy(string command) => Play(scene =>
    {
        scene.Follow();
        scene.Write("SET a 1", command, "SET b 2");
        scene.Until(() => Ask(scene.Cluster, "GET b") == "2");
        Restart(scene.Source);
        scene.AwaitOutput(Consent);
        scene.Follower.Kill();
        scene.StartFollower();
        scene.AwaitOutput(Consent);
        Finish(scene.Import("--cluster-cut-over --cluster-patience 1"), exitCode: 1);
        Finish(scene.Start(Advice(scene.Follower, "--cluster-accept-loss")));
        Finish(scene.Follower);
        Assert.Equal("1 3", Ask(scene.Cluster, "INCR b", "MGET a b"));
    });

    [Fact]
    public void The_consent_covers_one_loss() => Play(static scene =>
    {
        scene.Write("SET a 1");
        scene.Follow();
        Restart(scene.Source);
        scene.AwaitOutput(Consent);
        scene.Write("SET b 2");
        ITool consenting = scene.Start(Advice(scene.Follower, Consent));
        scene.Until(() => consenting.Output.Contains(">>> Following", StringComparison.Ordinal));
        Restart(scene.Source);
        scene.Until(() => consenting.Output.Contains(Consent, StringComparison.Ordinal));
        Assert.Equal(" 2", Ask(scene.Cluster, "MGET a b"));
    });

    [Theory]
    [InlineData(0, true)]
    [InlineData(70_000, false)]
    public void A_promoted_replica_without_the_last_writes_is_copied_unless_it_left_long_ago(int awayMs, bool isCopied) => Play(scene =>
    {
        Machine replica = scene.Add($"replicaof {scene.Source.Host} {Machine.Port}");
        scene.Write("SET a 1", "WAIT 1 0");
        scene.Follow();
        Ask(replica.Endpoint, "REPLICAOF NO ONE", "SET c 3");
        scene.Write("SET b 2");
        scene.Until(() => Ask(scene.Cluster, "GET b") == "2");
        Ambient.Sleep(awayMs);
        scene.Source.Disable();
        scene.AwaitOutput(isCopied ? $"Following {replica}" : Consent);
        Assert.Equal(isCopied ? "1  3" : "1 2 ", Ask(scene.Cluster, "MGET a b c"));
    });

    [Fact]
    public void A_source_that_restarts_with_all_data_or_has_freed_its_backlog_needs_no_consent() => Play(static scene =>
    {
        scene.Follow();
        scene.Write("INCR a", "SAVE");
        Restart(scene.Source);
        scene.Write("INCR a", "CONFIG SET repl-backlog-ttl 1");
        scene.Until(() => Ask(scene.Cluster, "GET a") == "2");
        scene.Follower.Kill();
        scene.Until(() => Ask(scene.Source.Endpoint, "INFO").Contains("repl_backlog_active:0", StringComparison.Ordinal));
        scene.Write("INCR a");
        scene.Follow();
        Assert.Equal("3", Ask(scene.Cluster, "GET a"));
    });

    [Theory]
    [InlineData("appendonly yes", "SET c 1", "1 1")]
    [InlineData("", "SET c 1", "1 1")]
    public void A_source_that_restarts_with_its_data_and_another_history_is_copied(string option, string write, string all) => Play(scene =>
    {
        scene.Source.Install($"protected-mode no\nrepl-diskless-sync-delay 0\nappendfsync always\nenable-debug-command yes\n{option}");
        Ambient.Sleep(100);
        scene.Write("MSET a 1 b 1", "MSET d 1 e 1 f 1 g 1 h 1 i 1 j 1 k 1 l 1", "SAVE");
        scene.Follow();
        scene.Write("SET brief 1 PX 3000");
        Ambient.Sleep(2000);
        scene.Follower.SetPaused(true);
        Restart(scene.Source);
        // Unlike Redis, this server can keep its history through a restart.
        scene.Write("DEBUG CHANGE-REPL-ID", write);
        ITool tool = scene.Import("--cluster-cut-over");
        Ambient.Sleep(1500);
        scene.Follower.SetPaused(false);
        Finish(tool);
        Assert.Equal(all, Ask(scene.Cluster, "MGET a b"));
        Assert.DoesNotContain(Consent, scene.Follower.Output);
    });

    [Theory]
    [InlineData("INCR a", 0)]
    [InlineData("INCR a", 1000)]
    [InlineData("MSET a 1 b 1 c 0", 0)]
    public void A_source_that_has_lost_its_append_only_file_needs_consent_although_it_is_refilled(string first, int bytes) => Play(scene =>
    {
        const string Options = "protected-mode no\nrepl-diskless-sync-delay 0\nappendonly yes\nappendfsync always";
        scene.Source.Install(Options);
        Ambient.Sleep(100);
        scene.Write("MSET b 1 c 1", "INCR a", "INCR a", "SET b 1");
        scene.Follow();
        scene.Follower.Kill();
        scene.Source.Install($"{Options}\nappenddirname other");
        Ambient.Sleep(100);
        scene.Write($"SET other x{new string('x', bytes)}");
        foreach (string write in (string[])[first, $"MSET b 1 c 1 other {new string('x', 1000)}"])
        {
            scene.Write(write);
            scene.StartFollower();
            scene.AwaitOutput(Consent);
            scene.Follower.Kill();
            Restart(scene.Source);
        }

        Assert.Equal("2", Ask(scene.Cluster, "GET a"));
    });

    [Theory]
    [InlineData("yes")]
    [InlineData("no")]
    public void A_restarted_source_with_another_value_needs_consent_to_be_copied_or_given_up(string aof) => Play(scene =>
    {
        scene.Source.Install($"protected-mode no\nrepl-diskless-sync-delay 0\nappendonly {aof}\nappendfsync always");
        Ambient.Sleep(100);
        scene.Write("MSET a 1 b 1 c 1", "SAVE");
        scene.Follow();
        scene.Follower.Kill();
        Restart(scene.Source);
        scene.Write("INCR a");
        scene.StartFollower();
        scene.AwaitOutput(Consent);
        Assert.Contains("--cluster-accept-loss", Finish(scene.Start($"import {scene.Cluster} --cluster-cancel"), exitCode: 1));
        Assert.Equal("1", Ask(scene.Cluster, "GET a"));
        scene.Start(Advice(scene.Follower, Consent));
        scene.Until(() => Ask(scene.Cluster, "GET a") == "2");
        Finish(scene.Start($"import {scene.Cluster} --cluster-cancel"));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(3000)]
    public void A_dump_from_before_the_import_needs_consent_if_writes_have_followed_it(int idleMs) => Play(scene =>
    {
        scene.Write("MSET a 1 b 1 c 1", "SAVE");
        scene.Follow();
        scene.Write("INCR a");
        scene.Until(() => Ask(scene.Cluster, "GET a") == "2");
        Ambient.Sleep(idleMs);
        Restart(scene.Source);
        scene.AwaitOutput(Consent);
        Assert.Equal("2", Ask(scene.Cluster, "GET a"));
    });

    [Fact]
    public void A_source_that_has_started_empty_needs_consent_although_most_values_are_written_again() => Play(static scene =>
    {
        scene.Write("MSET a 1 b 1 c 1");
        scene.Follow();
        scene.Follower.Kill();
        Restart(scene.Source);
        scene.Write("MSET a 1 b 1");
        scene.StartFollower();
        scene.AwaitOutput(Consent);
        Assert.Equal("1", Ask(scene.Cluster, "GET c"));
    });

    [Fact]
    public void All_shards_that_have_lost_their_history_are_named() => Play(static scene =>
    {
        var source = new SourceCluster(scene);
        scene.Follow();
        source.Nodes[1..].ForEach(Restart);
        scene.AwaitOutput($"{source.Nodes[1]}, {source.Nodes[2]} do not have the history");
        Assert.Equal("1 1 1", Ask(scene.Cluster, "MGET a b c"));
    });

    private static void Restart(Machine server)
    {
        server.Disable();
        server.Enable();
        Ambient.Sleep(100);
    }

    private static string Advice(ITool tool, string option) =>
        Array.Find(tool.Output.Split('\n'), line => line.Contains(option, StringComparison.Ordinal))!.Split(" --cluster ")[1].Trim();
}

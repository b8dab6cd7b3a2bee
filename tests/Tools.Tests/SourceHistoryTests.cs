using System;
using Hexad.Client;
using Hexad.Life;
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

    private static void Restart(Machine server)
    {
        server.Disable();
        server.Enable();
        Ambient.Sleep(100);
    }

    private static string Advice(ITool tool, string option) =>
        Array.Find(tool.Output.Split('\n'), line => line.Contains(option, StringComparison.Ordinal))!.Split(" --cluster ")[1].Trim();
}

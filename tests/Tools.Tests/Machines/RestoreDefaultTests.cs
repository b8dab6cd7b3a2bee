using System;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.RestoreScene;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>What a restore does with no further flag, and without a terminal.</summary>
[Trait("length", "long")]
public sealed class RestoreDefaultTests
{
    private const string Merge = "restore --before-flush --merge";

    [Fact, Tries(LossCode.KeysReturn)]
    public void A_repeated_restore_brings_no_finished_job_back() => Play(static machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        Send(scene, "rpush payments 1 2", "flushall");
        machines.Type(1, Merge);
        Send(scene, "del payments");
        // The record of the operation has gone by then.
        Ambient.Sleep(11 * 60_000);
        foreach (string repetition in (string[])[Merge, "restore --before-flush --only-missing", $"{Merge} --pattern pay* --yes"])
            Assert.Contains("nothing was done", machines.Type(1, repetition));
        Assert.Equal("0", scene.Call("exists payments"));

        string before = machines.Type(1, "backup --list").Split("hexad ")[^1].Trim();
        Send(scene, "flushall");
        new LossTrial(machines, 1, before, LossCode.KeysReturn, "--again")
        {
            IsUnchanged = () => Assert.Equal("0", scene.Call("dbsize")),
        }.RefuseAndFollow();
        Assert.Equal("2", scene.Call("llen payments"));
    });

    [Fact]
    public void The_flushes_of_two_databases_are_both_offered_and_named() => Play(static machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        Send(scene, "-n 1 mset a 1 b 1", "-n 2 set c 1", "-n 1 flushdb", "mset x 1 y 1 z 1", "-n 2 flushdb");
        MatchCollection choices = Regex.Matches(machines.Type(1, Merge, exitCode: 1), @"(--until \S+)   (\d) keys before the flushdb");
        Assert.Equal(["2", "1"], choices.Select(static it => it.Groups[2].Value));
        string output = machines.Type(1, $"restore {choices[0].Groups[1]} --merge");
        machines.Type(1, Regex.Match(output, "also a flushdb 2.*\n.*hexad (.*)").Groups[1].Value);
        Assert.Equal(("2", "1"), (scene.Call("-n 1 dbsize"), scene.Call("-n 2 dbsize")));
    });

    [Fact]
    public void A_smaller_flush_before_the_last_is_named_and_so_is_a_restore_of_a_part() => Play(static machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        Send(scene, "-n 1 set old 1", "-n 1 flushdb", "-n 1 mset a 1 b 1", "-n 1 flushdb");
        Assert.DoesNotContain("To finish", machines.Type(1, $"{Merge} --pattern a", exitCode: 1));
        machines.Type(1, $"{Merge} --pattern a --yes");
        Assert.Contains("the rest is still missing", machines.Type(1, Merge, exitCode: 1));
        machines.Type(1, Regex.Match(machines.Type(1, $"{Merge} --again"), "also a flushdb 1.*\n.*hexad (.*)").Groups[1].Value);
        Assert.Equal("3", scene.Call("-n 1 dbsize"));
    });

    [Theory]
    [InlineData("bull:mail:*", "bull:*", true)]
    [InlineData("*:wait", "bull:*", true)]
    [InlineData("user:1", "user:?", true)]
    [InlineData("user:1", "user:12*", false)]
    [InlineData("bull:mail:*", "bull:sms:*", false)]
    public void A_restore_repeats_another_if_their_patterns_can_meet(string first, string second, bool canMeet)
    {
        (RestoreOptions one, RestoreOptions other) = (new() { Patterns = [first] }, new() { Patterns = [second] });
        Assert.Equal((canMeet, canMeet), (one.Overlaps(other), other.Overlaps(one)));
    }

    [Fact]
    public void Only_the_undoing_of_a_flush_puts_jobs_back_and_only_into_known_queues() => Play(static machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        Send(scene, "lpush queue:default 1 2", "rpush rq:queue:default 1 2", "rpush log 1 2");
        Ambient.Sleep(1000);
        string earlier = $"restore --until {Ambient.UnixMs - 500} --merge";
        Send(scene, "flushall", "lpush queue:default 3", "rpush rq:queue:default 3", "rpush log 3");
        Assert.Contains("with 3 conflicts", machines.Type(1, earlier));
        machines.Type(1, "conflicts --delete --yes");

        Assert.Contains("with 1 conflicts", machines.Type(1, Merge));
        Assert.Equal(["1\n2\n3", "1\n2\n3", "3"], Send(scene, "rpop queue:default 9", "lpop rq:queue:default 9", "lrange log 0 -1"));
        Assert.Contains("conflicts", machines.Type(2, "status", exitCode: 1));
    });

    [Theory]
    [InlineData("-n 1 flushdb", "--database all")]
    [InlineData("-p 6380 flushall", "--only-slots 0-16383", Traits = ["stage", "soak"])]
    public void What_a_flush_has_not_reached_returns_on_request_and_gets_no_job_back(string flush, string widening) => Play(machines =>
    {
        var scene = new RestoreScene(machines, isSharded: flush.EndsWith("all", StringComparison.Ordinal), isBucket: false);
        string[] queues = [.. Enumerable.Range(0, 9).Select(static i => $"queue:{i}")];
        Send(scene, [.. queues.Select(static queue => $"lpush {queue} finished"), "-n 1 set flushed 1", flush]);
        // The clocks of the machines differ a little.
        Ambient.Sleep(500);
        string spared = queues.First(queue => scene.Call($"rpop {queue}") == "finished");
        Send(scene, $"lpush {spared} new");
        Assert.Contains(widening, machines.Type(1, Merge));
        Assert.Contains("There are 0 conflicts", machines.Type(1, "conflicts"));

        Assert.EndsWith("--again", machines.Type(1, $"{Merge} {widening}", exitCode: 1));
        Assert.Contains("with 1 conflicts", machines.Type(1, $"{Merge} {widening} --again"));
        Assert.Equal("new", scene.Call($"lrange {spared} 0 -1"));
    });

    [Fact]
    public void An_exact_restore_of_a_full_cache_needs_no_margin() => Play(static machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        Send(scene, "set key:1 wrong", "set later 1");
        long usedBytes = InfoText.Number(scene.Call("info memory"), "used_memory");
        Send(scene, $"config set maxmemory {usedBytes + (2 << 20)} maxmemory-policy allkeys-lru");
        Assert.Contains("Nothing was changed", machines.Type(1, $"{scene.Restore} --exact --yes --database 0", exitCode: 1));
        machines.Type(1, $"{scene.Restore} --exact --yes");
        Assert.Equal((KeyCount, $"{KeyCount}"), (scene.CountOf("saved"), scene.Call("dbsize")));
    });

    [Fact]
    public void An_import_adds_all_dumps_of_a_directory_to_other_keys() => ImportScene.Play(static scene =>
    {
        ImportScene.Ask(scene.Cluster, "MSET a 1 b 2 c 3");
        ImportScene.Finish(scene.Start($"backup {scene.Nodes[0]} {scene.Folder}/backup"));
        ImportScene.Ask(scene.Cluster, "FLUSHALL", "SET other 4");
        ImportScene.Finish(scene.Start($"import {scene.Nodes[0]} --cluster-from {scene.Folder}/backup"));
        Assert.Equal("1 2 3 4", ImportScene.Ask(scene.Cluster, "MGET a b c other"));
    });

    [Fact]
    public void A_file_is_refused_by_a_cluster_with_keys_and_outlasts_its_terminal_in_an_empty_one() => Play(static machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        machines.Type(1, "export /old.rdb");
        Send(scene, "flushall", "set unrelated 1");
        Assert.Matches("Nothing was changed.*--merge", machines.Type(1, "restore /old.rdb", exitCode: 1));
        Assert.Equal(["1", "OK"], Send(scene, "dbsize", "flushall"));
        Assert.Empty(scene.FindingsOn(2));

        scene.BeginAndHold("restore /old.rdb").Kill();
        scene.Release();
        scene.AwaitEnd();
        Assert.Equal(KeyCount, scene.CountOf("saved"));
    });

    [Theory, Tries(LossCode.TargetEvicts)]
    [InlineData("--only-missing")]
    [InlineData("--replace", Traits = ["stage", "soak"])]
    public void No_live_key_is_evicted_without_consent(string option) => Play(machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        Send(scene, [.. Fill("old"), "flushall", .. Fill("live")]);
        long usedBytes = InfoText.Number(scene.Call("info memory"), "used_memory");
        Send(scene, $"config set maxmemory {usedBytes + 4_000_000} maxmemory-policy allkeys-lru");
        string printed = new LossTrial(machines, 1, $"restore --before-flush {option}", LossCode.TargetEvicts, "--allow-eviction")
        {
            IsUnchanged = () => Assert.Equal("20", scene.Call("dbsize")),
            Asks = false,
        }.RefuseAndFollow();
        Assert.Matches(@"(?s)has evicted \d+ keys.*\[OK\]", printed);

        static string[] Fill(string prefix) => [.. Enumerable.Range(0, 20).Select(i => $"setrange {prefix}:{i} 300000 x")];
    });

    [Fact]
    public void All_patterns_are_restored_and_only_their_keys_are_paused() => Play(static machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        Send(scene, "acl setuser shop ~* +@all", "flushall", "set other 1");
        VirtualTool verb = scene.BeginAndHold($"{scene.Restore} --pattern key:1? --pattern key:2? --yes", "RESTORE\r\n$6\r\nkey:", 0);
        const string Application = "cli -e --user shop --pass shop --no-auth-warning get";
        Assert.Equal("1", machines.Type(3, $"{Application} other"));
        VirtualTool waiting = machines.Begin(3, $"{Application} key:25");
        Assert.False(waiting.WaitForExit(2000), waiting.Output);
        scene.Release();
        Assert.Contains("Restored 20 keys", AssertExit(0, verb));
        Assert.Equal("saved", AssertExit(0, waiting));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["stage", "soak"])]
    public void A_merge_goes_on_at_its_last_part_with_the_conflicts_of_the_earlier_ones(bool losesPrimary) => Play(machines =>
    {
        var scene = new RestoreScene(machines);
        string[] queues = [.. Enumerable.Range(0, 12).Select(static i => $"queue:{i}")];
        Send(scene, [.. queues.Select(static it => $"lpush {it} old"), "flushall", .. queues.Select(static it => $"lpush {it} new")]);
        Ambient.SetVariable(RestoreMemory.PartVariable, "2000");
        VirtualTool verb = scene.BeginAndHold(Merge, "RESTORE\r\n$7\r\nkey:", skippedCount: 3);
        int writtenCount = scene.CountOf("saved"), sentCount = 0;
        machines.World.HexadStarted += tool => tool.BeforeSend = (node, request) =>
            sentCount += node.Port == 0 ? 0 : Encoding.Latin1.GetString(request).Split("RESTORE\r\n").Length - 1;
        int primary = Enumerable.Range(1, 3).First(number => machines.Type(number, "cli -p 6380 role").StartsWith('m'));
        if (losesPrimary) machines.Type(primary % 3 + 1, "cli -p 6380 -e cluster failover");
        scene.Worker.Kill();

        Assert.Matches("(?s)continues after the last part.*with 0 conflicts", AssertExit(0, verb));
        Assert.Equal(KeyCount, scene.CountOf("saved"));
        Assert.InRange(sentCount, KeyCount - writtenCount, KeyCount - writtenCount + 50);
        Assert.All(queues, queue => Assert.Equal("old\nnew", scene.Call($"rpop {queue} 9")));
    });

    private static string[] Send(RestoreScene scene, params string[] commands) => Array.ConvertAll(commands, scene.Call);
}

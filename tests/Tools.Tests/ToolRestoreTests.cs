using System;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using System.Threading;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>The defaults of the cluster tool's backup and restore, in a cluster whose applications and tools share one user.</summary>
public sealed class ToolRestoreTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_worker_gets_no_job_before_its_data_even_if_the_command_is_killed(bool isSingleShard) => PlayFlushed(scene =>
    {
        ITool worker = Cli(scene, "blpop queue 0");
        BeginAndHold(scene, Restore(scene)).Kill();
        ITool reader = Cli(scene, "get job");
        Assert.False(reader.WaitForExit(90_000) || worker.WaitForExit(0), reader.Output + worker.Output);
        Assert.Contains("Applications are paused until a restore", Finish(scene.Start($"doctor {scene.Nodes[0]}"), 1));

        Finish(scene.Start(Restore(scene)));
        Assert.Equal(("data", "queue\njob"), (Finish(reader).Trim(), Finish(worker).Trim()));
    }, isSingleShard);

    [Fact]
    public void The_advised_command_resumes_applications_after_a_restore_that_has_failed_halfway() => PlayFlushed(static scene =>
    {
        AskAll(scene, "ACL SETUSER default -restore");
        string advice = Regex.Match(Finish(scene.Start(Restore(scene)), 1), "stay paused.* --cluster (call .*)").Groups[1].Value;
        ITool reader = scene.World.StartTool(["-h", scene.Nodes[0].Host, "dbsize"], "");
        Assert.False(reader.WaitForExit(5000), reader.Output);
        Finish(scene.Start(advice));
        Assert.Equal("0", Finish(reader).Trim());
    });

    [Fact]
    public void An_unfinished_restore_stays_paused_until_its_keys_are_back_and_is_not_copied() => PlayFlushed(static scene =>
    {
        BeginAndHold(scene, Restore(scene)).Kill();
        ITool reader = scene.World.StartTool(["-h", scene.Nodes[1].Host, "-p", $"{scene.Cluster.Port}", "get", "job"], "");
        // As after its restart, the node on the command line knows nothing of the pause.
        Ask(scene.Nodes[0].Endpoint, "CLUSTER FACTS PAUSE NONE");
        Assert.Contains("Nothing was saved", Finish(scene.Start($"backup {scene.Nodes[0]} {scene.Folder}/other"), 1));
        string file = Files.ListFiles($"{scene.Folder}/backup").First(static name => name.Contains("10.0.1.2"));
        Assert.Contains("stay paused", Finish(scene.Start($"restore {scene.Nodes[0]} {file} --cluster-only-missing")));
        Assert.Contains("restore is unfinished", Finish(scene.Start($"export {scene.Nodes[0]} redis://{scene.Source}"), 1));
        Assert.Contains("stay paused", Finish(scene.Start($"{Restore(scene)} --cluster-pattern queue")));
        Assert.Contains("stay paused", Finish(scene.Start($"{Restore(scene)} --cluster-database 0"), 1));
        Assert.False(reader.WaitForExit(5000), reader.Output);

        Finish(scene.Start($"{Restore(scene)} --cluster-only-missing --cluster-only-slots 0-16383 --cluster-no-pause"));
        Assert.Equal("data", Finish(reader).Trim());
    });

    [Fact]
    public void A_key_that_arrives_just_before_the_pause_refuses_the_restore_and_pauses_nobody() => PlayFlushed(static scene =>
    {
        ITool restore = scene.Start(Restore(scene));
        scene.Until(() => restore.Output.Contains(">>> Pausing"));
        Ask(scene.Cluster, "SET job newer");
        Assert.Contains("The cluster has keys", Finish(restore, 1));
        Assert.Equal("1", Ask(scene.Cluster, "DBSIZE"));
    });

    [Fact]
    public void Applications_resume_although_the_restored_users_do_not_admit_the_tool() => Play(static scene =>
    {
        Finish(scene.Start($"shared-settings {scene.Nodes[0]} on"));
        Ask(scene.Cluster, "SET job data", "ACL SETUSER default -cluster|facts");
        Finish(scene.Start($"backup {scene.Nodes[0]} {scene.Folder}/backup"));
        Ask(scene.Cluster, "ACL SETUSER default +@all", "FLUSHALL");
        Finish(scene.Start($"{Restore(scene)} --cluster-with-settings"));
        Assert.Equal("data", Finish(Cli(scene, "get job")).Trim());
    }, replicas: 2, isSingleShard: true);

    [Fact]
    public void A_node_that_has_not_been_resumed_fails_the_command() => PlayFlushed(static scene =>
    {
        Machine replica = scene.Nodes.Last(static node => Ask(node.Endpoint, "ROLE").StartsWith("slave"));
        var restore = (VirtualTool)scene.Start(Restore(scene));
        restore.BeforeSend = (node, request) =>
        {
            if (node.Port != 0 && Encoding.Latin1.GetString(request).Contains("RESTORE\r\n$3\r\njob")) replica.Send(NodeSignal.Pause);
        };
        Assert.True(restore.WaitForExit(900_000), restore.Output);
        Assert.Contains("may still be paused", Finish(restore, 1));
    }, isSingleShard: true);

    [Fact]
    public void A_pattern_pauses_only_its_keys() => PlayFlushed(static scene =>
    {
        BeginAndHold(scene, $"{Restore(scene)} --cluster-pattern jo?");
        Assert.Equal("OK", Ask(scene.Cluster, "SET other 1"));
        Assert.False(Cli(scene, "get job").WaitForExit(5000));
    });

    [Fact]
    public void A_user_who_may_not_pause_changes_nothing_until_the_option_accepts_that() => PlayFlushed(static scene =>
    {
        Ask(scene.Nodes[2].Endpoint, "ACL SETUSER default -cluster|facts");
        Assert.Matches("(?s)does not pause applications.*--cluster-no-pause", Finish(scene.Start(Restore(scene)), 1));
        Assert.Equal("0", Ask(scene.Cluster, "DBSIZE"));
        Finish(scene.Start($"{Restore(scene)} --cluster-no-pause"));
        Assert.Equal("data", Ask(scene.Cluster, "GET job"));
    });

    [Theory]
    [InlineData("")]
    [InlineData(" --cluster-continuous")]
    public void A_backup_has_the_shared_users_without_an_option(string kind) => Play(scene =>
    {
        Finish(scene.Start($"shared-settings {scene.Nodes[0]} on"));
        Ask(scene.Cluster, "ACL SETUSER shop on >shop +get ~*");
        string Restored(string name, string options, int exitCode)
        {
            ITool backup = scene.Start($"backup {scene.Nodes[0]} {scene.Folder}/{name}{kind}{options}");
            Assert.True(backup.WaitForExit(10_000) == (kind == ""), backup.Output);
            backup.Kill();
            Ask(scene.Cluster, "ACL SETUSER shop -get");
            return Finish(scene.Start($"restore {scene.Nodes[0]} {scene.Folder}/{name} --cluster-only-definitions --cluster-with-settings"
                + (kind == "" ? "" : " --cluster-until latest")), exitCode);
        }

        Restored("usual", "", 0);
        Assert.Equal("OK", Ask(scene.Cluster, "ACL DRYRUN shop GET key"));
        Assert.Contains("Users and options are not in this backup", Restored("bare", " --cluster-no-settings", 1));
    });

    [Fact]
    public void A_backup_whose_user_may_not_read_the_users_says_so_and_saves_the_keys() => Play(static scene =>
    {
        AskAll(scene, "ACL SETUSER default -cluster|settings");
        string backup = $"backup {scene.Nodes[0]} {scene.Folder}/backup";
        Assert.Contains("Nothing was changed", Finish(scene.Start($"{backup} --cluster-with-settings"), 1));
        Assert.Matches("Users and options are not in this backup.*NOPERM", Finish(scene.Start(backup)));
    });

    private static void PlayFlushed(Action<ImportScene> test, bool isSingleShard = false) => Play(scene =>
    {
        Ask(scene.Cluster, "RPUSH queue job", "SET job data");
        Finish(scene.Start($"backup {scene.Nodes[0]} {scene.Folder}/backup"));
        Ask(scene.Cluster, "FLUSHALL");
        test(scene);
    }, replicas: isSingleShard ? 2 : 0, isSingleShard);

    private static string Restore(ImportScene scene) => $"restore {scene.Nodes[0]} {scene.Folder}/backup";

    private static void AskAll(ImportScene scene, string command) =>
        Assert.All(scene.Nodes, node => Assert.Equal("OK", Ask(node.Endpoint, command)));

    private static ITool Cli(ImportScene scene, string command) =>
        scene.World.StartTool(["-h", scene.Cluster.Host, "-p", $"{scene.Cluster.Port}", .. command.Split(' ')], "");

    // It stops before the key with the job's data.
    private static VirtualTool BeginAndHold(ImportScene scene, string command)
    {
        var tool = (VirtualTool)scene.Start(command);
        bool isHeld = false;
        tool.BeforeSend = (node, request) =>
        {
            if (node.Port == 0 || !Encoding.Latin1.GetString(request).Contains("RESTORE\r\n$3\r\njob")) return;
            isHeld = true;
            tool.Wait(static () => false, Timeout.Infinite);
        };
        scene.Until(() => isHeld);
        return tool;
    }
}

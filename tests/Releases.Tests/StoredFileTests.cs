using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>Data that a release has stored opens whole. <see cref="StoredFiles"/> describes the folders.</summary>
public sealed class StoredFileTests
{
    public static TheoryData<string> With(string path) => Release.With(path);

    [Theory]
    [MemberData(nameof(With), "snapshot")]
    public void A_dump_a_rewritten_configuration_and_an_ACL_file_open(string release)
    {
        using Workspace workspace = Open(release, "snapshot");
        AssertContents(workspace, workspace.StartConfigured());
    }

    [Theory, Trait("stage", "smoke")]
    [MemberData(nameof(With), "append-only")]
    public void An_append_only_directory_and_a_configuration_with_users_open(string release)
    {
        using Workspace workspace = Open(release, "append-only");
        workspace.Run("check-aof", Directory.GetFiles(workspace.Folder, "*.manifest", SearchOption.AllDirectories).Single());
        AssertContents(workspace, workspace.StartConfigured());
    }

    [Theory]
    [MemberData(nameof(With), $"snapshot/{StoredFiles.BacklogStart}")]
    public void A_replica_continues_from_a_saved_backlog(string release)
    {
        using Workspace workspace = Open(release, "snapshot");
        using Connection replica = workspace.StartConfigured().Connect();
        Reply reply = replica.Call(["PSYNC", .. File.ReadAllText(workspace.PathTo(StoredFiles.BacklogStart)).TrimEnd().Split(' ')]);
        Assert.StartsWith("CONTINUE", reply.Text);
        Reply command = replica.Read();
        while (command.Elements[0].Text is "SELECT" or "PING") command = replica.Read();
        Assert.Equal(StoredFiles.LastWrite, command.Elements.Select(static argument => argument.Text));
    }

    [Theory]
    [MemberData(nameof(With), "nodes-conf")]
    public void A_node_finds_its_cluster_in_nodes_conf(string release)
    {
        using Workspace workspace = Open(release, "nodes-conf");
        AssertContents(workspace, workspace.Start("", workspace.Port, "--cluster-enabled", "yes"));
    }

    [Theory]
    [MemberData(nameof(With), "up")]
    public void A_local_cluster_starts_again_with_its_keys(string release)
    {
        using Workspace workspace = Open(release, "up");
        AssertContents(workspace, workspace.Up());
    }

    [Theory]
    [MemberData(nameof(With), "durable")]
    public void A_durable_cluster_goes_on_without_an_operator(string release)
    {
        using Workspace workspace = Open(release, "durable");
        Endpoint node = workspace.Up();
        AssertContents(workspace, node);
        node.AwaitLine("durability_mode:on", "CLUSTER", "DURABILITY", "STATUS");
        Assert.Equal("OK", node.Require("SET", "{a}after", "the upgrade").Text);
    }

    [Theory]
    [MemberData(nameof(With), OpenTransaction.Folder)]
    public void A_transaction_that_was_open_in_a_crash_runs_once_on_each_shard(string release)
    {
        using Workspace workspace = Open(release, OpenTransaction.Folder);
        ServerProcess[] nodes = OpenTransaction.Start(workspace);
        foreach (ServerProcess node in nodes) node.Endpoint.AwaitLine("cluster_state:ok", "CLUSTER", "INFO");
        Patience.Until(() => !nodes.Any(OpenTransaction.IsOpenOn), "the transaction has ended");
        AssertContents(workspace, nodes[0].Endpoint);
    }

    [Theory]
    [MemberData(nameof(With), "backup")]
    public void A_backup_is_restored(string release)
    {
        using Workspace backup = Open(release, "backup");
        using var workspace = new Workspace(SourceTree.Hexad);
        Endpoint node = workspace.Start("node", workspace.Port, "--cluster-enabled", "yes");
        node.Require("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        node.AwaitLine("cluster_state:ok", "CLUSTER", "INFO");
        workspace.Run("cli", "--cluster", "restore", $"{node}", backup.Folder, "--cluster-yes");

        // Keys are copied with their time to live, so a deadline moves by the duration of the copy.
        AssertContents(backup, node, ignored: @"(?<=^PEXPIRETIME \S+ => \d{7})\d{6}");
    }

    [Theory]
    [MemberData(nameof(With), "history")]
    public void A_continuous_backup_is_restored(string release)
    {
        string folder = new Release(release).PathTo("history");
        using var workspace = new Workspace(SourceTree.Hexad);
        Endpoint node = workspace.Start("node", workspace.Port, "--cluster-enabled", "yes");
        node.Require("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        node.AwaitLine("cluster_state:ok", "CLUSTER", "INFO");
        workspace.Run("cli", "--cluster", "restore", $"{node}", folder, "--cluster-until", "latest");
        File.Copy(Path.Combine(folder, Transcript.FileName), workspace.PathTo(Transcript.FileName));
        AssertContents(workspace, node);
    }

    [Theory]
    [MemberData(nameof(With), "key-groups")]
    public void The_keys_of_a_group_stay_in_their_slot(string release)
    {
        using Workspace workspace = Open(release, "key-groups");
        Endpoint node = workspace.Start("", workspace.Port, "--cluster-enabled", "yes");
        node.AwaitLine("cluster_state:ok", "CLUSTER", "INFO");
        AssertContents(workspace, node);
    }

    [Theory]
    [MemberData(nameof(With), Regions.Source)]
    public void A_log_has_all_its_changes_and_a_reader_resumes_at_its_id(string release)
    {
        using Workspace workspace = Open(release, Regions.Source);
        Endpoint node = Regions.Open(workspace);
        AssertContents(workspace, node);
        string[] range = File.ReadLines(workspace.PathTo(Transcript.FileName)).Last().Split(' ');
        (string stream, string lastId) = (range[1], range[3]);
        node.Require("SET", "after", "the upgrade");
        Reply later = node.Require("XRANGE", stream, lastId, Regions.EndOfLog(node));
        Assert.Equal("after", Assert.Single(later.Elements).Elements[1].Find("key")?.Text);
    }

    [Theory]
    [MemberData(nameof(With), Regions.Standby)]
    public void A_standby_serves_and_is_promoted_without_its_source(string release)
    {
        using Workspace workspace = Open(release, Regions.Standby);
        Endpoint node = Regions.Open(workspace);
        AssertContents(workspace, node);
        Assert.StartsWith("READONLY", node.Call("SET", "b", "2").Text);
        workspace.Run("cli", "--cluster", "promote", $"{node}", "--cluster-yes");
        AssertContents(workspace, node);
        Assert.Equal(2, node.Require("INCR", "b").Integer);
    }

    [Theory]
    [MemberData(nameof(With), Regions.Standby)]
    public void A_standby_gets_what_it_has_missed_from_the_log_of_its_source(string release)
    {
        using Workspace source = Open(release, Regions.Source), standby = Open(release, Regions.Standby);
        Regions.Open(source);
        Endpoint node = Regions.Open(standby);

        // This changes only the address: a new copy would need --cluster-replace.
        standby.Run("cli", "--cluster", "standby", $"{node}", $"{Regions.PrimaryPort(source)}");
        Patience.Until(() => node.Call("GET", Regions.MissedKey).Text == "write", "the standby has caught up");
        AssertContents(standby, node, ignored: $"^GET {Regions.MissedKey} .*");
    }

    private static Workspace Open(string release, string folder)
    {
        var workspace = new Workspace(SourceTree.Hexad);
        workspace.CopyIn(new Release(release).PathTo(folder));
        return workspace;
    }

    private static void AssertContents(Workspace workspace, Endpoint server, string ignored = "")
    {
        string file = workspace.PathTo(Transcript.FileName);
        string[] recorded = File.ReadAllLines(file);
        Assert.NotEmpty(recorded);
        Assert.All(recorded.Zip(Transcript.Repeat(server, file)),
            line => Assert.Equal(Regex.Replace(line.First, ignored, ""), Regex.Replace(line.Second, ignored, "")));
    }
}

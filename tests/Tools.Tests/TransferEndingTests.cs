using System;
using System.Text;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>An import or an export of the cluster tool ends with [OK] if it has left nothing behind, and only then.</summary>
public sealed class TransferEndingTests
{
    private const string Whole = "--cluster-copy --cluster-all-databases", CutOver = "--cluster-cut-over";

    [Theory]
    [InlineData("lib")]
    [InlineData("rival")]
    public void An_import_leaves_no_library_behind_that_the_cluster_refuses(string ownName) => Play(scene =>
    {
        scene.Write(Library("lib", "imported"), "SET a 1");
        Ask(scene.Cluster, Library(ownName, "own"));
        string refusal = Finish(scene.Import(Whole), exitCode: 1);
        Assert.Contains("the function library lib", refusal);
        Assert.Equal("0", Ask(scene.Cluster, "DBSIZE"));
        Follow(scene, refusal);
        Assert.Equal(("1", "own"), (Ask(scene.Cluster, "GET a"), Ask(scene.Cluster, "FCALL f 0")));
    });

    [Fact]
    public void A_whole_copy_leaves_no_index_behind_and_can_be_repeated() => Play(static scene =>
    {
        scene.Write(Library("lib", "imported"), "FT.CREATE docs SCHEMA title TEXT", "SET a 1");
        Ask(scene.Cluster, "FT.CREATE docs SCHEMA n NUMERIC");
        Assert.Contains("another index named \"docs\"", Finish(scene.Import(Whole), exitCode: 1));
        Assert.Equal("0", Ask(scene.Cluster, "FT.DROPINDEX docs", "DBSIZE"));
        Finish(scene.Import(Whole));
        Finish(scene.Import($"{Whole} --cluster-replace"));
    });

    [Fact]
    public void An_import_that_goes_on_fails_if_it_cannot_copy_the_settings() => Play(static scene =>
    {
        // A key has the reply to CONFIG GET, so that the source can show a setting that Hexad refuses.
        scene.Source.Install("protected-mode no\nrepl-diskless-sync-delay 0\nrename-command CONFIG \"\"\nrename-command MGET CONFIG");
        Ambient.Sleep(100);
        scene.Follow();
        scene.Follower.Kill();
        scene.Write("SET notify-keyspace-events ?");
        ITool again = scene.Import("--cluster-follow --cluster-with-settings");
        Assert.True(again.WaitForExit(5000), again.Output);
        Assert.Contains("It cannot be copied", Finish(again, exitCode: 1));
        scene.Follow();
    });

    [Fact]
    public void A_source_that_would_reopen_at_its_restart_is_closed_only_with_consent() => Play(static scene =>
    {
        scene.Write("SET a 1", "ACL SETUSER default -config|rewrite");
        scene.Follow();
        Finish(scene.Import($"{CutOver} --cluster-dry-run"), exitCode: 1);
        Assert.Contains("type 'yes'", Finish(scene.ImportAtTerminal(cutsOver: true, "no"), exitCode: 1));
        string refusal = Finish(scene.Import(CutOver), exitCode: 1);
        Assert.Matches("(?s)will accept writes again if it is restarted.*--cluster-force", refusal);
        scene.Write("INCR a");
        Follow(scene, refusal);
        Assert.Equal("3", Ask(scene.Cluster, "INCR a"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cut_over_fails_after_the_opening_if_the_source_cannot_store_its_refusal(bool isForced) => Play(scene =>
    {
        scene.Write("SET a 1");
        scene.Follow();
        ITool tool = Before("REWRITE", scene.Import(isForced ? $"{CutOver} --cluster-force" : CutOver),
            () => scene.Write("ACL SETUSER default -config|rewrite"), after: "1000000");
        string output = Finish(tool, exitCode: isForced ? 0 : 1);
        Assert.Equal(isForced, output.Contains("[OK] The cluster has", StringComparison.Ordinal));
        Assert.Contains("Give the clients its address", output);
        Assert.Equal("2", Ask(scene.Cluster, "INCR a"));
    });

    [Fact]
    public void A_cut_over_is_called_off_if_a_replica_refuses_to_be_closed_in_the_pause() => Play(static scene =>
    {
        Machine replica = scene.Add($"replicaof {scene.Source.Host} {Machine.Port}");
        scene.Write("SET a 1", "WAIT 1 0");
        scene.Follow();
        ITool tool = Before("closing", scene.Import(CutOver), () => Ask(replica.Endpoint, "ACL SETUSER default -config|set"));
        Assert.Contains($"{replica} cannot be made to refuse writes", Finish(tool, exitCode: 1));
        scene.Write("INCR a");
        replica.Disable();
        // Its primary lists it until repl-timeout.
        Ambient.Sleep(70_000);
        Finish(scene.Import(CutOver));
        Assert.Equal("3", Ask(scene.Cluster, "INCR a"));
    });

    [Fact]
    public void An_export_replaces_an_index_of_the_same_name_and_leaves_an_equal_one() => Play(static scene =>
    {
        Ask(scene.Cluster, "FT.CREATE docs SCHEMA title TEXT", "FT.ALIASADD alias docs");
        scene.Write("FT.CREATE docs SCHEMA n NUMERIC");
        Assert.Contains("--cluster-replace", Finish(Export(scene), exitCode: 1));
        Finish(Export(scene, " --cluster-replace"));
        Assert.Equal(Ask(scene.Cluster, "FT._DEFINITIONS"), Ask(scene.Source.Endpoint, "FT._DEFINITIONS"));
        Finish(Export(scene));
        // Redis does not list its definitions.
        scene.Write("ACL SETUSER default -ft._definitions");
        Follow(scene, Finish(Export(scene), exitCode: 1));
    });

    [Fact]
    public void An_export_drops_no_index_that_could_take_other_keys_along() => Play(static scene =>
    {
        Ask(scene.Cluster, "FT.CREATE docs SCHEMA title TEXT");
        scene.Write("FT.CREATE docs TEMPORARY 9999 SCHEMA n NUMERIC", "HSET own n 1");
        string refusal = Finish(Export(scene, " --cluster-replace"), exitCode: 1);
        Assert.DoesNotContain("--cluster-accept-loss", refusal);
        Follow(scene, refusal);
        Assert.Equal("1", Ask(scene.Source.Endpoint, "HGET own n"));
    });

    [Fact]
    public void An_export_does_not_begin_if_it_may_not_replace_an_index() => Play(static scene =>
    {
        Ask(scene.Cluster, "FT.CREATE docs SCHEMA title TEXT");
        scene.Write("FT.CREATE docs SCHEMA n NUMERIC", "ACL SETUSER default -ft.dropindex");
        Assert.Contains("refuses FT.DROPINDEX", Finish(Export(scene, " --cluster-replace --cluster-dry-run"), exitCode: 1));
    });

    [Fact]
    public void A_replica_whose_address_leads_to_its_primary_is_not_left_open() => Play(static scene =>
    {
        scene.Add($"replicaof {scene.Source.Host} {Machine.Port}\nreplica-announce-ip {scene.Source.Host}");
        scene.Add($"replicaof {scene.Add($"replicaof {scene.Source.Host} {Machine.Port}").Host} {Machine.Port}");
        scene.Write("SET a 1", "WAIT 2 0");
        Ambient.Sleep(10_000);
        scene.Follow();
        string refusal = Finish(scene.Import(CutOver), exitCode: 1);
        Assert.Contains("lists more replicas", refusal);
        Follow(scene, refusal);
    });

    [Fact]
    public void A_replica_that_has_hung_since_a_pause_holds_up_no_later_cut_over() => Play(static scene =>
    {
        Machine replica = scene.Add($"replicaof {scene.Source.Host} {Machine.Port}");
        scene.Write("SET a 1", "WAIT 1 0");
        scene.Follow();
        Finish(Before("closing", scene.Import(CutOver), () => replica.Send(NodeSignal.Pause)), exitCode: 1);
        Ambient.Sleep(70_000);
        Finish(scene.Import(CutOver));
        Assert.Equal("2", Ask(scene.Cluster, "INCR a"));
    });

    [Fact]
    public void An_export_fails_if_it_cannot_ask_for_closed_slots() => Play(static scene =>
    {
        foreach (Machine node in scene.Nodes) Ask(node.Endpoint, "ACL SETUSER default -cluster|facts");
        Assert.Contains("NOPERM", Finish(Export(scene), exitCode: 1));
    });

    [Fact]
    public void The_link_of_an_import_is_no_replica_that_an_export_could_lose() => Play(static scene =>
    {
        scene.Write("SET a 1");
        scene.Follow();
        scene.Follower.SetPaused(true);
        Finish(scene.Import("--cluster-cancel"));
        Ask(scene.Cluster, "SET a 2");
        Assert.Contains("connected_slaves:1", Ask(scene.Source.Endpoint, "INFO replication"));
        Finish(Before("PSYNC", Export(scene, " --cluster-replace"), scene.Follower.Kill));
        Assert.Contains("connected_slaves:0", Ask(scene.Source.Endpoint, "INFO replication"));
    });

    private static string Library(string name, string result) =>
        $"FUNCTION LOAD #!lua\tname={name}\nredis.register_function('f',function()return'{result}'end)";

    private static ITool Export(ImportScene scene, string options = "") => scene.Start($"export {scene.Cluster} {scene.Source}{options}");

    // Runs the command that a refusal has printed.
    private static void Follow(ImportScene scene, string refusal) =>
        Finish(scene.Start(refusal.Split("To accept that:\nhexad cli --cluster ")[1].Split('\n')[0]));

    // The action runs before the first request with that word which follows one with the other.
    private static VirtualTool Before(string word, ITool started, Action action, string after = "")
    {
        var tool = (VirtualTool)started;
        bool isDue = false;
        tool.BeforeSend = (_, request) =>
        {
            isDue |= request.AsSpan().IndexOf(Encoding.ASCII.GetBytes(after)) >= 0;
            if (!isDue || request.AsSpan().IndexOf(Encoding.ASCII.GetBytes(word)) < 0) return;
            tool.BeforeSend = null;
            action();
        };
        return tool;
    }
}

using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>A copy that replaces keys, while another application uses database 1 of the cluster.</summary>
public sealed class ImportDatabaseTests
{
    private const string Warning = "The cluster has keys in DB 1.";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_copy_that_asks_for_all_databases_and_for_replacing_names_those_that_it_overwrites(bool isSingleShard) => Play(scene =>
    {
        Fill(scene);
        Assert.Contains(Warning, RunScript(scene, "--cluster-copy --cluster-replace --cluster-all-databases"));
        Assert.Equal(("imported", "imported"), Values(scene));
    }, replicas: isSingleShard ? 2 : 0, isSingleShard);

    [Fact]
    public void Databases_that_only_one_side_uses_cause_no_warning() => Play(static scene =>
    {
        Fill(scene);
        scene.Write("SELECT 1", "FLUSHDB");
        Assert.DoesNotContain("The cluster has keys", RunScript(scene, "--cluster-copy --cluster-replace --cluster-all-databases"));
        Assert.Equal(("imported", "own"), Values(scene));
    });

    [Fact]
    public void With_the_flags_of_Redis_a_copy_leaves_other_databases_and_functions_alone() => Play(static scene =>
    {
        Fill(scene);
        scene.Write("FUNCTION LOAD #!lua\tname=lib\nredis.register_function('f',function()return'called'end)");

        Assert.Matches("(?s)Not imported: 1 keys in DB 1.*add --cluster-all-databases.*Not imported: 1 function libraries",
            RunScript(scene, "--cluster-copy --cluster-replace"));
        Assert.Equal(("imported", "own"), Values(scene));
        Assert.Equal("0", Ask(scene.Cluster, "SELECT 2", "DBSIZE"));
        Assert.Equal("", Ask(scene.Cluster, "FUNCTION LIST"));
    });

    [Fact]
    public void Only_a_copy_of_all_databases_takes_the_notifications_along() => Play(static scene =>
    {
        const string Question = "CONFIG GET notify-keyspace-events";
        scene.Write("CONFIG SET notify-keyspace-events Ex");
        RunScript(scene, "--cluster-copy");
        Assert.Equal("notify-keyspace-events ", Ask(scene.Nodes[0].Endpoint, Question));
        RunScript(scene, "--cluster-copy --cluster-all-databases");
        Assert.All(scene.Nodes, static node => Assert.Equal("notify-keyspace-events xE", Ask(node.Endpoint, Question)));
    });

    [Fact]
    public void Other_databases_are_never_moved() => Play(static scene =>
    {
        Fill(scene);
        Assert.Contains("add --cluster-copy", RunScript(scene, "--cluster-replace --cluster-all-databases", exitCode: 1));
        Assert.Equal(("own", "own"), Values(scene));
    });

    private static string RunScript(ImportScene scene, string flags, int exitCode = 0) =>
        Finish(scene.World.StartTool($"--cluster import {scene.Cluster} --cluster-from {scene.Source} {flags}".Split(' '), ""), exitCode);

    private static void Fill(ImportScene scene)
    {
        scene.Write("SET key imported", "SELECT 1", "SET key imported", "SELECT 2", "SET key imported");
        Assert.Equal("OK", Ask(scene.Cluster, "FLUSHALL", "SET key own", "SELECT 1", "SET key own"));
    }

    private static (string InDatabase0, string InDatabase1) Values(ImportScene scene) =>
        (Ask(scene.Cluster, "GET key"), Ask(scene.Cluster, "SELECT 1", "GET key"));
}

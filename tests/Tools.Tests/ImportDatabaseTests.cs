using Hexad.ClusterTool;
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
    public void Overwriting_outside_database_0_asks_at_a_terminal_and_warns_in_a_script(bool isSingleShard) => Play(static scene =>
    {
        Fill(scene);
        Assert.Contains(Warning, CopyAtTerminal(scene, "no", exitCode: 1));
        Assert.Equal(("own", "own"), Values(scene));

        Assert.Contains(Warning, CopyAtTerminal(scene, "yes"));
        Assert.Equal(("imported", "imported"), Values(scene));

        Fill(scene);
        Assert.Contains(Warning, RunScript(scene, "--cluster-copy --cluster-replace --cluster-all-databases"));
        Assert.Equal(("imported", "imported"), Values(scene));
    }, replicas: isSingleShard ? 2 : 0, isSingleShard);

    [Fact]
    public void Databases_that_only_one_side_uses_cause_no_question() => Play(static scene =>
    {
        Fill(scene);
        scene.Write("SELECT 1", "FLUSHDB");
        Assert.DoesNotContain("The cluster has keys", CopyAtTerminal(scene, "no"));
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

    private static string CopyAtTerminal(ImportScene scene, string answer, int exitCode = 0)
    {
        var request = new ClusterRequest { Command = "import", From = $"{scene.Source}", Copy = true, Replace = true };
        request = request with { StateFolder = scene.Folder, Import = new() { TakesAllDatabases = true } };
        return Finish(scene.ImportAtTerminal(request, answer), exitCode);
    }
}

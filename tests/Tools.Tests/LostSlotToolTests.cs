using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>What the cluster tool's <c>recover</c> does with the slots of a lost shard. Each of the three shards has one key.</summary>
[Trait("length", "long")]
public sealed class LostSlotToolTests
{
    private const string Closed = "have not been restored";

    private static readonly string[] Keys = ["b", "c", "a"];

    [Theory]
    [InlineData(0)]
    [InlineData(2, Traits = ["stage", "soak"])]
    public void They_stay_closed_until_a_restore(int lost) => Play(scene =>
    {
        Assert.Equal("OK", Ask(scene.Cluster, "MSET b old c old a old"));
        Finish(scene.Start($"backup {scene.Nodes[1]} {scene.Folder}/backup"));
        string output = Lose(scene, lost);
        Ambient.Sleep(6 * 60_000);
        Assert.Contains(Closed, Ask(scene.Cluster, $"SET {Keys[lost]} new"));
        Assert.Equal("old", Ask(scene.Cluster, "GET c"));
        Assert.Contains("closed to applications", Finish(scene.Start($"doctor {scene.Nodes[1]}"), exitCode: 1));
        Assert.Contains("does not replace", Finish(scene.Start($"backup {scene.Nodes[1]} {scene.Folder}/backup"), exitCode: 1));
        Assert.Contains("lacks the keys", Finish(scene.Start($"backup {scene.Nodes[1]} {scene.Folder}/other"), exitCode: 1));

        Finish(scene.Start(Regex.Match(output, "restore .*").Value.Replace("BACKUP", $"{scene.Folder}/backup")));
        Assert.Equal("old old old", Ask(scene.Cluster, "MGET a b c"));
    });

    [Fact]
    public void The_printed_command_opens_them_without_their_keys() => Play(static scene =>
    {
        string output = Lose(scene, 2);
        Assert.Contains(Closed, Ask(scene.Cluster, "SET a new"));
        Assert.Contains("Slots are closed", Finish(scene.Start($"durability {scene.Nodes[1]} off"), exitCode: 1));
        string opening = Regex.Match(output, "recover .*accept-loss").Value;
        Finish(scene.Start($"{opening} --cluster-dry-run"));
        Ambient.Sleep(2000);
        Assert.Contains(Closed, Ask(scene.Cluster, "SET a new"));
        Finish(scene.Start(opening));
        Assert.Equal("OK", Ask(scene.Cluster, "SET a new"));
    });

    [Fact]
    public void An_asynchronous_cluster_cannot_close_them_and_needs_the_option() => Play(static scene =>
    {
        Machine[] nodes = scene.AddSourceCluster();
        nodes[0].Disable();
        Ambient.Sleep(30_000);
        new LossTrial(new SimulatedMachines(scene.World), 1, $"cli --cluster recover {nodes[1]}", LossCode.CopyIncomplete,
            "--cluster-accept-loss")
        {
            IsUnchanged = () => Assert.DoesNotContain("OK", nodes[1..].Select(static node => Ask(node.Endpoint, "SET b new"))),
        }.RefuseAndFollow();
        Assert.Contains("OK", nodes[1..].Select(static node => Ask(node.Endpoint, "SET b new")));
    });

    private static string Lose(ImportScene scene, int index)
    {
        scene.Nodes[index].Disable();
        Ambient.Sleep(30_000);
        return Finish(scene.Start($"recover {scene.Nodes[1]}"));
    }
}

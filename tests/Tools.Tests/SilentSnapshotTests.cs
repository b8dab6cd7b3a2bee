using Hexad.Client;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>A backup of simulated nodes, of which one sends nothing for a while.</summary>
[Trait("length", "long")]
public sealed class SilentSnapshotTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_backup_waits_for_a_silent_snapshot_until_its_timeout(bool isSingleShard) => Play(static scene =>
    {
        Ask(scene.Cluster, "MSET {b}1 1 {b}2 2 {b}3 3 {b}4 4");
        Assert.All(scene.Nodes, static node => Assert.Equal("OK", Ask(node.Endpoint, "CONFIG SET rdb-key-save-delay 3000000")));
        string backup = $"backup {scene.Nodes[0]} {Files.CreateFolder($"{scene.Folder}/backup")}";
        Finish(scene.Start(backup));
        Assert.Contains("has not been saved", Finish(scene.Start($"{backup} --cluster-timeout 6000"), exitCode: 1));
    }, isSingleShard ? 2 : 0, isSingleShard);
}

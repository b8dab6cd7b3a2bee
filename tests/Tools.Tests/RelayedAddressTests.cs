using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>In a single shard, the primary answers at the <c>primary-port</c> of a replica.</summary>
public sealed class RelayedAddressTests
{
    [Theory]
    [InlineData("shrink RELAY OTHER ADDED", "is a primary-port")]
    [InlineData("recover OTHER --cluster-from RELAY", "is a primary-port")]
    [InlineData("recover OTHER --cluster-to RELAY", "is a primary-port")]
    [InlineData("del-node OTHER RELAY", "No such node")]
    public void A_primary_port_names_no_node(string command, string error) => Play(scene =>
    {
        Machine added = scene.Add(
            $"cluster-enabled yes\ncluster-single-shard yes\nprimary-port {Machine.PrimaryPort}\nappendonly yes\nappendfsync always");
        Ambient.Sleep(100);
        Finish(scene.Start($"scale {string.Join<Machine>(' ', scene.Nodes)} {added}"));
        string relay = $"{scene.Nodes[1].Host}:{Machine.PrimaryPort}";
        ITool tool = scene.Start(command.Replace("RELAY", relay).Replace("OTHER", $"{scene.Nodes[2]}").Replace("ADDED", $"{added}"));
        Assert.Contains(error, Finish(tool, exitCode: 1));
        Assert.Contains("3 additional replica", Finish(scene.Start($"check {relay}")));
    }, isSingleShard: true);

    [Fact]
    public void The_primary_may_be_listed_by_its_own_primary_port() => Play(static scene =>
    {
        string listed = $"{scene.Nodes[0].Host}:{Machine.PrimaryPort} {scene.Nodes[1]} {scene.Nodes[2]}";
        Assert.Contains("[OK]", Finish(scene.Start($"scale {listed}")));
    }, isSingleShard: true);
}

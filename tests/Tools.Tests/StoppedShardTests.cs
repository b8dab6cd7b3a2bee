using System;
using System.Linq;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>What <c>doctor</c> says of a durable shard that has stopped, on simulated nodes.</summary>
[Trait("length", "long")]
public sealed class StoppedShardTests
{
    [Fact, Trait("stage", "soak")]
    public void Doctor_advises_recover_for_a_single_shard() => Play(static scene =>
    {
        foreach (Machine node in scene.Nodes) Assert.Equal("OK", Ask(node.Endpoint, "CONFIG SET appendfsync everysec"));
        Assert.Equal("OK", Ask(scene.Cluster, "SET a 1"));
        Ambient.Sleep(3000);
        Array.ForEach(scene.Nodes, static node => node.Disable());
        Array.ForEach(scene.Nodes, static node => node.Enable());
        Ambient.Sleep(15_000);
        Assert.Matches("(?s)has stopped.*--cluster recover", Finish(scene.Start($"doctor {scene.Nodes[0]}"), exitCode: 1));
    }, replicas: 2, isSingleShard: true);

    [Fact]
    public void Doctor_does_not_advise_deleting_the_last_copy() => Play(static scene =>
    {
        Assert.Equal("OK", Ask(scene.Cluster, "MSET a 1 b 2 c 3"));
        Machine former = scene.Nodes.First(static node => Ask(node.Endpoint, "ROLE").StartsWith("master"));
        Machine successor = scene.Nodes.First(node => Ask(node.Endpoint, "ROLE").StartsWith($"slave {former.Host} "));
        former.Send(NodeSignal.Kill);
        Ambient.Sleep(5000);
        successor.Disable();
        former.Start();
        Ambient.Sleep(30_000);
        string output = Finish(scene.Start($"doctor {former}"), exitCode: 1);
        Assert.Matches("(?s)has stopped.*--cluster recover", output);
        Assert.DoesNotContain("TRIMSLOTS", output);
        Assert.DoesNotContain("use-empty-masters", output);
    }, replicas: 1);
}

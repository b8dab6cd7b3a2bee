using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>A new node knows the cluster, but no member knows it, as when the member that it has met crashes at once.</summary>
[Trait("length", "long")]
public sealed class HalfMeetingTests
{
    [Theory]
    [InlineData("add-node")]
    [InlineData("scale")]
    public void The_next_run_completes_it(string verb) => Play(scene =>
    {
        Machine added = scene.Add($"cluster-enabled yes\nprimary-port {Machine.PrimaryPort}\nappendonly yes\ncluster-databases 16");
        Ambient.Sleep(100);
        string id = Ask(added.Endpoint, $"CLUSTER MEET {scene.Nodes[0].Host} {Machine.Port}", "CLUSTER MYID");
        Ambient.Sleep(3000);
        foreach (Machine member in scene.Nodes) Ask(member.Endpoint, $"CLUSTER FORGET {id}");

        // The members ignore a forgotten node for a minute.
        Ambient.Sleep(70_000);
        Assert.DoesNotContain(id, Ask(scene.Nodes[0].Endpoint, "CLUSTER NODES"));
        Finish(scene.Start(verb == "add-node" ? $"add-node {added} {scene.Nodes[0]} --cluster-slave"
            : $"scale {string.Join<Machine>(' ', scene.Nodes)} {added} --cluster-replicas 0"));
        Assert.All(scene.Nodes, member => Assert.Contains($"{added}", Ask(member.Endpoint, "CLUSTER NODES")));
    });
}

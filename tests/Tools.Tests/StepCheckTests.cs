using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Life;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The checks of each step in a <see cref="VirtualWorld"/> can fail.</summary>
public sealed class StepCheckTests
{
    [Fact]
    public void Two_owners_of_a_slot_are_found_only_within_one_cluster()
    {
        bool isForged = false;
        var violation = Assert.Throws<ViolationException>(() => ImportScene.Play(scene =>
        {
            FormPair(scene);
            Machine node = FormPair(scene);
            node.Disable();
            string config = Encoding.UTF8.GetString(node.Read("nodes.conf")!);
            config = config.Replace("connected 7", "connected").Replace(" 1 connected 8", " 2 connected 7");
            node.Write("nodes.conf", Encoding.UTF8.GetBytes(config));
            isForged = true;
            node.Enable();
            Ambient.Sleep(3000);
        }));
        Assert.True(isForged, violation.Message);
        Assert.Contains("slot 7 has two owners", violation.Message);
    }

    [Fact]
    public void A_term_that_lacks_a_committed_write_is_found()
    {
        var violation = Assert.Throws<ViolationException>(static () => ImportScene.Play(static scene =>
        {
            Machine node = scene.Nodes[0];
            string[] names = [.. node.List(""), .. node.List("appendonlydir").Select(static name => $"appendonlydir/{name}")];
            (string, byte[])[] earlier = [.. names.Select(name => (name, node.Read(name)!))];
            Assert.Equal("OK", ImportScene.Ask(node.Endpoint, $"SET b {new string('x', 1000)}"));
            node.Disable();
            foreach (string name in node.List("")) node.Delete(name);
            foreach ((string name, byte[] content) in earlier) node.Write(name, content);
            node.Enable();
            Ambient.Sleep(10_000);
        }));
        Assert.Contains("which lacks the committed", violation.Message);
    }

    // Returns the owner of slot 8.
    private static Machine FormPair(ImportScene scene)
    {
        Machine first = scene.Add("cluster-enabled yes"), second = scene.Add("cluster-enabled yes");
        Ambient.Sleep(500);
        ImportScene.Ask(first.Endpoint, "CLUSTER SET-CONFIG-EPOCH 2", "CLUSTER ADDSLOTS 7");
        ImportScene.Ask(second.Endpoint, "CLUSTER SET-CONFIG-EPOCH 1", "CLUSTER ADDSLOTS 8", $"CLUSTER MEET {first.Host} {Machine.Port}");
        Ambient.Sleep(3000);
        return second;
    }
}

using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Standby;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Facts;

/// <summary>A lost node stays a member until an operator forgets it. Nodes that start later never learn its version.</summary>
public sealed class LostNodeTests
{
    [Fact]
    public void A_source_and_its_standby_each_get_a_new_shard()
    {
        var both = new TwoRegions(sourceShards: 1, shards: 1, change: Scenes.Configure).Follow();
        foreach (Region region in (Region[])[both.Source, both.Standby])
        {
            region.Lose(region[2]);
            NetHost added = region.AddShard();
            Assert.Equal(4, added.Node.Calls!.Nodes.Count);
            region.Move(7365, 7365, added);
        }

        both.Write(2);
        both.AssertEqual();
    }

    [Fact]
    public void A_new_node_serves_its_primary_port_like_the_others()
    {
        var region = new Region(new NodeNet(), 7001, shards: 2, replicas: 1, Scenes.Configure);
        Assert.Equal(Ok, region.Run("MSET a 1 c 1"));
        region.Lose(region[3]);
        NetHost added = region.Join();
        region.Net.Run(4000);
        NetClient client = added.ConnectTo(added.Node.State.Options.PrimaryPort, "127.0.0.1");
        string Run(string line) => region.Call(client, line.Split(' '));
        foreach (string line in (string[])["MULTI", "GET a", "CLIENT NO-TOUCH ON", "GET c", "EXEC"]) Run(line);
        Assert.Equal(0, NumberOf(Run("OBJECT IDLETIME a")));
        Assert.InRange(NumberOf(Run("OBJECT IDLETIME c")), 4, 60);
        string[] broadcasts = ["SCRIPT LOAD return", "SCRIPT FLUSH", "CLIENT LIST", "PUBSUB CHANNELS", "FUNCTION FLUSH", "FLUSHALL"];
        Assert.All(broadcasts, line => Assert.DoesNotMatch("^-", Run(line)));
    }
}

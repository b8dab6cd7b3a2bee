using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.Scripting;
using Xunit;

namespace Hexad.Engine.Tests.Restarts;

/// <summary>The scripts of SCRIPT LOAD in a cluster that clients see as one server.</summary>
public sealed class SharedScriptTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_script_survives_a_crash_and_a_rolling_restart_unless_it_was_flushed(bool isSharded)
    {
        var scene = new RestartScene(isSharded);
        scene[0].ClockAheadMs = 60_000;
        string flushed = Load(scene, 1, 1);
        Assert.Equal("+OK", scene.Ask(0, "SCRIPT FLUSH"));
        string kept = Load(scene, 1, 2);
        scene.Run(50);
        scene[0].Kill();
        scene.Run(3000);
        Assert.Equal(":2", scene.Ask(1, $"EVALSHA {kept} 1 b"));
        scene[0].Boot();
        scene.Run(3000);
        for (int node = 1; node < scene.Net.Hosts.Count; node++) scene.Restart(node);
        Assert.All(scene.Net.Hosts, host => Assert.Equal("*2 :0 :1", scene.Ask(host.Connect(), $"SCRIPT EXISTS {flushed} {kept}")));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10_000, Traits = ["stage", "soak"])]
    public void Scripts_that_were_loaded_just_before_a_stop_survive_it(int redeliveryWindowMs)
    {
        var scene = new RestartScene(isSharded: false);
        NetClient client = scene[0].Connect();
        Assert.Equal("+OK", scene.Ask(client, $"CONFIG SET redelivery-window {redeliveryWindowMs}"));
        scene[0].DistanceMs = 10;
        string comment = new('-', 32 * 1024);
        for (int i = 0; i < 80; i++) Assert.StartsWith("$40", client.Call("SCRIPT", "LOAD", $"return {i} {comment}"));
        scene.Stop(0);
        Assert.All(scene.Net.Hosts.Skip(1), static host => Assert.Equal(80, host.Node.Scripts.Cache.Count));
    }

    [Fact]
    public void A_script_survives_a_division_and_reaches_a_new_node()
    {
        var scene = new RestartScene(isSharded: false);
        string id = Load(scene, 0, 7);
        scene.Convert();
        NetHost added = scene.Net.Add(7004, static options => (options.PrimaryPort, options.ClusterDatabases) = (9004, 16));
        scene.Run(100);
        Assert.Equal("+OK", scene.Ask(added.Connect(), "CLUSTER MEET 127.0.0.1 7001"));
        scene.Run(3000);
        Assert.Equal(":7", scene.Ask(3, $"EVALSHA {id} 2 a b"));
    }

    [Fact]
    public void A_node_that_has_missed_a_flush_does_not_bring_its_scripts_back()
    {
        var scene = new RestartScene(isSharded: false);
        string id = Load(scene, 0, 1);
        scene.Run(100);
        scene[2].IsFrozen = true;
        scene.Run(5000);
        Assert.Equal("+OK", scene.Ask(0, "SCRIPT FLUSH"));
        scene.Restart(1);
        scene[2].IsFrozen = false;
        scene.Run(8000);
        Assert.All(scene.Net.Hosts, host => Assert.Equal("*1 :0", scene.Ask(host.Connect(), $"SCRIPT EXISTS {id}")));
    }

    [Fact]
    public void Other_nodes_keep_only_the_newest_scripts()
    {
        var scene = new RestartScene(isSharded: false);
        string oldest = Load(scene, 0, 0);
        scene.Run(100);
        scene.Connect(0).Post(string.Join("; ", Enumerable.Range(1, SharedScripts.MaxCount).Select(i => $"SCRIPT LOAD return({i})")));
        scene.Run(500);
        Assert.Equal(SharedScripts.MaxCount, scene[1].Node.Scripts.Cache.Count);
        Assert.Equal("*1 :0", scene.Ask(scene[1].Connect(), $"SCRIPT EXISTS {oldest}"));
        Assert.Equal(":0", scene.Ask(0, $"EVALSHA {oldest} 0"));
    }

    private static string Load(RestartScene scene, int node, int result) => scene.Ask(node, $"SCRIPT LOAD return({result})")[^40..];
}

using Hexad.Engine.Tests.Cluster;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Restarts;

/// <summary>The expiration of a list that gets an element back.</summary>
public sealed class RedeliveredExpirationTests
{
    private const long LaterMs = 1_900_000_000_000;

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["stage", "soak"])]
    public void A_list_that_a_crash_brings_back_has_its_expiration(bool isSharded)
    {
        var scene = new RestartScene(isSharded);
        foreach (string key in (string[])["{b}gone", "{b}replaced", "{b}extended", "{b}persisted"]) Take(scene, key, LaterMs);
        scene.Ask(1, "RPUSH {b}replaced new");
        Take(scene, "{b}extended", LaterMs + 1);
        Take(scene, "{b}persisted", expiryMs: null);
        Take(scene, "{b}expired", (scene.Net.Time.WallUs / 1000) + 500);
        scene[0].IsFrozen = true;
        scene.Run(600);
        scene[0].Kill();
        scene.Run(4000);
        Assert.Equal($":1 :{LaterMs}", Describe(scene, "{b}gone"));
        Assert.Equal(":2 :-1", Describe(scene, "{b}replaced"));
        Assert.Equal($":2 :{LaterMs + 1}", Describe(scene, "{b}extended"));
        Assert.Equal(":2 :-1", Describe(scene, "{b}persisted"));
        Assert.Equal(":0 :-2", Describe(scene, "{b}expired"));
    }

    [Fact]
    public void So_has_one_whose_slot_has_moved()
    {
        var scene = new RestartScene(isSharded: true, isDurable: false);
        NetClient[] workers = [Take(scene, "{b}gone", LaterMs), Take(scene, "{b}replaced", LaterMs)];
        foreach (int node in (int[])[2, 0, 1])
            Assert.Equal("+OK", scene.Ask(scene[node].Connect(), $"CLUSTER SETSLOT 3300 NODE {NetScene.Id(scene[2])}"));
        scene.Ask(1, "RPUSH {b}replaced new");
        foreach (NetClient worker in workers) worker.Leave(LinkFault.Reset);
        scene.Run(500);
        Assert.Equal($":1 :{LaterMs}", Describe(scene, "{b}gone"));
        Assert.Equal(":2 :-1", Describe(scene, "{b}replaced"));
    }

    private static NetClient Take(RestartScene scene, string key, long? expiryMs)
    {
        NetClient worker = scene.Connect(1);
        scene.Ask(worker, $"RPUSH {key} job");
        if (expiryMs is not null) scene.Ask(worker, $"PEXPIREAT {key} {expiryMs}");
        Assert.EndsWith("job", scene.Ask(worker, $"BLPOP {key} 0"));
        return worker;
    }

    private static string Describe(RestartScene scene, string key) => $"{scene.Ask(1, $"LLEN {key}")} {scene.Ask(1, $"PEXPIRETIME {key}")}";
}

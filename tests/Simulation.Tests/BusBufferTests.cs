using System.Globalization;
using System.Text.RegularExpressions;
using Hexad.Simulator.Schedules;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>Published messages that wait for a node that hangs.</summary>
public sealed class BusBufferTests
{
    private const int MB = 1 << 20, Count = 24;

    [Theory]
    [InlineData("0", true)]
    [InlineData("1gb", false)]
    public void At_most_16_MB_wait_for_it_unless_an_option_sets_the_limit(string limit, bool isBounded)
    {
        using var scene = new DurableScene(new ClusterPlan { ReplicasEach = 0 }, switchesOn: false);
        for (int seat = 0; seat < 3; seat++)
            Assert.Equal("OK", scene.Ask(seat, "CONFIG", "SET", "cluster-node-timeout", "60000", "cluster-link-sendbuf-limit", limit));
        scene[1].Process!.Pause();
        string script = $"for i = 1, {Count} do redis.call('publish', 'c', string.rep('x', {MB})) end return 'sent'";
        Assert.Equal("sent", scene.Ask(0, "EVAL", script, "0"));
        scene.World.RunFor(3 * Second);
        Assert.Equal(isBounded, Number(scene.Ask(0, "INFO", "memory"), "mem_cluster_links") <= 18 * MB);
        Assert.Equal(Count, Received(2));
        scene[1].Process!.Resume();
        scene.World.RunFor(2 * Second);
        Assert.InRange(Received(1), isBounded ? 15 : Count, isBounded ? Count - 1 : Count);

        long Received(int seat) => Number(scene.Ask(seat, "CLUSTER", "INFO"), "cluster_stats_messages_publish_received");
    }

    private static long Number(string info, string field) =>
        long.Parse(Regex.Match(info, field + @":(\d+)").Groups[1].Value, CultureInfo.InvariantCulture);
}

using Hexad.Core;
using Hexad.Simulator.Schedules;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>For how long a planned handover stops the writes of a durable shard, in virtual time.</summary>
public sealed class HandoverPauseTests(ITestOutputHelper output)
{
    public static MatrixTheoryData<bool, CommitQuorum, bool> Handovers =>
        new([true, false], [CommitQuorum.All, CommitQuorum.Majority], [true, false]);

    [Theory]
    [MemberData(nameof(Handovers))]
    public void The_successor_commits_a_write_within_100_ms(bool isSingleShard, CommitQuorum quorum, bool stops)
    {
        ClusterPlan plan = new ClusterPlan { Primaries = 1, IsSingleShard = isSingleShard }.WithMajority() with { Quorum = quorum };
        using var scene = new DurableScene(plan);
        // A virtual disk sometimes takes longer for one sync than the whole handover may.
        scene.Cluster.Machines.ForEach(static machine => machine.Disk.FixedSyncUs = 2_000);
        Assert.Equal("OK", scene.Ask(1, "CONFIG", "SET", "replica-priority", "1"));
        scene.World.RunFor(2 * Second);
        Assert.Equal("1", scene.Ask(0, "INCR", Key));
        long beganUs = scene.World.NowUs;
        if (stops) scene[0].Process!.Terminate();
        else scene.Send(1, "CLUSTER", "FAILOVER");
        scene.Await(() => scene.Ask(1, "INCR", Key) == "2", Second / 5, "the successor writes");
        long pauseMs = (scene.World.NowUs - beganUs) / 1000;
        output.WriteLine($"Pause: {pauseMs} ms");
        Assert.InRange(pauseMs, 0, 99);
    }
}

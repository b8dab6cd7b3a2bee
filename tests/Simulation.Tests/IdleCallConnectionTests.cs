using Hexad.Serving.Seam;
using Hexad.Simulator.Schedules;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>A machine that loses power closes no connection, so an idle one looks open to its other end.</summary>
public sealed class IdleCallConnectionTests
{
    [Theory]
    [InlineData("SET a 1")]
    [InlineData("CLIENT UNPAUSE")]
    public void The_first_call_after_a_power_failure_reaches_the_restarted_node(string call)
    {
        using var scene = new DurableScene(new ClusterPlan { ReplicasEach = 0, HasPrimaryPort = true }, switchesOn: false);
        var port = new Endpoint(scene[0].Machine.Address, scene[0].PrimaryPort);
        Assert.Equal("OK", scene.Cluster.Operator.Ask(port, call.Split(' '))?.Text);
        scene.World.RunFor(10 * Second);
        scene[2].Machine.PowerFailure();
        scene.Cluster.SwitchOnAll();
        scene.World.RunFor(10 * Second);
        Assert.Equal("OK", scene.Cluster.Operator.Ask(port, call.Split(' '))?.Text);
    }

    [Fact]
    public void So_does_a_call_whose_connection_still_waits_for_the_greeting()
    {
        using var scene = new DurableScene(
            new ClusterPlan { ReplicasEach = 0, HasPrimaryPort = true, NodeTimeoutMs = 60_000 }, switchesOn: false);
        var port = new Endpoint(scene[0].Machine.Address, scene[0].PrimaryPort);
        scene[2].Process!.Pause();
        scene.Cluster.Operator.Send(port, null, "CLIENT", "UNPAUSE");
        scene.World.RunFor(Second);
        scene[2].Machine.PowerFailure();
        scene.Cluster.SwitchOnAll();
        scene.World.RunFor(5 * Second);
        Assert.Equal("OK", scene.Cluster.Operator.Ask(port, "CLIENT", "UNPAUSE")?.Text);
    }
}

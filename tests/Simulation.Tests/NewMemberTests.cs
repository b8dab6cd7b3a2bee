using Hexad.Simulator.Schedules;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>A node that has met only the primary joins its shard. Node 0 is that primary, and node 2 is the new one.</summary>
public sealed class NewMemberTests
{
    // The delay moves the join between two regular PINGs of the primary, whose gossip would introduce the replicas too.
    [Theory, InlineData(0), InlineData(250), InlineData(500), InlineData(750)]
    public void The_replicas_elect_if_the_primary_dies_as_soon_as_the_new_one_votes(int delayMs)
    {
        using var scene = new DurableScene(new ClusterPlan { Primaries = 1 }.WithMajority());
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "old"));
        TakeOut(scene, 2);
        scene.World.RunFor(1000L * delayMs);

        Assert.Equal("OK", scene.Ask(2, "CLUSTER", "MEET", scene[0].Machine.Address, $"{scene[0].Port}"));
        string primary = scene.Id(0);
        scene.Await(() => scene.Ask(2, "CLUSTER", "REPLICATE", primary) == "OK", Second / 2, "the new node knows the primary");
        scene.Await(() => scene[0].Shards!.Leading is { InSync.Length: 3, Voters.Length: 3 }, 2 * Second, "it is in sync, and votes");
        scene[0].Machine.PowerFailure();
        scene.AwaitValue("old", 10 * Second, 1, 2);
    }

    // Its PINGs would bring it back if the record went on naming it.
    [Fact]
    public void A_replica_that_is_forgotten_while_it_runs_stays_out()
    {
        using var scene = new DurableScene(new ClusterPlan { Primaries = 1 }.WithMajority());
        string forgotten = scene.Id(2);
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "FORGET", forgotten));
        scene.World.RunFor(70 * Second);
        Assert.All([0, 1], seat => Assert.DoesNotContain(forgotten, scene.Ask(seat, "CLUSTER", "NODES")));
        Assert.Equal(2, scene[0].Shards!.Leading!.InSync.Length);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "new"));
    }

    private static void TakeOut(DurableScene scene, int seat)
    {
        string former = scene.Id(seat);
        Assert.Equal("OK", scene.Ask(seat, "CLUSTER", "RESET", "HARD"));
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "FORGET", former));
        scene.Await(() => scene[0].Shards!.Leading is { InSync.Length: 2, Voters.Length: 2 }, 10 * Second, "the record has two nodes");
        scene.World.RunFor(2 * Second);
    }
}

using Hexad.Options;
using Hexad.Simulator.Schedules;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>A power failure may cost the end of an append-only file, but never a part before writes that are kept.</summary>
public sealed class LogGapTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_file_before_a_rewrite_is_on_disk_before_the_next_one(bool isKilledAtTheSwitch)
    {
        using var scene = new DurableScene(new ClusterPlan { ReplicasEach = 0, Log = AppendFsync.No }, switchesOn: false);
        for (int i = 0; i < 50; i++) scene.Ask(0, "APPEND", Key, "e");
        // The new base is never complete.
        Assert.Equal("OK", scene.Ask(0, "CONFIG", "SET", "rdb-key-save-delay", "100000000"));
        scene.Send(0, "BGREWRITEAOF");
        for (int step = 0; !HasTwoIncrements(scene); step++, scene.World.RunFor(10)) Assert.True(step < 100_000);
        if (isKilledAtTheSwitch)
        {
            scene.Kill(0);
            scene.Start(0);
        }

        scene.Await(() => scene.Ask(0, "APPEND", Key, "l") == "51", 10 * Second, "a later write");
        Assert.True(HasTwoIncrements(scene));
        Assert.Equal("OK", scene.Ask(0, "CONFIG", "SET", "appendfsync", "always"));
        scene.World.RunFor(Second);
        scene[0].Machine.PowerFailure();
        scene[0].Machine.SwitchOn();
        scene.Start(0);
        scene.AwaitValue(new string('e', 50) + "l", 10 * Second, 0);
    }

    private static bool HasTwoIncrements(DurableScene scene) =>
        scene.File(0, "appendonlydir/appendonly.aof.manifest")!.Split(" type i").Length == 3;
}

using Hexad.Client;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>Machine 4 is the source. Machines 1 to 3 are its standby, whose replicas cannot store.</summary>
[Trait("length", "long")]
public sealed class FloorSwitchTests
{
    [Fact]
    public void A_switch_to_a_standby_below_its_floor_is_refused_until_a_replica_has_caught_up() => Play(static machines =>
    {
        machines.Type(4, "create");
        machines.Type(1, $"create --standby-of {machines.Type(4, "token")}");
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
        machines.Type(4, "cli -e set key old");
        foreach (int number in (int[])[2, 3]) machines[number].Disk.Ailments.Add($"{Root}/node-1/appendonlydir/", Ailment.Stalled);
        machines.Type(4, "cli -e set other 1");
        Ambient.Sleep(10_000);
        Assert.Contains("below-floor", machines.Type(1, "cli -p 6380 info durability"));
        Assert.Contains("no replica of 10.1.0.1:6380 is in sync", machines.Type(4, "switch 10.1.0.1 --yes", exitCode: 1));
        machines.Type(4, "cli -e set key new");

        machines[2].Disk.Ailments.Clear();
        Ambient.Sleep(10_000);
        machines.Type(4, "switch 10.1.0.1 --yes");
        Assert.Equal("new", machines.Type(1, "cli -e set key newer get"));
    });
}

using System.Linq;
using Hexad.Client;
using Hexad.Life;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>Machine 4 is the source. Machines 1 to 3 are its standby, whose replicas cannot store.</summary>
[Trait("length", "long")]
public sealed class FloorSwitchTests
{
    [Fact]
    public void A_switch_to_a_standby_below_its_floor_leaves_a_region_that_accepts_writes() => Play(static machines =>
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
        VirtualTool run = machines.Begin(4, "switch 10.1.0.1 --yes");
        Assert.True(run.WaitForExit(120_000), run.Output);
        VirtualTool[] writes = [machines.Begin(4, "cli -e set key new"), machines.Begin(1, "cli -e set key new")];
        Ambient.Sleep(20_000);
        Assert.True(writes.Any(static write => write.ExitCode == 0),
            $"{string.Concat(writes.Select(static write => write.Output))}The switch ends with {run.ExitCode}:\n{run.Output}");
    });
}

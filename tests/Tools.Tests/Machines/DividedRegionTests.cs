using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.DivisionTests;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>Standbys that are set up or take the writes around the division of the machines 1 to 5.</summary>
[Trait("length", "long")]
public sealed class DividedRegionTests
{
    private const string Divide = "scale --shards 2 --replicas 1 --force --yes", East = "10.1.0.1:6379", West = "10.1.0.6:6379";
    private const string ToWest = $"cli --cluster switch {East} {West} --cluster-yes";
    private const string ToEast = $"cli --cluster switch {West} {East} --cluster-yes";

    [Fact, Trait("stage", "soak")]
    public void A_standby_of_two_machines_needs_its_third_first() => Play(static machines =>
    {
        Form(machines);
        machines.Type(6, StandbyInit(machines));
        machines.Type(7, $"join {machines.Type(6, "token")}");
        Ambient.Sleep(15_000);
        Assert.Contains("it needs three machines", machines.Type(1, Divide, exitCode: 1));
        machines.Type(8, $"join {machines.Type(6, "token")}");
        machines.Type(6, "status --wait");
        machines.Type(1, Divide);
    });

    [Fact, Trait("stage", "soak")]
    public void A_switch_calls_the_division_off_or_waits_for_its_last_restart() => Play(static machines =>
    {
        VirtualTool scale = BeginWithStandby(machines);
        AwaitStage(machines, 1, "(grouping|restarting)");
        machines.Type(1, ToWest);
        Assert.Contains("no longer takes the writes", AssertExit(1, scale));
        machines.Type(6, "status --wait");
        machines.Type(6, "cli -e mset a 1 b 2");
        machines.Type(1, ToEast);

        scale = machines.Begin(4, Divide);
        AwaitStage(machines, 6, "spreading");
        Assert.Contains("The switch has not begun", machines.Type(1, ToWest, exitCode: 1));
        AssertExit(0, scale);
        machines.Type(1, ToWest);
        Assert.Equal("1\n2", machines.Type(7, "cli -e mget a b"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_source_that_was_lost_before_its_last_restart_takes_the_shape_of_its_successor() => Play(static machines =>
    {
        BeginWithStandby(machines);
        AwaitStage(machines, 1, "finishing");
        foreach (int number in Enumerable.Range(1, 5)) machines.Reboot(number);
        machines.Type(6, $"cli --cluster promote {West} --cluster-no-catch-up --cluster-yes");
        AwaitStage(machines, 6, "undone");
        machines.Type(6, "cli -e mset a 1 b 2");

        foreach (int number in Enumerable.Range(1, 5)) machines.Begin(number, "service start");
        AwaitStage(machines, 1, "undone");
        machines.Type(1, $"cli --cluster standby 10.1.0.1:6380 {West} --cluster-replace --cluster-yes");
        machines.Type(1, "status --wait");
        Assert.All(Enumerable.Range(1, 8), number => Assert.True(IsSingleShard(machines, number)));
        Assert.Equal("1\n2", machines.Type(2, "cli -e mget a b"));
    });

    private static string StandbyInit(SimulatedMachines machines) => $"create --standby-of {machines.Type(1, "token")}";

    private static VirtualTool BeginWithStandby(SimulatedMachines machines)
    {
        Form(machines);
        FormThree(machines, 6, StandbyInit(machines));
        return machines.Begin(4, Divide);
    }

    // The node may be restarting.
    private static void AwaitStage(SimulatedMachines machines, int number, string stage) => Assert.True(Polling.Until(() =>
    {
        Ambient.Sleep(200);
        VirtualTool read = machines.Begin(number, "cli -p 6380 cluster facts get manager:goal");
        return read.WaitForExit(60_000) && Regex.IsMatch(read.Output, $@"division \d+ {stage} ");
    }, 150_000), stage);
}

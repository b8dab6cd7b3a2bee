using System;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Hexad.Machines;
using Xunit;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class DutyCrashTests
{
    private const string Bug = "a planted bug";

    [Fact]
    public void A_duty_that_crashes_is_restarted_alone_and_becomes_a_note() => SimulatedMachines.Play(static machines =>
    {
        var journal = new StringBuilder();
        (machines.World.PlantedCrash, machines.World.Journal) = (Bug, (_, text) => journal.Append(text));
        machines.Form();
        VirtualTool duties = CrashManager(machines);
        Assert.True(Polling.Until(() => duties.BeforeSend is null, 10_000));

        Assert.Matches($"(?s)On 10.1.0.1, the duty 'manager' crashed.*{Bug}", machines.Type(2, "status --wait"));
        Assert.Matches($"(?s)manager: {DutySupervisor.CrashNotice}.*{Bug}.* at .*ManageLoop", $"{journal}");
        Assert.False(duties.HasEnded);
    });

    [Fact, Trait("stage", "soak")]
    public void A_killed_process_of_the_duties_is_a_note_until_the_service_restarts() => SimulatedMachines.Play(static machines =>
    {
        const string Note = "On 10.1.0.1, the process that runs the duties ended";
        OperationFaults.Form(machines, "create");
        machines.World.ToolsOn(machines[1]).Single(static tool => tool.Arguments.Contains("duties")).Abort();
        Assert.Contains(Note, machines.Type(2, "status --wait"));
        machines.Type(1, "service stop");
        machines.Type(1, "service start");
        Assert.DoesNotContain(Note, machines.Type(2, "status --wait"));
    });

    [Fact, Trait("stage", "soak")]
    public void Repeated_crashes_are_a_risk_until_the_duty_has_run_for_a_while() => SimulatedMachines.Play(static machines =>
    {
        machines.World.PlantedCrash = Bug;
        OperationFaults.Form(machines, "create");
        VirtualTool duties = CrashManager(machines, times: 3);
        OperationFaults.Until(() => duties.BeforeSend is null);
        Assert.Contains("the duty 'manager' crashed", machines.Type(2, "status --wait 20", exitCode: 1));
        Assert.Contains("the duty 'manager' crashed", machines.Type(2, "status --wait 90"));
    });

    [Fact, Trait("stage", "soak")]
    public void The_simulator_fails_when_a_duty_crashes()
    {
        var violation = Assert.Throws<ViolationException>(static () => SimulatedMachines.Play(static machines =>
        {
            machines.Type(1, "create --sharded --replicas 1");
            CrashManager(machines).WaitForExit(10_000);
        }));
        Assert.Contains(Bug, violation.Message);
    }

    // It crashes more than once, so the end of the fault proves a restart.
    private static VirtualTool CrashManager(SimulatedMachines machines, int times = 2)
    {
        VirtualTool duties = machines.World.ToolsOn(machines[1]).Single(static tool => tool.Arguments.Contains("duties"));
        int crashCount = 0;
        duties.BeforeSend = (_, _) =>
        {
            if (!Environment.StackTrace.Contains("ManageLoop")) return;
            if (++crashCount == times) duties.BeforeSend = null;
            throw new InvalidOperationException(Bug);
        };
        return duties;
    }
}

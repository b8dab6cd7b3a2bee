using System;
using System.Linq;

using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Hexad.Machines;

using Xunit;

using static Hexad.Tools.Tests.OperationFaults;
using static Hexad.Tools.Tests.SimulatedMachines;

using Operation = Hexad.Control.Operation;

namespace Hexad.Tools.Tests;

/// <summary>What all kinds of operations have in common.</summary>
[Trait("length", "long")]
public sealed class OperationRunTests
{
    [Fact]
    public void An_abandoned_operation_fails_each_status_and_its_repetition_fences_it() => Play(static machines =>
    {
        var scene = new OperationScene(machines);
        VirtualTool first = scene.Submit(1, OperationKind.Restore, "/my dump", WorkUntilCancelled);
        Until(() => machines.Type(2, "operations").EndsWith("running, 5 keys", StringComparison.Ordinal));
        string id = $"{VerbDocument.Of(machines, 3, "status", "findings").One("operation")["id"]}";
        Assert.Contains("A stop can interrupt it", machines.Type(2, "service check"));
        Assert.Contains("is under way", machines.Type(2, $"operations {id} --dismiss", exitCode: 1));

        first.SetPaused(true);
        Until(() => machines.Type(2, "operations").Contains("abandoned"));
        string advice = $"on 10.1.0.1: hexad restore '/my dump'\n.*hexad operations {id} --dismiss";
        foreach (int number in (int[])[1, 2, 3]) Assert.Matches(advice, machines.Type(number, "status", exitCode: 1));
        string info = "";
        Until(() => (info = machines.Type(3, "cli -p 6380 info facts")).Contains("abandoned"));
        Assert.Matches($@"facts_operations:restore {id} on 10.1.0.1 \(abandoned\)\s+facts_operations_failed:1", info);

        AssertExit(7, scene.Submit(1, OperationKind.Restore, "/my dump", static context => context.Operation.Stage == "half" ? 7 : 0));
        first.SetPaused(false);
        Assert.Contains("has taken this operation over", AssertExit(1, first));
        Assert.Contains("operation-failed", VerbDocument.Of(machines, 2, "status", "findings").FindingCodes);
        machines.Type(3, $"operations {id} --dismiss");
        machines.Type(2, "status");
    });

    [Fact]
    public void A_repeated_command_attaches_and_its_signal_stops_the_work() => Play(static machines =>
    {
        var scene = new OperationScene(machines);
        VirtualTool first = scene.Submit(1, OperationKind.Restore, "/dump", WorkUntilCancelled);
        Until(() => machines.Type(2, "operations").Contains("running"));
        VirtualTool second = scene.Submit(1, OperationKind.Restore, "/dump", static _ => 0);
        Until(() => second.Output.Contains("under way already"));
        second.Terminate();
        Assert.Contains("Interrupted. To finish", AssertExit(143, second));
        AssertExit(1, first);
        Assert.Contains(Operation.Interrupted, machines.Type(3, "status", exitCode: 1));

        VirtualTool stuck = scene.Submit(1, OperationKind.Restore, "/dump", static context =>
        {
            context.Store(stage: "");
            context.ReportProgress("undone");
            Until(static () => false);
            return 0;
        });
        Until(() => machines.Type(2, "operations").Contains("undone"));
        stuck.Terminate();
        AssertExit(143, stuck);
        machines.Type(3, "status");
    });

    [Fact]
    public void Conflicting_commands_at_the_same_time_run_in_turn_and_leave_a_short_history() => Play(static machines =>
    {
        var scene = new OperationScene(machines);
        int runningCount = 0;
        VirtualTool[] rivals = [.. Enumerable.Range(0, 6).Select(n => scene.Submit((n % 3) + 1, OperationKind.Rotation, $"{n}", context =>
        {
            Assert.Equal(1, ++runningCount);
            context.Store("half");
            runningCount--;
            return 0;
        }))];
        foreach (VirtualTool rival in rivals) AssertExit(0, rival);
        AssertExit(1, scene.Submit(1, OperationKind.Restore, "/none", static _ => throw new MachineException("No such file.")));
        Assert.Equal(OperationObservation.MaxEnded, VerbDocument.Of(machines, 2, "operations").All("operation").Length);
        machines.Type(3, "status");
    });

    [Fact, Trait("stage", "soak")]
    public void A_standby_and_restored_settings_inherit_no_operation() => Play(static machines =>
    {
        var scene = new OperationScene(machines);
        scene.Store(new Operation("half", OperationKind.Restore) { State = OperationState.Failed });
        machines.Type(1, "backup /var/backups/hexad");
        Form(machines, $"create --standby-of {machines.Type(1, "token")}", first: 4);
        Assert.DoesNotContain("half", machines.Type(4, "operations"));
        machines.Type(1, "cli set a 1");
        machines.Type(1, "cli flushall");
        machines.Type(1, "operations half --dismiss");
        machines.Type(1, "restore --before-flush --with-settings --yes");
        Assert.Contains("restore half: cancelled", machines.Type(2, "operations"));
    });

    private static int WorkUntilCancelled(OperationContext context)
    {
        context.Store("half");
        context.ReportProgress("5 keys");
        Until(() => context.Cancellation.IsCancellationRequested);
        return 1;
    }
}

using System;
using System.Collections.Generic;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Hexad.Machines;

using Xunit;

using static Hexad.Tools.Tests.OperationFaults;
using static Hexad.Tools.Tests.SimulatedMachines;

using Operation = Hexad.Control.Operation;

namespace Hexad.Tools.Tests;

/// <summary>Operations whose workers crash, hang, lose a reply or have another clock.</summary>
[Trait("length", "long"), Trait("stage", "soak")]
public sealed class OperationRunnerTests
{
    private const int HourMs = 3_600_000;

    // The pauses between the workers add up to minutes of simulated time.
    [Fact]
    public void A_worker_that_crashes_at_its_start_is_tried_on_other_machines_and_then_given_up() => Play(static machines =>
    {
        Form(machines, "create");
        List<VirtualTool> workers = [];
        machines.World.HexadStarted += tool =>
        {
            if (tool.Arguments is not ["service", var verb, ..] || !OperationWorker.IsVerb(verb)) return;
            workers.Add(tool);
            tool.Abort();
        };
        VirtualTool rotation = machines.Begin(1, "rotate secrets");
        Ambient.Host!.Wait(() => rotation.ExitCode is not null || workers.Count > RecordedAssignment.MaxClaims, 600_000);
        Assert.Equal(RecordedAssignment.MaxClaims, workers.Count);
        Assert.Contains("has been lost 20 times", AssertExit(1, rotation));
        Assert.Contains(workers, worker => worker.Machine != machines[1]);
    });

    [Fact]
    public void The_only_machine_that_can_run_a_restore_replaces_its_hung_worker() => Play(static machines =>
    {
        var scene = new RestoreScene(machines, isSharded: false, isBucket: false);
        scene.Call("flushall");
        var faults = new OperationFaults(machines);
        (VirtualTool restore, VirtualTool worker) = faults.Hold(1, "restore --before-flush --only-missing", "place OneMachine");
        worker.SetPaused(true);
        faults.Release();
        AssertExit(0, restore);
        worker.SetPaused(false);
        AssertExit(0, worker);
        Assert.Equal(RestoreScene.KeyCount, scene.CountOf("saved"));
    });

    [Fact]
    public void An_ended_record_expires_by_the_time_that_a_runner_has_known_it() => Play(static machines =>
    {
        var scene = new OperationScene(machines);
        scene.Store(new Operation("old", OperationKind.Restore) { State = OperationState.Done, RenewedUnixMs = Ambient.UnixMs - HourMs });
        Assert.False(Polling.Until(() => !IsListed(), 540_000, 30_000));
        Until(() => !IsListed());

        bool IsListed() => machines.Type(2, "operations").Contains("restore old");
    });

    [Theory]
    [InlineData(-HourMs)]
    [InlineData(HourMs)]
    public void Work_with_another_clock_counts_as_running_while_its_heartbeat_changes(int skewMs) => Play(machines =>
    {
        var scene = new OperationScene(machines);
        var running = new Operation("far", OperationKind.Restore) { Place = OperationPlace.Terminal, Command = ["restore", "/dump"] };
        Beat();
        VirtualTool dismissal = machines.Begin(2, "operations far --dismiss");
        VirtualTool repetition = scene.Submit(2, OperationKind.Restore, "/dump", static _ => 0);
        VirtualTool rival = scene.Submit(2, OperationKind.Switch, "east", static _ => 0);
        Assert.False(Polling.Until(() => Beat() && (rival.ExitCode ?? repetition.ExitCode) is not null, 20_000, Operation.HeartbeatMs));
        Assert.Contains("is under way", AssertExit(1, dismissal));
        foreach (string command in (string[])["operations", "cli -p 6380 info facts"])
            Assert.Matches(@"restore far\W+running", machines.Type(3, command));
        Assert.Contains("restore far: running", machines.Type(3, "status", exitCode: 1));
        Assert.Contains("A stop can interrupt it", machines.Type(3, "service check"));
        Assert.Contains("under way already", repetition.Output);
        repetition.Kill();
        Assert.Contains("does not go on by itself", AssertExit(1, rival));
        Assert.Contains("restore far: abandoned", machines.Type(3, "status", exitCode: 1));
        Assert.Contains("restore far: cancelled", machines.Type(3, "operations far --dismiss"));

        bool Beat()
        {
            scene.Store(running with { RenewedUnixMs = Ambient.UnixMs + skewMs });
            return true;
        }
    });

    [Fact]
    public void A_single_heartbeat_from_the_future_can_be_dismissed() => Play(static machines =>
    {
        var scene = new OperationScene(machines);
        var far = new Operation("far", OperationKind.Restore) { Place = OperationPlace.Terminal };
        scene.Store(far with { RenewedUnixMs = Ambient.UnixMs + HourMs });
        Until(() => machines.Type(2, "operations").Contains("abandoned"));
        machines.Type(2, "operations far --dismiss");
        machines.Type(3, "status");
    });

    [Fact]
    public void A_machine_with_a_fast_clock_sees_the_progress_of_an_import() => Play(static machines =>
    {
        Form(machines, "create");
        var source = new OldServers(machines.World, ["10.2.0.1"]);
        source.Call("SET", "a", "1");
        machines.Type(1, $"import {source.Url}");
        machines[3].StepWallClock(60_000_000);
        Until(() => machines.Type(3, "status", exitCode: 1).Contains("following, 1 key"));
    });

    [Fact]
    public void Stuck_work_with_a_heartbeat_is_ended_by_the_advised_commands_and_can_be_resumed() => Play(static machines =>
    {
        var scene = new OperationScene(machines);
        VirtualTool stuck = scene.Submit(1, OperationKind.Restore, "/dump", static context =>
        {
            context.Store("half");
            Until(static () => false);
            return 0;
        });
        Until(() => machines.Type(2, "operations").Contains("half"));
        VirtualTool rival = scene.Submit(2, OperationKind.Switch, "east", static _ => 0);
        VirtualTool cancellation = machines.Begin(3, AdviceOf(rival));
        string force = AdviceOf(cancellation);
        Assert.False(rival.WaitForExit(20_000));
        Assert.Contains("--cancel", machines.Type(3, force.Replace(" --cancel", ""), exitCode: 1));

        Assert.Contains("failed, half", machines.Type(3, force));
        AssertExit(1, stuck);
        AssertExit(0, cancellation);
        Assert.Contains("does not go on by itself", AssertExit(1, rival));
        Assert.Contains("hexad restore /dump", machines.Type(2, "status", exitCode: 1));
        AssertExit(0, scene.Submit(1, OperationKind.Restore, "/dump", static context => context.Operation.Stage == "half" ? 0 : 1));

        static string AdviceOf(VirtualTool tool)
        {
            Until(() => tool.Output.Contains(": hexad operations"));
            return tool.Output.Split(": hexad ")[1].Split('\n')[0];
        }
    });

    [Fact]
    public void The_nodes_list_the_rotation_of_another_region_until_it_ends() => Play(static machines =>
    {
        var scene = new OperationScene(machines);
        Form(machines, $"create --standby-of {machines.Type(1, "token")}", first: 4);
        scene.Store(new Operation("far", OperationKind.Rotation) { State = OperationState.Failed });
        AwaitListed(machines, 5, "rotation far (failed)", failedCount: 1);
        machines.Type(5, "operations far --dismiss");
        AwaitListed(machines, 5, "", failedCount: 0);
    });

    [Fact]
    public void The_nodes_list_an_unfinished_rotation_after_a_theft() => Play(static machines =>
    {
        Form(machines, "create");
        string code = machines.Type(2, "rotate --stolen none", exitCode: 1).Split("--confirm ")[^1].Split()[0];
        VirtualTool theft = machines.Begin(2, $"rotate --stolen none --confirm {code}");
        Assert.True(Ambient.Host!.Wait(() => theft.Output.Contains("1/4"), 60_000));
        theft.Kill();
        AwaitListed(machines, 3, "rotation after a theft (running)", failedCount: 0);
    });

    [Fact]
    public void A_lost_reply_to_the_last_store_causes_no_warning() => Play(static machines =>
    {
        VirtualTool verb = new OperationScene(machines).Submit(1, OperationKind.Restore, "/dump", static _ => 0);
        int lossCount = 0;
        verb.AlterSent = bytes =>
        {
            if (bytes.AsSpan().IndexOf("state Done"u8) < 0) return bytes;
            lossCount++;
            return [.. "CLIENT REPLY SKIP\r\n"u8, .. bytes, .. "CLIENT REPLY SKIP\r\nQUIT\r\n"u8];
        };
        Assert.DoesNotContain("has not confirmed", AssertExit(0, verb));
        Assert.NotEqual(0, lossCount);
        Assert.Contains(": done", machines.Type(2, "operations"));
    });

    private static void AwaitListed(SimulatedMachines machines, int number, string text, int failedCount) => Until(() =>
        machines.Type(number, "cli -p 6380 info facts").Contains($"facts_operations:{text}\r\nfacts_operations_failed:{failedCount}"));
}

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
        Assert.Contains("under way already", repetition.Output);
        repetition.Kill();
        Assert.Contains("does not go on by itself", AssertExit(0, rival));

        bool Beat()
        {
            scene.Store(running with { RenewedUnixMs = Ambient.UnixMs + skewMs });
            return true;
        }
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
}

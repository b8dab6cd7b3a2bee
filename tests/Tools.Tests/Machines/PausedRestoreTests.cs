using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.RestoreScene;
using static Hexad.Tools.Tests.SimulatedMachines;
using Operation = Hexad.Control.Operation;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class PausedRestoreTests
{
    [Fact]
    public void Only_a_failure_halfway_keeps_the_pause_and_a_cancellation_ends_it_in_any_state()
    {
        Operation begun = new Operation("1", OperationKind.Restore).Pausing(PauseStage.All), halfway = begun with { Stage = "keys" };
        Operation failed = Operation.Parse("1", halfway.EndedWith(1).Encode());
        Assert.Equal((PauseStage.All, PauseStage.All), (failed.Pause, failed.Submitted(1).Pause));
        Operation[] resumed =
        [
            begun.EndedWith(1), halfway.EndedWith(0), halfway.Aborted(), halfway.AskedToCancel().Pausing(PauseStage.All),
            failed.AskedToCancel(), failed.Aborted(), failed.Dismissed(1), (begun with { Stage = Operation.LoadingStage }).EndedWith(1),
        ];
        Assert.All(resumed, static it => Assert.Equal(PauseStage.None, Operation.PauseIn(it.Encode())));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true, Traits = ["stage", "soak"])]
    [InlineData(true, true, Traits = ["stage", "soak"])]
    public void An_application_sees_only_the_complete_data(bool isSharded, bool losesMachine) => Play(machines =>
    {
        RestoreScene scene = Flushed(machines, isSharded);
        Assert.Contains("see partial data", machines.Type(1, $"{scene.Restore} --no-pause --dry-run"));
        Assert.Matches(@"1\. Pause applications .* about \d+ seconds", machines.Type(1, $"{scene.Restore} --pause-clients --dry-run"));
        scene.BeginAndHold(scene.Restore);
        if (losesMachine)
        {
            machines[1].PowerFailure();
            Ambient.Sleep(8000);
        }

        VirtualTool application = BeginWaiting(machines);
        scene.Release();
        Assert.Equal($"{KeyCount}", AssertExit(0, application));
        if (!losesMachine) machines.Type(3, "status --wait");
    });

    [Fact, Trait("stage", "soak")]
    public void The_service_ends_the_pause_of_a_terminal_that_is_lost_before_its_first_write() => Play(machines =>
    {
        RestoreScene scene = Flushed(machines);
        VirtualTool verb = scene.BeginAndHold($"{scene.Restore} --in-terminal", stage: null);
        VirtualTool application = BeginWaiting(machines);
        verb.Kill();
        scene.Release();
        Assert.Equal("0", AssertExit(0, application));
        Assert.Contains("applications have been resumed", machines.Type(3, "status", exitCode: 1));
    });

    [Fact]
    public void A_terminal_that_is_lost_halfway_leaves_applications_paused_as_its_plan_has_said() => Play(machines =>
    {
        RestoreScene scene = Flushed(machines);
        VirtualTool verb = scene.BeginAndHold($"{scene.Restore} --in-terminal");
        verb.Kill();
        scene.Release();
        string command = scene.AwaitFailure(3);
        Ambient.Sleep(Operation.SilenceMs);
        VirtualTool application = BeginWaiting(machines);
        machines.Type(1, command);
        Assert.Equal($"{KeyCount}", AssertExit(0, application));
        Assert.Contains("applications stay paused", verb.Output);
    });

    [Fact, Trait("stage", "soak")]
    public void A_restore_that_stops_halfway_is_a_fault_whose_command_resumes_applications() => Play(machines =>
    {
        RestoreScene scene = Flushed(machines);
        VirtualTool verb = scene.BeginAndHold(scene.Restore);
        scene.SetAll("other");
        scene.Release();
        Assert.Contains("Applications stay paused", AssertExit(1, verb));
        scene.AwaitFailure(3);

        VirtualTool application = BeginWaiting(machines);
        Assert.Contains("clients-paused", machines.Type(3, "status --json", exitCode: 1));
        machines.Type(3, Regex.Match(machines.Type(3, "status", exitCode: 1), @"operations \w+ --cancel").Value);
        AssertExit(0, application);
        scene.AwaitFailure(3);
    });

    [Fact, Trait("stage", "soak")]
    public void The_command_that_continues_a_restore_is_not_warned_of_that_restore() => Play(machines =>
    {
        RestoreScene scene = Flushed(machines);
        VirtualTool verb = scene.BeginAndHold(scene.Restore);
        scene.SetAll("other");
        scene.Release();
        AssertExit(1, verb);
        scene.AwaitFailure(3);
        Assert.DoesNotContain("does not go on by itself", machines.Type(1, $"{scene.Restore} --merge --yes"));
        machines.Type(3, "status --wait");
    });

    [Fact, Trait("stage", "soak")]
    public void A_restore_that_fails_before_its_first_write_resumes_applications() => Play(machines =>
    {
        RestoreScene scene = Flushed(machines);
        scene.Call("set later 1");
        VirtualTool verb = scene.BeginAndHold($"{scene.Restore} --merge --pattern key:* --yes", "hexad-conflict:*", skippedCount: 0);
        scene.Call("config set maxmemory 1");
        scene.Release();
        Assert.Contains("Nothing was changed", AssertExit(1, verb));
        scene.AwaitFailure(3);
        Assert.DoesNotContain("clients-paused", machines.Type(3, "status --json", exitCode: 1));
    });

    [Fact, Trait("stage", "soak")]
    public void A_restore_that_is_stopped_says_that_applications_see_partial_data() => Play(machines =>
    {
        RestoreScene scene = Flushed(machines);
        VirtualTool verb = scene.BeginAndHold(scene.Restore);
        machines.Type(3, Regex.Match(machines.Type(3, "status", exitCode: 1), @"operations \w+ --cancel").Value + " --force");
        scene.Release();
        Assert.Contains("no longer paused. They see partial data", AssertExit(1, verb));
    });

    private static RestoreScene Flushed(SimulatedMachines machines, bool isSharded = false)
    {
        var scene = new RestoreScene(machines, isSharded);
        scene.Call("acl setuser shop ~* +@all");
        scene.Call("flushall");
        return scene;
    }

    private static VirtualTool BeginWaiting(SimulatedMachines machines)
    {
        VirtualTool application = machines.Begin(3, "cli -e --user shop --pass shop --no-auth-warning dbsize");
        Assert.False(application.WaitForExit(2000), application.Output);
        return application;
    }
}

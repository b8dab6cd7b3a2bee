using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Hexad.Machines;
using Hexad.Reconciling;
using Xunit;
using static Hexad.Tools.Tests.RestoreScene;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>What an operator learns, and what stays on the disk, when a restore is interrupted.</summary>
[Trait("length", "long"), Trait("stage", "soak")]
public sealed class UnwatchedRestoreTests
{
    [Fact]
    public void A_restore_that_is_too_late_for_its_first_write_is_a_finding() => Play(static machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        scene.SetAll("wrong");
        scene.BeginAndHold($"{scene.Restore} --replace --no-pause", stage: null);
        machines.Reboot(1);
        Ambient.Sleep(Retries.PatienceMs + 10_000);
        machines.Type(1, "service start");
        AssertFindingUntilRepeated(machines, scene);
    });

    [Fact]
    public void A_restore_that_gives_up_waiting_before_its_first_write_is_a_finding() => Play(static machines =>
    {
        var scene = new RestoreScene(machines);
        scene.Call("flushall");
        VirtualTool verb = machines.Begin(1, scene.Restore);
        machines.World.HexadStarted += CutOff;
        OperationFaults.Until(() => verb.ExitCode is not null);
        machines.World.HexadStarted -= CutOff;
        AssertFindingUntilRepeated(machines, scene);

        void CutOff(VirtualTool tool)
        {
            if (tool.Arguments is not ["service", var name, ..] || !OperationWorker.IsVerb(name)) return;
            verb.Kill();
            tool.BeforeSend = static (_, request) =>
            {
                if (!Encoding.Latin1.GetString(request).Contains("\nFENCE\r")) return;
                Ambient.Sleep(Retries.PatienceMs / 3);
                throw new ConnectionException(ConnectionFault.TimedOut, "no reply");
            };
        }
    });

    [Theory]
    [InlineData(" --no-pause", true)]
    [InlineData("", false)]
    public void A_second_attempt_warns_of_jobs_unless_applications_are_paused(string option, bool warns) => Play(machines =>
    {
        var scene = new RestoreScene(machines);
        scene.Call("flushall");
        VirtualTool verb = scene.BeginAndHold(scene.Restore + option);
        scene.Worker.Kill();
        Assert.Equal(warns, AssertExit(0, verb).Contains("jobs can run twice"));
    });

    [Fact]
    public void The_service_deletes_the_files_of_a_worker_that_was_lost_with_its_machine() => Play(static machines =>
    {
        const string Left = $"{Root}/tmp/hexad-restore-lost";
        machines.Form();
        machines.Type(1, "service stop");
        RunOn(machines, 1, static () => Files.WriteAllText($"{Files.CreateFolder(Left)}/dump.rdb", "keys"));
        machines.Type(1, "service start");
        RunOn(machines, 1, static () => OperationFaults.Until(static () => !Files.FolderExists(Left)));
    });

    private static void AssertFindingUntilRepeated(SimulatedMachines machines, RestoreScene scene)
    {
        Assert.True(Polling.Until(() => machines.Type(2, "operations") is var list
            && !list.Contains("running") && !list.Contains("abandoned"), 600_000, 10_000));
        Assert.Contains("failed", machines.Type(2, "operations"));
        machines.Type(1, scene.AwaitFailure(2));
        Assert.Equal(KeyCount, scene.CountOf("saved"));
        Assert.Empty(scene.FindingsOn(2));
    }
}

using System;
using System.Text;

using Hexad.Life;

using Xunit;

using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

[Trait("length", "long"), Trait("stage", "soak")]
public sealed class SetupDuringRotationTests
{
    private const string Rotate = "rotate secrets", Advice = "with a new token";

    // The service key is new by then, and the nodes' password is not.
    private const int RoundsOfServiceKey = 3;

    // The standby of several shards has no cluster before its third machine.
    private const string Sharded = "create --sharded --replicas 1 --nodes 1";

    [Fact]
    public void A_standby_catches_up_with_the_rounds_that_it_has_missed() => Play(static machines =>
    {
        OperationFaults.Form(machines, Sharded);
        PausedWorker paused = RotationOperationTests.BeginUntil(machines, Rotate, RoundsOfServiceKey);
        machines.Type(4, $"create --standby-of {machines.Type(2, "token")}");
        paused.Resume();
        AssertExit(0, paused.Terminal);
        Assert.NotEqual(machines.FileOn(1, "secrets/node-password"), machines.FileOn(4, "secrets/node-password"));

        machines.Type(5, $"join {machines.Type(4, "token")}");
        machines.Type(6, $"join {machines.Type(4, "token")}");
        machines.Type(4, "status --wait 120");
        Assert.Equal(machines.Type(1, "cli -e acl list"), machines.Type(4, "cli -e acl list"));
        machines.Type(1, "status --wait 60");
    });

    [Fact]
    public void A_standby_that_has_formed_on_its_first_machine_takes_part_in_the_rotation() => Play(static machines =>
    {
        OperationFaults.Form(machines, "create");
        machines.Type(4, $"create --standby-of {machines.Type(1, "token")}");
        machines.Type(1, Rotate);
        foreach (int number in (int[])[5, 6]) machines.Type(number, $"join {machines.Type(4, "token")}");
        foreach (int number in (int[])[4, 1]) machines.Type(number, "status --wait 120");
        Assert.Equal(machines.FileOn(1, "secrets/node-password"), machines.FileOn(6, "secrets/node-password"));
    });

    [Fact]
    public void A_standby_from_before_the_rotation_is_told_to_begin_again() => Play(static machines =>
    {
        OperationFaults.Form(machines, Sharded);
        machines.Type(4, $"create --standby-of {machines.Type(1, "token")}");
        machines.Type(1, Rotate);
        machines.Type(5, $"join {machines.Type(4, "token")}");
        Assert.Contains(Advice, machines.Type(6, $"join {machines.Type(4, "token")}", exitCode: 1));
        foreach (int number in (int[])[4, 5, 6]) MoveAway(machines, number);
        OperationFaults.Form(machines, $"create --standby-of {machines.Type(1, "token")}", first: 4);
        machines.Type(1, "status --wait 60");
    });

    [Theory]
    [InlineData(0)]
    [InlineData(RoundsOfServiceKey)]
    public void A_join_that_the_rotation_overtakes_is_told_to_begin_again(int rounds) => Play(machines =>
    {
        OperationFaults.Form(machines, "create");
        PausedWorker paused = RotationOperationTests.BeginUntil(machines, Rotate, rounds);
        bool isHeld = false;
        machines.World.HexadStarted += tool => tool.BeforeSend = (_, request) =>
        {
            if (isHeld || !Encoding.Latin1.GetString(request).Contains("\nANNOUNCE\r", StringComparison.Ordinal)) return;
            isHeld = true;
            tool.Wait(() => paused.Terminal.HasEnded, -1);
        };
        VirtualTool join = machines.Begin(4, $"join {machines.Type(2, "token")}");
        OperationFaults.Until(() => isHeld);
        paused.Resume();
        Assert.Contains(Advice, AssertExit(1, join));
        MoveAway(machines, 4);
        machines.Join(4);
        machines.Type(1, "status --wait 60");
    });

    [Fact]
    public void Two_rotations_that_begin_together_both_succeed() => Play(static machines =>
    {
        OperationFaults.Form(machines, "create");
        VirtualTool[] both = [machines.Begin(2, Rotate), machines.Begin(3, "rotate password")];
        Assert.All(both, static terminal => AssertExit(0, terminal));
        machines.Type(1, "status --wait 60");
    });

    private static void MoveAway(SimulatedMachines machines, int number)
    {
        machines.Type(number, "service stop --yes");
        machines[number].Disk.RenameFolder(Root, "/former");
    }
}

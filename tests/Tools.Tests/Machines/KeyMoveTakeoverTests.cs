using System;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The manager ends a move of keys to a key group.</summary>
[Trait("length", "long")]
public sealed class KeyMoveTakeoverTests
{
    private const string Move = "cli --cluster key-groups 10.1.0.2:6380 add all=key: --cluster-move-keys --cluster-yes";

    [Fact]
    public void A_move_is_finished_while_its_terminal_hangs() => Play(static machines =>
    {
        (KnownKeys keys, VirtualTool move) = Begin(machines);
        Ambient.Host!.Wait(() => move.Output.Contains(">>> Delete", StringComparison.Ordinal), -1);
        move.SetPaused(true);
        keys.RequireAll(KnownKeys.PortOf(machines[1]));
        keys.Write(KnownKeys.PortOf(machines[1]), 40);
        move.SetPaused(false);
        Assert.Contains("all=key: -> slot", AssertExit(0, move));
        keys.RequireAll(KnownKeys.PortOf(machines[1]));
    });

    // The first machine has the manager, and the second the terminal.
    [Theory]
    [InlineData(3, "Closed")]
    [InlineData(2, "Clean")]
    [InlineData(1, "Switched")]
    public void A_move_ends_without_a_machine_that_is_lost_while_the_groups_change(int lost, string stage) => Play(machines =>
    {
        (KnownKeys keys, VirtualTool move) = Begin(machines);
        bool HasStage(int node) => Encoding.ASCII.GetString(machines[lost].Disk.Peek($"{Root}/node-{node}/nodes.conf")!)
            .Contains($"|{stage}|", StringComparison.Ordinal);
        while (move.ExitCode is null && Enumerable.Range(1, 3).Count(HasStage) < (stage == "Clean" ? 3 : 1)) Ambient.Sleep(1);
        Assert.Null(move.ExitCode);
        machines[lost].PowerFailure();
        Endpoint survivor = KnownKeys.PortOf(machines[1 + (lost % 3)]);
        keys.RequireAll(survivor);
        keys.Write(survivor, 40);

        machines[lost].SwitchOn();
        machines.Type(lost, "service start");
        machines.Type(lost, "status --wait");
        keys.RequireAll(KnownKeys.PortOf(machines[lost]));
        machines.Type(lost, Move);
        keys.RequireAll(survivor);
    });

    private static (KnownKeys, VirtualTool) Begin(SimulatedMachines machines)
    {
        machines.Form();
        ITestOutputHelper output = TestContext.Current.TestOutputHelper!;
        machines.World.Journal = (machine, text) => output.WriteLine($"{machine.Address}: {text.TrimEnd()}");
        var keys = new KnownKeys(machines[1]);
        keys.Write(KnownKeys.PortOf(machines[1]), 100);
        return (keys, machines.Begin(2, Move));
    }
}

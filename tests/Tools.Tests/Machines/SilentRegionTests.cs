using Hexad.Client;
using Hexad.ClusterTool;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary><c>promote</c> beside a region that does not answer, and that it cannot seal.</summary>
[Trait("length", "long")]
public sealed class SilentRegionTests
{
    private const int East = 1, West = 4, North = 7;

    [Theory]
    [InlineData("promote", "--beside west")]
    [InlineData("cli --cluster promote 10.1.0.1:6379", "--cluster-no-fence", Traits = ["stage", "soak"])]
    public void A_source_is_not_reopened_beside_its_silent_successor(string command, string option) => Play(machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        PausedWorker.Begin(machines, West, "switch west --yes", "AFTER");
        Lose(machines, West);
        OpensOnlyWith(machines, East, command, option);
    });

    [Fact]
    public void A_standby_is_not_promoted_beside_a_silent_third_region() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        machines.Type(North, $"create --standby-of {machines.Type(East, "token")}");
        foreach (int number in (int[])[North + 1, North + 2]) machines.Type(number, $"join {machines.Type(North, "token")}");
        machines.Type(North, "regions --name north");
        Ambient.Sleep(14_000);
        Lose(machines, East);
        machines.Type(North, "promote --yes");
        Lose(machines, North);
        OpensOnlyWith(machines, West, "promote --no-catch-up", "--beside north");
        machines.Type(West, "promote --yes");
    });

    private static void Lose(SimulatedMachines machines, int first)
    {
        for (int number = first; number < first + 3; number++) machines.Reboot(number);
    }

    private static void OpensOnlyWith(SimulatedMachines machines, int number, string command, string option)
    {
        new LossTrial(machines, number, command, LossCode.TwoSidesWrite, option)
        {
            IsUnchanged = () => Assert.Contains("writable\n0", machines.Type(number, "cli cluster standby status")),
        }.RefuseAndFollow();
        machines.Type(number, "cli -e set key 1");
    }
}

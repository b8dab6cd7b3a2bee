using System.IO;
using Hexad.Client;
using Hexad.Life;
using Hexad.Machines;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The question of <c>hexad scale --shards</c> can be open for long.</summary>
[Trait("length", "long")]
public sealed class DivisionConsentTests
{
    [Fact]
    public void A_consent_counts_only_while_its_plan_is_current() => Play(static machines =>
    {
        machines.Type(1, "create");
        for (int number = 2; number <= 5; number++) machines.Join(number);
        machines.Type(1, "status --wait");
        VerbDocument.Of(machines, 1, "scale --shards 2 --replicas 1", "not-confirmed", answer: "no\n");
        string[] changes = ["cli --cluster key-groups 10.1.0.1:6380 add mail=mail:", "cli -e eval redis.call('keys','*') 0"];
        foreach (string change in changes) Assert.Contains("while the question was open", AssertExit(1, DivideAfter(machines, change)));

        machines.Type(1, "cli -e cluster single-shard forget");
        VirtualTool scale = DivideAfter(machines, "cli -e set mail:1 text");
        Assert.True(Ambient.Host!.Wait(() => scale.HasEnded || scale.Output.Contains(">>>"), 60_000));
        Assert.Matches("division .*mail", machines.Type(1, "cli -e cluster facts get manager:goal"));
        Assert.Equal(2, (int)VerbDocument.Of(machines, 1, "status", "findings").One("division")["shards"]!);
    });

    private static VirtualTool DivideAfter(SimulatedMachines machines, string meanwhile)
    {
        return new VirtualTool(machines.World, Run) { Machine = machines[1] };

        int Run(Stream output)
        {
            using var input = new ManagedClusterTests.LateConsent(() => machines.Type(2, meanwhile));
            var terminal = new ToolConsole(input, output, output) { InputIsTerminal = true, OutputIsTerminal = true };
            return new MachinePrograms(static _ => new VirtualNodeLauncher()).Run("scale", ["--shards", "2", "--replicas", "1"], terminal);
        }
    }
}

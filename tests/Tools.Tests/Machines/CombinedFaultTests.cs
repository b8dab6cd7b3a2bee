using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>A start, a stop or a change of address meets a second event.</summary>
[Trait("length", "long")]
public sealed class CombinedFaultTests
{
    [Fact]
    public void An_unreadable_file_of_one_node_keeps_only_that_one_down() => Play(static machines =>
    {
        machines.Form();
        foreach (string name in (string[])["node.conf", "release.conf", "options.accepted"])
        {
            machines.Type(2, "service stop");
            ((VirtualTool)Ambient.Host!).Machine = machines[2];
            // The lock makes each read fail.
            using (Files.Open($"{Root}/node-1/{name}", FileMode.Open, FileAccess.Read, FileShare.None))
            {
                machines.Begin(2, "service run");
                Assert.EndsWith("PONG", machines.Type(2, "cli --wait 30 -p 6381 ping"));
                Assert.Contains($"node-1/{name}", machines.Type(2, "status", exitCode: 1));
            }

            machines.Type(1, "status --wait 60");
        }
    });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_machine_with_damaged_records_leaves_nothing_at_its_former_address(int damagedCount) => Play(machines =>
    {
        machines.FormWithThreeKeys();
        Ambient.Sleep(4000);
        string? id = machines.FileOn(2, "identity");
        machines.RebootAt((2, "10.9.0.2"));
        for (int node = 1; node <= damagedCount; node++) machines[2].Disk.Place($"{Root}/node-{node}/nodes.conf", "damaged\n"u8);
        machines.Type(2, "address 10.9.0.2");
        machines.AssertOkWithThreeKeys(1);
        Assert.DoesNotContain("10.1.0.2", machines.Type(1, "status") + machines.Type(1, "cli -p 6380 cluster nodes"));
        Assert.Equal(id, machines.FileOn(2, "identity"));
        Assert.Equal(["10.1.0.1", "10.1.0.3", "10.9.0.2"], machines.RosterOn(1).Machines.Select(static it => it.Address).Order());
    });

    [Fact]
    public void Of_two_stops_at_once_at_least_one_is_refused() => Play(static machines =>
    {
        machines.Form();
        foreach (string verb in (string[])["restart", "stop"])
        {
            machines.Type(1, "status --wait 60");
            Assert.StartsWith("OK", machines.Type(1, "service check"));
            VirtualTool[] stops = [machines.Begin(2, $"service {verb}"), machines.Begin(3, $"service {verb}")];
            Assert.All(stops, static stop => Assert.True(stop.WaitForExit(120_000)));
            Assert.Contains(stops, static stop => stop.ExitCode == 1 && stop.Output.Contains("is stopping"));
        }
    });
}

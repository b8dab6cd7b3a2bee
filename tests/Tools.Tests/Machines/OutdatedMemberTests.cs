using System.Text;
using Hexad.Core;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The verbs of this release, while the nodes of the third machine report an older one than may run beside it.</summary>
[Trait("length", "long")]
public sealed class OutdatedMemberTests
{
    private const string BothWays =
        $"(?s)0.7.0 on 10.1.0.3:6380.*Either upgrade the whole cluster to {Versions.OldestPeer} first.*Or stop all machines";

    [Fact]
    public void The_check_a_restart_and_status_fail_and_name_both_ways_on() => Play(static machines =>
    {
        TheftTests.FormSingleShard(machines);
        Assert.Matches(BothWays, Type(1, "service check", exitCode: 1));
        Assert.Contains("outdated-member", Type(1, "service check --json", exitCode: 1));
        Assert.Matches($"{BothWays}.*Nothing was stopped", Type(1, "service restart --yes", exitCode: 1));
        Assert.Matches(BothWays, Type(1, "status", exitCode: 1));

        // The restart of the last such machine ends the trouble.
        Assert.StartsWith("OK", Type(3, "service check", exitCode: 0));

        Type(1, "service stop --yes", exitCode: 0);
        Assert.Matches(BothWays, Type(1, "service check", exitCode: 1));
        machines.Type(3, "service stop --yes");
        Assert.StartsWith("OK", Type(1, "service check", exitCode: 0));

        string Type(int number, string command, int exitCode)
        {
            VirtualTool tool = machines.Begin(number, command);
            tool.AlterReceived = static (from, bytes) => from.Host != "10.1.0.3" ? bytes : Encoding.Latin1.GetBytes(
                Encoding.Latin1.GetString(bytes).Replace($"hexad_version:{Versions.Hexad}", "hexad_version:0.7.0"));
            return AssertExit(exitCode, tool);
        }
    });
}

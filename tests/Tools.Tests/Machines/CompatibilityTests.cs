using System;
using Hexad.Client;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;
using static Hexad.Tools.Tests.TheftTests;

namespace Hexad.Tools.Tests;

/// <summary>The settings for programs of release 0.5.0, with the source 1 to 3 and the standby 4 to 6.</summary>
[Trait("length", "long")]
public sealed class CompatibilityTests
{
    [Fact]
    public void The_tools_know_a_standby_that_reports_a_primary() => Play(static machines =>
    {
        FormRegions(machines);
        foreach (int number in (int[])[1, 4]) machines.Type(number, "cli -e config set standby-reports-primary yes");
        Assert.Contains("role:master", machines.Type(5, "cli info replication"));
        Assert.Contains("standby", machines.Type(5, "status --wait 60"), StringComparison.OrdinalIgnoreCase);
        Assert.Contains("takes no writes", machines.Type(5, "connect rq"));
        string password = machines.FileOn(1, "secrets/password")!.Trim();
        machines.Type(4, "clients --plain on");
        Assert.Contains("is a standby", machines.Type(1, $"export redis://:{password}@10.1.0.4:6378", exitCode: 1));

        machines.Type(1, "cli --cluster switch 10.1.0.2:6379 10.1.0.4:6379 --cluster-yes");
        Assert.Equal("1", machines.Type(4, "cli incr count"));
        foreach (int number in (int[])[1, 4]) machines.Type(number, "status --wait 60");
        Assert.Equal("1", machines.Type(1, "cli --wait 60 --wait-for 1 get count"));
    });

    [Fact]
    public void A_restore_stops_the_standby_without_a_question_only_with_the_variable() => Play(static machines =>
    {
        const string Restore = "cli --cluster restore 10.1.0.1:6380 /dumps --cluster-replace";
        FormRegions(machines);
        machines.Type(1, "cli set key old");
        machines.Type(1, "cli --cluster backup 10.1.0.1:6380 /dumps");
        machines.Type(1, "cli set key new");
        Assert.Contains("The standby will stop", machines.Type(1, Restore, exitCode: 1));
        Ambient.SetVariable(Compatibility.Variable, "restore-stops-standby");
        Assert.Contains("The standby stops", machines.Type(1, Restore));
        Assert.Equal("old", machines.Type(1, "cli get key"));
    });

    internal static void FormRegions(SimulatedMachines machines)
    {
        FormSingleShard(machines);
        machines.Type(4, $"init --standby-of {machines.Type(1, "token")}");
        foreach (int number in (int[])[5, 6]) machines.Type(number, $"join {machines.Type(4, "token")}");
        machines.Type(4, "status --wait 60");
    }
}

using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>What <c>hexad backup</c> says when it does something unexpected, or cannot go on.</summary>
[Trait("length", "long")]
public sealed class BackupMessageTests
{
    private const string Url = "s3://backups/shop";

    [Fact]
    public void A_mistyped_flag_or_address_is_refused_with_what_was_meant() => Play(static machines =>
    {
        // The package's directory would refuse a working directory that is temporary.
        Assert.Contains("Did you mean s3://x?", machines.Type(1, "create --dir /own --backup s3:/x", exitCode: 1));
        machines.Type(1, "create --dir /own");
        foreach (int number in (int[])[2, 3]) machines.Type(number, $"join {machines.Type(1, "token --dir /own")}");
        foreach ((string typed, string meant) in new[] { ("list", "--list"), ("check", "--check"), ("now", "--now"), ("s3:/x", "s3://x") })
            Assert.Matches($"Did you mean '[^']*backup {meant} ", machines.Type(1, $"backup {typed} --dir /own", exitCode: 1));
        Assert.Contains("Backup:   none", machines.Type(1, "status --wait --dir /own"));
        Assert.Contains("is backed up to /", machines.Type(1, "backup ./list --dir /own"));
        Assert.StartsWith("hexad backup: All machines need the credentials", machines.Type(1, $"backup {Url} --dir /own", exitCode: 1));
    });

    [Fact]
    public void Without_arguments_it_names_the_present_backup() => Play(static machines =>
    {
        BackUp(machines);
        Assert.Contains($"{Url}, and keeps 7 days", machines.Type(2, "backup", exitCode: 1));
    });

    [Fact, Trait("stage", "soak")]
    public void On_another_machine_it_names_the_move_and_no_unchanged_key() => Play(static machines =>
    {
        BackUp(machines);
        BackupDefaultsTests.SaveKey(machines, 1);
        string output = machines.Type(2, $"backup {Url}");
        Assert.Contains("in place of 10.1.0.1", output);
        Assert.DoesNotContain("to a safe place", output);
    });

    [Fact]
    public void A_failure_with_the_stored_login_says_how_to_give_another() => Play(static machines =>
    {
        BackUp(machines);
        machines.World.Buckets.Create("foreign", "owner");
        Assert.DoesNotContain("stored credentials", machines.Type(1, "backup s3://foreign/shop --replace", exitCode: 1));
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", null);
        Assert.Matches("stored credentials.*AWS_ACCESS_KEY_ID", machines.Type(1, "backup s3://foreign/shop --replace", exitCode: 1));
    });

    [Fact, Trait("stage", "soak")]
    public void A_snapshot_that_waits_says_why() => Play(static machines =>
    {
        BackUp(machines);
        machines[1].PowerFailure();
        Ambient.Sleep(20_000);
        VirtualTool now = machines.Begin(2, "backup --now");
        Assert.False(now.WaitForExit(15_000));
        Assert.Matches("(?s)has nothing after .*another machine takes", now.Output);
    });

    private static void BackUp(SimulatedMachines machines)
    {
        machines.World.Buckets.Create("backups", "operator");
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", "operator");
        Ambient.SetVariable("AWS_SECRET_ACCESS_KEY", "secret");
        machines.Form();
        Assert.Contains("to a safe place", machines.Type(1, $"backup {Url}"));
    }
}

using System;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;
using static Hexad.Tools.Tests.TheftTests;

namespace Hexad.Tools.Tests;

/// <summary>The settings for programs of earlier releases. Two regions have the source 1 to 3 and the standby 4 to 6.</summary>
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

    [Fact]
    public void A_shorter_age_applies_at_once_only_with_the_variable() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Type(1, "backup /backups");
        Assert.Contains("is deleted in a day", machines.Type(1, "backup /backups --max-age 2d"));

        Ambient.SetVariable(Compatibility.Variable, "prune-now");
        Assert.Contains("keeps 7 days of history until", machines.Type(1, "backup /backups"));
        Assert.Contains("is deleted now", machines.Type(1, "backup /backups --max-age 1d"));
        Assert.Contains("it stays for 1 day", machines.Type(1, "backup --now"));
        Assert.DoesNotContain("backup-shortens", machines.Type(1, "status --json"));
    });

    [Fact]
    public void With_the_variable_an_emptied_directory_gets_a_new_backup_but_no_other_is_overwritten() => Play(static machines =>
    {
        const string Folder = "/backups", Index = $"{Folder}/history.txt";
        Ambient.SetVariable(Compatibility.Variable, "backup-restarts-empty");
        FormSingleShard(machines);
        machines.Type(1, $"backup {Folder}");
        machines.Type(1, "cli set key value");
        Disk disk = machines[1].Disk;

        disk.RenameFolder(Folder, "/first");
        AssertBeginsAnew();
        disk.DeleteFolder(Folder);
        disk.MakeFolder(Folder);
        AssertBeginsAnew();

        disk.RenameFolder(Folder, "/third");
        disk.RenameFolder("/first", Folder);
        byte[]? index = disk.Peek(Index);
        Assert.True(Polling.Until(() => Status().Contains("in place of"), 60_000, 1000));
        Assert.Equal(index, disk.Peek(Index));

        string Status()
        {
            VirtualTool status = machines.Begin(2, "status");
            Assert.True(status.WaitForExit(60_000));
            return status.Output;
        }

        void AssertBeginsAnew()
        {
            Assert.True(Polling.Until(() => disk.Peek(Index) is not null, 30_000), "The directory stays empty.");
            machines.Type(2, "status --wait 60");
            Assert.Contains($"[OK] {machines.Type(1, "cli dbsize")} keys", machines.Type(1, "backup --check"));
        }
    });

    [Fact]
    public void With_the_variable_a_restarted_container_prints_a_token_and_the_password() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Type(1, "service stop");
        Ambient.SetVariable(Compatibility.Variable, "init-prints-secrets");
        VirtualTool container = machines.Begin(1, "init --single-shard --foreground");

        Assert.True(Polling.Until(() => container.Output.Contains("hexad join hexad:"), 30_000), container.Output);
        Assert.Contains(machines.FileOn(1, "secrets/password")!.Trim(), container.Output);
        machines.Type(1, "status --wait 60");
        machines.Type(4, $"join {container.Output.Split("hexad join ")[1].Split('\n')[0]}");
    });

    internal static void FormRegions(SimulatedMachines machines)
    {
        FormSingleShard(machines);
        machines.Type(4, $"init --standby-of {machines.Type(1, "token")}");
        foreach (int number in (int[])[5, 6]) machines.Type(number, $"join {machines.Type(4, "token")}");
        machines.Type(4, "status --wait 60");
    }
}

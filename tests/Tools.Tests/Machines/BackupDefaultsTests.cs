using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>No backup ends unless the operator says so, and none counts while its key would be lost with the machines.</summary>
[Trait("length", "long")]
public sealed class BackupDefaultsTests
{
    private const string Url = "s3://backups/shop", Copy = "/saved.key", Stored = $"{Root}/secrets/backup.key";
    private const string Unsaved = "No copy of the backup's key", Ended = "has had a backup, and has none now";

    /// <summary>Does what <c>hexad backup</c> asks for after it has made a key.</summary>
    internal static void SaveKey(SimulatedMachines machines, int number)
    {
        machines[number].Disk.Place(Copy, machines[number].Disk.Peek(Stored));
        machines.Type(number, $"backup --check --key-file {Copy}");
    }

    [Theory]
    [InlineData("/other", true)]
    [InlineData($"{Url}-2", false)]
    [Tries(LossCode.BackupEnds)]
    public void A_running_backup_gets_another_target_only_with_its_option(string target, bool isTyped) => Play(machines =>
    {
        BackUp(machines);
        var trial = new LossTrial(machines, 1, $"backup {target}", LossCode.BackupEnds, "--replace")
        {
            IsUnchanged = () => Assert.Contains($"Backup:   {Url}, ", machines.Type(1, "status --wait")),
        };
        Assert.Contains($"backed up to {target}", isTyped ? trial.RefuseAndAnswer() : trial.RefuseAndFollow());
        Assert.Contains("The backup is off", machines.Type(1, "backup off"));
    });

    [Fact]
    public void Status_fails_until_a_copy_outside_the_machine_has_each_key() => Play(static machines =>
    {
        string check = Regex.Match(BackUp(machines), "hexad (backup --check.*)").Groups[1].Value;
        Assert.Contains(Unsaved, machines.Type(1, "status", exitCode: 1));
        Assert.Contains(Unsaved, machines.Type(1, "status --strict --wait 1", exitCode: 1));
        Assert.Contains("does not count", machines.Type(1, check.Replace("FILE", Stored)));
        machines[1].Disk.Make("/link.key").LinkTarget = Stored;
        Assert.Contains("does not count", machines.Type(1, check.Replace("FILE", "/link.key")));
        machines.Type(1, "backup --check");
        machines[1].Disk.Place("/new.key", Encoding.ASCII.GetBytes(new string('a', 64)));
        machines.Type(1, check.Replace("FILE", "/new.key"), exitCode: 1);
        // The snapshot still needs the first key.
        machines.Type(1, $"backup {Url} --key-file /new.key");
        Assert.Contains(Unsaved, machines.Type(1, "status", exitCode: 1));

        machines[1].Disk.Place(Copy, machines[1].Disk.Peek(Stored));
        machines.Type(1, check.Replace("FILE", Copy));
        Assert.DoesNotContain(Unsaved, machines.Type(1, "status --strict"));
        Assert.DoesNotContain("to a safe place", machines.Type(1, $"backup {Url}"));
    });

    [Fact]
    public void A_given_key_counts_at_once() => Play(static machines =>
    {
        machines.Type(1, "create");
        machines[1].Disk.Place(Copy, Encoding.ASCII.GetBytes(new string('a', 64)));
        Assert.DoesNotContain("to a safe place", machines.Type(1, $"backup {MeantRestoreTests.NewBucket(machines)} --key-file {Copy}"));
        machines.Type(1, "status --strict --wait 30");
    });

    [Fact]
    public void A_key_without_a_copy_holds_up_no_rolling_restart() => Play(static machines =>
    {
        TheftTests.FormSingleShard(machines);
        machines.Type(1, $"backup {MeantRestoreTests.NewBucket(machines)}");
        foreach (int number in (int[])[1, 2, 3])
        {
            foreach (string step in (string[])["check", "restart", "wait"]) machines.Type(number, $"service {step}");
            Assert.Contains($"Note: {Unsaved}", machines.Type(number, "status --wait 60"));
            Assert.Equal(200, Deployment.Probe($"10.1.0.{number}", "synced"));
        }

        Assert.Contains(Unsaved, machines.Type(3, "status", exitCode: 1));
        SaveKey(machines, 2);
        machines.Type(3, "status --strict --wait 30");
    });

    [Theory]
    [InlineData(0, $"{Url}, written by")]
    [InlineData(1, "none")]
    public void A_cluster_from_a_backup_is_not_ok_until_it_has_one_or_is_told_to_do_without(int advice, string backup) => Play(machines =>
    {
        BackUp(machines, " --max-age 30d");
        machines[2].Disk.Place(Copy, machines[1].Disk.Peek(Stored));
        machines.Type(2, $"create --from-backup {Url} --key-file {Copy}");
        foreach (int number in (int[])[3, 4]) machines.Type(number, $"join {machines.Type(2, "token")}");
        Assert.Contains($"Note: The data {Ended}", machines.Type(3, "status --wait 90"));

        PrintedFinding finding = Assert.Single(PrintedFinding.AllIn(machines.Type(3, "status --json", exitCode: 1)),
            static found => found.Severity > Severity.Note);
        // The retention is that of the former cluster also without its option.
        machines.Type(3, finding.Commands[advice].Text["hexad ".Length..].Replace(" --max-age 30d", ""));
        machines.Type(4, "status --wait 30");
        Assert.Contains($"Backup:   {backup}", machines.Type(4, "status"));
        if (advice == 0) Assert.Contains("keeps 30 days", machines.Type(4, "backup", exitCode: 1));
    });

    [Fact]
    [Tries(LossCode.BackupEnds)]
    public void A_switch_to_a_region_without_a_backup_needs_its_option_and_then_a_decision() => Play(static machines =>
    {
        FormRegions(machines);
        new LossTrial(machines, 4, "switch", LossCode.BackupEnds, "--no-backup")
        {
            IsUnchanged = () => machines.Type(1, "cli -e incr count"),
        }.RefuseAndFollow();
        machines.Type(4, "cli -e incr count");
        Assert.Contains($"Note: The data {Ended}", machines.Type(4, "status --wait 60"));
        Assert.Contains(Ended, machines.Type(4, "status", exitCode: 1));
        machines.Type(4, "backup off");
        machines.Type(4, "status");
    });

    [Fact]
    public void A_standby_that_follows_the_advice_of_a_refused_switch_continues_the_backup() => Play(static machines =>
    {
        FormRegions(machines);
        string advice = Regex.Match(machines.Type(4, "switch --yes", exitCode: 1), @"on 10\.1\.0\.\d: hexad (.*)").Groups[1].Value;
        string proof = Regex.Match(machines.Type(4, advice), "your copy: hexad (.*)").Groups[1].Value;
        machines[4].Disk.Place(Copy, machines[4].Disk.Peek(Stored));
        machines.Type(4, proof.Replace("FILE", Copy));
        machines.Type(4, "switch --yes");
        Assert.Contains($"Backup:   {Url}, written by 10.1.0.4", machines.Type(4, "status --strict --wait 90"));
    });

    private static string BackUp(SimulatedMachines machines, string options = "")
    {
        machines.Type(1, "create");
        machines.Type(1, "cli -e set key 1");
        return machines.Type(1, $"backup {MeantRestoreTests.NewBucket(machines)}{options}");
    }

    private static void FormRegions(SimulatedMachines machines)
    {
        TheftTests.FormSingleShard(machines);
        machines.Type(1, $"backup {MeantRestoreTests.NewBucket(machines)}");
        machines.Type(4, $"create --standby-of {machines.Type(1, "token")}");
        foreach (int number in Enumerable.Range(5, 2)) machines.Type(number, $"join {machines.Type(4, "token")}");
        machines.Type(4, "status --wait 60");
        // The standby copies the profile of its source every few seconds.
        Ambient.Sleep(15_000);
    }
}

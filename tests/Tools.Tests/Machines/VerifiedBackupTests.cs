using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The cluster's own backup, which machine 1 writes, has a damaged snapshot.</summary>
[Trait("length", "long")]
public sealed class VerifiedBackupTests
{
    private const string Url = "s3://backups/shop", Folder = "/backups", Failed = "backup-check-failed";

    [Theory]
    [InlineData(Url, "backup --check")]
    [InlineData(Folder, "backup --check --all", Traits = ["stage", "soak"])]
    public void A_failed_check_is_a_finding_until_a_new_snapshot_has_passed(string target, string check) => Play(machines =>
    {
        Form(machines, target);
        DamageNewest(machines, target);
        machines.Type(1, check, exitCode: 1);
        Assert.Contains("reason", machines.Type(3, "cli cluster facts get manager-failed-check"));
        machines.Type(3, "status --wait 30");
        Assert.Equal(2, Dumps(machines, target).Length);
        Assert.Contains("[OK] 3 keys", machines.Type(2, "backup --check"));
        Assert.Matches("(?s)some have failed a check.*may not be restorable", machines.Type(1, "backup --list"));

        DamageNewest(machines, target);
        machines.Type(2, "backup --check", exitCode: 1);
        Assert.Matches(@"(?s)failed its last check.*\[OK\] 3 keys", machines.Type(1, $"backup {target}"));
        machines.Type(3, "status");
    });

    [Fact]
    public void A_failed_check_of_a_directory_outlasts_a_change_of_address() => Play(static machines =>
    {
        machines.Type(1, "create");
        machines.Type(1, $"backup {Folder}");
        DamageNewest(machines, Folder);
        machines.Type(1, "backup --check", exitCode: 1);
        machines.ReturnAtNewAddress(1);
        Assert.True(Polling.Until(() => Dumps(machines, Folder).Length == 2, 60_000), "the service takes no new snapshot");
        Assert.Contains("some have failed a check", machines.Type(1, "backup --list"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_snapshot_that_a_lifecycle_rule_has_deleted_is_replaced() => Play(static machines =>
    {
        Form(machines, Url);
        VirtualBucket bucket = machines.World.Buckets["backups"];
        foreach (string name in bucket.Objects.Keys.Where(static it => it.Contains("/snapshot-")).ToArray()) bucket.Objects.Remove(name);
        machines.Type(1, "backup --check", exitCode: 1);
        machines.Type(2, "status --strict --wait 30");
        Assert.Contains("[OK] 3 keys", machines.Type(1, "backup --check"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_failure_that_a_snapshot_does_not_mend_stays_and_a_wrong_key_is_none() => Play(static machines =>
    {
        Form(machines, Url);
        machines[2].Disk.Place("/wrong.key", Encoding.ASCII.GetBytes(new string('1', 64)));
        foreach (string file in (string[])["/wrong.key", "/missing.key", "/wrong.key --all"])
            machines.Type(2, $"backup --check --key-file {file}", exitCode: 1);
        machines.Type(3, "status");
        Assert.Single(Dumps(machines, Url));

        VirtualBucket bucket = machines.World.Buckets["backups"];
        bucket.GarblesDumps = true;
        machines.Type(2, $"backup --check --key-file {Root}/secrets/backup.key", exitCode: 1);
        Assert.Contains(Failed, machines.Type(3, "status --json", exitCode: 1));
        Ambient.Sleep(90_000);
        Assert.Contains("A new snapshot has not helped", machines.Type(3, "status", exitCode: 1));
        Assert.Equal(2, Dumps(machines, Url).Length);
        Assert.Contains("fails its check", machines.Type(1, $"backup {Url}", exitCode: 1));

        bucket.GarblesDumps = false;
        machines.Type(2, "backup --check");
        machines.Type(3, "status");
    });

    [Theory]
    [InlineData(Url)]
    [InlineData(Folder, Traits = ["stage", "soak"])]
    [Tries(LossCode.HistoryDeleted)]
    public void The_last_whole_snapshot_stays_until_a_later_one_is_verified(string target) => Play(machines =>
    {
        Form(machines, target);
        machines.Type(1, "backup --now");
        DamageNewest(machines, target);
        string[] before = Dumps(machines, target);
        Assert.Contains("is deleted now", new LossTrial(machines, 1, "backup --max-age 5s", LossCode.HistoryDeleted, "--prune-now")
        {
            IsUnchanged = () => Assert.False(Polling.Until(() => !Dumps(machines, target).Contains(before[0]), 10_000)),
        }.AvoidAndOptOut());
        Assert.True(Polling.Until(() => !Dumps(machines, target).Contains(before[0]), 120_000), "nothing is pruned");
        Assert.DoesNotContain(Dumps(machines, target)[^1], before);
        Assert.Contains("[OK] 3 keys", machines.Type(1, "backup --check"));
    });

    [Fact, Trait("stage", "soak")]
    public void The_copy_of_a_former_writer_stays_while_its_successor_cannot_be_read_back() => Play(static machines =>
    {
        Form(machines, Url);
        string former = Dumps(machines, Url).Single();
        machines.Type(2, $"backup {Url}");
        Ambient.Sleep(20_000);
        machines.World.Buckets["backups"].GarblesDumps = true;
        machines.Type(2, "backup --max-age 2s --prune-now");
        Ambient.Sleep(70_000);
        Assert.Contains(former, Dumps(machines, Url));

        machines.World.Buckets["backups"].GarblesDumps = false;
        machines.Type(2, "service restart");
        Assert.True(Polling.Until(() => !Dumps(machines, Url).Contains(former), 120_000), "nothing is pruned");
    });

    [Fact, Trait("stage", "soak")]
    public void A_check_that_names_the_own_target_counts_too() => Play(static machines =>
    {
        Form(machines, Url);
        machines.World.Buckets["backups"].GarblesDumps = true;
        machines.Type(2, $"backup --check {Url}-other", exitCode: 1);
        machines.Type(3, "status");
        machines.Type(2, $"backup --check {Url}/", exitCode: 1);
        Assert.Contains(Failed, machines.Type(3, "status --json", exitCode: 1));
        Ambient.Sleep(20_000);
        machines.World.Buckets["backups"].GarblesDumps = false;
        machines.Type(2, $"backup --check {Url}");
        machines.Type(3, "status");
    });

    [Fact, Trait("stage", "soak")]
    public void A_check_that_keeps_failing_costs_one_snapshot_and_a_recovery_reports_it() => Play(static machines =>
    {
        Form(machines, Url);
        machines.World.Buckets["backups"].GarblesDumps = true;
        for (int i = 0; i < 3; i++)
        {
            machines.Type(2, "backup --check", exitCode: 1);
            Ambient.Sleep(15_000);
        }

        string? coverage = (string?)VerbDocument.Of(machines, 3, "recover --yes").One("readiness")["backup"];
        Assert.Equal((2, "check-failed"), (Dumps(machines, Url).Length, coverage));
    });

    [Theory, Trait("stage", "soak")]
    [InlineData(Url)]
    [InlineData(Folder)]
    public void A_check_before_deletion_that_finds_damage_is_a_note(string target) => Play(machines =>
    {
        Form(machines, target);
        machines.Type(1, "backup --now");
        DamageNewest(machines, target);
        machines.Type(1, "backup --max-age 20s --prune-now");
        Assert.True(Polling.Until(HasNote, 60_000, 5000), "there is no note");
        Assert.True(Polling.Until(() => !HasNote(), 240_000, 20_000), "the note stays");

        bool HasNote() => machines.Type(2, "status --wait 30 --json").Contains("backup-not-pruned");
    });

    [Fact, Trait("stage", "soak")]
    public void The_list_marks_the_times_of_a_failed_check_until_all_history_has_passed() => Play(static machines =>
    {
        Form(machines, Folder);
        string dump = Dumps(machines, Folder).Single();
        byte[] whole = [.. machines[1].Disk.Peek(dump)!];
        machines.Type(1, "cli flushall");
        DamageNewest(machines, Folder);
        machines.Type(1, "backup --check", exitCode: 1);
        machines.Type(3, "status --wait 30");
        Assert.Matches("(?s)may not be restorable.*flushall.*failed a check", machines.Type(1, "backup --list"));
        machines.Type(1, "backup --check --all", exitCode: 1);
        Assert.DoesNotContain("can restore", machines.Type(1, "backup --list"));

        machines[1].Disk.Place(dump, whole);
        machines.Type(1, "backup --check --all");
        Assert.Contains("can restore these times", machines.Type(1, "backup --list"));
    });

    private static void Form(SimulatedMachines machines, string target)
    {
        TheftTests.FormSingleShard(machines);
        MeantRestoreTests.NewBucket(machines);
        machines[1].Disk.Place("/own.key", Encoding.ASCII.GetBytes(new string('a', 64)));
        machines.Type(1, $"backup {target}{(target == Url ? " --key-file /own.key" : "")}");
    }

    // The oldest first.
    private static string[] Dumps(SimulatedMachines machines, string target, int number = 1)
    {
        if (target == Url) return [.. machines.World.Buckets["backups"].Objects.Keys.Where(static name => name.Contains(".rdb"))];
        Disk disk = machines[number].Disk;
        return [.. from snapshot in disk.ListFolders(Folder)
                   from name in disk.List($"{Folder}/{snapshot}")
                   where snapshot.Contains('-') && name.Contains(".rdb")
                   select $"{Folder}/{snapshot}/{name}"];
    }

    internal static void DamageNewest(SimulatedMachines machines, string target, int number = 1)
    {
        string dump = Dumps(machines, target, number)[^1];
        if (target == Url)
        {
            machines.World.Buckets["backups"].Objects[dump].Object.Bytes[^1] ^= 4;
            return;
        }

        byte[] bytes = machines[number].Disk.Peek(dump)!;
        bytes[bytes.Length / 2] ^= 4;
        machines[number].Disk.Place(dump, bytes);
    }
}

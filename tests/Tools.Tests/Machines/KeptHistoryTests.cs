using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Hexad.Machines;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>No command and no reboot costs the cluster's own backup its history.</summary>
[Trait("length", "long")]
public sealed class KeptHistoryTests
{
    private const string Url = "s3://backups/shop", Folder = "/backups", Spools = $"{Root}/backup";

    [Fact]
    public void The_rest_of_a_former_backup_goes_to_its_own_bucket_with_its_own_login() => Play(static machines =>
    {
        (VirtualBucket bucket, long unixMs) = DeleteInOutage(machines);
        CreateBucket(machines, "other", "second");
        Assert.Contains($"This ends the backup to {Url}.", machines.Type(2, "backup s3://other/shop --replace"));
        Ambient.Sleep(8000);
        Assert.Contains($"which {Url} lacks", machines.Type(3, "status --wait 1"));
        machines.Type(1, "service restart");

        bucket.Fault = BucketFault.None;
        AwaitSpools(machines, 1);
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", "first");
        AssertRestores(machines, 3, Url, unixMs);
    });

    [Fact]
    public void A_bucket_of_the_same_name_on_another_server_is_a_new_target() => Play(static machines =>
    {
        (VirtualBucket bucket, long unixMs) = DeleteInOutage(machines);
        CreateBucket(machines, "backups at https://other.test", "first");
        Ambient.SetVariable("AWS_ENDPOINT_URL", "https://other.test");
        Assert.Contains("has been at AWS", machines.Type(2, $"backup {Url}", exitCode: 1));
        machines.Type(2, $"backup {Url} --replace");
        Ambient.Sleep(8000);
        machines.Type(3, "backup --check");

        bucket.Fault = BucketFault.None;
        AwaitSpools(machines, 1);
        Ambient.SetVariable("AWS_ENDPOINT_URL", null);
        AssertRestores(machines, 3, Url, unixMs);
    });

    [Fact]
    public void The_rest_stays_while_the_backup_is_off_and_goes_when_it_is_past_its_age() => Play(static machines =>
    {
        DeleteInOutage(machines);
        machines.Type(2, "backup off --max-age 1s --prune-now");
        Ambient.Sleep(8000);
        Assert.Equal(["1"], machines[1].Disk.ListFolders(Spools));
        machines[2].Disk.MakeFolder($"{Spools}/2026-notes");
        machines[2].Disk.Place($"{Spools}/2026-notes/text", "foreign"u8);
        machines.Type(2, $"backup {Folder}");
        AwaitSpools(machines, 1);
        Assert.NotNull(machines[2].Disk.Peek($"{Spools}/2026-notes/text"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["stage", "soak"])]
    [Tries(LossCode.HistoryNotUploaded)]
    public void A_drain_names_history_that_is_not_uploaded_and_another_machine_restores_and_uploads_it(bool isTyped) => Play(machines =>
    {
        (VirtualBucket bucket, long unixMs) = DeleteInOutage(machines);
        machines.Type(2, "backup off");
        machines.Join(4);
        var trial = new LossTrial(machines, 2, "drain 10.1.0.1", LossCode.HistoryNotUploaded, "--accept-gap")
        {
            IsUnchanged = () => Assert.Matches(@"10\.1\.0\.1 +up ", machines.Type(2, "status --wait")),
        };
        Assert.Contains($"First copy {Spools}/1 to another machine", isTyped ? trial.RefuseAndAnswer() : trial.RefuseAndFollow());
        Assert.Null(machines[1].Disk.Peek($"{Spools}/1/login"));

        bucket.Fault = BucketFault.None;
        Copy(machines[1].Disk, $"{Spools}/1", machines[2].Disk, "/copy");
        AssertRestores(machines, 2, "/copy", unixMs);
        Copy(machines[1].Disk, $"{Spools}/1", machines[2].Disk, $"{Spools}/1");
        AwaitSpools(machines, 2);
        AssertRestores(machines, 3, Url, unixMs);
    });

    [Fact]
    public void A_backup_waits_for_its_disk_and_never_writes_over_one_that_is_mounted_later() => Play(static machines =>
    {
        Form(machines, Folder);
        long unixMs = SetAndDelete(machines);
        Disk disk = machines[1].Disk;
        machines.Type(1, "service stop");
        disk.RenameFolder(Folder, "/unmounted");
        machines.Type(1, "service start");
        Ambient.Sleep(5000);
        Assert.Contains($"{Folder} lacks the backup", machines.Type(2, "status", 1));
        Assert.Contains($"{Folder} lacks the backup", machines.Type(2, "backup --check", 1));
        Assert.False(disk.HasFolder(Folder));

        // The operator takes the disk for lost, and later finds it.
        Assert.Contains("Is its disk mounted?", machines.Type(1, $"backup {Folder}", exitCode: 1));
        Assert.False(disk.HasFolder(Folder));
        machines.Type(1, $"backup {Folder} --replace");
        byte[]? index = disk.Peek("/unmounted/history.txt");
        disk.RenameFolder(Folder, "/hidden");
        disk.RenameFolder("/unmounted", Folder);
        machines.Type(1, "cli SET other 1");
        Ambient.Sleep(8000);
        Assert.Contains("in place of", machines.Type(2, "status", 1));
        Assert.Equal(index, disk.Peek($"{Folder}/history.txt"));
        machines.Type(1, $"backup {Folder} --replace");
        machines.Type(2, "status --wait 60");
        AssertRestores(machines, 1, Folder, unixMs);
    });

    [Theory]
    [InlineData("day")]
    [InlineData("disk", Traits = ["stage", "soak"])]
    [InlineData("flag", Traits = ["stage", "soak"])]
    public void A_shorter_age_deletes_history_only_when_its_grace_ends(string end) => Play(machines =>
    {
        Form(machines, Folder);
        long unixMs = SetAndDelete(machines);
        machines.Type(2, "backup --now");
        // The history of an idle cluster ages only once a minute.
        SetAndDelete(machines);
        Assert.Contains("from 7 days to 1 second", machines.Type(2, "backup --max-age 1s"));
        Ambient.Sleep(6000);
        AssertRestores(machines, 1, Folder, unixMs);
        Assert.Contains(PrintedFinding.AllIn(machines.Type(3, "status --json")), static it => it.Code == FindingCode.BackupShortens);

        Disk disk = machines[1].Disk;
        if (end == "flag") Assert.Contains("is deleted now", machines.Type(3, "backup --prune-now"));
        else if (end == "disk") disk.CapacityBytes = disk.UsedBytes;
        else foreach (int number in (int[])[1, 2, 3]) machines[number].StepWallClock(BackupChange.GraceMs * 1000);
        Assert.True(Polling.Until(() => !disk.HasFolder($"{Folder}/snapshot-00000001"), 180_000));
    });

    [Fact, Trait("stage", "soak")]
    public void The_history_of_a_former_cluster_is_deleted_as_advised() => Play(static machines =>
    {
        Form(machines, Folder);
        long formerMs = SetAndDelete(machines);
        machines.Type(1, "backup --now");
        foreach (int number in (int[])[1, 2, 3])
        {
            machines.Reboot(number);
            machines[number].Disk.RenameFolder(Root, "/former");
        }

        var journal = new StringBuilder();
        machines.World.Journal = (_, text) => journal.Append(text);
        machines.Form();
        machines.Type(1, $"backup {Folder}");
        long unixMs = SetAndDelete(machines);
        string advised = Assert.Single(Regex.Matches($"{journal}", @"hexad (backup --prune-until \S+)")).Groups[1].Value;
        Assert.Contains("Run this there", machines.Type(2, $"{advised} --yes", exitCode: 1));
        Assert.Contains("no time", machines.Type(1, "backup --prune-until soon --yes", exitCode: 1));
        Assert.Contains("all that this directory has of an earlier cluster", machines.Type(1, advised, exitCode: 1));
        Assert.Contains("To delete: ", machines.Type(1, $"{advised} --yes --dry-run"));
        foreach (string other in (string[])["off", "--now", "--max-age 1s --prune-now"])
            VerbDocument.Of(machines, 1, $"backup {other} --dry-run", "usage");
        AssertRestores(machines, 1, Folder, formerMs);

        machines.Type(1, $"{advised} --yes");
        Assert.Single(machines[1].Disk.ListFolders(Folder), static name => name.StartsWith("snapshot-"));
        machines.Type(1, $"restore --until {formerMs} --only-missing", exitCode: 1);
        AssertRestores(machines, 1, Folder, unixMs);
        machines.Type(1, "backup --check");
    });

    [Fact]
    public void The_snapshot_before_a_damaged_one_is_not_pruned() => Play(static machines =>
    {
        Form(machines, Folder);
        machines.Type(1, "backup --now");
        long unixMs = SetAndDelete(machines);
        Ambient.Sleep(2000);
        Disk disk = machines[1].Disk;
        string newest = $"{Folder}/{disk.ListFolders(Folder).Where(static name => name.StartsWith("snapshot-")).Max()}";
        string dump = $"{newest}/{disk.List(newest).First(static name => name.EndsWith(".rdb"))}";
        byte[] bytes = disk.Peek(dump)!;
        bytes[^9] ^= 1;
        disk.Place(dump, bytes);

        Assert.Contains($"{dump} is damaged", machines.Type(1, "backup --prune-until now --yes", exitCode: 1));
        AssertRestores(machines, 1, Folder, unixMs);

        machines.Type(1, "backup --now");
        SetAndDelete(machines);
        machines.Type(1, "backup --prune-until now --yes");
        Assert.False(disk.HasFolder(newest));
        machines.Type(1, "backup --check");
    });

    [Fact]
    public void Another_backup_at_the_same_path_is_not_pruned() => Play(static machines =>
    {
        Form(machines, "/other");
        machines.Type(1, "backup --now");
        machines.Type(1, $"backup {Folder} --replace");
        machines[1].Disk.RenameFolder(Folder, "/unmounted");
        machines[1].Disk.RenameFolder("/other", Folder);
        Assert.Contains("in place of", machines.Type(1, "backup --prune-until now --yes", exitCode: 1));
    });

    [Fact, Trait("stage", "soak")]
    public void The_return_to_a_bucket_with_a_longer_age_keeps_that_age() => Play(static machines =>
    {
        Form(machines, Url);
        long unixMs = SetAndDelete(machines);
        machines[2].Disk.MakeFolder($"{Folder}/snapshot.new");
        machines.Type(2, $"backup {Folder} --replace --max-age 1s --prune-now");
        Assert.DoesNotContain("shortens", machines.Type(3, $"backup {Url} --replace"));
        Assert.Contains(machines[2].Disk.ListFolders(Folder), static name => name.Contains("snapshot.new."));
        SetAndDelete(machines);
        // A writer prunes other copies at its start.
        machines.Type(3, "service restart");
        machines.Type(3, "status --wait 60");
        machines.Type(3, "backup --now");
        AssertRestores(machines, 3, Url, unixMs);
    });

    [Fact]
    public void Times_whose_objects_have_vanished_are_not_listed_and_status_says_so() => Play(static machines =>
    {
        VirtualBucket bucket = Form(machines, Url);
        long unixMs = SetAndDelete(machines);
        machines.Type(2, "backup --now");
        bucket.Objects.Remove(bucket.Objects.Keys.First(static name => name.Contains(".rdb")));
        string from = machines.Type(2, "backup --list", exitCode: 1).Split("\n  from ")[1].Split(' ')[0];
        Assert.True(TimeText.UnixMsOf(from) > unixMs, from);
        machines.Type(2, $"restore --until {from} --only-missing --dry-run");

        // A writer lists the bucket at its start, and then every hour.
        machines.Type(1, "service restart");
        Ambient.Sleep(15_000);
        Assert.Contains("The bucket has lost history", machines.Type(2, "status --wait 60"));
    });

    [Theory]
    [InlineData(Url)]
    [InlineData(Folder)]
    public void Any_machine_adds_a_snapshot_and_rehearses_a_restore(string target) => Play(machines =>
    {
        VirtualBucket bucket = Form(machines, target);
        Assert.Contains("use 'hexad backup --now'", machines.Type(2, "backup /before-upgrade", exitCode: 1));
        Assert.Contains("takes no name", machines.Type(2, "backup --now before-upgrade", 1));
        Assert.Contains("cannot be combined", machines.Type(2, "backup --check --max-age 1m", 1));
        Assert.Contains("[OK] 0 keys", machines.Type(1, "backup --check"));

        machines.Type(1, "cli SET price 10");
        Assert.Contains("it stays for 7 days", machines.Type(2, "backup --now"));
        Assert.Matches(@"(?s)\n0 writes follow.*\[OK\] 1 keys", machines.Type(3, "backup --check"));

        if (target == Url)
        {
            bucket.Objects.Last(static it => it.Key.Contains(".rdb")).Value.Object.Bytes[^1] ^= 1;
        }
        else
        {
            Disk disk = machines[1].Disk;
            string snapshot = $"{Folder}/{disk.ListFolders(Folder)[^1]}";
            string dump = $"{snapshot}/{disk.List(snapshot).First(static name => name.Contains(".rdb"))}";
            disk.Place(dump, new byte[disk.Peek(dump)!.Length]);
        }

        Assert.Matches(@"\[ERR\].*\.rdb", machines.Type(3, "backup --check", 1));
    });

    private static VirtualBucket CreateBucket(SimulatedMachines machines, string name, string login)
    {
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", login);
        Ambient.SetVariable("AWS_SECRET_ACCESS_KEY", "secret");
        return machines.World.Buckets.Create(name, login);
    }

    private static VirtualBucket Form(SimulatedMachines machines, string target)
    {
        machines.Type(1, "create");
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
        VirtualBucket bucket = CreateBucket(machines, "backups", "first");
        machines.Type(1, $"backup {target}");
        return bucket;
    }

    private static (VirtualBucket, long UnixMs) DeleteInOutage(SimulatedMachines machines)
    {
        VirtualBucket bucket = Form(machines, Url);
        bucket.Fault = BucketFault.Unavailable;
        return (bucket, SetAndDelete(machines));
    }

    // Returns a time at which the key has existed.
    private static long SetAndDelete(SimulatedMachines machines)
    {
        machines.Type(1, "cli SET price 10");
        long unixMs = Ambient.UnixMs + 1000;
        Ambient.Sleep(2000);
        machines.Type(1, "cli DEL price");
        return unixMs;
    }

    private static void AssertRestores(SimulatedMachines machines, int number, string place, long unixMs)
    {
        machines.Type(number, $"restore {place} --until {unixMs} --only-missing");
        Assert.Equal("10", machines.Type(number, "cli GETDEL price"));
    }

    private static void AwaitSpools(SimulatedMachines machines, int number) =>
        Assert.True(Polling.Until(() => machines[number].Disk.ListFolders(Spools) is [], 60_000), "a former backup stays");

    private static void Copy(Disk source, string from, Disk target, string to)
    {
        target.MakeFolder(to);
        foreach (string name in source.List(from)) target.Place($"{to}/{name}", source.Peek($"{from}/{name}"));
        foreach (string name in source.ListFolders(from)) Copy(source, $"{from}/{name}", target, $"{to}/{name}");
    }
}

using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Life;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>What a backup to a bucket takes of its machine's disk, and what a restore downloads.</summary>
[Trait("length", "long")]
public sealed class BackupRoomTests(ITestOutputHelper output)
{
    private const int ValueBytes = 300_000, UploadMs = 12_000;

    [Fact, Trait("stage", "soak")]
    public void Ten_times_the_history_adds_at_most_a_fifth_to_the_disk_and_the_downloads() => Play(machines =>
    {
        VirtualBucket bucket = BackUp(machines);
        (long Stored, long Local, long Downloaded) MeasureAfter(int days)
        {
            for (int day = 0; day < days; day++)
            {
                machines.Type(1, "backup --now");
                Write(machines, count: 3);
            }

            Ambient.Sleep(UploadMs);
            long before = bucket.DownloadedBytes;
            machines.Type(2, "restore --only-missing --dry-run");
            Assert.Contains("has no flush", machines.Type(2, "restore --before-flush --only-missing", exitCode: 1));
            return (bucket.Objects.Values.Sum(it => (long)it.Object.Bytes.Length), SpoolBytes(machines), bucket.DownloadedBytes - before);
        }

        Write(machines, count: 1);
        var young = MeasureAfter(days: 1);
        var old = MeasureAfter(days: 12);
        output.WriteLine($"Bytes in the bucket, on the disk and downloaded: {young}, and then {old}");
        Assert.InRange(old.Stored, 10 * young.Stored, long.MaxValue);
        Assert.InRange(old.Local, 1, young.Local * 6 / 5);
        Assert.InRange(old.Downloaded, 4 * ValueBytes, young.Downloaded * 6 / 5);
    });

    [Theory]
    [InlineData("1gb", false)]
    [InlineData("1mb", true, Traits = ["stage", "soak"])]
    public void In_an_outage_the_nodes_come_first_and_a_gap_is_reported(string logSize, bool hasGap) => Play(machines =>
    {
        VirtualBucket bucket = BackUp(machines);
        // With majority commits, a node needs 5 MB ahead of each file, which is more than this disk will have.
        machines.Type(1, "cli -e config set cluster-durable-commit all");
        machines.Type(1, $"cli --cluster changes 10.1.0.1:6380 on --cluster-max-size {logSize} --cluster-yes");
        bucket.Fault = BucketFault.Unavailable;
        Write(machines, count: 5);
        long betweenMs = Ambient.UnixMs;
        Assert.Equal(5, SpoolBytes(machines) / ValueBytes);

        Disk disk = machines[1].Disk;
        disk.CapacityBytes = disk.UsedBytes + 100_000;
        Ambient.Sleep(UploadMs);
        Write(machines, count: 1);
        Assert.InRange(SpoolBytes(machines) / ValueBytes, 1, 3);
        Assert.Matches("(?s)The backup is paused.*ServiceUnavailable", machines.Type(2, "status", exitCode: 1));
        // Room for one rewrite, but less than the nodes' reserve.
        disk.CapacityBytes += 4 << 20;
        // The spool may have kept three values, and a log of 1 MB keeps the last three. Together they must not have all.
        Write(machines, count: 2);
        // The replica's log would fill the gap.
        machines.Type(2, "cli -p 6381 bgrewriteaof");
        machines.Type(1, "cli -p 6380 bgrewriteaof");
        machines.Type(1, "cli -p 6380 --wait-for aof_rewrite_in_progress:0 info persistence");
        // The nodes keep a replaced file for 30 seconds. The spool would take the changes meanwhile, in the room that the rewrite frees.
        for (long endMs = Ambient.NowMs + 35_000; Ambient.NowMs < endMs; Ambient.Sleep(50))
            if (hasGap) disk.CapacityBytes = disk.UsedBytes + 100_000;
        Assert.Contains("aof_last_bgrewrite_status:ok", machines.Type(1, "cli -p 6380 info persistence"));

        (bucket.Fault, disk.CapacityBytes) = (BucketFault.None, long.MaxValue);
        Ambient.Sleep(2 * UploadMs);
        Assert.Equal(hasGap, machines.Type(2, "backup --list").Contains("gap"));
        machines.Type(2, $"restore --until {betweenMs} --only-missing --dry-run", exitCode: hasGap ? 1 : 0);
    });

    [Fact, Trait("stage", "soak")]
    public void The_rest_of_a_former_backup_gives_way_to_the_nodes() => Play(static machines =>
    {
        VirtualBucket bucket = BackUp(machines);
        bucket.Fault = BucketFault.Unavailable;
        Write(machines, count: 5);
        Assert.Contains("10.1.0.1 has not uploaded", machines.Type(2, "backup off"));
        Ambient.Sleep(UploadMs);
        Assert.Equal(5, SpoolBytes(machines) / ValueBytes);

        Disk disk = machines[1].Disk;
        disk.CapacityBytes = disk.UsedBytes + 100_000;
        Ambient.Sleep(UploadMs);
        Assert.InRange(SpoolBytes(machines) / ValueBytes, 1, 3);
        disk.CapacityBytes = long.MaxValue;
        Assert.Contains("was deleted before the upload", machines.Type(2, "status --wait 60"));
        bucket.Fault = BucketFault.None;
        Ambient.Sleep(UploadMs);
        Assert.Equal(0, SpoolBytes(machines));
        Assert.Contains("[OK] 1 keys", machines.Type(2, "backup --check s3://backups/shop"));
    });

    [Fact, Trait("stage", "soak")]
    public void The_half_snapshot_of_a_former_backup_goes_before_its_history() => Play(static machines =>
    {
        BackUp(machines).Fault = BucketFault.Unavailable;
        Write(machines, count: 5);
        machines.Type(2, "backup off");
        Ambient.Sleep(UploadMs);

        Disk disk = machines[1].Disk;
        const string Draft = $"{Root}/backup/1/snapshot.new";
        disk.MakeFolder(Draft);
        disk.Place($"{Draft}/half.rdb", new byte[30 * ValueBytes]);
        disk.CapacityBytes = disk.UsedBytes + 100_000;
        Ambient.Sleep(UploadMs);
        Assert.Equal(5, SpoolBytes(machines) / ValueBytes);
    });

    [Fact, Trait("stage", "soak")]
    public void A_service_that_starts_on_a_full_disk_makes_room_and_reads_the_changes_again() => Play(static machines =>
    {
        VirtualBucket bucket = BackUp(machines);
        bucket.Fault = BucketFault.Unavailable;
        Write(machines, count: 5);
        long betweenMs = Ambient.UnixMs;
        machines.Type(1, "service stop");
        Disk disk = machines[1].Disk;
        disk.CapacityBytes = disk.UsedBytes;

        machines.Type(1, "service start");
        Assert.InRange(SpoolBytes(machines) / ValueBytes, 1, 4);
        (bucket.Fault, disk.CapacityBytes) = (BucketFault.None, long.MaxValue);
        Ambient.Sleep(2 * UploadMs);
        Assert.DoesNotContain("gap", machines.Type(2, "backup --list"));
        machines.Type(2, $"restore --until {betweenMs} --only-missing --dry-run");
    });

    [Fact]
    public void A_snapshot_stops_before_it_fills_the_disk_of_the_nodes() => Play(static machines =>
    {
        BackUp(machines);
        Write(machines, count: 1);
        Ambient.Sleep(UploadMs);
        Disk disk = machines[1].Disk;
        disk.CapacityBytes = disk.UsedBytes + ValueBytes;
        Assert.Contains("The nodes need the rest of the disk", machines.Type(2, "backup --now", exitCode: 1));
        disk.CapacityBytes = long.MaxValue;
        machines.Type(2, "status --wait 120");
        Ambient.Sleep(UploadMs);
        Assert.Contains("\n0 writes follow", machines.Type(2, "backup --check"));
    });

    private static VirtualBucket BackUp(SimulatedMachines machines)
    {
        VirtualBucket bucket = machines.World.Buckets.Create("backups", "operator");
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", "operator");
        Ambient.SetVariable("AWS_SECRET_ACCESS_KEY", "secret");
        machines.Form();
        machines.Type(1, "backup s3://backups/shop");
        return bucket;
    }

    // To the shard of the first machine. A small change comes last, so that the open segment is always measured at one length.
    private static void Write(SimulatedMachines machines, int count)
    {
        for (int i = 0; i <= count; i++)
        {
            using var value = new MemoryStream(Ambient.RandomBytes(i < count ? ValueBytes : ValueBytes / 10));
            AssertExit(0, machines.World.StartHexad(machines[2], ["cli", "-e", "-x", "set", i < count ? "{b}large" : "{b}small"], value));
            Ambient.Sleep(700);
        }
    }

    private static long SpoolBytes(SimulatedMachines machines, string folder = $"{Root}/backup") =>
        machines[1].Disk.List(folder).Sum(name => machines[1].Disk.Peek($"{folder}/{name}")!.Length)
        + machines[1].Disk.ListFolders(folder).Sum(name => SpoolBytes(machines, $"{folder}/{name}"));
}

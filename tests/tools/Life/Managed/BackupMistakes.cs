using Hexad.Client;
using Hexad.Machines;

namespace Hexad.Life;

/// <summary>Slips of the operator that must not cost the backup its history.</summary>
internal static class BackupMistakes
{
    private const int NoticeMs = 8000;

    /// <summary>An age is far too short, and is corrected within the day. A newer snapshot would let the history go.</summary>
    public static void MistypeBackupAge(ManagedLife life)
    {
        Region region = life.Source;
        (long earlierMs, string age) = (RestorableTime(life), region.Backup!.MaxAge);
        life.Operator.Achieve(region, "backup --now");
        life.Operator.Achieve(region, "backup --max-age 1s");
        Ambient.Sleep(NoticeMs);
        life.Operator.Achieve(region, $"backup --max-age {age}");
        RequireHistory(life, earlierMs);
    }

    /// <summary>The server of the backup starts without the disk of its directory.</summary>
    public static void MountBackupDiskLate(ManagedLife life)
    {
        Region region = life.Source;
        if (region.Backup!.IsBucket) life.Backups.Assign(region, $"/var/backups/hexad/disk-{region.Backup.Number}");
        long earlierMs = RestorableTime(life);
        BackupAssignment backup = region.Backup!;
        Server server = region.Find(backup.Machine)!;
        string unmounted = $"{backup.Target}-unmounted";
        life.Outages.Allow(Impact.Failover, region);
        using (server.CutPower()) Move(server, backup.Target, unmounted);
        Ambient.Sleep(2 * NoticeMs);
        ClusterLife.Require(!life.Operator.Type(region.Any, "status").IsOk, Rule.NoFalseOk, "status is OK without the backup's disk");
        ClusterLife.Require(!server.Hardware.Disk.HasFolder(backup.Target), Rule.NoDestruction, "a backup has begun without its disk");
        Move(server, unmounted, backup.Target);
        RequireHistory(life, earlierMs);
    }

    // A power failure must not undo a mount.
    private static void Move(Server server, string from, string to)
    {
        server.Hardware.Disk.RenameFolder(from, to);
        server.Hardware.Disk.SyncFolder(to[..to.LastIndexOf('/')]);
    }

    private static long RestorableTime(ManagedLife life)
    {
        life.ComeToRest();
        life.Writers.Resume();
        long restMs = Ambient.UnixMs + life.Ledger.ClockErrorMs;
        ManagedLife.AwaitRepair(() => life.Backups.LackUntil(restMs + 1000));
        return life.Source.RestorableUntilMs;
    }

    private static void RequireHistory(ManagedLife life, long unixMs)
    {
        life.ComeToRest();
        life.Operator.Achieve(life.Source, "backup --check");
        Result restore = life.Operator.Type(
            life.Source.Find(life.Source.Backup!.Machine)!, $"restore --until {unixMs} --only-missing --dry-run");
        ClusterLife.Require(restore.IsOk, Rule.NoDestruction, $"history is gone: {restore.Error}");
    }
}

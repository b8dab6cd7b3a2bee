using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Machines;

namespace Hexad.Life;

/// <summary>Operations in which the backup of a managed cluster changes its machine or its target.</summary>
internal static class BackupChanges
{
    public static void MoveBackup(ManagedLife life)
    {
        Region region = life.AnyRegion;
        string target = life.Dice.OneIn(2) ? region.Backup!.Target : life.Backups.Draw();
        if (life.Dice.OneIn(4)) life.Backups.Assign(region, BackupAssignment.Off);
        life.Backups.Assign(region, target);
    }

    public static void LoseBackupServer(ManagedLife life)
    {
        Server server = life.Source.Find(InBucket(life).Machine)!;
        life.Outages.Allow(Impact.Failover, life.Source);
        using IDisposable outage = life.Dice.OneIn(2) ? server.CutPower() : server.Isolate();
        long laterMs = Ambient.UnixMs + ManagedLife.DelayMs;
        ManagedLife.AwaitRepair(() => life.Backups.LackUntil(laterMs));
        life.Count(ManagedEvent.BackupTakenOver);
    }

    /// <summary>The bucket fails, and the operator names another. The history of the time between must not be deleted.</summary>
    public static void LeaveFailingBucket(ManagedLife life)
    {
        BackupAssignment old = InBucket(life);
        string next;
        Server writer = life.Source.Find(old.Machine)!;
        long betweenMs = Ambient.UnixMs + 2000;
        using (life.Backups.Fail(BucketFault.Unavailable))
        {
            Ambient.Sleep(4000);
            life.Backups.Assign(life.Source, next = life.Backups.NewBucket());
            Ambient.Sleep(7000);
        }

        long laterMs = Ambient.UnixMs;
        Ambient.Sleep(10_000);
        ClusterLife.Require(Restores(next, laterMs), Rule.NoFalseOk, "the new bucket cannot be restored");
        const string Aside = $"{Server.Root}/backup/{SetAside.FolderName}";
        string[] places = [old.Target, next, .. writer.Hardware.Disk.ListFolders(Aside).Select(time => $"{Aside}/{time}/{old.Number}")];
        ClusterLife.Require(places.Any(place => Restores(place, betweenMs)), Rule.NoDestruction, "history that was not uploaded is gone");

        bool Restores(string target, long untilMs) =>
            life.Operator.Type(writer, $"restore {target} --until {untilMs} --only-missing --dry-run").IsOk;
    }

    /// <summary>Only the server of the backup cannot reach the bucket, so another must take over.</summary>
    public static void CutOffFromBucket(ManagedLife life)
    {
        BackupAssignment backup = InBucket(life);
        VirtualBucket bucket = life.Backups[backup.Target];
        bucket.CutOff.Add(backup.Machine);
        long laterMs = Ambient.UnixMs + ManagedLife.DelayMs;
        life.Check(() => ClusterLife.Eventually(Rule.NoDeadEnd, (int)ChangeFindings.UploadToleranceMs,
            () => life.Backups.LackUntil(laterMs), KnownFault.StuckBackupNotTakenOver));
        bucket.CutOff.Clear();
    }

    private static BackupAssignment InBucket(ManagedLife life)
    {
        if (!life.Source.Backup!.IsBucket) life.Backups.Assign(life.Source, life.Backups.NewBucket());
        life.ComeToRest();
        return life.Source.Backup!;
    }
}
